/** The only memory that the engine and the machine thread share. It works while neither reads messages. */
const HALTED = 0;
const ACTING = 1;
const TAKEN = 2;
/** A batch that takes longer is stuck in the kernel. The sweeper removes what it adds (G11). */
const HALT_WAIT_MS = 1000;

export class Signals {
  readonly memory: SharedArrayBuffer;
  readonly #words: Int32Array;

  constructor(memory = new SharedArrayBuffer(3 * Int32Array.BYTES_PER_ELEMENT)) {
    this.memory = memory;
    this.#words = new Int32Array(memory);
  }

  /** Forbids further batches, and blocks until the current one has ended (M5). */
  halt(): void {
    Atomics.store(this.#words, HALTED, 1);
    Atomics.wait(this.#words, ACTING, 1, HALT_WAIT_MS);
  }

  unlessHalted(batch: () => void): void {
    Atomics.store(this.#words, ACTING, 1);
    try {
      if (Atomics.load(this.#words, HALTED) === 0) batch();
    } finally {
      Atomics.store(this.#words, ACTING, 0);
      Atomics.notify(this.#words, ACTING);
    }
  }

  countMessage(): void {
    Atomics.add(this.#words, TAKEN, 1);
  }

  /** How many messages the machine thread has taken, as a 32-bit integer that wraps. */
  get taken(): number {
    return Atomics.load(this.#words, TAKEN);
  }
}
