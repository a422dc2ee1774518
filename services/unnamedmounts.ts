/** Puts this node's unnamed disks on record before a group that they may tie is released (X12). Pure. */
import {
  isEmpty,
  type Mounts,
  type MountsCommand,
  mayReach,
  mountsOn,
  TIES_FROM,
} from "../consensus/ledger/ties.ts";
import type { GroupName } from "../consensus/ledger/types.ts";
import type { Holder } from "./state.ts";
import type { FoundMounts } from "./types.ts";
import { type LeaseView, openRecord } from "./view.ts";

type Facts = Pick<Holder, "basis" | "mounts">;

const textOf = ({ disks, seen, unseen }: Mounts): string =>
  JSON.stringify([disks.map(({ id, text, groups, owners }) => [id, text, groups, owners]), seen, unseen]);

/** Cached by identity, because this runs at each event. */
const recordedAs = new WeakMap<FoundMounts, Mounts>();

/** The command that the ledger lacks, or null. Without a disk's id, the record of an earlier daemon must stand. */
export function mountsDue({ basis: { view, session, self }, mounts }: Facts): MountsCommand | null {
  if (mounts === null || mounts.unread.length > 0 || view.level < TIES_FROM) return null;
  const record = mountsOn(view.mounts, self);
  if (record === undefined ? isEmpty(mounts) : recordedAs.get(mounts) === record) return null;
  if (session === null || openRecord(view, session) === null) return null;
  if (record?.session.incarnation === session.incarnation && textOf(record) === textOf(mounts)) {
    recordedAs.set(mounts, record);
    return null;
  }
  const { disks, seen, unseen } = mounts;
  return { type: "mounts", session, disks, seen, unseen };
}

const disksOf = (mounts: Mounts | undefined, group: GroupName) =>
  (mounts?.disks ?? []).filter(({ groups }) => groups.includes(group));

/** Whether the ledger knows the disks that tie the group now. Otherwise it would place the group wrongly. */
export function isOnRecord({ basis: { view, self }, mounts }: Facts, group: GroupName): boolean {
  if (mounts === null || view.level < TIES_FROM) return true;
  const [found, recorded] = [mounts, mountsOn(view.mounts, self)].map((each) =>
    JSON.stringify(disksOf(each, group).map(({ id }) => id)),
  );
  return found === recorded && !mounts.unread.includes(group);
}

/** Whether the planned successor could mount a disk that the group has left here. */
export function barsSuccessor({ basis: { view, self } }: Facts, { of: { group, heir } }: LeaseView): boolean {
  if (heir === null) return false;
  return disksOf(mountsOn(view.mounts, self), group).some((disk) =>
    mayReach(view.mounts, heir.session, disk),
  );
}
