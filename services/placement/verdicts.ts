/** What resources say about where their group can run. */

import type { NodeId } from "../../consensus/core/types.ts";
import { hasCause, isWrongIn } from "../../consensus/ledger/causes.ts";
import { currentSession, isRestarting, isWitness } from "../../consensus/ledger/query.ts";
import {
  type GroupSpec,
  type Lease,
  type Ledger,
  type SessionId,
  type SessionRecord,
  sameSession,
} from "../../consensus/ledger/types.ts";

/** Lasts until the next revision, `leasehold start` or `leasehold move`. */
export function isWrongEverywhere({ revision }: Ledger, { state, stopped, failures, move }: Lease): boolean {
  if (state !== "vacant" || move !== null || stopped?.kind !== "released") return false;
  return failures.get(stopped.session.node) === stopped.token && isWrongIn(stopped, revision);
}

/** Whether the group's last start was this session's, and found a member active. Standby overrides that. */
function hasFoundActive({ leases, standby }: Ledger, { name }: GroupSpec, session: SessionId): boolean {
  const stopped = leases.get(name)?.stopped;
  if (stopped?.kind !== "released" || standby.has(session.node)) return false;
  return sameSession(stopped.session, session) && hasCause(stopped, "found-active");
}

/** Whether the session keeps a group with hard proofs from the other nodes, because a member is active on its own. */
export function holdsBack(ledger: Ledger, spec: GroupSpec, { id, ready }: SessionRecord): boolean {
  if (spec.proofs !== "hard") return false;
  const unfit = ready?.unfit?.find(({ group }) => group === spec.name);
  return unfit === undefined ? hasFoundActive(ledger, spec, id) : hasCause(unfit, "found-active");
}

/** Why `node` must wait for another node's probe (X3), as a phrase after its name; or null. */
export function probeObjection(
  ledger: Ledger,
  spec: GroupSpec,
  node: NodeId,
  alive: (session: SessionId) => boolean,
): string | null {
  if (!spec.members.some(({ type }) => type === "resource")) return null;
  const lease = ledger.leases.get(spec.name);
  const stopped = lease?.state === "vacant" ? lease.stopped : null;
  const isNew = lease?.stopped?.kind === "never-held";
  // The node's earlier session may have kept the group down. A move or a takeover does not wait.
  const wasDownBefore = ({ openedAt }: SessionRecord): boolean =>
    spec.proofs === "hard" && stopped !== null && "index" in stopped && stopped.index < openedAt;
  for (const { name } of ledger.document?.nodes ?? []) {
    const record = name === node || isWitness(ledger, name) ? null : currentSession(ledger, name);
    if (record === null) continue;
    const unfit = record.ready?.unfit?.find(({ group }) => group === spec.name);
    if (holdsBack(ledger, spec, record)) return `must wait, because a member is active on ${name}`;
    if (
      (isNew || wasDownBefore(record)) &&
      // A restarting node is heard by its next session before the ledger has that one. An Expire ends the wait.
      (alive(record.id) || isRestarting(ledger, name)) &&
      (hasCause(unfit, "not-probed") || record.ready?.revision !== ledger.revision)
    )
      return `waits until ${name} has probed the resources`;
  }
  return null;
}
