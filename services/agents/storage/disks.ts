/** Finds the block device behind a source, and whether anything in this machine has claimed it. */
import { statSync } from "node:fs";
import { type RunProgram, succeed } from "../resources/agent.ts";
import { realPathOf } from "./kernelfiles.ts";
import type { Mount } from "./mounts.ts";

export interface Disk {
  readonly path: string;
  /** "MAJOR:MINOR". */
  readonly number: string;
}

const TAG = /^(LABEL|UUID|PARTLABEL|PARTUUID)="?(.*?)"?$/;

export const namesDisk = (source: string): boolean => TAG.test(source) || /^\/dev\/(?!shm\/)/.test(source);

/** Looks in /dev only. */
export function knownDisk(source: string): Disk | null {
  const linked = source.replace(TAG, (_, tag: string, name) => `/dev/disk/by-${tag.toLowerCase()}/${name}`);
  const path = namesDisk(source) ? realPathOf(linked) : null;
  const found = path === null ? undefined : statSync(path, { throwIfNoEntry: false });
  if (path === null || !found?.isBlockDevice()) return null;
  const { rdev } = found;
  return { path, number: `${(rdev >>> 8) & 0xfff}:${(rdev & 0xff) | ((rdev >>> 12) & 0xfff00)}` };
}

/** Btrfs gives its mounts numbers of their own. */
export const isOf = (disk: Disk, { number, source }: Mount): boolean => {
  if (number === disk.number) return true;
  const named = knownDisk(source);
  return named === null ? source === disk.path : named.number === disk.number;
};

/** Reads the disks if necessary: udev does not know a label that another machine has written. */
export async function findDisk(source: string, run: RunProgram): Promise<Disk | null> {
  const known = knownDisk(source);
  return known ?? (TAG.test(source) ? knownDisk((await run(["findfs", source])).output.trim()) : null);
}

const CLAIMED = `
my ($O_EXCL, $EBUSY) = (0200, 16);
print "claimed" if !sysopen(my $disk, $ARGV[0], $O_EXCL) && $! == $EBUSY`;

/** True also for a mount that no table shows: in a container, unmounted lazily, or still being written out. */
export const isClaimed = async ({ path }: Disk, run: RunProgram): Promise<boolean> =>
  (await succeed(`the test of ${path}`, run(["perl", "-e", CLAIMED, path]))).endsWith("claimed");
