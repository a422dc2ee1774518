/** One incoming stream. Like dial.ts it speaks gRPC directly, which keeps the library out of the engine's heap. */
import { constants, type ServerHttp2Stream } from "node:http2";
import { FrameReader, frame } from "../../client/frames.ts";

export const STATUS = { ok: 0, tooLarge: 8, refused: 9, unimplemented: 12, unauthenticated: 16 } as const;

export class AcceptedStream {
  /** The peer's IP address. */
  readonly address: string;
  readonly #stream: ServerHttp2Stream;
  #ended = false;

  constructor(stream: ServerHttp2Stream) {
    this.#stream = stream;
    this.address = stream.session?.socket.remoteAddress ?? "";
    // An error also closes the stream, and the dialling side reports it.
    stream.on("error", () => {});
  }

  /** If `prepare` returns a promise, its message and all later ones wait until it has settled. */
  read(
    bytesMax: number,
    prepare: (message: Buffer) => Promise<unknown> | null,
    onMessage: (message: Buffer) => void,
    onClosed: () => void,
  ): void {
    const reader = new FrameReader(bytesMax);
    const deliver = (messages: readonly Buffer[], prepared?: Buffer): void => {
      for (const message of messages) {
        if (this.#ended) return;
        const preparing = message === prepared ? null : prepare(message);
        if (preparing === null) {
          onMessage(message);
          continue;
        }
        this.#stream.pause();
        const goOn = (): void => {
          // More data comes in a later tick at the earliest.
          this.#stream.resume();
          if (!this.#stream.destroyed) deliver(messages.slice(messages.indexOf(message)), message);
        };
        preparing.then(goOn, goOn);
        return;
      }
    };
    this.#stream.on("data", (chunk: Buffer) => {
      if (this.#ended) return;
      const messages = reader.push(chunk);
      if (messages === null)
        this.end(STATUS.tooLarge, `expected uncompressed messages of at most ${bytesMax} bytes`);
      else deliver(messages);
    });
    this.#stream.once("end", () => this.end());
    this.#stream.once("close", onClosed);
  }

  write(message: Uint8Array): void {
    if (this.#respond()) this.#stream.write(frame(message));
  }

  end(code: number = STATUS.ok, text = ""): void {
    const open = this.#respond();
    this.#ended = true;
    if (!open) return;
    const stream = this.#stream;
    stream.once("wantTrailers", () => {
      stream.sendTrailers({ "grpc-status": code, "grpc-message": encodeURI(text.toWellFormed()) });
    });
    stream.resume().end();
  }

  /** Sends the headers once. Returns false if nothing can be sent any more. */
  #respond(): boolean {
    const stream = this.#stream;
    if (this.#ended || stream.closed || stream.destroyed || !stream.writable) return false;
    const headers = { ":status": constants.HTTP_STATUS_OK, "content-type": "application/grpc+proto" };
    if (!stream.headersSent) stream.respond(headers, { waitForTrailers: true });
    return true;
  }
}
