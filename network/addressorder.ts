/**
 * Keeps a stationary address first in its subnet, because the kernel uses the first as the source of outgoing
 * connections. After a DHCP client or a network restart has removed all addresses, a floating one may return
 * first. An address under `onStandby` is first when a local switch brings the stationary one.
 */
import { removeAddress } from "./addresses.ts";
import { ipBytes } from "./kernel/ipv4.ts";
import { addAddress, listAddresses, openRoute } from "./kernel/rtnetlink.ts";
import type { NetworkInterface } from "./port.ts";

export interface AddressOrder {
  /** The netlink port that reorders. Its removals are undone at once, so the watch ignores its events. */
  readonly port: number;
  /** Call when an address was added. Throws or rejects with LeaseholdError. */
  came(iface: string, ip: string): void | Promise<void>;
  close(): void;
}

/** `floats`: whether Leasehold has put an address there. Acts in the network namespace of this call. */
export function keepAddressOrder(
  interfaces: readonly NetworkInterface[],
  floats: (ip: string) => boolean,
): AddressOrder {
  const socket = openRoute();
  return {
    port: socket.port,
    came(name, ip) {
      const iface = interfaces.find(({ addresses }) => addresses.some((fixed) => fixed.ip === ip));
      if (name !== iface?.name && name !== iface?.standby?.name) return;
      const there = listAddresses(socket, name);
      const fixed = there.find((each) => each.ip === ip && each.secondary);
      if (fixed === undefined) return;
      const { prefix } = fixed;
      const first = there.find(
        (each) =>
          each.family === 4 && !each.secondary && each.prefix === prefix && sameNet(each.ip, ip, prefix),
      );
      if (first === undefined || !floats(first.ip)) return;
      removeAddress(socket, name, first.ip, prefix);
      addAddress(socket, name, first.ip, prefix);
    },
    close: () => socket.close(),
  };
}

const sameNet = (a: string, b: string, prefix: number): boolean =>
  prefix === 0 || (ipBytes(a).readUInt32BE() ^ ipBytes(b).readUInt32BE()) >>> (32 - prefix) === 0;
