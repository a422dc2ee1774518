/** What resources say about where their group can run. */
import type { NodeId } from "../../consensus/core/types.ts";
import { currentSession, isWitness } from "../../consensus/ledger/query.ts";
import {
  type GroupSpec,
  type Lease,
  type Ledger,
  type SessionId,
  sameSession,
} from "../../consensus/ledger/types.ts";

// These phrases are data. They are read back from reasons in the ledger, across releases.
export const WRONG_EVERYWHERE = "it is configured wrongly for every node";
export const NOT_PROBED = "its resources are being probed";
export const FOUND_ACTIVE = "is active without Leasehold";

export const inRevision = (why: string, revision: number): string =>
  why.includes(WRONG_EVERYWHERE) ? `${why} (revision ${revision})` : why;

/** Lasts until the next revision, `leasehold start` or `leasehold move`. */
export function isWrongEverywhere({ revision }: Ledger, { state, stopped, failures, move }: Lease): boolean {
  if (state !== "vacant" || move !== null || stopped?.kind !== "released") return false;
  const { session, token, evidence } = stopped;
  const isCurrent = evidence.endsWith(`(revision ${revision})`);
  return isCurrent && failures.get(session.node) === token && evidence.includes(WRONG_EVERYWHERE);
}

/** Whether the group's last start was this session's, and found a member active. Standby overrides that. */
function hasFoundActive({ leases, standby }: Ledger, { name }: GroupSpec, session: SessionId): boolean {
  const stopped = leases.get(name)?.stopped;
  if (stopped?.kind !== "released" || standby.has(session.node)) return false;
  return sameSession(stopped.session, session) && stopped.evidence.includes(FOUND_ACTIVE);
}

/** Why `node` must wait for another node's probe (X3), as a phrase after its name; or null. */
export function probeObjection(
  ledger: Ledger,
  spec: GroupSpec,
  node: NodeId,
  alive: (session: SessionId) => boolean,
): string | null {
  if (!spec.members.some(({ type }) => type === "resource")) return null;
  const isNew = ledger.leases.get(spec.name)?.stopped?.kind === "never-held";
  for (const { name } of ledger.document?.nodes ?? []) {
    const record = name === node || isWitness(ledger, name) ? null : currentSession(ledger, name);
    if (record === null) continue;
    const reason = record.ready?.unfit?.find(({ group }) => group === spec.name)?.reason;
    if (spec.proofs === "hard" && (reason?.includes(FOUND_ACTIVE) ?? hasFoundActive(ledger, spec, record.id)))
      return `must wait, because a member is active on ${name}`;
    if (isNew && alive(record.id) && (reason === NOT_PROBED || record.ready?.revision !== ledger.revision))
      return `waits until ${name} has probed the resources`;
  }
  return null;
}
