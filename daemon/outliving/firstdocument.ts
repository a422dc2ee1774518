/** A first document passes no `apply`, so its founder lists its members (G8). */
import type { ClusterDocument, GroupSpec } from "../../consensus/ledger/types.ts";
import { unitStatesWithMounts } from "../../services/agents/storage/unitmounts.ts";
import { hasOwnText } from "./calls.ts";
import { showsFault } from "./guardedmembers.ts";
import { reliesOnGuard, unitsOf } from "./units.ts";

/**
 * Only in groups with hard proofs: another may have written `proofs: any`, which a document does not show. A fault that
 * shows here has needed `init --force`. A text that the founder lacks, as a witness does, excuses nothing.
 */
export async function withFirstMembers(document: ClusterDocument): Promise<ClusterDocument> {
  const units = unitsOf(document);
  const states = units.length === 0 ? [] : [await unitStatesWithMounts(units).catch(() => new Map())];
  const groups: GroupSpec[] = [];
  for (const group of document.groups) {
    const guarded: string[] = [];
    for (const member of reliesOnGuard(group) ? [] : group.members.filter(hasOwnText))
      if (!(await showsFault(document, group, member, states))) guarded.push(member.name);
    groups.push(guarded.length === 0 ? group : { ...group, guarded });
  }
  return { ...document, groups };
}
