/**
 * Tells a run in which systemd could execute nothing, as for a missing user. Its cleanup fails too, and has had nothing
 * to end. That holds only for a start by this daemon: a restart by hand may hide the failed stop before it (G8).
 */
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { setTimeout as wait } from "node:timers/promises";
import { promisify } from "node:util";
import type { Millis } from "../../consensus/core/types.ts";
import type { UnitState } from "./unitstate.ts";

/** A later end may be that of a restart by hand. */
const AT_ONCE_MS: Millis = 5000;
/** A part may begin after the start of its unit has ended. */
const PARTS_MS: Millis = 1000;
/** A look at a path on a shared disk could hang. */
const OF_SYSTEM = /^\/(usr|s?bin|lib|etc|opt)\//;

/** "Failed at step". The process that was to become the command logs it. */
const SPAWN_FAILED = "MESSAGE_ID=641257651c1b4ec9a8624d7a40a9e1e7";
const JOURNAL_MS: Millis = 2000;
const JOURNAL_PAUSES: readonly Millis[] = [0, 100, 400];

/** By unit, on the clock of systemd's timestamps. */
const ownStarts = new Map<string, Readonly<Record<"from" | "to", Millis>>>();
/** By unit: the last question to the journal. */
const spawns = new Map<string, { readonly pid: string; readonly hasFailed: Promise<boolean> }>();

export function noteOwnStart(units: readonly string[], from: Millis, to: Millis): void {
  for (const unit of units) ownStarts.set(unit, { from, to: to + PARTS_MS });
}

/** A program may exit with one of systemd's codes too. Only the journal tells, and it may lag. */
async function isFailedSpawn(unit: string, pid: string): Promise<boolean> {
  const query = [
    "--boot",
    "--namespace=*",
    "--quiet",
    "--output=cat",
    SPAWN_FAILED,
    `UNIT=${unit}`,
    `_PID=${pid}`,
  ];
  for (const pause of JOURNAL_PAUSES) {
    await wait(pause);
    // Without a journal, nothing is excused.
    const found = await promisify(execFile)("journalctl", query, { timeout: JOURNAL_MS }).catch(() => null);
    if (found === null || found.stdout !== "") return found !== null;
  }
  return false;
}

export async function hasRunNothing(unit: string, state: UnitState): Promise<boolean> {
  const { unspawned, startedAt, changedAt = 0, names } = state;
  const own = ownStarts.get(unit);
  if (unspawned === undefined || own === undefined || changedAt < own.from || startedAt > own.to)
    return false;
  // systemd notes no start if it could not even fork.
  if (changedAt > (startedAt < own.from ? own.to : startedAt) + AT_ONCE_MS) return false;
  const { program, firstPid: pid } = unspawned;
  if (program !== undefined && OF_SYSTEM.test(program) && !existsSync(program)) return true;
  if (pid === undefined) return program === undefined;
  if (spawns.get(unit)?.pid !== pid)
    spawns.set(unit, { pid, hasFailed: isFailedSpawn(names[0] ?? unit, pid) });
  return spawns.get(unit)!.hasFailed;
}
