/** Tells a member's mount from any other that is at its place (X6). */

import { existsSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { basename, join, relative } from "node:path";
import { messageOf } from "../../../errors.ts";
import { isBind } from "../../disknames.ts";
import type { Resource } from "../../port.ts";
import { groupOf } from "../files.ts";
import type { Operation } from "../resources/agent.ts";
import { ResourceRecords } from "../resources/records.ts";
import { type Disk, isOf, knownDisk, namesDisk, realPathBy } from "./disks.ts";
import { bootId, textOf } from "./kernelfiles.ts";
import { extentOf, extentOfFile, overlap } from "./media.ts";
import { listMounts, type Mount, mountsToward } from "./mounts.ts";

/** What a member's names mean on this machine. */
export interface Place {
  /** Without symbolic links, as the kernel lists it. */
  readonly at: string;
  /** The source is a block device, or has been one. */
  readonly isDisk: boolean;
  /** Null if the source is no block device, or is gone. */
  readonly disk: Disk | null;
  /** The source, if it is a file. */
  readonly image: string | null;
  /** What the source has meant before, and is still in use. */
  readonly former: readonly Disk[];
}

type Owner = Pick<Operation, "name" | "runtimeDirectory">;

export const noteOf = ({ name, runtimeDirectory }: Owner): string => join(runtimeDirectory, `@mount-${name}`);

/** The kernel reuses the numbers of file systems without a device. Btrfs names any of its devices. */
const identityOf = ({ at, number, root, type, source }: Mount): string =>
  JSON.stringify([bootId(), at, number, root, type, type === "btrfs" ? "" : source]);

/**
 * What stays when a folder above the mount point, or the source of a bind mount, is renamed. The kernel reuses ids,
 * so this is the weaker sign.
 */
const traceOf = (mount: Mount): string =>
  `${mount.id} ${mount.parent} ${identityOf({ ...mount, at: basename(mount.at), root: "" })}`;

/** From now on this mount is the member's, whatever its names come to mean. */
export function noteMount(mount: Mount, operation: Operation): void {
  const file = noteOf(operation);
  const text = `${identityOf(mount)}\n${traceOf(mount)}`;
  if (textOf(file) === text) return;
  try {
    writeFileSync(`${file}.new`, text, { mode: 0o600 });
    renameSync(`${file}.new`, file);
  } catch (error) {
    operation.warn(`cannot note what is mounted at ${mount.at}: ${messageOf(error)}`);
  }
}

export const hasNote = (owner: Owner): boolean => textOf(noteOf(owner)) !== "";

export const forgetMount = (owner: Owner): void => rmSync(noteOf(owner), { force: true });

/** Whether the member's mount has gone, or another covers it. Runs no program. */
export function hasLostMount(owner: Owner): boolean {
  if (!hasNote(owner)) return false;
  const mount = notedMount(owner);
  return mount === undefined || mountsToward(mount.at).at(-1)?.id !== mount.id;
}

export function notedMount(owner: Owner): Mount | undefined {
  const [identity, trace] = textOf(noteOf(owner)).split("\n");
  const table = identity === "" ? [] : listMounts();
  return (
    table.find((mount) => identityOf(mount) === identity) ?? table.find((mount) => traceOf(mount) === trace)
  );
}

/** `isStarted`: this node has started the member. An earlier release, or a crash, may have left no note of that. */
export async function ownMount(
  resource: Resource,
  place: Place,
  operation: Operation,
  isStarted: boolean,
): Promise<Mount | undefined> {
  const noted = notedMount(operation);
  if (noted !== undefined) return noted;
  const { at, isDisk, disk, former, image } = place;
  const here = listMounts().filter((mount) => mount.at === at);
  if (isDisk) {
    // A mount whose disk has vanished counts as the member's, so that the stop removes it.
    const hasVanished = ({ source }: Mount) =>
      namesDisk(source) && (disk === null || knownDisk(source) === null);
    const disks = disk === null ? former : [disk, ...former];
    return here.find((mount) => disks.some((each) => isOf(each, mount)) || hasVanished(mount));
  }
  if (here.length === 0 || (isStarted && !hasNote(operation))) return here[0];
  if (image !== null) return here.find(({ source }) => isLoopOf(image, knownDisk(source)));
  if (!isBind(resource)) return here.find(({ source }) => trimmed(source) === trimmed(resource.subject));
  return here.find(await showsFolder(resource, operation));
}

/** Whether a mount shows the folder that the source of a bind mount means now. */
export async function showsFolder(
  { subject }: Resource,
  { run }: Operation,
): Promise<(mount: Mount) => boolean> {
  const folder = await realPathBy(run, subject);
  const home = mountsToward(folder).at(-1);
  const root = home && join(home.root, relative(home.at, folder));
  return (mount) => mount.number === home?.number && mount.root === root;
}

const trimmed = (source: string): string => source.replace(/\/+$/, "");

const isLoopOf = (image: string, disk: Disk | null): boolean =>
  disk !== null && overlap(extentOfFile(image), extentOf(disk.number));

/** Whether a mount that the member has not made shows the part of the disk that the member asks for. */
export function showsWhatIsAsked({ parameters: { options = "" } }: Resource, mount: Mount): boolean {
  const [, isId, subvolume] = /(?:^|,)(?:subvol(id)?|X-mount\.subdir)=([^,]*)/.exec(options) ?? [];
  if (subvolume !== undefined)
    return isId ? mount.options.includes(`subvolid=${subvolume}`) : mount.root === join("/", subvolume, ".");
  return mount.root === "/" || mount.options.includes(`subvol=${mount.root}`);
}

/** Whether another member of the group has a subvolume of this disk mounted. The last to stop tests the disk. */
export function isSharedInGroup(disk: Disk, { name, runtimeDirectory }: Operation, source?: string): boolean {
  if (!listMounts().some((mount) => mount.type === "btrfs")) return false;
  // A container may hide which devices belong together. The other's stop tests all that its name has meant.
  const isHidden = !existsSync("/sys/fs/btrfs");
  return new ResourceRecords(runtimeDirectory).all().some(({ spec }) => {
    if (spec.name === name || groupOf(spec.name) !== groupOf(name) || isBind(spec)) return false;
    const mount = notedMount({ name: spec.name, runtimeDirectory });
    return mount?.type === "btrfs" && (isOf(disk, mount) || (isHidden && spec.subject === source));
  });
}

/** The mount is known only by its trace. */
export const isRenamed = (mount: Mount, owner: Owner): boolean =>
  notedMount(owner)?.id === mount.id && !textOf(noteOf(owner)).startsWith(identityOf(mount));
