/**
 * Finds a member's processes that have moved to a scope or a cgroup of the site's own, as by `snap run` or `cgexec`
 * (G14). Other programs may share such a cgroup, so only the tagged processes end.
 */
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Millis } from "../../consensus/core/types.ts";
import { attempt, memberOf, userSlice } from "./tags.ts";

/**
 * What has another owner: systemd's services, the logins (tags.ts), Leasehold, and containers or virtual machines, which
 * a member may merely have served. Podman's name server for all containers runs in a scope of `systemd-run`.
 */
const MANAGED = [
  String.raw`\.(service|socket|mount|swap)$`,
  String.raw`^(user\.slice|leasehold|machine|run-.*\.scope)$`,
  String.raw`^(docker|libpod|crio?|crun|nerdctl|podman|lxc|kubepods|machine-(qemu|lxc))([-._\\]|$)`,
].join("|");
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

export function escapees(runtimeDirectory: string): { readonly name: string; readonly pid: number }[] {
  // A large machine has thousands of these in the root cgroup, and each stop looks.
  const ofKernel = new Set(textOf("/proc/2/comm") === "kthreadd\n" ? pidsIn("/proc/2/task/2/children") : []);
  return unmanagedBelow(dirname(userSlice())).flatMap((pid) => {
    const name = ofKernel.has(pid) ? null : memberOf(runtimeDirectory, pid);
    return name === null ? [] : { name, pid };
  });
}

/** Resolves with whether all have ended in time. */
export async function endEscapees(
  runtimeDirectory: string,
  name: string,
  signal: "SIGTERM" | "SIGKILL",
  timeout: Millis,
): Promise<boolean> {
  const end = performance.now() + timeout;
  for (let isFirst = true; ; isFirst = false) {
    const left = escapees(runtimeDirectory).filter((each) => each.name === name);
    if (left.length === 0) return true;
    // What a process starts for its orderly end gets no SIGTERM.
    if (isFirst || signal === "SIGKILL")
      for (const { pid } of left) attempt(() => process.kill(pid, signal), false);
    if (performance.now() >= end) return false;
    await sleep(POLL_MS);
  }
}

/** `escapees` for the service guard. It needs PERL_CGROUPS. */
export const PERL_ESCAPEES = String.raw`sub escapees {
  my ($place, $tag) = @_;
  opendir(my $folder, $place) or return;
  my @inner = grep { !/^\./ && $_ !~ m'${MANAGED}' && -d "$place/$_" } readdir($folder);
  my @here = grep { get("/proc/$_/timerslack_ns") eq "$tag\n" } get("$place/cgroup.procs") =~ /([1-9]\d*)\n/g;
  return (@here, map { escapees("$place/$_", $tag) } @inner);
}`;
