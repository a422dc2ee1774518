/**
 * A Promise names the planned successor, which becomes the holder as soon as the current one has stopped (S1
 * to S6). It may serve once it receives the handoff. The ledger does not see that message, so it assumes that
 * a planned successor is serving.
 */
import { exclusiveTo } from "./addressoptions.ts";
import { forgetTimings } from "./forget.ts";
import { groupSpecOf, leaseOf, tokenOf, unreadiness } from "./query.ts";
import { putLease } from "./records.ts";
import { type CommandOf, type EntryPosition, nameOf, refuse } from "./refuse.ts";
import { staleToken, successorFor, unknownGroup } from "./succession.ts";
import { tieAgainst } from "./ties.ts";
import type {
  GroupSpec,
  Lease,
  Ledger,
  LedgerEvent,
  PlannedSuccessor,
  Proof,
  ProofKind,
  SessionId,
  StopKind,
} from "./types.ts";

/** A planned successor may be serving when its session ends, so its guard must count as a proof (S1). */
const NEEDED: readonly ProofKind[] = ["released", "guard"];

/** Whether the group accepts the proofs that a Promise needs. */
export const mayBePromised = (spec: GroupSpec): boolean =>
  NEEDED.every((kind) => spec.accepts.includes(kind));

/** The successor must meet the conditions of a Grant. The holder keeps the lease meanwhile (S1). */
export function promise(ledger: Ledger, at: EntryPosition, command: CommandOf<"promise">): LedgerEvent[] {
  const { group, successor, fromToken, reason } = command;
  const lease = leaseOf(ledger, group);
  const spec = groupSpecOf(ledger, group);
  if (lease === null || spec === null) return unknownGroup(command, group);
  if (fromToken !== lease.token) return staleToken(command, lease, fromToken);
  if (lease.state !== "held" || lease.holder === null) {
    return refuse(command, "not-held", `${group} is ${lease.state}: there is nobody to hand it on.`);
  }
  if (lease.heir !== null) {
    return refuse(command, "promised", `${group} is promised to ${nameOf(lease.heir.session)} already.`);
  }
  if (lease.holder.node === successor.node) {
    return refuse(command, "not-ready", `${successor.node} has ${group} already.`);
  }
  const fit = successorFor(ledger, command, successor);
  if ("refusal" in fit) return fit.refusal;
  const unready = unreadiness(ledger, fit.record, spec) ?? tieAgainst(ledger, group, successor);
  if (unready !== null) return refuse(command, "not-ready", `${successor.node} ${unready}.`);
  if (!mayBePromised(spec)) {
    const accepted = spec.accepts.join(", ") || "none";
    const detail = `${group} accepts ${accepted}; a promise needs ${NEEDED.join(" and ")}.`;
    return refuse(command, "proof-too-weak", detail);
  }
  const token = tokenOf(ledger.epoch, at.index);
  if (token <= lease.token) {
    // A Promise in the same entry as a Grant would repeat its token (P2).
    return refuse(command, "stale-token", `${group} has been granted in this entry already.`);
  }
  const planned: PlannedSuccessor = { session: successor, token, reason, accepts: spec.accepts, lost: false };
  putLease(ledger, { ...lease, heir: planned, promised: true });
  return [{ type: "promised", group, successor, token, reason }];
}

/** The holder is proven to have stopped. The lease goes to the planned successor or becomes vacant (S4). */
export function afterHolder(ledger: Ledger, lease: Lease, proof: Proof): LedgerEvent[] {
  const { heir, group, move } = lease;
  if (heir === null) {
    putLease(ledger, { ...lease, state: "vacant", stopped: proof, claim: null, report: null });
    return [];
  }
  const { session, token, reason, accepts, lost } = heir;
  const own = groupSpecOf(ledger, group);
  const addresses = own === null ? [] : exclusiveTo(own);
  const next: Lease = {
    ...lease,
    token,
    holder: session,
    reason,
    accepts,
    grantedOn: proof,
    stopped: null,
    claim: null,
    mayAnswer: [...new Set([...lease.mayAnswer, ...addresses])],
    heir: null,
    promised: false,
    report: null,
    freedOn: undefined,
  };
  if (lost) {
    putLease(ledger, { ...next, state: "orphaned" });
    const why = `${group} was promised to ${session.node}, which is not proven to have stopped`;
    return [{ type: "orphaned", group, session, reason: why }];
  }
  putLease(ledger, { ...next, state: "held", move: null });
  const events: LedgerEvent[] = [{ type: "granted", group, session, token, proof, reason }];
  if (move !== null) {
    const ended = move.to === session.node ? `${move.to} has it` : `it went to ${session.node}: ${reason}`;
    events.push({ type: "move-ended", group, requestId: move.requestId, reason: ended });
  }
  return events;
}

/**
 * Ends the Promises to sessions that have ended. If `kind` does not prove that a successor has stopped, it is
 * marked as lost instead, and the group will be orphaned (S4).
 */
export function endPromises(
  ledger: Ledger,
  ended: (session: SessionId) => boolean,
  kind: "guard" | StopKind,
  armed: (session: SessionId) => boolean,
): LedgerEvent[] {
  const events: LedgerEvent[] = [];
  for (const lease of [...ledger.leases.values()]) {
    const { heir, group } = lease;
    if (heir === null || !ended(heir.session)) continue;
    const proven = heir.accepts.includes(kind) && (kind !== "guard" || armed(heir.session));
    if (proven) {
      putLease(ledger, { ...lease, heir: null });
      events.push({ type: "promise-ended", group, successor: heir.session });
    } else if (!heir.lost) {
      putLease(ledger, { ...lease, heir: { ...heir, lost: true } });
    }
  }
  forgetTimings(ledger);
  return events;
}
