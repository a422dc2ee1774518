/** A second gateway may show a disk with another id, or with none. Such a device is its *twin* (X10). */
import { basename, dirname } from "node:path";
import { type DiskIdentity, FIXED_NAME, lacksMount, mountedNameOf } from "../../disknames.ts";
import type { Resource, ResourceSpec } from "../../port.ts";
import { PHRASES, ResourceError } from "../../resources.ts";
import type { Operation } from "../resources/agent.ts";
import { isBtrfs } from "./btrfs.ts";
import { type Disk, findSource, namesDisk, type Source } from "./disks.ts";
import { usersOfBlocks } from "./diskusers.ts";
import { identityOf } from "./identity.ts";
import { namesIn } from "./kernelfiles.ts";
import {
  attribute,
  devicesWithin,
  type Extent,
  extentOf,
  extentOfFile,
  extentOfMedium,
  fileOf,
  mediumOf,
  overlap,
} from "./media.ts";
import { furtherExtentsOf, writerOfParts } from "./parts.ts";
import { hadAnother, hidesMounts, mountedDevicesWith } from "./signatures.ts";
import { mountsOver, nameUsers, type User } from "./users.ts";
import { allWriters, type Writer, writersOf } from "./writers.ts";

/** Also of a device. */
const SIZE = 'open(my $file, "<", $ARGV[0]) or exit 1; print sysseek($file, 0, 2) >> 9';

const sizeOf = (number: string): string => attribute(`/sys/dev/block/${number}/size`);

/** A disk, and the name by which its member mounts it. */
export interface Named {
  readonly known: DiskIdentity;
  readonly name: string;
}

const deviceOf = ({ medium }: DiskIdentity): Disk | undefined => devicesWithin(extentOfMedium(medium))[0];

/** A part of a file can be read only through a device. */
const sourceOf = (known: DiskIdentity): Source => ({
  disk: deviceOf(known) ?? null,
  image: extentOfMedium(known.medium).length === 1 ? fileOf([known.medium]) : null,
});

const extentOfSource = ({ disk, image }: Source): Extent | null =>
  disk !== null ? extentOf(disk.number) : image === null ? null : extentOfFile(image);

/** One device for each other id that has the size of the disk. It reads none. */
function alikeWithOtherId(known: DiskIdentity): Disk[] {
  const own = deviceOf(known);
  const isAlike = (number: string): boolean => own !== undefined && sizeOf(number) === sizeOf(own.number);
  const media = namesIn("/sys/dev/block").flatMap((number) =>
    isAlike(number) ? mediumOf(extentOf(number)) : [],
  );
  return [...new Set(media)]
    .filter((other) => other.startsWith("wwid ") && other !== known.medium)
    .flatMap((other) => devicesWithin(extentOfMedium(other)).find(({ number }) => isAlike(number)) ?? []);
}

/** Two files in one folder are an image and its copy. Any other path may be a second mount of the image's share. */
const areFilesApart = (image: string | null, other: string | null): boolean =>
  image !== null && other !== null && dirname(image) === dirname(other);

/** Those that are mounted count whatever their size, because a path may not have seen the disk grow. */
export async function possibleTwinsOf(known: DiskIdentity): Promise<Disk[]> {
  const hasId = known.medium.startsWith("wwid ");
  const own = known.medium === "" ? null : extentOfMedium(known.medium);
  // A logical volume has its id by every path, so one with another is a snapshot.
  if (known.fileSystem === "" || known.medium.startsWith("mapped ")) return [];
  const mayBeIt = (number: string): boolean => {
    const extent = extentOf(number);
    const isDecided = own !== null && (overlap(extent, own) || areFilesApart(fileOf(own), fileOf(extent)));
    return !isDecided && !extent[0]!.startsWith("mapped ");
  };
  const alike = hasId ? alikeWithOtherId(known) : [];
  const mounted = await mountedDevicesWith(known.fileSystem, mayBeIt);
  return [...alike, ...mounted.filter(({ number }) => !alike.some((each) => each.number === number))];
}

async function usersOfTwin(twin: Disk, at: string, operation: Operation): Promise<User[]> {
  const extent = extentOf(twin.number);
  const mounts = await mountsOver(extent, operation);
  if (mounts.length === 0) return usersOfBlocks(extent, { at, own: twin }, operation);
  // A snapshot that is only read stays like the disk.
  return mounts.some(({ mount }) => mount.isWritable) ? mounts : writersOf([extent], operation);
}

export const mayBeImage = ({ known, name }: Named): boolean =>
  isBtrfs(known.fileSystem) ? name.startsWith("/") && !namesDisk(name) : known.medium.startsWith("file ");

/** A second mount of a share may give the image another inode. It keeps its name, its size and its superblock. */
async function writerOfImage(image: string, operation: Operation): Promise<string | null> {
  const isNamesake = ({ device }: Writer): boolean =>
    device === null || basename(fileOf(extentOf(device)) ?? "") === basename(image);
  const marksOf = async (file: string): Promise<string> => {
    const found = await identityOf({ disk: null, image: file }, operation.run, { isMounted: true });
    const size = await operation.run(["perl", "-e", SIZE, file]);
    return `${found?.fileSystem} ${found?.mounts} ${size.output}`;
  };
  for (const writer of (await allWriters([basename(image)], operation)).filter(isNamesake))
    if ((await marksOf(writer.file)) === (await marksOf(image)))
      return `its image may be in use by another path, by ${writer.text}`;
  return null;
}

/** A clone that is in use soon has a superblock of its own, so a device that still reads like the disk is the disk. */
export async function useByTwin(
  { known, name }: Named,
  twins: readonly Disk[],
  at: string,
  operation: Operation,
): Promise<string | null> {
  const readSource = (source: Source) =>
    identityOf(source, operation.run, { isMounted: true }).catch(() => null);
  const read = (disk: Disk) => readSource({ disk, image: null });
  if (twins.length === 0 && !mayBeImage({ known, name })) return null;
  const hasId = known.medium !== "";
  const meant = hasId ? sourceOf(known) : await findSource(name, operation.run);
  const place = hasId ? extentOfMedium(known.medium) : extentOfSource(meant);
  // The search finds a disk whose name is missing.
  if (place === null) return null;
  const isMeant = ({ number }: Disk): boolean => overlap(extentOf(number), place);
  // The member's own probe finds a Btrfs that is mounted by its name.
  const mayBeMounted = isBtrfs(known.fileSystem) && twins.some(isMeant);
  if (mayBeMounted && (!hidesMounts("btrfs") || (await mountsOver(place, operation)).length > 0)) return null;
  const others = twins.filter(
    (twin) => !isMeant(twin) && !areFilesApart(meant.image, fileOf(extentOf(twin.number))),
  );
  // Any other name may mean a snapshot, and the twin be the disk itself.
  const isOriginal = hasId || meant.image !== null || FIXED_NAME.test(name);
  for (const twin of others) {
    const users = await usersOfTwin(twin, at, operation);
    if (users.length === 0) continue;
    const other = await read(twin);
    if (other === null && !hadAnother(twin.number, known.fileSystem))
      throw new Error(`${twin.path} is in use and cannot be read, so it may be its disk under another id`);
    if (other?.fileSystem !== known.fileSystem) continue;
    const own = isOriginal ? await readSource(meant) : null;
    // Its writer may have changed the superblock between two reads.
    const isSame = own
      ? own.mounts === other.mounts || own.mounts === (await read(twin))?.mounts
      : !lacksMount({ ...other, medium: known.medium }, known);
    if (isSame)
      return (
        `its disk may be in use under another id, as ${twin.path}, by ${nameUsers(users)}. ` +
        "If that is a snapshot, which does not differ from it yet, mount it read-only"
      );
  }
  return meant.image === null ? null : writerOfImage(meant.image, operation);
}

/** The holder's own finding is no objection in a round (X9), so its start looks again. */
export async function requireNoTwin(
  resource: Resource & Pick<ResourceSpec, "clearedDisk">,
  { at, disk, image }: Source & { readonly at: string },
  operation: Operation,
  shown?: readonly Disk[],
): Promise<void> {
  if (!resource.clearedDisk || (disk ?? image) === null) return;
  const named = { known: resource.clearedDisk, name: mountedNameOf(resource) };
  const isOwn = ({ number }: Disk): boolean =>
    disk !== null && overlap(extentOf(number), extentOf(disk.number));
  const twins = await possibleTwinsOf(named.known);
  const use =
    (await writerOfParts(furtherExtentsOf(resource, [named.known], shown), operation)) ??
    (await useByTwin(
      named,
      named.known.medium ? twins.filter((each) => !isOwn(each)) : twins,
      at,
      operation,
    ));
  if (use !== null) throw new ResourceError(`it ${PHRASES["found-active"]}: ${use}`, "found-active");
}
