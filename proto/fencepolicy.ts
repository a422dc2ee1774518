/** Watchdogs and the fence policy: wire <-> core types. */
import { logIndex, type NodeId, nodeId } from "../consensus/core/types.ts";
import {
  type Command,
  type FencePolicy,
  incarnation,
  type WatchdogRecord,
  type WatchdogSpec,
} from "../consensus/ledger/types.ts";
import type { leasehold } from "./generated/leasehold.js";
import { sessionFromWire, sessionToWire } from "./session.ts";
import { duration, fromUint64, name, toUint64 } from "./wire.ts";

type WatchdogCommand = Extract<Command, { type: "watchdog" }>;

/** Works in both directions, because the wire type has the same fields. */
export const watchdogSpec = ({ device, timeout, software }: WatchdogSpec): WatchdogSpec => ({
  device,
  timeout: duration(timeout, "a watchdog's timeout"),
  software,
});

export const fencePolicyFromWire = ({
  switchOn,
  selfFence,
}: leasehold.v1.LedgerFencePolicy): FencePolicy => ({
  ...(typeof switchOn === "boolean" ? { switchOn } : {}),
  ...(typeof selfFence === "boolean" ? { selfFence } : {}),
});

export const watchdogCommandToWire = (
  c: WatchdogCommand,
): leasehold.v1.LedgerWatchdogCommand.$Properties => ({
  session: sessionToWire(c.session),
  replaces: toUint64(c.replaces, "a log index"),
  armed: c.armed && watchdogSpec(c.armed),
});

export const watchdogCommandFromWire = (wire: leasehold.v1.LedgerWatchdogCommand): WatchdogCommand => ({
  type: "watchdog",
  session: sessionFromWire(wire.session),
  replaces: logIndex(fromUint64(wire.replaces, "a log index")),
  armed: wire.armed ? watchdogSpec(wire.armed) : null,
});

export const watchdogRecordToWire = (
  node: NodeId,
  record: WatchdogRecord,
): leasehold.v1.LedgerWatchdogRecord.$Properties => ({
  node,
  incarnation: toUint64(record.incarnation, "an incarnation"),
  index: toUint64(record.index, "a log index"),
  armed: record.armed && watchdogSpec(record.armed),
});

export const watchdogRecordFromWire = (wire: leasehold.v1.LedgerWatchdogRecord): [NodeId, WatchdogRecord] => [
  nodeId(name(wire.node, "a node's name")),
  {
    incarnation: incarnation(fromUint64(wire.incarnation, "an incarnation")),
    index: logIndex(fromUint64(wire.index, "a log index")),
    armed: wire.armed ? watchdogSpec(wire.armed) : null,
  },
];
