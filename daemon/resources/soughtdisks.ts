/** Has the machine thread look for the disks that other nodes have mounted, and that no member names (X12). */
import type { NodeId } from "../../consensus/core/types.ts";
import { isWitness } from "../../consensus/ledger/query.ts";
import { ANYWHERE } from "../../consensus/ledger/ties.ts";
import type { Ledger } from "../../consensus/ledger/types.ts";

/** Call `look` at each change of the ledger, and `repeat` for a new thread. */
export function followSoughtDisks(ledger: Ledger, self: NodeId, seek: (ids: string[]) => Promise<void>) {
  let known: Ledger["mounts"] | null = null;
  const look = (): void => {
    if (ledger.mounts === known || isWitness(ledger, self)) return;
    known = ledger.mounts;
    const ids = known.flatMap(({ session, disks }) =>
      session.node === self ? [] : disks.map(({ id }) => id),
    );
    // Until an answer comes, this node counts as reaching them all.
    seek([...new Set(ids)].filter((id) => id !== ANYWHERE).sort()).catch(() => {});
  };
  const repeat = (): void => {
    known = null;
    look();
  };
  return { look, repeat };
}
