/** Reads which disk a name means on this machine, and keeps a start from any other than the group's (X10). */
import { existsSync } from "node:fs";
import { setTimeout as wait } from "node:timers/promises";
import {
  type DiskIdentity,
  describeOldCopy,
  describeOtherDisk,
  FIXED_NAME,
  isAnother,
  isWorldwide,
  isWrongFor,
  lacksMount,
  mountedNameOf,
} from "../../disknames.ts";
import type { Resource, ResourceSpec } from "../../port.ts";
import type { Operation, RunProgram } from "../resources/agent.ts";
import { DiskChoices } from "../resources/diskchoices.ts";
import { isBtrfs, LAG_CURE } from "./btrfs.ts";
import { DIRECT_READ } from "./directread.ts";
import { type Disk, knownDisk, type Source } from "./disks.ts";
import { isOldLog, noteJournal, withJournal } from "./journals.ts";
import { USUAL_TYPES } from "./keeperscript.ts";
import { namesIn } from "./kernelfiles.ts";
import { devicesWithin, extentOf, extentOfFile, extentOfMedium, mediumOf } from "./media.ts";
import { journalOf, mountedPartsOf, type Parts, partNamesIn, partsOf } from "./parts.ts";
import { copyOf, devicesBeside, hidesMounts } from "./signatures.ts";

/** Prints `mounts` for each file system that the start of a disk could be. Zeros would pass for an old copy. */
const MOUNTS = `read(STDIN, my $start, 69632) or exit 1; $start .= "\\0" x 69632;
my ($cycle, $block, $time, $count, $checked, $low, $high, $generation, $devices) =
  unpack(q(@240 N2 @1068 V @1076 v @1088 V @1400 V2 @65608 V @65672 V), $start);
printf("MOUNTS_xfs=%.0f$/MOUNTS_btrfs=%u$/DEVICES_btrfs=%u$/", $cycle * 2**32 + $block, $generation, $devices);
printf("MOUNTS_ext=%u %u %.0f %u$/", $time, $count, $low + $high * 2**32, $checked)`;

/**
 * The direct read comes first. If a disk hangs, a program that is killed in a cached read blocks every later open.
 * The cache may be older than another machine's mkfs. blkid answers 2 or 8 if it finds no signature, or several.
 */
const READ = `
[ ! -b "$1" ] || ${DIRECT_READ} "$1" 4096 >/dev/null || exit 1
[ ! -b "$1" ] || [ -n "$2" ] || blockdev --flushbufs "$1"
${DIRECT_READ} "$1" 69632 2>/dev/null | perl -e '${MOUNTS}' || [ ! -b "$1" ] || exit 1
blkid --probe --output export "$1"
case $? in 0 | 2) exit 0 ;; 8) ;; *) exit 1 ;; esac
for type in ${USUAL_TYPES}; do
  blkid --probe --match-types $type --output export "$1"
  case $? in 0) exit 0 ;; 2 | 8) ;; *) exit 1 ;; esac
done`;

const HIDDEN_DEVICES =
  "is a Btrfs on several devices, and only /sys/fs/btrfs shows which are mounted; bind that into this container";

const WITHOUT_DISK = /^(fuse(\.|$)|9p$|virtiofs$|overlay$|tmpfs$)/;

async function read({ disk, image }: Source, run: RunProgram, isMounted: boolean) {
  const path = disk?.path ?? image;
  if (path === null) return null;
  const { status, output } = await run(["sh", "-c", READ, "identity", path, isMounted ? "mounted" : ""]);
  if (status !== 0) return null;
  const valueFor = (key: string) => new RegExp(`^${key}=(.*)`, "m").exec(output)?.[1];
  const [type, uuid, journal] = ["TYPE", "UUID", "EXT_JOURNAL"].map(valueFor);
  const mounts = valueFor(`MOUNTS_${type?.replace(/^ext[234]$/, "ext")}`);
  // Each node may name another device of one Btrfs.
  const medium = type === "btrfs" ? "" : mediumOf(disk ? extentOf(disk.number) : extentOfFile(path));
  return {
    found: { fileSystem: type && uuid ? `${type} ${uuid}` : "", medium, ...(mounts && { mounts }) },
    journal,
    deviceCount: Number(valueFor(`DEVICES_${type}`) ?? 1),
  };
}

const COMMIT_MS = 300;

/**
 * A Btrfs mounts by its newest device. Linux takes one that lags for sound, and even in a mirror reads files without
 * checksums from it. `lag` names such a device, with the remedy.
 */
async function readAllDevices(
  found: DiskIdentity,
  named: Disk,
  { count, sought }: { readonly count: number; readonly sought: readonly DiskIdentity[] },
  run: RunProgram,
): Promise<{ readonly found: DiskIdentity; readonly lag?: string }> {
  const devices = [{ disk: named, found }];
  for (const disk of (await devicesBeside(named.number, found.fileSystem)).found) {
    const other = await identityOf({ disk, image: null }, run, { isMounted: true });
    if (other?.fileSystem === found.fileSystem) devices.push({ disk, found: other });
  }
  // Any beyond its count are copies beside their originals, which `ambiguityOf` names.
  const own = devices.toSorted((a, b) => Number(b.found.mounts) - Number(a.found.mounts)).slice(0, count);
  const [newest, oldest] = [own[0]!, own.at(-1)!];
  // An old copy as a whole has a message of its own.
  if (!lacksMount(oldest.found, newest.found) || sought.some((each) => lacksMount(newest.found, each)))
    return { found: newest.found };
  // The holder may have been writing its superblocks.
  await wait(COMMIT_MS);
  const again = await identityOf({ disk: oldest.disk, image: null }, run, { isMounted: true });
  if (again && !lacksMount(again, newest.found)) return { found: newest.found };
  const lag =
    `${oldest.disk.path} lacks the last writes of its Btrfs. If it is a copy, attach the real device. ` +
    `Otherwise erase nothing, and ${LAG_CURE}`;
  return { found: newest.found, lag };
}

/** Without its parts. Null if there is nothing to read, as with DRBD on a secondary. */
export const identityOf = async (
  source: Source,
  run: RunProgram,
  { isMounted = false } = {},
): Promise<DiskIdentity | null> => (await read(source, run, isMounted))?.found ?? null;

const hasPartitions = (number: string): boolean =>
  namesIn(`/sys/dev/block/${number}`).some((name) =>
    existsSync(`/sys/dev/block/${number}/${name}/partition`),
  );

/**
 * Whether the device `number` is none of these disks. Two gateways may give one disk two ids, so a clone counts only
 * beside its original. So does a device without a signature or partitions, which a `mkfs` may be at work on.
 */
export function isSurelyNoneOf(disks: readonly DiskIdentity[], found: DiskIdentity, number: string): boolean {
  const isSurelyAnother = (known: DiskIdentity): boolean =>
    (found.fileSystem === "" ? hasPartitions(number) : found.fileSystem !== known.fileSystem) ||
    (found.medium !== known.medium && devicesWithin(extentOfMedium(known.medium)).length > 0);
  return disks.length > 0 && disks.every((each) => isAnother(each, found) && isSurelyAnother(each));
}

function mayMeanCopy(name: string, { number }: Disk): boolean {
  const isOfVolume =
    /^\/dev\/[^/]+\/[^/]+$/.test(name) && mediumOf(extentOf(number)).startsWith("mapped LVM-");
  return !FIXED_NAME.test(name) && !isOfVolume;
}

/** Why the name may lead to a snapshot, with the remedy; or null. `sought` is what it should mean. */
export async function ambiguityOf(
  name: string,
  disk: Disk,
  found: DiskIdentity,
  sought: readonly DiskIdentity[],
): Promise<string | null> {
  const hasIds = [found, ...sought].every(({ medium }) => isWorldwide(medium));
  const isCertain = !mayMeanCopy(name, disk);
  if (hasIds || found.fileSystem === "" || (isCertain && !isBtrfs(found.fileSystem))) return null;
  const copy = await copyOf(disk.number, found.fileSystem, isCertain);
  if (copy === null) return null;
  const [one, other] = copy.paths;
  if (isCertain && !copy.isUnread)
    return `Btrfs may take ${one} or ${other} beside ${name}, and one is a copy of the other; detach the copy`;
  const fault = copy.isUnread
    ? `${other} cannot be read, so ${one} may be a copy of it; repair or detach it`
    : `${name} may mean ${one} or ${other}, and one is a copy of the other; ` +
      "detach the copy, give it another UUID and label on the holder";
  return isCertain
    ? fault
    : `${fault}, or name the disk by an id of its own, as /dev/disk/by-id/wwn-… or virtio-…`;
}

export type Further = Pick<Parts, "devices" | "journalPath"> & {
  /** Which further device this machine lacks, with the remedy. */
  readonly lack?: string;
};

async function missingPartOf(
  { found, journal, deviceCount }: NonNullable<Awaited<ReturnType<typeof read>>>,
  named: Disk,
  parts: Parts,
  options: string,
  run: RunProgram,
): Promise<string | null> {
  const names = partNamesIn(options);
  // A seed device has another UUID.
  const present = new Set(
    [named, ...(parts.devices ?? []), ...names.flatMap((name) => knownDisk(name) ?? [])].map(
      ({ number }) => number,
    ),
  );
  const absent = deviceCount - present.size;
  if (isBtrfs(found.fileSystem))
    return absent > 0 && !/(^|,)degraded(,|$)/.test(options)
      ? `${absent} of its ${deviceCount} devices`
      : null;
  const unknown = names.find((name) => knownDisk(name) === null);
  if (unknown !== undefined) return `the device ${unknown}`;
  if (journal && !journalOf(parts, options) && !options.includes("journal_dev="))
    return `its external journal (UUID ${journal})`;
  const [, log] = /(?:^|,)logdev=([^,]+)/.exec(options) ?? [];
  return log && (await isOldLog(found, log, run)) ? `its log, of which ${log} is at most an old copy,` : null;
}

/** What the member's name means, with its parts, and why a start could take a snapshot for one of them. */
export async function inspect(
  resource: Resource,
  source: Source,
  sought: readonly DiskIdentity[],
  run: RunProgram,
  { isMounted = false } = {},
): Promise<(Further & { readonly found: DiskIdentity; readonly ambiguity: string | null }) | null> {
  const [{ disk }, signature] = [source, await read(source, run, isMounted)];
  if (signature === null) return null;
  const { journal, deviceCount } = signature;
  if (disk === null) return { found: signature.found, ambiguity: null };
  const { found, lag } =
    deviceCount > 1 && !isMounted
      ? await readAllDevices(signature.found, disk, { count: deviceCount, sought }, run)
      : { found: signature.found };
  const options = resource.parameters.options ?? "";
  const [ofParts, ofName]: [Parts, string | null] = await Promise.all([
    isMounted && isBtrfs(found.fileSystem)
      ? { parts: mountedPartsOf(found.fileSystem) }
      : partsOf(disk, found.fileSystem, journal, options),
    isMounted ? null : ambiguityOf(mountedNameOf(resource), disk, found, sought),
  ]);
  const { parts, ambiguity, ...further } = ofParts;
  const log = journal && journalOf(ofParts, options);
  const isMeant = !sought.some((each) => isAnother(each, found) || lacksMount(found, each));
  const unreserved = isMeant ? noteJournal(found, journal) : null;
  const name = mountedNameOf(resource);
  const missing = !isMounted && !ambiguity && (await missingPartOf(signature, disk, ofParts, options, run));
  const whole = log ? await withJournal(found, log, run) : found;
  const isUnread = !whole && !isMounted && !missing;
  return {
    ...further,
    ...(missing && {
      lack: `${name} lacks ${missing} on this machine. Attach that, and repair nothing before`,
    }),
    found: { ...(whole ?? found), ...(parts.length > 0 && { parts }) },
    ambiguity:
      ofName ??
      ambiguity ??
      lag ??
      unreserved ??
      (isUnread ? `the age of ${log}, the journal of ${name}, cannot be read; see dmesg` : null) ??
      (deviceCount > 1 && hidesMounts("btrfs") ? `${name} ${HIDDEN_DEVICES}` : null),
  };
}

/** Throws unless `source` is the disk that the round before this start has looked for. */
export async function requireClearedDisk(
  resource: Resource & Pick<ResourceSpec, "clearedDisk">,
  source: Source,
  operation: Operation,
): Promise<Further> {
  const { clearedDisk } = resource;
  if (clearedDisk === undefined) return {};
  const name = mountedNameOf(resource);
  const seen = await inspect(resource, source, clearedDisk ? [clearedDisk] : [], operation.run);
  if (seen === null) {
    if (source.disk !== null || source.image !== null) throw new Error(`${name} cannot be read; see dmesg`);
    // A name that is missing now could appear before the mount. Some file systems take other paths for a source.
    const { type, fstype } = resource.parameters;
    const isElse = name.startsWith("/dev/")
      ? existsSync(name)
      : WITHOUT_DISK.test(type ?? fstype ?? "") || (await isFolder(name, operation.run));
    if (clearedDisk === null && isElse) return {};
    throw new Error(`this machine has no block device ${name}; check the path to the disk`);
  }
  if (clearedDisk === null)
    throw new Error(`${name} has appeared after the probes; the next start has new ones`);
  const { found, ambiguity } = seen;
  const isOld = lacksMount(found, clearedDisk);
  if (!isOld && !isWrongFor(clearedDisk, found)) {
    // A restart in place has had no probe.
    if (ambiguity) throw new Error(ambiguity);
    return seen;
  }
  // A disk that an earlier member brings up is seen by no probe.
  new DiskChoices(operation.runtimeDirectory).offer(operation.name, { name, ...found });
  throw new Error(
    isOld
      ? describeOldCopy(operation.name, name, found, clearedDisk)
      : describeOtherDisk(operation.name, name, found, clearedDisk),
  );
}

const isFolder = async (path: string, run: RunProgram): Promise<boolean> =>
  (await run(["sh", "-c", '[ -d "$0" ]', path])).status === 0;
