/** Searches this machine's devices by their signatures: for another node's disk (X12), or for a copy (X10). */
import { execFile } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import type { Millis } from "../../../consensus/core/types.ts";
import { DIRECT_READ } from "./directread.ts";
import { type Disk, devicesOf, knownDisk } from "./disks.ts";
import { USUAL_TYPES } from "./keeperscript.ts";
import { namesIn, realPathOf, textOf } from "./kernelfiles.ts";
import { attribute, extentOf, overlap } from "./media.ts";
import { listMounts, type Mount, mountsToward } from "./mounts.ts";

const READ_MS: Millis = 30_000;
/** How long the search for a copy waits for a device of the same size, and for any other. A takeover waits too. */
const ALIKE_MS: Millis = 3000;
const OTHER_MS: Millis = 1000;
/** The direct read comes first, because a program that is killed in a cached read blocks every later open. */
const READ = `[ -f "$0" ] || ${DIRECT_READ} "$0" 4096 >/dev/null || exit 1
blkid --probe --output export "$0" || case $? in
  8) for type in ${USUAL_TYPES}; do blkid --probe --match-types $type --output export "$0" && exit; done; exit 2 ;;
  2) exit 2 ;;
  *) exit 1 ;;
esac`;
const ON_NETWORK = /^(nfs4?|cifs|smb3|ceph|gfs2|ocfs2|9p|virtiofs|fuse\..*)$/;

/** The disk that has one of these belongs to this machine alone. */
const OF_SYSTEM = /^\/(boot|usr|var)?$/;

const of = (number: string, name: string): string => attribute(`/sys/dev/block/${number}/${name}`);
const nameOf = (number: string): string => /^DEVNAME=(.*)/m.exec(of(number, "uevent"))?.[1] ?? "none";

/** Undefined in a container that has a volume on the device, but not the device. */
export const pathOf = (number: string): string | undefined =>
  (
    knownDisk(`/dev/${nameOf(number)}`) ??
    knownDisk(`/dev/mapper/${of(number, "dm/name")}`) ??
    renamed(number)
  )?.path;

/** A container may have been given the device under another name. */
const renamed = (number: string): Disk | undefined =>
  readdirSync("/dev", { withFileTypes: true })
    .flatMap((each) => (each.isBlockDevice() && knownDisk(`/dev/${each.name}`)) || [])
    .find((disk) => disk.number === number);

/** The device and all below it. What lies below DRBD belongs to this machine alone. */
function stackOf(number: string): string[] {
  if (nameOf(number).startsWith("drbd")) return [number];
  const slaves = namesIn(`/sys/dev/block/${number}/slaves`).map((name) => of(number, `slaves/${name}/dev`));
  return [number, ...(of(number, "partition") ? [of(number, "../dev")] : slaves).flatMap(stackOf)];
}

const disksBelow = (number: string): string[] => stackOf(number).filter((each) => stackOf(each).length === 1);

const wwidsIn = (devices: readonly string[]): string[] =>
  devices.flatMap((number) => /^wwid (\S+)/.exec(extentOf(number)[0] ?? "")?.[1] ?? []);

/** Whether a script on any node could attach it. */
function isRemote(number: string, table: readonly Mount[]): boolean {
  const file = of(number, "loop/backing_file");
  if (file !== "") return ON_NETWORK.test(mountsToward(file, table).at(-1)?.type ?? "");
  if (/^(tcp|rdma)$/.test(of(number, "device/transport"))) return true;
  return /\/session\d+\/|\/block\/(nbd|rbd|drbd|etherd)/.test(realPathOf(`/sys/dev/block/${number}`) ?? "");
}

const hasDrbd = (): boolean =>
  existsSync("/etc/drbd.conf") || namesIn("/sys/class/block").some((name) => name.startsWith("drbd"));

/** Opening DRBD would keep its peer from being promoted. */
const allDevices = (): string[] =>
  namesIn("/sys/class/block")
    .filter((name) => !/^(drbd|z?ram|sr|fd)\d/.test(name))
    .map((name) => attribute(`/sys/class/block/${name}/dev`))
    .filter((number) => Number(of(number, "size")) > 0 && pathOf(number) !== undefined);

/** Differs when a device comes, goes or gets another medium. */
export const devicesNow = (): string =>
  namesIn("/sys/class/block")
    .map((name) => [
      name,
      ...["size", "diskseq"].map((file) => attribute(`/sys/class/block/${name}/${file}`)),
    ])
    .join();

type Signature = Partial<Record<"UUID" | "UUID_SUB" | "LOGUUID" | "PTUUID" | "TYPE" | "LABEL", string>> & {
  readonly hasFailed?: true;
};

/** A node may lack the partitions of a table that another has written. */
const uuidOf = ({ UUID, PTUUID }: Signature): string | undefined => UUID ?? PTUUID;

/** By path. A read that hangs is not repeated while it lasts. */
const reads = new Map<string, Promise<Signature>>();

function signatureOf(path: string | undefined): Promise<Signature> {
  if (path === undefined) return Promise.resolve({});
  const read =
    reads.get(path) ??
    new Promise<Signature>((resolve) => {
      const timer = setTimeout(() => resolve({ hasFailed: true }), READ_MS).unref();
      const env = { PATH: `${process.env.PATH}:/usr/sbin:/sbin` };
      execFile("sh", ["-c", READ, path], { env }, (error, output) => {
        clearTimeout(timer);
        reads.delete(path);
        const fields = [...output.matchAll(/^(\w+)=(.*)/gm)].map((found) => found.slice(1, 3));
        // blkid answers 2 if it finds no signature, and 8 if it finds several.
        resolve(error === null || error.code === 2 ? Object.fromEntries(fields) : { hasFailed: true });
      });
    });
  reads.set(path, read);
  return read;
}

const signaturesOf = (devices: readonly string[]) =>
  Promise.all(devices.map(async (number) => ({ number, ...(await signatureOf(pathOf(number))) })));

/** By path: the last answer, for a device that is slow now. */
const lastRead = new Map<string, Signature>();

async function readWithin(number: string, timeout: Millis) {
  const path = pathOf(number) ?? "";
  const answer = signatureOf(path).then((found) => lastRead.set(path, found).get(path));
  const late = sleep(timeout, undefined, { ref: false });
  const found = (await Promise.race([answer, late])) ?? lastRead.get(path) ?? { hasFailed: true };
  return { ...found, number, path };
}

export const areApart = (a: string, b: string): boolean => !overlap(extentOf(a), extentOf(b));
const isAlike = (a: string, b: string): boolean => of(a, "size") === of(b, "size");

const isHeld = (number: string): boolean =>
  ["holders", "../holders"].some((folder) => namesIn(`/sys/dev/block/${number}/${folder}`).length > 0);

/** This device, and the topmost ones that are other disks. Empty if there is no other. */
function readBeside(number: string) {
  const others = allDevices().filter((each) => !isHeld(each) && areApart(each, number));
  const read = (each: string) => readWithin(each, isAlike(each, number) ? ALIKE_MS : OTHER_MS);
  return Promise.all((others.length === 0 ? [] : [number, ...others]).map(read));
}

/**
 * The other devices of this one's file system: by its UUID, or by that of its external `log`. Those that have given no
 * answer may be copies of them, if they have such a size.
 */
export async function devicesBeside(number: string, fileSystem: string, log?: string) {
  const others = (await readBeside(number)).slice(1);
  const found = others.filter(({ TYPE, UUID, LOGUUID }) =>
    log === undefined ? `${TYPE} ${UUID}` === fileSystem : LOGUUID === log,
  );
  const unread = others.filter(
    (each) => each.hasFailed && found.some((one) => isAlike(one.number, each.number)),
  );
  return { found, unread };
}

/** The topmost devices that have this file system. It reads only those that `mayBeIt`. */
export async function devicesWith(fileSystem: string, mayBeIt: (number: string) => boolean): Promise<Disk[]> {
  const devices = allDevices().filter((each) => !isHeld(each) && mayBeIt(each));
  const found = await Promise.all(devices.map((each) => readWithin(each, ALIKE_MS)));
  return found.filter(({ TYPE, UUID }) => `${TYPE} ${UUID}` === fileSystem);
}

/** By the device, its medium and the file system that it lacks. A takeover would otherwise read the system's disk. */
const unrelated = new Set<string>();

/** Whether the device is known to have another file system. That answers for one that is slow, dead or barred now. */
export function hadAnother(number: string, fileSystem: string): boolean {
  if (listMounts().some((mount) => mount.at === "/" && devicesOf(mount).includes(number))) return true;
  const [, uuid] = /^E:ID_FS_UUID=(.+)/m.exec(textOf(`/run/udev/data/b${number}`)) ?? [];
  return unrelated.has(keyOf(number, fileSystem)) || (uuid !== undefined && !fileSystem.endsWith(` ${uuid}`));
}

const keyOf = (number: string, fileSystem: string): string =>
  `${number} ${of(number, "diskseq")} ${extentOf(number)} ${fileSystem}`;

/** A container may lack /sys/fs, and some types are not listed there. /proc/fs has the devices of an ext4. */
export const hidesMounts = (type: string): boolean =>
  type !== "ext4" && !existsSync(`/sys/fs/${type}`) && textOf("/proc/filesystems").includes(`\t${type}\n`);

/** Those that are mounted, also in another namespace or after a lazy unmount, and have or may have that file system. */
export async function mountedDevicesWith(
  fileSystem: string,
  mayBeIt: (number: string) => boolean,
): Promise<Disk[]> {
  const type = fileSystem.replace(/ .*/, "").replace(/^ext[23]$/, "ext4");
  const folders =
    type === "btrfs"
      ? namesIn("/sys/fs/btrfs").map((uuid) => `/sys/fs/btrfs/${uuid}/devices`)
      : [`/proc/fs/${type}`, `/sys/fs/${type}`];
  const names = folders.flatMap(namesIn);
  const mounted = [
    ...names.map((name) => attribute(`/sys/class/block/${name}/dev`)),
    ...listMounts().flatMap((mount) => (mount.type === type ? devicesOf(mount) : [])),
    ...(hidesMounts(type) ? allDevices() : []),
  ];
  const unknown = [...new Set(mounted)].filter(
    (number) => number !== "" && !unrelated.has(keyOf(number, fileSystem)) && mayBeIt(number),
  );
  const devices = unknown.length === 0 ? [] : allDevices().filter((number) => unknown.includes(number));
  const found = await Promise.all(devices.map((number) => readWithin(number, OTHER_MS)));
  const isIt = ({ TYPE, UUID }: Signature): boolean => `${TYPE} ${UUID}` === fileSystem;
  for (const each of found) if (each.UUID && !isIt(each)) unrelated.add(keyOf(each.number, fileSystem));
  return found.filter((each) => isIt(each) || (each.hasFailed && !hadAnother(each.number, fileSystem)));
}

export interface Copy {
  readonly paths: readonly [string, string];
  /** The second cannot be read, and has the size of the first. */
  readonly isUnread?: true;
}

/**
 * Two devices that have this device's file system, and are neither one disk nor two parts of one Btrfs (X10).
 * If this device `isCertain`, only the other parts of a Btrfs count, which the kernel chooses by itself.
 */
export async function copyOf(number: string, fileSystem: string, isCertain = false): Promise<Copy | null> {
  const found = await readBeside(number);
  const same = found.filter((each) => each.number === number || `${each.TYPE} ${each.UUID}` === fileSystem);
  for (const a of same.filter(({ UUID_SUB }) => !isCertain || UUID_SUB !== found[0]!.UUID_SUB)) {
    const b = same.find((each) => each.UUID_SUB === a.UUID_SUB && areApart(a.number, each.number));
    if (b !== undefined) return { paths: [a.path, b.path] };
  }
  for (const a of same.filter((each) => !isCertain || each.number !== number)) {
    const b = found.find(
      (each) => each.hasFailed && each.number !== number && isAlike(each.number, a.number),
    );
    if (b !== undefined) return { paths: [a.path, b.path], isUnread: true };
  }
  return null;
}

export const poolOf = ({ type, source }: Mount): string | null =>
  type === "zfs" ? source.split("/")[0]! : null;

export interface Identified {
  /** Null if nothing would tell another node that it has this disk. */
  readonly id: string | null;
  /** Another node may get at it without having a device for it yet. */
  readonly isRemote: boolean;
}

/** The id has a mark for each layer, because the other node may not have activated the upper ones. */
export async function identify(mount: Mount, table: readonly Mount[]): Promise<Identified> {
  const pool = poolOf(mount);
  const tops =
    pool === null
      ? devicesOf(mount)
      : (await signaturesOf(allDevices())).flatMap(({ number, TYPE, LABEL }) =>
          TYPE === "zfs_member" && LABEL === pool ? number : [],
        );
  const stack = [...new Set(tops.flatMap(stackOf))];
  const files = stack.flatMap((number) => of(number, "loop/backing_file") || []);
  const sizes = new Set(stack.map((number) => `size:${of(number, "size")}`));
  const signatures = await signaturesOf(stack);
  // As below plain dm-crypt. Only its size then shows on the other node.
  const blank = signatures.filter((each) => !uuidOf(each) && stackOf(each.number).length === 1);
  const marks = new Set([
    ...signatures.flatMap((each) => (uuidOf(each) ? `uuid:${uuidOf(each)}` : [])),
    ...wwidsIn(stack).map((wwid) => `wwid:${wwid}`),
    ...stack.map(nameOf).flatMap((name) => (name.startsWith("drbd") ? `drbd:${name}` : [])),
  ]);
  return {
    id:
      marks.size === 0
        ? null
        : [
            ...marks,
            ...sizes,
            ...blank.map(({ number }) => `blank:${of(number, "size")}`),
            ...files.map((file) => `file:${encodeURI(file)}`),
          ].join(" "),
    isRemote: stack.some((number) => isRemote(number, table)),
  };
}

/**
 * Whether this machine has a device or an image that leads to the disk. Without a WWID, one that carries a mount in
 * `table`, or lies on the system's own disk, is taken for a clone, as machines from one template have.
 */
export async function canReach(id: string, table: readonly Mount[]): Promise<boolean> {
  const marked = (kind: string): string[] =>
    id.split(" ").flatMap((mark) => (mark.startsWith(`${kind}:`) ? mark.slice(kind.length + 1) : []));
  const [uuids, wwids] = [marked("uuid"), marked("wwid")];
  // The replica shows no signature of the file system, and a script may bring it up.
  if (marked("drbd").length > 0 && hasDrbd()) return true;
  const devices = allDevices();
  if (wwidsIn(devices).some((wwid) => wwids.includes(wwid))) return true;
  const used = table.flatMap(devicesOf).flatMap(stackOf);
  const system = table
    .filter(({ at }) => OF_SYSTEM.test(at))
    .flatMap(devicesOf)
    .flatMap(disksBelow);
  const isOwn = (number: string): boolean =>
    used.includes(number) || disksBelow(number).every((disk) => system.includes(disk));
  // A second gateway may show the disk with another WWID.
  const unused = devices.filter((number) => !isOwn(number));
  const usedFiles = used.map((number) => of(number, "loop/backing_file"));
  const files = marked("file").flatMap((file) =>
    usedFiles.includes(decodeURI(file)) ? [] : decodeURI(file),
  );
  const isIt = (signature: Signature): boolean => uuids.includes(uuidOf(signature) ?? "");
  const [ofDevices, ofFiles] = await Promise.all([signaturesOf(unused), Promise.all(files.map(signatureOf))]);
  // A path that has failed may come back.
  const mayBeIt = (each: (typeof ofDevices)[number]): boolean =>
    !uuidOf(each) &&
    (wwids.length === 0 || wwidsIn(stackOf(each.number)).length === 0) &&
    marked(each.hasFailed ? "size" : "blank").includes(of(each.number, "size"));
  return [...ofDevices, ...ofFiles].some(isIt) || ofDevices.some(mayBeIt);
}
