/** Nodes whose heartbeats arrive while no peer stream comes about. They get no log and give no vote (K4). */
import type { NodeId } from "../../consensus/core/types.ts";
import { KEY_REVOKED } from "../../consensus/transport/dial.ts";
import type { NodeParts } from "../parts.ts";
import { isHeard } from "./paths.ts";

/** Why the dials of a node fail. Null if they do not, or if no network carries its heartbeats either. */
export function streamFailureOf(parts: NodeParts, node: NodeId): string | null {
  const failure = parts.streams.failureOf?.(node) ?? null;
  // The backup that has brought an old key back may have old heartbeat keys too.
  if (failure === KEY_REVOKED) return failure;
  if (failure === null || !isHeard(parts, node)) return null;
  const paths = parts.heartbeats.pathsTo?.(node) ?? [];
  return paths.some(({ mode, state }) => mode !== "serial" && state !== "lost") ? failure : null;
}

const LOOK_MS = 2000;

/** Keeps the replica informed of these nodes. Returns the function that ends that. */
export function watchStreams(parts: NodeParts): () => void {
  const timer = setInterval(() => {
    const names = parts.replica.ledger.document?.nodes.map(({ name }) => name) ?? [];
    const heard = names.filter((name) => isHeard(parts, name));
    parts.replica.streams = new Map(heard.map((name) => [name, streamFailureOf(parts, name) === null]));
  }, LOOK_MS).unref();
  return () => clearInterval(timer);
}

const RENEW = "`leasehold keys renew` (without the authority: --out DIR of `leasehold init`)";

/** Null unless this node's own log has revoked the key that it runs with. */
export const ownRevocation = ({ isKeyRevoked }: NodeParts): string | null =>
  isKeyRevoked?.()
    ? `this node runs with a revoked key, so the others refuse it. Run ${RENEW}, and restart its daemon`
    : null;

/** One sentence for each such node. */
export function streamFindings(parts: NodeParts): string[] {
  if (ownRevocation(parts) !== null) return [];
  return (parts.replica.ledger.document?.nodes ?? []).flatMap(({ name }) => {
    const failure = streamFailureOf(parts, name);
    if (failure === null) return [];
    return failure === KEY_REVOKED
      ? `${name} runs with a revoked key, and does not count. On ${name}, run ${RENEW}, and restart its daemon`
      : `${name} is heard, but no peer stream to it comes about (${failure}): check the firewall for its ` +
          `TCP port, and run \`leasehold doctor\` on ${name}`;
  });
}
