/** A daemon talks to its peers and, while it has lost contact, to authentic callers. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { type Entry, type NodeId, nodeId } from "../../consensus/core/types.ts";
import { createLedger } from "../../consensus/ledger/apply.ts";
import type { Peer } from "../../consensus/transport/port.ts";
import { knownKeys } from "../../daemon/keys/stored.ts";
import { Callers, followPeers } from "../../daemon/peers.ts";
import { TIMING } from "../replica/group.ts";

const [self, former, leader] = [nodeId("n1"), nodeId("n2"), nodeId("n9")];
const document = {
  cluster: "test",
  timing: TIMING,
  nodes: [self, former].map((name) => ({ name, addresses: [`10.0.0.${name.slice(1)}`], voter: true })),
  groups: [],
};

function following(stored: readonly Entry[] = []) {
  const ledger = createLedger();
  let listened: (caller: NodeId) => boolean = () => true;
  let changed = (): void => {};
  const told: (readonly Peer[])[] = [];
  const callers = new Callers();
  const replica = { ledger, configurations: [], mayCall: (caller: NodeId) => listened(caller) };
  const heartbeats = { setPeers: (peers: readonly Peer[]) => told.push(peers) };
  const onChange = (listener: () => void) => {
    changed = listener;
    return () => {};
  };
  const transports = { heartbeats, streams: heartbeats };
  followPeers(document, replica, onChange, transports, callers, undefined, knownKeys(stored));
  return {
    callers,
    peers: () => told.at(-1),
    names: () => told.at(-1)?.map(({ node }) => node),
    addresses: (node: NodeId) => told.at(-1)?.find((peer) => peer.node === node)?.addresses,
    listen: (to: (caller: NodeId) => boolean) => {
      listened = to;
      changed();
    },
  };
}

test("a caller that its file does not know becomes a peer of a lost node, at the addresses that it called from", () => {
  const node = following();
  assert.deepEqual(node.names(), [self, former]);
  node.callers.called(leader, 1, "10.0.1.9");
  assert.deepEqual(node.names(), [self, former, leader]);
  assert.deepEqual(
    node.addresses(leader),
    ["10.0.1.9", "10.0.1.9"],
    "by every path, as long as no other is known",
  );
  node.callers.called(leader, 0, "10.0.0.9");
  assert.deepEqual(node.addresses(leader), ["10.0.0.9", "10.0.1.9"]);
});

test("a node that knows its leader listens to no caller, and again when it is lost", () => {
  const node = following();
  node.listen(() => false);
  node.callers.called(leader, 0, "10.0.0.9");
  assert.deepEqual(node.names(), [self, former]);
  node.listen(() => true);
  assert.deepEqual(node.names(), [self, former, leader]);
  node.listen(() => false);
  assert.deepEqual(node.names(), [self, former]);
});

test("K4: before its log is applied, a node refuses the callers and the keys that this log has ended", () => {
  const batch = (command: object) => ({ type: "command", command: { at: 0, commands: [command] } });
  const key = (action: string, name: string, serial = "") => batch({ type: "key", action, name, serial });
  const payloads = [
    batch({
      type: "configure",
      document: { nodes: [...document.nodes, { name: "gone" }, { name: "going" }] },
    }),
    batch({ type: "configure", document }),
    { type: "configuration", configuration: { retired: ["gone"] } },
    key("revoke", "node:never"),
    key("revoke", "node:n2"),
    key("revoke-older", "node:n2", "4002"),
  ];
  const { callers, names, peers } = following(
    payloads.map((payload, at) => ({ index: at + 1, term: 1, payload }) as Entry),
  );
  for (const name of ["gone", "going", "never", "n9"]) callers.called(nodeId(name), 0, "10.0.0.9");
  // The vote of a node that is still in the configuration may be needed.
  assert.deepEqual(names(), ["n1", "n2", "going", "n9"]);
  assert.equal(peers()?.[1]?.leastSerial, "4002");
});

test("the number of remembered callers is bounded", () => {
  const node = following();
  for (let i = 0; i < 1000; i++) node.callers.called(nodeId(`m${i}`), 0, "10.0.0.7");
  assert.equal(node.names()?.length, 2 + 64);
});
