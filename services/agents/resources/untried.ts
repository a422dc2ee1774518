/** The members that 0.5.0 has started. No start has shown that their guard reaches their service (G14). */

import type { Millis } from "../../../consensus/core/types.ts";
import type { ResourceSpec } from "../../port.ts";
import { unitsStartedBy } from "../delegation/askedunits.ts";
import { beginningOf, unitRuns, unitsAtWork, unitsBegunSince } from "../delegation/begununits.ts";
import { loginFactOf } from "../delegation/launchers.ts";
import { callsOfStart, unitsOfScript } from "../delegation/wrappedunits.ts";
import { groupOf } from "../files.ts";
import { startsAtBoot } from "../unitstate.ts";
import { mayWrapUnits, programOf } from "./kinds.ts";
import type { ResourceRecord } from "./records.ts";

/** `groups` accept the proof `guard`. Only a later release records `mayHaveUnit`. */
export const untriedAmong = (records: readonly ResourceRecord[], groups: readonly string[]): ResourceSpec[] =>
  records.flatMap(({ spec, phase, mayHaveUnit }) =>
    phase === "up" && mayHaveUnit === undefined && groups.includes(groupOf(spec.name)) && mayWrapUnits(spec)
      ? spec
      : [],
  );

/** Why its next start would be refused, as far as its text shows that; or null. */
export async function foreseenRefusalOf(spec: ResourceSpec): Promise<string | null> {
  const wrapped = await unitsOfScript(programOf(spec));
  const { unit } =
    (await unitsAtWork(wrapped, new Map())).find(({ state }) => state?.type !== "oneshot") ?? {};
  return unit === undefined
    ? null
    : `${spec.name} has systemd run ${unit}, where no guard ends it with the lease; write {unit: ${unit}} in its place`;
}

const OPENS_SESSION = /(^|[\s/])(su|sudo|runuser)(\s|-[li]$|$)/;

/** The note of a command's start is written just after it. */
const NOTED_MS: Millis = 1000;

export interface UntriedStart {
  readonly starts: readonly (readonly string[])[];
  readonly unit?: string;
  /** By the wall clock. */
  readonly at: number | undefined;
  readonly startTimeout: Millis;
}

/**
 * The running units and sessions that a start may have begun: its text names them, or they have begun with it for no
 * known cause. No stop of 0.5.0 ends them.
 */
export async function workOutside({ starts, unit, at, startTimeout }: UntriedStart): Promise<string[]> {
  const calls = await callsOfStart(starts, unit);
  const isTimely = (each: string): boolean => {
    const since = beginningOf(each) ?? 0;
    return at !== undefined && since >= at - NOTED_MS && since <= at + startTimeout;
  };
  const runs = [...unitRuns()];
  const begun = await unitsBegunSince(
    new Map(runs.filter(([each]) => !isTimely(each) || !each.endsWith(".service"))),
  );
  const unexplained = begun.filter(
    ({ unit, state }) =>
      state?.wantedBy.length === 0 && state.triggers.length === 0 && !/^(leasehold|systemd-)/.test(unit),
  );
  const servers = [...(await unitsAtWork(unitsStartedBy(calls), new Map())), ...unexplained].flatMap(
    ({ unit, state }) =>
      state?.type === "oneshot" || (state !== undefined && startsAtBoot(state)) ? [] : unit,
  );
  const opensSession = calls.some((call) => OPENS_SESSION.test(call));
  const sessions = runs.flatMap(([each]) =>
    (opensSession || isTimely(each)) && OPENS_SESSION.test(loginFactOf(`/${each}`, "SERVICE")) ? each : [],
  );
  return [...new Set([...servers, ...sessions])];
}
