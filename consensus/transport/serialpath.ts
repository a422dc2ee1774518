/**
 * The serial path to one peer. It carries the same heartbeat packets as the other paths, and also messages
 * while no stream is up. Each frame begins with its kind:
 *   1 heartbeat  the sealed packet
 *   2 message    a sealed packet with this body: sender's incarnation, receiver's incarnation, sequence
 *                (8 bytes each), length of the sender's name (1 byte), the name, the message
 * Messages are sealed under another cluster name, so that they cannot be confused with heartbeats.
 */
import type { NodeId } from "../core/types.ts";
import type { Incarnation } from "../ledger/types.ts";
import { BODY_BYTES_MAX, type HeartbeatKey, IV_BYTES, type OpenedPacket, PacketSeal } from "./packet.ts";

/** A link that delivers whole frames and may lose some. */
export interface Line {
  /** False: dropped. Never waits. */
  send(frame: Uint8Array): boolean;
  onFrame(listen: (frame: Uint8Array, receivedAt: number) => void): void;
}

/** The serial line of the node file, opened by the daemon. */
export interface SerialOptions {
  readonly peer: NodeId;
  readonly line: Line;
  /** Gets each authentic message for this incarnation once, in order. Returns false if it is undecodable. */
  readonly onMessage: (from: NodeId, bytes: Uint8Array) => boolean;
}

export interface SerialPathOptions extends SerialOptions {
  readonly self: NodeId;
  readonly cluster: string;
  readonly keys: readonly HeartbeatKey[];
  /** A heartbeat packet, unexamined. */
  readonly onPacket: (packet: Buffer, receivedAt: number) => void;
  readonly onDropped: (reason: string) => void;
}

const HEARTBEAT = 1;
const MESSAGE = 2;
const HEADER_BYTES = 24;

/** Largest message, bytes. */
export const MESSAGE_BYTES_MAX = BODY_BYTES_MAX - IV_BYTES - HEADER_BYTES - 1 - 255;

type Refused = Extract<OpenedPacket, { ok: false }>["reason"] | "unknown-node" | "replayed" | "stale";

export class SerialPath {
  readonly peer: NodeId;
  readonly #options: SerialPathOptions;
  #seal: PacketSeal;
  readonly #name: Buffer;
  /** Our incarnation, and the peer's newest according to its heartbeats; 0 until known. */
  #ownIncarnation = 0;
  #peerIncarnation = 0;
  /** The sequence number of the last message from that incarnation of the peer. */
  #received = 0;
  #sent = 0;

  constructor(options: SerialPathOptions) {
    this.peer = options.peer;
    this.#options = options;
    this.#seal = new PacketSeal(`${options.cluster} messages`, options.keys);
    this.#name = Buffer.from(options.self);
    options.line.onFrame((frame, receivedAt) => this.#arrived(Buffer.from(frame), receivedAt));
  }

  useKeys(keys: readonly HeartbeatKey[], encrypts: boolean): void {
    this.#seal = new PacketSeal(`${this.#options.cluster} messages`, keys, encrypts);
  }

  /** A heartbeat of this node, sealed. */
  sendHeartbeat(packet: Buffer, own: Incarnation): void {
    this.#ownIncarnation = own;
    this.#options.line.send(Buffer.concat([Buffer.of(HEARTBEAT), packet]));
  }

  /** Returns false if the line is busy or closed, the message is too long, or an incarnation is unknown. */
  sendMessage(bytes: Uint8Array): boolean {
    if (this.#ownIncarnation === 0 || this.#peerIncarnation === 0 || bytes.length > MESSAGE_BYTES_MAX)
      return false;
    const header = Buffer.alloc(HEADER_BYTES + 1);
    header.writeBigUInt64BE(BigInt(this.#ownIncarnation), 0);
    header.writeBigUInt64BE(BigInt(this.#peerIncarnation), 8);
    header.writeBigUInt64BE(BigInt(++this.#sent), 16);
    header[HEADER_BYTES] = this.#name.length;
    const packet = this.#seal.seal(Buffer.concat([header, this.#name, bytes]));
    return packet !== null && this.#options.line.send(Buffer.concat([Buffer.of(MESSAGE), packet]));
  }

  /** The peer was heard, by whichever path. */
  heard(incarnation: Incarnation): void {
    if (incarnation <= this.#peerIncarnation) return;
    this.#peerIncarnation = incarnation;
    this.#received = 0;
  }

  #arrived(frame: Buffer, receivedAt: number): void {
    const kind = frame[0];
    const packet = frame.subarray(1);
    if (kind === HEARTBEAT) this.#options.onPacket(packet, receivedAt);
    else if (kind === MESSAGE) this.#message(packet);
    else this.#options.onDropped("malformed");
  }

  #message(packet: Buffer): void {
    const opened = this.#seal.open(packet);
    const read = opened.ok ? this.#read(Buffer.from(opened.body)) : opened.reason;
    if (typeof read === "string") this.#options.onDropped(read);
    else if (!this.#options.onMessage(this.peer, read)) this.#options.onDropped("malformed");
  }

  /** Both incarnations and a growing sequence number protect a message against replay. */
  #read(body: Buffer): Uint8Array | Refused {
    const length = body[HEADER_BYTES];
    if (length === undefined || body.length < HEADER_BYTES + 1 + length) return "malformed";
    const from = body.toString("utf8", HEADER_BYTES + 1, HEADER_BYTES + 1 + length);
    if (from !== this.peer) return "unknown-node"; // This includes our own frames on a looped line.
    const [sender, receiver, seq] = [0, 8, 16].map((at) => Number(body.readBigUInt64BE(at)));
    if (sender === undefined || receiver === undefined || seq === undefined) return "malformed";
    if (sender < this.#peerIncarnation || (sender === this.#peerIncarnation && seq <= this.#received))
      return "replayed";
    // An incarnation that no heartbeat has shown is refused too, because it may be an older one (R1).
    // That is no sign of an attack: after a restart, the peer writes to the incarnation that it last heard.
    if (this.#ownIncarnation === 0 || receiver !== this.#ownIncarnation || sender !== this.#peerIncarnation)
      return "stale";
    this.#received = seq;
    return body.subarray(HEADER_BYTES + 1 + length);
  }
}
