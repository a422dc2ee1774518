/**
 * The disk keeper is a small process that holds a disk open exclusively. The kernel then refuses to mount, check or
 * format it, as it does on the holder (X11).
 */
import { spawn } from "node:child_process";
import { statSync } from "node:fs";
import type { Socket } from "node:net";
import { join } from "node:path";
import type { Millis } from "../../../consensus/core/types.ts";
import { keepDescriptorsFromChildren } from "../../../network/kernel/syscalls.ts";
import type { DiskReservation } from "../../port.ts";
import { createCgroup, processesIn } from "../cgroup.ts";
import { PERL_CGROUPS } from "../perl.ts";
import { namesIn, textOf } from "./kernelfiles.ts";

const TITLE = "leasehold-disk";

/** It does nothing until its input ends, as it does when the daemon exits. It answers after its first attempt. */
const SCRIPT = String.raw`
use strict;
my (undef, $cgroup, $group, $name, $tag, $uuid, $wwid) = @ARGV;
$0 = "${TITLE} reserves the disk of the group $group for its holder";
$SIG{$_} = 'IGNORE' for qw(HUP INT PIPE);
${PERL_CGROUPS}
put("$cgroup/cgroup.procs", "0\n") or exit 4;
put('/proc/self/oom_score_adj', "-1000\n");
1 while sysread(STDIN, my $input, 1);
# The kernel and udev tell of each new device.
socket(my $news, 16, 2, 15) or exit 4;
bind($news, pack('S S L L', 16, 0, 0, 3));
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
# multipathd cannot claim a path that is reserved.
sub may_be_path {
  return 0 if !-e '/sbin/multipathd' && !-e '/usr/sbin/multipathd' || !ids(@_) || grep { of($_, 'dm/uuid') } stack(@_);
  my %paths = map { $_ => 1 } paths(@_, values %with_id);
  return keys %paths > 1 || grep { get("/run/udev/data/b$_") =~ /\A\z|^E:DM_MULTIPATH_DEVICE_PATH=[12]/m } keys %paths;
}
# The direct read comes first, because a program that is killed in a cached read blocks every later open.
my $READ = 'dd if="$0" of=/dev/null iflag=direct bs=4096 count=1 status=none && blkid -p -s UUID -o value "$0"';
my (%kept, %is_ours, $by_tag);
for (my ($seconds, $is_new, $has_answered) = (0, 1, 0); ; ) {
  if ($is_new) {
    my %all = map { ("/dev/$_" => number("/dev/$_")) } $wwid ? names('/sys/class/block') : ();
    %with_id = map { $_ => $all{$_} } grep { $all{$_} && grep { $_ eq $wwid } ids($all{$_}) } keys %all;
    $by_tag = $tag && !$wwid && !-e $name ? said('findfs', $tag) : '';
  }
  my ($is_busy, %wanted);
  for my $path ($name, $by_tag, sort keys %with_id) {
    my $disk = number($path) or next;
    next if !of($disk, 'size') || is_held($disk) || is_layered($disk) || may_be_path($disk);
    next if $wwid && grep { $_ ne $wwid } ids($disk);
    my $key = "$disk " . (of($disk, 'diskseq') || of($disk, '../diskseq'));
    $is_ours{$key} //= said('sh', '-c', $READ, $path) eq $uuid or next;
    $wanted{$key} = 1;
    next if $kept{$key};
    if (sysopen(my $file, $path, 0200)) { $kept{$key} = $file if number($file) eq $disk } else { $is_busy = 1 }
  }
  delete @kept{grep { !$wanted{$_} } keys %kept};
  syswrite(STDOUT, "\n") unless $has_answered++;
  vec(my $ready = '', fileno($news), 1) = 1;
  my $pause = $is_busy ? 0.1 : 1;
  $is_new = 0;
  if (select($ready, undef, undef, $pause) > 0) {
    $is_new = !defined recv($news, my $event, 1 << 14, 64);
    $is_new ||= $event =~ /SUBSYSTEM=block/;
  } elsif (($seconds += $pause) >= 60) { ($seconds, $is_new) = (0, 1) }
  # A disk that could not be read may be back.
  delete @is_ours{grep { !$is_ours{$_} } keys %is_ours} if $is_new;
}`;

/** Has a cgroup for each keeper. No service can have this name. */
export const keepersIn = (home: string): string => join(home, "@keepers");

export interface Keeper {
  /** It runs, and has not been told to begin. */
  isWaiting(): boolean;
  /** Resolves after its first attempt, or after `patience` if a disk hangs. */
  begin(patience: Millis): Promise<void>;
  /** Also works before it has entered its cgroup. */
  kill(): void;
}

/** The places of the disk that the keeper looks at. Each may be empty. */
export interface DiskPlaces {
  readonly path: string;
  readonly tag: string;
}

/** Throws if the cgroup cannot be made. */
export function startKeeper(cgroup: string, disk: DiskReservation, { path, tag }: DiskPlaces): Keeper {
  const uuid = disk.fileSystem.split(" ")[1] ?? "";
  const wwid = /^wwid ([^,]+)/.exec(disk.medium)?.[1] ?? "";
  createCgroup(cgroup);
  keepDescriptorsFromChildren();
  const child = spawn("perl", ["-e", SCRIPT, TITLE, cgroup, disk.group, path, tag, uuid, wwid], {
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

/** Whether a keeper has claimed the device, so that nothing else has. */
export function isKept(device: string, home: string): boolean {
  const deviceAt = (path: string) => {
    try {
      const found = statSync(path);
      return found.isBlockDevice() ? found.rdev : null;
    } catch {
      return null; // The keeper has ended, or closed it.
    }
  };
  const sought = deviceAt(device);
  return (
    sought !== null &&
    keeperProcesses(keepersIn(home)).some((pid) =>
      namesIn(`/proc/${pid}/fd`).some((file) => deviceAt(`/proc/${pid}/fd/${file}`) === sought),
    )
  );
}
