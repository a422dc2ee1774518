/** The engine's part of the polling: it tells the machine thread which hosts should answer, and where. */
import type { Millis, NodeId } from "../../consensus/core/types.ts";
import { inSubnet } from "../../consensus/ledger/subnet.ts";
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

/** On the net of its ping targets, a pair finds the worse-connected node by pings, and that node surrenders. */
const isPinged = ({ addresses }: NetworkInterface, { arbitration, nodes }: ClusterDocument): boolean =>
  nodes.length === 2 &&
  arbitration?.targets.some((ip) => addresses.some((own) => inSubnet(ip, own))) === true;

export class Orders {
  readonly #deps: OrdersDeps;
  readonly #suspectedAt = new Map<string, Millis>();
  /** When the link of a path was last down, until a heartbeat comes on that path. */
  readonly #downAt = new Map<number, Millis>();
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
    const unheard: string[] = [];
    for (const [path, ip] of running.length === 0 ? [] : own.entries()) {
      const isHeard = running.some((peer) => silenceOf(peer, path) < patience);
      if (isHeard && this.#downAt.size === 0) continue;
      const card = cards.find(({ addresses }) => addresses.some((address) => address.ip === ip));
      if (card === undefined || isPolled(card)) continue;
      const downAt = this.#downAt.get(path);
      if (isHeard) this.#downAt.delete(path);
      else if (!this.#deps.looksWell(card.name)) this.#downAt.set(path, now);
      else if (downAt === undefined) {
        // Heartbeats need a moment after the start.
        if (now - this.#startedAt >= downAfter && !isPinged(card, document))
          this.#suspectedAt.set(card.name, now);
      } else if (now - downAt >= patience) {
        this.#suspectedAt.set(card.name, now);
        unheard.push(card.name);
      }
    }
    for (const [name, at] of this.#suspectedAt) {
      if (now - at > SUSPECT_FOR * downAfter && !isFaulty(name)) this.#suspectedAt.delete(name);
    }
    if (this.#suspectedAt.size === 0 && !cards.some(isPolled)) return null;
    return {
      downAfter,
      suspects: [...this.#suspectedAt.keys()],
      unheard,
      hosts: this.#hosts(document, running),
    };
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
