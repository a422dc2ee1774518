/** The members that 0.5.0 has started. No start has shown that their guard reaches their service (G14). */

import type { ResourceSpec } from "../../port.ts";
import { unitsStartedBy } from "../delegation/askedunits.ts";
import { unitRuns, unitsAtWork } from "../delegation/begununits.ts";
import { loginFactOf } from "../delegation/launchers.ts";
import { shellStepsIn } from "../delegation/texts.ts";
import { callsIn, unitsOfScript } from "../delegation/wrappedunits.ts";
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

/** The running units and sessions that these commands may have begun. No stop of 0.5.0 ends them, so no move helps. */
export async function workOutside(starts: readonly (readonly string[])[]): Promise<string[]> {
  const calls = await callsIn(await shellStepsIn(starts));
  const servers = (await unitsAtWork(unitsStartedBy(calls), new Map())).flatMap(({ unit, state }) =>
    state?.type === "oneshot" || (state !== undefined && startsAtBoot(state)) ? [] : unit,
  );
  const scopes = calls.some((call) => OPENS_SESSION.test(call)) ? [...unitRuns().keys()] : [];
  return [...servers, ...scopes.filter((unit) => OPENS_SESSION.test(loginFactOf(`/${unit}`, "SERVICE")))];
}
