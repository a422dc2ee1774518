/**
 * Records when a successor first announces each address, and the gaps between its heartbeats. Then it asks
 * for every address by ARP. `observe.ts` starts it. It prints "ready" and then one line of JSON.
 */
import { readFileSync, writeSync } from "node:fs";
import { wordFilter } from "../../network/kernel/filter.ts";
import { ipBytes, macBytes } from "../../network/kernel/ipv4.ts";
import { arpQuestion, ETH_P_ALL, ETH_P_ARP, openPacketSocket } from "../../network/kernel/packet.ts";
import {
  enterNetworkNamespace,
  interfaceIndex,
  makeRoom,
  setRealtime,
  waitReadable,
} from "../../network/kernel/syscalls.ts";
import type { Observation, ObserverOptions } from "./observe.ts";

const GIVE_UP_MS = 15_000;
const ASKED_AT_ONCE = 100;
const UDP = 17;

const { client, successor, ips } = JSON.parse(readFileSync(0, "utf8")) as ObserverOptions;
enterNetworkNamespace(`/run/netns/${successor.namespace}`);
const beats = openPacketSocket(successor.cards.hb.card, ETH_P_ALL);
enterNetworkNamespace(`/run/netns/${client.namespace}`);
const arp = openPacketSocket(client.card, ETH_P_ARP);
makeRoom(arp.fd, "receive", 64 << 20, "the observer's socket");
const indexOf = new Map(ips.map((ip, index) => [ipBytes(ip).readUInt32BE(), index]));
// Probes have no sender address. Reading them would take CPU from the successor.
arp.filter(wordFilter(interfaceIndex(client.card), [28], [...indexOf.keys()]));
const mac = macBytes(successor.cards.lan.mac).readUIntBE(0, 6);

/** Notes the time of the successor's first ARP packet from each address, among those sent to `target`. */
function readArp(seen: Map<number, number>, target: number | null): void {
  for (let frame = arp.receive(); frame !== null; frame = arp.receive()) {
    const { bytes, at } = frame;
    const sender = bytes.readUInt32BE(28);
    const index = indexOf.get(sender);
    if (index === undefined || seen.has(index) || bytes.readUIntBE(22, 6) !== mac) continue;
    if (bytes.readUInt32BE(38) === (target ?? sender)) seen.set(index, at);
  }
}

let lastBeat: number | null = null;
let heartbeatGap = 0;
function readHeartbeats(): void {
  for (let frame = beats.receive(); frame !== null; frame = beats.receive()) {
    if (!frame.outgoing || frame.bytes[23] !== UDP) continue;
    heartbeatGap = Math.max(heartbeatGap, frame.at - (lastBeat ?? frame.at));
    lastBeat = frame.at;
  }
}

setRealtime(0, 20);
writeSync(1, "ready\n");
const announced = new Map<number, number>();
// Polling costs the machine less than waking for each frame.
while (announced.size < ips.length && performance.now() < GIVE_UP_MS) {
  waitReadable([], 1);
  readHeartbeats();
  readArp(announced, null);
}
const answered = new Map<number, number>();
for (let at = 0; at < ips.length + 10 * ASKED_AT_ONCE; at += ASKED_AT_ONCE) {
  for (const ip of ips.slice(at, at + ASKED_AT_ONCE)) arp.send(arpQuestion(arp.mac, client.ip, ip));
  waitReadable([], 10);
  readArp(answered, ipBytes(client.ip).readUInt32BE());
}
const announcedAt = ips.map((_, index) => announced.get(index) ?? null);
const result: Observation = { announcedAt, answering: answered.size, heartbeatGap };
process.stdout.write(`${JSON.stringify(result)}\n`);
