/**
 * Finds a member's processes that have moved to a scope or a cgroup of the site's own, as by `snap run` or `cgexec`
 * (G14). Other programs may share such a cgroup, so only the tagged processes end.
 *
 * Real-time work is a usual reason for such a move, and erases the timer slack. The tag is therefore also the soft
 * limit of file locks, which Linux passes on and does not enforce.
 */
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Millis } from "../../consensus/core/types.ts";
import { recallMain } from "./exec.ts";
import { filesOf } from "./files.ts";
import { processOf } from "./resources/strays.ts";
import { attempt, OF_TASK, ownerOf, userSlice } from "./tags.ts";

/**
 * What has another owner: systemd's services, the logins (tags.ts), Leasehold, and what Docker, Kubernetes or
 * libvirt run, which a member may merely have served. Podman has no server, so its containers are their caller's.
 * So is its `conmon`, which would restart them.
 */
const MANAGED = [
  String.raw`\.(service|socket|mount|swap)$`,
  String.raw`^(leasehold|machine|session-.*\.scope)$`,
  String.raw`^(docker|crio?|nerdctl|podman|kubepods|machine-(qemu|lxc))([-._\\]|$)`,
].join("|");
/** Podman's name server for all containers runs in a scope of `systemd-run`. */
const SHARED = "aardvark-dns";
const POLL_MS: Millis = 10;

const textOf = (file: string): string => attempt(() => readFileSync(file, "utf8"), "");
const pidsIn = (file: string): number[] => (textOf(file).match(/[1-9]\d*/g) ?? []).map(Number);

function unmanagedBelow(cgroup: string): number[] {
  const inner = attempt(() => readdirSync(cgroup, { withFileTypes: true }), []).filter(
    (entry) => entry.isDirectory() && !new RegExp(MANAGED).test(entry.name),
  );
  return [
    ...pidsIn(join(cgroup, "cgroup.procs")),
    ...inner.flatMap(({ name }) => unmanagedBelow(join(cgroup, name))),
  ];
}

export function unmanagedProcesses(): number[] {
  // A large machine has thousands of these in the root cgroup.
  const ofKernel = new Set(textOf("/proc/2/comm") === "kthreadd\n" ? pidsIn("/proc/2/task/2/children") : []);
  return unmanagedBelow(dirname(userSlice())).filter(
    (pid) => !ofKernel.has(pid) && textOf(`/proc/${pid}/comm`) !== `${SHARED}\n`,
  );
}

export const escapees = (runtimeDirectory: string): { readonly name: string; readonly pid: number }[] =>
  unmanagedProcesses().flatMap((pid) => {
    const name = ownerOf(runtimeDirectory, pid);
    return name === null ? [] : { name, pid };
  });

/**
 * Those of a member's processes that get no SIGTERM, and end with their program. `su` would kill that 2 s later. Podman
 * would pass the signal on, and many servers take a second one as the order to exit at once.
 */
export function relaysAmong(pids: readonly number[]): number[] {
  const programs = pids.map((pid) => processOf(pid)?.program ?? "");
  const relays = ["su", "runuser", ...(programs.includes("conmon") ? ["conmon", "podman"] : [])];
  return pids.filter((_, i) => relays.includes(programs[i]!));
}

/** Podman's monitor frees the name and the ports of a container that has ended. */
const tidiesUp = (pid: number): boolean =>
  /[/-]conmon(-[\w-]+\.scope)?$/m.test(textOf(`/proc/${pid}/cgroup`));

/** Resolves with whether all have ended in time. */
export async function endEscapees(
  runtimeDirectory: string,
  name: string,
  signal: "SIGTERM" | "SIGKILL",
  timeout: Millis,
): Promise<boolean> {
  const end = performance.now() + timeout;
  for (let isFirst = true; ; isFirst = false) {
    const left = new Set(escapees(runtimeDirectory).flatMap((each) => (each.name === name ? each.pid : [])));
    // A command's own process ends wherever it is.
    const main =
      signal === "SIGKILL" && !name.startsWith(OF_TASK)
        ? recallMain(filesOf(runtimeDirectory, name).main)
        : null;
    if (main !== null) left.add(main.pid);
    if (left.size === 0) return true;
    // What a process starts for its orderly end gets no SIGTERM.
    const relays = isFirst ? relaysAmong([...left]) : [];
    const isDue = (pid: number): boolean =>
      signal === "SIGTERM"
        ? isFirst && !relays.includes(pid)
        : performance.now() >= end - timeout / 2 || !tidiesUp(pid);
    for (const pid of left) if (isDue(pid)) attempt(() => process.kill(pid, signal), false);
    if (performance.now() >= end) return false;
    await sleep(POLL_MS);
  }
}

/** `escapees` for the service guard. It needs PERL_CGROUPS. */
export const PERL_ESCAPEES = String.raw`sub escapees {
  my ($place, $tag) = @_;
  opendir(my $folder, $place) or return;
  my @inner = grep { !/^\.\.?$/ && $_ !~ m'${MANAGED}' && -d "$place/$_" } readdir($folder);
  my @here = grep { get("/proc/$_/timerslack_ns") eq "$tag\n" || get("/proc/$_/limits") =~ /^Max file locks +$tag /m }
    grep { get("/proc/$_/comm") ne "${SHARED}\n" } get("$place/cgroup.procs") =~ /([1-9]\d*)\n/g;
  return (@here, map { escapees("$place/$_", $tag) } @inner);
}`;
