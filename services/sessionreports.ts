/**
 * What the holder proposes about its session: Adopt, Ready, its interfaces and its mounts. Each is repeated about
 * once per TTL until the ledger shows it (`pendingproposals.ts`). Pure.
 */

import type { Millis } from "../consensus/core/types.ts";
import { type Cause, causeAt, PHRASES } from "../consensus/ledger/causes.ts";
import { LEAVING_FROM } from "../consensus/ledger/levels.ts";
import { polledText } from "../consensus/ledger/polled.ts";
import { acceptedFor, roundsText, sameRounds, sameUnfit } from "../consensus/ledger/query.ts";
import { continuesStore } from "../consensus/ledger/stores.ts";
import {
  type Command,
  type GroupName,
  type SessionId,
  sameSession,
  type Unfit,
} from "../consensus/ledger/types.ts";
import { covers } from "./gating.ts";
import { areShown, factsOf } from "./interfaces.ts";
import { newLocalGroup } from "./localgroup.ts";
import { proposeOnce, settled } from "./pendingproposals.ts";
import { roundsHere } from "./proberounds.ts";
import { resourcesIn } from "./resources.ts";
import { isGone } from "./resourcestate.ts";
import { isInherited, isOurs, type ServingBasis } from "./servingright.ts";
import type { Holder, Inherited } from "./state.ts";
import type { HolderAction } from "./types.ts";
import { mountsDue } from "./unnamedmounts.ts";
import { type LeaseView, openRecord } from "./view.ts";

export interface ReportContext {
  readonly holder: Holder;
  readonly now: Millis;
  readonly nextId: () => number;
}

/** `retryMs`: when to repeat a proposal whose outcome is unknown. */
export function propose(
  context: ReportContext,
  key: string,
  content: string,
  commands: readonly Command[],
  retryMs: Millis = context.holder.basis.ttl,
): HolderAction[] {
  return proposeOnce(context.holder.proposals, key, content, commands, {
    now: context.now,
    retryMs,
    nextId: context.nextId,
  });
}

/**
 * A restarted daemon gets its predecessor's leases only by Adopt (N6). Its guard is recorded earlier or in
 * the same entry, because a session that ends without a recorded guard orphans its groups.
 */
export function adopt(context: ReportContext): HolderAction[] {
  const { basis } = context.holder;
  const to = basis.session;
  const record = openRecord(basis.view, to);
  const commands: Command[] = [];
  const state = readiness(context.holder);
  const may = record !== null && state?.guard === true && !basis.draining && context.now < basis.validUntil;
  for (const [group, lease] of may ? inheritedOf(context.holder, context.now) : []) {
    if (to === null) break;
    commands.push({ type: "adopt", group, token: lease.token, from: lease.holder, to });
  }
  if (commands.length === 0 || record === null || state === null) {
    settled(context.holder.proposals, "adopt");
    return [];
  }
  const { revision } = basis.view;
  if (record.ready?.guard !== true)
    commands.unshift({ type: "ready", session: record.id, revision, ...state, ...unfitHere(context.holder) });
  const content = commands.map((c) => JSON.stringify(c, plain)).join();
  // Retry early: the Adopt has a deadline, and a new daemon's streams may lose the first message.
  return propose(context, "adopt", content, commands, context.holder.basis.ttl / 8);
}

const plain = (_: string, value: unknown): unknown => (typeof value === "bigint" ? `${value}` : value);

/** The leases to adopt. Cached, because this runs at each event. */
function inheritedOf(holder: Holder, now: Millis): Inherited["found"] {
  const { basis } = holder;
  const { leases } = basis.view;
  const known = holder.inherited;
  if (known?.leases === leases && sameSession(basis.session, known.session)) return known.found;
  const found: [GroupName, LeaseView & { readonly holder: SessionId }][] = [];
  // A lease with a Promise is released, never adopted (S5).
  for (const [group, lease] of leases) {
    if (isInherited(basis, lease) && !lease.promised) found.push([group, lease]);
    if (orphanedHere(holder, lease) === null || holder.localGroups.has(group)) continue;
    // The group was granted and lost while this node was cut off. It needs local state so that the node can
    // report that none of it is here.
    holder.localGroups.set(group, newLocalGroup(group, holder.localGroups.size, now));
    holder.dirty.touched.add(group);
  }
  holder.inherited = { leases, session: basis.session, found };
  return found;
}

/**
 * The holder of an orphaned group, if this process can supply the missing proof by verifying that nothing of
 * the group is left: it held the group itself, or an earlier process on the same store did.
 */
export function orphanedHere({ basis, predecessor }: Holder, lease: LeaseView | undefined): SessionId | null {
  const { view, session } = basis;
  if (lease?.of.state !== "orphaned" || session === null || openRecord(view, session) === null) return null;
  const { holder, heir, group } = lease.of;
  if (holder?.node !== session.node) return null;
  if (holder.incarnation === session.incarnation) return holder;
  const sameStore =
    holder.incarnation === predecessor || continuesStore(view.store, session.incarnation, holder.incarnation);
  // The holder may be of an earlier boot, which this process cannot inspect.
  const acceptsReboot = acceptedFor(lease.of, view.groups.get(group) ?? null).includes("rebooted");
  return sameStore && acceptsReboot && heir === null ? holder : null;
}

/** Whether the kernel's guard covers every address of the revision in force; null while it is being made. */
function readiness(holder: Holder): { readonly guard: boolean; readonly reason: string } | null {
  const { basis, gating } = holder;
  if (basis.unguarded !== null) return { guard: false, reason: basis.unguarded };
  const { addresses } = basis.view;
  if (covers(gating, addresses)) return armedFor(addresses);
  return gating.failure === null ? null : { guard: false, reason: gating.failure.detail };
}

/** Cached by identity: this runs twice at each event, and the sets are immutable. */
function armedFor(addresses: ReadonlySet<string>): { readonly guard: true; readonly reason: string } {
  const known = armed.get(addresses);
  if (known !== undefined) return known;
  const content = { guard: true, reason: `guard armed for ${addresses.size} addresses` } as const;
  armed.set(addresses, content);
  return content;
}
const armed = new WeakMap<ReadonlySet<string>, { readonly guard: true; readonly reason: string }>();

/** A pending Adopt carries the Ready in the same entry. */
const isAdoptPending = (context: ReportContext): boolean => context.holder.proposals.open.has("adopt");

export function reportReady(context: ReportContext): HolderAction[] {
  const { basis } = context.holder;
  const record = openRecord(basis.view, basis.session);
  if (basis.draining) return reportLeaving(context);
  if (record === null || basis.view.document === null) return [];
  const armed = readiness(context.holder);
  if (armed === null || (isAdoptPending(context) && record.ready === null)) return [];
  // A finding that is not limited to one group makes the node unfit for all (R15).
  const finding = context.holder.foreign.find(({ group }) => group === null);
  const state = finding === undefined || !armed.guard ? armed : { guard: false, reason: finding.text };
  const unfit = unfitHere(context.holder);
  // Withdraw the guard only after all leases are released. Otherwise the session's end would orphan them.
  const resting = (lease: LeaseView): boolean =>
    isOurs(basis, lease) ||
    sameSession(lease.plannedSuccessor ?? null, basis.session) ||
    (armed.guard && isInherited(basis, lease));
  if (!state.guard && [...basis.view.leases.values()].some(resting)) return [];
  const { revision } = basis.view;
  const rounds = roundsHere(basis, context.holder.localGroups, context.holder.answered, context.holder.disks);
  const same =
    record.ready?.revision === revision &&
    record.ready.guard === state.guard &&
    sameRounds(record.ready, rounds);
  if (same && sameUnfit(record.ready?.unfit ?? [], unfit.unfit ?? [])) {
    settled(context.holder.proposals, "ready");
    return [];
  }
  const against = (unfit.unfit ?? []).map(({ group, reason, cause }) => `${group} ${reason} ${cause}`);
  const content = [`${revision} ${state.guard} ${state.reason}`, ...against, roundsText(rounds)].join("; ");
  return propose(context, "ready", content, [
    { type: "ready", session: record.id, revision, ...state, ...unfit, ...rounds },
  ]);
}

/** The Ready that takes a stopping node out of placement, while one is due. It repeats what else is on record. */
export function leavingDue({ view, session }: ServingBasis): Extract<Command, { type: "ready" }> | null {
  const record = openRecord(view, session);
  if (view.level < LEAVING_FROM || record?.ready?.revision !== view.revision || record.ready.leaving)
    return null;
  return { type: "ready", session: record.id, ...record.ready, reason: "shutting down", leaving: true };
}

function reportLeaving(context: ReportContext): HolderAction[] {
  const due = leavingDue(context.holder.basis);
  if (due !== null) return propose(context, "ready", "leaving", [due]);
  settled(context.holder.proposals, "ready");
  return [];
}

/** Groups with a member here that no lease covers (R15). They keep running, but are not granted again. */
function unfitHere({ foreign, probed, basis, localGroups }: Holder): { readonly unfit?: readonly Unfit[] } {
  const { document, level } = basis.view;
  if (document === null || foreign.length + resourcesIn(document).length === 0) return {};
  const unfit = new Map<GroupName, Unfit>();
  const add = (group: GroupName, reason: string, cause: Cause) =>
    unfit.set(group, { group, reason, ...causeAt(level, cause) });
  if (document.nodes.some(({ name, role }) => name === basis.self && role !== "witness"))
    for (const { group, key } of resourcesIn(document))
      if (!probed.has(key) && !foreign.some((each) => each.group === group && each.cause === "found-active"))
        add(group, PHRASES["not-probed"], "not-probed");
  for (const { group, text, cause = "other", advice } of foreign)
    if (group !== null && !advice && basis.view.groups.has(group) && !unfit.has(group))
      add(group, text, cause);
  // A probe passes over what this node has started, also after a false proof has given the group to another (X9).
  for (const { group, specs } of resourcesIn(document)) {
    const lease = basis.view.leases.get(group);
    const holder = lease?.holder?.node;
    // Its own orphaned lease keeps the group back until the Release, which no Ready may follow in a shutdown.
    const isOwnOrphan = lease?.of.state === "orphaned" && lease.of.holder?.node === basis.self;
    if (isOwnOrphan || holder === basis.self || basis.view.groups.get(group)?.proofs !== "hard") continue;
    const isLeft = (name: string) =>
      localGroups
        .get(group)
        ?.members.some((each) => `${group}.${each.name}` === name && !isGone(each.resource));
    const left = specs.find(({ name }) => isLeft(name));
    if (left !== undefined) add(group, describeUnstopped(group, left.name, holder), "found-active");
  }
  return unfit.size === 0 ? {} : { unfit: [...unfit.values()] };
}

const describeUnstopped = (group: GroupName, member: string, holder: string | undefined): string =>
  `${member} ${PHRASES["found-active"]} (its stop has not ended; that node's log says why)` +
  (holder === undefined ? "" : `. ${holder} may use the same disk, so run at once: leasehold stop ${group}`);

/** Reports this node's interfaces when the ledger's record differs. */
export function reportInterfaces(context: ReportContext): HolderAction[] {
  const { basis, proposals } = context.holder;
  const record = openRecord(basis.view, basis.session);
  if (record === null || basis.cards.length === 0 || basis.draining) return [];
  if (areShown(basis.cards, basis.view.cards, basis.view.level)) {
    settled(proposals, "cards");
    return [];
  }
  const interfaces = factsOf(basis.cards, basis.view.level);
  if (interfaces === null) return [];
  const content = interfaces.map(({ name, up, polled }) => `${name} ${up}${polledText(polled)}`).join();
  return propose(context, "cards", content, [{ type: "cards", session: record.id, cards: interfaces }]);
}

export function reportMounts(context: ReportContext): HolderAction[] {
  const due = mountsDue(context.holder);
  if (due !== null) return propose(context, "mounts", JSON.stringify(due), [due]);
  settled(context.holder.proposals, "mounts");
  return [];
}
