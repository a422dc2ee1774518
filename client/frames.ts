/**
 * gRPC's message framing, for the client and the peer streams: a compression flag (one byte, always 0), the
 * length (four bytes), then the message.
 */

const PREFIX_BYTES = 5;

export function frame(message: Uint8Array): Buffer {
  const framed = Buffer.allocUnsafe(PREFIX_BYTES + message.length);
  framed[0] = 0;
  framed.writeUInt32BE(message.length, 1);
  framed.set(message, PREFIX_BYTES);
  return framed;
}

/** Cuts a stream of bytes into messages of at most `bytesMax`. */
export class FrameReader {
  readonly #bytesMax: number;
  /** Buffered input. It is concatenated only when a prefix or a message is complete. */
  #chunks: Buffer[] = [];
  #length = 0;
  /** The size of the first message with its prefix; null until the prefix is complete. */
  #needed: number | null = null;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Returns the messages that `chunk` completes, or null for a compressed or oversized one. */
  push(chunk: Buffer): Buffer[] | null {
    this.#chunks.push(chunk);
    this.#length += chunk.length;
    const messages: Buffer[] = [];
    while (this.#length >= (this.#needed ?? PREFIX_BYTES)) {
      const all = this.#chunks.length === 1 ? this.#chunks[0]! : Buffer.concat(this.#chunks);
      this.#chunks = [all];
      if (this.#needed === null) {
        const size = all.readUInt32BE(1);
        if (all[0] !== 0 || size > this.#bytesMax) return null;
        this.#needed = PREFIX_BYTES + size;
        continue;
      }
      messages.push(all.subarray(PREFIX_BYTES, this.#needed));
      this.#chunks = all.length === this.#needed ? [] : [all.subarray(this.#needed)];
      this.#length -= this.#needed;
      this.#needed = null;
    }
    return messages;
  }
}
