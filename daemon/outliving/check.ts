import { isIPv6, SocketAddress } from "node:net";
import { isDeepStrictEqual } from "node:util";
import type { ApplyVerdict } from "../../configuration/apply.ts";
import { type Written, writtenGroups } from "../../configuration/writtengroups.ts";
import { fieldName, inOrder, type Problem, type Source } from "../../configuration/yaml.ts";
import { ANYTHING, allowedTo } from "../../consensus/ledger/allowances.ts";
import { impliesHardProofs } from "../../consensus/ledger/fencepolicy.ts";
import { shapeOf } from "../../consensus/ledger/resources.ts";
import {
  addressesOf,
  type ClusterDocument,
  type GroupSpec,
  type MemberSpec,
} from "../../consensus/ledger/types.ts";
import { bootDoubtOf } from "../../services/agents/delegation/bootguests.ts";
import {
  describeUnended,
  isProvenRun,
  runFault,
  unendedAmong,
} from "../../services/agents/delegation/namedcontainers.ts";
import { shellStepsIn } from "../../services/agents/delegation/texts.ts";
import { unitStatesWithMounts } from "../../services/agents/storage/unitmounts.ts";
import { containerStepsAmong, OR_ANY, outlineOf } from "../../services/agents/unguarded.ts";
import { checkCommandOf, enabledUnitFault, pathOf } from "./calls.ts";
import { containerFault, delegationFault, policyOfResource, sharedNameFault } from "./guests.ts";
import { neededMountOf, optionFault, selfMountFault } from "./mounts.ts";
import {
  type AskUnits,
  describeCleanup,
  describeCutStop,
  describeFalseParts,
  describeRootlessPodman,
  groupWithTwinOf,
  type PeerUnits,
  reliesOnGuard,
  sharedUnitFault,
  stopFaultOf,
  type UnitStates,
  unitsOf,
  workOf,
} from "./units.ts";
import { allowedBefore, describeUnleased, unleasedWorkOf } from "./unleased.ts";

/** `proofs: any` may have spared its members some checks, so `apply` judges them anew. */
export const hardens = (was: GroupSpec, { proofs, members }: GroupSpec): boolean =>
  reliesOnGuard(was) && (proofs === "hard" || members.some(impliesHardProofs));

/** A third voter ends a pair's default, and no line of the document shows that. */
const losesProofsOfPair = (was: GroupSpec | undefined, group: GroupSpec): boolean =>
  was !== undefined && was.proofs !== "hard" && !reliesOnGuard(was) && reliesOnGuard(group);

const NEEDS_CHOICE =
  "the group would lose the hard proofs of a pair, and a script that calls systemd would then fail (G14); " +
  "write proofs: hard or proofs: any for the group";

function faultOf(group: GroupSpec, member: MemberSpec, states: UnitStates): string | null {
  if (member.type === "command")
    return containerFault(group, containerStepsAmong([member.command.join(" ")]));
  const state = member.type === "unit" ? states.get(member.unit) : undefined;
  return state === undefined ? null : (stopFaultOf(group, member, states) ?? delegationFault(group, state));
}

/** The agent puts the address into the machine's own routes. At a lost lease, Linux deletes those with it (X2). */
function sourceFault(groups: readonly GroupSpec[], member: MemberSpec): string | null {
  if (member.type !== "resource" || !/(^|[:/])IPsrcaddr$/.test(member.subject)) return null;
  const written = member.parameters.ipaddress ?? member.args[0] ?? "";
  const source = isIPv6(written) ? new SocketAddress({ address: written, family: "ipv6" }).address : written;
  return groups.flatMap(addressesOf).some(({ ip }) => ip === source)
    ? "with IPsrcaddr, a node that loses its lease loses its own routes too; give the address source: true in its place"
    : null;
}

type Fault = typeof faultOf;

/** The fault on the first other node that has one. */
function faultElsewhere(
  faultOn: Fault,
  group: GroupSpec,
  member: MemberSpec,
  peers: PeerUnits,
): string | null {
  for (const [node, states] of member.type === "unit" ? peers : []) {
    const fault = faultOn(group, member, states);
    if (fault !== null) return `on ${node}, ${fault}`;
  }
  return null;
}

export const mayHaveFaultElsewhere = ({ groups }: ClusterDocument, peers: PeerUnits): boolean =>
  groups.some((group) =>
    group.members.some((member) =>
      [faultOf, neededMountOf].some((fault) => faultElsewhere(fault, group, member, peers) !== null),
    ),
  ) ||
  [...peers.values()].some((states) =>
    [...states.values()].some(
      (each) =>
        each.mountStep ??
        each.bootDoubt ??
        each.unended ??
        each.leftUnits?.[0] ??
        each.unleasedCalls?.[0] ??
        each.parts.size > 0,
    ),
  );

/**
 * A member that is in force with the same fault gets a warning. A group that writes `proofs: any` has decided, but
 * not about a disk, which would stay mounted for good.
 */
export async function withOutlivingChecks(
  verdict: ApplyVerdict,
  source: Source,
  current: ClusterDocument | null,
  unitStates: AskUnits = unitStatesWithMounts,
  peers: PeerUnits = new Map(),
  force = false,
): Promise<ApplyVerdict> {
  if (!verdict.ok) return verdict;
  const { groups } = verdict.document;
  const units = unitsOf(verdict.document);
  // Without an answer, each node's patrol reports the unit later.
  const states: UnitStates = units.length === 0 ? new Map() : await unitStates(units).catch(() => new Map());
  const everywhere = [states, ...peers.values()];
  const anywhere = (fault: Fault, group: GroupSpec, member: MemberSpec): string | null =>
    fault(group, member, states) ?? faultElsewhere(fault, group, member, peers);
  const written = writtenGroups(source, groups);
  const before = judgedGroupsOf(current, written);
  const problems: Problem[] = [];
  const warnings = [...verdict.warnings];
  for (const group of groups) {
    const { at, saysAny, undecided } = written.get(group.name)!;
    const earlier = problems.length;
    const was = before.get(group.name);
    const refuse = (text: string) =>
      problems.push({ line: source.lineOf(["groups", at]), field: fieldName(["groups", at]), text });
    for (const member of group.members) {
      const wasSame = (fault: Fault): boolean =>
        was?.members.some((old) => workOf(old) === workOf(member) && anywhere(fault, was, old)) === true;
      const isInForce =
        was?.members.some((old) => workOf(old) === workOf(member)) &&
        (reliesOnGuard(was) || !reliesOnGuard(group));
      const needed = anywhere(neededMountOf, group, member);
      const mount =
        needed ?? (isInForce ? null : await selfMountFault(group, member, everywhere, unitStates));
      if (mount !== null) {
        const text = `${member.name}: ${mount}`;
        if (force || (isInForce && wasSame(neededMountOf))) warnings.push(`group ${group.name}: ${text}`);
        else refuse(`${text}, or add --force if that is no disk, or one that the boot mounts`);
      }
      const sharedIn = (all: readonly GroupSpec[], own: GroupSpec): string | null =>
        everywhere.map((each) => sharedUnitFault(all, own, workOf(member)!, each)).find(Boolean) ?? null;
      const shared = member.type === "unit" ? sharedIn(groups, group) : null;
      // The other group may be the new one.
      const wasShared = shared !== null && isInForce && sharedIn(current!.groups, was!);
      if (wasShared) warnings.push(`group ${group.name}: ${shared}`);
      else if (shared !== null) refuse(`${member.name}: ${shared}`);
      const twin = isInForce ? undefined : groupWithTwinOf(groups, member);
      if (twin !== undefined)
        refuse(
          `${member.name}: the group ${twin} has the same service, as a unit or an init script; remove one`,
        );
      const misuse =
        member.type === "command" && !isInForce && !force
          ? (runFault(member.command) ?? sharedNameFault(groups, member))
          : null;
      if (misuse !== null) refuse(`${member.name}: ${misuse}`);
      const option = optionFault(member);
      if (option !== null && !force && !wasSame((_, old) => optionFault(old)))
        refuse(`${member.name}: ${option}`);
      const routes = sourceFault(groups, member);
      if (routes !== null && wasSame((_, old) => sourceFault(current!.groups, old)))
        warnings.push(`group ${group.name}: ${routes}`);
      else if (routes !== null) refuse(`${member.name}: ${routes}`);
      const state = member.type === "unit" ? states.get(member.unit) : undefined;
      const cut = state && member.type === "unit" && !isInForce && describeCutStop(member, state);
      if (cut) warnings.push(`group ${group.name}: ${cut}`);
      if (saysAny) continue;
      for (const describe of [describeFalseParts, describeRootlessPodman]) {
        const advice = state && describe(workOf(member)!, state);
        if (advice) warnings.push(`group ${group.name}: ${advice}`);
      }
      const cleanup =
        state &&
        (!isInForce || was?.proofs !== group.proofs) &&
        describeCleanup(group, workOf(member)!, state);
      if (cleanup) warnings.push(`group ${group.name}: ${cleanup}`);
      if (!force && losesProofsOfPair(was, group) && member.type === "resource" && member.kind === "lsb")
        refuse(`${member.name}: ${NEEDS_CHOICE}`);
      const isChecked = isInForce && !hardens(was!, group);
      const steps =
        member.type === "command" && !isChecked
          ? await shellStepsIn([member.command, ...pathOf(member)])
          : [];
      const isJudged = force || isInForce || state?.bootStarters?.length;
      const enabled = isJudged ? null : await enabledUnitFault(member, state);
      if (enabled !== null) refuse(`${member.name}: ${enabled}`);
      const old = was?.members.find((each) => workOf(each) === workOf(member));
      const check = checkCommandOf(member);
      const hasNewCheck =
        check !== null && !was?.members.some((each) => isDeepStrictEqual(checkCommandOf(each), check));
      if (!isChecked || hasNewCheck || was?.guarded?.includes(old!.name)) {
        const found = await unleasedWorkOf(group, member, everywhere, allowedBefore(was, member));
        const known = isChecked && found.length > 0 ? await unleasedWorkOf(was!, old!, everywhere) : [];
        for (const work of found) {
          if (force) warnings.push(`group ${group.name}: ${work.fault}`);
          else if (known.some(({ name }) => name === work.name))
            warnings.push(`group ${group.name}: ${describeUnleased(work)}`);
          else refuse(`${member.name}: ${describeUnleased(work)}`);
        }
      }
      const isEdited =
        member.type === "resource" &&
        !was?.members.some((each) => each.type === "resource" && shapeOf(each) === shapeOf(member));
      const ofResource = isChecked && !isEdited ? {} : await policyOfResource(member);
      const ofUnit = (isChecked || member.type !== "unit" ? [] : everywhere).flatMap(
        (each) => each.get(workOf(member)!) ?? [],
      );
      const doubt =
        ofUnit.find((each) => each.bootDoubt)?.bootDoubt ??
        ofResource.doubt ??
        (await bootDoubtOf(steps, "/"));
      const fault =
        anywhere(faultOf, group, member) ??
        containerFault(group, containerStepsAmong(steps), doubt) ??
        ofResource.fault ??
        null;
      if (fault === null && doubt !== undefined && !force)
        refuse(
          `${member.name}: it runs "${outlineOf(doubt.step)}", and Leasehold cannot keep the engine from ` +
            "starting that at boot, without a lease. Make sure that it has no restart policy or autostart on " +
            "any node, and add --force",
        );
      const isNamed = member.type === "command" && isProvenRun(member.command, member.environment);
      const unended = ofUnit.find((each) => each.unended)?.unended ?? unendedAmong(isNamed ? [] : steps);
      if (fault === null && unended !== undefined && !force)
        refuse(`${member.name}: ${describeUnended(unended)}`);
      if (fault === null) continue;
      const text = `${member.name}: ${fault}${group.proofs !== "hard" ? `, or ${OR_ANY}` : ""}`;
      if (isInForce && wasSame(isChecked ? faultOf : stopFaultOf))
        warnings.push(`group ${group.name}: ${text}`);
      else refuse(text);
    }
    if (problems.length > earlier && undecided.length > 0)
      refuse(`groups that share an address need proofs: any in each, and ${undecided.join(", ")} has none`);
  }
  return problems.length > 0 ? { ok: false, problems: inOrder(problems) } : { ...verdict, warnings };
}

/** The groups in force. A member that loses its `proofs: any` has never been judged, so it counts as new. */
export function judgedGroupsOf(
  current: ClusterDocument | null,
  written: ReadonlyMap<string, Written>,
): Map<string, GroupSpec> {
  return new Map(
    current?.groups.map((group) => {
      const isJudged = ({ name }: MemberSpec) =>
        written.get(group.name)?.saysAny || !allowedTo(group, name).includes(ANYTHING);
      return [
        group.name,
        group.members.every(isJudged) ? group : { ...group, members: group.members.filter(isJudged) },
      ];
    }),
  );
}
