/** Operator requests about nodes and groups, and a node's report of its interfaces. Each is idempotent. */

import { changeKeys, nodeRevokedBy } from "./keys.ts";
import { polledText, pollingFaults } from "./polled.ts";
import { currentSession, leaseOf, nodeSpecOf } from "./query.ts";
import { putLease } from "./records.ts";
import { type CommandOf, type EntryPosition, liveOr, nameOf, refuse } from "./refuse.ts";
import { unknownGroup } from "./succession.ts";
import { type InterfaceFact, type Ledger, type LedgerEvent, sameSession } from "./types.ts";

/** A node on standby is granted nothing. services/ releases the groups that it holds. */
export function standby(ledger: Ledger, command: CommandOf<"standby">): LedgerEvent[] {
  const { node, on, by } = command;
  if (nodeSpecOf(ledger, node) === null) {
    return refuse(command, "unknown-node", `${node} is not a node of revision ${ledger.revision}.`);
  }
  const known = ledger.standby.get(node);
  if ((known !== undefined) === on) {
    const detail = known === undefined ? `${node} is online already.` : `${node} is on standby by ${known}.`;
    return refuse(command, "duplicate", detail);
  }
  if (on) ledger.standby.set(node, by);
  else ledger.standby.delete(node);
  return [{ type: "standby", node, on, by }];
}

/** Starts or stops a group. A stopped group is released and not granted again, and its move ends. */
export function want(ledger: Ledger, command: CommandOf<"want">): LedgerEvent[] {
  const { group, running, by } = command;
  const lease = leaseOf(ledger, group);
  if (lease === null) return unknownGroup(command, group);
  const known = ledger.stopped.get(group);
  if ((known === undefined) === running) {
    const detail =
      known === undefined ? `${group} is wanted running already.` : `${group} was stopped by ${known}.`;
    return refuse(command, "duplicate", detail);
  }
  const events: LedgerEvent[] = [{ type: "wanted", group, running, by }];
  if (running) {
    ledger.stopped.delete(group);
    return events;
  }
  ledger.stopped.set(group, by);
  if (lease.move !== null) {
    events.push({
      type: "move-ended",
      group,
      requestId: lease.move.requestId,
      reason: `${group} was stopped by ${by}`,
    });
  }
  putLease(ledger, { ...lease, move: null, claim: null });
  return events;
}

/** Sets maintenance for one group, or for all (null). The two settings are independent. */
export function maintain(ledger: Ledger, command: CommandOf<"maintain">): LedgerEvent[] {
  const { group, on, by } = command;
  if (group !== null && leaseOf(ledger, group) === null) return unknownGroup(command, group);
  const known = ledger.maintained.get(group);
  const what = group ?? "every group";
  if ((known !== undefined) === on) {
    const detail =
      known === undefined
        ? `There is no maintenance of ${what} to end.`
        : `The maintenance of ${what} was begun by ${known}.`;
    return refuse(command, "duplicate", detail);
  }
  if (on) ledger.maintained.set(group, by);
  else ledger.maintained.delete(group);
  return [{ type: "maintained", group, on, by }];
}

/** From this level on, a Restart without a request withdraws the one on record (H5). */
export const WITHDRAWAL_FROM = 4;

/** The event names the session that must hand over, so that replaying the log causes no second restart. */
export function restart(ledger: Ledger, command: CommandOf<"restart">): LedgerEvent[] {
  const { node, requestId, by } = command;
  if (nodeSpecOf(ledger, node) === null) {
    return refuse(command, "unknown-node", `${node} is not a node of revision ${ledger.revision}.`);
  }
  const known = ledger.restarts.get(node);
  if (requestId === "" && ledger.level >= WITHDRAWAL_FROM) {
    if (!ledger.restarts.delete(node)) return refuse(command, "duplicate", `${node} is not restarting.`);
    return [{ type: "restart-withdrawn", node }];
  }
  if (known?.requestId === requestId) {
    return refuse(
      command,
      "duplicate",
      `The request ${requestId} to restart ${node} has been taken already.`,
    );
  }
  const current = currentSession(ledger, node);
  if (current === null) {
    return refuse(command, "not-ready", `${node} has no open session; there is no daemon to restart.`);
  }
  if (known !== undefined && known.session.incarnation === current.id.incarnation) {
    return refuse(command, "duplicate", `${node} is restarting already, as ${known.requestId} asked.`);
  }
  ledger.restarts.set(node, { requestId, session: current.id });
  return [{ type: "restart-wanted", node, session: current.id, requestId, by }];
}

export function cards(ledger: Ledger, command: CommandOf<"cards">): LedgerEvent[] {
  const live = liveOr(ledger, command, command.session);
  if ("refusal" in live) return live.refusal;
  const { id } = live.record;
  if (!sameSession(currentSession(ledger, id.node)?.id ?? null, id)) {
    return refuse(command, "session-not-current", `${nameOf(id)} has been superseded by a newer one.`);
  }
  const known = ledger.cards.get(id.node);
  if (known !== undefined && sameInterfaces(known, command.cards)) {
    return refuse(command, "duplicate", `${id.node} has said so already.`);
  }
  ledger.cards.set(id.node, command.cards);
  const down = command.cards.filter((iface) => !iface.up).map((iface) => iface.name);
  const faults = pollingFaults(command.cards);
  return [{ type: "cards", session: id, down, ...(faults.length > 0 && { faults }) }];
}

const textOf = (iface: InterfaceFact): string =>
  JSON.stringify([
    iface.name,
    iface.role,
    iface.up,
    polledText(iface.polled),
    iface.addresses.map((a) => [a.ip, a.prefix]),
  ]);
const sameInterfaces = (a: readonly InterfaceFact[], b: readonly InterfaceFact[]): boolean =>
  a.map(textOf).join() === b.map(textOf).join();

export function changeKey(ledger: Ledger, { at }: EntryPosition, command: CommandOf<"key">): LedgerEvent[] {
  const node = nodeRevokedBy(command);
  if (node !== null && nodeSpecOf(ledger, node) !== null)
    return refuse(
      command,
      "invalid",
      `${node} is a node of the cluster; remove it, or revoke its older keys.`,
    );
  const outcome = changeKeys(ledger.keys ?? [], command, at);
  if ("code" in outcome) return refuse(command, outcome.code, outcome.detail);
  ledger.keys = outcome.keys;
  // A lagging node would refuse a later machine of this name, which may lead by then (K4).
  if (node !== null) ledger.retired.add(node);
  return [{ ...command, type: "key-changed" }];
}
