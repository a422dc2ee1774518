/**
 * What this machine must do so that its devices' "off" is true (R8). No device can see that the machine has
 * hibernated, or that nothing on it reads sbd's messages.
 */

import { execFile } from "node:child_process";
import { access, constants, readdir, readFile, readlink, realpath } from "node:fs/promises";
import { basename } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import type { RemoteDeviceSpec } from "../../consensus/ledger/devices.ts";
import type { ClusterDocument } from "../../consensus/ledger/types.ts";
import { messageOf } from "../../errors.ts";
import { KNOWN_AGENTS } from "../../fencing/devices/agent/known.ts";
import { metadataOf } from "../../fencing/devices/agent/metadata.ts";
import { findAgent } from "../../fencing/devices/agent/run.ts";
import { systemctl } from "../../services/agents/systemctl.ts";
import type { Finding } from "../../services/types.ts";

const LOOK_MS = 5000;
const SYSTEM_PATH = "/usr/local/sbin:/usr/sbin:/sbin:/usr/local/bin:/usr/bin";
const SLEEP_STATES = "/sys/power/state";
/** No device has this name. */
const WATCHDOG = "";

export interface Machine {
  /** Returns why the machine can still hibernate, or null. A watchdog, also that of sbd, stops in `anySleep` (F6). */
  barHibernation(anySleep?: boolean): Promise<string | null>;
  /** Whether sbd holds a watchdog and reads these slots on at least half of these disks, and on no other. */
  runsSbd(disks: readonly string[], slots: readonly string[]): Promise<boolean>;
  /** Whether systemd is about to stop that sbd. */
  isSbdDue(): Promise<boolean>;
}

/** By the name of each of the node's devices: why it could read the node as off while that runs, or null. */
export type Faults = ReadonlyMap<string, string | null>;

export async function faultsOf(
  { nodes, devices = [] }: ClusterDocument,
  self: string,
  machine: Machine,
): Promise<Faults> {
  const { power = [], role, watchdog } = nodes.find(({ name }) => name === self) ?? {};
  const own = devices.filter(
    (spec): spec is RemoteDeviceSpec =>
      spec.type !== "lab" && power.flat().some(({ device }) => device === spec.name),
  );
  const faults = new Map<string, string | null>();
  // A witness serves nothing.
  if ((own.length === 0 && watchdog === undefined) || role === "witness")
    return new Map(own.map(({ name }) => [name, null]));
  const mayHaveSbd = own.some(({ options }) => options?.devices !== undefined);
  const ofAll = await machine.barHibernation(watchdog !== undefined || mayHaveSbd);
  if (watchdog !== undefined) faults.set(WATCHDOG, ofAll);
  for (const { name, agent = "", options } of own) {
    const disks = (options?.devices ?? "").split(",").map((disk) => disk.trim());
    const slots = power.flat().flatMap(({ device, outlet }) => (device === name ? outlet : []));
    const lacksSbd =
      options?.devices !== undefined && (await isSbdAgent(agent)) && !(await machine.runsSbd(disks, slots));
    const text =
      `no sbd with a watchdog reads the slot ${slots[0]} of ${disks.join(" and ")} here, so ${name} would read ` +
      "this machine as off while it runs; start sbd watch on exactly those disks, " +
      `with -n ${slots[0]} unless that is the host name`;
    faults.set(name, ofAll ?? (lacksSbd ? text : null));
  }
  return faults;
}

/** Also behind a link, or as a copy. One that cannot say what it is may be sbd's. */
async function isSbdAgent(agent: string): Promise<boolean> {
  if (KNOWN_AGENTS.has(basename(agent))) return basename(agent) === "fence_sbd";
  const deadline = { signal: AbortSignal.timeout(LOOK_MS), left: () => LOOK_MS };
  return await findAgent(agent)
    .then(async (path) => (await metadataOf(path, deadline)).name === "fence_sbd")
    .catch(() => true);
}

/** The groups that this node must not get. */
export function barredBy(faults: Faults, { nodes, groups }: ClusterDocument): Finding[] {
  const text = [...faults.values()].find((fault) => fault !== null);
  if (text === undefined || text === null) return [];
  const isPair = nodes.filter(({ voter }) => voter).length === 2;
  return groups
    .filter(({ proofs }) => isPair || proofs === "hard")
    .map(({ name }) => ({ group: name, text }));
}

/**
 * systemd, pm-utils and the guest agents all hibernate by writing to `states`. A read-only mount on it lasts
 * until the next boot, as a group's mounts may after a crash of the daemon.
 */
export function thisMachine(states = SLEEP_STATES): Machine {
  const canSleep = async (how: RegExp): Promise<boolean> => {
    await access(states, constants.W_OK);
    return how.test(await readFile(states, "utf8"));
  };
  let failure: string | null = null;
  let sbds: readonly string[] = [];
  const slotOf = slotReader();
  return {
    async barHibernation(anySleep = false) {
      if (!(await canSleep(anySleep ? /\w/ : /\bdisk\b/).catch(() => false))) return null;
      // Starting a process holds the engine up, so a failure is not repeated.
      failure ??= await promisify(execFile)("mount", ["--bind", "-o", "ro", states, states]).then(
        () => null,
        (error: unknown) =>
          "this machine can sleep, and would then count as off with its disks mounted; " +
          `${anySleep ? `make ${states} read-only` : "boot it with nohibernate"} ` +
          `(${messageOf(error).replace(/\s+/g, " ").trim()})`,
      );
      return failure;
    },
    async runsSbd(disks, slots) {
      const wanted = await Promise.all(disks.map((disk) => realpath(disk).catch(() => disk)));
      const watches = async (): Promise<boolean> => {
        const files = await Promise.all(sbds.map(openFilesOf));
        if (!files.flat().some((file) => file.startsWith("/dev/watchdog"))) return false;
        const read = await Promise.all(sbds.map(slotOf));
        // With a further disk, sbd outlives the loss of those that have the message.
        if (read.some((slot, i) => slot && !files[i]?.some((file) => wanted.includes(file)))) return false;
        return slots.every(
          (slot) => 2 * read.filter((each) => each === slot.toLowerCase()).length >= wanted.length,
        );
      };
      if (await watches()) return true;
      const found: string[] = [];
      for (const pid of await readdir("/proc")) if (/^\d+$/.test(pid) && (await isSbd(pid))) found.push(pid);
      sbds = found;
      return watches();
    },
    async isSbdDue() {
      const cgroup = await readFile(`/proc/${sbds[0]}/cgroup`, "utf8").catch(() => "");
      const [, unit] = /\/([^/\n]+\.service)$/m.exec(cgroup) ?? [];
      if (unit === undefined) return false;
      return /^\d/.test(
        await systemctl(["show", "--value", "--property=Job", "--", unit], LOOK_MS).catch(() => "1"),
      );
    },
  };
}

/** sbd takes the slot of the host name, and makes a new one in silence. A reader's title has only its number. */
export function slotReader(list = listSlots): (pid: string) => Promise<string | undefined> {
  const byTitle = new Map<string, string>();
  return async (pid) => {
    const words = await readFile(`/proc/${pid}/cmdline`, "utf8").catch(() => "");
    const [title = "", disk = "", slot] = /watcher: (.+) - slot: (\d+) [^\0]*/.exec(words) ?? [];
    if (slot === undefined || byTitle.has(title)) return byTitle.get(title);
    const [, name] = new RegExp(`^${slot}\\t(\\S+)`, "m").exec(await list(disk).catch(() => "")) ?? [];
    if (name !== undefined) byTitle.set(title, name.toLowerCase());
    return byTitle.get(title);
  };
}

/** The system's sbd, because any process can take that name. One that waits for a disk may outlast its kill. */
const listSlots = (disk: string): Promise<string> =>
  Promise.race([
    promisify(execFile)("sbd", ["-d", disk, "list"], { timeout: LOOK_MS, env: { PATH: SYSTEM_PATH } }).then(
      ({ stdout }) => stdout,
    ),
    sleep(LOOK_MS, "", { ref: false }),
  ]);

const isSbd = async (pid: string): Promise<boolean> =>
  (await readFile(`/proc/${pid}/comm`, "utf8").catch(() => "")) === "sbd\n" &&
  /^Uid:\s+0\s/m.test(await readFile(`/proc/${pid}/status`, "utf8").catch(() => ""));

async function openFilesOf(pid: string): Promise<string[]> {
  const fds = (await isSbd(pid)) ? await readdir(`/proc/${pid}/fd`).catch(() => []) : [];
  return Promise.all(fds.map((fd) => readlink(`/proc/${pid}/fd/${fd}`).catch(() => "")));
}

export interface FenceableDeps {
  readonly self: string;
  readonly document: () => ClusterDocument;
  /** Calls back after anything of the node has changed; returns how to stop. */
  readonly onChange: (listener: () => void) => () => void;
  readonly found: (findings: readonly Finding[]) => void;
  /** Tells the others at each look whether the device's "off" is a proof (F10). */
  readonly heeds: (device: string, isHeeded: boolean) => void;
  /** The machine was fit and no longer is. A finding stops no group that runs, so the daemon must stop. */
  readonly lost: () => void;
}

/** Looks at once, for each new document, and every few seconds. Resolves after the first look. */
export async function watchFenceable(
  { self, document, onChange, found, heeds, lost }: FenceableDeps,
  machine = thisMachine(),
  every = LOOK_MS,
): Promise<{ beforeShutdown(leavesDisk: boolean): Promise<void>; close(): void }> {
  /** Unfit looks since the last fit one, for this document. Null: there was no fit one. */
  let misses: number | null = null;
  let seen: ClusterDocument | null = null;
  let last = "";
  let isBusy = false;
  let closed = false;
  const take = (faults: Faults, findings: readonly Finding[]): void => {
    const now = findings.map(({ group, text }) => `${group} ${text}`).join();
    if (now !== last) found(findings);
    last = now;
    misses = [...faults.values()].every((fault) => fault === null) ? 0 : misses === null ? null : misses + 1;
    // sbd restarts its reader after an error of the disk, so one miss is forgiven.
    if (misses === 1) return;
    for (const [device, fault] of faults) if (device !== WATCHDOG) heeds(device, fault === null);
    if (misses === 2 && findings.length > 0) lost();
  };
  const look = async (): Promise<void> => {
    if (isBusy) return;
    isBusy = true;
    if (seen !== document()) misses = null;
    seen = document();
    const asked = seen;
    const faults = await faultsOf(asked, self, machine).catch(() => null);
    isBusy = false;
    if (closed) return;
    if (faults !== null) take(faults, barredBy(faults, asked));
    if (document() !== seen) await look();
  };
  await look();
  const stop = onChange(() => void (document() !== seen && look()));
  const timer = setInterval(() => void look(), every).unref();
  return {
    // Nothing watches sbd afterwards. With After=, its stop follows this daemon's, which may leave a disk mounted.
    async beforeShutdown(leavesDisk) {
      if (!leavesDisk && !(await machine.isSbdDue())) return;
      closed = true;
      const faults = await faultsOf(document(), self, { ...machine, runsSbd: async () => false });
      for (const [device, fault] of faults) if (fault !== null && device !== WATCHDOG) heeds(device, false);
    },
    close() {
      closed = true;
      stop();
      clearInterval(timer);
    },
  };
}
