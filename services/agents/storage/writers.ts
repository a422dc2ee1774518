/** Finds who writes to a disk without having mounted or claimed it, as `dd` does (X9). */
import { dirname } from "node:path";
import { plain } from "../checks/answers.ts";
import { SYSTEM_CALLS } from "../perl.ts";
import { type Operation, succeed } from "../resources/agent.ts";
import type { Disk } from "./disks.ts";
import { isKept } from "./keeper.ts";
import { attribute, type Extent, extentOf, overlap } from "./media.ts";
import type { User } from "./users.ts";

/**
 * Prints "PID FD DEVICE NAME" for each block device that is open for writing, and with a - for each such file that
 * has one of these names, or is what one of these paths means. AT_STATX_DONT_SYNC keeps a dead file server from
 * blocking the search. It reads only the first descriptors, because a takeover waits and a server has thousands.
 */
const WRITERS = String.raw`
sub identity {
  my ($path, $found) = ($_[0], "\0" x 256);
  syscall(${SYSTEM_CALLS.statx}, -100, $path, 0x4000, 0x101, $found) == 0 or return;
  my ($mode, $inode, $major, $minor, $below) = unpack('@28 S @32 a8 @128 L L a8', $found);
  return $mode >> 12 == 6 ? "$major:$minor" : $mode >> 12 == 8 ? "file $below $inode" : ();
}
identity("/proc/self/stat") or die "statx: $!$/";
my %sought = map { $_ => 1 } @ARGV, map { identity($_) } grep { m{^/} } @ARGV;
my %seen;
opendir(my $proc, "/proc") or die "$!$/";
for my $pid (grep { /^\d+$/ } readdir $proc) {
  opendir(my $folder, "/proc/$pid/fd") or next;
  for (1 .. 64) {
    my $fd = readdir($folder) // last;
    my $link = "/proc/$pid/fd/$fd";
    my $file = readlink($link) // next;
    next unless $file =~ m{^/} && (lstat $link)[2] & 0200;
    my $id = identity($link) // next;
    my $device = $id =~ /^file/ ? "-" : $id;
    next if $device eq "-" && !$sought{$id} && !$sought{$file} && !$sought{$file =~ s{.*/}{}sr};
    open(my $name, "<", "/proc/$pid/comm") or next;
    print "$pid $fd $device ", <$name> unless $seen{"$pid $id"}++;
  }
}`;

/** These open a disk for writing in order to send it questions. */
const WATCHES_DISKS =
  /^(multipathd?|smartd|smartctl|udisksd|mpathpersist|sg_(inq|vpd|turs|persist|logs|readcap|luns|rtpg|ses|map|scan))$/;

/** Neither asks anything of a disk whose cache is clean. What cannot be opened has no cache. */
const WRITE_OUT =
  'for each; do if [ -b "$each" ]; then blockdev --flushbufs "$each"; else sync "$each"; fi; done; :';

export interface Writer extends User {
  /** Leads to what it has open, also in another namespace. */
  readonly file: string;
  /** The number of that, if it is a device. */
  readonly device: string | null;
}

/** Those of all block devices, and of these files. A bare name stands for each file that has it. */
export async function allWriters(files: readonly string[], { run }: Operation): Promise<Writer[]> {
  const output = await succeed("the search for writers", run(["perl", "-e", WRITERS, "--", ...files]));
  return [...output.matchAll(/^(\d+) (\d+) (\S+) (.*)/gm)]
    .filter(([, , , , program = ""]) => !WATCHES_DISKS.test(program))
    .map(([, pid, fd, device = "-", program = ""]) => ({
      text: `${plain(program)} (pid ${pid}), which writes to it`,
      file: `/proc/${pid}/fd/${fd}`,
      device: device === "-" ? null : device,
    }));
}

/** By any device that reaches these blocks: a second path, a partition, or the whole disk around one. */
export async function writersOf(
  extents: readonly Extent[],
  operation: Operation,
  image: string | null = null,
): Promise<User[]> {
  return (await allWriters(image === null ? [] : [image], operation)).filter(
    ({ device }) => device === null || extents.some((extent) => overlap(extent, extentOf(device))),
  );
}

const hasWritesUnderWay = ({ number }: Disk): boolean =>
  / [1-9]\d*$/.test(attribute(`/sys/dev/block/${number}/inflight`));

/** Returns a function that names those which have been written to since. It opens none, so a dead path is harmless. */
export function watchWrites(devices: readonly Disk[]): () => Disk[] {
  const countOf = ({ number }: Disk) => attribute(`/sys/dev/block/${number}/stat`).split(/ +/)[4];
  const before = devices.map((each) => (hasWritesUnderWay(each) ? null : countOf(each)));
  return () => devices.filter((each, i) => countOf(each) !== before[i] || hasWritesUnderWay(each));
}

/**
 * A program has no file open any more while its `close` waits for the cache, and that can take minutes. Call it after
 * `writersOf`. Throws if the cache is not empty in time. A keeper empties that of its disk, whose path may be dead.
 */
export async function lateWritesTo(
  devices: readonly Disk[],
  { run, cgroup }: Operation,
  image: string | null = null,
): Promise<User[]> {
  const kept = devices.filter(({ path }) => isKept(path, dirname(cgroup)));
  const paths = [
    ...devices.flatMap((each) => (kept.includes(each) ? [] : each.path)),
    ...(image === null ? [] : [image]),
  ];
  if (paths.length > 0)
    await succeed("the wait for earlier writes to it", run(["sh", "-c", WRITE_OUT, "sh", ...paths]));
  return kept
    .filter(hasWritesUnderWay)
    .map(({ path }) => ({ text: `writes to ${path} that have not ended` }));
}
