/**
 * Members that a node has found active without a lease. The finding outlasts the node's daemon, as they do (X3).
 * Below level 4 each node keeps these records by itself, so the nodes may differ. No command may depend on them.
 */
import type { NodeId } from "../core/types.ts";
import { CAUSES_FROM, hasCause } from "./causes.ts";
import { currentSession } from "./query.ts";
import type { GroupName, Incarnation, Ledger, SessionId, Unfit } from "./types.ts";

export interface ActiveRecord {
  readonly group: GroupName;
  readonly node: NodeId;
  /** The newest that has reported it. A proof that this one has stopped ends the record. */
  readonly incarnation: Incarnation;
}

/** Follows a Ready. A group that the node has not probed yet keeps its record. */
export function recordActive(
  ledger: Ledger,
  { node, incarnation }: SessionId,
  unfit: readonly Unfit[],
): void {
  const isUnprobed = (group: GroupName) =>
    unfit.some((each) => each.group === group && hasCause(each, "not-probed"));
  forgetActive(ledger, (record) => record.node === node && !isUnprobed(record.group));
  const found = unfit.filter((each) => hasCause(each, "found-active"));
  if (found.length > 0)
    ledger.active = [...ledger.active, ...found.map(({ group }) => ({ group, node, incarnation }))];
}

/** Keeps only what the sessions tell, on which all nodes agree at any level. */
export function recallActive(ledger: Ledger): void {
  forgetActive(ledger, () => true);
  for (const { id, ready } of ledger.sessions.values())
    if (ready !== null) recordActive(ledger, id, ready.unfit ?? []);
}

/** The nodes with a record that `recallActive` would drop, or might when the raise of the level is applied. */
export function onlyRemembered(ledger: Ledger): NodeId[] {
  if (ledger.level >= CAUSES_FROM) return [];
  const isTold = ({ node, group }: ActiveRecord): boolean => {
    const { suspect, ready } = currentSession(ledger, node) ?? {};
    const unfit = ready?.unfit?.find((each) => each.group === group);
    return suspect === null && hasCause(unfit, "found-active");
  };
  return ledger.active.flatMap((record) => (isTold(record) ? [] : record.node));
}

/** Replaces the list only if it changes, so that a reader notices that by identity. */
export function forgetActive(ledger: Ledger, isOver: (record: ActiveRecord) => boolean): void {
  if (ledger.active.some(isOver)) ledger.active = ledger.active.filter((record) => !isOver(record));
}
