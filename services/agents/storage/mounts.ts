/** Reads the kernel's table of mounts. That touches no file system, so a dead disk cannot block it. */
import { readFileSync } from "node:fs";

export interface Mount {
  readonly at: string;
  readonly source: string;
  /** "MAJOR:MINOR". */
  readonly number: string;
  /** Of the mount and of its file system. */
  readonly options: readonly string[];
}

/** The kernel and fstab write a space as \040. */
export const unescaped = (text: string): string =>
  text.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));

/** Oldest first. */
export function listMounts(): Mount[] {
  const lines = readFileSync("/proc/self/mountinfo", "utf8").split("\n").slice(0, -1);
  return lines.map((line) => {
    const fields = line.split(" ");
    const [, , number = "", , at = "", own = ""] = fields;
    const [source = "", shared = ""] = fields.slice(fields.indexOf("-", 6) + 2);
    return { at: unescaped(at), source: unescaped(source), number, options: `${own},${shared}`.split(",") };
  });
}

export const isWithin = (path: string, folder: string): boolean =>
  path === folder || path.startsWith(`${folder}/`);
