/** systemd does not tell a restart from a first start, so the node remembers since when each unit runs (G14). */
import { setTimeout as wait } from "node:timers/promises";
import type { Millis } from "../../../consensus/core/types.ts";
import { hasOwnGuard } from "../reserved.ts";
import { hasBootedBy, systemctl } from "../systemctl.ts";
import { monotonicNow, plainStates, runs, type UnitState } from "../unit.ts";
import { beginningOf, unitRuns } from "./begununits.ts";

/** By systemd's clock. */
const runningSince = new Map<string, Millis>();

/** Call it before a member starts, and now and then while it runs. It asks systemd nothing. */
export function noteRuns(): void {
  const runs = unitRuns();
  for (const unit of runningSince.keys()) if (!runs.has(unit)) runningSince.delete(unit);
  for (const unit of [...runs.keys()].filter((each) => !runningSince.has(each)))
    runningSince.set(unit, monotonicNow() - Math.max(0, Date.now() - (beginningOf(unit) ?? Date.now())));
}

/** Also if it has been restarted since. */
export const ranBefore = (unit: string, time: Millis): boolean => (runningSince.get(unit) ?? time) < time;

const CONDITION = /^\s*((Condition|Assert)\w+|ExecCondition)\s*=\s*\S/m;
/** With "!", it is mostly a switch that an administrator may set, as that of ssh. */
const DEMAND = /^\s*((Condition|Assert)\w+|ExecCondition)\s*=\s*\|?[^!|\s]/m;
/** A call may be judged before systemd has run its jobs. */
const JOBS_MS: Millis = 1000;

const textOf = (unit: string): Promise<string> => systemctl(["cat", "--", unit]).catch(() => "");

const wasUp = (unit: string, { active, startedAt }: UnitState, time: Millis): boolean =>
  ranBefore(unit, time) || (active !== "inactive" && startedAt < time);

const hasSitesText = ({ isSites, dropIns = [] }: UnitState): boolean =>
  isSites === true || dropIns.some((path) => path.startsWith("/etc/") && !/leasehold[^/]*$/.test(path));

/** Of an enabled unit: it was down at that time, and a member may have made its condition true. */
export async function maySkipBoot(unit: string, state: UnitState, time: Millis): Promise<boolean> {
  if (wasUp(unit, state, time)) return false;
  const text = await textOf(unit);
  if (hasSitesText(state) && DEMAND.test(text)) return true;
  // The boot or a trigger may be about to start it.
  return CONDITION.test(text) && state.triggers.length === 0 && (await hasBootedBy(time));
}

/** The site's services of that kind which those units pull in, and which have begun since that time. */
export async function skippedBelow(units: readonly string[], time: Millis): Promise<string[]> {
  if (units.length === 0) return [];
  const tree = await systemctl(["list-dependencies", "--all", "--plain", "--", ...units]);
  const below = [...new Set(tree.match(/\S+\.service$/gm))].filter((unit) => !hasOwnGuard(unit));
  const suspects: string[] = [];
  for (const [unit, state] of below.length === 0 ? [] : await plainStates(below))
    if (hasSitesText(state) && !wasUp(unit, state, time) && DEMAND.test(await textOf(unit)))
      suspects.push(unit);
  if (suspects.length === 0) return [];
  await wait(JOBS_MS);
  return [...(await plainStates(suspects))].flatMap(([unit, state]) => (runs(state) ? unit : []));
}
