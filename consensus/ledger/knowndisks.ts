/** Which disk a group's name for it stands for. A name may mean another on each node and boot (X10). */
import type { NodeId } from "../core/types.ts";
import { diskOf, isDisk, nameOfDisk } from "./disks.ts";
import { groupSpecOf } from "./query.ts";
import { putLease } from "./records.ts";
import type { DiskIdentity, FoundDisk, KnownDisk, Lease, Ledger } from "./types.ts";

/** The path of a file tells nothing on another machine. */
export const isWorldwide = (medium: string): boolean => medium !== "" && !medium.startsWith("file ");

/** A clone has the UUID of its original, so the media count too where both are known. */
export const isAnother = (a: DiskIdentity, b: DiskIdentity): boolean =>
  a.fileSystem !== b.fileSystem || (a.medium !== b.medium && [a.medium, b.medium].every(isWorldwide));

/** One part is missing and another has come, as when a snapshot stands in for it. Either alone is no copy. */
export const hasOtherPart = ({ parts: a = [] }: DiskIdentity, { parts: b = [] }: DiskIdentity): boolean =>
  a.some((each) => !b.includes(each)) && b.some((each) => !a.includes(each));

/** A group that has had one must not mount the other. */
export const isWrongFor = (a: DiskIdentity, b: DiskIdentity): boolean =>
  isAnother(a, b) || hasOtherPart(a, b);

const growthOf = (later: DiskIdentity, earlier: DiskIdentity): number[] => {
  const [now, then] = [later, earlier].map(({ mounts = "" }) => mounts.split(" ").map(Number.parseFloat));
  return now!.map((value, at) => value - then![at]!);
};

/** How many of the numbers precede those of an external journal. */
const OF_DISK = 4;

/** Transactions are counted in 32 bits, so a journal that is far ahead would seem to lag too. */
const LAG_MAX = 2 ** 26;

/** Whether `later` has the same external journal as `earlier`, in an older state. */
export function hasOldJournal(later: DiskIdentity, earlier: DiskIdentity): boolean {
  const [journal, transactions = 0] = growthOf(later, earlier).slice(OF_DISK);
  return journal === 0 && (transactions | 0) < 0 && (transactions | 0) > -LAG_MAX;
}

/**
 * `later` was read after `earlier`, and lacks its last mount. So it is a copy, or was restored from one. A copy of an
 * ext4 that was mounted since has a later time, but may lack writes, or a mount that no e2fsck explains.
 */
export function lacksMount(later: DiskIdentity, earlier: DiskIdentity): boolean {
  const [age = 0, count = 0, written = 0, checked = 1] = growthOf(later, earlier);
  const isOld = age < 0 || written < 0 || (age > 0 && count <= 0 && checked === 0);
  return !isAnother(later, earlier) && (isOld || hasOldJournal(later, earlier));
}

/** A holder that sees a copy of its journal cannot tell which to read, so the record keeps what it has of that. */
export function renewedMounts(found: DiskIdentity, known: DiskIdentity): string {
  const [now, then] = [found, known].map(({ mounts = "" }) => mounts.split(" "));
  const isKept = now!.length < then!.length || hasOldJournal(found, known);
  return (isKept ? [...now!.slice(0, OF_DISK), ...then!.slice(OF_DISK)] : now!).join(" ");
}

/** Whether two readings of a disk at rest disagree. One node may lack its external journal. */
export const differInMounts = (a: DiskIdentity, b: DiskIdentity): boolean =>
  growthOf(a, b).some((growth) => Math.abs(growth) > 0);

export const identityIn = ({ fileSystem, medium, parts = [], mounts }: DiskIdentity) => ({
  fileSystem,
  medium,
  ...(parts.length > 0 && { parts: [...parts] }),
  ...(mounts && { mounts }),
});

/** One node may see a disk without its id. A copy of an image has another path. */
export const mayBeSame = (a: DiskIdentity, b: DiskIdentity): boolean =>
  !isAnother(a, b) && (a.medium === b.medium || ![a, b].every(({ medium }) => medium.startsWith("file ")));

export const isIdentical = (a: DiskIdentity | undefined, b: DiskIdentity | undefined): boolean =>
  a?.fileSystem === b?.fileSystem && a?.medium === b?.medium;

export const knownDiskOf = (lease: Lease | undefined, name: string): KnownDisk | undefined =>
  lease?.disks?.find((each) => each.name === name);

/** The record must not change under another node that may have the disk mounted. */
export const mayChoose = ({ state, holder }: Lease, node: NodeId): boolean =>
  state === "vacant" || (state === "held" && holder?.node === node);

/** Follows a Ready. */
export function recordDisks(ledger: Ledger, node: NodeId, found: readonly FoundDisk[]): void {
  for (const { group, name, chosen, ...disk } of found) {
    const lease = ledger.leases.get(group);
    if (!chosen || lease === undefined || !mayChoose(lease, node)) continue;
    const names = (groupSpecOf(ledger, group)?.members ?? []).flatMap((member) =>
      member.type === "resource"
        ? [diskOf(member), member.subject, member.parameters.device, member.args[0]]
        : [],
    );
    const disks = [
      ...(lease.disks ?? []).filter((each) => each.name !== name),
      { name, ...identityIn(disk) },
    ];
    // A dropped disk may still be mounted, and other groups compare theirs with it (X8).
    const dropped = lease.state === "vacant" ? [] : lease.mayAnswer.filter(isDisk).map(nameOfDisk);
    const kept = disks.filter((each) => names.includes(each.name) || dropped.includes(each.name));
    if (kept.length > 0) putLease(ledger, { ...lease, disks: kept });
  }
}
