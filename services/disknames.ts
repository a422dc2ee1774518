/** What the document tells of a resource's disk. Pure. */

import { footprintOf } from "../consensus/ledger/footprints.ts";
import { hasOldJournal, isAnother } from "../consensus/ledger/knowndisks.ts";
import type { Resource } from "../consensus/ledger/resources.ts";
import type { DiskIdentity, KnownDisk } from "../consensus/ledger/types.ts";

export {
  diskNameOf,
  FIXED_NAME,
  isBind,
  mountedNameOf,
  mountOf,
  mountsDisk,
} from "../consensus/ledger/disks.ts";
export {
  isAnother,
  isIdentical,
  isWorldwide,
  isWrongFor,
  lacksMount,
  renewedMounts,
} from "../consensus/ledger/knowndisks.ts";
export { ANYWHERE } from "../consensus/ledger/ties.ts";
export { type GroupName, groupName } from "../consensus/ledger/types.ts";
export type { DiskIdentity, KnownDisk };

export const isStorage = (resource: Resource): boolean => footprintOf(resource) === "storage";

/** Whether this option of a mount skips the journal, or lets the disk's cache reorder it. */
export const defeatsJournal = (option: string): boolean =>
  /^(noload|norecovery|nobarrier|barrier=(\+?(0[xX])?0+|none)|disable_roll_forward|fsync_mode=nobarrier)$/.test(
    option,
  );

export const describeDisk = ({ fileSystem, medium, parts = [] }: DiskIdentity): string => {
  const media = [medium, ...parts].filter(Boolean).join(" and ");
  return (fileSystem || "a disk without a file system") + (media && ` on ${media}`);
};

export const describeOtherDisk = (member: string, name: string, found: DiskIdentity, known: DiskIdentity) =>
  (found.fileSystem === "" && known.fileSystem !== ""
    ? `${name} shows no file system here. If it is the group's disk, run fsck. If it is new, `
    : isAnother(found, known)
      ? `${name} is another disk here; name the disk by UUID= or /dev/disk/by-id. ` +
        "If you have formatted or replaced it, "
      : `${name} has another device here, perhaps a snapshot; attach the original. If you have replaced it, `) +
  `run on that machine: leasehold forget ${member} (it is ${describeDisk(found)}, and was ${describeDisk(known)})`;

export const describeOldCopy = (
  member: string,
  name: string,
  found: DiskIdentity,
  known: DiskIdentity,
): string =>
  `${name}${hasOldJournal(found, known) ? ", or its external journal," : ""} is a copy here, ` +
  "from before the group's last mount; attach the shared disk itself. " +
  `If you have restored or repaired it, run on that machine: leasehold forget ${member}`;
