/** Heartbeats between two nodes on an imitated network, with a clock that the test moves. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { PROFILES } from "../../configuration/profiles.ts";
import { nodeId } from "../../consensus/core/types.ts";
import { type HeartbeatSpec, incarnation } from "../../consensus/ledger/types.ts";
import type { Heartbeat, PeerReport } from "../../consensus/sessions/types.ts";
import { openHeartbeats } from "../../consensus/transport/heartbeats.ts";
import { PacketSeal } from "../../consensus/transport/packet.ts";
import { measureDelay, newPathRecord } from "../../consensus/transport/pathwatch.ts";
import type { DatagramSocket } from "../../consensus/transport/port.ts";
import { makeHeartbeatKey } from "../../identity/authority.ts";
import { decodeHeartbeat, encodeHeartbeat } from "../../proto/codec.ts";

const keys = [makeHeartbeatKey()];
const GROUP = "239.192.74.10";
const NODES = [1, 2].map((n) => ({ name: nodeId(`n${n}`), addresses: [`10.0.0.${n}`], voter: true }));
const beat = (from: string, seq: number, reports: PeerReport[] = []): Heartbeat => ({
  from: nodeId(from),
  incarnation: incarnation(1),
  number: 1,
  seq,
  sentAt: seq,
  bootId: "readable",
  reports,
});

async function network(settings: Partial<HeartbeatSpec>) {
  const net = {
    now: 0,
    notes: [] as string[],
    packets: [] as Buffer[],
    drops: (_from: string, _to: string): boolean => false,
  };
  const receivers = new Map<string, (bytes: Buffer, from: string) => void>();
  const destinations: string[] = [];
  const socketOf = (own: string, bound: string, readable: () => void): DatagramSocket => {
    const waiting: ReturnType<DatagramSocket["receive"]>[] = [];
    receivers.set(`${own} ${bound}`, (bytes, from) => {
      waiting.push({ bytes, from: () => from });
      readable();
    });
    return {
      send: (packet, to) => {
        destinations.push(String(to));
        net.packets.push(packet);
        const other = own === "10.0.0.1" ? "10.0.0.2" : "10.0.0.1";
        if (!net.drops(own, String(to))) receivers.get(`${other} ${to}`)?.(packet, own);
      },
      receive: () => waiting.shift() ?? null,
      join: (group) => socketOf(own, group, readable),
      admitOnly: () => {},
      shed: () => 0,
      close: () => {},
    };
  };
  const ends = await Promise.all(
    NODES.map(({ name, addresses }) =>
      openHeartbeats({
        self: name,
        cluster: "test",
        addresses,
        port: 1,
        keys,
        peers: NODES.map((node) => ({ ...node, node: node.name })),
        codec: { encodeHeartbeat, decodeHeartbeat },
        datagrams: {
          together: (readable) => ({ open: (ip) => socketOf(ip, ip, readable) }),
          address: (ip) => Buffer.from(ip),
        },
        onHeartbeat: () => {},
        note: (_, text) => net.notes.push(text),
        now: () => net.now,
      }),
    ),
  );
  const heartbeats = { warnAfter: null, encrypt: false, multicast: [], ...settings };
  for (const end of ends) end.configure({ nodes: NODES, timing: PROFILES.default, heartbeats });
  /** Returns the destinations of the last round. */
  const rounds = (count: number): string[] => {
    for (let round = 0; round < count; round++) {
      destinations.length = 0;
      net.now += PROFILES.default.heartbeat;
      for (const [at, end] of ends.entries()) end.send([NODES[1 - at]!.name], beat(NODES[at]!.name, net.now));
    }
    return destinations;
  };
  return { net, rounds };
}

test("multicast replaces unicast only in a direction in which it arrives", async () => {
  const { net, rounds } = await network({
    multicast: [{ subnet: { ip: "10.0.0.0", prefix: 24 }, group: GROUP }],
  });
  assert.deepEqual(rounds(1), ["10.0.0.2", GROUP, "10.0.0.1", GROUP]);
  assert.deepEqual(rounds(3), [GROUP, GROUP]);
  net.drops = (from, to) => from === "10.0.0.1" && to === GROUP;
  assert.deepEqual(rounds(3), ["10.0.0.2", GROUP, GROUP]);
  net.drops = () => false;
  assert.deepEqual(rounds(3), [GROUP, GROUP]);
  assert.deepEqual(net.notes, []);
});

test("warnAfter sets when a heartbeat is late, and a stall of the receiver is not the sender's", async () => {
  const { net, rounds } = await network({ warnAfter: 300 });
  rounds(2);
  net.now += 5000;
  rounds(2);
  net.drops = (from) => from === "10.0.0.1";
  rounds(5);
  assert.deepEqual(net.notes, [
    "heartbeats of n1 on path 0 (10.0.0.1) are late: none for 400 ms",
    "heartbeats of n1 on path 0 (10.0.0.1) are lost: none for 800 ms",
  ]);
});

test("an encrypted heartbeat is unreadable, opens on any node, and cannot be altered", async () => {
  const { net, rounds } = await network({ encrypt: true });
  rounds(1);
  const [packet, seal] = [net.packets[0]!, new PacketSeal("test", keys)];
  assert.ok(!packet.includes("readable"));
  const opened = seal.open(packet);
  assert.equal(opened.ok && decodeHeartbeat(opened.body).bootId, "readable");
  for (let bit = 0; bit < 8 * packet.length; bit++) {
    const altered = Buffer.from(packet);
    altered[bit >> 3]! ^= 1 << (bit & 7);
    assert.equal(seal.open(altered).ok, false);
  }
});

test("the delay of a path leaves out the time for which the peer kept the heartbeat", () => {
  const [record, own] = [newPathRecord(), beat("n1", 1000)];
  const report = { ...own, node: own.from, age: 150, hearsUs: true, echo: own };
  measureDelay(record, beat("n2", 1, [report]), own, 1157);
  assert.equal(record.delay, 7);
});
