/** Gives systemd an order or asks it a question, also while it is being upgraded. */
import { execFile } from "node:child_process";
import { existsSync, statSync } from "node:fs";
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { Millis } from "../../consensus/core/types.ts";
import { LeaseholdError } from "../../errors.ts";

/** Unit files here last until the next boot. */
export const RUNTIME_UNITS = "/run/systemd/system";
/** systemd closes this socket when it executes itself anew, and then makes another. */
const PRIVATE_SOCKET = "/run/systemd/private";
/** How long systemd may take to answer a question. */
const ASK_MS = 10_000;
const AGAIN_MS = 100;

/** systemd runs its jobs only while no question is pending, so those take turns. */
let lastQuestion: Promise<void> = Promise.resolve();
let answeredAt: Millis = 0;

/** Whether systemd runs this machine at all. */
export const hasSystemd = (): boolean => existsSync(RUNTIME_UNITS);

/**
 * Runs systemctl and returns its output. Throws LeaseholdError "service" with its error message.
 *
 * An upgrade of systemd or of the C library makes systemd execute itself anew. Its jobs go on, but every systemctl
 * fails. The order is then given again, and joins its job.
 */
export async function systemctl(args: readonly string[], timeout: Millis = ASK_MS): Promise<string> {
  if (!hasSystemd()) {
    const text = "no systemd runs this machine, so it cannot run units; use a command member instead";
    throw new LeaseholdError("service", text);
  }
  const askedAt = performance.now();
  if (args[0] !== "show" || timeout !== ASK_MS) return persist(args, timeout, askedAt + timeout);
  const answer = lastQuestion.then(() => persist(args, timeout, Math.max(askedAt, answeredAt) + timeout));
  lastQuestion = answer.then(
    () => {
      answeredAt = performance.now();
    },
    () => {},
  );
  return answer;
}

async function persist(args: readonly string[], timeout: Millis, end: Millis): Promise<string> {
  for (;;) {
    const socket = socketNow();
    const result = await run(args, Math.max(1, Math.ceil(end - performance.now())));
    if (result.type === "done") return result.output;
    const isCutOff = result.type === "failed" && ((await isRefusing()) || socketNow() !== socket);
    if (!isCutOff || performance.now() >= end) {
      const why = result.type === "late" ? `no answer in ${timeout} ms` : result.why;
      const order = args.filter((word) => !word.startsWith("--property=")).join(" ");
      throw new LeaseholdError("service", `systemctl ${order}: ${why}`);
    }
    await sleep(AGAIN_MS);
  }
}

/** Differs after each reload, because systemd then makes the folders of its generators anew. */
export const lastReload = (): number => statSync("/run/systemd", { throwIfNoEntry: false })?.mtimeMs ?? 0;

export const isShuttingDown = (): Promise<boolean> =>
  systemctl(["show", "--value", "--property=SystemState"], 1000).then(
    (state) => state.trim() === "stopping",
    () => false,
  );

type Result =
  | { readonly type: "done"; readonly output: string }
  | { readonly type: "failed"; readonly why: string }
  | { readonly type: "late" };

const run = (args: readonly string[], timeout: Millis): Promise<Result> =>
  new Promise((resolve) => {
    const env = { PATH: process.env.PATH ?? "/usr/bin:/bin", LC_ALL: "C", SYSTEMD_COLORS: "0" };
    execFile("systemctl", [...args], { timeout, killSignal: "SIGKILL", env }, (error, output, stderr) => {
      if (error === null) resolve({ type: "done", output });
      else if (error.killed) resolve({ type: "late" });
      else resolve({ type: "failed", why: stderr.trim().split("\n")[0] || error.message });
    });
  });

/** Differs for each execution of systemd. */
function socketNow(): string {
  const stats = statSync(PRIVATE_SOCKET, { throwIfNoEntry: false });
  return `${stats?.ino} ${stats?.ctimeMs}`;
}

const isRefusing = (): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connect(PRIVATE_SOCKET);
    socket.once("error", ({ code }: NodeJS.ErrnoException) => resolve(code === "ECONNREFUSED"));
    socket.once("connect", () => {
      socket.destroy();
      resolve(false);
    });
  });

/** `time` is by systemd's clock. */
export async function hasBootedBy(time: number): Promise<boolean> {
  const finishedAt =
    Number(await systemctl(["show", "--value", "--property=FinishTimestampMonotonic"])) / 1000;
  return finishedAt > 0 && finishedAt < time;
}
