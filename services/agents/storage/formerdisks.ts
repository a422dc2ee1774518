/** Remembers which disks a name has meant. A disk can stay mounted when its name vanishes or means another (X6). */
import { createHash } from "node:crypto";
import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { messageOf } from "../../../errors.ts";
import type { Operation } from "../resources/agent.ts";
import { type Disk, isClaimed, isOf, knownDisk } from "./disks.ts";
import { bootId, namesIn, textOf } from "./kernelfiles.ts";
import { listMounts } from "./mounts.ts";
import { usersOf } from "./users.ts";

interface Seen extends Disk {
  /** The kernel gives a free number to another disk, so a number counts only with these two. */
  readonly boot: string;
  readonly sequence: string;
  /** It is surely not the member's disk (X10), so it counts only while the name means it. */
  readonly isUnrelated?: boolean | undefined;
}

/** A partition has that of its disk. Empty before Linux 5.15, and for a disk that is gone. */
const sequenceOf = ({ number }: Disk): string =>
  textOf(`/sys/dev/block/${number}/diskseq`) || textOf(`/sys/dev/block/${number}/../diskseq`);

const isStillThere = (seen: Seen): boolean =>
  seen.boot === bootId() && [seen.sequence, ""].includes(sequenceOf(seen));

function diskNumbered(number: string): Disk {
  const name = /^DEVNAME=(.*)/m.exec(textOf(`/sys/dev/block/${number}/uevent`))?.[1];
  return { path: `/dev/${name}`, number };
}

/** Leaves out a use by way of `current`, which the caller tests itself. */
async function isInUse(disk: Disk, current: Disk | null, at: string, operation: Operation): Promise<boolean> {
  const { path, number } = disk;
  if (number === current?.number) return false;
  if (listMounts().some((mount) => isOf(disk, mount))) return true;
  // At boot, a name means one path until multipath has claimed that for good.
  const above = namesIn(`/sys/dev/block/${number}/holders`).map((name) =>
    textOf(`/sys/class/block/${name}/dev`),
  );
  for (const each of above) if (await isInUse(diskNumbered(each), current, at, operation)) return true;
  if (above.length > 0) return false;
  const node = [path, diskNumbered(number).path].map(knownDisk).find((each) => each?.number === number);
  if (node) return isClaimed(node, operation);
  return (await usersOf(at, number, operation)).some(({ isNamespace }) => isNamespace);
}

const noteOn = (source: string, { runtimeDirectory }: Operation): string =>
  join(runtimeDirectory, `@disks-${createHash("sha256").update(source).digest("hex")}`);

/** False if the name has vanished before this release first looked at it. */
export const hasMeantDisk = (source: string, operation: Operation): boolean =>
  textOf(noteOn(source, operation)) !== "";

/** Notes that `source` means `disk` now. Returns the others that it has meant and that are still in use here. */
export async function formerDisks(
  source: string,
  disk: Disk | null,
  at: string,
  operation: Operation,
): Promise<Disk[]> {
  const before = notedAs(source, operation).filter(isStillThere);
  const former: Seen[] = [];
  for (const seen of before)
    if (!seen.isUnrelated && (await isInUse(seen, disk, at, operation))) former.push(seen);
  const isUnrelated = notedAs(source, operation)
    .filter(isStillThere)
    .find(({ number }) => number === disk?.number)?.isUnrelated;
  const current = disk === null ? [] : [{ ...disk, boot: bootId(), sequence: sequenceOf(disk), isUnrelated }];
  note(source, [...current, ...former], operation);
  return former;
}

/** Says whether the disk that `source` means is surely not the member's. */
export function noteUnrelated(source: string, disk: Disk, isUnrelated: boolean, operation: Operation): void {
  const judged = (seen: Seen): Seen =>
    seen.number === disk.number ? { ...seen, isUnrelated: isUnrelated || undefined } : seen;
  note(source, notedAs(source, operation).map(judged), operation);
}

const notedAs = (source: string, operation: Operation): Seen[] =>
  JSON.parse(textOf(noteOn(source, operation)) || "[]");

function note(source: string, disks: readonly Seen[], operation: Operation): void {
  const [file, text] = [noteOn(source, operation), JSON.stringify(disks)];
  if (text === (textOf(file) || "[]")) return;
  try {
    writeFileSync(`${file}.new`, text, { mode: 0o600 });
    renameSync(`${file}.new`, file);
  } catch (error) {
    // A full runtime folder must not keep a disk from being unmounted.
    operation.warn(`cannot note which disk ${source} is: ${messageOf(error)}`);
  }
}
