/**
 * Everything that belongs to a floating address beside the address itself: its MAC address and routes, the watch
 * for conflicts, and its connections once it has left.
 *
 * Every action of the holder carries the address's setup. After a restart in place, the first announcement
 * therefore puts the address under upkeep again.
 */
import { isDeepStrictEqual } from "node:util";
import { LeaseholdError } from "../../errors.ts";
import { familyOf } from "../kernel/ipv6.ts";
import { changeLink, findLink, type LinkDetails } from "../kernel/linkcontrol.ts";
import { tolerating } from "../kernel/routefields.ts";
import { listLinks, openRoute } from "../kernel/rtnetlink.ts";
import type { Watch } from "../kernel/syscalls.ts";
import { MacLinks } from "../mac/links.ts";
import { restoreSettings } from "../mac/settings.ts";
import {
  type AddressSetup,
  type Announcer,
  type Cidr,
  type MacTakeover,
  type PolledLink,
  subnetsOn,
} from "../port.ts";
import { ClaimWatch } from "./claims.ts";
import { LostAddresses } from "./connections.ts";
import { OnStandby, type OnStandbyDeps } from "./onstandby.ts";
import { refreshNeighbours } from "./refresh.ts";
import { contains, hasRoutes, NO_ROUTES, PLAIN, planRoutes, type RoutePlan } from "./routeplan.ts";
import { install, uninstall, watchRouting } from "./routing.ts";

export interface UpkeepDeps extends OnStandbyDeps {
  readonly announcer: Pick<Announcer, "announce"> & { send(iface: string, frame: Buffer): void };
  readonly takeovers: readonly MacTakeover[];
  /** Runs work between the holder's actions. */
  readonly inOrder: (work: (() => void) | Generator<void>) => void;
  /** Another machine has said that it has `ip`. */
  readonly claimed: (ip: string, mac: string) => void;
  /** Milliseconds on a monotonic clock. */
  readonly now?: () => number;
}

interface Kept {
  setup: AddressSetup;
  plan: RoutePlan;
  /** Until this time a dedicated interface may lack its carrier, because it has changed its MAC address. */
  renegotiatesUntil: number;
  /** The last problem that was logged. */
  problem: string | null;
}

/** The link is down, or the subnet or the address is missing. Its return causes an event or an action. */
const PASSING = ["ENETDOWN", "ENETUNREACH", "EHOSTUNREACH", "ENODEV"];

/** Ends before the announcement at 10 s, which looks at the carrier again. */
const RENEGOTIATE_MS = 9_000;

/** Acts in the network namespace of its construction. Methods throw KernelError unless they say otherwise. */
export class Upkeep {
  readonly #deps: UpkeepDeps;
  readonly #socket = openRoute();
  readonly #links: MacLinks;
  readonly #claims: ClaimWatch;
  readonly #lost: LostAddresses;
  readonly #onStandby: OnStandby;
  /** The addresses that have routes. */
  readonly #kept = new Map<string, Kept>();
  #watch: Watch | null = null;

  constructor(deps: UpkeepDeps) {
    this.#deps = deps;
    this.#links = new MacLinks(this.#socket, deps.takeovers, (text) => deps.note("warn", text));
    this.#claims = new ClaimWatch(() => this.#ownMacs(), deps.claimed);
    this.#lost = new LostAddresses(deps.note);
    this.#onStandby = new OnStandby(this.#socket, deps, () => deps.inOrder(() => this.follow()));
  }

  /** The address is about to answer here again, so its connections are not closed. */
  returned(ip: string): void {
    this.#lost.returned(ip);
  }

  /** Adds an address in the subnet of `carrier`. Returns the interface that has it. */
  add(carrier: string, ip: string, prefix: number, setup = this.#usualSetup(ip)): string {
    const card = this.#onStandby.placeOf(ip) ?? carrier;
    // The macvlan and the routes would land in the default VRF.
    if (setup !== undefined && hasRoutes(setup) && findLink(this.#socket, card)?.inVrf)
      throw new LeaseholdError("kernel", `${card} is in a VRF; remove mac, routes and source from ${ip}`);
    this.#lost.returned(ip);
    if (setup?.mac) this.#links.add({ ip, prefix }, setup.mac, card);
    else this.#onStandby.add(card, ip, prefix);
    if (setup === undefined) return card;
    // An IPv6 route outlives its source address, and would stay without one.
    this.#dropRoutes(ip);
    const kept = this.#keep(ip, setup);
    if (kept !== null) {
      kept.renegotiatesUntil = this.#now() + RENEGOTIATE_MS;
      tolerating(PASSING, () => this.#route(ip, kept));
    }
    return this.#linkOf(ip, setup)?.name ?? card;
  }

  /** Announces the address, and applies a changed setup. */
  announce(carrier: string, ip: string, setup = this.#usualSetup(ip)): void {
    const card = this.#onStandby.placeOf(ip) ?? carrier;
    const { announcer } = this.#deps;
    this.#claims.watch(ip, card);
    const kept = this.#keep(ip, setup);
    if (setup === undefined) {
      announcer.announce(card, ip);
      return;
    }
    if (kept !== null) this.#logging(ip, kept, () => this.#route(ip, kept));
    const link = this.#linkOf(ip, setup);
    if (link === null || (kept !== null && this.#leavesDeadLink(ip, kept, link))) return;
    announcer.announce(link.name, ip);
    if (setup.mac !== null) restoreSettings(link.name, card, familyOf(ip));
    if (setup.refresh.length > 0)
      refreshNeighbours(this.#socket, link, ip, setup.refresh, (frame) => announcer.send(link.name, frame));
  }

  /** Call when `ip` is on no interface any more. The removal is complete only if this returns (E3). */
  removed(ip: string, setup = this.#usualSetup(ip)): void {
    const plan = setup === undefined || this.#kept.has(ip) ? null : this.#plan(ip, setup);
    this.#links.removed(ip, this.#deps.floats);
    if (plan !== null) this.#uninstall(ip, plan);
    this.#dropRoutes(ip);
    this.#claims.forget(ip);
    this.#lost.lost(ip);
    this.#onStandby.removed(ip);
  }

  /** Call with each report of the polling, after the local switches that it describes. */
  polled(links: readonly PolledLink[]): void {
    this.#onStandby.polled(links);
  }

  /** Call after a local switch. Moves the macvlans and the routes to the interfaces now in use. */
  follow(): void {
    const { announcer } = this.#deps;
    const reroute = (ip: string): void => {
      const kept = this.#kept.get(ip);
      if (kept !== undefined) this.#logging(ip, kept, () => this.#route(ip, kept));
    };
    const arrived = (ip: string, link: string): void => {
      reroute(ip);
      // A closed gate refuses the frames (E1).
      tolerating(["ENOBUFS"], () => announcer.announce(link, ip));
    };
    const moving = this.#links.follow((ip) => this.#placeOf(ip), arrived);
    for (const [ip, { setup }] of this.#kept)
      if (setup.source || setup.routes.length > 0 || this.#onStandby.lists(ip)) reroute(ip);
    this.#deps.inOrder(() => this.#onStandby.settle(arrived));
    this.#deps.inOrder(moving);
    this.#claims.follow((ip) => this.#placeOf(ip));
  }

  /** Whether a floating address of this node has this MAC address. */
  uses(mac: string): boolean {
    return this.#links.find(mac) !== null;
  }

  /** Leaves the addresses as they are. Never throws. */
  close(): void {
    for (const part of [this.#watch, this.#onStandby, this.#claims, this.#lost, this.#links, this.#socket])
      part?.close();
  }

  /** An address under `onStandby` needs its own routes even without options. */
  #usualSetup(ip: string): AddressSetup | undefined {
    return this.#onStandby.lists(ip) ? PLAIN : undefined;
  }

  #isRouted(ip: string, setup: AddressSetup): boolean {
    return hasRoutes(setup) || this.#onStandby.lists(ip);
  }

  /** The interface that should have the address, or be below its macvlan. */
  #placeOf(ip: string): string | undefined {
    return this.#onStandby.placeOf(ip) ?? this.#deps.interfaceFor(ip)?.name;
  }

  #keep(ip: string, setup: AddressSetup | undefined): Kept | null {
    if (setup === undefined || !this.#isRouted(ip, setup)) {
      this.#dropRoutes(ip);
      return null;
    }
    const kept = this.#kept.get(ip) ?? { setup, plan: NO_ROUTES, renegotiatesUntil: 0, problem: null };
    kept.setup = setup;
    this.#kept.set(ip, kept);
    this.#watch ??= watchRouting(() => this.#deps.inOrder(() => this.#restoreAll()));
    return kept;
  }

  #dropRoutes(ip: string): void {
    const kept = this.#kept.get(ip);
    if (kept === undefined) return;
    this.#uninstall(ip, kept.plan);
    this.#kept.delete(ip);
  }

  /** Several addresses may need one route of the main table. It goes with the last of them. */
  #uninstall(ip: string, plan: RoutePlan, next = NO_ROUTES): void {
    uninstall(this.#socket, plan, next, (route) => {
      if (route.table !== undefined || route.source) return false;
      for (const [other, kept] of this.#kept) {
        const needed = [...kept.plan.routes, ...kept.plan.exceptions];
        if (other !== ip && needed.some((each) => isDeepStrictEqual(each, route))) return true;
      }
      return false;
    });
  }

  #linkOf(ip: string, { mac }: AddressSetup): LinkDetails | null {
    if (mac !== null) return this.#links.find(mac);
    const name = this.#placeOf(ip);
    return name === undefined ? null : findLink(this.#socket, name);
  }

  /** Null if the node file has no subnet for the address. An interface that is gone has no routes to remove. */
  #plan(ip: string, setup: AddressSetup): RoutePlan | null {
    if (!this.#isRouted(ip, setup)) return NO_ROUTES;
    const iface = this.#deps.interfaceFor(ip);
    const has = (subnet: Cidr): boolean => contains(subnet, ip);
    const subnet = iface && subnetsOn(iface).find(has);
    if (iface === null || !subnet) return null;
    const stationary = iface.addresses.some(has)
      ? (findLink(this.#socket, iface.name)?.index ?? NO_INTERFACE)
      : null;
    return planRoutes(ip, setup, { subnet, own: this.#linkOf(ip, setup)?.index ?? NO_INTERFACE, stationary });
  }

  /** Returns how many routes and rules were missing. */
  #route(ip: string, kept: Kept): number {
    const plan = this.#plan(ip, kept.setup) ?? NO_ROUTES;
    this.#uninstall(ip, kept.plan, plan);
    kept.plan = plan;
    return install(this.#socket, plan, ip);
  }

  #restoreSettings(ip: string, { setup }: Kept): void {
    const [link, parent] = [setup.mac && this.#links.find(setup.mac), this.#placeOf(ip)];
    if (!link || parent === undefined) return;
    restoreSettings(link.name, parent, familyOf(ip));
    // The kernel lowers a macvlan's MTU with that of the interface below, but never raises it.
    const below = findLink(this.#socket, parent);
    if (below?.index === link.macvlanOf && below.mtu > link.mtu)
      changeLink(this.#socket, link, { mtu: below.mtu });
  }

  /** Only the holder adds an address, so one that the sweeper has removed gets nothing back (G11). */
  #restoreAll(): void {
    const { addresses, inOrder, note } = this.#deps;
    if (this.#kept.size === 0) return;
    tolerating(["EINTR"], () => {
      for (const { ip } of addresses.find(new Set(this.#kept.keys()))) {
        inOrder(() => {
          const kept = this.#kept.get(ip);
          if (kept === undefined) return;
          this.#logging(ip, kept, () => {
            if (!this.#restoreLink(ip, kept)) return;
            if (this.#route(ip, kept) > 0) note("warn", `routes of ${ip} were removed; they are back`);
            this.#restoreSettings(ip, kept);
          });
        });
      }
    });
  }

  /** Returns whether the address still has an interface. */
  #restoreLink(ip: string, kept: Kept): boolean {
    if (kept.setup.mac === null) return true;
    const link = this.#links.find(kept.setup.mac);
    if (link === null) return false;
    if (!link.up) {
      if (this.#deps.addresses.find(new Set([ip])).length === 0) return false;
      changeLink(this.#socket, link, { up: true });
    }
    return !this.#leavesDeadLink(ip, kept, link);
  }

  /** Takes the address off a dedicated interface without carrier. The holder then adds it to a macvlan. */
  #leavesDeadLink(ip: string, kept: Kept, link: LinkDetails): boolean {
    if (kept.setup.mac === null || link.macvlanOf !== null || !link.up) return false;
    if (link.carrier) kept.renegotiatesUntil = 0;
    if (link.carrier || this.#now() < kept.renegotiatesUntil) return false;
    this.#deps.note("warn", `${link.name} has lost its carrier, so ${ip} is taken off it and added anew`);
    this.#links.vacate(link);
    return true;
  }

  #now(): number {
    return this.#deps.now?.() ?? performance.now();
  }

  /** Logs a lasting problem once. */
  #logging(ip: string, kept: Kept, act: () => void): void {
    try {
      tolerating(["ENETDOWN", "ENODEV"], act);
      kept.problem = null;
    } catch (error) {
      if (!(error instanceof LeaseholdError)) throw error;
      if (kept.problem !== error.message) this.#deps.note("warn", `${ip} lacks a route: ${error.message}`);
      kept.problem = error.message;
    }
  }

  #ownMacs(): string[] {
    try {
      return listLinks(this.#socket).map(({ mac }) => mac);
    } catch {
      return []; // the holder verifies every claim with a probe
    }
  }
}

/** An index that no interface has. 0 would mean any interface. */
const NO_INTERFACE = 0x7fff_ffff;
