/** Outgoing Raft messages that wait for a write (D1), or for a heartbeat of this turn to carry them. */
import type { LogIndex, Message, NodeId, WriteSeq } from "./core/types.ts";
import { commonRound, mayPiggyback, type Piggybacked, soleAnswer } from "./piggyback.ts";
import type { IdleAnswer, IdleRound } from "./sessions/types.ts";
import type { ReplicaEffect } from "./types.ts";

export interface Held {
  readonly to: NodeId;
  readonly message: Message;
  readonly after: WriteSeq;
}

export interface Outgoing {
  held: Held[];
  /** Null while no heartbeat is about to leave. */
  piggybacked: Piggybacked[] | null;
  /** No request can reach the leader. Rounds and answers must then fail with the streams, so that it steps down. */
  isCutOff: boolean;
}
export const newOutgoing = (): Outgoing => ({ held: [], piggybacked: null, isCutOff: false });

/** Removes and returns the messages whose write is durable. */
export function takeDurable(outgoing: Outgoing, durable: number): readonly Held[] {
  if (outgoing.held.length === 0) return [];
  const ready = outgoing.held.filter((h) => h.after <= durable);
  if (ready.length > 0) outgoing.held = outgoing.held.filter((h) => h.after > durable);
  return ready;
}

/** Queues the message for this turn's heartbeat if possible, and returns whether it did. */
export function tryPiggyback(
  { piggybacked, isCutOff }: Outgoing,
  to: NodeId,
  message: Message,
  lastIndex: LogIndex,
): boolean {
  if (piggybacked === null || isCutOff || !mayPiggyback(message, lastIndex)) return false;
  piggybacked.push({ to, message });
  return true;
}

/** Takes the messages that the heartbeat to `to` can carry. */
export function takePiggybacked(
  outgoing: Outgoing,
  to: readonly NodeId[],
): { readonly round: IdleRound | null; readonly answer: IdleAnswer | null } {
  const piggybacked = outgoing.piggybacked ?? [];
  const [round, answer] = [commonRound(piggybacked, to), soleAnswer(piggybacked)];
  if (round !== null || answer !== null) outgoing.piggybacked = [];
  return { round, answer };
}

/** Ends the turn. Messages that no heartbeat has carried go by the peer streams. */
export function takeRemaining(outgoing: Outgoing): ReplicaEffect[] {
  const left = outgoing.piggybacked ?? [];
  outgoing.piggybacked = null;
  return left.map(({ to, message }) => ({
    type: "send",
    to,
    envelope: { type: "raft", message, ages: [] },
  }));
}
