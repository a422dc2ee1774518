/** A revision can add storage to a group that is held already, so that no placement waits for the probes (X3). */
import { shapeOf } from "../consensus/ledger/resources.ts";
import type { GroupSpec } from "../consensus/ledger/types.ts";
import { FOUND_ACTIVE, NOT_PROBED } from "./placement/verdicts.ts";
import type { LedgerView } from "./view.ts";

const shapesIn = ({ members }: GroupSpec): string[] =>
  members.flatMap((member) => (member.type === "resource" ? [shapeOf(member)] : []));

/** Why the holder must keep the group as it is `running`, and not yet follow `wanted`; or null. */
export function awaitedProbe(view: LedgerView, running: GroupSpec, wanted: GroupSpec): string | null {
  if (running === wanted || wanted.proofs !== "hard") return null;
  const had = shapesIn(running);
  if (shapesIn(wanted).every((shape) => had.includes(shape))) return null;
  for (const { node, record } of view.peers) {
    if (view.document?.nodes.find(({ name }) => name === node)?.role === "witness") continue;
    const reason = record.ready?.unfit?.find(({ group }) => group === wanted.name)?.reason;
    if (record.ready?.revision !== view.revision || reason === NOT_PROBED)
      return `${node} has not probed the new members yet`;
    if (reason?.includes(FOUND_ACTIVE)) return `on ${node}, ${reason}`;
  }
  return null;
}
