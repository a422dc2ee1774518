/** Applies a new revision of the document, unless it conflicts with a held lease. */

import type { NodeId } from "../core/types.ts";
import { activeFault, forgetActive } from "./activemembers.ts";
import { CAUSES_FROM } from "./causes.ts";
import { mountsDisk, movedDisk, withDroppedDisks } from "./disks.ts";
import { documentFault, factsOf } from "./document.ts";
import { noteLoss } from "./exposure.ts";
import { closeFormer, forgetTimings } from "./forget.ts";
import { ROUNDS_FROM } from "./levels.ts";
import { carriedInto } from "./outlets.ts";
import { acceptsProof, currentSession, groupSpecOf } from "./query.ts";
import { putLease } from "./records.ts";
import { type CommandOf, type EntryPosition, refuse } from "./refuse.ts";
import { shotFault, withBystanders } from "./shots.ts";
import { sameAddressKey } from "./subnet.ts";
import { forgetMounts } from "./ties.ts";
import {
  type ClusterDocument,
  type GroupName,
  type GroupSpec,
  type Lease,
  type Ledger,
  type LedgerEvent,
  NO_TOKEN,
} from "./types.ts";
import { hasHardProbes, oweProbes } from "./uncleared.ts";

/** How many documents the ledger remembers. */
export const REVISION_LIMIT = 20;

export function configure(ledger: Ledger, at: EntryPosition, command: CommandOf<"configure">): LedgerEvent[] {
  const { baseRevision, document, by, note } = command;
  if (baseRevision !== ledger.revision) {
    return refuse(
      command,
      "revision-mismatch",
      `The document was made from revision ${baseRevision}; revision ${ledger.revision} is in force.`,
    );
  }
  const invalid = documentFault(document);
  if (invalid !== null) return refuse(command, "document-invalid", invalid);
  const held = heldFault(ledger, document);
  if (held !== null) return refuse(command, "group-held", held);
  // Below that level the nodes may differ in these records, and only the leader refuses.
  const active = ledger.level >= CAUSES_FROM ? activeFault(ledger, document) : null;
  if (active !== null) return refuse(command, "group-held", `A disk may be in use: ${active}.`);
  const shot = shotFault(ledger, document);
  if (shot !== null) return refuse(command, "voter-needed", `${shot}.`);
  const former = document.nodes.find(({ name }) => ledger.retired.has(name));
  if (former !== undefined) {
    // A peer that remembers the removed node would mistake the new one for it (Raft rule 35).
    const text = `${former.name} was a node of this cluster and was removed; a new node needs a name of its own.`;
    return refuse(command, "document-invalid", text);
  }

  return accept(ledger, at, document, by, note);
}

const REORPHANED_FROM = 4;

/** Puts the document in force and drops the state of the groups and nodes that it removes. */
export function accept(
  ledger: Ledger,
  at: EntryPosition,
  document: ClusterDocument,
  by: string,
  note: string,
): LedgerEvent[] {
  for (const { name } of ledger.document?.nodes ?? []) {
    if (!document.nodes.some((node) => node.name === name)) ledger.retired.add(name);
  }
  for (const { name } of ledger.document?.nodes ?? [])
    if (!document.nodes.some((node) => node.name === name) && currentSession(ledger, name) === null)
      noteLoss(ledger, name);
  keepProofs(ledger);
  const before = { document: ledger.document };
  ledger.document = document;
  ledger.revision += 1;
  const { revision } = ledger;
  ledger.revisions.push({ revision, index: at.index, at: at.at, by, note, document });
  if (ledger.revisions.length > REVISION_LIMIT) ledger.revisions.shift();
  ledger.timings.push({ revision, ttl: document.timing.ttl, rho: document.timing.rho });
  const events = reconcile(ledger, document, before);
  forgetTimings(ledger);
  return [{ type: "configured", revision }, ...events];
}

/** A lease of an older ledger lacks `accepts`. It keeps that of the outgoing document (N10). */
function keepProofs(ledger: Ledger): void {
  for (const lease of ledger.leases.values()) {
    const spec = groupSpecOf(ledger, lease.group);
    if (lease.accepts !== undefined || lease.state === "vacant" || spec === null) continue;
    putLease(ledger, { ...lease, accepts: spec.accepts });
  }
}

/** Brings the state of each group and node in line with the document. */
function reconcile(
  ledger: Ledger,
  document: ClusterDocument,
  before: Pick<Ledger, "document">,
): LedgerEvent[] {
  const events: LedgerEvent[] = [];
  const nodes = new Set(document.nodes.map((n) => n.name));
  for (const lease of [...ledger.leases.values()]) {
    const spec = groupSpecOf(ledger, lease.group);
    if (spec === null) {
      ledger.leases.delete(lease.group);
      continue;
    }
    let kept = lease;
    if (lease.state !== "vacant" && !usesExactly(lease, spec))
      kept = { ...kept, mayAnswer: withAddresses(lease.mayAnswer, spec) };
    if (lease.state !== "vacant" && ledger.level >= ROUNDS_FROM) {
      const mayAnswer = withDroppedDisks(kept.mayAnswer, groupSpecOf(before, lease.group), spec);
      if (mayAnswer !== kept.mayAnswer) kept = { ...kept, mayAnswer };
    }
    if (lease.move !== null && !nodes.has(lease.move.to)) {
      const reason = `${lease.move.to} is no node of revision ${ledger.revision} any more`;
      events.push({ type: "move-ended", group: lease.group, requestId: lease.move.requestId, reason });
      kept = { ...kept, move: null };
    }
    const unproven = nowUnproven(ledger, lease, spec, nodes);
    if (unproven !== null) {
      const { exclusive: mayAnswer } = factsOf(spec);
      kept = { ...kept, state: "orphaned", stopped: null, claim: null, accepts: spec.accepts, mayAnswer };
      const reason = `${lease.group} no longer accepts the kernel guard as proof that ${unproven.node} has stopped`;
      events.push({ type: "orphaned", group: lease.group, session: unproven, reason });
    }
    if (kept !== lease) putLease(ledger, kept);
  }
  for (const group of document.groups) {
    if (!ledger.leases.has(group.name)) putLease(ledger, neverHeld(group.name));
  }
  for (const name of [...ledger.stopped.keys()]) if (!ledger.leases.has(name)) ledger.stopped.delete(name);
  for (const name of [...ledger.maintained.keys()]) {
    if (name !== null && !ledger.leases.has(name)) ledger.maintained.delete(name);
  }
  // `ledger.stores` keeps a removed node: a candidate may still ask for its vote, and no other store may use
  // its name (R13.4, Raft rule 35).
  for (const known of [ledger.standby, ledger.cards, ledger.restarts, ledger.watchdogs, ledger.shots]) {
    for (const node of [...known.keys()]) if (!nodes.has(node)) known.delete(node);
  }
  // A removed node falls silent by itself.
  for (const [node, shot] of ledger.shots)
    ledger.shots.set(node, withBystanders(shot, shot.bystanders?.filter((each) => nodes.has(each)) ?? []));
  ledger.readings = ledger.readings.filter(({ node }) => nodes.has(node));
  ledger.outlets = [...carriedInto(ledger.outlets, document, before.document)];
  forgetActive(ledger, ({ node, group }) => !nodes.has(node) || !ledger.leases.has(group));
  forgetMounts(ledger, ({ node }) => !nodes.has(node));
  // No probe might end such a record.
  forgetActive(ledger, ({ group, freedAt, isUncleared }) =>
    isUncleared
      ? !hasHardProbes(ledger, group)
      : freedAt !== undefined && !mountsDisk(groupSpecOf(ledger, group)),
  );
  events.push(...closeFormer(ledger, nodes));
  oweProbes(ledger, before.document);
  return events;
}

/** The last holder of a vacant group whose proof no longer counts. Only an orphan can get a better one (N10). */
function nowUnproven(ledger: Ledger, { state, stopped }: Lease, spec: GroupSpec, nodes: ReadonlySet<NodeId>) {
  if (ledger.level < REORPHANED_FROM || state !== "vacant" || stopped?.kind !== "guard") return null;
  return acceptsProof(spec, stopped) || !nodes.has(stopped.session.node) ? null : stopped.session;
}

/** Adds the group's current addresses and disks to those that its holder may already use. */
const withAddresses = (before: readonly string[], spec: GroupSpec): readonly string[] => {
  const own = factsOf(spec).exclusive;
  return own.every((ip) => before.includes(ip)) ? before : [...new Set([...before, ...own])];
};

/** Whether the holder may use just what `spec` has. In a valid document no other group has any of it. */
function usesExactly({ mayAnswer }: Lease, spec: GroupSpec): boolean {
  const { exclusive } = factsOf(spec);
  return mayAnswer.length === exclusive.length && mayAnswer.every((ip, i) => ip === exclusive[i]);
}

/** The group of each IP and MAC address, by `sameAddressKey`. */
function ownersIn({ groups }: ClusterDocument): Map<string, GroupName> {
  const owners = new Map<string, GroupName>();
  for (const group of groups) {
    const { addresses, macs } = factsOf(group);
    for (const key of addresses.concat(macs)) owners.set(key, group.name);
  }
  return owners;
}

const neverHeld = (group: GroupName): Lease => ({
  group,
  state: "vacant",
  token: NO_TOKEN,
  holder: null,
  reason: "",
  grantedOn: null,
  stopped: { kind: "never-held" },
  claim: null,
  mayAnswer: [],
  move: null,
  heir: null,
  promised: false,
  lastMoveRequest: null,
  report: null,
  failures: new Map(),
});

const isWitnessIn = (document: ClusterDocument, node: NodeId): boolean =>
  document.nodes.some(({ name, role }) => name === node && role === "witness");

/**
 * Returns why the document conflicts with a held or orphaned lease, or null.
 *
 * A held group's addresses may change. None that it had under this grant may go to another group, because a
 * lagging holder still answers for it (P1). Its accepted proofs may change too, but those of the grant apply
 * until the holder is ready for the new revision (N10).
 */
function heldFault(ledger: Ledger, document: ClusterDocument): string | null {
  const nodes = new Set(document.nodes.map((n) => n.name));
  const specs = new Map(document.groups.map((g) => [g.name, g]));
  let owners: Map<string, GroupName> | undefined;
  for (const lease of ledger.leases.values()) {
    if (lease.state === "vacant" || lease.holder === null) continue;
    const where =
      lease.state === "held" ? `is held by ${lease.holder.node}` : `may still run on ${lease.holder.node}`;
    const spec = specs.get(lease.group);
    if (spec === undefined) return `The group ${lease.group} ${where} and cannot be removed.`;
    for (const ip of usesExactly(lease, spec) ? [] : lease.mayAnswer) {
      owners ??= ownersIn(document);
      const owner = owners.get(sameAddressKey(ip)) ?? lease.group;
      if (owner === lease.group) continue;
      return `The group ${lease.group} ${where}; its address ${ip} cannot go to ${owner} before it is released.`;
    }
    const moved = movedDisk(lease, ledger.document, document);
    if (moved !== null)
      return `The group ${lease.group} ${where}; its ${moved.disk} cannot go to ${moved.to} before it is released.`;
    if (isWitnessIn(document, lease.holder.node)) {
      return `The node ${lease.holder.node} cannot become a witness: ${lease.group} ${where}.`;
    }
    const { heir } = lease;
    if (heir !== null && !nodes.has(heir.session.node))
      return `The node ${heir.session.node} cannot be removed: ${lease.group} is about to go to it.`;
    if (heir !== null && isWitnessIn(document, heir.session.node))
      return `The node ${heir.session.node} cannot become a witness: ${lease.group} is about to go to it.`;
    if (!nodes.has(lease.holder.node)) {
      return `The node ${lease.holder.node} cannot be removed: ${lease.group} ${where}.`;
    }
  }
  return null;
}
