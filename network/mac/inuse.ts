/** Searches a network for a machine that has a given MAC address. No protocol asks that question directly. */
import { setTimeout as wait } from "node:timers/promises";
import type { Millis } from "../../consensus/core/types.ts";
import { pingFrame } from "../kernel/echoframes.ts";
import { wordFilter } from "../kernel/filter.ts";
import { ipBytes, ipText, macBytes, macText } from "../kernel/ipv4.ts";
import { familyOf } from "../kernel/ipv6.ts";
import { arpQuestion, ETH_P_ALL, openPacketSocket } from "../kernel/packet.ts";
import { tolerating } from "../kernel/routefields.ts";
import { interfaceIndex } from "../kernel/syscalls.ts";
import type { Cidr } from "../port.ts";

/** Closing a packet socket blocks for milliseconds, so it waits until the takeover is over. */
const CLOSE_AFTER_MS = 500;

/** The hosts of the subnet, or of the /24 around the address if the subnet is larger. */
export function hostsAround({ ip, prefix }: Cidr): string[] {
  const size = 2 ** (32 - Math.max(24, prefix));
  const bytes = ipBytes(ip);
  const first = bytes[3]! - (bytes[3]! % size) + 1;
  return Array.from({ length: Math.max(0, size - 2) }, (_, i) => ipText(bytes.fill(first + i, 3)));
}

/**
 * Sends frames to `mac` that its owner would answer, and resolves with whether any frame came from it. They
 * are ARP probes for the `known` addresses and pings for the rest, because switches limit the rate of ARP.
 */
export async function isMacInUse(
  mac: string,
  iface: { readonly name: string; readonly addresses: readonly Cidr[] },
  known: readonly string[],
  window: Millis,
): Promise<boolean> {
  const socket = openPacketSocket(iface.name, ETH_P_ALL);
  try {
    socket.filter(wordFilter(interfaceIndex(iface.name), [8], [macBytes(mac).readUInt32BE(2)]));
    const own = socket.mac;
    const probes = known.filter((ip) => !ip.includes(":")).map((ip) => arpQuestion(own, "0.0.0.0", ip, mac));
    const four = iface.addresses.find(({ ip }) => familyOf(ip) === 4);
    const pings = four
      ? hostsAround(four).map((ip) => pingFrame({ mac, ip }, { mac: own, ip: four.ip }))
      : [];
    const allNodes = pingFrame({ mac, ip: "ff02::1" }, { mac: own, ip: "fe80::4c48" });
    for (const frame of [...probes, allNodes, ...pings])
      tolerating(["EAGAIN", "ENOBUFS"], () => socket.send(frame));
    await wait(window);
    for (let i = 0; i < 1024; i++) {
      const frame = socket.receive();
      if (frame === null) break;
      if (!frame.outgoing && macText(frame.bytes.subarray(6)) === mac) return true;
    }
    return false;
  } finally {
    setTimeout(() => socket.close(), CLOSE_AFTER_MS).unref();
  }
}
