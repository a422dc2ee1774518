/** Reserves and frees this node's disks while no daemon runs: at boot, at shutdown, and for an operator (X11). */
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { readSettings } from "../../configuration/node.ts";
import type { Millis } from "../../consensus/core/types.ts";
import { bootNow } from "../../network/kernel/clock.ts";
import { cgroupMount, homeOf, processesIn } from "../../services/agents/cgroup.ts";
import { diskNotesOf } from "../../services/agents/storage/disknotes.ts";
import { endKeepers, keeperProcesses, keepersIn, keptDevices } from "../../services/agents/storage/keeper.ts";
import { namesIn } from "../../services/agents/storage/kernelfiles.ts";
import { ReservedDisks } from "../../services/agents/storage/reserveddisks.ts";
import { isShuttingDown, systemctl } from "../../services/agents/systemctl.ts";
import { DAEMON } from "../../services/agents/unitorder.ts";
import { ROOT_SLICE } from "../../services/agents/unitstate.ts";
import { type RuntimeFiles, runningDaemon, runtimeFilesIn } from "./withdraw.ts";

/** `fstab` is mounted next, so a slow disk is worth the wait. Less than the unit's timeout. */
const BOOT_MS: Millis = 20_000;

/** Resolves with the problems. */
export async function reserveDisks(config: string): Promise<string[]> {
  if (process.geteuid?.() !== 0) return ["--reserve-disks needs root"];
  const file = readSettings(config);
  if (runningDaemon(file.runtime) !== null) return [];
  const problems: string[] = [];
  const disks = new ReservedDisks({
    home: homeOf(file.node),
    diskNotes: diskNotesOf(file),
    isInUse: () => false,
    patience: BOOT_MS,
    now: bootNow,
    warn: (group, text) => void problems.push(`${group}: ${text}`),
  });
  await disks.set(null);
  disks.close();
  return problems;
}

/** Resolves with the problems. */
export async function freeDisks(config: string, isForced: boolean): Promise<string[]> {
  if (process.geteuid?.() !== 0) return ["--free-disks needs root"];
  const { runtime, node } = runtimeFilesIn(config);
  if (runtime !== null && runningDaemon(runtime) !== null)
    return [
      "the daemon would reserve the disks again; stop their group with `leasehold stop GROUP`, " +
        "or the daemon with `systemctl stop leaseholdd`",
    ];
  if (node === null) return ["the node file cannot be read; check --config"];
  const keepers = keepersIn(homeOf(node));
  // A keeper whose disk is absent just now would take it later.
  if (keeperProcesses(keepers).length > 0 && !isForced)
    return [
      `another node may have ${keptDevices(keepers).join(", ") || "a group's disk"} mounted, ` +
        "or mount it when it boots, and a second mount destroys data. " +
        "Before you mount or repair a disk here, switch all other nodes off, or run on each: " +
        "systemctl disable --now leaseholdd. To detach a disk needs no such step. Then repeat this with --force",
    ];
  await endKeepers(keepers);
  return [];
}

/** What carries these stops after the daemon, and must find them unused. */
const TAKEN_DOWN = /^\/dev\/(dm-|mapper\/|nbd|rbd)/;
/** What systemd allows a service for its stop, and less than it allows the daemon. */
const OTHER_STOPS_MS: Millis = 90_000;

const busyServicesIn = (slice: string): string[] =>
  namesIn(slice).flatMap((name) => {
    if (name.endsWith(".slice")) return busyServicesIn(join(slice, name));
    return name.endsWith(".service") && processesIn(join(slice, name)).length > 0
      ? name.replace(/^_/, "")
      : [];
  });

/** As `KillMode=process` leaves the jobs of cron. The last phase of the shutdown ends them, and the keepers. */
export async function hasLeftovers(): Promise<boolean> {
  const root = await systemctl(["show", "--value", "--property=ControlGroup", "--", ROOT_SLICE]);
  const units = busyServicesIn(join(cgroupMount(), root.trim())).filter((name) => name !== DAEMON);
  if (units.length === 0) return false;
  return /^(inactive|failed|deactivating)$/m.test(
    await systemctl(["show", "--value", "--property=ActiveState", ...units]),
  );
}

/** Waits until the other services have stopped, because their stop commands may mount. */
export async function freeDisksAtShutdown({ node }: RuntimeFiles): Promise<void> {
  if (node === null) return;
  const folder = keepersIn(homeOf(node));
  const keepers = namesIn(folder)
    .filter((key) => key.includes("@"))
    .map((key) => join(folder, key))
    .filter((keeper) => keptDevices(keeper).some((device) => TAKEN_DOWN.test(device)));
  if (keepers.length === 0 || !(await isShuttingDown())) return;
  for (const end = bootNow() + OTHER_STOPS_MS; bootNow() < end; await sleep(200)) {
    const jobs = await systemctl(["list-jobs", "--plain", "--no-legend"]).catch(() => "");
    if (!jobs.split("\n").some((job) => /\.(service|scope) .* running/.test(job) && !job.includes(DAEMON)))
      break;
  }
  if (await hasLeftovers().catch(() => true)) return;
  await Promise.all(keepers.map(endKeepers));
}
