/** Locks a second, beside etcd on the same machines. Both are asked at their leader, and they take turns. */
import { Cluster } from "../../test/lab/cluster.ts";
import type { NodeName } from "../../test/lab/plan.ts";
import { socketOf } from "../api.ts";
import { cpuSeconds } from "../usage.ts";
import { median, rounded } from "../writers.ts";
import { raiseEtcd } from "./etcd.ts";
import { isFaultless, Locker } from "./lockers.ts";
import type { Note, SpeedOptions } from "./options.ts";

/** Locks at once, and how many times etcd's rate is promised. */
const TARGETS = [
  [1, 1],
  [16, 2],
  [64, 2],
] as const;
/** A shared machine changes its speed within seconds, so the ratio is taken from short turns side by side. */
const TURNS_PER_RUN = 4;

interface System {
  readonly locker: Locker;
  readonly pids: readonly number[];
}
type Run = Awaited<ReturnType<typeof run>>;

export async function measureLocks({ profile = "default", runs, seconds }: SpeedOptions, note: Note) {
  const cluster = await Cluster.raise({ profile });
  const systems: System[] = [];
  try {
    const { version, pids, socket } = await raiseEtcd(cluster.lab);
    const { leader } = await cluster.settled(30_000);
    const ours = {
      locker: new Locker("leasehold", [socketOf(cluster, leader as NodeName)]),
      pids: cluster.names.map((node) => cluster.pid(node)),
    };
    const theirs = { locker: new Locker("etcd", [socket]), pids };
    systems.push(ours, theirs);
    // A daemon compiles its code during its first few thousand entries.
    for (const system of systems) await run(system, 4, 8 * seconds);
    const rates = [];
    for (const [atOnce, target] of TARGETS) {
      const done = { ours: [] as Run[], theirs: [] as Run[] };
      for (let turn = 0; turn < runs * TURNS_PER_RUN; turn++) {
        done.ours.push(await run(ours, atOnce, seconds / TURNS_PER_RUN));
        done.theirs.push(await run(theirs, atOnce, seconds / TURNS_PER_RUN));
      }
      const [leasehold, etcd] = [medians(done.ours), medians(done.theirs)];
      const ratio = rounded(median(done.ours.map(({ per_s }, turn) => per_s / done.theirs[turn]!.per_s)));
      note(`locks, ${atOnce} at once: ${leasehold.per_s} a second, etcd ${etcd.per_s}: ${ratio} times`);
      rates.push({ at_once: atOnce, leasehold, etcd, ratio, target });
    }
    const good = rates.every(
      ({ leasehold, etcd, ratio, target }) =>
        ratio >= target && isFaultless(leasehold.faults) && isFaultless(etcd.faults),
    );
    return { good, profile, etcd_version: version, rates };
  } finally {
    for (const { locker } of systems) locker.close();
    await cluster.close();
  }
}

async function run({ locker, pids }: System, atOnce: number, seconds: number) {
  const servers = (): number => pids.reduce((sum, pid) => sum + cpuSeconds(pid), 0);
  const before = { servers: servers(), client: cpuSeconds(locker.pid) };
  const locked = await locker.run({ ms: 1000 * seconds, atOnce });
  const perLock = (used: number): number => rounded((1000 * used) / Math.max(1, locked.locks));
  return {
    ...locked,
    servers_cpu_ms: perLock(servers() - before.servers),
    client_cpu_ms: perLock(cpuSeconds(locker.pid) - before.client),
  };
}

function medians(runs: readonly Run[]) {
  const of = (key: Exclude<keyof Run, "faults">): number => median(runs.map((each) => each[key]));
  return {
    per_s: of("per_s"),
    p50_ms: of("p50_ms"),
    p99_ms: of("p99_ms"),
    servers_cpu_ms: of("servers_cpu_ms"),
    client_cpu_ms: of("client_cpu_ms"),
    faults: runs.at(-1)!.faults,
  };
}
