/**
 * The one node on which an operator may work on a group's disks (X11). Its record counts as a member that is active
 * there (X3), because the node cannot report an `fsck` once it is cut off.
 */
import type { NodeId } from "../core/types.ts";
import { type ActiveRecord, forgetActive, freeRecordOf } from "./activemembers.ts";
import { mountsDisk } from "./disks.ts";
import { currentSession, groupSpecOf, isWitness, maintainedBy } from "./query.ts";
import { putLease } from "./records.ts";
import { type EntryPosition, liveOr, refuse } from "./refuse.ts";
import type { GroupName, Lease, Ledger, LedgerEvent, SessionId } from "./types.ts";

export type FreeDisksCommand = {
  readonly type: "free-disks";
  readonly group: GroupName;
  readonly session: SessionId;
};

export type FreeDisksEvent = {
  readonly type: "disks-freed";
  readonly group: GroupName;
  readonly node: NodeId;
};

/** Where the disks should be free, or null. Only an operator's `standby` passes them on, and no shutdown. */
export function nodeMeantForDisks(
  ledger: Ledger,
  { group, state, holder, disks, freedOn }: Lease,
): NodeId | null {
  if (disks === undefined || (!ledger.stopped.has(group) && maintainedBy(ledger, group) === null))
    return null;
  if (!mountsDisk(groupSpecOf(ledger, group))) return null;
  if (state !== "vacant") return state === "held" ? (holder?.node ?? null) : null;
  const active = ledger.active.filter((each) => each.group === group && each.freedAt === undefined);
  if (active.length > 0) return active.every(({ node }) => node === active[0]!.node) ? active[0]!.node : null;
  const full = (ledger.document?.nodes ?? []).flatMap(({ name, role }) => (role === "witness" ? [] : name));
  const former = freedOn ?? holder?.node;
  const nodes = [...full.filter((name) => name === former), ...full];
  return nodes.find((name) => !ledger.standby.has(name)) ?? nodes[0] ?? null;
}

/** That node, if it can take the record now. */
export function nodeForFreeDisks(ledger: Ledger, lease: Lease): NodeId | null {
  const node = nodeMeantForDisks(ledger, lease);
  const record = node === null || isWitness(ledger, node) ? null : currentSession(ledger, node);
  return record === null || record.ready?.leaving ? null : node;
}

/** Replaces the node's own record, so that a late answer to that one ends nothing. */
export function freeDisks(ledger: Ledger, at: EntryPosition, command: FreeDisksCommand): LedgerEvent[] {
  const { group, session } = command;
  const { node, incarnation } = session;
  const live = liveOr(ledger, command, session);
  if ("refusal" in live) return live.refusal;
  if (currentSession(ledger, node) !== live.record)
    return refuse(command, "session-not-current", `${node} has a newer session.`);
  const lease = ledger.leases.get(group);
  const before = freeRecordOf(ledger, group);
  if (lease === undefined || nodeForFreeDisks(ledger, lease) !== node || (before?.node ?? node) !== node)
    return refuse(command, "duplicate", `The disks of ${group} are not for ${node} now.`);
  forgetActive(ledger, (record) => record === before);
  const record: ActiveRecord = { group, node, incarnation, freedAt: at.index };
  ledger.active = [...ledger.active, record];
  putLease(ledger, { ...lease, freedOn: node });
  return [{ type: "disks-freed", group, node }];
}
