/**
 * The holder waits for the other nodes' probes where no placement has (X3): a revision has added storage to a group
 * that is held already, or a leader of 0.5.0 has granted it.
 */
import type { NodeId } from "../consensus/core/types.ts";
import { describeLeftActive, isProbed, probedShapeOf } from "../consensus/ledger/activemembers.ts";
import { CAUSES_FROM, hasCause } from "../consensus/ledger/causes.ts";
import type { GroupName, GroupSpec, MemberSpec, Token } from "../consensus/ledger/types.ts";
import type { LocalGroup } from "./localgroup.ts";
import type { LeaseView, LedgerView } from "./view.ts";

const shapesIn = (members: readonly (MemberSpec | null)[]): string[] =>
  members.flatMap((member) => (isProbed(member, { proofs: "hard" }) ? [probedShapeOf(member)] : []));

/** The previous daemon may have ended during the wait, so a new one trusts only what it finds running. */
function clearedIn({ served, spec, members }: LocalGroup, token: Token): string[] {
  if (served === token && spec !== null) return shapesIn(spec.members);
  return shapesIn(members.filter(({ resource }) => resource.presence === "present").map((each) => each.spec));
}

interface Basis {
  readonly view: LedgerView;
  readonly self: NodeId;
}

/** A leader of 0.5.0 waits for no restarting node, and forgets a report together with its session. */
export const mayBeEarly = ({ view, self }: Basis, name: GroupName, { grantedOn }: LeaseView): boolean =>
  view.level < CAUSES_FROM &&
  (grantedOn === "never-held" || view.active.some(({ group, node }) => group === name && node !== self));

/** Why the holder must keep the group as it is, and not yet follow `wanted`; or null. */
export function awaitedProbe(
  { view, self }: Basis,
  local: LocalGroup,
  token: Token,
  wanted: GroupSpec,
): string | null {
  if (wanted.proofs !== "hard" || (local.spec === wanted && local.served === token)) return null;
  const had = clearedIn(local, token);
  if (shapesIn(wanted.members).every((shape) => had.includes(shape))) return null;
  for (const { node, record } of view.peers) {
    if (view.document?.nodes.find(({ name }) => name === node)?.role === "witness") continue;
    const unfit = record.ready?.unfit?.find(({ group }) => group === wanted.name);
    if (record.ready?.revision !== view.revision || hasCause(unfit, "not-probed"))
      return `${node} has not probed the new members yet`;
    if (unfit !== undefined && (hasCause(unfit, "found-active") || unfit.cause === "not-clear"))
      return `on ${node}, ${unfit.reason}`;
  }
  if (view.expected !== null) return `${view.expected} has not probed the new members yet`;
  const isAway = (node: NodeId) => node !== self && !view.peers.some((peer) => peer.node === node);
  const left = view.active.find(({ group, node }) => group === wanted.name && isAway(node));
  return left === undefined ? null : describeLeftActive(left.node, [left]);
}
