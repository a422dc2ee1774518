/**
 * The login sessions and scopes that outlast a job's task. systemd's stop does not reach them, and once the task is
 * over, no parent leads to them (G13).
 */

/** A part of `PERL_ENDING`. */
export const PERL_LEFT_LOGINS = String.raw`
# By scope, the run and the command that have opened it. By run, its unit as "MANAGER UNIT".
my (%run_behind, %opener_of, %unit_of_run, %is_triggered);
sub present_runs {
  my %units;
  for my $manager (managers_of('--system', keys %of_systemd, keys %followers)) {
    opendir(my $folder, runtime_of($manager) . '/units') or next;
    $units{run_of($manager, $_)} = "$manager $_" for map { /^invocation:(.*)/ } readdir($folder);
  }
  @unit_of_run{keys %units} = values %units;
  return %units;
}
# sudo and env -i drop that variable, and systemd-run --scope gives it the scope's own.
sub run_above {
  my ($scope, $pid) = @_;
  for (; $pid > 1; ($pid) = parent_and_birth($pid)) {
    my $run = variable_of($pid, 'INVOCATION_ID');
    next if !$run || $run eq run_of('--system', $scope);
    $is_triggered{$run} = 1 if variable_of($pid, 'TRIGGER_UNIT');
    return $run;
  }
  return;
}
# Returns the scopes. The guard looks often, because their openers may end at any time. It searches the processes only
# for those that have begun since then, or that a task has had.
sub note_logins {
  my ($since) = @_;
  opendir(my $folder, '/run/systemd/units') or return;
  my @scopes = map { /^invocation:((?:session-|run-|snap\.).*\.scope)$/ } readdir($folder);
  for my $scope (grep { !$run_behind{$_} } @scopes) {
    my %session = $scope =~ /^session-(\w+)/ ? get("/run/systemd/sessions/$1") =~ /^(\w+)=(.*)/mg : ();
    if ($session{REMOTE}) { $run_behind{$scope} = '-'; next }
    my $is_open = get("/proc/$session{LEADER}/cgroup") =~ m{/\Q$scope\E$}m;
    next if !$is_open && !$was_awaited{"--system $scope"} && !has_begun_since($since, '--system', $scope);
    my @inside = $is_open ? $session{LEADER} : processes_in([".*/\Q$scope\E"]);
    ($opener_of{$scope}) = $session{LEADER} || map { variable_of($_, 'SYSTEMD_EXEC_PID') // () } @inside;
    ($run_behind{$scope}) = map { run_above($scope, $_) } @inside;
    present_runs() if $run_behind{$scope};
  }
  return @scopes;
}
my %logged;
sub field_of { return $_[0] eq '--system' ? $_[1] : "USER_$_[1]" }
# The last line of the journal's answer that has this form.
sub last_logged {
  my ($manager, $field, $form, @matches) = @_;
  my @question = (qw(--boot --all -n20 -ocat), "--output-fields=$field", @matches);
  return $logged{"$manager @question"} ||= (ask_by('journalctl', $manager, @question) =~ /^($form)$/mg)[-1];
}
# For an opener that was not seen in time: systemd knows the command of a failed unit, and su logs its login.
sub trace_openers {
  my ($since, @scopes) = @_;
  my $listing = ask_systemd('--system', qw(list-units --state=failed,auto-restart --type=service --plain --full));
  my @failed = $listing =~ /^\W*(\S+\.service) /mg;
  my %run_of = map { $_->{ExecMainPID} => $_->{InvocationID} } @failed ? states_of('--system', @failed) : ();
  my $from = int(time() - (monotonic_micros() - $since) / 1e6 - 2);
  $run_behind{$_} = $run_of{$opener_of{$_}} || last_logged('--system', '_SYSTEMD_INVOCATION_ID', '[0-9a-f]{32}',
    '--reverse', "--since=\@$from", "_PID=$opener_of{$_}") for @scopes;
}
sub unit_of_run {
  my ($run) = @_;
  my ($key) = $unit_of_run{$run} || grep { $of_systemd{$_}[1] eq $run } keys %of_systemd;
  for my $manager ($key || $run !~ /^[0-9a-f]{32}$/ ? () : managers_of(keys %of_systemd, keys %followers)) {
    my ($field, $match) = map { field_of($manager, $_) } 'UNIT', "INVOCATION_ID=$run";
    my $unit = last_logged($manager, $field, '\S+\.service', $match);
    return "$manager $unit" if $unit;
  }
  return $key;
}
my %is_behind;
sub is_jobs_task {
  my ($key, $run) = @_;
  my ($manager, $unit) = split(' ', $key);
  return 1 if $of_systemd{$key} && $of_systemd{$key}[0];
  my ($state) = states_of($manager, $unit) or return $of_systemd{$key} || $was_awaited{$key};
  return !!$of_systemd{$key} if $state->{LoadState} eq 'not-found';
  # Of a server, only a preparation is the job's work, so a run that has come up is not.
  return 0 if $state->{Type} ne 'oneshot' && (!$state->{ExecStartPre} && !$state->{ExecCondition}
    || last_logged($manager, 'JOB_RESULT', 'done', 'JOB_TYPE=start', field_of($manager, "INVOCATION_ID=$run")));
  return 1 if $of_systemd{$key} || $followers{$key};
  my @called = sort map { /^$manager (.*)(?<!\.scope)$/ } keys %of_systemd or return 0;
  return $is_behind{"$key @called"} //=
    !is_machines($manager, $state, 0) && grep { needed_by($manager, $_, $state) } @called;
}
# The states of those that an ended run of the job's task has opened, as units_at_work gives them.
sub logins_left {
  my @times = (map({ $called_since{$_} // $of_systemd{$_}[2] } keys %of_systemd), map { $_->[0] } values %followers);
  my ($since) = sort { $a <=> $b } grep { $_ } @times;
  my @scopes = $ENV{LEASE_MARK} && $since ? note_logins($since) : () or return;
  my @unknown = grep { !$run_behind{$_} && $opener_of{$_} }
    grep { $was_awaited{"--system $_"} || has_begun_since($since, '--system', $_) } @scopes;
  trace_openers($since, @unknown) if @unknown;
  my %is_present = present_runs();
  my %is_jobs;
  @scopes = grep {
    my $run = $run_behind{$_};
    # A start joins a run that is under way. Any other that is older, or a timer's, is the machine's.
    my $counts = $was_awaited{"--system $_"} || grep({ $_->[1] eq $run } values %of_systemd)
      || !$is_triggered{$run} && has_begun_since($since, '--system', $_);
    my $key = $run && $run ne '-' && $counts && !$is_present{$run} && unit_of_run($run);
    $key =~ /\.service$/ && ($is_jobs{$run} //= is_jobs_task($key, $run));
  } @scopes or return;
  my @states = states_of('--system', @scopes) or return map { ("--system $_" => undef) } @scopes;
  return map { ("--system $_->{Id}" => $_) } grep { !is_over($_) } @states;
}`;
