/**
 * The units that a running member has systemd start. Nothing tells for certain whether such a unit is the member's
 * service, so each one counts that a boot starts too (G14).
 */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { isPopulated } from "../cgroup.ts";
import { filesOf, STARTED_UNITS } from "../files.ts";
import { hasOwnGuard } from "../reserved.ts";
import { hasSystemd, lastReload, systemctl } from "../systemctl.ts";
import { attempt } from "../tags.ts";
import { unitStates } from "../unit.ts";
import { property } from "../unitstate.ts";
import { unitsStartedBy } from "./askedunits.ts";
import { unitRuns } from "./begununits.ts";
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

/** A task ends by itself. */
export async function isLasting(unit: string): Promise<boolean> {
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

/** Those of the units that run here, although they are no members and no running member has asked for them. */
export async function straysAmong(folder: string, units: readonly string[]): Promise<string[]> {
  const others = units.filter((unit) => !hasOwnGuard(unit) && !/\.(target|mount)$/.test(unit));
  if (others.length === 0) return [];
  // A server also works while it starts or stops, and may outlast its stop.
  const active = [...(await unitStates(others))].filter(
    ([, { active, busy, cgroup }]) => busy || isPopulated(cgroup) || !/^(inactive|failed)$/.test(active),
  );
  if (active.length === 0) return [];
  const asked = await withParts(startedUnitsIn(folder).flatMap(([, started]) => started));
  return active.flatMap(([unit, { names }]) => (names.some((name) => asked.includes(name)) ? [] : unit));
}

/** `enabledAmong` and `straysAmong` for regular questions. It asks systemd again only after a change. */
export function unleasedUnitsIn(folder: string): typeof enabledAmong {
  let known = { version: "", answers: new Map<string, string[]>() };
  return async (units) => {
    if (!hasSystemd()) return [];
    const version = `${lastReload()} ${[...unitRuns().keys()]} ${startedUnitsIn(folder)}`;
    if (version !== known.version) known = { version, answers: new Map() };
    const { answers } = known;
    const answer = answers.get(`${units}`) ?? [
      ...(await enabledAmong(units)),
      ...(await straysAmong(folder, await withParts(units))),
    ];
    answers.set(`${units}`, answer);
    return answer;
  };
}
