/** A first document passes no `apply`, so its founder lists its members (G8). */
import type { ClusterDocument } from "../../consensus/ledger/types.ts";
import { hasOwnText } from "./calls.ts";
import { reliesOnGuard } from "./units.ts";

/**
 * Only in groups with hard proofs: another may have written `proofs: any`, which a document does not show. No file
 * decides, because neither the founder nor the machine of `init` need have those of the members.
 */
export function withFirstMembers(document: ClusterDocument): ClusterDocument {
  const groups = document.groups.map((group) => {
    const guarded = reliesOnGuard(group) ? [] : group.members.filter(hasOwnText).map(({ name }) => name);
    return guarded.length === 0 ? group : { ...group, guarded };
  });
  return { ...document, groups };
}
