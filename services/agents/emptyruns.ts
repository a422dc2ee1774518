/**
 * Tells a run in which systemd could execute nothing, as for a missing user. Its cleanup fails too, and has had nothing
 * to end. That holds only for a start by this daemon: a restart by hand may hide the failed stop before it (G8).
 */
import { existsSync } from "node:fs";
import type { Millis } from "../../consensus/core/types.ts";
import type { UnitState } from "./unitstate.ts";

/** A program may exit with one of systemd's codes too, so the run must have ended at once. */
const AT_ONCE_MS: Millis = 5000;
/** A part may begin after the start of its unit has ended. */
const PARTS_MS: Millis = 1000;
/** A look at a path on a shared disk could hang. */
const OF_SYSTEM = /^\/(usr|s?bin|lib|etc|opt)\//;

/** By unit, on the clock of systemd's timestamps. */
const ownStarts = new Map<string, Readonly<Record<"from" | "to", Millis>>>();

export function noteOwnStart(units: readonly string[], from: Millis, to: Millis): void {
  for (const unit of units) ownStarts.set(unit, { from, to: to + PARTS_MS });
}

export function hasRunNothing(unit: string, { unspawned, startedAt, changedAt = 0 }: UnitState): boolean {
  const own = ownStarts.get(unit);
  if (unspawned === undefined || own === undefined || changedAt < own.from || startedAt > own.to)
    return false;
  // systemd notes no start if it could not even fork.
  if (changedAt > (startedAt < own.from ? own.to : startedAt) + AT_ONCE_MS) return false;
  const { program } = unspawned;
  return program === undefined || (OF_SYSTEM.test(program) && !existsSync(program));
}
