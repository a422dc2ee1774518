/**
 * Notes the timers, paths and sockets among the parts of a member. An edit can take one out of the unit. It
 * then stays active, and would go on starting its job after the member's stop (G8).
 */
import { appendFileSync, existsSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import type { Millis } from "../../consensus/core/types.ts";
import { ARMED, DROP_IN, filesOf, type ServiceFiles } from "./files.ts";
import { systemctl } from "./systemctl.ts";
import { attempt } from "./tags.ts";
import { plainStates, runs, stateWithin, type UnitState } from "./unit.ts";
import { hasUnitCgroup } from "./unitcgroups.ts";
import { isOfBoot } from "./unitstate.ts";

const ENDING = `.env${ARMED}`;

export const armedIn = ({ armed }: ServiceFiles): string[] =>
  existsSync(armed) ? readFileSync(armed, "utf8").split("\n").filter(Boolean) : [];

export function noteArmed(files: ServiceFiles, triggers: readonly string[]): void {
  const known = triggers.length === 0 ? [] : armedIn(files);
  const lines = triggers.flatMap((unit) => (known.includes(unit) ? [] : `${unit}\n`));
  if (lines.length > 0) appendFileSync(files.armed, lines.join(""), { mode: 0o600 });
}

/**
 * Leaves the unit's present ones to its own stop, those of `others` to theirs, and those that the boot now starts.
 * Throws if one does not stop.
 */
export async function stopFormerTriggers(
  { files, others }: { readonly files: ServiceFiles; readonly others: () => readonly ServiceFiles[] },
  unit: string,
  timeout: Millis,
): Promise<void> {
  const noted = armedIn(files);
  if (noted.length === 0) return;
  const { armed = [] } = await stateWithin(unit, timeout);
  const former = noted.filter((each) => !armed.includes(each));
  await disarm(former, (each) => others().flatMap(armedIn).includes(each), timeout);
}

/**
 * A start that a standby has skipped has still started the unit's triggers, and an edit may lead those to other work
 * (R15). Stops the `present` and the former ones of all members that do not run here.
 */
export async function stopIdleTriggers(
  folder: string,
  present: ReadonlyMap<string, readonly string[]>,
): Promise<void> {
  const noted = readdirSync(folder).flatMap((file) =>
    file.endsWith(ENDING) ? file.slice(0, -ENDING.length) : [],
  );
  const names = [...new Set([...noted, ...present.keys()])];
  const isIdle = (name: string): boolean =>
    !hasUnitCgroup(folder, name) && !existsSync(filesOf(folder, name).permit);
  const triggersOf = (name: string) => [...armedIn(filesOf(folder, name)), ...(present.get(name) ?? [])];
  // A start may begin while systemd is asked.
  const isTaken = (unit: string): boolean =>
    names.some((name) => !isIdle(name) && triggersOf(name).includes(unit));
  await disarm([...new Set(names.filter(isIdle).flatMap(triggersOf))], isTaken);
  for (const name of names.filter(isIdle)) {
    if (isDeepStrictEqual(armedIn(filesOf(folder, name)), present.get(name))) continue;
    rmSync(filesOf(folder, name).armed, { force: true });
    // A full folder must not keep a unit from its reservation.
    attempt(() => noteArmed(filesOf(folder, name), present.get(name) ?? []), undefined);
  }
}

async function disarm(
  triggers: readonly string[],
  isTaken: (unit: string) => boolean,
  timeout?: Millis,
): Promise<void> {
  if (triggers.length === 0) return;
  const active: string[] = [];
  for (const [unit, state] of await plainStates(triggers))
    if (runs(state) && !(await isMachines(state))) active.push(unit);
  const free = active.filter((unit) => !isTaken(unit));
  if (free.length > 0) await systemctl(["stop", "--", ...free], timeout);
}

const wantersOf = ({ wantedBy, heldBy = [] }: UnitState): string[] => [...wantedBy, ...heldBy];

/** Whether the boot starts it, also by way of units that are no members. */
async function isMachines(trigger: UnitState): Promise<boolean> {
  const seen = new Set<string>();
  for (let states = [trigger]; !states.flatMap(wantersOf).some(isOfBoot);) {
    const wanters = new Set(states.flatMap(wantersOf)).difference(seen);
    if (wanters.size === 0) return false;
    for (const unit of wanters) seen.add(unit);
    states = [...(await plainStates([...wanters])).values()].filter(
      ({ dropIns }) => !dropIns.some((file) => file.endsWith(`/${DROP_IN}`)),
    );
  }
  return true;
}
