/** What a process must not adopt from 0.5.0, which did not look where the work of a member runs (G14). */

import { statSync } from "node:fs";
import type { GroupSpec, MemberSpec } from "../../consensus/ledger/types.ts";
import { LeaseholdError } from "../../errors.ts";
import { beginningOf } from "../../services/agents/delegation/begununits.ts";
import { unitsOfScript } from "../../services/agents/delegation/wrappedunits.ts";
import { filesOf, groupOf } from "../../services/agents/files.ts";
import { mayWrapUnits, programOf } from "../../services/agents/resources/kinds.ts";
import { packageUnitsOf } from "../../services/agents/resources/packageunit.ts";
import { ResourceRecords } from "../../services/agents/resources/records.ts";
import {
  foreseenRefusalOf,
  type UntriedStart,
  untriedAmong,
  workOutside,
} from "../../services/agents/resources/untried.ts";
import { hasSystemd } from "../../services/agents/systemctl.ts";
import { unitState } from "../../services/agents/unit.ts";
import { reliesOnGuard } from "../outliving/units.ts";

async function startOf(group: string, member: MemberSpec, runtime: string): Promise<UntriedStart | null> {
  if (member.type === "command") {
    const at = statSync(filesOf(runtime, `${group}.${member.name}`).main, { throwIfNoEntry: false })?.mtimeMs;
    return { starts: [member.command], at, startTimeout: member.startTimeout };
  }
  if (member.type !== "unit") return null;
  const { unit, startTimeout } = member;
  const state = await unitState(unit);
  // A unit without a process answers for its work by its stop command (G8).
  const starts = [state, ...state.parts.values()].flatMap(({ endsBy, starts = [] }) =>
    endsBy ? [] : starts,
  );
  return starts.length === 0 ? null : { starts, unit, at: beginningOf(unit), startTimeout };
}

/** Scripts and agents end these by their stop. */
async function unitsOfResources(held: readonly GroupSpec[]): Promise<string[]> {
  const resources = held.flatMap(({ members }) => members.filter((each) => each.type === "resource"));
  const wrapped = await Promise.all(
    resources.filter(mayWrapUnits).map((each) => unitsOfScript(programOf(each))),
  );
  return [...wrapped.flat(), ...resources.flatMap(packageUnitsOf).map((unit) => `${unit}.service`)];
}

async function requireNoWorkOutside(held: readonly GroupSpec[], runtime: string): Promise<void> {
  const ofResources = await unitsOfResources(held);
  for (const { name, members } of held)
    for (const member of members) {
      const start = await startOf(name, member, runtime);
      const work = (start === null ? [] : await workOutside(start)).filter(
        (each) => !ofResources.includes(each),
      );
      if (work.length > 0)
        throw new LeaseholdError(
          "refused",
          `the group ${name} may have work in ${work.join(" ")}, which the running daemon cannot end; run ` +
            `\`leasehold stop ${name}\`, end that work by \`systemctl stop\`, and start the group after the upgrade. ` +
            "If that is not its work, move the group, and reload again",
        );
    }
}

/** The names of those that must start anew. Throws LeaseholdError "refused" if a move would not help. */
export async function untriedGroupsOf(held: readonly GroupSpec[], runtime: string): Promise<string[]> {
  if (!hasSystemd()) return [];
  await requireNoWorkOutside(held, runtime);
  const guarded = held.filter(reliesOnGuard).map(({ name }) => name);
  const untried = untriedAmong(new ResourceRecords(runtime).all(), guarded);
  const why = (await Promise.all(untried.map(foreseenRefusalOf))).find(Boolean);
  if (why) throw new LeaseholdError("refused", `${why}, and reload again`);
  return untried.map(({ name }) => groupOf(name));
}
