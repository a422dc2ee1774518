/** A first document passes no `apply`, so its founder lists its members (G8). */
import { ANYTHING, allowanceOf } from "../../consensus/ledger/allowances.ts";
import type { ClusterDocument } from "../../consensus/ledger/types.ts";
import { hasOwnText } from "./calls.ts";

/** No unit or script decides, because neither the founder nor the machine of `init` need have them. */
export function withFirstMembers(document: ClusterDocument, sayAny: readonly string[]): ClusterDocument {
  const groups = document.groups.map((group) => {
    const names = group.members.filter(hasOwnText).map(({ name }) => name);
    if (names.length === 0) return group;
    return sayAny.includes(group.name)
      ? { ...group, allowed: names.map((name) => allowanceOf(ANYTHING, name)) }
      : { ...group, guarded: names };
  });
  return { ...document, groups };
}
