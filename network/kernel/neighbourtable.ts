/** The kernel's ARP and IPv6 neighbour entries. Parsers never throw; requests throw KernelError. */
import { macBytes, macText } from "./ipv4.ts";
import { addressBytes, familyOf } from "./ipv6.ts";
import {
  attribute,
  dump,
  type NetlinkMessage,
  type NetlinkSocket,
  NLM_F_CREATE,
  parseAttributes,
  request,
} from "./netlink.ts";
import { addressIn, familyByte, familyIn } from "./routefields.ts";

export const RTM_NEWNEIGH = 28;
export const RTM_DELNEIGH = 29;
const RTM_GETNEIGH = 30;
/** The multicast group that reports changes of neighbour entries. */
export const NEIGHBOUR_EVENTS = 0x4;
const HEADER = 12;
const NUD = { stale: 0x4, noArp: 0x40, permanent: 0x80 } as const;
const NTF_ROUTER = 0x80;

export interface NeighbourEntry {
  readonly index: number;
  readonly ip: string;
  /** Null while the address is unresolved. */
  readonly mac: string | null;
  /** Set by an administrator. */
  readonly permanent: boolean;
  readonly router: boolean;
}

export function listNeighbours(socket: NetlinkSocket): NeighbourEntry[] {
  return dump(socket, RTM_GETNEIGH, Buffer.alloc(HEADER), "listing the neighbour entries").flatMap(
    (message) => parseNeighbourEntry(message) ?? [],
  );
}

/** Null also for the entries of multicast and broadcast addresses, which the kernel computes. */
export function parseNeighbourEntry(message: Pick<NetlinkMessage, "type" | "body">): NeighbourEntry | null {
  const { type, body } = message;
  if ((type !== RTM_NEWNEIGH && type !== RTM_DELNEIGH) || body.length < HEADER) return null;
  const family = familyIn(body);
  const state = body.readUInt16LE(8);
  if (family === null || (state & NUD.noArp) !== 0) return null;
  const attributes = parseAttributes(body.subarray(HEADER));
  const [ip, mac] = [addressIn(attributes.get(1), family), attributes.get(2)];
  if (ip === null) return null;
  return {
    index: body.readUInt32LE(4),
    ip,
    mac: mac?.length === 6 ? macText(mac) : null,
    permanent: (state & NUD.permanent) !== 0,
    router: (body[10]! & NTF_ROUTER) !== 0,
  };
}

/** Adds or replaces an entry. Unless it is permanent it is stale: the kernel uses it and then verifies it. */
export function putNeighbour(socket: NetlinkSocket, entry: NeighbourEntry & { readonly mac: string }): void {
  const NLM_F_REPLACE = 0x100;
  const body = Buffer.concat([keyOf(entry.index, entry.ip), attribute(2, macBytes(entry.mac))]);
  body.writeUInt16LE(entry.permanent ? NUD.permanent : NUD.stale, 8);
  body[10] = entry.router ? NTF_ROUTER : 0;
  request(socket, RTM_NEWNEIGH, NLM_F_CREATE | NLM_F_REPLACE, body, `adding the neighbour ${entry.ip}`);
}

/** Throws KernelError ENOENT if there is no such entry. */
export function deleteNeighbour(socket: NetlinkSocket, index: number, ip: string): void {
  request(socket, RTM_DELNEIGH, 0, keyOf(index, ip), `removing the neighbour ${ip}`);
}

function keyOf(index: number, ip: string): Buffer {
  const header = Buffer.alloc(HEADER);
  header[0] = familyByte(familyOf(ip));
  header.writeUInt32LE(index, 4);
  return Buffer.concat([header, attribute(1, addressBytes(ip))]);
}
