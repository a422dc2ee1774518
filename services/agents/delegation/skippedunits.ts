/** Follows a call of systemd to the units that no boot would have started, and that it brings up (G14). */
import { setTimeout as wait } from "node:timers/promises";
import type { Millis } from "../../../consensus/core/types.ts";
import { systemctl } from "../systemctl.ts";
import { plainStates, type UnitState } from "../unit.ts";
import { isInstanceFor, listProperty, paragraphsIn, property, startsAtBoot } from "../unitstate.ts";
import { maySkipBoot, ranBefore, wouldSkip } from "./runhistory.ts";
import { isTask } from "./uncausedunits.ts";

/** A call may be judged before systemd has run its jobs. */
const JOBS_MS: Millis = 1000;
const JOB_LOOKS = 4;

export interface Judge {
  /** When the member began. */
  readonly time: Millis;
  isFree(unit: string, state: UnitState): boolean;
  /** Whether a link that no boot has had pulls the unit in. */
  isNewlyLinked(unit: string): Promise<boolean>;
}

async function treeOf(units: readonly string[]): Promise<string[]> {
  const text =
    units.length === 0 ? "" : await systemctl(["list-dependencies", "--all", "--plain", "--", ...units]);
  return [...new Set(text.match(/\S+\.(service|target|timer|path|socket)$/gm))];
}

async function skippedAmong(states: Iterable<[string, UnitState]>, judge: Judge): Promise<string[]> {
  const skipped: string[] = [];
  for (const [unit, state] of states)
    if (
      state.loaded &&
      !judge.isFree(unit, state) &&
      ((await judge.isNewlyLinked(unit)) || (await maySkipBoot(unit, state, judge.time)))
    )
      skipped.push(unit);
  return skipped;
}

const statesOf = async (units: readonly string[]) =>
  units.length === 0 ? [] : [...(await plainStates(units))];

/** Leaves out a report of a failure that is named after its unit. */
async function neighboursOf(units: readonly string[], relations: readonly string[]): Promise<string[]> {
  if (units.length === 0) return [];
  const texts = paragraphsIn(await systemctl(["show", `--property=Id,${relations}`, "--", ...units]));
  const all = texts.flatMap((text) => {
    const reports = listProperty(text, "OnFailure").filter((each) =>
      isInstanceFor(property("Id", text), each),
    );
    return listProperty(text, ...relations).filter((unit) => !reports.includes(unit) && !unit.includes("@."));
  });
  return [...new Set(all)];
}

/** Those units and all that the relations lead to from them. */
async function closureOf(units: readonly string[], relations: readonly string[]): Promise<string[]> {
  const all = new Set(units);
  for (let next = units; next.length > 0; ) {
    next = (await neighboursOf(next, relations)).filter((unit) => !all.has(unit));
    for (const unit of next) all.add(unit);
  }
  return [...all];
}

/** A restart or a stop spreads to these. */
const DEPENDANTS = ["RequiredBy", "BoundBy", "ConsistsOf", "PropagatesStopTo"];
const AT_END = ["OnSuccess", "OnFailure"];

const followersOf = async (units: readonly string[], relations: readonly string[]): Promise<string[]> =>
  (await closureOf(units, relations)).filter((unit) => !units.includes(unit));

/** The skipped units which those may set off at any later time, by way of whatever others. */
async function skippedAfter(begun: readonly string[], judge: Judge): Promise<string[]> {
  const [known, skipped] = [new Set(begun), [] as string[]];
  // Each unit pulls that in, and systemd skips much of it.
  const earlyBoot = await treeOf(["basic.target"]);
  for (let next = begun; next.length > 0; ) {
    const followers = (await followersOf(next, [...AT_END, "Triggers"])).filter((unit) => !known.has(unit));
    const pulledIn = (await treeOf(followers)).filter(
      (unit) => !known.has(unit) && !followers.includes(unit) && !earlyBoot.includes(unit),
    );
    const mayBegin: [string, UnitState][] = await statesOf(followers);
    for (const [unit, state] of await statesOf(pulledIn))
      if (
        state.active !== "active" &&
        !judge.isFree(unit, state) &&
        (state.isSites || !(await wouldSkip(unit).catch(() => false)))
      )
        mayBegin.push([unit, state]);
    skipped.push(...(await skippedAmong(mayBegin, judge)));
    for (const unit of [...followers, ...pulledIn]) known.add(unit);
    next = mayBegin.map(([unit]) => unit);
  }
  return skipped;
}

const mayLast = (unit: string, state: UnitState): boolean =>
  state.loaded && !unit.endsWith(".target") && !isTask(state);

/** What the end of those units has set off since that time, or would. A stop or a signal may take any time. */
async function setOffBy(ended: readonly string[], killed: readonly string[], time: Millis) {
  const ending = (await statesOf(ended)).flatMap(([unit, { busy, active }]) =>
    busy || active === "deactivating" ? unit : [],
  );
  const [all, yetToBegin, earlyBoot] = await Promise.all([
    followersOf(ended, AT_END).then(treeOf),
    followersOf([...ending, ...(await closureOf(killed, DEPENDANTS))], AT_END).then(treeOf),
    treeOf(ended.length === 0 ? [] : ["basic.target"]),
  ]);
  const isComing = ([unit, { busy, active, startedAt }]: [string, UnitState]): boolean =>
    busy ||
    (active === "active" ? startedAt >= time : yetToBegin.includes(unit) && !earlyBoot.includes(unit));
  const states = await statesOf(all);
  return { all, coming: states.filter(isComing) };
}

/** The units that a call names, by what it does to them. */
export interface Named {
  readonly started: readonly string[];
  readonly restarted: readonly string[];
  readonly stopped: readonly string[];
  /** Those of the `restarted` that only get a signal. */
  readonly killed: readonly string[];
}

/** The units that a call may have ended since that time, also by a conflict. */
async function endedBy({ started, restarted, stopped }: Named, time: Millis): Promise<string[]> {
  const [tree] = await Promise.all([treeOf([...started, ...restarted]), wait(JOBS_MS)]);
  const rivals = await statesOf(await neighboursOf(tree, ["Conflicts", "ConflictedBy"]));
  const beaten = rivals.flatMap(([unit, { busy, stoppedAt }]) => (busy || stoppedAt >= time ? unit : []));
  return closureOf([...restarted, ...stopped, ...beaten], DEPENDANTS);
}

/** The skipped units which the call brings up, and which have begun since that time or are yet to. */
export async function skippedBelow(named: Named, judge: Judge): Promise<string[]> {
  if (Object.values(named).flat().length === 0) return [];
  const ended = await endedBy(named, judge.time);
  const hasBegun = ([, state]: [string, UnitState]): boolean =>
    state.busy || (state.startedAt >= judge.time && state.result !== "exec-condition");
  // Restart= or Upholds= may start an ended unit again.
  const own = await treeOf([...named.started, ...ended]);
  const atEnd = await setOffBy(ended, named.killed, judge.time);
  let begun = (await statesOf([...new Set([...own, ...atEnd.all])])).filter(hasBegun);
  const lasting = atEnd.coming.filter(
    ([unit, state]) =>
      !own.includes(unit) &&
      mayLast(unit, state) &&
      !startsAtBoot(state) &&
      !judge.isFree(unit, state) &&
      !ranBefore(unit, judge.time),
  );
  if (lasting.length > 0) return lasting.map(([unit]) => unit);
  const later = await skippedAfter(
    begun.map(([unit]) => unit),
    judge,
  );
  for (let looks = 1; ; looks++) {
    const skipped = await skippedAmong(begun, judge);
    // systemd may yet skip a unit that has a job.
    const isOpen = begun.some(([unit, { busy }]) => busy && skipped.includes(unit));
    if (looks === JOB_LOOKS || !isOpen) return [...skipped, ...later];
    await wait(JOBS_MS);
    begun = (await statesOf(skipped)).filter(hasBegun);
  }
}
