/** Compares with the log that a daemon found at its start. A later leader may have replaced that log's end. */
import type { Position } from "../../consensus/core/types.ts";
import type { Ledger } from "../../consensus/ledger/types.ts";

/** Whether the stored entry can still be applied. */
export const isAhead = (stored: Position, { applied, appliedTerm }: Ledger): boolean =>
  applied < stored.index && appliedTerm <= stored.term;

/** Whether an applied entry counts as part of the stored log, which ended at `last`. */
export const isReplayed = ({ index, term }: Position, last: Position): boolean =>
  index <= last.index && term <= last.term;
