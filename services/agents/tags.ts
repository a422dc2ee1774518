/**
 * Finds the login sessions and other scopes to which systemd has moved a member's processes (G14).
 *
 * A member's tag is its timer slack, a number of nanoseconds slightly above the kernel's default. Each descendant
 * inherits it. A login clears the environment and resets the limits, and a daemon loses its parent, but the slack
 * stays. It also needs no namespace and no process of ours, and a unit can be given one.
 */
import { createHash } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, readlinkSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import type { Millis } from "../../consensus/core/types.ts";
import { type Cgroups, cgroupMount, emptyCgroup, isPopulated, PODMAN_PAUSE, processesIn } from "./cgroup.ts";
import { hasSystemd } from "./systemctl.ts";

const DEFAULT_SLACK_NS = 50_000;
/** Tags are odd, because a program that sets its own slack takes a round number. */
const TAGS = 25_000;
/** They reach up to a millisecond. Two checks with one tag would kill each other's sessions. */
const CHECK_TAGS = 450_000;
/** A session's processes have one origin, so a few stand for all. Any other scope belongs to its first process. */
const SAMPLE = 16;
/** Holds a link from each tag to its member. A tag is never given to another member. */
const FOLDER = "@tags";
/** Precedes the name of a task that has a tag. No member has such a name. */
export const OF_TASK = "@";

export function attempt<T>(read: () => T, otherwise: T): T {
  try {
    return read();
  } catch {
    return otherwise;
  }
}

export const memberWith = (runtimeDirectory: string, tag: number): string | null =>
  tag % 2 === 1 ? attempt(() => readlinkSync(join(runtimeDirectory, FOLDER, String(tag))), null) : null;

/** It follows from the name where it can, so that a unit's drop-in stays the same over a boot. */
export function tagOf(runtimeDirectory: string, name: string): number {
  const first = createHash("sha256").update(join(runtimeDirectory, name)).digest().readUInt32BE();
  for (let i = 0; i < TAGS; i++) {
    const tag = DEFAULT_SLACK_NS + 1 + 2 * ((first + i) % TAGS);
    const member = memberWith(runtimeDirectory, tag);
    if (member === null) {
      mkdirSync(join(runtimeDirectory, FOLDER), { recursive: true, mode: 0o700 });
      symlinkSync(name, join(runtimeDirectory, FOLDER, String(tag)));
    }
    if (member === null || member === name) return tag;
  }
  throw new Error(
    `this machine has had ${TAGS} members; remove ${join(runtimeDirectory, FOLDER)} and reboot`,
  );
}

const slackOf = (pid: number): number =>
  attempt(() => Number(readFileSync(`/proc/${pid}/timerslack_ns`, "utf8")), 0);

/** A process that loses its tag by a real-time policy or a slack of its own has another. */
export const hasDefaultSlack = (pid: number): boolean => slackOf(pid) === DEFAULT_SLACK_NS;

/** The member from which a process descends. */
export const memberOf = (runtimeDirectory: string, pid: number): string | null =>
  memberWith(runtimeDirectory, slackOf(pid));

export const locksOf = (pid: number): number =>
  Number(/^Max file locks +(\d+)/m.exec(attempt(() => readFileSync(`/proc/${pid}/limits`, "utf8"), ""))?.[1]);

/** The member whose tag the process has, in either form. */
export const ownerOf = (runtimeDirectory: string, pid: number): string | null =>
  memberOf(runtimeDirectory, pid) ?? memberWith(runtimeDirectory, locksOf(pid));

/** The slack of any other process needs CAP_SYS_NICE. */
export const canReadTags = (): boolean =>
  attempt(() => readFileSync("/proc/1/timerslack_ns").length > 0, false);

/** The cgroup above all login sessions and users' scopes. In a container, systemd may have only a subtree. */
export function userSlice(): string {
  const first = attempt(() => readFileSync("/proc/1/cgroup", "utf8"), "");
  return join(cgroupMount(), /^0::(.*)\/init\.scope$/m.exec(first)?.[1] ?? "", "user.slice");
}

function scopesBelow(cgroup: string): string[] {
  if (cgroup.endsWith(".scope")) return PODMAN_PAUSE.test(cgroup) ? [] : [cgroup];
  return attempt(() => readdirSync(cgroup, { withFileTypes: true }), []).flatMap((entry) =>
    entry.isDirectory() ? scopesBelow(join(cgroup, entry.name)) : [],
  );
}

export const allScopes = (): string[] => (hasSystemd() ? scopesBelow(userSlice()) : []);

/** Those of root's containers and their monitors. */
export const scopesOfPodman = (): string[] =>
  scopesBelow(join(userSlice(), "../machine.slice")).filter((scope) => scope.includes("/libpod-"));

/** The members whose guards would end the scope. */
export function membersIn(runtimeDirectory: string, scope: string): string[] {
  const pids = attempt(() => processesIn(scope), []).slice(
    0,
    /\/session-\w+\.scope$/.test(scope) ? SAMPLE : 1,
  );
  return [...new Set(pids.flatMap((pid) => ownerOf(runtimeDirectory, pid) ?? []))];
}

/** The scopes that hold descendants of members. */
export function taggedScopes(runtimeDirectory: string): { readonly name: string; readonly scope: string }[] {
  return allScopes().flatMap((scope) => membersIn(runtimeDirectory, scope).map((name) => ({ name, scope })));
}

export const scopesOf = (runtimeDirectory: string, name: string): string[] =>
  taggedScopes(runtimeDirectory).flatMap((each) => (each.name === name ? each.scope : []));

/** For a check. It lies above those of members, because it must not count as one of their processes. */
export const tagOfCheck = (name: string): number =>
  DEFAULT_SLACK_NS +
  1 +
  2 * (TAGS + (createHash("sha256").update(name).digest().readUInt32BE() % CHECK_TAGS));

/** The processes with that tag in login sessions and in containers of Podman. */
export const movedWith = (tag: number): number[] =>
  (hasSystemd() ? [...allScopes(), ...scopesOfPodman()] : [])
    .flatMap((scope) => attempt(() => processesIn(scope), []))
    .filter((pid) => slackOf(pid) === tag);

/** As `emptyCgroup`, with the member's scopes. A process may move to a new one until it is dead. */
export async function emptyMember(
  runtimeDirectory: string,
  name: string,
  cgroups: Cgroups,
  timeout: Millis,
): Promise<void> {
  let left = [cgroups, scopesOf(runtimeDirectory, name)].flat();
  while (left.length > 0) {
    await emptyCgroup(left, timeout);
    left = scopesOf(runtimeDirectory, name).filter(isPopulated);
  }
}

/** `scopesOf` for the service guard. It needs PERL_CGROUPS. */
export const PERL_SCOPES = String.raw`sub scopes {
  my ($place, $tag) = @_;
  return if $place =~ ${PODMAN_PAUSE};
  if ($place =~ /\.scope$/) {
    my @pids = processes($place);
    my $count = $place =~ /\/session-\w+\.scope$/ ? ${SAMPLE} : 1;
    return (grep { get("/proc/$_/timerslack_ns") eq "$tag\n" || get("/proc/$_/limits") =~ /^Max file locks +$tag /m }
      splice(@pids, 0, $count)) ? $place : ();
  }
  opendir(my $folder, $place) or return;
  return map { scopes("$place/$_", $tag) } grep { !/^\.\.?$/ && -d "$place/$_" } readdir($folder);
}`;
