/**
 * Notices a node that has stopped answering. A power cut or a frozen daemon closes no connection, and a call
 * without a deadline would wait for ever.
 */

const CHECK_MS = 1_000;
/** Checks are counted instead of time, so that a pause of this program is not taken for the node's silence. */
const CHECKS_MAX = 5;

export class Silence {
  readonly #ping: () => void;
  readonly #giveUp: (why: Error) => void;
  #timer: NodeJS.Timeout | undefined;
  #calls = 0;
  #checks = 0;

  constructor(ping: () => void, giveUp: (why: Error) => void) {
    this.#ping = ping;
    this.#giveUp = giveUp;
  }

  /** A call without a deadline begins. Call `leave` once when it ends. */
  join(): void {
    if (this.#calls++ > 0) return;
    this.#checks = 0;
    this.#timer = setInterval(() => this.#check(), CHECK_MS).unref();
  }

  leave(): void {
    if (--this.#calls === 0) clearInterval(this.#timer);
  }

  heard(): void {
    this.#checks = 0;
  }

  #check(): void {
    this.#checks += 1;
    if (this.#checks > CHECKS_MAX) this.#giveUp(new Error(`no answer for ${CHECKS_MAX * CHECK_MS} ms`));
    else if (this.#checks > 1) this.#ping();
  }
}
