/** Follows changes of the nodes' own addresses, and answers the questions of `leasehold node address`. */
import { once } from "node:events";
import { connect, isIP } from "node:net";
import type { NodeId } from "../../consensus/core/types.ts";
import type { ClusterDocument } from "../../consensus/ledger/types.ts";
import type { PeerCalls } from "../../consensus/transport/calls.ts";
import { messageOf } from "../../errors.ts";

/** The node listens at its new addresses, or says why it cannot. */
export const LISTEN = "address-listen";
/** The node connects on each path: to an address, or with `[address, source]` from a new one. Null skips a path. */
export const REACH = "address-reach";
/** The sender's addresses, and its revision. */
const TELL = "address-tell";
const CONNECT_MS = 2_000;

export interface NodeAddressDeps {
  readonly self: NodeId;
  readonly calls: PeerCalls;
  readonly document: () => ClusterDocument;
  readonly revision: () => number;
  readonly peerPort: number;
  /** Opens all ports at an address. Rejects if this machine lacks it. */
  readonly listenAt: (path: number, ip: string) => Promise<void>;
  readonly hostOf: (ip: string, path: number) => string;
  /** A peer has told addresses that this node's document does not have yet. */
  readonly onTold: () => void;
}

const isAddress = (value: unknown): value is string => typeof value === "string" && isIP(value) !== 0;
const listOf = (value: unknown): unknown[] => (Array.isArray(value) ? value : []);

export class NodeAddresses {
  readonly #deps: NodeAddressDeps;
  readonly #told = new Map<NodeId, { readonly revision: number; readonly addresses: readonly string[] }>();

  constructor(deps: NodeAddressDeps) {
    this.#deps = deps;
    deps.calls.serve(LISTEN, (_, body) =>
      Promise.all(listOf(body).map((ip, path) => this.#listen(ip, path))),
    );
    deps.calls.serve(REACH, (_, body) => Promise.all(listOf(body).map((ip, path) => this.#reach(ip, path))));
    deps.calls.serve(TELL, (from, body) => {
      const [revision, ...addresses] = listOf(body);
      if (typeof revision !== "number" || addresses.length === 0 || !addresses.every(isAddress)) return;
      this.#told.set(from, { revision, addresses });
      deps.onTold();
    });
  }

  /** Undefined if it is not a node of the document. */
  of(node: NodeId): readonly string[] | undefined {
    const told = this.#told.get(node);
    if (told !== undefined && told.revision > this.#deps.revision()) return told.addresses;
    return this.#deps.document().nodes.find(({ name }) => name === node)?.addresses;
  }

  /** A peer that was away during a change must reach this node in order to get the log that has the change. */
  tell(node: NodeId): void {
    const { calls, self, revision } = this.#deps;
    if (calls.isAllowed) calls.tell(node, TELL, [revision(), ...(this.of(self) ?? [])]);
  }

  async #listen(ip: unknown, path: number): Promise<void> {
    const { self, listenAt } = this.#deps;
    if (!isAddress(ip)) return;
    await listenAt(path, ip).catch((error: unknown) => {
      throw new Error(
        `${self} cannot listen at ${ip} (${messageOf(error)}); first add it there, beside the old address`,
      );
    });
  }

  async #reach(target: unknown, path: number): Promise<void> {
    const { self, hostOf, peerPort } = this.#deps;
    const [ip, source]: unknown[] = [target].flat();
    if (!isAddress(ip)) return;
    const socket = connect({
      port: peerPort,
      host: hostOf(ip, path),
      ...(isAddress(source) && { localAddress: hostOf(source, path) }),
    });
    try {
      await once(socket, "connect", { signal: AbortSignal.timeout(CONNECT_MS) });
    } catch {
      const what = `${self} cannot reach port ${peerPort} of ${ip}`;
      throw new Error(
        isAddress(source)
          ? `${what} from ${source}; admit ${source} in the firewalls of the other nodes`
          : `${what}; check the routes and the firewalls`,
      );
    } finally {
      socket.destroy();
    }
  }
}
