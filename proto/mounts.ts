/** A node's unnamed disks: wire <-> core types. */
import type { MountsCommand, MountsRecord, UnnamedDisk } from "../consensus/ledger/ties.ts";
import { groupName } from "../consensus/ledger/types.ts";
import type { leasehold } from "./generated/leasehold.js";
import { sessionFromWire, sessionToWire } from "./session.ts";
import { name } from "./wire.ts";

type Said = Omit<MountsRecord, "disks" | "bootId"> & {
  readonly bootId?: string;
  readonly disks: readonly (UnnamedDisk & { idle?: readonly string[] })[];
};

const groupsOf = (names: readonly string[]) => names.map((each) => groupName(name(each, "a group's name")));

export const mountsToWire = ({
  session,
  disks,
  seen,
  unseen,
  bootId = "",
}: Said): leasehold.v1.LedgerMounts.$Properties => ({
  session: sessionToWire(session),
  bootId,
  disks: disks.map(({ id, text, groups, owners, idle = [] }) => ({
    id,
    text,
    groups: groupsOf(groups),
    owners: groupsOf(owners),
    idle: groupsOf(idle),
  })),
  seen: [...seen],
  unseen: [...unseen],
});

export const mountsRecordFromWire = (wire: leasehold.v1.LedgerMounts): MountsRecord => ({
  session: sessionFromWire(wire.session),
  bootId: wire.bootId,
  disks: wire.disks.map(({ id, text, groups, owners, idle }) => ({
    id,
    text,
    groups: groupsOf(groups),
    owners: groupsOf(owners),
    idle: groupsOf(idle),
  })),
  seen: [...wire.seen],
  unseen: [...wire.unseen],
});

export function mountsCommandFromWire(wire: leasehold.v1.LedgerMounts): MountsCommand {
  const { bootId: _boot, ...record } = mountsRecordFromWire(wire);
  return { type: "mounts", ...record, disks: record.disks.map(({ idle: _, ...disk }) => disk) };
}
