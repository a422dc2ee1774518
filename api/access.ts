/** Decides for every request whether its client may make it, and writes the key's name into it. */
import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import { LeaseholdError } from "../errors.ts";
import type { KeyList, ListedKey } from "./keymessages.ts";
import { CLUSTER, LEASES } from "./methods.ts";
import { missingRight, rightsIn } from "./rights.ts";

/** As in node certificates, see consensus/transport/certificates.ts. */
const NODE_ORGANIZATION = "leasehold-node";
const CLAIM_LENGTH_MAX = 100;

interface Key {
  readonly name: string;
  readonly ofNode: boolean;
  readonly serial: string;
  readonly rights: readonly string[];
}

interface Client {
  /** Null on the Unix socket, which only root can open. */
  readonly key: Key | null;
  readonly sockets: Set<Socket>;
  /** Why the key no longer counts, or null. */
  revoked: string | null;
}

export class Access {
  readonly #clients = new Map<string, Client>();
  #listed = new Map<string, ListedKey>();
  #retired: readonly string[] = [];

  connect(name: string, socket: Socket): void {
    const key = socket instanceof TLSSocket ? keyOf(socket) : null;
    const client = this.#clients.get(name) ?? { key, sockets: new Set(), revoked: this.#whyRevoked(key) };
    this.#clients.set(name, client);
    client.sockets.add(socket);
    socket.once("close", () => {
      client.sockets.delete(socket);
      if (client.sockets.size === 0) this.#clients.delete(name);
    });
  }

  /** Closes the connections of newly revoked keys, which ends their watches and waiting calls. */
  learn({ keys, retired }: KeyList): void {
    this.#listed = new Map(keys.map((key) => [key.name, key]));
    this.#retired = retired;
    for (const client of this.#clients.values()) {
      const before = client.revoked;
      client.revoked = this.#whyRevoked(client.key);
      if (before === null && client.revoked !== null) for (const socket of client.sockets) socket.destroy();
    }
  }

  /** Returns the request as the daemon shall see it. Throws `forbidden`. */
  admit<Request>(name: string, { path }: { readonly path: string }, request: Request): Request {
    const client = this.#clients.get(name);
    if (client === undefined) throw new LeaseholdError("unavailable", "the connection has ended");
    const { key, revoked } = client;
    if (key === null) return request;
    if (revoked !== null) throw new LeaseholdError("forbidden", revoked);
    const { name: lease = "", by } = request as { readonly name?: string; readonly by?: string };
    const missing = missingRight(key.rights, path, lease);
    if (missing !== null) {
      throw new LeaseholdError(
        "forbidden",
        `the key ${key.name} lacks the right ${missing}, which ${path.split("/").at(-1)} needs. ` +
          `It may: ${key.rights.join(", ")}. On a node, \`leasehold keys add NAME --may RIGHT\` makes another`,
      );
    }
    if (path === CLUSTER.getDocument.path)
      return { ...request, hideValues: missingRight(key.rights, CLUSTER.apply.path, "") !== null };
    if (by === undefined && path !== LEASES.acquire.path) return request;
    // The proven name comes first. What the client says of itself cannot close the brackets.
    const claim = by
      ? ` (${by
          .replace(/[()\p{Cc}]/gu, "")
          .slice(0, CLAIM_LENGTH_MAX)
          .toWellFormed()})`
      : "";
    return { ...request, by: `${key.ofNode ? "node" : "key"} ${key.name}${claim}` };
  }

  #whyRevoked(key: Key | null): string | null {
    if (key === null) return null;
    if (key.ofNode) return this.#retired.includes(key.name) ? `the node ${key.name} was removed` : null;
    const listed = this.#listed.get(key.name);
    if (listed === undefined || !listed.onlyThese || listed.serials.includes(key.serial)) return null;
    return `this key of ${key.name} is revoked; ask the cluster's operator for a new one`;
  }
}

/** A socket that has closed meanwhile shows no certificate, and gets no rights. */
function keyOf(socket: TLSSocket): Key {
  const { subject, serialNumber = "", subjectaltname } = socket.getPeerCertificate() ?? {};
  return {
    name: String(subject?.CN),
    ofNode: subject?.O === NODE_ORGANIZATION,
    serial: serialNumber,
    rights: subject === undefined ? [] : rightsIn(subjectaltname),
  };
}
