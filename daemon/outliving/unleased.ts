/**
 * The work of a member that needs `--force`. A revision lists what that has allowed, so `apply` and each node ask
 * the same question, and an upgrade or an edit cannot add more (G8).
 */

import type { ApplyVerdict } from "../../configuration/apply.ts";
import { ANYTHING, allowanceOf, allowedTo, GUESTS, ORDERS } from "../../consensus/ledger/allowances.ts";
import type { ClusterDocument, GroupSpec, MemberSpec } from "../../consensus/ledger/types.ts";
import { unleasedCallsOfCheck } from "../../services/agents/checks/unleased.ts";
import { unleasedCallsOf } from "../../services/agents/companions.ts";
import { ordersIn } from "../../services/agents/delegation/orders.ts";
import { shellStepsIn } from "../../services/agents/delegation/texts.ts";
import {
  calledTasks,
  handOvers,
  MAY_RUN_TWICE,
  queuedJobs,
  supervisedWork,
  type Unleased,
  untaggedLogins,
} from "../../services/agents/delegation/unleased.ts";
import { givesOwnOrders } from "../../services/agents/resources/kinds.ts";
import { packageUnitsOf } from "../../services/agents/resources/packageunit.ts";
import type { UnitState } from "../../services/agents/unit.ts";
import { endingByStop } from "../../services/agents/unitstate.ts";
import { checkCommandOf, pathOf, startCallsOf } from "./calls.ts";
import { reliesOnGuard, type UnitStates, unitsOf, workOf } from "./units.ts";

async function ofUnit({ proofs }: GroupSpec, unit: string, state: UnitState): Promise<Unleased[]> {
  const left = (state.leftUnits ?? []).map((name) => ({
    name,
    fault: `${unit} starts ${name}, which needs no lease; give it PartOf=${unit}`,
    unless: MAY_RUN_TWICE,
  }));
  const jobs = [...state.parts]
    .filter(([, { hasUnjudgedCleanup }]) => proofs === "hard" && hasUnjudgedCleanup)
    .map(([job]) => ({
      name: `the ExecStopPost= of ${job}`,
      fault:
        `a failed ExecStopPost= of the job ${job} does not hold a move; write ExecStopPost=-COMMAND there, ` +
        `and let the ExecStopPost= of ${unit} end what the job may leave`,
      unless: "it leaves nothing that a successor could meet",
    }));
  return [...left, ...jobs, ...(state.unleasedCalls ?? (await unleasedCallsOf(state)))];
}

async function ofProgram(member: MemberSpec): Promise<Unleased[]> {
  if (member.type !== "command" && member.type !== "resource") return [];
  const calls = await startCallsOf(member, undefined).catch(() => []);
  const found = [...(await calledTasks(calls)), ...untaggedLogins(calls)];
  if (member.type === "resource") {
    const orders = givesOwnOrders(member) ? await ordersIn(calls, packageUnitsOf(member)) : [];
    return [...found, ...queuedJobs(calls), ...orders];
  }
  return [
    ...found,
    ...handOvers(calls, "that call never runs"),
    ...supervisedWork(await shellStepsIn([member.command, ...pathOf(member)])),
  ];
}

/** An allowance belongs to what the member runs, whatever its name. */
export const allowedBefore = (was: GroupSpec | undefined, member: MemberSpec): string[] =>
  was?.allowed === undefined
    ? []
    : was.members.flatMap((old) => (workOf(old) === workOf(member) ? allowedTo(was, old.name) : []));

/** What is not `allowed` yet. `states` are those of each node. */
export async function unleasedWorkOf(
  group: GroupSpec,
  member: MemberSpec,
  states: readonly UnitStates[],
  allowed: readonly string[] = allowedTo(group, member.name),
): Promise<Unleased[]> {
  const found = await ofProgram(member);
  const check = checkCommandOf(member);
  if (check !== null)
    found.push(
      ...(await unleasedCallsOfCheck([check, ...pathOf(member)], { members: unitsOf({ groups: [group] }) })),
    );
  if (member.type === "unit")
    for (const state of states.flatMap((each) => each.get(member.unit) ?? []))
      found.push(...(await ofUnit(group, member.unit, state)));
  // Without hard proofs, a script's start is tried out.
  const mayOrder = allowed.includes(ORDERS) || reliesOnGuard(group);
  const left = found.filter(({ name, isOrder }) => !(isOrder ? mayOrder : allowed.includes(name)));
  return left.filter(
    (work, i) => left.findIndex(({ name, isOrder }) => name === work.name && isOrder === work.isOrder) === i,
  );
}

export const describeUnleased = ({ fault, unless }: Unleased): string =>
  `${fault}, or add --force if ${unless}`;

export interface Forced {
  /** Of each node. */
  readonly states: readonly UnitStates[];
  readonly withGuests?: readonly MemberSpec[];
  /** The groups that a refusal holds. Only a start shows a call that no text has, and a word is meant for one. */
  readonly refused?: readonly string[] | undefined;
  /** Of a rollback. */
  readonly restored?: ClusterDocument | undefined;
}

/** Whether the member may give an order that no text on this node shows. */
function mayHideOrders(
  { name }: GroupSpec,
  member: MemberSpec,
  { states, refused = [], withGuests }: Forced,
): boolean {
  const answersByStop =
    member.type === "unit"
      ? states.flatMap((each) => each.get(member.unit) ?? []).flatMap(endingByStop).length > 0
      : member.type === "resource" && givesOwnOrders(member);
  return answersByStop && (refused.join() === name || withGuests?.includes(member) === true);
}

const byName = (document: ClusterDocument | null | undefined) =>
  new Map(document?.groups.map((group) => [group.name, group]));

/** Keeps what was allowed, because `config` prints no `--force`. */
export async function withAllowedWork(
  verdict: ApplyVerdict,
  current: ClusterDocument | null,
  forced: Forced | null,
): Promise<ApplyVerdict> {
  if (!verdict.ok) return verdict;
  const [before, restored] = [byName(current), byName(forced?.restored)];
  const groups: GroupSpec[] = [];
  for (const group of verdict.document.groups) {
    const [was, allowed] = [before.get(group.name), [...(group.allowed ?? [])]];
    for (const member of group.members) {
      const kept = allowedBefore(was, member);
      const all = new Set([...kept, ...allowedBefore(restored.get(group.name), member)]);
      const found = forced === null ? [] : await unleasedWorkOf(group, member, forced.states);
      for (const { name, isOrder } of found) all.add(isOrder ? ORDERS : name);
      if (forced !== null && mayHideOrders(group, member, forced)) all.add(ORDERS);
      if (forced?.withGuests?.includes(member)) all.add(GUESTS);
      // Only the file itself gives that.
      all.delete(ANYTHING);
      // A takeover by the guard waits neither for a busy disk nor for a stop.
      for (const work of reliesOnGuard(group) ? [GUESTS, ORDERS] : []) all.delete(work);
      for (const work of all) allowed.push(allowanceOf(work, member.name));
    }
    groups.push(allowed.length === 0 ? group : { ...group, allowed });
  }
  return { ...verdict, document: { ...verdict.document, groups } };
}
