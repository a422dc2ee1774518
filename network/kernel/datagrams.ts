/**
 * UDP sockets bound to one address each. An event loop's own datagrams cost a request object, a callback and
 * a turn for each packet; an idle daemon does little else than send and receive a few small ones, so here
 * each is one call.
 */
import { isIPv6 } from "node:net";
import { datagramFilter } from "./filter.ts";
import { ipBytes, ipText } from "./ipv4.ts";
import { ip6Bytes, ip6Text, isLinkLocal } from "./ipv6.ts";
import {
  AF_INET,
  AF_INET6,
  attachFilter,
  bindSocket,
  closeSocket,
  detachFilter,
  droppedAt,
  interfaceIndex,
  KernelError,
  makeRoom,
  openSocket,
  receive,
  SO_BINDTODEVICE,
  SOCK_DGRAM,
  SOCK_NONBLOCK,
  SOL_SOCKET,
  sendTo,
  setOption,
  type Watch,
  WatchedSet,
} from "./syscalls.ts";

/** A datagram, valid until the next call of `receive` on any socket. */
export interface Datagram {
  readonly bytes: Buffer;
  /** The sender's address, as text. */
  readonly from: () => string;
}

export interface DatagramSocket {
  /**
   * One packet to `to` (see `socketAddress`). Never waits; throws KernelError when the kernel does not take
   * it.
   */
  send(packet: Buffer, to: Buffer): void;
  /** The next datagram, null when none waits; a longer one than the bound is cut. Throws KernelError. */
  receive(): Datagram | null;
  /**
   * Makes the kernel drop datagrams that do not match, so that a flood costs no processor time here and no
   * buffer space. Null removes the filter. Throws KernelError.
   */
  admitOnly(like: DatagramPattern | null): void;
  /** How many the kernel kept out so far, or had no room for. */
  shed(): number;
  /** Prepares this socket to send to a multicast group, and returns one that receives the group on its link. */
  join(group: string): DatagramSocket;
  /** Whether its link-local address is now on another interface than the one that the socket is tied to. */
  hasMoved(): boolean;
  close(): void;
}

export interface DatagramPattern {
  readonly senders: readonly string[];
  readonly magic: number;
  readonly bytesMax: number;
}

/** Datagrams up to this length come whole. */
const DATAGRAM_BYTES_MAX = 16_384;
/** The receive buffer, for packets that arrive while this process is busy. */
const ROOM_BYTES = 1024 * 1024;
const page = Buffer.alloc(DATAGRAM_BYTES_MAX);
const sender = Buffer.alloc(28);

/** An IP address and a port as the kernel's calls take them. Throws LeaseholdError "invalid-argument". */
export function socketAddress(ip: string, port: number): Buffer {
  if (!isIPv6(ip)) {
    const address = Buffer.alloc(16);
    address.writeUInt16LE(AF_INET, 0);
    address.writeUInt16BE(port, 2);
    address.set(ipBytes(ip), 4);
    return address;
  }
  const address = Buffer.alloc(28);
  address.writeUInt16LE(AF_INET6, 0);
  address.writeUInt16BE(port, 2);
  address.set(ip6Bytes(ip), 8);
  return address;
}

/** Builds the socket filter for one address family. */
function filterOf(like: DatagramPattern, six: boolean): Buffer {
  const senders = like.senders.filter((sender) => isIPv6(sender) === six);
  return datagramFilter(
    senders.map((sender) => Buffer.from(six ? ip6Bytes(sender) : ipBytes(sender))),
    like.magic,
    like.bytesMax,
  );
}

function addressText(): string {
  if (sender.readUInt16LE(0) === AF_INET) return ipText(sender.subarray(4, 8));
  return ip6Text(sender.subarray(8, 24));
}

/**
 * Opens sockets, each bound to its `ip`; `readable` is called on the event loop while anything waits at any
 * of them, once for all: copies of a packet arrive together, by each path on a socket of its own. `open`
 * throws KernelError (EADDRINUSE, EADDRNOTAVAIL). `zoneOf` names the interface of an IPv6 address.
 */
export function datagramsOf(
  readable: () => void,
  zoneOf: ZoneOf = () => "lo",
): { open(ip: string, port: number): DatagramSocket } {
  const watched = new WatchedSet(readable);
  return { open: (ip, port) => openDatagrams(ip, port, watched, zoneOf) };
}

type ZoneOf = (ip: string) => string;

const SO_REUSEADDR = 2;
const IPV4 = { level: 0, loop: 34, join: 35, allGroups: 49 };
const IPV6 = { level: 41, loop: 19, join: 20, interface: 17 };

/** Makes `receiver` get the group only from the link of `own`, and `sender` send there but not to itself. */
function joinGroup(sender: number, receiver: number, group: string, own: string, zoneOf: ZoneOf): void {
  const what = `joining ${group} at ${own}`;
  // Two paths may use one group.
  setOption(receiver, SOL_SOCKET, SO_REUSEADDR, 1, what);
  if (!isIPv6(own)) {
    // The kernel sends IPv4 multicast by the interface that has the source address.
    setOption(sender, IPV4.level, IPV4.loop, 0, what);
    setOption(receiver, IPV4.level, IPV4.allGroups, 0, what);
    setOption(receiver, IPV4.level, IPV4.join, Buffer.concat([ipBytes(group), ipBytes(own)]), what);
    return;
  }
  const zone = zoneOf(own);
  const index = Buffer.alloc(4);
  index.writeUInt32LE(interfaceIndex(zone));
  setOption(sender, IPV6.level, IPV6.loop, 0, what);
  setOption(sender, IPV6.level, IPV6.interface, index, what);
  setOption(receiver, SOL_SOCKET, SO_BINDTODEVICE, Buffer.from(`${zone}\0`), what);
  setOption(receiver, IPV6.level, IPV6.join, Buffer.concat([ip6Bytes(group), index]), what);
}

function openDatagrams(
  ip: string,
  port: number,
  watched: WatchedSet,
  zoneOf: ZoneOf,
  prepare?: (fd: number) => void,
): DatagramSocket {
  const what = `the UDP socket of ${ip}:${port}`;
  const address = socketAddress(ip, port);
  // The scope ties the socket to its interface, so its destinations need none.
  const zone = isIPv6(ip) && isLinkLocal(ip6Bytes(ip)) ? zoneOf(ip) : null;
  if (zone !== null) address.writeUInt32LE(interfaceIndex(zone), 24);
  const fd = openSocket(address.readUInt16LE(0), SOCK_DGRAM | SOCK_NONBLOCK, 0, what);
  let watch: Watch | null = null;
  try {
    makeRoom(fd, "receive", ROOM_BYTES, what);
    prepare?.(fd);
    bindSocket(fd, address, what);
    watch = watched.add(fd);
  } catch (error) {
    closeSocket(fd);
    throw error;
  }
  const sending = `sending from ${ip}`;
  const receiving = `receiving at ${ip}`;
  const datagram = { bytes: page, from: addressText };
  return {
    send(packet, to) {
      if (watch === null) throw new KernelError(sending, "EBADF");
      sendTo(fd, packet, to, sending);
    },
    receive() {
      if (watch === null) return null;
      const length = receive(fd, page, sender, receiving);
      if (length === null) return null;
      datagram.bytes = page.subarray(0, length);
      return datagram;
    },
    admitOnly(like) {
      if (watch === null) return;
      if (like === null) detachFilter(fd, what);
      else attachFilter(fd, filterOf(like, isIPv6(ip)), what);
    },
    join: (group) =>
      openDatagrams(group, port, watched, zoneOf, (receiver) => joinGroup(fd, receiver, group, ip, zoneOf)),
    hasMoved: () => zone !== null && ![zone, "lo"].includes(zoneOf(ip)),
    shed: () => (watch === null ? 0 : droppedAt(fd, what)),
    close() {
      if (watch === null) return;
      watch.close();
      watch = null;
      closeSocket(fd);
    },
  };
}
