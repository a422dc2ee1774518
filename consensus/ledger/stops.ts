/**
 * A proven stop: a node's incarnations up to a given one have ended, regardless of heartbeats. Their sessions
 * end at once, and their groups become free if they accept that kind of proof.
 */
import { forgetActive } from "./activemembers.ts";
import { noteLoss, spare } from "./exposure.ts";
import { dropClaims, forgetTimings } from "./forget.ts";
import { afterHolder, endPromises } from "./promises.ts";
import { acceptedFor, acceptsProof, currentSession, groupSpecOf, nodeSpecOf } from "./query.ts";
import { putLease } from "./records.ts";
import { type CommandOf, type EntryPosition, refuse } from "./refuse.ts";
import { SHOTS_FROM } from "./shots.ts";
import { forgetMounts } from "./ties.ts";
import {
  compareSessions,
  type GroupName,
  type Lease,
  type Ledger,
  type LedgerEvent,
  type Proof,
  type SessionId,
  sessionKey,
} from "./types.ts";

/** Vacant, on a proof that is enough for the next grant. */
function isFree(ledger: Ledger, { group, state, stopped }: Lease): boolean {
  const spec = groupSpecOf(ledger, group);
  return state === "vacant" && stopped !== null && spec !== null && acceptsProof(spec, stopped);
}

/** How many proven stops the ledger remembers. */
const STOPS_LIMIT = 50;

export function proveStop(
  ledger: Ledger,
  at: EntryPosition,
  command: CommandOf<"prove-stop">,
): LedgerEvent[] {
  const { node, incarnation, kind, by, evidence, attempts } = command;
  if (nodeSpecOf(ledger, node) === null) {
    return refuse(command, "unknown-node", `${node} is not a node of revision ${ledger.revision}.`);
  }
  const covered = (session: Pick<SessionId, "node" | "incarnation">): boolean =>
    session.node === node && session.incarnation <= incarnation;
  const ending = [...ledger.sessions.values()].map(({ id }) => id).filter(covered);
  const held = [...ledger.leases.values()].filter(
    (lease) => lease.holder !== null && covered(lease.holder) && !isFree(ledger, lease),
  );
  const enough = (lease: Lease): boolean => {
    const spec = groupSpecOf(ledger, lease.group);
    // Until the lease is vacant, only the proofs that its holder knows about count (N10).
    const accepted = lease.state === "vacant" ? (spec?.accepts ?? []) : acceptedFor(lease, spec);
    return accepted.includes(kind);
  };
  const known = ledger.stops.some((stop) => stop.node === node && stop.incarnation >= incarnation);
  const endsPromise = [...ledger.leases.values()].some(
    ({ heir }) => heir !== null && covered(heir.session) && heir.accepts.includes(kind),
  );
  // A person has seen the machine off, and may be at work on it (F9). That counts also after another proof.
  const shot = kind === "operator" ? ledger.shots.get(node) : undefined;
  const isWish = kind === "operator" && ledger.level >= SHOTS_FROM;
  // An incarnation that has outlived a wrong proof may have reported disks since.
  const endsRecord =
    ledger.level >= SHOTS_FROM &&
    [...ledger.active, ...ledger.mounts.map(({ session }) => session)].some(covered);
  if (known && !isWish && ending.length === 0 && !endsPromise && !endsRecord && !held.some(enough)) {
    return refuse(command, "duplicate", `${node} is known to have stopped already.`);
  }
  if (shot !== undefined) ledger.shots.set(node, { ...shot, staysOff: true });
  // That proof has waited for its bystanders (F3).
  if (kind === "fenced") spare(ledger, node);
  const current = currentSession(ledger, node);
  if (current !== null && covered(current.id)) noteLoss(ledger, node);
  ending.sort(compareSessions);
  for (const id of ending) ledger.sessions.delete(sessionKey(id));
  const newest = ending.at(-1);
  const before = ledger.ended.get(node);
  if (newest !== undefined && (before === undefined || compareSessions(newest, before) > 0)) {
    ledger.ended.set(node, newest); // An ended session never reopens (N5).
  }
  const freed: GroupName[] = [];
  const events = endPromises(ledger, covered, kind, () => false);
  for (const lease of held) {
    const { group, holder: session } = lease;
    if (session === null) continue;
    if (enough(lease)) {
      const proof: Proof = { kind, session, token: lease.token, index: at.index, evidence };
      events.push(...afterHolder(ledger, lease, proof));
      if (lease.heir === null) freed.push(group);
    } else if (lease.state === "held") {
      putLease(ledger, { ...lease, state: "orphaned", stopped: null, claim: null, report: null });
      const reason = `${group} does not accept "${kind}" as proof that ${node} has stopped`;
      events.push({ type: "orphaned", group, session, reason });
    }
  }
  forgetActive(ledger, covered);
  forgetMounts(ledger, covered);
  ledger.stops.push({ index: at.index, at: at.at, node, incarnation, kind, by, evidence, attempts });
  if (ledger.stops.length > STOPS_LIMIT) ledger.stops.shift();
  dropClaims(ledger);
  forgetTimings(ledger);
  const ended = ending.map((session): LedgerEvent => ({ type: "stopped", session, kind }));
  return [{ type: "stop-proven", node, incarnation, kind, evidence, freed }, ...ended, ...events];
}
