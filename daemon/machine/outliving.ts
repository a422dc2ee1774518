/** Refuses a new member whose work would outlive its lease: a container, a mount, or what a stop command ends (G8). */
import { resolve } from "node:path";
import type { ApplyVerdict } from "../../configuration/apply.ts";
import { fieldName, inOrder, type Problem, type Source } from "../../configuration/yaml.ts";
import { impliesHardProofs } from "../../consensus/ledger/fencepolicy.ts";
import type { ClusterDocument, GroupSpec, MemberSpec } from "../../consensus/ledger/types.ts";
import { messageOf } from "../../errors.ts";
import { unitsStartedBy } from "../../services/agents/delegation/askedunits.ts";
import { type BootDoubt, bootDoubtOf, describePolicy } from "../../services/agents/delegation/bootguests.ts";
import {
  containerNamedBy,
  describeUnended,
  runFault,
  unendedAmong,
} from "../../services/agents/delegation/namedcontainers.ts";
import { shellStepsIn } from "../../services/agents/delegation/texts.ts";
import { hasOwnGuard } from "../../services/agents/reserved.ts";
import { lsbProgram } from "../../services/agents/resources/lsb.ts";
import { mountStepOf } from "../../services/agents/storage/selfmounts.ts";
import { neededMountStepOf } from "../../services/agents/storage/unitmounts.ts";
import { hasSystemd } from "../../services/agents/systemctl.ts";
import {
  comesBack,
  containerOf,
  containerStepsAmong,
  describeGuest,
  OR_ANY,
  RESTART_POLICY,
} from "../../services/agents/unguarded.ts";
import type { UnitState } from "../../services/agents/unit.ts";
import { CONNECTION, startsAtBoot } from "../../services/agents/unitstate.ts";
import { mountOf } from "../../services/disknames.ts";

export type UnitStates = ReadonlyMap<string, UnitState>;
/** By the name of the node. */
export type PeerUnits = ReadonlyMap<string, UnitStates>;

export const reliesOnGuard = ({ accepts }: GroupSpec): boolean => accepts.includes("guard");

const asksForHardProofs = ({ proofs, members }: GroupSpec): boolean =>
  proofs === "hard" || members.some(impliesHardProofs);

/** A third voter ends a pair's default, and no line of the document shows that. */
const losesProofsOfPair = (was: GroupSpec | undefined, group: GroupSpec): boolean =>
  was !== undefined && was.proofs !== "hard" && !reliesOnGuard(was) && reliesOnGuard(group);
const NEEDS_CHOICE =
  "the group would lose the hard proofs of a pair, and a script that calls systemd would then fail (G14); " +
  "write proofs: hard or proofs: any for the group";

/** Why a takeover of the group may come before the unit, or a part of it, has ended. Null if it cannot. Pure. */
export function stopCommandFault(group: GroupSpec, unit: string, state: UnitState): string | null {
  const isHollow = state.isUmbrella && state.parts.size === 0 && state.endsBy === undefined;
  const left = (isHollow ? state.onlyStarts : [])?.find(
    (other) => !unitsOf({ groups: [group] }).includes(other),
  );
  if (left !== undefined)
    return `${unit} starts ${left} and does not stop it; give that PartOf=${unit}, or make it a member`;
  const job = state.furtherJobs?.find(
    (other) => !unitsOf({ groups: [group] }).includes(other) && !hasOwnGuard(other),
  );
  if (job?.includes(`@${CONNECTION}.`))
    return (
      `the connections of ${unit} would go on after a move; ` +
      `give ${job.replace(CONNECTION, "")} PartOf=${unit}, and no Slice=`
    );
  if (job !== undefined)
    return (
      `${unit} starts ${job}, whose work would go on after a move; ` +
      `give that PartOf=${unit} (and Wants= in place of a call), or let the boot start it. ` +
      "If it only reports a failure, name it as OnFailure=NAME@%n.service, with Type=oneshot"
    );
  const [starter] = state.bootStarters ?? [];
  if (starter !== undefined)
    return (
      `${starter} is enabled, so a job of ${unit} also runs without a lease; if that belongs to the group, ` +
      `run: systemctl disable --now ${starter}. Otherwise let ${unit} not start it`
    );
  for (const [name, { endsBy }] of [[unit, state] as const, ...state.parts]) {
    const subject = `only its stop command ends what ${name} sets up`;
    if (endsBy !== undefined && reliesOnGuard(group))
      return `${subject}, and a takeover does not wait for that; write proofs: hard for the group`;
    // A pair has hard proofs by default, but probes units only on request (X3).
    if (endsBy !== undefined && group.proofs !== "hard")
      return `${subject}, and no start looks for that on the other node; write proofs: hard for the group`;
    if (endsBy === "ExecStop")
      return `${subject}, and a failed start skips ExecStop=; give it an ExecStopPost=: systemctl edit ${name}`;
  }
  return null;
}

/** Only its author knows whether a server's ExecStopPost= ends something that a successor would meet. */
export function describeCleanup({ proofs }: GroupSpec, unit: string, state: UnitState): string | null {
  if (state.endsBy !== undefined || ![state, ...state.parts.values()].some(({ cleanup }) => cleanup))
    return null;
  return proofs === "hard"
    ? `a failed ExecStopPost= of ${unit} keeps its group down; if it need not, write ExecStopPost=-COMMAND`
    : `a takeover does not wait for the ExecStopPost= of ${unit}; if it must, write proofs: hard`;
}

export const describeMountStep = (step: string): string =>
  `it runs "${step}", and no takeover waits for that disk; remove the command, and let a filesystem member mount it`;

type AskUnits = (units: readonly string[]) => Promise<UnitStates>;
type Commands = readonly (readonly string[])[];

/** A script with hard proofs answers for its storage as an agent does (X1). */
function commandsOf(group: GroupSpec, member: MemberSpec): Commands {
  if (member.type === "command") return [member.command];
  if (member.type !== "resource") return [];
  if (member.subject === "heartbeat:anything")
    return [[member.parameters.binfile ?? "", member.parameters.cmdline_options ?? ""]];
  return member.kind === "lsb" && group.proofs !== "hard" ? [[lsbProgram(member.subject)]] : [];
}

/** A task ends, but the disk that it has mounted or needed stays. */
async function taskMountFault(group: GroupSpec, commands: Commands, ask: AskUnits): Promise<string | null> {
  const seen: string[] = [];
  for (let next = unitsStartedBy(await shellStepsIn(commands)); next.length > 0; ) {
    seen.push(...next);
    const tasks = [...(await ask(next))].filter(([, state]) => !startsAtBoot(state));
    for (const [unit, state] of tasks) {
      const fault = mountFault(group, unit, state) ?? (state.mountStep && describeMountStep(state.mountStep));
      if (fault) return `it starts ${unit}: ${fault}`;
    }
    const started = unitsStartedBy(await shellStepsIn(tasks.flatMap(([, { starts = [] }]) => starts)));
    next = started.filter((unit) => !seen.includes(unit));
  }
  return null;
}

/** Why the member would mount a disk by itself. `states` are those of each node, this one first. */
async function selfMountFault(
  group: GroupSpec,
  member: MemberSpec,
  states: readonly UnitStates[],
  ask: AskUnits,
): Promise<string | null> {
  const units = member.type === "unit" ? states.map((each) => each.get(member.unit)) : null;
  const commands = units === null ? commandsOf(group, member) : (units[0]?.starts ?? []);
  const step =
    units === null ? await mountStepOf(commands) : units.find((each) => each?.mountStep)?.mountStep;
  // Without systemd there are no tasks.
  const unanswered = (error: unknown): string | null =>
    hasSystemd() ? `it may mount a disk, and systemd does not say (${messageOf(error)}); try again` : null;
  return step === undefined
    ? taskMountFault(group, commands, ask)
        .then((fault) => fault ?? neededMountFault(member, commands))
        .catch(unanswered)
    : describeMountStep(step);
}

async function neededMountFault(member: MemberSpec, commands: Commands): Promise<string | null> {
  const started = unitsStartedBy(await shellStepsIn(commands));
  const step = await neededMountStepOf([...(member.type === "unit" ? [member.unit] : []), ...started]);
  return step === undefined ? null : `of the units that it needs: ${describeMountStep(step)}`;
}

/** An instance such as openvpn@site, which the boot or a person starts, looks like a part and has no lease. */
export function describeFalseParts(unit: string, { isUmbrella, onlyStops = [] }: UnitState): string | null {
  const [other] = isUmbrella ? onlyStops : [];
  return other === undefined
    ? null
    : `${other} stops with ${unit}, but starts without it and without a lease; if it belongs to the group, ` +
        `run: systemctl disable ${other}; systemctl add-wants ${unit} ${other}`;
}

/** A unit has one permit, so it runs for only one of the groups that name it or have it as a part (R15). */
export function sharedUnitFault(
  groups: readonly GroupSpec[],
  group: GroupSpec,
  unit: string,
  states: UnitStates,
): string | null {
  const familyOf = (each: string): string[] => [
    ...(states.get(each)?.names ?? []),
    ...(states.get(each)?.parts.keys() ?? []),
    ...(states.get(each)?.connections ?? []).map(({ template }) => template),
  ];
  const own = familyOf(unit);
  for (const other of own.length > 1 ? groups.filter((each) => each !== group) : []) {
    const shared = unitsOf({ groups: [other] })
      .flatMap(familyOf)
      .find((each) => own.includes(each));
    if (shared !== undefined)
      return `${shared} belongs to ${unit} and to the group ${other.name}, and can run for only one; give each its own`;
  }
  return null;
}

/** An init script and the unit of its name are one service (R15). */
function groupWithTwinOf(groups: readonly GroupSpec[], member: MemberSpec): string | undefined {
  const isScriptOf = (script: MemberSpec, unit: MemberSpec): boolean =>
    script.type === "resource" &&
    script.kind === "lsb" &&
    unit.type === "unit" &&
    `${lsbProgram(script.subject)}.service` === `/etc/init.d/${unit.unit}`;
  if (member.type !== "unit" && member.type !== "resource") return undefined;
  return groups.find(({ members }) =>
    members.some((each) => isScriptOf(each, member) || isScriptOf(member, each)),
  )?.name;
}

/** systemd mounts a disk for a unit that needs it, and leaves it mounted when the unit stops (X5). */
export function mountFault(
  group: GroupSpec,
  unit: string,
  { mounts }: Pick<UnitState, "mounts">,
): string | null {
  // A script that names no mount point may mount anything.
  const isMembers = (at: string): boolean =>
    group.members.some(
      (member) =>
        member.type === "resource" &&
        impliesHardProofs(member) &&
        resolve("/", mountOf(member)?.at ?? at) === at,
    );
  const at = mounts?.find((each) => !isMembers(each));
  return at === undefined
    ? null
    : `${unit} has systemd mount ${at}, which would stay mounted after a move; ` +
        "mount a local disk at boot, and for a shared one write a filesystem member";
}

/** `failing` are the jobs that cannot start, because they mount a member's disk (X5). */
export function jobFault(unit: string, state: UnitState, failing: readonly string[]): string | null {
  const job = [state, ...state.parts.values()]
    .flatMap(({ requires = [] }) => requires)
    .find((each) => failing.includes(each));
  return job === undefined
    ? null
    : `${unit} requires ${job}, which cannot start because it mounts a member's disk; remove that requirement`;
}

function containerFault(group: GroupSpec, steps: readonly string[], doubt?: BootDoubt): string | null {
  if (steps.some(comesBack)) return RESTART_POLICY;
  if (doubt?.remedy) return describePolicy(doubt.remedy);
  const [program] = steps.flatMap((step) => containerOf(step) ?? []);
  // Such a group is not released until its storage has stopped.
  if (program === undefined || group.members.some(impliesHardProofs)) return null;
  return describeGuest(program);
}

/** What the unit or its parts have another program run. The stop command of a unit without a process ends that. */
export function delegationFault(
  group: GroupSpec,
  { command, endsBy, bootDoubt, delegations = [] }: UnitState,
): string | null {
  const step = delegations.find((each) => containerOf(each) === null && !comesBack(each));
  if (step !== undefined)
    return (
      `a job or stop command of it runs "${step.trim()}", where no guard ends that with the lease; ` +
      (step.includes("systemd-run") ? "add --scope" : "spell the unit's name out")
    );
  return containerFault(
    group,
    [...containerStepsAmong(endsBy === undefined ? [command] : []), ...delegations],
    bootDoubt,
  );
}

/** A resource ends its containers by its stop (X1), but no stop runs before their engine does at boot. */
async function policyOfResource(member: MemberSpec): Promise<{ fault?: string; doubt?: BootDoubt }> {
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

function faultOf(group: GroupSpec, member: MemberSpec, states: UnitStates): string | null {
  if (member.type === "command")
    return containerFault(group, containerStepsAmong([member.command.join(" ")]));
  const state = member.type === "unit" ? states.get(member.unit) : undefined;
  return state === undefined ? null : (stopFaultOf(group, member, states) ?? delegationFault(group, state));
}

function stopFaultOf(group: GroupSpec, member: MemberSpec, states: UnitStates): string | null {
  const state = member.type === "unit" ? states.get(member.unit) : undefined;
  return member.type === "unit" && state !== undefined ? stopCommandFault(group, member.unit, state) : null;
}

function neededMountOf(group: GroupSpec, member: MemberSpec, states: UnitStates): string | null {
  const state = member.type === "unit" ? states.get(member.unit) : undefined;
  return member.type === "unit" && state !== undefined ? mountFault(group, member.unit, state) : null;
}

export const unitsOf = ({ groups }: Pick<ClusterDocument, "groups">): string[] =>
  groups.flatMap(({ members }) => members.flatMap((each) => (each.type === "unit" ? each.unit : [])));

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

export const hasFaultElsewhere = ({ groups }: ClusterDocument, peers: PeerUnits): boolean =>
  groups.some((group) =>
    group.members.some((member) =>
      [faultOf, neededMountOf].some((fault) => faultElsewhere(fault, group, member, peers) !== null),
    ),
  ) ||
  [...peers.values()].some((states) =>
    [...states.values()].some((each) => each.mountStep ?? each.bootDoubt ?? each.unended),
  );

export function workOf(member: MemberSpec): string | null {
  if (member.type === "resource") return member.subject;
  return member.type === "unit" ? member.unit : member.type === "command" ? member.command.join(" ") : null;
}

/**
 * A member that is in force with the same fault gets a warning. A group that writes `proofs: any` has decided, but
 * not about a disk, which would stay mounted for good.
 */
export async function withOutlivingChecks(
  verdict: ApplyVerdict,
  source: Source,
  current: ClusterDocument | null,
  unitStates: AskUnits,
  peers: PeerUnits = new Map(),
  force = false,
): Promise<ApplyVerdict> {
  if (!verdict.ok) return verdict;
  const { groups } = verdict.document;
  const units = unitsOf(verdict.document);
  // Without an answer, each node's patrol reports the unit later.
  const states: UnitStates = units.length === 0 ? new Map() : await unitStates(units).catch(() => new Map());
  const anywhere = (fault: Fault, group: GroupSpec, member: MemberSpec): string | null =>
    fault(group, member, states) ?? faultElsewhere(fault, group, member, peers);
  const written = writtenGroups(source);
  const before = new Map(current?.groups.map((group) => [group.name, group]));
  const problems: Problem[] = [];
  const warnings = [...verdict.warnings];
  for (const group of groups) {
    const { at = 0, saysAny = false } = written.get(group.name) ?? {};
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
        needed ??
        (isInForce ? null : await selfMountFault(group, member, [states, ...peers.values()], unitStates));
      if (mount !== null) {
        const text = `${member.name}: ${mount}`;
        if (force || (isInForce && wasSame(neededMountOf))) warnings.push(`group ${group.name}: ${text}`);
        else refuse(`${text}, or add --force if that is no disk, or one that the boot mounts`);
      }
      const shared = member.type === "unit" ? sharedUnitFault(groups, group, member.unit, states) : null;
      // The other group may be the new one.
      const wasShared =
        shared !== null && isInForce && sharedUnitFault(current!.groups, was!, workOf(member)!, states);
      if (wasShared) warnings.push(`group ${group.name}: ${shared}`);
      else if (shared !== null) refuse(`${member.name}: ${shared}`);
      const twin = isInForce ? undefined : groupWithTwinOf(groups, member);
      if (twin !== undefined)
        refuse(
          `${member.name}: the group ${twin} has the same service, as a unit or an init script; remove one`,
        );
      const misuse = member.type === "command" && !isInForce && !force ? runFault(member.command) : null;
      if (misuse !== null) refuse(`${member.name}: ${misuse}`);
      if (saysAny) continue;
      const state = member.type === "unit" ? states.get(member.unit) : undefined;
      const falsePart = state && describeFalseParts(workOf(member)!, state);
      if (falsePart) warnings.push(`group ${group.name}: ${falsePart}`);
      const everywhere = isInForce || member.type !== "unit" ? [] : [states, ...peers.values()];
      const left = [...new Set(everywhere.flatMap((each) => each.get(workOf(member)!)?.leftUnits ?? []))];
      if (left.length > 0)
        warnings.push(
          `group ${group.name}: ${workOf(member)} starts ${left.join(" and ")}, which a move does not stop; ` +
            `if it must run on one node only, give it PartOf=${workOf(member)}`,
        );
      const cleanup =
        state &&
        (!isInForce || was?.proofs !== group.proofs) &&
        describeCleanup(group, workOf(member)!, state);
      if (cleanup) warnings.push(`group ${group.name}: ${cleanup}`);
      if (!force && losesProofsOfPair(was, group) && member.type === "resource" && member.kind === "lsb")
        refuse(`${member.name}: ${NEEDS_CHOICE}`);
      // `proofs: any` may have spared its containers these checks.
      const isChecked = isInForce && !(reliesOnGuard(was!) && asksForHardProofs(group));
      const steps = member.type === "command" && !isChecked ? await shellStepsIn([member.command]) : [];
      const ofResource = isChecked ? {} : await policyOfResource(member);
      const ofUnit = (isChecked || member.type !== "unit" ? [] : [states, ...peers.values()]).flatMap(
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
          `${member.name}: it runs "${doubt.step}", and Leasehold cannot keep the engine from starting that at ` +
            "boot, without a lease. Make sure that it has no restart policy or autostart on any node, and add --force",
        );
      const isNamed =
        member.type === "command" && containerNamedBy(member.command, member.environment) !== null;
      const unended = ofUnit.find((each) => each.unended)?.unended ?? unendedAmong(isNamed ? [] : steps);
      if (fault === null && unended !== undefined && !force)
        refuse(`${member.name}: ${describeUnended(unended)}`);
      if (fault === null) continue;
      const text = `${member.name}: ${fault}${group.proofs !== "hard" ? `, or ${OR_ANY}` : ""}`;
      if (isInForce && wasSame(isChecked ? faultOf : stopFaultOf))
        warnings.push(`group ${group.name}: ${text}`);
      else refuse(text);
    }
  }
  return problems.length > 0 ? { ok: false, problems: inOrder(problems) } : { ...verdict, warnings };
}

/** The document does not keep whether `proofs: any` was written. */
export function writtenGroups({ value }: Source): Map<unknown, { at: number; saysAny: boolean }> {
  const groups = value instanceof Map ? value.get("groups") : null;
  return new Map(
    (Array.isArray(groups) ? groups : []).flatMap((group, at) =>
      group instanceof Map ? [[group.get("name"), { at, saysAny: group.get("proofs") === "any" }]] : [],
    ),
  );
}
