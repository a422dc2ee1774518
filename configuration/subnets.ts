/** Reads subnets: those that a group needs, and those that carry heartbeats by multicast. */
import type { Cidr } from "../network/port.ts";
import { formatAddress, formatCidr, parseAddress, parseCidr } from "./addresses.ts";
import { type FieldLocation, type FieldReader, isGiven } from "./fieldreader.ts";

const A_SUBNET = "a subnet such as 10.1.0.0/24 or fd00:1::/64";
const NEEDS_MAX = 32;

export function readSubnet(reading: FieldReader, at: FieldLocation): Cidr | null {
  const cidr = typeof at.value === "string" ? parseCidr(at.value) : null;
  const address = cidr === null ? null : parseAddress(cidr.ip);
  if (cidr === null || address === null) return reading.wrong(at, A_SUBNET);
  const hostBits = BigInt((address.family === 4 ? 32 : 128) - cidr.prefix);
  const network = formatAddress({ ...address, value: (address.value >> hostBits) << hostBits });
  if (network === cidr.ip) return cidr;
  reading.complain(at, `${formatCidr(cidr)} is an address; expected its subnet, ${network}/${cidr.prefix}`);
  return null;
}

/** One subnet, or a list of them. */
export function readNeeds(reading: FieldReader, at: FieldLocation): Cidr[] {
  if (!isGiven(at)) return [];
  const items = typeof at.value === "string" ? [at] : reading.items(at, "a list of subnets", 0, NEEDS_MAX);
  return (items ?? []).flatMap((item) => readSubnet(reading, item) ?? []);
}
