/** Reserves and frees this node's disks while no daemon runs: at boot, at shutdown, and for an operator (X11). */
import { readSettings } from "../../configuration/node.ts";
import { homeOf } from "../../services/agents/cgroup.ts";
import { keeperProcesses, keepersIn } from "../../services/agents/storage/keeper.ts";
import { endKeepers, ReservedDisks } from "../../services/agents/storage/reserveddisks.ts";
import { isShuttingDown } from "../../services/agents/systemctl.ts";
import { type RuntimeFiles, runningDaemon, runtimeFilesIn } from "./withdraw.ts";

/** Resolves with the problems. */
export async function reserveDisks(config: string): Promise<string[]> {
  if (process.geteuid?.() !== 0) return ["--reserve-disks needs root"];
  const { node, data, runtime } = readSettings(config);
  if (runningDaemon(runtime) !== null) return [];
  const problems: string[] = [];
  const warn = (group: string, text: string) => void problems.push(`${group}: ${text}`);
  const disks = new ReservedDisks({ home: homeOf(node), dataDirectory: data, isInUse: () => false, warn });
  await disks.set(null);
  disks.close();
  return problems;
}

/** Resolves with the problems. */
export async function freeDisks(config: string): Promise<string[]> {
  const { runtime, node } = runtimeFilesIn(config);
  if (process.geteuid?.() !== 0) return ["--free-disks needs root"];
  if (runtime !== null && runningDaemon(runtime) !== null)
    return [
      "the daemon would reserve the disks again; stop their group with `leasehold stop GROUP`, " +
        "or the daemon with `systemctl stop leaseholdd`",
    ];
  if (node === null) return ["the node file cannot be read; check --config, or run: pkill leasehold-disk"];
  await endKeepers(keepersIn(homeOf(node)));
  return [];
}

/** What carries the disks stops after the daemon, and must find them unused. */
export async function freeDisksAtShutdown({ node }: RuntimeFiles): Promise<void> {
  const keepers = node === null ? null : keepersIn(homeOf(node));
  if (keepers !== null && keeperProcesses(keepers).length > 0 && (await isShuttingDown()))
    await endKeepers(keepers);
}
