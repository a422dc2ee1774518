/**
 * Wraps a connection so that its input passes through `Inflow` in slices. One kernel buffer can hold hundreds
 * of HTTP/2 calls, which would otherwise all begin in one turn of the loop.
 */
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import type { Inflow } from "./inflow.ts";

/** A slice grows while its bytes are cheap to handle, as in a large document, and shrinks otherwise. */
const SLICE_BYTES_MIN = 256;
const SLICE_BYTES_FIRST = 1024;
const SLICE_BYTES_MAX = 16_384;
/** The costs of a slice at which the next one is doubled or halved. */
const CHEAP_MS = 4;
const COSTLY_MS = 10;
/** How long the client has to close its side after the server has closed. */
const CLOSE_TIMEOUT_MS = 1000;

export interface ThrottleOptions {
  readonly client: string;
  /** Called when the connection is closed because the client stopped reading. */
  readonly onUnread?: (why: string) => void;
  /** How long the client may stop reading. */
  readonly unreadMs?: number;
}

export class Throttle extends Duplex {
  readonly #socket: Socket;
  readonly #inflow: Inflow;
  readonly client: string;
  readonly #onUnread: (why: string) => void;
  readonly #unreadMs: number;
  #wanted = false;
  #queued = false;
  #slice = SLICE_BYTES_FIRST;

  constructor(
    socket: Socket,
    inflow: Inflow,
    { client, onUnread = () => {}, unreadMs = 10_000 }: ThrottleOptions,
  ) {
    super();
    this.#socket = socket;
    this.#inflow = inflow;
    this.client = client;
    this.#onUnread = onUnread;
    this.#unreadMs = unreadMs;
    socket.on("readable", () => this.#queue());
    socket.once("end", () => this.push(null));
    socket.once("close", () => this.destroy());
  }

  override _read(): void {
    this.#wanted = true;
    // Data pushed within `_read` is consumed later, where its cost would not be measured.
    if (this.#socket.readableLength > 0) setImmediate(() => this.#queue());
    else this.#socket.read(0);
  }

  override _write(chunk: Buffer, encoding: BufferEncoding, done: (error?: Error | null) => void): void {
    if (this.#socket.write(chunk, encoding)) {
      done();
      return;
    }
    const timeout = setTimeout(() => {
      this.#onUnread(`the client read nothing for ${this.#unreadMs} ms`);
      this.destroy();
    }, this.#unreadMs);
    const settle = (): void => {
      clearTimeout(timeout);
      this.#socket.removeListener("drain", settle);
      this.#socket.removeListener("close", settle);
      done();
    };
    this.#socket.once("drain", settle);
    this.#socket.once("close", settle);
  }

  /** HTTP/2 writes a frame's header and its body separately. Each write would wake the client. */
  override _writev(chunks: { chunk: Buffer }[], done: (error?: Error | null) => void): void {
    this._write(Buffer.concat(chunks.map(({ chunk }) => chunk)), "binary", done);
  }

  override _final(done: (error?: Error | null) => void): void {
    this.#socket.end(() => done());
    const timeout = setTimeout(() => this.#socket.destroy(), CLOSE_TIMEOUT_MS);
    this.#socket.once("close", () => clearTimeout(timeout));
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    this.#socket.destroy();
    done(error);
  }

  #queue(): void {
    if (this.#queued || !this.#wanted || this.destroyed) return;
    if (this.#socket.readableLength === 0) {
      this.#socket.read(0); // re-arms the "readable" and "end" events
      return;
    }
    this.#queued = true;
    this.#inflow.run(
      this.client,
      () => this.#admitSlice(),
      (cost) => this.#settled(cost),
    );
  }

  #admitSlice(): void {
    if (this.destroyed) return;
    const chunk = this.#socket.read(Math.min(this.#slice, this.#socket.readableLength)) as Buffer | null;
    if (chunk === null) return;
    this.push(chunk);
    // If data remains buffered, the reader calls `_read` after consuming it.
    this.#wanted = this.readableLength === 0;
  }

  #settled(cost: number): void {
    this.#queued = false;
    if (cost > COSTLY_MS) this.#slice = Math.max(SLICE_BYTES_MIN, this.#slice / 2);
    else if (cost < CHEAP_MS) this.#slice = Math.min(SLICE_BYTES_MAX, this.#slice * 2);
    this.#queue();
  }
}
