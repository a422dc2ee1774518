/**
 * Knows what belongs to one primary, on whichever interface it is. It also remembers that, because the kernel
 * and network managers discard routes, addresses and neighbour entries when a link fails.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { inSubnet } from "../../../consensus/ledger/subnet.ts";
import { madePermanent, plainAddress, type WholeAddress } from "../../kernel/addresscopy.ts";
import type { NeighbourEntry } from "../../kernel/neighbourtable.ts";
import type { RouteRecord } from "../../kernel/routes.ts";
import { ruleFor } from "../../kernel/rules.ts";
import { type Cidr, type NetworkInterface, subnetsOn } from "../../port.ts";
import { PROTOCOL as OWN_PROTOCOL } from "../../upkeep/routeplan.ts";
import type { Move } from "./move.ts";
import type { KernelTables } from "./tables.ts";

interface Remembered {
  readonly index: number;
  readonly stationary: readonly WholeAddress[];
  readonly routes: readonly RouteRecord[];
}

/** More entries would delay the switch for longer than resolving them takes. */
const NEIGHBOURS_MAX = 128;

const addressKey = ({ ip, prefix }: Cidr): string => `${ip}/${prefix}`;
const routeKey = ({ table, destination, gateway, metric }: RouteRecord): string =>
  `${table} ${addressKey(destination)} ${gateway} ${metric}`;
/** Every interface has its own route to the link-local addresses. */
const isLinkLocal = ({ destination }: RouteRecord): boolean => destination.ip === "fe80::";

export class Belongings {
  readonly primary: NetworkInterface;
  /** The interface that carries the primary's addresses, and its index at the last look. */
  carrier: string;
  neighbours: readonly NeighbourEntry[] = [];
  readonly #tables: KernelTables;
  readonly #subnets: readonly Cidr[];
  readonly #file: string;
  /** What went to the standby and cannot be recognized there by its subnet. The file outlives the daemon. */
  readonly #lent: Set<string>;
  #remembered: Remembered | null = null;
  #version = -1;

  constructor(primary: NetworkInterface, tables: KernelTables, runtime: string) {
    this.primary = primary;
    this.#tables = tables;
    // Every net has the link-local subnet, so it does not tell what belongs to this primary.
    this.#subnets = subnetsOn(primary).filter(
      ({ ip }) => ip === primary.stationary.ip || !ip.startsWith("fe80:"),
    );
    this.#file = join(runtime, `switched-${primary.name}`);
    const standby = primary.standby?.name;
    this.carrier = standby !== undefined && this.isOn(standby) ? standby : primary.name;
    this.#lent = new Set(this.isSwitched ? linesOf(this.#file) : []);
  }

  get isSwitched(): boolean {
    return this.carrier !== this.primary.name;
  }

  /** A network manager removes from the standby what it has not configured there. */
  get isFlushed(): boolean {
    const [link, before] = [this.#tables.link(this.carrier), this.#remembered];
    if (!this.isSwitched || link?.carrier !== true || before?.index !== link.index) return false;
    return before.stationary.some((address) => !this.#tables.has(link.index, address));
  }

  get routers(): string[] {
    return this.#remembered?.routes.flatMap(({ gateway }) => gateway ?? []) ?? [];
  }

  /** Whether the interface has a stationary address of the primary. */
  isOn(name: string): boolean {
    const link = this.#tables.link(name);
    return link !== null && this.primary.addresses.some((address) => this.#tables.has(link.index, address));
  }

  owns(ip: string): boolean {
    return this.#subnets.some((subnet) => inSubnet(ip, subnet));
  }

  /** Looks at the carrier, unless it is failing. `neighbours` is null if not read. Throws KernelError. */
  remember(neighbours: readonly NeighbourEntry[] | null): void {
    const link = this.#tables.link(this.carrier);
    if (link === null || !link.up || !link.carrier || !this.isOn(link.name) || this.isFlushed) return;
    if (neighbours !== null) this.#noteNeighbours(neighbours.filter(({ index }) => index === link.index));
    if (this.#version === this.#tables.version) return;
    this.#version = this.#tables.version;
    const stationary = this.#tables.addressesOn(link.index).filter((each) => this.#isStationary(each));
    this.#remembered = { index: link.index, stationary, routes: this.#routesOn(link.name, link.index) };
    // Lists the rules now, so that a switch need not.
    void this.#tables.rules;
  }

  /**
   * What must go from interface `from` to the carrier; null if the carrier is gone. `isNode` tells the entries
   * of other nodes, which may be switching at the same moment and are therefore resolved again.
   */
  plan(from: string, isNode: (entry: NeighbourEntry) => boolean): Move | null {
    const { name, standby, addresses } = this.primary;
    const [link, to] = [this.#tables.link(from), this.#tables.link(this.carrier)];
    if (to === null || standby === undefined) return null;
    const before = this.#remembered?.index === to.index ? null : this.#remembered;
    const index = link?.index ?? before?.index ?? 0;
    const there = this.#tables.addressesOn(index);
    const stationary = addresses.map((own) => {
      const same = ({ ip }: Cidr): boolean => ip === own.ip;
      // No DHCP client renews an address on the standby.
      return madePermanent(
        there.find(same) ?? this.#remembered?.stationary.find(same) ?? plainAddress(index, own),
      );
    });
    const others = there.filter(
      (each) =>
        !this.#isStationary(each) &&
        (from === name || this.owns(each.ip) || this.#lent.has(addressKey(each))),
    );
    const isIntact = link?.up === true && link.carrier && this.isOn(from);
    const found = [
      ...(this.isFlushed ? (this.#remembered?.routes ?? []) : []),
      ...(isIntact || before?.index !== index ? [] : before.routes),
      ...this.#routesOn(from, index),
    ];
    const routes = [...new Map(found.map((route) => [`${routeKey(route)} ${route.source}`, route])).values()];
    // The primary's rules stay, and the standby has copies while it carries the addresses.
    const copies = this.#tables.rules.flatMap((rule) =>
      rule.interfaces.includes(name) ? [ruleFor(rule, name, standby.name)] : [],
    );
    const rules = this.isSwitched ? { add: copies, remove: [] } : { add: [], remove: copies };
    const neighbours = this.neighbours.map((each) =>
      !each.permanent && isNode(each) ? { ...each, mac: null } : each,
    );
    return { from: index, to, stationary, others, routes, rules, neighbours };
  }

  /** Records what the standby has received. Throws if the file cannot be written. */
  record({ others, routes }: Move): void {
    if (!this.isSwitched) return;
    for (const address of others) if (!this.owns(address.ip)) this.#lent.add(addressKey(address));
    for (const route of routes) this.#lent.add(routeKey(route));
    writeFileSync(this.#file, [...this.#lent].join("\n"), { mode: 0o600 });
  }

  #noteNeighbours(entries: readonly NeighbourEntry[]): void {
    const { routers } = this;
    const known = entries.filter(({ ip, mac }) => mac !== null && (this.owns(ip) || ip.startsWith("fe80:")));
    // A silent interface loses its entries, and still needs hosts to ask.
    if (known.length === 0) return;
    this.neighbours = known.filter(
      ({ permanent, ip }, i) => i < NEIGHBOURS_MAX || permanent || routers.includes(ip),
    );
  }

  #isStationary({ ip }: Cidr): boolean {
    return this.primary.addresses.some((own) => own.ip === ip);
  }

  #routesOn(name: string, index: number): RouteRecord[] {
    const belongs = (route: RouteRecord): boolean =>
      name === this.primary.name ||
      this.#lent.has(routeKey(route)) ||
      this.owns(route.gateway ?? route.source ?? route.destination.ip);
    return this.#tables.routes.filter(
      (route) =>
        route.indexes.includes(index) &&
        route.protocol !== OWN_PROTOCOL &&
        !isLinkLocal(route) &&
        belongs(route),
    );
  }
}

function linesOf(file: string): string[] {
  try {
    return readFileSync(file, "utf8").split("\n");
  } catch {
    return []; // nothing was lent in this boot
  }
}
