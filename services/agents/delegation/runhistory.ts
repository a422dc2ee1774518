/** systemd does not tell a restart from a first start, so the node remembers since when each unit runs (G14). */
import type { Millis } from "../../../consensus/core/types.ts";
import { systemctl } from "../systemctl.ts";
import { monotonicNow, type UnitState } from "../unit.ts";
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

/** Of an enabled unit: it was down at that time, and a member may have made its condition true. */
export async function maySkipBoot(unit: string, state: UnitState, time: Millis): Promise<boolean> {
  const wasUp = ranBefore(unit, time) || (state.active !== "inactive" && state.startedAt < time);
  if (wasUp || state.triggers.length > 0) return false;
  return CONDITION.test(await systemctl(["cat", "--", unit]).catch(() => ""));
}
