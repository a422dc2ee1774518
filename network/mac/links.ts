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
import { formatMark, isMacvlanName, macvlanName, parseMark, retiredName, twinOf } from "./marks.ts";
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
  readonly #retired: LinkDetails[] = [];
  /** The macvlans whose twins have just taken their addresses, by index. */
  readonly #leaving = new Map<number, LinkDetails>();
  #deleting: NodeJS.Timeout | null = null;

  constructor(socket: NetlinkSocket, takeovers: readonly MacTakeover[], warn: (text: string) => void) {
    this.#socket = socket;
    this.#dedicated = takeovers.filter(({ dedicated }) => dedicated);
    this.#warn = warn;
    for (const link of listLinkDetails(socket)) {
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
    if (link !== null && parseMark(link.alias) !== null) return link;
    return this.#named(macvlanName(mac)).find(({ index }) => !this.#leaving.has(index)) ?? null;
  }

  /** Adds an address with this MAC address. `parent` is the interface of its subnet. Present already: fine. */
  add(address: Cidr, mac: string, parent: string): void {
    const below = this.#required(parent);
    const link = this.find(mac) ?? this.#usableDedicated(mac) ?? this.#create(macvlanName(mac), mac, below);
    if (isMacvlanName(link.name) && link.macvlanOf !== below.index) {
      const text = `${mac} is in use on another interface than ${parent}`;
      throw new LeaseholdError("kernel", `${text}; give ${address.ip} a MAC address of its own`);
    }
    this.#put(address, mac, link, parent);
  }

  /**
   * Call when `ip` is on no interface any more. Its MAC address goes too, unless another floating address shares
   * it. A DHCP client may have put an address of its own on the interface.
   */
  removed(ip: string, floats: (other: string) => boolean): void {
    const name = this.#marked.get(ip);
    if (name === undefined) return;
    for (const link of this.#named(name)) {
      const other = listAddresses(this.#socket, link.name).find((each) => floats(each.ip));
      if (other === undefined) this.#release(link);
      else this.#mark(link, other.ip, parseMark(link.alias)?.restore ?? null);
    }
    this.#marked.delete(ip);
  }

  /**
   * Moves each macvlan to the interface that carries its subnet now. An address is on the new macvlan before it
   * leaves the old one, so no socket loses it. `arrived` is called in between, and once more when the old one is
   * down. Yields after each macvlan, and never throws.
   */
  *follow(
    parentOf: (ip: string) => string | undefined,
    arrived: (ip: string, link: string) => void,
  ): Generator<void> {
    for (const [ip, name] of [...this.#marked]) {
      const parent = parentOf(ip);
      if (parent === undefined) continue;
      // After a failure the holder learns that the addresses are gone, and adds them anew.
      this.#attempt(`${ip} could not move to ${parent}`, () => this.#copyToTwin(name, parent, arrived));
      yield;
    }
    // Setting an interface down blocks for milliseconds, so all twins serve first.
    for (const old of this.#leaving.values()) {
      this.#attempt(`${old.name} stays`, () => this.vacate(old));
      // If the old interface works, its last frame has drawn the MAC address back to its switch port.
      this.#attempt(`${old.mac} was not announced again`, () => {
        const twin = this.find(old.mac);
        if (twin?.up !== true) return;
        const ip = parseMark(twin.alias)?.ip;
        const address = listAddresses(this.#socket, twin.name).find((each) => each.ip === ip);
        if (address !== undefined) arrived(address.ip, twin.name);
      });
      yield;
    }
    this.#leaving.clear();
  }

  #copyToTwin(name: string, parent: string, arrived: (ip: string, link: string) => void): void {
    const below = this.#required(parent);
    const old = this.#named(name).find(({ macvlanOf }) => macvlanOf !== below.index);
    if (old === undefined || !isMacvlanName(name)) return;
    const twin = twinOf(old.name);
    this.#leaving.set(old.index, old);
    for (const address of listAddresses(this.#socket, old.name)) {
      this.#put(address, old.mac, findLink(this.#socket, twin) ?? this.#create(twin, old.mac, below), parent);
      arrived(address.ip, twin);
    }
  }

  /** Takes the addresses and the MAC address off an interface. */
  vacate(link: LinkDetails): void {
    for (const { ip, prefix } of listAddresses(this.#socket, link.name).reverse())
      tolerating(["EADDRNOTAVAIL"], () => deleteAddress(this.#socket, link.name, ip, prefix));
    this.#release(link);
    for (const [ip, name] of this.#marked) if (name === link.name) this.#marked.delete(ip);
  }

  /** Leaves the interfaces that are in use, for a restart in place. */
  close(): void {
    if (this.#deleting !== null) clearTimeout(this.#deleting);
    while (this.#retired.length > 0) this.#deleteOne();
  }

  /** The interface and its twin. Both exist if a daemon ended during a local switch. */
  #named(name: string): LinkDetails[] {
    return (isMacvlanName(name) ? [name, twinOf(name)] : [name]).flatMap(
      (each) => findLink(this.#socket, each) ?? [],
    );
  }

  #put({ ip, prefix }: Cidr, mac: string, link: LinkDetails, parent: string): void {
    const mark = parseMark(link.alias);
    if (mark === null) {
      makeQuiet(link.name);
      this.#mark(link, ip, isMacvlanName(link.name) ? null : link.mac);
    } else this.#marked.set(mark.ip, link.name);
    if (familyOf(ip) === 4) confineArp(parent);
    if (link.mac !== mac) setMac(this.#socket, link, mac);
    enableFamily(link.name, familyOf(ip));
    if (!link.up) changeLink(this.#socket, link, { up: true });
    tolerating(["EEXIST"], () => addUnroutedAddress(this.#socket, link, ip, prefix));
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
    const isNew = link !== null && link.index !== takeover.gatedIndex;
    const fault = isNew
      ? `${link.name} appeared after the start; reload the daemon`
      : takeoverFault(this.#socket, takeover, link);
    if (fault === null && link?.carrier === true) return link;
    this.#warn(`${mac} goes on a macvlan: ${fault ?? `${takeover.card} has no carrier`}`);
    return null;
  }

  #create(name: string, mac: string, parent: LinkDetails): LinkDetails {
    if (!parent.ethernet)
      throw new LeaseholdError(
        "kernel",
        `${parent.name} is no Ethernet interface; remove mac from the address`,
      );
    // The kernel would attach the new macvlan to the interface further below, where the gate has no hook (E1).
    if (parent.macvlanOf !== null)
      throw new LeaseholdError("kernel", `${parent.name} is itself a macvlan; remove mac from the address`);
    addMacvlan(this.#socket, name, parent, mac);
    return this.#required(name);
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
    const link = this.#retired.shift()!;
    this.#attempt("an unused macvlan stays", () =>
      tolerating(["ENODEV"], () => deleteLink(this.#socket, link)),
    );
  }

  #attempt(consequence: string, act: () => void): void {
    try {
      act();
    } catch (error) {
      this.#warn(`${consequence}: ${messageOf(error)}`);
    }
  }
}
