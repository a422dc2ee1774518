/** What `apply` says of disks that some node will not probe: none probes a dropped one, and a silent node none (X3). */
import { resourcesOf } from "../../consensus/ledger/activemembers.ts";
import { disksOf } from "../../consensus/ledger/disks.ts";
import { currentSession, groupSpecOf, isProvenStopped } from "../../consensus/ledger/query.ts";
import type { ClusterDocument, Ledger } from "../../consensus/ledger/types.ts";

const disksIn = (document: ClusterDocument | null): Set<string> => new Set(document?.groups.flatMap(disksOf));

/** Each disk that `next` adds, with each node that may run and cannot probe it. */
function unprobedIn(ledger: Ledger, next: ClusterDocument): { node: string; disk: string }[] {
  const silent = next.nodes.filter(({ name, role }) => {
    const ended = currentSession(ledger, name) === null ? ledger.ended.get(name) : undefined;
    return role !== "witness" && ended !== undefined && !isProvenStopped(ledger, ended);
  });
  if (silent.length === 0) return [];
  const known = disksIn(ledger.document);
  const added = [...disksIn(next)].filter((disk) => !known.has(disk));
  return added.flatMap((disk) => silent.map(({ name }) => ({ node: name, disk })));
}

/** Also true if the ledger no longer remembers that far. */
const mayHaveLostSessionSince = ({ history }: Ledger, index: number): boolean =>
  history[0]!.index > index ||
  history.some((each) => each.index > index && ["expired", "closed"].includes(each.event.type));

/**
 * Why `next` may not bring a disk back; or null. It may have been left to an operator on a node that has fallen silent
 * since. A mistake that was made while the node was silent already can be undone.
 */
export function returningFault(ledger: Ledger, next: ClusterDocument): string | null {
  for (const { node, disk } of unprobedIn(ledger, next)) {
    const last = ledger.revisions.findLastIndex(({ document }) => disksIn(document).has(disk));
    const dropped = last === -1 ? undefined : ledger.revisions[last + 1];
    if (dropped !== undefined && mayHaveLostSessionSince(ledger, dropped.index))
      return (
        `revision ${dropped.revision} has dropped the ${disk}, which ${node} may use since and cannot probe ` +
        `(start its daemon; if it is off: leasehold fence confirm ${node})`
      );
  }
  return null;
}

export function unprobedWarnings(ledger: Ledger, next: ClusterDocument): string[] {
  const kept = new Set(ledger.active.length === 0 ? [] : next.groups.flatMap(resourcesOf));
  const dropped = ledger.active.filter(
    ({ group }) => !resourcesOf(groupSpecOf(ledger, group) ?? undefined).every((each) => kept.has(each)),
  );
  return [
    ...dropped.map(
      ({ node, group }) =>
        `a member of ${group} is active on ${node}, and this revision leaves it to you; stop it there`,
    ),
    ...unprobedIn(ledger, next).map(
      ({ node, disk }) => `${node} is silent and cannot probe the ${disk}; make sure that it does not use it`,
    ),
  ];
}
