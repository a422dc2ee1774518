/**
 * The nodes that a client may call. Calls to one node share a lasting stream. A daemon before 0.5.0 gets
 * unary calls. Those and the watches share connections.
 *
 * Each caller rotates through the nodes independently, starting at the one that answered last. With a shared
 * rotation, callers that fail together could return to the same dead node every time.
 */
import { setMaxListeners } from "node:events";
import type { KeepAliveReply, KeepAliveRequest } from "../api/messages.ts";
import { LEASES, type Method } from "../api/methods.ts";
import { CallStream, fitsStream, type ReplyOf, type RequestOf } from "./callstream.ts";
import { UnknownCall } from "./status.ts";
import { type CallOptions, type Credentials, Wire } from "./wire.ts";

/** Concurrent calls on one connection. A node accepts 128. */
const CALLS_MAX = 64;

/** After this time an older daemon may have been upgraded. */
const OLDER_MS = 60_000;

/** By node and credentials. A program that connects for each lease would otherwise use up its connections. */
const streams = new Map<string, CallStream>();

/** The keep-alives to one node. */
export interface KeepAlives {
  send(request: KeepAliveRequest): void;
  /** Discards the unanswered ones. If the node is `doubted`, later calls to it use a new connection. */
  cancel(doubted: boolean): void;
}

interface Shared {
  readonly wire: Wire;
  calls: number;
}

export class Endpoints {
  readonly #targets: readonly string[];
  readonly #credentials: Credentials | null;
  readonly #shared = new Map<string, Shared[]>();
  /** For each target: its key in `streams`, and until when it counts as an older daemon. */
  readonly #nodes: readonly { readonly key: string; olderUntil: number }[];
  /** The index of the node that answered last. */
  #good = 0;

  /** At least one target: `unix:/path/of/api.sock`, or `address:port` with credentials. */
  constructor(targets: readonly string[], credentials: Credentials | null) {
    this.#targets = targets;
    this.#credentials = credentials;
    this.#nodes = targets.map((target) => ({ key: JSON.stringify([target, credentials]), olderUntil: 0 }));
  }

  get count(): number {
    return this.#targets.length;
  }
  /** Whether a silent node is worth leaving. A single Unix socket has no alternative, and cannot fail unnoticed. */
  get hasAlternative(): boolean {
    return this.count > 1 || !this.#targets[0]!.startsWith("unix:");
  }
  /** The index to try first. Callers add 1 for the next node, and indexes wrap around. */
  get first(): number {
    return this.#good;
  }

  /** Records that this node answered. */
  answered(index: number): void {
    this.#good = index % this.#targets.length;
  }

  /** Opens a separate connection to a node. The caller closes it. */
  open(index: number): Wire {
    return new Wire(this.#targets[index % this.#targets.length]!, this.#credentials, this.hasAlternative);
  }

  /** Makes one call on the node's stream. Rejects as `Wire.unary` does. */
  async call<Kind extends "acquire" | "release">(
    index: number,
    kind: Kind,
    request: RequestOf<Kind>,
    options: CallOptions,
  ): Promise<ReplyOf<Kind>> {
    // An oversized request is refused by itself, and must not end the stream for the others.
    const stream = fitsStream(request) ? this.#stream(index) : null;
    if (stream !== null) {
      try {
        const reply = await stream.call(kind, request, options);
        this.answered(index);
        return reply;
      } catch (error) {
        if (!this.#provesOlder(index, error)) throw error;
      }
    }
    const method = LEASES[kind] as unknown as Method<RequestOf<Kind>, ReplyOf<Kind>>;
    return this.unary(index, method, request, options);
  }

  /** `onFailed` is called when a keep-alive will get no answer, and over TLS also when the connection ends. */
  keepAlives(
    index: number,
    onReply: (reply: KeepAliveReply) => void,
    onFailed: (why: unknown) => void,
  ): KeepAlives {
    const over = new AbortController();
    const { signal } = over;
    setMaxListeners(0, signal);
    const wire = this.open(index);
    let stream: CallStream | null = null;
    let older: Pick<KeepAlives, "send"> | null = null;
    let unfollow = (): void => {};
    const onEnd = (why: unknown): void => {
      if (!(why instanceof UnknownCall)) onFailed(why);
    };
    const sendToOlder = (request: KeepAliveRequest): void => {
      older ??= wire.converse(LEASES.keepAlive, onReply, onFailed, { signal });
      older.send(request);
    };
    return {
      send: (request) => {
        stream = older === null ? this.#stream(index) : null;
        unfollow();
        if (stream === null) return sendToOlder(request);
        // A node closes the connections of a key when it is revoked (K5).
        if (!wire.target.startsWith("unix:")) unfollow = stream.follow(onEnd);
        stream.call("keepAlive", request, { signal }).then(onReply, (error: unknown) => {
          if (!signal.aborted && this.#provesOlder(index, error)) sendToOlder(request);
          else onFailed(error);
        });
      },
      cancel: (doubted) => {
        unfollow();
        if (doubted) stream?.retire();
        over.abort();
        wire.close();
      },
    };
  }

  /** Null for an older daemon. */
  #stream(index: number): CallStream | null {
    const { key, olderUntil } = this.#nodes[index % this.count]!;
    if (performance.now() < olderUntil) return null;
    let stream = streams.get(key);
    if (stream === undefined) {
      stream = new CallStream(this.open(index), () => streams.delete(key));
      streams.set(key, stream);
    }
    return stream;
  }

  #provesOlder(index: number, error: unknown): boolean {
    if (!(error instanceof UnknownCall)) return false;
    this.#nodes[index % this.count]!.olderUntil = performance.now() + OLDER_MS;
    return true;
  }

  /** Makes one unary call on a shared connection. Rejects as `Wire.unary` does. */
  async unary<Request, Reply>(
    index: number,
    method: Method<Request, Reply>,
    request: Request,
    options: CallOptions,
  ): Promise<Reply> {
    const reply = await this.share(index, (wire) => wire.unary(method, request, options));
    this.answered(index);
    return reply;
  }

  /** Lends a connection for one call. A node allows a client far fewer connections than calls. */
  async share<Result>(index: number, call: (wire: Wire) => Promise<Result>): Promise<Result> {
    const target = this.#targets[index % this.#targets.length]!;
    const all = this.#shared.get(target) ?? [];
    this.#shared.set(target, all);
    let shared = all.find(({ calls }) => calls < CALLS_MAX);
    if (shared === undefined) {
      shared = { wire: this.open(index), calls: 0 };
      all.push(shared);
    }
    shared.calls += 1;
    try {
      return await call(shared.wire);
    } finally {
      shared.calls -= 1;
      if (shared.calls === 0) {
        all.splice(all.indexOf(shared), 1);
        shared.wire.close();
      }
    }
  }
}
