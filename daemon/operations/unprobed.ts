/** Finds what a revision adds while a node is silent. That node may run it now, or start it at its boot (X3). */
import { allDisksOf } from "../../consensus/ledger/disks.ts";
import { currentSession } from "../../consensus/ledger/query.ts";
import type { ClusterDocument, GroupSpec, Ledger } from "../../consensus/ledger/types.ts";

/** A command is left out: nothing but Leasehold knows it. */
const startableIn = (group: GroupSpec): string[] => [
  ...allDisksOf(group),
  ...group.members.flatMap((member) => {
    if (member.type === "unit") return `unit ${member.unit}`;
    const isNamedByDisk = allDisksOf({ ...group, members: [member] }).length > 0;
    return member.type === "resource" && !isNamedByDisk ? `${member.kind} member ${member.subject}` : [];
  }),
];

/** A sentence for each silent node. */
export function unprobedMembers(ledger: Ledger, next: ClusterDocument): string[] {
  const silent = next.nodes.filter(
    ({ name, role }) => role !== "witness" && currentSession(ledger, name) === null && ledger.ended.has(name),
  );
  if (silent.length === 0) return [];
  const known = new Set(ledger.document?.groups.flatMap(startableIn));
  const added = [...new Set(next.groups.flatMap(startableIn))].filter((each) => !known.has(each));
  if (added.length === 0) return [];
  return silent.map(
    ({ name }) =>
      `${name} is silent and cannot probe the ${added.join(", the ")}; ` +
      "make sure that it does not use that, also at boot",
  );
}
