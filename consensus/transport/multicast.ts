/**
 * Decides when one multicast packet replaces the unicast packets of a path. Pure.
 *
 * A switch may stop forwarding a group at any time, and the cluster could then not even commit the document
 * that turns multicast off. A peer therefore gets unicast too, unless its newest heartbeat says that it
 * receives the multicast of all nodes on that path.
 */
import type { Millis, NodeId } from "../core/types.ts";

/** In heartbeat periods. One missed heartbeat ends the reliance on multicast. */
const FRESH_PERIODS = 1.6;
const REJOIN_MS = 5_000;

export class MulticastPath {
  readonly group: string;
  /** The group's encoded socket address. */
  readonly to: Buffer;
  readonly #freshMs: Millis;
  /** When each peer's multicast last came, and when the peer last said that multicast is enough. */
  readonly #peers = new Map<NodeId, { heardAt: Millis; enoughAt: Millis }>();
  #joinedAt = Number.NEGATIVE_INFINITY;

  /** `peers` are those in the path's subnet. */
  constructor(group: string, to: Buffer, peers: readonly NodeId[], period: Millis) {
    this.group = group;
    this.to = to;
    this.#freshMs = FRESH_PERIODS * period;
    for (const node of peers)
      this.#peers.set(node, { heardAt: Number.NEGATIVE_INFINITY, enoughAt: Number.NEGATIVE_INFINITY });
  }

  heard(node: NodeId, byMulticast: boolean, enough: boolean, now: Millis): void {
    const peer = this.#peers.get(node);
    if (peer === undefined) return;
    if (byMulticast) peer.heardAt = now;
    peer.enoughAt = enough ? now : Number.NEGATIVE_INFINITY;
  }

  /** The time since the peer's last multicast. Null if the peer is outside the subnet. */
  silenceOf(node: NodeId, now: Millis): Millis | null {
    const peer = this.#peers.get(node);
    return peer === undefined ? null : now - peer.heardAt;
  }

  hearsAll(now: Millis): boolean {
    for (const { heardAt } of this.#peers.values()) if (now - heardAt >= this.#freshMs) return false;
    return true;
  }

  /** Whether a heartbeat for these nodes is meant for every peer in the group. */
  isFor(nodes: readonly NodeId[]): boolean {
    for (const node of this.#peers.keys()) if (!nodes.includes(node)) return false;
    return this.#peers.size > 0;
  }

  isEnoughFor(node: NodeId, now: Millis): boolean {
    return now - (this.#peers.get(node)?.enoughAt ?? Number.NEGATIVE_INFINITY) < this.#freshMs;
  }

  /** Whether to join the group now. If nothing arrives, the address may have moved to another interface. */
  takeJoin(now: Millis): boolean {
    if (now - this.#joinedAt < REJOIN_MS) return false;
    for (const { heardAt } of this.#peers.values()) if (now - heardAt < this.#freshMs) return false;
    this.#joinedAt = now;
    return true;
  }
}
