/** Finds a unit's server by its pid file, while systemd takes the unit for stopped (R15). */
import { closeSync, constants, fstatSync, mkdirSync, openSync, readSync, writeFileSync } from "node:fs";
import { bootNow } from "../../network/kernel/clock.ts";
import { processOf } from "./resources/strays.ts";
import { textOf } from "./storage/kernelfiles.ts";
import { localPathOf } from "./storage/localfiles.ts";
import type { UnitState } from "./unitstate.ts";

const TICK_MS = 10;
/** For the coarse clocks of files and processes. */
const SLACK_MS = 100;
/** A server writes the file soon after it has begun. */
const STARTUP_MS = 60_000;
/** Shorter names, such as `sh`, are part of too many words. */
const NAME_MIN = 4;

/** Has a note for each such unit, because systemd deletes the pid file after a start that has failed beside it. */
const NOTES = "/run/leasehold-strays";

export const readablePidFile = (file: string): string | null =>
  file.startsWith("/run/") ? file : localPathOf(file);

export function strayServerOf(unit: string, { pidFiles = [], starts = [] }: UnitState): number | undefined {
  const [pid = 0, startedAt] = textOf(`${NOTES}/${unit}`).split(" ").map(Number);
  if (pid > 0 && processOf(pid)?.startedAt === startedAt) return pid;
  const names = [unit, ...pidFiles, ...starts.map(([program]) => program)].join();
  const [found] = pidFiles.flatMap((file) => writerOf(file, names) ?? []);
  if (found === undefined) return undefined;
  try {
    mkdirSync(NOTES, { recursive: true });
    writeFileSync(`${NOTES}/${unit}`, `${found.pid} ${found.startedAt}`);
  } catch {
    // /run is full. The pid file still shows it.
  }
  return found.pid;
}

/** The number may have gone to another process, or be from a container. `names` may include the server's. */
function writerOf(file: string, names: string) {
  let descriptor: number | undefined;
  try {
    // The service's user may have put a pipe or a link there.
    descriptor = openSync(readablePidFile(file) ?? "", constants.O_NONBLOCK | constants.O_NOFOLLOW);
    const head = Buffer.alloc(16);
    const pid = Number.parseInt(head.toString("utf8", 0, readSync(descriptor, head)), 10);
    const found = pid > 1 ? processOf(pid) : null;
    if (found === null || found.isKernel) return null;
    const writtenAt = bootNow() - (Date.now() - fstatSync(descriptor).mtimeMs);
    const age = writtenAt - found.startedAt * TICK_MS;
    // A step of the wall clock falsifies the age, and a reload may write the file again.
    const isNamed = writtenAt > 0 && found.program.length >= NAME_MIN && names.includes(found.program);
    return isNamed || (age > -SLACK_MS && age < STARTUP_MS) ? { pid, startedAt: found.startedAt } : null;
  } catch {
    return null;
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}
