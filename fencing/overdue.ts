/**
 * A failed shot may land yet, and the peer's shot one turn after it. A node of a pair keeps reading the outlets, so
 * that it switches its peer on again before it loses its own power (R11), and sees a device come back (F4).
 */
import type { Millis } from "../consensus/core/types.ts";
import type { FenceAttempt } from "../consensus/ledger/types.ts";
import { SHOT_LIMITS } from "./policy.ts";

/** What is known of one device level since its last shot. */
export interface Overdue {
  readonly firedAt: Millis;
  readonly readAt: Millis;
  /** How long the last query took. */
  readonly took: Millis;
  readonly isAnswered: boolean;
  /** The device answered at the shot, so it may have the command yet. */
  readonly wasReached: boolean;
  /** How long its commands took to fail. Infinite if one has not. */
  readonly refusedIn: Millis;
}

/** In turns. A device that refuses the login may lock the account if it is asked too often. */
const PAUSE = { answered: 1 / 4, unanswered: 1 };

const REPEAT_AFTER_TURNS = 5;
/** In turns. A later failure may be an agent that has given up waiting. */
const PROMPT_REFUSAL = 1 / 4;

/** `before` is null for the queries of the shot itself. */
export function afterQuery(before: Overdue | null, attempts: readonly FenceAttempt[], now: Millis): Overdue {
  const queries = attempts.filter(({ action }) => action === "status");
  const isAnswered = queries.every(({ accepted }) => accepted);
  // A shot repeats its query until the timeout, so it does not tell how long one answer takes.
  const took = isAnswered && before === null ? 0 : Math.max(0, ...queries.map(({ duration }) => duration));
  const wasReached = attempts.some(({ accepted }) => accepted);
  const commands = attempts.filter(({ action }) => action === "off");
  const isRefused = commands.length > 0 && !commands.some(({ accepted }) => accepted);
  const refusedIn = isRefused
    ? Math.max(...commands.map(({ duration }) => duration))
    : Number.POSITIVE_INFINITY;
  return { firedAt: now, wasReached, refusedIn, ...before, readAt: now, took, isAnswered };
}

/** A second command could land after the first has been seen to, and the peer has been switched on again. */
export const repeatsFrom = (overdue: Overdue | undefined, turn: Millis): Millis =>
  overdue?.wasReached !== true || overdue.refusedIn < PROMPT_REFUSAL * turn
    ? Number.NEGATIVE_INFINITY
    : overdue.firedAt + REPEAT_AFTER_TURNS * turn;

export const mayRepeat = (overdue: Overdue | undefined, turn: Millis, now: Millis): boolean =>
  now >= repeatsFrom(overdue, turn);

/** A query must end before this node's next turn, in which it may fire by another device. */
export const isQueryDue = (
  { firedAt, readAt, took, isAnswered }: Overdue,
  turn: { readonly length: Millis; readonly nextAt: Millis },
  now: Millis,
): boolean =>
  now < firedAt + SHOT_LIMITS.window &&
  now >= readAt + turn.length * (isAnswered ? PAUSE.answered : PAUSE.unanswered) &&
  now + took + turn.length * PAUSE.answered < turn.nextAt;
