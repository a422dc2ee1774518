/** Chooses the transports' peers: the nodes of the document, and removed nodes until they have left Raft. */
import { membersOf } from "../consensus/core/config.ts";
import type { Configuration, NodeId } from "../consensus/core/types.ts";
import { leastSerialOf } from "../consensus/ledger/keys.ts";
import type { ClusterDocument, Ledger } from "../consensus/ledger/types.ts";
import type { Peer } from "../consensus/transport/port.ts";
import { type KnownKeys, knownKeys } from "./keys/stored.ts";

/**
 * `first` applies until the ledger has a document. `gone` adds the nodes that a forced recovery gave up, as
 * long as a kept revision has their addresses (R14).
 */
export function peersOf(
  first: ClusterDocument,
  { document, revisions, epoch, retired }: Pick<Ledger, "document" | "revisions" | "epoch" | "retired">,
  configurations: readonly Configuration[],
  gone = false,
): readonly Peer[] {
  const known = new Map<NodeId, readonly string[]>();
  for (const { nodes } of [first, ...revisions.map((revision) => revision.document)])
    for (const { name, addresses } of nodes) known.set(name, addresses);
  const names = new Set((document ?? first).nodes.map(({ name }) => name));
  for (const configuration of configurations) for (const name of membersOf(configuration)) names.add(name);
  if (gone && epoch > 0) for (const name of retired) names.add(name);
  return [...names].sort().flatMap((node) => {
    const addresses = known.get(node);
    return addresses === undefined ? [] : [{ node, addresses }];
  });
}

/** Nodes that send authentic heartbeats but are not known as peers, with their addresses. */
export class Callers {
  readonly #heard = new Map<NodeId, string[]>();
  #onNew: () => void = () => {};

  /** An authentic heartbeat came by `path` from `ip`. */
  called(node: NodeId, path: number, ip: string): void {
    const addresses = this.#heard.get(node) ?? [];
    if (addresses[path] === ip || (addresses.length === 0 && this.#heard.size >= CALLERS_MAX)) return;
    addresses[path] = ip;
    this.#heard.set(node, addresses);
    this.#onNew();
  }

  /** The address of a peer has changed. */
  changed(): void {
    this.#onNew();
  }

  onNew(listener: () => void): void {
    this.#onNew = listener;
  }

  /** A path without a heartbeat gets the address of another path. */
  get peers(): readonly Peer[] {
    return [...this.#heard].map(([node, addresses]) => {
      const somewhere = addresses.find((ip) => ip !== undefined)!;
      return { node, addresses: Array.from(addresses, (ip) => ip ?? somewhere) };
    });
  }
}
const CALLERS_MAX = 64;

interface ReplicaFacts {
  readonly ledger: Ledger;
  readonly configurations: readonly Configuration[];
  readonly mayCall: (caller: NodeId) => boolean;
}

/**
 * Updates the transports when the peers change. Returns a function that stops this. A node that has lost
 * contact also talks to callers, because the leader may be in neither its file nor its log.
 */
export function followPeers(
  first: ClusterDocument,
  replica: ReplicaFacts,
  onChange: (listener: () => void) => () => void,
  transports: {
    readonly heartbeats: { setPeers(peers: readonly Peer[]): void };
    readonly streams: { setPeers(peers: readonly Peer[]): void };
  },
  callers: Callers = new Callers(),
  current?: { of(node: NodeId): readonly string[] | undefined },
  known: (ledger: Ledger) => KnownKeys = knownKeys([]),
): () => void {
  let lastKeys: KnownKeys | null = null;
  let lastPeers = "";
  let lastInputs = "";
  const readdressed = (peer: Peer): Peer => ({
    ...peer,
    addresses: current?.of(peer.node) ?? peer.addresses,
  });
  const update = (): void => {
    const { ledger, configurations } = replica;
    const keys = known(ledger);
    const calling = callers.peers.filter(
      ({ node }) => replica.mayCall(node) && !keys.departed.includes(node),
    );
    const members = configurations.map((each) => membersOf(each).join()).join(" ");
    const inputs = `${ledger.revision} ${members} ${JSON.stringify(calling)}`;
    if (inputs === lastInputs && keys === lastKeys) return;
    lastKeys = keys;
    lastInputs = inputs;
    const peers = trusted(withCallers(peersOf(first, ledger, configurations), calling), keys).map(
      readdressed,
    );
    const heard = withCallers(peersOf(first, ledger, configurations, true), calling).map(readdressed);
    const peersKey = JSON.stringify(heard) + JSON.stringify(peers);
    if (peersKey === lastPeers) return;
    lastPeers = peersKey;
    transports.heartbeats.setPeers(heard);
    transports.streams.setPeers(peers);
  };
  update();
  callers.onNew(() => {
    lastInputs = "";
    update();
  });
  return onChange(update);
}

/** Leaves out the nodes that have departed, and says which certificates of the others count (K4). */
export const trusted = (peers: readonly Peer[], { keys, departed }: KnownKeys): readonly Peer[] =>
  peers
    .filter(({ node }) => !departed.includes(node))
    .map((peer) => {
      const leastSerial = leastSerialOf(keys, peer.node);
      return leastSerial === undefined ? peer : { ...peer, leastSerial };
    });

const withCallers = (peers: readonly Peer[], callers: readonly Peer[]): readonly Peer[] => [
  ...peers,
  ...callers.filter(({ node }) => peers.every((peer) => peer.node !== node)),
];
