/** Shots on record, and what is known of outlets: wire <-> core types. */

import { logIndex, type NodeId, nodeId } from "../consensus/core/types.ts";
import type { Exposed } from "../consensus/ledger/exposure.ts";
import type { Finding, OutletRecord, TestTerms } from "../consensus/ledger/outlets.ts";
import type { Reading } from "../consensus/ledger/readings.ts";
import type { ShotRecord } from "../consensus/ledger/shots.ts";
import { incarnation } from "../consensus/ledger/types.ts";
import type { leasehold } from "./generated/leasehold.js";
import { duration, enumeration, fromUint64, name, toUint64 } from "./wire.ts";

const findings = enumeration<Finding>("finding about an outlet", {
  off: 1,
  on: 2,
  wrong: 3,
  proven: 4,
  unheeded: 5,
  heeded: 6,
  failed: 7,
  obeyed: 8,
});
const nodeOf = (text: string): NodeId => nodeId(name(text, "a node's name"));

export const daemonsToWire = (daemons: readonly Exposed[]) =>
  daemons.map((each) => ({ node: each.node, incarnation: toUint64(each.incarnation, "an incarnation") }));

export const daemonsFromWire = (wire: readonly leasehold.v1.LedgerShot.Exposed.$Properties[]): Exposed[] =>
  (wire as leasehold.v1.LedgerShot.Exposed[]).map((each) => ({
    node: nodeOf(each.node),
    incarnation: incarnation(fromUint64(each.incarnation, "an incarnation")),
  }));

/** A command has no index yet. */
export const shotToWire = (
  node: NodeId,
  {
    by,
    id,
    lasts,
    staysOff,
    index,
    bystanders = [],
    exposed = [],
    wasUp,
    heldBy,
  }: Omit<ShotRecord, "index"> & { readonly index?: number },
): leasehold.v1.LedgerShot.$Properties => ({
  node,
  by,
  id,
  lasts: duration(lasts, "the time of a shot"),
  staysOff,
  index: toUint64(index ?? 0, "a log index"),
  bystanders: [...bystanders],
  exposed: daemonsToWire(exposed),
  ...(wasUp && { wasUp }),
  ...(heldBy && { heldBy }),
});

export const shotFromWire = (wire: leasehold.v1.LedgerShot): [NodeId, ShotRecord] => [
  nodeOf(wire.node),
  {
    by: nodeOf(wire.by),
    id: wire.id,
    lasts: duration(wire.lasts, "the time of a shot"),
    staysOff: wire.staysOff,
    index: logIndex(fromUint64(wire.index, "a log index")),
    ...(wire.bystanders.length > 0 && { bystanders: wire.bystanders.map(nodeOf) }),
    ...(wire.exposed.length > 0 && {
      exposed: daemonsFromWire(wire.exposed),
    }),
    ...(wire.wasUp && { wasUp: true }),
    ...(wire.heldBy && { heldBy: nodeOf(wire.heldBy) }),
  },
];

function copyTest(test: TestTerms | null | undefined) {
  if (test === null || test === undefined) return {};
  const [settle, reach] = [duration(test.settle, "settle"), duration(test.reach, "the time of a shot")];
  const optional = {
    ...(test.alternatives?.length && { alternatives: [...test.alternatives] }),
    ...(test.patience && { patience: duration(test.patience, "the timeout of a trial") }),
    ...(test.readers?.length && { readers: [...test.readers] }),
    ...(test.digest && { digest: test.digest }),
    ...(test.plug && { plug: test.plug }),
  };
  return { test: { outlets: test.outlets, settle, reach, hadFailed: test.hadFailed, ...optional } };
}

export const outletToWire = (record: OutletRecord): leasehold.v1.LedgerOutletRecord.$Properties => {
  const { node, device, outlet, place, finding, test } = record;
  return { node, device, outlet, place, finding: findings.toWire(finding), ...copyTest(test) };
};

export const outletFromWire = (wire: leasehold.v1.LedgerOutletRecord): OutletRecord => {
  const { node, device, outlet, place, finding } = wire;
  return {
    node: nodeOf(node),
    device,
    outlet,
    place,
    finding: findings.fromWire(finding),
    ...copyTest(wire.test),
  };
};

export const readingToWire = (reading: Reading): leasehold.v1.LedgerReading.$Properties => {
  const { node, device, outlet, place, isOn } = reading;
  return { node, device, outlet, place, isOn, incarnation: toUint64(reading.incarnation, "an incarnation") };
};

export const readingFromWire = (wire: leasehold.v1.LedgerReading): Reading => {
  const { device, outlet, place, isOn } = wire;
  const newest = incarnation(fromUint64(wire.incarnation, "an incarnation"));
  return { node: nodeOf(wire.node), device, outlet, place, isOn, incarnation: newest };
};
