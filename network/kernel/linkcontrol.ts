/** Creates, changes and deletes interfaces over rtnetlink. Parsers never throw; requests throw KernelError. */
import { macBytes } from "./ipv4.ts";
import { addressBytes, familyOf } from "./ipv6.ts";
import { isInVrf } from "./linkfacts.ts";
import {
  attribute,
  attributeText,
  buildMessage,
  dump,
  type NetlinkMessage,
  type NetlinkSocket,
  NLM_F_CREATE,
  NLM_F_EXCL,
  NLM_F_REQUEST,
  nested,
  parseAcknowledgement,
  parseAttributes,
  parseMessages,
  request,
  text,
} from "./netlink.ts";
import { familyByte, word, wordIn } from "./routefields.ts";
import { type LinkRecord, parseLink, RTM_DELLINK, RTM_NEWADDR, RTM_NEWLINK } from "./rtnetlink.ts";
import { KernelError } from "./syscalls.ts";

const RTM_GETLINK = 18;
const IFLA = { address: 1, name: 3, mtu: 4, parent: 5, info: 18, alias: 20 } as const;
const HEADER = 16;

export interface LinkDetails extends LinkRecord {
  readonly ethernet: boolean;
  /** The index of the interface below a macvlan; null for every other kind. */
  readonly macvlanOf: number | null;
  readonly inVrf: boolean;
  readonly alias: string;
  readonly mtu: number;
}

export function parseLinkDetails(message: NetlinkMessage): LinkDetails | null {
  const link = parseLink(message);
  if (link === null) return null;
  const attributes = parseAttributes(message.body.subarray(HEADER));
  const kind = attributeText(parseAttributes(attributes.get(IFLA.info) ?? Buffer.alloc(0)).get(1));
  return {
    ...link,
    ethernet: message.body.readUInt16LE(2) === 1,
    macvlanOf: kind === "macvlan" ? wordIn(attributes.get(IFLA.parent)) : null,
    inVrf: isInVrf(attributes),
    mtu: wordIn(attributes.get(IFLA.mtu)) ?? 0,
    alias: attributeText(attributes.get(IFLA.alias)),
  };
}

export const listLinkDetails = (socket: NetlinkSocket): LinkDetails[] =>
  dump(socket, RTM_GETLINK, Buffer.alloc(HEADER), "listing the network interfaces").flatMap(
    (message) => parseLinkDetails(message) ?? [],
  );

/** Null if there is no such interface. */
export function findLink(socket: NetlinkSocket, name: string): LinkDetails | null {
  const what = `looking up the network interface ${name}`;
  const body = Buffer.concat([header(0), text(IFLA.name, name)]);
  socket.send(buildMessage(RTM_GETLINK, NLM_F_REQUEST, socket.nextSequence(), body), what);
  const [answer] = parseMessages(socket.receive(what) ?? Buffer.alloc(0));
  if (answer === undefined) throw new KernelError(`${what}: the kernel did not answer`, "EAGAIN");
  const errno = parseAcknowledgement(answer)?.errno;
  if (errno && errno !== "ENODEV") throw new KernelError(what, errno);
  return parseLinkDetails(answer);
}

function header(index: number, up?: boolean): Buffer {
  const bytes = Buffer.alloc(HEADER);
  bytes.writeInt32LE(index, 4);
  bytes.writeUInt32LE(up === true ? 1 : 0, 8);
  bytes.writeUInt32LE(up === undefined ? 0 : 1, 12);
  return bytes;
}

/** The new interface is down. In bridge mode it also reaches the macvlans of this machine's containers. */
export function addMacvlan(socket: NetlinkSocket, name: string, parent: LinkRecord, mac: string): void {
  const BRIDGE = 4;
  const body = Buffer.concat([
    header(0),
    text(IFLA.name, name),
    word(IFLA.parent, parent.index),
    attribute(IFLA.address, macBytes(mac)),
    nested(IFLA.info, text(1, "macvlan"), nested(2, word(1, BRIDGE))),
  ]);
  request(
    socket,
    RTM_NEWLINK,
    NLM_F_CREATE | NLM_F_EXCL,
    body,
    `creating a macvlan for ${mac} on ${parent.name}`,
  );
}

/** The kernel applies `up` after the other changes. */
export function changeLink(
  socket: NetlinkSocket,
  link: LinkRecord,
  { up, mac, name, alias, mtu }: Partial<Pick<LinkDetails, "up" | "mac" | "name" | "alias" | "mtu">>,
): void {
  const body = Buffer.concat([
    header(link.index, up),
    ...(mac === undefined ? [] : [attribute(IFLA.address, macBytes(mac))]),
    ...(name === undefined ? [] : [text(IFLA.name, name)]),
    ...(mtu === undefined ? [] : [word(IFLA.mtu, mtu)]),
    ...(alias === undefined ? [] : [attribute(IFLA.alias, Buffer.from(alias))]),
  ]);
  request(
    socket,
    RTM_NEWLINK,
    0,
    body,
    `changing ${mac ? "the MAC address of" : "the interface"} ${link.name}`,
  );
}

/** Some drivers refuse while the interface is up. The link then goes down and is negotiated again. */
export function setMac(socket: NetlinkSocket, link: LinkRecord, mac: string): void {
  try {
    changeLink(socket, link, { mac });
  } catch (error) {
    if (!(error instanceof KernelError && error.errno === "EBUSY")) throw error;
    changeLink(socket, link, { up: false });
    changeLink(socket, link, { mac, up: true });
  }
}

/** Blocks for tens of milliseconds. */
export function deleteLink(socket: NetlinkSocket, link: LinkRecord): void {
  request(socket, RTM_DELLINK, 0, header(link.index), `deleting the interface ${link.name}`);
}

/**
 * Adds an address without a route to its subnet, for a second interface in that subnet. An IPv6 address is
 * usable at once and never preferred as a source. Throws KernelError EEXIST if it is there.
 */
export function addUnroutedAddress(
  socket: NetlinkSocket,
  link: LinkRecord,
  ip: string,
  prefix: number,
): void {
  const [NO_DAD, NO_PREFIX_ROUTE] = [0x2, 0x200];
  const six = familyOf(ip) === 6;
  const head = Buffer.from([familyByte(familyOf(ip)), prefix, 0, 0, 0, 0, 0, 0]);
  head.writeUInt32LE(link.index, 4);
  const deprecated = attribute(6, Buffer.alloc(16).fill(0xff, 4, 8));
  const flags = word(8, NO_PREFIX_ROUTE | (six ? NO_DAD : 0));
  const body = Buffer.concat([head, attribute(2, addressBytes(ip)), flags, ...(six ? [deprecated] : [])]);
  request(socket, RTM_NEWADDR, NLM_F_CREATE | NLM_F_EXCL, body, `adding ${ip}/${prefix} to ${link.name}`);
}
