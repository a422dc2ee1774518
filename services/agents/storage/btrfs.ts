/** What the kernel shows of a mounted Btrfs (X10). The status reads it too, so this loads no native code. */
import { namesIn, textOf } from "./kernelfiles.ts";

export const LAG_CURE = 'see "A device of a Btrfs that has been away" in storage.md';

export const isBtrfs = (fileSystem: string): boolean => fileSystem.startsWith("btrfs ");

export const sysFolderOf = (fileSystem: string): string => `/sys/fs/${fileSystem.replace(" ", "/")}`;

/**
 * About a device that has been away. Btrfs levels its generation at the next commit, but keeps these counts.
 * Null for any other file system, and for one that is not mounted here.
 */
export function describeLostWrites(fileSystem: string, name: string): string | null {
  const folder = `${sysFolderOf(fileSystem)}/devinfo`;
  const ids = isBtrfs(fileSystem) ? namesIn(folder) : [];
  const failed = ids.filter((id) => /^(write|flush)_errs [1-9]/m.test(textOf(`${folder}/${id}/error_stats`)));
  return ids.length < 2 || failed.length === 0
    ? null
    : `device ${failed.join(" and ")} of the Btrfs ${name} has missed writes, ` +
        `so files without checksums may show old data; ${LAG_CURE}`;
}
