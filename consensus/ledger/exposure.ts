/** A node that is lost while a shot at another may act speaks against the passed tests of both (F10). */
import type { LogIndex, NodeId } from "../core/types.ts";
import { withoutPasses } from "./outlets.ts";
import { currentSession } from "./query.ts";
import type { ShotRecord } from "./shots.ts";
import type { Incarnation, Lease, Ledger, SessionId } from "./types.ts";

/** A daemon that ran when a shot at another node was recorded, and has not yet shown that it was spared. */
export interface Exposed {
  readonly node: NodeId;
  readonly incarnation: Incarnation;
}

export const withExposed = ({ exposed: _, ...shot }: ShotRecord, exposed: readonly Exposed[]): ShotRecord =>
  exposed.length === 0 ? shot : { ...shot, exposed };

export const exposureOf = ({ exposed }: ShotRecord, node: NodeId): Exposed | undefined =>
  exposed?.find((each) => each.node === node);

/** The shot at `target` has not hit the node. Without one, it has hit no other node at all. */
export function spare({ shots }: Ledger, target: NodeId, node?: NodeId): void {
  const shot = shots.get(target);
  if (shot?.exposed === undefined) return;
  const others = shot.exposed.filter((each) => node !== undefined && each.node !== node);
  shots.set(target, withExposed(shot, others));
}

/** Whether the daemon that has the node's session ran before `index` too. */
function hasRunSince(ledger: Ledger, node: NodeId, index: LogIndex): boolean {
  const session = currentSession(ledger, node);
  if (session === null) return false;
  return session.openedAt < index || ledger.ended.get(node)?.incarnation === session.id.incarnation;
}

const isUpSince = (ledger: Ledger, node: NodeId, index: LogIndex): boolean =>
  hasRunSince(ledger, node, index) && currentSession(ledger, node)?.suspect === null;

/** Whether a shot at the node itself explains its loss. One from before its daemon's start has landed already. */
function isShotToo(ledger: Ledger, node: NodeId): boolean {
  const own = ledger.shots.get(node);
  return own !== undefined && (currentSession(ledger, node) === null || hasRunSince(ledger, node, own.index));
}

function endPassesOf(ledger: Ledger, nodes: readonly NodeId[]): void {
  ledger.outlets = withoutPasses(ledger.outlets, ({ node }) => nodes.includes(node));
}

/** The node's daemon that a shot at `target` may yet hit. A device may be later than its `bound`. */
function daemonAtRisk(ledger: Ledger, target: NodeId, shot: ShotRecord, node: NodeId): Exposed | undefined {
  const waits = ({ state, holder }: Lease): boolean => state === "orphaned" && holder?.node === target;
  const isProlonged = shot.bystanders?.includes(node) && [...ledger.leases.values()].some(waits);
  return exposureOf(shot, node) ?? (isProlonged ? currentSession(ledger, node)?.id : undefined);
}

function noteHit(ledger: Ledger, target: NodeId, node: NodeId): void {
  if (!isShotToo(ledger, node)) endPassesOf(ledger, [target, node]);
  spare(ledger, target, node);
}

/** Call it before the node's session ends, or before a node without one leaves the document. */
export function noteLoss(ledger: Ledger, node: NodeId): void {
  for (const [target, shot] of ledger.shots)
    if (daemonAtRisk(ledger, target, shot, node) !== undefined) noteHit(ledger, target, node);
}

/** Call it before the session opens. Without a majority, nothing else tells that the daemon before it was lost. */
export function noteOpening(ledger: Ledger, { node, incarnation }: SessionId, bootId: string): void {
  for (const [target, shot] of ledger.shots) {
    const before = daemonAtRisk(ledger, target, shot, node);
    if (before === undefined || before.incarnation === incarnation) continue;
    const isPlanned =
      ledger.restarts.get(node)?.session.incarnation === before.incarnation &&
      currentSession(ledger, node)?.bootId === bootId;
    const exposed = shot.exposed?.map((each) => (each === before ? { node, incarnation } : each));
    if (isPlanned) ledger.shots.set(target, withExposed(shot, exposed ?? []));
    else noteHit(ledger, target, node);
  }
}

/** Call it before the target ends its record. If it has run on, any bystander that has not may have been hit. */
export function noteOutlived(
  ledger: Ledger,
  target: NodeId,
  shot: ShotRecord,
  heard: readonly Exposed[],
): void {
  const { bystanders = [], exposed = [], index } = shot;
  const isLost = ({ node, incarnation }: Exposed): boolean => {
    const session = currentSession(ledger, node);
    return session?.id.incarnation !== incarnation || session.suspect !== null;
  };
  // One that hears nobody has no session, and runs all the same.
  const hasRunOn = (node: NodeId): boolean => {
    const earlier = exposureOf(shot, node) ?? ledger.ended.get(node);
    return heard.some((each) => each.node === node && each.incarnation === earlier?.incarnation);
  };
  const hit = [
    ...exposed.filter(isLost).map(({ node }) => node),
    ...bystanders.filter((node) => isUpSince(ledger, target, index) && !isUpSince(ledger, node, index)),
  ].filter((node) => !isShotToo(ledger, node) && !hasRunOn(node));
  if (hit.length > 0) endPassesOf(ledger, [target, ...hit]);
}
