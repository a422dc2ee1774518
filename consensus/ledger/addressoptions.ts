/** What a floating address may have beside its prefix: a MAC address, routes, and policies. From level 3 on. */
import type { ClusterDocument, GroupSpec, MemberSpec } from "./spec.ts";
import { type Cidr, isAddress } from "./subnet.ts";

export interface FloatingMac {
  /** In lower case, with colons. */
  readonly address: string;
  /**
   * How the document names it. `own`: derived from the cluster and the IP address. `same`: that of an earlier
   * member. `insisted`: given, and allowed to be a vendor's.
   */
  readonly origin: "own" | "same" | "given" | "insisted";
}

export interface RouteSpec {
  /** The default route has the prefix length 0. */
  readonly to: Cidr;
  /** Absent: the destination is on the link. */
  readonly via?: string;
}

/** Each field is absent when unused. */
export interface AddressOptions {
  readonly mac?: FloatingMac;
  readonly routes?: readonly RouteSpec[];
  /** New connections to the subnet and along `routes` come from this address. */
  readonly source?: true;
  /** Neighbours to ping from the address after it has moved. */
  readonly refresh?: readonly string[];
  /** Absent: the holder defends the address, but does not search for conflicts periodically. */
  readonly conflict?: "defend" | "yield";
}

/** No IP address has this form. */
export const isMac = (text: string): boolean => /^([0-9a-f]{2}:){5}[0-9a-f]{2}$/.test(text);

/** Why no interface can have this well-formed MAC address; null if one can. */
export function macFault(mac: string): string | null {
  if (Number.parseInt(mac.slice(0, 2), 16) % 2 === 1) return "is a multicast address";
  return mac === "00:00:00:00:00:00" ? "is the empty address" : null;
}

export const macOf = (member: MemberSpec | null): string | undefined =>
  member?.type === "address" ? member.options?.mac?.address : undefined;

/** The group's floating MAC addresses, each once. */
export const macsOf = ({ members }: GroupSpec): string[] => [
  ...new Set(members.map(macOf).filter((mac) => mac !== undefined)),
];

/** The IP and MAC addresses that only the group's holder may use (P1, E4). */
export const exclusiveTo = (spec: GroupSpec): string[] => [
  ...spec.members.filter((member) => member.type === "address").map(({ ip }) => ip),
  ...macsOf(spec),
];

export const hasAddressOptions = ({ groups }: ClusterDocument): boolean =>
  groups.some(({ members }) => members.some((each) => each.type === "address" && each.options !== undefined));

/** The first fault, as a phrase after the member's name; null if there is none. */
export function optionsFault({ mac, routes = [], refresh = [] }: AddressOptions): string | null {
  if (mac !== undefined && (!isMac(mac.address) || macFault(mac.address) !== null))
    return `has no usable MAC address: ${mac.address}`;
  const hosts = [...refresh, ...routes.flatMap(({ via }) => via ?? [])].map((ip) => ({ ip, prefix: 1 }));
  const networks = routes.map(({ to }) => ({ ip: to.ip, prefix: to.prefix || 1 }));
  const wrong = [...hosts, ...networks].find((each) => !isAddress(each));
  return wrong === undefined ? null : `has a route or a neighbour that is no address: ${wrong.ip}`;
}
