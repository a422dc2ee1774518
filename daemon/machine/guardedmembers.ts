/**
 * Notes in a revision which members `apply` has taken because their guard ends all their work (G8). A unit or script
 * can change later, and a node cannot otherwise tell that from work that an operator has allowed. Pure.
 */
import type { ApplyVerdict } from "../../configuration/apply.ts";
import type { Source } from "../../configuration/yaml.ts";
import type { ClusterDocument, GroupSpec } from "../../consensus/ledger/types.ts";
import { reliesOnGuard, workOf, writtenGroups } from "./outliving.ts";

/** A member that is in force stays as it is, because `config` does not print an earlier `proofs: any`. */
function guardedIn({ members }: GroupSpec, was: GroupSpec | undefined): string[] {
  const spared =
    was && reliesOnGuard(was) ? was.members.filter(({ name }) => !was.guarded?.includes(name)) : [];
  return members
    .filter(({ type }) => type === "command" || type === "unit")
    .flatMap((member) => (spared.some((old) => workOf(old) === workOf(member)) ? [] : member.name));
}

export function withGuardedMembers(
  verdict: ApplyVerdict,
  source: Source,
  current: ClusterDocument | null,
): ApplyVerdict {
  if (!verdict.ok) return verdict;
  const written = writtenGroups(source);
  const before = new Map(current?.groups.map((group) => [group.name, group]));
  const changes = [...verdict.changes];
  const groups = verdict.document.groups.map((group) => {
    const [was, saysAny] = [before.get(group.name), written.get(group.name)?.saysAny];
    if (saysAny && was?.guarded) changes.push(`~ group ${group.name} may have work outside its guard`);
    const guarded = saysAny || !reliesOnGuard(group) ? [] : guardedIn(group, was);
    return guarded.length === 0 ? group : { ...group, guarded };
  });
  return { ...verdict, changes, document: { ...verdict.document, groups } };
}
