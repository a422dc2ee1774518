/**
 * Computes the routes and rules of a floating address. Packets from the address use a table of its own, so
 * they leave by its interface and its gateways even if another interface is in the same subnet.
 */
import { createHash } from "node:crypto";
import { addressBytes, addressText, familyOf } from "../kernel/ipv6.ts";
import { MAIN_TABLE, type Route } from "../kernel/routes.ts";
import type { Rule } from "../kernel/rules.ts";
import type { AddressSetup, Cidr } from "../port.ts";

/** Marks Leasehold's routes and rules: `ip route show table all proto 76`. */
export const PROTOCOL = 76;
const PRIORITY = 32_000;

export interface RoutePlan {
  readonly routes: readonly Route[];
  /** Host routes without the floating source. One is needed only if no better route of the system applies. */
  readonly exceptions: readonly Route[];
  readonly rules: readonly Rule[];
}
export const NO_ROUTES: RoutePlan = { routes: [], exceptions: [], rules: [] };

export interface RoutePlace {
  readonly subnet: Cidr;
  /** The index of the interface that has the address. */
  readonly own: number;
  /** That of the interface with a stationary address in the subnet; null if the node has none. */
  readonly stationary: number | null;
}

export function networkOf({ ip, prefix }: Cidr): Cidr {
  const masked = addressBytes(ip).map(
    (byte, i) => byte & (0xff00 >> Math.min(8, Math.max(0, prefix - 8 * i))),
  );
  return { ip: addressText(masked), prefix };
}

export const contains = (subnet: Cidr, ip: string): boolean =>
  networkOf({ ip, prefix: subnet.prefix }).ip === networkOf(subnet).ip;

/** The same on every node and after a restart. Every number is at least 2^24, far above the usual ones. */
function tableOf(ip: string): number {
  const bytes = addressBytes(ip);
  if (bytes.length === 4) return bytes.readUInt32BE();
  return 2 ** 31 + (createHash("sha256").update(bytes).digest().readUInt32BE() >>> 1);
}

export const PLAIN: AddressSetup = {
  mac: null,
  macIsChosen: false,
  routes: [],
  source: false,
  exempt: [],
  refresh: [],
};

export const hasRoutes = ({ mac, routes, source }: AddressSetup): boolean =>
  mac !== null || routes.length > 0 || source;

export function planRoutes(ip: string, setup: AddressSetup, place: RoutePlace): RoutePlan {
  const [family, table] = [familyOf(ip), tableOf(ip)];
  const host = (address: string): Cidr => ({ ip: address, prefix: family === 4 ? 32 : 128 });
  // The best metric of each family, so that these routes go before the system's without replacing them.
  const common = { protocol: PROTOCOL, metric: family === 4 ? 0 : 1 };
  const subnet = { ...common, destination: networkOf(place.subnet), gateway: null };
  const given = setup.routes.map(({ to, via }) => ({ ...common, destination: to, gateway: via ?? null }));
  const specific = given.filter(({ destination }) => destination.prefix > 0);
  const index = place.stationary ?? place.own;
  const shared = setup.source
    ? [subnet, ...given]
    : [...(place.stationary === null ? [subnet] : []), ...specific];
  // The nodes know each other by their stationary addresses, and must stay in contact when the gate closes.
  const narrowestFirst = shared.toSorted((a, b) => b.destination.prefix - a.destination.prefix);
  const exceptions = setup.exempt.flatMap((peer) => {
    const route = narrowestFirst.find(({ destination }) => contains(destination, peer));
    return route === undefined ? [] : [{ ...route, destination: host(peer), index }];
  });
  const rule = { family, from: host(ip), protocol: PROTOCOL };
  // A default route must not capture the packets for this machine's other networks.
  const defaults = [
    { ...rule, priority: PRIORITY + 1, table: MAIN_TABLE, withoutDefault: true },
    { ...rule, priority: PRIORITY + 2, table },
  ];
  return {
    routes: [
      ...[subnet, ...given].map((route) => ({ ...route, index: place.own, table })),
      ...shared.map((route) => ({ ...route, index, source: setup.source ? ip : null })),
    ],
    exceptions,
    rules: [
      { ...rule, priority: PRIORITY, table, withoutDefault: true },
      ...(specific.length < given.length ? defaults : []),
    ],
  };
}
