/** A revision can add storage to a group that is held already, so that no placement waits for the probes (X3). */
import { shapeOf } from "../consensus/ledger/resources.ts";
import type { GroupSpec, MemberSpec } from "../consensus/ledger/types.ts";
import type { LocalGroup } from "./localgroup.ts";
import { FOUND_ACTIVE, NOT_PROBED } from "./placement/verdicts.ts";
import type { LedgerView } from "./view.ts";

const shapesIn = (members: readonly (MemberSpec | null)[]): string[] =>
  members.flatMap((member) => (member?.type === "resource" ? [shapeOf(member)] : []));

/** The previous daemon may have ended during the wait, so a new one trusts only what it finds running. */
function clearedIn({ served, token, spec, members }: LocalGroup): string[] {
  if (served === token && spec !== null) return shapesIn(spec.members);
  return shapesIn(members.filter(({ resource }) => resource.presence === "present").map((each) => each.spec));
}

/** Why the holder must keep the group as it is, and not yet follow `wanted`; or null. */
export function awaitedProbe(view: LedgerView, local: LocalGroup, wanted: GroupSpec): string | null {
  if (wanted.proofs !== "hard" || (local.spec === wanted && local.served === local.token)) return null;
  const had = clearedIn(local);
  if (shapesIn(wanted.members).every((shape) => had.includes(shape))) return null;
  for (const { node, record } of view.peers) {
    if (view.document?.nodes.find(({ name }) => name === node)?.role === "witness") continue;
    const reason = record.ready?.unfit?.find(({ group }) => group === wanted.name)?.reason;
    if (record.ready?.revision !== view.revision || reason === NOT_PROBED)
      return `${node} has not probed the new members yet`;
    if (reason?.includes(FOUND_ACTIVE)) return `on ${node}, ${reason}`;
  }
  return null;
}
