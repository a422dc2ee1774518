/** Runs the machine thread's address work in order (M1), in batches that shrink near a deadline (M2). */
import type { Millis } from "../../consensus/core/types.ts";

/** Between two batches the thread sends its results and extends the service guards. */
const BATCH_MS: Millis = 4;
const SHARE_OF_TIME_LEFT = 1 / 8;

/** Long work is an iterator, and a batch may end after each of its steps. */
export type Work = (() => void) | Iterator<void>;

export class WorkQueue {
  readonly #queue: { readonly work: Work; readonly deadline: Millis }[] = [];
  readonly #now: () => Millis;
  readonly #runLater: (batch: () => void) => void;
  #scheduled = false;

  constructor(now: () => Millis, runLater: (batch: () => void) => void) {
    this.#now = now;
    this.#runLater = runLater;
  }

  /** `deadline` only sizes the batch. The work itself must read the clock before it acts. */
  add(work: Work, deadline: Millis = Number.POSITIVE_INFINITY): void {
    this.#queue.push({ work, deadline });
    this.#schedule();
  }

  isLast(work: Work): boolean {
    return this.#queue.at(-1)?.work === work;
  }

  #schedule(): void {
    if (this.#scheduled || this.#queue.length === 0) return;
    this.#scheduled = true;
    this.#runLater(() => this.#batch());
  }

  #batch(): void {
    const began = this.#now();
    for (let next = this.#queue[0]; next !== undefined; next = this.#queue[0]) {
      const { work, deadline } = next;
      if (typeof work === "function") work();
      if (typeof work === "function" || work.next().done === true) this.#queue.shift();
      // Work that is late already is refused, which takes no time.
      const share = deadline > began ? (deadline - began) * SHARE_OF_TIME_LEFT : BATCH_MS;
      if (this.#now() - began >= Math.min(BATCH_MS, share)) break;
    }
    this.#scheduled = false;
    this.#schedule();
  }
}
