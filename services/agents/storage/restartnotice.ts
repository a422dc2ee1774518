/**
 * Tells NFSv3 clients that their server has restarted, so that they reclaim their locks (SM_NOTIFY). A client
 * accepts that only from the address that it has mounted, and sm-notify refuses an address without a DNS name.
 */
import { randomInt } from "node:crypto";
import { createSocket, type Socket } from "node:dgram";
import { on, once } from "node:events";
import { isIP, isIPv6 } from "node:net";
import { setTimeout as wait } from "node:timers/promises";

const RPCBIND = { port: 111, program: 100000, lookUp: 3 };
const STATD = { program: 100024, version: 1, notify: 6 };
const UDP = 17;
const RETRY_MS = 1000;
const TRIES = 60;

export interface RestartNotice {
  readonly ip: string;
  /** A client ignores a number that it knows. */
  readonly state: number;
  /** False once this server has stopped. */
  isCurrent(): boolean;
}

type Item = number | string;

function xdr(item: Item): Buffer {
  const text = typeof item === "string" ? item : "";
  const bytes = Buffer.alloc(4 + 4 * Math.ceil(text.length / 4));
  bytes.writeInt32BE(typeof item === "string" ? text.length : item);
  bytes.write(text, 4, "latin1");
  return bytes;
}

/** One call of RFC 5531, without credentials. `what` is program, version and procedure. Rejects without an answer. */
async function call(
  socket: Socket,
  host: string,
  port: number,
  what: number[],
  args: Item[],
): Promise<Buffer> {
  const id = randomInt(2 ** 31);
  const accepted = Buffer.concat([id, 1, 0, 0, 0, 0].map(xdr));
  socket.send(Buffer.concat([id, 0, 2, ...what, 0, 0, 0, 0, ...args].map(xdr)), port, host);
  for await (const [reply] of on(socket, "message", { signal: AbortSignal.timeout(2 * RETRY_MS) }))
    if (accepted.equals(reply.subarray(0, accepted.length))) return reply.subarray(accepted.length);
  throw new Error("no answer");
}

async function statdPort(socket: Socket, host: string, ipv6: boolean): Promise<number> {
  const ask = (version: number, ...args: Item[]) =>
    call(
      socket,
      host,
      RPCBIND.port,
      [RPCBIND.program, version, RPCBIND.lookUp],
      [STATD.program, STATD.version, ...args],
    );
  if (!ipv6) return (await ask(2, UDP, 0)).readUInt32BE();
  const [, high, low] = /\.(\d+)\.(\d+)\0*$/.exec((await ask(3, "udp6", "", "")).toString("latin1")) ?? [];
  return Number(high) * 256 + Number(low);
}

async function tryOnce({ ip, state }: RestartNotice, host: string): Promise<boolean> {
  const socket = createSocket(isIPv6(ip) ? "udp6" : "udp4")
    .unref()
    .on("error", () => {});
  try {
    await once(socket.bind(0, ip), "listening");
    const port = await statdPort(socket, host, isIPv6(ip));
    await call(socket, host, port, [STATD.program, STATD.version, STATD.notify], [ip, state]);
    return true;
  } catch {
    return false; // The client or its statd is away, and the caller tries again.
  } finally {
    socket.close();
  }
}

/** `records` has the lines of statd's files. Resolves with the clients that never answered. */
export async function sendRestartNotice(notice: RestartNotice, records: string): Promise<string[]> {
  const named = new Set(records.split("\n").flatMap((line) => line.split(" ")[5] ?? []));
  const hosts = [...named].filter((host) => [0, isIP(notice.ip)].includes(isIP(host)));
  const silent = hosts.map(async (host) => {
    for (let i = 0; i < TRIES; i++) {
      if (!notice.isCurrent() || (await tryOnce(notice, host))) return [];
      await wait(RETRY_MS, undefined, { ref: false });
    }
    return [host];
  });
  return (await Promise.all(silent)).flat();
}
