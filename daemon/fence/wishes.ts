/** The machines that an operator wants off, as this daemon has been told (F9). */
import type { NodeId } from "../../consensus/core/types.ts";
import { newestIncarnation } from "../../consensus/ledger/readings.ts";
import type { Incarnation, Ledger } from "../../consensus/ledger/types.ts";
import { NEVER_SEEN } from "../../fencing/types.ts";
import { wishesIn } from "./journal.ts";

interface WishesDeps {
  readonly journal: string;
  readonly ledger?: () => Ledger;
  readonly incarnationOf?: (node: NodeId) => Incarnation | undefined;
}

export interface Wishes {
  /** While `holds`, only an operator switches the node on. A wish that `lasts` also binds the next daemon. */
  keepOff(node: NodeId, holds: () => boolean, lasts?: boolean): Promise<void>;
  isKeptOff(node: NodeId): boolean;
}

/** The journal keeps a wish that the ledger cannot: below level 4, and in a pair without a majority. */
export function keepWishes(
  deps: WishesDeps,
  write: (line: object) => Promise<void>,
): Wishes & { readonly recalled: Promise<void> } {
  const told = new Map<NodeId, () => boolean>();
  let written = new Map<string, Incarnation | null>();
  const newestOf = (node: NodeId) =>
    deps.incarnationOf?.(node) ?? (deps.ledger && newestIncarnation(deps.ledger(), node)) ?? NEVER_SEEN;
  // The other users of the journal log its errors.
  const recalled = wishesIn(deps.journal).then(
    (wishes) => {
      written = wishes;
    },
    () => {},
  );
  return {
    recalled,
    isKeptOff: (node) => told.get(node)?.() ?? newestOf(node) <= (written.get(node) ?? -1),
    async keepOff(node, holds, lasts = false) {
      told.set(node, holds);
      await recalled;
      const isRecorded = deps.ledger?.().shots.get(node)?.staysOff === true;
      const offUpTo = lasts && !isRecorded ? newestOf(node) : null;
      if (offUpTo === (written.get(node) ?? null)) return;
      written.set(node, offUpTo);
      await write({ node, action: "status", offUpTo }).catch(() => {});
    },
  };
}
