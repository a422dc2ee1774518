/** Performs the replica's writes and sends, in the order that commits an entry of locks soonest. */
import { inElectionOrder } from "../../consensus/core/timeout.ts";
import type { Configuration, NodeId, WriteSeq } from "../../consensus/core/types.ts";
import { locksIn } from "../../consensus/ledger/appleases.ts";
import type { ReplicaEffect } from "../../consensus/types.ts";
import { messageOf } from "../../errors.ts";
import type { NodeParts } from "../parts.ts";
import { Appends, type AppendsDeps } from "./appends.ts";

type Write = Extract<ReplicaEffect, { type: "write" }>;
type Parts = Pick<NodeParts, "self" | "replica" | "store" | "now" | "onPoisoned">;

export class Replication {
  readonly appends: Appends;
  readonly #parts: Parts;
  readonly #onWritten: (seq: WriteSeq) => void;
  #postponed: Write | null = null;
  #underway = 0;
  #preferred: { readonly of: Configuration; readonly followers: readonly NodeId[] } | null = null;

  constructor(parts: Parts, send: AppendsDeps["send"], onWritten: (seq: WriteSeq) => void) {
    this.#parts = parts;
    this.#onWritten = onWritten;
    this.appends = new Appends({ send, now: parts.now, preferred: () => this.#preferredFollowers() });
  }

  /** A follower's write takes longer to confirm than the leader's, so the leader's begins after the sends. */
  write(write: Write): void {
    this.beginWrite();
    this.#postponed = write;
    this.#underway += 1;
    const [entry] = write.entries;
    if (this.#parts.replica.role === "leader" && entry !== undefined && locksIn(entry) > 0)
      setImmediate(this.beginWrite);
    else this.beginWrite();
  }

  /** Call this before any other change to the store, which must get them in order. */
  readonly beginWrite = (): void => {
    if (this.#postponed === null) return;
    const { hardState, entries, seq } = this.#postponed;
    this.#postponed = null;
    this.#parts.store.write(hardState, entries).then(
      () => {
        this.#underway -= 1;
        this.#onWritten(seq);
      },
      (error: unknown) => this.#parts.onPoisoned(messageOf(error)),
    );
  };

  /**
   * The followers that would campaign first, so that no election waits for a node whose log lags. All
   * followers are needed while the voters change, and while this node's disk is behind.
   */
  #preferredFollowers(): readonly NodeId[] | null {
    const { replica, self } = this.#parts;
    const [of, another] = replica.configurations;
    if (this.#underway > 1 || another !== undefined || of?.outgoing !== null || !of.voters.includes(self))
      return null;
    if (this.#preferred?.of !== of)
      this.#preferred = {
        of,
        followers: inElectionOrder(of, self).slice(0, Math.floor(of.voters.length / 2)),
      };
    return this.#preferred.followers;
  }
}
