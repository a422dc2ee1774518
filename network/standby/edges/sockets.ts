/** The packet sockets through which one interface polls and asks. They need no address on the interface. */
import { frameFilter, interfaceFilter } from "../../kernel/filter.ts";
import { macBytes } from "../../kernel/ipv4.ts";
import { familyOf, ip6Text } from "../../kernel/ipv6.ts";
import {
  buildQuestion,
  ETH_P_IPV6,
  ND_ADVERTISEMENT,
  ND_TYPE_OFFSET,
  parseNeighbour,
} from "../../kernel/nd.ts";
import {
  arpQuestion,
  BROADCAST,
  ETH_P_ARP,
  openPacketSocket,
  type PacketSocket,
  parseArp,
} from "../../kernel/packet.ts";
import type { LinkRecord } from "../../kernel/rtnetlink.ts";
import { KernelError } from "../../kernel/syscalls.ts";
import type { Cidr } from "../../port.ts";
import { contains, networkOf } from "../../upkeep/routeplan.ts";
import type { PollMessage, Sending } from "../types.ts";
import { buildPoll, ETH_P_POLL, parsePoll, type Seal } from "./frames.ts";

export interface PollSockets {
  readonly link: LinkRecord;
  /** A frame that the kernel refuses counts as lost. */
  send(sending: Sending): void;
  close(): void;
}

export interface PollListener {
  heard(from: string, message: PollMessage): void;
  answered(ip: string, mac: string): void;
}

const [ARP_OPERATION_OFFSET, ARP_REPLY] = [21, 2];

/** `subnets`: those of the addresses that will be asked for. Throws KernelError. */
export function openPollSockets(
  link: LinkRecord,
  subnets: readonly Cidr[],
  seal: Seal,
  listener: PollListener,
): PollSockets {
  const { name, index, mac } = link;
  const families = new Set(subnets.map(({ ip }) => familyOf(ip)));
  const sockets: PacketSocket[] = [];
  const close = (): void => {
    for (const socket of sockets) socket.close();
  };
  const listen = (protocol: number, filter: Buffer, take: (frame: Buffer) => void): void => {
    const socket = openPacketSocket(name, protocol);
    sockets.push(socket);
    socket.filter(filter);
    socket.listen(({ bytes }) => take(bytes));
  };
  const takeAnswer = (frame: Buffer): void => {
    const answer = parseAnswer(frame);
    if (answer !== null) listener.answered(answer.ip, answer.mac);
  };
  try {
    listen(ETH_P_POLL, interfaceFilter(index), (frame) => {
      const poll = parsePoll(seal, frame);
      if (poll !== null) listener.heard(poll.from, poll.message);
    });
    if (families.has(4))
      listen(ETH_P_ARP, frameFilter(index, ETH_P_ARP, ARP_OPERATION_OFFSET, ARP_REPLY), takeAnswer);
    if (families.has(6))
      listen(ETH_P_IPV6, frameFilter(index, ETH_P_IPV6, ND_TYPE_OFFSET, ND_ADVERTISEMENT), takeAnswer);
  } catch (error) {
    close();
    throw error;
  }
  const send = (sending: Sending): void => {
    const { type, to } = sending;
    try {
      sockets[0]?.send(
        type === "ask"
          ? question(mac, sending, subnets)
          : buildPoll(seal, mac, to ?? BROADCAST, sending.message),
      );
    } catch (error) {
      if (!(error instanceof KernelError)) throw error;
    }
  };
  return { link, send, close };
}

/** The question names no address that can move, so it changes no neighbour's entry for one. */
function question(
  mac: string,
  { to, ip, mayStart }: Sending & { type: "ask" },
  subnets: readonly Cidr[],
): Buffer {
  if (familyOf(ip) === 4) {
    // No host has the subnet's lowest address, and Linux answers it since 5.14.
    const subnet = mayStart && subnets.find((each) => each.prefix < 31 && contains(each, ip));
    return arpQuestion(mac, subnet ? networkOf(subnet).ip : "0.0.0.0", ip, to ?? BROADCAST);
  }
  const [first = 0, ...rest] = macBytes(mac);
  const linkLocal = [
    0xfe,
    0x80,
    0,
    0,
    0,
    0,
    0,
    0,
    first ^ 2,
    ...rest.slice(0, 2),
    0xff,
    0xfe,
    ...rest.slice(2),
  ];
  const frame = buildQuestion(mac, ip6Text(Buffer.from(linkLocal)), ip);
  if (to !== null) macBytes(to).copy(frame);
  return frame;
}

/** Null for an announcement: it goes to all hosts, and would pass a switch that drops unicast. Never throws. */
export function parseAnswer(frame: Buffer): { readonly ip: string; readonly mac: string } | null {
  if (((frame[0] ?? 1) & 1) !== 0) return null;
  const arp = parseArp(frame);
  if (arp?.operation === "reply") return { ip: arp.senderIp, mac: arp.senderMac };
  const said = parseNeighbour(frame);
  return said?.type === "advertisement" ? { ip: said.targetIp, mac: said.mac ?? said.from } : null;
}
