/** Raises the daemon's scheduling priority, so that heartbeats leave on time. */
import { access, opendirSync } from "node:fs";
import { constants, setPriority } from "node:os";
import { resetPriorityOnFork } from "./syscalls.ts";

const { PRIORITY_ABOVE_NORMAL, PRIORITY_HIGH, PRIORITY_HIGHEST } = constants.priority;

/** Node.js starts a timer thread and then these four. They compile most when the daemon is busiest. */
const isHelperOfV8 = (position: number): boolean => position >= 2 && position <= 5;

/**
 * Sets nice -20 on all threads but V8's helpers. Child processes get the normal priority.
 * Throws if that is not permitted.
 *
 * SCHED_FIFO would be harmful: V8's main thread spins while its helper threads sweep, and can starve them and
 * all other processes for seconds.
 */
export function raisePriority(): void {
  // This starts the thread pool, which writes the log. A thread that starts later gets the normal priority.
  access("/", () => {});
  // In the order of their creation. `readdirSync` would sort them as text.
  const threads = opendirSync("/proc/self/task");
  try {
    for (let at = 0, thread = threads.readSync(); thread !== null; at++, thread = threads.readSync()) {
      resetPriorityOnFork(Number(thread.name));
      setPriority(Number(thread.name), isHelperOfV8(at) ? PRIORITY_ABOVE_NORMAL : PRIORITY_HIGHEST);
    }
  } finally {
    threads.closeSync();
  }
}

/** Puts the calling thread ahead of other programs, but behind the heartbeats. Never throws. */
export function rankBelowEngine(): void {
  try {
    resetPriorityOnFork(0);
    setPriority(0, PRIORITY_HIGH);
  } catch {
    // `raisePriority` has failed too, and its caller has reported that.
  }
}
