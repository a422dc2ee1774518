/**
 * A node that falls silent while a group's disk or service is new may have that in use, and nothing there prevents it
 * yet. Such a node counts as one with an active member (X3, X11).
 */
import { isProbed } from "./activemembers.ts";
import { hasCause } from "./causes.ts";
import { allDisksOf, diskOf, mountedNameOf } from "./disks.ts";
import { knownDiskOf } from "./knowndisks.ts";
import { ROUNDS_FROM } from "./levels.ts";
import { groupSpecOf, maintainedBy } from "./query.ts";
import type {
  ClusterDocument,
  FoundDisk,
  GroupName,
  GroupSpec,
  Ledger,
  SessionRecord,
  Unfit,
} from "./types.ts";

/** What a machine may use without Leasehold. A command is left out: nothing but Leasehold knows it. */
export const startableIn = (group: GroupSpec): string[] => [
  ...allDisksOf(group),
  ...group.members.flatMap((member) => {
    if (member.type === "unit") return `unit ${member.unit}`;
    const isNamedByDisk = allDisksOf({ ...group, members: [member] }).length > 0;
    return member.type === "resource" && !isNamedByDisk ? `${member.kind} member ${member.subject}` : [];
  }),
];

/** Only a probe ends such a record. */
export function hasHardProbes(ledger: Ledger, group: GroupName): boolean {
  const spec = groupSpecOf(ledger, group);
  return spec?.proofs === "hard" && spec.members.some((member) => isProbed(member, spec));
}

/** Follows a revision. `apply` has refused it, or taken an operator's word, for the nodes without a session. */
export function oweProbes(ledger: Ledger, before: ClusterDocument | null): void {
  if (ledger.level < ROUNDS_FROM) return;
  const hard = ledger.document?.groups.filter(({ proofs }) => proofs === "hard") ?? [];
  const known = new Set(hard.length === 0 ? [] : before?.groups.flatMap(startableIn));
  const added = hard.flatMap((spec) => (startableIn(spec).every((each) => known.has(each)) ? [] : spec.name));
  for (const [key, record] of added.length === 0 ? [] : ledger.sessions)
    ledger.sessions.set(key, { ...record, owed: [...new Set([...(record.owed ?? []), ...added])] });
}

/** What a session still owes after a Ready with these findings. */
export const stillOwed = ({ owed = [] }: SessionRecord, unfit: readonly Unfit[]): GroupName[] =>
  owed.filter((group) =>
    unfit.some(
      (each) => each.group === group && (hasCause(each, "not-probed") || each.cause === "not-clear"),
    ),
  );

/**
 * Whether a disk of the group is free on every node, as it is before its first mount. A path outside /dev counts
 * only if the node has `seen` a disk there, because a folder never gets a record.
 */
function hasUnreservedDisk(
  ledger: Ledger,
  { name, members }: GroupSpec,
  seen: readonly FoundDisk[],
): boolean {
  const lease = ledger.leases.get(name);
  if (lease?.report?.state === "running" && maintainedBy(ledger, name) === null) return false;
  return members.some((member) => {
    const disk = member.type === "resource" ? mountedNameOf(member) : "";
    if (disk === "" || knownDiskOf(lease, disk) !== undefined) return false;
    return diskOf(member) === disk || seen.some((each) => each.group === name && each.name === disk);
  });
}

/** Follows the end of a session without a proof. */
export function recordUncleared(ledger: Ledger, { id, ready, owed = [] }: SessionRecord): void {
  const { node, incarnation } = id;
  if (ledger.level < ROUNDS_FROM) return;
  for (const spec of ledger.document?.groups ?? []) {
    const { name: group } = spec;
    if (spec.proofs !== "hard" || ledger.active.some((each) => each.node === node && each.group === group))
      continue;
    if (
      owed.includes(group)
        ? hasHardProbes(ledger, group)
        : hasUnreservedDisk(ledger, spec, ready?.disks ?? [])
    )
      ledger.active = [...ledger.active, { group, node, incarnation, isUncleared: true }];
  }
}
