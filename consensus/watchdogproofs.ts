/** The `watchdog` proof where a majority decides: the node has had no session for the whole wait (R9, F5). */
import { watchdogEvidence, watchdogMargin } from "../fencing/evidence.ts";
import type { Millis, NodeId } from "./core/types.ts";
import type { LeaderRuleView, LeaderTask } from "./leaderrules.ts";
import { currentSession } from "./ledger/query.ts";
import { type Command, type Lease, type SessionId, sameSession } from "./ledger/types.ts";
import { awaitsProof } from "./ledger/unproven.ts";

/** For each node, its last session and when this node first saw it ended. */
export type Absences = Map<NodeId, { readonly ended: SessionId; readonly since: Millis }>;

/** The leader must have caught up. No node can then know of an Open that it has not applied itself. */
export function resetByWatchdog(
  absences: Absences,
  { self, ledger, timing, now }: LeaderRuleView,
): LeaderTask[] {
  const tasks: LeaderTask[] = [];
  for (const [node, { incarnation, armed }] of ledger.watchdogs) {
    const ended = ledger.ended.get(node);
    if (armed === null || ended === undefined || currentSession(ledger, node) !== null) continue;
    const known = absences.get(node);
    // The node has fed its watchdog under each session, so the wait begins anew after each (F5).
    const since = known !== undefined && sameSession(known.ended, ended) ? known.since : now;
    absences.set(node, { ended, since });
    const waits = (lease: Lease): boolean =>
      lease.holder?.node === node &&
      lease.holder.incarnation <= incarnation &&
      awaitsProof(ledger, lease, "watchdog");
    if (![...ledger.leases.values()].some(waits)) continue;
    const mustDieOnSilence = { incarnation, timeout: armed.timeout };
    const margin = watchdogMargin(armed.timeout, timing.rho);
    const judged = watchdogEvidence(
      { node, incarnation, mustDieOnSilence, acknowledgedAt: since, timing, margin },
      now,
    );
    if (!judged.ok) continue;
    const evidence = judged.value.description;
    const stop: Command = {
      type: "prove-stop",
      node,
      incarnation,
      kind: "watchdog",
      by: self,
      evidence,
      attempts: [],
    };
    tasks.push({ key: `watchdog ${node}`, commands: [stop] });
  }
  return tasks;
}
