/** Finds a unit's server by its pid file, while systemd takes the unit for stopped (R15). */
import {
  closeSync,
  constants,
  existsSync,
  fstatSync,
  lstatSync,
  mkdirSync,
  openSync,
  readSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { basename } from "node:path";
import type { Millis } from "../../consensus/core/types.ts";
import { bootNow } from "../../network/kernel/clock.ts";
import { cgroupOf, processOf } from "./resources/strays.ts";
import { namesIn, textOf } from "./storage/kernelfiles.ts";
import { localPathOf } from "./storage/localfiles.ts";
import type { UnitState } from "./unitstate.ts";

const TICK_MS = 10;
/** For the coarse clocks of files and processes. */
const SLACK_MS = 100;
/** A server writes the file soon after it has begun. */
const STARTUP_MS = 60_000;
/** A server that begins this near to its unit's end has replaced it. */
const RESTART_MS = 5000;
/** The kernel keeps no more of a program's name. */
const PROGRAM_MAX = 15;
const RUNS_OTHERS =
  /^((ba|da|k|z|c|tc)?sh|(python|perl|ruby|php|node|lua|tclsh)[\d.]*|java|su|sudo|runuser|screen|tmux|ssh|daemon)$/;
/** Shorter names, such as `sh`, are part of too many words. */
const NAME_MIN = 4;

/** Has a note for each such unit, because systemd deletes the pid file after a start that has failed beside it. */
const NOTES = "/run/leasehold-strays";
/** systemd makes it at its start, and never changes it. */
const MADE_AT_BOOT = "/run/systemd/notify";
const TRANSIENT_UNITS = "/run/systemd/transient";

export const strayNoteOf = (unit: string): string => `${NOTES}/${unit}`;

export const readablePidFile = (file: string): string | null =>
  file.startsWith("/run/") ? file : localPathOf(file);

/** Each forking unit that this process has seen running: its server's name, and when it was first found down. */
const forking = new Map<string, { readonly program: string; endedAt: Millis }>();

export function noteRunning(unit: string, { type, active, command, mainPid = 0 }: UnitState): void {
  if (type !== "forking" || active !== "active") return;
  const program = basename(/\bpath=(\S+)/.exec(command)?.[1] ?? "").slice(0, PROGRAM_MAX);
  // The name of a launcher or an interpreter is also that of other work.
  if (processOf(mainPid)?.program !== program || RUNS_OTHERS.test(program)) forking.delete(unit);
  else forking.set(unit, { program, endedAt: Number.POSITIVE_INFINITY });
}

/** Call it while the unit is down. */
export function strayServerOf(unit: string, state: UnitState): number | undefined {
  const { pidFiles = [], starts = [] } = state;
  const [pid = 0, startedAt] = textOf(strayNoteOf(unit)).split(" ").map(Number);
  if (pid > 0 && processOf(pid)?.startedAt === startedAt) return pid;
  const names = [unit, ...pidFiles, ...starts.map(([program]) => program)].join();
  const [found = successorOf(unit)] = pidFiles.flatMap((file) => writerOf(file, names) ?? []);
  if (found === undefined) return undefined;
  try {
    mkdirSync(NOTES, { recursive: true });
    writeFileSync(strayNoteOf(unit), `${found.pid} ${found.startedAt}`);
  } catch {
    // /run is full. The pid file still shows it.
  }
  return found.pid;
}

/** After `nginx -s stop; nginx`, systemd may delete the pid file of the new server for that of the old one. */
function successorOf(unit: string) {
  const last = forking.get(unit);
  if (last === undefined || bootNow() > last.endedAt + RESTART_MS) return undefined;
  last.endedAt = Math.min(last.endedAt, bootNow());
  const { program, endedAt: end } = last;
  for (const pid of namesIn("/proc").map(Number).filter(Boolean)) {
    const found = processOf(pid);
    if (found?.program !== program || found.startedAt * TICK_MS < end - RESTART_MS) continue;
    const cgroup = cgroupOf(pid);
    const isDaemon = found.parent === 1 || cgroupOf(found.parent) !== cgroup;
    const isInContainer = /\nNSpid:\t\d+\t/.test(textOf(`/proc/${pid}/status`));
    const isAnothers = /\.service|\/leasehold\//.test(cgroup) && !isStartedByHand(pid);
    if (isDaemon && !isInContainer && !isAnothers) return { pid, startedAt: found.startedAt };
  }
  return undefined;
}

/** The number may have gone to another process, or be from a container. `names` may include the server's. */
function writerOf(file: string, names: string) {
  let descriptor: number | undefined;
  try {
    // The service's user may have put a pipe or a link there.
    const path = readablePidFile(file) ?? "";
    const target = lstatSync(path).isSymbolicLink() ? (localPathOf(path) ?? "") : path;
    descriptor = openSync(target, constants.O_NONBLOCK | constants.O_NOFOLLOW);
    const head = Buffer.alloc(16);
    const pid = Number.parseInt(head.toString("utf8", 0, readSync(descriptor, head)), 10);
    const found = pid > 1 ? processOf(pid) : null;
    if (found === null || found.isKernel) return null;
    // /proc also answers for the id of a thread.
    if (!textOf(`/proc/${pid}/status`).includes(`\nTgid:\t${pid}\n`)) return null;
    const isNamed = found.program.length >= NAME_MIN && names.includes(found.program);
    // Any other file may be from an earlier boot, whose numbers are in use again.
    const isOfThisBoot = file.startsWith("/run/") || isStartedByHand(pid);
    const writtenAt = bootNow() - (Date.now() - fstatSync(descriptor).mtimeMs);
    const age = writtenAt - found.startedAt * TICK_MS;
    const fits = isOfThisBoot ? age > -SLACK_MS - clockStepSinceBoot() : age > -SLACK_MS && age < STARTUP_MS;
    const isServer = fits || (isNamed && !file.startsWith("/run/"));
    return isServer ? { pid, startedAt: found.startedAt } : null;
  } catch {
    return null;
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}

function isStartedByHand(pid: number): boolean {
  const isTransient = (name: string): boolean =>
    name.endsWith(".service") && existsSync(`${TRANSIENT_UNITS}/${name}`);
  return cgroupOf(pid)
    .split("/")
    .some((name) => name === "user.slice" || isTransient(name));
}

/** At most. A step falsifies a file's date by as much (T1). */
function clockStepSinceBoot(): Millis {
  const [mark, systemd] = [statSync(MADE_AT_BOOT, { throwIfNoEntry: false }), processOf(1)];
  if (mark === undefined || systemd === null) return Number.POSITIVE_INFINITY;
  const madeAfter = bootNow() - (Date.now() - mark.mtimeMs) - systemd.startedAt * TICK_MS;
  // systemd takes a while to make the mark, which hides as much of a step forward.
  return Math.abs(madeAfter) + (madeAfter < -SLACK_MS ? STARTUP_MS : 0);
}
