/** The UDP sockets of the heartbeats. Each belongs to one path, so it identifies the path in both directions. */
import { isPortTaken } from "../../admission/takenport.ts";
import { LeaseholdError, messageOf } from "../../errors.ts";
import type { DropCounters, Note } from "./dropcounters.ts";
import type { DatagramSocket, Datagrams, PacketFilter } from "./port.ts";

export interface PathSocketOptions {
  readonly addresses: readonly string[];
  readonly port: number;
  readonly datagrams: Datagrams;
  readonly onPacket: (packet: Buffer, path: number, source: () => string, multicast: boolean) => void;
  /** Called before the packets of one wake-up. */
  readonly onWake: () => void;
  readonly drops: DropCounters;
  readonly note: Note;
}

/** `errno` is the symbolic name, such as EADDRINUSE. */
type SocketError = Error & { readonly errno?: string };

interface Bound {
  /** An address of this node, or null for the socket that receives the path's multicast. */
  readonly ip: string | null;
  readonly path: number;
  readonly socket: DatagramSocket;
  /** The last reading of its kernel drop counter. */
  shed: number;
}

/** The first delay before a failed socket or missing address is bound again. It doubles up to the maximum. */
const REBIND_MS = 250;
const REBIND_MAX_MS = 2_000;
/** Packets read in one turn from one socket: a flood must not hold the event loop. */
const PACKETS_PER_TURN = 64;

export class PathSockets {
  readonly #options: PathSocketOptions;
  readonly #opened: ReturnType<Datagrams["together"]>;
  readonly #retries = new Map<number, NodeJS.Timeout>();
  #addresses: readonly string[];
  #bound: readonly Bound[] = [];
  #senders: readonly (Bound | undefined)[] = [];
  #filter: PacketFilter | null = null;
  #closed = false;
  #reading = false;

  constructor(options: PathSocketOptions) {
    this.#options = options;
    this.#addresses = options.addresses;
    this.#opened = options.datagrams.together(() => this.read());
  }

  bind(): void {
    const { addresses, port } = this.#options;
    const failures = addresses.map((_, path) => this.#open(path, REBIND_MS, { isStart: true }));
    const taken = failures.findIndex((failure) => failure?.errno === "EADDRINUSE");
    if (taken >= 0) {
      throw new LeaseholdError(
        "unavailable",
        `heartbeats: UDP port ${port} of ${addresses[taken]} is taken: is another daemon running on this node?`,
        { cause: failures[taken] },
      );
    }
    if (failures.every((failure) => failure !== null && failure.errno !== "EADDRNOTAVAIL")) {
      const why = failures.map((failure, path) => `${addresses[path]}: ${failure?.errno}`).join(", ");
      throw new LeaseholdError(
        "unavailable",
        `heartbeats: none of this node's addresses can be bound (${why})`,
      );
    }
  }

  /** Also receives at `ip`, and sends from it while the path's own address is missing. Throws if it cannot. */
  listenAt(path: number, ip: string): void {
    if (this.#closed || this.#bound.some((each) => each.ip === ip && each.path === path)) return;
    this.#add(ip, path, this.#opened.open(ip, this.#options.port));
  }

  /** Sends from these addresses. Earlier ones still receive, for peers that lag. */
  use(addresses: readonly string[]): void {
    this.#addresses = addresses;
    this.#keep(this.#bound);
    for (const path of addresses.keys()) this.#open(path);
  }

  /** Binds link-local addresses again that have gone to another interface. */
  followMoves(): void {
    for (const bound of this.#bound.filter(({ socket }) => socket.hasMoved?.())) {
      this.#remove(bound);
      this.#open(bound.path);
    }
  }

  sourceOf(path: number): string | undefined {
    return this.#senders[path]?.ip ?? undefined;
  }

  /** Joins the group anew, on the interface that has the path's address now. Null leaves it. */
  join(path: number, group: string | null): void {
    this.#remove(this.#bound.find((each) => each.ip === null && each.path === path));
    const sender = this.#senders[path];
    if (group === null || sender === undefined) return;
    try {
      this.#add(null, path, sender.socket.join(group));
    } catch (error) {
      this.#options.drops.say(
        `join ${path}`,
        "warn",
        () => `heartbeats on path ${path}: ${messageOf(error)}`,
      );
    }
  }

  /** A failure is counted and never throws. */
  send(path: number, packet: Buffer, to: Buffer): void {
    const { drops } = this.#options;
    const socket = this.#senders[path]?.socket;
    try {
      if (socket === undefined) drops.count("send-failed");
      else socket.send(packet, to);
    } catch (error) {
      drops.record("send-failed", "warn", () => `a heartbeat could not be sent: ${messageOf(error)}`);
    }
  }

  /** Makes the kernel drop what does not match. Null admits everything. */
  admitOnly(filter: PacketFilter | null): void {
    const { drops } = this.#options;
    this.#filter = filter;
    for (const bound of this.#bound) {
      try {
        bound.socket.admitOnly(filter);
        const shed = bound.socket.shed();
        if (shed > bound.shed) drops.count("shed", null, shed - bound.shed);
        bound.shed = shed;
      } catch (error) {
        drops.say("floodgate", "warn", () => `heartbeats: ${messageOf(error)}`);
      }
    }
  }

  /** Handles the packets that wait. A handler of a packet may call it too, without effect. */
  read(): void {
    if (this.#reading) return;
    this.#reading = true;
    try {
      this.#drain();
    } finally {
      this.#reading = false;
    }
  }

  close(): void {
    this.#closed = true;
    for (const timer of this.#retries.values()) clearTimeout(timer);
    for (const bound of this.#bound) this.#remove(bound);
  }

  #add(ip: string | null, path: number, socket: DatagramSocket): void {
    this.#keep([...this.#bound, { ip, path, socket, shed: 0 }]);
    if (this.#filter !== null) this.admitOnly(this.#filter);
  }

  #remove(bound: Bound | undefined): void {
    bound?.socket.close();
    this.#keep(this.#bound.filter((each) => each !== bound));
  }

  #keep(bound: readonly Bound[]): void {
    this.#bound = bound;
    this.#senders = this.#addresses.map((own, path) => {
      const unicast = bound.filter((each) => each.path === path && each.ip !== null);
      return unicast.find(({ ip }) => ip === own) ?? unicast.at(-1);
    });
  }

  /** Binds a path's own address. On failure it schedules a retry and returns the error. */
  #open(path: number, pause = REBIND_MS, { isStart = false } = {}): SocketError | null {
    try {
      this.listenAt(path, this.#addresses[path]!);
      return null;
    } catch (error) {
      if (!(isStart && isPortTaken(error))) this.#retry(path, error as SocketError, pause);
      return error as SocketError;
    }
  }

  #retry(path: number, error: SocketError, pause: number): void {
    if (this.#closed || this.#retries.has(path)) return;
    const { drops, note } = this.#options;
    const what = () => `heartbeats on path ${path} (${this.#addresses[path]})`;
    if (pause === REBIND_MS)
      drops.say(`bind path ${path}`, "warn", () => `${what()}: ${error.message}; trying again`);
    const timer = setTimeout(() => {
      this.#retries.delete(path);
      if (this.#open(path, Math.min(2 * pause, REBIND_MAX_MS)) === null) note("info", `${what()} work again`);
    }, pause);
    this.#retries.set(path, timer);
  }

  /** Reads all sockets in one wake-up, because the copies of a packet arrive together. */
  #drain(): void {
    this.#options.onWake();
    for (const bound of this.#bound) {
      try {
        for (let i = 0; i < PACKETS_PER_TURN; i++) {
          const datagram = bound.socket.receive();
          if (datagram === null) break;
          this.#options.onPacket(datagram.bytes, bound.path, datagram.from, bound.ip === null);
        }
      } catch (error) {
        if ((error as SocketError).errno === undefined) throw error;
        this.#remove(bound);
        this.#retry(bound.path, error as SocketError, REBIND_MS);
      }
    }
  }
}
