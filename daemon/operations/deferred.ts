/**
 * Runs the API's callbacks outside the event loop, in a later turn. The changes of one turn cause one
 * notification. A listener therefore cannot delay the answer to a heartbeat, or break the loop by throwing.
 */
import type { Command } from "../../consensus/ledger/types.ts";
import type { Proposer } from "./proposal.ts";

interface Loop extends Proposer {
  onChange(listener: () => void, eachLock?: boolean): () => void;
}

export class Deferred implements Proposer {
  readonly ledger: Proposer["ledger"];
  readonly #proposer: Loop;
  readonly #failed: (error: unknown) => void;
  readonly #listeners = new Set<() => void>();
  #scheduled = false;
  #stop: (() => void) | null = null;

  /** `failed` is called if a listener throws, which is a bug. */
  constructor(proposer: Loop, failed: (error: unknown) => void) {
    this.#proposer = proposer;
    this.#failed = failed;
    this.ledger = proposer.ledger;
  }

  propose(commands: readonly Command[], done: Parameters<Proposer["propose"]>[1]): void {
    // The outcome follows the notification, so that no cached status lacks an acknowledged write.
    this.#proposer.propose(commands, (outcome) => setImmediate(() => this.#guarded(() => done(outcome))));
  }

  onChange(listener: () => void): () => void {
    // The wrapper lets one function be registered twice.
    const own = (): void => listener();
    this.#listeners.add(own);
    this.#stop ??= this.#proposer.onChange(() => this.changed(), true);
    return () => {
      this.#listeners.delete(own);
      if (this.#listeners.size > 0) return;
      this.#stop?.();
      this.#stop = null;
    };
  }

  /** Notifies the listeners. Changes in the event loop call this automatically. */
  changed(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    setImmediate(() => {
      this.#scheduled = false;
      for (const listener of [...this.#listeners]) this.#guarded(listener);
    });
  }

  #guarded(what: () => void): void {
    try {
      what();
    } catch (error) {
      this.#failed(error);
    }
  }
}
