/** Which nodes get no further shot for now (F4). Failed shots are in no ledger, so each node tells of its own. */
import type { Millis, NodeId } from "../../consensus/core/types.ts";
import { recentProofs, SHOT_LIMITS, withRecorded } from "../../fencing/policy.ts";
import type { NodeParts } from "../parts.ts";
import { isHeard, namesOf } from "./outlets.ts";

const SPENT = "fence-spent";
/** A report is repeated each second for as long as it holds. */
const LASTS_MS: Millis = 3000;

export function hasSpentShotsAt({ replica, now, wallClock }: NodeParts, node: NodeId): boolean {
  const own = replica.pairShots.filter(
    ({ target, at }) => target === node && now() - at < SHOT_LIMITS.window,
  );
  const proofs = recentProofs(replica.ledger, node, wallClock());
  return withRecorded(own, proofs, now()).length + replica.failedShotsAt(node, now()) >= SHOT_LIMITS.shots;
}

export function reportSpentShots(parts: NodeParts): void {
  const { self, calls } = parts;
  if (calls?.isAllowed !== true) return;
  const peers = namesOf(parts).filter((name) => name !== self);
  const spent = peers.filter((node) => hasSpentShotsAt(parts, node));
  for (const peer of peers) if (spent.length > 0 && isHeard(parts, peer)) calls.tell(peer, SPENT, spent);
}

/** The result says whether another node has spent its shots at a node. */
export function hearSpentShots({ calls, now }: NodeParts): (node: NodeId) => boolean {
  const until = new Map<NodeId, Millis>();
  calls?.serve(SPENT, (_, nodes) => {
    for (const node of nodes as NodeId[]) until.set(node, now() + LASTS_MS);
    return null;
  });
  return (node) => now() < (until.get(node) ?? Number.NEGATIVE_INFINITY);
}
