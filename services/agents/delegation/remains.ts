/** The workers that a job's task leaves by KillMode=process. They are among what the job has left (G13). */

/** A part of `PERL_ENDING`. */
export const PERL_REMAINS = String.raw`
sub parent_and_birth { return get("/proc/$_[0]/stat") =~ /.*\) \S (\d+)(?: \S+){17} (\d+)/s }
sub variable_of { return (get("/proc/$_[0]/environ") =~ /(?:^|\0)$_[1]=([^\0]+)/)[0] }
# The services that still have a process of a run that has ended. It asks systemd nothing, because there is hardly one.
sub lingering_services {
  my ($manager, $since) = @_;
  $ENV{LEASE_MARK} && opendir(my $folder, '/proc') or return;
  my $top = $manager eq '--system' ? '' : '/user@' . owner_of($manager) . '\.service';
  my ($place, %lingers) = qr{^0::.*?$top(?:/[^/\n]+\.slice)+/([^/\n]+\.service)}m;
  for my $pid (grep { /^\d+$/ } readdir($folder)) {
    my ($unit) = get("/proc/$pid/cgroup") =~ $place or next;
    my $run = run_of($manager, $unit);
    $lingers{$unit} = 1 if $run eq '-'
      || (parent_and_birth($pid))[1] > $since / 10000 - 100 && (variable_of($pid, 'INVOCATION_ID') // $run) ne $run;
  }
  return keys %lingers;
}
# Whether its ended runs since then have left a process. Those are dated in hundredths of a second.
sub has_remains {
  my ($state, $since) = @_;
  return 0 if $state->{StateChangeTimestampMonotonic} < $since - 1000000;
  my $last = $state->{InactiveExitTimestampMonotonic};
  my ($began) = map { $_ / 10000 - 2 } sort { $a <=> $b } $last, $since - 1000000;
  $began = $ENV{JOB_BEGAN} if $began < $ENV{JOB_BEGAN};
  my $ended = $state->{ActiveState} =~ /^(inactive|failed)$/ ? 9e15 : $last / 10000 - 2;
  my %facts = map { $_ => [parent_and_birth($_), variable_of($_, 'INVOCATION_ID')] } processes_of_units($state);
  # An earlier run's worker may have young children, also detached ones. A timer's run is the machine's.
  my %is_earlier = map { $_->[2] && $_->[1] < $began ? ($_->[2] => 1) : () } values %facts;
  # systemd dates a run after it has forked the first command.
  my %is_current = map { $_ => 1 } @$state{qw(MainPID ControlPID)}, $ended < 9e15 && $state->{InvocationID} || ();
  return scalar grep {
    my ($parent, $birth, $run) = @{$facts{$_}};
    !$facts{$parent} && $birth >= $began && $birth < $ended && !$is_earlier{$run} && !$is_current{$_}
      && !$is_current{$run} && !variable_of($_, 'TRIGGER_UNIT');
  } keys %facts;
}
# The states of such tasks among those that the unit's start has pulled in.
sub remains_behind {
  my ($manager, $unit, $since) = @_;
  $since = $called_since{"$manager $unit"} // $since;
  my $lingering = ($answers // {})->{"lingering $manager $since"} //= [lingering_services($manager, $since)];
  my @others = grep { $_ ne $unit } @$lingering or return;
  my @tasks = grep { $_->{Type} eq 'oneshot' && has_remains($_, $since) } states_of($manager, @others) or return;
  return grep { !is_machines($manager, $_, 0) } needed_by($manager, $unit, @tasks);
}`;
