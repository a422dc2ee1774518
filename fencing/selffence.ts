/** When a node gives up on stopping a group, and resets its machine (F7). */
import type { Millis } from "../consensus/core/types.ts";
import { groupSpecOf, maintainedBy } from "../consensus/ledger/query.ts";
import { longestStartAndStopOf } from "../consensus/ledger/spec.ts";
import type { GroupName, GroupSpec, Ledger } from "../consensus/ledger/types.ts";

/** A group that this node is stopping, for whatever reason: a move, a surrender, the end of its session. */
export interface Stop {
  readonly group: GroupName;
  /** What was started. The document may have dropped a slow member since. Null for leftovers. */
  readonly started: GroupSpec | null;
  readonly failed: boolean;
  /** When this stop began, or began to fail. */
  readonly since: Millis;
  readonly why: string;
}

/** A kill is repeated each second, and a process may leave a slow system call meanwhile. */
const PATIENCE_MS = 10_000;

/** Describes the first stop that has failed for good or does not end. Null if there is none. */
export function hopelessStop(ledger: Ledger, stops: readonly Stop[], now: Millis): string | null {
  for (const { group, started, failed, since, why } of stops) {
    if (maintainedBy(ledger, group) !== null) continue;
    const spec = started ?? groupSpecOf(ledger, group);
    const allowed = PATIENCE_MS + (failed ? 0 : longestStartAndStopOf(spec));
    if (now - since >= allowed)
      return `the stop of ${group} ${failed ? "has failed" : "does not end"} (${why})`;
  }
  return null;
}
