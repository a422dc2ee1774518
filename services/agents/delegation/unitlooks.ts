/** Finds the units by which a member that relies on its guard would run outside that guard (G14). */

import type { Millis } from "../../../consensus/core/types.ts";
import type { ServiceSpec } from "../../port.ts";
import { isPopulated, processesIn } from "../cgroup.ts";
import { hasBootedBy } from "../systemctl.ts";
import { memberOf, OF_TASK, scopesOf } from "../tags.ts";
import { monotonicNow, type UnitState } from "../unit.ts";
import { startsAtBoot } from "../unitstate.ts";
import type { Aftermath } from "./aftermath.ts";
import { type Needs, namesToRestart, namesToStart, needsOf, servicesAskedBy } from "./askedunits.ts";
import {
  asksFor,
  type BegunUnit,
  isDisabled,
  isMachinesOwn,
  isOfSystem,
  isTrigger,
  type UnitRuns,
  unitsArmedBy,
  unitsAtWork,
  unitsMadeSince,
} from "./begununits.ts";
import { maySkipBoot } from "./runhistory.ts";

/** How late the news of a call may arrive. */
export const NEWS_MS: Millis = 5000;
/** A step that starts something, such as `/bin/systemctl start nginx` or `apache2ctl start`. */
export const STARTS = /\bsystemd-run\s|\s(reload-or-)?(re)?start(\s|$)|\s--now\b/;

interface Caller {
  readonly spec: ServiceSpec;
  readonly runtimeDirectory: string;
}

/** Looks for the units of one start. */
export type Look = () => Promise<BegunUnit[]>;

export function lookForSteps(
  { spec, runtimeDirectory }: Caller,
  steps: readonly string[],
  before: UnitRuns,
  beganAt: Millis,
): Look {
  const isStrangers = ({ unit, state }: BegunUnit): boolean =>
    unit.endsWith(".scope") &&
    !(state && processesIn(state.cgroup).some((pid) => memberOf(runtimeDirectory, pid) === spec.name));
  const isOwn = (each: BegunUnit): boolean =>
    !each.isRestart && steps.some((step) => asksFor(step, each)) && !isStrangers(each);
  return async () => (await unitsMadeSince(before, beganAt)).filter(isOwn);
}

const isLastingWork = ({ runtimeDirectory }: Caller, { unit, isRestart, state }: BegunUnit): boolean =>
  state !== undefined &&
  !isRestart &&
  (state.type !== "oneshot" || isPopulated([state.cgroup, ...scopesOf(runtimeDirectory, OF_TASK + unit)]));

const isNewWork = (watched: Caller, each: BegunUnit): boolean =>
  isLastingWork(watched, each) && !isMachinesOwn(each.unit, each.state!);

/** The servers and triggers that have come with an order, although nothing shows that it leads to them. */
export function lookForUnforeseen(
  watched: Caller,
  aftermath: Aftermath,
  before: UnitRuns,
  beganAt: Millis,
): Look {
  return async () => {
    const units = (await aftermath.units()).filter((unit) => !aftermath.foresees(unit));
    const services = units.filter((unit) => unit.endsWith(".service"));
    const [armed, atWork] = await Promise.all([
      unitsArmedBy(units.filter(isTrigger), beganAt, before),
      unitsAtWork(services, before),
    ]);
    return [...armed, ...atWork.filter((each) => isNewWork(watched, each))];
  };
}

/** As `systemctl.sh`, it lets a command restart a unit that the machine runs anyway. */
export function lookForCall(
  watched: Caller,
  call: readonly string[],
  before: UnitRuns,
  beganAt: Millis,
): Look {
  const calledAt = monotonicNow() - NEWS_MS;
  const armedFrom = Math.max(calledAt, beganAt);
  const isStartedByCall = ({ active, startedAt, stoppedAt }: UnitState): boolean =>
    stoppedAt < beganAt && (startedAt > calledAt || ["inactive", "failed"].includes(active));
  let hadBooted: boolean | undefined;
  // A script may ask for a unit that the boot has yet to reach, and a trial may have stopped any other.
  const isNew = (unit: string, state: UnitState): boolean =>
    watched.spec.type === "resource"
      ? !isMachinesOwn(unit, state) || (hadBooted === true && startsAtBoot(state))
      : isStartedByCall(state);
  const isOwn = ({ unit, isRestart, state }: BegunUnit): boolean =>
    state !== undefined && (isDisabled(state) || (!isRestart && isNew(unit, state)));
  // A task may pull a server in.
  async function isPulledIn(each: BegunUnit): Promise<boolean> {
    const { unit, state } = each;
    if (!isLastingWork(watched, each) || !isStartedByCall(state!)) return false;
    if (!isMachinesOwn(unit, state!)) return true;
    return !isOfSystem(unit, state!) && (await hasBootedBy(beganAt)) && maySkipBoot(unit, state!, beganAt);
  }
  // A unit that is restarted only if it runs is no new work.
  const restart = ["systemctl", "restart", ...namesToRestart(call)];
  const order = namesToStart(call).length > 0 ? call : restart;
  let asked: readonly string[] | undefined;
  let needs: Needs | undefined;
  return async () => {
    if (watched.spec.type === "resource") hadBooted ??= await hasBootedBy(beganAt);
    asked ??= await servicesAskedBy(order);
    needs ??= await needsOf(order, armedFrom);
    const steps = needs.steps.filter((step) => STARTS.test(step));
    const [own, needed, named, armed] = await Promise.all([
      unitsAtWork(asked, before),
      unitsAtWork(needs.services, before),
      // As by `service nginx start` or `systemd-run`.
      steps.length === 0 ? [] : lookForSteps(watched, steps, before, beganAt)(),
      unitsArmedBy(needs.triggers, armedFrom, before),
    ]);
    if (armed.length > 0) return armed;
    const pulled = new Map([...needed, ...named].map((each) => [each.unit, each]));
    const found = order === call ? own.filter(isOwn) : [];
    for (const each of pulled.values())
      if (!asked.includes(each.unit) && (await isPulledIn(each))) found.push(each);
    return found;
  };
}
