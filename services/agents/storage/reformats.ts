/** Follows a disk without a WWID through `mkfs` or a new UUID, until the ledger has the new one (X11). */
import { isWorldwide } from "../../disknames.ts";
import type { DiskReservation } from "../../port.ts";

const keyOf = (group: string, name: string, fileSystem: string): string => `${group} ${name} ${fileSystem}`;

export class Reformats {
  /** All file systems that each device has had under a group's name. */
  readonly #had = new Map<string, Set<string>>();
  /** The file system that has replaced the one in the key. */
  readonly #newest = new Map<string, string>();

  /** `device` differs for each medium that this boot has had. */
  saw(group: string, name: string, device: string, fileSystem: string): void {
    const had = this.#had.get(keyOf(group, name, device)) ?? new Set();
    this.#had.set(keyOf(group, name, device), had.add(fileSystem));
    for (const former of had) this.#newest.set(keyOf(group, name, former), fileSystem);
    this.#newest.delete(keyOf(group, name, fileSystem));
  }

  /** Each disk, and the new file system on it, if any. It also learns of those that `disks` has already. */
  with(disks: readonly DiskReservation[]): DiskReservation[] {
    for (const { group, name, fileSystem, follows } of disks)
      if (follows !== undefined && !this.#newest.has(keyOf(group, name, follows)))
        this.#newest.set(keyOf(group, name, follows), fileSystem);
    return disks.flatMap((disk) => {
      if (disk.follows !== undefined) return [];
      const fileSystem = this.#newest.get(keyOf(disk.group, disk.name, disk.fileSystem)) ?? disk.fileSystem;
      if (fileSystem === disk.fileSystem || isWorldwide(disk.medium)) return disk;
      return [disk, { ...disk, fileSystem, follows: disk.fileSystem }];
    });
  }
}
