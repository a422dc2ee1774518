/** `leasehold lease NAME -- CMD`: a command that lives no longer than its lease. */

import { closeSync } from "node:fs";
import { constants } from "node:os";
import { isatty } from "node:tty";
import { connectLeases, type Lease } from "../client/leases.ts";
import type { Credentials } from "../client/wire.ts";
import { LeaseholdError } from "../errors.ts";
import { showLease, stayForHolder, variablesOfJob } from "../services/agents/delegation/leasemarks.ts";
import { endUnits, stopUnits } from "../services/agents/delegation/unitending.ts";
import {
  containersOfJob,
  describeGuest,
  describeGuestOfJob,
  describeRestarted,
  killContainers,
  secure,
  UP_REFUSED,
} from "./job/container.ts";
import { ignoresHangup } from "./job/inherited.ts";
import { startJob } from "./job/job.ts";
import { type Refusals, unitsLeftBy } from "./job/leftunits.ts";
import { securePodman } from "./job/podman.ts";
import { stopOfUnit } from "./job/scope.ts";
import { describeMissingLock } from "./job/units.ts";
import { ABSENCE_MS, lookAtLease } from "./leasewatch.ts";
import { EXIT } from "./output.ts";

export interface LeaseRun {
  readonly target: string;
  /** Further nodes to ask if that one fails. */
  readonly others?: readonly string[];
  readonly credentials: Credentials | null;
  readonly name: string;
  readonly command: readonly string[];
  readonly ttl: number;
  readonly wait: number;
  readonly note: string;
  readonly json: boolean;
  /** Waits without limit for the processes that the command leaves. */
  readonly linger?: boolean;
}

const FORWARDED: readonly NodeJS.Signals[] = [
  "SIGINT",
  "SIGTERM",
  "SIGQUIT",
  ...(ignoresHangup ? [] : ["SIGHUP" as const]),
];
/** How long the rest of a job may run after its command has exited, as the compressor in `>(xz)` does. */
const GRACE_MS = 5000;
const UNIT_NAME = /\.(service|target|mount|socket|timer|path)$|[*?[]/;
/** Added to the signal's number in the exit code, as in a shell. */
const SIGNAL_EXIT_BASE = 128;
/** The job is killed this long before the lease ends, so that it is gone in time. */
const KILL_BEFORE_MS = 50;
/** An engine or systemd gets up to this much more to end its part of the job. */
const ENGINE_MS = 2000;
const BEFORE_UNIT_KILL_MS = 10_000;
const TIMER_MS_MAX = 2 ** 31 - 1;

/**
 * Resolves with the command's exit code, or 1 if the lease was lost. Rejects if the lease cannot be acquired,
 * with `unreachable` if no daemon runs.
 */
export async function runWithLease(run: LeaseRun): Promise<number> {
  const say = (event: string, text: string, token?: string): void => {
    const line = run.json
      ? JSON.stringify({ event, name: run.name, token: token ?? null, text })
      : `leasehold: ${text}`;
    process.stderr.write(`${line}\n`);
  };
  // A single try must not pass for a wait, by which a follower leaves its job.
  showLease(run.name, run.wait > 0 ? "waiting" : "refused");
  if (ignoresHangup) process.on("SIGHUP", () => {});
  const interrupt = new AbortController();
  let givenUpAt: NodeJS.Signals | undefined;
  const giveUp = (signal: NodeJS.Signals): void => {
    givenUpAt = signal;
    interrupt.abort(new Error("interrupted while waiting"));
  };
  process.once("exit", leaveTerminal);
  for (const signal of FORWARDED) process.once(signal, giveUp);
  const endpoints = [run.target, ...(run.others ?? [])];
  const now = await lookAtFirst(endpoints, run);
  // Waiting is normal for a script, so it is reported only on a terminal.
  if (now?.held && run.wait > 0 && process.stderr.isTTY)
    say("waiting", `waiting: ${run.name} is held by ${now.note || "another client"}`);
  const leases = connectLeases({
    endpoints,
    ...(run.credentials === null ? {} : { credentials: run.credentials }),
  });
  const lease = await leases
    .acquire(run.name, {
      ttl: run.ttl,
      wait: run.wait,
      note: run.note,
      signal: interrupt.signal,
      onWaiting: reportOutage((why) =>
        say("waiting", `still waiting; no node can grant ${run.name}: ${why}`),
      ),
    })
    .catch(async (error: unknown) => {
      for (const signal of FORWARDED) process.removeListener(signal, giveUp);
      if (error instanceof LeaseholdError && error.code === "lease-held" && !isatty(2))
        await stayForHolder(run.name);
      // Not at once, because a lease that was granted at that moment is still to be given back.
      if (givenUpAt === "SIGINT") process.prependOnceListener("exit", endByCtrlC);
      throw error;
    });
  showLease(run.name, "holding");
  for (const signal of FORWARDED) process.removeListener(signal, giveUp);
  if (run.json) say("held", `${run.name} is held`, lease.token.toString());
  let isInterrupted = false;
  let code = 0;
  process.once("SIGINT", () => {
    isInterrupted = true;
    // When no job gets the signal any more, it ends this process.
    if (process.listenerCount("SIGINT") === 0) process.kill(process.pid, "SIGINT");
  });
  try {
    let wasLost = false;
    code = await supervise(lease, run, (event, text) => {
      wasLost ||= event === "lost";
      say(event, text);
    });
    const isLost = wasLost || lease.signal.aborted;
    // A job that was killed could not put the terminal back.
    if (isLost || code > SIGNAL_EXIT_BASE) process.removeListener("exit", leaveTerminal);
    return isLost ? EXIT.refused : code;
  } finally {
    await lease.release();
    if (isInterrupted && code === SIGNAL_EXIT_BASE + constants.signals.SIGINT) endByCtrlC();
  }
}

/** After Ctrl-C, a shell ends its script only if the command has died of the signal. */
function endByCtrlC(): void {
  if ([0, 1, 2].some(isatty)) process.kill(process.pid, "SIGINT");
}

/** Node.js would restore the modes that it saw at its start, under a pager or another program's password prompt. */
function leaveTerminal(): void {
  for (const descriptor of [0, 1, 2].filter(isatty)) closeSync(descriptor);
}

/** Moves the endpoints at which no daemon answers to the end of the list. Rejects if that holds for all. */
async function lookAtFirst(endpoints: string[], { credentials, name }: LeaseRun) {
  for (let left = endpoints.length - 1; ; left--) {
    try {
      return await lookAtLease(endpoints[0]!, credentials, name);
    } catch (error) {
      const code = error instanceof LeaseholdError ? error.code : null;
      // The acquire names the right that is missing.
      if (code === "forbidden") return null;
      if (code !== "unreachable" || left === 0) throw error;
      endpoints.push(endpoints.shift()!);
    }
  }
}

/** Reports an outage once, and only if it lasts longer than a daemon's restart. */
function reportOutage(say: (why: string) => void): (why: string, failures: number) => void {
  let since: number | null = null;
  let reported = false;
  return (why, failures) => {
    if (failures === 0) {
      since = null;
      reported = false;
      return;
    }
    since ??= performance.now();
    if (reported || performance.now() - since < ABSENCE_MS) return;
    reported = true;
    say(why);
  };
}

/**
 * Runs the command, and resolves with its exit code once nothing of the job is left (G13). On loss of the lease,
 * sends SIGTERM, then SIGKILL.
 */
export async function supervise(
  lease: Lease,
  { command, name, linger }: Pick<LeaseRun, "command" | "name" | "linger">,
  say: (event: string, text: string) => void,
): Promise<number> {
  const earlier = Math.min(ENGINE_MS, lease.timeToStop() / 5);
  const containers = containersOfJob(command, earlier);
  const warned = new Set<string>();
  const warn = (text: string | null): void => {
    if (text === null || warned.has(text)) return;
    warned.add(text);
    say("warning", text);
  };
  warn(describeGuestOfJob(command));
  const timeLeft = (): number => Math.max(0, lease.timeToStop() - KILL_BEFORE_MS);
  let unitStop: ReturnType<typeof stopOfUnit> | undefined;
  const signalledAt: Record<number, number> = {};
  /** The kill of a user's unit would take the guard along, and leave the container. */
  const killBeforeUnit = async (): Promise<void> => {
    const { signal = 0, timeout = 0 } = (await unitStop) ?? {};
    const at = (signalledAt[signal] ?? Infinity) + timeout - Math.min(timeout / 2, BEFORE_UNIT_KILL_MS);
    const wait = Math.max(0, at - performance.now());
    if (wait < TIMER_MS_MAX) setTimeout(() => job.kill(), wait).unref();
  };
  const ids: string[] = [];
  /** The guard's newest report of each unit. */
  const units = new Map<string, string>();
  const noteUnit = (report: string): unknown => units.set(report.split(" ", 2).join(" "), report);
  let early: NodeJS.Timeout | undefined;
  /** The guard kills earlier for a container or a unit, so SIGTERM must come earlier too. */
  const stopEarlier = (): void => {
    const wait = timeLeft() - 1.5 * earlier;
    early = setTimeout(wait > 0 ? stopEarlier : stop, Math.max(0, wait));
  };
  const expectServer = (): void => {
    if (early !== undefined) return;
    stopEarlier();
    if (process.getuid?.() !== 0) unitStop = stopOfUnit();
    void killBeforeUnit();
  };
  let leftovers: readonly string[] | null = null;
  let stoppedBy: NodeJS.Signals | null = null;
  let grace: NodeJS.Timeout | undefined;
  let codeIfCut = 0;
  let isFinishing = false;
  const killLeftovers = (isQuiet = false): void => {
    const waits = units.size > 0 && !isFinishing;
    if (waits) job.finish();
    else job.kill();
    isFinishing = true;
    clearTimeout(grace);
    if (stoppedBy !== null && linger) codeIfCut = SIGNAL_EXIT_BASE + constants.signals[stoppedBy];
    if (isQuiet) return;
    const which = leftovers?.length ? ` (${[...new Set(leftovers)].join(", ")})` : "";
    const advice = stoppedBy === null ? "; give --linger to wait for them" : "";
    say("warning", `the processes that the command has left are killed${which}${advice}`);
    if (waits) say("waiting", "a unit's cleanup or a server's start may go on until a further signal");
  };
  const follow = (report: string): boolean => {
    noteUnit(report);
    return job.follow(report);
  };
  let hasEnded = false;
  const refusals: Refusals = new Map();
  /** A follower's run may be a stranger's, so only a signal or the lease's end cuts it short. */
  const awaitFollowers = async (wasWaiting = false): Promise<void> => {
    if (stoppedBy !== null || (units.size === 0 && !linger)) return killLeftovers();
    const { all, followers, stuck, polling } = await unitsLeftBy([...units.values()], name, refusals);
    for (const unit of stuck) warn(`${unit} waits for this job, which would wait for it, so it is cancelled`);
    for (const unit of polling)
      warn(
        `${unit} polls for a lease that is held for it, so it is cancelled; give it a longer --wait instead`,
      );
    if (hasEnded || isFinishing) return;
    if (followers.length > 0 && !wasWaiting)
      say("waiting", `${name} stays held for ${followers.join(", ")}, which may follow a unit of the job`);
    if (linger || followers.length > 0 || wasWaiting || stuck.length + polling.length > 0) {
      grace = setTimeout(awaitFollowers, GRACE_MS, followers.length > 0);
      return;
    }
    // The guard has named its stand-in for the units after any one of them.
    leftovers = [...leftovers!.filter((each) => !UNIT_NAME.test(each)), ...all];
    killLeftovers(leftovers.length === 0);
  };
  const sayCancelled = (unit: string): void =>
    warn(`${unit} was still starting when the job was ended, so it is stopped; start it again`);
  const forward = (signal: NodeJS.Signals): void => {
    // A command may take SIGHUP as the order to reload.
    if (signal !== "SIGHUP" || leftovers !== null) stoppedBy = signal;
    signalledAt[constants.signals[signal]] ??= performance.now();
    void killBeforeUnit();
    if (stoppedBy !== null && units.size > 0)
      void stopUnits([...units.values()], follow, name).then((servers) => servers.forEach(sayCancelled));
    if (leftovers === null) job.signal(signal, last !== undefined || lease.signal.aborted);
    else killLeftovers();
  };
  const stopForwarding = (): void => {
    for (const signal of FORWARDED) process.removeListener(signal, forward);
  };
  for (const signal of FORWARDED) process.on(signal, forward);
  const job = startJob({
    command: containers?.command ?? command,
    ofGuard: { ...(containers?.ofGuard ?? { EARLIER: String(earlier) }), ...variablesOfJob(name) },
    variables: { LEASEHOLD_LEASE: name, LEASEHOLD_TOKEN: lease.token.toString() },
    timeLeft,
    onWeakGuard: (why) => say("warning", `${why}, so only the command's process group ends with the lease`),
    onConfined: () =>
      say(
        "warning",
        "the job's guard cannot leave this unit, so a kill of the unit spares work under su or sudo",
      ),
    onThrottled: expectServer,
    onContainer: (id, client) => {
      ids.push(id);
      expectServer();
      void secure(containers!, id, client).then(warn);
    },
    onPodman: (...found) => void securePodman(containers!, ...found).then(warn),
    onUnit: (report) => {
      if (units.size === 0) warn(describeMissingLock());
      noteUnit(report);
      expectServer();
    },
    onOver: (unit) => units.delete(unit),
    onCancelled: sayCancelled,
    onScope: (unit) => {
      if (stoppedBy === null && !lease.signal.aborted && !leftovers?.includes(unit))
        warn(
          `${unit} is ended with the job, because a task, a preparation or a failed command may have left it`,
        );
    },
    onRestarted: (id) => warn(describeRestarted(id)),
    onUnguarded: (program) => warn(describeGuest(program)),
    onRefused: () => {
      codeIfCut = EXIT.refused;
      warn(`${UP_REFUSED}. It was told to stop; "compose down" removes what it has made`);
    },
    onMounted: (at) =>
      warn(
        `the job seems to have mounted a disk at ${at}, and a mount outlasts the lease. If other machines reach ` +
          "that disk, give it to a group with a `filesystem` member. To end a job's mounts with it, begin its " +
          "command with: unshare --mount --propagation slave",
      ),
    onLeftovers: (names) => {
      leftovers = names;
      // A signal ends a script at once, while its worker still cleans up.
      grace = setTimeout(awaitFollowers, GRACE_MS);
    },
    onSurvivors: (pids) => {
      // A signal ends this wait, and the lease then lapses.
      stopForwarding();
      say(
        "waiting",
        `the job's processes ${pids || "in its container"} cannot be killed; ${name} is not released until they end`,
      );
    },
  });
  let last: NodeJS.Timeout | undefined;
  const sayLost = (why: string): void => say("lost", `the lease was lost (${why}); the command is stopped`);
  const { signal: lost } = lease;
  const stop = (): void => {
    if (last !== undefined) return;
    last = setTimeout(() => job.kill(), timeLeft());
    forward("SIGTERM");
    sayLost(lost.reason?.message ?? `${name}: it was not renewed in time`);
  };
  // This process may have been paused since it acquired the lease.
  if (lost.aborted) stop();
  else lost.addEventListener("abort", stop);
  if (containers?.ofGuard.ENGINE !== undefined) expectServer();
  try {
    const { code, atDeadline } = await job.ended;
    if (atDeadline && !lease.signal.aborted && last === undefined)
      sayLost(`${name}: it was not renewed in time`);
    return code || codeIfCut;
  } catch (error) {
    if (ids.length > 0) await killContainers(containers!, ids);
    if (units.size > 0) await endUnits([...units.values()], name);
    throw error;
  } finally {
    hasEnded = true;
    clearTimeout(early);
    clearTimeout(last);
    clearTimeout(grace);
    lost.removeEventListener("abort", stop);
    stopForwarding();
  }
}
