/** The state of a member's health check (`checks.ts`). Pure. */
import type { Millis } from "../consensus/core/types.ts";
import type { Check } from "../consensus/ledger/types.ts";

/** The part of `CheckState` that survives a restart of the daemon. The handover fixes its field names. */
export interface CheckHistory {
  /** The member had passed its check. If not, and it is neither `unwell` nor `untried`, it was starting. */
  readonly good: boolean;
  readonly vain: number;
  readonly unwell: string | null;
  /** Absent in handovers from earlier builds. */
  readonly untried?: boolean;
}

export interface CheckState {
  /** The check that this state belongs to. A different check resets the state. */
  of: Check | null;
  /** The action id of the running check. */
  id: number | null;
  /** The earliest time of the next check. */
  at: Millis;
  /** Since when the member has been up; null: it is not. */
  since: Millis | null;
  /** A check has passed since the member came up. */
  good: boolean;
  /** When the last check was asked for. */
  askedAt: Millis;
  /** When the last passed check was asked for, or the member came up. A restart may precede its result. */
  goodAt: Millis;
  /** After a unit's restart, failures are tolerated until this time. Set once between two passed checks. */
  graceUntil: Millis | null;
  /** The check was added to a serving member and has never passed, so the check itself may be wrong. */
  untried: boolean;
  /** Consecutive failed checks. */
  failed: number;
  /** The text of the last result. */
  lastResult: string;
  /** The last check could not run, which says nothing about the member. */
  unasked: boolean;
  /** Restarts caused by the check since the member last worked for a long time. */
  vain: number;
  /** The start of the current period without a failure. */
  calmFrom: Millis;
  /** The member is to be stopped, and started again. */
  restart: boolean;
  /** Why the member fails, if a restart on this node would not help. */
  unwell: string | null;
}

export const newCheck = (): CheckState => ({
  of: null,
  id: null,
  at: 0,
  since: null,
  good: false,
  askedAt: 0,
  goodAt: 0,
  graceUntil: null,
  untried: false,
  failed: 0,
  lastResult: "",
  unasked: false,
  vain: 0,
  calmFrom: 0,
  restart: false,
  unwell: null,
});

/** Compares method and timeout by value, because each document has its own objects. */
export const isSameCheck = (a: Check | undefined, b: Check | undefined): boolean =>
  a === b || (a !== undefined && b !== undefined && fingerprintOf(a) === fingerprintOf(b));

const fingerprintOf = ({ question, timeout }: Check): string =>
  JSON.stringify([timeout, ...Object.entries(question).sort()]);
