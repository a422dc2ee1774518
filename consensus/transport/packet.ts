/**
 * The heartbeat packet. Big endian:
 *   0  magic "LHhb"   4  format version   5  flags  6  key id (u32)   10  cluster (8 bytes)   18  body length (u16)
 *   20 body           then HMAC-SHA256 over all before it
 * Flags are zero below level 3. Bits 0 to 3: multicast is enough for the sender on that path. Bit 7: the body is
 * a random 16-byte counter block and the AES-256-CTR ciphertext. The signature covers the ciphertext.
 * No path in it: the receiver knows the path by the socket, so one signature serves all paths.
 */

import * as crypto from "node:crypto";
import { createHash, createHmac, timingSafeEqual } from "node:crypto";

/** A shared key. `id` (1 to 2^32-1) says which of two keys signed while they are being exchanged. */
export interface HeartbeatKey {
  readonly id: number;
  readonly secret: Uint8Array;
}

export const PACKET_VERSION = 2;
/** Far above the heartbeat of a large cluster (some 60 bytes for each peer); up to 1452 it is never fragmented. */
export const PACKET_BYTES_MAX = 8192;
export const MAGIC = 0x4c486862;
const HEADER_BYTES = 20;
const SIGNATURE_BYTES = 32;
const ENCRYPTED = 0x80;
const PATH_FLAGS = 0x0f;
const CIPHER = "aes-256-ctr";
export const IV_BYTES = 16;
export const BODY_BYTES_MAX = PACKET_BYTES_MAX - HEADER_BYTES - SIGNATURE_BYTES;

/** Whether the sender of this authentic packet needs no unicast on the path. */
export const isMulticastEnough = (packet: Buffer, path: number): boolean => (packet[5]! & (1 << path)) !== 0;

export type OpenedPacket =
  | { readonly ok: true; readonly body: Uint8Array }
  | {
      readonly ok: false;
      readonly reason:
        | "giant"
        | "malformed"
        | "wrong-version"
        | "foreign-cluster"
        | "unsigned"
        | "unknown-key"
        | "unexamined"
        | "bad-signature";
    };

/** HMAC-SHA256 of a header and a body. */
type Signer = (data: Buffer) => Buffer;

const BLOCK_BYTES = 64;
const scratch = Buffer.alloc(BLOCK_BYTES + PACKET_BYTES_MAX);

/**
 * HMAC (RFC 2104) from one-shot hashes. On an idle machine an Hmac object costs 50 % more, and the signature
 * is most of a heartbeat's cost. Older versions of Node.js lack the one-shot hash.
 */
function signerOf(secret: Uint8Array): Signer {
  if (typeof crypto.hash !== "function") {
    const key = crypto.createSecretKey(secret);
    return (data) => createHmac("sha256", key).update(data).digest();
  }
  const padded = Buffer.alloc(BLOCK_BYTES);
  padded.set(secret.length > BLOCK_BYTES ? createHash("sha256").update(secret).digest() : secret);
  const inner = Buffer.from(padded.map((byte) => byte ^ 0x36));
  const outer = Buffer.alloc(BLOCK_BYTES + SIGNATURE_BYTES);
  outer.set(padded.map((byte) => byte ^ 0x5c));
  return (data) => {
    inner.copy(scratch);
    data.copy(scratch, BLOCK_BYTES);
    // A result in a buffer of its own would cost more than the hash.
    outer.write(crypto.hash("sha256", scratch.subarray(0, BLOCK_BYTES + data.length)), BLOCK_BYTES, "hex");
    return Buffer.from(crypto.hash("sha256", outer), "hex");
  };
}

/** Seals and opens the packets of one cluster. Bad input never throws. */
export class PacketSeal {
  readonly #keys = new Map<number, Signer>();
  readonly #signing: { readonly id: number; readonly sign: Signer };
  readonly #cluster: Buffer;
  readonly #cipherKeys = new Map<number, Buffer>();
  readonly #encrypts: boolean;

  /** `keys`: one or two; the first signs, all are accepted. Throws RangeError on an unusable key. */
  constructor(cluster: string, keys: readonly HeartbeatKey[], encrypts = false) {
    this.#encrypts = encrypts;
    for (const { id, secret } of keys) {
      if (!Number.isInteger(id) || id < 1 || id > 0xffffffff || secret.length < 16) {
        throw new RangeError("a heartbeat key needs an id from 1 to 2^32-1 and at least 16 bytes of secret");
      }
      this.#keys.set(id, signerOf(secret));
      this.#cipherKeys.set(
        id,
        Buffer.from(crypto.hkdfSync("sha256", secret, "", "leasehold encryption", 32)),
      );
    }
    const first = keys[0];
    if (first === undefined) throw new RangeError("heartbeats need a key to sign with");
    this.#signing = { id: first.id, sign: this.#keys.get(first.id)! };
    this.#cluster = createHash("sha256").update(`leasehold cluster ${cluster}`).digest().subarray(0, 8);
  }

  /** Null when the body is too large for one packet. */
  seal(plain: Uint8Array, pathFlags = 0): Buffer | null {
    const body = this.#encrypts ? encrypt(this.#cipherKeys.get(this.#signing.id)!, plain) : plain;
    if (body.length > BODY_BYTES_MAX) return null;
    const packet = Buffer.allocUnsafe(HEADER_BYTES + body.length + SIGNATURE_BYTES);
    packet.writeUInt32BE(MAGIC, 0);
    packet[4] = PACKET_VERSION;
    packet[5] = (pathFlags & PATH_FLAGS) | (this.#encrypts ? ENCRYPTED : 0);
    packet.writeUInt32BE(this.#signing.id, 6);
    packet.set(this.#cluster, 10);
    packet.writeUInt16BE(body.length, 18);
    packet.set(body, HEADER_BYTES);
    const signed = HEADER_BYTES + body.length;
    packet.set(this.#signing.sign(packet.subarray(0, signed)), signed);
    return packet;
  }

  /**
   * Runs the cheap checks first, so that noise costs less than a signature. If `mayExamine` returns false,
   * the packet is refused without a signature check.
   */
  open(packet: Buffer, mayExamine: () => boolean = () => true): OpenedPacket {
    if (packet.length > PACKET_BYTES_MAX) return refuse("giant");
    if (packet.length < HEADER_BYTES + SIGNATURE_BYTES) return refuse("malformed");
    if (packet.readUInt32BE(0) !== MAGIC) return refuse("malformed");
    // An unknown format is refused before it is parsed (P0).
    if (packet[4] !== PACKET_VERSION) return refuse("wrong-version");
    if (packet.compare(this.#cluster, 0, 8, 10, 18) !== 0) return refuse("foreign-cluster");
    const signed = packet.length - SIGNATURE_BYTES;
    if ((packet[5]! & ~(ENCRYPTED | PATH_FLAGS)) !== 0 || packet.readUInt16BE(18) !== signed - HEADER_BYTES)
      return refuse("malformed");
    const keyId = packet.readUInt32BE(6);
    if (keyId === 0) return refuse("unsigned");
    const sign = this.#keys.get(keyId);
    if (sign === undefined) return refuse("unknown-key");
    if (!mayExamine()) return refuse("unexamined");
    const expected = sign(packet.subarray(0, signed));
    if (!timingSafeEqual(expected, packet.subarray(signed))) return refuse("bad-signature");
    const body = packet.subarray(HEADER_BYTES, signed);
    // Both forms are accepted, because the nodes apply a revision at different times.
    if ((packet[5]! & ENCRYPTED) === 0) return { ok: true, body };
    if (body.length < IV_BYTES) return refuse("malformed");
    return { ok: true, body: decrypt(this.#cipherKeys.get(keyId)!, body) };
  }
}

function encrypt(key: Buffer, plain: Uint8Array): Buffer {
  const iv = crypto.randomBytes(IV_BYTES);
  return Buffer.concat([iv, crypto.createCipheriv(CIPHER, key, iv).update(plain)]);
}

const decrypt = (key: Buffer, body: Buffer): Buffer =>
  crypto.createDecipheriv(CIPHER, key, body.subarray(0, IV_BYTES)).update(body.subarray(IV_BYTES));

const refuse = (reason: Exclude<OpenedPacket, { ok: true }>["reason"]): OpenedPacket => ({
  ok: false,
  reason,
});
