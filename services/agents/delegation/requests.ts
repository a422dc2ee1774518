/**
 * What a resource with hard proofs asks of other servers (G14). That is no fault, but its stop may forget a unit, and
 * its group may lose those proofs.
 */

import { existsSync } from "node:fs";
import { setTimeout as wait } from "node:timers/promises";
import type { Millis } from "../../../consensus/core/types.ts";
import { messageOf } from "../../../errors.ts";
import { bootNow } from "../../../network/kernel/clock.ts";
import { endRemains, isPopulated } from "../cgroup.ts";
import { hasOwnGuard } from "../reserved.ts";
import { hasSystemd, isShuttingDown, systemctl } from "../systemctl.ts";
import { monotonicNow, type UnitState, unitStates } from "../unit.ts";
import { listProperty } from "../unitstate.ts";
import { armedAmong, namesToStart, needsOf, servicesAskedBy } from "./askedunits.ts";
import {
  isDisabled,
  STOP_ROUNDS,
  serviceOf,
  type UnitRuns,
  unitRuns,
  unitsAtWork,
  unitsMadeSince,
} from "./begununits.ts";
import { type Call, watchCalls } from "./calls.ts";
import { asksFor, isMachinesOwn } from "./command.ts";
import { guestServerAskedBy } from "./guests.ts";
import { LAUNCH_MS } from "./launchedwork.ts";
import { launcherAskedBy, OF_USERS } from "./launchers.ts";
import type { Trial } from "./resource.ts";
import {
  nameOfUserUnit,
  namesOrderedBy,
  stopUserUnits,
  unneededAmong,
  userUnitNamed,
  userUnitsOrdered,
} from "./userunits.ts";

const makesUnit = ([program = ""]: readonly string[]): boolean => program.endsWith("systemd-run");

/** The start time of a process is this coarse. */
const TICK_MS: Millis = 20;
/** How long a shutdown waits for a unit's stop to begin. */
const SHUTDOWN_MS: Millis = 5000;

/** By the member: resolves when its requests so far are noted. */
const noting = new Map<string, Promise<unknown>>();
export const requestsNoted = (name: string) => noting.get(name);

/** The units that a call has led to so far. It `isOpen` while a task is at work, which may yet leave or start more. */
interface Found {
  readonly units: readonly string[];
  readonly isOpen: boolean;
}

/** With what those pull in. `since` is by systemd's clock. */
async function newUnitsOf(call: readonly string[], before: UnitRuns, since: Millis): Promise<Found> {
  const made = (makesUnit(call) ? await unitsMadeSince(before, since) : [])
    .filter((each) => each.isTransient && asksFor(call.join(" "), each))
    .flatMap(({ unit }) => [unit, serviceOf(unit)]);
  const [asked, needs] = await Promise.all([
    servicesAskedBy(call),
    needsOf(call, since, { readsServers: true }),
  ]);
  const needed = needs.services.length === 0 ? [] : [...(await unitStates(needs.services))];
  const servers = needed.flatMap(([unit, { type, busy, cgroup }]) =>
    type !== "oneshot" || (!busy && isPopulated(cgroup)) ? unit : [],
  );
  const armed = (await armedAmong(needs.triggers, since)).flatMap(({ unit, starts }) => [unit, ...starts]);
  // An earlier run of the script may have left it.
  const disabled = (await unitsAtWork(asked, before)).flatMap(({ unit, state }) =>
    state !== undefined && isDisabled(state) ? unit : [],
  );
  const others = [...asked, ...servers, ...armed].filter(
    (unit) => !before.has(unit) || disabled.includes(unit),
  );
  return {
    units: [...made, ...others],
    isOpen: needed.some(([, { type, busy }]) => type === "oneshot" && busy),
  };
}

/** In the system's manager and in those of users. */
async function lookAt({ words, ids, begunAt }: Call, before: UnitRuns, since: Millis) {
  const client = launcherAskedBy(words.join(" "))?.name ?? "";
  // The `--user` of a call of `systemd-run` may be its program's.
  const [ofSystem, ofUsers] = await Promise.all([
    newUnitsOf(words, before, since),
    client in OF_USERS ? userUnitsOrdered(client, namesOrderedBy(words, ids[0]), begunAt - TICK_MS) : [],
  ]);
  return {
    units: [...ofSystem.units, ...ofUsers.map(nameOfUserUnit)],
    hasArrived:
      ofSystem.units.length > 0 ||
      ofUsers.some(({ isAtWork }) => isAtWork) ||
      !(makesUnit(words) || client in OF_USERS),
    isOpen: ofSystem.isOpen || ofUsers.some(({ isAtWork, isPassing }) => isAtWork && isPassing),
  };
}

/** `seen` gets each request, with the units that it starts. One may come after the start has ended. */
export function watchRequests(
  caller: Pick<Trial, "name" | "cgroup" | "warn"> & { readonly tag: number },
  lasts: Millis,
  ofOthers: readonly string[],
  over: AbortSignal,
  seen: (units: readonly string[]) => void,
): void {
  const before = new Map([...unitRuns()].filter(([unit]) => !ofOthers.includes(unit)));
  const [since, until] = [monotonicNow(), bootNow() + lasts];
  async function note(call: Call): Promise<void> {
    if (!hasSystemd()) return seen([]);
    for (let goesOn = true; goesOn; ) {
      await wait(LAUNCH_MS);
      // A slow login may keep the client from giving its order.
      const isCalling = existsSync(`/proc/${call.pid}`);
      const { units, hasArrived, isOpen } = await lookAt(call, before, since);
      seen(units);
      goesOn = (isOpen || (isCalling && !hasArrived)) && !over.aborted && bootNow() < until;
    }
  }
  const listener = (call: Call): void => {
    const { words } = call;
    const isRequest =
      namesToStart(words).length > 0 ||
      makesUnit(words) ||
      launcherAskedBy(words.join(" ")) ||
      guestServerAskedBy(words);
    if (!isRequest || bootNow() > until) return;
    const noted = note(call).catch((error) =>
      caller.warn(`what it has asked of ${words[0]} was not noted: ${messageOf(error)}`),
    );
    noting.set(
      caller.name,
      Promise.resolve(noting.get(caller.name)).then(() => noted),
    );
  };
  if (!over.aborted) void watchCalls(caller.cgroup, { tag: caller.tag, youth: 0, until, listener }, over);
}

/** The active services and triggers that need or start a unit. */
export async function usersOf(unit: string): Promise<string[]> {
  const ties = ["RequiredBy", "BoundBy", "TriggeredBy"];
  const tied = listProperty(await systemctl(["show", `--property=${ties}`, "--", unit]), ...ties);
  const users = tied.filter((each) => !each.endsWith(".target"));
  return users.length === 0
    ? []
    : [...(await unitStates(users))].flatMap(([each, { active }]) => (active === "active" ? each : []));
}

/** Stops those that still run, unless the machine has a use of its own for them. Returns their names. */
export async function stopLeftUnits(asked: readonly string[], timeout: Millis): Promise<string[]> {
  const ofUsers = await stopUserUnits(await unneededAmong(asked.flatMap(userUnitNamed)), timeout);
  const ofSystem = asked.filter((unit) => userUnitNamed(unit).length === 0);
  const stopped = new Set(ofUsers.map(nameOfUserUnit));
  for (let round = 0, count = -1; round < STOP_ROUNDS && count < stopped.size; round++) {
    count = stopped.size;
    for (const unit of await stopSystemUnits(ofSystem, timeout)) stopped.add(unit);
  }
  return [...stopped];
}

async function stopSystemUnits(asked: readonly string[], timeout: Millis): Promise<string[]> {
  const others = asked.filter((unit) => !hasOwnGuard(unit));
  if (others.length === 0) return [];
  const states = await unitStates(others);
  const cgroupsOf = (unit: string): string[] => (unit.endsWith(".service") ? [states.get(unit)!.cgroup] : []);
  const isAtWork = (unit: string, { busy, active }: UnitState): boolean =>
    busy || !["inactive", "failed"].includes(active) || isPopulated(cgroupsOf(unit));
  let left = [...states].flatMap(([unit, state]) =>
    isAtWork(unit, state) && !isMachinesOwn(unit, state) ? unit : [],
  );
  const users = new Map(await Promise.all(left.map(async (unit) => [unit, await usersOf(unit)] as const)));
  // What a spared unit needs is spared too.
  for (const _ of users)
    left = left.filter((unit, _, all) => users.get(unit)!.every((each) => all.includes(each)));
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
