/**
 * Fetches the state of a group's members from its holder, because the ledger does not have it. The node that
 * shows a status asks over the holder's API, and only on demand.
 */
import { isDeepStrictEqual } from "node:util";
import { withZone } from "../../configuration/zones.ts";
import type { Millis, NodeId } from "../../consensus/core/types.ts";
import type { NodeParts } from "../parts.ts";
import { type PackedParts, type Part, unpackParts } from "./packed.ts";

/** A fresh answer is reused. A stale one is hidden, because members may have failed since. */
const FRESH_MS: Millis = 1_000;
const STALE_MS: Millis = 5_000;

/** Asks one node at one target for its groups. Rejects when it does not answer in time. */
export type AskGroups = (target: string) => Promise<PackedParts>;

export interface HoldersOptions {
  /** The best `address:port` of a node's API. Null if the node is silent. */
  readonly targetOf: (node: NodeId) => string | null;
  readonly ask: AskGroups;
  /** Called when a holder's answer changes. */
  readonly onNews: () => void;
  readonly now: () => Millis;
}

/** Where a node's API is reached, by the path on which it was heard last; null: it is not heard. */
export function apiOf(
  { self, replica, heartbeats, now }: NodeParts,
  node: NodeId,
  port: number,
): string | null {
  const spec = replica.ledger.document?.nodes.find(({ name }) => name === node);
  const addresses = spec?.addresses ?? [];
  const silence = (heartbeats.silence(now()).get(node) ?? []).slice(0, addresses.length);
  const best = Math.min(Number.POSITIVE_INFINITY, ...silence);
  const address = addresses[silence.indexOf(best)];
  if (address === undefined || best >= replica.timing.suspectAfter) return null;
  const own = replica.ledger.document?.nodes.find(({ name }) => name === self)?.addresses[
    silence.indexOf(best)
  ];
  return address.includes(":") ? `[${withZone(address, own)}]:${port}` : `${address}:${port}`;
}

interface HolderReply {
  readonly groups: PackedParts;
  readonly at: Millis;
}

export class Holders {
  readonly #options: HoldersOptions;
  readonly #replies = new Map<NodeId, HolderReply>();
  readonly #asked = new Map<NodeId, Promise<void>>();

  constructor(options: HoldersOptions) {
    this.#options = options;
  }

  /** The members of a group by name. Null without a recent answer from the holder. */
  partsOf(holder: NodeId, group: string): ReadonlyMap<string, Part> | null {
    const reply = this.#replies.get(holder);
    if (reply === undefined || this.#options.now() - reply.at > STALE_MS) return null;
    return unpackParts(reply.groups, holder, group);
  }

  /** Resolves when each node has answered or timed out. Never rejects. Concurrent calls share a request. */
  async inquire(nodes: Iterable<NodeId>): Promise<void> {
    await Promise.all(Array.from(new Set(nodes), (node) => this.#underway(node)));
  }

  #underway(node: NodeId): Promise<void> {
    const { targetOf, now } = this.#options;
    const known = this.#replies.get(node);
    if (known !== undefined && now() - known.at < FRESH_MS) return Promise.resolve();
    const underway = this.#asked.get(node);
    if (underway !== undefined) return underway;
    const target = targetOf(node);
    if (target === null) {
      this.#learn(node, null);
      return Promise.resolve();
    }
    const asked = this.#options
      .ask(target)
      .catch(() => null)
      .then((groups) => {
        this.#asked.delete(node);
        this.#learn(node, groups);
      });
    this.#asked.set(node, asked);
    return asked;
  }

  #learn(node: NodeId, groups: PackedParts | null): void {
    const before = this.#replies.get(node)?.groups ?? null;
    if (groups === null) this.#replies.delete(node);
    else this.#replies.set(node, { groups, at: this.#options.now() });
    if (!isDeepStrictEqual(groups, before)) this.#options.onNews();
  }
}
