/** The changes of a revision that no line of its document shows (G8). Pure. */
import { ANYTHING, allowanceOf, allowedTo, allowsAnything } from "../../consensus/ledger/allowances.ts";
import type { ClusterDocument, GroupSpec } from "../../consensus/ledger/types.ts";
import { allowedBefore } from "./unleased.ts";

function allowances(was: GroupSpec | undefined, group: GroupSpec): string[] {
  const added = group.members.flatMap((member) =>
    allowedTo(group, member.name)
      .filter((work) => work !== ANYTHING && !allowedBefore(was, member).includes(work))
      .map((work) => `may have work outside its guard: ${allowanceOf(work, member.name)}`),
  );
  return was === undefined || allowsAnything(was) === allowsAnything(group)
    ? added
    : [`may ${allowsAnything(was) ? "no longer " : ""}have work outside its guard`, ...added];
}

function listings(was: GroupSpec | undefined, { guarded = [] }: GroupSpec): string[] {
  const added = guarded.filter((name) => !was?.guarded?.includes(name));
  return added.length === 0 ? [] : [`must keep the work of ${added.join(", ")} within its guard`];
}

/** `written` are the other changes. To list a member is the rule, so that is told only if nothing else changes. */
export function allChanges(
  written: readonly string[],
  before: ClusterDocument | null,
  after: ClusterDocument,
): string[] {
  const old = new Map(before?.groups.map((group) => [group.name, group]));
  const lines = (describe: typeof allowances) =>
    after.groups.flatMap((group) =>
      describe(old.get(group.name), group).map((text) => `~ group ${group.name} ${text}`),
    );
  const changes = [...written, ...lines(allowances)];
  return changes.length > 0 ? changes : lines(listings);
}
