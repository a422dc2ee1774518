/**
 * Limits how much work is under way, and decides which goes first. Addresses go as fast as the machine thread
 * takes them: each result makes room for the next. Stops and removals are never limited. Pure.
 */
import type { Millis } from "../consensus/core/types.ts";
import type { LedgerView } from "./view.ts";

/**
 * In order of precedence. "address" is the first address of a group, and "further" any other. A "completion"
 * puts a provisional address on its interface (M6).
 */
export const START_KINDS = ["address", "service", "further", "completion", "announcement", "check"] as const;
export type StartKind = (typeof START_KINDS)[number];

export interface StartBudget {
  since: Millis;
  services: number;
  announcements: number;
  checks: number;
  /** The pending probes and additions of addresses that are not up yet. */
  readonly addresses: Set<number>;
  /** How many may be pending. It starts small, so that the very first addresses wait behind few probes. */
  addressesMax: number;
  /** Until then more Grants are expected, whose first addresses have precedence too. */
  grantsUntil: Millis;
  /** Starts that have not ended, and when they began. */
  readonly starting: Map<number, Millis>;
}

/** The budget allows a few milliseconds of work, and is renewed at most once in this time. */
const WINDOW_MS: Millis = 10;
/** Enough to keep the machine thread busy, and few enough that a removal does not wait long behind them. */
const ADDRESSES = 512;
/** With fewer pending addresses, precedence makes no difference. */
const FEW_ADDRESSES = 32;
/** Switches treat a flood of broadcasts as an attack. */
const ANNOUNCEMENTS = 48;
const NEXT_GRANTS_MS: Millis = 200;
const SERVICES = 4;
const CHECKS = 8;
/** Concurrent service starts. A start that takes longer than `SLOW_START_MS` no longer counts. */
const STARTS = 8;
const SLOW_START_MS: Millis = 500;

export const newStartBudget = (): StartBudget => ({
  since: Number.NEGATIVE_INFINITY,
  services: 0,
  announcements: 0,
  addresses: new Set(),
  addressesMax: FEW_ADDRESSES,
  checks: 0,
  grantsUntil: Number.NEGATIVE_INFINITY,
  starting: new Map(),
});

/**
 * Renews the budget in a new turn of the loop. Elapsed time alone must not renew it: results arrive in the
 * same turn, so on a slow machine that turn would never end.
 */
export function renew(startBudget: StartBudget, now: Millis): void {
  if (startBudget.starting.size > 0)
    for (const [id, at] of startBudget.starting)
      if (now - at >= SLOW_START_MS) startBudget.starting.delete(id);
  if (now - startBudget.since < WINDOW_MS) return;
  startBudget.since = now;
  if (startBudget.addresses.size === 0) startBudget.addressesMax = FEW_ADDRESSES;
  startBudget.services = 0;
  startBudget.announcements = 0;
  startBudget.checks = 0;
}

/** Whether one more may begin now. `isNext`: no kind with precedence waits. `begun`: addresses not counted yet. */
export function hasRoom(startBudget: StartBudget, what: StartKind, isNext: boolean, begun = 0): boolean {
  const addresses = startBudget.addresses.size + begun;
  switch (what) {
    case "address":
      return addresses < startBudget.addressesMax;
    case "further":
      return addresses < (isNext ? startBudget.addressesMax : FEW_ADDRESSES);
    case "completion":
      return isNext && addresses < 2 * FEW_ADDRESSES;
    case "announcement":
      return addresses < FEW_ADDRESSES && startBudget.announcements < ANNOUNCEMENTS;
    case "service":
      return startBudget.services < SERVICES && startBudget.starting.size < STARTS;
    case "check":
      return startBudget.checks < CHECKS;
  }
}

/** Whether no address with precedence over this kind waits. */
export const isNextKind = (
  waiting: Readonly<Record<StartKind, ReadonlySet<unknown>>>,
  what: StartKind,
): boolean =>
  waiting.address.size === 0 && (what === "further" || (what === "completion" && waiting.further.size === 0));

/** The leader grants a hundred groups in one entry. After such an entry, those that are still vacant follow. */
export function expectGrants(
  startBudget: StartBudget,
  changed: number,
  { leases }: LedgerView,
  now: Millis,
): void {
  const more = changed >= 100 && [...leases.values()].some(({ of }) => of.state === "vacant");
  if (changed > 0) startBudget.grantsUntil = more ? now + NEXT_GRANTS_MS : Number.NEGATIVE_INFINITY;
}

/** Frees the room that an action has taken. */
export function actionEnded(startBudget: StartBudget, id: number): void {
  startBudget.starting.delete(id);
  if (startBudget.addresses.delete(id))
    startBudget.addressesMax = Math.min(ADDRESSES, startBudget.addressesMax + 1);
}

export function spend(startBudget: StartBudget, what: StartKind): void {
  if (what === "check") startBudget.checks += 1;
  else if (what === "service") startBudget.services += 1;
  else if (what === "announcement") startBudget.announcements += 1;
}

export const isWaiting = (waiting: Readonly<Record<StartKind, ReadonlySet<unknown>>>): boolean =>
  waiting.address.size +
    waiting.service.size +
    waiting.further.size +
    waiting.completion.size +
    waiting.announcement.size +
    waiting.check.size >
  0;

/** The earliest time at which the budget can be renewed. */
export const nextBudgetAt = (startBudget: StartBudget): Millis => startBudget.since + WINDOW_MS;
