/** A first document passes no `apply`, so its founder lists the members that the next revision would list (G8). */
import type { ClusterDocument } from "../../consensus/ledger/types.ts";
import { unitStatesWithMounts } from "../../services/agents/storage/unitmounts.ts";
import { withOlderMembers } from "./guardedmembers.ts";
import { reliesOnGuard, unitsOf } from "./units.ts";

/** Only in groups with hard proofs: another may have written `proofs: any`, which a document does not show. */
export async function withFirstMembers(document: ClusterDocument): Promise<ClusterDocument> {
  const units = unitsOf(document);
  const states = units.length === 0 ? [] : [await unitStatesWithMounts(units).catch(() => new Map())];
  const listed = await withOlderMembers(document, states);
  const groups = document.groups.map((group, i) => (reliesOnGuard(group) ? group : listed.groups[i]!));
  return { ...document, groups };
}
