/** Floating addresses on interfaces, over rtnetlink. */
import { readFileSync, writeFileSync } from "node:fs";
import { LeaseholdError } from "../errors.ts";
import { canonical } from "./kernel/ipv6.ts";
import type { NetlinkSocket } from "./kernel/netlink.ts";
import {
  type AddressRecord,
  addAddress,
  deleteAddress,
  listAddresses,
  listLinks,
  openRoute,
} from "./kernel/rtnetlink.ts";
import { KernelError } from "./kernel/syscalls.ts";
import type { Addresses, Cidr, PlacedAddress } from "./port.ts";

/** Acts in the network namespace of this call. Every method may throw KernelError. */
export function createAddresses(): Required<Addresses> & { close(): void } {
  const socket = openRoute();
  return {
    add: (iface, ip, prefix) => ensureAddress(socket, iface, canonical(ip), prefix),
    remove: (iface, ip, prefix) => removeAddress(socket, iface, canonical(ip), prefix),
    removeAll: (iface, addresses) => removeAddresses(socket, iface, addresses),
    find: (ips) => findAddresses(socket, ips),
    removePlaced: (address) => removePlaced(socket, address),
    list: (iface) => listAddresses(socket, iface).map(({ ip, prefix }) => ({ ip, prefix })),
    close: () => socket.close(),
  };
}

function findAddresses(socket: NetlinkSocket, ips: ReadonlySet<string>): PlacedAddress[] {
  const found = listAddresses(socket, null).filter(({ ip }) => ips.has(ip));
  if (found.length === 0) return [];
  const names = new Map(listLinks(socket).map(({ index, name }) => [index, name]));
  return found.flatMap(({ index, ip, prefix, family, secondary }) => {
    const card = names.get(index);
    return card === undefined ? [] : [{ card, ip, prefix, primary: family === 4 && !secondary }];
  });
}

function removePlaced(socket: NetlinkSocket, { card, ip, prefix, primary }: PlacedAddress): void {
  try {
    // No other address shares the subnet of a /32.
    if (primary && prefix < 32) removeAddress(socket, card, ip, prefix);
    else deleteAddress(socket, card, ip, prefix);
  } catch (error) {
    if (!(error instanceof KernelError && error.errno === "EADDRNOTAVAIL")) throw error;
  }
}

function ensureAddress(socket: NetlinkSocket, iface: string, ip: string, prefix: number): void {
  try {
    addAddress(socket, iface, ip, prefix);
  } catch (error) {
    if (!(error instanceof KernelError && error.errno === "EEXIST")) throw error;
    // The kernel keeps an IPv6 address once, whatever its prefix.
    const there = listAddresses(socket, iface).find((each) => each.ip === ip && each.prefix !== prefix);
    if (there === undefined || there.family === 4) return;
    const text = `${ip} is on ${iface} with the prefix length ${there.prefix}, expected ${prefix}`;
    throw new LeaseholdError(
      "kernel",
      `${text}; remove it with: ip addr del ${ip}/${there.prefix} dev ${iface}`,
    );
  }
}

/**
 * A floating IPv4 address is mostly a secondary of the stationary one. Where it came first it is the primary
 * of its subnet, and the kernel would delete the stationary address along with it.
 */
export function removeAddress(socket: NetlinkSocket, iface: string, ip: string, prefix: number): void {
  const before = listAddresses(socket, iface);
  const ours = before.find((each) => each.ip === ip && each.prefix === prefix);
  if (ours === undefined) return;
  const dependants = ours.secondary || ours.family === 6 ? [] : before.filter(({ secondary }) => secondary);
  const restore = dependants.length > 0 ? promoteSecondaries(iface) : () => {};
  try {
    deleteAddress(socket, iface, ip, prefix);
  } catch (error) {
    if (!(error instanceof KernelError && error.errno === "EADDRNOTAVAIL")) throw error;
  } finally {
    restore();
  }
  const after = listAddresses(socket, iface);
  const has = (list: readonly AddressRecord[], one: AddressRecord): boolean =>
    list.some((each) => each.ip === one.ip && each.prefix === one.prefix);
  for (const lost of dependants) {
    if (!has(after, lost)) addAddress(socket, iface, lost.ip, lost.prefix);
  }
  if (has(after, ours)) {
    throw new LeaseholdError("kernel", `${ip}/${prefix} is still on ${iface} although the kernel removed it`);
  }
}

/** Removes many addresses with few listings: listing a thousand addresses takes milliseconds. */
function removeAddresses(socket: NetlinkSocket, iface: string, addresses: readonly Cidr[]): void {
  const keyOf = ({ ip, prefix }: Cidr): string => `${canonical(ip)}/${prefix}`;
  const wanted = new Set(addresses.map(keyOf));
  const there = listAddresses(socket, iface).filter((each) => wanted.has(keyOf(each)));
  // The primary of a subnet goes last, and alone: it may take others along.
  for (const { ip, prefix, secondary, family } of there) {
    if (family === 4 && !secondary) continue;
    try {
      deleteAddress(socket, iface, ip, prefix);
    } catch (error) {
      if (!(error instanceof KernelError && error.errno === "EADDRNOTAVAIL")) throw error;
    }
  }
  for (const { ip, prefix, secondary, family } of there) {
    if (family === 4 && !secondary) removeAddress(socket, iface, ip, prefix);
  }
  const left = listAddresses(socket, iface).find((each) => wanted.has(keyOf(each)));
  if (left === undefined) return;
  const text = `${left.ip}/${left.prefix} is still on ${iface} although the kernel removed it`;
  throw new LeaseholdError("kernel", text);
}

/** Makes the kernel keep the secondaries of a deleted primary. Returns a function that undoes this. */
function promoteSecondaries(iface: string): () => void {
  const path = `/proc/sys/net/ipv4/conf/${iface}/promote_secondaries`;
  try {
    const before = readFileSync(path, "utf8");
    writeFileSync(path, "1");
    return () => writeFileSync(path, before);
  } catch {
    return () => {}; // a read-only /proc: what is lost is added again after the deletion
  }
}
