/** The commands that request a move, cancel it, and forgive a group's failure on a node. */
import { keepsRefused } from "./causes.ts";
import { levelOf } from "./levels.ts";
import { currentSession, groupSpecOf, interfaceFault, leaseOf, nodeSpecOf, unreadiness } from "./query.ts";
import { putLease } from "./records.ts";
import { type CommandOf, refuse } from "./refuse.ts";
import { unknownGroup, unwantedThere } from "./succession.ts";
import { tieAgainst } from "./ties.ts";
import type { Ledger, LedgerEvent } from "./types.ts";

/** The first release accepts a move to a node whose interface is down, and all replicas must agree. */
const INTERFACES_COUNT_FROM_LEVEL = 2;

/**
 * Records the move on the lease. The holder then stops and releases the group. A target that cannot take the
 * group is refused, because the holder would stop for nothing. An earlier failure on the target is forgiven,
 * because the operator chose that node.
 */
export function move(ledger: Ledger, command: CommandOf<"move">): LedgerEvent[] {
  const { group, to, requestId } = command;
  const lease = leaseOf(ledger, group);
  const spec = groupSpecOf(ledger, group);
  if (lease === null || spec === null) return unknownGroup(command, group);
  if (nodeSpecOf(ledger, to) === null) {
    return refuse(command, "unknown-node", `${to} is not a node of revision ${ledger.revision}.`);
  }
  if (lease.lastMoveRequest === requestId) {
    return refuse(command, "duplicate", `The request ${requestId} to move ${group} has been taken already.`);
  }
  const events: LedgerEvent[] = [];
  const replaced = lease.move;
  const dropReplaced = (): void => {
    if (replaced === null) return;
    const reason = `replaced by a newer wish, ${requestId}`;
    events.push({ type: "move-ended", group, requestId: replaced.requestId, reason });
  };
  if (lease.state === "held" && lease.holder?.node === to) {
    dropReplaced();
    putLease(ledger, { ...lease, move: null, lastMoveRequest: requestId });
    return [...events, { type: "move-ended", group, requestId, reason: `${to} has it already` }];
  }
  if (lease.refusedOn?.includes(to))
    return refuse(command, "not-ready", `${to} has refused a member of ${group}; see \`leasehold status\`.`);
  const unwanted = unwantedThere(ledger, command, group, to);
  if (unwanted !== null) return unwanted;
  const session = currentSession(ledger, to);
  if (session === null)
    return refuse(command, "not-ready", `${to} cannot take ${group}: it has no open session.`);
  if (session.suspect !== null) {
    const since = session.suspect.index;
    return refuse(command, "not-ready", `${to} cannot take ${group}: it is suspected since ${since}.`);
  }
  const unready = unreadiness(ledger, session, spec) ?? tieAgainst(ledger, group, session.id);
  if (unready !== null) return refuse(command, "not-ready", `${to} cannot take ${group}: it ${unready}.`);
  const fault =
    levelOf(ledger) < INTERFACES_COUNT_FROM_LEVEL ? null : interfaceFault(ledger, spec, to, "card");
  if (fault !== null) return refuse(command, "not-ready", `${to} ${fault}.`);
  dropReplaced();
  const failures = new Map(lease.failures);
  if (failures.delete(to)) events.push({ type: "forgiven", group, node: to });
  putLease(ledger, { ...lease, move: { to, requestId }, lastMoveRequest: requestId, failures });
  return [...events, { type: "move-wanted", group, to, requestId, ...(command.by && { by: command.by }) }];
}

export function cancelMove(ledger: Ledger, command: CommandOf<"cancel-move">): LedgerEvent[] {
  const { group, requestId, reason } = command;
  const lease = leaseOf(ledger, group);
  if (lease === null) return unknownGroup(command, group);
  if (lease.move === null || lease.move.requestId !== requestId) {
    return refuse(command, "no-such-move", `No move ${requestId} of ${group} is under way.`);
  }
  putLease(ledger, { ...lease, move: null });
  return [{ type: "move-ended", group, requestId, reason }];
}

export function forgive(ledger: Ledger, command: CommandOf<"forgive">): LedgerEvent[] {
  const { group, node } = command;
  const lease = leaseOf(ledger, group);
  if (lease === null) return unknownGroup(command, group);
  // A refused member is not watched until it has stopped, so no word covers the rest of that time (G14).
  if (keepsRefused(lease.report) && lease.holder?.node === node) {
    const detail = `${node} has refused a member of ${group}. End the maintenance, and then repeat this.`;
    return refuse(command, "maintained", detail);
  }
  if (lease.state !== "vacant" && lease.holder?.node === node && lease.refusedOn?.includes(node)) {
    const detail = `${node} has refused a member of ${group}. Repeat this once that node has stopped the group.`;
    return refuse(command, "not-ready", detail);
  }
  // A request may be repeated long after the operator has looked.
  if (lease.refusedOn?.includes(node) && (lease.failures.get(node) ?? 0n) > (command.token ?? 0n)) {
    const detail = `${node} has refused a member of ${group} since this request was made. See \`leasehold status\`.`;
    return refuse(command, "stale-token", detail);
  }
  const failures = new Map(lease.failures);
  if (!failures.delete(node)) {
    return refuse(command, "duplicate", `No failure of ${group} on ${node} is remembered.`);
  }
  putLease(ledger, { ...lease, failures });
  return [{ type: "forgiven", group, node }];
}
