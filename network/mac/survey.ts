/**
 * Finds out what makes each neighbour follow an address. The survey plays a takeover of a spare address, from
 * an interface to a temporary macvlan, and watches where the neighbours send their replies to pings. It uses raw
 * frames, so no interface gets the address.
 */
import { randomBytes } from "node:crypto";
import { setTimeout as wait } from "node:timers/promises";
import { advertisements, announcement } from "../announce.ts";
import { parsePingReply, pingFrame, questionFrame, type Station } from "../kernel/echoframes.ts";
import { wordFilter } from "../kernel/filter.ts";
import { macBytes, macText } from "../kernel/ipv4.ts";
import { addressBytes, familyOf } from "../kernel/ipv6.ts";
import { addMacvlan, changeLink, deleteLink, findLink } from "../kernel/linkcontrol.ts";
import { ETH_P_IPV6 } from "../kernel/nd.ts";
import { ETH_P_IP, openPacketSocket, type PacketSocket } from "../kernel/packet.ts";
import { type LinkRecord, openRoute } from "../kernel/rtnetlink.ts";
import type { Announcer } from "../port.ts";
import { macvlanName } from "./marks.ts";
import { makeQuiet } from "./settings.ts";

export interface Survey {
  /** `unknown`: the neighbour does not answer pings. */
  readonly neighbours: readonly {
    readonly ip: string;
    readonly follows: "announcement" | "refresh" | "nothing" | "unknown";
  }[];
  /** The switch port passes the frames of a second MAC address. */
  readonly secondMac: boolean;
}

export const ANSWER_WITHIN_MS = 300;
/** Linux does not replace a neighbour entry within a second of learning it. */
const LOCK_MS = 1100;

/** Takes about four seconds. `spare` is an unused address in the neighbours' subnet. Throws KernelError. */
export async function survey(
  link: LinkRecord,
  spare: string,
  ips: readonly string[],
  prober: Pick<Announcer, "probe">,
): Promise<Survey> {
  const route = openRoute();
  const mac = macText(randomBytes(6).fill(2, 0, 1));
  const undo = [() => route.close()];
  const cleanUp = (): void => {
    for (const step of undo.splice(0).reverse()) step();
  };
  process.once("exit", cleanUp);
  try {
    addMacvlan(route, macvlanName(mac), link, mac);
    const macvlan = findLink(route, macvlanName(mac))!;
    undo.push(() => deleteLink(route, macvlan));
    makeQuiet(macvlan.name);
    changeLink(route, macvlan, { up: true });
    const open = ({ name, index }: LinkRecord): PacketSocket => {
      const four = familyOf(spare) === 4;
      const socket = openPacketSocket(name, four ? ETH_P_IP : ETH_P_IPV6);
      undo.push(() => socket.close());
      socket.filter(wordFilter(index, [four ? 30 : 50], [addressBytes(spare).subarray(-4).readUInt32BE()]));
      return socket;
    };
    const find = async ({ name }: LinkRecord): Promise<Station[]> => {
      const macs = await Promise.all(ips.map((ip) => prober.probe(name, ip, ANSWER_WITHIN_MS)));
      return macs.flatMap((found, i) => (found === null ? [] : [{ ip: ips[i]!, mac: found }]));
    };
    const stations = await find(link);
    const secondMac = (await find(macvlan)).length > 0;
    const follows = await playTakeover(open(link), open(macvlan), spare, stations, secondMac);
    return { neighbours: ips.map((ip) => ({ ip, follows: follows(ip) })), secondMac };
  } finally {
    process.off("exit", cleanUp);
    cleanUp();
  }
}

async function playTakeover(
  old: PacketSocket,
  next: PacketSocket,
  ip: string,
  stations: readonly Station[],
  secondMac: boolean,
) {
  /** The neighbours that reply to the old MAC address. */
  const ping = async (): Promise<ReadonlySet<string | undefined>> => {
    const replied = new Set<string | undefined>();
    old.listen(({ bytes }) => replied.add(parsePingReply(bytes)?.from));
    for (let i = 0; i < 3; i++) {
      await wait(ANSWER_WITHIN_MS / 6);
      for (const station of stations) old.send(pingFrame(station, { mac: old.mac, ip }));
    }
    await wait(ANSWER_WITHIN_MS);
    return replied;
  };
  /** If the port drops the new MAC address, only the payload names it. */
  const sendAsNext = (frames: readonly Buffer[]): void => {
    for (const frame of frames) {
      if (secondMac) next.send(frame);
      else old.send(frame.fill(macBytes(old.mac), 6, 12));
    }
  };
  for (const station of stations) old.send(questionFrame({ mac: old.mac, ip }, station.ip));
  const answering = await ping();
  await wait(LOCK_MS);
  sendAsNext(familyOf(ip) === 4 ? announcement(next.mac, ip) : advertisements(next.mac, ip, false));
  const afterAnnouncement = await ping();
  await wait(LOCK_MS);
  sendAsNext(stations.map((station) => questionFrame({ mac: next.mac, ip }, station.ip)));
  const afterRefresh = await ping();
  return (neighbour: string): Survey["neighbours"][number]["follows"] => {
    if (!answering.has(neighbour)) return "unknown";
    if (afterRefresh.has(neighbour)) return "nothing";
    return afterAnnouncement.has(neighbour) ? "refresh" : "announcement";
  };
}
