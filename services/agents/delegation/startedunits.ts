/**
 * The units that a running member has systemd start. Nothing tells for certain whether such a unit is the member's
 * service, so each one counts that a boot starts too (G14).
 */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { filesOf, STARTED_UNITS } from "../files.ts";
import { hasSystemd, lastReload, systemctl } from "../systemctl.ts";
import { attempt } from "../tags.ts";
import { property } from "../unitstate.ts";
import { unitsStartedBy } from "./askedunits.ts";
import { startersOf, withParts } from "./wrappedunits.ts";

/** A command may ask for a new instance with each request that it serves. */
const NOTED_MAX = 100;

const namesIn = (file: string): string[] => attempt(() => readFileSync(file, "utf8"), "").match(/.+/g) ?? [];

/** Never throws: a start must not fail for a full /run. */
export function noteStartedUnits(folder: string, member: string, calls: readonly string[]): void {
  const units = unitsStartedBy(calls);
  if (units.length === 0) return;
  const file = filesOf(folder, member).startedUnits;
  const all = [...new Set([...namesIn(file), ...units])].slice(0, NOTED_MAX);
  attempt(() => writeFileSync(file, all.join("\n"), { mode: 0o600 }), undefined);
}

/** By member. */
export const startedUnitsIn = (folder: string): [string, string[]][] =>
  readdirSync(folder)
    .filter((file) => file.endsWith(STARTED_UNITS))
    .map((file) => file.slice(0, -STARTED_UNITS.length))
    .map((member) => [member, namesIn(filesOf(folder, member).startedUnits)]);

async function isLasting(unit: string): Promise<boolean> {
  if (!unit.endsWith(".service")) return /\.(socket|timer|path)$/.test(unit);
  const text = await systemctl(["show", "--property=Type,RemainAfterExit", "--", unit]);
  return property("Type", text) !== "oneshot" || property("RemainAfterExit", text) === "yes";
}

/** What to disable so that this machine's boot starts none of these units and their parts. Tasks do not count. */
export async function enabledAmong(units: readonly string[]): Promise<string[]> {
  const enabled: string[] = [];
  for (const unit of hasSystemd() ? await withParts(units) : [])
    if (await isLasting(unit)) enabled.push(...(await startersOf([unit])));
  return [...new Set(enabled)];
}

/** `enabledAmong` for regular questions. It asks systemd again only after a reload. */
export function cachedEnabledAmong(): typeof enabledAmong {
  const answers = new Map<string, string[]>();
  let reload = 0;
  return async (units) => {
    if (reload !== lastReload()) answers.clear();
    reload = lastReload();
    const key = `${reload} ${units}`;
    const answer = answers.get(key) ?? (await enabledAmong(units));
    answers.set(key, answer);
    return answer;
  };
}
