/** What a member has asked of a user's own systemd. Its processes show too little: they come late, or again (G14). */

import { basename, join } from "node:path";
import type { Millis } from "../../../consensus/core/types.ts";
import { bootNow } from "../../../network/kernel/clock.ts";
import { cgroupMount, endRemains, isPopulated } from "../cgroup.ts";
import { userSlice } from "../tags.ts";
import { monotonicNow } from "../unit.ts";
import { slicePath } from "../unitstate.ts";
import { instanceOf, namesInOrder } from "./askedunits.ts";
import { STOP_ROUNDS } from "./begununits.ts";
import { launcherAskedBy, OF_USERS } from "./launchers.ts";
import { hasHung, lingers, order, type State, statesOf, uidOf, usersWithManager } from "./usermanager.ts";

const STOP_MS: Millis = 30_000;
const STARTS = ["Requires", "Wants", "BindsTo", "Upholds", "Triggers", "OnSuccess", "OnFailure"];
const OF_WORK = ["Id", "ActiveState", "Job", "UnitFileState", "ControlGroup"];
const NEEDS = ["RequiredBy", "BoundBy", "TriggeredBy"];
const SHOWN = [
  ...OF_WORK,
  "Names",
  "LoadState",
  "Type",
  "Accept",
  "ExecStart",
  "InactiveExitTimestampMonotonic",
  ...STARTS,
];
const LOADED = ["*.service", "*.timer", "*.socket", "*.path", "*.target"];
const ROOT = "default.target";
const WORKS = /\.(service|timer|socket|path)$/;

export interface UserUnit {
  readonly uid: number;
  readonly unit: string;
}

export interface FoundUnit extends UserUnit {
  /** Otherwise it only may begin, as the service of a timer. */
  readonly isAtWork: boolean;
  /** It has not run before the order, which leads to it. */
  readonly isOwn: boolean;
  /** A task that has yet to end. */
  readonly isPassing: boolean;
}

const isAtWork = ({ ActiveState = "", Job }: State): boolean =>
  !!Job || !/^(inactive|failed)$/.test(ActiveState);
/** systemctl quotes a name that has a backslash. */
const namesIn = (state: State | undefined, lists: readonly string[]): string[] =>
  lists.flatMap((key) => state?.[key]?.match(/[^\s"]+/g) ?? []).map((name) => name.replaceAll("\\\\", "\\"));
const isRoot = ({ Names = "" }: State): boolean => Names.split(" ").includes(ROOT);
/** It has not been active since before that time. */
const isNewSince = (from: number, { InactiveExitTimestampMonotonic, ActiveState = "" }: State): boolean =>
  Number(InactiveExitTimestampMonotonic) >= from || /^(inactive|failed)$/.test(ActiveState);
const stemOf = (unit = ""): string => unit.replace(/\.\w+$/, "");

/**
 * The units that a call starts, or the words by which that of `systemd-run` is known. Each is "USER/NAME", with an
 * empty user if the call ended before its `caller` was read. Pure.
 */
export function namesOrderedBy(call: readonly string[], caller?: number): string[] {
  const user = / (?:-[a-z]*M ?|--machine[= ])([^@\s/]*)@/.exec(call.join(" "))?.[1] || (caller ?? "");
  const names =
    basename(call[0]!) === "systemd-run"
      ? call.map((word) => word.replace(/^--unit=/, ""))
      : namesInOrder(call.map((word) => (word === "isolate" ? "start" : word)));
  // `enable` also takes the path of a unit's file.
  const orders = names.map((name) => basename(name));
  // Root's variables may lead to anyone's bus.
  return (user === 0 ? [user, ""] : [user]).flatMap((each) => orders.map((name) => `${each}/${name}`));
}

/** Whether the call may have a user's manager start a unit. Pure. */
export const isUsersOrder = (call: readonly string[]): boolean =>
  (launcherAskedBy(call.join(" "))?.name ?? "") in OF_USERS;

/** The same for a step of a shell's text, because the watcher may miss its call. Pure. */
export function namesInStep(client: string, step: string): string[] {
  const words = step.split(/[\s"']+/).filter((word) => /^[\w@:./=\\-]+$/.test(word));
  const first = client in OF_USERS ? words.findIndex((word) => basename(word) === client) : -1;
  return first < 0 ? [] : namesOrderedBy(words.slice(first));
}

/** The units that `systemd-run` has made since `from` for a program or name among the words, with their triggers. */
function madeFor(words: readonly string[], all: readonly State[], from: number): State[] {
  const transient = all.filter(({ UnitFileState }) => UnitFileState === "transient");
  const older = transient.flatMap((state) => (isNewSince(from, state) ? [] : stemOf(state.Id)));
  const made = transient.filter(({ Id }) => !older.includes(stemOf(Id)));
  const stems = made.flatMap(({ Id, ExecStart = "" }) => {
    const marks = [Id, stemOf(Id), /path=\S*?([^/\s]+) /.exec(ExecStart)?.[1]];
    return words.some((word) => marks.includes(word)) ? stemOf(Id) : [];
  });
  return made.filter(({ Id }) => stems.includes(stemOf(Id)));
}

/** Those units, and all that they may start. */
function reachOf(roots: readonly State[], all: readonly State[]): Set<string | undefined> {
  const byId = new Map(all.map((state) => [state.Id, state]));
  const reached = new Set(roots.map(({ Id }) => Id));
  for (const id of reached) for (const name of namesIn(byId.get(id), STARTS)) reached.add(name);
  return reached;
}

/**
 * What counts as the work of an order for the `named` units: those and what they may start. If one has begun since
 * `from`, so does each other unit that has, because that one may have asked for it. What the manager starts by itself
 * is exempt, unless the order has named and begun it. Pure.
 */
function workAmong(all: readonly State[], named: readonly State[], from: number): Omit<FoundUnit, "uid">[] {
  const isNew = (state: State): boolean => isNewSince(from, state);
  const isNamed = (state: State): boolean => named.some(({ Id }) => Id === state.Id);
  // The order may just have enabled a target.
  const unordered = all.filter((state) => !(isNamed(state) && isNew(state)));
  const [ofManager, ordered] = [reachOf(all.filter(isRoot), unordered), reachOf(named, all)];
  const mayHaveAsked =
    named.length === 0 || named.some((state) => state.LoadState === "loaded" && isNew(state));
  return all.flatMap((state) => {
    const { Id: unit = "" } = state;
    const isManagers = ofManager.has(unit) || /^dbus\b/.test(unit);
    const counts = isNamed(state)
      ? isNew(state) || !isManagers
      : isNew(state) && !isManagers && (ordered.has(unit) || (mayHaveAsked && isAtWork(state)));
    if (!counts || !WORKS.test(unit) || state.LoadState === "not-found") return [];
    const isPassing = state.Type === "oneshot" && state.ActiveState !== "active";
    const found = { unit, isAtWork: isAtWork(state), isOwn: isNew(state) && ordered.has(unit), isPassing };
    return state.Accept === "yes"
      ? [found, { ...found, unit: `${stemOf(unit)}@*.service`, isAtWork: false }]
      : found;
  });
}

async function workIn(uid: number, spelt: readonly string[], words: readonly string[], from: number) {
  // systemd forgets a unit that has ended, and loads it again if it is named.
  const asked = await statesOf(uid, SHOWN, spelt).catch((error) =>
    hasHung(error) ? Promise.reject(error) : [],
  );
  // A unit is at work for as long as KillMode= has left a process.
  const loaded = (await statesOf(uid, SHOWN, LOADED)).map((state) =>
    !isAtWork(state) && isPopulated(cgroupsOf(uid, state)) ? { ...state, ActiveState: "active" } : state,
  );
  const all = [...asked.filter(({ Id }) => !loaded.some((state) => state.Id === Id)), ...loaded];
  return workAmong(all, spelt.length > 0 ? asked : madeFor(words, all, from), from);
}

/** The work of a client's orders for these names, as `namesOrderedBy` has them. */
export async function userUnitsOrdered(
  client: string,
  names: readonly string[],
  since: Millis,
): Promise<FoundUnit[]> {
  const from = 1000 * (monotonicNow() - (bootNow() - since));
  const orders = names.map((name) => name.split("/") as [user: string, name: string]);
  const users = [...new Set(orders.map(([user]) => user))];
  const uids = await Promise.all(users.map(uidOf));
  async function ofUser(uid: number): Promise<FoundUnit[]> {
    const words = orders.flatMap(([user, name]) => ((uids[users.indexOf(user)] ?? uid) === uid ? name : []));
    if (words.length === 0) return [];
    const spelt = client === "systemd-run" ? [] : words;
    const found = await workIn(uid, spelt, words, from).catch((error) => (hasHung(error) ? null : []));
    // A manager that hangs may yet obey.
    if (found === null)
      return spelt.map((unit) => ({ uid, unit, isAtWork: true, isOwn: false, isPassing: false }));
    // An unknown user stands for each in whose manager something has begun.
    const isMeant = uids.includes(uid) || found.some(({ isOwn }) => isOwn);
    return isMeant ? found.map((each) => ({ ...each, uid })) : [];
  }
  return (await Promise.all(usersWithManager().map(ofUser))).flat();
}

/** What has begun in any user's manager since `from`, by systemd's clock, and may last. A hung manager is left out. */
export async function userUnitsBegunSince(from: Millis): Promise<UserUnit[]> {
  const ofUser = async (uid: number): Promise<UserUnit[]> =>
    (await workIn(uid, [], [], 1000 * from).catch(() => [])).map(({ unit }) => ({ uid, unit }));
  return (await Promise.all(usersWithManager().map(ofUser))).flat();
}

/** The units that this user's manager starts by itself. */
export async function startedByManager(uid: number): Promise<ReadonlySet<string | undefined>> {
  const all = await statesOf(uid, SHOWN, LOADED);
  return reachOf(all.filter(isRoot), all).add(ROOT);
}

/** Nothing for a path outside that user's own cgroups, which only its manager's word names. */
const cgroupsOf = (uid: number, { ControlGroup = "" }: State): string[] =>
  ControlGroup.includes(`/user@${uid}.service/`) && /^(\/[^./][^/]*)+\.service$/.test(ControlGroup)
    ? [cgroupMount() + ControlGroup]
    : [];

/** Where those services and scopes run or will. A hung manager starts nothing, and is left out. */
export async function cgroupsOfUserUnits(units: readonly UserUnit[]): Promise<[UserUnit, string][]> {
  async function ofUser(uid: number): Promise<[UserUnit, string][]> {
    const own = units.filter((each) => each.uid === uid && /\.(service|scope)$/.test(each.unit));
    const manager = join(userSlice(), `user-${uid}.slice`, `user@${uid}.service`);
    const states = await statesOf(
      uid,
      ["Id", "Slice"],
      own.map(({ unit }) => instanceOf(unit)),
    ).catch(() => []);
    return own.flatMap((each): [UserUnit, string][] => {
      const { Id = "", Slice = "" } = states.find(({ Id }) => Id === instanceOf(each.unit)) ?? {};
      return /^[\w:\\-]+\.slice$/.test(Slice) ? [[each, join(manager, slicePath(Slice), Id)]] : [];
    });
  }
  return (await Promise.all([...new Set(units.map(({ uid }) => uid))].map(ofUser))).flat();
}

/** Those that run, or will. So does one whose manager runs and gives no answer. */
export async function atWorkAmong(units: readonly UserUnit[]): Promise<UserUnit[]> {
  const works = ({ uid, unit }: UserUnit): Promise<boolean> =>
    statesOf(uid, OF_WORK, [unit]).then(
      (states) => states.some((state) => isAtWork(state) || isPopulated(cgroupsOf(uid, state))),
      hasHung,
    );
  const answers = await Promise.all(units.map(works));
  return units.filter((_, i) => answers[i]);
}

/** The units that the boot starts in that manager, and the running ones that need or start each other unit. */
async function usesIn(uid: number): Promise<(unit: string) => string[]> {
  const all = await statesOf(uid, [...SHOWN, ...NEEDS], LOADED);
  const ofBoot = (await lingers(uid)) ? reachOf(all.filter(isRoot), all) : new Set();
  const running = all.flatMap(({ Id = "", ActiveState }) =>
    ActiveState === "active" && WORKS.test(Id) ? Id : [],
  );
  const stateOf = (unit: string) => all.find(({ Id }) => Id === unit);
  return (unit) =>
    ofBoot.has(unit) ? [ROOT] : namesIn(stateOf(unit), NEEDS).filter((each) => running.includes(each));
}

/** Without those that the boot starts, or that a running unit outside the list needs or starts. */
export async function unneededAmong(units: readonly UserUnit[]): Promise<UserUnit[]> {
  const uids = [...new Set(units.map(({ uid }) => uid))];
  const uses = await Promise.all(uids.map((uid) => usesIn(uid).catch(() => () => [])));
  let left = [...units];
  // What a spared unit needs is spared too.
  for (const _ of units)
    left = left.filter((each, _, all) =>
      uses[uids.indexOf(each.uid)]!(each.unit).every((user) =>
        all.some(({ uid, unit }) => uid === each.uid && unit === user),
      ),
    );
  return left;
}

async function stopUserUnit({ uid, unit }: UserUnit, timeout: Millis): Promise<void> {
  const cgroups = (await statesOf(uid, OF_WORK, [unit])).flatMap((state) => cgroupsOf(uid, state));
  // A transient unit may vanish with its trigger.
  await order(uid, ["stop", "--", unit], timeout).catch((error) => hasHung(error) && Promise.reject(error));
  await endRemains(cgroups, timeout);
}

/** Returns those that were at work. Throws if one stays so. */
export async function stopUserUnits(units: readonly UserUnit[], timeout = STOP_MS): Promise<UserUnit[]> {
  const stopped = new Set<UserUnit>();
  for (let round = 0; ; round++) {
    const left = await atWorkAmong(units);
    if (left.length === 0) return [...stopped];
    if (round === STOP_ROUNDS)
      throw new Error(`something starts ${left.map(nameOfUserUnit).join(", ")} again`);
    for (const each of left) stopped.add(each);
    await Promise.all(left.map((each) => stopUserUnit(each, timeout)));
  }
}

/** As it stands in a list beside the system's units, whose names have no slash. */
export const nameOfUserUnit = ({ uid, unit }: UserUnit): string => `user@${uid}/${unit}`;

export function userUnitNamed(name: string): UserUnit[] {
  const [, uid, unit] = /^user@(\d+)\/(.*)/.exec(name) ?? [];
  return unit === undefined ? [] : [{ uid: Number(uid), unit }];
}

/** The user's service in which a process runs, if any. Pure. */
export function userUnitAt(cgroup: string): UserUnit[] {
  const [, uid, unit] = /\/user@(\d+)\.service\/(?:[^/]+\.slice\/)*([^/]+\.service)/.exec(cgroup) ?? [];
  return unit === undefined ? [] : [{ uid: Number(uid), unit }];
}
