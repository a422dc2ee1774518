/** Copies an address to another interface with its flags, lifetimes, broadcast address and metric. */

import type { Cidr } from "../port.ts";
import { addressBytes, familyOf } from "./ipv6.ts";
import {
  attribute,
  attributeText,
  dump,
  listAttributes,
  type NetlinkMessage,
  type NetlinkSocket,
  NLM_F_CREATE,
  NLM_F_EXCL,
  request,
  text,
} from "./netlink.ts";
import { familyByte, word, wordIn } from "./routefields.ts";
import { type AddressRecord, parseAddress, RTM_DELADDR, RTM_NEWADDR } from "./rtnetlink.ts";

const RTM_GETADDR = 22;
const HEADER = 8;
const IFA = { address: 1, local: 2, label: 3, lifetimes: 6, flags: 8 } as const;
const [NO_DAD, PERMANENT, NO_PREFIX_ROUTE] = [0x2, 0x80, 0x200];

export interface WholeAddress extends AddressRecord {
  /** False for an address with a lifetime, as from DHCP or a router advertisement. */
  readonly permanent: boolean;
  readonly body: Buffer;
}

/** Null also for IPv6 link-local addresses, except those in `named`. Never throws. */
export function parseWholeAddress(message: NetlinkMessage, named?: readonly string[]): WholeAddress | null {
  const address = parseAddress(message, named);
  if (address === null) return null;
  const { index, family, ip, prefix, secondary } = address;
  const body = Buffer.from(message.body);
  return { index, family, ip, prefix, secondary, permanent: (body[2]! & PERMANENT) !== 0, body };
}

/** Throws KernelError. */
export const listWholeAddresses = (socket: NetlinkSocket, named?: readonly string[]): WholeAddress[] =>
  dump(socket, RTM_GETADDR, Buffer.alloc(HEADER), "listing the addresses").flatMap(
    (message) => parseWholeAddress(message, named) ?? [],
  );

/** An address as `ip address add` would make it. */
export function plainAddress(index: number, { ip, prefix }: Cidr): WholeAddress {
  const [family, bytes] = [familyOf(ip), addressBytes(ip)];
  const header = Buffer.concat([Buffer.from([familyByte(family), prefix])], HEADER);
  header.writeUInt32LE(index, 4);
  const body = Buffer.concat([header, attribute(IFA.local, bytes), attribute(IFA.address, bytes)]);
  return { index, family, ip, prefix, secondary: false, permanent: true, body };
}

/** The same address without an end of its lifetime. */
export function madePermanent(address: WholeAddress): WholeAddress {
  if (address.permanent) return address;
  const attributes = listAttributes(address.body.subarray(HEADER)).flatMap(([type, value]) =>
    type === IFA.lifetimes ? [] : [attribute(type, value)],
  );
  return {
    ...address,
    permanent: true,
    body: Buffer.concat([address.body.subarray(0, HEADER), ...attributes]),
  };
}

type Target = { readonly name: string; readonly index: number };

/** The request that adds the address to `to`. It skips duplicate address detection, which takes a second. */
export function copyOf({ body, family }: WholeAddress, to: Target): Buffer {
  const flags = family === 6 ? NO_DAD : 0;
  const header = Buffer.from(body.subarray(0, HEADER));
  header[2] = flags;
  header.writeUInt32LE(to.index, 4);
  const attributes = listAttributes(body.subarray(HEADER)).map(([type, value]) => {
    if (type === IFA.flags) return word(type, flags | ((wordIn(value) ?? 0) & NO_PREFIX_ROUTE));
    if (type !== IFA.label) return attribute(type, value);
    return text(type, `${to.name}${/:.*/.exec(attributeText(value))?.[0] ?? ""}`.slice(0, 15));
  });
  return Buffer.concat([header, ...attributes]);
}

/** Throws KernelError EEXIST if `to` has the address. */
export function copyAddress(socket: NetlinkSocket, address: WholeAddress, to: Target): void {
  const what = `adding ${address.ip}/${address.prefix} to ${to.name}`;
  request(socket, RTM_NEWADDR, NLM_F_CREATE | NLM_F_EXCL, copyOf(address, to), what);
}

/** Removes a listed address by its interface's index, which a rename keeps. Throws KernelError. */
export function dropAddress(socket: NetlinkSocket, { body, ip, prefix }: WholeAddress): void {
  const key = listAttributes(body.subarray(HEADER)).flatMap(([type, value]) =>
    type === IFA.address || type === IFA.local ? [attribute(type, value)] : [],
  );
  request(
    socket,
    RTM_DELADDR,
    0,
    Buffer.concat([body.subarray(0, HEADER), ...key]),
    `removing ${ip}/${prefix}`,
  );
}
