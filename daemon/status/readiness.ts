/** Collects the failover readiness and the state of a pair, for the status. */

import type { Outlook, Pair } from "../../api/messages.ts";
import { fencePolicyWarnings } from "../../configuration/fencepolicy.ts";
import { isVoter } from "../../consensus/core/config.ts";
import type { NodeId } from "../../consensus/core/types.ts";
import { acceptedFor, currentSession, groupSpecOf, maintainedBy } from "../../consensus/ledger/query.ts";
import { awayAndUntested, lostBesidePair } from "../../consensus/ledger/shots.ts";
import { atOnce, eachGroup, type Steps } from "../../consensus/ledger/steps.ts";
import { leavesDisk, tieWarnings } from "../../consensus/ledger/ties.ts";
import type { Lease, Ledger, SessionId } from "../../consensus/ledger/types.ts";
import { heardOf } from "../../consensus/sessions/liveness.ts";
import { heardByMajority } from "../../consensus/sessions/suspicion.ts";
import {
  failoverReadinessOf,
  type GroupFacts,
  type NodeFacts,
  type PairFacts,
  type ReadinessFacts,
} from "../../fencing/failoverreadiness.ts";
import { pingFindings } from "../../fencing/pingrounds.ts";
import { mustDieOnSilence, proofWarnings } from "../../fencing/proofstatus.ts";
import { lackedTimeout } from "../../fencing/watchdog.ts";
import { nestedMounts } from "../../services/nestedmounts.ts";
import { describeFailure } from "../../services/placement/failures.ts";
import { fitnessOf } from "../../services/placement/place.ts";
import { barredNodeWarnings, leftActiveWarnings } from "../../services/placement/verdicts.ts";
import { ownLoginAdvice } from "../fence/liars.ts";
import { cablingAdvice, outletsNow, untriedWarnings } from "../fence/outlets.ts";
import { hasSpentShotsAt } from "../fence/spentshots.ts";
import { keptOffWarnings, shortBoundWarnings } from "../fence/unanswered.ts";
import { tooOldWarnings } from "../operations/upgrade.ts";
import type { NodeParts } from "../parts.ts";
import { diskOf, diskWarnings } from "./disk.ts";
import { intrusionsAt } from "./droppedtraffic.ts";
import { reportedInterfaceFaults } from "./interfacefaults.ts";
import { heartbeatFindings } from "./paths.ts";
import { ownRevocation, streamFailureOf, streamFindings } from "./peerstreams.ts";

/** `foreign`: what serves on this machine without a lease (R15). */
export const readinessNow = (parts: NodeParts, foreign: readonly string[]): Outlook =>
  atOnce(readinessSteps(parts, parts.replica.ledger, foreign));

/** `ledger` must not change between the steps. */
export function* readinessSteps(
  parts: NodeParts,
  ledger: Ledger,
  foreign: readonly string[],
): Steps<Outlook> {
  const { self, replica, now } = parts;
  const nodes = nodesOf(parts);
  const facts: Omit<ReadinessFacts, "groups"> = {
    self,
    halves: halvesOf(parts),
    led: replica.leader !== null,
    nodes,
    devices: outletsNow(parts),
    peerOutlets: parts.peerOutlets?.() ?? [],
    pair: pairFacts(parts, nodes),
    foreign,
    cutOff: parts.condition?.cutOff() ?? ownRevocation(parts),
    troubles: [
      ...(parts.condition?.troubles() ?? []),
      ...diskWarnings(parts),
      ...reportedInterfaceFaults(parts),
      ...unguardedNodes(parts),
      ...streamFindings(parts),
      ...heartbeatFindings(parts),
      ...intrusionsAt(parts),
      ...fencingTroubles(parts),
      ...untriedWarnings(parts),
      ...keptOffWarnings(parts),
      ...shortBoundWarnings(parts),
      ...cablingAdvice(parts),
      ...ownLoginAdvice(ledger.document),
      ...nestedMounts(ledger.document).map(({ text }) => text),
      ...(ledger.document === null ? [] : fencePolicyWarnings(ledger.document)),
      ...tooOldWarnings(replica.levelState(now())),
    ],
  };
  const groups = yield* groupsOf(parts, ledger, nodes);
  return failoverReadinessOf({ ...facts, groups }, now());
}

/** A witness holds nothing, so it needs no guard. */
function unguardedNodes({ replica: { ledger } }: NodeParts): string[] {
  return (ledger.document?.nodes ?? []).flatMap(({ name, role }) => {
    const ready = currentSession(ledger, name)?.ready;
    if (role === "witness" || ready?.guard !== false) return [];
    return `${name} reports no guard, so it takes no group that relies on one: ${ready.reason}`;
  });
}

/** Awaited proofs, failed shots, watchdogs and hopeless stops. */
export const fencingTroubles = ({ replica, selfFence, wallClock }: NodeParts): string[] => [
  ...(selfFence?.troubles() ?? []),
  ...proofWarnings(replica.ledger, wallClock()),
  ...leftActiveWarnings(replica.ledger),
  ...barredNodeWarnings(replica.ledger),
  ...tieWarnings(replica.ledger),
  ...replica.shotWarnings,
];

/** The voter sets that each need a majority. Before the founding they come from the document. */
function halvesOf({ replica }: NodeParts): ReadinessFacts["halves"] {
  const inForce = replica.configurations.at(-1); // The newest one applies, committed or not (Raft rule 30).
  if (inForce !== undefined)
    return inForce.outgoing === null ? [inForce.voters] : [inForce.voters, inForce.outgoing];
  const nodes = replica.ledger.document?.nodes ?? [];
  return [nodes.filter(({ voter }) => voter).map(({ name }) => name)];
}

function nodesOf(parts: NodeParts): NodeFacts[] {
  const { self, replica, heartbeats, now } = parts;
  const at = now();
  const { suspectAfter } = replica.timing;
  const silence = heartbeats.silence(at);
  const inForce = replica.configurations.at(-1);
  return (replica.ledger.document?.nodes ?? []).map(({ name, voter }): NodeFacts => {
    const heard = heardOf(replica.liveness, name);
    const paths = name === self ? [] : (silence.get(name) ?? []);
    return {
      name,
      voter: voter || (inForce !== undefined && isVoter(inForce, name)),
      heard: name === self || (heard !== null && at - heard.receivedAt < suspectAfter),
      counts: diskOf(parts, name) === "certified",
      noStream: streamFailureOf(parts, name),
      watchdog: mustDieOnSilence(replica.ledger, name),
      awayAndUntested: (voter && replica.arbitration.peer !== null ? lostBesidePair : awayAndUntested)(
        replica.ledger,
        name,
      ),
      hasNoShotLeft: hasSpentShotsAt(parts, name) || parts.hasPeerSpentShotsAt?.(name) === true,
      paths: paths.length,
      livePaths: paths.filter((ms) => ms < suspectAfter).length,
    };
  });
}

function* groupsOf(
  { replica, now }: NodeParts,
  ledger: Ledger,
  nodes: readonly NodeFacts[],
): Steps<GroupFacts[]> {
  const { liveness, configurations, timing } = replica;
  const heard = new Map<SessionId, boolean>();
  const alive = (session: SessionId): boolean => {
    if (!heard.has(session))
      heard.set(session, heardByMajority(liveness, configurations, session, timing.suspectAfter, now()));
    return heard.get(session) === true;
  };
  const facts: GroupFacts[] = [];
  const specs = [...ledger.leases.keys()].flatMap((group) => groupSpecOf(ledger, group) ?? []);
  yield* eachGroup(specs, (spec) => {
    const lease = ledger.leases.get(spec.name)!;
    const holder = lease.state === "held" ? (lease.holder?.node ?? null) : null;
    // The proof that a lost holder has stopped also ends its ties (X12).
    const mounts = ledger.mounts.filter(({ session }) => session.node !== holder);
    const afterLoss = mounts.length === ledger.mounts.length ? ledger : { ...ledger, mounts };
    const others = nodes
      .filter(({ name }) => name !== holder)
      .map(({ name, noStream }) => {
        if (noStream) return { node: name, fit: false, why: "has no peer stream", failed: false };
        const fitness = fitnessOf(afterLoss, spec, lease, name, alive);
        return fitness.ok
          ? { node: name, fit: true, why: "", failed: false }
          : { node: name, fit: false, why: fitness.why, failed: fitness.failed };
      });
    const resting = ledger.stopped.has(lease.group) || maintainedBy(ledger, lease.group) !== null;
    const failing = holder !== null && lease.report?.failing ? lease.report.reason : null;
    const awaited = holder === null ? null : awaitedOf(lease, holder);
    facts.push({
      name: lease.group,
      holder,
      resting,
      maintained: resting && !ledger.stopped.has(lease.group),
      failing,
      awaited,
      others,
      hard:
        ![spec.accepts, acceptedFor(lease, spec)].every((kinds) => kinds.includes("guard")) ||
        (holder !== null && leavesDisk(ledger, holder, spec.name)),
    });
  });
  return facts;
}

/** A holder reports a start or stop only if it is slow. It reports a failure at once. */
function awaitedOf(lease: Lease, holder: NodeId): string | null {
  const { report, grantedOn, failures } = lease;
  if (report?.state === "running") return null;
  const failed =
    grantedOn?.kind === "released" && failures.get(grantedOn.session.node) === grantedOn.token
      ? grantedOn.session.node
      : null;
  const before = failed === null ? "" : `it failed on ${failed}${describeFailure(lease, failed)}; `;
  if (report === null) return failed === null ? null : `${before}${holder} starts it`;
  const why = report.reason === "" ? "" : `: ${report.reason}`;
  switch (report.state) {
    case "starting":
      return `${before}${holder} starts it${why}`;
    case "restarting":
      return `${holder} starts it again${why}`;
    case "stopping":
      return `${holder} stops it${why}`;
    case "stop-failed":
      return `${holder} cannot stop it${why}`;
  }
}

function pairFacts({ self, replica }: NodeParts, nodes: readonly NodeFacts[]): PairFacts | null {
  const voters = nodes.filter(({ voter }) => voter).map(({ name }) => name);
  if (voters.length !== 2) return null;
  const { arbitration: state, ledger } = replica;
  const terms = ledger.document?.arbitration;
  const reached = new Map<NodeId, number>();
  if (state.ownScore !== null) reached.set(self, state.ownScore);
  if (state.peer !== null && state.peersScore !== null) reached.set(state.peer, state.peersScore);
  return {
    arbitration:
      terms === undefined
        ? null
        : {
            acceptNonTransitiveRisk: terms.acceptNonTransitiveRisk,
            targets: terms.targets.length,
            reached,
            pings: pingFindings(state.pings),
          },
    eligible: terms !== undefined && voters.includes(self) && state.phase !== "off" ? state.eligible : null,
    alone: state.phase === "alone",
    lackedTimeout: (node) => lackedTimeout(ledger, node),
  };
}

/** Null unless this node is in a pair with arbitration. */
export function pairNow({ replica, now }: NodeParts): Pair | null {
  const { phase, peer, doing, ownScore, peersScore, pings, pingQuorum, eligible } = replica.arbitration;
  if (phase === "off") return null;
  const at = now();
  const wait = (replica.arbitration.nextShotAt ?? at) - at;
  return {
    phase,
    peer: peer ?? "",
    doing: wait > 0 ? `${doing}; this node's next shot is in ${Math.ceil(wait / 1000)} s` : doing,
    ownScore: ownScore ?? -1,
    peersScore: peersScore ?? -1,
    targets: pings.targets.map(({ name, answeredProbeSentAt, probes, answers }) => ({
      address: name,
      answeredAgoMs: answeredProbeSentAt === null ? -1 : Math.max(0, at - answeredProbeSentAt),
      probes,
      answers,
    })),
    rounds: pings.rounds.map((round) => ({
      agoMs: Math.max(0, at - round.at),
      own: round.score,
      peers: round.peers ?? -1,
    })),
    gate: pingQuorum.ok,
    gateReason: pingQuorum.ok ? pingQuorum.why : pingQuorum.reason,
    eligible: eligible.ok,
    eligibleReason: eligible.ok ? eligible.why : eligible.reason,
  };
}
