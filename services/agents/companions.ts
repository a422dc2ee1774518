/** Finds what a unit brings up beside its parts. No guard ends that, and a move leaves it behind (G14). */
import { unitsStartedBy } from "./delegation/askedunits.ts";
import { type BootDoubt, bootDoubtOf } from "./delegation/bootguests.ts";
import { choosesEngine } from "./delegation/engines.ts";
import { containerNamedBy, isProvenRun, unendedAmong } from "./delegation/namedcontainers.ts";
import { ordersIn } from "./delegation/orders.ts";
import { shellStepsIn, stopStepsIn } from "./delegation/texts.ts";
import {
  calledTasks,
  handOvers,
  queuedJobs,
  supervisedWork,
  type Unleased,
  untaggedLogins,
} from "./delegation/unleased.ts";
import { callsOfStart, startersOf, unitsWrappedByUnit } from "./delegation/wrappedunits.ts";
import { type Reached, walkFrom } from "./reach.ts";
import { hasOwnGuard, isOfAnother } from "./reserved.ts";
import { comesBack, containerStepsAmong } from "./unguarded.ts";
import { plainStates, type UnitState, unitStates } from "./unit.ts";
import { CONNECTION, startsAtBoot } from "./unitstate.ts";

interface Accompanied {
  readonly state: UnitState;
  /** The services that it starts, and that are neither its parts nor enabled. */
  readonly pulled: readonly UnitState[];
}

/** A scope has the member's tag, and a transient service has not. */
const isTransient = (step: string): boolean => /(^|[\s/])systemd-run\s(?!(.*\s)?--scope\b)/.test(step);

/** Nothing watches the calls of a job or a stop, so only their text can show which unit they start. */
const hidesUnit = (step: string): boolean => /(^|[\s/])systemctl\s(.*\s)?start\s.*[$`]/.test(step);

const stopStepsOf = ({ starts = [], stops = [] }: UnitState): Promise<string[]> => stopStepsIn(starts, stops);

/** A member's own call of systemd is seen at its start. Without a process, its stop command ends its container. */
async function delegationsOf(state: UnitState): Promise<Pick<UnitState, "delegations" | "unended">> {
  const templates = state.connections?.map(({ template }) => template.replace("@", `@${CONNECTION}`)) ?? [];
  const connections = templates.length === 0 ? [] : [...(await plainStates(templates)).values()];
  const found: string[] = [];
  let unended: string | undefined;
  for (const each of [state, ...state.parts.values(), ...connections]) {
    const [steps, stopSteps] = [await shellStepsIn(each.starts ?? []), await stopStepsOf(each)];
    const isJob = each.isOnDemand || connections.includes(each);
    found.push(
      ...containerStepsAmong([...steps, ...stopSteps]).filter((step) => !each.endsBy || comesBack(step)),
    );
    found.push(
      ...[...(isJob ? steps : []), ...stopSteps].filter((step) => isTransient(step) || hidesUnit(step)),
    );
    const [named] = (each.starts ?? []).flatMap((call) => containerNamedBy(call) ?? []);
    const isProven =
      named && !connections.includes(each) && !(await choosesEngine(each.names[0]!, named.engine));
    const unnamed = (each.starts ?? []).filter((call) => !isProven || !isProvenRun(call));
    if (!each.endsBy) unended ??= unendedAmong([...(await shellStepsIn(unnamed)), ...stopSteps]);
  }
  return { delegations: found, unended };
}

async function bootDoubtAbout(state: UnitState): Promise<BootDoubt | undefined> {
  const doubts: (BootDoubt | undefined)[] = [];
  for (const { starts = [], workingDirectory = "/" } of [state, ...state.parts.values()])
    doubts.push(await bootDoubtOf(await shellStepsIn(starts), workingDirectory));
  return doubts.find((each) => each?.remedy) ?? doubts.find(Boolean);
}

async function withTexts(state: UnitState): Promise<Reached> {
  const stopSteps = await stopStepsOf(state);
  const steps = [...(await shellStepsIn(state.starts ?? [])), ...stopSteps];
  const delegates = containerStepsAmong(steps).length > 0 || steps.some(isTransient);
  return { ...state, calls: unitsStartedBy(steps), stopCalls: unitsStartedBy(stopSteps), delegates };
}

/** Asks systemd once for each step of the longest walk, however many members there are. */
async function reachOf(members: ReadonlyMap<string, UnitState>) {
  const guarded = new Set([...members.values()].flatMap(({ names, parts }) => [...names, ...parts.keys()]));
  const isGuardedFor = (member: string) => (unit: string) => guarded.has(unit) || isOfAnother(unit, member);
  for (const known = new Map<string, Reached | null>(); ;) {
    const walks = new Map(
      [...members].map(([unit, state]) => [unit, walkFrom(state, known, isGuardedFor(unit))]),
    );
    const unknown = [...new Set([...walks.values()].flatMap(({ unknown }) => unknown))];
    if (unknown.length === 0) return walks;
    const states = await plainStates(unknown);
    for (const unit of unknown) {
      const state = states.get(unit);
      known.set(unit, state === undefined ? null : await withTexts(state));
    }
  }
}

/** Adds to each state what only a walk through other units and through scripts can show. */
export async function withCompanions(
  states: ReadonlyMap<string, UnitState>,
): Promise<Map<string, Accompanied>> {
  const walks = await reachOf(states);
  const named = [...new Set([...states.values()].flatMap(({ onlyStarts = [] }) => onlyStarts))];
  const others = named.length === 0 ? new Map<string, UnitState>() : await unitStates(named);
  const found = new Map<string, Accompanied>();
  for (const [unit, state] of states) {
    const { unknown: _, ...reach } = walks.get(unit)!;
    const pulled = (state.onlyStarts ?? []).flatMap((each) => others.get(each) ?? []);
    const wrapped = await startersOf(await unitsWrappedByUnit(unit, state));
    found.set(unit, {
      state: {
        ...state,
        ...reach,
        bootStarters: [
          ...reach.bootStarters,
          ...wrapped.filter(
            (each) => !state.names.includes(each) && !state.parts.has(each) && !hasOwnGuard(each),
          ),
        ],
        ...(await delegationsOf(state)),
        unleasedCalls: await unleasedCallsOf(state),
        bootDoubt: await bootDoubtAbout(state),
      },
      pulled: pulled.filter((each) => !startsAtBoot(each)),
    });
  }
  return found;
}

/** Of a unit and its parts, by this machine's scripts. */
export async function unleasedCallsOf(state: UnitState): Promise<Unleased[]> {
  const found: Unleased[] = [];
  for (const each of [state, ...state.parts.values()]) {
    const { starts = [], names, endsBy } = each;
    const calls = await callsOfStart(starts, names[0]).catch(() => []);
    found.push(...(await calledTasks(calls, state)), ...untaggedLogins(calls, each));
    // A unit without a process answers by its stop command (G8).
    if (endsBy === undefined) found.push(...handOvers(calls), ...supervisedWork(await shellStepsIn(starts)));
    else found.push(...queuedJobs(calls), ...(await ordersIn(calls, [])));
  }
  return found;
}
