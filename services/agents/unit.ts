/**
 * Runs a systemd unit as a service. systemd starts and stops it, and a service guard enforces the deadline as
 * for a command. Only Leasehold can start it (`reserved.ts`).
 */
import { basename, dirname } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Millis } from "../../consensus/core/types.ts";
import { LeaseholdError, messageOf } from "../../errors.ts";
import { UNIT_STOP_FACTOR } from "../port.ts";
import { cgroupMount, isPopulated } from "./cgroup.ts";
import { hasRunNothing, noteOwnStart } from "./emptyruns.ts";
import { DROP_IN } from "./files.ts";
import { HeldBackJobs } from "./heldback.ts";
import { noteRunning, strayNoteOf, strayServerOf } from "./pidfiles.ts";
import { textOf } from "./storage/kernelfiles.ts";
import { hasSystemd, systemctl } from "./systemctl.ts";
import { type AskUnits, sharedPoll } from "./unitpoll.ts";
import {
  allPartsOf,
  connectionOf,
  isPlainTask,
  listProperty,
  PROPERTIES,
  paragraphsOf,
  property,
  ROOT_SLICE,
  startsAtBoot,
  stateOf,
  steadyPartsOf,
  type UnitState,
} from "./unitstate.ts";

export type { UnitState } from "./unitstate.ts";

/** A reload is slow, because it runs every generator of the machine. */
const RELOAD_MS = 90_000;
const POLL_PAUSE_MS = 100;

const heldBack = new HeldBackJobs({
  states: (units) => unitStates(units),
  stopNow: (units) => systemctl(["stop", "--no-block", "--job-mode=ignore-dependencies", "--", ...units]),
});

/** The clock of systemd's timestamps. */
export const monotonicNow = (): Millis => Number(process.hrtime.bigint() / 1_000_000n);

/** What systemd says of a unit. Throws LeaseholdError "service". */
export async function unitState(unit: string): Promise<UnitState> {
  const state = (await askUnits([unit])).get(unit);
  if (state === undefined)
    throw new LeaseholdError("service", `systemd reports no state for the unit ${unit}`);
  return state;
}

/** The states of several units, keyed by the given names. */
export async function unitStates(units: readonly string[]): Promise<Map<string, UnitState>> {
  const output = await describe([...units, ROOT_SLICE]);
  const partsOutput = new Map(output);
  for (;;) {
    const unknown = units
      .flatMap((unit) => allPartsOf(unit, partsOutput))
      // A job that the boot's own timer starts too is no part.
      .flatMap((part) => [part, ...listProperty(partsOutput.get(part) ?? "", "TriggeredBy")])
      .flatMap((part) => [part, connectionOf(part, partsOutput.get(part) ?? "") ?? part])
      .filter((part) => !partsOutput.has(part));
    if (unknown.length === 0) break;
    const found = await describe([...new Set(unknown)]);
    for (const part of unknown) partsOutput.set(part, found.get(part) ?? "");
  }
  const mount = cgroupMount();
  const root = property("ControlGroup", output.get(ROOT_SLICE) ?? "");
  const excused = await withEmptyRuns(partsOutput);
  const state = (unit: string, text: string, own: ReadonlyMap<string, UnitState>): UnitState => {
    const said = stateOf(unit, text, mount, root, own);
    const shown: UnitState = excused.includes(unit) ? { ...said, cleanup: "done" } : said;
    noteRunning(unit, shown);
    // A start job may be waiting, which the reservation will skip.
    return isOver({ ...shown, busy: false }) ? { ...shown, strayPid: strayServerOf(unit, shown) } : shown;
  };
  output.delete(ROOT_SLICE);
  return new Map(
    [...output].map(([unit, text]) => {
      const family = allPartsOf(unit, partsOutput);
      const steady = steadyPartsOf(unit, partsOutput);
      const textOf = (part: string): string => partsOutput.get(part) ?? "";
      // How last night's job has ended says nothing about the unit's stop.
      const all = family.map((part): [string, UnitState] => {
        const own = state(part, textOf(part), new Map());
        const ofJob = { isOnDemand: true, cleanup: undefined, hasUnjudgedCleanup: !!own.cleanup } as const;
        return [part, steady.includes(part) ? own : { ...own, ...ofJob }];
      });
      const services = new Map(all.filter(([part]) => part.endsWith(".service")));
      const activeTargets = all.flatMap(([part, own]) => {
        const isTrigger = /\.(timer|path)$/.test(part) || own.perConnection !== undefined;
        return runs(own) && (part.endsWith(".target") || (isTrigger && !startsAtBoot(own))) ? part : [];
      });
      const armed = all.flatMap(([part, own]) =>
        /\.(timer|path|socket|target)$/.test(part) && !startsAtBoot(own) ? part : [],
      );
      const own = state(unit, text, services);
      const isOutside = (other: string): boolean =>
        ![...family, ...own.names, ...own.triggers].includes(other);
      const started = [own, ...all.flatMap(([, each]) => (each.isOnDemand ? [] : each))];
      const onlyStarts = started.flatMap(({ onlyStarts = [] }) => onlyStarts).filter(isOutside);
      const connections = all.flatMap(([, { perConnection = "" }]) => {
        const [slice, template] = [
          property("Slice", textOf(perConnection)),
          perConnection.replace(/@.*\./, "@."),
        ];
        const { cgroup, boundTo = [] } = stateOf(
          perConnection,
          textOf(perConnection),
          mount,
          root,
          new Map(),
        );
        // Any other slice may hold the processes of strangers.
        const isOwn = slice.replaceAll("\\x2d", "-") === `system-${template.replace(/@.*/, "")}.slice`;
        return isOwn && boundTo.some((each) => own.names.includes(each))
          ? { template, slice, cgroup: dirname(cgroup) }
          : [];
      });
      const onDemand = family.filter((part) => !steady.includes(part));
      return [unit, { ...own, activeTargets, armed, onlyStarts, connections, family: { steady, onDemand } }];
    }),
  );
}

/** Those whose cleanup has had nothing to end. */
async function withEmptyRuns(texts: ReadonlyMap<string, string>): Promise<string[]> {
  const found = [...texts]
    .filter(([, text]) => /^ExecStopPost=/m.test(text))
    .map(async ([unit, text]) => {
      const state = stateOf(unit, text, "", "", new Map());
      return state.cleanup && (await hasRunNothing(unit, state)) ? unit : [];
    });
  return (await Promise.all(found)).flat();
}

/** Without their parts and cgroups. */
export const plainStates = async (units: readonly string[]): Promise<Map<string, UnitState>> =>
  new Map([...(await describe(units))].map(([unit, text]) => [unit, stateOf(unit, text, "", "", new Map())]));

const askUnits = sharedPoll(unitStates, 0);
/** For a question that is asked again and again. */
export const pollUnits: AskUnits = sharedPoll(unitStates, POLL_PAUSE_MS);

/** As `unitStates`, by one question for all members that ask meanwhile. */
export const sharedStates = async (units: readonly string[]): Promise<Map<string, UnitState>> =>
  new Map([...(await askUnits(units))].filter(([unit]) => units.includes(unit)));

/** The output of `systemctl show` for each unit. */
const describe = async (units: readonly string[]): Promise<Map<string, string>> =>
  paragraphsOf(units, await systemctl(["show", `--property=${PROPERTIES.join(",")}`, "--", ...units]));

/** Makes systemd read all units anew. */
export async function reloadSystemd(): Promise<void> {
  await systemctl(["daemon-reload"], RELOAD_MS);
}

/** Resolves once the unit is active. Throws LeaseholdError "service" with systemd's message. */
export async function startUnit(unit: string, timeout: Millis): Promise<UnitState> {
  await systemctl(["reset-failed", "--", unit]).catch(() => {}); // it had not failed
  const from = monotonicNow();
  const error = await heldBack.during("start", [unit], systemctl(["start", "--", unit], timeout)).then(
    () => null,
    (error: unknown) => error,
  );
  const to = monotonicNow();
  const state = await unitState(unit).catch((unanswered: unknown) => {
    throw error ?? unanswered;
  });
  noteOwnStart([unit, ...state.parts.keys()], from, to);
  if (error !== null) throw causeInParts(unit, state, timeout, to >= from + timeout - POLL_PAUSE_MS) ?? error;
  const why = whyEnded(state);
  if (state.active === "active" && why === null) return state;
  throw new LeaseholdError(
    "service",
    `the unit ${unit} was started and ${why ?? `is ${state.active}`}; see: journalctl -u ${unit}`,
  );
}

/** systemd's own message names neither the part nor the setting. */
function causeInParts(
  unit: string,
  { parts, requires = [], active }: UnitState,
  timeout: Millis,
  isOverdue: boolean,
): LeaseholdError | null {
  const isCause = ([name, part]: [string, UnitState]): boolean =>
    isOverdue
      ? part.active === "activating" && !part.isOnDemand
      : part.active === "failed" && active === "inactive" && requires.includes(name);
  const [part] = [...parts].find(isCause) ?? [];
  if (part === undefined) return null;
  return new LeaseholdError(
    "service",
    isOverdue
      ? `${unit} still waits for its part ${part} after ${timeout} ms; if that needs longer, raise startTimeout`
      : `${unit} requires ${part}, which has failed; see: journalctl -u ${part}`,
  );
}

/** What is the matter with a unit ("failed (signal)"); null while it runs with all its parts. */
export function whyEnded(state: UnitState): string | null {
  const { active, result } = state;
  if (!runs(state)) return active === "failed" ? `failed (${result})` : `is ${active} (${result})`;
  // systemd itself fails the start of a unit that requires its task.
  const mayFail = (part: UnitState): boolean => part.isOnDemand || (isPlainTask(part) && !state.isUmbrella);
  const failed = [...state.parts].find(([, part]) => part.active === "failed" && !mayFail(part));
  return failed === undefined ? null : `lacks its part ${failed[0]}, which failed (${failed[1].result})`;
}

/**
 * Stops the unit by its ExecStop=, and rejects `timeout` ms after that has begun. During a machine's shutdown, systemd
 * delays the stop until this daemon exits, while the daemon waits for the unit. `HeldBackJobs` breaks that
 * deadlock by ignoring the ordering. `processless` names the unit or its parts if only their ExecStop= ends them.
 * `isFinal`: no start follows, so its timers and paths stop too.
 */
export async function stopUnit(
  unit: string,
  timeout: Millis,
  processless: readonly string[],
  isFinal = false,
): Promise<void> {
  const end = monotonicNow() + UNIT_STOP_FACTOR * timeout;
  const { parts, ...own } = await stateAfterReloads(unit, processless, end - timeout);
  const triggers = own.activeTargets?.filter((each) => !each.endsWith(".target")) ?? [];
  // A crash does not pass on to the units that have only PartOf=.
  const bound = isFinal ? [...triggers, ...((own.active === "failed" && own.onlyStops) || [])] : [];
  const slices = own.connections?.map(({ slice }) => slice) ?? [];
  if ([own, ...parts.values()].every(isOver) && bound.length + slices.length === 0) return;
  // systemd refuses to stop such a unit, and hangs on an ExecStopPost= that it begins there after a kill.
  const frozen = [...new Set([own, ...parts.values()].flatMap(({ frozenBy = [] }) => frozenBy))];
  // A unit that has thawed meanwhile stops all the same, so only a stop that fails names this.
  const thawing =
    frozen.length === 0 ? "" : await systemctl(["thaw", "--", ...frozen]).then(() => "", messageOf);
  // systemctl waits for the others only if they are named.
  const all = [unit, ...parts.keys(), ...bound, ...slices];
  const overdueAt = monotonicNow() + timeout;
  for (let until = overdueAt; ; await sleep(POLL_PAUSE_MS)) {
    const now = monotonicNow();
    const [verb, limit] =
      now < overdueAt ? (["stop", overdueAt] as const) : (["overdue-stop", until] as const);
    const order = systemctl(["stop", "--", ...all], Math.max(1, Math.ceil(Math.min(until, limit) - now)));
    const refusal = await heldBack.during(verb, all, order).then(() => null, messageOf);
    if (refusal === null) return;
    const failure = thawing === "" ? refusal : `${refusal}, after ${thawing}`;
    // The unit decides, not the job. A busy systemd begins the stop late, and a client's start job replaces it.
    const state = await stateWithin(unit, end - monotonicNow()).catch(() => null);
    if (state === null || state.refusesStop) throw new LeaseholdError("service", failure);
    // A slice is active until its last connection has ended, whose stop has begun with the unit's.
    const waiting = [...(slices.length === 0 ? [] : (await plainStates(slices)).values())].flatMap((slice) =>
      isOver(slice) ? [] : { ...slice, active: "deactivating", stoppedAt: 0 },
    );
    const pending = [state, ...state.parts.values(), ...waiting].filter((each) => !isOver(each));
    if (pending.length === 0) return;
    const ends = pending.map(({ active, startedAt, stoppedAt }) => {
      if (active !== "deactivating") return end;
      // systemd notes no time for the stop of a unit that was still starting.
      return stoppedAt > startedAt ? stoppedAt + timeout : overdueAt;
    });
    until = Math.min(Math.max(...ends), end);
    if (until <= monotonicNow())
      throw new LeaseholdError("service", `it has not stopped within ${timeout} ms (${failure})`);
  }
}

/** systemd skips the ExecStop= of a unit that is reloading. */
async function stateAfterReloads(unit: string, awaited: readonly string[], end: Millis): Promise<UnitState> {
  for (; ; await sleep(POLL_PAUSE_MS)) {
    const state = await stateWithin(unit, end - monotonicNow());
    const reloading = awaited.find((each) => (state.parts.get(each) ?? state).active === "reloading");
    if (reloading === undefined) return state;
    if (monotonicNow() >= end) throw new LeaseholdError("service", `${reloading} is still reloading`);
  }
}

/** systemd answers nothing while it reloads, which its generators can draw out. */
export async function stateWithin(unit: string, patience: Millis): Promise<UnitState> {
  for (const end = monotonicNow() + patience; ; await sleep(POLL_PAUSE_MS)) {
    try {
      return await unitState(unit);
    } catch (error) {
      if (monotonicNow() >= end || !hasSystemd()) throw error;
    }
  }
}

/** Nothing of it runs, and nothing is about to. */
export const isOver = ({ active, busy }: Pick<UnitState, "active" | "busy">): boolean =>
  (active === "inactive" || active === "failed") && !busy;

/** Includes a unit that is active without a process (RemainAfterExit=). */
export const runs = ({ active }: UnitState): boolean =>
  ["active", "reloading", "refreshing", "activating"].includes(active);

/** Why systemd cannot load the unit; null if it is loaded. */
export function missingUnit(
  unit: string,
  { loaded, file }: Pick<UnitState, "loaded" | "file">,
): string | null {
  if (loaded) return null;
  if (file === "") return `the unit ${unit} is not known to systemd here`;
  if (!file.startsWith("masked"))
    return `systemd cannot load the unit ${unit}; see: systemctl status ${unit}`;
  // One that was masked until the next boot is unmasked in the same way.
  const until = file === "masked-runtime" ? "--runtime " : "";
  return `the unit ${unit} is masked; run: systemctl unmask ${until}${unit}`;
}

export function describeStray(unit: string, state: UnitState): string | null {
  const found = [[unit, state] as const, ...state.parts].find(([, { strayPid }]) => strayPid);
  if (found === undefined) return null;
  const [name, { strayPid }] = found;
  return (
    `the server of ${unit} runs outside its unit, without a lease. If process ${strayPid} is another ` +
    `program, remove its stale pid file and ${strayNoteOf(name)}. Otherwise run: kill ${strayPid}`
  );
}

/** An empty setting in a later drop-in lifts all of its kind. The reservation holds while one kind remains. */
function describeLifting(state: UnitState): string | null {
  for (const { dropIns } of [state, ...state.parts.values()]) {
    const later = dropIns.filter((file) => basename(file) > DROP_IN);
    const [first, second] = [/^\s*Condition\w+\s*=\s*$/m, /^\s*Assert\w+\s*=\s*$/m].map((reset) =>
      later.find((file) => reset.test(textOf(file))),
    );
    if (first && second)
      return `${second} lifts the unit's reservation; give it a name that sorts before ${DROP_IN}`;
  }
  return null;
}

/** What would start or keep the unit without Leasehold (R15); null when nothing does. */
export function foreignUnit(unit: string, state: UnitState, ours: boolean): string | null {
  const missing = missingUnit(unit, state);
  if (missing !== null) return missing;
  // A generator links postgresql@15-main into postgresql.service, and no command undoes that. It is reserved anyway.
  const isOnlyLinked = unit.includes("@") && state.wantedBy.every((other) => other.endsWith(".service"));
  if (state.file === "enabled" || (state.file === "enabled-runtime" && !isOnlyLinked)) {
    const [own = unit] = state.names;
    const first =
      own === unit ? "" : `write unit: ${own} in the document, since the alias may go with this; then `;
    return (
      `the unit ${unit} is enabled: systemd would start it at boot without a lease; ` +
      `${first}run: systemctl disable ${own}`
    );
  }
  const stray = describeStray(unit, state) ?? describeLifting(state);
  if (stray !== null) return stray;
  const [running] = [
    ...[[unit, state] as const, ...state.parts].flatMap(([name, each]) => (runs(each) ? name : [])),
    ...(state.connections ?? []).flatMap(({ slice, cgroup }) => (isPopulated(cgroup) ? slice : [])),
  ];
  return running === undefined || ours
    ? null
    : `the unit ${running} runs already, started outside Leasehold; run: systemctl stop ${running}`;
}
