/** A group with `replicaOf` keeps a copy of another group's state, and so belongs on another node. */
import type { NodeId } from "../../consensus/core/types.ts";
import type { ClusterDocument, GroupName, GroupSpec, Ledger } from "../../consensus/ledger/types.ts";

const known = new WeakMap<ClusterDocument, readonly GroupSpec[]>();

function replicasIn(document: ClusterDocument): readonly GroupSpec[] {
  const found = known.get(document) ?? document.groups.filter(({ replicaOf }) => replicaOf !== undefined);
  known.set(document, found);
  return found;
}

export function isHeldBy({ leases }: Ledger, group: GroupName | undefined, node: NodeId): boolean {
  const lease = group === undefined ? undefined : leases.get(group);
  return lease?.state === "held" && lease.holder?.node === node;
}

/** 1 where a replica has the group's state, -1 for a replica beside its original, and otherwise 0. */
export function affinityOf(ledger: Ledger, spec: GroupSpec, node: NodeId): number {
  if (isHeldBy(ledger, spec.replicaOf, node)) return -1;
  if (ledger.document === null || ledger.leases.get(spec.name)?.stopped?.kind === "never-held") return 0;
  const hasState = ({ name, replicaOf }: GroupSpec) =>
    replicaOf === spec.name && isHeldBy(ledger, name, node);
  return replicasIn(ledger.document).some(hasState) ? 1 : 0;
}
