/**
 * The gate. While the sets `live` are empty, this machine does not answer for any managed address. The kernel
 * expires their elements by the end of the lease, even if the daemon is dead or paused.
 */

import { LeaseholdError } from "../errors.ts";
import { ADDRESSES_PER_TURN, changesOf, updateInTurns } from "./gatecontents.ts";
import {
  blockTableOf,
  type Contents,
  contentsBesideIps,
  contentsOf,
  type GuardedInterface,
  gateSets,
  gateSpecs,
  gateTable,
  gateTables,
  guardedInterfaces,
  MANAGED,
  makeTables,
} from "./gatetable.ts";
import { checkIpv6, perform, tryGate, type Verdict } from "./guardselftest.ts";
import { addressHex } from "./kernel/ipv6.ts";
import { type LeaseSets, performOnSets } from "./kernel/leasesets.ts";
import type { NetlinkSocket } from "./kernel/netlink.ts";
import { type Change, openNfnetlink, setExists, type Table } from "./kernel/nfnetlink.ts";
import { dropTable, readElements, type TableSpec, tableDiffers } from "./kernel/nftables.ts";
import { listAddresses, openRoute } from "./kernel/rtnetlink.ts";
import { KernelError } from "./kernel/syscalls.ts";
import { presentInterfaces } from "./links.ts";
import { addMacFilter, isMac, MACS, refuseOwnMacs, withMacFilter } from "./mac/gate.ts";
import type { Gate, GateAnswer, GateOperation } from "./port.ts";
import { rehook } from "./rehook.ts";

export interface GateOptions {
  /** Part of the table's name, so that two nodes in one namespace keep apart. */
  readonly node: string;
  /** The interfaces to guard, by name; they open and shut together. */
  readonly cards: readonly string[];
  /** "off" answers "ok" to everything and leaves the kernel alone: for control measurements only. */
  readonly guard: "on" | "off";
}

export interface GuardCheck extends Verdict {
  /** Whether IPv6 addresses can be had here at all; without, only groups that have one cannot be held. */
  readonly ipv6: Verdict;
}

export interface KernelGate extends Gate {
  readonly guard: "on" | "off";
  /** Lets `openWatch` tell the gate's own changes from another program's; null without a guard. */
  readonly watched: { readonly tables: readonly Table[]; readonly port: number } | null;
  /**
   * Tries on a scratch table that this kernel's elements lapse and that late openings and renewals are
   * refused. Processes that may run at once need different `scratch` names. Never throws.
   */
  checkGuard(scratch?: string): Promise<GuardCheck>;
  /**
   * Whether the gate is open on the interfaces now, whichever process has opened it. May throw KernelError.
   */
  isOpen(): boolean;
  /** Whether this guarded interface has appeared since `arm`, which must then be called again. */
  lacksHook(name: string): boolean;
  /** Drops all but the netdev tables, because a released build would never open the others. Never throws. */
  keepNetdevTablesOnly(): void;
  close(): void;
}

/**
 * Must be called in the network namespace it guards. Throws KernelError when the packet filter cannot be
 * reached.
 */
export function createGate(options: GateOptions): KernelGate {
  return options.guard === "off" ? openGate(options.cards) : new NftablesGate(options);
}

/** What the control run uses: no guard at all. */
function openGate(interfaces: readonly string[]): KernelGate {
  const detail = "the guard is switched off; addresses are not silenced";
  return {
    guard: "off",
    watched: null,
    arm: async () => "kept",
    perform: () => ({ ok: true }),
    remove: async () => {},
    keepNetdevTablesOnly: () => {},
    checkGuard: async () => ({ ok: true, detail, ipv6: checkIpv6(interfaces) }),
    isOpen: () => true,
    lacksHook: () => false,
    close: () => {},
  };
}

class NftablesGate implements KernelGate {
  readonly guard = "on";
  readonly watched: { readonly tables: readonly Table[]; readonly port: number };
  readonly #name: string;
  readonly #names: readonly string[];
  readonly #socket: NetlinkSocket;
  #cards: readonly GuardedInterface[] = [];
  #sets: LeaseSets | null = null;
  /**
   * Not null from `arm()` to the next operation, while the inet and arp tables may lag behind the netdev
   * table. A released build hands over an open gate without them. They are then created in the next
   * operation's transaction, because only that knows their timeout (G1). Until then their absence is no
   * fault.
   */
  #joining: readonly Change[] | null = null;

  /** Grows with each call that supersedes an `arm()` in progress. */
  #generation = 0;
  /** How many addresses the last `arm()` had. */
  #size = 0;

  constructor(options: GateOptions) {
    this.#name = gateTable(options.node);
    this.#names = options.cards;
    this.#socket = openNfnetlink();
    this.watched = { tables: Object.values(gateTables(this.#name)), port: this.#socket.port };
  }

  async arm(addresses: readonly string[], keep: boolean, atOnce = false): Promise<"kept" | "made"> {
    const generation = ++this.#generation;
    const many = Math.max(this.#size, addresses.length) > ADDRESSES_PER_TURN;
    this.#size = addresses.length;
    const inTurns = many && !atOnce && this.#sets !== null && !this.#joining?.length;
    const result = this.#armAtOnce(addresses, keep, !inTurns);
    if (!inTurns || result === "made") return result;
    try {
      await updateInTurns(this.#socket, gateSpecs(this.#name, this.#cards), addresses, () => {
        if (generation !== this.#generation) throw new LeaseholdError("kernel", "a later change came first");
      });
      return "kept";
    } catch (error) {
      if (!(error instanceof KernelError)) throw error;
      return this.#armAtOnce(addresses, true, true);
    }
  }

  /** Without `withIps`, tables that are kept also keep the IP addresses that they have. */
  #armAtOnce(addresses: readonly string[], keep: boolean, withIps: boolean): "kept" | "made" {
    const interfaces = guardedInterfaces(this.#names);
    const added = keep ? rehook(this.#socket, this.#name, interfaces) : null;
    // An interface that was made anew has a new index, and may have lost its chains with the old one.
    const replaced = added === null && this.#sets !== null && !sameInterfaces(interfaces, this.#cards);
    const specs = this.#withMacs(
      gateSpecs(this.#name, interfaces),
      addresses.filter(isMac),
      keep && !replaced,
    );
    const contents = (withIps ? contentsOf : contentsBesideIps)(addresses, interfaces);
    const kept = keep && !replaced && this.#adjust(specs, contents);
    if (!kept) {
      this.#joining = [];
      perform(
        this.#socket,
        makeTables(specs, withIps ? contents : contentsOf(addresses, interfaces)),
        "setting up the kernel's guard",
      );
    }
    this.#cards = interfaces;
    this.#sets = gateSets(this.#name, interfaces, added ?? []);
    return kept ? "kept" : "made";
  }

  /** The filter for MAC addresses comes with the first of them (E1). It stays while the table is kept. */
  #withMacs(specs: readonly TableSpec[], macs: readonly string[], keep: boolean): readonly TableSpec[] {
    refuseOwnMacs(macs);
    const netdev = specs[0]!;
    const filters = keep && setExists(this.#socket, netdev.table, MACS);
    if (!filters && macs.length === 0) return specs;
    if (!filters && keep && tableDiffers(this.#socket, netdev) === null)
      perform(this.#socket, addMacFilter(netdev), "guarding MAC addresses");
    return specs.map(withMacFilter);
  }

  /**
   * Updates the permanent set elements and leaves `live` alone. Returns false, without a change, if anything
   * else differs.
   */
  #adjust(specs: readonly TableSpec[], contents: Contents): boolean {
    try {
      const unmade = this.#sets === null || (this.#joining !== null && this.#joining.length > 0);
      const missing = unmade ? specs.filter(({ table }) => !setExists(this.#socket, table, "live")) : [];
      const released = missing.length === specs.length - 1 && !missing.includes(specs[0]!);
      const there = released ? specs.slice(0, 1) : specs;
      if (there.some((spec) => tableDiffers(this.#socket, spec) !== null)) return false;
      const changes: Change[] = [];
      for (const { table, sets } of there) {
        for (const { name, timeouts } of sets) {
          // An element that never ends would hold the gate open for ever.
          if (timeouts && readElements(this.#socket, table, name).lasting) return false;
          if (name in contents) changes.push(...changesOf(this.#socket, table, name, contents));
        }
      }
      const rest = released ? makeTables(missing, contents) : [];
      const open = released && readElements(this.#socket, specs[0]!.table, "live").keys.size > 0;
      this.#joining = open ? rest : [];
      if (!open) changes.push(...rest);
      if (changes.length > 0) perform(this.#socket, changes, "changing the guarded addresses");
      return true;
    } catch (error) {
      if (error instanceof KernelError) return false; // changed concurrently: the caller rebuilds it
      throw error;
    }
  }

  perform(operation: GateOperation): GateAnswer {
    if (this.#sets === null) {
      return { ok: false, reason: "failed", detail: "the kernel's guard has not been set up yet" };
    }
    const opening = operation.type === "arm" || operation.type === "open";
    const lost = opening ? this.#lostInterface() : null;
    if (lost !== null) {
      return {
        ok: false,
        reason: "failed",
        detail: `the interface ${lost} was replaced or removed, and has lost its guard`,
      };
    }
    const answer = performOnSets(this.#socket, this.#sets, operation, this.#joining);
    if (answer.ok) this.#joining = operation.type === "arm" ? [] : null;
    return answer;
  }

  lacksHook(name: string): boolean {
    const [present] = presentInterfaces([name]);
    if (this.#sets === null || present === undefined) return false;
    return !this.#cards.some((hooked) => hooked.name === name && hooked.index === present.index);
  }

  /** Chains go with their interface, and a new interface of the same name has none. */
  #lostInterface(): string | null {
    const now = presentInterfaces(this.#names);
    const indexIn = (interfaces: readonly GuardedInterface[], name: string) =>
      interfaces.find((iface) => iface.name === name)?.index;
    return this.#names.find((name) => indexIn(now, name) !== indexIn(this.#cards, name)) ?? null;
  }

  async remove(): Promise<void> {
    this.#generation += 1;
    const managed = this.#managedNow();
    const route = openRoute();
    try {
      const present = listAddresses(route, null).find(({ ip }) => managed.has(addressHex(ip)));
      if (present !== undefined) {
        throw new LeaseholdError(
          "kernel",
          `the guard stays: the managed address ${present.ip} is still on an interface of this machine`,
        );
      }
    } finally {
      route.close();
    }
    this.#sets = null;
    const gone = this.watched.tables.flatMap(dropTable);
    perform(this.#socket, gone, "removing the kernel's guard");
  }

  keepNetdevTablesOnly(): void {
    const others = [this.#name, blockTableOf(this.#name)].flatMap((name) => {
      const { elsewhere, arp } = gateTables(name);
      return [elsewhere, arp];
    });
    try {
      perform(this.#socket, others.flatMap(dropTable), "leaving the guard to an older build");
    } catch (error) {
      // They go on silencing the interfaces that no file names.
      if (!(error instanceof KernelError)) throw error;
    }
  }

  /** Keys of the addresses that are guarded, by whichever daemon of this node. */
  #managedNow(): ReadonlySet<string> {
    const { cards } = gateTables(this.#name);
    try {
      const sets = Object.values(MANAGED).map((set) => readElements(this.#socket, cards, set).keys);
      return new Set(sets.flatMap((keys) => [...keys]));
    } catch (error) {
      if (error instanceof KernelError && error.errno === "ENOENT") return new Set();
      throw error;
    }
  }

  async checkGuard(scratch = "check"): Promise<GuardCheck> {
    const ipv6 = checkIpv6(this.#names);
    try {
      return { ...(await tryGate(`${this.#name}-${scratch}`, this.#names)), ipv6 };
    } catch (error) {
      return { ok: false, detail: error instanceof Error ? error.message : String(error), ipv6 };
    }
  }

  isOpen(): boolean {
    const { cards } = gateTables(this.#name);
    return setExists(this.#socket, cards, "live") && readElements(this.#socket, cards, "live").keys.size > 0;
  }

  close(): void {
    this.#generation += 1;
    this.#socket.close();
  }
}

const sameInterfaces = (a: readonly GuardedInterface[], b: readonly GuardedInterface[]): boolean =>
  a.length === b.length && a.every(({ name, index }, i) => name === b[i]!.name && index === b[i]!.index);
