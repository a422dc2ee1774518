/**
 * Subscribes to kernel events about addresses, links and the gate's tables. A socket filter drops the events
 * of the gate's own frequent renewals, so they do not wake the daemon.
 */

import { LeaseholdError } from "../errors.ts";
import type { AddressOrder } from "./addressorder.ts";
import { netlinkFilter } from "./kernel/filter.ts";
import { type NetlinkMessage, type NetlinkSocket, parseMessages } from "./kernel/netlink.ts";
import { describeNftables, NEWGEN, openNftablesEvents, type Table } from "./kernel/nfnetlink.ts";
import { tolerating } from "./kernel/routefields.ts";
import {
  type AddressRecord,
  type LinkRecord,
  listAddresses,
  listLinks,
  openRoute,
  openRouteEvents,
  parseAddress,
  parseLink,
  RTM_DELADDR,
  RTM_DELLINK,
} from "./kernel/rtnetlink.ts";
import { attachFilter, KernelError, makeRoom, watchReadable } from "./kernel/syscalls.ts";
import type { NetworkChange, NetworkWatch } from "./port.ts";

export interface WatchOptions {
  /** The interfaces whose link changes are reported. Address changes are reported for all interfaces. */
  readonly cards: readonly string[];
  /**
   * `KernelGate.watched`: its tables, and the port of the socket that may change them unheard; null: no gate.
   */
  readonly gate: { readonly tables: readonly Table[]; readonly port: number } | null;
  readonly onChange: (change: NetworkChange) => void;
  /** Keeps fixed addresses the first of their subnets; closed with the watch. */
  readonly order?: AddressOrder;
}

export interface KernelWatch extends NetworkWatch {
  /** The addresses of all interfaces, as of the last event that was read. */
  addresses(): Iterable<string>;
}

/** What is known of a watched interface. */
interface Known {
  index: number | null;
  up: boolean;
  mac: string;
}

/**
 * Calls back from the event loop; and, before it returns, once for each interface with its link. Does not
 * keep the process alive. Throws KernelError when events cannot be had.
 */
export function openWatch(options: WatchOptions): KernelWatch {
  const { cards, gate, onChange, order } = options;
  let open = true;
  const closing = new Set<() => void>();
  const report = (change: NetworkChange): void => {
    if (open) onChange(change);
  };
  const close = (): void => {
    open = false;
    for (const end of closing) end();
    closing.clear();
  };
  /**
   * After an overrun the queued events are stale. The socket is replaced, and `lost` reads the state again.
   */
  const listen = (
    subscribe: () => NetlinkSocket,
    take: (messages: readonly NetlinkMessage[]) => void,
    lost: () => void,
  ): void => {
    const socket = subscribe();
    const watch = watchReadable(socket.fd, true, () => {
      // Bounded, so that a flood of changes cannot hold the event loop; what is left calls again.
      for (let i = 0; open && i < 256; i++) {
        const datagram = received(socket);
        if (datagram === null) return;
        if (datagram !== "overrun") {
          take(parseMessages(datagram));
          continue;
        }
        closing.delete(end);
        end();
        listen(subscribe, take, lost);
        lost();
        return;
      }
    });
    const end = (): void => {
      watch.close(); // before its socket
      socket.close();
    };
    closing.add(end);
    makeRoom(socket.fd, "receive", BUFFER_BYTES, "the kernel's events");
  };
  const links = new Links(cards, report, order);
  try {
    const readAgain = (): void => {
      report({ type: "overrun" });
      // The thousands of changes that have caused the overrun may still be going on.
      if (open && !tolerating(["EINTR"], () => links.refresh())) setTimeout(readAgain, READ_AGAIN_MS).unref();
    };
    if (order !== undefined) closing.add(() => order.close());
    listen(
      openRouteEvents,
      (messages) => {
        for (const message of messages) links.take(message);
      },
      readAgain,
    );
    if (gate !== null) {
      listen(
        () => {
          const events = openNftablesEvents();
          attachFilter(events.fd, netlinkFilter(NEWGEN, [gate.port]), "the packet filter's events");
          return events;
        },
        (messages) => disturbed(gate, messages, report),
        () => report({ type: "overrun" }),
      );
    }
    // After the subscription, so that no change falls between.
    links.refresh();
  } catch (error) {
    close();
    throw error;
  }
  return { close, addresses: () => links.addresses() };
}

const READ_AGAIN_MS = 500;
/** Some thousand events between two turns of the event loop. */
const BUFFER_BYTES = 4 << 20;

function received(socket: NetlinkSocket): Buffer | "overrun" | null {
  try {
    return socket.receive("the kernel's events");
  } catch {
    return "overrun"; // ENOBUFS
  }
}

/** Reports at most one change per datagram, because a datagram describes one transaction. */
function disturbed(
  gate: { readonly tables: readonly Table[]; readonly port: number },
  messages: readonly NetlinkMessage[],
  report: (change: NetworkChange) => void,
): void {
  for (const message of messages) {
    if (message.port === gate.port) continue;
    const what = describeNftables(message, gate.tables);
    if (what === null) continue;
    report({ type: "gate-disturbed", detail: `another program changed ${what}` });
    return;
  }
}

const addressKey = ({ index, ip, prefix }: AddressRecord): string => `${index} ${ip}/${prefix}`;

class Links {
  readonly #known = new Map<string, Known>();
  readonly #reported = new Set<string>();
  /** Of all interfaces, by index. */
  #names = new Map<number, string>();
  /** All addresses: the kernel repeats itself, with new lifetimes for instance. */
  #addresses = new Map<string, string>();
  readonly #report: (change: NetworkChange) => void;
  readonly #order: AddressOrder | undefined;

  constructor(
    interfaces: readonly string[],
    report: (change: NetworkChange) => void,
    order: AddressOrder | undefined,
  ) {
    this.#report = report;
    this.#order = order;
    for (const iface of interfaces) this.#known.set(iface, { index: null, up: false, mac: "" });
  }

  /**
   * Reads all links and reports those that changed, or all on the first call. Addresses are recorded without
   * a report: after an overrun the receiver reads them itself.
   */
  refresh(): void {
    const socket = openRoute();
    try {
      const links = listLinks(socket);
      this.#names = new Map(links.map(({ index, name }) => [index, name]));
      for (const iface of this.#known.keys()) {
        this.#update(iface, links.find(({ name }) => name === iface) ?? null);
      }
      this.#addresses = new Map(listAddresses(socket, null).map((each) => [addressKey(each), each.ip]));
    } finally {
      socket.close();
    }
  }

  addresses(): Iterable<string> {
    return this.#addresses.values();
  }

  take(message: NetlinkMessage): void {
    const link = parseLink(message);
    if (link !== null) this.#link(link, message.type === RTM_DELLINK);
    const address = parseAddress(message);
    if (address === null || message.port === this.#order?.port) return;
    const iface = this.#names.get(address.index) ?? `card ${address.index}`;
    const type = message.type === RTM_DELADDR ? "address-gone" : "address-added";
    const key = addressKey(address);
    const known = this.#addresses.has(key);
    if (known === (type === "address-added")) return;
    if (known) this.#addresses.delete(key);
    else this.#addresses.set(key, address.ip);
    this.#report({ type, card: iface, ip: address.ip, prefix: address.prefix });
    if (type === "address-added") void this.#keepAddressOrder(iface, address.ip);
  }

  /**
   * Reordering can fail after it has removed an address. An overrun makes the receiver check all addresses.
   */
  async #keepAddressOrder(iface: string, ip: string): Promise<void> {
    try {
      await this.#order?.came(iface, ip);
    } catch (error) {
      if (!(error instanceof LeaseholdError)) throw error;
      this.#report({ type: "overrun" });
    }
  }

  #named(index: number): string | null {
    for (const [iface, known] of this.#known) if (known.index === index) return iface;
    return null;
  }

  #link(link: LinkRecord, deleted: boolean): void {
    if (deleted) this.#names.delete(link.index);
    else this.#names.set(link.index, link.name);
    const before = this.#named(link.index);
    // Deleted, moved to another namespace, or renamed: the interface of that name is gone.
    if (before !== null && (deleted || before !== link.name)) this.#update(before, null);
    if (!deleted && this.#known.has(link.name)) this.#update(link.name, link);
  }

  /** Reports the addresses again, from the kernel's list: the cache may predate the new MAC address. */
  #reportAgain(iface: string, index: number): void {
    const socket = openRoute();
    try {
      for (const address of listAddresses(socket, null)) {
        if (address.index !== index) continue;
        this.#addresses.set(addressKey(address), address.ip);
        this.#report({ type: "address-added", card: iface, ip: address.ip, prefix: address.prefix });
      }
    } catch (error) {
      if (!(error instanceof KernelError)) throw error;
      this.#report({ type: "overrun" });
    } finally {
      socket.close();
    }
  }

  #update(iface: string, link: LinkRecord | null): void {
    const known = this.#known.get(iface);
    if (known === undefined) return;
    const index = link?.index ?? null;
    const moved = index !== null && index === known.index && link?.mac !== known.mac;
    known.mac = link?.mac ?? "";
    if (moved) this.#reportAgain(iface, index);
    const up = link?.up === true && link.carrier;
    if (this.#reported.has(iface) && known.index === index && known.up === up) return;
    // An interface in place of another of its name: the first one's guard went with it.
    const replaced =
      this.#reported.has(iface) && known.index !== null && index !== null && known.index !== index;
    if (replaced) this.#report({ type: "link", card: iface, up: false, gone: true });
    this.#reported.add(iface);
    known.index = index;
    known.up = up;
    this.#report({ type: "link", card: iface, up, gone: link === null });
  }
}
