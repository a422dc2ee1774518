import type { MemberSpec } from "../../consensus/ledger/types.ts";
import { unitsStartedBy } from "../../services/agents/delegation/askedunits.ts";
import { enabledAmong } from "../../services/agents/delegation/startedunits.ts";
import { pathAsCommands } from "../../services/agents/delegation/texts.ts";
import { callsOfStart } from "../../services/agents/delegation/wrappedunits.ts";
import { ownStartOf } from "../../services/agents/resources/kinds.ts";
import { packageUnitsOf } from "../../services/agents/resources/packageunit.ts";
import type { UnitState } from "../../services/agents/unit.ts";
import type { UnitStates } from "./units.ts";

export const IF_ONLY_NEEDED = "If it only needs that unit, remove the call, or write try-restart";

export function checkCommandOf({ check }: MemberSpec): readonly string[] | null {
  return check?.question.type === "command" ? check.question.command : null;
}

/** The PATH of a command and its check, as a further command line. */
export const pathOf = (member: MemberSpec): string[][] =>
  member.type === "command" ? pathAsCommands(member.environment) : [];

/** Its text can differ from node to node, and change after `apply` (G8). */
export const hasOwnText = (member: MemberSpec): boolean =>
  member.type === "unit" || startsOf(member, []).length > 0 || checkCommandOf(member) !== null;

/** The command lines of a member's start. Those of a unit and its parts are taken from each of `states`. */
export function startsOf(member: MemberSpec, states: readonly UnitStates[]): (readonly string[])[] {
  if (member.type === "command") return [member.command];
  if (member.type === "resource") {
    const start = ownStartOf(member);
    return start === null ? [] : [start];
  }
  const units = member.type === "unit" ? states.flatMap((each) => each.get(member.unit) ?? []) : [];
  return units.flatMap((unit) => [unit, ...unit.parts.values()]).flatMap(({ starts = [] }) => starts);
}

export const startCallsOf = (member: MemberSpec, state: UnitState | undefined): Promise<string[]> =>
  callsOfStart(state?.starts ?? [...startsOf(member, []), ...pathOf(member)], state?.names[0]);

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
