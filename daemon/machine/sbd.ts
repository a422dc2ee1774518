/** Whether this machine's sbd would reset it in time, so that a message on its disks proves that it is off (R8). */

import { execFile } from "node:child_process";
import { readdir, readFile, readlink, realpath } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import type { Millis } from "../../consensus/core/types.ts";
import { headOf, shellStepsIn, stepsOf, textWithin } from "../../services/agents/delegation/texts.ts";
import { hasSystemd, systemctl } from "../../services/agents/systemctl.ts";
import { unitState } from "../../services/agents/unit.ts";

const ASK_MS = 5000;
/** Starting a process holds the engine up, so not each look reads the headers. */
const HEADER_MS = 30_000;
const SYSTEM_PATH = "/usr/local/sbin:/usr/sbin:/sbin:/usr/local/bin:/usr/bin";
/** sbd's default for -I, which the agent's own check of `settle` allows for. */
const READ_SECONDS = 3;

export interface Sbd {
  /** Whether sbd holds a watchdog and reads these slots on at least half of these disks, and on no other. */
  runsSbd(disks: readonly string[], slots: readonly string[]): Promise<boolean>;
  /** Why the options of that sbd let the machine outlast `settle`, or null. */
  sbdOptionFault(settle: Millis): Promise<string | null>;
  /** Whether systemd is about to stop that sbd. */
  isSbdDue(): Promise<boolean>;
}

interface SbdProcess {
  readonly files: readonly string[];
  /** The name of the slot that it reads, in lower case. */
  readonly slot?: string | undefined;
}

/** Pure. */
export function readsSlots(
  processes: readonly SbdProcess[],
  disks: readonly string[],
  slots: readonly string[],
): boolean {
  if (!processes.some(({ files }) => files.some((file) => file.startsWith("/dev/watchdog")))) return false;
  // With a further disk, sbd outlives the loss of those that have the message.
  if (processes.some(({ slot, files }) => slot && !files.some((file) => disks.includes(file)))) return false;
  return slots.every(
    (name) => 2 * processes.filter(({ slot }) => slot === name.toLowerCase()).length >= disks.length,
  );
}

const WATCH = /sbd.* watch\b/i;
const OPTION = /(?:^|[\s=])-[czDPRWv]*(?:([ZT])|I *(\S+))/g;

/** `steps` start sbd or set its variables, and `dump` is the header of its disk. Pure. */
export function optionFault(steps: readonly string[], dump: string, settle: Millis): string | null {
  const timeOf = (name: string) => Number(new RegExp(`\\(${name}\\)\\s*:\\s*(\\d+)`).exec(dump)?.[1]);
  if (!steps.some((step) => WATCH.test(step)))
    return "no unit shows the options of this sbd, so its reset may come late; put sbd watch into an ExecStart=";
  const relevant = steps.filter((step) => WATCH.test(step) || /^\s*(export +)?\w+=/.test(step));
  for (const [, flag, read] of relevant.join("\n").matchAll(OPTION)) {
    if (flag !== undefined)
      return `sbd runs with -${flag}, so its reset may come late or never; restart it without that`;
    if (Number(read) <= READ_SECONDS) continue;
    const reset = Number(read) + timeOf("loop") + timeOf("watchdog") + 1;
    if (Number.isNaN(reset)) return `sbd runs with -I ${read}; write a number there, and restart it`;
    if (reset * 1000 > settle)
      return `sbd runs with -I ${read}, and can outlive its disk by ${reset}s; set settle to at least that`;
  }
  return null;
}

/**
 * `sbd create` writes new times and slots, and an sbd that runs keeps the old. `begunWith` gets each disk's UUID from
 * its first reader, because sbd restarts those.
 */
export async function headerFault(
  titles: readonly string[],
  begunWith: Map<string, string>,
  dump = (disk: string) => askSbd(disk, "dump"),
): Promise<string | null> {
  for (const [, disk = "", uuid = ""] of titles
    .join("\n")
    .matchAll(/watcher: (.+) - slot: \d+ - uuid: ([\da-f-]+)/g))
    if (!begunWith.has(disk)) begunWith.set(disk, uuid);
  for (const [disk, uuid] of begunWith) {
    // A disk without an answer takes no message either. A title may be cut short.
    const [, now = uuid] = /^UUID\s*:\s*(\S+)/m.exec(await dump(disk).catch(() => "")) ?? [];
    if (!now.startsWith(uuid))
      return `${disk} has got a new header since sbd began, so its reset may come late; restart sbd`;
  }
  return null;
}

export function thisSbd(): Sbd {
  let pids: readonly string[] = [];
  let disksOfSbd: readonly string[] = [];
  /** Read once for a process, because an edit has no effect on an sbd that runs. */
  let start:
    | { pid: string | undefined; steps: string[]; dump: string; uuids: Map<string, string> }
    | undefined;
  let headersRead = { at: Number.NEGATIVE_INFINITY, settle: 0 };
  const slotOf = slotReader();
  const unit = async (): Promise<string | undefined> =>
    hasSystemd() ? /\/([^/\n]+\.service)$/m.exec(await procFile(pids[0], "cgroup"))?.[1] : undefined;
  return {
    async runsSbd(disks, slots) {
      disksOfSbd = await Promise.all(disks.map((disk) => realpath(disk).catch(() => disk)));
      const look = async (pid: string): Promise<SbdProcess> =>
        (await isSbd(pid)) ? { files: await openFilesOf(pid), slot: await slotOf(pid) } : { files: [] };
      const watches = async () => readsSlots(await Promise.all(pids.map(look)), disksOfSbd, slots);
      if (await watches()) return true;
      const found: string[] = [];
      for (const pid of await readdir("/proc")) if (/^\d+$/.test(pid) && (await isSbd(pid))) found.push(pid);
      pids = found;
      return watches();
    },
    async sbdOptionFault(settle) {
      if (start === undefined || start.pid !== pids[0]) {
        const name = await unit();
        start = {
          pid: pids[0],
          steps: name === undefined ? [] : await startStepsOf(name),
          dump: "",
          uuids: new Map(),
        };
        headersRead.at = Number.NEGATIVE_INFINITY;
      }
      for (const disk of disksOfSbd) start.dump ||= await askSbd(disk, "dump").catch(() => "");
      if (settle !== headersRead.settle || performance.now() - headersRead.at >= HEADER_MS) {
        const fault = await headerFault(
          await Promise.all(pids.map((pid) => procFile(pid, "cmdline"))),
          start.uuids,
        );
        if (fault !== null) return fault;
        headersRead = { at: performance.now(), settle };
      }
      return optionFault(start.steps, start.dump, settle);
    },
    async isSbdDue() {
      const name = await unit();
      if (name === undefined) return false;
      return /^\d/.test(
        await systemctl(["show", "--value", "--property=Job", "--", name], ASK_MS).catch(() => "1"),
      );
    },
  };
}

/** sbd overwrites its arguments, so only its unit still has them. */
export async function startStepsOf(unit: string): Promise<string[]> {
  const steps = await shellStepsIn((await unitState(unit)).starts ?? []);
  const variables = await systemctl(["show", "--property=Environment,EnvironmentFiles", "--", unit], ASK_MS);
  const files = [variables, ...steps]
    .join("\n")
    .matchAll(/^(?:EnvironmentFiles=|\s*(?:\.|source) +)(\/\S+)/gm);
  const texts = await Promise.all([...files].map(([, file = ""]) => textWithin(headOf(file))));
  return [...steps, ...[variables, ...texts].flatMap(stepsOf)];
}

/** sbd takes the slot of the host name, and makes a new one in silence. A reader's title has only its number. */
export function slotReader(
  list = (disk: string) => askSbd(disk, "list"),
): (pid: string) => Promise<string | undefined> {
  const byTitle = new Map<string, string>();
  return async (pid) => {
    const [title = "", disk = "", slot] =
      /watcher: (.+) - slot: (\d+) [^\0]*/.exec(await procFile(pid, "cmdline")) ?? [];
    if (slot === undefined || byTitle.has(title)) return byTitle.get(title);
    const [, name] = new RegExp(`^${slot}\\t(\\S+)`, "m").exec(await list(disk).catch(() => "")) ?? [];
    if (name !== undefined) byTitle.set(title, name.toLowerCase());
    return byTitle.get(title);
  };
}

/** The system's sbd, because any process can take that name. One that waits for a disk may outlast its kill. */
const askSbd = (disk: string, command: "list" | "dump"): Promise<string> =>
  Promise.race([
    promisify(execFile)("sbd", ["-d", disk, command], { timeout: ASK_MS, env: { PATH: SYSTEM_PATH } }).then(
      ({ stdout }) => stdout,
    ),
    sleep(ASK_MS, "", { ref: false }),
  ]);

const procFile = (pid: string | undefined, name: string): Promise<string> =>
  readFile(`/proc/${pid}/${name}`, "utf8").catch(() => "");

export const isSbd = async (pid: string): Promise<boolean> =>
  (await procFile(pid, "comm")) === "sbd\n" && /^Uid:\s+0\s/m.test(await procFile(pid, "status"));

async function openFilesOf(pid: string): Promise<string[]> {
  const fds = await readdir(`/proc/${pid}/fd`).catch(() => []);
  return Promise.all(fds.map((fd) => readlink(`/proc/${pid}/fd/${fd}`).catch(() => "")));
}
