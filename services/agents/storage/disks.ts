/** Finds the block device behind a source, and whether anything in this machine has claimed it. */
import { statSync } from "node:fs";
import { dirname } from "node:path";
import { type Operation, type RunProgram, succeed } from "../resources/agent.ts";
import { isKept } from "./keeper.ts";
import { namesIn, realPathOf, textOf } from "./kernelfiles.ts";
import { listMounts, type Mount } from "./mounts.ts";

export interface Disk {
  readonly path: string;
  /** "MAJOR:MINOR". */
  readonly number: string;
}

const TAG = /^(LABEL|UUID|PARTLABEL|PARTUUID|ID)=["']?(.*?)["']?$/;

export const namesDisk = (source: string): boolean => TAG.test(source) || /^\/dev\/(?!shm\/)/.test(source);

/** Whether a copy of the disk answers to the same name. */
export const isNameOfContent = (source: string): boolean =>
  /^\/dev\/disk\/by-(part)?(uuid|label)\//.test(linkOf(asTag(source)));

const numberOf = (rdev: number): string =>
  `${(rdev >>> 8) & 0xfff}:${(rdev & 0xff) | ((rdev >>> 12) & 0xfff00)}`;

/** The agent Filesystem takes these options of mount for a device. */
export const asTag = (source: string): string =>
  source.replace(/^(-U|--uuid)[\s=]*/, "UUID=").replace(/^(-L|--label)[\s=]*/, "LABEL=");

/** udev writes a blank as \x20, and so all of ASCII but letters, digits and a few signs. */
export const linkOf = (source: string): string =>
  source.replace(TAG, (_, tag: string, name: string) => {
    const encoded = name.replace(
      /(?!\\x)[^\w#+.:=@\u0080-\uffff-]/g,
      (sign) => `\\x${sign.charCodeAt(0).toString(16).padStart(2, "0")}`,
    );
    return `/dev/disk/by-${tag.toLowerCase()}/${tag === "ID" ? name : encoded}`;
  });

/** Looks in /dev only. */
export function knownDisk(source: string): Disk | null {
  const path = namesDisk(source) ? realPathOf(linkOf(source)) : null;
  const found = path === null ? undefined : statSync(path, { throwIfNoEntry: false });
  if (path === null || !found?.isBlockDevice()) return null;
  return { path, number: numberOf(found.rdev) };
}

/** The UUID of a Btrfs that this kernel has mounted, and the numbers of its devices. */
export function btrfsOf({ source, type }: Mount): { uuid: string; devices: string[] } | undefined {
  const named = type === "btrfs" ? knownDisk(source)?.number : undefined;
  const all = (named === undefined ? [] : namesIn("/sys/fs/btrfs")).map((uuid) => {
    const folder = `/sys/fs/btrfs/${uuid}/devices`;
    return { uuid, devices: namesIn(folder).map((name) => textOf(`${folder}/${name}/dev`)) };
  });
  return all.find(({ devices }) => devices.includes(named!));
}

/** Btrfs gives its mounts numbers of their own, and names only one of its devices. */
export function devicesOf(mount: Mount): string[] {
  const named = mount.number.startsWith("0:") && knownDisk(mount.source)?.number;
  return btrfsOf(mount)?.devices ?? [named || mount.number];
}

export const isOf = (disk: Disk, mount: Mount): boolean =>
  devicesOf(mount).includes(disk.number) || (mount.source === disk.path && knownDisk(disk.path) === null);

/** Runs no program. */
export function mountOfDisk(source: string): Mount | undefined {
  const disk = knownDisk(source);
  return disk === null ? undefined : listMounts().find((mount) => isOf(disk, mount));
}

/** By a program, because a folder on the way may hang. */
export const realPathBy = async (run: RunProgram, path: string): Promise<string> =>
  (await succeed("realpath", run(["realpath", "-m", path]))).replace(/\n$/, "");

/** Resolves links, but does not look at a folder that is a mount point, because that may hang. */
export const mountPointOf = async (written: string, run: RunProgram): Promise<string> =>
  listMounts().some(({ at }) => at === written) ? written : realPathBy(run, written);

const KIND = `
use Cwd qw(abs_path);
print "found ", -b _ ? (stat _)[6] : "file", " ", abs_path($ARGV[0]) if -b $ARGV[0] || -f _`;

/** The block device or the file that a source names, if any. */
export interface Source {
  readonly disk: Disk | null;
  readonly image: string | null;
}

export async function findSource(written: string, run: RunProgram): Promise<Source> {
  const source = asTag(written);
  const known = knownDisk(source);
  // udev does not know a label that another machine has written.
  if (known === null && TAG.test(source))
    return { disk: knownDisk((await run(["findfs", source])).output.trim()), image: null };
  if (namesDisk(source) || !source.startsWith("/")) return { disk: known, image: null };
  const output = await succeed(`the look at ${source}`, run(["perl", "-e", KIND, source]));
  const [, kind, path] = /^found (\w+) (.*)/ms.exec(output) ?? [];
  if (path === undefined || kind === "file") return { disk: null, image: path ?? null };
  return { disk: { path, number: numberOf(Number(kind)) }, image: null };
}

/** The kernel's name for the file of a loop device, which follows a rename. */
export const backingFileOf = ({ number }: Disk): string =>
  textOf(`/sys/dev/block/${number}/loop/backing_file`);

/** The numbers of the loop devices on an image, by whichever hard link or bind mount they were attached. */
export async function loopsOn(image: string, run: RunProgram): Promise<string[]> {
  const { output } = await run(["losetup", "--noheadings", "--output", "NAME", "--associated", image]);
  return [...output.matchAll(/^\/dev\/(loop\d+)/gm)].map(([, name]) => textOf(`/sys/block/${name}/dev`));
}

const [FREE, CLAIMED] = [0, 100];
/** The exit status answers, because output is lost while the runtime folder is full. */
const CLAIM = `
my ($O_EXCL, $EBUSY) = (0200, 16);
exit(!sysopen(my $disk, $ARGV[0], $O_EXCL) && $! == $EBUSY ? ${CLAIMED} : ${FREE})`;

/** True also for a mount that no table shows: in a container, unmounted lazily, or still being written out. */
export async function isClaimed({ path }: Disk, { run, cgroup }: Operation): Promise<boolean> {
  // Before and after the test, because a keeper may end or begin meanwhile.
  if (isKept(path, dirname(cgroup))) return false;
  const { status, summary } = await run(["perl", "-e", CLAIM, path]);
  if (status !== FREE && status !== CLAIMED) throw new Error(`the test of ${path} ${summary}`);
  return status === CLAIMED && !isKept(path, dirname(cgroup));
}
