/** Reads the kernel's table of mounts. That touches no file system, so a dead disk cannot block it. */
import { readFileSync } from "node:fs";

export interface Mount {
  readonly id: string;
  /** The mount that this one lies on, or covers. */
  readonly parent: string;
  readonly at: string;
  /** The folder of the file system that appears at `at`. */
  readonly root: string;
  readonly type: string;
  readonly source: string;
  /** "MAJOR:MINOR". */
  readonly number: string;
  /** Of the mount and of its file system. */
  readonly options: readonly string[];
  /** Of the file system. A read-only mount of it may stand beside writable ones. */
  readonly isWritable: boolean;
}

/** The kernel and fstab write a space as \040. */
export const unescaped = (text: string): string =>
  text.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));

/** Reads a line of mountinfo. */
export function mountIn(line: string): Mount {
  const fields = line.split(" ").map(unescaped);
  const [id = "", parent = "", number = "", root = "", at = "", own = ""] = fields;
  const [type = "", source = "", shared = ""] = fields.slice(fields.indexOf("-", 6) + 1);
  const options = `${own},${shared}`.split(",");
  return { id, parent, at, root, type, source, number, options, isWritable: shared.startsWith("rw") };
}

/** Oldest first. */
export const listMounts = (): Mount[] =>
  readFileSync("/proc/self/mountinfo", "utf8").split("\n").slice(0, -1).map(mountIn);

export const isWithin = (path: string, folder: string): boolean =>
  path === folder || folder === "/" || path.startsWith(`${folder}/`);

/** The mounts that a process passes on its way to `path`. It finds the files of the last. */
export function mountsToward(path: string, table: readonly Mount[] = listMounts()): Mount[] {
  const ids = new Set(table.map(({ id }) => id));
  const onTheWay = table.filter(({ at }) => isWithin(path, at)).sort((a, b) => a.at.length - b.at.length);
  const passed: Mount[] = [];
  let next = onTheWay.find(({ id, parent }) => parent === id || !ids.has(parent));
  while (next !== undefined) {
    const { id } = next;
    passed.push(next);
    // Of two mounts on one, the outer hides the inner. A mount over / changes the root of no process.
    next = onTheWay.find(({ parent, at }) => parent === id && at !== "/");
  }
  return passed;
}

/** The mount, and all that lie on it or cover it. */
export const withMountsOn = (mount: Mount, table: readonly Mount[]): Mount[] => [
  mount,
  ...table.filter(({ parent }) => parent === mount.id).flatMap((each) => withMountsOn(each, table)),
];
