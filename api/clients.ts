/**
 * Per-client limits on connections, calls and unread reply bytes. A client is one certificate or one local
 * process, however many connections it opens.
 */

import { constants, type ServerHttp2Stream } from "node:http2";
import {
  ResponderBuilder,
  ServerInterceptingCall,
  type ServerInterceptingCallInterface,
  type ServerInterceptor,
  ServerListenerBuilder,
  status,
} from "@grpc/grpc-js";
import { Throttle } from "./throttle.ts";

export interface ClientLimits {
  readonly connectionsMax?: number;
  readonly callsMax?: number;
  /** Reply bytes buffered in this process, over all calls of the client. */
  readonly unreadMax?: number;
  /** Called when a call is cut off for exceeding `unreadMax`. */
  readonly onUnread?: (client: string, why: string) => void;
}

interface Call {
  unread: number;
  readonly stream: ServerHttp2Stream;
}
interface Client {
  connections: number;
  /** The oldest first. */
  readonly calls: Set<Call>;
  unread: number;
}

const DEFAULTS = { connectionsMax: 64, callsMax: 512, unreadMax: 16 * 1024 * 1024 };

export class Clients {
  readonly #limits: Required<ClientLimits>;
  readonly #clients = new Map<string, Client>();

  constructor(limits: ClientLimits = {}) {
    this.#limits = { ...DEFAULTS, onUnread: () => {}, ...limits };
  }

  /** Counts a connection. Returns the function to call when it closes, or null if the client has too many. */
  connect(name: string): (() => void) | null {
    const client = this.#of(name);
    if (client.connections >= this.#limits.connectionsMax) return null;
    client.connections += 1;
    let open = true;
    return () => {
      if (!open) return;
      open = false;
      client.connections -= 1;
      this.#forget(name, client);
    };
  }

  /** Counts calls and their answers; must be the first of a server's interceptors. */
  get interceptor(): ServerInterceptor {
    return (_method, base) => {
      const stream = streamOf(base);
      const name = clientOf(stream);
      const client = this.#of(name);
      const call: Call = { unread: 0, stream };
      const many = client.calls.size >= this.#limits.callsMax;
      if (!many) {
        client.calls.add(call);
        stream.once("close", () => {
          client.calls.delete(call);
          client.unread -= call.unread;
          call.unread = 0;
          this.#forget(name, client);
        });
      }
      return new Counted(base, many ? refusing(base, this.#limits.callsMax) : undefined, {
        client: name,
        sent: (bytes) => {
          call.unread += bytes;
          client.unread += bytes;
          this.#cut(name, client);
        },
        taken: (bytes) => {
          if (call.unread === 0) return;
          call.unread -= bytes;
          client.unread -= bytes;
        },
      });
    };
  }

  /** Closes the oldest calls with unread replies until the client is within its limit. */
  #cut(name: string, client: Client): void {
    for (const call of client.calls) {
      if (client.unread <= this.#limits.unreadMax) return;
      if (call.unread === 0) continue;
      const why = `${client.unread} bytes of answers to it wait to be read, more than ${this.#limits.unreadMax}`;
      this.#limits.onUnread(name, why);
      client.unread -= call.unread;
      call.unread = 0;
      client.calls.delete(call);
      call.stream.close(constants.NGHTTP2_ENHANCE_YOUR_CALM);
    }
  }

  #of(name: string): Client {
    let client = this.#clients.get(name);
    if (client === undefined) {
      client = { connections: 0, calls: new Set(), unread: 0 };
      this.#clients.set(name, client);
    }
    return client;
  }

  #forget(name: string, client: Client): void {
    if (client.connections === 0 && client.calls.size === 0 && this.#clients.get(name) === client)
      this.#clients.delete(name);
  }
}

interface Count {
  readonly client: string;
  readonly sent: (bytes: number) => void;
  readonly taken: (bytes: number) => void;
}

class Counted extends ServerInterceptingCall {
  readonly #count: Count;

  constructor(
    next: ServerInterceptingCallInterface,
    responder: ConstructorParameters<typeof ServerInterceptingCall>[1],
    count: Count,
  ) {
    super(next, responder);
    this.#count = count;
  }

  /** Names the client, so that a service can count the calls inside a stream. */
  override getPeer(): string {
    return this.#count.client;
  }

  /** Calls back when the transport has taken it. */
  override sendMessage(message: unknown, callback: () => void): void {
    const bytes = Buffer.isBuffer(message) ? message.length : REFLECTION_REPLY_BYTES;
    this.#count.sent(bytes);
    super.sendMessage(message, () => {
      this.#count.taken(bytes);
      callback();
    });
  }
}

/** An estimate for reflection replies, which are encoded later. They take a few kilobytes. */
const REFLECTION_REPLY_BYTES = 16 * 1024;

/** Refuses the call before the service sees it. */
function refusing(call: ServerInterceptingCallInterface, callsMax: number) {
  const details = `this client has ${callsMax} calls under way already; wait for some of them`;
  const listener = new ServerListenerBuilder()
    .withOnReceiveMetadata(() => call.sendStatus({ code: status.RESOURCE_EXHAUSTED, details }))
    .withOnReceiveMessage(() => {})
    .withOnReceiveHalfClose(() => {})
    .build();
  return new ResponderBuilder().withStart((next) => next(listener)).build();
}

/** Reads a private field of grpc-js. test/api/clients.test.ts fails if an upgrade removes it. */
const streamOf = (call: ServerInterceptingCallInterface): ServerHttp2Stream =>
  (call as unknown as { readonly stream: ServerHttp2Stream }).stream;

function clientOf(stream: ServerHttp2Stream): string {
  const behind = (stream.session?.socket as unknown as { readonly stream?: unknown } | undefined)?.stream;
  return behind instanceof Throttle ? behind.client : "unknown";
}
