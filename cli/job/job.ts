/**
 * A job: a command and all that it starts, under a guard process that works without this one (G13).
 *
 * One descriptor of the guard carries lines in both directions. When this side closes it, the guard kills the job.
 *
 *   to the guard      run WORDS         in hex: the number of variables, the variables, and the command
 *                     until TIME        the answer to `now`
 *                     unit WORDS        a unit that the job's start has brought up
 *                     sentinel PID      kill this process when nothing of the job is left
 *                     finish            kill the job, and go on asking while systemd ends its part
 *   from the guard    now TIME          its clock, in milliseconds
 *                     started PID [LIMIT SLACK]
 *                     confined PID      the guard cannot leave its cgroup
 *                     throttled         it shares a CPU quota or busy processors with the job, and so kills earlier
 *                     container ID PID  this client has Docker run that container
 *                     podman ID PID 0|1 this conmon of the job watches that container; 1 if a client waits
 *                     unit WORDS        a client waits for a unit of systemd
 *                     over MANAGER UNIT nothing is at work for that client any more
 *                     cancelled UNIT    the guard has cancelled this server's start
 *                     scope UNIT        the guard has ended this login or scope
 *                     unguarded PROGRAM a client waits for work that the guard cannot end
 *                     refused           the guard has told a `compose up` to stop
 *                     mounted PATH      the job has mounted a disk, which outlasts it
 *                     exited NAME...    the command has exited, and these processes run on
 *                     survivors PID...  processes or units that SIGKILL has not ended; none for a container
 *                     ended CODE LATE   nothing is left; LATE is 1 after a kill at the deadline
 *
 * A deadline is the guard's own reading plus the time that is left afterwards. A pause of either process thus only
 * shortens it, and the two need no common clock. A second descriptor carries the signals for the job.
 * The guard's arguments name both, because the job keeps the numbers of the descriptors that it inherits.
 */
import { type ChildProcess, type StdioOptions, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Duplex } from "node:stream";
import { fileURLToPath } from "node:url";
import { cgroupMount, emptyCgroup, removeCgroup } from "../../services/agents/cgroup.ts";
import {
  commandAsTyped,
  ignoresHangup,
  inheritedDescriptors,
  openFilesLimit,
  variablesWith,
} from "./inherited.ts";
import { endUnguarded, type Tag } from "./lastresort.ts";
import { LINUX_GUARD } from "./linuxguard.ts";
import { Deadline, outlastUnit, type Sentinel } from "./scope.ts";
import { postUnitSentinel } from "./unitsentinel.ts";

export interface JobRequest {
  readonly command: readonly string[];
  /** Added to the environment of this process. */
  readonly variables: Readonly<Record<string, string>>;
  /** The variables by which the guard finds a container. */
  readonly ofGuard?: NodeJS.ProcessEnv | undefined;
  /** Milliseconds for which the job may still run. */
  timeLeft(): number;
  /** This Linux machine cannot run the guard that follows every process. */
  onWeakGuard(why: string): void;
  /** The command has exited. The rest of the job runs until it ends or is killed. */
  onLeftovers(names: readonly string[]): void;
  onSurvivors(pids: string): void;
  /** A kill of this process's unit would take the guard along. */
  onConfined(): void;
  onThrottled?(): void;
  onContainer?(id: string, client: string): void;
  onPodman?(id: string, monitor: string, isAwaited: boolean): void;
  onUnit?(report: string): void;
  onOver?(unit: string): void;
  onCancelled?(unit: string): void;
  onScope?(unit: string): void;
  onRestarted?(id: string): void;
  onUnguarded?(program: string): void;
  onRefused?(): void;
  onMounted?(at: string): void;
}

export interface JobEnd {
  /** As a shell gives it. */
  readonly code: number;
  readonly atDeadline: boolean;
}

export interface Job {
  /** Sends it to the command's process group, unless it is not forced and the group has got it with this process. */
  signal(signal: NodeJS.Signals, isForced: boolean): void;
  kill(): void;
  /** Like `kill`, but an ExecStopPost= or a server's start may last for as long as the lease is renewed. */
  finish(): void;
  /** Gives the guard a further unit, in the form of its own reports. False after `kill`. */
  follow(report: string): boolean;
  /** Settles when nothing of the job is left. Rejects if its guard has failed. */
  readonly ended: Promise<JobEnd>;
}

const PORTABLE_GUARD = fileURLToPath(new URL("./portableguard.js", import.meta.url));
const PASSED = [0, 1, 2, ...inheritedDescriptors];
const firstFree = (from: number): number => (PASSED.includes(from) ? firstFree(from + 1) : from);
const ORDERS = firstFree(0);
const SIGNALS = firstFree(ORDERS + 1);
const CHANNELS = [String(ORDERS), String(SIGNALS)];
const STDIO: StdioOptions = Array.from({ length: Math.max(SIGNALS, ...PASSED) + 1 }, (_, descriptor) => {
  if (PASSED.includes(descriptor)) return descriptor;
  return descriptor <= SIGNALS ? "pipe" : "ignore";
});
const KILLED: JobEnd = { code: 137, atDeadline: false };
const KILL_MS = 5000;

export function startJob(request: JobRequest): Job {
  const killed = new AbortController();
  const early: NodeJS.Signals[] = [];
  let send: ((signal: NodeJS.Signals, isForced: boolean) => void) | null = null;
  let orders: Duplex | undefined;
  const order = (line: string): void => void (orders?.writable && orders.write(`${line}\n`));
  const under = (guard: ChildProcess): Promise<Outcome> =>
    attend(guard, request, killed.signal, (sender) => {
      [send, orders] = [sender, guard.stdio[ORDERS] as Duplex];
      for (const signal of early.splice(0)) sender(signal, true);
    });
  async function run(): Promise<JobEnd> {
    if (process.platform === "linux") {
      const [cgroup, home] = cgroupsOfJob();
      // The job's own variables, such as PERL5OPT or a missing locale, must not disturb the guard.
      const env = { ...request.ofGuard, PATH: `/usr/bin:/bin:${process.env.PATH ?? ""}` };
      const signals = [ignoresHangup ? "IGNORE" : "DEFAULT", process.env.SYSTEMD_EXEC_PID ?? "0"];
      const args = ["-e", LINUX_GUARD, ...CHANNELS, cgroup, home, ...signals, String(openFilesLimit)];
      const outcome = await under(spawn("perl", args, { stdio: STDIO, env }));
      if (outcome.end === null && cgroup !== "") {
        await emptyCgroup(cgroup, KILL_MS);
        removeCgroup(cgroup);
      }
      await outcome.lastResort;
      if (outcome.hasAnswered) return endOf(outcome, killed.signal);
      request.onWeakGuard("the job's guard needs /proc and the program perl (Debian: perl-base)");
    }
    const options = { stdio: STDIO, env: {}, detached: true };
    return endOf(await under(spawn(process.execPath, [PORTABLE_GUARD, ...CHANNELS], options)), killed.signal);
  }
  return {
    signal: (signal, isForced) => void (send === null ? early.push(signal) : send(signal, isForced)),
    kill: () => killed.abort(),
    finish: () => order("finish"),
    follow(report) {
      order(`unit ${report}`);
      return !killed.signal.aborted;
    },
    ended: run(),
  };
}

/** The job's cgroup lies below this process's, so the limits and the stop of a unit apply to it. Empty: none. */
function cgroupsOfJob(): [cgroup: string, guards: string] {
  try {
    const own = /^0::(\/(?!\.\.).*)$/m.exec(readFileSync("/proc/self/cgroup", "utf8"))?.[1];
    const mount = cgroupMount();
    if (own !== undefined) return [join(mount, own, `job-${randomUUID()}`), join(mount, "job-guards")];
  } catch {
    // No cgroup v2 is mounted.
  }
  return ["", ""];
}

interface Outcome {
  hasAnswered: boolean;
  end: JobEnd | null;
  /** The cgroup's kill must not wait for it, because only that ends another user's process. */
  lastResort?: Promise<void>;
}

function endOf({ end }: Outcome, killed: AbortSignal): JobEnd {
  if (end === null && !killed.aborted)
    throw new Error(
      "the job's guard has ended; the command is stopped, but check for processes that it has left",
    );
  return end ?? KILLED;
}

/** Answers a guard until it is gone. */
async function attend(
  guard: ChildProcess,
  {
    command,
    variables,
    ofGuard = {},
    timeLeft,
    onLeftovers,
    onSurvivors,
    onConfined,
    onThrottled,
    onContainer,
    onPodman,
    onUnit,
    onOver,
    onCancelled,
    onScope,
    onRestarted,
    onUnguarded,
    onRefused,
    onMounted,
  }: JobRequest,
  killed: AbortSignal,
  onStarted: (send: (signal: NodeJS.Signals, isForced: boolean) => void) => void,
): Promise<Outcome> {
  const outcome: Outcome = { hasAnswered: false, end: null };
  guard.on("error", () => {}); // it has not answered then
  if (guard.pid === undefined) return outcome;
  const [orders, signals] = [guard.stdio[ORDERS], guard.stdio[SIGNALS]] as [Duplex, Duplex];
  for (const stream of [orders, signals]) stream.on("error", () => {}); // the guard's end follows
  const order = (line: string): unknown => orders.writable && orders.write(`${line}\n`);
  const kill = (): void => {
    orders.end();
    signals.end();
    guard.kill("SIGCONT");
  };
  const environment = variablesWith(variables);
  const words = [Buffer.from(String(environment.length)), ...environment, ...commandAsTyped(command)];
  order(`run ${words.map((word) => word.toString("hex")).join(",")}`);
  if (killed.aborted) kill();
  killed.addEventListener("abort", kill);
  guard.once("exit", kill);
  let pid = 0;
  let tag: Tag | undefined;
  const deadline: Deadline = new Deadline().on("later", () => order(`until ${deadline.at}`));
  let confined: string | undefined;
  let sentinel: Sentinel | undefined;
  const tellSentinel = (line: string): void => {
    if (sentinel === undefined && confined !== undefined && process.getuid?.() !== 0) {
      sentinel = postUnitSentinel(confined, ofGuard, deadline, onConfined);
      if (sentinel.pid !== undefined) order(`sentinel ${sentinel.pid}`);
    }
    sentinel?.tell(line);
  };
  const hear = (line: string): void => {
    const [type, ...rest] = line.split(" ");
    outcome.hasAnswered = true;
    if (type === "now") deadline.extend(Math.floor(Number(rest[0]) + timeLeft()));
    if (type === "confined") void outlastUnit(rest[0]!, () => tag?.limit, deadline, onConfined);
    if (type === "confined") confined = rest[0];
    if (/^(unit|over) --user /.test(line)) tellSentinel(line);
    if (type === "throttled") onThrottled?.();
    if (type === "container") onContainer?.(rest[0]!, rest[1]!);
    if (type === "podman") onPodman?.(rest[0]!, rest[1]!, rest[2] === "1");
    if (type === "unit") onUnit?.(rest.join(" "));
    if (type === "over") onOver?.(rest.join(" "));
    if (type === "cancelled") onCancelled?.(rest[0]!);
    if (type === "scope") onScope?.(rest[0]!);
    if (type === "restarted") onRestarted?.(rest[0]!);
    if (type === "unguarded") onUnguarded?.(rest[0]!);
    if (type === "refused") onRefused?.();
    if (type === "mounted") onMounted?.(rest.join(" "));
    if (type === "exited") onLeftovers(rest);
    if (type === "survivors") onSurvivors(rest.join(", "));
    if (type === "started") {
      const [started, limit, slack] = rest;
      pid = Number(started);
      if (limit && slack) tag = { limit, slack, variables };
      onStarted(
        (signal, isForced) => signals.writable && signals.write(`${signal} ${pid} ${Number(isForced)}\n`),
      );
    }
    if (type === "ended") {
      outcome.end = { code: Number(rest[0]), atDeadline: rest[1] === "1" };
      sentinel?.dismiss();
      kill();
    }
  };
  createInterface(orders)
    .on("line", hear)
    .on("error", () => {});
  signals.resume();
  await new Promise((resolve) => guard.once("close", resolve));
  if (outcome.end === null && pid > 0 && guard.exitCode !== 0)
    outcome.lastResort = endUnguarded(pid, tag, onSurvivors);
  return outcome;
}
