/**
 * Pools the commands of application leases. What comes while an entry is under way shares the next one: one
 * append and one sync on each voter. Each such command gives exactly one event, and the ledger never grants a
 * name twice in one entry (P2).
 */
import type { Command } from "../../consensus/ledger/types.ts";
import { assert } from "../../errors.ts";
import type { Proposer } from "./proposal.ts";

type Done = Parameters<Proposer["propose"]>[1];

/** Every node applies an entry in one turn, between two heartbeats. */
export const POOLED_MAX = 64;
/** Without a majority an entry has no outcome. Later clients must still learn that there is no leader. */
const STALLED_MS = 200;

export class Pool implements Proposer {
  readonly ledger: Proposer["ledger"];
  readonly #proposer: Proposer;
  readonly #waiting: { readonly command: Command; readonly done: Done }[] = [];
  #busy = false;

  constructor(proposer: Proposer) {
    this.#proposer = proposer;
    this.ledger = proposer.ledger;
  }

  onChange(listener: () => void): () => void {
    return this.#proposer.onChange(listener);
  }

  propose(commands: readonly Command[], done: Done): void {
    const [command] = commands;
    assert(
      commands.length === 1 && (command?.type === "acquire" || command?.type === "yield"),
      "only single commands of application leases are pooled",
    );
    this.#waiting.push({ command, done });
    this.#schedule();
  }

  #schedule(): void {
    if (this.#busy || this.#waiting.length === 0) return;
    this.#busy = true;
    setImmediate(() => this.#send());
  }

  #send(): void {
    const pooled = this.#waiting.splice(0, POOLED_MAX);
    let awaited = true;
    const goOn = (): void => {
      if (!awaited) return;
      awaited = false;
      clearTimeout(stalled);
      this.#busy = false;
      this.#schedule();
    };
    const stalled = setTimeout(goOn, STALLED_MS);
    this.#proposer.propose(
      pooled.map(({ command }) => command),
      (outcome) => {
        goOn();
        assert(!outcome.ok || outcome.events.length === pooled.length, "each pooled command gives one event");
        for (const [at, { done }] of pooled.entries())
          done(outcome.ok ? { ok: true, index: outcome.index, events: [outcome.events[at]!] } : outcome);
      },
    );
  }
}
