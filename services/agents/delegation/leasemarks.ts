/**
 * Shows a job's guard how far a process has got with a lease. A command line would not: its words may be those of
 * another lease's command. The mark is a thread's name, which every user can read, and which `ps` does not show.
 */
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

/** Most of the time between two looks of a job at its followers. */
const SHOWN_MS = 3000;
const STEP_MS = 100;

/** With its prefix, it fits the 15 characters of a thread's name. */
export const markOf = (lease: string): string =>
  createHash("sha256").update(lease).digest("base64url").slice(0, 12);

/** For the programs that end this process's job. It has begun at that tick of the boot. */
export const variablesOfJob = (lease: string) => ({
  LEASE_MARK: markOf(lease),
  JOB_BEGAN: /.*\)(?: \S+){19} (\d+)/s.exec(readFileSync("/proc/self/stat", "utf8"))?.[1] ?? "0",
});

type Stage = "waiting" | "holding" | "refused";

const nameOf = (lease: string, stage: Stage): string => `l${stage[0]}:${markOf(lease)}`;

export function showLease(lease: string, stage: Stage): void {
  const name = nameOf(lease, stage);
  try {
    const thread = readdirSync("/proc/self/task").find((id) => id !== String(process.pid));
    writeFileSync(`/proc/self/task/${thread}/comm`, name);
  } catch (error) {
    // ReadOnlyPaths=/ covers /proc too. The title names the first thread.
    if ((error as NodeJS.ErrnoException).code !== "ENOENT")
      process.title = `${name} leasehold lease ${lease}`;
  }
}

function shows(pid: string, name: string): boolean {
  try {
    const threads = readdirSync(`/proc/${pid}/task`).slice(0, 2);
    return threads.some((id) => readFileSync(`/proc/${pid}/task/${id}/comm`, "utf8") === `${name}\n`);
  } catch {
    return false;
  }
}

/**
 * After a refusal. The holder may be waiting for this process's unit, which would ask again for ever. So the process
 * stays for that holder to count it. A hardened unit does not show who else runs on the machine.
 */
export async function stayForHolder(lease: string): Promise<void> {
  showLease(lease, "refused");
  if (!existsSync("/run/systemd/system") || !existsSync("/proc/self")) return;
  const holder = readdirSync("/proc").find(
    (pid) => /^\d+$/.test(pid) && shows(pid, nameOf(lease, "holding")),
  );
  const isBlind = process.env.INVOCATION_ID !== undefined && !shows("1", "systemd");
  const mayWait = (): boolean => (holder === undefined ? isBlind : existsSync(`/proc/${holder}`));
  for (let stayed = 0; stayed < SHOWN_MS && mayWait(); stayed += STEP_MS) await sleep(STEP_MS);
}

/** Those of these processes, each after the first letter of its stage, as in "w:MARK". */
export const PERL_MARKS = String.raw`
sub marks_of { return map { get($_) =~ /^l([whr]:\S+)$/ } map { glob("/proc/$_/task/*/comm") } @_ }`;
