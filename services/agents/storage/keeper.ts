/**
 * The disk keeper is a small process that holds a disk open exclusively. The kernel then refuses to mount, check or
 * format it, as it does on the holder (X11).
 */
import { spawn } from "node:child_process";
import { statSync } from "node:fs";
import type { Socket } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Millis } from "../../../consensus/core/types.ts";
import { keepDescriptorsFromChildren } from "../../../network/kernel/syscalls.ts";
import type { DiskReservation } from "../../port.ts";
import { createCgroup, killAll, processesIn, removeCgroup } from "../cgroup.ts";
import { CLOCK_CALL, PERL_CGROUPS, PERL_CLOCK } from "../perl.ts";
import { namesIn, realPathOf, textOf } from "./kernelfiles.ts";

const TITLE = "leasehold-disk";
const BLKFLSBUF = process.arch === "ppc64" ? 0x20001261 : 0x1261;
/** One for each UUID. packaging/udev/99-leasehold.rules names it too. */
const SOCKETS = "/run/leasehold-disks";
const END_MS: Millis = 5000;

/**
 * It waits until the last deadline in its input has passed, or that ends, as it does when the daemon exits. It
 * answers after its first attempt.
 */
const SCRIPT = String.raw`
use strict;
my (undef, $clock_gettime, $cgroup, $group, $name, $tag, $type, $uuid, $wwid, $may_search) = @ARGV;
$0 = "${TITLE} reserves the disk of the group $group for its holder";
$SIG{$_} = 'IGNORE' for qw(HUP INT PIPE);
${PERL_CGROUPS}
${PERL_CLOCK}
put("$cgroup/cgroup.procs", "0\n") or exit 4;
put('/proc/self/oom_score_adj', "-1000\n");
for (my ($deadline, $input) = (9e15, ''); ; ) {
  my $left = ($deadline - clock()) / 100;
  if (select(my $ready = "\1", undef, undef, $left < 0 ? 0 : $left < 1 ? $left : 1) <= 0) { $left > 0 ? next : last }
  sysread(STDIN, $input, 4096, length $input) or last;
  $deadline = $1 while $input =~ s/^(\d+)\n//;
}
# The kernel and udev tell of each new device.
socket(my $news, 16, 2, 15) or exit 4;
bind($news, pack('S S L L', 16, 0, 0, 3));
# A rule of udev connects, and waits for the answer before it reports a device as ready.
mkdir('${SOCKETS}', 0700);
unlink("${SOCKETS}/$uuid");
socket(my $door, 1, 1, 0) or exit 4;
my $has_door = bind($door, pack('S Z*', 1, "${SOCKETS}/$uuid")) && listen($door, 64);
sub names { opendir(my $folder, $_[0]) or return; grep { !/^\./ } readdir $folder }
sub of { get("/sys/dev/block/$_[0]/$_[1]") =~ s/\s+$//r }
sub said { open(my $output, '-|', @_) or return ''; local $/; <$output> =~ s/\s+$//r }
sub number {
  my $device = (stat $_[0])[6];
  return -b _ ? ($device >> 8 & 0xfff) . ':' . ($device & 0xff | $device >> 12 & 0xfff00) : '';
}
sub below {
  my ($disk) = @_;
  return of($disk, '../dev') if of($disk, 'partition');
  return map { of($disk, "slaves/$_/dev") } names("/sys/dev/block/$disk/slaves");
}
sub stack { map { $_, stack(below($_)) } @_ }
sub paths { grep { !(my @below = below($_)) } stack(@_) }
sub ids { grep { /^(naa|eui|uuid)\./ } map { of($_, 'wwid') || of($_, 'device/wwid') } paths(@_) }
sub is_held { my @holders = map { names("/sys/dev/block/$_[0]/$_") } 'holders', '../holders' }
# A standby must be able to deactivate a volume or an array. To open DRBD would keep its peer from being promoted.
sub is_layered { grep { of($_, 'uevent') =~ /^DEVNAME=(drbd|md)/m || of($_, 'dm/uuid') =~ /^LVM-/ } stack(@_) }
my %with_id;
my %first_seen;
# multipathd cannot claim a path that is reserved, so it gets 30 s for new paths that it may want.
sub may_be_path {
  return 0 if !-e '/sbin/multipathd' && !-e '/usr/sbin/multipathd' || !ids(@_) || grep { of($_, 'dm/uuid') } stack(@_);
  my %paths = map { $_ => of($_, 'diskseq') } paths(@_, values %with_id);
  return 0 if clock() > ($first_seen{"@paths{sort keys %paths}"} //= clock()) + 3000;
  return 1 if keys %paths > 1 && -e '/run/multipathd.pid';
  return grep { get("/run/udev/data/b$_") =~ /\A\z|^E:DM_MULTIPATH_DEVICE_PATH=[12]/m } paths(@_);
}
# The direct read comes first, because a program that is killed in a cached read blocks every later open.
my $READ = 'dd if="$0" of=/dev/null iflag=direct bs=4096 count=1 status=none && blkid -p -s UUID -o value "$0"';
my (%kept, %wanted, %is_ours, @found, @callers, $is_busy, $has_answered);
sub take {
  my ($path) = @_;
  my $disk = number($path) or return;
  return if !of($disk, 'size') || is_held($disk) || is_layered($disk) || may_be_path($disk);
  return if $wwid && grep { $_ ne $wwid } ids($disk);
  my $key = "$disk " . (of($disk, 'diskseq') || of($disk, '../diskseq'));
  $is_ours{$key} //= said('sh', '-c', $READ, $path) eq $uuid or return;
  $wanted{$key} = 1;
  return if $kept{$key};
  if (sysopen(my $file, $path, 0200)) { $kept{$key} = $file if number($file) eq $disk } else { $is_busy = 1 }
}
# Without an id, a device with the UUID may be a clone, so it counts only while the name leads to none.
sub search {
  return $tag && !-e $name ? said('findfs', $tag) : () if !$may_search;
  return if $wwid || $name =~ /drbd/ || %wanted && $type ne 'btrfs';
  return split /\n/, said('blkid', '-c', '/dev/null', '-o', 'device', '-t', "UUID=$uuid");
}
for (my ($scanned, $is_new) = (0, 1); ; ) {
  ($is_busy, %wanted) = ();
  if ($is_new) {
    my %all = map { ("/dev/$_" => number("/dev/$_")) } $wwid ? names('/sys/class/block') : ();
    %with_id = map { $_ => $all{$_} } grep { $all{$_} && grep { $_ eq $wwid } ids($all{$_}) } keys %all;
    # A disk that could not be read may be back.
    delete @is_ours{grep { !$is_ours{$_} } keys %is_ours};
    $scanned = clock();
  }
  take($_) for $name, sort keys %with_id;
  # The search reads every disk of the machine, and any may hang.
  syswrite(STDOUT, "\n") if %wanted && !$has_answered++;
  @found = search() if $is_new || !%wanted && %kept && !@found;
  take($_) for @found;
  syswrite(STDOUT, "\n") unless $has_answered++;
  close($_) for splice @callers;
  delete @kept{grep { !$wanted{$_} } keys %kept};
  # The kernel keeps what a program has read for as long as the device is open, and the holder changes it.
  ioctl($_, ${BLKFLSBUF}, 0) for values %kept;
  # A partition keeps its whole disk open, which has the table.
  for my $disk (grep { of($_, 'partition') } map { (split)[0] } keys %kept) {
    my ($whole) = of($disk, '../uevent') =~ /^DEVNAME=(.*)/m or next;
    if (open(my $file, '<', "/dev/$whole")) { ioctl($file, ${BLKFLSBUF}, 0) }
  }
  vec(my $ready = '', fileno($news), 1) = 1;
  vec($ready, fileno($door), 1) = 1 if $has_door;
  if (select($ready, undef, undef, $is_busy ? 0.1 : 1) > 0 && vec($ready, fileno($door), 1)) {
    accept($callers[0], $door) or @callers = ();
  }
  $is_new = @callers || clock() > $scanned + 6000;
  for (1 .. 1000) {
    if (defined recv($news, my $event, 1 << 14, 64)) { $is_new ||= $event =~ /SUBSYSTEM=block/ }
    elsif ($! == 105) { $is_new = 1 } # ENOBUFS: events were lost
    else { last }
  }
}`;

/** Has a cgroup for each keeper. No service can have this name. */
export const keepersIn = (home: string): string => join(home, "@keepers");

export interface Keeper {
  /** It runs, and has not been told to begin. */
  isWaiting(): boolean;
  /** Makes it begin at this time of the boot-time clock, unless it gets another. Never blocks. */
  waitUntil(deadline: Millis): void;
  /** Resolves after its first attempt, or after `patience` if a disk hangs. */
  begin(patience: Millis): Promise<void>;
  /** Also works before it has entered its cgroup. */
  kill(): void;
}

export interface DiskPlaces {
  readonly path: string;
  /** Such as `LABEL=data`, or empty. */
  readonly tag: string;
  /** Whether all devices that this node sees are its own. */
  readonly maySearch: boolean;
}

/** Throws if the cgroup cannot be made. */
export function startKeeper(
  cgroup: string,
  disk: DiskReservation,
  { path, tag, maySearch }: DiskPlaces,
): Keeper {
  const [type = "", uuid = ""] = disk.fileSystem.split(" ");
  const wwid = /^wwid ([^,]+)/.exec(disk.medium)?.[1] ?? "";
  const args = [CLOCK_CALL, cgroup, disk.group, path, tag, type, uuid, wwid, maySearch ? "1" : ""];
  createCgroup(cgroup);
  keepDescriptorsFromChildren();
  const child = spawn("perl", ["-e", SCRIPT, TITLE, ...args], {
    detached: true,
    stdio: ["pipe", "pipe", "ignore"],
    env: { PATH: `${process.env.PATH ?? ""}:/usr/sbin:/usr/bin:/sbin:/bin`, LC_ALL: "C" },
    cwd: "/",
  });
  let isWaiting = true;
  const attempted = new Promise<void>((resolve) => {
    child.once("error", () => resolve()).once("exit", () => resolve());
    child.stdout.once("data", () => resolve());
  }).then(() => {
    isWaiting = false;
    child.stdout.destroy();
  });
  child.unref();
  for (const pipe of [child.stdin, child.stdout]) (pipe as Socket).on("error", () => {}).unref();
  return {
    isWaiting: () => isWaiting,
    kill: () => void child.kill("SIGKILL"),
    waitUntil(deadline) {
      if (child.stdin.writableLength === 0)
        child.stdin.write(`${Math.floor(Math.min(deadline / 10, 9e15))}\n`);
    },
    begin(patience) {
      isWaiting = false;
      child.stdin.end();
      return new Promise((resolve) => {
        const timer = setTimeout(resolve, patience);
        void attempted.then(resolve).then(() => clearTimeout(timer));
      });
    },
  };
}

/** Leaves out the programs by which they read a disk. One that waits for a dead disk outlives its keeper. */
export const keeperProcesses = (cgroup: string): number[] =>
  processesIn(cgroup).filter((pid) => textOf(`/proc/${pid}/comm`) === TITLE);

/** Resolves once the kernel has closed their disks, or after five seconds. */
export async function endKeepers(cgroup: string): Promise<void> {
  const end = performance.now() + END_MS;
  killAll(cgroup);
  while (keeperProcesses(cgroup).length > 0 && performance.now() < end) await sleep(1);
  removeCgroup(cgroup);
}

function deviceAt(path: string): number | null {
  try {
    const found = statSync(path);
    return found.isBlockDevice() ? found.rdev : null;
  } catch {
    return null; // The keeper has ended, or closed it.
  }
}

const devicesIn = (cgroup: string): string[] =>
  keeperProcesses(cgroup)
    .flatMap((pid) => namesIn(`/proc/${pid}/fd`).map((file) => `/proc/${pid}/fd/${file}`))
    .filter((file) => deviceAt(file) !== null);

export const keptDevices = (cgroup: string): string[] =>
  devicesIn(cgroup).flatMap((file) => realPathOf(file) ?? []);

/** Whether a keeper has claimed the device, so that nothing else has. */
export function isKept(device: string, home: string): boolean {
  const sought = deviceAt(device);
  return sought !== null && devicesIn(keepersIn(home)).some((file) => deviceAt(file) === sought);
}
