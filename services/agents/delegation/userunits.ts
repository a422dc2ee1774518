/** What a member has asked of a user's own systemd. Its processes show too little: they come late, or again (G14). */

import { execFile } from "node:child_process";
import { lstatSync } from "node:fs";
import { basename } from "node:path";
import { promisify } from "node:util";
import type { Millis } from "../../../consensus/core/types.ts";
import { bootNow } from "../../../network/kernel/clock.ts";
import { namesIn } from "../storage/kernelfiles.ts";
import { monotonicNow } from "../unit.ts";

const ASK_MS = 10_000;
const STOP_MS = 30_000;
const PULLS = ["Requires", "Wants", "BindsTo", "Upholds"];
const SHOWN = [
  "Id",
  "ActiveState",
  "Job",
  "Type",
  "ExecStart",
  "UnitFileState",
  "InactiveExitTimestampMonotonic",
  ...PULLS,
];
const WORKS = /\.(service|timer|socket|path)$/;
/** What the manager starts for itself. */
const BASIC = /^(basic|default|sockets|timers|paths)\.target$|^dbus\b|\.(slice|mount|device)$/;

export interface UserUnit {
  readonly uid: number;
  readonly unit: string;
}

type State = Readonly<Record<string, string | undefined>>;

/** Null if that manager does not run. */
async function order(uid: number, args: readonly string[], timeout = ASK_MS): Promise<string | null> {
  const runtime = `/run/user/${uid}`;
  const socket = lstatSync(`${runtime}/systemd/private`, { throwIfNoEntry: false });
  if (socket === undefined) return null;
  const env = { PATH: "/usr/bin:/bin", XDG_RUNTIME_DIR: runtime };
  const options = {
    uid,
    gid: lstatSync(runtime).gid,
    env,
    cwd: "/",
    timeout,
    killSignal: "SIGKILL",
  } as const;
  return (await promisify(execFile)("systemctl", ["--user", ...args], options)).stdout;
}

const hasHung = (error: { readonly killed?: boolean }): boolean => error.killed === true;

async function statesOf(uid: number, units: readonly string[]): Promise<State[]> {
  const shown = (await order(uid, ["show", `--property=${SHOWN}`, "--", ...units])) ?? "";
  const fieldsOf = (text: string) =>
    [...text.matchAll(/^(\w+)=(.*)/gm)].map(([, key, value]) => [key, value]);
  return shown.split("\n\n").flatMap((text) => (text === "" ? [] : Object.fromEntries(fieldsOf(text))));
}

const isAtWork = ({ ActiveState = "", Job }: State): boolean =>
  !!Job || !/^(inactive|failed)$/.test(ActiveState);

/** Those units come first. */
async function withPulled(uid: number, units: readonly string[]): Promise<[named: State[], pulled: State[]]> {
  const [named, pulled, seen] = [await statesOf(uid, units), [] as State[], new Set(units)];
  for (let level = named; level.length > 0; pulled.push(...level)) {
    // systemctl quotes a name that has a backslash.
    const names = level.flatMap((state) => PULLS.flatMap((key) => state[key]?.match(/[^\s"]+/g) ?? []));
    const next = [...new Set(names.map((name) => name.replaceAll("\\\\", "\\")))].filter(
      (name) => !seen.has(name) && !BASIC.test(name),
    );
    for (const name of next) seen.add(name);
    level = next.length === 0 ? [] : await statesOf(uid, next);
  }
  return [named, pulled];
}

/** The units that a call of `systemctl` starts, or the words by which that of `systemd-run` is known. Pure. */
export function namesOrderedBy(call: readonly string[]): string[] {
  if (basename(call[0]!) === "systemd-run") return call.map((word) => basename(word.replace(/^--unit=/, "")));
  const verb = call.findIndex((word) => /^(start|(reload-or-)?restart|(re)?enable)$/.test(word));
  const names = verb < 0 ? [] : call.slice(verb + 1).filter((word) => !/^-|^$|@(\.\w+)?$/.test(word));
  // `enable` also takes the path of a unit's file.
  return names.map((name) => basename(name));
}

const stemOf = (unit = ""): string => unit.replace(/\.\w+$/, "");

/** The units that `systemd-run` has made for a program or name among the words, with their triggers. */
async function madeFor(uid: number, words: readonly string[]): Promise<string[]> {
  const made = namesIn(`/run/user/${uid}/systemd/transient`).filter((unit) => WORKS.test(unit));
  const stems = (made.length === 0 ? [] : await statesOf(uid, made)).flatMap(({ Id, ExecStart = "" }) => {
    const marks = [Id, stemOf(Id), /path=\S*?([^/\s]+) /.exec(ExecStart)?.[1]];
    return words.some((word) => marks.includes(word)) ? stemOf(Id) : [];
  });
  return made.filter((unit) => stems.includes(stemOf(unit)));
}

interface OrderedUnit extends UserUnit {
  readonly isNew: boolean;
  readonly isEnabled: boolean;
  readonly isTask: boolean;
}

/**
 * The services and triggers that a client's order for these names has started since then, in any user's manager. Those
 * that are named and disabled count even if they are older. A manager that hangs may yet obey, so all names count.
 */
export async function userUnitsOrdered(
  client: string,
  names: readonly string[],
  since: Millis,
): Promise<OrderedUnit[]> {
  const from = 1000 * (monotonicNow() - (bootNow() - since));
  const lasts = (state: State): boolean => isAtWork(state) && WORKS.test(state.Id ?? "");
  const isNew = (state: State): boolean =>
    Number(state.InactiveExitTimestampMonotonic) >= from ||
    /^(inactive|failed)$/.test(state.ActiveState ?? "");
  const ofUser = async (uid: number): Promise<OrderedUnit[]> => {
    const units = client === "systemctl" ? names : await madeFor(uid, names);
    if (units.length === 0) return [];
    const [named, pulled] = await withPulled(uid, units);
    const begun = [...named, ...pulled].filter((state) => lasts(state) && isNew(state));
    const disabled = named.filter((state) => lasts(state) && state.UnitFileState === "disabled");
    return [...new Set([...begun, ...disabled])].map((state) => ({
      uid,
      unit: state.Id!,
      isNew: isNew(state),
      isEnabled: state.UnitFileState === "enabled",
      isTask: state.Type === "oneshot",
    }));
  };
  const unanswered = (uid: number): OrderedUnit[] =>
    client === "systemctl"
      ? names.map((unit) => ({ uid, unit, isNew: false, isEnabled: false, isTask: false }))
      : [];
  const users = names.length === 0 ? [] : namesIn("/run/user").filter((name) => /^\d+$/.test(name));
  const found = users
    .map(Number)
    .map((uid) => ofUser(uid).catch((error) => (hasHung(error) ? unanswered(uid) : [])));
  return (await Promise.all(found)).flat();
}

export async function stopUserUnits(units: readonly UserUnit[], timeout: Millis = STOP_MS): Promise<void> {
  await Promise.all(units.map(({ uid, unit }) => order(uid, ["stop", "--", unit], timeout)));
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

/** Those that run, or will. So does one whose manager runs and gives no answer. */
export async function atWorkAmong(units: readonly UserUnit[]): Promise<UserUnit[]> {
  const works = ({ uid, unit }: UserUnit): Promise<boolean> =>
    statesOf(uid, [unit]).then((states) => states.some(isAtWork), hasHung);
  const answers = await Promise.all(units.map(works));
  return units.filter((_, i) => answers[i]);
}
