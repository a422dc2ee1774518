/**
 * Keeps a stationary address first in its subnet, because the kernel uses the first as the source of outgoing
 * connections. After a DHCP client or a network restart has removed all addresses, a floating one may return
 * first. An address under `onStandby` is first when a local switch brings the stationary one.
 */
import { removeAddress } from "./addresses.ts";
import { ipBytes } from "./kernel/ipv4.ts";
import type { NetlinkSocket } from "./kernel/netlink.ts";
import { tolerating } from "./kernel/routefields.ts";
import { addAddress, deleteAddress, listAddresses, openRoute } from "./kernel/rtnetlink.ts";
import type { NetworkInterface } from "./port.ts";

export interface AddressOrder {
  /** The netlink port that reorders. Its removals are undone at once, so the watch ignores its events. */
  readonly port: number;
  /** Call when an address was added. Throws or rejects with LeaseholdError. */
  came(iface: string, ip: string): void | Promise<void>;
  close(): void;
}

/**
 * `recorded` lists the addresses that Leasehold has added. `inOrder` runs work between other work on addresses
 * (M1). Acts in the network namespace of this call.
 */
export function keepAddressOrder(
  interfaces: readonly NetworkInterface[],
  recorded: () => readonly string[],
  inOrder: (work: Generator<void>) => void,
): AddressOrder {
  const socket = openRoute();
  function* reorder(name: string, ip: string, done: () => void, failed: (error: unknown) => void) {
    try {
      yield* putFirst(socket, name, ip, new Set(recorded()));
      done();
    } catch (error) {
      failed(error);
    }
  }
  return {
    port: socket.port,
    async came(name, ip) {
      const iface = interfaces.find(({ addresses }) => addresses.some((fixed) => fixed.ip === ip));
      if (name !== iface?.name && name !== iface?.standby?.name) return;
      await new Promise<void>((done, failed) => inOrder(reorder(name, ip, done, failed)));
    },
    close: () => socket.close(),
  };
}

/** The kernel promotes the next address of the list, so every floating one before `ip` must go to the end. */
function* putFirst(
  socket: NetlinkSocket,
  name: string,
  ip: string,
  floating: ReadonlySet<string>,
): Generator<void> {
  const there = listAddresses(socket, name);
  const fixed = there.find((each) => each.ip === ip && each.secondary);
  if (fixed === undefined) return;
  const { prefix } = fixed;
  const [first, ...between] = there
    .slice(0, there.indexOf(fixed))
    .filter((each) => each.family === 4 && each.prefix === prefix && sameNet(each.ip, ip, prefix));
  if (first === undefined || !floating.has(first.ip)) return;
  // An address that the sweeper has removed meanwhile must stay away (G11).
  for (const each of between.filter((other) => floating.has(other.ip))) {
    if (tolerating(["EADDRNOTAVAIL"], () => deleteAddress(socket, name, each.ip, prefix)))
      addAddress(socket, name, each.ip, prefix);
    yield;
  }
  if (!listAddresses(socket, name).some((each) => each.ip === first.ip)) return;
  removeAddress(socket, name, first.ip, prefix);
  addAddress(socket, name, first.ip, prefix);
}

const sameNet = (a: string, b: string, prefix: number): boolean =>
  prefix === 0 || (ipBytes(a).readUInt32BE() ^ ipBytes(b).readUInt32BE()) >>> (32 - prefix) === 0;
