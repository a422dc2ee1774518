/**
 * The work of a member that needs `--force`. A revision lists what that has allowed, so `apply` and each node ask
 * the same question, and an upgrade or an edit cannot add more (G8).
 */
import type { ApplyVerdict } from "../../configuration/apply.ts";
import type { ClusterDocument, GroupSpec, MemberSpec } from "../../consensus/ledger/types.ts";
import { shellStepsIn } from "../../services/agents/delegation/texts.ts";
import {
  calledTasks,
  handOvers,
  MAY_RUN_TWICE,
  supervisedWork,
  type Unleased,
  unleasedCallsOf,
  untaggedLogins,
} from "../../services/agents/delegation/unleased.ts";
import type { UnitState } from "../../services/agents/unit.ts";
import { startCallsOf } from "./calls.ts";
import type { UnitStates } from "./units.ts";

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
  // A resource's start is tried out.
  if (member.type === "resource") return found;
  return [...found, ...handOvers(calls), ...supervisedWork(await shellStepsIn([member.command]))];
}

const entryOf = (member: MemberSpec, { name }: Unleased): string => `${name} for ${member.name}`;
export const memberOfEntry = (entry: string): string => entry.slice(entry.lastIndexOf(" ") + 1);

/** What is not `allowed` yet. `states` are those of each node. */
export async function unleasedWorkOf(
  group: GroupSpec,
  member: MemberSpec,
  states: readonly UnitStates[],
  allowed: readonly string[] = group.allowed ?? [],
): Promise<Unleased[]> {
  const found = await ofProgram(member);
  if (member.type === "unit")
    for (const state of states.flatMap((each) => each.get(member.unit) ?? []))
      found.push(...(await ofUnit(group, member.unit, state)));
  return found.filter(
    (work, i) =>
      !allowed.includes(entryOf(member, work)) && found.findIndex(({ name }) => name === work.name) === i,
  );
}

export const describeUnleased = ({ fault, unless }: Unleased): string =>
  `${fault}, or add --force if ${unless}`;

export const describeLaterUnleased = ({ fault, unless }: Unleased): string =>
  `${fault}, or apply the document with --force on this node if ${unless}`;

/** Keeps what was allowed, because `config` prints no `--force`. `forced`: each node's states, or null. */
export async function withAllowedWork(
  verdict: ApplyVerdict,
  current: ClusterDocument | null,
  forced: readonly UnitStates[] | null,
): Promise<ApplyVerdict> {
  if (!verdict.ok) return verdict;
  const before = new Map(current?.groups.map(({ name, allowed }) => [name, allowed]));
  const [changes, groups] = [[...verdict.changes], [] as GroupSpec[]];
  for (const group of verdict.document.groups) {
    const allowed = (before.get(group.name) ?? []).filter((entry) =>
      group.members.some(({ name }) => name === memberOfEntry(entry)),
    );
    for (const member of group.members)
      for (const work of forced === null ? [] : await unleasedWorkOf(group, member, forced, allowed)) {
        allowed.push(entryOf(member, work));
        changes.push(`~ group ${group.name} allows ${entryOf(member, work)} without a lease`);
      }
    groups.push(allowed.length === 0 ? group : { ...group, allowed });
  }
  return { ...verdict, changes, document: { ...verdict.document, groups } };
}
