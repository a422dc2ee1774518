import { formatDuration } from "../../configuration/duration.ts";
import { DEFAULTS } from "../../configuration/members.ts";
import { impliesHardProofs } from "../../consensus/ledger/fencepolicy.ts";
import type { UnitMember } from "../../consensus/ledger/spec.ts";
import type { ClusterDocument, GroupSpec, MemberSpec } from "../../consensus/ledger/types.ts";
import { isOfAnother } from "../../services/agents/reserved.ts";
import { isScript, ownStartOf } from "../../services/agents/resources/kinds.ts";
import { lsbProgram } from "../../services/agents/resources/lsb.ts";
import type { UnitState } from "../../services/agents/unit.ts";
import { CONNECTION } from "../../services/agents/unitstate.ts";

export type UnitStates = ReadonlyMap<string, UnitState>;

/** By the name of the node. */
export type PeerUnits = ReadonlyMap<string, UnitStates>;

export const reliesOnGuard = ({ accepts }: GroupSpec): boolean => accepts.includes("guard");

/** Why a takeover of the group may come before the unit, or a part of it, has ended. Null if it cannot. Pure. */
export function stopCommandFault(group: GroupSpec, unit: string, state: UnitState): string | null {
  const isHollow = state.isUmbrella && state.parts.size === 0 && state.endsBy === undefined;
  const left = (isHollow ? state.onlyStarts : [])?.find(
    (other) => !unitsOf({ groups: [group] }).includes(other),
  );
  if (left !== undefined)
    return `${unit} starts ${left} and does not stop it; give that PartOf=${unit}, or make it a member`;
  const job = state.furtherJobs?.find(
    (other) => !unitsOf({ groups: [group] }).includes(other) && !isOfAnother(other, unit),
  );
  if (job?.includes(`@${CONNECTION}.`))
    return (
      `the connections of ${unit} would go on after a move; ` +
      `give ${job.replace(CONNECTION, "")} PartOf=${unit}, and no Slice=`
    );
  if (job !== undefined)
    return (
      `${unit} starts ${job}, whose work would go on after a move; ` +
      `give that PartOf=${unit} (and Wants= in place of a call), or enable it if each node may run it. ` +
      "If it only reports a failure, name it as OnFailure=NAME@%n.service, with Type=oneshot"
    );
  const [starter] = state.bootStarters ?? [];
  if (starter !== undefined)
    return (
      `${starter} is enabled, so a job of ${unit} also runs without a lease; if that belongs to the group, ` +
      `run: systemctl disable --now ${starter}. Otherwise let ${unit} not start it`
    );
  for (const [name, { endsBy, file }] of [[unit, state] as const, ...state.parts]) {
    const subject = `only its stop command ends what ${name} sets up`;
    // A package may enable a helper that few sites need, as unbound does.
    const otherwise =
      name !== unit && file === "enabled"
        ? `if ${unit} works without it, run on each node: systemctl disable ${name}. Otherwise `
        : "";
    if (endsBy !== undefined && reliesOnGuard(group))
      return `${subject}, and a takeover does not wait for that; ${otherwise}write proofs: hard for the group`;
    // A pair has hard proofs by default, but probes units only on request (X3).
    if (endsBy !== undefined && group.proofs !== "hard")
      return `${subject}, and no start looks for that on the other node; ${otherwise}write proofs: hard for the group`;
    if (endsBy === "ExecStop")
      return (
        `${subject}, and a failed start skips ExecStop=; ` +
        `${otherwise}give it an ExecStopPost= that ends it too: systemctl edit ${name}`
      );
  }
  const script = initScriptOf(state);
  // The unmount of a disk shows what such a stop has left.
  if (script !== undefined && group.proofs === "hard" && !group.members.some(impliesHardProofs))
    return (
      `systemd has made ${unit} of an init script, and believes a stop that does nothing; ` +
      `write {lsb: ${script}} in its place, which also asks for its status`
    );
  return null;
}

/** The script of which systemd has made the unit, unless a pid file tells systemd whether it runs. */
function initScriptOf({ path = "", remainsAfterExit, starts = [] }: UnitState): string | undefined {
  if (!remainsAfterExit || !path.includes("/systemd/generator")) return undefined;
  return starts.flatMap(([program = ""]) => /\/init\.d\/([^/]+)$/.exec(program)?.[1] ?? [])[0];
}

/** Only its author knows whether a server's ExecStopPost= ends something that a successor would meet. */
export function describeCleanup({ proofs }: GroupSpec, unit: string, state: UnitState): string | null {
  if (state.endsBy !== undefined || ![state, ...state.parts.values()].some(({ cleanup }) => cleanup))
    return null;
  return proofs === "hard"
    ? `a failed ExecStopPost= of ${unit} keeps its group down; if it need not, write ExecStopPost=-COMMAND`
    : `a takeover does not wait for the ExecStopPost= of ${unit}; if it must, write proofs: hard`;
}

/** A server that asks for a long stop may save its data in it, and `stopTimeout` replaces that time. Pure. */
export function describeCutStop({ unit, stopTimeout }: UnitMember, state: UnitState): string | null {
  const [name, { longStop } = state] =
    [[unit, state] as const, ...state.parts].find(([, each]) => each.longStop && !each.isOnDemand) ?? [];
  if (longStop === undefined || stopTimeout !== DEFAULTS.stopTimeout) return null;
  return (
    `${name} has TimeoutStopSec=${longStop}, but a move kills it after ${formatDuration(stopTimeout)}; ` +
    "if it saves data when it stops, write its stopTimeout"
  );
}

export type AskUnits = (units: readonly string[]) => Promise<UnitStates>;

/** An instance such as openvpn@site, which the boot or a person starts, looks like a part and has no lease. */
export function describeFalseParts(unit: string, { isUmbrella, onlyStops = [] }: UnitState): string | null {
  const [other] = isUmbrella ? onlyStops : [];
  return other === undefined
    ? null
    : `${other} stops with ${unit}, but starts without it and without a lease; if it belongs to the group, ` +
        `run: systemctl disable ${other}; systemctl add-wants ${unit} ${other}`;
}

/** Podman's pause process cannot leave a unit of the system, and dies with it. */
export function describeRootlessPodman(unit: string, { user = "", starts = [] }: UnitState): string | null {
  const text = starts.flat().join(" ");
  if (/^(root|0)?$/.test(user) || !/\bpodman .*\b(run|start)\b/.test(text) || /podman unshare/.test(text))
    return null;
  return (
    `after a kill of ${unit}, Podman may fail for ${user} until a reboot; run loginctl enable-linger ${user}, ` +
    `and give the unit: ExecStartPre=+su - ${user} -s /bin/sh -c 'podman unshare true'`
  );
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
      return `the groups ${group.name} and ${other.name} both have ${shared}; give each its own`;
  }
  const units = unitsOf({ groups: [group] });
  for (const earlier of units.slice(0, Math.max(0, units.indexOf(unit)))) {
    if (own.includes(earlier) || familyOf(earlier).includes(unit)) continue;
    const shared = familyOf(earlier).find((each) => own.includes(each) && !units.includes(each));
    if (shared !== undefined)
      return `${shared} is a part of both ${earlier} and ${unit}; give it only PartOf=${earlier}, which starts first`;
  }
  // systemd skips a task without a permit, and goes on as if that had succeeded.
  const others = groups.filter((each) => each !== group);
  for (const owner of [...units.slice(units.indexOf(unit) + 1), ...unitsOf({ groups: others })]) {
    const isOwners = (each: string) =>
      !own.includes(each) && states.get(owner)?.parts.get(each)?.type === "oneshot";
    const { requires = [], awaited = [] } = states.get(unit) ?? {};
    const task = [...requires, ...awaited].find(isOwners);
    if (task !== undefined)
      return `${unit} needs ${task}, which runs only with ${owner}; put it after that unit, in the same group`;
  }
  return null;
}

/** An init script and the unit of its name are one service (R15). */
export function groupWithTwinOf(groups: readonly GroupSpec[], member: MemberSpec): string | undefined {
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

export function stopFaultOf(group: GroupSpec, member: MemberSpec, states: UnitStates): string | null {
  const state = member.type === "unit" ? states.get(member.unit) : undefined;
  return member.type === "unit" && state !== undefined ? stopCommandFault(group, member.unit, state) : null;
}

export const unitsOf = ({ groups }: Pick<ClusterDocument, "groups">): string[] =>
  groups.flatMap(({ members }) => members.flatMap((each) => (each.type === "unit" ? each.unit : [])));

export function workOf(member: MemberSpec): string | null {
  if (member.type === "resource")
    return (isScript(member) ? null : ownStartOf(member))?.join(" ") ?? member.subject;
  return member.type === "unit" ? member.unit : member.type === "command" ? member.command.join(" ") : null;
}
