/** Has systemd's help where a kill or a freeze of this process's unit would take the job's guard along (G13). */

import { execFile, spawn } from "node:child_process";
import { EventEmitter } from "node:events";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import type { Socket } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { cgroupMount, PODMAN_PAUSE } from "../../services/agents/cgroup.ts";
import { CLOCK_CALL, PERL_CGROUPS, PERL_CLOCK } from "../../services/agents/perl.ts";

const LOOK_MS = 250;
const METHOD =
  "org.freedesktop.systemd1 /org/freedesktop/systemd1 org.freedesktop.systemd1.Manager StartTransientUnit";
/**
 * It kills the scope at the guard's deadline, or when its input ends with this process. An empty line dismisses it.
 * With a TAG, it kills only the processes that have it.
 */
const SENTINEL = String.raw`
my ($clock_gettime, $input, $deadline) = (${CLOCK_CALL}, '', 0);
${PERL_CLOCK}
${PERL_CGROUPS}
while (1) {
  my $left = ($deadline - clock() * 10) / 1000;
  vec(my $set = '', 0, 1) = 1;
  if (select($set, undef, undef, $left < 0 ? 0 : $left > 0.1 ? 0.1 : $left) <= 0) { $left > 0 ? next : last }
  sysread(STDIN, $input, 65536, length $input) or last;
  while ($input =~ s/^(.*)\n//) { $1 eq '' ? exit : ($deadline = $1) }
}
while (is_populated($ENV{SCOPE})) {
  if (!$ENV{TAG}) { kill_cgroup($ENV{SCOPE}) }
  else { kill('KILL', grep { get("/proc/$_/limits") =~ / $ENV{TAG} / } processes($ENV{SCOPE})) or last }
  select(undef, undef, undef, 0.01);
}`;

/** The guard's deadline, on its clock. It emits "later". */
export class Deadline extends EventEmitter {
  at = 0;

  constructor() {
    super();
    this.setMaxListeners(0);
  }

  extend(at: number): void {
    this.at = Math.max(this.at, at);
    this.emit("later");
  }
}

const runs = (pid: string): boolean => existsSync(`/proc/${pid}`);

/** Empty if the process has ended. The next look finds its orphans. */
function read(path: string): string {
  try {
    return readFileSync(path, "latin1");
  } catch {
    return "";
  }
}

const pidsIn = (path: string): string[] => read(path).match(/\d+/g) ?? [];
const cgroupOf = (pid: string): string => /^0::(.*)/m.exec(read(`/proc/${pid}/cgroup`))?.[1] ?? "";

/** The cgroup of its scope in the user's own systemd, if any. */
const scopeOf = (cgroup: string): string | undefined =>
  /^.*?\/user@\d+\.service\/(?:[^/]+\.slice\/)*[^/]+\.scope/.exec(cgroup)?.[0];

function descendantsOf(pid: string): string[] {
  let threads = [pid];
  try {
    threads = readdirSync(`/proc/${pid}/task`);
  } catch {
    // It has ended.
  }
  const children = threads.flatMap((thread) => pidsIn(`/proc/${pid}/task/${thread}/children`));
  return children.flatMap((child) => [child, ...descendantsOf(child)]);
}

/** Under ProtectControlGroups=, only systemd can move root's guard out of its unit. */
function giveScope(pid: string, onFailure: () => void): void {
  const properties = `3 PIDs au 1 ${pid} DefaultDependencies b false CollectMode s inactive-or-failed`;
  const call = `call ${METHOD} ssa(sv)a(sa(sv)) job-guard-${pid}.scope fail ${properties} 0`;
  execFile("busctl", call.split(" "), (error) => error !== null && runs(pid) && onFailure());
}

export const folderOfCgroup = (pid: string): string => join(cgroupMount(), cgroupOf(pid));

/** A Perl program in a scope of its own, which gets each new deadline as a line, and an empty one as its dismissal. */
export interface Sentinel {
  readonly pid: number | undefined;
  tell(line: string): void;
  dismiss(): void;
}

export function startSentinel(
  program: string,
  variables: NodeJS.ProcessEnv,
  deadline: Deadline,
  onFailure: () => void,
): Sentinel {
  const env = {
    PATH: "/usr/bin:/bin",
    XDG_RUNTIME_DIR: `/run/user/${process.getuid?.()}`,
    ...variables,
    SENTINEL: program,
  };
  // Without a dollar sign, which systemd-run may expand.
  const words = ["--user", "--scope", "--quiet", "--collect", "perl", "-e", 'eval join "", @ENV{"SENTINEL"}'];
  const child = spawn("systemd-run", words, { env, detached: true, stdio: ["pipe", "ignore", "ignore"] });
  child.on("error", onFailure).on("exit", (code) => code && onFailure());
  child.stdin.on("error", () => {}); // it has exited then
  for (const each of [child, child.stdin as Socket]) each.unref();
  const tell = (line: string): void => void child.stdin.write(`${line}\n`);
  const tellDeadline = (): void => tell(String(deadline.at));
  deadline.on("later", tellDeadline);
  tellDeadline();
  const dismiss = (): void => {
    deadline.off("later", tellDeadline);
    child.stdin.end("\n");
  };
  return { pid: child.pid, tell, dismiss };
}

/** Returns the function that dismisses it. */
const postSentinel = (scope: string, tag: string, deadline: Deadline, onFailure: () => void): (() => void) =>
  startSentinel(SENTINEL, { SCOPE: join(cgroupMount(), scope), TAG: tag }, deadline, onFailure).dismiss;

/**
 * For a guard that may not move itself. A user's systemd may end at a logout, so that user's guard stays. Each scope
 * that the job makes or enters there gets a sentinel beside it instead.
 */
export async function outlastUnit(
  guard: string,
  tag: () => string | undefined,
  deadline: Deadline,
  onFailure: () => void,
): Promise<void> {
  if (!existsSync("/run/systemd/system")) return;
  if (process.getuid?.() === 0) return giveScope(guard, onFailure);
  const sentinels = new Map<string, () => void>();
  /** An orphan in a container is no descendant, so these stay for as long as their scope. */
  const ofEntered = new Map<string, () => void>();
  for (; runs(guard); await sleep(LOOK_MS, undefined, { ref: false })) {
    const job = descendantsOf(guard);
    const cgroups = [...new Set(job.map(cgroupOf))];
    const scopes = cgroups.map(scopeOf);
    for (const [scope, dismiss] of sentinels)
      if (!scopes.includes(scope) && sentinels.delete(scope)) dismiss();
    for (const [scope, dismiss] of ofEntered)
      if (!existsSync(join(cgroupMount(), scope)) && ofEntered.delete(scope)) dismiss();
    for (const cgroup of cgroups.filter((each) => !PODMAN_PAUSE.test(each))) {
      const scope = scopeOf(cgroup);
      // A desktop's terminal has other programs, and so has a container that the job has only entered.
      if (scope === undefined || sentinels.has(scope) || scope === scopeOf(cgroupOf("self"))) continue;
      if (pidsIn(join(cgroupMount(), cgroup, "cgroup.procs")).every((pid) => job.includes(pid)))
        sentinels.set(scope, postSentinel(scope, "", deadline, onFailure));
      else if (!ofEntered.has(scope) && tag() !== undefined)
        ofEntered.set(scope, postSentinel(scope, tag()!, deadline, onFailure));
    }
  }
  for (const dismiss of [...sentinels.values(), ...ofEntered.values()]) dismiss();
}

/** The signal by which systemd stops this process's unit, and the milliseconds until its kill; or its defaults. */
export function stopOfUnit(): Promise<{ signal: number; timeout: number }> {
  const units = cgroupOf("self")
    .split("/")
    .filter((name) => /\.(service|scope)$/.test(name));
  const unit = units.at(-1) ?? "";
  const escaped = unit.replace(/^\d|[^a-z\d]/gi, (sign) => `_${sign.charCodeAt(0).toString(16)}`);
  const path = `/org/freedesktop/systemd1/unit/${escaped}`;
  const kind = `org.freedesktop.systemd1.${unit.endsWith(".scope") ? "Scope" : "Service"}`;
  const call = [
    units.length > 1 ? "--user" : "--system",
    "get-property",
    "org.freedesktop.systemd1",
    path,
    kind,
    "KillSignal",
    "TimeoutStopUSec",
  ];
  return new Promise((resolve) => {
    execFile("busctl", call, { timeout: 5000 }, (_, answer) => {
      const [signal = 15, micros = 90e6] = answer.match(/\d+/g)?.map(Number) ?? [];
      resolve({ signal, timeout: micros / 1000 });
    });
  });
}
