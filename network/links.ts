/** Reads the node's interfaces and finds their faults. */
import { addressBytes, canonical, isLinkLocal } from "./kernel/ipv6.ts";
import { listAddresses, listLinks, openRoute } from "./kernel/rtnetlink.ts";
import { interfaceIndex, KernelError } from "./kernel/syscalls.ts";
import type { Cidr, NetworkInterface } from "./port.ts";

export interface LinkState {
  readonly name: string;
  readonly otherNames: readonly string[];
  readonly index: number;
  readonly mac: string;
  /** Set up by the administrator. */
  readonly up: boolean;
  /** The other end is there. */
  readonly carrier: boolean;
  /** IPv4 and IPv6, link-local ones left out. */
  readonly addresses: readonly Cidr[];
}

/** All interfaces of this namespace. Throws KernelError. */
export function readLinks(): LinkState[] {
  const socket = openRoute();
  try {
    const byLink = new Map<number, Cidr[]>();
    for (const { index, ip, prefix } of listAddresses(socket, null)) {
      if (!byLink.has(index)) byLink.set(index, []);
      byLink.get(index)?.push({ ip, prefix });
    }
    return listLinks(socket).map((link) => ({ ...link, addresses: byLink.get(link.index) ?? [] }));
  } finally {
    socket.close();
  }
}

/** Every address of the machine, with its interface. */
export const addressesOn = (links: readonly LinkState[]): (Cidr & { readonly card: string })[] =>
  links.flatMap(({ name, addresses }) => addresses.map(({ ip, prefix }) => ({ card: name, ip, prefix })));

/** The named interfaces that exist, in the given order. */
export function presentInterfaces(
  names: readonly string[],
): { readonly name: string; readonly index: number }[] {
  return names.flatMap((name) => {
    try {
      return [{ name, index: interfaceIndex(name) }];
    } catch (error) {
      if (error instanceof KernelError) return [];
      throw error;
    }
  });
}

/** The name of the interface that has the primary's addresses: its standby after a local switch. */
export function carrierIn(
  links: readonly LinkState[],
  { name, stationary, standby }: NetworkInterface,
): string {
  const other = links.find((link) => link.name === standby?.name);
  return other?.addresses.some(({ ip }) => ip === stationary.ip) === true ? other.name : name;
}

/** Something that is wrong with an interface of the node file. */
export interface InterfaceFault {
  readonly card: string;
  readonly about: "link" | "address";
  /** "eth0 has no cable". */
  readonly text: string;
  /** What to do, where that can be said. */
  readonly remedy: string;
  /** Nothing goes through this interface. */
  readonly dead: boolean;
}

/**
 * Lists the faults in the node file's order. None prevents a start: other interfaces may suffice, and a
 * faulty one may recover (P4).
 */
export function faultsOf(
  interfaces: readonly NetworkInterface[],
  links: readonly LinkState[],
): InterfaceFault[] {
  return interfaces.flatMap((iface) => {
    const { stationary, addresses } = iface;
    const name = carrierIn(links, iface);
    const fault = (
      about: InterfaceFault["about"],
      text: string,
      remedy: string,
      dead: boolean,
    ): InterfaceFault => ({
      card: iface.name,
      about,
      text,
      remedy,
      dead,
    });
    /** Another interface has an address of this one. */
    const elsewhere = ({ ip, prefix }: Cidr): readonly [text: string, remedy: string] | null => {
      const has = links.find((each) => each.addresses.some((address) => address.ip === canonical(ip)));
      if (has === undefined) return null;
      const text = `${ip}/${prefix}, which ${name} should have, is on ${has.name}`;
      return [text, `if the interface was renamed, write ${has.name} in the node file`];
    };
    const link = links.find((each) => each.name === name);
    if (link === undefined) {
      const same = links.find(({ otherNames }) => otherNames.includes(name));
      const known =
        same === undefined
          ? elsewhere(stationary)
          : ([`${name} is another name of ${same.name}`, `write ${same.name} in the node file`] as const);
      if (known !== null) return [fault("link", ...known, true)];
      const there = links.map((each) => each.name).join(", ");
      return [fault("link", `there is no interface "${name}" on this machine`, `it has ${there}`, true)];
    }
    const faults: InterfaceFault[] = [];
    if (!link.up)
      faults.push(fault("link", `${name} is down`, `bring it up with: ip link set ${name} up`, true));
    else if (!link.carrier) faults.push(fault("link", `${name} has no cable`, "", true));
    // The kernel drops the IPv6 addresses of a link that is down, and the local switch restores them.
    if (!link.up && iface.standby !== undefined) return faults;
    // In the middle of a local switch some addresses are on the primary, and some on the standby.
    const team = links.filter((each) => each.name === iface.name || each.name === iface.standby?.name);
    for (const { ip, prefix } of addresses) {
      // Links list no link-local addresses. A missing one shows as a lost path.
      if (isLinkLocal(addressBytes(ip))) continue;
      const same = team.flatMap((each) => each.addresses).find((address) => address.ip === canonical(ip));
      if (same === undefined) {
        const lacking = [
          `${name} lacks its stationary address ${ip}/${prefix}`,
          `add it with: ip addr add ${ip}/${prefix} dev ${name}`,
        ] as const;
        faults.push(fault("address", ...(elsewhere({ ip, prefix }) ?? lacking), ip === stationary.ip));
      } else if (same.prefix !== prefix) {
        const text = `${name} has its stationary address as ${ip}/${same.prefix}, and the node file says /${prefix}`;
        faults.push(fault("address", text, "make the two agree", false));
      }
    }
    return faults;
  });
}

/** The fault and its remedy as one text. */
export const describeFault = ({ text, remedy }: InterfaceFault): string =>
  remedy === "" ? text : `${text}; ${remedy}`;
