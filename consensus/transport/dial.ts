/**
 * One outgoing stream. It speaks gRPC directly over node:http2, for three things that a gRPC channel lacks:
 *
 *   - A dial can be abandoned at any stage. A frozen peer accepts TCP and then never answers.
 *   - An HTTP/2 ping can be sent at any time, which detects silence without application traffic.
 *   - Bytes leave in the loop iteration in which they were written.
 */

import type { ClientHttp2Session, ClientHttp2Stream } from "node:http2";
import { connect as connectHttp2 } from "node:http2";
import type { SecureContext, TLSSocket } from "node:tls";
import { connect as connectTls } from "node:tls";
import { isSuperseded } from "../../admission/serials.ts";
import { FrameReader, frame as frameMessage } from "../../client/frames.ts";
import type { NodeId } from "../core/types.ts";
import { readCertificateRole, tlsNameOf } from "./certificates.ts";
import type { Hello } from "./protocol.ts";
import { EXCHANGE_PATH, encodeHello, helloMismatch, readHello } from "./protocol.ts";

export interface DialOptions {
  readonly self: Hello;
  readonly peer: NodeId;
  readonly leastSerial?: string | undefined;
  readonly address: string;
  /** The local address. Undefined: the kernel chooses. */
  readonly source?: string | undefined;
  readonly port: number;
  readonly secureContext: SecureContext;
  readonly silenceAfter: number;
  readonly dialTimeout: number;
  /** Hellos were exchanged: `send` works from now on. */
  readonly onUp: (peer: Hello) => void;
  /** Silent for `silenceAfter`; called once per silence. `onRevived` when it is heard again after all. */
  readonly onSilent: () => void;
  readonly onRevived: () => void;
  /** Written bytes have left, so more may be sent. */
  readonly onDrain: () => void;
  /** Called exactly once, unless `close` was called before. */
  readonly onDown: (reason: string) => void;
}

/** Periods with an unanswered ping after which a stream counts as silent, and as dead. */
const SILENT_PINGS = 3;
const DEAD_PINGS = 15;
/** Periods between pings on an idle stream. */
const QUIET_PERIODS = 20;
/** Periods between pings on a stream that carries only responses, which the peer does not answer. */
const ANSWERS_PERIODS = 3;
const WELCOME_BYTES_MAX = 1024;

/** The reason of a failure, if the peer shows a revoked certificate (K4). */
export const KEY_REVOKED = "its key is revoked";

type Target = Pick<DialOptions, "peer" | "leastSerial" | "address" | "source" | "port" | "secureContext">;

const connectTo = ({ peer, leastSerial, address, source, port, secureContext }: Target): TLSSocket =>
  connectTls({
    host: address,
    ...(source === undefined ? {} : { localAddress: source }),
    port,
    secureContext,
    servername: tlsNameOf(peer),
    ALPNProtocols: ["h2"],
    // Whatever NODE_TLS_REJECT_UNAUTHORIZED says.
    rejectUnauthorized: true,
    // TLS has verified the chain. The peer is identified by name, whatever its address.
    checkServerIdentity: (_host, certificate) => {
      const role = readCertificateRole(certificate);
      if (role.type === "node" && role.name === peer)
        return isSuperseded(certificate.serialNumber, leastSerial) ? new Error(KEY_REVOKED) : undefined;
      return new Error(
        role.type === "unknown" ? role.reason : `its certificate is of ${role.type} "${role.name}"`,
      );
    },
  });

/** Whether a new connection comes about within `timeoutMs`. It carries no stream, so the peer keeps the old one. */
export function knock(target: Target, timeoutMs: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connectTo(target).setTimeout(timeoutMs).resume();
    socket.once("secureConnect", () => {
      resolve(true);
      socket.end();
    });
    socket.on("timeout", () => socket.destroy()).on("error", () => socket.destroy());
    socket.once("close", () => resolve(false));
  });
}

export class DialledStream {
  /** Bytes handed over and not yet written to the socket. */
  unsent = 0;
  /** It has answered a ping since the hellos. */
  answered = false;
  readonly #options: DialOptions;
  readonly #socket: TLSSocket;
  readonly #reader = new FrameReader(WELCOME_BYTES_MAX);
  #session: ClientHttp2Session | null = null;
  #stream: ClientHttp2Stream | null = null;
  #dialTimer: NodeJS.Timeout | null;
  #pingTimer: NodeJS.Timeout | null = null;
  #pinging = false;
  #unanswered = 0;
  /** In this period: a message was sent, and the peer answered one. */
  #sent = false;
  #proved = false;
  /** The peer has answered a message since the last ping. */
  #answerable = false;
  #doubted = false;
  /** Since the last ping. */
  #periods = QUIET_PERIODS;
  #checkedAt = 0;
  #welcomed = false;
  #closed = false;

  constructor(options: DialOptions) {
    this.#options = options;
    this.#dialTimer = setTimeout(() => this.#fail("no answer in time"), options.dialTimeout);
    this.#socket = connectTo(options);
    this.#socket.setNoDelay(true);
    this.#socket.on("error", (error) => this.#fail(error.message));
    this.#socket.once("close", () => this.#fail("the connection was closed"));
    this.#socket.once("secureConnect", () => this.#open());
  }

  /** Ends the stream unless its certificate is known to count. */
  requireSerial(least: string): void {
    if (isSuperseded(this.#socket.getPeerCertificate()?.serialNumber ?? "", least)) this.#fail(KEY_REVOKED);
  }

  get #period(): number {
    return this.#options.silenceAfter / SILENT_PINGS;
  }

  get silent(): boolean {
    return this.#unanswered >= SILENT_PINGS;
  }

  send(frame: Uint8Array): void {
    if (this.#stream === null || this.#closed) return;
    this.#sent = true;
    this.unsent += frame.length;
    this.#stream.write(frameMessage(frame), () => {
      this.unsent -= frame.length;
      if (!this.#closed) this.#options.onDrain();
    });
  }

  /** The peer answered a message of this stream, which saves a ping. */
  prove(): void {
    this.#proved = true;
    this.#answerable = true;
    this.#hear();
  }

  /**
   * Runs a due check while the process is awake anyway. The first call stops the stream's own timer, so that
   * it never wakes an idle node; postponing a timer would wake it too. `doubted` means that the peer's
   * heartbeats have stopped on this path, so even an idle stream is pinged every period.
   */
  poke(doubted: boolean): void {
    if (!this.#welcomed || this.#closed) return;
    this.#doubted = doubted;
    if (this.#pingTimer !== null) clearInterval(this.#pingTimer);
    this.#pingTimer = null;
    if (performance.now() - this.#checkedAt >= 0.75 * this.#period) this.#ping();
  }

  /** Ends it at once, with nothing more reported. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    if (this.#dialTimer !== null) clearTimeout(this.#dialTimer);
    if (this.#pingTimer !== null) clearInterval(this.#pingTimer);
    this.#session?.destroy();
    this.#socket.destroy();
  }

  #fail(reason: string): void {
    if (this.#closed) return;
    this.close();
    this.#options.onDown(reason);
  }

  #open(): void {
    if (this.#closed) return;
    const name = tlsNameOf(this.#options.peer);
    const session = connectHttp2(`https://${name}`, {
      createConnection: () => this.#socket,
      settings: { enablePush: false },
    });
    this.#session = session;
    session.on("error", (error) => this.#fail(error.message));
    session.once("close", () => this.#fail("the connection was closed"));
    session.once("goaway", () => this.#fail("the peer is closing the connection"));
    const stream = session.request({
      ":method": "POST",
      ":path": EXCHANGE_PATH,
      "content-type": "application/grpc",
      te: "trailers",
    });
    this.#stream = stream;
    stream.on("error", (error) => this.#fail(error.message));
    stream.on("response", (headers) => this.#checkStatus(headers));
    stream.on("trailers", (trailers) => this.#checkStatus(trailers));
    stream.once("close", () => this.#fail("the stream was closed"));
    stream.on("data", (chunk: Buffer) => this.#receive(chunk));
    stream.write(frameMessage(encodeHello(this.#options.self)));
  }

  /** The gRPC status is in the trailers, or in the headers if the call was refused at once. */
  #checkStatus(headers: Record<string, unknown>): void {
    const status = headers["grpc-status"];
    if (status === undefined && headers[":status"] === 200) return;
    if (status === undefined && headers[":status"] === undefined) return;
    if (status === "0") {
      this.#fail("the peer closed it");
      return;
    }
    const message = headers["grpc-message"];
    this.#fail(
      typeof message === "string" ? `refused: ${decoded(message)}` : `refused with gRPC status ${status}`,
    );
  }

  #receive(chunk: Buffer): void {
    const messages = this.#reader.push(chunk);
    if (messages === null) {
      this.#fail("the peer sent an invalid gRPC frame");
      return;
    }
    for (const message of messages) {
      if (this.#welcomed) continue; // In this version the peer sends only its hello.
      const read = readHello(message);
      const mismatch = read.ok
        ? helloMismatch(read.hello, this.#options.self.cluster, this.#options.peer)
        : read.reason;
      if (!read.ok || mismatch !== null) {
        this.#fail(`refused here: ${mismatch}`);
        return;
      }
      this.#welcomed = true;
      if (this.#dialTimer !== null) clearTimeout(this.#dialTimer);
      this.#dialTimer = null;
      this.#checkedAt = performance.now();
      this.#pingTimer = setInterval(() => this.#ping(), this.#period);
      this.#options.onUp(read.hello);
      if (this.#closed) return;
    }
  }

  /**
   * Counts periods instead of milliseconds. A paused process runs this only once when it resumes, and then
   * reads the waiting answer (T5).
   */
  #ping(): void {
    this.#checkedAt = performance.now();
    if (this.#pinging) {
      this.#unanswered += 1;
      if (this.#unanswered >= DEAD_PINGS) this.#fail("it no longer answers");
      else if (this.#unanswered === SILENT_PINGS) this.#options.onSilent();
      return;
    }
    this.#periods = this.#sent && this.#proved ? 0 : this.#periods + 1;
    const periodsToWait = this.#doubted
      ? 1
      : !this.#sent
        ? QUIET_PERIODS
        : this.#answerable
          ? 1
          : ANSWERS_PERIODS;
    this.#sent = false;
    this.#proved = false;
    if (this.#periods < periodsToWait) return;
    this.#periods = 0;
    this.#answerable = false;
    this.#pinging = true;
    const accepted = this.#session?.ping((error: Error | null) => {
      this.#pinging = false;
      if (error === null && !this.#closed) this.#hear();
    });
    if (accepted !== true) this.#fail("a ping could not be sent");
  }

  #hear(): void {
    const revived = this.silent;
    this.answered = true;
    this.#unanswered = 0;
    if (revived) this.#options.onRevived();
  }
}

function decoded(message: string): string {
  try {
    return decodeURIComponent(message).slice(0, 300);
  } catch {
    return message.slice(0, 300);
  }
}
