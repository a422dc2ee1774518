import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { before, test } from "node:test";
import { setTimeout as wait } from "node:timers/promises";
import { createAnnouncer } from "../../network/announce.ts";
import { buildAdvertisement, ETH_P_IPV6, parseNeighbour } from "../../network/kernel/nd.ts";
import {
  BROADCAST,
  buildArp,
  ETH_P_ARP,
  openPacketSocket,
  type PacketSocket,
} from "../../network/kernel/packet.ts";
import { waitReadable } from "../../network/kernel/syscalls.ts";
import type { Neighbour } from "../../network/port.ts";
import { until } from "../lab/shell.ts";
import {
  atPeer,
  FLOATING,
  FLOATING6,
  INTERFACE,
  inHere,
  inPeer,
  makePair,
  PEER,
  PEER6,
  PREFIX,
  PREFIX6,
  wire,
} from "./pair.ts";
import { PATIENT, SILENCE } from "./times.ts";
import { layOther, macOf, OTHER } from "./ways.ts";

before(makePair);

/** Nobody has these. */
const FREE = "10.77.0.77";
const FREE6 = "2001:db8:77::77";

/** The next `count` frames at the peer that are wanted, as hex. */
function frames(
  socket: PacketSocket,
  count: number,
  wanted: (frame: Buffer) => boolean = () => true,
): string[] {
  const seen: string[] = [];
  const end = performance.now() + PATIENT;
  while (seen.length < count && performance.now() < end) {
    const frame = socket.receive();
    if (frame === null) waitReadable([socket.fd], 100);
    else if (wanted(frame.bytes)) seen.push(frame.bytes.toString("hex"));
  }
  return seen;
}

const mac = (socket: PacketSocket): string => socket.mac.replaceAll(":", "");
const padding = "00".repeat(18);

test("a burst is the ARP request with sender = target and the reply, twice, byte for byte", () => {
  const peer = atPeer(() => openPacketSocket(INTERFACE, ETH_P_ARP));
  const own = openPacketSocket(INTERFACE, 0);
  const announcer = createAnnouncer();
  announcer.announce(INTERFACE, FLOATING);
  const ethernet = `ffffffffffff${mac(own)}0806`;
  const address = "0a4d0064";
  const asked = `${ethernet}0001080006040001${mac(own)}${address}000000000000${address}${padding}`;
  const told = `${ethernet}0001080006040002${mac(own)}${address}${mac(own)}${address}${padding}`;
  assert.deepEqual(frames(peer, 4), [asked, told, asked, told]);
  announcer.close();
  own.close();
  peer.close();
});

test("a probe names no sender address, as RFC 5227 asks", async () => {
  const peer = atPeer(() => openPacketSocket(INTERFACE, ETH_P_ARP));
  const own = openPacketSocket(INTERFACE, 0);
  const announcer = createAnnouncer();
  assert.equal(await announcer.probe(INTERFACE, FLOATING, 10), null, "nobody has it");
  const probe = `ffffffffffff${mac(own)}08060001080006040001${mac(own)}000000000000000000000a4d0064${padding}`;
  assert.deepEqual(frames(peer, 1), [probe]);
  announcer.close();
  own.close();
  peer.close();
});

test("a probe returns the owner's MAC address without waiting for the whole window", async () => {
  const announcer = createAnnouncer();
  const peer = atPeer(() => openPacketSocket(INTERFACE, 0));
  const day = 86_400_000;
  assert.equal(await announcer.probe(INTERFACE, PEER, day), peer.mac);
  inPeer("addr", "add", `${FLOATING}/${PREFIX}`, "dev", INTERFACE);
  assert.equal(await announcer.probe(INTERFACE, FLOATING, day), peer.mac);
  announcer.close();
  peer.close();
});

test("G10: no answer is lost when one turn has more probes than the socket has room for answers", async () => {
  const route = ["local", "10.77.4.0/22", "dev", INTERFACE];
  inPeer("route", "add", ...route);
  const announcer = createAnnouncer();
  const ips = Array.from({ length: 1000 }, (_, n) => `10.77.${4 + (n >> 8)}.${n & 255}`);
  const owners = await Promise.all(ips.map((ip) => announcer.probe(INTERFACE, ip, PATIENT)));
  announcer.close();
  inPeer("route", "del", ...route);
  assert.equal(owners.filter((owner) => owner === null).length, 0);
});

test("another interface of this machine that answers in the same network is no conflict", async () => {
  layOther();
  const announcer = createAnnouncer();
  const peer = atPeer(() => openPacketSocket(INTERFACE, 0));
  for (const [mac, owner] of [
    [macOf(OTHER), null],
    [peer.mac, peer.mac],
  ] as const) {
    const asked = announcer.probe(INTERFACE, FREE, owner === null ? SILENCE : PATIENT);
    const reply = {
      operation: "reply",
      senderMac: mac,
      senderIp: FREE,
      targetMac: mac,
      targetIp: FREE,
    } as const;
    peer.send(buildArp(BROADCAST, mac, reply));
    assert.equal(await asked, owner);
  }
  announcer.close();
  peer.close();
});

test("on a trunk port the host of a VLAN that has the same address is no conflict", async () => {
  const announcer = createAnnouncer();
  const peer = atPeer(() => openPacketSocket(INTERFACE, 0));
  const ownerSays = { operation: "reply", senderMac: peer.mac, targetMac: peer.mac } as const;
  const arp = buildArp(BROADCAST, peer.mac, { ...ownerSays, senderIp: FREE, targetIp: FREE });
  for (const [ip, frame] of [
    [FREE, arp],
    [FREE6, buildAdvertisement(peer.mac, FREE6, false)],
  ] as const) {
    const tagged = (vlan: number) =>
      Buffer.concat([frame.subarray(0, 12), Buffer.from([0x81, 0, 0, vlan]), frame.subarray(12)]);
    const asked = announcer.probe(INTERFACE, ip, SILENCE);
    for (let i = 0; i < 5; i++) peer.send(tagged(30));
    assert.equal(await asked, null);
    // A tag without a VLAN only says how urgent the frame is.
    const again = announcer.probe(INTERFACE, ip, PATIENT);
    peer.send(tagged(0));
    assert.equal(await again, peer.mac);
  }
  announcer.close();
  peer.close();
});

test("an interface that was down for a moment is asked again as before", async () => {
  const announcer = createAnnouncer();
  const peer = atPeer(() => openPacketSocket(INTERFACE, 0));
  const day = 86_400_000;
  assert.equal(await announcer.probe(INTERFACE, PEER, day), peer.mac);
  inHere("link", "set", INTERFACE, "down");
  await wait(20); // the event loop hears of it
  inHere("link", "set", INTERFACE, "up");
  const alive = setInterval(() => {}, 1000);
  // The kernel drops frames until its worker has seen the carrier of both ends.
  const fresh = createAnnouncer();
  await until("the link", PATIENT, 0, () => fresh.probe(INTERFACE, PEER, 50));
  fresh.close();
  assert.equal(await announcer.probe(INTERFACE, PEER, PATIENT), peer.mac);
  clearInterval(alive);
  announcer.close();
  peer.close();
});

test("an IPv6 burst is an unsolicited advertisement to all nodes with the override flag, twice, byte for byte", () => {
  const peer = atPeer(() => openPacketSocket(INTERFACE, ETH_P_IPV6));
  const own = openPacketSocket(INTERFACE, 0);
  const announcer = createAnnouncer();
  announcer.announce(INTERFACE, FLOATING6);
  const address = "20010db8007700000000000000000100";
  const begin = `333300000001${mac(own)}86dd6000000000203aff${address}ff0200000000000000000000000000018800`;
  const seen = frames(peer, 2, (frame) => frame[54] === 136);
  assert.equal(seen.length, 2);
  for (const frame of seen) {
    assert.equal(frame.slice(0, begin.length), begin);
    // Flags (override alone), the target, and its MAC; the checksum between is the parser's to judge.
    assert.equal(frame.slice(begin.length + 4), `20000000${address}0201${mac(own)}`);
    assert.ok(parseNeighbour(Buffer.from(frame, "hex"))?.override);
  }
  announcer.close();
  own.close();
  peer.close();
});

test("an IPv6 announcement moves a neighbour's entry to this machine", async () => {
  const own = openPacketSocket(INTERFACE, 0);
  const announcer = createAnnouncer();
  inPeer("neigh", "replace", FLOATING6, "lladdr", "02:00:00:00:00:99", "dev", INTERFACE, "nud", "reachable");
  announcer.announce(INTERFACE, FLOATING6);
  const shown = (): string =>
    atPeer(() => execFileSync("ip", ["-6", "neigh", "show", FLOATING6], { encoding: "utf8" }));
  await until("the entry to move", PATIENT, 10, () => (shown().includes(own.mac) ? true : null));
  announcer.close();
  own.close();
});

test("an IPv6 probe is sent from the unspecified address, and returns the owner's MAC address", async () => {
  const peer = atPeer(() => openPacketSocket(INTERFACE, ETH_P_IPV6));
  const own = openPacketSocket(INTERFACE, 0);
  const announcer = createAnnouncer();
  assert.equal(await announcer.probe(INTERFACE, FLOATING6, 10), null, "nobody has it");
  // The kernel probes its own link-local address in the same way.
  const isProbe = (frame: Buffer): boolean => frame[54] === 135 && frame.toString("hex", 62, 64) !== "fe80";
  const [probe] = frames(peer, 1, (frame) => isProbe(frame) && frame.toString("hex", 6, 12) === mac(own));
  assert.deepEqual(parseNeighbour(Buffer.from(probe ?? "", "hex")), {
    type: "solicitation",
    from: own.mac,
    sourceIp: "::",
    destinationIp: "ff02::1:ff00:100",
    targetIp: FLOATING6,
    mac: null,
    router: false,
    override: false,
  });
  // The peer's kernel listens a moment after it has the address.
  const ownerOf = (ip: string): Promise<string> =>
    until(`the owner of ${ip}`, PATIENT, 0, () => announcer.probe(INTERFACE, ip, 50));
  assert.equal(await ownerOf(PEER6), peer.mac);
  inPeer("addr", "add", `${FLOATING6}/${PREFIX6}`, "dev", INTERFACE, "nodad");
  assert.equal(await ownerOf(FLOATING6), peer.mac);
  announcer.close();
  own.close();
  peer.close();
});

test("G10: a bridge that answers for a dead node is no owner; a doubtful answer counts as one", async () => {
  const [own, member, ip] = ["10.99.0.1", "10.99.0.2", "10.99.0.100"];
  // The asker's interface and the member's, on one switch.
  inHere("link", "add", "switch0", "type", "bridge");
  inHere("link", "add", "asker0", "type", "veth", "peer", "name", "port0");
  wire("port1");
  for (const port of ["port0", "port1"]) inHere("link", "set", port, "master", "switch0", "up");
  for (const iface of ["switch0", "asker0"]) inHere("link", "set", iface, "up");
  inHere("addr", "add", `${own}/24`, "dev", "asker0");
  inPeer("link", "set", "port1", "up");
  const there = atPeer(() => openPacketSocket("port1", 0));
  const { mac } = there;
  // What the switch has learnt, and answers by.
  for (const known of [member, ip])
    inHere("neigh", "replace", known, "lladdr", mac, "dev", "switch0", "nud", "permanent");
  inHere("link", "set", "port0", "type", "bridge_slave", "proxy_arp", "on");
  const asker = macOf("asker0");
  const says = (sender: string, senderIp: string): void =>
    there.send(
      buildArp(asker, sender, {
        operation: "reply",
        senderMac: sender,
        senderIp,
        targetMac: sender,
        targetIp: senderIp,
      }),
    );
  says(mac, member);
  const beta = { name: "beta", addresses: [member], silent: true };
  const announcer = createAnnouncer();
  const owner = (by: string, ...neighbours: Neighbour[]): Promise<string | null> =>
    announcer.answeredFor({ card: "asker0", ip, mac: by, window: SILENCE, own }, neighbours);
  assert.equal(await announcer.probe("asker0", ip, PATIENT), mac, "the bridge answers");
  assert.equal(await owner(mac, beta, { ...beta, name: "gamma", addresses: ["10.99.0.3"] }), "beta");
  const outsider = "02:00:00:00:00:77";
  assert.equal(await owner(outsider, beta), null, "a foreign host's");
  assert.equal(await owner(mac, { ...beta, silent: false }), null, "nothing proves that it has stopped");
  assert.equal(await owner(mac, beta, { ...beta, name: "gamma" }), null, "a router's");
  const asked = owner(mac, beta);
  says(outsider, ip);
  assert.equal(await asked, null, "another host answers as well");
  inPeer("addr", "add", `${ip}/24`, "dev", "port1");
  assert.equal(await owner(mac, beta), null, "it still has the address");
  announcer.close();
  there.close();
  for (const gone of ["port0", "port1", "switch0"]) inHere("link", "del", gone);
});

test("an interface that has another MAC now is announced, and asks, by that one", async () => {
  const announcer = createAnnouncer();
  const own = openPacketSocket(INTERFACE, 0);
  const before = own.mac;
  const tell = async (): Promise<void> => {
    for (const ip of [FLOATING, FLOATING6]) announcer.announce(INTERFACE, ip);
    for (const ip of [FREE, FREE6]) await announcer.probe(INTERFACE, ip, 1);
  };
  await tell();
  inHere("link", "set", INTERFACE, "address", "02:00:00:00:00:55");
  const peers = atPeer(() => [
    openPacketSocket(INTERFACE, ETH_P_ARP),
    openPacketSocket(INTERFACE, ETH_P_IPV6),
  ]);
  await tell();
  // Four announcements and a question; two and a question.
  const arp = frames(peers[0]!, 5);
  const six = frames(peers[1]!, 3, (frame) => frame[54] === 136 || frame[54] === 135);
  assert.equal(arp.length + six.length, 8);
  for (const frame of [...arp, ...six]) {
    assert.ok(frame.includes("020000000055", 12), frame);
    assert.ok(!frame.includes(before.replaceAll(":", "")), frame);
  }
  inHere("link", "set", INTERFACE, "address", before);
  announcer.close();
  own.close();
  for (const peer of peers) peer.close();
});

test("announcing on an interface that is not there says so", async () => {
  const announcer = createAnnouncer();
  assert.throws(() => announcer.announce("nosuch0", FLOATING), {
    code: "kernel",
    message: /"nosuch0": ENODEV/,
  });
  await assert.rejects(announcer.probe("nosuch0", FLOATING, 10), { code: "kernel" });
  announcer.close();
});
