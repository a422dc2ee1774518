/**
 * Shares a view of the engine among all clients until something changes. The engine builds each view between
 * two heartbeats, so it is asked for one at a time, and rests in between.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { ClusterView } from "./port.ts";

/** Milliseconds of rest for each that an answer took. */
const REST = 2;
const REST_MAX_MS = 100;

export class Cached<Value> {
  readonly #view: Pick<ClusterView, "onChange">;
  readonly #fetch: () => Promise<Value>;
  readonly #freshMs: number;
  #value: Promise<Value> | null = null;
  /** The answer that follows the one under way. */
  #next: Promise<Value> | null = null;
  #state: "idle" | "resting" | "fetching" = "idle";
  #freshUntil = 0;
  #restsUntil = 0;
  #stop: (() => void) | null = null;

  /** `freshMs` is how long a value is reused if nothing changes. */
  constructor(view: Pick<ClusterView, "onChange">, fetch: () => Promise<Value>, freshMs: number) {
    this.#view = view;
    this.#fetch = fetch;
    this.#freshMs = freshMs;
  }

  /** The answer is newer than every change that this thread knows of. */
  get(): Promise<Value> {
    const changed = this.#stop === null;
    const stale = changed || performance.now() >= this.#freshUntil;
    if (this.#value === null || (this.#state === "idle" && stale)) this.#value = this.#refresh();
    else if (this.#state === "fetching" && changed) {
      // A large view takes the engine several turns, so it may be older than that change.
      this.#next ??= Promise.allSettled([this.#value]).then(() => {
        this.#next = null;
        return this.get();
      });
      return this.#next;
    }
    return this.#value;
  }

  /** Also stops listening, so that further changes do not wake this thread. */
  forget(): void {
    this.#stop?.();
    this.#stop = null;
  }

  async #refresh(): Promise<Value> {
    this.#state = "resting";
    this.#freshUntil = 0;
    const rest = this.#restsUntil - performance.now();
    if (rest > 0) await sleep(rest);
    this.#stop ??= this.#view.onChange(() => this.forget());
    this.#state = "fetching";
    const began = performance.now();
    try {
      const value = await this.#fetch();
      this.#freshUntil = performance.now() + this.#freshMs;
      return value;
    } finally {
      const now = performance.now();
      this.#restsUntil = now + Math.min(REST_MAX_MS, REST * (now - began));
      this.#state = "idle";
    }
  }
}
