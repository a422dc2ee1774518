/**
 * Finds out whether an agent has systemd run its service (G14). A script may ask for a unit that it merely
 * needs, and may leave no process by right. A unit is the agent's if it begins with the start, and again with a second
 * start after a stop. So is a process that another server starts. Only a start with such a suspect is repeated.
 */

import { readFile } from "node:fs/promises";
import { setTimeout as wait } from "node:timers/promises";
import type { Millis } from "../../../consensus/core/types.ts";
import { messageOf } from "../../../errors.ts";
import { bootNow } from "../../../network/kernel/clock.ts";
import { unguarded } from "../../resources.ts";
import { isPopulated } from "../cgroup.ts";
import { Queues } from "../spawnqueue.ts";
import { hasBootedBy, hasSystemd } from "../systemctl.ts";
import { scopesOf, tagOf } from "../tags.ts";
import { monotonicNow } from "../unit.ts";
import { startsAtBoot } from "../unitstate.ts";
import { needsOf, servicesAskedBy, unitsStartedBy } from "./askedunits.ts";
import {
  asksFor,
  type BegunUnit,
  isOfPath,
  isTrigger,
  refuseUnits,
  unitRuns,
  unitsArmedBy,
  unitsBegunSince,
} from "./begununits.ts";
import { type Call, UNWATCHED, watchCalls } from "./calls.ts";
import {
  allProcesses,
  begunSince,
  ITSELF,
  LAUNCHERS,
  type Launcher,
  launchedBy,
  launcherAskedBy,
  launcherCalledBy,
  launcherOfUnread,
  loginFactOf,
  type Placed,
  refusalOf,
  stillRuns,
} from "./launchers.ts";
import { servicesOrderedBy, workOfOrder } from "./supervised.ts";
import { scriptOf, stepsOf, textWithin } from "./texts.ts";

export interface Trial {
  readonly name: string;
  readonly runtimeDirectory: string;
  /** The path of an init script. */
  readonly script: string | null;
  /** The member's guarded cgroup. */
  readonly cgroup: string;
  readonly stopTimeout: Millis;
  /** Otherwise it answers for its work by its stop (X1). */
  readonly reliesOnGuard: boolean;
  start(): Promise<void>;
  /** Asks its monitor. */
  works(): Promise<boolean>;
  stop(): Promise<void>;
  warn(text: string): void;
}

/** One at a time, or the units of one member would also follow the stop and start of another. */
export const trials = new Queues();

/** How long a server may take to act on a request. A process that ends sooner is no service. */
const SETTLE_MS: Millis = 1000;
/** A task that a changed file has set off is a service if it lasts longer. */
const TASK_MS: Millis = 20_000;
const TASK_PAUSE_MS: Millis = 50;

interface Suspect extends Placed {
  readonly launcher: Launcher | undefined;
  readonly commandLine: string;
}

export interface Suspects {
  readonly units: readonly BegunUnit[];
  readonly processes: readonly Suspect[];
  /** It has started a service by name, or the resource runs without a guarded process. That needs no second start. */
  readonly launcher: Launcher | undefined;
}

/** The new processes of launchers. If the member has no process, those of any older server count too. */
async function processesSince({ name, runtimeDirectory }: Trial, since: Millis): Promise<Suspect[]> {
  const all = await allProcesses(runtimeDirectory);
  const begun = begunSince(all, since).filter(
    ({ member, cgroup }) => member === null && !cgroup.includes("/leasehold/"),
  );
  const isEmpty = !all.some(({ member }) => member === name);
  const older = new Set(all.flatMap((each) => (begun.includes(each) ? [] : each.cgroup)));
  // The root has the kernel's threads. A service in a session of `su` may have replaced its tag.
  const mayServe = (cgroup: string): boolean =>
    hasSystemd() &&
    cgroup !== "/" &&
    (older.has(cgroup) || /^(su|runuser)/.test(loginFactOf(cgroup, "SERVICE")));
  const found = begun
    .map((each) => ({ ...each, launcher: LAUNCHERS.find((one) => launchedBy(one, [each], all).length > 0) }))
    .filter(({ launcher, cgroup }) => launcher !== undefined || (isEmpty && mayServe(cgroup)));
  const lines = await Promise.all(
    found.map(({ pid }) => textWithin(readFile(`/proc/${pid}/cmdline`, "utf8"))),
  );
  return found.map((each, i) => ({ ...each, commandLine: lines[i]! }));
}

/** A database should not start twice merely because its machine is still booting. */
async function withoutBoot(
  begun: readonly BegunUnit[],
  asked: readonly string[],
  calledAt: Millis,
): Promise<readonly BegunUnit[]> {
  const wanted = begun.filter(
    ({ unit, state }) =>
      state !== undefined && state.wantedBy.length > 0 && !isOfPath(state) && !asked.includes(unit),
  );
  // After the boot, what wants a unit may be a task that the start has set off.
  const isOver =
    wanted.some(({ state }) => !startsAtBoot(state!)) && (await hasBootedBy(calledAt).catch(() => true));
  return begun.filter((each) => !wanted.includes(each) || (isOver && !startsAtBoot(each.state!)));
}

/** A path's task may follow each start, as one that copies a changed configuration does. */
async function withoutBriefTasks(
  begun: readonly BegunUnit[],
  asked: readonly string[],
): Promise<readonly BegunUnit[]> {
  const tasks = begun.filter(
    ({ unit, state }) => state?.type === "oneshot" && isOfPath(state) && !asked.includes(unit),
  );
  const isAtWork = ({ state }: BegunUnit): boolean => isPopulated(state!.cgroup);
  for (const end = bootNow() + TASK_MS; tasks.some(isAtWork) && bootNow() < end;) await wait(TASK_PAUSE_MS);
  return begun.filter((each) => !tasks.includes(each) || isAtWork(each));
}

/** Starts the resource, and returns the units and processes outside its guard that may be its own. */
export async function suspectsOfStart(trial: Trial): Promise<Suspects> {
  const { cgroup, start, warn } = trial;
  const seen: Call[] = [];
  const over = new AbortController();
  const tag = tagOf(trial.runtimeDirectory, trial.name);
  const listener = (call: Call): void => void seen.push(call);
  const watch = { tag, youth: 0, until: Number.POSITIVE_INFINITY, listener };
  if (!(await watchCalls(cgroup, watch, over.signal))) warn(UNWATCHED);
  const [before, beganAt, calledAt] = [unitRuns(), bootNow(), monotonicNow()];
  await start().finally(() => over.abort());
  const calls = seen.map(({ words }) => words);
  const unanswered = (error: unknown): never[] => {
    if (!trial.reliesOnGuard) return [];
    throw new Error(`systemd has not said what it has started for this script: ${messageOf(error)}`);
  };
  const ofSystemd = hasSystemd() ? calls : [];
  const asked = (await Promise.all(ofSystemd.map(servicesAskedBy)).catch(unanswered)).flat();
  const all = await withoutBriefTasks(await unitsBegunSince(before, asked, isOfPath), asked);
  const begun = all.filter(({ unit }) => !isTrigger(unit));
  const { script } = trial;
  const steps = script === null ? [] : stepsOf(await textWithin(scriptOf([script], "")));
  const texts = [...calls.map((call) => call.join(" ")), ...steps];
  const armedBy = async (call: readonly string[]) =>
    unitsArmedBy((await needsOf(call, calledAt)).triggers, calledAt, before);
  const armed = [
    ...(await Promise.all(ofSystemd.map(armedBy)).catch(unanswered)).flat(),
    // The watcher may miss a call.
    ...(await unitsArmedBy(
      unitsStartedBy(hasSystemd() ? steps : []).filter(isTrigger),
      calledAt,
      before,
    ).catch(unanswered)),
    ...all.filter((each) => isTrigger(each.unit) && texts.some((text) => asksFor(text, each))),
  ];
  // A second start would only make one more trigger, and the script's stop may end none.
  if (armed.length > 0 && trial.reliesOnGuard) {
    await trial.stop().catch(() => {});
    throw unguarded(await refuseUnits(armed, trial.stopTimeout, before));
  }
  const units = isPopulated(cgroup) ? await withoutBoot(begun, asked, calledAt) : begun;
  const { processes, launcher = await orderedSupervisor(trial, seen, beganAt) } = await workOfServers(
    trial,
    texts,
    beganAt,
  );
  return { units: [...units, ...armed], processes, launcher };
}

/** A supervisor may need several tries, so a second start would not show whose its service is. */
async function orderedSupervisor(
  { name: member, runtimeDirectory, reliesOnGuard }: Trial,
  calls: readonly Call[],
  since: Millis,
): Promise<Launcher | undefined> {
  for (const { words: call, ids } of calls) {
    const launcher = launcherCalledBy(call) ?? launcherOfUnread(call.join(" "));
    const order = launcher && {
      launcher,
      services: servicesOrderedBy(call, ids[0]),
      member,
      runtimeDirectory,
      since,
      isAllowed: !reliesOnGuard,
    };
    if (order && (await workOfOrder(order, 1)) !== null) return launcher;
  }
  return undefined;
}

/** `texts` are its calls, and the steps of its script. */
async function workOfServers(
  trial: Trial,
  texts: readonly string[],
  beganAt: Millis,
): Promise<Omit<Suspects, "units">> {
  const { name, runtimeDirectory, cgroup } = trial;
  const isScript = hasSystemd() && trial.script !== null;
  const [launcher] = texts.flatMap((each) => launcherAskedBy(each) ?? []);
  if (launcher !== undefined) {
    await wait(SETTLE_MS);
    const isEmpty = !isPopulated([cgroup, ...scopesOf(runtimeDirectory, name)]);
    if (isEmpty && (await trial.works())) return { launcher, processes: [] };
  }
  const isUnread = texts.some(launcherOfUnread);
  if (isUnread) await wait(SETTLE_MS);
  const first = launcher !== undefined || isUnread || isScript ? await processesSince(trial, beganAt) : [];
  if (first.length === 0) return { launcher: undefined, processes: [] };
  // A new process may not have loaded its program yet.
  await wait(SETTLE_MS);
  const later = await processesSince(trial, beganAt);
  return {
    launcher: undefined,
    processes: later.filter(({ pid }) => first.some((each) => each.pid === pid)),
  };
}

/** Stops the resource, and throws. */
export async function refuse(trial: Trial, launcher: Launcher): Promise<never> {
  await trial.stop().catch(() => {});
  throw unguarded(refusalOf(launcher, "its service"));
}

/** As `trySuspects`. A program is the agent's if it follows two stops and the start between them. */
export function tryProcesses(trial: Trial, suspects: readonly Suspect[]): Promise<void> {
  const isAmong = (others: readonly Suspect[]) => (one: Suspect) =>
    others.some(({ commandLine }) => commandLine === one.commandLine);
  async function endedByStop(running: readonly Suspect[]): Promise<Suspect[]> {
    const stoppedAt = bootNow();
    await trial.stop().catch(() => {});
    await wait(SETTLE_MS);
    // What begins again while the resource is stopped belongs to another program's loop.
    const recurring = await processesSince(trial, stoppedAt);
    const recurs = (one: Suspect): boolean =>
      isAmong(recurring)(one) ||
      recurring.some(({ program, cgroup }) => program === one.program && cgroup === one.cgroup);
    return running.filter((each) => !stillRuns(each) && !recurs(each));
  }
  return trials.inTurn("", async () => {
    const ended = await endedByStop(suspects);
    const startedAt = bootNow();
    await trial.start();
    if (ended.length === 0) return;
    await wait(SETTLE_MS);
    const again = (await processesSince(trial, startedAt)).filter(isAmong(ended));
    if (again.length === 0) return;
    const own = (await endedByStop(again)).at(-1);
    if (own === undefined) return trial.start();
    throw unguarded(refusalOf(own.launcher ?? { name: own.cgroup, instead: ITSELF }, own.program));
  });
}

/** Throws, with the resource stopped, if one of the suspects is its own. Otherwise the resource runs again. */
export function trySuspects(trial: Trial, suspects: readonly BegunUnit[]): Promise<void> {
  return trials.inTurn("", async () => {
    const runs = unitRuns();
    const running = suspects.filter(({ unit }) => runs.has(unit));
    if (running.length === 0) return;
    // The next start or stop reports an agent that cannot stop.
    await trial.stop().catch(() => {});
    const before = unitRuns();
    // A script may kill the daemon itself, and systemd is then still busy with the unit's stop.
    const hasEnded = ({ unit, state }: BegunUnit): boolean =>
      !before.has(unit) || (state !== undefined && !state.exited && !isPopulated(state.cgroup));
    // One that ran before the first start may be a unit of the machine, which the script only restarts.
    const candidates = running.filter((each) => hasEnded(each) || !(each.isRestart || each.isTransient));
    await trial.start();
    const names = candidates.map(({ unit }) => unit);
    const own = (await unitsBegunSince(before, names)).filter((again) =>
      candidates.some(({ unit, isTransient }) => unit === again.unit || (isTransient && again.isTransient)),
    );
    if (own.length === 0) return;
    await trial.stop().catch(() => {});
    // The agent's stop has ended its first transient unit. One with another name that outlasts it may be a stranger's.
    const spared = new Map(own.flatMap(({ unit }) => (names.includes(unit) ? [] : [[unit, ""]])));
    throw unguarded(await refuseUnits(own, trial.stopTimeout, spared));
  });
}
