/** Tells the mounts that belong to a member or to the machine from those that may be a script's (X12). */
import type { Millis } from "../../../consensus/core/types.ts";
import { mountedNameOf, mountOf } from "../../disknames.ts";
import type { ResourceSpec } from "../../port.ts";
import type { mountsOfMachine } from "./bootmounts.ts";
import { devicesOf, knownDisk } from "./disks.ts";
import type { Mount } from "./mounts.ts";
import { notedMount } from "./ownmount.ts";
import { type pathOf, poolOf } from "./signatures.ts";

const SETTINGS_MS: Millis = 1000;
/** Kubernetes attaches each of its volumes to one node. */
const OF_KUBERNETES = /\/kubelet\/(pods|plugins)\//;

/** One that two nodes must not have at once. */
export const isExclusive = ({ number, type, options }: Mount): boolean =>
  (!number.startsWith("0:") || /^(btrfs|bcachefs|zfs)$/.test(type)) &&
  !/^(gfs2|ocfs2)$/.test(type) &&
  !options.includes("ro");

/** It is the same for each place where the disk is mounted, and for the datasets of one pool. */
export const diskOf = (mount: Mount): string => poolOf(mount) ?? mount.number;

interface Deps {
  readonly runtimeDirectory: string;
  readonly now: () => Millis;
  readonly mountsOfMachine: typeof mountsOfMachine;
  readonly pathOf: typeof pathOf;
}

export class NamedMounts {
  readonly #deps: Deps;
  /** A disk stays named until it is unmounted, also when a revision drops its member. */
  readonly #disks = new Set<string>();
  #ofMachine = { at: Number.NEGATIVE_INFINITY, mounts: [] as ReturnType<typeof mountsOfMachine> };

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** The named disks of `table`. */
  in(table: readonly Mount[], resources: readonly ResourceSpec[]): ReadonlySet<string> {
    const mounted = new Set(table.map(diskOf));
    for (const disk of this.#disks) if (!mounted.has(disk)) this.#disks.delete(disk);
    const others = table.filter((mount) => !this.#disks.has(diskOf(mount)));
    if (others.length > 0) for (const mount of this.#among(others, resources)) this.#disks.add(diskOf(mount));
    return this.#disks;
  }

  #among(table: readonly Mount[], resources: readonly ResourceSpec[]): readonly Mount[] {
    const { runtimeDirectory, now, pathOf, mountsOfMachine } = this.#deps;
    const members = resources.filter((spec) => mountOf(spec) !== null);
    const places = ["/", ...members.map((spec) => mountOf(spec)!.at.replace(/\/+$/, ""))];
    const disks = [
      ...resources.map(({ parameters }) => parameters.pool),
      ...members.map((spec) => knownDisk(mountedNameOf(spec))?.number),
      ...members.map(({ name }) => notedMount({ name, runtimeDirectory })?.number),
    ];
    const isNamed = (mount: Mount): boolean =>
      places.includes(mount.at) ||
      [diskOf(mount), ...devicesOf(mount)].some((each) => disks.includes(each)) ||
      OF_KUBERNETES.test(mount.at) ||
      (poolOf(mount) === null && !devicesOf(mount).some(pathOf));
    // A member's own mount comes during a takeover, which should not wait for the files of the boot.
    if (table.every(isNamed)) return table;
    if (now() >= this.#ofMachine.at + SETTINGS_MS) this.#ofMachine = { at: now(), mounts: mountsOfMachine() };
    for (const { what, where } of this.#ofMachine.mounts) {
      places.push(where);
      disks.push(knownDisk(what)?.number);
    }
    return table.filter(isNamed);
  }
}
