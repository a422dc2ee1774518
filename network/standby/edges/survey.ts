/** Broadcasts on this machine's interfaces and notes where each frame arrives. It changes nothing. */
import { randomInt } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { listWholeAddresses } from "../../kernel/addresscopy.ts";
import { listLinkFacts } from "../../kernel/linkfacts.ts";
import { openRoute } from "../../kernel/rtnetlink.ts";
import { isMacvlanName, retiredName } from "../../mac/marks.ts";
import type { PollMessage, Station } from "../types.ts";
import { canBeSurveyed, type Surveyed } from "../wiring.ts";
import type { Seal } from "./frames.ts";
import { openPollSockets, type PollSockets } from "./sockets.ts";

const [TRIES, TRY_MS] = [4, 60];
/** Without keys no other node answers. The random stamp still tells this survey's frames from others. */
const UNSIGNED: Seal = { seal: (body) => Buffer.from(body), open: (body) => ({ ok: true, body }) };

function readInterfaces() {
  const socket = openRoute();
  try {
    const addresses = listWholeAddresses(socket).filter(({ family, permanent }) => family === 4 || permanent);
    const links = listLinkFacts(socket).filter(
      ({ name, index }) => !isMacvlanName(name) && name !== retiredName(index),
    );
    return links.map((link) => ({
      ...link,
      portOf: links.find(({ index }) => index === link.master)?.name ?? null,
      addresses: addresses.flatMap(({ index, ip, prefix }) => (index === link.index ? [{ ip, prefix }] : [])),
      hears: new Set<string>(),
      stations: new Map<string, Station>(),
    }));
  } finally {
    socket.close();
  }
}

export interface SurveyOptions {
  /** Sends only on these interfaces; absent: on all. */
  readonly only?: readonly string[];
  readonly member?: { readonly node: string; readonly seal: Seal };
}

/** Takes about a quarter of a second. Rejects with KernelError. */
export async function survey({ only, member }: SurveyOptions): Promise<Surveyed[]> {
  const links = readInterfaces();
  const stamp = randomInt(1, 2 ** 47);
  const opened: PollSockets[] = [];
  try {
    for (const link of links.filter((each) => canBeSurveyed(each) && only?.includes(each.name) !== false)) {
      const heard = (from: string, { sender, ...message }: PollMessage): void => {
        if (message.stamp === stamp && sender.name !== link.name) link.hears.add(sender.name);
        if (member !== undefined && message.returned === stamp && sender.node !== member.node)
          link.stations.set(from, sender);
      };
      opened.push(openPollSockets(link, [], member?.seal ?? UNSIGNED, { heard, answered: () => {} }));
    }
    for (let i = 0; i < TRIES; i++) {
      for (const { link, send } of opened) {
        const sender = { node: "", name: link.name, isStandby: false, address: { ip: "", prefix: 0 } };
        send({
          type: "send",
          on: link.name,
          to: null,
          message: { type: "hello", sender, stamp, returned: 0 },
        });
      }
      await sleep(TRY_MS);
    }
  } finally {
    for (const { close } of opened) close();
  }
  return links.map((link) => ({ ...link, hears: [...link.hears], stations: [...link.stations.values()] }));
}
