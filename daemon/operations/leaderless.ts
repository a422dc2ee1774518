/** Notices that this node has no leader. It may be cut off, while the other nodes go on deciding. */

const CHECK_MS = 1_000;
/** Longer than an election. */
const CHECKS_MAX = 3;

export class Leaderless {
  readonly #hasLeader: () => boolean;
  readonly #listeners = new Set<() => void>();
  #timer: NodeJS.Timeout | null = null;
  #checks = 0;

  constructor(hasLeader: () => boolean) {
    this.#hasLeader = hasLeader;
  }

  /** Calls back every few seconds while there is no leader. Returns a function that unsubscribes. */
  listen(listener: () => void): () => void {
    this.#listeners.add(listener);
    this.#timer ??= setInterval(() => this.#check(), CHECK_MS).unref();
    return () => void this.#listeners.delete(listener);
  }

  #check(): void {
    // The timer outlives its listeners, so that locks in quick succession share it.
    if (this.#listeners.size === 0 && this.#timer !== null) {
      clearInterval(this.#timer);
      this.#timer = null;
    }
    this.#checks = this.#timer === null || this.#hasLeader() ? 0 : this.#checks + 1;
    if (this.#checks < CHECKS_MAX) return;
    this.#checks = 0;
    for (const listener of [...this.#listeners]) listener();
  }
}
