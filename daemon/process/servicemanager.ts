/** Sends readiness, status and watchdog notifications to the service manager (systemd). */
import { execFile } from "node:child_process";
import type { Millis } from "../../consensus/core/types.ts";
import { openNotifySocket } from "../../network/kernel/notify.ts";

export interface ServiceManager {
  /** Whether a service manager listens. */
  readonly present: boolean;
  /** How often to call `alive`. Null without a watchdog. */
  readonly watchdogPeriod: Millis | null;
  ready(status: string): void;
  status(text: string): void;
  /** Asks the manager to wait `timeoutMs` for the stop, even if its own limit is shorter. */
  stopping(timeoutMs: Millis): void;
  alive(): void;
  /** Another process of this service is the main one from here on. */
  mainProcess(pid: number): void;
  /**
   * Resolves when the manager has read the notifications. It reads none while it reloads, and then ignores
   * those of a process that has exited.
   */
  heard(): Promise<void>;
  /** For the environment of the next incarnation, and of nothing else. */
  readonly environment: Readonly<Record<string, string>>;
}

const MANAGER_VARIABLES = ["NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID"] as const;

/**
 * Removes the manager's variables from `environment`, so that no child can notify in the daemon's name. The
 * watchdog period is a third of the timeout, so two pings may be late.
 */
export function connectServiceManager(environment: NodeJS.ProcessEnv, pid: number): ServiceManager {
  const kept: Record<string, string> = {};
  for (const name of MANAGER_VARIABLES) {
    const value = environment[name];
    delete environment[name];
    if (value !== undefined && value !== "") kept[name] = value;
  }
  const socket = kept.NOTIFY_SOCKET === undefined ? null : openNotifySocket(kept.NOTIFY_SOCKET);
  const notify = (...lines: string[]): void => {
    socket?.tell(lines);
  };
  const timeoutMs = Number(kept.WATCHDOG_USEC ?? 0) / 1000;
  const meant = kept.WATCHDOG_PID === undefined || Number(kept.WATCHDOG_PID) === pid;
  const inherited: Record<string, string> = { ...kept };
  // The next incarnation has another pid. The watchdog applies to whichever process is the main one.
  delete inherited.WATCHDOG_PID;
  return {
    present: socket !== null,
    watchdogPeriod: socket !== null && meant && timeoutMs > 0 ? timeoutMs / 3 : null,
    // Reset the watchdog too: the start may have used most of its timeout.
    ready: (status) => notify("READY=1", `STATUS=${oneLine(status)}`, `MAINPID=${pid}`, "WATCHDOG=1"),
    status: (text) => notify(`STATUS=${oneLine(text)}`),
    stopping: (timeoutMs) =>
      notify(
        "STOPPING=1",
        "STATUS=stopping this node's groups, in reverse order",
        `EXTEND_TIMEOUT_USEC=${Math.ceil(timeoutMs) * 1000}`,
      ),
    alive: () => notify("WATCHDOG=1"),
    mainProcess: (other) => notify(`MAINPID=${other}`, "WATCHDOG=1"),
    heard: async () => {
      const { NOTIFY_SOCKET } = kept;
      if (NOTIFY_SOCKET === undefined) return;
      for (let waited = 0; waited < RELOADS_MAX && !(await wasRead(NOTIFY_SOCKET)); waited++);
    },
    environment: inherited,
  };
}

/** Attempts of five seconds each. A reload is slow on a machine with many units. */
const RELOADS_MAX = 12;

/** `systemd-notify` sends one more message, and waits up to five seconds until it is read. */
function wasRead(socket: string): Promise<boolean> {
  const env = { NOTIFY_SOCKET: socket, PATH: process.env.PATH ?? "/usr/bin:/bin" };
  return new Promise((resolve) => {
    execFile("systemd-notify", ["--status=starting again"], { env }, (error) => {
      // Do not wait if the program cannot be started.
      resolve(error === null || typeof error.code !== "number");
    });
  });
}

const oneLine = (text: string): string => text.replaceAll("\n", " ");

const STATUS_MS = 50;
const LOOK_AGAIN_MS = 100;

interface WatchedLoop {
  isTurning(): boolean;
  onChange(listener: () => void): () => void;
}

/** Keeps the status line current, and pings the watchdog as long as the loop ticks. */
export function keepNotifying(manager: ServiceManager, loop: WatchedLoop, summary: () => string): () => void {
  if (!manager.present) return () => {};
  const period = manager.watchdogPeriod;
  let timer: NodeJS.Timeout | undefined;
  // After a stall, this timer may fire before the loop's. A whole period more could outlast the watchdog.
  const feed = (every: Millis): void => {
    const isTurning = loop.isTurning();
    if (isTurning) manager.alive();
    timer = setTimeout(feed, isTurning ? every : Math.min(every, LOOK_AGAIN_MS), every);
  };
  if (period !== null) timer = setTimeout(feed, period, period);
  // A takeover makes thousands of changes, and each summary reads all leases.
  let due: NodeJS.Timeout | undefined;
  const stop = loop.onChange(() => {
    due ??= setTimeout(() => {
      due = undefined;
      manager.status(summary());
    }, STATUS_MS);
  });
  return () => {
    clearTimeout(due);
    clearTimeout(timer);
    stop();
  };
}
