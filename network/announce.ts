/** Announces addresses to the neighbours, and probes for address conflicts. */
import { readFileSync } from "node:fs";
import type { Millis } from "../consensus/core/types.ts";
import { frameFilter, interfaceFilter } from "./kernel/filter.ts";
import { macText } from "./kernel/ipv4.ts";
import { canonical, familyOf } from "./kernel/ipv6.ts";
import {
  ALL_NODES_MAC,
  buildAdvertisement,
  buildProbe,
  ETH_P_IPV6,
  ND_ADVERTISEMENT,
  ND_TYPE_OFFSET,
  parseNeighbour,
} from "./kernel/nd.ts";
import {
  arpQuestion,
  BROADCAST,
  buildArp,
  buildEchoFrame,
  ETH_P_ARP,
  ETH_P_IP,
  IP_PROTOCOL_OFFSET,
  IPPROTO_ICMP,
  openPacketSocket,
  type PacketSocket,
  parseArp,
  parseEchoReply,
} from "./kernel/packet.ts";
import { listLinks, openRoute } from "./kernel/rtnetlink.ts";
import { interfaceIndexBy } from "./kernel/syscalls.ts";
import type { Announcer } from "./port.ts";
import { type Probing, startProbing } from "./probing.ts";

const NO_MAC = "00:00:00:00:00:00";
const NO_IP = "0.0.0.0";
/** Each form twice, back to back: one lost frame must not cost a client its old entry's lifetime. */
const COPIES = 2;
/** A probe socket is closed after this long without use. */
const PROBE_IDLE_MS: Millis = 30_000;

/** Even a busy machine answers a ping within this time. */
const ECHO_WINDOW_MS: Millis = 100;

/** Acts in the network namespace of this call. `announce` throws, `probe` rejects with KernelError. */
export function createAnnouncer(): Announcer & { send(iface: string, frame: Buffer): void; close(): void } {
  const senders = new Map<string, { readonly index: number; readonly socket: PacketSocket }>();
  /** Probe sockets, by interface and protocol. */
  const probers = new Map<string, { readonly index: number; readonly probing: Probing; usedAt: number }>();
  const tidying = setInterval(() => {
    for (const [key, { probing, usedAt }] of probers) {
      if (!probing.idle || performance.now() - usedAt < PROBE_IDLE_MS) continue;
      probers.delete(key);
      probing.close();
    }
  }, PROBE_IDLE_MS).unref();

  const route = openRoute();
  const isOwn = (mac: string): boolean => {
    try {
      return listLinks(route).some((link) => link.mac === mac);
    } catch {
      return false; // unknown: a false conflict is safer than a missed one
    }
  };

  /** Kept open per interface; an interface that was made anew gets a new socket. */
  function sender(iface: string): PacketSocket {
    const index = interfaceIndexBy(route.fd, iface);
    const known = senders.get(iface);
    if (known?.index === index) return known.socket;
    // Closing blocks for milliseconds, and a macvlan is new at every takeover.
    if (known !== undefined) setTimeout(() => known.socket.close(), 1000).unref();
    senders.delete(iface);
    const socket = openPacketSocket(iface, 0);
    senders.set(iface, { index, socket });
    return socket;
  }

  /** Cached: closing a socket blocks the event loop, and a takeover probes many addresses. */
  function prober(iface: string, what: Question): Probing {
    const index = interfaceIndexBy(route.fd, iface);
    const key = `${iface} ${what}`;
    const known = probers.get(key);
    if (known?.index === index) {
      known.usedAt = performance.now();
      return known.probing;
    }
    known?.probing.close();
    probers.delete(key);
    const { protocol, claim } = QUESTIONS[what];
    const socket = openPacketSocket(iface, protocol);
    try {
      if (what === "solicitation") {
        // The probe has no source address, so the owner answers to all nodes.
        socket.join(ALL_NODES_MAC);
        socket.filter(frameFilter(index, ETH_P_IPV6, ND_TYPE_OFFSET, ND_ADVERTISEMENT));
      } else if (what === "echo") {
        socket.filter(frameFilter(index, ETH_P_IP, IP_PROTOCOL_OFFSET, IPPROTO_ICMP));
      } else socket.filter(interfaceFilter(index));
    } catch (error) {
      socket.close();
      throw error;
    }
    const probing = startProbing(socket, claim, isOwn);
    probers.set(key, { index, probing, usedAt: performance.now() });
    return probing;
  }

  const arpProber = perTurn((iface) => {
    const probing = prober(iface, "arp");
    return { probing, mac: probing.socket.mac };
  });
  const steadySender = perTurn((iface) => {
    const socket = sender(iface);
    return { socket, mac: socket.mac };
  });

  return {
    send: (iface, frame) => sender(iface).send(frame),
    prepare(iface, ip) {
      firstFrame(sender(iface), ip);
      prober(iface, familyOf(ip) === 6 ? "solicitation" : "arp");
    },
    announceProvisional(iface, ip) {
      const { socket, mac } = steadySender(iface);
      socket.send(arpQuestion(mac, ip, ip));
    },
    announceOnce(iface, ip) {
      const socket = sender(iface);
      socket.send(firstFrame(socket, ip));
    },
    announce(iface, ip) {
      const socket = sender(iface);
      const { mac } = socket;
      const six = familyOf(ip) === 6;
      const frames = six ? advertisements(mac, ip, forwards(iface)) : announcement(mac, ip);
      for (const frame of frames) socket.send(frame);
    },
    async probe(iface, ip, window) {
      if (familyOf(ip) === 4) {
        const { probing, mac } = arpProber(iface);
        return await probing.ask(probePacket(mac, ip), ip, window);
      }
      const probing = prober(iface, "solicitation");
      return await probing.ask(buildProbe(probing.socket.mac, ip), canonical(ip), window);
    },
    async answeredFor({ card, ip, mac, window, own }, neighbours) {
      if (familyOf(ip) === 6) return null;
      const patience = Math.max(window, ECHO_WINDOW_MS);
      const arp = prober(card, "arp");
      const echo = prober(card, "echo");
      const from = { mac: echo.socket.mac, ip: own };
      const isAt = async (address: string): Promise<boolean> =>
        familyOf(address) === 4 && (await arp.ask(probePacket(from.mac, address), address, patience)) === mac;
      // Give an owner our MAC address for its reply: such a network may suppress its own ARP request.
      echo.socket.send(arpQuestion(from.mac, from.ip, ip, mac));
      const ping = buildEchoFrame({ mac, ip }, from);
      // Ping twice, so that one lost frame does not hide an owner.
      const pinged = async (): Promise<string | null> =>
        (await echo.ask(ping, ip, patience / 2)) ?? (await echo.ask(ping, ip, patience / 2));
      const asked = [arp.ask(probePacket(from.mac, ip), ip, patience, mac), pinged()];
      const there = neighbours.map(async ({ addresses }) =>
        (await Promise.all(addresses.map(isAt))).includes(true),
      );
      const [answers, found] = await Promise.all([Promise.all(asked), Promise.all(there)]);
      // A MAC address that several neighbours share belongs to a router.
      const [only, ...others] = neighbours.filter((_, i) => found[i]);
      const isSilent = only?.silent === true && others.length === 0;
      return isSilent && answers.every((answer) => answer === null) ? only.name : null;
    },
    close() {
      for (const { socket } of senders.values()) socket.close();
      for (const { probing } of probers.values()) probing.close();
      clearInterval(tidying);
      route.close();
      senders.clear();
      probers.clear();
    },
  };
}

/** Remembers the last result until this turn ends, which saves two system calls for each frame of a takeover. */
function perTurn<Value>(find: (iface: string) => Value): (iface: string) => Value {
  let last: { readonly iface: string; readonly value: Value } | null = null;
  const forget = (): void => {
    last = null;
  };
  return (iface) => {
    if (last === null) queueMicrotask(forget);
    if (last?.iface !== iface) last = { iface, value: find(iface) };
    return last.value;
  };
}

const firstFrame = ({ mac, card }: PacketSocket, ip: string): Buffer =>
  familyOf(ip) === 6 ? buildAdvertisement(mac, ip, forwards(card)) : arpQuestion(mac, ip, ip);

/** Gratuitous ARP in both forms: some hosts learn only from requests, others only from replies. */
export function announcement(mac: string, ip: string): Buffer[] {
  const own = { senderMac: mac, senderIp: ip, targetIp: ip };
  const asked = buildArp(BROADCAST, mac, { operation: "request", ...own, targetMac: NO_MAC });
  const told = buildArp(BROADCAST, mac, { operation: "reply", ...own, targetMac: mac });
  return Array.from({ length: COPIES }, () => [asked, told]).flat();
}

/** The sender address is empty, so no ARP cache changes (RFC 5227, 2.1.1). */
function probePacket(mac: string, ip: string): Buffer {
  return buildArp(BROADCAST, mac, {
    operation: "request",
    senderMac: mac,
    senderIp: NO_IP,
    targetMac: NO_MAC,
    targetIp: ip,
  });
}

/** An IPv6 neighbour learns from an advertisement alone, sent to all of them, with the override flag. */
export function advertisements(mac: string, ip: string, router: boolean): Buffer[] {
  return Array.from({ length: COPIES }, () => buildAdvertisement(mac, ip, router));
}

/** Whether this machine is a router on the interface. Unreadable: no. */
function forwards(iface: string): boolean {
  try {
    return readFileSync(`/proc/sys/net/ipv6/conf/${iface}/forwarding`, "utf8").trim() !== "0";
  } catch {
    return false;
  }
}

/** The address that a frame claims, and the claimant's MAC address. */
function claimInAdvertisement(bytes: Buffer): { readonly key: string; readonly mac: string } | null {
  const said = parseNeighbour(bytes);
  if (said?.type !== "advertisement") return null;
  return { key: said.targetIp, mac: said.mac ?? said.from };
}

function claimInArp(bytes: Buffer): { readonly key: string; readonly mac: string } | null {
  const arp = parseArp(bytes);
  return arp === null ? null : { key: arp.senderIp, mac: arp.senderMac };
}

/** An echo reply claims its source address. */
function claimInEcho(bytes: Buffer): { readonly key: string; readonly mac: string } | null {
  const reply = parseEchoReply(bytes.subarray(14));
  return reply === null ? null : { key: reply.from, mac: macText(bytes.subarray(6, 12)) };
}

const QUESTIONS = {
  arp: { protocol: ETH_P_ARP, claim: claimInArp },
  solicitation: { protocol: ETH_P_IPV6, claim: claimInAdvertisement },
  echo: { protocol: ETH_P_IP, claim: claimInEcho },
} as const;
type Question = keyof typeof QUESTIONS;
