/**
 * Makes the TCP clients of a previous holder reconnect at once. A client answers an ACK outside its window with
 * the right numbers. This kernel does not know the connection, and resets it.
 */
import { isIP } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { addressBytes } from "../../../network/kernel/ipv6.ts";
import {
  AF_INET,
  AF_INET6,
  bindSocket,
  closeSocket,
  makeRoom,
  openSocket,
  SOCK_NONBLOCK,
  SOCK_RAW,
  sendTo,
} from "../../../network/kernel/syscalls.ts";

interface End {
  readonly address: Buffer;
  readonly port: number;
}

const TCP = 6;
const WHAT = "a socket that wakes NFS clients";
const BATCH = 64;

function endOf(text: string): End | null {
  const [, ip = "", port] = /^\[?(?:::ffff:(?=.*\.))?([\da-f.:]+)\]?:(\d{1,5})$/.exec(text) ?? [];
  return isIP(ip) === 0 || Number(port) > 0xffff ? null : { address: addressBytes(ip), port: Number(port) };
}

function acknowledgement(from: End, to: End): Buffer {
  const segment = Buffer.alloc(20);
  segment.writeUInt16BE(from.port, 0);
  segment.writeUInt16BE(to.port, 2);
  segment.writeUInt16BE(0x5010, 12); // five words, ACK
  segment.writeUInt16BE(1024, 14); // window
  const summed = Buffer.concat([from.address, to.address, Buffer.of(0, TCP, 0, segment.length), segment]);
  let sum = 0;
  for (let i = 0; i < summed.length; i += 2) sum += summed.readUInt16BE(i);
  segment.writeUInt16BE(0xffff - (sum % 0xffff || 0xffff), 16);
  return segment;
}

const domainOf = (address: Buffer): number => (address.length === 4 ? AF_INET : AF_INET6);

function socketAddress(address: Buffer): Buffer {
  const bytes = Buffer.alloc(28);
  bytes.writeUInt16LE(domainOf(address));
  address.copy(bytes, address.length === 4 ? 4 : 8);
  return bytes;
}

/** `connections` has a line "LOCAL:PORT PEER:PORT" for each. Only those of `ip` count. Throws KernelError. */
export async function tickle(ip: string, connections: string): Promise<void> {
  const address = addressBytes(ip);
  const socket = openSocket(domainOf(address), SOCK_RAW | SOCK_NONBLOCK, TCP, WHAT);
  try {
    bindSocket(socket, socketAddress(address), WHAT);
    // The packets count against the socket while they wait for ARP.
    makeRoom(socket, "send", 8 << 20, WHAT);
    for (const [i, line] of [...new Set(connections.split("\n"))].entries()) {
      if (i % BATCH === BATCH - 1) await nextTurn();
      const [from, to] = line.split(" ").map(endOf);
      if (!from?.address.equals(address) || !to) continue;
      try {
        sendTo(socket, acknowledgement(from, to), socketAddress(to.address), WHAT);
      } catch {
        // A client without a route must not keep the others waiting.
      }
    }
  } finally {
    closeSocket(socket);
  }
}
