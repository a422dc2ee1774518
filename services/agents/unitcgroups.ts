/** Records each unit's cgroups in a file, so that a restarted daemon finds them. */
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";

export interface UnitCgroup {
  readonly unit: string;
  readonly cgroup: string;
  /** Units that come and go with it. */
  readonly parts: readonly { readonly unit: string; readonly cgroup: string }[];
}
const ENDING = ".unit";

/** `unit` may be an alias, which can go or pass to another unit. A cgroup has the unit's own name. Pure. */
export function ownNameOf({ unit, cgroup }: Pick<UnitCgroup, "unit" | "cgroup">): string {
  const own = basename(cgroup).replace(/^_/, "");
  return own.endsWith(".service") ? own : unit;
}

export function recordUnitCgroup(folder: string, name: string, place: UnitCgroup): void {
  const lines = [place, ...place.parts].map(({ unit, cgroup }) => `${unit}\n${cgroup}\n`);
  writeFileSync(join(folder, name + ENDING), lines.join(""), { mode: 0o600 });
}

export const hasUnitCgroup = (folder: string, name: string): boolean =>
  existsSync(join(folder, name + ENDING));

export function forgetUnitCgroup(folder: string, name: string): void {
  rmSync(join(folder, name + ENDING), { force: true });
}

/** The records by service name. Malformed records are skipped. */
export function recallUnitCgroups(folder: string): Map<string, UnitCgroup> {
  const places = new Map<string, UnitCgroup>();
  for (const file of readdirSync(folder)) {
    if (!file.endsWith(ENDING)) continue;
    const lines = readFileSync(join(folder, file), "utf8").split("\n");
    const found = lines.flatMap((unit, i) => {
      const cgroup = lines[i + 1];
      return i % 2 === 0 && unit !== "" && cgroup?.startsWith("/") ? [{ unit, cgroup }] : [];
    });
    const [first, ...parts] = found;
    if (first !== undefined) places.set(file.slice(0, -ENDING.length), { ...first, parts });
  }
  return places;
}
