/**
 * Units that are active without a process (RemainAfterExit=), because the kernel or another program does their work.
 * Only their stop command ends that work, so nothing kills the command, and its failure is a failed stop (G8).
 */
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import type { Millis } from "../../consensus/core/types.ts";
import { LeaseholdError } from "../../errors.ts";
import { isPopulated } from "./cgroup.ts";
import type { ServiceFiles } from "./files.ts";
import { stateWithin, type UnitState } from "./unit.ts";

export function recallProcessless({ processless }: ServiceFiles): string[] {
  return existsSync(processless) ? readFileSync(processless, "utf8").split("\n").filter(Boolean) : [];
}

export function recordProcessless({ processless }: ServiceFiles, units: readonly string[]): void {
  writeFileSync(`${processless}.new`, units.join("\n"), { mode: 0o600 });
  renameSync(`${processless}.new`, processless);
}

/**
 * Which of a unit and its parts have no process. `before` is the last result, or null right after the start. An init
 * script whose daemon dies later is also "exited", but that daemon was all there was to stop.
 */
export function processlessIn(unit: string, state: UnitState, before: readonly string[] | null): string[] {
  const all = [[unit, state] as const, ...state.parts];
  return all.flatMap(([name, { active, exited, busy, type, cgroup }]) => {
    const was = before?.includes(name) ?? false;
    // Its commands run in its cgroup too.
    if (active !== "active" || busy) return was ? name : [];
    return exited && !isPopulated(cgroup) && (was || before === null || type === "oneshot") ? name : [];
  });
}

/** A later start that has failed does not count: the stop before it had ended. */
export const hasFailedStop = ({ active, startedAt, stoppedAt }: UnitState): boolean =>
  active === "failed" && stoppedAt > startedAt;

/** Throws LeaseholdError "service" until the operator has reset each unit whose stop has failed. */
export async function verifyStops(units: readonly string[], patience: Millis): Promise<void> {
  for (const unit of units) {
    const state = await stateWithin(unit, patience);
    if (!hasFailedStop(state)) continue;
    throw new LeaseholdError(
      "service",
      `the stop command of ${unit} has failed (${state.result}), so what the unit has set up may remain; ` +
        `see journalctl -u ${unit}, clean up, and run: systemctl reset-failed ${unit}`,
    );
  }
}
