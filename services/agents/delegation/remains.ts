/** The workers that a job's task leaves by KillMode=process. They are among what the job has left (G13). */

/** A part of `PERL_ENDING`. */
export const PERL_REMAINS = String.raw`
# The services that have ended and still have a process. It asks systemd nothing, because there is hardly ever one.
sub lingering_services {
  my ($manager) = @_;
  $ENV{LEASE_MARK} && opendir(my $folder, '/proc') or return;
  my $top = $manager eq '--system' ? '' : '/user@' . owner_of($manager) . '\.service';
  my $place = qr{^0::.*?$top(?:/[^/\n]+\.slice)+/([^/\n]+\.service)}m;
  my %has_process = map { get("/proc/$_/cgroup") =~ $place ? ($1 => 1) : () }
    grep { /^\d+$/ } readdir($folder);
  return grep { run_of($manager, $_) eq '-' } keys %has_process;
}
# Whether its runs since then have left a process. Those are dated in hundredths of a second.
sub has_remains {
  my ($state, $since) = @_;
  return 0 if !is_over($state) || $state->{StateChangeTimestampMonotonic} < $since - 1000000;
  my ($began) = map { $_ / 10000 - 2 } sort { $a <=> $b } $state->{InactiveExitTimestampMonotonic}, $since - 1000000;
  my %is_inside = map { $_ => 1 } my @pids = processes_of_units($state);
  # An earlier run's worker may have young children.
  return scalar grep { get("/proc/$_/stat") =~ /.*\) \S (\d+)(?: \S+){17} (\d+)/s && !$is_inside{$1} && $2 >= $began }
    @pids;
}
# The states of such tasks among those that the unit's start has pulled in.
sub remains_behind {
  my ($manager, $unit, $since) = @_;
  $since = $called_since{"$manager $unit"} // $since;
  my @others = grep { $_ ne $unit } lingering_services($manager) or return;
  my @tasks = grep { $_->{Type} eq 'oneshot' && has_remains($_, $since) } states_of($manager, @others) or return;
  return grep { !is_machines($manager, $_, 0) } needed_by($manager, $unit, @tasks);
}`;
