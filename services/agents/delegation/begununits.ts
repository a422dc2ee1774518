/** The units that have begun while a member started. The member may have asked systemd for them (G14). */
import { existsSync, lstatSync, readdirSync, readlinkSync, watch } from "node:fs";
import { basename, join } from "node:path";
import type { Millis } from "../../../consensus/core/types.ts";
import { messageOf } from "../../../errors.ts";
import { bootNow } from "../../../network/kernel/clock.ts";
import { endRemains, isPopulated } from "../cgroup.ts";
import { hasOwnGuard } from "../reserved.ts";
import { systemctl } from "../systemctl.ts";
import { attempt } from "../tags.ts";
import { runs as isRunning, sharedStates, type UnitState, unitStates } from "../unit.ts";
import { startsAtBoot } from "../unitstate.ts";
import { armedAmong, servicesAskedBy } from "./askedunits.ts";
import { ITSELF } from "./launchers.ts";

/** systemd keeps a link here for each run of a service, from its start until it is inactive. */
const RUNS = "/run/systemd/units";
const RUN_PREFIX = "invocation:";
/** A scope or a trigger has no such link. */
export const TRANSIENT = "/run/systemd/transient";
/** What `systemd-run --on-active=` and its like make. It starts the service of its name, however much later. */
const TRIGGER = /\.(timer|path|socket)$/;

const REMAINS_MS: Millis = 3000;
/** A unit's stop may start its follower. */
export const STOP_ROUNDS = 4;

export const isTrigger = (unit: string): boolean => TRIGGER.test(unit);
export const serviceOf = (unit: string): string => unit.replace(TRIGGER, ".service");

/** The id of each unit's run, by its name. */
export type UnitRuns = ReadonlyMap<string, string>;

const namesIn = (folder: string): string[] => (existsSync(folder) ? readdirSync(folder) : []);

/** Asks systemd nothing, so it adds no time to a start. Empty on a machine without systemd. */
export function unitRuns(): UnitRuns {
  const unlinked = namesIn(TRANSIENT).filter((name) => name.endsWith(".scope") || isTrigger(name));
  const runs = new Map(unlinked.map((name) => [name, ""]));
  for (const name of namesIn(RUNS).filter(
    (each) => each.startsWith(RUN_PREFIX) && each.endsWith(".service"),
  )) {
    try {
      runs.set(name.slice(RUN_PREFIX.length), readlinkSync(join(RUNS, name)));
    } catch {
      // It has ended meanwhile.
    }
  }
  return runs;
}

/** Not so in a chroot that only has systemd's folder of units. */
export const showsRuns = (): boolean => existsSync(RUNS);

const STARTS_MAX = 1000;
const TIMES_MAX = 20;
/** When each service has begun, by the boot-time clock. That with the oldest last start comes first. */
const starts = new Map<string, readonly Millis[]>();
let isRecording = false;

/** Each is told of a service that begins, once `recordStarts` has been called. */
export const afterStarts = new Set<(unit: string) => void>();

/** From now on, `servicesStartedSince` also knows a task that has ended, and that systemd has forgotten. */
export function recordStarts(): void {
  if (isRecording) return;
  let lastLink: string | null = null;
  function changed(_: unknown, name: string | null): void {
    const unit = /^\.#invocation:(.*\.service)[0-9a-f]+$/.exec(name ?? "")?.[1];
    // The link is reported as it is made, and again as it gets its name.
    if (unit === undefined || name === lastLink) return;
    lastLink = name;
    const times = [...(starts.get(unit) ?? []), bootNow()].slice(-TIMES_MAX);
    starts.delete(unit);
    starts.set(unit, times);
    if (starts.size > STARTS_MAX) starts.delete(starts.keys().next().value!);
    for (const tell of afterStarts) tell(unit);
  }
  // systemd makes each link under a temporary name. Without a watch, the next start tries again.
  isRecording = attempt(() => !!watch(RUNS, { persistent: false }, changed).on("error", () => {}), false);
}

export const startsSince = (unit: string, begunAt: Millis): number =>
  (starts.get(unit) ?? []).filter((at) => at >= begunAt).length;

export const servicesStartedSince = (begunAt: Millis): string[] =>
  [...starts.keys()].filter((unit) => startsSince(unit, begunAt) > 0);

/** By the wall clock. Undefined unless the unit runs. */
export const beginningOf = (unit: string): number | undefined =>
  lstatSync(unit.endsWith(".service") ? join(RUNS, RUN_PREFIX + unit) : join(TRANSIENT, unit), {
    throwIfNoEntry: false,
  })?.mtimeMs;

/** Logins come and go at any time. A member's own session is under its guard, and has a unit that orders it. */
export const isLogin = (unit: string): boolean =>
  /^(session-.*\.scope$|leasehold-after-|(user|user-runtime-dir|(serial-)?getty)@)/.test(unit);

/** Leasehold's own, and Podman's health checks. */
export const isOwnHelper = (unit: string): boolean =>
  /^(leasehold-(disks\.|mac\.|after-|mount-[0-9a-f]{16}\.)|[0-9a-f]{64}\b)/.test(unit);

export interface BegunUnit {
  readonly unit: string;
  /** An earlier run of it was there before. */
  readonly isRestart: boolean;
  /** `systemd-run` or a container's runtime has made it, perhaps with a random name. */
  readonly isTransient: boolean;
  /** Of a trigger, that of its service. Undefined if systemd has not answered. */
  readonly state: UnitState | undefined;
}

export const isTransient = (unit: string): boolean => existsSync(join(TRANSIENT, unit));

/** Whether the step asks for the unit. A unit of `systemd-run` is known by its program. Pure. */
export function asksFor(
  step: string,
  { unit, isTransient, state }: Pick<BegunUnit, "unit" | "isTransient"> & Partial<BegunUnit>,
): boolean {
  const words = step.split(/[\s=]+/).map((word) => basename(word).replace(/\.service$/, ""));
  const name = serviceOf(unit).replace(/\.service$/, "");
  if (!isTransient) return words.some((word) => [name, `${name}ctl`, name.split("@")[0]].includes(word));
  const program = /path=(\S+)/.exec(state?.command ?? "")?.[1];
  const marks = [program === undefined ? "--scope" : basename(program), ...(isTrigger(unit) ? [name] : [])];
  return words.includes("systemd-run") && marks.some((mark) => words.includes(mark));
}

/** Tools start these on any machine, as `mount.nfs` and `mdadm` do, and none serves clients by itself. */
const HELPERS = [
  /^(rpc-(statd|gssd|svcgssd)|nfs-(idmapd|mountd|utils)|nfsdcld)/,
  /^(mdmon@|mdadm-|lvm2?-|dm-event)/,
  /^(systemd-(?!nspawn)|user-runtime-dir@)/,
];
export const isHelper = (unit: string): boolean => HELPERS.some((pattern) => pattern.test(unit));

export const isOfSystem = (unit: string, state: UnitState): boolean =>
  /^(systemd-(?!\w+spawn@)|dbus[-.]|polkit\.)/.test(unit) && !state.isSites;

export const isMachinesOwn = (unit: string, state: UnitState): boolean =>
  isOfSystem(unit, state) || startsAtBoot(state);

/**
 * Leaves out members of groups, which have their own guard, and what may begin for another reason, unless the member
 * was seen to ask for it, or it `isSuspect`.
 */
export async function unitsBegunSince(
  before: UnitRuns,
  asked: readonly string[] = [],
  isSuspect: (state: UnitState) => boolean = () => false,
): Promise<BegunUnit[]> {
  const begun = [...unitRuns()]
    .filter(([unit, run]) => before.get(unit) !== run && !isLogin(unit) && !hasOwnGuard(unit))
    .map(([unit]) => ({ unit, isRestart: before.has(unit), isTransient: isTransient(unit) }));
  if (begun.length === 0) return [];
  const states = await unitStates([...new Set(begun.map(({ unit }) => serviceOf(unit)))]).catch(() => null);
  return begun
    .map((each) => ({ ...each, state: states?.get(serviceOf(each.unit)) }))
    .filter(
      ({ unit, state }) =>
        state === undefined ||
        isTrigger(unit) ||
        asked.includes(unit) ||
        isSuspect(state) ||
        !beginsByItself(state),
    );
}

/** With each transient service that has begun `since`, by systemd's clock, and has left workers or awaits a retry. */
export async function unitsMadeSince(before: UnitRuns, since: Millis): Promise<BegunUnit[]> {
  const [begun, runs] = [await unitsBegunSince(before), unitRuns()];
  const ended = namesIn(TRANSIENT).filter((unit) => unit.endsWith(".service") && !runs.has(unit));
  const left = (await unitsOutside(ended, before)).filter(
    ({ state }) => state.startedAt >= since && (isPopulated(state.cgroup) || state.active === "activating"),
  );
  return [...begun, ...left];
}

/** Those of the units that are no members of groups. */
async function unitsOutside(units: readonly string[], before: UnitRuns) {
  const others = units.filter((unit) => !hasOwnGuard(unit));
  if (others.length === 0) return [];
  return [...(await sharedStates(others))].map(([unit, state]) => ({
    unit,
    state,
    isRestart: before.has(unit),
    isTransient: isTransient(unit),
  }));
}

/** Those of them that run, are about to, or have left workers. */
export const unitsAtWork = async (units: readonly string[], before: UnitRuns): Promise<BegunUnit[]> =>
  (await unitsOutside(units, before)).filter(
    ({ state }) =>
      isRunning(state) || isPopulated(state.cgroup) || (state.busy && state.active !== "deactivating"),
  );

/** The installed triggers that a call has started, with their services. Those would begin without a guard. */
export async function unitsArmedBy(
  triggers: readonly string[],
  since: Millis,
  before: UnitRuns,
): Promise<BegunUnit[]> {
  const armed: BegunUnit[] = [];
  for (const { unit, starts } of await armedAmong(triggers, since)) {
    const services = await servicesAskedBy(["systemctl", "start", ...starts]);
    const outside = (await unitsOutside(services, before)).filter(({ state }) => !startsAtBoot(state));
    // A socket with Accept= names no service before a client comes, and a target may hold further ones.
    const isKnown = starts.length > 0 && starts.every((each) => each.endsWith(".service"));
    if (outside.length > 0 || !isKnown)
      armed.push(
        { unit, isRestart: false, isTransient: isTransient(unit), state: outside[0]?.state },
        ...outside,
      );
  }
  return armed;
}

/** Only an order starts it. A site's unit often has no [Install], and systemd then calls it static. */
export function isDisabled({ file, isSites, wantedBy, triggers, type, cgroup }: UnitState): boolean {
  const isServer = type === "oneshot" ? isPopulated(cgroup) : type !== "dbus";
  return (
    file === "disabled" ||
    (isSites === true && file !== "enabled" && isServer && wantedBy.length + triggers.length === 0)
  );
}

/** A script can start it without any call, by writing a file. */
export const isOfPath = ({ triggers }: UnitState): boolean => triggers.some((each) => each.endsWith(".path"));

const beginsByItself = ({ type, triggers, restarts = 0 }: UnitState): boolean =>
  type === "dbus" || restarts > 0 || triggers.some((each) => !each.endsWith(".socket"));

/** The running services that those sockets have started by Accept=. */
export function connectionsOf(units: readonly string[]): string[] {
  const stems = units.flatMap((unit) => /^([^@]+)(@.*)?\.socket$/.exec(unit)?.[1] ?? []);
  if (stems.length === 0) return [];
  return [...unitRuns().keys()].filter((unit) =>
    stems.includes(/^([^@]+)@\d+(-|\.service)/.exec(unit)?.[1] ?? ""),
  );
}

/** Stops the units that are not `spared`, and returns why the member is refused. */
export async function refuseUnits(
  found: readonly BegunUnit[],
  timeout: Millis,
  spared: UnitRuns = new Map(),
): Promise<string> {
  const units = [...new Map(found.map((each) => [each.unit, each])).values()];
  const names = units.map(({ unit }) => unit);
  const runs = unitRuns();
  const left = units.flatMap(({ unit, state }) =>
    (runs.has(unit) || isTrigger(unit) || state?.busy) && !spared.has(unit) ? unit : [],
  );
  // By a pattern, because a transient service that has not begun vanishes with its trigger.
  const triggered = left
    .filter((unit) => isTrigger(unit) && isTransient(unit))
    .map((unit) => serviceOf(unit).replace(/e$/, "[e]"));
  const stop = () => systemctl(["stop", "--", ...left, ...triggered], timeout);
  // The next holder starts them too, so a slow stop is cut short as the guard would.
  const kill = () => systemctl(["kill", "--signal=SIGKILL", "--", ...left]).then(stop);
  if (left.length > 0)
    await stop()
      .catch(kill)
      .catch(() => {});
  const remains = units.flatMap(({ unit, state }) =>
    state !== undefined && unit.endsWith(".service") && !spared.has(unit) ? state.cgroup : [],
  );
  const undying = await endRemains(remains, REMAINS_MS).then(
    () => "",
    (error) => `; ${messageOf(error)}`,
  );
  const unstopped = names.filter((unit) => unitRuns().has(unit));
  // The parts of a unit come with it.
  const parts = units.flatMap(({ state }) => [...(state?.parts.keys() ?? [])]);
  const own = units.filter(({ unit, isTransient }) => !isTransient && !parts.includes(unit));
  const servers = own.filter(({ unit }) => !isTrigger(unit)).map(({ unit }) => `{unit: ${unit}}`);
  const triggers = own
    .filter(({ unit }) => isTrigger(unit))
    .map(({ unit }) => unit)
    .join(" ");
  const instead =
    triggers === ""
      ? servers.join(", ") || ITSELF
      : `a unit with Wants=${triggers}, of which that is PartOf=,`;
  const mayBeTask = own.some(({ state }) => state?.file === "static" && state.type === "simple");
  return (
    `it has systemd run ${names.join(", ")}, where no guard ends it with the lease; write ${instead} in its place` +
    (mayBeTask ? ", or give that unit Type=oneshot if it ends by itself" : "") +
    (unstopped.length === 0 ? "" : `, and run: systemctl stop ${unstopped.join(" ")}`) +
    undying
  );
}
