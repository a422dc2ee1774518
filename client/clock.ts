/**
 * The clock for leases. It must run during a suspend, or a resumed program would trust an expired lease.
 * Node.js's monotonic clock stops then, so on Linux this reads the kernel's uptime, which has steps of 10 ms.
 */
import { openSync, readSync } from "node:fs";

const STEP_MS = 10;
/** Stays open, because a lease reads the clock several times. */
let file: number | null = null;
const text = Buffer.alloc(64);

/** Milliseconds since boot, rounded down. */
function uptime(): number | null {
  try {
    file ??= openSync("/proc/uptime", "r");
    const seconds = Number.parseFloat(text.toString("latin1", 0, readSync(file, text, 0, text.length, 0)));
    return Number.isFinite(seconds) && seconds > 0 ? seconds * 1000 : null;
  } catch {
    return null;
  }
}
const useUptime = uptime() !== null;

/** A lower bound on the current time, for recording when a request is sent (T3). */
export const earliestNow = (): number =>
  useUptime ? (uptime() ?? Number.NEGATIVE_INFINITY) : performance.now();

/** An upper bound on the current time, for checking a deadline. */
export const latestNow = (): number =>
  useUptime ? (uptime() ?? Number.POSITIVE_INFINITY) + STEP_MS : performance.now();
