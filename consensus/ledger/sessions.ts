/** Sessions in the ledger: admitted, ready, suspected, cleared, ended (N2, N5, N7). */

import type { LogIndex, NodeId } from "../core/types.ts";
import { recordActive } from "./activemembers.ts";
import { isDisk } from "./disks.ts";
import { noteLoss, noteOpening } from "./exposure.ts";
import { dropClaims, forgetTimings } from "./forget.ts";
import { recordDisks } from "./knowndisks.ts";
import { ROUNDS_FROM } from "./levels.ts";
import { afterHolder, endPromises } from "./promises.ts";
import {
  acceptedFor,
  currentSession,
  groupSpecOf,
  hasEnded,
  heldBy,
  maintainedBy,
  nodeSpecOf,
  promisedTo,
  sameRounds,
  sameUnfit,
  sessionOf,
} from "./query.ts";
import { putLease } from "./records.ts";
import { type CommandOf, type EntryPosition, liveOr, nameOf, refuse } from "./refuse.ts";
import { excuseBystander } from "./shots.ts";
import { contradiction, describeContradiction, recordStart } from "./stores.ts";
import { leavesDisk } from "./ties.ts";
import type { GroupSpec, ProofKind } from "./types.ts";
import {
  compareSessions,
  type Lease,
  type Ledger,
  type LedgerEvent,
  type Proof,
  type SessionId,
  type SessionRecord,
  sameSession,
  sessionKey,
} from "./types.ts";
import { recordUncleared, stillOwed } from "./uncleared.ts";

/** Adds or replaces a session's record. */
const putSession = (ledger: Ledger, record: SessionRecord): void => {
  const { id, bootId, openedAt, ready, suspect, owed } = record;
  // These records are read at every event. Listing the fields gives them all one hidden class in V8.
  const listed = { id, bootId, openedAt, ready, suspect };
  ledger.sessions.set(sessionKey(id), owed?.length ? { ...listed, owed } : listed);
};

export function open(ledger: Ledger, at: EntryPosition, command: CommandOf<"open">): LedgerEvent[] {
  const id = command.session;
  if (nodeSpecOf(ledger, id.node) === null) {
    return refuse(command, "unknown-node", `${id.node} is not a node of revision ${ledger.revision}.`);
  }
  if (sessionOf(ledger, id) !== null) return refuse(command, "duplicate", `${nameOf(id)} is open already.`);
  if (hasEnded(ledger, id)) {
    // If an ended session could reopen, its node could serve beside its successor (N5).
    return refuse(command, "session-ended", `${nameOf(id)} has ended; the node must open a newer one.`);
  }
  const before = currentSession(ledger, id.node);
  if (before !== null && compareSessions(id, before.id) < 0) {
    return refuse(command, "session-not-current", `${nameOf(before.id)} is newer than ${nameOf(id)}.`);
  }
  const { generation = "" } = command;
  const start = { generation, incarnation: id.incarnation };
  const against = generation === "" ? null : contradiction(ledger.stores.get(id.node), start);
  if (against !== null)
    return refuse(command, "store-contradicted", `${id.node}: ${describeContradiction(against)}.`);
  if (generation !== "") recordStart(ledger, at, id.node, start);
  noteOpening(ledger, id, command.bootId);
  putSession(ledger, { id, bootId: command.bootId, openedAt: at.index, ready: null, suspect: null });
  ledger.readings = ledger.readings.filter(
    ({ node, bootId }) => node !== id.node || bootId === command.bootId,
  );
  // A report of interfaces is valid for one incarnation, across all its sessions.
  if (before?.id.incarnation !== id.incarnation) ledger.cards.delete(id.node);
  return [{ type: "opened", session: id }, ...closeSuperseded(ledger, id.node)];
}

/** Closes a node's older sessions that have no lease or Promise. Call it whenever one may have lost one. */
export function closeSuperseded(ledger: Ledger, node: NodeId): LedgerEvent[] {
  const events: LedgerEvent[] = [];
  const current = currentSession(ledger, node);
  const older = [...ledger.sessions.values()]
    .filter((r) => r.id.node === node && !sameSession(r.id, current?.id ?? null))
    .sort((a, b) => compareSessions(a.id, b.id));
  if (older.length === 0) return events;
  let noneOlder = true;
  for (const record of older) {
    const { id } = record;
    if (heldBy(ledger, id).length > 0 || promisedTo(ledger, id).length > 0) {
      // `ended` also covers all older sessions, so it must stay below every live one.
      noneOlder = false;
      continue;
    }
    ledger.sessions.delete(sessionKey(id));
    recordUncleared(ledger, record);
    if (noneOlder) ledger.ended.set(node, id);
    events.push({ type: "closed", session: id });
  }
  dropClaims(ledger);
  forgetTimings(ledger);
  return events;
}

export function ready(ledger: Ledger, command: CommandOf<"ready">): LedgerEvent[] {
  const live = liveOr(ledger, command, command.session);
  if ("refusal" in live) return live.refusal;
  const { record } = live;
  if (!sameSession(currentSession(ledger, record.id.node)?.id ?? null, record.id)) {
    return refuse(command, "session-not-current", `${nameOf(record.id)} has been superseded by a newer one.`);
  }
  // Only the revision in force is accepted, and a Grant requires the same. A recorded guard therefore covers
  // the addresses of every lease granted on it. An address added later comes up only behind a guard.
  if (command.revision !== ledger.revision) {
    return refuse(
      command,
      "revision-mismatch",
      `${record.id.node} is ready for revision ${command.revision}; revision ${ledger.revision} is in force.`,
    );
  }
  const { revision, guard, reason, unfit = [] } = command;
  const known = record.ready;
  if (known?.leaving) return refuse(command, "duplicate", `${record.id.node} is shutting down.`);
  const leaving = command.leaving && { leaving: command.leaving };
  const same =
    known !== null && known.revision === revision && known.guard === guard && known.reason === reason;
  const isOld = same && !leaving && sameUnfit(known.unfit ?? [], unfit);
  if (isOld && sameRounds(known, command)) {
    return refuse(command, "duplicate", `${record.id.node} has said so already.`);
  }
  const { asked, answered, disks } = command;
  const said = {
    ...(unfit.length > 0 && { unfit }),
    ...(asked && { asked }),
    ...(answered && { answered }),
    ...(disks && { disks }),
  };
  const owed = stillOwed(record, unfit);
  putSession(ledger, { ...record, owed, ready: { revision, guard, reason, ...said, ...leaving } });
  recordActive(ledger, record.id, unfit, answered);
  if (command.leaving) excuseBystander(ledger, record.id.node);
  // It gives no further probe, and its objections end before its session (X3).
  if (command.leaving && owed.length > 0) recordUncleared(ledger, { ...record, owed });
  if (disks) recordDisks(ledger, record.id.node, disks);
  for (const lease of heldBy(ledger, record.id)) {
    // The holder knows this revision, so its accepted proofs apply from here on (N10).
    const spec = groupSpecOf(ledger, lease.group);
    if (spec !== null) putLease(ledger, { ...lease, accepts: acceptedUnder(ledger, lease, spec) });
  }
  for (const { heir, ...lease } of promisedTo(ledger, record.id)) {
    const spec = groupSpecOf(ledger, lease.group);
    if (spec !== null && heir !== null)
      putLease(ledger, { ...lease, heir: { ...heir, accepts: spec.accepts } });
  }
  forgetTimings(ledger);
  const repeated = isOld && { repeated: true as const };
  return [{ type: "readied", session: record.id, revision, guard, ...leaving, ...repeated }];
}

export function suspect(ledger: Ledger, at: EntryPosition, command: CommandOf<"suspect">): LedgerEvent[] {
  const live = liveOr(ledger, command, command.session);
  if ("refusal" in live) return live.refusal;
  const { record } = live;
  if (record.suspect !== null) {
    // A second Suspect would restart the silence proof while the first one is still open (N2).
    return refuse(
      command,
      "suspect-already-open",
      `${nameOf(record.id)} is suspected since ${record.suspect.index}.`,
    );
  }
  putSession(ledger, { ...record, suspect: { index: at.index, term: at.term, reason: command.reason } });
  return [{ type: "suspected", session: record.id, index: at.index, reason: command.reason }];
}

/** Clear and Expire must name the open Suspect. Otherwise their proposer saw a different state (N7). */
function suspectMismatch(record: SessionRecord, named: LogIndex): string | null {
  if (record.suspect === null) return `${nameOf(record.id)} is not suspected; suspect ${named} is not open.`;
  if (record.suspect.index !== named) {
    return `The open suspect on ${nameOf(record.id)} is ${record.suspect.index}, not ${named}.`;
  }
  return null;
}

export function clear(ledger: Ledger, command: CommandOf<"clear">): LedgerEvent[] {
  const live = liveOr(ledger, command, command.session);
  if ("refusal" in live) return live.refusal;
  const { record } = live;
  const mismatch = suspectMismatch(record, command.suspectIndex);
  if (mismatch !== null) return refuse(command, "suspect-not-open", mismatch);
  putSession(ledger, { ...record, suspect: null });
  return [{ type: "cleared", session: record.id, index: command.suspectIndex, reason: command.reason }];
}

/**
 * Ends a session and all older ones of its node. The voters' ages count heartbeats of this or an earlier
 * incarnation, so they prove that all these sessions are over (N3).
 */
export function expire(ledger: Ledger, at: EntryPosition, command: CommandOf<"expire">): LedgerEvent[] {
  const live = liveOr(ledger, command, command.session);
  if ("refusal" in live) return live.refusal;
  const { record } = live;
  const mismatch = suspectMismatch(record, command.suspectIndex);
  if (mismatch !== null) return refuse(command, "suspect-not-open", mismatch);
  if (command.term !== at.term) {
    // Each term starts a new silence proof, so the ages count only in the term that collected them (N2, N7).
    return refuse(
      command,
      "term-mismatch",
      `The silence was counted in term ${command.term}, the entry is of term ${at.term}.`,
    );
  }
  const ending = [...ledger.sessions.values()]
    .filter((r) => r.id.node === record.id.node && compareSessions(r.id, record.id) <= 0)
    .sort((a, b) => compareSessions(b.id, a.id));
  // A newer session has had its own judgement.
  if (sameSession(currentSession(ledger, record.id.node)?.id ?? null, record.id))
    noteLoss(ledger, record.id.node);
  // The session never reopens (N5). It was live, so `ended` only grows.
  ledger.ended.set(record.id.node, record.id);
  const events: LedgerEvent[] = [];
  for (const session of ending) {
    ledger.sessions.delete(sessionKey(session.id));
    events.push({ type: "expired", session: session.id, index: at.index, evidence: command.evidence });
  }
  const armed = (id: SessionId): boolean =>
    ending.some((session) => sameSession(session.id, id) && session.ready?.guard === true);
  const isEnding = (id: SessionId): boolean => ending.some((session) => sameSession(session.id, id));
  events.push(...endPromises(ledger, isEnding, "guard", armed));
  for (const session of ending) {
    for (const lease of heldBy(ledger, session.id))
      events.push(...vacate(ledger, at, command, session, lease));
    recordUncleared(ledger, session);
  }
  dropClaims(ledger);
  forgetTimings(ledger);
  return events;
}

/** Frees an expired session's lease if the guard was armed and counts as proof. Otherwise orphans it. */
function vacate(
  ledger: Ledger,
  at: EntryPosition,
  command: CommandOf<"expire">,
  session: SessionRecord,
  lease: Lease,
): LedgerEvent[] {
  const proof: Proof = {
    kind: "guard",
    session: session.id,
    token: lease.token,
    suspectIndex: command.suspectIndex,
    expireIndex: at.index,
    evidence: command.evidence,
  };
  const armed = session.ready?.guard === true;
  // The holder has said that a part of the group is out of its guard's reach (G14, X12). Only level 4 has causes.
  const { state, cause } = lease.report ?? {};
  const hasEscaped =
    (state === "stop-failed" && cause === "found-active") ||
    (state === "restarting" && cause === "unguarded") ||
    cause === "refused" ||
    leavesDisk(ledger, session.id.node, lease.group);
  const enough = !hasEscaped && acceptedFor(lease, groupSpecOf(ledger, lease.group)).includes(proof.kind);
  if (armed && enough) {
    return afterHolder(ledger, lease, proof);
  }
  putLease(ledger, { ...lease, state: "orphaned", stopped: null, claim: null, report: null });
  const reason = enough
    ? `no armed kernel guard was recorded for ${session.id.node}, so its silence is not proven`
    : `${lease.group} does not accept the kernel guard as proof that ${session.id.node} has stopped`;
  return [{ type: "orphaned", group: lease.group, session: session.id, reason }];
}

/**
 * What a held lease accepts once its holder knows `spec` (N10). A dropped disk may still be mounted (X8). Under
 * maintenance, no agent or script starts again under its guard (G14).
 */
export function acceptedUnder(ledger: Ledger, lease: Lease, spec: GroupSpec): readonly ProofKind[] {
  const isUntried = ledger.level >= ROUNDS_FROM && keepsUntried(ledger, spec);
  const staysHard = lease.accepts?.includes("guard") === false && (isUntried || lease.mayAnswer.some(isDisk));
  return staysHard ? spec.accepts.filter((kind) => kind !== "guard") : spec.accepts;
}

const keepsUntried = (ledger: Ledger, { name, members }: GroupSpec): boolean =>
  maintainedBy(ledger, name) !== null && members.some(({ type }) => type === "resource");

/** Below level 4 the ledger would drop the hard proofs of such a group, so `apply` refuses `spec`. */
export const losesHardProofs = (ledger: Ledger, lease: Lease, spec: GroupSpec | null): boolean =>
  spec !== null &&
  keepsUntried(ledger, spec) &&
  lease.accepts?.includes("guard") === false &&
  acceptedUnder(ledger, lease, spec).includes("guard");
