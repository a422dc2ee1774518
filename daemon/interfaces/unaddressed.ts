/**
 * Finds interfaces that have lost their stationary address, as at the end of a DHCP lease. The kernel removes the
 * system's routes with it, so a floating address there would answer no client beyond a router.
 */
import { inSubnet } from "../../consensus/ledger/subnet.ts";
import { addressBytes, isLinkLocal } from "../../network/kernel/ipv6.ts";
import type { NetworkChange, NetworkInterface } from "../../network/port.ts";

export interface UnaddressedDeps {
  readonly cards: readonly NetworkInterface[];
  /** All addresses of the machine except link-local ones. */
  readonly addresses: () => Iterable<string>;
  readonly floats: (ip: string) => boolean;
  readonly report: (change: NetworkChange) => void;
}

const CHECK_MS = 1_000;
/** A DHCP client may renew by removing the address for a moment. */
const CHECKS_MAX = 3;

/** Call `changed` when a stationary address may have gone. The timer runs only while one is missing. */
export function watchUnaddressed({ cards, addresses, floats, report }: UnaddressedDeps) {
  const watched = cards.filter(({ stationary }) => !isLinkLocal(addressBytes(stationary.ip)));
  /** By interface: the checks in a row that found no address. */
  const missing = new Map<string, number>();
  let timer: NodeJS.Timeout | undefined;
  /** Any address of the subnet will do, because the node file may lag behind a change of address. */
  const isAddressed = ({ stationary }: NetworkInterface): boolean => {
    for (const ip of addresses()) if (!floats(ip) && inSubnet(ip, stationary)) return true;
    return false;
  };
  const close = (): void => {
    clearInterval(timer);
    timer = undefined;
  };
  const check = (): void => {
    for (const iface of watched) {
      const before = missing.get(iface.name) ?? 0;
      const checks = isAddressed(iface) ? 0 : before + 1;
      if (checks === 0) missing.delete(iface.name);
      else missing.set(iface.name, checks);
      const unaddressed = checks >= CHECKS_MAX;
      if (unaddressed !== before >= CHECKS_MAX) report({ type: "stationary", card: iface.name, unaddressed });
    }
    if (missing.size === 0) close();
  };
  const changed = (): void => {
    timer ??= setInterval(check, CHECK_MS).unref();
  };
  return { changed, close };
}
