/** A node's unnamed disks: wire <-> core types. */
import type { MountsRecord } from "../consensus/ledger/ties.ts";
import { groupName } from "../consensus/ledger/types.ts";
import type { leasehold } from "./generated/leasehold.js";
import { sessionFromWire, sessionToWire } from "./session.ts";
import { name } from "./wire.ts";

type Names = readonly string[];

interface Fields {
  readonly disks: readonly { readonly id: string; readonly text: string; groups: Names; owners: Names }[];
  readonly seen: Names;
  readonly unseen: Names;
}

const groupsOf = (names: Names) => names.map((each) => groupName(name(each, "a group's name")));

const copied = ({ disks, seen, unseen }: Fields) => ({
  disks: disks.map(({ id, text, groups, owners }) => ({
    id,
    text,
    groups: groupsOf(groups),
    owners: groupsOf(owners),
  })),
  seen: [...seen],
  unseen: [...unseen],
});

export const mountsToWire = (record: Omit<MountsRecord, "since">): leasehold.v1.LedgerMounts.$Properties => ({
  session: sessionToWire(record.session),
  ...copied(record),
});

export const mountsFromWire = (wire: leasehold.v1.LedgerMounts): Omit<MountsRecord, "since"> => ({
  session: sessionFromWire(wire.session),
  ...copied(wire),
});
