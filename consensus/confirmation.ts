/**
 * Turns an operator's confirmation that a node is off into a ledger command. It is refused while any node
 * hears that node, while its session may be valid, or if its name was not typed. The node that takes the
 * request may know less than the leader, so the leader checks again before it appends.
 */
import { operatorEvidence } from "../fencing/evidence.ts";
import { type Judged, NEVER_SEEN, refuse } from "../fencing/types.ts";
import type { Millis, NodeId } from "./core/types.ts";
import { currentSession, nodeSpecOf, sessionsOf } from "./ledger/query.ts";
import type { Command, Incarnation, Ledger } from "./ledger/types.ts";
import { heardOf, newestOf, type PeerLiveness, reportOf } from "./sessions/liveness.ts";

const FOR_FORMER_STORE =
  ". Its new store cannot answer for the groups of the former one: switch the machine off, confirm, and switch it on";

/** Whether a group waits for a proof about a store of the node that has been replaced (R13.5). */
export function isLeftByFormerStore({ leases, stores }: Ledger, node: NodeId): boolean {
  const since = stores.get(node)?.since ?? NEVER_SEEN;
  return [...leases.values()].some(
    ({ state, holder }) => state === "orphaned" && holder?.node === node && holder.incarnation < since,
  );
}

export function stopByConfirmation(
  ledger: Ledger,
  liveness: PeerLiveness,
  self: NodeId,
  { node, typed, by }: { readonly node: NodeId; readonly typed: string; readonly by: string },
  suspectAfter: Millis,
  now: Millis,
): Judged<Command> {
  if (node === self) return refuse(`${node} is the node that you are asking: it is not down`);
  if (nodeSpecOf(ledger, node) === null) return refuse(`${node} is not a node of the cluster`);
  const hearer = whoHears(liveness, node, suspectAfter, now);
  const advice = isLeftByFormerStore(ledger, node) ? FOR_FORMER_STORE : "";
  if (hearer === self) return refuse(`${node} is heard: it is not down${advice}`);
  if (hearer !== null) return refuse(`${hearer} hears ${node}: it is not down${advice}`);
  const known = currentSession(ledger, node)?.id ?? ledger.ended.get(node);
  const incarnation = Math.max(newestOf(liveness, node) ?? NEVER_SEEN, known?.incarnation ?? NEVER_SEEN);
  const judged = operatorEvidence(node, typed, by, incarnation as Incarnation, now);
  if (!judged.ok) return judged;
  const { description: evidence } = judged.value;
  const stop = {
    node,
    incarnation: incarnation as Incarnation,
    kind: "operator",
    by: self,
    evidence,
  } as const;
  return { ok: true, value: { type: "prove-stop", ...stop, attempts: [] } };
}

/** Returns a node that is known to hear `node`, preferring this one, or null. */
function whoHears(liveness: PeerLiveness, node: NodeId, suspectAfter: Millis, now: Millis): NodeId | null {
  const lately = (at: Millis): boolean => now - at < suspectAfter;
  const own = heardOf(liveness, node);
  if (own !== null && lately(own.receivedAt)) return liveness.self;
  for (const [peer, { heard }] of liveness.peers) {
    if (peer === node || heard === null || !lately(heard.receivedAt)) continue;
    const report = reportOf(heard.reports, node);
    if (report !== undefined && lately(heard.receivedAt - report.age)) return peer;
  }
  return null;
}

/** The prefix of the temporary refusal. Callers recognise it and retry the confirmation. */
export const STILL_COVERED = "the lease of";

/**
 * Returns a refusal until the node's session has ended, and then null. In a majority cluster, a silent node
 * may serve until then. So even a wrong confirmation cannot cause two holders (P1).
 */
export function whyCovered(ledger: Ledger, command: Command): string | null {
  if (command.type !== "prove-stop" || command.kind !== "operator") return null;
  const { node, incarnation } = command;
  const covered = sessionsOf(ledger, node).some(({ id }) => id.incarnation <= incarnation);
  return covered
    ? `${STILL_COVERED} ${node} has not run out yet; only a majority of the voters can end it`
    : null;
}

/** Whether the leader must refuse a confirmation that a peer has forwarded. */
export function isMistaken(
  ledger: Ledger,
  liveness: PeerLiveness,
  command: Command,
  suspectAfter: Millis,
  now: Millis,
): boolean {
  if (command.type !== "prove-stop" || command.kind !== "operator") return false;
  return whoHears(liveness, command.node, suspectAfter, now) !== null || whyCovered(ledger, command) !== null;
}
