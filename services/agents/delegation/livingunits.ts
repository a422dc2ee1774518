/** Lists what is alive in the system's manager, also where systemd's own states do not show it (G14). */
import { readdirSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { Millis } from "../../../consensus/core/types.ts";
import { isPopulated, processesIn } from "../cgroup.ts";
import { cgroupOf, processOf } from "../resources/strays.ts";
import { systemctl } from "../systemctl.ts";
import { allScopes, attempt, membersIn, OF_TASK, userSlice } from "../tags.ts";
import { isOpenedByProgram, loginFactOf } from "./launchers.ts";

/** An engine makes these for whoever has asked it. */
const OF_GUESTS = /^(docker|libpod|crio|cri-containerd|nerdctl|machine|lxc)\b/;

/** Whether each unit that is at work has yet to start or stop. */
export async function unitsListed(): Promise<Map<string, boolean>> {
  const lines = (await systemctl(["list-units", "--plain", "--no-legend", "--full"])).split("\n");
  const rows = lines.map((line) => line.trim().split(/\s+/));
  return new Map(
    rows.flatMap(([unit = "", , active = "failed", sub = ""]) =>
      active === "failed" ? [] : [[unit, active !== "active" && !sub.startsWith("auto-restart")] as const],
    ),
  );
}

/** The cgroups of the services and scopes that have a process, by their units. KillMode= may leave one. */
export function populatedUnits(slice = dirname(userSlice())): Map<string, string> {
  return new Map(
    attempt(() => readdirSync(slice), []).flatMap((name): [string, string][] => {
      const path = join(slice, name);
      if (name.endsWith(".slice")) return name === "user.slice" ? [] : [...populatedUnits(path)];
      return /\.(service|scope)$/.test(name) && isPopulated(path) ? [[name.replace(/^_/, ""), path]] : [];
    }),
  );
}

/** Takes a unit's name or cgroup. */
type IsOwn = (unit: string) => boolean;

/** Whether a process of one of the order's units may have moved there, as by `systemd-run --scope` or `su`. */
export function mayBeOwnScope(scope: string, runtimeDirectory: string, isOwn: IsOwn): boolean {
  if (OF_GUESTS.test(basename(scope))) return false;
  if (membersIn(runtimeDirectory, scope).length > 0) return hasOwnTag(scope, runtimeDirectory, isOwn);
  const pids = processesIn(scope);
  const parents = pids.flatMap((pid) => processOf(pid)?.parent ?? []).filter((pid) => !pids.includes(pid));
  // A user's manager adopts orphans too.
  return (
    pids.length > 0 && parents.map(cgroupOf).every((each) => each.endsWith("/init.scope") || isOwn(each))
  );
}

const hasOwnTag = (scope: string, runtimeDirectory: string, isOwn: IsOwn): boolean =>
  membersIn(runtimeDirectory, scope).some(
    (tag) => tag.startsWith(OF_TASK) && isOwn(tag.slice(OF_TASK.length)),
  );

const isSince = (from: Millis, scope: string): boolean =>
  Number(loginFactOf(scope, "MONOTONIC")) / 1000 >= from;

export const hasSessionSince = (from: Millis): boolean => allScopes().some((scope) => isSince(from, scope));

export interface Session {
  readonly unit: string;
  readonly user: string;
  /** Otherwise only its time ties it to the order. */
  readonly isSure: boolean;
}

/** Likewise the sessions since `from`, by systemd's clock. PAMName= opens one for each of the units' `mainPids`. */
export const ownSessionsSince = (
  from: Millis,
  runtimeDirectory: string,
  isOwn: IsOwn,
  mainPids: readonly number[],
): Session[] =>
  allScopes().flatMap((scope) => {
    if (!isSince(from, scope)) return [];
    const leader = Number(loginFactOf(scope, "LEADER"));
    const isSure =
      mainPids.includes(leader) ||
      (isOpenedByProgram(scope) &&
        (isOwn(cgroupOf(processOf(leader)?.parent ?? 0)) || hasOwnTag(scope, runtimeDirectory, isOwn)));
    const mayBe = isOpenedByProgram(scope) && mayBeOwnScope(scope, runtimeDirectory, isOwn);
    return isSure || mayBe ? { unit: basename(scope), user: loginFactOf(scope, "USER"), isSure } : [];
  });

/** Likewise the scopes in users' managers whose processes have all begun since `begunAt`, by the boot-time clock. */
export const ownUserScopesSince = (begunAt: Millis, runtimeDirectory: string, isOwn: IsOwn) =>
  allScopes().flatMap((scope) => {
    const uid = /\/user@(\d+)\.service\/(?!init\.scope)/.exec(scope)?.[1];
    const isNew = processesIn(scope).every((pid) => 10 * (processOf(pid)?.startedAt ?? begunAt) >= begunAt);
    return uid !== undefined && isNew && mayBeOwnScope(scope, runtimeDirectory, isOwn)
      ? { uid: Number(uid), unit: basename(scope) }
      : [];
  });
