/** Raises the daemon's scheduling priority, so that heartbeats leave on time. */
import { readdirSync } from "node:fs";
import { constants, setPriority } from "node:os";
import { resetPriorityOnFork } from "./syscalls.ts";

/**
 * Sets nice -20 on all threads. Child processes get the normal priority. Throws if that is not permitted.
 *
 * SCHED_FIFO would be harmful: V8's main thread spins while its helper threads sweep, and can starve them and
 * all other processes for seconds.
 */
export function raisePriority(): void {
  for (const thread of readdirSync("/proc/self/task")) {
    resetPriorityOnFork(Number(thread));
    setPriority(Number(thread), constants.priority.PRIORITY_HIGHEST);
  }
}

/** Puts the calling thread ahead of other programs, but behind the heartbeats. Never throws. */
export function rankBelowEngine(): void {
  try {
    resetPriorityOnFork(0);
    setPriority(0, constants.priority.PRIORITY_HIGH);
  } catch {
    // `raisePriority` has failed too, and its caller has reported that.
  }
}
