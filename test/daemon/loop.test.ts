/** The event loop around a scripted replica. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { pino } from "pino";
import { nodeId } from "../../consensus/core/types.ts";
import { createLedger } from "../../consensus/ledger/apply.ts";
import { incarnation } from "../../consensus/ledger/types.ts";
import type { ReplicaEffect, ReplicaEvent } from "../../consensus/types.ts";
import { EventLoop } from "../../daemon/loop.ts";
import type { NodeParts } from "../../daemon/parts.ts";
import { createHolder } from "../../services/holder.ts";

const self = nodeId("n1");

function nodeWith(handle: (event: ReplicaEvent) => ReplicaEffect[], more: Partial<NodeParts> = {}) {
  const broken: unknown[] = [];
  const sent: string[] = [];
  const parts = {
    self,
    replica: { handle, wakeAt: Number.POSITIVE_INFINITY, leaveStore: () => {} },
    holder: createHolder({ self, ttl: 200, cards: [] }),
    log: pino({ enabled: false }),
    now: () => 1000,
    wallClock: () => 0,
    replayedTo: { index: 0, term: 0 },
    tickGapMax: 10,
    store: { write: () => Promise.resolve() },
    streams: { send: (_: unknown, { type }: { type: string }) => sent.push(type) },
    heartbeats: { send: () => sent.push("beat") },
    perform: () => {},
    snapshots: { perform: () => {} },
    audit: { note: () => {} },
    slept: () => 0,
    onBroken: (error: unknown) => broken.push(error),
    onPoisoned: () => {},
    ...more,
  } as unknown as NodeParts;
  const node = new EventLoop();
  node.connect(parts);
  return { node, parts, broken, sent };
}
const beat: ReplicaEffect = {
  type: "beat",
  to: [],
  heartbeat: {
    from: self,
    incarnation: incarnation(1),
    number: 1,
    seq: 1,
    sentAt: 0,
    bootId: "",
    reports: [],
  },
};

test("a broken invariant stops the node and its heartbeats, even if the caller would survive it", () => {
  const { node, broken, sent } = nodeWith((event) => {
    if (event.type === "propose") throw new Error("term 3 is not before term 2");
    return [beat];
  });
  node.toReplica({ type: "read", id: 1 });
  assert.deepEqual(sent, ["beat"]);
  node.propose([], () => {});
  assert.equal(broken.length, 1);
  node.toReplica({ type: "read", id: 2 });
  assert.deepEqual(sent, ["beat"], "it would renew leases that nobody looks after");
});

test("T1: the holder learns of a suspend before any queued event", () => {
  const told: string[] = [];
  let slept = 300;
  const { node, parts } = nodeWith(
    (event) => {
      told.push(`${event.type}, the gate being ${parts.holder.gating.guard.phase}`);
      return [];
    },
    {
      slept: () => {
        const ms = slept;
        slept = 0;
        return ms;
      },
    },
  );
  parts.holder.gating.guard = { phase: "open", dies: Number.POSITIVE_INFINITY };
  parts.log.warn = ((_: unknown, text: string) => told.push(text)) as never;
  node.toReplica({ type: "read", id: 1 });
  assert.deepEqual(told, [
    "clock-gap, the gate being unknown",
    "read, the gate being unknown",
    "this machine was suspended for 300 ms: shutting the gate before anything else",
  ]);
});

test("a restart that a later leader put in place of stored entries is no replay", () => {
  const session = { node: self, incarnation: 1 };
  const wanted = (index: number, term: number) => {
    const events = [{ type: "restart-wanted", node: self, session, by: `term ${term}` }];
    return { type: "applied", index, term, batch: null, events } as unknown as ReplicaEffect;
  };
  const effects = [wanted(4, 1), wanted(5, 2)];
  const { node, parts, broken } = nodeWith(() => effects.splice(0));
  Object.assign(parts, { replayedTo: { index: 9, term: 1 } });
  Object.assign(parts.replica, { ledger: createLedger(), session });
  const asked: string[] = [];
  node.onRestartWanted((_, by) => asked.push(by));
  node.toReplica({ type: "read", id: 1 });
  assert.deepEqual([asked, broken], [["term 2"], []]);
});

test("a restart that was meant for the previous process does not restart this one", () => {
  const events = [
    { type: "restart-wanted", node: self, session: { node: self, incarnation: 1 }, by: "root" },
  ];
  const effects = [{ type: "applied", index: 4, term: 1, batch: null, events } as unknown as ReplicaEffect];
  const { node, parts, broken } = nodeWith(() => effects.splice(0));
  Object.assign(parts.replica, { ledger: createLedger(), session: { node: self, incarnation: 2 } });
  node.onRestartWanted(() => assert.fail("it restarts"));
  node.toReplica({ type: "read", id: 1 });
  assert.deepEqual(broken, []);
});

test("H1: after it has left its store, the loop writes and confirms nothing, and heartbeats still leave", async () => {
  const write = { type: "write", seq: 1, hardState: null, entries: [] } as unknown as ReplicaEffect;
  const seen: string[] = [];
  const store = { write: async () => void seen.push("store"), admit: async () => void seen.push("store") };
  const effects: ReplicaEffect[] = [write, { type: "admit", incarnation: incarnation(1) }, beat];
  const handle = ({ type }: ReplicaEvent): ReplicaEffect[] => {
    seen.push(type);
    return effects.splice(0);
  };
  const { node, sent, broken } = nodeWith(handle, { store } as unknown as NodeParts);
  node.leaveStore();
  node.toReplica({ type: "read", id: 1 });
  await new Promise(setImmediate);
  assert.deepEqual([seen, sent, broken], [["read"], ["beat"], []]);
});

test("a stopped loop repeats its farewell, and sends nothing else", () => {
  const envelope = { type: "send", to: self, envelope: { type: "raft" } } as unknown as ReplicaEffect;
  const { node, sent } = nodeWith(({ type }) => (type === "farewell" ? [envelope, beat] : []));
  node.stop();
  node.repeatFarewell();
  assert.deepEqual(sent, ["beat"]);
});
