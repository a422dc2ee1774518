/**
 * The disks that a job mounts, which the next holder may mount on another machine (G13). The kernel does not say whose
 * a mount is. One counts if it has appeared while a `mount` of the job ran, and that has named its place or its device.
 */

/** A `mount` of another program may take this long, and must not be taken for the job's next one. */
const OTHERS_MS = 2000;

/** A mount is known by its id, device, place and source. */
export const PERL_MOUNTS = String.raw`
my (%in_table, %words_of_call, %words_of_mount, $mounts_disk, $follow_mounts_until);
sub unescaped { return $_[0] =~ s/\\([0-7]{3})/chr(oct($1))/ger }
sub all_mounts {
  my @lines = split(/\n/, get('/proc/self/mountinfo'));
  return map { /^(\d+) \d+ (\S+) \S+ (\S+) .* - \S+ (\S*)/ ? "$1 $2 $3 $4" : () } @lines;
}
sub place_of { return unescaped((split(' ', $_[0]))[2]) }
sub expect_mounts { $follow_mounts_until = now() + ${OTHERS_MS} }
sub look_at_mount {
  my ($pid) = @_;
  my (undef, @words) = map { s/^--(source|target|label|uuid)=//r } split(/\0/, get("/proc/$pid/cmdline")) or return;
  my $folder = readlink("/proc/$pid/cwd");
  $words_of_call{$pid} //= [map { m{^[/-]} ? $_ : ($_, "$folder/$_") } @words];
}
sub follow_mounts {
  return if $> || %in_table && !%words_of_call && !%words_of_mount && now() > $follow_mounts_until;
  my @ended = grep { get("/proc/$_/stat") !~ /\(mount\) [^Z]/ } keys %words_of_call;
  my @table = all_mounts();
  for my $mount (%words_of_call ? grep { !$in_table{$_} && m{ /dev/\S+$} } @table : ()) {
    $words_of_mount{$mount} = [map { @$_ } values %words_of_call];
    report('mounted', place_of($mount) =~ s/[^ -~]/?/gr) if !$mounts_disk++;
  }
  %in_table = map { $_ => 1 } @table;
  delete @words_of_call{@ended};
  delete @words_of_mount{grep { !$in_table{$_} } keys %words_of_mount};
}
# It reads links, and a dead disk would hang the guard there. So the job must be dead.
sub is_named {
  my ($mount) = @_;
  my %is_word = map { $_ => 1 } @{$words_of_mount{$mount}};
  return 1 if grep { /^(-[cfFnrvw]*a[cfFnrvw]*|--all)$/ } keys %is_word;
  for (grep { !/^\s*#/ } split(/\n/, get('/etc/fstab'))) {
    my ($source, $at) = map { unescaped($_) } split;
    $is_word{$at} = 1 if $is_word{$source} || $is_word{$source =~ s/^[A-Z]+=//r};
  }
  open(my $real, '-|', 'realpath', '-qz', '--', '/', grep { m{^/} } keys %is_word) or return 0;
  $is_word{$_} = 1 for split(/\0/, join('', <$real>));
  return scalar grep { $is_word{unescaped($_)} } (split(' ', $mount))[2, 3];
}
# With what is mounted on it, as for a chroot.
sub unmount {
  my ($mount) = @_;
  my $at = place_of($mount);
  my @inside = grep { index(place_of($_) . '/', "$at/") == 0 } all_mounts();
  return 0 if (grep { place_of($_) eq $at } @inside)[-1] ne $mount;
  # After --rbind, an unmount would be passed on to the machine's own mounts.
  for my $place (grep { $_ ne $at } map { place_of($_) } @inside) {
    system('mount', '--make-rslave', '--', $place) if grep { index(place_of($_), "$place/") == 0 } @inside;
  }
  # A frozen file system would keep its disk.
  system('sh', '-c', 'exec fsfreeze --unfreeze "$0"', $at);
  return 1 if system('umount', '--recursive', '--', $at) == 0;
  # Another's shell may stay in it, but the next holder must find it at rest.
  system('mount', '-o', 'remount,ro', '--', $at) if is_unattended() || now() >= kill_at();
  return 0;
}
# What a job leaves mounted when it succeeds is meant to stay, and other programs may rely on it.
sub unmount_all {
  return if !%words_of_call && !%words_of_mount;
  listen_until(0);
  return if !is_cut_short();
  follow_mounts();
  %words_of_call = ();
  delete @words_of_mount{grep { !is_named($_) } keys %words_of_mount};
  for (my $tries = 1; %words_of_mount; $tries++) {
    my @busy = map { place_of($_) } grep { !unmount($_) } sort { length(place_of($b)) <=> length(place_of($a)) }
      keys %words_of_mount;
    report('busy', "@busy" =~ s/[^ -~]/?/gr) if @busy && $tries == 3;
    select(undef, undef, undef, $tries < 3 ? 0.1 : 0.3) if @busy;
    listen_until(0) for 1, 2;
    follow_mounts();
  }
}`;
