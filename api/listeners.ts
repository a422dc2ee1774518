/**
 * The API's sockets. File permissions protect the Unix socket, and TCP needs a certificate of the cluster's
 * authority. TLS ends here, so no unauthenticated byte reaches HTTP/2.
 */
import { chmodSync, rmSync } from "node:fs";
import { createServer as createNetServer, type Server as NetServer, type Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import { oncePortIsFree } from "../admission/takenport.ts";
import { BACKLOG, createTlsListener, type Refusal } from "../admission/tlslistener.ts";
import { LeaseholdError } from "../errors.ts";
import { requirePreface } from "./http2preface.ts";

export interface ListenersOptions {
  readonly socket: string;
  readonly addresses: readonly string[];
  readonly port: number;
  /** PEM. */
  readonly tls: { readonly ca: string; readonly certificate: string; readonly key: string };
  /** `client` is the same for all connections of one certificate or one local process. */
  readonly onConnection: (socket: Socket, client: string) => void;
  readonly processBehind: (descriptor: number) => number | null | Promise<number | null>;
  readonly note: (text: string) => void;
  /** Called for every refused connection. Clients control the rate, so any logging must be rate-limited. */
  readonly onRefused: (reason: Refusal, from: string, why: string) => void;
}

/** Limits on Unix-socket connections after and before the HTTP/2 preface. The shares act well before (K6). */
const LOCAL = { openMax: 4096, silentMax: 64 } as const;
/**
 * Limits per TCP address, until the certificate is verified. A handshake blocks the loop for milliseconds, so few
 * begin in one turn.
 */
const LIMITS = {
  openMax: 256,
  openPerSource: 128,
  pendingMax: 8,
  perSecond: 50,
  burst: 2,
  waitingMax: 128,
  waitingPerSource: 32,
} as const;
const REBIND_MS = 1_000;

export class Listeners {
  readonly #options: ListenersOptions;
  readonly #servers = new Set<NetServer>();
  readonly #sockets = new Set<Socket>();
  readonly #retries = new Set<NodeJS.Timeout>();
  readonly #added = new Set<string>();
  #closed = false;
  #localConnections = 0;

  constructor(options: ListenersOptions) {
    this.#options = options;
  }

  /** Throws `unavailable` when a port is taken. Keeps retrying an address that no interface has yet. */
  async open(): Promise<void> {
    const { socket, addresses, port } = this.#options;
    rmSync(socket, { force: true });
    const greet = requirePreface({
      ...LOCAL,
      onGreeted: async (connection) => {
        const name = await this.#localName(connection);
        if (!connection.destroyed) this.#options.onConnection(connection, name);
      },
      onRefused: (reason, why) => this.#options.onRefused(reason, "this machine", why),
    });
    const local = createNetServer((connection) => {
      this.#sockets.add(connection);
      connection.once("close", () => this.#sockets.delete(connection));
      greet(connection);
    });
    const failure = await this.#listen(local, { path: socket });
    if (failure !== null) throw taken(socket, failure);
    chmodSync(socket, 0o600);
    for (const address of addresses) {
      const error = await oncePortIsFree(() => this.#openTcp(address, port));
      if (error === null) continue;
      if (error.code !== "EADDRNOTAVAIL") throw taken(`${address}:${port}`, error);
      this.#options.note(
        `the API cannot listen on ${address}:${port} yet: no interface has that address; trying again`,
      );
      this.#retry(address, port);
    }
  }

  add(addresses: readonly string[]): void {
    const { addresses: first, port } = this.#options;
    for (const address of addresses) {
      if (this.#closed || first.includes(address) || this.#added.has(address)) continue;
      this.#added.add(address);
      void this.#openTcp(address, port).then((failure) => failure === null || this.#retry(address, port));
    }
  }

  /** Stops accepting connections. Open ones continue. */
  stop(): void {
    this.#closed = true;
    for (const timer of this.#retries) clearTimeout(timer);
    // Closing also unlinks the Unix socket. The next daemon creates its own.
    for (const server of this.#servers) server.close();
  }

  destroy(): void {
    this.stop();
    for (const socket of this.#sockets) socket.destroy();
  }

  #openTcp(address: string, port: number): Promise<NodeJS.ErrnoException | null> {
    const { ca, certificate, key } = this.#options.tls;
    const server = createTlsListener({
      tls: { ca, cert: certificate, key },
      limits: LIMITS,
      isKnown: () => false,
      calleeLimits: true,
      now: () => performance.now(),
      onAdmitted: (socket) => this.#admit(socket),
      onRefused: this.#options.onRefused,
    });
    return this.#listen(server, { host: address, port, backlog: BACKLOG });
  }

  #listen(
    server: NetServer,
    where:
      | { readonly path: string }
      | { readonly host: string; readonly port: number; readonly backlog: number },
  ): Promise<NodeJS.ErrnoException | null> {
    return new Promise((resolve) => {
      server.once("error", resolve);
      server.listen({ ...where, exclusive: true }, () => {
        server.removeListener("error", resolve);
        server.on("error", (error) => this.#options.note(`the API's listener failed: ${error.message}`));
        if (this.#closed) server.close();
        else this.#servers.add(server);
        resolve(null);
      });
    });
  }

  #retry(address: string, port: number): void {
    if (this.#closed) return;
    const timer = setTimeout(() => {
      this.#retries.delete(timer);
      void this.#openTcp(address, port).then((failure) => {
        if (failure !== null) this.#retry(address, port);
        else this.#options.note(`the API listens on ${address}:${port} now`);
      });
    }, REBIND_MS);
    this.#retries.add(timer);
  }

  /** A connection from an unknown process counts as a separate client. */
  async #localName(connection: Socket): Promise<string> {
    const descriptor = (connection as unknown as { readonly _handle?: { readonly fd?: number } })._handle?.fd;
    const pid = descriptor === undefined ? null : await this.#options.processBehind(descriptor);
    this.#localConnections += 1;
    return pid === null
      ? `connection ${this.#localConnections} of this machine`
      : `process ${pid} of this machine`;
  }

  #admit(socket: TLSSocket): void {
    socket.on("error", () => socket.destroy());
    this.#sockets.add(socket);
    socket.once("close", () => this.#sockets.delete(socket));
    this.#options.onConnection(socket, clientName(socket));
  }
}

/** The fingerprint identifies the client. The name is for the log's reader. */
function clientName(socket: TLSSocket): string {
  const { subject, fingerprint256 } = socket.getPeerCertificate();
  const name = (subject as { readonly CN?: unknown } | undefined)?.CN;
  const fingerprint = String(fingerprint256).slice(0, 23);
  return `client ${typeof name === "string" ? name : "without a name"}, certificate ${fingerprint}`;
}

function taken(where: string, error: Error): LeaseholdError {
  const text = `the API cannot listen on ${where}: ${error.message}; is another daemon running with the same file?`;
  return new LeaseholdError("unavailable", text, { cause: error });
}
