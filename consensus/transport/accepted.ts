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

  read(bytesMax: number, onMessage: (message: Buffer) => void, onClosed: () => void): void {
    const reader = new FrameReader(bytesMax);
    this.#stream.on("data", (chunk: Buffer) => {
      if (this.#ended) return;
      const messages = reader.push(chunk);
      if (messages === null)
        this.end(STATUS.tooLarge, `expected uncompressed messages of at most ${bytesMax} bytes`);
      else for (const message of messages) if (!this.#ended) onMessage(message);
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
