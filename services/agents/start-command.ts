/** Runs a command in the foreground inside a cgroup. */
import { type ChildProcess, spawn } from "node:child_process";
import { mkdirSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Readable } from "node:stream";
import { LeaseholdError } from "../../errors.ts";
import { keepDescriptorsFromChildren } from "../../network/kernel/syscalls.ts";
import { findProgram, inherited } from "./exec.ts";

/**
 * The shell enters the cgroup before it executes the command, so the command never runs outside. It then
 * tests for the permit, which the guard removes before killing. A shell that finds the permit will thus be
 * killed at the deadline, and a later one exits (T4).
 *
 * Descriptor 3 tells the daemon that the shell is inside. Before that, an empty cgroup proves nothing. If the
 * daemon is dead, the write ends the shell.
 *
 * The limit of file locks repeats the tag (escapees.ts). It is -w in dash, and -x in bash.
 *
 * The command must not inherit the daemon's strict umask or its exemption from the OOM killer.
 */
const ENTER = `
cgroup=$1 permit=$2 slack=$3
shift 3
echo 0 > "$cgroup/cgroup.procs" || exit 126
[ -e "$permit" ] || exit 124
[ -z "$slack" ] || { echo "$slack" > /proc/self/timerslack_ns; } 2> /dev/null
[ -z "$slack" ] || { ulimit -Sw "$slack" || ulimit -Sx "$slack"; } 2> /dev/null
umask 022
{ echo 0 > /proc/self/oom_score_adj; } 2> /dev/null
echo >&3 && exec 3>&- && exec "$@"
`;

export interface Start {
  readonly command: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly cgroup: string;
  /** The file that its guard takes away at the deadline. */
  readonly permit: string;
  /** The member's tag (G14). */
  readonly tag?: number | undefined;
  /** For stdout and stderr. */
  readonly output: number;
}

/**
 * needrestart takes the last part of a cgroup's path for the unit of a process, or else guesses an init script. It
 * would start that beside the command, outside any lease.
 */
const INNER = "leaseholdd.service";

function innerOf(cgroup: string): string {
  const inner = join(cgroup, INNER);
  try {
    mkdirSync(inner);
  } catch {
    // It exists, or the shell reports that it cannot enter.
  }
  return inner;
}

/** A process may fork while it is moved. */
const MOVE_ROUNDS = 3;

/** Moves the processes that 0.5.0 has started to where a new one would be. A failure leaves them guarded. */
export async function moveInside(cgroup: string): Promise<void> {
  for (let round = 0; round < MOVE_ROUNDS; round++) {
    const listed = await readFile(join(cgroup, "cgroup.procs"), "utf8").catch(() => "");
    // 0 is a process of another PID namespace, and would move this one.
    const pids = listed.split("\n").filter((pid) => Number(pid) > 0);
    if (pids.length === 0) return;
    const procs = join(innerOf(cgroup), "cgroup.procs");
    for (const pid of pids) await writeFile(procs, pid).catch(() => {});
  }
}

/** Resolves once the process is inside its cgroup. Throws LeaseholdError "service" when it cannot be run. */
export function startCommand(start: Start): Promise<ChildProcess> {
  const environment = inherited();
  Object.assign(environment, start.environment);
  const program = findProgram(start.command[0] ?? "", environment.PATH ?? "/usr/bin:/bin");
  keepDescriptorsFromChildren();
  const child = spawn(
    "/bin/sh",
    [
      "-c",
      ENTER,
      "leasehold-start",
      innerOf(start.cgroup),
      start.permit,
      String(start.tag ?? ""),
      program,
      ...start.command.slice(1),
    ],
    {
      detached: true, // a session of its own
      stdio: ["ignore", start.output, start.output, "pipe"],
      env: environment,
      cwd: "/",
    },
  );
  return inside(child, program);
}

function inside(child: ChildProcess, program: string): Promise<ChildProcess> {
  return new Promise((resolve, reject) => {
    const refuse = (why: string): void =>
      reject(new LeaseholdError("service", `${program} was not started: ${why}`));
    const signal = child.stdio[3] as Readable;
    const failed = (code: number | null, killed: NodeJS.Signals | null): void => {
      if (code === 124) refuse("its deadline has passed");
      else if (code === 126) refuse("it could not enter its cgroup");
      else refuse(`the shell that starts it ended (${killed ?? `status ${code}`})`);
    };
    child.once("error", (error) => refuse(error.message));
    // Unlike "exit", this comes after the pipe has been read, also if the command ends at once.
    child.once("close", failed);
    signal.on("error", () => {}); // the exit status reports the failure
    signal.once("data", () => {
      child.off("close", failed);
      signal.destroy();
      resolve(child);
    });
  });
}
