/**
 * Parses, checks and renders documents in a worker thread, because a large one would delay heartbeats. The
 * thread starts on demand and ends when idle.
 */

import { Worker } from "node:worker_threads";
import type { ApplyVerdict } from "../../configuration/apply.ts";
import type { NodeId } from "../../consensus/core/types.ts";
import type { OutletRecord } from "../../consensus/ledger/outlets.ts";
import type { ClusterDocument, GroupName, InterfaceFact } from "../../consensus/ledger/types.ts";
import { LeaseholdError } from "../../errors.ts";
import type { PeerUnits } from "../outliving/units.ts";

export interface Ports {
  readonly peer: number;
  readonly heartbeat: number;
  readonly api: number;
}

export type Job =
  | {
      readonly type: "check";
      readonly file: string;
      readonly yaml: string;
      readonly current: ClusterDocument | null;
      readonly outlets?: readonly OutletRecord[];
      readonly cards: ReadonlyMap<NodeId, readonly InterfaceFact[]>;
      readonly ports: Ports;
      /** This node. If null or absent, programs are not checked. */
      readonly self?: NodeId | null;
      /** The newest level that the daemon speaks. The first release names none. */
      readonly speaks?: number;
      /** The level in force. Earlier releases name none. */
      readonly level?: number;
      /** Groups that run on it now. */
      readonly running?: readonly GroupName[];
      readonly peerUnits?: PeerUnits;
      readonly force?: boolean;
      /** With `force`: the groups that are down after a failure. */
      readonly failing?: readonly GroupName[];
      readonly refused?: readonly GroupName[];
      /** Of a forced rollback. What that revision has allowed its members counts again. */
      readonly restored?: ClusterDocument | undefined;
      /** Asks for `packedGroups` in the answer. Earlier releases do not. */
      readonly packed?: true;
    }
  | { readonly type: "render"; readonly document: ClusterDocument }
  | { readonly type: "diff"; readonly before: ClusterDocument | null; readonly after: ClusterDocument };

export interface Answers {
  /** `packedGroups` replaces the document's groups. Each is JSON, so that the engine can read them in steps. */
  readonly check: ApplyVerdict & { readonly packedGroups?: readonly string[] };
  readonly render: string;
  readonly diff: readonly string[];
}
export type Answer =
  { readonly ok: true; readonly value: unknown } | { readonly ok: false; readonly error: string };

const IDLE_MS = 10_000;
const JOB_MS = 30_000;
/** Bounds the queue, because documents are large. */
const WAITING_MAX = 16;
const HEAP_MB = 256;

interface Waiting {
  readonly job: Job;
  readonly resolve: (value: never) => void;
  readonly reject: (error: Error) => void;
}

export class DocumentWorker {
  readonly #waiting: Waiting[] = [];
  readonly #shared = new Map<string, Promise<unknown>>();
  #worker: Worker | null = null;
  #current: Waiting | null = null;
  #timer: NodeJS.Timeout | null = null;

  /** Rejects with `busy` if the queue is full, and with `refused` if the job fails. */
  run<T extends Job["type"]>(job: Extract<Job, { type: T }>): Promise<Answers[T]> {
    if (this.#waiting.length >= WAITING_MAX) {
      return Promise.reject(
        new LeaseholdError("busy", "too many documents are being checked; ask again a little later"),
      );
    }
    return new Promise((resolve, reject) => {
      this.#waiting.push({ job, resolve, reject });
      this.#next();
    });
  }

  /** Callers with the same `key` share a job that is under way, so that readers cannot fill the queue (K6). */
  share<T extends Job["type"]>(key: string, job: () => Extract<Job, { type: T }>): Promise<Answers[T]> {
    return this.#shared.getOrInsertComputed(key, () =>
      this.run<T>(job()).finally(() => this.#shared.delete(key)),
    ) as Promise<Answers[T]>;
  }

  close(): void {
    this.#end(new LeaseholdError("unavailable", "this daemon is ending"));
    for (const { reject } of this.#waiting.splice(0))
      reject(new LeaseholdError("unavailable", "this daemon is ending"));
  }

  #next(): void {
    if (this.#current !== null) return;
    this.#setTimer(null);
    const next = this.#waiting.shift();
    if (next === undefined) {
      if (this.#worker !== null) this.#setTimer(setTimeout(() => this.#end(null), IDLE_MS));
      return;
    }
    this.#current = next;
    this.#worker ??= this.#begin();
    this.#worker.postMessage(next.job);
    const late = new LeaseholdError("refused", `the document took longer than ${JOB_MS / 1000} s to process`);
    this.#setTimer(setTimeout(() => this.#end(late), JOB_MS));
  }

  #begin(): Worker {
    const worker = new Worker(new URL("../checking.js", import.meta.url), {
      resourceLimits: { maxOldGenerationSizeMb: HEAP_MB },
    });
    worker.on("message", (answer: Answer) => {
      const current = this.#current;
      this.#current = null;
      if (answer.ok) current?.resolve(answer.value as never);
      else current?.reject(new LeaseholdError("refused", answer.error));
      this.#next();
    });
    worker.on("error", (error: Error) => {
      if (worker === this.#worker)
        this.#end(new LeaseholdError("refused", `the document could not be processed: ${error.message}`));
    });
    worker.unref();
    return worker;
  }

  /** Ends the thread, and rejects the current job with `error`. */
  #end(error: Error | null): void {
    this.#setTimer(null);
    const worker = this.#worker;
    const current = this.#current;
    this.#worker = null;
    this.#current = null;
    worker?.removeAllListeners("message");
    void worker?.terminate();
    if (error === null) return;
    current?.reject(error);
    this.#next();
  }

  #setTimer(timer: NodeJS.Timeout | null): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = timer;
    timer?.unref();
  }
}
