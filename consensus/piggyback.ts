/**
 * Heartbeats carry Raft's idle rounds, because a separate message would wake each receiver once more. They
 * carry only messages that Raft can lose, duplicate or reorder at no cost. All others use the peer streams.
 */
import { quorumValue } from "./core/quorum.ts";
import type { Configuration, Entry, LogIndex, Message, NodeId } from "./core/types.ts";
import type { IdleAnswer, IdleRound } from "./sessions/types.ts";

/** A message that waits for this turn's heartbeat. */
export interface Piggybacked {
  readonly to: NodeId;
  readonly message: Message;
}

/** An append qualifies if it is empty, and both the peer and the commit are at this node's `lastIndex`. */
export function mayPiggyback(message: Message, lastIndex: LogIndex): boolean {
  if (message.type === "append-response") return message.result.ok && message.uncertified === undefined;
  if (message.type !== "append-request" || message.entries.length > 0) return false;
  return message.prevIndex === lastIndex && message.commit === lastIndex;
}

/** Of the nodes whose heartbeats arrive: whether a peer stream from this node comes about. */
export type Streams = ReadonlyMap<NodeId, boolean>;

/**
 * Whether this node leads without streams to a majority, or has them to a majority and none to its leader. In a pair,
 * the other node could not lead either.
 */
export function isCutOff(
  configuration: Configuration,
  self: NodeId,
  leader: NodeId | null,
  streams: Streams,
): boolean {
  if (leader === null || configuration.voters.length <= 2) return false;
  const isMajority = (counts: (voter: NodeId) => boolean): boolean =>
    quorumValue(configuration, (voter) => Number(voter === self || counts(voter))) === 1;
  return leader === self
    ? !isMajority((voter) => streams.get(voter) !== false)
    : streams.get(leader) === false && isMajority((voter) => streams.get(voter) === true);
}

/** The queued round if it is the same for every recipient of the heartbeat, or null. */
export function commonRound(piggybacked: readonly Piggybacked[], to: readonly NodeId[]): IdleRound | null {
  const first = piggybacked[0]?.message;
  if (first?.type !== "append-request" || piggybacked.length !== to.length) return null;
  const { term, prevIndex, prevTerm, commit, round } = first;
  for (const { to: peer, message } of piggybacked) {
    if (message.type !== "append-request" || !to.includes(peer)) return null;
    if (message.round !== round || message.prevIndex !== prevIndex || message.term !== term) return null;
  }
  return { term, prevIndex, prevTerm, commit, round };
}

/** The queued answer if it is the only queued message, or null. */
export function soleAnswer(piggybacked: readonly Piggybacked[]): IdleAnswer | null {
  const [first] = piggybacked;
  if (piggybacked.length !== 1 || first?.message.type !== "append-response") return null;
  const { term, round, result } = first.message;
  return result.ok ? { to: first.to, term, round, match: result.match } : null;
}

export const roundMessage = ({ term, prevIndex, prevTerm, commit, round }: IdleRound): Message => ({
  type: "append-request",
  term,
  prevIndex,
  prevTerm,
  entries: NOTHING,
  commit,
  round,
});
const NOTHING: readonly Entry[] = [];

export const answerMessage = ({ term, round, match }: IdleAnswer): Message => ({
  type: "append-response",
  term,
  round,
  result: { ok: true, match },
});
