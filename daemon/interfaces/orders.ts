/** The engine's part of the polling: it tells the machine thread which hosts should answer, and where. */
import type { Millis, NodeId } from "../../consensus/core/types.ts";
import type { ClusterDocument, Ledger } from "../../consensus/ledger/types.ts";
import type { NetworkInterface } from "../../network/port.ts";
import {
  DOUBT_ROUNDS,
  type Host,
  isPolled,
  type PollingOrders,
  ROUNDS,
  usualDownAfter,
} from "../../network/standby/types.ts";

export interface OrdersDeps {
  readonly self: NodeId;
  readonly cards: readonly NetworkInterface[];
  readonly document: () => ClusterDocument;
  readonly reported: () => Ledger["cards"];
  /** How long no heartbeat of the peer has come on this path. */
  readonly silenceOf: (peer: NodeId, path: number) => Millis;
  /** Whether the kernel shows the interface with carrier and its address. */
  readonly looksWell: (name: string) => boolean;
  readonly isFaulty: (name: string) => boolean;
}

/** A suspect is polled this many times `downAfter` longer, so that its flapping is noticed. */
const SUSPECT_FOR = 100;

export class Orders {
  readonly #deps: OrdersDeps;
  readonly #suspectedAt = new Map<string, Millis>();
  /** Heartbeats need a moment after the start, and after a link has come back. */
  readonly #excusedAt = new Map<string, Millis>();
  #startedAt: Millis | null = null;

  constructor(deps: OrdersDeps) {
    this.#deps = deps;
  }

  /** Null while there is nothing to poll. */
  current(now: Millis): PollingOrders | null {
    const { self, cards, silenceOf, isFaulty } = this.#deps;
    const document = this.#deps.document();
    const { nodes, timing } = document;
    const downAfter = usualDownAfter(timing.ttl);
    const own = nodes.find(({ name }) => name === self)?.addresses ?? [];
    const running = nodes
      .map(({ name }) => name)
      .filter((name) => name !== self && own.some((_, path) => silenceOf(name, path) < timing.suspectAfter));
    const patience = (downAfter * DOUBT_ROUNDS) / ROUNDS;
    this.#startedAt ??= now;
    // One silent peer may itself be at fault (L4).
    if (running.length > 1) {
      own.forEach((ip, path) => {
        if (running.some((peer) => silenceOf(peer, path) < patience)) return;
        const card = cards.find(({ addresses }) => addresses.some((address) => address.ip === ip));
        if (card === undefined || isPolled(card)) return;
        if (!this.#deps.looksWell(card.name)) this.#excusedAt.set(card.name, now);
        const since = this.#excusedAt.get(card.name) ?? this.#startedAt ?? now;
        if (now - since >= downAfter) this.#suspectedAt.set(card.name, now);
      });
    }
    for (const [name, at] of this.#suspectedAt) {
      if (now - at > SUSPECT_FOR * downAfter && !isFaulty(name)) this.#suspectedAt.delete(name);
    }
    if (this.#suspectedAt.size === 0 && !cards.some(isPolled)) return null;
    return { downAfter, suspects: [...this.#suspectedAt.keys()], hosts: this.#hosts(document, running) };
  }

  #hosts({ nodes, arbitration }: ClusterDocument, running: readonly NodeId[]): Host[] {
    const hosts = new Map<string, Host>();
    for (const ip of arbitration?.targets ?? []) hosts.set(ip, { ip, type: "router", expected: false });
    for (const { name, addresses } of nodes) {
      if (name === this.#deps.self) continue;
      const runs = running.includes(name);
      const type = runs ? "node" : "neighbour";
      for (const ip of addresses) hosts.set(ip, { ip, type, expected: runs });
      for (const { addresses: fixed, up } of this.#deps.reported().get(name) ?? []) {
        const ip = fixed.find((each) => addresses.includes(each.ip))?.ip ?? fixed[0]?.ip;
        if (ip !== undefined) hosts.set(ip, { ip, type, expected: runs && up });
      }
    }
    return [...hosts.values()];
  }
}
