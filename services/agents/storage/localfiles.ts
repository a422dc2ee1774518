/** Finds the files that can be read without a wait. Any other file system may hang, and the thread with it. */
import { lstatSync, readlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import { listMounts, type Mount, mountsToward } from "./mounts.ts";

const LINKS_MAX = 40;
/** The daemon needs these anyway. */
const SYSTEM = ["/", "/etc", "/run", "/usr", "/usr/local", "/var"];
const SERVED = /^(nfs|cifs|smb|fuse(?!blk)|autofs|ceph|lustre|afs|gfs2|ocfs2)/;

/** The real path, or null if it is missing or leaves the system's own file systems. */
export const localPathOf = (path: string, table: readonly Mount[] = listMounts()): string | null =>
  follow(path, table) || null;

export const leavesSystem = (path: string): boolean => follow(path, listMounts()) === null;

/** Whether it leads to a file system that hangs when its server does. */
export const needsServer = (path: string, table: readonly Mount[] = listMounts()): boolean =>
  follow(resolve(path), table, (type) => !SERVED.test(type)) === null;

/** The real path of its first part that is missing or needs a server, or else of the whole. */
export function destinationOf(path: string): string {
  let last = path;
  follow(path, listMounts(), (type, place) => {
    last = place;
    return !SERVED.test(type);
  });
  return last;
}

/** Empty if it is missing. `mayEnter` judges the types of further file systems. */
function follow(
  path: string,
  table: readonly Mount[],
  mayEnter?: (type: string, place: string) => boolean,
): string | null {
  const mountAt = (place: string) => mountsToward(place, table).at(-1);
  const own = SYSTEM.map(mountAt);
  let [reached, ahead, links] = ["/", path.split("/"), 0];
  try {
    for (let name = ahead.shift(); name !== undefined; name = ahead.shift()) {
      const next = join(reached, name);
      const { number, type = "" } = mountAt(next) ?? {};
      if (links > LINKS_MAX || !(mayEnter?.(type, next) || own.some((each) => each?.number === number)))
        return null;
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
