/** Lists what is alive in the system's manager, also where systemd's own states do not show it (G14). */
import { readdirSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { Millis } from "../../../consensus/core/types.ts";
import { isPopulated, processesIn } from "../cgroup.ts";
import { cgroupOf, processOf } from "../resources/strays.ts";
import { systemctl } from "../systemctl.ts";
import { allScopes, attempt, membersIn, userSlice } from "../tags.ts";
import { isOpenedByProgram, loginFactOf, mayBeOpenedFrom } from "./launchers.ts";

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

type IsOwn = (cgroup: string) => boolean;

/** Whether a process of one of the order's units may have moved there, as by `systemd-run --scope`. */
export function mayBeOwnScope(scope: string, runtimeDirectory: string, isOwn: IsOwn): boolean {
  if (OF_GUESTS.test(basename(scope)) || membersIn(runtimeDirectory, scope).length > 0) return false;
  const pids = processesIn(scope);
  const parents = pids.flatMap((pid) => processOf(pid)?.parent ?? []).filter((pid) => !pids.includes(pid));
  return parents.every((pid) => pid === 1 || isOwn(cgroupOf(pid)));
}

/** Likewise the sessions of `su` that have begun since `from`, by systemd's clock. */
export const ownSessionsSince = (from: Millis, runtimeDirectory: string, isOwn: IsOwn): string[] =>
  allScopes()
    .filter(
      (scope) =>
        isOpenedByProgram(scope) &&
        Number(loginFactOf(scope, "MONOTONIC")) / 1000 >= from &&
        isPopulated(scope) &&
        membersIn(runtimeDirectory, scope).length === 0 &&
        mayBeOpenedFrom(scope, isOwn),
    )
    .map((scope) => basename(scope));
