/** The records of an earlier daemon may be lost, so only a probe shows what it has left of a group (X1). Pure. */
import type { Cause } from "../consensus/ledger/causes.ts";
import type { GroupName } from "../consensus/ledger/types.ts";
import { resourcesIn } from "./resources.ts";
import type { Holder } from "./state.ts";

const finds = ({ foreign }: Holder, group: GroupName, cause: Cause): boolean =>
  foreign.some((each) => each.group === group && each.cause === cause);

/** Follows the probes. A later doubt is about what has come since, and must not keep a holder from leaving. */
export function noteExamined(holder: Holder): void {
  const { document } = holder.basis.view;
  for (const { group, key } of document === null ? [] : resourcesIn(document))
    if (holder.probed.has(key) && !finds(holder, group, "not-clear")) holder.examined.add(group);
}

/** What speaks against a plain Release of the group; or null. */
export function leftHere(holder: Holder, group: GroupName): "active" | "in doubt" | "unprobed" | null {
  const { document, groups } = holder.basis.view;
  if (document === null || groups.get(group)?.proofs !== "hard") return null;
  if (finds(holder, group, "found-active")) return "active";
  // The probe may have ended before the holder had its document.
  if (!holder.examined.has(group)) noteExamined(holder);
  if (holder.examined.has(group) || !resourcesIn(document).some((each) => each.group === group)) return null;
  return finds(holder, group, "not-clear") ? "in doubt" : "unprobed";
}
