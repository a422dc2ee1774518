/** The disks that a group must leave to other groups, whatever it calls them (X8). */
import { isDisk, nameOfDisk } from "../../consensus/ledger/disks.ts";
import { ROUNDS_FROM } from "../../consensus/ledger/levels.ts";
import { groupSpecOf } from "../../consensus/ledger/query.ts";
import type { GroupName, GroupSpec, Ledger } from "../../consensus/ledger/types.ts";
import type { Surroundings } from "../../services/agents/resources/probe.ts";
import { diskNameOf } from "../../services/disknames.ts";

const namesIn = (spec: GroupSpec | null): string[] =>
  (spec?.members ?? []).flatMap((member) => (member.type === "resource" && diskNameOf(member)) || []);

/** What the other held and orphaned groups have had since their grants. Null if the group has no rounds (X9). */
export function disksTakenFrom(ledger: Ledger, name: GroupName): Surroundings["taken"] | null {
  if (ledger.level < ROUNDS_FROM || groupSpecOf(ledger, name)?.proofs !== "hard") return null;
  const taken: Surroundings["taken"][number][] = [];
  for (const { group, state, mayAnswer } of ledger.leases.values()) {
    if (group === name || state === "vacant") continue;
    const disks = [...mayAnswer.filter(isDisk).map(nameOfDisk), ...namesIn(groupSpecOf(ledger, group))];
    for (const disk of new Set(disks)) taken.push({ group, disk });
  }
  return taken;
}
