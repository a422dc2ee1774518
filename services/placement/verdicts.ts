/** What resources say about where their group can run. */

import type { NodeId } from "../../consensus/core/types.ts";
import { describeLeftActive, hasProbed, holdsBack } from "../../consensus/ledger/activemembers.ts";
import { isWrongIn } from "../../consensus/ledger/causes.ts";
import { currentSession, isBetweenSessions, isRestarting, isWitness } from "../../consensus/ledger/query.ts";
import type { GroupSpec, Lease, Ledger, SessionId, SessionRecord } from "../../consensus/ledger/types.ts";

/** Lasts until the next revision, `leasehold start` or `leasehold move`. */
export function isWrongEverywhere({ revision }: Ledger, { state, stopped, failures, move }: Lease): boolean {
  if (state !== "vacant" || move !== null || stopped?.kind !== "released") return false;
  return failures.get(stopped.session.node) === stopped.token && isWrongIn(stopped, revision);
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
  const stopped = lease?.state === "vacant" && spec.proofs === "hard" ? lease.stopped : null;
  const isNew = lease?.stopped?.kind === "never-held";
  const awaitsProbeOf = (name: NodeId, record: SessionRecord | null): boolean => {
    if (record === null) return (isNew || stopped !== null) && isBetweenSessions(ledger, name);
    // The node's earlier session may have kept the group down. A move or a takeover does not wait.
    const wasDownBefore = stopped !== null && "index" in stopped && stopped.index < record.openedAt;
    // A restarting node is heard by its next session before the ledger has that one.
    const isLive = () => alive(record.id) || isRestarting(ledger, name);
    return (isNew || wasDownBefore) && isLive() && !hasProbed(ledger, spec.name, record);
  };
  for (const { name } of ledger.document?.nodes ?? []) {
    if (name === node || isWitness(ledger, name)) continue;
    const record = currentSession(ledger, name);
    if (holdsBack(ledger, spec, name))
      return `must wait, because ${record === null ? describeLeftActive(name) : `a member is active on ${name}`}`;
    if (awaitsProbeOf(name, record)) return `waits until ${name} has probed the resources`;
  }
  return null;
}

/** A node without a session shows no reason of its own in the status. */
export function leftActiveWarnings(ledger: Ledger): string[] {
  const { nodes = [], groups = [] } = ledger.document ?? {};
  return nodes
    .filter(({ name }) => currentSession(ledger, name) === null)
    .flatMap(({ name: node }) =>
      groups
        .filter((spec) => holdsBack(ledger, spec, node))
        .map(({ name }) => `no node may start ${name}: ${describeLeftActive(node)}`),
    );
}
