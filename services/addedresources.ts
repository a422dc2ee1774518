/** A revision can add storage to a group that is held already, so that no placement waits for the probes (X3). */
import type { NodeId } from "../consensus/core/types.ts";
import { hasCause } from "../consensus/ledger/causes.ts";
import { shapeOf } from "../consensus/ledger/resources.ts";
import type { GroupSpec, MemberSpec } from "../consensus/ledger/types.ts";
import type { LocalGroup } from "./localgroup.ts";
import { describeLeftActive } from "./placement/verdicts.ts";
import type { LedgerView } from "./view.ts";

const shapesIn = (members: readonly (MemberSpec | null)[]): string[] =>
  members.flatMap((member) => (member?.type === "resource" ? [shapeOf(member)] : []));

/** The previous daemon may have ended during the wait, so a new one trusts only what it finds running. */
function clearedIn({ served, token, spec, members }: LocalGroup): string[] {
  if (served === token && spec !== null) return shapesIn(spec.members);
  return shapesIn(members.filter(({ resource }) => resource.presence === "present").map((each) => each.spec));
}

/** Why the holder must keep the group as it is, and not yet follow `wanted`; or null. */
export function awaitedProbe(
  { view, self }: { readonly view: LedgerView; readonly self: NodeId },
  local: LocalGroup,
  wanted: GroupSpec,
): string | null {
  if (wanted.proofs !== "hard" || (local.spec === wanted && local.served === local.token)) return null;
  const had = clearedIn(local);
  if (shapesIn(wanted.members).every((shape) => had.includes(shape))) return null;
  for (const { node, record } of view.peers) {
    if (view.document?.nodes.find(({ name }) => name === node)?.role === "witness") continue;
    const unfit = record.ready?.unfit?.find(({ group }) => group === wanted.name);
    if (record.ready?.revision !== view.revision || hasCause(unfit, "not-probed"))
      return `${node} has not probed the new members yet`;
    if (unfit !== undefined && hasCause(unfit, "found-active")) return `on ${node}, ${unfit.reason}`;
  }
  if (view.expected !== null) return `${view.expected} has not probed the new members yet`;
  const isAway = (node: NodeId) => node !== self && !view.peers.some((peer) => peer.node === node);
  const left = view.active.find(({ group, node }) => group === wanted.name && isAway(node));
  return left === undefined ? null : describeLeftActive(left.node);
}
