/** What any node can tell from its ledger about awaited proofs and watchdogs, for status. */
import type { NodeId } from "../consensus/core/types.ts";
import { findingOf } from "../consensus/ledger/outlets.ts";
import { currentSession, nodeSpecOf } from "../consensus/ledger/query.ts";
import { awayAndUntested, describeUntested, isHeld, shotsInTheWay } from "../consensus/ledger/shots.ts";
import type { Ledger, Outlet } from "../consensus/ledger/types.ts";
import { awaitsProof, executorOf, neededShots } from "../consensus/ledger/unproven.ts";
import { recentProofs, SHOT_LIMITS } from "./policy.ts";
import { wantedWatchdog } from "./watchdog.ts";

/** Whether a watchdog is on record for the node's newest incarnation (R9). */
export function mustDieOnSilence(ledger: Ledger, node: NodeId): boolean {
  const record = ledger.watchdogs.get(node);
  const newest = currentSession(ledger, node)?.id ?? ledger.ended.get(node);
  return record !== undefined && record.armed !== null && record.incarnation === newest?.incarnation;
}

export function proofWarnings(ledger: Ledger, wallClock: number): string[] {
  const nodes = ledger.document?.nodes ?? [];
  const unarmed = nodes
    .filter(({ name }) => wantedWatchdog(ledger, name) !== null && currentSession(ledger, name) !== null)
    .filter(({ name }) => !mustDieOnSilence(ledger, name))
    .map(({ name }) => `${name} has not armed its watchdog; its own status says why`);
  const lost = new Set<NodeId>();
  for (const lease of ledger.leases.values())
    if (lease.holder !== null && awaitsProof(ledger, lease, "operator")) lost.add(lease.holder.node);
  // A pair describes its takeover itself.
  const voters = nodes.filter(({ voter }) => voter);
  if (voters.length < 3) for (const { name } of voters) lost.delete(name);
  return [...unarmed, ...[...lost].map((node) => describeWait(ledger, node, wallClock))];
}

function describeWait(ledger: Ledger, node: NodeId, wallClock: number): string {
  if (currentSession(ledger, node) !== null)
    return (
      `${node} is back, but has not released its former groups. ` +
      `If that lasts, switch it off and run leasehold fence confirm ${node}`
    );
  const reset = mustDieOnSilence(ledger, node) ? "; the cluster waits for its watchdog" : "";
  const confirm = `you are sure that ${node} is off, run leasehold fence confirm ${node}`;
  const hindrance = hindranceOf(ledger, node, wallClock);
  const executor = executorOf(
    ledger,
    neededShots(ledger).filter(({ target }) => target === node),
  );
  const held = shotsInTheWay(ledger, executor?.node ?? node, node).find((other) =>
    isHeld(ledger, ledger.shots.get(other)!),
  );
  if (hindrance === null && held !== undefined)
    return (
      `${node} is not shot, because the kernel of ${ledger.shots.get(held)?.heldBy} may still send an order to ` +
      `switch ${held} off, and no majority would be left${reset}. If ${confirm}`
    );
  if (hindrance === null && executor !== null)
    return (
      `${node} is not proven to be off yet: ${executor.node}, its successor, switches it off${reset}. ` +
      `leasehold fence history shows the result. If that has failed, and ${confirm}`
    );
  const why = hindrance ?? "no node is to take its groups now, so it is not shot";
  return `${node} is not proven to be off: ${why}${reset}. If ${confirm}`;
}

function hindranceOf(ledger: Ledger, node: NodeId, wallClock: number): string | null {
  const levels = nodeSpecOf(ledger, node)?.power;
  if (levels === undefined) return "it has no fence device";
  const isWrong = (outlet: Outlet): boolean =>
    findingOf(ledger.outlets, ledger.document, node, outlet) === "wrong";
  if (levels.every((level) => level.some(isWrong)))
    return "its outlet may feed another machine, so it gives no proof";
  if (recentProofs(ledger, node, wallClock).length >= SHOT_LIMITS.shots)
    return "it was switched off three times in ten minutes, and is not shot again";
  const untested = awayAndUntested(ledger, node);
  const shot = untested.find((name) => ledger.shots.has(name));
  const remedy = shot === undefined ? "" : `. To bring ${shot} back, run leasehold fence ${shot} --on`;
  if (untested.length > 0) return describeUntested(node, untested) + remedy;
  const silent = (ledger.shots.get(node)?.bystanders ?? []).filter(
    (name) => nodeSpecOf(ledger, name) !== null && currentSession(ledger, name) === null,
  );
  if (silent.length > 0)
    return `${silent.join(" and ")} fell silent too, so the shot may have hit the wrong machine`;
  return null;
}
