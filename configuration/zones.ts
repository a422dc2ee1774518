/** Link-local addresses have no zone in the document. Each node finds the interface by its own address. */
import { existsSync, readFileSync } from "node:fs";
import type { NetworkInterface } from "../network/port.ts";
import { isLinkLocal, parseAddress } from "./addresses.ts";

const IPV6_ADDRESSES = "/proc/net/if_inet6";

/**
 * The interface that has this IPv6 address now. A VLAN and its parent have the same link-local address, so the
 * node file decides among several. For a missing address it is `lo`, where a bind fails with EADDRNOTAVAIL.
 */
export function zoneOf(ip: string, cards: readonly NetworkInterface[] = []): string {
  const hex = parseAddress(ip)?.value.toString(16).padStart(32, "0") ?? ip;
  const lines = existsSync(IPV6_ADDRESSES) ? readFileSync(IPV6_ADDRESSES, "utf8").split("\n") : [];
  const names = lines.filter((line) => line.startsWith(hex)).map((line) => line.split(" ").at(-1));
  const standby = cards.find(({ addresses }) => addresses.some((address) => address.ip === ip))?.standby;
  if (standby !== undefined && names.includes(standby.name)) return standby.name;
  const known = cards.filter(({ name }) => names.includes(name));
  const card = known.find(({ addresses }) => addresses.some((address) => address.ip === ip)) ?? known[0];
  return card?.name ?? names[0] ?? "lo";
}

/** `ip` as a socket takes it. `own` is this node's address on the same path. */
export const withZone = (ip: string, own: string = ip, cards: readonly NetworkInterface[] = []): string =>
  isLinkLocal(ip) ? `${ip}%${zoneOf(own, cards)}` : ip;
