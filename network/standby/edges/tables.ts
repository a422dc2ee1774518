/**
 * A copy of the kernel's links and addresses that its events keep current. A local switch therefore lists
 * nothing first, and can tell at any moment whether an address is still there (L2).
 */
import { listWholeAddresses, parseWholeAddress, type WholeAddress } from "../../kernel/addresscopy.ts";
import { findLink } from "../../kernel/linkcontrol.ts";
import { parseLinkFacts } from "../../kernel/linkfacts.ts";
import { type NetlinkMessage, type NetlinkSocket, openNetlink, parseMessages } from "../../kernel/netlink.ts";
import { listRoutes, parseRoute, ROUTE_EVENTS, type RouteRecord } from "../../kernel/routes.ts";
import { type LinkRecord, listLinks, RTM_DELADDR, RTM_DELLINK } from "../../kernel/rtnetlink.ts";
import { listRules, parseRule, RULE_EVENTS, type RuleRecord } from "../../kernel/rules.ts";
import { KernelError, makeRoom, type Watch, watchReadable } from "../../kernel/syscalls.ts";

const LINK_AND_ADDRESS_EVENTS = 0x1 | 0x10 | 0x100;
const WHAT = "the kernel's events for the standby interfaces";

const keyOf = ({ ip, prefix }: Pick<WholeAddress, "ip" | "prefix">): string => `${ip}/${prefix}`;

export class KernelTables {
  readonly #socket: NetlinkSocket;
  readonly #events = openNetlink(0, LINK_AND_ADDRESS_EVENTS | ROUTE_EVENTS | RULE_EVENTS, WHAT);
  readonly #named: readonly string[];
  readonly #watch: Watch;
  #links = new Map<number, LinkRecord>();
  readonly #addresses = new Map<number, Map<string, WholeAddress>>();
  /** The bridges and bonds of ports that have just lost their carrier, by index. */
  readonly #doubted = new Set<number>();
  #routes: readonly RouteRecord[] | null = null;
  #rules: readonly RuleRecord[] | null = null;
  #isLost = true;
  /** Counts the changes. */
  version = 0;

  /** Of the link-local addresses it has only those in `named`. `onEvents` must call `catchUp`. Throws KernelError. */
  constructor(socket: NetlinkSocket, named: readonly string[], onEvents: () => void) {
    this.#named = named;
    this.#socket = socket;
    makeRoom(this.#events.fd, "receive", 4 << 20, WHAT);
    this.catchUp();
    this.#watch = watchReadable(this.#events.fd, true, onEvents);
  }

  /** Applies every change that the kernel has made so far. Throws KernelError. */
  catchUp(): void {
    for (;;) {
      try {
        const datagram = this.#events.receive(WHAT);
        if (datagram === null) break;
        if (!this.#isLost) for (const message of parseMessages(datagram)) this.#take(message);
      } catch (error) {
        if (!(error instanceof KernelError && error.errno === "ENOBUFS")) throw error;
        this.#isLost = true;
      }
    }
    this.#readDoubted();
    if (!this.#isLost) return;
    this.#links = new Map(listLinks(this.#socket).map((link) => [link.index, link]));
    const addresses = listWholeAddresses(this.#socket, this.#named);
    this.#addresses.clear();
    for (const address of addresses) this.#on(address.index).set(keyOf(address), address);
    [this.#routes, this.#rules, this.#isLost] = [null, null, false];
    this.version += 1;
  }

  get links(): LinkRecord[] {
    return [...this.#links.values()];
  }

  link(name: string): LinkRecord | null {
    for (const link of this.#links.values()) if (link.name === name) return link;
    return null;
  }

  addressesOn(index: number): WholeAddress[] {
    return [...(this.#addresses.get(index)?.values() ?? [])];
  }

  has(index: number, address: Pick<WholeAddress, "ip" | "prefix">): boolean {
    return this.#addresses.get(index)?.has(keyOf(address)) === true;
  }

  /** May include IPv4 routes that have gone with their link or address: the kernel sends no event for those. */
  get routes(): readonly RouteRecord[] {
    this.#routes ??= listRoutes(this.#socket);
    return this.#routes;
  }

  get rules(): readonly RuleRecord[] {
    this.#rules ??= listRules(this.#socket);
    return this.#rules;
  }

  close(): void {
    this.#watch.close();
    this.#events.close();
  }

  /** The kernel sends a bridge's own event up to a second after that of its last port. */
  #readDoubted(): void {
    for (const index of this.#doubted) {
      const known = this.#links.get(index);
      const link = known?.carrier === true ? findLink(this.#socket, known.name) : null;
      if (link?.index === index && !link.carrier) this.#links.set(index, link);
      this.#doubted.delete(index);
    }
  }

  #on(index: number): Map<string, WholeAddress> {
    const addresses = this.#addresses.get(index) ?? new Map<string, WholeAddress>();
    this.#addresses.set(index, addresses);
    return addresses;
  }

  #take(message: NetlinkMessage): void {
    this.version += 1;
    const link = parseLinkFacts(message);
    if (link !== null && link.master !== null && !link.carrier) this.#doubted.add(link.master);
    if (link !== null && message.type === RTM_DELLINK) {
      this.#links.delete(link.index);
      this.#addresses.delete(link.index);
    } else if (link !== null) this.#links.set(link.index, link);
    const address = parseWholeAddress(message, this.#named);
    if (address !== null && message.type === RTM_DELADDR) this.#on(address.index).delete(keyOf(address));
    else if (address !== null) this.#on(address.index).set(keyOf(address), address);
    if (parseRoute(message) !== null) this.#routes = null;
    if (parseRule(message) !== null) this.#rules = null;
  }
}
