/** Finds a firewall before any daemon starts: each machine answers on the daemon's ports, and the others try them. */
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import type { Ports } from "../../configuration/cluster.ts";
import { messageOf } from "../../errors.ts";
import { type Conversation, refused } from "./conversation.ts";

export interface Probe {
  readonly from: string;
  readonly to: string;
  readonly protocol: "TCP" | "UDP";
  readonly port: number;
}

const QUESTION = "leasehold?";
const ANSWER = "leasehold!";
const PATIENCE_MS = 3_000;
const REPEAT_MS = 200;
const REPORT_MS = 30_000;

export const probesOf = (from: string, to: string, ports: Ports): Probe[] => [
  { from, to, protocol: "UDP", port: ports.heartbeat },
  { from, to, protocol: "TCP", port: ports.peer },
  { from, to, protocol: "TCP", port: ports.api },
];

/** Answers probes until the returned function is called. Throws if a port is taken. */
export async function answerProbes(addresses: readonly string[], ports: Ports): Promise<() => void> {
  const open: { close(): unknown }[] = [];
  const close = (): void => {
    for (const each of open.splice(0)) each.close();
  };
  try {
    for (const address of addresses) {
      const udp = createSocket("udp4", (bytes, from) => {
        if (from.port > 0 && bytes.toString() === QUESTION)
          udp.send(ANSWER, from.port, from.address, () => {});
      });
      open.push(udp);
      await once(udp.bind(ports.heartbeat, address), "listening");
      for (const port of [ports.peer, ports.api]) {
        const tcp = createServer((socket) => socket.destroy());
        open.push(tcp);
        await once(tcp.listen(port, address), "listening");
      }
    }
    return close;
  } catch (error) {
    close();
    throw refused(`the daemon's port is not free (${messageOf(error)}); \`ss -lntup\` shows what uses it`);
  }
}

/** Returns the probes that got no answer. */
export async function probe(probes: readonly Probe[]): Promise<readonly Probe[]> {
  const outcomes = await Promise.allSettled(
    probes.map((each) => (each.protocol === "TCP" ? tryTcp(each) : tryUdp(each))),
  );
  return probes.filter((_, at) => outcomes[at]?.status === "rejected");
}

/** Like `probe`, from the guest's machine, or for null from this one. */
export async function probeFrom(
  guest: Conversation | null,
  probes: readonly Probe[],
): Promise<readonly Probe[]> {
  if (guest === null) return probe(probes);
  guest.send({ type: "probe", probes });
  return (await guest.expect(["probed"], REPORT_MS)).failed;
}

async function tryTcp({ from, to, port }: Probe): Promise<void> {
  const socket = connect({ host: to, port, localAddress: from });
  await once(socket, "connect", { signal: AbortSignal.timeout(PATIENCE_MS) }).finally(() => socket.destroy());
}

async function tryUdp({ from, to, port }: Probe): Promise<void> {
  const socket = createSocket("udp4");
  const ask = (): void => socket.send(QUESTION, port, to, () => {});
  const timer = setInterval(ask, REPEAT_MS);
  try {
    await once(socket.bind(0, from, ask), "message", { signal: AbortSignal.timeout(PATIENCE_MS) });
  } finally {
    clearInterval(timer);
    socket.close();
  }
}

/** One sentence for each address that could not be reached. */
export function describeBlocked(
  failed: readonly Probe[],
  nodes: readonly { readonly name: string; readonly addresses: readonly (string | null)[] }[],
): string {
  const nameOf = (ip: string): string => nodes.find(({ addresses }) => addresses.includes(ip))?.name ?? ip;
  const distinct = (texts: string[]): string[] => [...new Set(texts)];
  return distinct(failed.map(({ to }) => to))
    .map((ip) => {
      const there = failed.filter(({ to }) => to === ip);
      const ports = distinct(there.map(({ protocol, port }) => `${protocol} ${port}`)).join(", ");
      const senders = distinct(there.map(({ from }) => nameOf(from))).join(" and ");
      return `${senders} cannot reach ${nameOf(ip)} (${ip}) on ${ports}: check the firewall of ${nameOf(ip)}.`;
    })
    .join(" ");
}
