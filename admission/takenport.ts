/** Waits a moment for a port that is taken. A child of the previous daemon has its sockets between fork and exec. */
import { setTimeout as wait } from "node:timers/promises";

const PAUSES_MS = [2, 4, 8, 16, 32, 64, 128, 256, 512];

/** The error of a bind, or one with that as its cause. Our own system calls name the code `errno`. */
export function isPortTaken(outcome: unknown): boolean {
  if (!(outcome instanceof Error)) return false;
  const { code, errno } = outcome as { code?: unknown; errno?: unknown };
  return code === "EADDRINUSE" || errno === "EADDRINUSE" || isPortTaken(outcome.cause);
}

/** Repeats `open` for a second while it throws or returns such an error. A failed `open` must leave nothing open. */
export async function oncePortIsFree<T>(open: () => Promise<T>): Promise<T> {
  for (const pause of PAUSES_MS) {
    try {
      const opened = await open();
      if (!isPortTaken(opened)) return opened;
    } catch (error) {
      if (!isPortTaken(error)) throw error;
    }
    await wait(pause);
  }
  return open();
}
