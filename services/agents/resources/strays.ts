/** Notices a resource that was restarted by hand between two monitors. It runs, but outside its guard (G14). */

import { readdirSync, readFileSync } from "node:fs";
import { processesIn } from "../cgroup.ts";

export interface Process {
  /** As `ps` shows it. */
  readonly program: string;
  readonly parent: number;
  /** Ticks since boot. */
  readonly startedAt: number;
  readonly isKernel?: boolean;
}

const PF_KTHREAD = 0x200000;

/** What a resource's cgroup has held: when each program's oldest process began. */
export type Programs = Readonly<Record<string, number>>;

/** Reads only files that do not block for a process that hangs. */
export function processOf(pid: number | string): Process | null {
  try {
    const [, program = "", rest = ""] =
      /\((.*)\) (.*)/s.exec(readFileSync(`/proc/${pid}/stat`, "utf8")) ?? [];
    const fields = rest.split(" ");
    const isKernel = (Number(fields[6]) & PF_KTHREAD) !== 0;
    return fields[0] === "Z"
      ? null
      : { program, parent: Number(fields[1]), startedAt: Number(fields[19]), isKernel };
  } catch {
    return null;
  }
}

export function cgroupOf(pid: number | string): string {
  try {
    return /^0::(.*)$/m.exec(readFileSync(`/proc/${pid}/cgroup`, "utf8"))?.[1] ?? "";
  } catch {
    return "";
  }
}

/** The daemons in the cgroups. Their children come and go. */
export function programsIn(cgroups: readonly string[]): Programs {
  const pids = new Set(cgroups.flatMap(processesIn));
  const daemons = [...pids].flatMap((pid) => processOf(pid) ?? []).filter(({ parent }) => !pids.has(parent));
  const youngestFirst = daemons.sort((a, b) => b.startedAt - a.startedAt);
  return Object.fromEntries(youngestFirst.map(({ program, startedAt }) => [program, startedAt]));
}

/**
 * A program that has left the cgroup, and has begun since as a daemon elsewhere. One that has merely ended proves
 * nothing: a script that leaves its work to the kernel may have had a helper.
 */
export function strayOf(before: Programs, now: Programs): string | null {
  const gone = new Map(Object.entries(before).filter(([program]) => !Object.hasOwn(now, program)));
  if (gone.size === 0) return null;
  for (const pid of readdirSync("/proc").filter((name) => /^\d+$/.test(name))) {
    const found = processOf(pid);
    if (found === null || found.startedAt < (gone.get(found.program) ?? Number.POSITIVE_INFINITY)) continue;
    // A daemon's parent has ended, so it belongs to the first process or to a subreaper in another cgroup.
    const cgroup = cgroupOf(pid);
    const isDaemon = found.parent === 1 || cgroupOf(found.parent) !== cgroup;
    if (isDaemon && !cgroup.includes("/leasehold/")) return found.program;
  }
  return null;
}
