import { impliesHardProofs } from "../../consensus/ledger/fencepolicy.ts";
import type { GroupSpec, MemberSpec } from "../../consensus/ledger/types.ts";
import { type BootDoubt, bootDoubtOf, describePolicy } from "../../services/agents/delegation/bootguests.ts";
import { containerNamedBy } from "../../services/agents/delegation/namedcontainers.ts";
import { shellStepsIn } from "../../services/agents/delegation/texts.ts";
import { lsbProgram } from "../../services/agents/resources/lsb.ts";
import {
  comesBack,
  containerOf,
  containerStepsAmong,
  describeGuest,
  outlineOf,
  RESTART_POLICY,
} from "../../services/agents/unguarded.ts";
import type { UnitState } from "../../services/agents/unit.ts";

export function containerFault(group: GroupSpec, steps: readonly string[], doubt?: BootDoubt): string | null {
  if (steps.some(comesBack)) return RESTART_POLICY;
  if (doubt?.remedy) return describePolicy(doubt.remedy);
  const [program] = steps.flatMap((step) => containerOf(step) ?? []);
  // Such a group is not released until its storage has stopped.
  if (program === undefined || group.members.some(impliesHardProofs)) return null;
  return describeGuest(program);
}

export function hiddenWorkFault({ delegations = [] }: UnitState): string | null {
  const step = delegations.find((each) => containerOf(each) === null && !comesBack(each));
  if (step === undefined) return null;
  return (
    `a job or stop command of it runs "${outlineOf(step)}", where no guard ends that with the lease; ` +
    (step.includes("systemd-run") ? "add --scope" : "spell the unit's name out")
  );
}

/** What the unit or its parts have another program run. The stop command of a unit without a process ends that. */
export function delegationFault(group: GroupSpec, state: UnitState): string | null {
  const { command, endsBy, bootDoubt, delegations = [] } = state;
  const steps = [...containerStepsAmong(endsBy === undefined ? [command] : []), ...delegations];
  return hiddenWorkFault(state) ?? containerFault(group, steps, bootDoubt);
}

/** A resource ends its containers by its stop (X1), but no stop runs before their engine does at boot. */
export async function policyOfResource(member: MemberSpec): Promise<{ fault?: string; doubt?: BootDoubt }> {
  if (member.type !== "resource") return {};
  if (member.kind !== "lsb") {
    const restarts = /docker|podman/.test(member.subject) && Object.values(member.parameters).some(comesBack);
    return restarts ? { fault: RESTART_POLICY } : {};
  }
  const steps = await shellStepsIn([[lsbProgram(member.subject)]]);
  const doubt = await bootDoubtOf(steps, "/");
  if (containerStepsAmong(steps).some(comesBack)) return { fault: RESTART_POLICY };
  return doubt?.remedy ? { fault: describePolicy(doubt.remedy) } : { ...(doubt && { doubt }) };
}

const containerNameOf = (member: MemberSpec): string | undefined =>
  member.type === "command" ? containerNamedBy(member.command, member.environment)?.name : undefined;

/** On one node, the second start would fail, and its stop would end the first container. */
export function sharedNameFault(groups: readonly GroupSpec[], member: MemberSpec): string | null {
  const name = containerNameOf(member);
  const isTwin = (each: MemberSpec): boolean => each !== member && containerNameOf(each) === name;
  const other = name === undefined ? undefined : groups.find(({ members }) => members.some(isTwin));
  return other === undefined
    ? null
    : `another member of ${other.name} has a container ${name} too; give each its own name`;
}
