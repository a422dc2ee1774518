/** The restarts that are refused, also an operator's, because a machine might be reset or switched off (H3). Pure. */
import type { Millis, NodeId } from "../../consensus/core/types.ts";
import {
  acceptedFor,
  currentSession,
  groupSpecOf,
  maintainedBy,
  nodeSpecOf,
} from "../../consensus/ledger/query.ts";
import { firesByClaim } from "../../consensus/ledger/unproven.ts";
import { RETURN_GRACE_MS } from "../../fencing/policy.ts";
import { list } from "../operations/names.ts";
import { hasMajorityWithout, MARGIN, type PlannedMove, type RestartFacts } from "./plan.ts";

/** Why the restart is refused, or null. `facts.gap` is the gap that remains after the `moves`. */
export function hazardOf(facts: RestartFacts, moves: readonly PlannedMove[]): string | null {
  const when = `before the next process has a session, because ${causeOf(facts)}`;
  const starved = starvedWatchdogs(facts);
  if (starved.length > 0) return `the watchdog might reset ${list(starved)} ${when}`;
  return mayBeShot(facts, moves) ? `another node might switch ${facts.self} off ${when}` : null;
}

const causeOf = ({ blocked, commits }: RestartFacts): string =>
  blocked.length > 0
    ? "new connections to the peer port are blocked; check the firewall and the clocks"
    : `the cluster commits ${commits ? "too slowly" : "nothing"}; check the disks of all nodes`;

/** How long this node may be without a session. */
const absenceOf = ({ commits, blocked, gap }: RestartFacts): Millis =>
  commits && blocked.length === 0 ? MARGIN * gap : Number.POSITIVE_INFINITY;

/** Only a valid session feeds a watchdog (F5). The other nodes lose theirs too if they are no majority. */
export function starvedWatchdogs(facts: RestartFacts): NodeId[] {
  const { ledger, self, serves } = facts;
  const isAtStake = (node: NodeId): boolean =>
    node === self || (currentSession(ledger, node) !== null && !hasMajorityWithout(facts));
  return [...ledger.watchdogs].flatMap(([node, { armed }]) =>
    serves && armed !== null && absenceOf(facts) > armed.timeout && isAtStake(node) ? [node] : [],
  );
}

/** Whether a peer's patience may end first. It has only its own timers for a restart that is not in the log (H5). */
export const outlastsGrace = (absence: Millis, suspectAfter: Millis, isAnnounced: boolean): boolean =>
  absence > suspectAfter + (isAnnounced ? RETURN_GRACE_MS : 0);

/** The peer of a pair fires when the heartbeats stay away. A successor fires when it needs the proof for a group. */
export function mayBeShot(facts: RestartFacts, moves: readonly PlannedMove[]): boolean {
  const { ledger, self, suspectAfter, gap, commits } = facts;
  if (nodeSpecOf(ledger, self)?.power === undefined || ledger.maintained.has(null)) return false;
  if (facts.hearsPeer) return outlastsGrace(MARGIN * gap, suspectAfter, commits);
  if (!firesByClaim(ledger) || !facts.serves || !hasMajorityWithout(facts)) return false;
  const needsShot = [...ledger.leases.values()].some((lease) => {
    const { group, state, holder } = lease;
    if (state === "vacant" || holder?.node !== self || maintainedBy(ledger, group) !== null) return false;
    if (moves.some((move) => move.group === group)) return false;
    const proofs = acceptedFor(lease, groupSpecOf(ledger, group));
    return proofs.includes("fenced") && !proofs.includes("guard");
  });
  return needsShot && outlastsGrace(absenceOf(facts), suspectAfter, true);
}
