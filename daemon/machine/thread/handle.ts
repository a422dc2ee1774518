/** The engine's end of the machine thread: starts it, calls it, and replaces it after an error (M4). */

import { once } from "node:events";
import { statSync } from "node:fs";
import { SHARE_ENV, Worker } from "node:worker_threads";
import type { Millis } from "../../../consensus/core/types.ts";
import { LeaseholdError, messageOf } from "../../../errors.ts";
import type { PollingReport } from "../../../network/standby/types.ts";
import type { HolderEvent } from "../../../services/types.ts";
import type { FromMachine, MachineCalls, MachineSettings, ToMachine } from "./protocol.ts";
import { Signals } from "./signals.ts";

const SCRIPT = new URL("./main.js", import.meta.url);
const installedAt = (): number | undefined => statSync(SCRIPT, { throwIfNoEntry: false })?.ctimeMs;
const INSTALLED_AT = installedAt();
const ENDS_MAX = 3;
const ENDS_WINDOW_MS: Millis = 60_000;
const STUCK_MS: Millis = 5000;
/** After a longer gap the engine may have been paused too, which says nothing about the machine thread. */
const GAP_MAX_MS: Millis = 500;

const startWorker = (): Worker => new Worker(SCRIPT, { env: SHARE_ENV });

let preloaded: Worker | null = null;

/** Loads the thread's code without touching the machine. A handover has no time for that. */
export async function preloadMachineThread(): Promise<void> {
  preloaded = startWorker();
  await once(preloaded, "message");
}

export interface ThreadOptions {
  readonly settings: MachineSettings;
  readonly now: () => Millis;
  readonly onEvents: (events: readonly HolderEvent[]) => void;
  readonly log: (level: "info" | "warn", fields: object, text: string) => void;
  /** The thread cannot be replaced, so the daemon must exit. */
  readonly onBroken: (error: unknown) => void;
}

interface Call {
  resolve(value: unknown): void;
  reject(error: Error): void;
}

export class MachineThread {
  readonly #options: ThreadOptions;
  readonly #signals = new Signals();
  readonly #calls = new Map<number, Call>();
  readonly #restartListeners: (() => void)[] = [];
  #onPolled: (report: PollingReport) => void = () => {};
  #worker!: Worker;
  #lastCall = 0;
  #sent = 0;
  #progress = { taken: 0, at: 0, stuckFor: 0 };
  #ends: Millis[] = [];
  /** A thread that fails before its first answer fails the daemon's start. */
  #hasAnswered = false;
  #failure: Error | null = null;
  #onClosed: (() => void) | null = null;

  constructor(options: ThreadOptions) {
    this.#options = options;
    this.#open(preloaded ?? startWorker());
    preloaded = null;
    // Before the listener that withdraws the addresses (M5).
    process.prependListener("exit", () => this.#signals.halt());
  }

  send(message: ToMachine): void {
    this.#sent = (this.#sent + 1) | 0;
    this.#worker.postMessage(message);
  }

  /** Rejects with LeaseholdError "service" if the call throws or the thread ends meanwhile. */
  call<Name extends keyof MachineCalls>(
    name: Name,
    ...args: Parameters<MachineCalls[Name]>
  ): Promise<Awaited<ReturnType<MachineCalls[Name]>>> {
    if (this.#failure !== null) return Promise.reject(this.#failure);
    return new Promise((resolve, reject) => {
      this.#lastCall += 1;
      this.#calls.set(this.#lastCall, { resolve, reject });
      this.send({ type: "call", id: this.#lastCall, name, args });
    });
  }

  /** Calls back when a new thread has replaced one that ended. It knows only its settings. */
  onRestart(listener: () => void): void {
    this.#restartListeners.push(listener);
  }

  onPolled(listener: (report: PollingReport) => void): void {
    this.#onPolled = listener;
  }

  /** Detects a thread that takes no messages. The renewals of a holder drive this, so it needs no timer. */
  checkProgress(): void {
    const { taken } = this.#signals;
    if (taken === this.#sent) return;
    const at = this.#options.now();
    const last = this.#progress;
    const stuckFor = taken === last.taken ? last.stuckFor + Math.min(at - last.at, GAP_MAX_MS) : 0;
    this.#progress = { taken, at, stuckFor };
    if (stuckFor >= STUCK_MS)
      this.#options.onBroken(new Error(`the machine thread has taken no work for ${STUCK_MS / 1000} s`));
  }

  /** Drops queued work, and resolves when the thread can act no more (M5). Services keep running. */
  close(until: "halt" | "exit" = "halt"): Promise<void> {
    if (this.#failure !== null || this.#onClosed !== null) return Promise.resolve();
    return new Promise((resolve) => {
      this.#onClosed = until === "halt" ? resolve : () => {};
      this.#worker.once("exit", () => resolve());
      this.#signals.halt();
      this.send({ type: "close" });
    });
  }

  #open(worker: Worker): void {
    let cause: unknown = "it exited";
    this.#worker = worker;
    this.#sent = this.#signals.taken;
    worker.on("message", (message: FromMachine) => this.#receive(message));
    worker.on("error", (error) => {
      cause = error;
    });
    worker.once("exit", () => this.#ended(cause));
    this.send({ type: "open", settings: this.#options.settings, signals: this.#signals.memory });
  }

  #receive(message: FromMachine): void {
    switch (message.type) {
      case "loaded":
        return;
      case "events":
        this.#options.onEvents(message.events);
        return;
      case "log":
        this.#options.log(message.level, message.fields, message.text);
        return;
      case "polled":
        this.#onPolled(message.report);
        return;
      case "returned":
        this.#answered(message.id)?.resolve(message.value);
        return;
      case "threw":
        this.#answered(message.id)?.reject(new LeaseholdError("service", message.message));
        return;
      case "closed":
        this.#onClosed?.();
        return;
    }
  }

  #answered(id: number): Call | undefined {
    const call = this.#calls.get(id);
    this.#calls.delete(id);
    this.#hasAnswered = true;
    return call;
  }

  #ended(cause: unknown): void {
    const { now, log, onBroken } = this.#options;
    if (this.#onClosed !== null) {
      this.#onClosed();
      return;
    }
    this.#failure = new LeaseholdError("service", messageOf(cause));
    for (const call of this.#calls.values()) call.reject(this.#failure);
    this.#calls.clear();
    if (!this.#hasAnswered) return;
    this.#ends = [...this.#ends.filter((at) => now() - at < ENDS_WINDOW_MS), now()];
    // After an upgrade, a new thread would run another version than the engine.
    if (this.#ends.length >= ENDS_MAX || installedAt() !== INSTALLED_AT) {
      onBroken(cause);
      return;
    }
    const what = cause instanceof Error ? cause.stack : String(cause);
    log("warn", {}, `the machine thread had an internal error and is started again: ${what}`);
    this.#failure = null;
    this.#open(startWorker());
    for (const listener of this.#restartListeners) listener();
  }
}
