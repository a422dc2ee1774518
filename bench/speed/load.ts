/** Minutes of as many locks as the cluster can grant. Nothing may be lost or suspected, and memory must return. */
import { Cluster } from "../../test/lab/cluster.ts";
import type { NodeName } from "../../test/lab/plan.ts";
import { sleep } from "../../test/lab/shell.ts";
import { socketOf } from "../api.ts";
import { residentMiB } from "../usage.ts";
import { isFaultless, Locker } from "./lockers.ts";
import { IDLE_MIB_MAX, type Note, type SpeedOptions } from "./options.ts";

const LOAD = { atOnce: 64, rivals: 6, held: 30 };
const REST_SECONDS_MAX = 180;

export async function measureLoad({ profile = "default", minutes }: SpeedOptions, note: Note) {
  const cluster = await Cluster.raise({ profile });
  try {
    const before = await cluster.settled(30_000);
    const since = Date.now();
    const resident = (): number => Math.max(...cluster.names.map((node) => residentMiB(cluster.pid(node))));
    const rss_mib = { before: resident(), peak: 0, after: 0 };
    const nodes = new Set([before.leader as NodeName, ...cluster.names]);
    const locker = new Locker(
      "leasehold",
      [...nodes].map((node) => socketOf(cluster, node)),
    );
    note(`load: ${LOAD.atOnce} locks at once for ${minutes} minutes`);
    const running = locker.run({ ms: minutes * 60_000, ...LOAD }).finally(() => locker.close());
    while (!(await Promise.race([running, sleep(1000)]))) rss_mib.peak = Math.max(rss_mib.peak, resident());
    const locked = await running;
    let rested_s = 0;
    for (; rested_s < REST_SECONDS_MAX && resident() > IDLE_MIB_MAX; rested_s++) await sleep(1000);
    rss_mib.after = resident();
    const after = await cluster.settled(30_000);
    const suspected = Math.max(
      ...cluster.names.map(
        (node) => cluster.log(node, since).filter(({ msg }) => / is suspected/.test(msg)).length,
      ),
    );
    const takeovers = after.groups.filter(({ token }, at) => token !== before.groups[at]?.token).length;
    const elections = after.term - before.term;
    note(`load: ${locked.per_s} locks a second, ${locked.faults.lost} leases lost, ${suspected} suspicions`);
    note(`load: ${rss_mib.before} MiB before, ${rss_mib.peak} at most, ${rss_mib.after} after ${rested_s} s`);
    const good =
      isFaultless(locked.faults) && suspected + takeovers + elections === 0 && rss_mib.after <= IDLE_MIB_MAX;
    return { good, profile, minutes, ...locked, suspected, takeovers, elections, rss_mib, rested_s };
  } finally {
    await cluster.close();
  }
}
