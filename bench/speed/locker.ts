/** A client process that takes and releases locks of Leasehold or of etcd, and checks what it is told. */
import { setPriority } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { connectLeases } from "../../client/leases.ts";
import { messageOf } from "../../errors.ts";
import { rounded } from "../writers.ts";
import { etcdLocks } from "./etcd.ts";

export interface Lock {
  readonly token: bigint;
  release(): Promise<boolean>;
}
export interface Order {
  readonly ms: number;
  readonly atOnce: number;
  /** Further workers that compete for one name, through all sockets. */
  readonly rivals?: number;
  /** Leases with the shortest TTL that are held throughout, through all sockets. */
  readonly held?: number;
}
export interface Faults {
  failed: number;
  lost: number;
  wrong_tokens: number;
  two_owners: number;
}
export interface Locked {
  readonly locks: number;
  readonly per_s: number;
  readonly p50_ms: number;
  readonly p99_ms: number;
  /** Since the process began. */
  readonly faults: Faults;
}

const TTL_MS = 10_000;
const SHORTEST_TTL_MS = 1_000;
const WAIT_MS = 30_000;
const [system, ...sockets] = process.argv.slice(2) as [string, string, ...string[]];
const faults: Faults = { failed: 0, lost: 0, wrong_tokens: 0, two_owners: 0 };
const tokens = new Map<string, bigint>();
const owned = new Set<string>();

// The servers of both systems have this priority, and would starve their client.
setPriority(-20);

const clients = sockets.map((socket) => connectLeases({ endpoints: [`unix:${socket}`] }));
const onLost = (): void => void faults.lost++;
const through =
  (client: number, ttl = TTL_MS) =>
  (name: string): Promise<Lock> =>
    clients[client % clients.length]!.acquire(name, { ttl, wait: WAIT_MS, onLost });
const usual = system === "etcd" ? await etcdLocks(sockets[0], TTL_MS) : through(0);

async function work(
  take: typeof usual,
  name: string,
  holdMs: number,
  end: number,
  times: number[],
): Promise<void> {
  for (let began = performance.now(); began < end; began = performance.now()) {
    try {
      const lock = await take(name);
      if (lock.token <= (tokens.get(name) ?? 0n)) faults.wrong_tokens++;
      if (owned.has(name)) faults.two_owners++;
      tokens.set(name, lock.token);
      owned.add(name);
      if (holdMs > 0) await sleep(holdMs);
      owned.delete(name);
      if (!(await lock.release())) throw new Error(`the release of ${name} was not confirmed`);
      times.push(performance.now() - began);
    } catch (error) {
      if (faults.failed++ < 3) process.stderr.write(`${system}: ${messageOf(error)}\n`);
      await sleep(20);
    }
  }
}

process.on("message", async ({ ms, atOnce, rivals = 0, held = 0 }: Order) => {
  const times: number[] = [];
  const began = performance.now();
  const end = began + ms;
  await Promise.all([
    ...Array.from({ length: atOnce }, (_, i) => work(usual, `own/${i}`, 0, end, times)),
    ...Array.from({ length: rivals }, (_, i) => work(through(i), "shared", 5, end, [])),
    ...Array.from({ length: held }, (_, i) => work(through(i, SHORTEST_TTL_MS), `held/${i}`, ms, end, [])),
  ]);
  const per_s = Math.round((1000 * times.length) / (performance.now() - began));
  const sorted = Float64Array.from(times).sort();
  const at = (share: number): number => rounded(sorted[Math.floor(share * (sorted.length - 1))] ?? 0);
  process.send?.({ locks: times.length, per_s, p50_ms: at(0.5), p99_ms: at(0.99), faults } satisfies Locked);
});
process.once("disconnect", () => process.exit(0));
