/**
 * Follows every way by which a member can make systemd start another unit, and sorts what it finds (G14). A unit is
 * harmless only if it is known to be: guarded, the machine's own, or a report. Pure.
 */
import { CONNECTION, isInstanceFor, isOfBoot, startsAtBoot, type UnitState } from "./unitstate.ts";

export interface Reached extends UnitState {
  /** The units that its commands and their scripts have systemd start. */
  readonly calls: readonly string[];
  /** Those of its stop commands. */
  readonly stopCalls: readonly string[];
  /** Its text starts a container, a virtual machine or a transient service. */
  readonly delegates: boolean;
}

type Reach = Record<"furtherJobs" | "bootStarters" | "leftUnits" | "awaited" | "unknown", string[]>;

/** Before the member runs, beside its start, at any time afterwards, or at the end of a unit. */
type Time = "before" | "start" | "later" | "end";

interface Step {
  readonly unit: string;
  readonly time: Time;
  /** The unit before it. */
  readonly from: Reached;
  /** The first unit on the way that is no part. With PartOf=, the next one would be judged as a part's. */
  readonly first: string;
}

/** No start of another unit makes these active. */
const PASSIVE = /\.(device|scope)$/;
/** These cannot be parts. */
const PLACES = /\.(slice|mount|automount|swap)$/;
/** What systemd adds to a unit, as for LogNamespace= or a mount, and its tasks that only wait or load a driver. */
const OF_SYSTEMD = new RegExp(
  "^((system|-)\\.(slice|mount)$|modprobe@|systemd-(journald(-sync|-varlink)?|fsck|growfs|makefs|mkswap|pcrfs|" +
    "quotacheck|udev-settle|time-wait-sync|networkd-wait-online)[@.])",
);
/** The units that Quadlet makes of `.volume`, `.network`, `.image` and `.build` files. */
const PREPARES = /^\S*podman ((volume|network) create|(image )?pull|build) /;
const ENDS_MACHINE = /^(reboot|soft-reboot|poweroff|halt|kexec|emergency|rescue)\.target$/;

const isHarmless = (unit: string): boolean =>
  PASSIVE.test(unit) || ENDS_MACHINE.test(unit) || isOfBoot(unit) || OF_SYSTEMD.test(unit);

/** Whether it and its parts, all of them services, bring up only each other, places, and what is harmless by name. */
export function isSelfContained(member: UnitState): boolean {
  const own = [...member.names, ...member.parts.keys()];
  return [member, ...member.parts.values()]
    .flatMap(({ brings = {} }) => Object.values<readonly string[]>(brings).flat())
    .every((unit) => own.includes(unit) || PLACES.test(unit) || isHarmless(unit));
}

/** What `from` starts, and when, if it begins at `time` itself. */
function stepsFrom(from: Reached, time: Time, isPart: boolean): (readonly [string, Time])[] {
  const { needs = [], fires = [], onSuccess = [], onFailure = [] } = from.brings ?? {};
  const [name = ""] = from.names;
  const next = time === "before" || time === "start" ? "start" : "later";
  const isSteady = isPart && next === "start";
  const lasts = from.type !== "oneshot" || from.remainsAfterExit;
  const at = (when: Time, units: readonly string[]) => units.map((unit) => [unit, when] as const);
  return [
    ...needs.map((unit) => [unit, time === "before" && from.after.includes(unit) ? time : next] as const),
    // The calls of a unit that runs with the member are watched, so a branch that is not taken does no harm.
    ...(isSteady ? at("end", from.stopCalls) : at(next, from.calls)),
    // Anybody may use a socket that is no part, so its service is a server like any other.
    ...at(name.endsWith(".socket") && !isPart ? next : "later", fires),
    ...onSuccess.map(
      (unit) => [unit, isSteady && (lasts || isInstanceFor(name, unit)) ? "end" : next] as const,
    ),
    // A drop-in for all services gives each report another.
    ...(time === "end" ? [] : onFailure).map(
      (unit) => [unit, next === "start" || isInstanceFor(name, unit) ? "end" : "later"] as const,
    ),
  ];
}

/** Of a service that is neither a part nor the machine's. Null if it is harmless by itself. */
function verdictOn(member: UnitState, state: Reached, { unit, time, from }: Step) {
  const isTask = state.type === "oneshot";
  if (time === "later" || state.delegates || (time === "end" && !isTask)) return "furtherJobs";
  if (isTask && state.starts?.length === 1 && PREPARES.test(state.starts[0]!.join(" "))) return null;
  if (time === "end") return isInstanceFor(from.names[0] ?? "", unit) ? null : "leftUnits";
  // A package's task may only prepare the machine, as by making host keys.
  if (time === "before" && isTask && !state.canBeExited) return state.isSites ? "furtherJobs" : "leftUnits";
  // Between two units of packages, it may be a helper that every machine needs, such as rpc.statd.
  return member.isSites || state.isSites ? "furtherJobs" : "leftUnits";
}

/** Whether the boot starts it by way of units that are no members, or anybody can have it started. */
function isMachines(state: UnitState, outsider: (unit: string) => UnitState | null): boolean {
  if (state.type === "dbus" && !state.isSites) return true;
  const wanters = [...state.names, ...state.triggers.filter((each) => each.endsWith(".socket"))];
  for (const each of wanters) {
    const { wantedBy = [] } = (state.names.includes(each) ? state : outsider(each)) ?? {};
    if (startsAtBoot({ wantedBy })) return true;
    wanters.push(...wantedBy.filter((other) => !wanters.includes(other)));
  }
  return false;
}

/** `known` has null for a unit without an answer. The result is complete once it lists nothing as `unknown`. */
export function walkFrom(
  member: UnitState,
  known: ReadonlyMap<string, Reached | null>,
  isGuarded: (unit: string) => boolean,
): Reach {
  const found: Reach = { furtherJobs: [], bootStarters: [], leftUnits: [], awaited: [], unknown: [] };
  const note = (kind: keyof Reach, unit: string): void =>
    void (found[kind].includes(unit) || found[kind].push(unit));
  const stateOf = (unit: string): Reached | null => {
    if (!known.has(unit)) note("unknown", unit);
    return known.get(unit) ?? null;
  };
  const { steady = [], onDemand = [] } = member.family ?? {};
  const own = [...member.names, ...steady, ...onDemand];
  const outsider = (unit: string) => (own.includes(unit) || isGuarded(unit) ? null : stateOf(unit));
  const [steps, seen] = [[] as Step[], new Set<string>()];
  /** `first` is undefined for a part, and empty for a place that a part needs. */
  const follow = (from: Reached, time: Time, first?: string): void => {
    for (const [unit, when] of stepsFrom(from, time, first === undefined)) {
      const key = `${unit} ${when} ${first}`;
      if (!isHarmless(unit) && !seen.has(key)) steps.push({ unit, time: when, from, first: first || unit });
      seen.add(key);
    }
  };
  for (const unit of [...member.names.slice(0, 1), ...steady, ...onDemand]) {
    const part = stateOf(unit);
    const isAwaited = unit.endsWith(".service") || member.after.includes(unit);
    if (part !== null) follow(part, onDemand.includes(unit) ? "later" : isAwaited ? "before" : "start");
  }
  for (const step of steps) {
    const { unit, time, from, first } = step;
    if (time === "before" && isGuarded(unit) && !own.includes(unit)) note("awaited", unit);
    const state = outsider(unit);
    if (state === null || !state.loaded || state.names.some((each) => own.includes(each))) continue;
    const [before = ""] = from.names;
    const isConnection = unit.includes(`@${CONNECTION}.`);
    const onward = time === "end" ? "later" : time;
    if (own.includes(before) && from.brings?.fires.includes(unit) && !isConnection) {
      // Only the boot keeps what a part fires from being a part itself.
      const starter = [before, unit, ...state.triggers].find((each) =>
        stateOf(each)?.wantedBy.some(isOfBoot),
      );
      if (starter === undefined) note("furtherJobs", first);
      else note("bootStarters", starter);
    } else if (isMachines(state, outsider)) {
      const isJob = time === "later" && state.isSites && state.type === "oneshot" && !state.canBeExited;
      if (isJob && startsAtBoot(state)) note("bootStarters", unit);
      // Each start of the member runs it again, also one that a standby skips.
      else if (state.type === "oneshot" && !state.remainsAfterExit) note("leftUnits", unit);
    } else if (member.connections?.some(({ template }) => unit === template.replace("@", `@${CONNECTION}`)))
      follow(state, "later");
    else if (!unit.endsWith(".service"))
      follow(state, onward, PLACES.test(unit) && first === unit ? "" : first);
    else {
      const verdict = verdictOn(member, state, step);
      if (verdict !== null) note(verdict, verdict === "furtherJobs" ? first : unit);
      if (verdict !== "furtherJobs") follow(state, time, first);
    }
  }
  return found;
}
