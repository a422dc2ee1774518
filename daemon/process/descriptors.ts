/** The open files of a process. They come and go while they are listed, so nothing here throws. */
import { readdirSync, readlinkSync } from "node:fs";
import { basename, join } from "node:path";

export function descriptorsOf(pid: number | "self"): string[] {
  const folder = `/proc/${pid}/fd`;
  try {
    return readdirSync(folder).map((fd) => join(folder, fd));
  } catch {
    return [];
  }
}

export function targetOf(descriptor: string): string {
  try {
    return readlinkSync(descriptor);
  } catch {
    return "";
  }
}

/** The number of a descriptor whose file has such a path, or null. */
export function descriptorOf(pid: number, path: RegExp): number | null {
  const found = descriptorsOf(pid).find((each) => path.test(targetOf(each)));
  return found === undefined ? null : Number(basename(found));
}
