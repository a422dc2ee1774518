/**
 * Decides how a node restarts its daemon (H2, H3): in place, after moving its groups, or at a cost. Safety does
 * not depend on it. A wrong estimate loses a lease, as a crash does. Pure.
 */
import type { Configuration, Millis, NodeId } from "../../consensus/core/types.ts";
import { servesOn } from "../../consensus/jeopardy.ts";
import { holdsBack } from "../../consensus/ledger/activemembers.ts";
import {
  currentSession,
  groupSpecOf,
  maintainedBy,
  nodeSpecOf,
  RESTART_TURN,
} from "../../consensus/ledger/query.ts";
import { continuesStore } from "../../consensus/ledger/stores.ts";
import type {
  AppLease,
  GroupName,
  Incarnation,
  Lease,
  Ledger,
  SessionId,
} from "../../consensus/ledger/types.ts";
import { byMajority } from "../../consensus/sessions/arithmetic.ts";
import { bestSuccessor, fitnessOf, heldCounts, type PlaceContext } from "../../services/placement/place.ts";
import { list } from "../operations/names.ts";
import type { Connections } from "./connections.ts";

/** G1 shortens each renewal of the gate as V comes near, so the last part of the lease is of no use. */
export const usableOf = (ttl: Millis): Millis => 0.7 * ttl;

/** The gap may take this many times as long as expected. */
export const MARGIN = 2;

export const fits = (gap: Millis, ttl: Millis): boolean => MARGIN * gap <= usableOf(ttl);

export interface RestartFacts extends Connections {
  readonly ledger: Ledger;
  readonly self: NodeId;
  readonly ttl: Millis;
  readonly suspectAfter: Millis;
  /** The expected time without this node's heartbeats. */
  readonly gap: Millis;
  /** The expected time without this node's API. */
  readonly apiClosed: Millis;
  /** The cluster commits entries. Otherwise the next process could adopt nothing. */
  readonly commits: boolean;
  readonly isKeyRevoked?: boolean;
  /** This node may serve now, if only in jeopardy. */
  readonly serves: boolean;
  readonly configurations: readonly Configuration[];
  /** Whether a majority hears the session now. */
  readonly alive: PlaceContext["alive"];
  /** This node is one of a pair that is together. */
  readonly hearsPeer: boolean;
  /** It also reaches its ping targets. */
  readonly isArbitrated: boolean;
  /** This process, and the last certified one before it on this store. */
  readonly incarnation: Incarnation;
  readonly predecessor: number | null;
  /** Groups whose move has failed in this restart, and why. */
  readonly stayed: ReadonlyMap<GroupName, string>;
  /** The applications' leases that are renewed through this node. */
  readonly renewed: readonly Pick<AppLease, "name" | "ttl">[];
  /** A peer that may not hold its fire for the next process, because both are of an older release. */
  readonly shooter: NodeId | null;
  /** The lost peer of a pair, from which this process could take over and the next one could not (R7, H6). */
  readonly lostPeer: NodeId | null;
  readonly leader: NodeId | null;
}

export interface PlannedMove {
  readonly group: GroupName;
  readonly to: NodeId;
}

export interface RestartPlan {
  /** To be made first. */
  readonly moves: readonly PlannedMove[];
  /** Groups that stay here although the gap may outlast the lease. */
  readonly stuck: readonly { readonly group: GroupName; readonly why: string }[];
  /** The gap is expected to outlast the lease, so the stuck groups are stopped in order first. */
  readonly stops: boolean;
  /** Groups on other nodes whose leases need this node's echoes. */
  readonly dependent: readonly GroupName[];
  /** Orphaned groups that this process is about to release, and the next one could not. */
  readonly orphans: readonly GroupName[];
  readonly blocked: RestartFacts["blocked"];
  readonly shooter: RestartFacts["shooter"];
  readonly lostPeer: RestartFacts["lostPeer"];
  /** The applications' leases that may run out while this node's API is closed. */
  readonly tooShort: readonly string[];
}

export const IN_PLACE: RestartPlan = {
  moves: [],
  stuck: [],
  stops: false,
  dependent: [],
  orphans: [],
  blocked: [],
  shooter: null,
  lostPeer: null,
  tooShort: [],
};

export function planRestart(facts: RestartFacts): RestartPlan {
  const { ledger, self, ttl, gap, blocked, shooter, lostPeer } = facts;
  const always = { orphans: orphansOf(facts), blocked, shooter, lostPeer, tooShort: tooShortOf(facts) };
  const held = [...ledger.leases.values()].filter(({ state }) => state === "held");
  if (!facts.commits) {
    const own = facts.serves ? held.filter(({ holder }) => holder?.node === self) : [];
    const stuck = own.map(({ group }) => ({ group, why: "there is no majority" }));
    // A disk that hangs stops commits and no echoes. The next process could not take part until it is back.
    const others =
      facts.serves && !hasMajorityWithout(facts) ? held.filter((lease) => !own.includes(lease)) : [];
    return {
      ...IN_PLACE,
      stuck,
      stops: stuck.length > 0,
      dependent: others.map(({ group }) => group),
      ...always,
    };
  }
  if (fits(gap, ttl)) return { ...IN_PLACE, ...always };
  const needsVote = !hasMajorityWithout(facts);
  const dependent = dependentOn(facts);
  const moves: PlannedMove[] = [];
  const stuck: { group: GroupName; why: string }[] = [];
  const planned = new Map<NodeId, number>();
  const alive = (session: SessionId): boolean =>
    facts.answering.includes(session.node) && facts.alive(session);
  const context = { alive, planned, held: heldCounts(ledger) };
  for (const lease of held) {
    if (lease.holder?.node !== self) continue;
    const found = destinationOf(facts, lease, context, needsVote);
    if ("why" in found) stuck.push({ group: lease.group, why: found.why });
    else {
      moves.push({ group: lease.group, to: found.to });
      planned.set(found.to, (planned.get(found.to) ?? 0) + 1);
    }
  }
  return { moves, stuck, stops: stuck.length > 0 && gap > usableOf(ttl), dependent, ...always };
}

/** A client renews after a third of its TTL, and gives up a tenth before the end. */
const SHARE_LEFT = 1 - 1 / 3 - 1 / 10;
/** On a quiet machine the estimate is small beside the pauses between a client's tries. */
const APP_TTL_MIN_MS: Millis = 2000;

const appTtlNeeded = ({ apiClosed }: RestartFacts): Millis =>
  Math.max(APP_TTL_MIN_MS, (MARGIN * apiClosed) / SHARE_LEFT);

const tooShortOf = (facts: RestartFacts): string[] =>
  facts.renewed
    .filter(({ name, ttl }) => name !== RESTART_TURN && ttl < appTtlNeeded(facts))
    .map(({ name }) => name);

/** Until level 4 has recorded the store's history, only the process after the holder's can release for it. */
function orphansOf({ ledger, self, incarnation, predecessor }: RestartFacts): GroupName[] {
  const isLastChance = ({ node, incarnation: held }: SessionId): boolean =>
    node === self &&
    held === predecessor &&
    !continuesStore(ledger.stores.get(self) ?? null, incarnation, held);
  return [...ledger.leases.values()]
    .filter(({ state, holder }) => state === "orphaned" && holder !== null && isLastChance(holder))
    .map(({ group }) => group);
}

type Voters = Pick<RestartFacts, "ledger" | "self" | "configurations" | "alive">;

/** Whether another node's leadership needs this node's acknowledgements. It must then miss them only briefly. */
export const isAwaited = (facts: Voters): boolean =>
  facts.configurations.some(({ voters }) => voters.length > 1) && !hasMajorityWithout(facts);

export function hasMajorityWithout({ ledger, self, configurations, alive }: Voters): boolean {
  const echoes = (voter: NodeId): boolean => {
    const record = currentSession(ledger, voter);
    return voter !== self && record !== null && record.suspect === null && alive(record.id);
  };
  return configurations.every((configuration) => byMajority(configuration, echoes));
}

/** One of a pair serves `holder`'s groups without its peer if a takeover would have to switch it off (jeopardy). */
const servesAlone = ({ ledger, isArbitrated }: RestartFacts, node: NodeId, holder: SessionId): boolean =>
  isArbitrated &&
  nodeSpecOf(ledger, node)?.voter === true &&
  servesOn(ledger, holder, 0, { ok: true, why: "" }, 0);

/** The other nodes' groups whose leases need this node's echoes. */
export function dependentOn(facts: RestartFacts): GroupName[] {
  const { ledger, self } = facts;
  if (hasMajorityWithout(facts)) return [];
  const independent = new Map<NodeId, boolean>([[self, true]]);
  return [...ledger.leases.values()].flatMap(({ group, state, holder }) => {
    if (state !== "held" || holder === null) return [];
    if (!independent.has(holder.node)) independent.set(holder.node, servesAlone(facts, holder.node, holder));
    return independent.get(holder.node) ? [] : [group];
  });
}

function destinationOf(
  facts: RestartFacts,
  lease: Lease,
  context: PlaceContext,
  needsVote: boolean,
): { readonly to: NodeId } | { readonly why: string } {
  const { ledger, self, stayed } = facts;
  const { group } = lease;
  const failure = stayed.get(group);
  if (failure !== undefined) return { why: failure };
  if (maintainedBy(ledger, group) !== null) return { why: "it is under maintenance" };
  // It may serve all the same, and would count as failed wherever it starts.
  if (lease.report?.failing === true) return { why: "it fails its check" };
  const to = bestSuccessor(ledger, lease, context)?.node;
  if (to === undefined || lease.failures.has(to)) return { why: whyNowhere(facts, lease) };
  if (needsVote && !servesAlone(facts, to, lease.holder!))
    return { why: `${to} has no majority without ${self}` };
  return { to };
}

function whyNowhere({ ledger, self, alive, answering }: RestartFacts, lease: Lease): string {
  const spec = ledger.document?.groups.find(({ name }) => name === lease.group);
  if (spec === undefined) return "it is no longer in the document";
  const reasons = (ledger.document?.nodes ?? []).flatMap(({ name }) => {
    if (name === self) return [];
    const fitness = fitnessOf(ledger, spec, lease, name, alive);
    if (!fitness.ok) return `${name} ${fitness.why}`;
    return answering.includes(name) ? [] : `${name} does not answer on the peer port`;
  });
  return reasons.join(", ") || "there is no other node";
}

export const hasCost = ({ shooter, lostPeer, ...plan }: RestartPlan): boolean =>
  (shooter ?? lostPeer) !== null ||
  [plan.stuck, plan.dependent, plan.orphans, plan.blocked, plan.tooShort].some(({ length }) => length > 0);

export const describeForfeit = (self: string, peer: string): string =>
  `${self} has lost ${peer}, and could not take over from it after a restart. ` +
  `Bring ${peer} back first, or if it is off, run \`leasehold fence confirm ${peer}\``;

export const describeBlocked = (blocked: RestartFacts["blocked"]): string =>
  `new connections to the peer port are blocked ${list(blocked.map(({ from, to }) => `from ${from} to ${to}`))}`;

export const describeGap = (gap: Millis, ttl: Millis): string =>
  `the handover may take ${Math.round(MARGIN * gap)} ms, and the lease allows ${Math.round(usableOf(ttl))} ms`;

/** What the restart will cost, for a plan that has a cost. */
export function describeCost(
  { stuck, stops, dependent, orphans, tooShort }: RestartPlan,
  facts: RestartFacts,
): string {
  const { ledger, self, gap, ttl } = facts;
  const names = stuck.map(({ group }) => group);
  const sentences = facts.commits && stuck.length + dependent.length > 0 ? [describeGap(gap, ttl)] : [];
  if (stuck.length === 0 && dependent.length > 0 && !facts.commits)
    sentences.push("the cluster commits nothing");
  if (stuck.length > 0 && !facts.commits)
    sentences.push(
      `${self} has no majority, so ${list(names)} will be stopped, and stay down until it has one again`,
    );
  else if (stuck[0] !== undefined) {
    const why = `${stuck.length > 1 ? `${stuck[0].group}: ` : ""}${stuck[0].why}`;
    const isDown = ledger.leases.get(stuck[0].group)?.report?.state === "stop-failed";
    const fate = isDown
      ? "is down until that stop succeeds"
      : stops
        ? "will be stopped"
        : "may be interrupted";
    sentences.push(`${list(names)} cannot move (${why}), and ${fate}`);
  }
  const maintained = names.filter((group) => maintainedBy(ledger, group) !== null);
  if (maintained.length > 0) sentences.push(`${list(maintained)} then stays down until its maintenance ends`);
  const specs = names.flatMap((group) => groupSpecOf(ledger, group) ?? []);
  for (const { name } of ledger.document?.nodes ?? []) {
    const kept = specs
      .filter((spec) => name !== self && holdsBack(ledger, spec, name))
      .map((spec) => spec.name);
    if (kept.length > 0) sentences.push(`${list(kept)} then stays down while a member is active on ${name}`);
  }
  if (dependent.length > 0)
    sentences.push(
      `the other nodes have no majority without ${self}, so ${list(dependent)} may be interrupted`,
    );
  if (orphans.length > 0)
    sentences.push(
      `this daemon is still stopping ${list(orphans)}, which would stay orphaned until ${self} reboots`,
    );
  if (facts.blocked.length > 0) {
    sentences.push(
      `${describeBlocked(facts.blocked)}, so ${self} may lose its groups and stay out of the cluster; ` +
        "check the firewall and the clocks",
    );
  }
  if (facts.lostPeer !== null) sentences.push(describeForfeit(self, facts.lostPeer));
  if (facts.shooter !== null)
    sentences.push(
      `${facts.shooter} runs the older version too, and may switch ${self} off, unless you first run ` +
        "`leasehold maintain --all on`",
    );
  if (tooShort.length > 0)
    sentences.push(
      `an application that has no other endpoint may lose its lease on ${list(tooShort)}; ` +
        `with a TTL of ${Math.ceil(appTtlNeeded(facts) / 1000)} s the restart would not wait for it`,
    );
  return sentences.join("; ");
}
