/** One cgroup (version 2) per service. It contains the service's processes, however often they fork. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, watch, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { LeaseholdError } from "../../errors.ts";

/** Where cgroup v2 is mounted, also beside version 1. Throws LeaseholdError "service". */
export function cgroupMount(mounts = readFileSync("/proc/self/mounts", "utf8")): string {
  for (const line of mounts.split("\n")) {
    const [, place, type] = line.split(" ");
    if (type === "cgroup2" && place !== undefined) return place.replaceAll("\\040", " ");
  }
  throw new LeaseholdError(
    "service",
    "no cgroup v2 is mounted here, so services cannot be contained. `ip netns exec` hides it: " +
      "start with `nsenter --net=/run/netns/NAME` instead, or mount it: mount -t cgroup2 none /sys/fs/cgroup",
  );
}

/** The cgroup above those of a node's commands, resources and guards. */
export const homeOf = (node: string): string => join(cgroupMount(), "leasehold", node);

export function createCgroup(path: string): void {
  try {
    mkdirSync(path, { recursive: true });
  } catch (cause) {
    throw new LeaseholdError("service", `cannot make the cgroup ${path}: ${String(cause)}`, { cause });
  }
}

/** A unit with parts has several cgroups. */
export type Cgroups = string | readonly string[];
const each = (paths: Cgroups): readonly string[] => (typeof paths === "string" ? [paths] : paths);

/** Whether a process is alive in one of them or below. A cgroup that is not there has none. */
export function isPopulated(paths: Cgroups): boolean {
  return each(paths).some((path) => {
    try {
      return /^populated 1$/m.test(readFileSync(join(path, "cgroup.events"), "utf8"));
    } catch (error) {
      if (isGone(error)) return false;
      throw error;
    }
  });
}

function isGone(error: unknown): boolean {
  const code = (error as NodeJS.ErrnoException).code;
  return code === "ENOENT" || code === "ENODEV"; // ENODEV: removed while the file was open
}

/** Processes in it and below that this PID namespace can see. */
export function processesIn(path: string): number[] {
  try {
    const here = readFileSync(join(path, "cgroup.procs"), "utf8").split("\n").map(Number);
    // 0 stands for a process of another PID namespace; as a target of kill it would mean ourselves.
    return [...here.filter((pid) => pid > 0), ...childrenOf(path).flatMap(processesIn)];
  } catch (error) {
    if (isGone(error)) return [];
    throw error;
  }
}

function childrenOf(path: string): string[] {
  return readdirSync(path, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map((entry) => join(path, entry.name));
}

/** Sends a signal to each process in it and below. */
export function signalAll(path: string, signal: NodeJS.Signals, isSpared?: (pid: number) => boolean): void {
  for (const pid of processesIn(path)) {
    if (isSpared?.(pid)) continue;
    try {
      process.kill(pid, signal);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
    }
  }
}

/** Kills everything in them and below; `waitEmpty` tells when that is done. */
export function killAll(paths: Cgroups): void {
  for (const path of each(paths)) {
    const file = join(path, "cgroup.kill");
    try {
      if (existsSync(file)) writeFileSync(file, "1");
      else signalAll(path, "SIGKILL"); // kernels before 5.14
    } catch (error) {
      if (!isGone(error)) throw error;
    }
  }
}

/** Resolves with true once the cgroups are empty, or with false after `timeout` ms. */
export function waitEmpty(paths: Cgroups, timeout: number, again: () => void = () => {}): Promise<boolean> {
  if (!isPopulated(paths)) return Promise.resolve(true);
  return new Promise((resolve, reject) => {
    const stopWatching = watchEvents(paths, () => look(false));
    const poll = setInterval(() => {
      try {
        again();
      } catch (error) {
        return end(() => reject(error));
      }
      look(false);
    }, 20);
    const timer = setTimeout(() => look(true), timeout);
    const end = (settle: () => void): void => {
      clearInterval(poll);
      clearTimeout(timer);
      stopWatching();
      settle();
    };
    const look = (last: boolean): void => {
      try {
        if (!isPopulated(paths)) end(() => resolve(true));
        else if (last) end(() => resolve(false));
      } catch (error) {
        end(() => reject(error));
      }
    };
  });
}

/** Kills all processes in the cgroups and waits for them. Throws LeaseholdError "service" on timeout. */
export async function emptyCgroup(paths: Cgroups, timeout: number): Promise<void> {
  if (!isPopulated(paths)) return;
  killAll(paths);
  if (await waitEmpty(paths, timeout, () => killAll(paths))) return;
  const where = each(paths).filter(isPopulated).join(" and ");
  throw new LeaseholdError(
    "service",
    `processes in ${where} do not die (waiting for a device or a network disk?); its guard goes on trying`,
  );
}

/** Ends what the stop of a unit has left in these cgroups, as with KillMode=process. SIGTERM comes first. */
export async function endRemains(paths: readonly string[], timeout: number): Promise<void> {
  for (const path of paths) signalAll(path, "SIGTERM");
  if (!(await waitEmpty(paths, timeout))) await emptyCgroup(paths, timeout);
}

/** Calls back when a cgroup becomes empty or populated. Returns a function that stops watching. */
export function watchEvents(paths: Cgroups, changed: () => void): () => void {
  const ends = each(paths).map((path) => {
    try {
      const watcher = watch(join(path, "cgroup.events"), { persistent: false }, () => changed());
      watcher.on("error", () => watcher.close());
      return () => watcher.close();
    } catch {
      return () => {}; // gone, or out of inotify watches: callers look from time to time anyway
    }
  });
  return () => {
    for (const end of ends) end();
  };
}

/** Like `watchEvents`, for cgroups that are removed and made anew, as systemd does at each restart of a unit. */
export function followEvents(paths: Cgroups, changed: () => void): () => void {
  let unwatch = watchEvents(paths, changed);
  const parents = each(paths).flatMap((path) => {
    try {
      const watcher = watch(dirname(path), { persistent: false }, (_, name) => {
        if (name !== basename(path)) return;
        unwatch();
        unwatch = watchEvents(paths, changed);
        changed();
      });
      return [watcher.on("error", () => watcher.close())];
    } catch {
      return []; // gone, or out of inotify watches: callers look from time to time anyway
    }
  });
  return () => {
    for (const watcher of parents) watcher.close();
    unwatch();
  };
}

/** Removes an empty cgroup and what is below; one that is in use stays. */
export function removeCgroup(path: string): void {
  try {
    for (const child of childrenOf(path)) removeCgroup(child);
    rmdirSync(path);
  } catch {
    // In use again, or gone already.
  }
}

/** Its one process only keeps a user's namespaces. Without it, all Podman of that user fails after a kill. */
export const PODMAN_PAUSE = /\/podman-pause[-\w]*\.scope$/;
