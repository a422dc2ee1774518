/**
 * Signed UDP heartbeats. Each local address has its own socket, so the socket identifies the path in both
 * directions. Bad packets are dropped, counted and logged at a bounded rate. Sending on an interface that is
 * down is counted and never throws.
 */

import { TokenBucket } from "../../admission/quota.ts";
import { oncePortIsFree } from "../../admission/takenport.ts";
import type { NodeId } from "../core/types.ts";
import { inSubnet } from "../ledger/subnet.ts";
import type { ClusterDocument } from "../ledger/types.ts";
import type { Heartbeat } from "../sessions/types.ts";
import type { Dropped, Note } from "./dropcounters.ts";
import { DropCounters } from "./dropcounters.ts";
import { FloodLimiter } from "./floodlimiter.ts";
import { MulticastPath } from "./multicast.ts";
import type { HeartbeatKey } from "./packet.ts";
import { BODY_BYTES_MAX, isMulticastEnough, MAGIC, PACKET_BYTES_MAX, PacketSeal } from "./packet.ts";
import { PathSockets } from "./pathsockets.ts";
import {
  measureDelay,
  newPathRecord,
  type PathRecord,
  type PathTimes,
  PathWatch,
  pathStateOf,
  pathTimesOf,
} from "./pathwatch.ts";
import type { Datagrams, HeartbeatSocket, PathReport, Peer } from "./port.ts";
import { ReplayFilter } from "./replay.ts";
import { type SerialOptions, SerialPath } from "./serialpath.ts";

export interface HeartbeatCodec {
  encodeHeartbeat(heartbeat: Heartbeat): Uint8Array;
  /** Throws on anything that `encodeHeartbeat` did not write. */
  decodeHeartbeat(body: Uint8Array): Heartbeat;
}

export interface HeartbeatOptions {
  readonly self: NodeId;
  readonly cluster: string;
  /** Own IP addresses, one per path; index 0 is path 0. */
  readonly addresses: readonly string[];
  readonly port: number;
  /** The other nodes; `self` among them is ignored. A peer with fewer addresses is not sent to on the rest. */
  readonly peers: readonly Peer[];
  /** One or two; the first signs, all are accepted. */
  readonly keys: readonly HeartbeatKey[];
  readonly codec: HeartbeatCodec;
  readonly datagrams: Datagrams;
  /** Called once for each authentic heartbeat that is its sender's newest, on the path that was first. */
  readonly onHeartbeat: (heartbeat: Heartbeat, path: number, receivedAt: number) => void;
  /** Called for an authentic heartbeat from a node that is not a peer. The heartbeat is still dropped. */
  readonly onCaller?: (node: NodeId, path: number, ip: string) => void;
  readonly note: Note;
  /** Milliseconds of a monotonic clock. */
  readonly now: () => number;
  /** A serial line to one peer. Its path number follows those of `addresses`. */
  readonly serial?: SerialOptions;
}

type Settings = Pick<ClusterDocument, "nodes" | "timing" | "heartbeats">;

const DROP_REASONS = [
  "malformed",
  "giant",
  "wrong-version",
  "foreign-cluster",
  "unsigned",
  "unknown-key",
  "bad-signature",
  "unknown-node",
  "replayed",
  "stale",
  "unexamined",
  "shed",
  "too-large",
  "send-failed",
];
/** One of each peer, and a few more: copies arrive close together. */
const RECENT_PACKETS = 8;
/** Limits signature checks for packets from addresses of non-members. */
const EXAMINED_PER_SECOND = 200;

/** The heartbeat port, with queries for the peer streams and for status. */
export interface OpenHeartbeats extends HeartbeatSocket {
  /** Milliseconds since the peer's last genuine heartbeat by a path; Infinity: never. */
  silenceOf(peer: NodeId, path: number): number;
  /** This node's address on each path. */
  readonly addresses: readonly string[];
  /** The address from which the heartbeats of a path leave, if one is bound. */
  sourceOf(path: number): string | undefined;
  /** Renews link-local sockets and multicast memberships. Call it when an address may have changed interface. */
  rejoin(): void;
  /** Receives what has arrived, without waiting for the next turn of the event loop. */
  read(): void;
  /** Follows the document: this node's addresses, `warnAfter`, encryption and multicast. */
  configure(document: Settings): void;
  /** The first signs; all are accepted. */
  useKeys(keys: readonly HeartbeatKey[]): void;
  /** Also receives a path's heartbeats at `ip`. Throws if this machine lacks the address. */
  listenAt(path: number, ip: string): void;
  /** What was dropped, and where it came from. */
  dropSources(): readonly Dropped[];
  /** Over the serial line, at most `MESSAGE_BYTES_MAX` bytes; false: dropped, or there is no line to that node. */
  sendMessage(to: NodeId, bytes: Uint8Array): boolean;
}

/**
 * Binds every local address and listens. A missing address is retried indefinitely, even the only one,
 * because an interface may appear late at boot. Throws `unavailable` if the port is taken or the kernel lacks
 * such sockets.
 */
export function openHeartbeats(options: HeartbeatOptions): Promise<OpenHeartbeats> {
  return oncePortIsFree(() => bound(options));
}

async function bound(options: HeartbeatOptions): Promise<OpenHeartbeats> {
  const heartbeats = new Heartbeats(options);
  try {
    heartbeats.bind();
  } catch (error) {
    await heartbeats.close();
    throw error;
  }
  return heartbeats;
}

/**
 * Caches the last authentic packets, so that a copy from another path needs no signature check. Copies still
 * pass through the replay filter.
 */
class RecentPackets {
  readonly #kept: { readonly packet: Buffer; length: number; heartbeat: Heartbeat | null }[] = [];
  #next = 0;

  constructor() {
    for (let i = 0; i < RECENT_PACKETS; i++)
      this.#kept.push({ packet: Buffer.alloc(PACKET_BYTES_MAX), length: -1, heartbeat: null });
  }

  find(packet: Buffer): Heartbeat | null {
    for (const { packet: kept, length, heartbeat } of this.#kept) {
      if (length === packet.length && packet.compare(kept, 0, length) === 0) return heartbeat;
    }
    return null;
  }

  keep(packet: Buffer, heartbeat: Heartbeat): void {
    const slot = this.#kept[this.#next]!;
    packet.copy(slot.packet);
    slot.length = packet.length;
    slot.heartbeat = heartbeat;
    this.#next = (this.#next + 1) % RECENT_PACKETS;
  }
}

/** A heartbeat's destination on one path. `to` is the encoded socket address. */
interface Route {
  readonly path: number;
  readonly to: Buffer;
}

class Heartbeats implements OpenHeartbeats {
  readonly dropped: Readonly<Record<string, number>>;
  addresses: readonly string[];
  readonly #options: HeartbeatOptions;
  readonly #drops: DropCounters;
  readonly #filter: ReplayFilter;
  readonly #routes = new Map<NodeId, readonly Route[]>();
  readonly #paths = new Map<NodeId, readonly PathRecord[]>();
  readonly #recent = new RecentPackets();
  readonly #sockets: PathSockets;
  readonly #watch: PathWatch;
  readonly #members = new Set<string>();
  readonly #examined = new TokenBucket(EXAMINED_PER_SECOND, EXAMINED_PER_SECOND);
  readonly #floodLimiter: FloodLimiter;
  readonly #serial: SerialPath | null;
  readonly #multicast = new Map<number, MulticastPath>();
  #keys: readonly HeartbeatKey[];
  #encrypts = false;
  #seal: PacketSeal;
  #times: PathTimes | null = null;
  #lastSent: Heartbeat | null = null;
  /** The time that a packet waits for the handling of its first copy is not a delay of its path. */
  #wokeAt: number | null = null;
  #closed = false;

  constructor(options: HeartbeatOptions) {
    this.#options = options;
    this.addresses = options.addresses;
    this.#serial = this.#openSerial();
    this.#keys = options.keys;
    this.#seal = new PacketSeal(options.cluster, options.keys);
    this.#drops = new DropCounters(DROP_REASONS, options.note, options.now);
    this.dropped = this.#drops.counts;
    // A packet may come once by unicast and once by multicast on each path, and once by the serial line.
    this.#filter = new ReplayFilter(2 * options.addresses.length + 1);
    this.#sockets = new PathSockets({
      ...options,
      drops: this.#drops,
      onPacket: this.#receive.bind(this),
      onWake: () => {
        this.#wokeAt = null;
      },
    });
    this.#watch = new PathWatch(this.#paths, this.#drops, options.now);
    this.#floodLimiter = new FloodLimiter((shut) => this.#admit(shut));
    this.setPeers(options.peers);
  }

  setPeers(peers: readonly Peer[]): void {
    const { self, addresses, datagrams, port } = this.#options;
    this.#members.clear();
    this.#routes.clear();
    for (const { node, addresses: own } of peers) {
      if (node === self) continue;
      for (const ip of own) this.#members.add(ip);
      const paths = own.slice(0, addresses.length);
      this.#routes.set(
        node,
        paths.map((ip, path) => ({ path, to: datagrams.address(ip, port) })),
      );
      const length = addresses.length + (node === this.#serial?.peer ? 1 : 0);
      const records = this.#paths.get(node) ?? Array.from({ length }, newPathRecord);
      for (const path of addresses.keys()) records[path]!.address = paths[path] ?? "no address";
      this.#paths.set(node, records);
    }
    for (const node of [...this.#paths.keys()]) if (!this.#routes.has(node)) this.#paths.delete(node);
    if (this.#floodLimiter.isShut) this.#admit(true);
  }

  sourceOf(path: number): string | undefined {
    return this.#sockets.sourceOf(path);
  }

  read(): void {
    this.#sockets.read();
  }

  rejoin(): void {
    this.#sockets.followMoves();
    for (const [path, { group }] of this.#multicast) this.#sockets.join(path, group);
  }

  bind(): void {
    this.#sockets.bind();
  }

  listenAt(path: number, ip: string): void {
    this.#sockets.listenAt(path, ip);
  }

  useKeys(keys: readonly HeartbeatKey[]): void {
    this.#keys = keys;
    this.#seal = new PacketSeal(this.#options.cluster, keys, this.#encrypts);
    this.#serial?.useKeys(keys, this.#encrypts);
  }

  configure(document: Settings): void {
    const { self, datagrams, port } = this.#options;
    const { nodes, timing, heartbeats } = document;
    const own = nodes.find(({ name }) => name === self)?.addresses;
    this.addresses = this.addresses.map((ip, path) => own?.[path] ?? ip);
    this.#sockets.use(this.addresses);
    this.#times = pathTimesOf(document);
    this.#encrypts = heartbeats?.encrypt === true;
    this.useKeys(this.#keys);
    for (const [path, ip] of this.addresses.entries()) {
      const spec = heartbeats?.multicast.find(({ subnet }) => inSubnet(ip, subnet));
      if (spec?.group !== this.#multicast.get(path)?.group) this.#sockets.join(path, null);
      this.#multicast.delete(path);
      if (spec === undefined) continue;
      const { subnet, group } = spec;
      const near = nodes.filter(
        ({ name, addresses }) => name !== self && inSubnet(addresses[path] ?? "", subnet),
      );
      const peers = near.map(({ name }) => name);
      this.#multicast.set(
        path,
        new MulticastPath(group, datagrams.address(group, port), peers, timing.heartbeat),
      );
    }
  }

  send(to: readonly NodeId[], heartbeat: Heartbeat): void {
    if (this.#closed) return;
    const now = this.#multicast.size === 0 ? 0 : this.#options.now();
    let enough = 0;
    for (const [path, multicast] of this.#multicast) if (multicast.hearsAll(now)) enough |= 1 << path;
    const packet = this.#seal.seal(this.#options.codec.encodeHeartbeat(heartbeat), enough);
    if (packet === null) {
      this.#drops.record(
        "too-large",
        "warn",
        () => `a heartbeat is over ${BODY_BYTES_MAX} bytes and was not sent`,
      );
      return;
    }
    for (const node of to) {
      for (const { path, to: address } of this.#routes.get(node) ?? []) {
        const multicast = this.#multicast.get(path);
        if (!(multicast?.isEnoughFor(node, now) && multicast.isFor(to)))
          this.#sockets.send(path, packet, address);
      }
      if (node === this.#serial?.peer) this.#serial.sendHeartbeat(packet, heartbeat.incarnation);
    }
    for (const [path, multicast] of this.#multicast) {
      if (multicast.takeJoin(now)) this.#sockets.join(path, multicast.group);
      if (multicast.isFor(to)) this.#sockets.send(path, packet, multicast.to);
    }
    this.#lastSent = heartbeat;
    if (this.#times !== null) this.#watch.look(this.#times);
  }

  sendMessage(to: NodeId, bytes: Uint8Array): boolean {
    return !this.#closed && to === this.#serial?.peer && this.#serial.sendMessage(bytes);
  }

  #openSerial(): SerialPath | null {
    const { serial, self, cluster, keys, addresses } = this.#options;
    if (serial === undefined) return null;
    const where = (): string => "the serial line";
    return new SerialPath({
      ...serial,
      self,
      cluster,
      keys,
      onPacket: (packet) => this.#receive(packet, addresses.length, where),
      onMessage: (from, bytes) => this.#closed || serial.onMessage(from, bytes),
      onDropped: (reason) =>
        reason === "stale" ? this.#drops.count(reason) : this.#drop(reason, addresses.length, where),
    });
  }

  /** The serial line is slow and reaches only the peer, so it needs no flood protection. */
  #isSerial(path: number): boolean {
    return path === this.#options.addresses.length;
  }

  silenceOf(peer: NodeId, path: number): number {
    return this.#options.now() - (this.#paths.get(peer)?.[path]?.heardAt ?? Number.NEGATIVE_INFINITY);
  }

  silence(now: number): ReadonlyMap<NodeId, readonly number[]> {
    return new Map(
      [...this.#paths].map(([node, paths]) => [node, paths.map(({ heardAt }) => now - heardAt)]),
    );
  }

  pathsTo(peer: NodeId): PathReport[] {
    const [times, now] = [this.#times, this.#options.now()];
    if (times === null) return [];
    return (this.#paths.get(peer) ?? []).map(({ address = "", heardAt, delay }, path) => {
      const state = pathStateOf(now - heardAt, times);
      const silence = this.#multicast.get(path)?.silenceOf(peer, now) ?? null;
      const mode = silence === null ? "unicast" : silence < times.suspectAfter ? "multicast" : "fallback";
      return {
        address,
        state,
        mode: this.#isSerial(path) ? "serial" : mode,
        delayMs: state === "lost" ? -1 : delay,
      };
    });
  }

  dropSources(): readonly Dropped[] {
    return this.#drops.dropped;
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#floodLimiter.close();
    this.#watch.close();
    this.#sockets.close();
  }

  #receive(packet: Buffer, path: number, source: () => string, byMulticast = false): void {
    if (this.#closed) return;
    let heartbeat = this.#recent.find(packet);
    if (heartbeat === null) {
      const mayExamine = (): boolean =>
        this.#isSerial(path) || this.#members.has(source()) || this.#examined.take(this.#options.now());
      const opened = this.#seal.open(packet, mayExamine);
      if (!opened.ok) {
        this.#drop(opened.reason, path, source);
        return;
      }
      try {
        heartbeat = this.#options.codec.decodeHeartbeat(opened.body);
      } catch {
        this.#drop("malformed", path, source);
        return;
      }
      this.#recent.keep(packet, heartbeat);
    }
    const record = this.#paths.get(heartbeat.from)?.[path];
    if (record === undefined) {
      this.#drop("unknown-node", path, source);
      if (!this.#isSerial(path) && heartbeat.from !== this.#options.self)
        this.#options.onCaller?.(heartbeat.from, path, source());
      return;
    }
    const lane = byMulticast ? this.addresses.length + 1 + path : path;
    const freshness = this.#filter.judge(heartbeat.from, heartbeat.incarnation, heartbeat.seq, lane);
    const receivedAt = this.#options.now();
    if (freshness.latestOnPath) {
      record.heardAt = receivedAt;
      this.#wokeAt = this.#isSerial(path) ? receivedAt : (this.#wokeAt ?? receivedAt);
      if (this.#lastSent !== null) measureDelay(record, heartbeat, this.#lastSent, this.#wokeAt);
      this.#multicast
        .get(path)
        ?.heard(heartbeat.from, byMulticast, isMulticastEnough(packet, path), receivedAt);
    }
    switch (freshness.type) {
      case "new":
        if (heartbeat.from === this.#serial?.peer) this.#serial.heard(heartbeat.incarnation);
        this.#options.onHeartbeat(heartbeat, path, receivedAt);
        return;
      case "copy":
        return;
      case "stale":
        this.#drops.count("stale");
        return;
      case "replayed":
        this.#drop("replayed", path, source);
    }
  }

  #drop(reason: string, path: number, source: () => string): void {
    const from = source();
    if (!this.#isSerial(path)) this.#floodLimiter.dropped(reason === "giant", this.#options.now());
    this.#drops.record(
      reason,
      "warn",
      () => `dropped a heartbeat packet on path ${path} from ${from}: ${reason}`,
      from,
    );
  }

  /**
   * In a flood the kernel admits only packets that look like a member's. Others use no CPU or buffer here.
   */
  #admit(shut: boolean): void {
    this.#sockets.admitOnly(
      shut ? { senders: [...this.#members], magic: MAGIC, bytesMax: PACKET_BYTES_MAX } : null,
    );
    if (shut)
      this.#drops.say(
        "flood",
        "warn",
        () =>
          "heartbeats: a flood of bad packets is arriving; only the nodes' addresses are accepted for now",
      );
  }
}
