/** Decides whether this node may serve a group now, and what the group's goal is. Pure and stateless. */

import type { Millis, NodeId } from "../consensus/core/types.ts";
import { type Cause, inRevision } from "../consensus/ledger/causes.ts";
import {
  compareSessions,
  type GroupName,
  type GroupSpec,
  NO_TOKEN,
  type SessionId,
  sameSession,
} from "../consensus/ledger/types.ts";
import { awaitedProbe, mayBeEarly } from "./addedresources.ts";
import { failingIn } from "./checks.ts";
import { brokenInterface, describeInterface, type InterfaceState } from "./interfaces.ts";
import { type GroupGoal, inJeopardy, isStopped, type LocalGroup, type Right } from "./localgroup.ts";
import { sameShape } from "./member.ts";
import { isTurnedDown } from "./proberounds.ts";
import { type LeaseView, type LedgerView, maintainedBy, openRecord, takerOf } from "./view.ts";

export interface ServingBasis {
  readonly self: NodeId;
  readonly view: LedgerView;
  readonly session: SessionId | null;
  /** V of `session`. */
  readonly validUntil: Millis;
  /** V lies past the session's own deadline (jeopardy): nothing new is started. */
  readonly beyond: boolean;
  readonly ttl: Millis;
  readonly draining: boolean;
  /** Why this node has no kernel guard; null when it has, or is about to. */
  readonly unguarded: string | null;
  readonly cards: readonly InterfaceState[];
  /** The session that the previous daemon handed over, and its V (G4); null without a handover. */
  readonly handed: { readonly session: SessionId; readonly validUntil: Millis } | null;
}

/** Copies field by field. The basis is read for each group, and spreads would vary its hidden class in V8. */
export const basisWith = (
  before: ServingBasis,
  changes: Partial<Omit<ServingBasis, "self" | "cards">>,
): ServingBasis => ({
  self: before.self,
  view: changes.view ?? before.view,
  session: changes.session ?? before.session,
  validUntil: changes.validUntil ?? before.validUntil,
  beyond: changes.beyond ?? before.beyond,
  ttl: changes.ttl ?? before.ttl,
  draining: changes.draining ?? before.draining,
  unguarded: changes.unguarded === undefined ? before.unguarded : changes.unguarded,
  cards: before.cards,
  handed: changes.handed ?? before.handed,
});

/** `basisWith` for the session alone, which changes with each heartbeat. */
export const basisOn = (
  before: ServingBasis,
  { session, validUntil, beyond }: Pick<ServingBasis, "session" | "validUntil" | "beyond">,
): ServingBasis => ({
  self: before.self,
  view: before.view,
  session,
  validUntil,
  beyond,
  ttl: before.ttl,
  draining: before.draining,
  unguarded: before.unguarded,
  cards: before.cards,
  handed: before.handed,
});

/** Whether the holder is this process's current session: same node, incarnation and number (N5). */
export const isOurs = (
  basis: ServingBasis,
  lease: LeaseView | undefined,
): lease is LeaseView & { holder: SessionId } =>
  lease !== undefined && lease.holder !== null && sameSession(lease.holder, basis.session);

/** Held by an earlier session of this node: to be adopted, not served (N6). */
export const isInherited = (
  basis: ServingBasis,
  lease: LeaseView | undefined,
): lease is LeaseView & { holder: SessionId } =>
  lease !== undefined &&
  lease.holder !== null &&
  basis.session !== null &&
  lease.holder.node === basis.self &&
  compareSessions(lease.holder, basis.session) < 0;

/** A holder from another boot may be another machine that still serves. This node cannot tell (N6). */
export function isOfAnotherBoot({ view, session }: ServingBasis, holder: SessionId): boolean {
  const bootOf = (of: SessionId | null) => view.sessions.find(({ id }) => sameSession(id, of))?.bootId;
  const [before, since] = [bootOf(holder), bootOf(session)];
  return before !== undefined && since !== undefined && before !== since;
}

/**
 * A group that was handed over is served under the predecessor's session until its V, unless the ledger
 * contradicts that (G4). A ledger older than that session's grant or Adopt is no contradiction.
 */
const isCarried = (basis: ServingBasis, local: LocalGroup, lease: LeaseView | undefined): boolean => {
  if (!local.carried || basis.handed === null || local.release !== null) return false;
  if (lease === undefined || lease.token < local.token) return true;
  const { holder, token } = lease;
  if (token !== local.token || holder?.node !== basis.self) return false;
  return compareSessions(holder, basis.handed.session) <= 0;
};

export function rightOf(basis: ServingBasis, local: LocalGroup): Right {
  const lease = basis.view.leases.get(local.name);
  if (isOurs(basis, lease)) return local.release?.token === lease.token ? "none" : "ours";
  return isCarried(basis, local, lease) ? "carried" : "none";
}

/** V of that right; -Infinity when there is none. */
export function untilOf(basis: ServingBasis, right: Right): Millis {
  switch (right) {
    case "ours":
      return basis.validUntil;
    case "carried":
      return basis.handed?.validUntil ?? Number.NEGATIVE_INFINITY;
    case "none":
      return Number.NEGATIVE_INFINITY;
  }
}

/** Until when this node may serve the group; -Infinity if it may not. */
export const rightUntil = (basis: ServingBasis, local: LocalGroup): Millis =>
  untilOf(basis, rightOf(basis, local));

/**
 * Whether this node may serve the group now. A token is never served after its Release was proposed: the
 * Release may be committed, and another node may have the next token.
 *
 * A stale local ledger is harmless. A lease ends only by this node's Release or by an Expire. An Expire
 * requires that a majority has stopped echoing, and V proves that a majority still echoed (N2, N5, N8).
 */
export const mayServe = (basis: ServingBasis, local: LocalGroup, now: Millis): boolean =>
  now < rightUntil(basis, local);

/** Why this node should release a lease. */
export interface Leaving {
  readonly why: string;
  readonly cause: Cause;
  /** Could not be kept running here. */
  readonly failed: boolean;
  /** The broken interface. The Release waits until the ledger shows it down, or the group would return. */
  readonly card: string | null;
}

const because = (why: string, failed = false, cause: Cause = "other"): Leaving => ({
  why,
  cause,
  failed,
  card: null,
});

/** The reasons that apply even under maintenance: the daemon is shutting down or has no guard. */
function mustLeave(basis: ServingBasis): Leaving | null {
  if (basis.draining) return because("the daemon is shutting down");
  return basis.unguarded === null ? null : because(basis.unguarded, true);
}

export function leaving(
  basis: ServingBasis,
  name: GroupName,
  local: LocalGroup,
  lease: LeaseView,
): Leaving | null {
  const reason = firstReason(basis, name, local, lease);
  // A move or a shutdown must not hide a refusal, which keeps the group from every node (G14).
  const given = reason === null || isInherited(basis, lease) ? null : givenUp(basis, local, lease);
  return given?.cause === "unguarded" ? given : reason;
}

function firstReason(
  basis: ServingBasis,
  name: GroupName,
  local: LocalGroup,
  lease: LeaseView,
): Leaving | null {
  const must = mustLeave(basis);
  if (must !== null) return must;
  // A lease with a Promise is never adopted, even under maintenance (S5).
  if (lease.promised && isInherited(basis, lease)) return because(passingOn(lease));
  return maintainedBy(basis.view, name) === null ? shouldLeave(basis, name, local, lease) : null;
}

const passingOn = ({ plannedSuccessor }: LeaseView): string =>
  plannedSuccessor === null
    ? "it was promised to another node"
    : `it is promised to ${plannedSuccessor.node}`;

const whyGivenUp = ({ why, cause }: NonNullable<LocalGroup["gaveUp"]>, revision: number): string =>
  cause === "wrong-everywhere" ? `${why} ${inRevision(revision)}` : why;

const givenUp = ({ view }: ServingBasis, local: LocalGroup, lease: LeaseView): Leaving | null =>
  local.gaveUp === null || local.token !== lease.token
    ? null
    : because(whyGivenUp(local.gaveUp, view.revision), true, local.gaveUp.cause);

function shouldLeave(
  basis: ServingBasis,
  name: GroupName,
  local: LocalGroup,
  lease: LeaseView,
): Leaving | null {
  const { view } = basis;
  const stopped = view.stopped.get(name);
  if (stopped !== undefined) return because(`${name} was stopped by ${stopped}`);
  if (lease.plannedSuccessor !== null) return because(passingOn(lease));
  if (lease.moveTo !== null && lease.moveTo !== basis.self) {
    return because(`a move to ${lease.moveTo} was requested`);
  }
  if (view.standby !== null) return because(`${basis.self} is on standby by ${view.standby}`);
  const given = givenUp(basis, local, lease);
  if (given !== null) return given;
  if (local.token === lease.token && isTurnedDown(basis, local))
    return because("a node has not found its resources stopped");
  const spec = view.groups.get(name);
  if (spec === undefined) return because("it is no longer in the document");
  const unwell = local.token === lease.token ? failingIn(local) : null;
  // A failing group keeps running here if no other node can take it.
  if (unwell !== null && takerOf(view, spec) !== null) return because(unwell, true);
  const broken = brokenInterface(basis.cards, spec);
  // If no other node can take the group, it stays for clients on other networks and for the link's return.
  if (broken === null || takerOf(view, spec) === null) return null;
  return { why: describeInterface(broken), cause: "other", failed: false, card: broken.card.name };
}

type Stop = (urgent: boolean, why: string) => GroupGoal;

/** The goal of one group on this node. */
export function goalFor(basis: ServingBasis, local: LocalGroup, now: Millis): GroupGoal {
  const { view } = basis;
  const lease = view.leases.get(local.name);
  const spec = view.groups.get(local.name) ?? null;
  const stop: Stop = (urgent, why) => ({
    type: "stop",
    urgent,
    spec,
    why,
    ...(basis.draining && { isLast: true }),
  });
  if (isOurs(basis, lease)) return goalForOurs(basis, local, lease, now, stop);
  if (isCarried(basis, local, lease) && local.spec !== null) {
    const { validUntil } = basis.handed!;
    if (now >= validUntil) return stop(true, "the lease that was handed over has run out");
    const must = mustLeave(basis);
    if (must !== null) return stop(false, must.why);
    // A lease with a Promise is never adopted (S5).
    if (lease?.promised === true) return stop(false, passingOn(lease));
    const by = "the previous daemon handed it over, and this one has not adopted it yet";
    return { type: "keep", token: local.token, spec: local.spec, by, unfollowed: null, validUntil };
  }
  // This process started the group under a lease that it no longer holds.
  const begun = local.spec !== null;
  if (begun) return stop(true, "the lease is no longer this node's");
  if (basis.draining) return stop(false, "the daemon is shutting down");
  if (basis.unguarded !== null) return stop(false, basis.unguarded);
  // A lease with a Promise is never adopted (S5).
  if (lease?.promised === true && isInherited(basis, lease)) return stop(false, passingOn(lease));
  // A predecessor left this service. Waiting for a session is safe: the gate is closed, and the service guard
  // kills at the deadline. With a session, the service is adopted or killed.
  if (openRecord(view, basis.session) === null || isInherited(basis, lease)) return { type: "wait" };
  return stop(true, "left by an earlier daemon, and not this node's to serve");
}

function goalForOurs(
  basis: ServingBasis,
  local: LocalGroup,
  lease: LeaseView,
  now: Millis,
  stop: Stop,
): GroupGoal {
  const { view, validUntil } = basis;
  // These checks also apply under maintenance.
  if (local.release?.token === lease.token) return stop(true, local.why);
  if (now >= validUntil) return stop(true, "no majority has confirmed this node in time");
  if (local.token !== lease.token && local.token !== NO_TOKEN && local.spec !== null && !isStopped(local)) {
    return stop(true, `it was started under token ${local.token}, which is no longer in force`);
  }
  const must = mustLeave(basis);
  if (must !== null) return stop(false, must.why);
  const wanted = view.groups.get(local.name);
  const leave = shouldLeave(basis, local.name, local, lease);
  const changed =
    local.spec !== null && wanted !== undefined && !isStopped(local) && !sameShape(local.spec, wanted)
      ? "its configuration has changed"
      : null;
  const keeper = maintainedBy(view, local.name);
  const kept = local.spec ?? wanted;
  if (keeper !== null && kept !== undefined) {
    const spec = changed === null ? (wanted ?? kept) : kept;
    const by = `under maintenance by ${keeper}`;
    const unfollowed = leave?.why ?? changed;
    return { type: "keep", token: lease.token, spec, by, unfollowed, validUntil };
  }
  if (leave !== null) return stop(false, leave.why);
  // A new grant has had its probes at the placement, unless the leader was older (X3).
  const isNewGrant = local.token !== lease.token && local.inherited !== lease.token;
  if (wanted !== undefined && (!isNewGrant || mayBeEarly(basis, local.name, lease))) {
    const awaited = awaitedProbe(basis, local, lease.token, wanted);
    if (awaited !== null) {
      // The group's state is reported once, and the node that it waits for may change.
      const by = "waiting until every other node has found its resources stopped";
      const unfollowed = `revision ${view.revision} has a resource to start, and ${awaited}`;
      const spec = (isNewGrant ? null : local.spec) ?? wanted;
      return { type: "keep", token: lease.token, spec, by, unfollowed, validUntil };
    }
  }
  if (changed !== null) return stop(false, changed);
  // `shouldLeave` has handled a group that is not in the document.
  return wanted === undefined ? { type: "wait" } : serve(basis, local, lease, wanted, now);
}

function serve(
  basis: ServingBasis,
  local: LocalGroup,
  lease: LeaseView,
  spec: GroupSpec,
  now: Millis,
): GroupGoal {
  const fresh = local.phase === "idle" && isStopped(local);
  if (fresh && (basis.beyond || inJeopardy({ now, validUntil: basis.validUntil, ttl: basis.ttl })))
    return { type: "wait" };
  const proof = lease.grantedOn ?? "never-held";
  // An adopted lease never left this node, so it needed no proof.
  const adopted = local.inherited === lease.token;
  const by = adopted ? `kept over a restart of the daemon` : `proof ${proof}: ${lease.reason}`;
  return { type: "serve", token: lease.token, spec, byHandoff: lease.handoff !== null, by };
}
