/** Refuses a restart, also an operator's, that might reset a machine, cause a shot, or harm a group (H3). Pure. */
import type { Millis, NodeId } from "../../consensus/core/types.ts";
import { holdsBack } from "../../consensus/ledger/activemembers.ts";
import { CAUSES_FROM } from "../../consensus/ledger/causes.ts";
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
import { describeBlocked, hasMajorityWithout, MARGIN, type PlannedMove, type RestartFacts } from "./plan.ts";

/** Why the restart is refused, or null. `facts.gap` is the gap that remains after the `moves`. */
export function hazardOf(facts: RestartFacts, moves: readonly PlannedMove[]): string | null {
  const heldBack = heldBackBy(facts);
  if (heldBack !== undefined) return describeHeldBack(facts.self, heldBack);
  const when = `before the next process has a session, because ${causeOf(facts)}`;
  const starved = starvedWatchdogs(facts);
  if (starved.length > 0) return `the watchdog might reset ${list(starved)} ${when}`;
  if (mayBeShot(facts, moves)) return `another node might switch ${facts.self} off ${when}`;
  const orphans = isCutOff(facts) ? needingProof(facts, moves).map(({ group }) => group) : [];
  if (orphans.length === 0) return null;
  const instead = facts.commits ? `, or run \`leasehold standby ${facts.self}\` first` : "";
  return `${list(orphans)} would be orphaned, because ${causeOf(facts)}${instead}`;
}

/** Below level 4 the report of an active member ends with the session, and the next process must probe again (X3). */
export function heldBackBy({ ledger, self }: Pick<RestartFacts, "ledger" | "self">): string | undefined {
  if (ledger.level >= CAUSES_FROM || currentSession(ledger, self) === null) return undefined;
  return ledger.document?.groups.find(
    (spec) => !ledger.stopped.has(spec.name) && holdsBack(ledger, spec, self),
  )?.name;
}

export const describeHeldBack = (self: string, group: string): string =>
  `a member of ${group} is active on ${self} without Leasehold, and another node might start it during the ` +
  `restart. Stop that member here, and allow 10 s for the next probe. Or run \`leasehold stop ${group}\`, ` +
  "also before `systemctl restart`, and start the group only after you have stopped that member";

function causeOf(facts: RestartFacts): string {
  if (facts.isKeyRevoked)
    return `${facts.self} runs with a revoked key; renew that, and run \`systemctl restart leaseholdd\``;
  if (isWalledIn(facts)) return `${describeBlocked(facts.blocked)}; check the firewall and the clocks`;
  if (facts.commits)
    return "the cluster commits too slowly; check the disks of all nodes, and the paths between them";
  return `${facts.self} gets nothing committed; check the firewalls for TCP to the peer port, and all nodes' disks`;
}

/** The next process learns of its session from the leader's stream. Any node may lead once this one is gone. */
const isWalledIn = ({ blocked, leader }: RestartFacts): boolean =>
  blocked.some(({ from, to }) => leader === null || [from, to].includes(leader));

/** The next process could neither adopt nor release. */
const isCutOff = (facts: RestartFacts): boolean => !facts.commits || isWalledIn(facts);

/** Only a valid session feeds a watchdog (F5). The other nodes lose theirs too if they are no majority. */
export function starvedWatchdogs(facts: RestartFacts): NodeId[] {
  const { ledger, self, serves, gap } = facts;
  const absence = isCutOff(facts) ? Number.POSITIVE_INFINITY : MARGIN * gap;
  const isAtStake = (node: NodeId): boolean =>
    node === self || (currentSession(ledger, node) !== null && !hasMajorityWithout(facts));
  return [...ledger.watchdogs].flatMap(([node, { armed }]) =>
    serves && armed !== null && absence > armed.timeout && isAtStake(node) ? [node] : [],
  );
}

/** Whether a peer's patience may end first. It has only its own timers for a restart that is not in the log (H5). */
export const outlastsGrace = (absence: Millis, suspectAfter: Millis, isAnnounced: boolean): boolean =>
  absence > suspectAfter + (isAnnounced ? RETURN_GRACE_MS : 0);

/**
 * The peer of a pair fires when the heartbeats stay away. A successor fires when it needs the proof for a group. The
 * next process's heartbeats end either danger, also without streams.
 */
export function mayBeShot(facts: RestartFacts, moves: readonly PlannedMove[]): boolean {
  const { ledger, self, suspectAfter, gap, commits } = facts;
  if (nodeSpecOf(ledger, self)?.power === undefined || ledger.maintained.has(null)) return false;
  if (!outlastsGrace(MARGIN * gap, suspectAfter, commits)) return false;
  if (facts.hearsPeer) return true;
  return (
    firesByClaim(ledger, self) && needingProof(facts, moves).some(({ proofs }) => proofs.includes("fenced"))
  );
}

/** The groups that the others would take over if this node stayed away, and for which its silence is no proof. */
function needingProof(facts: RestartFacts, moves: readonly PlannedMove[]) {
  const { ledger, self } = facts;
  if (!facts.serves || !hasMajorityWithout(facts)) return [];
  return [...ledger.leases.values()].flatMap((lease) => {
    const { group, state, holder } = lease;
    if (state === "vacant" || holder?.node !== self || maintainedBy(ledger, group) !== null) return [];
    const proofs = acceptedFor(lease, groupSpecOf(ledger, group));
    return proofs.includes("guard") || moves.some((move) => move.group === group) ? [] : { group, proofs };
  });
}
