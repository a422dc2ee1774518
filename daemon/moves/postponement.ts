/** Holds tasks back for a few milliseconds, and keeps their order. */
import type { Millis } from "../../consensus/core/types.ts";

export class Postponement {
  readonly #ms: Millis;
  /** Null while nothing is held back. */
  #tasks: (() => void)[] | null = null;

  constructor(ms: Millis) {
    this.#ms = ms;
  }

  /** Does not prolong a postponement that has begun. */
  begin(): void {
    if (this.#tasks !== null) return;
    const tasks: (() => void)[] = [];
    this.#tasks = tasks;
    setTimeout(() => {
      for (const task of tasks) task();
      this.#tasks = null;
    }, this.#ms);
  }

  run(task: () => void): void {
    if (this.#tasks === null) task();
    else this.#tasks.push(task);
  }
}
