/** The next process needs new peer streams, and a firewall may admit only those that are established (H3). */
import { createSecureContext } from "node:tls";
import type { StatusReply } from "../../api/messages.ts";
import type { NodeFile } from "../../configuration/node.ts";
import { withZone } from "../../configuration/zones.ts";
import type { Millis, NodeId } from "../../consensus/core/types.ts";
import { nodeId } from "../../consensus/core/types.ts";
import type { PeerCalls } from "../../consensus/transport/calls.ts";
import { knock } from "../../consensus/transport/dial.ts";
import type { OpenPeerStreams } from "../../consensus/transport/streams.ts";
import { LeaseholdError } from "../../errors.ts";
import type { Identity } from "../../identity/identity.ts";

export interface BlockedConnection {
  readonly from: NodeId;
  readonly to: NodeId;
}

export interface Connections {
  /** New peer streams that would not come about. */
  readonly blocked: readonly BlockedConnection[];
  /** The peers that answer over the present streams. Another would not learn of a Grant, though it is heard. */
  readonly answering: readonly NodeId[];
}

/** Asks a node whether it can open a connection to the caller. */
const KNOCK_TOPIC = "knock";
/** The kernel repeats a lost SYN after a second. */
const KNOCK_MS: Millis = 2_000;

/** An older release refuses the question, so only the way to it is known. */
const answerOf = (error: unknown): true | null =>
  error instanceof LeaseholdError && error.code === "refused" ? true : null;

/** Answers the other nodes' questions. The returned function tries both directions with each node that answers. */
export function watchConnections(
  self: NodeId,
  streams: Pick<OpenPeerStreams, "knock" | "status">,
  calls: Pick<PeerCalls, "ask" | "serve">,
): () => Promise<Connections> {
  calls.serve(KNOCK_TOPIC, (from) => streams.knock(from, KNOCK_MS));
  const tryBoth = async (peer: NodeId): Promise<BlockedConnection[] | null> => {
    const [out, back] = await Promise.all([
      streams.knock(peer, KNOCK_MS),
      calls.ask(peer, KNOCK_TOPIC, null, 2.25 * KNOCK_MS).catch(answerOf),
    ]);
    // A node that has just died gives no answer.
    if (back === null) return null;
    return [...(out ? [] : [{ from: self, to: peer }]), ...(back ? [] : [{ from: peer, to: self }])];
  };
  return async () => {
    const connected = [...streams.status()].filter(([, { path, silent }]) => path !== null && !silent);
    const peers = connected.map(([peer]) => peer);
    const answers = await Promise.all(peers.map(tryBoth));
    return {
      blocked: answers.flatMap((answer) => answer ?? []),
      answering: peers.filter((_, i) => answers[i] !== null),
    };
  };
}

/** For a next process whose previous one tries nothing: the nodes that are heard, and that it cannot connect to. */
export async function unreachedPeers(
  { cluster, cards, node }: NodeFile,
  { tls }: Identity,
  { members }: StatusReply,
): Promise<string[]> {
  const secureContext = createSecureContext(tls);
  const own = cluster.document.nodes.find(({ name }) => name === node)?.addresses ?? [];
  const unreached = members.map(async ({ name, alive, paths = [] }) => {
    const knocks = paths.flatMap(({ address, state }, path) => {
      if (address === "" || state !== "up") return [];
      const target = { peer: nodeId(name), address: withZone(address, own[path], cards) };
      return knock({ ...target, port: cluster.ports.peer, secureContext }, KNOCK_MS);
    });
    const answers = await Promise.all(knocks);
    return alive && answers.length > 0 && !answers.includes(true) ? [name] : [];
  });
  return (await Promise.all(unreached)).flat();
}
