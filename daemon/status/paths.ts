/** What `status` and `doctor` say about the heartbeats. */
import type { NodeId } from "../../consensus/core/types.ts";
import { currentSession, nodeSpecOf } from "../../consensus/ledger/query.ts";
import { heardOf } from "../../consensus/sessions/liveness.ts";
import { describePath } from "../../consensus/transport/pathwatch.ts";
import { phaseOf } from "../../identity/rotation.ts";
import type { NodeParts } from "../parts.ts";

/** A node hears itself. */
export function isHeard({ self, replica, now }: NodeParts, node: NodeId): boolean {
  const heard = heardOf(replica.liveness, node);
  return node === self || (heard !== null && now() - heard.receivedAt < replica.timing.suspectAfter);
}

/** Learners send each other no heartbeats, so one knows of another only by its session. */
export function isRunning(parts: NodeParts, node: NodeId): boolean {
  const { ledger } = parts.replica;
  const areLearners = [parts.self, node].every((name) => nodeSpecOf(ledger, name)?.voter === false);
  return isHeard(parts, node) || (areLearners && currentSession(ledger, node) !== null);
}

/** One sentence for each faulty path to a node that is heard, an unfinished rotation, and old files. */
export function heartbeatFindings(parts: NodeParts): string[] {
  const { replica, heartbeats, keys } = parts;
  const heard = (replica.ledger.document?.nodes ?? []).filter(({ name }) => isHeard(parts, name));
  const found = heard.flatMap(({ name }) =>
    (heartbeats.pathsTo?.(name) ?? []).flatMap(({ address, state, mode }, path) => {
      const what = `${describePath(path, address || undefined)} to ${name}`;
      if (state === "lost") return [`${what} is lost: check its cables, switch and firewall`];
      if (state === "late") return [`${what} is late: the network or ${name} is overloaded, or failing`];
      if (mode !== "fallback") return [];
      return [
        `${what} uses unicast, because multicast does not arrive: check the switch's IGMP or MLD snooping`,
      ];
    }),
  );
  if (keys !== undefined && phaseOf(keys.state) !== "settled")
    found.push("a rotation of the heartbeat key is not finished; if none runs now: leasehold keys rotate");
  // Without a session, the ledger may be older than the files.
  if (replica.validUntil > parts.now()) found.push(...(parts.staleFiles?.() ?? []));
  return found;
}
