/**
 * Units that are active without a process (RemainAfterExit=), because the kernel or another program does their work.
 * Only their stop command ends that work, so nothing kills the command, and its failure is a failed stop (G8).
 */
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import type { Millis } from "../../consensus/core/types.ts";
import { LeaseholdError } from "../../errors.ts";
import { isPopulated, processesIn } from "./cgroup.ts";
import { HAD_PROCESS, type ServiceFiles } from "./files.ts";
import { systemctl } from "./systemctl.ts";
import { describeStray, runs, stateWithin, type UnitState } from "./unit.ts";
import type { UnitCgroup } from "./unitcgroups.ts";
import { isPlainTask } from "./unitstate.ts";

/** What one start of a unit has left. */
interface Run {
  readonly startedAt: number;
  readonly isProcessless: boolean;
  /** The processes that its cgroup had after systemd's last answer. */
  readonly strays?: readonly number[];
}

/** Of a unit and its parts, by name. */
export type Runs = Readonly<Record<string, Run>>;

/** No start has this time, so the unit is judged as soon as it is at rest. */
const PRESUMED: Run = { startedAt: 0, isProcessless: true };

/** The start job of these types ends when their program begins, so a script is still at work then. */
const UNAWAITED = ["simple", "exec", "idle"];

/** Null if the record is unreadable or missing, as after 0.5.0 or a crash during the start. */
export function recallRuns({ runs }: ServiceFiles): Runs | null {
  try {
    return JSON.parse(readFileSync(runs, "utf8")) as Runs;
  } catch {
    return null;
  }
}

/**
 * What a guard that has fired knows about the unit and its parts. Null without its mark. In a unit that `isUnseen`
 * since its adoption, a process may be a reload.
 */
export function markedRuns({ lapsed }: ServiceFiles, place: UnitCgroup, isUnseen: boolean): Runs | null {
  if (!existsSync(lapsed)) return null;
  const lines = readFileSync(lapsed, "utf8").split("\n");
  const marked = [place, ...place.parts].flatMap(({ unit, cgroup }) => {
    if (lines.includes(cgroup)) return [[unit, PRESUMED]];
    return !isUnseen && lines.includes(HAD_PROCESS + cgroup)
      ? [[unit, { ...PRESUMED, isProcessless: false }]]
      : [];
  });
  return Object.fromEntries(marked);
}

export function recordRuns(files: ServiceFiles, record: Runs): void {
  if (isDeepStrictEqual(record, recallRuns(files))) return;
  const { runs } = files;
  writeFileSync(`${runs}.new`, JSON.stringify(record), { mode: 0o600 });
  renameSync(`${runs}.new`, runs);
}

export const processlessIn = (record: Runs): string[] =>
  Object.entries(record).flatMap(([unit, run]) => (run.isProcessless ? unit : []));

/** Stands in for a missing record or entry when the unit is to end. */
export const presumedRuns = (unit: string, state: UnitState, record: Runs | null): Runs =>
  runsOf(unit, state, record, Number.POSITIVE_INFINITY);

/** The same once a guard has fired. A process in the cgroup may then be the stop command, and shows nothing. */
export const lapsedRuns = (unit: string, state: UnitState): Runs =>
  eachOf(unit, state, (own) => presume(own, false));

function eachOf(
  unit: string,
  state: UnitState,
  judge: (own: UnitState, name: string) => Run | undefined,
): Runs {
  return Object.fromEntries(
    [[unit, state] as const, ...state.parts].flatMap(([name, own]) => {
      const run = judge(own, name);
      return run === undefined ? [] : [[name, run]];
    }),
  );
}

/**
 * A unit that is reloading, stopping or failed does not show whether it has had a process. If it has gone down
 * while it was watched, and has no entry, it had one to the end.
 */
function presume(
  { canBeExited, active, startedAt, stoppedAt }: UnitState,
  wasWatched: boolean,
): Run | undefined {
  const isUp = active === "active" || active === "reloading";
  const wasUp = !wasWatched && active !== "inactive" && stoppedAt > startedAt;
  return canBeExited && (isUp || wasUp) ? PRESUMED : undefined;
}

/**
 * Judges each start once, when it has ended. A unit whose daemon dies later is also "exited" and empty, but that
 * daemon was all there was to stop. `scopes` are those of the member (G14). They count only for a unit without parts.
 */
export function runsOf(
  unit: string,
  state: UnitState,
  before: Runs | null,
  startTimeout: Millis,
  scopes: () => string[] = () => [],
): Runs {
  const cgroupsOf = ({ cgroup }: UnitState): string[] => [
    cgroup,
    ...(state.parts.size === 0 ? scopes() : []),
  ];
  const judge = (own: UnitState, known: Run | undefined): Run | undefined => {
    const { active, busy, exited, startedAt, mainEndedAt } = own;
    if (active !== "active" || busy) return known ?? presume(own, before !== null);
    if (known?.startedAt === startedAt)
      return known.isProcessless ? judgeAgain(own, known, cgroupsOf(own)) : known;
    const isUnawaited = UNAWAITED.includes(own.type);
    if (isUnawaited && !exited) return undefined;
    const wasDaemon = isUnawaited && mainEndedAt - startedAt > startTimeout;
    return { startedAt, isProcessless: exited && !wasDaemon && !isPopulated(cgroupsOf(own)) };
  };
  return eachOf(unit, state, (own, name) => judge(own, before?.[name]));
}

/** A reload may leave a daemon. A process that is seen only once may be a command that began after the answer. */
function judgeAgain({ exited, startedAt }: UnitState, known: Run, cgroups: readonly string[]): Run {
  const strays = cgroups.flatMap(processesIn);
  if (!exited || strays.some((pid) => known.strays?.includes(pid)))
    return { startedAt, isProcessless: false };
  return { startedAt, isProcessless: true, ...(strays.length > 0 && { strays }) };
}

/** A failed start by hand counts too. A restart goes on after a failed stop, and systemd then forgets that stop. */
export const hasFailedStop = (state: UnitState): boolean => state.active === "failed" && !isPlainTask(state);

/**
 * Those of a unit and its parts that `record` does not judge, and whose stop command has failed or was killed. A start
 * that did not complete may have set something up, and a guard may have taken that command for a daemon.
 */
export const brokenStops = (unit: string, state: UnitState, record: Runs | null): string[] =>
  [[unit, state] as const, ...state.parts].flatMap(([name, own]) => {
    const isScript = own.endsBy !== undefined && (own.type === "oneshot" || own.canBeExited);
    return isScript && own.hasBrokenStop && hasFailedStop(own) && record?.[name] === undefined ? name : [];
  });

/** A reload of systemd forgets how a command has ended, so only a known success counts. */
const hasFailedCleanup = (state: UnitState): boolean => hasFailedStop(state) && state.cleanup === "undone";

export const failedCleanups = (unit: string, state: UnitState): string[] =>
  [[unit, state] as const, ...state.parts].flatMap(([name, own]) => (hasFailedCleanup(own) ? name : []));

function mayHaveLeftWork(state: UnitState): boolean {
  if (hasFailedCleanup(state)) return true;
  const needsItsStop = state.endsBy !== undefined || state.canBeExited;
  return needsItsStop && hasFailedStop(state) && (state.hasBrokenStop || state.stoppedAt > state.startedAt);
}

/**
 * Of a unit that somebody else has started. Its stop may have failed (X3). If its group `hasDisk`, that disk's probe
 * shows whether a server outside the unit has the data.
 */
export const mayBeActive = (state: UnitState, hasDisk = false): boolean =>
  [state, ...state.parts.values()].some(
    (own) =>
      runs(own) ||
      own.active === "deactivating" ||
      // With KillMode=process or SendSIGKILL=no, a process outlasts the stop.
      isPopulated(own.cgroup) ||
      (!hasDisk && own.strayPid !== undefined) ||
      mayHaveLeftWork(own),
  );

/** It or a part has failed, and systemd still shows that nothing is left of it. */
export const hasCleanedUp = (state: UnitState): boolean =>
  [state, ...state.parts.values()].some(({ active, cleanup }) => active === "failed" && cleanup === "done") &&
  !mayBeActive(state);

/** Ends a stop under hard proofs. A later probe could not tell a crash from a failed stop, so this resets it (X3). */
export async function leaveInactive(unit: string, patience: Millis): Promise<void> {
  const state = await stateWithin(unit, patience);
  const stray = describeStray(unit, state);
  if (stray !== null) throw new LeaseholdError("service", stray);
  await resetFailed(unit, state);
}

/** Also its parts. */
export async function resetFailed(unit: string, state: UnitState): Promise<void> {
  const failed = [[unit, state] as const, ...state.parts].flatMap(([name, own]) =>
    own.active === "failed" ? name : [],
  );
  // An operator may have reset it meanwhile.
  if (failed.length > 0) await systemctl(["reset-failed", "--", ...failed]).catch(() => {});
}

/** Throws LeaseholdError "service" until the operator has reset each unit whose stop has failed. */
export async function verifyStops(units: readonly string[], patience: Millis): Promise<void> {
  for (const unit of units) {
    const state = await stateWithin(unit, patience);
    if (!hasFailedStop(state)) continue;
    const wasStarted = state.startedAt > state.stoppedAt || state.result === "start-limit-hit";
    const what = wasStarted && !state.hasBrokenStop ? "a restart" : "the stop command";
    const advice =
      state.result === "timeout" || state.hasKilledStop
        ? ". Leasehold kills a stop that outlasts the member's stopTimeout; if this one needs longer, raise that"
        : state.cleanup === "undone"
          ? ". If its failure does not matter, write ExecStopPost=-COMMAND"
          : "";
    throw new LeaseholdError(
      "service",
      `${what} of ${unit} has failed (${state.result}), so what the unit has set up may remain; ` +
        `see journalctl -u ${unit}, clean up, and run: systemctl reset-failed ${unit}${advice}`,
    );
  }
}
