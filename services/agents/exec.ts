/** A command's program and environment, and its main process, which a restarted daemon must find again. */
import {
  accessSync,
  closeSync,
  constants,
  existsSync,
  openSync,
  readFileSync,
  readSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { delimiter, join } from "node:path";
import { LeaseholdError } from "../../errors.ts";
import { needsServer } from "./storage/localfiles.ts";
import { listMounts, type Mount } from "./storage/mounts.ts";

/** These variables describe the daemon's own process. */
const NOT_INHERITED = [
  "NOTIFY_SOCKET",
  "WATCHDOG_PID",
  "WATCHDOG_USEC",
  "LISTEN_FDS",
  "LISTEN_FDNAMES",
  "LISTEN_PID",
  "INVOCATION_ID",
  "JOURNAL_STREAM",
  "SYSTEMD_EXEC_PID",
  "MEMORY_PRESSURE_WATCH",
  "MEMORY_PRESSURE_WRITE",
  "RUNTIME_DIRECTORY",
  "STATE_DIRECTORY",
  "NODE_CHANNEL_FD",
];

/** A root shell has these, but systemd sets them only for services with `User=`. */
const OF_ROOT = { HOME: "/root", USER: "root", LOGNAME: "root" } as const;

/** The environment that the daemon's child processes inherit. */
export function inherited(): NodeJS.ProcessEnv {
  const environment: NodeJS.ProcessEnv = { ...OF_ROOT, ...process.env };
  for (const name of NOT_INHERITED) delete environment[name];
  return environment;
}

/** Resolves `name` to an executable file. Throws LeaseholdError "service" with the remedy. */
export function findProgram(name: string, path: string): string {
  const places = name.includes("/")
    ? [name]
    : path.split(delimiter).map((folder) => join(folder || ".", name));
  const mounts = process.platform === "linux" ? listMounts() : [];
  for (const place of name === "" ? [] : places) {
    // A look could hold up the heartbeats. The shell that runs the program finds it.
    if (needsServer(place, mounts)) return name;
    try {
      accessSync(place, constants.X_OK);
      if (!statSync(place).isFile()) continue;
    } catch {
      continue; // not here
    }
    const missing = missingInterpreter(place, mounts);
    if (missing === null) return place;
    throw new LeaseholdError("service", `the command "${name}" cannot run: ${missing}`);
  }
  const where = name.includes("/") ? "is not there or not executable" : `is in no folder of PATH (${path})`;
  throw new LeaseholdError("service", `the command "${name}" ${where}; give its full path`);
}

/** Explains a bad `#!` line. The kernel would report it as if the script itself were missing. */
function missingInterpreter(file: string, mounts: readonly Mount[]): string | null {
  const begin = Buffer.alloc(256);
  try {
    const fd = openSync(file, constants.O_RDONLY);
    readSync(fd, begin, 0, begin.length, 0);
    closeSync(fd);
  } catch {
    return null; // an executable need not be readable
  }
  const program = /^#![ \t]*([^ \t\n\0]+)/.exec(begin.toString("latin1"))?.[1];
  if (program === undefined || needsServer(program, mounts) || existsSync(program)) return null;
  return program.endsWith("\r")
    ? "its lines end as on Windows; convert it: sed -i 's/\\r$//' FILE"
    : `its first line names ${program}, which is not there`;
}

/** Why a command ended, for a person. */
export function endOf(code: number | null, signal: NodeJS.Signals | null): string {
  if (signal !== null) return `ended by ${signal}`;
  if (code === 126) return "could not be executed (status 126)";
  return `exited with status ${code}`;
}

// ---------------------------------------------------------------- the main process, across daemon restarts

/** Identifies a process. The pid alone may have been reused. */
export interface MainProcess {
  readonly pid: number;
  /** Ticks since boot. */
  readonly startedAt: string;
}

/** Null when there is no such process, or it has ended and only awaits its parent. */
export function identify(pid: number): MainProcess | null {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    // The name, in parentheses, may hold anything; fields count from behind its last parenthesis.
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    const startedAt = fields[19];
    return fields[0] === "Z" || fields[0] === "X" || startedAt === undefined ? null : { pid, startedAt };
  } catch {
    return null;
  }
}

export const isAlive = (main: MainProcess): boolean => identify(main.pid)?.startedAt === main.startedAt;

export function recordMain(file: string, main: MainProcess): void {
  writeFileSync(file, `${main.pid} ${main.startedAt}\n`, { mode: 0o600 });
}

/** What `recordMain` wrote, if that process is still alive. */
export function recallMain(file: string): MainProcess | null {
  try {
    const [pid, startedAt] = readFileSync(file, "utf8").trim().split(" ");
    const main = { pid: Number(pid), startedAt: startedAt ?? "" };
    return Number.isInteger(main.pid) && main.pid > 0 && isAlive(main) ? main : null;
  } catch {
    return null;
  }
}

export function forgetMain(file: string): void {
  rmSync(file, { force: true });
}
