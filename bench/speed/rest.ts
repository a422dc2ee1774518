/** The cost of an idle node, beside that of an etcd member and of keepalived's master. */
import { readFileSync } from "node:fs";
import { Lab } from "../../test/lab/lab.ts";
import { sleep } from "../../test/lab/shell.ts";
import { measureIdle } from "../idle.ts";
import { hasKeepalived, withKeepalived } from "../takeover/keepalived.ts";
import { cpuSeconds, residentMiB } from "../usage.ts";
import { rounded } from "../writers.ts";
import { etcdVersion, raiseEtcd } from "./etcd.ts";
import { IDLE_MIB_MAX, IDLE_PERCENT_MAX, type Note, type SpeedOptions } from "./options.ts";

/** Both peers are compiled ahead, so they need no long rest first. */
const REST_MS = 3000;
const MEASURE_MS = 20_000;

/** A peer that is not installed is null. */
export async function measureRest({ profile = "default" }: SpeedOptions, note: Note) {
  const idle = (await measureIdle([profile], note))[profile]!;
  const frugal = profile !== "default" || idle.cpu_percent_max <= IDLE_PERCENT_MAX;
  const etcd = (await etcdVersion()) === null ? null : await ofEtcd();
  const keepalived = (await hasKeepalived()) ? await ofKeepalived() : null;
  return { good: frugal && idle.rss_mib_max <= IDLE_MIB_MAX, profile, ...idle, etcd, keepalived };
}

async function ofEtcd() {
  const lab = await Lab.build({});
  try {
    return await greatestCost((await raiseEtcd(lab)).pids.map((pid) => [pid]));
  } finally {
    await lab.close();
  }
}

/** A child process sends the adverts. */
const ofKeepalived = () =>
  withKeepalived(1, (_lab, _ips, master) => {
    const children = readFileSync(`/proc/${master}/task/${master}/children`, "utf8").match(/\d+/g) ?? [];
    return greatestCost([[master, ...children.map(Number)]]);
  });

/** Each node is a list of processes. */
async function greatestCost(nodes: readonly (readonly number[])[]) {
  const perNode = (of: (pid: number) => number): number[] =>
    nodes.map((pids) => pids.reduce((sum, pid) => sum + of(pid), 0));
  await sleep(REST_MS);
  const before = perNode(cpuSeconds);
  await sleep(MEASURE_MS);
  const used = perNode(cpuSeconds).map((seconds, at) => seconds - before[at]!);
  return {
    cpu_percent_max: rounded((100_000 * Math.max(...used)) / MEASURE_MS),
    rss_mib_max: rounded(Math.max(...perNode(residentMiB))),
  };
}
