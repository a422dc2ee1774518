/** The options of a floating address: wire <-> core types. */
import type { AddressOptions, FloatingMac, RouteSpec } from "../consensus/ledger/addressoptions.ts";
import type { leasehold } from "./generated/leasehold.js";
import { enumeration, toUint32 } from "./wire.ts";

const origin = enumeration<FloatingMac["origin"]>("origin of a MAC address", {
  own: 1,
  same: 2,
  given: 3,
  insisted: 4,
});
const policy = enumeration<"defend" | "yield">("conflict policy", { defend: 1, yield: 2 });

export function optionsToWire(options: AddressOptions): leasehold.v1.LedgerAddressOptions.$Properties {
  const { mac, routes = [], source, refresh = [], conflict } = options;
  return {
    ...(mac && { mac: mac.address, macOrigin: origin.toWire(mac.origin) }),
    routes: routes.map(({ to, via = "" }) => ({
      to: to.ip,
      prefix: toUint32(to.prefix, "a prefix length"),
      via,
    })),
    source: source === true,
    refresh: [...refresh],
    ...(conflict && { conflict: policy.toWire(conflict) }),
  };
}

export function optionsFromWire(wire: leasehold.v1.LedgerAddressOptions): AddressOptions {
  const { mac, macOrigin, routes, source, refresh, conflict } = wire;
  return {
    ...(mac !== "" && { mac: { address: mac, origin: origin.fromWire(macOrigin) } }),
    ...(routes.length > 0 && { routes: routes.map(routeFromWire) }),
    ...(source && { source }),
    ...(refresh.length > 0 && { refresh }),
    ...(conflict !== 0 && { conflict: policy.fromWire(conflict) }),
  };
}

const routeFromWire = ({ to, prefix, via }: leasehold.v1.LedgerRoute): RouteSpec => ({
  to: { ip: to, prefix },
  ...(via !== "" && { via }),
});
