/** What a process must not adopt from 0.5.0, which did not look where the work of a member runs (G14). */
import type { GroupSpec } from "../../consensus/ledger/types.ts";
import { LeaseholdError } from "../../errors.ts";
import { groupOf } from "../../services/agents/files.ts";
import { ResourceRecords } from "../../services/agents/resources/records.ts";
import { foreseenRefusalOf, untriedAmong, workOutside } from "../../services/agents/resources/untried.ts";
import { hasSystemd } from "../../services/agents/systemctl.ts";
import { unitStates } from "../../services/agents/unit.ts";
import { reliesOnGuard } from "../outliving/units.ts";

async function requireNoWorkOutside(held: readonly GroupSpec[]): Promise<void> {
  const units = held.flatMap(({ members }) =>
    members.flatMap((each) => (each.type === "unit" ? each.unit : [])),
  );
  const states = units.length === 0 ? undefined : await unitStates(units);
  for (const { name, members } of held)
    for (const member of members) {
      const state = member.type === "unit" ? states?.get(member.unit) : undefined;
      // A unit without a process answers for its work by its stop command (G8).
      const servers =
        state === undefined ? [] : [state, ...state.parts.values()].filter(({ endsBy }) => !endsBy);
      const work = await workOutside(
        member.type === "command" ? [member.command] : servers.flatMap(({ starts = [] }) => starts),
      );
      if (work.length > 0)
        throw new LeaseholdError(
          "refused",
          `the group ${name} may have work in ${work.join(" ")}, which the running daemon cannot end; run ` +
            `\`leasehold stop ${name}\`, end that work by \`systemctl stop\`, and start the group after the upgrade`,
        );
    }
}

/** The names of those that must start anew. Throws LeaseholdError "refused" if a move would not help. */
export async function untriedGroupsOf(held: readonly GroupSpec[], runtime: string): Promise<string[]> {
  if (!hasSystemd()) return [];
  await requireNoWorkOutside(held);
  const guarded = held.filter(reliesOnGuard).map(({ name }) => name);
  const untried = untriedAmong(new ResourceRecords(runtime).all(), guarded);
  const why = (await Promise.all(untried.map(foreseenRefusalOf))).find(Boolean);
  if (why) throw new LeaseholdError("refused", `${why}, and reload again`);
  return untried.map(({ name }) => groupOf(name));
}
