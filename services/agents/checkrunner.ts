/** Runs health checks in a child process (`checks/main.ts`), which starts on demand and ends when idle. */
import { type ChildProcess, fork } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Millis } from "../../consensus/core/types.ts";
import { keepDescriptorsFromChildren } from "../../network/kernel/syscalls.ts";
import type { CheckAnswer, CheckRequest, CheckRunner } from "../port.ts";
import { cgroupMount } from "./cgroup.ts";
import { killChecksIn, killEarlierChecks } from "./checks/command.ts";
import type { Order, Report } from "./checks/main.ts";
import { refusingPathOfCheck } from "./delegation/command.ts";
import { inherited } from "./exec.ts";
import { attempt } from "./tags.ts";

export interface CheckRunnerOptions {
  readonly node: string;
  readonly runtimeDirectory: string;
  /** Reports a problem of the check process itself, in one sentence. */
  readonly onTrouble: (text: string) => void;
}

/** Added to a check's timeout, to allow for killing it and for a busy machine. */
const MARGIN_MS: Millis = 15_000;
/** The pause between two starts of the process. It doubles each time the process ends without an answer. */
const PAUSE_MS: Millis = 5_000;
const LONGEST_PAUSE_MS: Millis = 300_000;
/** The process ends after this idle time, because it uses as much memory as a small service. */
const IDLE_MS: Millis = 120_000;
/** The check could not run, which says nothing about the member. */
const NOT_RUN: CheckAnswer = { ok: false, summary: "late" };

interface Waiting {
  readonly name: string;
  readonly answered: (answer: CheckAnswer) => void;
  readonly timer: NodeJS.Timeout;
}

export function createCheckRunner(options: CheckRunnerOptions): CheckRunner {
  return new ProcessCheckRunner(options);
}

class ProcessCheckRunner implements CheckRunner {
  readonly #options: CheckRunnerOptions;
  readonly #waiting = new Map<number, Waiting>();
  readonly #warnings = new Set<string>();
  #child: ChildProcess | null = null;
  #startedAt = Number.NEGATIVE_INFINITY;
  #pause = PAUSE_MS;
  #idle: NodeJS.Timeout | null = null;
  #closed = false;

  constructor(options: CheckRunnerOptions) {
    this.#options = options;
    // A crash may have ended a check process with its daemon. In a restart in place, the last one still works.
    attempt(() => killEarlierChecks(this.#home(), (pid) => existsSync(`/proc/${pid}`)), undefined);
  }

  #home(): string {
    return join(cgroupMount(), "leasehold", `${this.#options.node}@checks`);
  }

  ask(id: number, request: CheckRequest, answered: (answer: CheckAnswer) => void): void {
    const child = this.#process();
    if (child === null) {
      setImmediate(answered, NOT_RUN);
      return;
    }
    if (this.#idle !== null) clearTimeout(this.#idle);
    const timeoutMs = request.check.timeout + MARGIN_MS;
    const timer = setTimeout(() => this.#lost(child, `did not answer for ${timeoutMs / 1000} s`), timeoutMs);
    this.#waiting.set(id, { name: request.name, answered, timer: timer.unref() });
    const environment = {
      ...request.environment,

      LEASEHOLD_NODE: this.#options.node,
    };
    this.#send(child, { id, ...request, environment, standIns: this.#pathOf(request) });
  }

  /** A full /run must not fail the checks of every member. */
  #pathOf({ check, environment }: CheckRequest): { PATH?: string } {
    if (check.question.type !== "command") return {};
    const { runtimeDirectory } = this.#options;
    try {
      return refusingPathOfCheck(runtimeDirectory, environment.PATH);
    } catch (error) {
      const why = (error as Error).message;
      this.#warnOnce(
        `checks run without the systemctl that refuses to start a server (${why}); make ${runtimeDirectory} writable`,
      );
      return {};
    }
  }

  #warnOnce(text: string): void {
    if (!this.#warnings.has(text)) this.#options.onTrouble(text);
    this.#warnings.add(text);
  }

  end(id: number): void {
    if (this.#child !== null && this.#waiting.has(id)) this.#send(this.#child, { end: id });
  }

  close(): void {
    this.#closed = true;
    this.#dismiss();
  }

  /** On disconnect, the process kills its checks and exits. */
  #dismiss(): void {
    const child = this.#child;
    this.#forget();
    if (child?.connected) child.disconnect();
  }

  #process(): ChildProcess | null {
    if (this.#child !== null) return this.#child;
    if (this.#closed || performance.now() - this.#startedAt < this.#pause) return null;
    this.#startedAt = performance.now();
    this.#pause = Math.min(2 * this.#pause, LONGEST_PAUSE_MS);
    try {
      this.#child = this.#start();
    } catch (error) {
      this.#notStarted(error as Error);
    }
    return this.#child;
  }

  #notStarted({ message }: Error): void {
    this.#options.onTrouble(`the check process did not start (${message}); it is tried again`);
  }

  /** Node.js throws some spawn errors (ENOMEM). It emits others, on a child without a channel (EMFILE). */
  #start(): ChildProcess | null {
    const script = fileURLToPath(new URL("./checks/main.js", import.meta.url));
    keepDescriptorsFromChildren();
    const child = fork(script, [this.#home()], {
      cwd: "/",
      env: inherited(),
      execArgv: [],
      detached: true, // a session of its own
      stdio: ["ignore", "ignore", "inherit", "ipc"],
    });
    if (child.pid === undefined) {
      child.once("error", (error) => this.#notStarted(error));
      return null;
    }
    child.on("message", (report) => this.#receive(report as Report));
    child.once("error", (error) => this.#lost(child, error.message));
    child.once("exit", (code, signal) => this.#lost(child, `ended (${signal ?? `status ${code}`})`));
    child.unref();
    child.channel?.unref();
    return child;
  }

  #send(child: ChildProcess, order: Order): void {
    child.send(order, (error) => {
      if (error !== null) this.#lost(child, error.message);
    });
  }

  #receive({ id, hasLeft, ...answer }: Report): void {
    this.#pause = PAUSE_MS;
    const waiting = this.#waiting.get(id);
    if (waiting === undefined) return;
    this.#waiting.delete(id);
    clearTimeout(waiting.timer);
    if (this.#waiting.size === 0) this.#idle = setTimeout(() => this.#dismiss(), IDLE_MS).unref();
    if (hasLeft)
      this.#warnOnce(
        `the check of ${waiting.name} has left a process, which was killed; ` +
          "let a check fail instead of starting what it misses",
      );
    waiting.answered(answer);
  }

  #lost(child: ChildProcess, why: string): void {
    if (child !== this.#child) return;
    this.#forget();
    child.kill("SIGKILL");
    killChecksIn(join(this.#home(), String(child.pid)));
    this.#options.onTrouble(`the check process ${why}; it is started again`);
  }

  #forget(): void {
    this.#child = null;
    if (this.#idle !== null) clearTimeout(this.#idle);
    const left = [...this.#waiting.values()];
    this.#waiting.clear();
    for (const { answered, timer } of left) {
      clearTimeout(timer);
      answered(NOT_RUN);
    }
  }
}
