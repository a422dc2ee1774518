/** Finds who has a disk anywhere on this machine. No member counts as stopped before that is nobody (X6). */
import { readlinkSync } from "node:fs";
import { dirname } from "node:path";
import type { Operation } from "../resources/agent.ts";
import { type Disk, isClaimed, loopsOn } from "./disks.ts";
import { isKept } from "./keeper.ts";
import {
  describeSharedId,
  devicesWithin,
  type Extent,
  extentOf,
  extentOfFile,
  fileOf,
  isInFile,
} from "./media.ts";
import { listMounts } from "./mounts.ts";
import { isSharedInGroup, type Place } from "./ownmount.ts";
import { mountsOver, nameUsers, type User, usersOf, usersOfUnmounted } from "./users.ts";
import { lateWritesTo, watchWrites, writersOf } from "./writers.ts";

/** The kernel's first PID namespace always has this number. */
export const isContainer = (): boolean => readlinkSync("/proc/self/ns/pid") !== "pid:[4026531836]";

/** Of the member's disk or image, and of the disks that it has had. */
export async function usersOfDisks(
  { at, disk, image, former }: Omit<Place, "isDisk">,
  operation: Operation,
  source?: string,
): Promise<User[]> {
  const users =
    image === null ? [] : await usersOfBlocks(extentOfFile(image), { at, isImage: true }, operation);
  if (disk !== null && !isSharedInGroup(disk, operation, source))
    users.push(...(await usersOfBlocks(extentOf(disk.number), { at, own: disk }, operation)));
  for (const each of former.filter((each) => !isSharedInGroup(each, operation, source))) {
    const mounts = await mountsOver(extentOf(each.number), operation);
    users.push(...(mounts.length > 0 ? mounts : await usersOfClaimed(each, at, operation)));
  }
  return users;
}

/** No table shows a mount after a lazy unmount, but the kernel keeps its device claimed. */
export async function usersOfBlocks(
  blocks: Extent,
  { at, own, isImage }: { readonly at: string; readonly own?: Disk; readonly isImage?: true },
  operation: Operation,
): Promise<User[]> {
  const extents = await underEveryPath(blocks, operation);
  for (const extent of extents) {
    const mounts = await mountsOver(extent, operation);
    if (mounts.length > 0)
      return mounts.map((each) => {
        const shared = own && describeSharedId(own.number, each.mount.number);
        return shared ? { ...each, text: `${each.text}, which ${shared}` } : each;
      });
  }
  // Containers on one kernel share a file by a loop device for each, and see those of the others.
  const all = isInFile(blocks) && !isImage && isContainer() ? [] : extents.flatMap(devicesWithin);
  const others = all.filter(({ number }) => number !== own?.number);
  const devices = own === undefined ? others : [own, ...others];
  for (const each of devices)
    if (await isClaimed(each, operation)) return usersOfClaimed(each, at, operation);
  const image = isImage ? fileOf(blocks) : null;
  const wholes = blocks.length === 1 ? [] : wholeDisksOf(blocks);
  const written = watchWrites(wholes);
  const writers = await writersOf(extents, operation, image);
  if (writers.length > 0) return writers;
  const isReserved = devices.some(({ path }) => isKept(path, dirname(operation.cgroup)));
  // Nothing has opened a reserved disk so far, and that could hang.
  return lateWritesTo([...devices, ...(isReserved ? written() : wholes)], operation, image);
}

/** They have a cache of their own. */
const wholeDisksOf = ([medium = ""]: Extent): Disk[] =>
  devicesWithin([medium]).filter(({ number }) => extentOf(number).length === 1);

async function usersOfClaimed({ number, path }: Disk, at: string, operation: Operation): Promise<User[]> {
  const found = [
    ...(await usersOf(at, number, operation)),
    ...(await writersOf([extentOf(number)], operation)),
  ];
  if (found.length > 0) return found;
  // The disk is in use either way. `fuser` is exact, but finds nothing on Btrfs, and could hang here.
  const suspects = await usersOfUnmounted(operation).catch(() => []);
  const hint = suspects.length === 0 ? "" : `; some unmounted file system is open in ${nameUsers(suspects)}`;
  // The table shows an overlay's layers as they were typed, so a link or a relative path hides where they are.
  const overlays = listMounts().flatMap(({ type, at }) =>
    type === "overlay" && at !== "/" ? { text: at } : [],
  );
  const which = overlays.length === 0 ? "" : ` (here: ${nameUsers(overlays.toReversed())})`;
  const others =
    `an overlay with a layer on it${which}, a sandboxed unit, a namespace that a file keeps ` +
    "(see: findmnt -t nsfs), a program or a driver such as multipath";
  return [{ text: `a lazy unmount (see: fuser -vm ${path}${hint}), ${others}` }];
}

/** The kernel names the file of a loop device by the path that attached it, and a file may have several. */
async function underEveryPath(extent: Extent, { run }: Operation): Promise<Extent[]> {
  const file = fileOf(extent);
  if (file === null) return [extent];
  const media = (await loopsOn(file, run))
    .map(extentOf)
    .filter(isInFile)
    .map(([medium]) => medium!);
  return [...new Set([extent[0]!, ...media])].map((medium) => [medium, ...extent.slice(1)]);
}
