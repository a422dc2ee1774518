/**
 * A TCP listener with mutual TLS. A connection without a certificate of the authority never reaches the
 * server behind it. Its cost is bounded, and it is reported to `onRefused`.
 */
import { X509Certificate } from "node:crypto";
import { createServer as createNetServer, type Server as NetServer, type Socket } from "node:net";
import {
  createServer as createTlsServer,
  type TLSSocket,
  type TlsOptions,
  type Server as TlsServer,
} from "node:tls";
import { Quota, type QuotaLimits } from "./quota.ts";

/** Why a connection was refused. */
export const REFUSALS = [
  "no-certificate",
  "foreign-certificate",
  "certificate-date",
  "handshake-failed",
  "handshake-abandoned",
  "handshake-slow",
  "too-many",
  "too-fast",
] as const;
export type Refusal = (typeof REFUSALS)[number];

export interface TlsListenerOptions {
  readonly tls: Pick<TlsOptions, "ca" | "cert" | "key">;
  readonly limits: QuotaLimits;
  /** Whether this address bypasses the queue for unknown addresses. */
  readonly isKnown: (address: string) => boolean;
  /** Admitted connections no longer count against `limits`, because the callee limits them by key. */
  readonly calleeLimits?: boolean;
  /** Milliseconds of a monotonic clock. */
  readonly now: () => number;
  /** The authority has signed the certificate. The callee must check whose it is. */
  readonly onAdmitted: (socket: TLSSocket) => void;
  readonly onRefused: (reason: Refusal, from: string, why: string) => void;
}

const HANDSHAKE_TIMEOUT_MS = 5_000;
const TCP_KEEPALIVE_MS = 10_000;
/** The kernel's accept queue. It is short because one loop iteration accepts all of it. */
export const BACKLOG = 64;

const GONE = "an unknown address";
const QUOTA_TEXTS: Readonly<Record<"too-many" | "too-fast", string>> = {
  "too-many": "too many connections are open from this address or from unknown addresses",
  "too-fast": "connections arrive too fast from this address or from unknown addresses",
};

/** The caller starts listening. Closing the server ends only the connections that are not admitted yet. */
export function createTlsListener(options: TlsListenerOptions): NetServer {
  const { isKnown, onRefused } = options;
  const handshakes = new Handshakes(options);
  // A queued connection is paused and costs only a descriptor. Keep-alive detects a peer that lost power.
  const server = createNetServer(
    { noDelay: true, keepAlive: true, keepAliveInitialDelay: TCP_KEEPALIVE_MS, pauseOnConnect: true },
    (raw) => {
      raw.on("error", () => raw.destroy());
      const from = raw.remoteAddress;
      if (from !== undefined) {
        handshakes.arrive(raw, from, isKnown(from));
        return;
      }
      raw.destroy();
      onRefused("handshake-abandoned", GONE, "it closed before the handshake");
    },
  );
  // A connection that was admitted after the caller had ended the others would keep the port from closing.
  const close = server.close.bind(server);
  server.close = (closed) => {
    handshakes.clear();
    return close(closed);
  };
  return server;
}

/** Holds connections from accept until their handshake ends. */
class Handshakes {
  readonly #options: TlsListenerOptions;
  readonly #quota: Quota;
  readonly #tls: TlsServer;
  /** Connections that are not authenticated yet. */
  readonly #unauthenticated = new Map<string, Socket>();
  #timer: NodeJS.Timeout | null = null;

  constructor(options: TlsListenerOptions) {
    this.#options = options;
    this.#quota = new Quota(options.limits);
    this.#tls = createTlsServer({
      ...options.tls,
      requestCert: true,
      rejectUnauthorized: true,
      minVersion: "TLSv1.3",
      ALPNProtocols: ["h2"],
      handshakeTimeout: HANDSHAKE_TIMEOUT_MS,
    });
    this.#tls.on("secureConnection", (socket) => {
      const name = nameOf(socket);
      if (this.#options.calleeLimits) this.#quota.leave(name);
      else this.#quota.prove(name);
      this.#unauthenticated.delete(name);
      this.#options.onAdmitted(socket);
      this.#proceed();
    });
    this.#tls.on("tlsClientError", (error, socket) => {
      const from = socket.remoteAddress ?? GONE;
      const [reason, why] = faultOf(error, socket, options.tls.cert);
      socket.destroy();
      this.#options.onRefused(reason, from, why);
    });
  }

  arrive(raw: Socket, from: string, known: boolean): void {
    const name = nameOf(raw);
    const arrival = this.#quota.arrive(name, from, known);
    if (arrival === "too-many" || arrival === "too-fast") {
      raw.resetAndDestroy();
      this.#options.onRefused(arrival, from, QUOTA_TEXTS[arrival]);
      return;
    }
    this.#unauthenticated.set(name, raw);
    raw.once("close", () => {
      if (this.#unauthenticated.get(name) === raw) this.#unauthenticated.delete(name);
      this.#quota.leave(name);
      this.#proceed();
    });
    if (arrival === "begin") this.#tls.emit("connection", raw);
    else this.#proceed();
  }

  clear(): void {
    for (const raw of this.#unauthenticated.values()) raw.destroy();
    this.#unauthenticated.clear();
  }

  /** Starts and evicts handshakes as the quota decides. */
  #proceed(): void {
    if (this.#timer !== null) return;
    const { begin, evict, againIn } = this.#quota.next(this.#options.now());
    // Until this timer fires, further calls return early.
    if (againIn !== null) {
      this.#timer = setTimeout(() => {
        this.#timer = null;
        this.#proceed();
      }, againIn);
    }
    for (const name of evict) {
      const slow = this.#unauthenticated.get(name);
      this.#options.onRefused(
        "handshake-slow",
        slow?.remoteAddress ?? GONE,
        "its handshake delayed other connections",
      );
      slow?.resetAndDestroy();
    }
    for (const name of begin) {
      const raw = this.#unauthenticated.get(name);
      if (raw !== undefined) this.#tls.emit("connection", raw);
    }
  }
}

const nameOf = (socket: Socket): string => `${socket.remoteAddress} ${socket.remotePort}`;

/** Call it before destroying the socket, which knows a certificate's fault even if the error is "hang up". */
function faultOf(error: Error, socket: TLSSocket, own: TlsOptions["cert"]): [Refusal, string] {
  const { code, reason } = error as NodeJS.ErrnoException & { reason?: string };
  if (code === "ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE") return ["no-certificate", "it has none"];
  const fault: unknown = socket.authorizationError;
  if (fault !== null && fault !== undefined) {
    const isDate = /^CERT_(NOT_YET_VALID|HAS_EXPIRED)$/.test(String(fault));
    return [isDate && clockIsWrong(own) ? "certificate-date" : "foreign-certificate", String(fault)];
  }
  if (code === "ERR_TLS_HANDSHAKE_TIMEOUT") return ["handshake-slow", "it took too long"];
  if (code === "ECONNRESET") return ["handshake-abandoned", "it closed the connection"]; // a dial given up, a port scan
  return ["handshake-failed", reason ?? error.message];
}

/** Whether the clock is outside the validity of our own certificate. A date error is then not the peer's. */
function clockIsWrong(own: TlsOptions["cert"]): boolean {
  const { validFrom, validTo } = new X509Certificate(String(own));
  const now = Date.now();
  return now < Date.parse(validFrom) || now > Date.parse(validTo);
}
