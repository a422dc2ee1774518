/** Finds the files that can be read without a wait. Any other file system may hang, and the thread with it. */
import { lstatSync, readlinkSync } from "node:fs";
import { join } from "node:path";
import { listMounts, type Mount, mountsToward } from "./mounts.ts";

const LINKS_MAX = 40;
/** The daemon needs these anyway. */
const SYSTEM = ["/", "/etc", "/run", "/usr", "/usr/local", "/var"];

/** The real path, or null if it is missing or leaves the system's own file systems. */
export const localPathOf = (path: string, table: readonly Mount[] = listMounts()): string | null =>
  follow(path, table) || null;

export const leavesSystem = (path: string): boolean => follow(path, listMounts()) === null;

/** Empty if it is missing. */
function follow(path: string, table: readonly Mount[]): string | null {
  const mountAt = (place: string) => mountsToward(place, table).at(-1);
  const own = SYSTEM.map(mountAt);
  let [reached, ahead, links] = ["/", path.split("/"), 0];
  try {
    for (let name = ahead.shift(); name !== undefined; name = ahead.shift()) {
      const next = join(reached, name);
      const { number } = mountAt(next) ?? {};
      if (links > LINKS_MAX || !own.some((each) => each?.number === number)) return null;
      const target = lstatSync(next).isSymbolicLink() ? readlinkSync(next) : null;
      if (target === null) reached = next;
      else
        [reached, ahead, links] = [
          target.startsWith("/") ? "/" : reached,
          [...target.split("/"), ...ahead],
          links + 1,
        ];
    }
    return reached;
  } catch {
    return "";
  }
}
