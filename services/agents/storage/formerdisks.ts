/** Remembers which disks a name has meant. A disk can stay mounted when its name vanishes or means another (X6). */
import { createHash } from "node:crypto";
import { existsSync, renameSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { messageOf } from "../../../errors.ts";
import type { DiskIdentity } from "../../disknames.ts";
import type { Resource, ResourceSpec } from "../../port.ts";
import type { Operation } from "../resources/agent.ts";
import { backingFileOf, type Disk, isClaimed, isOf, knownDisk, type Source } from "./disks.ts";
import { usersOfDisks } from "./diskusers.ts";
import { identityOf, isSurelyNoneOf } from "./identity.ts";
import { bootId, namesIn, textOf } from "./kernelfiles.ts";
import { listMounts, type Mount } from "./mounts.ts";
import type { Place } from "./ownmount.ts";
import { type User, usersOf } from "./users.ts";

interface Seen extends Disk {
  /** The kernel gives a free number to another disk, so a number counts only with these two. */
  readonly boot: string;
  readonly sequence: string;
  /** The member has mounted it, so it is no stranger, whatever it has been given since. */
  readonly wasMounted?: true;
}

/** A partition has that of its disk. Empty before Linux 5.15, and for a disk that is gone. */
export const sequenceOf = ({ number }: Disk): string =>
  textOf(`/sys/dev/block/${number}/diskseq`) || textOf(`/sys/dev/block/${number}/../diskseq`);

const isStillThere = (seen: Seen): boolean =>
  seen.boot === bootId() && [seen.sequence, ""].includes(sequenceOf(seen));

function diskNumbered(number: string): Disk {
  const name = /^DEVNAME=(.*)/m.exec(textOf(`/sys/dev/block/${number}/uevent`))?.[1];
  return { path: `/dev/${name}`, number };
}

/** A container may have a device only under another name than the kernel's. */
const nodeOf = ({ path, number }: Disk) =>
  [path, diskNumbered(number).path].map(knownDisk).find((each) => each?.number === number);

/** Most file systems list their devices there, also after a lazy unmount. */
function hasFileSystem({ number }: Disk): boolean {
  const name = basename(diskNumbered(number).path);
  const pools = namesIn("/sys/fs/btrfs").map((id) => `btrfs/${id}/devices`);
  return [...namesIn("/sys/fs").filter((type) => type !== "cgroup"), ...pools].some((list) =>
    existsSync(`/sys/fs/${list}/${name}`),
  );
}

/** Leaves out a use by way of `current`, which the caller tests itself. */
async function isInUse(disk: Disk, current: Disk | null, at: string, operation: Operation): Promise<boolean> {
  const { number } = disk;
  if (number === current?.number) return false;
  if (listMounts().some((mount) => isOf(disk, mount))) return true;
  // At boot, a name means one path until multipath has claimed that for good.
  const above = namesIn(`/sys/dev/block/${number}/holders`).map((name) =>
    textOf(`/sys/class/block/${name}/dev`),
  );
  for (const each of above) if (await isInUse(diskNumbered(each), current, at, operation)) return true;
  if (above.length > 0) return false;
  const node = nodeOf(disk);
  if (node) return isClaimed(node, operation);
  if (hasFileSystem(disk)) return true;
  return (await usersOf(at, number, operation)).some(({ isNamespace }) => isNamespace);
}

const noteOn = (source: string, { runtimeDirectory }: Operation): string =>
  join(runtimeDirectory, `@disks-${createHash("sha256").update(source).digest("hex")}`);

/** False if the name has vanished before this release first looked at it. */
export const hasMeantDisk = (source: string, operation: Operation): boolean =>
  textOf(noteOn(source, operation)) !== "";

/** A member's source, and the disks that it should mean. */
interface Name {
  readonly source: string;
  readonly known: readonly DiskIdentity[];
  /** It has this node's start behind it. A probe leaves the present disk to the survey, which also searches (X10). */
  readonly isOfStart?: boolean;
}

/** A probe knows the group's disk from the ledger, and a member that runs from the round before its start. */
export const nameOf = (
  source: string,
  { sought, clearedDisk }: Resource & Pick<ResourceSpec, "sought" | "clearedDisk">,
): Name => ({
  source,
  known: sought ?? (clearedDisk ? [clearedDisk] : []),
  isOfStart: sought === undefined,
});

/** Notes that the name means `disk` now. Returns the others that it has meant, that are in use and are no strangers. */
export async function formerDisks(
  name: Name,
  { disk, image }: Source,
  at: string,
  operation: Operation,
): Promise<Disk[]> {
  const before = notedAs(name.source, operation);
  const inUse: Seen[] = [];
  for (const seen of before) if (await isInUse(seen, disk, at, operation)) inUse.push(seen);
  const current = disk && {
    ...before.find(({ number }) => number === disk.number),
    ...disk,
    boot: bootId(),
    sequence: sequenceOf(disk),
  };
  // A stranger stays in the note, because `forget` may make it the group's disk.
  note(name.source, current === null ? inUse : [current, ...inUse], operation);
  const former: Disk[] = [];
  for (const seen of inUse) if (!(await isStranger(name, seen, operation))) former.push(seen);
  return [...former, ...(await formerLoops(name.source, image, at, operation))];
}

/** They have a note of their own, because the name has meant no block device. */
const loopsKey = (source: string): string => `loops of ${source}`;

/** Notes the loop device by which the member has mounted its image. */
export function noteLoop(source: string, mount: Mount, operation: Operation): void {
  const loop = knownDisk(mount.source);
  if (loop === null) return;
  const others = notedAs(loopsKey(source), operation).filter(({ number }) => number !== loop.number);
  note(loopsKey(source), [...others, { ...loop, boot: bootId(), sequence: sequenceOf(loop) }], operation);
}

/** Those that are still in use, for another file than the name means now. */
async function formerLoops(
  source: string,
  image: string | null,
  at: string,
  operation: Operation,
): Promise<Disk[]> {
  const noted = notedAs(loopsKey(source), operation);
  const imageNote = noteOn(`image of ${source}`, operation);
  // A person may have mounted the last file since the last look.
  const files = [image, textOf(imageNote)].filter(Boolean);
  const attached = (files.length === 0 ? [] : namesIn("/sys/block"))
    .map((name) => ({ path: `/dev/${name}`, number: textOf(`/sys/block/${name}/dev`) }))
    .filter(
      (loop) => files.includes(backingFileOf(loop)) && !noted.some(({ number }) => number === loop.number),
    )
    .map((loop) => ({ ...loop, boot: bootId(), sequence: sequenceOf(loop) }));
  const inUse: Seen[] = [];
  for (const seen of [...noted, ...attached]) if (await isInUse(seen, null, at, operation)) inUse.push(seen);
  note(loopsKey(source), inUse, operation);
  if (image !== null && image !== textOf(imageNote)) save(imageNote, image, source, operation);
  return inUse.filter((loop) => backingFileOf(loop) !== image);
}

/** Whether a disk that is in use is surely none that the name should mean (X10). */
async function isStranger({ source, known }: Name, used: Disk, operation: Operation): Promise<boolean> {
  const isOwn = notedAs(source, operation).some(
    ({ number, wasMounted }) => number === used.number && wasMounted,
  );
  const disk = isOwn || known.length === 0 ? undefined : nodeOf(used);
  const found = disk && (await identityOf({ disk, image: null }, operation.run, { isMounted: true }));
  return found ? isSurelyNoneOf(known, found, used.number) : false;
}

/** A member that has mounted its disk does not wait for a stranger that its name has come to mean. */
export async function usersOfOwnDisks(name: Name, place: Place, operation: Operation): Promise<User[]> {
  const users = await usersOfDisks(place, operation, name.source);
  const isMisled =
    users.length > 0 &&
    name.isOfStart &&
    place.disk !== null &&
    (await isStranger(name, place.disk, operation));
  return isMisled ? usersOfDisks({ ...place, disk: null }, operation, name.source) : users;
}

export function noteAsMounted(source: string, { number }: Disk, operation: Operation): void {
  const marked = (seen: Seen): Seen => (seen.number === number ? { ...seen, wasMounted: true } : seen);
  note(source, notedAs(source, operation).map(marked), operation);
}

const notedAs = (source: string, operation: Operation): Seen[] =>
  JSON.parse(textOf(noteOn(source, operation)) || "[]").filter(isStillThere);

function note(source: string, disks: readonly Seen[], operation: Operation): void {
  const [file, text] = [noteOn(source, operation), JSON.stringify(disks)];
  if (text !== (textOf(file) || "[]")) save(file, text, source, operation);
}

function save(file: string, text: string, source: string, operation: Operation): void {
  try {
    writeFileSync(`${file}.new`, text, { mode: 0o600 });
    renameSync(`${file}.new`, file);
  } catch (error) {
    // A full runtime folder must not keep a disk from being unmounted.
    operation.warn(`cannot note which disk ${source} is: ${messageOf(error)}`);
  }
}
