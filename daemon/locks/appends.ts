/**
 * Saves messages while a leader appends nothing but locks. Two kinds of append are held back, and merged with
 * the next one to the same peer:
 *
 *   - The empty append that tells of a commit for which the peer does not wait.
 *   - Entries for a spare peer, which the majority does not need as long as the others answer first.
 *
 * To Raft these are late messages. Every other message leaves at once, after what was held back.
 */
import type { Entry, Message, Millis, NodeId } from "../../consensus/core/types.ts";
import { locksIn } from "../../consensus/ledger/appleases.ts";
import type { Envelope } from "../../consensus/types.ts";

type Append = Extract<Message, { type: "append-request" }>;

/** Everything leaves after this time without a new append. A stalled follower delays one entry by as much. */
export const QUIET_MS = 4;
/** A peer that got nothing for this long gets the next append at once. */
export const LAG_MS = 40;
/** A peer applies what it gets in one turn, between two heartbeats. */
export const HELD_LOCKS_MAX = 128;

export interface AppendsDeps {
  readonly send: (to: NodeId, envelope: Envelope) => void;
  /** The followers that make a majority with this leader. Null if no peer may be spare. */
  readonly preferred: () => readonly NodeId[] | null;
  readonly now: () => Millis;
}

interface Peer {
  sent: Append;
  sentAt: Millis;
  held: Append | null;
  heldLocks: number;
  /** The newest entry for whose commit the peer may wait. */
  awaited: number;
  /** The peer's newest acknowledgement, and its place among those of all peers. */
  match: number;
  place: number;
}

const endOf = ({ prevIndex, entries }: Append): number => prevIndex + entries.length;
const isLocks = (entry: Entry): boolean => locksIn(entry) > 0;

export class Appends {
  readonly #deps: AppendsDeps;
  readonly #peers = new Map<NodeId, Peer>();
  #answers = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(deps: AppendsDeps) {
    this.#deps = deps;
  }

  send(to: NodeId, envelope: Envelope): void {
    const peer = this.#peers.get(to);
    const append =
      envelope.type === "raft" && envelope.message.type === "append-request" ? envelope.message : null;
    if (peer !== undefined) {
      if (append !== null && continues(peer.held ?? peer.sent, append)) {
        this.#add(to, peer, append);
        return;
      }
      this.#release(to, peer);
      if (envelope.type === "proposed" && envelope.result.ok) peer.awaited = envelope.result.index;
    }
    if (append !== null) this.#peers.set(to, newPeer(append, this.#deps.now()));
    this.#deps.send(to, envelope);
  }

  received(from: NodeId, envelope: Envelope): void {
    if (envelope.type !== "raft" || envelope.message.type !== "append-response") return;
    const { term, result, uncertified } = envelope.message;
    const peer = this.#peers.get(from);
    if (peer?.sent.term !== term || uncertified || !result.ok || result.match <= peer.match) return;
    peer.match = result.match;
    peer.place = ++this.#answers;
  }

  /** Sends all that is held back. */
  release(): void {
    for (const [to, peer] of this.#peers) this.#release(to, peer);
  }

  #add(to: NodeId, peer: Peer, append: Append): void {
    const isNews = append.entries.length > 0 || append.commit > (peer.held ?? peer.sent).commit;
    if (!append.entries.every(isLocks)) peer.awaited = Math.max(peer.awaited, endOf(append));
    for (const entry of append.entries) peer.heldLocks += locksIn(entry);
    peer.held = peer.held === null ? append : merged(peer.held, append);
    // A new round proves leadership, and an append without news asks for an answer.
    const isUrgent = !isNews || append.round !== peer.sent.round || peer.awaited > peer.sent.commit;
    if (isUrgent || (append.entries.length > 0 && !this.#mayLag(to, peer))) this.#release(to, peer);
    else this.#timer = this.#timer?.refresh() ?? setTimeout(() => this.release(), QUIET_MS);
  }

  /** A spare peer gets its entries together with a new one, so each time it can prove to be faster. */
  #mayLag(to: NodeId, { heldLocks, sentAt, match, place }: Peer): boolean {
    const preferred = this.#deps.preferred();
    if (preferred === null || preferred.includes(to)) return false;
    if (heldLocks >= HELD_LOCKS_MAX || this.#deps.now() - sentAt >= LAG_MS) return false;
    return preferred.every((node) => {
      const other = this.#peers.get(node);
      return other !== undefined && (other.match > match || (other.match === match && other.place < place));
    });
  }

  #release(to: NodeId, peer: Peer): void {
    if (peer.held === null) return;
    peer.sent = peer.held;
    peer.sentAt = this.#deps.now();
    peer.held = null;
    peer.heldLocks = 0;
    this.#deps.send(to, { type: "raft", message: peer.sent, ages: [] });
  }
}

/** Nothing is known of the entries up to a first append, so the peer may wait for any of them. */
const newPeer = (sent: Append, sentAt: Millis): Peer => ({
  sent,
  sentAt,
  held: null,
  heldLocks: 0,
  awaited: endOf(sent),
  match: 0,
  place: 0,
});

/** A leader's log only grows in its term, so two such appends describe one stretch of it. */
const continues = (first: Append, second: Append): boolean =>
  first.term === second.term && endOf(first) === second.prevIndex;

const merged = (first: Append, second: Append): Append => ({
  type: "append-request",
  term: second.term,
  prevIndex: first.prevIndex,
  prevTerm: first.prevTerm,
  entries: [...first.entries, ...second.entries],
  commit: second.commit,
  round: second.round,
});
