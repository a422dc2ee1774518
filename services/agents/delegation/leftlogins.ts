/**
 * The login sessions and scopes that outlast a job's task. systemd's stop does not reach them, and once the task is
 * over, no parent leads to them (G13).
 */

/** A part of `PERL_ENDING`. */
export const PERL_LEFT_LOGINS = String.raw`
# By scope: the run that has opened it, or "-"; and the pids of that run's command and of the opener, with its run's id.
my (%run_behind, %opener_of);
# By run, its unit as "MANAGER UNIT". By the pid of a task's command, its run.
my (%unit_of_run, %is_triggered, %run_of_command);
sub present_runs {
  my %units;
  for my $manager (managers_of('--system', keys %of_systemd, keys %followers)) {
    opendir(my $folder, runtime_of($manager) . '/units') or next;
    $units{run_of($manager, $_)} = "$manager $_" for map { /^invocation:(.*)/ } readdir($folder);
  }
  @unit_of_run{keys %units} = values %units;
  return %units;
}
# sudo and env -i drop the variables, and systemd-run --scope gives one of them the scope's own.
sub note_opener {
  my ($scope, $pid) = @_;
  my $opener = $opener_of{$scope};
  for (; $pid > 1; ($pid) = parent_and_birth($pid)) {
    my ($run) = variable_of($pid, 'INVOCATION_ID') =~ /^([0-9a-f]{32})\z/;
    my ($command) = variable_of($pid, 'SYSTEMD_EXEC_PID') =~ /^(\d+)\z/a;
    $opener->{command} ||= $command;
    $opener->{run} ||= $run;
    next if $unit_of_run{$run} !~ /\.service$/;
    $is_triggered{$run} = 1 if variable_of($pid, 'TRIGGER_UNIT');
    return $run;
  }
  return 0;
}
# A program that is about to open one. What it leaves has its pid as the leader's, or that of its command.
sub note_client {
  my ($pid) = @_;
  local $opener_of{''} = {};
  present_runs();
  my $run = note_opener('', $pid) or return;
  $run_of_command{$_} = $run for $pid, $opener_of{''}{command} || ();
}
# Returns the scopes. The guard looks often, because their openers may end at any time. It searches the processes only
# for those that have begun since then, or that a task has had.
sub note_logins {
  my ($since, $has_runs) = @_;
  opendir(my $folder, '/run/systemd/units') or return;
  my @scopes = map { /^invocation:(.*\.scope)$/ } readdir($folder);
  for my $scope (grep { !$run_behind{$_} } @scopes) {
    my %session = $scope =~ /^session-(\w+)/ ? get("/run/systemd/sessions/$1") =~ /^(\w+)=(.*)/mg : ();
    my $is_open = get("/proc/$session{LEADER}/cgroup") =~ m{/\Q$scope\E$}m;
    my $is_new = $was_awaited{"--system $scope"} || has_begun_since($since, '--system', $scope);
    next if !$is_new && (!$is_open || $opener_of{$scope});
    my @inside = $is_open ? $session{LEADER} : processes_in([".*/\Q$scope\E"]);
    my $is_made = grep({ get("/proc/$_/comm") eq "systemd-run\n" } @inside) || sessions_of(@inside);
    if ($session{REMOTE} || @inside && !$is_made) { $run_behind{$scope} = '-'; next }
    $has_runs ||= present_runs();
    $opener_of{$scope}{pid} ||= $session{LEADER};
    $run_behind{$scope} ||= note_opener($scope, $_) for @inside;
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
sub run_of_pid {
  my ($from, $pid) = @_;
  my @matches = ('--reverse', "--since=\@$from", "_PID=$pid");
  return $pid && last_logged('--system', '_SYSTEMD_INVOCATION_ID', '[0-9a-f]{32}', @matches);
}
# For an opener that was not seen in time: systemd knows the command of a failed unit, and su logs its login.
sub trace_openers {
  my ($since, @scopes) = @_;
  my $listing = ask_systemd('--system', qw(list-units --state=failed,auto-restart --type=service --plain --full));
  my @failed = $listing =~ /^\W*(\S+\.service) /mg;
  $run_of_command{$_->{ExecMainPID}} ||= $_->{InvocationID}
    for grep { $_->{ExecMainPID} } @failed ? states_of('--system', @failed) : ();
  my ($from) = sort { $a <=> $b } map { int($since / 1e6 + $_ - 2) } @leads;
  for my $scope (@scopes) {
    my ($run, $command, $pid) = @{$opener_of{$scope}}{qw(run command pid)};
    my $of_service = sub { unit_of_run($_[0]) =~ /\.service$/ && $_[0] };
    $run_behind{$scope} = $run_of_command{$command} || $run_of_command{$pid} || $of_service->($run)
      || $of_service->(run_of_pid($from, $pid)) || $of_service->(run_of_pid($from, $command));
  }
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
sub is_called {
  my ($manager, $state) = @_;
  my $key = "$manager $state->{Id}";
  return 1 if $of_systemd{$key} || $followers{$key};
  my @called = sort map { /^$manager (.*)(?<!\.scope)$/ } keys %of_systemd or return 0;
  return $is_behind{"$key @called"} //=
    !is_machines($manager, $state, 0) && grep { needed_by($manager, $_, $state) } @called;
}
sub has_failed {
  my ($manager, $unit, $command) = @_;
  my $text = ask_systemd($manager, 'show', '-pExecCondition,ExecStartPre,ExecStart,ExecReload', '--', $unit);
  # A reload that has timed out has no status.
  return scalar($text =~ /; pid=$command ; code=(?!exited ; status=0\b)/);
}
# A unit that has come up is meant to stay, with its daemons. Of that, only a command that has failed counts.
sub is_jobs_work {
  my ($key, $run, $is_present, $command) = @_;
  my ($manager, $unit) = split(' ', $key);
  return 0 if $is_present && (!$command || -e "/proc/$command");
  return 1 if !$is_present && $of_systemd{$key} && $of_systemd{$key}[0];
  my ($state) = states_of($manager, $unit) or return !$is_present && ($of_systemd{$key} || $was_awaited{$key});
  return !!$of_systemd{$key} if $state->{LoadState} eq 'not-found' && !$is_present;
  my $is_task = $state->{Type} eq 'oneshot' || ($state->{ExecStartPre} || $state->{ExecCondition})
    && last_logged($manager, 'JOB_RESULT', 'failed|timeout', field_of($manager, "INVOCATION_ID=$run"));
  my $is_main = $command == $state->{ExecMainPID} && $state->{Type} ne 'oneshot';
  return ($is_task && !$is_present || $command && !$is_main && has_failed($manager, $unit, $command))
    && is_called($manager, $state);
}
# Its name server serves all containers.
sub is_podmans { return grep { get("/proc/$_/comm") eq "aardvark-dns\n" } processes_in([".*/\Q$_[0]\E"]) }
# The states of those that the job's work has left, as units_at_work gives them.
sub logins_left {
  my @times = (map({ $called_since{$_} // $of_systemd{$_}[2] } keys %of_systemd), map { $_->[0] } values %followers);
  my ($since) = sort { $a <=> $b } grep { $_ } @times;
  my @scopes = $ENV{LEASE_MARK} && $since ? note_logins($since) : () or return;
  my @unknown = grep { !$run_behind{$_} && $opener_of{$_} }
    grep { $was_awaited{"--system $_"} || has_begun_since($since, '--system', $_) } @scopes;
  trace_openers($since, @unknown) if @unknown;
  my %is_present = present_runs();
  @scopes = grep {
    my ($run, $is_new) = ($run_behind{$_}, has_begun_since($since, '--system', $_));
    # A start joins a run that is under way. Any other that is older, or a timer's, is the machine's.
    my $is_joined = !$is_present{$run} && ($was_awaited{"--system $_"} || grep { $_->[1] eq $run } values %of_systemd);
    my $key = $run && $run ne '-' && ($is_joined || $is_new && !$is_triggered{$run}) && unit_of_run($run);
    $key && is_jobs_work($key, $run, $is_present{$run}, $opener_of{$_}{command}) && !is_podmans($_);
  } @scopes or return;
  my @states = states_of('--system', @scopes) or return map { ("--system $_" => undef) } @scopes;
  return map { ("--system $_->{Id}" => $_) } grep { !is_over($_) } @states;
}`;
