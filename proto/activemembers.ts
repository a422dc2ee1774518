/** The records of active members, in snapshots and beside them: wire <-> core types. */
import { nodeId } from "../consensus/core/types.ts";
import type { ActiveRecord } from "../consensus/ledger/activemembers.ts";
import { groupName, incarnation } from "../consensus/ledger/types.ts";
import type { leasehold } from "./generated/leasehold.js";
import { fromUint64, name, toUint64 } from "./wire.ts";

export const activeToWire = (
  record: ActiveRecord,
): leasehold.v1.LedgerStateRecord.ActiveMember.$Properties => ({
  ...record,
  incarnation: toUint64(record.incarnation, "an incarnation"),
});

export const activeFromWire = (wire: leasehold.v1.LedgerStateRecord.ActiveMember): ActiveRecord => ({
  group: groupName(name(wire.group, "a group's name")),
  node: nodeId(name(wire.node, "a node's name")),
  incarnation: incarnation(fromUint64(wire.incarnation, "an incarnation")),
});
