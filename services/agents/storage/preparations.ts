/** What the kernel needs before a disk is mounted or unmounted, by `filesystem` or by an agent. */

import { defeatsJournal, isBind } from "../../disknames.ts";
import type { Resource, ResourceSpec } from "../../port.ts";
import { groupOf } from "../files.ts";
import type { Operation, StartOperation } from "../resources/agent.ts";
import { ResourceRecords } from "../resources/records.ts";
import { isBtrfs } from "./btrfs.ts";
import { realPathBy, type Source } from "./disks.ts";
import { requireClearedDisk } from "./identity.ts";
import { mayHaveExternalJournal } from "./journals.ts";
import { textOf } from "./kernelfiles.ts";
import { isWithin, type Mount } from "./mounts.ts";
import { nameUsers, usersOf } from "./users.ts";

/** A scan reads every disk of the machine, and any may hang, so a Btrfs on one device goes without. */
const SCAN = `btrfs inspect-internal dump-super "$0" | grep '^num_devices[[:space:]]*1$' || btrfs device scan`;

/** While the partition is open, partx resizes it in place. Otherwise its device would vanish for a moment. */
const RESIZE = 'blockdev --flushbufs "/dev/$1"; exec partx --update "$0" 9<"$0"';

/**
 * Nothing tells the kernel of a partition that another machine has grown, or of a device that it has added to a
 * Btrfs. The mount reports a failure.
 */
export async function learnLayout(
  resource: Resource & Pick<ResourceSpec, "clearedDisk">,
  source: Source,
  operation: StartOperation,
): Promise<void> {
  const [{ disk }, { run, launch }] = [source, operation];
  if (disk === null) return;
  const folder = `/sys/dev/block/${disk.number}`;
  const whole = textOf(`${folder}/partition`) && /^DEVNAME=(.*)/m.exec(textOf(`${folder}/../uevent`))?.[1];
  if (whole) await run(["sh", "-c", RESIZE, disk.path, whole]);
  // Before Linux 6.4 the scan claims each device, so it needs them free.
  if (!isBtrfs(resource.clearedDisk?.fileSystem ?? "")) return;
  await launch(["sh", "-c", SCAN, disk.path]);
  // The scan has also waited for a copy that was too slow for the last look (X10).
  await requireClearedDisk(resource, source, operation);
}

/**
 * Of an ext2, ext3 or ext4: "bare" without a journal, "unclean" if a mount that used none has not ended, and its stored
 * options. A journal that is added to a mounted disk is used only by the next mount.
 */
const SUPERBLOCK = `open(my $disk, "<", $ARGV[0]) or exit; sysseek($disk, 1024, 0); sysread($disk, my $block, 576);
my ($magic, $state, $features, $flags, $options) = unpack('@56 v v @92 V @256 V @512 Z64', $block);
print join(",", $features & 4 ? () : "bare", $state & 1 ? () : "unclean",
  $flags & 0x100 ? "nobarrier" : (), $options)
  if $magic == 0xEF53`;

/** A refusal ends with general advice, which would hide its cause. */
const CHECK = `said=$(e2fsck -p "$0" 2>&1); status=$?
printf '%s\\n' "$said"; [ $status -le 1 ] && exit $status
printf '%s\\n' "$said" | sed '/UNEXPECTED INCONSISTENCY/,$d' | grep -Ev '^$|: *$|check forced|WARNING|[A-Z]{5}\\.$' |
  head -n 2 | tr '\\n' ' '; echo; exit $status`;

/** Linux mounts what no journal has repaired, and each write then damages it further (X6). */
export async function requireRecoverable(
  { subject, parameters, args }: Resource,
  { disk, image }: Source,
  { run, launch, warn }: StartOperation,
): Promise<void> {
  const [path, written] = [disk?.path ?? image, (parameters.options ?? args[3] ?? "").split(",")];
  if (path === null || written.findLast((option) => /^r[ow]$/.test(option)) === "ro") return;
  const flush = disk === null ? "" : 'blockdev --flushbufs "$1"; ';
  const found = (await run(["sh", "-c", `${flush}exec perl -e "$0" "$1"`, SUPERBLOCK, path])).output
    .trim()
    .split(",");
  // The kernel reads the member's options last.
  const isSettled = (option: string): boolean =>
    written.includes(option) ||
    (option.includes("barrier") && written.some((own) => /^barrier(=1)?$/.test(own)));
  const stored = found.find((option) => defeatsJournal(option) && !isSettled(option));
  if (stored !== undefined)
    throw new Error(
      `the superblock of ${path} has the option ${stored}, so a takeover after a power cut loses data; remove it by ` +
        "tune2fs -E mount_opts= -o ^nobarrier, or write it in the member's options and apply with --force",
    );
  const name = parameters.device ?? subject;
  if (found.includes("bare"))
    warn(
      `${name} has no journal, so a takeover must check it first, which may fail; ` +
        "stop the group, and add one by tune2fs -j",
    );
  if (!found.includes("unclean")) return;
  // 1 means that it has repaired something.
  const { status, summary } = await launch(["sh", "-c", CHECK, path]);
  if (status !== 0 && status !== 1)
    throw new Error(
      `${name} was used without a journal and not unmounted, and e2fsck -p ${summary}; ` +
        "stop the group, and run e2fsck -f",
    );
}

/** A file without a name leaves no trace, and gives the file system something to commit. */
const COMMIT = `perl -MFcntl -e 'sysopen(my $file, $ARGV[0], 020000000 | O_DIRECTORY | O_WRONLY)' "$0" && sync -f "$0"`;
const STAMPS: Readonly<Record<string, string>> = {
  xfs: 'fsfreeze --freeze "$0" && fsfreeze --unfreeze "$0"',
  btrfs: COMMIT,
};

/** XFS, Btrfs and an external journal write no superblock at a mount, so nothing would tell them from a copy (X10). */
export async function stampMount(mount: Mount, { launch, warn }: StartOperation): Promise<void> {
  const { at, type, options } = mount;
  const script = mayHaveExternalJournal(mount) ? COMMIT : STAMPS[type];
  if (script === undefined || options.includes("ro")) return;
  const { status, summary } = await launch(["sh", "-c", script, at]);
  if (status !== 0)
    warn(`a node may take a copy of ${at} for the disk, because marking its mount ${summary}`);
}

/** A frozen file system keeps its disk after the unmount, and has no path left to thaw it by (X6). */
export async function thaw(at: string, { run, warn }: Operation): Promise<void> {
  const { status } = await run(["sh", "-c", 'exec fsfreeze --unfreeze "$0"', at]);
  if (status === 0)
    warn(`${at} was frozen, and the stop has thawed it; repeat any snapshot that was under way`);
}

/** An earlier member that works in the folder would go on writing below the mount, to this machine's own disk (X6). */
export async function requireUnusedByGroup(
  { position = 0 }: Resource & Partial<Pick<ResourceSpec, "position">>,
  at: string,
  operation: Operation,
): Promise<void> {
  for (const { spec } of position ? new ResourceRecords(operation.runtimeDirectory).all() : []) {
    if (spec.position >= position || groupOf(spec.name) !== groupOf(operation.name) || !isBind(spec))
      continue;
    if (isWithin(await realPathBy(operation.run, spec.parameters.device ?? spec.subject), at))
      throw new Error(`${spec.name} shows a folder in ${at} already; list the mount before that member`);
  }
  const own = position ? (await usersOf(at, "", operation)).filter(({ ownPid }) => ownPid !== undefined) : [];
  if (own.length > 0)
    throw new Error(
      `${nameUsers(own)} of its group works in ${at} already; list the mount before that member`,
    );
}
