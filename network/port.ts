/** The network I/O that the daemon and the holder need. Every function acts at once. */
import type { Millis } from "../consensus/core/types.ts";

export interface Cidr {
  readonly ip: string;
  readonly prefix: number;
}

/** An interface as the node file names it. */
export interface NetworkInterface {
  readonly name: string;
  readonly role: "primary";
  /** Its first fixed IPv4 address, which never fails over. */
  readonly stationary: Cidr;
  /** All its fixed addresses, IPv4 and IPv6, the first one included. */
  readonly addresses: readonly Cidr[];
  readonly standby?: Standby;
  /** How long it may be silent before it counts as failed. */
  readonly downAfter?: Millis;
  /** Further subnets on its network, in which it has no stationary address. */
  readonly carries?: readonly Cidr[];
}

/** The subnets whose floating addresses go on this interface. */
export const subnetsOn = ({ addresses, carries }: NetworkInterface): readonly Cidr[] =>
  carries === undefined ? addresses : [...addresses, ...carries];

/** An interface that has a floating MAC address from the factory, or is dedicated to taking it over. */
export interface MacTakeover {
  readonly card: string;
  readonly mac: string;
  /** What the interface uses instead, if `mac` is its factory address (E5). */
  readonly substitute: string;
  /** It is not under `cards`, so it has no traffic of its own and may take `mac` itself. */
  readonly dedicated: boolean;
  /** Its index at the daemon's start, if it was there. The gate may have no hook on a later one (E2). */
  readonly gatedIndex?: number | undefined;
}

/** What the machine sets up with a floating address that has options. */
export interface AddressSetup {
  readonly mac: string | null;
  /** A person chose the MAC address, so another machine may have it. */
  readonly macIsChosen: boolean;
  readonly routes: readonly { readonly to: Cidr; readonly via?: string }[];
  readonly source: boolean;
  /** The hosts to which `source` does not apply. */
  readonly exempt: readonly string[];
  /** The neighbours to ping with this announcement. */
  readonly refresh: readonly string[];
}

/** The interface that takes a primary's addresses when the primary fails. */
export interface Standby {
  readonly name: string;
  /** Its own addresses, in other subnets. They never move. */
  readonly addresses: readonly Cidr[];
  /** How long the primary must work before the addresses return; null: they stay. */
  readonly backAfter: Millis | null;
  /** The floating addresses that it carries even while the primary works (`onStandby`). */
  readonly takes?: readonly string[];
}

/** The names of the primaries and of their standbys. The gate is attached to all of them (L1). */
export const allInterfaceNames = (primaries: readonly NetworkInterface[]): string[] => [
  ...new Set([
    ...primaries.map(({ name }) => name),
    ...primaries.flatMap(({ standby }) => standby?.name ?? []),
  ]),
];

/** The stationary addresses of a primary and of its standby. */
export const fixedAddresses = ({ addresses, standby }: NetworkInterface): readonly Cidr[] =>
  standby === undefined ? addresses : [...addresses, ...standby.addresses];

/** A primary as the polling sees it. `up`: a working interface carries its addresses. */
export interface PolledLink {
  readonly card: string;
  readonly up: boolean;
  readonly gone: boolean;
  /** Null if the polling knows no more than the kernel. The ledger's `PolledFact` describes the fields. */
  readonly polled: {
    readonly fault: string;
    readonly standby: string;
    readonly standbyFault: string;
    readonly switched: boolean;
  } | null;
}

/** An operation on the gate, one nfnetlink batch each. The kernel counts a timeout from execution. */
export type GateOperation =
  /** Create the element in `armed` (G2, first step). Replaces a leftover of an earlier try. */
  | { readonly type: "arm"; readonly timeout: Millis }
  /**
   * One batch: delete from `armed`, add to `live` (G2, second step). Fails as `expired` when `armed` has
   * lapsed.
   */
  | { readonly type: "open"; readonly timeout: Millis }
  /** One batch: delete from `live`, add to `live`. Fails as `expired` when the element has lapsed. */
  | { readonly type: "renew"; readonly timeout: Millis }
  /** Delete from both; absent is fine. */
  | { readonly type: "close" };
export type GateAnswer =
  | { readonly ok: true }
  | { readonly ok: false; readonly reason: "expired" | "failed"; readonly detail: string };

/**
 * The kernel's gate on this node's interfaces. Synchronous on purpose: a batch takes tens of microseconds.
 */
export interface Gate {
  /**
   * Armed for exactly these addresses, IP and MAC, on every interface. `keep`: tables that are as they
   * should be stay, with what is open ("kept"); addresses that have come or gone are added or taken out.
   * Otherwise, and where anything else differs, everything is made anew with `live` empty ("made"). One
   * transaction either way, except that thousands of addresses of kept tables change in several (M7),
   * unless `atOnce`.
   */
  arm(addresses: readonly string[], keep: boolean, atOnce?: boolean): Promise<"kept" | "made">;
  perform(operation: GateOperation): GateAnswer;
  /** Take tables and sets away; only when no managed address is left on an interface. */
  remove(): Promise<void>;
}

/** An address as the kernel has it. Removing the `primary` IPv4 address of a subnet affects the others. */
export interface PlacedAddress extends Cidr {
  readonly card: string;
  readonly primary: boolean;
}

export interface Addresses {
  /** Present already with the same prefix: fine. */
  add(iface: string, ip: string, prefix: number): void;
  /** Absent already: fine. */
  remove(iface: string, ip: string, prefix: number): void;
  /** Many at once, read back once; throws when one of them is still there. Absent: `remove` for each. */
  removeAll?(iface: string, addresses: readonly Cidr[]): void;
  /** Searches all interfaces for these addresses. */
  find(ips: ReadonlySet<string>): PlacedAddress[];
  /** Removes what `find` has returned, without reading back. Absent already: fine. */
  removePlaced(address: PlacedAddress): void;
  /** IPv4 and IPv6 addresses on an interface (link-local ones left out), as the kernel lists them. */
  list(iface: string): Cidr[];
}

export interface Announcer {
  /** Opens the sockets for `announceOnce` and `probe`, and sends nothing. */
  prepare?(iface: string, ip: string): void;
  /** Sends the first frame of a burst alone. */
  announceOnce?(iface: string, ip: string): void;
  /** The same for an IPv4 address whose addition has changed no interface (M6). */
  announceProvisional?(iface: string, ip: string): void;
  /** Sends one burst: gratuitous ARP requests and replies, or unsolicited neighbour advertisements. */
  announce(iface: string, ip: string): void;
  /**
   * Sends one RFC 5227 probe, or an IPv6 solicitation from the unspecified address. Resolves with the MAC
   * address that answered within `window` ms, or null.
   */
  probe(iface: string, ip: string, window: Millis): Promise<string | null>;
  /**
   * Checks whether the network answered a probe on behalf of a silent neighbour. Resolves with that
   * neighbour's name, or null if `ip` may have a live owner (G10). Takes `window`, and at least 100 ms.
   */
  answeredFor(answer: ProbeAnswer, neighbours: readonly Neighbour[]): Promise<string | null>;
}

export interface ProbeAnswer {
  readonly card: string;
  readonly ip: string;
  readonly mac: string;
  readonly window: Millis;
  /** This node's own fixed address beside `ip`, to which an owner's echo comes back. */
  readonly own: string;
}

/** A machine that has fixed addresses, by which its MAC address is found. */
export interface Neighbour {
  readonly name: string;
  readonly addresses: readonly string[];
  /** There is proof that it serves no group that this node is to take. */
  readonly silent: boolean;
}

/** A change reported by the kernel. It may be the daemon's own, so the receiver must compare. */
export type NetworkChange =
  /** Repeated when a watched interface changes its MAC address, because the neighbours must learn that. */
  | { readonly type: "address-added"; readonly card: string; readonly ip: string; readonly prefix: number }
  | { readonly type: "address-gone"; readonly card: string; readonly ip: string; readonly prefix: number }
  /**
   * `up`: carrier and administratively up. Sent for each watched interface at the start, then on change.
   * `gone`: the interface itself. `polled` is absent unless the change is a `PolledLink`.
   */
  | {
      readonly type: "link";
      readonly card: string;
      readonly up: boolean;
      readonly gone: boolean;
      readonly polled?: PolledLink["polled"];
    }
  /** The interface has had no stationary address for some seconds, or has one again. */
  | { readonly type: "stationary"; readonly card: string; readonly unaddressed: boolean }
  /** One of our nftables tables, chains, sets, rules or managed elements was changed by another process. */
  | { readonly type: "gate-disturbed"; readonly detail: string }
  /** Another machine has sent a frame in which it says that it has an address of this node. */
  | { readonly type: "address-claimed"; readonly ip: string; readonly mac: string }
  /** Events were lost. The receiver must read the whole state again. */
  | { readonly type: "overrun" };
export interface NetworkWatch {
  close(): void;
}
