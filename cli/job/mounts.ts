/**
 * Notices that a job has mounted a disk, which outlasts its lease (G13). That is only worth a warning: the kernel does
 * not say whose a mount is, nor who relies on it, so an unmount would lose the data of other programs.
 */

export const PERL_MOUNTS = String.raw`
my ($calls_mount, $has_named_mount);
sub places_of_disks { return get('/proc/self/mountinfo') =~ m{^\d+ \d+ (\S+) \S+ (\S+) rw.* - \S+ /dev/}gm }
my %was_mounted = $> ? () : places_of_disks();
sub look_at_mount { $calls_mount ||= readlink("/proc/$_[0]/ns/mnt") eq readlink('/proc/self/ns/mnt') }
sub notice_mounts {
  return if !$calls_mount || $has_named_mount;
  my %place_of = places_of_disks();
  my ($device) = grep { !$was_mounted{$_} } keys %place_of or return;
  $has_named_mount = 1;
  report('mounted', $place_of{$device} =~ s/\\040/ /gr =~ s/[^ -~]/?/gr);
}`;
