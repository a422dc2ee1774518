/** Why a mount has failed. `mount` blames the superblock for every cause, which invites a repair of a sound disk. */
import type { Resource } from "../../port.ts";
import type { Operation } from "../resources/agent.ts";
import { knownDisk, type Source } from "./disks.ts";
import { identityOf, inspect } from "./identity.ts";
import { textOf } from "./kernelfiles.ts";
import { listMounts } from "./mounts.ts";

/** Prints the bytes that an XFS, a Btrfs or an ext2 to ext4 takes on this device. */
const SIZE = `open(my $disk, "<", $ARGV[0]) or exit; read($disk, my $start, 66000);
my %size = (xfs => sub { my ($block, $high, $low) = unpack(q(@4 N3), $start); $block * ($high * 2**32 + $low) },
  btrfs => sub { my ($low, $high) = unpack(q(@65745 V2), $start); $high * 2**32 + $low },
  ext => sub { my ($low, $log, $high) = unpack(q(@1028 V @1048 V @1360 V), $start);
    ($high * 2**32 + $low) * 2**(10 + $log) });
printf("%.0f", ($size{$ARGV[1] =~ s/\\d$//r} // exit)->())`;
const SECTOR = 512;

const inMiB = (bytes: number): string => `${Math.floor(bytes / 2 ** 20)} MiB`;

/** XFS refuses a second mount of one UUID. */
async function twinOf(fileSystem: string, { run }: Operation): Promise<string | null> {
  for (const mount of listMounts().filter(
    ({ type, options }) => type === "xfs" && !options.includes("nouuid"),
  )) {
    const other = await identityOf({ disk: knownDisk(mount.source), image: null }, run, { isMounted: true });
    if (other?.fileSystem === fileSystem)
      return (
        `XFS mounts each UUID once, and ${mount.source} at ${mount.at} has the same. ` +
        "If that is a copy, mount it with -o nouuid, or give it another by xfs_admin -U generate"
      );
  }
  return null;
}

/** With the remedy. Null if only `mount`'s own words are known. */
export async function whyUnmountable(
  resource: Resource,
  { disk, image }: Source,
  said: string,
  operation: Operation,
): Promise<string | null> {
  const { subject, parameters } = resource;
  const { type: asked, options } = parameters;
  const path = disk?.path ?? image;
  if (path === null || /offset=/.test(options ?? "")) return null;
  const { status, output } = await operation.run(["sh", "-c", 'blkid --probe --output export "$0"', path]);
  const [type, uuid, table] = ["TYPE", "UUID", "PTTYPE"].map(
    (key) => new RegExp(`^${key}=(.*)`, "m").exec(output)?.[1],
  );
  // blkid answers 2 if it finds no signature.
  if (type === undefined && table !== undefined)
    return `${subject} has a partition table; name its partition`;
  if (type === undefined)
    return status === 2 && /superblock/.test(said)
      ? `${subject} has no file system, or a damaged one. If it should have data, run fsck; if it is new, mkfs`
      : null;
  const kindOf = (name: string): string => name.replace(/^ext[234]$/, "ext");
  if (/^(ext[234]|xfs|btrfs)$/.test(asked ?? "") && kindOf(asked!) !== kindOf(type))
    return `${subject} has ${type}, and the member says ${asked}; correct its type`;
  const needed = Number((await operation.run(["perl", "-e", SIZE, path, type])).output);
  const size = SECTOR * Number(disk && textOf(`/sys/dev/block/${disk.number}/size`));
  if (size > 0 && needed > size)
    return (
      `the file system of ${subject} has ${inMiB(needed)}, and the disk ${inMiB(size)} here. ` +
      "Rescan the disk on this machine, and repair nothing before"
    );
  const { lack } = (await inspect(resource, { disk, image }, [], operation.run)) ?? {};
  if (lack !== undefined) return lack;
  const twin = type === "xfs" ? await twinOf(`xfs ${uuid}`, operation) : null;
  if (twin !== null || !options || !/bad option/.test(said)) return twin;
  return `${subject} has ${type}, and Linux refuses to mount it with the member's options; dmesg says if one is wrong`;
}
