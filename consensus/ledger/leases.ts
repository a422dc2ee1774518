/** Claim, Grant, Release, Adopt and Report. Each names a session and a token (N6). */

import { forgetActive, recordStart } from "./activemembers.ts";
import { exclusiveTo } from "./addressoptions.ts";
import { endsPromise, hasCause } from "./causes.ts";
import { disksOf } from "./disks.ts";
import { forgetTimings } from "./forget.ts";
import { afterHolder } from "./promises.ts";
import {
  acceptsProof,
  currentSession,
  groupSpecOf,
  leaseOf,
  needsGuard,
  tokenOf,
  unreadiness,
} from "./query.ts";
import { putLease } from "./records.ts";
import { type CommandOf, type EntryPosition, liveOr, nameOf, refuse } from "./refuse.ts";
import { acceptedUnder, closeSuperseded } from "./sessions.ts";
import { staleToken, successorFor, unknownGroup } from "./succession.ts";
import { tieAgainst } from "./ties.ts";
import {
  compareSessions,
  type Lease,
  type Ledger,
  type LedgerEvent,
  type Proof,
  type SessionId,
  type SessionRecord,
  sameSession,
} from "./types.ts";
import { firesByClaim } from "./unproven.ts";

/** The shared preconditions of Claim and Grant: an eligible successor and a vacant lease. */
function successionOf(
  ledger: Ledger,
  command: CommandOf<"claim"> | CommandOf<"grant">,
  successor: SessionId,
): { readonly lease: Lease; readonly record: SessionRecord } | { readonly refusal: LedgerEvent[] } {
  const lease = leaseOf(ledger, command.group);
  if (lease === null) return { refusal: unknownGroup(command, command.group) };
  // Check the token first, so that a repeated Grant is always refused as stale.
  if (command.fromToken !== lease.token) return { refusal: staleToken(command, lease, command.fromToken) };
  // The successor of an orphaned group is named first, and then obtains the proof (F1).
  const toProve =
    command.type === "claim" && lease.state === "orphaned" && firesByClaim(ledger, lease.holder?.node);
  if (lease.state !== "vacant" && !toProve) {
    // The holder of a held or orphaned group may still be serving (P1).
    const why =
      lease.state === "held" ? "is held" : "is orphaned: its last holder is not proven to have stopped";
    return { refusal: refuse(command, "not-vacant", `${lease.group} ${why}.`) };
  }
  const fit = successorFor(ledger, command, successor);
  return "refusal" in fit ? fit : { lease, record: fit.record };
}

/** Names the successor, replacing an older claim. It may obtain the proof, but may not serve yet. */
export function claim(ledger: Ledger, at: EntryPosition, command: CommandOf<"claim">): LedgerEvent[] {
  const fit = successionOf(ledger, command, command.successor);
  if ("refusal" in fit) return fit.refusal;
  const { lease } = fit;
  if (lease.claim !== null && sameSession(lease.claim.successor, command.successor)) {
    return refuse(command, "duplicate", `${command.successor.node} has the claim on ${lease.group} already.`);
  }
  const { successor, reason } = command;
  putLease(ledger, { ...lease, claim: { successor, index: at.index, reason } });
  return [{ type: "claimed", group: lease.group, successor, reason }];
}

/** Lets the claimed successor serve, if the group accepts the recorded proof. */
export function grant(ledger: Ledger, at: EntryPosition, command: CommandOf<"grant">): LedgerEvent[] {
  const fit = successionOf(ledger, command, command.session);
  if ("refusal" in fit) return fit.refusal;
  const { lease, record } = fit;
  const spec = groupSpecOf(ledger, command.group);
  if (spec === null) return unknownGroup(command, command.group);
  if (!sameSession(lease.claim?.successor ?? null, command.session)) {
    const claimed = lease.claim === null ? "nobody" : nameOf(lease.claim.successor);
    return refuse(
      command,
      "not-claimed",
      `${lease.group} is claimed by ${claimed}, not by ${nameOf(command.session)}.`,
    );
  }
  const unready = unreadiness(ledger, record, spec) ?? tieAgainst(ledger, lease.group, record.id);
  if (unready !== null) return refuse(command, "not-ready", `${record.id.node} ${unready}.`);
  const proof = lease.stopped;
  if (proof === null || !acceptsProof(spec, proof)) {
    const have = proof === null ? "no proof" : `the proof "${proof.kind}"`;
    const accepted = spec.accepts.join(", ") || "none";
    return refuse(command, "proof-too-weak", `${lease.group} accepts ${accepted}; there is ${have}.`);
  }
  const token = tokenOf(ledger.epoch, at.index);
  if (token <= lease.token) {
    // A second grant in one entry would repeat the token of the first (P2).
    return refuse(command, "stale-token", `${lease.group} has been granted in this entry already.`);
  }
  const ended = lease.move;
  // Its next start looks again (X3).
  forgetActive(ledger, ({ node, group }) => node === record.id.node && group === lease.group);
  putLease(ledger, {
    ...lease,
    state: "held",
    token,
    holder: command.session,
    reason: command.reason,
    accepts: spec.accepts,
    grantedOn: proof,
    stopped: null,
    claim: null,
    mayAnswer: [...exclusiveTo(spec), ...disksOf(spec)],
    move: null,
    heir: null,
    promised: false,
    report: null,
    freedOn: undefined,
  });
  const events: LedgerEvent[] = [
    { type: "granted", group: lease.group, session: command.session, token, proof, reason: command.reason },
  ];
  if (ended !== null) {
    const there = ended.to === command.session.node;
    const reason = there ? `${ended.to} has it` : `it went to ${command.session.node}: ${command.reason}`;
    events.push({ type: "move-ended", group: lease.group, requestId: ended.requestId, reason });
  }
  return events;
}

/**
 * Records that the holder has stopped every member and verified it. The command must name the lease's session
 * and token. The node's next incarnation may propose it after checking what its predecessor left.
 */
export function release(ledger: Ledger, at: EntryPosition, command: CommandOf<"release">): LedgerEvent[] {
  const lease = leaseOf(ledger, command.group);
  if (lease === null) return unknownGroup(command, command.group);
  if (command.token !== lease.token) return staleToken(command, lease, command.token);
  if (!sameSession(lease.holder, command.session)) {
    const holder = lease.holder === null ? "nobody" : nameOf(lease.holder);
    return refuse(command, "not-holder", `Token ${lease.token} of ${lease.group} belongs to ${holder}.`);
  }
  if (lease.state !== "held") {
    if (lease.stopped?.kind === "released") {
      return refuse(
        command,
        "duplicate",
        `${lease.group} has been released with token ${lease.token} already.`,
      );
    }
    if (lease.heir === null && currentSession(ledger, command.session.node) === null) {
      // An ended session's Release counts only if its node is back or a successor is planned (S6).
      const detail = `${nameOf(command.session)} has ended and ${command.session.node} has opened no newer one.`;
      return refuse(command, "session-ended", detail);
    }
  }
  const { session, token, failed } = command;
  const proof = proofOf(command, at);
  const failures = failed ? new Map(lease.failures).set(session.node, token) : lease.failures;
  if (proof.kind === "released" && hasCause(proof, "found-active")) recordStart(ledger, lease.group, session);
  const refusal = command.cause === "unguarded" && { refusedOn: withRefusal(lease, session) };
  const heir = endsPromise(command) ? null : lease.heir;
  const succession = afterHolder(ledger, { ...lease, failures, heir, ...refusal }, proof);
  if (heir !== lease.heir) forgetTimings(ledger);
  return [
    { type: "released", group: lease.group, session, token, failed },
    ...succession,
    ...closeSuperseded(ledger, session.node),
  ];
}

const withRefusal = ({ refusedOn = [] }: Lease, { node }: SessionId) => [...new Set([...refusedOn, node])];

function proofOf(command: CommandOf<"release">, { index }: EntryPosition): Proof {
  const { session, token, evidence, cause, revision } = command;
  const kind = "released";
  if (cause === undefined) return { kind, session, token, index, evidence };
  if (revision === undefined) return { kind, session, token, index, evidence, cause };
  return { kind, session, token, index, evidence, cause, revision };
}

function reportOf({ state, reason, failing, cause }: CommandOf<"report">): Lease["report"] {
  if (cause === undefined) return failing === undefined ? { state, reason } : { state, reason, failing };
  return failing === undefined ? { state, reason, cause } : { state, reason, failing, cause };
}

/** Returns the lease if `holder` holds it under the command's token, or else a refusal (N6). */
function leaseHeldBy(
  ledger: Ledger,
  command: CommandOf<"adopt"> | CommandOf<"report">,
  holder: SessionId,
): { readonly lease: Lease } | { readonly refusal: LedgerEvent[] } {
  const lease = leaseOf(ledger, command.group);
  if (lease === null) return { refusal: unknownGroup(command, command.group) };
  if (command.token !== lease.token) return { refusal: staleToken(command, lease, command.token) };
  if (lease.state !== "held" || !sameSession(lease.holder, holder)) {
    const who = lease.state === "held" && lease.holder !== null ? nameOf(lease.holder) : "nobody";
    return {
      refusal: refuse(command, "not-holder", `${lease.group} is held by ${who}, not by ${nameOf(holder)}.`),
    };
  }
  return { lease };
}

/**
 * Passes a lease to a newer session of the same node, by compare-and-swap on (token, from). The token stays
 * (N6). A guard of an older revision is enough: nothing was granted to `from` after `to` was opened, and an
 * address added to a held group comes up only behind a guard.
 */
export function adopt(ledger: Ledger, command: CommandOf<"adopt">): LedgerEvent[] {
  const fit = leaseHeldBy(ledger, command, command.from);
  if ("refusal" in fit) return fit.refusal;
  const { group, token, from, to } = command;
  if (fit.lease.promised) {
    // The previous session may have sent its handoff, so the successor may be serving already (S5).
    return refuse(
      command,
      "promised",
      `${group} was promised under token ${token}: it is handed on, not kept.`,
    );
  }
  if (from.node !== to.node) {
    return refuse(command, "not-holder", `${to.node} cannot adopt what ${from.node} holds.`);
  }
  const live = liveOr(ledger, command, to);
  if ("refusal" in live) return live.refusal;
  if (sameSession(from, to)) return refuse(command, "duplicate", `${nameOf(to)} holds ${group} already.`);
  const current = currentSession(ledger, to.node);
  if (!sameSession(current?.id ?? null, to) || compareSessions(from, to) > 0) {
    return refuse(command, "session-not-current", `${nameOf(to)} has been superseded by a newer one.`);
  }
  const spec = groupSpecOf(ledger, group);
  if (spec !== null && needsGuard(spec) && live.record.ready?.guard !== true) {
    // Without a guard the session's expiry would prove nothing, and the group would be orphaned.
    return refuse(
      command,
      "not-ready",
      `${to.node} has recorded no armed kernel guard for ${nameOf(to)} yet.`,
    );
  }
  const followed = spec !== null && live.record.ready?.revision === ledger.revision;
  // The document's proofs apply only once the holder is ready for it (N10).
  putLease(ledger, {
    ...fit.lease,
    holder: to,
    ...(followed ? { accepts: acceptedUnder(ledger, fit.lease, spec) } : {}),
  });
  return [{ type: "adopted", group, token, from, to }, ...closeSuperseded(ledger, to.node)];
}

export function report(ledger: Ledger, command: CommandOf<"report">): LedgerEvent[] {
  const fit = leaseHeldBy(ledger, command, command.session);
  if ("refusal" in fit) return fit.refusal;
  const { group, session, state, reason, failing, cause } = command;
  const known = fit.lease.report;
  if (
    known?.state === state &&
    known.reason === reason &&
    known.failing === failing &&
    known.cause === cause
  ) {
    return refuse(command, "duplicate", `${group} has been reported as ${state} already.`);
  }
  const { lease } = fit;
  // The session may end before the Release, which then has no cause (G14).
  const refusal = cause === "refused" &&
    known?.cause !== cause && {
      failures: new Map(lease.failures).set(session.node, lease.token),
      refusedOn: withRefusal(lease, session),
    };
  putLease(ledger, { ...lease, report: reportOf(command), ...refusal });
  return [{ type: "reported", group, session, state, reason }];
}
