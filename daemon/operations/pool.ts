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
  /** The commands of the entry under way. */
  #awaited: object | null = null;
  /** One timer serves all entries. */
  #stalled: NodeJS.Timeout | undefined;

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
    if (this.#busy) return;
    this.#busy = true;
    void Promise.resolve().then(this.#send);
  }

  /** Drops a command that no entry has yet. A client that asks and cancels could otherwise fill the line. */
  withdraw(command: Command): void {
    const at = this.#waiting.findLastIndex((each) => each.command === command);
    if (at >= 0) this.#waiting.splice(at, 1);
  }

  /** Stops waiting for the newest entry. Its answers leave before the next one is proposed. */
  readonly #goOn = (): void => {
    if (this.#awaited === null) return;
    this.#awaited = null;
    this.#busy = this.#waiting.length > 0;
    if (this.#busy) setImmediate(this.#send);
  };

  readonly #send = (): void => {
    const pooled = this.#waiting.splice(0, POOLED_MAX);
    this.#busy = pooled.length > 0;
    if (!this.#busy) return;
    this.#awaited = pooled;
    this.#stalled = this.#stalled?.refresh() ?? setTimeout(this.#goOn, STALLED_MS);
    this.#proposer.propose(
      pooled.map(({ command }) => command),
      (outcome) => {
        if (this.#awaited === pooled) this.#goOn();
        assert(!outcome.ok || outcome.events.length === pooled.length, "each pooled command gives one event");
        for (const [at, { done }] of pooled.entries())
          done(outcome.ok ? { ok: true, index: outcome.index, events: [outcome.events[at]!] } : outcome);
      },
    );
  };
}
