/** Only a stop shows whether a unit of the boot is a member's service, or one that it merely needs (G14). */
import { setTimeout as wait } from "node:timers/promises";
import type { Millis } from "../../../consensus/core/types.ts";
import { wrongHere } from "../../resources.ts";
import { hasBootedBy, systemctl } from "../systemctl.ts";
import { monotonicNow, unitStates } from "../unit.ts";
import { unitsStartedBy } from "./askedunits.ts";
import { unitRuns, unitsBegunSince } from "./begununits.ts";
import { type Call, watchCalls } from "./calls.ts";
import { trials } from "./resource.ts";
import { describeStarters, startersOf, withParts } from "./wrappedunits.ts";

/** A link that the start has made itself is gone by then. */
const UNDONE_MS: Millis = 1000;
/** A stop may only send a signal. */
const ENDING_MS: Millis = 3000;

interface Member {
  readonly cgroups: readonly string[];
  readonly tag: number;
}

/** Those that run or wait for their start. A task ends by itself. */
async function lastingAmong(units: readonly string[]): Promise<string[]> {
  return [...(await unitStates(units))].flatMap(([unit, { active, type, busy }]) => {
    const isComing = active === "activating" || (busy && active !== "deactivating");
    return active === "active" || active === "reloading" || (isComing && type !== "oneshot") ? unit : [];
  });
}

async function ofBootAmong(units: readonly string[]): Promise<string[]> {
  const starters = await Promise.all(units.map((unit) => startersOf([unit])));
  return units.filter((_, i) => starters[i]!.length > 0);
}

/** Runs `start`, and returns the units of the boot that have begun with it, or that it has asked for. */
export async function bootUnitsOfStart(member: Member, start: () => Promise<void>): Promise<string[]> {
  const [calls, over] = [[] as string[], new AbortController()];
  const listener = ({ words }: Call): void => void calls.push(words.join(" "));
  const watch = { tag: member.tag, youth: 0, until: Number.POSITIVE_INFINITY, listener };
  await Promise.all(member.cgroups.map((cgroup) => watchCalls(cgroup, watch, over.signal)));
  const [before, startedAt] = [unitRuns(), monotonicNow()];
  await start().finally(() => over.abort());
  async function suspects(): Promise<string[]> {
    const asked = await withParts(unitsStartedBy(calls));
    const begun = (await unitsBegunSince(before, asked)).filter(
      (each) => !each.isRestart && !each.isTransient,
    );
    const afterBoot = begun.length > 0 && (await hasBootedBy(startedAt)) ? begun.map(({ unit }) => unit) : [];
    const first = await ofBootAmong([...new Set([...asked, ...afterBoot])]);
    if (first.length === 0) return [];
    await wait(UNDONE_MS);
    return ofBootAmong(await lastingAmong(first));
  }
  // With hard proofs, a start does not depend on systemd's answers.
  return suspects().catch(() => []);
}

/** Throws, with the member stopped, if one of these units ends with its stop. Otherwise the member runs again. */
export async function tryBootUnits(
  member: { start(): Promise<unknown>; stop(): Promise<void> },
  units: readonly string[],
): Promise<void> {
  if (units.length === 0) return;
  const ended = await trials.inTurn("", async () => {
    // The trial of another member may have ended some.
    const running = await lastingAmong(units);
    await member.stop();
    const endedByNow = () =>
      lastingAmong(units).then((left) => running.filter((unit) => !left.includes(unit)));
    if (running.length > 0 && (await endedByNow()).length === 0) await wait(ENDING_MS);
    return endedByNow();
  });
  const starters = await startersOf(ended);
  if (starters.length > 0) throw wrongHere(describeStarters(starters));
  // The trial must not use up their StartLimitBurst=.
  await systemctl(["reset-failed", "--", ...units]).catch(() => {});
  await member.start();
}
