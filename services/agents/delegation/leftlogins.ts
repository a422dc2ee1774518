/**
 * The login sessions and scopes that outlast a job's task. systemd's stop does not reach them, and once the task is
 * over, no parent leads to them (G13).
 */

/** A part of `PERL_ENDING`. */
export const PERL_LEFT_LOGINS = String.raw`
# By "MANAGER SCOPE": the run that has opened it, or "-"; and the pids of that run's command and of the opener,
# with its run's id.
my (%run_behind, %opener_of);
# By run, its unit as "MANAGER UNIT". By the pid of a task's command, its run, the unit's SubState, and its texts.
my (%unit_of_run, %is_triggered, %run_of_command, %step_of_command, %words_of_command, %is_client);
my %variables_of_command;
sub present_runs {
  my %units;
  for my $manager (managers_of('--system', keys %of_systemd, keys %followers)) {
    opendir(my $folder, runtime_of($manager) . '/units') or next;
    $units{run_of($manager, $_)} = "$manager $_" for map { /^invocation:(.*)/ } readdir($folder);
  }
  @unit_of_run{keys %units} = values %units;
  return %units;
}
sub run_of_cgroup {
  my ($above, $unit) = get("/proc/$_[0]/cgroup") =~ m{^0::(.*)/_?([^/]+\.service)(?!.*\.scope)(?:/.*)?$}m or return;
  my ($user) = $above =~ m{/user\@(\d+)\.service};
  return run_of(!defined $user ? '--system' : $user == $> ? '--user' : "--user=$user", $unit) =~ s/^-$//r;
}
sub topmost_of {
  my ($pid) = @_;
  for (1 .. 1000) {
    my ($parent) = parent_and_birth($pid);
    last if $parent <= 1 || get("/proc/$parent/comm") eq "systemd\n";
    $pid = $parent;
  }
  return $pid;
}
# sudo and env -i drop the variables, and systemd-run --scope gives one of them the scope's own.
sub note_opener {
  my ($scope, $pid) = @_;
  my $opener = $opener_of{$scope};
  $opener->{topmost} ||= topmost_of($pid);
  # A user's systemd is the parent of its units' commands, and has a run of its own.
  for (; $pid > 1 && get("/proc/$pid/comm") ne "systemd\n"; ($pid) = parent_and_birth($pid)) {
    my ($run) = variable_of($pid, 'INVOCATION_ID') =~ /^([0-9a-f]{32})\z/;
    my ($command) = variable_of($pid, 'SYSTEMD_EXEC_PID') =~ /^(\d+)\z/a;
    $opener->{command} ||= $command;
    $words_of_command{$command} ||= get("/proc/$command/cmdline") =~ tr/\0/ /r if $command;
    $variables_of_command{$command} ||= get("/proc/$command/environ") if $command;
    $run ||= run_of_cgroup($pid);
    $opener->{run} ||= $run;
    # A server's own processes lack that variable.
    $opener->{is_of_step} ||= $words_of_command{$command} || variable_of($pid, 'MAINPID');
    next if $unit_of_run{$run} !~ /\.service$/;
    $is_triggered{$run} = 1 if variable_of($pid, 'TRIGGER_UNIT');
    return $run;
  }
  return 0;
}
# A program that is about to open one. What it leaves has its pid as the leader's, or that of its command.
sub note_client {
  my ($pid) = @_;
  $is_client{$pid} = (parent_and_birth($pid))[1];
  local $opener_of{''} = {};
  present_runs();
  my $run = note_opener('', $pid) or return;
  $run_of_command{$_} = $run for $pid, $opener_of{''}{command} || ();
}
sub processes_of_scope {
  my ($manager, $scope) = split(' ', $_[0]);
  my $top = $manager eq '--system' ? '' : '.*/user@' . owner_of($manager) . '\.service';
  return processes_in(["$top.*/\Q$scope\E"]);
}
sub open_scopes {
  my @users = $> ? () : map { m{/([1-9]\d*)$} } glob('/run/user/*');
  my @scopes;
  for my $manager ('--system', '--user', map { "--user=$_" } @users) {
    opendir(my $folder, runtime_of($manager) . '/units') or next;
    push(@scopes, map { "$manager $_" } map { /^invocation:(?!init\.)(\S+\.scope)$/ } readdir($folder));
  }
  return @scopes;
}
# A container's scope is delegated, and may have been only entered. systemd-run describes one by its command, and gives
# that the scope's id, which env -i drops. Root opens no file of a user.
sub is_of_runner {
  my ($manager, $scope, @inside) = (split(' ', shift), @_);
  my $run = run_of($manager, $scope);
  my $text = !stranger_of($manager) && get(runtime_of($manager) . "/transient/$scope");
  return sessions_of(@inside) || grep({ variable_of($_, 'INVOCATION_ID') eq $run } @inside)
    || $text && ($text !~ /^Delegate/m || $text =~ m{^Description=(\[systemd-run\] |"?/)}m);
}
sub is_client {
  my ($pid, $birth) = ($_[0], $is_client{$_[0]});
  return get("/proc/$pid/comm") eq "systemd-run\n" || $birth && $birth == (parent_and_birth($pid))[1];
}
# Returns the scopes. The guard looks often, because their openers may end at any time. It searches the processes only
# for those that have begun since then, or that a task has had.
sub note_logins {
  my ($since, $has_runs) = @_;
  my @scopes = open_scopes();
  for my $scope (grep { !$run_behind{$_} } @scopes) {
    my %session = $scope =~ /^--system session-(\w+)/ ? get("/run/systemd/sessions/$1") =~ /^(\w+)=(.*)/mg : ();
    my $is_open = %session && get("/proc/$session{LEADER}/cgroup") =~ m{/\Q$session{SCOPE}\E$}m;
    my $is_new = $was_awaited{$scope} || has_begun_since($since, split(' ', $scope));
    next if !$is_new && (!$is_open || $opener_of{$scope});
    my @inside = $is_open ? $session{LEADER} : processes_of_scope($scope);
    my ($client) = grep { is_client($_) } @inside;
    if ($session{REMOTE} || @inside && !$client && !is_of_runner($scope, @inside)) { $run_behind{$scope} = '-'; next }
    $has_runs ||= present_runs();
    $opener_of{$scope}{pid} ||= $session{LEADER} || $client || $inside[0];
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
  for my $manager (grep { !stranger_of($_) } managers_of('--system', keys %of_systemd)) {
    my $listing = ask_systemd($manager, qw(list-units --state=failed,auto-restart --type=service --plain --full));
    my @failed = $listing =~ /^\W*(\S+\.service) /mg;
    $run_of_command{$_->{ExecMainPID}} ||= $_->{InvocationID}
      for grep { $_->{ExecMainPID} } @failed ? states_of($manager, @failed) : ();
  }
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
# The entry of the call that has named this unit, also by an alias or a pattern.
sub call_of {
  my ($key) = @_;
  my @fitting = grep {
    /[*?[]/ && $key =~ ('^' . s{(\[[\w-]+\])|(\*)|(\?)|(\W)}{$1 // ($2 ? '.*' : $3 ? '.' : "\\$4")}ger . '$');
  } keys %of_systemd;
  return (grep { $_ } map { $of_systemd{$_} } $key, $called_as{$key} // (), @fitting)[0];
}
my %is_behind;
sub is_called {
  my ($manager, $state) = @_;
  my $key = "$manager $state->{Id}";
  return 1 if call_of($key) || $followers{$key};
  my @called = sort map { /^$manager (.*)(?<!\.scope)$/ } keys %of_systemd or return 0;
  return $is_behind{"$key @called"} //=
    !is_machines($manager, $state, 0) && grep { needed_by($manager, $_, $state) } @called;
}
# The result of the reload during which that scope has begun. LogLevelMax= may hide its start, or its result too.
sub result_of_reload {
  my ($manager, $run, $began_at) = @_;
  my @question = (qw(--boot -n1000 -oexport --output-fields=JOB_RESULT), field_of($manager, "INVOCATION_ID=$run"));
  my $text = ask_by('journalctl', $manager, @question, 'JOB_TYPE=reload');
  my @entries = map { +{ /^(\w+)=(.*)/mg } } split(/\n\n/, $text);
  my ($end) = grep { $entries[$_]{JOB_RESULT} && $entries[$_]{__MONOTONIC_TIMESTAMP} > $began_at } 0 .. $#entries
    or return '';
  # The journal may have read the start late.
  my $start = $end && !$entries[$end - 1]{JOB_RESULT} && $entries[$end - 1]{__MONOTONIC_TIMESTAMP};
  return $start < $began_at + 100000 ? $entries[$end]{JOB_RESULT} : '';
}
my %STEP_IN = (condition => 'Condition', 'start-pre' => 'StartPre', start => 'Start', 'start-post' => 'StartPost');
$STEP_IN{reload} = 'Reload';
my $OPENS_NONE = qr{^(/usr)?(/bin/)?(mkdir|rmdir|rm|touch|install|chown|chgrp|chmod|ln|cp|mv|test|true|sleep|kill)$};
# systemd shows variables by name. An interpreter adds words in front, and a wrapper such as "sh -c" drops some.
sub fits {
  my ($command, $written) = @_;
  my %value = $variables_of_command{$command} =~ /([^\0=]+)=([^\0]*)/g;
  my @written = split(' ', $written =~ s/\$\{?(\w+)\}?/$value{$1}/gr =~ tr/'"//dr);
  my $words = join(' ', split(' ', $words_of_command{$command} =~ tr/'"//dr)) or return 0;
  my @tails = map { "@written[$_ .. $#written]" } 1 .. $#written;
  return $words =~ m{(^|[ /])\Q@written\E\z} || scalar grep { $words =~ m{^(\S*/)?\Q$_\E\z} } @tails;
}
# The steps that a command may have been: by the scout, by its words, or else by its time. It may have become su.
sub steps_of {
  my ($command, $was_up, @steps) = @_;
  my $seen = $STEP_IN{$step_of_command{$command}};
  @steps = grep { $_->{path} !~ $OPENS_NONE && (!$seen || $_->{name} eq $seen) } @steps;
  my @fitting = grep { fits($command, $_->{words}) } @steps;
  return @fitting ? @fitting : grep { $seen || !defined $was_up || $was_up == ($_->{name} eq 'Reload') } @steps;
}
# Whether that run had come up when the scope began, if it is the unit's newest; and that time.
sub time_of {
  my ($state, $run, $scope) = @_;
  my ($began_at) = map { $_->{InactiveExitTimestampMonotonic} } states_of(split(' ', $scope));
  my ($from, $up_at) = @$state{qw(InactiveExitTimestampMonotonic ActiveEnterTimestampMonotonic)};
  return ($state->{InvocationID} eq $run && $began_at ? $from <= $up_at && $up_at < $began_at : undef, $began_at);
}
# env -i hides the command, also in "service". Steps run one at a time, so it is the last one before that process.
sub step_before {
  my ($pid, $was_up, @steps) = @_;
  my $pids = get('/proc/sys/kernel/pid_max') + 0;
  $pid && $pids && defined $was_up or return;
  $_->{distance} = ($pid - $_->{pid}) % $pids for @steps;
  return sort { $a->{distance} <=> $b->{distance} }
    grep { $_->{pid} && $_->{distance} < $pids / 2 && $was_up == ($_->{name} eq 'Reload') } @steps;
}
# systemd forgets a command's pid and result at the next run and at daemon-reload. A failure that the unit ignores
# leaves no trace, so it is assumed.
sub may_have_failed {
  my ($manager, $state, $run, $scope, @steps) = @_;
  return 0 if grep { $_ == $state->{MainPID} } processes_of_scope($scope);
  my ($was_up, $began_at) = time_of($state, $run, $scope);
  @steps = steps_of($opener_of{$scope}{command}, $was_up, @steps);
  my $may_reload = grep { $_->{name} eq 'Reload' } @steps;
  my $result = $may_reload && result_of_reload($manager, $run, $began_at);
  return 0 if $was_up && !$result && !$opener_of{$scope}{is_of_step};
  return 1 if grep { $_->{name} =~ /Condition|Pre/ || $_->{hides_failure} } @steps;
  return $may_reload && $result ne 'done';
}
# systemd itself lets a preparation leave no process. Any other command may, unless it has failed or was cut short.
sub may_leave_nothing {
  my ($manager, $state, $run, $scope) = @_;
  my $names = 'ExecCondition,ExecStartPre,ExecStart,ExecStartPost,ExecReload,SuccessExitStatus'
    . ',ExecMainCode,ExecMainStatus';
  my ($text, @steps) = ask_systemd($manager, 'show', "-p$names", '--', $state->{Id});
  my $form = qr/^Exec(\w+)=\{ path=(.*?) ; argv\[\]=(.*?) ; ignore_errors=(\w+) .*?; pid=(\d+) ; code=([^}]*)/ms;
  push(@steps, { name => $1, path => $2, words => $3, is_ignored => $4 eq 'yes', pid => $5, result => $6 })
    while $text =~ /$form/g;
  my $excuses_cut = $text =~ /^SuccessExitStatus=.*\b(124|137|143|TERM|KILL)\b/m;
  # From its ExecStart= on, a server is no part of the job.
  $_->{is_servers} = $_->{name} =~ /^Start(Post)?$/ && $state->{Type} ne 'oneshot' for @steps;
  $_->{hides_failure} = !$_->{is_servers} && ($_->{is_ignored} || $excuses_cut) for @steps;
  my ($command, $pid) = @{$opener_of{$scope}}{qw(command pid)};
  my ($step) = $command ? grep { $_->{pid} == $command } @steps
    : step_before($pid, (time_of($state, $run, $scope))[0], @steps);
  return 0 if !$command && $step && -e "/proc/$step->{pid}";
  # It does keep the result of a task's last command.
  if (!$step && $state->{ExecMainPID} == ($command || $pid) && $text =~ /^ExecMainCode=1$/m) {
    ($step) = grep { $_->{name} eq 'Start' } reverse(@steps);
    $step->{result} = 'exited ; status=' . ($text =~ /^ExecMainStatus=(\d+)/m)[0] if $step;
  }
  return may_have_failed($manager, $state, $run, $scope, @steps) if !$step;
  return 0 if $step->{is_servers};
  # A reload that has timed out has no status. 124 is that of timeout, and the others are a shell's for a signal.
  my ($status) = $step->{result} =~ /^exited ; status=(\d+)/ or return 1;
  return $step->{name} =~ /Condition|Pre/ || $status =~ /^(124|137|143)$/
    || $status && !$step->{is_ignored} && $text !~ /^SuccessExitStatus=.*\b$status\b/m;
}
# A unit that has come up is meant to stay, with the daemons that its commands may leave.
sub is_jobs_work {
  my ($key, $run, $is_present, $scope) = @_;
  my ($call, $command, $manager, $unit) = (scalar(call_of($key)), $opener_of{$scope}{command}, split(' ', $key));
  return 0 if $is_present && $command && -e "/proc/$command";
  return 1 if !$is_present && $call && $call->[0];
  my ($state) = states_of($manager, $unit) or return !$is_present && ($call || $was_awaited{$key});
  return !!$call if $state->{LoadState} eq 'not-found' && !$is_present;
  my @its_start = (field_of($manager, "INVOCATION_ID=$run"), 'JOB_TYPE=start');
  my $is_task = $state->{Type} eq 'oneshot' || ($state->{ExecStartPre} || $state->{ExecCondition})
    && last_logged($manager, 'JOB_RESULT', 'failed|timeout', @its_start);
  my $first = $command || $opener_of{$scope}{topmost};
  my $is_main = $first && $first == $state->{ExecMainPID} && $state->{Type} ne 'oneshot';
  return is_called($manager, $state)
    && ($is_task && !$is_present || !$is_main && may_leave_nothing($manager, $state, $run, $scope));
}
# Its name server serves all containers.
sub is_podmans { return grep { get("/proc/$_/comm") eq "aardvark-dns\n" } processes_of_scope($_[0]) }
# The states of those that the job's work has left, as units_at_work gives them.
sub logins_left {
  my @times = (map({ $called_since{$_} // $of_systemd{$_}[2] } keys %of_systemd), map { $_->[0] } values %followers);
  my ($since) = sort { $a <=> $b } grep { $_ } @times;
  my @scopes = $ENV{LEASE_MARK} && $since ? note_logins($since) : () or return;
  my @unknown = grep { !$run_behind{$_} && $opener_of{$_} }
    grep { $was_awaited{$_} || has_begun_since($since, split) } @scopes;
  trace_openers($since, @unknown) if @unknown;
  my %is_present = present_runs();
  @scopes = grep {
    my ($run, $is_new) = ($run_behind{$_}, has_begun_since($since, split));
    # A start joins a run that is under way. Any other that is older, or a timer's, is the machine's.
    my $is_joined = !$is_present{$run} && ($was_awaited{$_} || grep { $_->[1] eq $run } values %of_systemd);
    my $key = $run && $run ne '-' && ($is_joined || $is_new && !$is_triggered{$run}) && unit_of_run($run);
    $key && is_jobs_work($key, $run, $is_present{$run}, $_) && !is_podmans($_);
  } @scopes;
  return map {
    my $manager = $_;
    my @names = map { /^$manager (.*)/ } @scopes;
    my @states = states_of($manager, @names);
    my %left = map { ("$manager $_->{Id}" => $_) } grep { !is_over($_) } @states;
    @states ? %left : map { ("$manager $_" => undef) } @names;
  } managers_of(@scopes);
}`;
