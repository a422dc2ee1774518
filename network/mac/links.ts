/** Puts a floating MAC address on a macvlan or on a dedicated interface, and takes it off again (E3). */
import { LeaseholdError, messageOf } from "../../errors.ts";
import { familyOf } from "../kernel/ipv6.ts";
import {
  addMacvlan,
  addUnroutedAddress,
  changeLink,
  deleteLink,
  findLink,
  type LinkDetails,
  listLinkDetails,
  setMac,
} from "../kernel/linkcontrol.ts";
import type { NetlinkSocket } from "../kernel/netlink.ts";
import { tolerating } from "../kernel/routefields.ts";
import { deleteAddress, listAddresses } from "../kernel/rtnetlink.ts";
import { KernelError } from "../kernel/syscalls.ts";
import type { Cidr, MacTakeover } from "../port.ts";
import { formatMark, macvlanName, parseMark, retiredName } from "./marks.ts";
import { takeoverFault } from "./setaside.ts";
import { confineArp, enableFamily, makeQuiet } from "./settings.ts";

/** Deleting an interface blocks for tens of milliseconds, so it waits until the move is over. */
const DELETE_AFTER_MS = 500;

const isRetired = ({ name, index, macvlanOf }: LinkDetails): boolean =>
  macvlanOf !== null && name === retiredName(index);

/** The state is in the kernel, so a new instance continues an earlier one's work. Methods may throw KernelError. */
export class MacLinks {
  readonly #socket: NetlinkSocket;
  readonly #dedicated: readonly MacTakeover[];
  readonly #warn: (text: string) => void;
  /** The names of the marked interfaces, by the IP address in their mark. */
  readonly #marked = new Map<string, string>();
  /** The indexes of the interfaces at the start. The gate may have no hook on a later one (E2). */
  readonly #hooked = new Set<number>();
  readonly #retired: LinkDetails[] = [];
  #deleting: NodeJS.Timeout | null = null;

  constructor(socket: NetlinkSocket, takeovers: readonly MacTakeover[], warn: (text: string) => void) {
    this.#socket = socket;
    this.#dedicated = takeovers.filter(({ dedicated }) => dedicated);
    this.#warn = warn;
    for (const link of listLinkDetails(socket)) {
      this.#hooked.add(link.index);
      const mark = parseMark(link.alias);
      if (isRetired(link)) this.#retired.push(link);
      else if (mark !== null) this.#marked.set(mark.ip, link.name);
    }
    this.#deleteLater();
  }

  /** The interface that is in use for `mac`, or null. */
  find(mac: string): LinkDetails | null {
    const card = this.#dedicated.find((each) => each.mac === mac)?.card;
    const link = card === undefined ? null : findLink(this.#socket, card);
    return link !== null && parseMark(link.alias) !== null ? link : findLink(this.#socket, macvlanName(mac));
  }

  /** Adds an address with this MAC address. `parent` is the interface of its subnet. Present already: fine. */
  add({ ip, prefix }: Cidr, mac: string, parent: string): void {
    const below = this.#required(parent);
    const link = this.find(mac) ?? this.#usableDedicated(mac) ?? this.#create(mac, below);
    const isMacvlan = link.name === macvlanName(mac);
    if (isMacvlan && link.macvlanOf !== below.index) {
      const text = `${mac} is in use on another interface than ${parent}; give ${ip} a MAC address of its own`;
      throw new LeaseholdError("kernel", text);
    }
    if (parseMark(link.alias) === null) {
      makeQuiet(link.name);
      this.#mark(link, ip, isMacvlan ? null : link.mac);
    }
    if (familyOf(ip) === 4) confineArp(parent);
    if (link.mac !== mac) setMac(this.#socket, link, mac);
    enableFamily(link.name, familyOf(ip));
    if (!link.up) changeLink(this.#socket, link, { up: true });
    tolerating(["EEXIST"], () => addUnroutedAddress(this.#socket, link, ip, prefix));
  }

  /** Call when `ip` is on no interface any more. Its MAC address goes too, unless another address shares it. */
  removed(ip: string): void {
    const name = this.#marked.get(ip);
    if (name === undefined) return;
    const link = findLink(this.#socket, name);
    if (link !== null) {
      const [other] = listAddresses(this.#socket, name);
      if (other === undefined) this.#release(link);
      else this.#mark(link, other.ip, parseMark(link.alias)?.restore ?? null);
    }
    this.#marked.delete(ip);
  }

  /** Moves each macvlan to the interface that carries its subnet now. Returns the addresses that have moved. */
  follow(parentOf: (ip: string) => string | undefined): { readonly ip: string; readonly mac: string }[] {
    return [...this.#marked].flatMap(([ip, name]) => {
      const [link, parent] = [findLink(this.#socket, name), parentOf(ip)];
      if (link === null || parent === undefined) return [];
      if (familyOf(ip) === 4) confineArp(parent);
      if (name !== macvlanName(link.mac) || link.macvlanOf === this.#required(parent).index) return [];
      const addresses = this.vacate(link);
      for (const address of addresses) this.add(address, link.mac, parent);
      return addresses.map((address) => ({ ip: address.ip, mac: link.mac }));
    });
  }

  /** Takes the addresses and the MAC address off an interface. Returns the addresses that were there. */
  vacate(link: LinkDetails): Cidr[] {
    const addresses = listAddresses(this.#socket, link.name);
    const removed = addresses
      .reverse()
      .filter(({ ip, prefix }) =>
        tolerating(["EADDRNOTAVAIL"], () => deleteAddress(this.#socket, link.name, ip, prefix)),
      );
    this.#release(link);
    this.#marked.delete(parseMark(link.alias)?.ip ?? "");
    return removed.reverse();
  }

  /** Leaves the interfaces that are in use, for a restart in place. */
  close(): void {
    if (this.#deleting !== null) clearTimeout(this.#deleting);
    while (this.#retired.length > 0) this.#deleteOne();
  }

  #required(name: string): LinkDetails {
    const link = findLink(this.#socket, name);
    if (link === null) throw new KernelError(`looking up the network interface "${name}"`, "ENODEV");
    return link;
  }

  #usableDedicated(mac: string): LinkDetails | null {
    const takeover = this.#dedicated.find((each) => each.mac === mac);
    if (takeover === undefined) return null;
    const link = findLink(this.#socket, takeover.card);
    const isNew = link !== null && !this.#hooked.has(link.index);
    const fault = isNew
      ? `${link.name} appeared after the start; reload the daemon`
      : takeoverFault(this.#socket, takeover, link);
    if (fault === null && link?.carrier === true) return link;
    this.#warn(`${mac} goes on a macvlan: ${fault ?? `${takeover.card} has no carrier`}`);
    return null;
  }

  #create(mac: string, parent: LinkDetails): LinkDetails {
    if (!parent.ethernet)
      throw new LeaseholdError(
        "kernel",
        `${parent.name} is no Ethernet interface; remove mac from the address`,
      );
    addMacvlan(this.#socket, macvlanName(mac), parent, mac);
    return this.#required(macvlanName(mac));
  }

  #mark(link: LinkDetails, ip: string, restore: string | null): void {
    changeLink(this.#socket, link, { alias: formatMark({ ip, restore }) });
    this.#marked.set(ip, link.name);
  }

  #release(link: LinkDetails): void {
    const restore = parseMark(link.alias)?.restore ?? null;
    if (restore !== null) {
      makeQuiet(link.name);
      setMac(this.#socket, link, restore);
      // The sweeper may have set it down.
      changeLink(this.#socket, link, { alias: "", up: true });
      return;
    }
    changeLink(this.#socket, link, { up: false });
    changeLink(this.#socket, link, { name: retiredName(link.index) });
    this.#retired.push(link);
    this.#deleteLater();
  }

  #deleteLater(): void {
    if (this.#retired.length === 0) return;
    this.#deleting ??= setTimeout(() => {
      this.#deleting = null;
      this.#deleteOne();
      this.#deleteLater();
    }, DELETE_AFTER_MS).unref();
  }

  #deleteOne(): void {
    try {
      tolerating(["ENODEV"], () => deleteLink(this.#socket, this.#retired.shift()!));
    } catch (error) {
      this.#warn(`an unused macvlan stays, and is down: ${messageOf(error)}`);
    }
  }
}
