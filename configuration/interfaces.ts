/** Reads the interfaces (`cards`) of the node file, and finds the one for a floating address. */

import type { Cidr, NetworkInterface } from "../network/port.ts";
import { subnetsOn } from "../network/port.ts";
import { formatCidr, inSubnet, isLinkLocal, parseAddress, parseCidr, unusable } from "./addresses.ts";
import { type FieldLocation, type FieldReader, type Fields, isGiven } from "./fieldreader.ts";
import {
  checkLinkLocal,
  checkStandbyEntry,
  claimsStandby,
  INTERFACE_NAME,
  POLLING_FIELDS,
  readPolling,
  servedBy,
} from "./standbys.ts";

const STATIONARY = "its stationary address with the prefix length, such as 10.0.0.1/24";

/** An interface, with the locations of its addresses in the file. */
interface WrittenInterface {
  readonly card: NetworkInterface;
  readonly places: readonly FieldLocation[];
  readonly fields: Fields;
  readonly isStandby: boolean;
}

/** Returns the primaries: an empty list if the field is absent, and null after reporting a problem. */
export function readInterfaces(reading: FieldReader, at: FieldLocation): NetworkInterface[] | null {
  if (!isGiven(at)) return [];
  const items = reading.items(at, "a list of interfaces", 1, 32);
  if (items === null) return null;
  const names = new Set<string>();
  const read = items
    .map((item) => readInterface(reading, item, names, servedBy(item, items)))
    .filter((iface) => iface !== undefined);
  const interfaces = read.filter((iface) => iface !== null);
  for (const [i, later] of interfaces.entries()) {
    for (const earlier of interfaces.slice(0, i)) checkApart(reading, earlier.card, later);
  }
  const own = new Map(interfaces.map(({ card }) => [card.name, card.addresses]));
  const primaries = interfaces.flatMap(({ card, fields, isStandby }) =>
    isStandby ? [] : [{ ...card, ...readPolling(reading, fields, card, own) }],
  );
  checkLinkLocal(reading, at, primaries);
  return interfaces.length === read.length ? primaries : null;
}

/** `served`: the primaries that name it as their standby. Undefined for a standby without an address. */
function readInterface(
  reading: FieldReader,
  at: FieldLocation,
  names: Set<string>,
  served: readonly string[],
): WrittenInterface | null | undefined {
  const fields = reading.fields(at, "an interface: a map with name, role and address", [
    "name",
    "role",
    "address",
    "addresses",
    "carries",
    ...POLLING_FIELDS,
  ]);
  if (fields === null) return null;
  const name = reading.text(fields("name"), "an interface name such as eth0", (text) =>
    INTERFACE_NAME.test(text),
  );
  if (name !== null && names.has(name)) reading.complain(fields("name"), `${name} is named twice`);
  if (name !== null) names.add(name);
  const isStandby = served.length > 0 || claimsStandby(at);
  if (isStandby) checkStandbyEntry(reading, fields, served);
  const role =
    isStandby || reading.choice(fields("role"), ["primary", "standby"], "primary") ? "primary" : null;
  const several = isGiven(fields("addresses"));
  if (isStandby && !several && !isGiven(fields("address"))) return undefined;
  if (several && isGiven(fields("address")))
    reading.complain(fields("address"), "cannot be combined with addresses; expected one of the two");
  const places = several ? reading.items(fields("addresses"), STATIONARY, 1, 32) : [fields("address")];
  const addresses = places?.map((place) => readFixed(reading, place)) ?? [];
  const [stationary] = addresses;
  if (name === null || role === null || places === null) return null;
  if (stationary === undefined || stationary === null || addresses.includes(null)) return null;
  const fixed = addresses.filter((address) => address !== null);
  const [first] = places;
  if (first !== undefined && stationary.ip.includes(":") && fixed.some(({ ip }) => !ip.includes(":"))) {
    reading.complain(first, `is ${formatCidr(stationary)}; expected an IPv4 address first: ${STATIONARY}`);
    return null;
  }
  fixed.forEach((address, i) => {
    const place = places[i];
    if (place === undefined || parseAddress(address.ip)?.family !== 4) return;
    if (!inSubnet(address.ip, stationary) || address.prefix !== stationary.prefix) {
      const text = `${formatCidr(address)} lies in another subnet than ${formatCidr(stationary)}`;
      reading.complain(place, `${text}; expected one IPv4 subnet for an interface`);
    }
  });
  const further = isGiven(fields("carries"))
    ? (reading.items(fields("carries"), "a list of subnets", 0, 32) ?? [])
    : [];
  const carries = further.map((place) => readCarried(reading, place)).filter((subnet) => subnet !== null);
  if (carries.length < further.length) return null;
  const card: NetworkInterface = {
    name,
    role,
    stationary,
    addresses: fixed,
    ...(carries.length > 0 && { carries }),
  };
  return { card, places: [...places, ...further], fields, isStandby };
}

function readCarried(reading: FieldReader, at: FieldLocation): Cidr | null {
  const subnet = typeof at.value === "string" ? parseCidr(at.value) : null;
  const address = subnet === null ? null : parseAddress(subnet.ip);
  const size = 1n << BigInt((address?.family === 4 ? 32 : 128) - (subnet?.prefix ?? 0));
  return address !== null && address.value % size === 0n
    ? subnet
    : reading.wrong(at, "a subnet such as 10.1.0.0/24");
}

function readFixed(reading: FieldReader, at: FieldLocation): Cidr | null {
  const text = reading.text(at, STATIONARY, (written) => parseCidr(written) !== null);
  const cidr = text === null ? null : parseCidr(text);
  const address = cidr === null ? null : parseAddress(cidr.ip);
  if (cidr === null || address === null) return null;
  const why = isLinkLocal(cidr.ip) ? null : unusable(address, cidr.prefix);
  if (why === null) return cidr;
  reading.complain(at, `${text} ${why}; expected ${STATIONARY}`);
  return null;
}

/** Refuses two interfaces in one subnet, because either could carry a floating address. */
function checkApart(reading: FieldReader, earlier: NetworkInterface, later: WrittenInterface): void {
  subnetsOn(later.card).forEach((address, i) => {
    const place = later.places[i];
    const same = subnetsOn(earlier).find((a) => inSubnet(address.ip, a) || inSubnet(a.ip, address));
    if (place === undefined || same === undefined || isLinkLocal(address.ip)) return;
    const text = `${formatCidr(address)} lies in the subnet of interface ${earlier.name} (${formatCidr(same)})`;
    reading.complain(place, `${text}; expected a separate subnet for each interface`);
  });
}

/** Returns the interface that has a stationary address in the subnet of `ip`, or carries that subnet. */
export function interfaceFor(interfaces: readonly NetworkInterface[], ip: string): NetworkInterface | null {
  return interfaces.find((iface) => subnetsOn(iface).some((address) => inSubnet(ip, address))) ?? null;
}
