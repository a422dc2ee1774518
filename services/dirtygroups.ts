/**
 * Selects the groups to evaluate after an event. An event that changes the right to serve reaches every group
 * in the same turn. Any other event reaches the groups that it touches and those with a timer due. The
 * actions are the same as if every group were evaluated: a test compares both. Pure.
 */

import type { Millis } from "../consensus/core/types.ts";
import type { GroupName } from "../consensus/ledger/types.ts";
import { announceAt } from "./announcements.ts";
import { failingIn } from "./checks.ts";
import { isGuarded, isLive } from "./gating.ts";
import { inJeopardy, isStopped, type LocalGroup, PASSING_TTLS } from "./localgroup.ts";
import { isAddress } from "./member.ts";
import type { PendingProposals } from "./pendingproposals.ts";
import { resourcesIn } from "./resources.ts";
import { concernedBy, specOf } from "./servedaddresses.ts";
import type { Holder, SharedInputs } from "./state.ts";
import type { HolderEvent } from "./types.ts";
import { openRecord } from "./view.ts";

export function touchAddress(holder: Holder, ip: string): void {
  for (const name of concernedBy(holder.servedAddresses, holder.basis, ip)) holder.dirty.touched.add(name);
}

/**
 * Records the inputs that all groups share, and returns whether one has changed since the last call. A later
 * V is no change. That V is near or has passed is one.
 */
function inputsChanged(holder: Holder, now: Millis): boolean {
  const { basis, gating, dirty } = holder;
  const { session, validUntil, ttl, view, handed } = basis;
  const inputs = dirty.inputs ?? { facts: [], at: 0, changed: true };
  dirty.inputs = inputs;
  record(inputs, session?.incarnation);
  record(inputs, session?.number);
  record(inputs, now < validUntil);
  record(inputs, basis.beyond);
  record(inputs, inJeopardy({ now, validUntil, ttl }));
  record(inputs, handed !== null && now < handed.validUntil);
  record(inputs, handed !== null && inJeopardy({ now, validUntil: handed.validUntil, ttl }));
  record(inputs, basis.draining);
  record(inputs, basis.unguarded);
  record(inputs, ttl);
  record(inputs, view.document);
  record(inputs, view.revision);
  record(inputs, view.level);
  record(inputs, openRecord(view, session) !== null);
  record(inputs, view.standby);
  record(inputs, view.stopped);
  record(inputs, view.maintained);
  record(inputs, isLive(gating, now));
  record(inputs, isGuarded(gating));
  record(inputs, gating.openings);
  record(inputs, gating.armed);
  let down = false;
  for (const { up, gone, polled, unaddressed } of basis.cards) {
    record(inputs, up);
    record(inputs, gone);
    record(inputs, unaddressed);
    // A lost standby changes no link, and must still be reported at once.
    record(inputs, polled);
    if (up === false || unaddressed) down = true;
  }
  // The peers and the ledger's copy of our interfaces matter only while an interface is down or a check
  // fails. The peers' probes also matter for resources (X3).
  const probes = view.document !== null && resourcesIn(view.document).length > 0;
  record(inputs, down || probes || dirty.unwell.size > 0 ? view.peers : null);
  record(inputs, probes ? view.sessions : null);
  record(inputs, probes ? holder.foreign : null);
  record(inputs, view.active);
  record(inputs, view.mounts);
  record(inputs, holder.mounts);
  record(inputs, probes ? view.expected : null);
  record(inputs, down ? view.cards : null);
  const { changed } = inputs;
  inputs.at = 0;
  inputs.changed = false;
  return changed;
}

function record(inputs: SharedInputs, fact: unknown): void {
  const { facts, at } = inputs;
  if (at >= facts.length || facts[at] !== fact) {
    inputs.changed = true;
    facts[at] = fact;
  }
  inputs.at = at + 1;
}

/** The groups to evaluate now; null means all. */
export function groupsToEvaluate(holder: Holder, now: Millis): readonly GroupName[] | null {
  const { dirty } = holder;
  const changed = inputsChanged(holder, now);
  const touched = dirty.touched.size === 0 ? NONE : [...dirty.touched];
  if (touched.length > 0) dirty.touched.clear();
  if (changed || dirty.always) return null;
  if (now < dirty.nextDue) return touched;
  const due = new Set(touched);
  dirty.nextDue = Number.POSITIVE_INFINITY;
  for (const local of holder.localGroups.values()) {
    if (local.dueAt <= now) due.add(local.name);
    else dirty.nextDue = Math.min(dirty.nextDue, local.dueAt);
  }
  return [...due];
}

const NONE: readonly GroupName[] = [];

/** One turn of the daemon has many events, but few of these two kinds. */
export function renewRation({ dirty, bulk }: Holder, { type }: HolderEvent): void {
  if (dirty.backlog.size === 0 || type === "tick" || type === "several") dirty.room = bulk.membersPerEvent;
}

/** The groups that take their steps in this event: some of `due`, and some of the backlog (M7). */
export function ration({ dirty, bulk }: Holder, due: Iterable<LocalGroup>): Set<LocalGroup> {
  const chosen = new Set<LocalGroup>();
  const { backlog } = dirty;
  const choose = (local: LocalGroup): void => {
    dirty.room -= Math.max(
      GROUP_COSTS_MEMBERS,
      specOf(local.contribution!.goal)?.members.length ?? local.members.length,
    );
    backlog.delete(local);
    chosen.add(local);
  };
  const catchUp = (leaving: number): void => {
    for (const local of backlog) {
      if (dirty.room <= leaving) return;
      choose(local);
    }
  };
  catchUp(bulk.membersPerEvent / 2);
  for (const local of due) {
    const { serves, goal } = local.contribution!;
    if (chosen.has(local)) continue;
    if (dirty.room > 0 || (serves && goal.type === "stop" && goal.urgent && !isStopped(local))) choose(local);
    else backlog.add(local);
  }
  catchUp(0);
  return chosen;
}

/** A small group takes about as long as this many members. */
const GROUP_COSTS_MEMBERS = 8;

/** Records the latest time at which the group must be evaluated again, even without an event. */
export function noteDue({ dirty, proposals, basis }: Holder, local: LocalGroup, now: Millis): void {
  let due = Number.POSITIVE_INFINITY;
  for (const member of local.members) {
    const { resource, probe, check } = member;
    if (now < resource.retryAt) due = Math.min(due, resource.retryAt);
    if (now < probe.notBefore) due = Math.min(due, probe.notBefore);
    if (check.since !== null && check.id === null && now < check.at) due = Math.min(due, check.at);
    if (isAddress(member) && resource.presence === "present") {
      const at = announceAt(member.announced);
      if (now < at) due = Math.min(due, at);
    }
  }
  if (failingIn(local) === null) dirty.unwell.delete(local);
  else dirty.unwell.add(local);
  const passes = PASSING_TTLS * basis.ttl;
  if (now - local.since < passes) due = Math.min(due, local.since + passes);
  else if (local.phase === "starting" && now - local.whySince < passes)
    due = Math.min(due, local.whySince + passes);
  due = Math.min(
    due,
    againAt(proposals, `report/${local.name}`, now),
    againAt(proposals, `release/${local.name}`, now),
  );
  local.dueAt = due;
  dirty.nextDue = Math.min(dirty.nextDue, due);
}

function againAt({ open }: PendingProposals, key: string, now: Millis): Millis {
  const again = open.get(key)?.again ?? Number.POSITIVE_INFINITY;
  return now < again ? again : Number.POSITIVE_INFINITY;
}
