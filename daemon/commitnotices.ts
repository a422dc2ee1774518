/**
 * After each commit a leader sends an empty append that tells of it, and each follower answers. That is half of
 * all messages. If the entry has only locks of this node's clients, no follower waits for it. The notice is
 * then held back briefly, and the next append replaces it. To Raft that is a late or a lost message.
 */
import type { Message, NodeId } from "../consensus/core/types.ts";
import type { Batch } from "../consensus/ledger/types.ts";
import type { Envelope, ReplicaEffect } from "../consensus/types.ts";

type Append = Extract<Message, { type: "append-request" }>;

/** Watchers and waiting clients on other nodes learn of a release at most this much later. */
const HOLD_MS = 4;

export const hasOnlyLocks = (batch: Batch | null): boolean =>
  batch?.commands.every(({ type }) => type === "acquire" || type === "yield") ?? false;

export class CommitNotices {
  readonly #send: (to: NodeId, envelope: Envelope) => void;
  readonly #sent = new Map<NodeId, Pick<Append, "term" | "round" | "commit">>();
  readonly #held = new Map<NodeId, Envelope>();
  /** The newest applied entry, and the newest one that another node may wait for. */
  #applied = 0;
  #awaited = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(send: (to: NodeId, envelope: Envelope) => void) {
    this.#send = send;
  }

  /** Call this with the effects of an event, before they are performed. */
  foresee(effects: readonly ReplicaEffect[]): void {
    for (const effect of effects) {
      if (effect.type !== "applied") continue;
      const { index, batch } = effect;
      const isOutcome = (other: ReplicaEffect): boolean =>
        other.type === "outcome" && other.result.ok && other.result.index === index;
      if (index !== this.#applied + 1 || !hasOnlyLocks(batch) || !effects.some(isOutcome))
        this.#awaited = index;
      this.#applied = index;
    }
  }

  send(to: NodeId, envelope: Envelope): void {
    if (envelope.type === "raft" && envelope.message.type === "append-request") {
      if (this.#canWait(to, envelope.message)) {
        if (this.#held.size === 0) this.#timer = setTimeout(() => this.#sendHeld(), HOLD_MS);
        this.#held.set(to, envelope);
        return;
      }
      const { term, round, commit } = envelope.message;
      this.#sent.set(to, { term, round, commit });
      if (this.#held.delete(to) && this.#held.size === 0) clearTimeout(this.#timer);
    }
    this.#send(to, envelope);
  }

  /** A new round proves leadership, so it never waits. */
  #canWait(to: NodeId, { entries, term, round, commit }: Append): boolean {
    const sent = this.#sent.get(to);
    if (entries.length > 0 || sent?.term !== term || sent.round !== round) return false;
    return this.#awaited <= sent.commit && sent.commit < commit && commit <= this.#applied;
  }

  #sendHeld(): void {
    for (const [to, envelope] of this.#held) this.#send(to, envelope);
    this.#held.clear();
  }
}
