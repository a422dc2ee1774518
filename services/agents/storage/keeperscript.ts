/** The program of the disk keeper (X11). It is written in Perl, like the guards. */
import { FIXED_NAME } from "../../disknames.ts";
import { PERL_CGROUPS, PERL_CLOCK, SYSTEM_CALLS } from "../perl.ts";
import { DIRECT_READ } from "./directread.ts";

export const TITLE = "leasehold-disk";
/** If blkid finds several signatures, as when a file holds an image of ZFS, the first of these counts. */
export const USUAL_TYPES = "ext4 ext3 ext2 xfs btrfs";
const BLKFLSBUF = process.arch === "ppc64" ? 0x20001261 : 0x1261;
/** Has a socket for each UUID. packaging/udev/94-leasehold.rules calls at all of them. */
const SOCKETS = "/run/leasehold-disks";
/** With the UUID of an ext4, the file that has that of its journal, by the last probe. */
export const JOURNAL_NOTE = `${SOCKETS}/.journal-`;

/**
 * A disk may hang, so no program is awaited. `said` is undefined until a later pass has the answer, which then holds
 * until `forget_answers`.
 */
const PROGRAMS = String.raw`
my (%running, %answers, %outdated, $is_unsure);
# As long as udev waits.
sub is_awaited { clock() < $_[0]{began} + 500 }
sub said {
  $is_unsure ||= $outdated{"@_"};
  return $answers{"@_"} if exists $answers{"@_"};
  my $program = $running{"@_"} //=
    do { open(my $output, '-|', @_) or return ''; { output => $output, began => clock() } };
  $is_unsure ||= is_awaited($program);
  return undef;
}
sub forget_answers { %answers = (); $_->{is_outdated} = 1 for values %running }
# Returns the set of those files that are ready.
sub pause {
  my ($seconds, $changed, @files) = @_;
  # An answer from before the last change serves for one pass, and the next asks again.
  $seconds = 0 if %outdated;
  delete @answers{keys %outdated};
  %outdated = ();
  my $ready = '';
  vec($ready, fileno $_, 1) = 1 for @files, map { $_->{output} } values %running;
  return '' if select($ready, undef, $changed, $seconds) <= 0;
  for my $command (grep { vec($ready, fileno $running{$_}{output}, 1) } keys %running) {
    my $program = $running{$command};
    next if sysread($program->{output}, $program->{text}, 4096, length $program->{text});
    $answers{$command} = delete($running{$command})->{text} =~ s/\s+$//r;
    $outdated{$command} = 1 if $program->{is_outdated};
  }
  return $ready;
}`;

/**
 * `fuser -k` kills whatever has a disk open. The spare has them only in an unread message, which keeps their claim,
 * and becomes the keeper then. A soft reboot kills all but those whose name begins with "@".
 */
const SPARE = String.raw`
my ($spare, $lifeline, $spared);
sub end_spare { kill('KILL', $spare) && waitpid($spare, 0) if $spare; $spare = 0 }
# Sends or receives descriptors, and returns them.
sub pass {
  my ($call, $socket, $flags, @numbers) = @_;
  my ($byte, $files) = (pack('x'), pack('i*', @numbers));
  my $control = pack('L! i i a*', length(pack('L! i i')) + length $files, 1, 1, $files);
  my $vector = pack('P L!', $byte, 1);
  my $message = pack('x[P] x[P] P L! P L! x[P]', $vector, 1, $control, length $control);
  return syscall($call, fileno $socket, $message, $flags) == 1 ? unpack('x[L!] x[i] x[i] i*', $control) : ();
}
sub renew_spare {
  my ($kept, $callers) = @_;
  $spare = 0 if $spare && waitpid($spare, 1) != 0; # WNOHANG
  my @keys = sort keys %$kept;
  return if $spare && $spared eq "@keys";
  socketpair(my $out, my $store, 1, 1, 0) or return;
  my @numbers = map { fileno $kept->{$_} } @keys;
  pass(${SYSTEM_CALLS.sendmsg}, $out, 0, @numbers) or return end_spare() if @keys;
  end_spare();
  my ($title, $is_heir) = ($0);
  # An heir opens the disks only when it has a spare of its own.
  for ($spared = "@keys"; pipe(my $end, $lifeline); $is_heir = 1) {
    $spare = fork() // last;
    last if $spare;
    $0 = "\@$title";
    (%$kept, @$callers, %running) = ();
    close($lifeline);
    1 until defined sysread($end, my $nothing, 1);
  }
  return if !$is_heir;
  $0 = $title;
  my @passed = @keys ? pass(${SYSTEM_CALLS.recvmsg}, $store, 2, @numbers) : (); # MSG_PEEK
  open($kept->{$keys[$_]}, '<&=', $passed[$_]) for 0 .. $#passed;
}`;

/**
 * The last phase of a shutdown sends SIGTERM to all, and waits up to 90 s. A job that outlasts the signal must not find
 * the disk free. In a soft reboot, the first process stays systemd.
 */
const LAST_PHASE = String.raw`
my $last_phase_ends = 0;
$SIG{TERM} = sub { $last_phase_ends = clock() + 10000 };
sub is_last_phase {
  my $first = get('/proc/1/comm');
  return $first ne "systemd\n" && clock() < $last_phase_ends || $first =~ /^systemd-shutdow/;
}
sub end { end_spare(); kill('KILL', $$) }
# Kernel threads have no command line, and systemd spares one that begins with "@". The keepers share a cgroup.
sub is_job { get("/proc/$_[0]/cmdline") =~ /^[^@]/ && get("/proc/$_[0]/cgroup") !~ m{/\@keepers/} }
sub end_if_last { end() if is_last_phase() && !grep { /^\d+$/ && $_ > 1 && is_job($_) } names('/proc') }`;

/**
 * It waits until the last deadline in its input has passed, or that ends, as it does when the daemon exits. It
 * answers after its first attempt.
 */
export const KEEPER = String.raw`
use strict;
my (undef, $clock_gettime, $cgroup, $group, $name, $tag, $type, $uuid, $wwid, $may_search) = @ARGV;
$0 = "${TITLE} reserves the disk of the group $group for its holder";
$SIG{$_} = 'IGNORE' for qw(HUP INT PIPE);
${PERL_CGROUPS}
${PERL_CLOCK}
put("$cgroup/cgroup.procs", "0\n") or exit 4;
put('/proc/self/oom_score_adj', "-1000\n");
sub names { opendir(my $folder, $_[0]) or return; grep { !/^\./ } readdir $folder }
sub of { get("/sys/dev/block/$_[0]/$_[1]") =~ s/\s+$//r }
${PROGRAMS}
${SPARE}
${LAST_PHASE}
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
my (%first_seen, $multipath);
# multipathd cannot claim a path that is reserved, so it gets 30 s for new paths that it may want. Undefined
# while it has not answered.
sub may_be_path {
  return 0 if !ids(@_) || grep { of($_, 'dm/uuid') } stack(@_);
  return 0 if !grep { -e "$_/multipathd" } split /:/, $ENV{PATH};
  my %paths = map { $_ => of($_, 'diskseq') } paths(@_, values %with_id);
  my @arrivals = map {
    get("/run/udev/data/b$_") =~ /^I:(\d+)/m ? $1 / 1e4 : ($first_seen{"$_ $paths{$_}"} //= clock())
  } keys %paths;
  return 0 if !grep { clock() < $_ + 3000 } @arrivals;
  # In some modes multipathd makes a map that udev has not announced: of every path, or of one that has a second.
  $multipath ||= -e '/run/multipathd.pid' && (said('multipath', '-t') // return undef) . ' ';
  my ($mode) = $multipath ? $multipath =~ /^\s*find_multipaths "?(\w+)/m : 'strict';
  return 1 if grep { get("/run/udev/data/b$_") =~ /\A\z|^E:DM_MULTIPATH_DEVICE_PATH=[12]/m } paths(@_);
  return 0 unless $mode =~ /^(no|off)$/ || keys %paths > 1 && $mode ne 'strict';
  # It spares those on its blacklist. Any path counts, because one that is reserved does not pass this test.
  # Nor does one that udev has not recorded yet, and that answer must not be remembered.
  my @devices = map { of($_, 'uevent') =~ /^DEVNAME=(.*)/m } grep { -s "/run/udev/data/b$_" } keys %paths;
  my @verdicts = map { said('sh', '-c', 'multipath -i -c "/dev/$0" >/dev/null && echo valid', $_) } @devices;
  return (grep { $_ } @verdicts) ? 1 : (grep { !defined } @verdicts) ? undef : 0;
}
# The direct read comes first, because a program that is killed in a cached read blocks every later open.
my $FIRST_BLOCK = q~${DIRECT_READ} "$0" 4096~;
my $READ = $FIRST_BLOCK . ' >/dev/null || exit
blkid -p -s UUID -o value "$0" || {
  [ $? = 8 ] && for type in ${USUAL_TYPES}; do blkid -p -n $type -s UUID -o value "$0" && exit; done
}';
my (%kept, %wanted, %is_ours, @found, @logs, @callers, $is_busy, $has_answered);
sub key_of { "$_[0] " . (of($_[0], 'diskseq') || of($_[0], '../diskseq')) }
sub is_ours {
  my $key = key_of(number($_[0]));
  return $is_ours{$key} ||= said('sh', '-c', $READ, $_[0], $key) eq $uuid;
}
sub is_other_path {
  my @both = (@_, number($name) || return);
  my ($own, $named) = map { join ' ', ids($_), of($_, 'start'), of($_, 'size'), of($_, 'dm/uuid') } @both;
  return $own eq $named;
}
# Two gateways may give one disk two ids, so another id means a clone only beside the original. A witness has no name.
sub is_id_enough { $wwid && ($name eq '' || grep { $_ eq $wwid } ids(values %with_id)) }
sub take {
  my ($path, $is_log) = @_;
  my $disk = number($path) or return;
  return if !of($disk, 'size') || is_held($disk) || is_layered($disk);
  my $has_other_id = $wwid && grep { $_ ne $wwid } ids($disk);
  return if !$is_log && $has_other_id && is_id_enough();
  my $key = key_of($disk);
  return if may_be_path($disk) // !$kept{$key};
  # Name and id suffice. The disk may have got a new file system while this node was off.
  $is_ours{$key} = 1 if $wwid && !$has_other_id && ids($disk) && ($path eq $name || is_other_path($disk));
  return if !$is_log && !is_ours($path);
  $wanted{$key} = 1;
  # The open of a new device waits for the kernel's read of its partition table.
  return if $kept{$key} || !defined said('sh', '-c', ': <"$0"', $path, $key);
  if (sysopen(my $file, $path, 0200)) { $kept{$key} = $file if number($file) eq $disk } else { $is_busy = 1 }
}
# This reads every disk of the machine. If one hangs, udev's link may still lead to the right one.
sub devices_with { said('blkid', '-c', '/dev/null', '-o', 'device', '-t', $_[0]) }
# Without an id, a device with the UUID may be a clone, so it counts only if the name may mean it, or leads to none.
sub search {
  return $tag && !-e $name ? said('findfs', $tag) : '' if !$may_search;
  return '' if $name =~ /drbd/ || ($wwid ? is_id_enough() : %wanted && $type ne 'btrfs' && $name =~ ${FIXED_NAME});
  return undef if $is_unsure;
  return devices_with("UUID=$uuid") // ($is_unsure ? undef : join "\n", "/dev/disk/by-uuid/$uuid", @found);
}
# The rest of a partitioned disk is not read, because a path may hang.
sub is_other_part {
  my @parts = map { of((split)[0], 'partition') } keys %kept;
  return @parts && !of($_[0], 'dm/uuid') && !grep { !$_ || $_ eq of($_[0], 'partition') } @parts;
}
sub kept_paths { map { readlink '/proc/self/fd/' . fileno $_ } values %kept }
# A copy that has got another UUID is free again. A disk without a copy may have been formatted, and stays.
sub forget_former_copies {
  return if $wwid || keys %kept < 2;
  my %read = map { (number($_) => scalar said('sh', '-c', $READ, $_, key_of(number($_)))) } kept_paths();
  return if !grep { $_ eq $uuid } values %read;
  delete $is_ours{key_of($_)} for grep { $read{$_} && $read{$_} ne $uuid && $_ ne number($name) } keys %read;
}
# An external log has the UUID of its XFS, or the one that its ext4 names. Both superblocks say if there is one.
sub log_of {
  my $hex = said('sh', '-c', "$FIRST_BLOCK | od -An -v -tx1", $_[0]);
  my $head = pack('H*', $hex =~ s/\s//gr);
  return undef if length $head < 1248;
  my ($start, $journal) = (substr($head, 48, 8), substr($head, 1232, 16));
  return '' if $type eq 'xfs' ? $start =~ /[^\0]/ : $journal !~ /[^\0]/;
  return $type eq 'xfs' ? $uuid : join '-', unpack('a8 a4 a4 a4 a12', unpack('H*', $journal));
}
# The superblock is read once, because a path may hang later.
my $log = $may_search && $type =~ /^(xfs|ext)/ ? undef : '';
sub search_logs {
  $log //= log_of($_) for kept_paths();
  my $newest = ($may_search && get("${JOURNAL_NOTE}$uuid") || $log) =~ s/\n//r;
  return $newest ? devices_with("LOGUUID=$newest") : '';
}
my $scanned = -9e15;
sub scan {
  my %all = map { ("/dev/$_" => number("/dev/$_")) } $wwid ? names('/sys/class/block') : ();
  %with_id = map { $_ => $all{$_} } grep { $all{$_} && grep { $_ eq $wwid } ids($all{$_}) } keys %all;
  # A disk that could not be read may be back.
  forget_answers();
  $scanned = clock();
}
# The record lacks the id if the node that first mounted the disk saw none.
sub learn_id {
  my ($id) = $wwid || $type eq 'btrfs' ? () : ids(number($name) || ());
  return if !$id || is_layered(number($name)) || !is_ours($name);
  $wwid = $id;
  scan();
}
sub drop_unwanted { delete @kept{grep { !$wanted{$_} } keys %kept} }
open(my $mounts, '<', '/proc/self/mountinfo') or exit 4;
# The kernel would take a second path to the holder's mount for another disk.
sub take_other_paths {
  scan() if clock() > $scanned + 6000;
  learn_id();
  seek($mounts, 0, 0);
  my %mounted = map { (split)[2] => 1 } keys %with_id > 1 ? <$mounts> : ();
  return if !grep { $mounted{$with_id{$_}} && is_ours($_) } keys %with_id;
  take($_) for grep { !$mounted{$with_id{$_}} } keys %with_id;
}
for (my ($deadline, $input) = (undef, ''); ; ) {
  %wanted = ();
  take_other_paths() if $deadline >= 9e15;
  drop_unwanted();
  my $left = defined $deadline ? ($deadline - clock()) / 100 : 1;
  vec(my $changed = '', fileno($mounts), 1) = 1;
  my $ready = pause($left < 0 ? 0 : $left < 1 ? $left : 1, $changed, \*STDIN);
  if (!vec($ready, 0, 1)) { $left > 0 ? next : last }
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
for (my $is_new = 1; ; ) {
  end_if_last();
  ($is_busy, $is_unsure, %wanted) = ();
  scan() if $is_new;
  learn_id();
  forget_former_copies();
  # A link may have turned to a snapshot.
  take($_) for $name, (grep { !is_other_part($with_id{$_}) } sort keys %with_id), kept_paths();
  syswrite(STDOUT, "\n") if %kept && !$is_unsure && !$has_answered++;
  @found = split /\n/ for search() // ();
  take($_) for @found;
  @logs = split /\n/ for search_logs() // ();
  take($_, 'log') for @logs;
  drop_unwanted();
  renew_spare(\%kept, \@callers);
  # The boot waits longer for a slow disk than udev does.
  syswrite(STDOUT, "\n") if !$is_unsure && !%running && !$has_answered++;
  close($_) for $is_unsure ? () : splice @callers;
  # The kernel keeps what a program has read for as long as the device is open, and the holder changes it.
  ioctl($_, ${BLKFLSBUF}, 0) for values %kept;
  # A partition keeps its whole disk open, which has the table.
  for my $disk (grep { of($_, 'partition') } map { (split)[0] } keys %kept) {
    my ($whole) = of($disk, '../uevent') =~ /^DEVNAME=(.*)/m or next;
    if (open(my $file, '<', "/dev/$whole")) { ioctl($file, ${BLKFLSBUF}, 0) }
  }
  my $ready = pause($is_busy || is_last_phase() ? 0.1 : 1, undef, $news, $has_door ? $door : ());
  $is_new = clock() > $scanned + 6000;
  if (vec($ready, fileno($door), 1) && accept(my $caller, $door)) { $is_new = push @callers, $caller }
  for (1 .. 1000) {
    if (defined recv($news, my $event, 1 << 14, 64)) { $is_new ||= $event =~ /SUBSYSTEM=block/ }
    elsif ($! == 105) { $is_new = 1 } # ENOBUFS: events were lost
    else { last }
  }
}`;
