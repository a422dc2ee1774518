import type { MemberSpec } from "../../consensus/ledger/types.ts";
import { unitsStartedBy } from "../../services/agents/delegation/askedunits.ts";
import { isOfSystem } from "../../services/agents/delegation/command.ts";
import { enabledAmong } from "../../services/agents/delegation/startedunits.ts";
import { callsOfStart } from "../../services/agents/delegation/wrappedunits.ts";
import { hasOwnGuard } from "../../services/agents/reserved.ts";
import { mayWrapUnits, programOf } from "../../services/agents/resources/kinds.ts";
import { packageUnitsOf } from "../../services/agents/resources/packageunit.ts";
import { plainStates, type UnitState } from "../../services/agents/unit.ts";

export const IF_ONLY_NEEDED = "If it only needs that unit, remove the call, or write try-restart";

function startCallsOf(member: MemberSpec, state: UnitState | undefined): Promise<string[]> {
  if (member.type === "command") return callsOfStart([member.command]);
  if (member.type === "resource" && mayWrapUnits(member)) return callsOfStart([[programOf(member), "start"]]);
  return callsOfStart(state?.starts ?? [], state?.names[0]);
}

/** No text shows whether a stop ends that unit, so each start counts. Without an answer, the holder reports it. */
export async function enabledUnitFault(member: MemberSpec, state?: UnitState): Promise<string | null> {
  // Without a stop command, a unit cannot end another, which is then the machine's.
  if (member.type === "unit" && !state?.stops?.length) return null;
  // The node is unfit while the script's own unit is enabled.
  const own = member.type === "resource" ? packageUnitsOf(member).map((unit) => `${unit}.service`) : [];
  const enabled = await startCallsOf(member, state)
    .then((calls) => enabledAmong(unitsStartedBy(calls).filter((unit) => !own.includes(unit))))
    .catch(() => []);
  return enabled.length === 0
    ? null
    : "it starts a unit that also starts at boot, without a lease. If that is its service, run on each node: " +
        `systemctl disable --now ${enabled.join(" ")}. ${IF_ONLY_NEEDED}, or add --force`;
}

/** Only a part is reserved before it runs (G14). Without an answer, the holder still ends the task as an aid. */
export async function calledTaskFault(member: MemberSpec, state?: UnitState): Promise<string | null> {
  const callers = [state, ...(state?.parts.values() ?? [])];
  const calls = (await Promise.all(callers.map((each) => startCallsOf(member, each).catch(() => [])))).flat();
  const units = unitsStartedBy(calls).filter((unit) => !state?.parts.has(unit) && !hasOwnGuard(unit));
  const called = units.length === 0 ? [] : await plainStates(units).catch(() => []);
  const isTask = (each: UnitState) => each.type === "oneshot" && (each.isSites || !each.remainsAfterExit);
  const [task] = [...called].find(([unit, each]) => isTask(each) && !isOfSystem(unit, each)) ?? [];
  if (task === undefined) return null;
  const remedy =
    member.type === "unit"
      ? `Give it PartOf=${member.unit}, and that unit Requires= and After= in place of the call`
      : "Run its program in place of the call";
  return `it starts the task ${task}, which needs no lease. ${remedy}, or add --force if it may run on two nodes`;
}

/** A real-time policy erases one form of the tag, and a login may reset the other (G14). */
export async function untaggedLoginFault(member: MemberSpec, state?: UnitState): Promise<string | null> {
  for (const each of [state, ...(state?.parts.values() ?? [])]) {
    const steps = await startCallsOf(member, each).catch(() => []);
    const isRealTime =
      each?.isRealTime || steps.some((step) => /(^|[\s/])chrt +(-[frd]|--[frd]|[1-9])/.test(step));
    if (isRealTime && (each?.hasPamName || steps.some((step) => /(^|[\s/])(su|sudo|runuser)\s/.test(step))))
      return (
        "it has a real-time policy, so its guard may miss its login session. Change the user by setpriv, or by " +
        "User= without PAMName=, or add --force if that session leaves no process"
      );
  }
  return null;
}

/** What these start is no unit that a node could reserve, and may begin at any later time. */
const HANDS_OVER = [
  /(^|[\s/])systemd-run\s(?!.*--(scope|help|version))/,
  /(^|[\s/])systemctl\s(?=.*--user)(.*\s)?(start|(reload-or-)?restart|enable)\s/,
  /(^\s*|\s-c\s+|bin\/)(at\s+(-[fmMqt]|now|noon|midnight|\d)|batch\s*($|<))/,
];

async function handOverFault(member: MemberSpec, state?: UnitState): Promise<string | null> {
  // A resource's start is tried out, and a unit without a process answers by its stop command (G8).
  if (member.type === "resource") return null;
  for (const each of [state, ...(state?.parts.values() ?? [])].filter((unit) => !unit?.endsBy)) {
    const steps = await startCallsOf(member, each).catch(() => []);
    const step = steps.find(
      (text) => !/^\s*(echo|printf)\s/.test(text) && HANDS_OVER.some((call) => call.test(text)),
    );
    if (step !== undefined)
      return (
        `it runs "${step.trim()}", whose work needs no lease. Run that program directly, ` +
        "or add --force if it is brief and may run on two nodes"
      );
  }
  return null;
}

export const FAULTS_IN_TEXT = [enabledUnitFault, calledTaskFault, handOverFault, untaggedLoginFault];
