/**
 * The login sessions and scopes that outlast a job's task. systemd's stop does not reach them, and once the task is
 * over, no parent leads to them (G13).
 */

/** A part of `PERL_ENDING`. */
export const PERL_LEFT_LOGINS = String.raw`
sub runs_of {
  my $units = runtime_of($_[0]) . '/units';
  opendir(my $folder, $units) or return;
  return map { /^invocation:(.*)/ ? (readlink("$units/$_") // '-' => $1) : () } readdir($folder);
}
# By scope, what is known of its opener: the run of one that has outlived that, or else the pid of a unit's command.
sub openers_since {
  my ($since, %opener) = @_;
  my %unit_of = map { runs_of($_) } managers_of('--system', keys %of_systemd, keys %followers);
  for my $scope (grep { /^(session-|run-|snap\.).*\.scope$/ } values %unit_of) {
    next if !has_begun_since($since, '--system', $scope);
    if (my ($id) = $scope =~ /^session-(\w+)/) {
      my %session = get("/run/systemd/sessions/$id") =~ /^(\w+)=(.*)/mg;
      next if !$session{LEADER} || $session{REMOTE} || $session{MONOTONIC} < $since - 1000000;
      my $is_open = get("/proc/$session{LEADER}/cgroup") =~ m{/\Q$scope\E$}m;
      my $run = $is_open && !variable_of($session{LEADER}, 'TRIGGER_UNIT')
        && variable_of($session{LEADER}, 'INVOCATION_ID');
      $opener{$scope} = $is_open ? $run : $session{LEADER} if !$is_open || $run && !$unit_of{$run};
    } else {
      my @commands = map { variable_of($_, 'SYSTEMD_EXEC_PID') // () } processes_in([".*/\Q$scope\E"]);
      $opener{$scope} = $commands[0] if @commands && !-e "/proc/$commands[0]";
    }
  }
  return %opener;
}
# systemd forgets a run that has succeeded.
my %logged;
sub units_of_run {
  my ($manager, $run) = @_;
  my @named = grep { /^$manager / && $of_systemd{$_}[1] eq $run } keys %of_systemd;
  return map { (split)[1] } @named if @named || $run !~ /^[0-9a-f]{32}$/;
  my $whose = $manager eq '--system' ? '' : 'USER_';
  my @question = ('-n1', '-ocat', "--output-fields=$whose" . 'UNIT', $whose . "INVOCATION_ID=$run");
  return $logged{"$manager $run"} ||= (ask_by('journalctl', $manager, @question) =~ /^(\S+\.service)$/m)[0] // ();
}
my %is_behind;
sub is_jobs_task {
  my ($manager, $state) = @_;
  my ($key, $is_gone) = ("$manager $state->{Id}", $state->{LoadState} eq 'not-found');
  return 1 if $of_systemd{$key} && ($of_systemd{$key}[0] || $is_gone);
  # Of a server, only the preparation is the job's work.
  return 0 if $state->{Type} ne 'oneshot' && ($state->{ActiveState} ne 'failed' || $state->{ExecMainPID});
  return 1 if $of_systemd{$key} || $followers{$key};
  my @called = sort map { /^$manager (.*)(?<!\.scope)$/ } keys %of_systemd or return 0;
  return $is_behind{"$key @called"} //=
    !is_machines($manager, $state, 0) && grep { needed_by($manager, $_, $state) } @called;
}
# Their states, as units_at_work gives them. What a command has left by its own orderly end is meant to stay.
sub logins_left {
  my @times = (map({ $called_since{$_} // $of_systemd{$_}[2] } keys %of_systemd), map { $_->[0] } values %followers);
  my ($since) = sort { $a <=> $b } grep { $_ } @times;
  my %opener = $ENV{LEASE_MARK} && $since ? openers_since($since) : () or return;
  my %is_jobs;
  for my $manager (managers_of(keys %of_systemd, keys %followers)) {
    my $listing = ask_systemd($manager, qw(list-units --state=failed,auto-restart --type=service --plain --full));
    my @failed = $listing =~ /^\W*(\S+\.service) /mg;
    for my $state (@failed ? states_of($manager, @failed) : ()) {
      my @marks = (@$state{qw(InvocationID ExecMainPID)}, "@$state{qw(ExecCondition ExecStartPre)}" =~ /pid=(\d+)/g);
      my %is_mark = map { $_ => 1 } @marks;
      my @own = grep { $is_mark{$_} } values %opener;
      @is_jobs{@own} = (1) x @own if @own && is_jobs_task($manager, $state);
    }
    for my $run (grep { !$is_jobs{$_} && length == 32 } values %opener) {
      my @units = grep { $_ } units_of_run($manager, $run) or next;
      $is_jobs{$run} = grep { is_jobs_task($manager, $_) } states_of($manager, @units);
    }
  }
  my @scopes = grep { $is_jobs{$opener{$_}} } keys %opener or return;
  my @states = states_of('--system', @scopes) or return map { ("--system $_" => undef) } @scopes;
  return map { ("--system $_->{Id}" => $_) } grep { !is_over($_) } @states;
}`;
