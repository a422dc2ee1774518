/** The kernel's counts of received packets. Unlike a listing of links, this file waits for no lock. */
import { readFileSync } from "node:fs";

/** Reads the text of /proc/net/dev. Never throws. */
export const parseReceived = (table: string): Map<string, number> =>
  new Map(
    [...table.matchAll(/^ *([^\s:]+): *\d+ +(\d+)/gm)].map(([, name = "", count]) => [name, Number(count)]),
  );

/** By interface; null where /proc hides the file. */
export function readReceived(): Map<string, number> | null {
  try {
    return parseReceived(readFileSync("/proc/thread-self/net/dev", "utf8"));
  } catch {
    return null;
  }
}
