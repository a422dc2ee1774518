/** The type, MTU and master of an interface. Parsers never throw; requests throw KernelError. */
import {
  attributeText,
  dump,
  type NetlinkMessage,
  type NetlinkSocket,
  parseAttributes,
  request,
} from "./netlink.ts";
import { wordIn } from "./routefields.ts";
import { type LinkRecord, parseLink, RTM_NEWLINK } from "./rtnetlink.ts";

const RTM_GETLINK = 18;
const HEADER = 16;
const IFLA = { mtu: 4, master: 10, info: 18 } as const;
const LINK_TYPES: Readonly<Record<number, string>> = {
  1: "Ethernet",
  32: "InfiniBand",
  512: "PPP",
  772: "loopback",
  65534: "tunnel",
};

export interface LinkFacts extends LinkRecord {
  /** "Ethernet" also for a VLAN, a bond and a bridge. */
  readonly linkType: string;
  readonly mtu: number;
  /** The index of the bond or bridge whose port this is, or null. */
  readonly master: number | null;
  readonly inVrf: boolean;
}

/** Reads the kind of the master from a link's attributes. */
export function isInVrf(attributes: ReadonlyMap<number, Buffer>): boolean {
  const IFLA_INFO_SLAVE_KIND = 4;
  const info = parseAttributes(attributes.get(IFLA.info) ?? Buffer.alloc(0));
  return attributeText(info.get(IFLA_INFO_SLAVE_KIND)) === "vrf";
}

export function parseLinkFacts(message: NetlinkMessage): LinkFacts | null {
  const link = parseLink(message);
  if (link === null) return null;
  const attributes = parseAttributes(message.body.subarray(HEADER));
  const type = message.body.readUInt16LE(2);
  return {
    ...link,
    linkType: LINK_TYPES[type] ?? `number ${type}`,
    mtu: wordIn(attributes.get(IFLA.mtu)) ?? 0,
    master: wordIn(attributes.get(IFLA.master)),
    inVrf: isInVrf(attributes),
  };
}

export const listLinkFacts = (socket: NetlinkSocket): LinkFacts[] =>
  dump(socket, RTM_GETLINK, Buffer.alloc(HEADER), "listing the network interfaces").flatMap(
    (message) => parseLinkFacts(message) ?? [],
  );

/** `ip link set NAME up`. */
export function enableLink(socket: NetlinkSocket, { index, name }: LinkRecord): void {
  const IFF_UP = 0x1;
  const body = Buffer.alloc(HEADER);
  body.writeInt32LE(index, 4);
  body.writeUInt32LE(IFF_UP, 8);
  body.writeUInt32LE(IFF_UP, 12);
  request(socket, RTM_NEWLINK, 0, body, `bringing ${name} up`);
}
