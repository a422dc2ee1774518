/**
 * The disks that a job mounts, which the next holder may mount on another machine (G13). The kernel does not say whose
 * a mount is, so a new one counts if a `mount` of the job has named its place or its device.
 */
export const PERL_MOUNTS = String.raw`
my (%was_mounted, %named_by_mount, $mounts_disk, $look_for_mounts_until);
sub disk_mounts {
  return map { [/^(\d+) \d+ (\S+) \S+ (\S+) .* - \S+ (\/dev\/\S+)/] } grep { / - \S+ \/dev\// }
    split(/\n/, get('/proc/self/mountinfo'));
}
sub unescaped { return $_[0] =~ s/\\([0-7]{3})/chr(oct($1))/ger }
sub note_mounts { $was_mounted{"@$_"} = 1 for disk_mounts() }
# By its name alone, because a look at a dead disk would hang the guard. The kernel's table has no links.
sub look_at_mount {
  my ($pid) = @_;
  my (undef, @words) = split(/\0/, get("/proc/$pid/cmdline"));
  for my $word (grep { !/^-/ } @words) {
    my $path = $word =~ m{^/} ? $word : readlink("/proc/$pid/cwd") . "/$word";
    $named_by_mount{$path =~ s{/(\./|/)+}{/}gr =~ s{(?<=.)/$}{}r} = $named_by_mount{$word} = 1;
  }
  $look_for_mounts_until = now() + 60000;
}
# Innermost first. With an argument it may read links and fstab, for which the job must be dead.
sub mounts_of_job {
  my %is_named = %named_by_mount or return;
  if ($_[0]) {
    for (grep { !/^\s*#/ } split(/\n/, get('/etc/fstab'))) {
      my ($source, $at) = map { unescaped($_) } split;
      $is_named{$at} = 1 if $is_named{$source} || $is_named{$source =~ s/^[A-Z]+=//r};
    }
    open(my $real, '-|', 'realpath', '-qz', '--', grep { m{^/} } keys %is_named);
    $is_named{$_} = 1 for $real ? split(/\0/, join('', <$real>)) : ();
  }
  return reverse map { unescaped($_->[2]) }
    grep { !$was_mounted{"@$_"} && grep { $is_named{unescaped($_)} } @$_[2, 3] } disk_mounts();
}
sub notice_mounts {
  return if $mounts_disk || now() > $look_for_mounts_until;
  ($mounts_disk) = mounts_of_job() or return;
  report('mounted', $mounts_disk =~ s/[^ -~]/?/gr);
}
sub unmount_all {
  for (my $tries = 1; my @places = mounts_of_job(1); $tries++) {
    next if system('umount', '--', @places) == 0;
    report('busy', "@places" =~ s/[^ -~]/?/gr) if $tries == 3;
    select(undef, undef, undef, $tries < 3 ? 0.1 : 1);
  }
}`;
