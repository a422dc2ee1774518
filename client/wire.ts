/**
 * A gRPC client directly on node:http2. Loading grpc-js would noticeably slow every command (docs/design.md).
 * There is no background reconnection: a call uses the open connection or dials once.
 */
import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect as connectHttp2,
  constants,
} from "node:http2";
import { connect as connectNet, type Socket } from "node:net";
import { checkServerIdentity, connect as connectTls, type PeerCertificate } from "node:tls";
import type { Method } from "../api/methods.ts";
import { parseRevokedNodes } from "../api/revokednodes.ts";
import { LeaseholdError, messageOf } from "../errors.ts";
import { FrameReader, frame } from "./frames.ts";
import { Silence } from "./silence.ts";
import { errorOf } from "./status.ts";

/** The authority's certificate and the client's certificate and key, in PEM. */
export interface Credentials {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
  /** What `leasehold keys list --revoked-nodes` prints. The client talks to none of these. */
  readonly revokedNodes?: string;
}
export interface CallOptions {
  /** Bound on the whole call, milliseconds. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
}

const REPLY_BYTES_MAX = 64 * 1024 * 1024;
const CONNECT_TIMEOUT_MS = 3_000;
/** As in node certificates, see consensus/transport/certificates.ts. */
const NODE_ORGANIZATION = "leasehold-node";

/** The sending side of an open call. */
interface Call<Request> {
  send(request: Request): void;
  /** No more requests. */
  end(): void;
  cancel(): void;
}

class Closed extends Error {}

export class Wire {
  readonly target: string;
  readonly #credentials: Credentials | null;
  readonly #isRevoked: (node: string, serial: string) => boolean;
  readonly #silence: Silence | null;
  #session: ClientHttp2Session | null = null;
  #socket: Socket | null = null;

  /**
   * `target`: `unix:/path/of/api.sock`, or `address:port` with credentials. With `pings`, calls without a deadline
   * fail when the node has stopped answering.
   */
  constructor(target: string, credentials: Credentials | null = null, pings = !target.startsWith("unix:")) {
    this.target = target;
    this.#credentials = credentials;
    const revoked = credentials?.revokedNodes;
    this.#isRevoked = revoked === undefined ? () => false : parseRevokedNodes(revoked);
    this.#silence = pings
      ? new Silence(
          () => this.#ping(),
          (why) => this.#socket?.destroy(why),
        )
      : null;
    if (!target.startsWith("unix:") && credentials === null) {
      const text = target.startsWith("/")
        ? `${target} is a path; expected unix:${target}`
        : `${target} is reached by TLS only; expected the directory with this client's certificate`;
      throw new LeaseholdError("invalid-argument", text);
    }
    if (!/^unix:|:\d+$/.test(target))
      throw new LeaseholdError("invalid-argument", `${target} has no port; expected one as in 10.0.0.1:7411`);
  }

  async unary<Request, Reply>(
    method: Method<Request, Reply>,
    request: Request,
    options: CallOptions = {},
  ): Promise<Reply> {
    let reply: Reply | undefined;
    await this.stream(method, request, (one) => (reply = one), options);
    if (reply === undefined) throw new LeaseholdError("unreachable", `${this.target} sent no reply`);
    return reply;
  }

  /** Calls back with each reply; resolves when the server has ended the stream, rejects when it breaks. */
  stream<Request, Reply>(
    method: Method<Request, Reply>,
    request: Request,
    listener: (reply: Reply) => void,
    options: CallOptions = {},
  ): Promise<void> {
    return new Promise((resolve, reject) => {
      const call = this.converse(
        method,
        listener,
        (error) => (error === null ? resolve() : reject(error)),
        options,
      );
      call.send(request);
      call.end();
    });
  }

  /** Opens a bidirectional call. `onEnd` is called once, with null for the status OK. */
  converse<Request, Reply>(
    method: Method<Request, Reply>,
    onReply: (reply: Reply) => void,
    onEnd: (error: LeaseholdError | null) => void,
    { timeoutMs, signal }: CallOptions = {},
  ): Call<Request> {
    let timer: NodeJS.Timeout | null = null;
    let ended = false;
    let stream: ClientHttp2Stream | null = null;
    const silence = timeoutMs === undefined ? this.#silence : null;
    const finish = (error: LeaseholdError | null): void => {
      if (ended) return;
      ended = true;
      silence?.leave();
      if (timer !== null) clearTimeout(timer);
      signal?.removeEventListener("abort", abort);
      if (error !== null) stream?.close(constants.NGHTTP2_CANCEL);
      onEnd(error);
    };
    const abort = (): void =>
      finish(new LeaseholdError("unavailable", `${this.target}: the call was cancelled`));
    const opened = this.#open(method.path, timeoutMs);
    stream = opened;
    silence?.join();
    this.#listen(opened, method, onReply, finish);
    if (timeoutMs !== undefined) {
      const late = `${this.target} did not answer within ${timeoutMs} ms; is the daemon there alive?`;
      timer = setTimeout(() => finish(new LeaseholdError("unreachable", late)), timeoutMs);
    }
    if (signal?.aborted) queueMicrotask(abort);
    else signal?.addEventListener("abort", abort);
    return {
      send: (request) => {
        if (!ended && !opened.destroyed && opened.writable)
          opened.write(frame(method.requestSerialize(request)));
      },
      end: () => {
        if (!opened.destroyed) opened.end();
      },
      cancel: abort,
    };
  }

  /** Sets whether the open connection keeps the program from exiting. */
  holdProgram(hold: boolean): void {
    if (hold) this.#session?.ref();
    else this.#session?.unref();
  }

  close(): void {
    this.#session?.destroy();
    this.#session = null;
  }

  #ping(): void {
    if (this.#session?.destroyed !== false) return;
    this.#session.ping((error) => {
      if (error === null) this.#silence?.heard();
    });
  }

  #listen<Reply>(
    stream: ClientHttp2Stream,
    method: { responseDeserialize(bytes: Buffer): Reply },
    onReply: (reply: Reply) => void,
    finish: (error: LeaseholdError | null) => void,
  ): void {
    const reader = new FrameReader(REPLY_BYTES_MAX);
    const verdict = (headers: Record<string, unknown>): void => {
      const code = headers["grpc-status"];
      if (code !== undefined) finish(errorOf(this.target, Number(code), headers["grpc-message"]));
    };
    stream.on("response", (headers) => {
      if (headers[":status"] !== 200) {
        const text = `${this.target} answered with HTTP status ${headers[":status"]}; is that port leaseholdd's API?`;
        finish(new LeaseholdError("unreachable", text));
      } else if (headers["grpc-status"] !== undefined && headers["grpc-status"] !== "0") {
        verdict(headers);
      }
    });
    stream.on("data", (chunk: Buffer) => {
      this.#silence?.heard();
      const messages = reader.push(chunk);
      if (messages === null) {
        finish(
          new LeaseholdError("unreachable", `${this.target} sent an invalid gRPC message; check the port`),
        );
        return;
      }
      for (const message of messages) {
        let reply: Reply | undefined;
        try {
          reply = method.responseDeserialize(message);
          onReply(reply);
        } catch (cause) {
          const text =
            reply === undefined
              ? `${this.target} sent a message of another version`
              : `the listener failed on a reply from ${this.target}: ${messageOf(cause)}`;
          finish(
            cause instanceof LeaseholdError ? cause : new LeaseholdError("unreachable", text, { cause }),
          );
        }
      }
    });
    stream.on("trailers", verdict);
    stream.on("error", (error) => finish(this.#unreachable(error)));
    stream.once("close", () => finish(this.#unreachable(new Closed("the connection was closed"))));
  }

  #open(path: string, timeoutMs: number | undefined): ClientHttp2Stream {
    const session = this.#connected();
    return session.request({
      ":method": "POST",
      ":path": path,
      "content-type": "application/grpc",
      te: "trailers",
      ...(timeoutMs === undefined ? {} : { "grpc-timeout": `${Math.ceil(timeoutMs)}m` }),
    });
  }

  #connected(): ClientHttp2Session {
    if (this.#session !== null && !this.#session.closed && !this.#session.destroyed) return this.#session;
    const socket = this.#dial();
    socket.setTimeout(CONNECT_TIMEOUT_MS, () => {
      if (socket.connecting) socket.destroy(new Error(`no connection within ${CONNECT_TIMEOUT_MS} ms`));
    });
    const session = connectHttp2("http://leasehold", {
      createConnection: () => socket,
      settings: { enablePush: false },
    });
    // Each call gets the error from its own stream.
    session.on("error", () => session.destroy());
    session.once("goaway", () => session.close());
    this.#session = session;
    this.#socket = socket;
    return session;
  }

  #dial(): Socket {
    if (this.target.startsWith("unix:")) return connectNet(this.target.slice("unix:".length));
    const at = this.target.lastIndexOf(":");
    const { ca, cert, key } = this.#credentials!;
    return connectTls({
      host: this.target.slice(0, at).replace(/^\[|\]$/g, ""),
      port: Number(this.target.slice(at + 1)),
      ca,
      cert,
      key,
      ALPNProtocols: ["h2"],
      // The default follows NODE_TLS_REJECT_UNAUTHORIZED, which may be set for the program's other servers.
      rejectUnauthorized: true,
      checkServerIdentity: (host, certificate) => this.#whyNoNode(host, certificate),
    }).setNoDelay(true);
  }

  /** A node's certificate counts at whichever address the node is reached, unless it is revoked (K4). */
  #whyNoNode(host: string, certificate: PeerCertificate): Error | undefined {
    if (organizationOf(certificate) !== NODE_ORGANIZATION) return checkServerIdentity(host, certificate);
    const node = String(certificate.subject.CN);
    if (!this.#isRevoked(node, certificate.serialNumber)) return undefined;
    const text = `${this.target} shows a revoked key of ${node}; ask another node, and find out which machine that is`;
    return new LeaseholdError("unreachable", text);
  }

  #unreachable(error: Error): LeaseholdError {
    // A stream that was never sent reports only its cancellation. The cause has the connection's error.
    const why = error.cause instanceof Error ? error.cause : error;
    if (why instanceof LeaseholdError) return why;
    // Something has answered there.
    const isEnded =
      (why instanceof Closed || (why as NodeJS.ErrnoException).code === "ECONNRESET") &&
      !this.target.startsWith("unix:");
    const isForeign = /SELF_SIGNED|UNABLE_TO_VERIFY|CERT_SIGNATURE/.test(
      `${(why as NodeJS.ErrnoException).code}`,
    );
    const whyEnded = this.target.endsWith(":7410")
      ? "7410 is usually the port between the nodes, and 7411 that of the API"
      : "a node ends connections when it stops, when they come too fast, beyond one key's share, " +
        "and when their key is revoked. Its log says why";
    const hint = isForeign
      ? "this key is of another cluster, or of a former authority; make a new one: leasehold keys add"
      : isEnded
        ? whyEnded
        : this.target.startsWith("unix:")
          ? "is leaseholdd running there, and may you open it?"
          : "is leaseholdd running there? It listens only on its node's addresses in the document";
    // A name with several addresses fails once for each.
    const reason = why instanceof AggregateError ? why.errors.map(messageOf).join(", ") : why.message;
    const text = `${this.target}: ${reason}; ${hint}`;
    return new LeaseholdError("unreachable", text, { cause: error });
  }
}

const organizationOf = (certificate: PeerCertificate): unknown =>
  (certificate.subject as { O?: unknown } | undefined)?.O;
