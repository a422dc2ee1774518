/** Times as people write them: whole milliseconds, or a number with its unit. */
import type { Millis } from "../consensus/core/types.ts";

const UNITS = { ms: 1, s: 1_000, sec: 1_000, m: 60_000, min: 60_000, h: 3_600_000 } as const;
/** A fraction has two digits at most, because many write a thousand as 1.000. */
const ONE = String.raw`\d{1,9}(?: ?ms|(?:\.\d\d?)? ?(?:s|sec|m|min|h))`;
const WHOLE = new RegExp(`^${ONE}(?: ?${ONE})*$`);
const PART = /([\d.]+) ?([a-z]+)/g;

/** The longest time a document may name, 24 h: fits every timer. */
export const DURATION_MAX_MS: Millis = 24 * UNITS.h;

/** Milliseconds, or null when it is neither whole milliseconds nor text such as 500ms, 1.5s, 5min, 1h 30m. */
export function parseDuration(value: unknown): Millis | null {
  if (typeof value === "number") return Number.isSafeInteger(value) && value >= 0 ? value : null;
  if (typeof value !== "string" || !WHOLE.test(value)) return null;
  let sum = 0;
  for (const [, count, unit] of value.matchAll(PART))
    sum += Math.round(Number(count) * UNITS[unit as keyof typeof UNITS]);
  return sum;
}

/** The shortest text without a fraction; `parseDuration` reads it back. */
export function formatDuration(ms: Millis): string {
  const unit = (["h", "m", "s"] as const).find((u) => ms > 0 && ms % UNITS[u] === 0) ?? "ms";
  return `${ms / UNITS[unit]}${unit}`;
}

/**
 * Whether a number is likely to be meant as seconds, as systemd, Pacemaker and heartbeat read it. A writer who
 * means milliseconds writes 30000, and one who means seconds writes 30 or 3600.
 */
export const lacksUnit = (value: unknown): value is number => typeof value === "number" && value % 1000 > 0;

export const withoutUnit = (ms: Millis): string =>
  `${ms} without a unit is ${ms} milliseconds; write ` +
  (ms * UNITS.s > DURATION_MAX_MS ? formatDuration(ms) : `${ms}s, or ${formatDuration(ms)} if you mean that`);
