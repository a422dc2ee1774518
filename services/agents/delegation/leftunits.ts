/** Stops the units that a resource with hard proofs has asked for, and that its own stop has left (G14). */

import type { Millis } from "../../../consensus/core/types.ts";
import { endRemains, isPopulated } from "../cgroup.ts";
import { hasOwnGuard } from "../reserved.ts";
import { isShuttingDown, systemctl } from "../systemctl.ts";
import { OF_TASK, scopesOf } from "../tags.ts";
import { plainStates, type UnitState, unitStates } from "../unit.ts";
import { listProperty } from "../unitstate.ts";
import { connectionsOf, isMachinesOwn, isTrigger, STOP_ROUNDS, unitRuns } from "./begununits.ts";
import { endLeftBy } from "./tasktags.ts";
import { nameOfUserUnit, stopUserUnits, unneededAmong, userUnitNamed } from "./userunits.ts";

/** How long a shutdown waits for a unit's stop to begin. */
const SHUTDOWN_MS: Millis = 5000;

/** The active services and triggers that need or start a unit. */
export async function usersOf(unit: string): Promise<string[]> {
  const ties = ["RequiredBy", "BoundBy", "TriggeredBy"];
  const tied = listProperty(await systemctl(["show", `--property=${ties}`, "--", unit]), ...ties);
  const users = tied.filter((each) => !each.endsWith(".target"));
  return users.length === 0
    ? []
    : [...(await unitStates(users))].flatMap(([each, { active }]) => (active === "active" ? each : []));
}

/** Those whose socket is closed, by the name that it has or would have. Its connections outlast it. */
async function closedAmong(templates: readonly string[]): Promise<string[]> {
  const sockets = templates.map((unit) => unit.replace("@.service", ".socket"));
  const states = sockets.length === 0 ? [] : [...(await plainStates(sockets))];
  return states.flatMap(([unit, state]) => (state.active === "active" ? [] : unit));
}

export interface Asked {
  readonly units: readonly string[];
  /** Those that the units pull in. */
  readonly tasks: readonly string[];
  /** Those of the units for which the member is refused. They are not the machine's, even if they are enabled. */
  readonly refused?: readonly string[];
}

/** Any other may have prepared the machine, as a package's firewall does. */
async function tasksAtWork(runtimeDirectory: string, tasks: readonly string[]): Promise<string[]> {
  const isAtWork = (unit: string, { busy, cgroup, active, isSites, endsBy }: UnitState): boolean =>
    busy ||
    (active === "active" && isSites === true && endsBy !== undefined) ||
    isPopulated([cgroup, ...scopesOf(runtimeDirectory, OF_TASK + unit)]);
  const states = tasks.length === 0 ? [] : [...(await unitStates(tasks))];
  return states.flatMap(([unit, state]) => (isAtWork(unit, state) ? unit : []));
}

/** Stops those that still run, unless the machine has a use of its own for them. Returns their names. */
export async function stopLeftUnits(
  runtimeDirectory: string,
  { units, tasks, refused = [] }: Asked,
  timeout: Millis,
): Promise<string[]> {
  const ofUsers = await stopUserUnits(await unneededAmong(units.flatMap(userUnitNamed)), timeout);
  const ofSystem = units.filter((unit) => userUnitNamed(unit).length === 0);
  const templates = ofSystem.filter((unit) => unit.endsWith("@.service"));
  const named = ofSystem.filter((unit) => !templates.includes(unit));
  const stopped = new Set(ofUsers.map(nameOfUserUnit));
  // A unit's stop may start its follower, and that may start the unit again.
  for (let round = 0; ; round++) {
    const atWork = [
      ...named,
      ...(await tasksAtWork(runtimeDirectory, tasks)),
      ...connectionsOf(await closedAmong(templates)),
    ];
    const idle = tasks.filter((unit) => !atWork.includes(unit));
    const ended = await stopSystemUnits(atWork, idle, refused, timeout);
    if (ended.length === 0) break;
    if (round === STOP_ROUNDS) throw new Error(`something starts ${ended.join(", ")} again`);
    for (const unit of ended) stopped.add(unit);
  }
  // A unit that is spared has its sessions for a use of its own.
  const runs = unitRuns();
  const isOver = (unit: string): boolean =>
    !runs.has(unit) && connectionsOf([unit.replace("@.service", ".socket")]).length === 0;
  for (const unit of [...ofSystem, ...tasks].filter((each) => each.endsWith(".service") && isOver(each)))
    await endLeftBy(runtimeDirectory, unit, timeout);
  return [...stopped];
}

/** The `idle` are not stopped, but are no reason to spare what they need. */
async function stopSystemUnits(
  asked: readonly string[],
  idle: readonly string[],
  refused: readonly string[],
  timeout: Millis,
): Promise<string[]> {
  const others = [...asked, ...idle].filter((unit) => !hasOwnGuard(unit));
  if (others.length === 0) return [];
  const states = await unitStates(others);
  const cgroupsOf = (unit: string): string[] => (unit.endsWith(".service") ? [states.get(unit)!.cgroup] : []);
  const isAtWork = (unit: string, { busy, active }: UnitState): boolean =>
    busy || !["inactive", "failed"].includes(active) || isPopulated(cgroupsOf(unit));
  let left = [...states].flatMap(([unit, state]) =>
    isAtWork(unit, state) && (refused.includes(unit) || !isMachinesOwn(unit, state)) ? unit : [],
  );
  // A trigger is no use of a run that a refused member has begun.
  const usesOf = async (unit: string): Promise<string[]> =>
    (await usersOf(unit)).filter((each) => !(refused.includes(unit) && isTrigger(each)));
  const users = new Map(await Promise.all(left.map(async (unit) => [unit, await usesOf(unit)] as const)));
  // What a spared unit needs is spared too.
  for (const _ of users)
    left = left.filter((unit, _, all) => users.get(unit)!.every((each) => all.includes(each)));
  left = left.filter((unit) => !idle.includes(unit));
  if (left.length === 0) return [];
  // At a shutdown, systemd stops some units only after this daemon.
  if (await isShuttingDown()) {
    await systemctl(["stop", "--", ...left], SHUTDOWN_MS).catch(() => {});
    left = [...(await unitStates(left))].flatMap(([unit, { active }]) =>
      active === "deactivating" ? unit : [],
    );
  }
  if (left.length > 0) await systemctl(["stop", "--", ...left], timeout);
  await endRemains(left.flatMap(cgroupsOf), timeout);
  return left;
}
