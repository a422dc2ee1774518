/** What the document tells of a resource's disk. Pure. */
import { footprintOf } from "../consensus/ledger/footprints.ts";
import type { Resource } from "../consensus/ledger/resources.ts";
import type { DiskIdentity, KnownDisk } from "../consensus/ledger/types.ts";

export { diskNameOf, isBind, mountedNameOf, mountOf, mountsDisk } from "../consensus/ledger/disks.ts";
export { isAnother, isIdentical, isWorldwide } from "../consensus/ledger/knowndisks.ts";
export { ANYWHERE } from "../consensus/ledger/ties.ts";
export { type GroupName, groupName } from "../consensus/ledger/types.ts";
export type { DiskIdentity, KnownDisk };

export const isStorage = (resource: Resource): boolean => footprintOf(resource) === "storage";

export const describeDisk = ({ fileSystem, medium }: DiskIdentity): string =>
  (fileSystem || "a disk without a file system") + (medium && ` on ${medium}`);

export const describeOtherDisk = (member: string, name: string, found: DiskIdentity, known: DiskIdentity) =>
  `${name} is another disk here; name the disk by UUID= or /dev/disk/by-id. If you have formatted or replaced it, ` +
  `run on that machine: leasehold forget ${member} (it is ${describeDisk(found)}, and was ${describeDisk(known)})`;
