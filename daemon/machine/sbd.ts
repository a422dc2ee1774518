/** Whether this machine's sbd would reset it in time, so that a message on its disks proves that it is off (R8). */

import { execFile } from "node:child_process";
import { readdir, readFile, readlink, realpath, writeFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import type { Millis } from "../../consensus/core/types.ts";
import { messageOf } from "../../errors.ts";
import { headOf, shellStepsIn, stepsOf, textWithin } from "../../services/agents/delegation/texts.ts";
import { processOf } from "../../services/agents/resources/strays.ts";
import { hasSystemd, systemctl } from "../../services/agents/systemctl.ts";
import { unitState } from "../../services/agents/unit.ts";
import { whyKernelIsShared } from "../selffence/ownkernel.ts";
import { markAtStop, markedIn, markOf, withoutPlaceIn } from "./sbdmark.ts";

const ASK_MS = 5000;
const ALL_SLOTS_MS = 120_000;
/** Not in the runtime folder, because sbd outlasts that. */
const FIRST_HEADER = "/run/leasehold-sbd";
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

/**
 * `steps` start sbd or set its variables, and `dump` is the header with which it began. `armed` is the watchdog's
 * timeout in seconds, if the kernel shows it. Pure.
 */
export function optionFault(
  steps: readonly string[],
  dump: string,
  settle: Millis,
  armed = 0,
): string | null {
  const timeOf = (name: string) => Number(new RegExp(`\\(${name}\\)\\s*:\\s*(\\d+)`).exec(dump)?.[1]);
  if (!steps.some((step) => WATCH.test(step)))
    return "no unit shows the options of this sbd, so its reset may come late; put sbd watch into an ExecStart=";
  const afterRead = timeOf("loop") + Math.max(timeOf("watchdog"), armed) + 1;
  const relevant = steps.filter((step) => WATCH.test(step) || /^\s*(export +)?\w+=/.test(step));
  for (const [, flag, read] of relevant.join("\n").matchAll(OPTION)) {
    if (flag !== undefined)
      return `sbd runs with -${flag}, so its reset may come late or never; restart it without that`;
    if (Number(read) <= READ_SECONDS) continue;
    const reset = Number(read) + afterRead;
    if (Number.isNaN(reset)) return `sbd runs with -I ${read}; write a number there, and restart it`;
    if (reset * 1000 > settle)
      return `sbd runs with -I ${read}, and can outlive its disk by ${reset}s; set settle to at least that`;
  }
  const reset = READ_SECONDS + (Number.isNaN(afterRead) ? armed : afterRead);
  return reset * 1000 > settle
    ? `the sbd that runs can outlive its disk by ${reset}s; ` +
        "set settle to at least that, or restart sbd if its disk has new times"
    : null;
}

/** An sbd keeps its times after another `sbd create`, so the next daemon needs the header that this one has seen. */
export async function firstHeaderOf(
  run: string,
  dump: () => Promise<string>,
  file = FIRST_HEADER,
): Promise<string> {
  const kept = await readFile(file, "utf8").catch(() => "");
  if (kept.startsWith(`${run}\n`)) return kept;
  const header = await dump();
  // With a full /run, this daemon still knows it.
  if (header !== "") await writeFile(file, `${run}\n${header}`).catch(() => {});
  return header;
}

/**
 * An sbd with two of three disks runs on with one, which may lack the message. It has no reader for a lost disk
 * either, so then its `steps` decide. `unread` are the disks for which no reader was seen.
 */
export async function lacksDisk(
  unread: readonly string[],
  steps: readonly string[],
  dump = (disk: string) => askSbd(disk, "dump"),
): Promise<boolean> {
  if (unread.length === 0) return false;
  const named = new Set(steps.join(" ").match(/\/dev\/(?!watchdog|null|std)\S+/g));
  return (
    named.size < 3 || (await Promise.all(unread.map((disk) => dump(disk).catch(() => "")))).some(Boolean)
  );
}

/** sbd restarts its readers, and commands such as `sbd list` come and go. */
async function mainAmong(pids: readonly string[]): Promise<string | undefined> {
  for (const pid of pids) if ((await procFile(pid, "cmdline")).startsWith("sbd: inquisitor")) return pid;
  return pids[0];
}

/** Such an sbd does not reset a machine that has lost its disks for as long as Pacemaker or Corosync is well. */
export async function followsPacemaker(pid = ""): Promise<boolean> {
  for (const child of (await procFile(pid, `task/${pid}/children`)).match(/\d+/g) ?? [])
    if (/^sbd: watcher: (Pacemaker|Cluster)/.test(await procFile(child, "cmdline"))) return true;
  return false;
}

async function armedSecondsOf(pid = ""): Promise<number> {
  const [, number] = /^\/dev\/watchdog(\d*)$/m.exec((await openFilesOf(pid)).join("\n")) ?? [];
  if (number === undefined) return 0;
  return Number(await readFile(`/sys/class/watchdog/watchdog${number || 0}/timeout`, "utf8").catch(() => 0));
}

export function thisSbd(runtime: string): Sbd {
  let pids: readonly string[] = [];
  let disksOfSbd: readonly string[] = [];
  /** Read once for a process, because an edit has no effect on an sbd that runs. */
  let start: { pid: string | undefined; steps: string[]; dump: string; hasAllDisks?: boolean } | undefined;
  let unread: readonly string[] = [];
  let slotsOfSbd: readonly string[] = [];
  /** The run, disks and slots for which the stop's mark is set up, and for which no earlier mark is left. */
  let [marksFor, clearedFor] = ["", ""];
  let askOfMarks = patientAsker();
  const slotOf = slotReader();
  const unit = async (): Promise<string | undefined> =>
    hasSystemd()
      ? /\/([^/\n]+\.service)$/m.exec(await procFile(await mainAmong(pids), "cgroup"))?.[1]
      : undefined;
  async function keepMark(run: string): Promise<string | null> {
    const key = JSON.stringify([run, disksOfSbd, slotsOfSbd]);
    try {
      if (marksFor !== key)
        await markAtStop((await unit()) ?? "", pids, { disks: disksOfSbd, slots: slotsOfSbd, runtime });
    } catch (error) {
      return `the stop of sbd would go unnoticed by the other nodes: ${messageOf(error)}`;
    }
    // An answer from an earlier run may lack that run's mark.
    if (marksFor !== key) askOfMarks = patientAsker();
    marksFor = key;
    if (clearedFor === key) return null;
    const isClear = await Promise.all(disksOfSbd.map((disk) => clearMarks(disk, slotsOfSbd, askOfMarks)));
    if (isClear.every(Boolean)) clearedFor = key;
    return null;
  }
  return {
    async runsSbd(disks, slots) {
      slotsOfSbd = slots;
      disksOfSbd = await Promise.all(disks.map((disk) => realpath(disk).catch(() => disk)));
      const look = async (pid: string): Promise<SbdProcess> =>
        (await isSbd(pid)) ? { files: await openFilesOf(pid), slot: await slotOf(pid) } : { files: [] };
      const watches = async () => {
        const all = await Promise.all(pids.map(look));
        unread = disksOfSbd.filter((disk) => !all.some(({ slot, files }) => slot && files.includes(disk)));
        return readsSlots(all, disksOfSbd, slots);
      };
      if ((await watches()) && unread.length === 0) return true;
      const found: string[] = [];
      for (const pid of await readdir("/proc")) if (/^\d+$/.test(pid) && (await isSbd(pid))) found.push(pid);
      pids = found;
      return watches();
    },
    async sbdOptionFault(settle) {
      const pid = await mainAmong(pids);
      if (start === undefined || start.pid !== pid) {
        const name = await unit();
        start = { pid, steps: name === undefined ? [] : await startStepsOf(name), dump: "" };
      }
      const run = `${pid} ${processOf(Number(pid))?.startedAt}`;
      for (const disk of disksOfSbd)
        start.dump ||= await firstHeaderOf(run, () => askSbd(disk, "dump").catch(() => ""));
      const fault = optionFault(start.steps, start.dump, settle, await armedSecondsOf(pid));
      if (fault !== null) return fault;
      const shared = whyKernelIsShared();
      if (shared !== null)
        return `this node may not reset its machine if sbd stops, because ${shared}; use a device that cuts power`;
      if (await followsPacemaker(pid))
        return "sbd watches Pacemaker, so it may outlive its disks; restart it with SBD_PACEMAKER=no and no -P";
      if (disksOfSbd.length < 3) return keepMark(run);
      start.hasAllDisks ||= !(await lacksDisk(unread, start.steps));
      return start.hasAllDisks
        ? keepMark(run)
        : `sbd does not read ${unread.join(" ")}; restart it with all three disks`;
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
export function slotReader(ask = patientAsker()): (pid: string) => Promise<string | undefined> {
  const byTitle = new Map<string, string>();
  return async (pid) => {
    const [title = "", disk = "", slot] =
      /watcher: (.+) - slot: (\d+) [^\0]*/.exec(await procFile(pid, "cmdline")) ?? [];
    if (slot === undefined || byTitle.has(title)) return byTitle.get(title);
    const [, name] = new RegExp(`^${slot}\\t(\\S+)`, "m").exec(await ask(disk, "list")) ?? [];
    if (name !== undefined) byTitle.set(title, name.toLowerCase());
    return byTitle.get(title);
  };
}

/**
 * Returns whether the disk had an empty place for each mark. To make one takes seconds, which a stop does not have. sbd
 * writes at once and then waits, so the next look confirms it.
 */
export async function clearMarks(disk: string, slots: readonly string[], ask = askSbd): Promise<boolean> {
  const list = await ask(disk, "list").catch(() => "");
  if (list === "") return false;
  const [marked, missing] = [markedIn(list, slots), withoutPlaceIn(list, slots)];
  for (const slot of marked) void ask(disk, "message", markOf(slot), "clear").catch(() => {});
  for (const slot of missing) await ask(disk, "allocate", markOf(slot)).catch(() => {});
  return marked.length + missing.length === 0;
}

/** The system's sbd, because any process can take that name. One that waits for a disk may outlast its kill. */
const runSbd = (words: readonly string[], timeout: number): Promise<string> =>
  promisify(execFile)("sbd", words, { timeout, env: { PATH: SYSTEM_PATH } }).then(({ stdout }) => stdout);

const askSbd = (disk: string, ...command: readonly string[]): Promise<string> =>
  Promise.race([runSbd(["-d", disk, ...command], ASK_MS), sleep(ASK_MS, "", { ref: false })]);

/** For commands that read all 255 slots, one by one. On a slow disk, a later look gets the answer. */
export function patientAsker(run = runSbd, patience = ASK_MS): typeof askSbd {
  const running = new Map<string, Promise<string>>();
  return async (disk, ...command) => {
    const words = ["-d", disk, ...command];
    const key = words.join(" ");
    if (!running.has(key))
      running.set(
        key,
        run(words, ALL_SLOTS_MS).catch(() => ""),
      );
    const answer = await Promise.race([running.get(key), sleep(patience, undefined, { ref: false })]);
    if (answer !== undefined) running.delete(key);
    return answer ?? "";
  };
}

const procFile = (pid: string | undefined, name: string): Promise<string> =>
  readFile(`/proc/${pid}/${name}`, "utf8").catch(() => "");

export const isSbd = async (pid: string): Promise<boolean> =>
  (await procFile(pid, "comm")) === "sbd\n" && /^Uid:\s+0\s/m.test(await procFile(pid, "status"));

async function openFilesOf(pid: string): Promise<string[]> {
  const fds = await readdir(`/proc/${pid}/fd`).catch(() => []);
  return Promise.all(fds.map((fd) => readlink(`/proc/${pid}/fd/${fd}`).catch(() => "")));
}
