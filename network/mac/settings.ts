/** The kernel settings that let two interfaces of one machine share a subnet. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { LeaseholdError, messageOf } from "../../errors.ts";
import type { Family } from "../kernel/ipv6.ts";

function ensure(family: Family, iface: string, name: string, accepted: readonly number[]): void {
  const setting = `net/ipv${family}/conf/${iface}/${name}`;
  const path = `/proc/sys/${setting}`;
  if (family === 6 && !existsSync(path)) return;
  try {
    if (!accepted.includes(Number(readFileSync(path, "utf8")))) writeFileSync(path, String(accepted[0]));
  } catch (error) {
    const text = `mac or onStandby needs ${setting}=${accepted[0]}, so /proc/sys must be writable`;
    throw new LeaseholdError("kernel", `${text}: ${messageOf(error)}`);
  }
}

/** By default Linux names any local address in the ARP of any interface, with that interface's MAC address. */
export function confineArp(iface: string): void {
  ensure(4, iface, "arp_ignore", [1, 2, 8]);
  ensure(4, iface, "arp_announce", [2]);
}

/** The interface sends nothing while it has no address. */
export function makeQuiet(iface: string): void {
  ensure(4, iface, "arp_ignore", [1, 2, 8]);
  ensure(6, iface, "disable_ipv6", [1]);
}

/**
 * udev applies sysctl.d to a new interface a moment after its creation, and so undoes settings. Red Hat's files
 * make rp_filter strict.
 */
export function restoreSettings(iface: string, parent: string, family: Family): void {
  ensure(4, iface, "arp_ignore", [1, 2, 8]);
  if (family === 4) {
    confineArp(parent);
    // The clients of a floating gateway send to this interface. IPv6 forwards on all interfaces or none.
    ensure(4, iface, "forwarding", [forwardingOf(parent)]);
  }
  enableFamily(iface, family);
}

function forwardingOf(iface: string): number {
  try {
    return Number(readFileSync(`/proc/sys/net/ipv4/conf/${iface}/forwarding`, "utf8"));
  } catch {
    return 0; // the interface is gone
  }
}

export function enableFamily(iface: string, family: Family): void {
  // The strict check drops packets from beyond a router, because the route back uses the other interface.
  if (family === 4) ensure(4, iface, "rp_filter", [2]);
  else for (const name of ["accept_ra", "accept_dad", "disable_ipv6"]) ensure(6, iface, name, [0]);
}
