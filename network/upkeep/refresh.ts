/** Makes neighbours that ignore announcements learn where an address is. */

import { questionFrame } from "../kernel/echoframes.ts";
import { addressBytes, familyOf } from "../kernel/ipv6.ts";
import { deleteNeighbour, listNeighbours } from "../kernel/neighbourtable.ts";
import type { NetlinkSocket } from "../kernel/netlink.ts";
import { buildEcho } from "../kernel/packet.ts";
import { familyByte, tolerating } from "../kernel/routefields.ts";
import type { LinkRecord } from "../kernel/rtnetlink.ts";
import {
  bindSocket,
  closeSocket,
  openSocket,
  SO_BINDTODEVICE,
  SOCK_NONBLOCK,
  SOCK_RAW,
  SOL_SOCKET,
  sendTo,
  setOption,
} from "../kernel/syscalls.ts";

function socketAddress(ip: string): Buffer {
  const address = Buffer.alloc(28);
  address[0] = familyByte(familyOf(ip));
  addressBytes(ip).copy(address, familyOf(ip) === 4 ? 4 : 8);
  return address;
}

/**
 * Pings the neighbours from `ip`, on the given interface. A neighbour learns from the question for its own
 * address that precedes the ping, so this machine's entry for it is removed first. Throws KernelError.
 */
export function refreshNeighbours(
  route: NetlinkSocket,
  { name, index, mac }: LinkRecord,
  ip: string,
  neighbours: readonly string[],
  send: (frame: Buffer) => void,
): void {
  for (const entry of listNeighbours(route)) {
    if (entry.index === index && !entry.permanent && entry.mac !== null && neighbours.includes(entry.ip))
      tolerating(["ENOENT"], () => deleteNeighbour(route, index, entry.ip));
  }
  const four = familyOf(ip) === 4;
  const what = `a socket to ping from ${ip}`;
  const fd = openSocket(familyByte(familyOf(ip)), SOCK_RAW | SOCK_NONBLOCK, four ? 1 : 58, what);
  try {
    setOption(fd, SOL_SOCKET, SO_BINDTODEVICE, Buffer.from(`${name}\0`), what);
    bindSocket(fd, socketAddress(ip), what);
    const echo = four ? buildEcho(0, 0) : Buffer.from([128, 0, 0, 0, 0, 0, 0, 0]);
    for (const neighbour of neighbours) {
      // The kernel asks once for all addresses, and with `arp_announce` it names the stationary one.
      send(questionFrame({ mac, ip }, neighbour));
      sendTo(fd, echo, socketAddress(neighbour), `pinging ${neighbour} from ${ip}`);
    }
  } finally {
    closeSocket(fd);
  }
}
