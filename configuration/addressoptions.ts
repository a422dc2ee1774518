/** Reads and writes the options of a floating address. */
import type { AddressOptions, FloatingMac, RouteSpec } from "../consensus/ledger/addressoptions.ts";
import type { Cidr } from "../network/port.ts";
import { formatAddress, formatCidr, inSubnet, parseAddress, parseCidr, unusable } from "./addresses.ts";
import {
  type FieldLocation,
  type FieldReader,
  type Fields,
  isGiven,
  type UniqueValues,
} from "./fieldreader.ts";
import { derivedMac, readFloatingMac } from "./macs.ts";

export const ADDRESS_OPTIONS = ["mac", "routes", "source", "refresh", "conflict"] as const;

export interface OptionsContext {
  readonly claims: UniqueValues;
  readonly cluster: string;
  /** The last MAC address of each group so far, for `mac: same`. */
  readonly lastMacs: Map<string, string>;
}

/** Null if the address has no option. Leaves out a field after reporting its problem. */
export function readAddressOptions(
  reading: FieldReader,
  fields: Fields,
  address: Cidr,
  owner: string,
  { claims, cluster, lastMacs }: OptionsContext,
): AddressOptions | null {
  const list = <T>(name: string, expected: string, read: (at: FieldLocation) => T | null): T[] => {
    const items = isGiven(fields(name)) ? reading.items(fields(name), expected, 0, 64) : null;
    return (items ?? []).map(read).filter((item) => item !== null);
  };
  const mac = isGiven(fields("mac"))
    ? readFloatingMac(reading, fields("mac"), derivedMac(cluster, address.ip), lastMacs.get(owner))
    : null;
  if (mac !== null && mac.origin !== "same") {
    claims.take("mac", mac.address, owner, fields("mac"));
    lastMacs.set(owner, mac.address);
  }
  const routes = list("routes", "a list of routes", (at) => {
    const route = readRoute(reading, at, address);
    if (route !== null) claims.take(`route of ${address.ip}`, formatCidr(route.to), "another route", at);
    return route;
  });
  const source = reading.flag(fields("source"), false);
  const refresh = list("refresh", "a list of neighbours' addresses", (at) =>
    readNeighbour(reading, at, address),
  );
  const conflict =
    isGiven(fields("conflict")) && reading.choice(fields("conflict"), ["defend", "yield"], "defend");
  const options: AddressOptions = {
    ...(mac && { mac }),
    ...(routes.length > 0 && { routes }),
    ...(source && { source }),
    ...(refresh.length > 0 && { refresh }),
    ...(conflict && { conflict }),
  };
  return Object.keys(options).length === 0 ? null : options;
}

const widthOf = (ip: string): number => (ip.includes(":") ? 128 : 32);

/** Another host on the link of `address`. */
function readNeighbour(reading: FieldReader, at: FieldLocation, address: Cidr): string | null {
  const expected = `the address of another host in the subnet of ${formatCidr(address)}`;
  const host = typeof at.value === "string" ? parseAddress(at.value) : null;
  if (host === null) return reading.wrong(at, expected);
  const ip = formatAddress(host);
  // A /32 or /128 address does not say what its subnet is.
  const near = address.prefix === widthOf(ip) || inSubnet(ip, address);
  const fits = inSubnet(ip, { ip: "fe80::", prefix: 10 }) || (near && unusable(host, widthOf(ip)) === null);
  return fits && widthOf(ip) === widthOf(address.ip) && ip !== address.ip ? ip : reading.wrong(at, expected);
}

function readRoute(reading: FieldReader, at: FieldLocation, address: Cidr): RouteSpec | null {
  const fields = reading.fields(at, "a route such as {to: 10.5.0.0/16, via: 10.0.0.254}", ["to", "via"]);
  if (fields === null) return null;
  const to = readNetwork(reading, fields("to"), widthOf(address.ip));
  if (!isGiven(fields("via"))) return to && { to };
  const via = readNeighbour(reading, fields("via"), address);
  return to === null || via === null ? null : { to, via };
}

function readNetwork(reading: FieldReader, at: FieldLocation, width: number): Cidr | null {
  const everywhere = { ip: width === 32 ? "0.0.0.0" : "::", prefix: 0 };
  const text = String(at.value);
  if (text === "default" || text === formatCidr(everywhere)) return everywhere;
  const cidr = parseCidr(text.includes("/") ? text : `${text}/${width}`);
  const written = cidr === null ? null : parseAddress(cidr.ip);
  if (cidr === null || written === null || widthOf(cidr.ip) !== width)
    return reading.wrong(at, `default, or a network such as ${width === 32 ? "10.5.0.0/16" : "fd00:5::/48"}`);
  const hostBits = BigInt(width - cidr.prefix);
  const ip = formatAddress({ ...written, value: (written.value >> hostBits) << hostBits });
  return ip === cidr.ip ? cidr : reading.wrong(at, `the network's address, ${ip}/${cidr.prefix}`);
}

/** The fields that are set, as YAML. `scalar` quotes a text. */
export function optionFields(
  { mac, routes, source, refresh, conflict }: AddressOptions = {},
  scalar: (text: string) => string = String,
): Map<string, string> {
  const route = ({ to, via }: RouteSpec): string =>
    `{to: ${to.prefix === 0 ? "default" : scalar(formatCidr(to))}${via ? `, via: ${scalar(via)}` : ""}}`;
  const fields = new Map<string, string>();
  if (mac) fields.set("mac", macField(mac, scalar));
  if (routes) fields.set("routes", `[${routes.map(route).join(", ")}]`);
  if (source) fields.set("source", "true");
  if (refresh) fields.set("refresh", `[${refresh.map((ip) => scalar(ip)).join(", ")}]`);
  if (conflict) fields.set("conflict", conflict);
  return fields;
}

function macField({ address, origin }: FloatingMac, scalar: (text: string) => string): string {
  if (origin === "insisted") return `{address: ${scalar(address)}, insist: true}`;
  return origin === "given" ? scalar(address) : `${origin} # ${address}`;
}
