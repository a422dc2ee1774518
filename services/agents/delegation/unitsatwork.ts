/** Which units, sessions and processes are still at work for the calls of a job or a member (G13, G14). */
import { PERL_FOLLOWERS } from "./followers.ts";
import { PERL_LEFT_LOGINS } from "./leftlogins.ts";
import { PERL_REMAINS } from "./remains.ts";

/** Nothing of such a unit may stay, whatever its state and its KillMode=. */
export const DOOMED = 2;
/** Such a unit is doomed while it starts. With RemainAfterExit=, it is no task afterwards. */
export const WHILE_STARTING = 3;

/** A part of `PERL_ENDING`. */
export const PERL_AT_WORK = String.raw`
sub is_over { return $_[0]{ActiveState} =~ /^(inactive|failed)$/ && !$_[0]{Job} }
# What nearly every service needs is the machine's, and a question about all of it keeps systemd busy.
my @BASICS = qw(sysinit.target system.slice -.slice -.mount);
# What the start of these units pulls in, unless it does so only through the basics.
sub needs_of {
  my ($manager, @level) = @_;
  my ($names, @found) = '-PRequires,Requisite,Wants,ConsistsOf,BindsTo,Upholds';
  my %is_seen = map { $_ => 1 } @BASICS, @level;
  while (@level) {
    my @named = split(' ', ask_systemd($manager, 'show', $names, '--', @level));
    push(@found, @level = grep { /\.[a-z]+$/ && !$is_seen{$_}++ } @named);
  }
  return @found;
}
# Of these states, those that the unit's start pulls in.
sub needed_by {
  my ($manager, $unit, @all) = @_;
  my %is_needed = map { $_ => 1 } @all ? needs_of($manager, $unit) : ();
  if (grep { !$is_needed{$_->{Id}} && join('', @$_{split(/,/, $PULLED_BY)}) } @all) {
    my $tree = ask_systemd($manager, qw(list-dependencies --all --plain --full --), $unit);
    $is_needed{$_} = 1 for $tree =~ / (\S+\.service)$/mg;
  }
  return grep { $is_needed{$_->{Id}} } @all;
}
my %above;
sub boot_starts {
  my ($manager, $state) = @_;
  my (@level, %is_seen) = map { split } @$state{split(/,/, $PULLED_BY)};
  while (@level = grep { !$is_seen{$_}++ } @level) {
    return 1 if grep { /^(default|graphical|multi-user|basic|sysinit)\.target$/ } @level;
    @level = split(' ', $above{"$manager @level"} //= ask_systemd($manager, 'show', "-P$PULLED_BY", '--', @level));
  }
  return 0;
}
# A step of the system, as the check of a disk is; or a unit of the boot that the job has not queued.
sub is_machines {
  my ($manager, $state, $own_job) = @_;
  return 1 if $state->{DefaultDependencies} eq 'no' && $state->{FragmentPath} !~ m{^/etc/};
  return $state->{Job} < $own_job && boot_starts($manager, $state);
}
sub awaits_retry { return scalar($_[0]{SubState} =~ /auto-restart/) }
# By Restart=. A start by hand or by a timer resets that count.
sub is_retry { return awaits_retry($_[0]) || $_[0]{NRestarts} > 0 }
# A server is meant to stay. Only what comes before it, such as a migration, and the command of a reload are
# the job's work.
sub is_at_work {
  my ($state) = @_;
  my $prepares = $state->{ExecCondition} || $state->{ExecStartPre};
  return 1 if $state->{SubState} eq 'reload';
  my $is_prepared = $state->{ExecStartPre} =~ /^$|code=exited ; status=0\b|ignore_errors=yes.*code=exited/;
  return $state->{Type} eq 'oneshot' || !$is_prepared if awaits_retry($state);
  return $state->{Job} && $state->{ActiveState} !~ /^(active|reloading)$/
    && ($state->{Type} eq 'oneshot' || $prepares && $state->{SubState} !~ /^start(-post)?$/);
}
# A unit of the boot that stays is one too, also if it only runs a command.
sub is_server {
  my ($manager, $state) = @_;
  return $state->{Type} ne 'oneshot' || $state->{SubState} eq 'reload'
    || $state->{RemainAfterExit} eq 'yes' && boot_starts($manager, $state);
}
sub command_of { return $_[0]{ControlPID} || ($_[0]{Type} eq 'oneshot' ? $_[0]{MainPID} : 0) }
# The entry by which a unit that was found is followed from now on.
sub entry_of {
  my ($key, $state) = @_;
  return [0, '-', $state->{ActiveEnterTimestampMonotonic}] if $state->{is_server};
  my ($kind, undef, $since) = @{$of_systemd{$key} || []};
  return [${DOOMED}, '-', $kind == ${DOOMED} && $since || $asked_at];
}
# Of these units, those that the call of this one has not named. Each of its own is asked about anyway, and a call may
# name hundreds.
sub others_than {
  my ($manager, $unit, @all) = @_;
  my $since = $called_since{"$manager $unit"} // -1;
  return grep { $_ ne $unit && $called_since{"$manager $_"} != $since } @all;
}
# A start also waits for the tasks that it has brought up.
sub tasks_before {
  my ($manager, $unit, $job) = @_;
  my $jobs = ask_systemd($manager, 'list-jobs', '--full');
  my @starting = others_than($manager, $unit, $jobs =~ /(\S+\.service) +(?:re)?start /g) or return;
  my @tasks = needed_by($manager, $unit, grep { is_at_work($_) } states_of($manager, @starting));
  return grep { !is_machines($manager, $_, $job) } @tasks;
}
# The start has stopped waiting for a task that has failed, and systemd runs that again.
sub retries_behind {
  my ($manager, $unit, $since) = @_;
  my $starting = ask_systemd($manager, qw(list-units --state=activating --type=service --plain --full));
  my @others = others_than($manager, $unit, $starting =~ /^\s*(\S+\.service) /mg) or return;
  my @retries = grep { is_retry($_) && is_at_work($_) && $_->{StateChangeTimestampMonotonic} > $since }
    states_of($manager, @others) or return;
  @retries = needed_by($manager, $unit, @retries);
  $_->{is_server} = is_server($manager, $_) for @retries;
  my $is_own = sub { $was_awaited{"$manager $_->{Id}"} || " $_->{PartOf} " =~ / \Q$unit\E / };
  return grep { $is_own->() || !is_machines($manager, $_, 9e15) } @retries;
}
${PERL_FOLLOWERS}
${PERL_REMAINS}
${PERL_LEFT_LOGINS}
# Only systemd-run gives a process the id of its scope. Any other may be a container that the task has only entered.
sub sessions_of {
  return map {
    my ($path, $scope) = get("/proc/$_/cgroup") =~ m{^0::(.*/([^/\n]+\.scope))}m;
    $scope && ($scope =~ /^(session-|run-|snap\.)/ || variable_of($_, 'INVOCATION_ID') eq run_of('--system', $scope))
      ? $path : ();
  } @_;
}
# With those that su, sudo or PAMName= has taken to a login session, which may be the main process. Of a server, only
# the command that is under way counts, because KillMode=process may have kept others from an earlier run.
sub processes_of_units {
  my @tasks = grep { !$_->{is_server} } @_;
  my @cgroups = map { ($_->{ControlGroup} || (), sessions_of(@$_{qw(MainPID ControlPID)})) } @tasks;
  my @commands = grep { $_ } map { $_->{is_server} ? command_of($_) : @$_{qw(ControlPID MainPID)} } @_;
  return processes_in([map { quotemeta } @cgroups], @commands);
}
# Those in the cgroups and in the sessions that the commands lead, with their descendants.
sub processes_in {
  my ($cgroups, @commands) = @_;
  @$cgroups + @commands && opendir(my $folder, '/proc') or return;
  my ($inside, %is_command) = (join('|', @$cgroups), map { $_ => 1 } @commands);
  my (@found, %children);
  for my $pid (grep { /^\d+$/ } readdir($folder)) {
    my ($parent, $session) = get("/proc/$pid/stat") =~ /.*\) \S (\d+) \d+ (\d+)/s;
    my $is_inside = $is_command{$session} || $inside && get("/proc/$pid/cgroup") =~ m{^0::(?:$inside)(/|$)}m;
    push(@{$is_inside ? \@found : ($children{$parent} //= [])}, $pid);
  }
  for (my $i = 0; $i < @found; $i++) { push(@found, @{delete $children{$found[$i]} || []}) }
  return @found;
}
# Such a session outlasts its unit, so it is followed by itself.
sub with_sessions {
  my %found = @_;
  my @due = grep { $_ && !$_->{is_server} && $_->{SubState} ne 'stop-post' } values %found;
  my %is_new = map { $_ => !$found{"--system $_"} } map { s{.*/}{}r }
    grep { !m{/user\@\d+\.service/} } sessions_of(processes_of_units(@due));
  my @scopes = grep { $is_new{$_} } keys %is_new;
  return (%found, map { ("--system $_->{Id}" => $_) } @scopes ? states_of('--system', @scopes) : ());
}
sub awaited_of {
  my ($manager, $state, $awaits_end, $run, $since) = @_;
  return !is_over($state) || (my @left = processes_of_units($state)) ? $state : () if $awaits_end == ${DOOMED};
  my $is_later = $run ne '-' && $run ne $state->{InvocationID} && !is_retry($state);
  return $state if ($awaits_end == 1 || $state->{Type} eq 'oneshot') && (is_over($state) || $is_later)
    && has_remains($state, $called_since{"$manager $state->{Id}"} // $since);
  return !is_over($state) && $state->{ActiveState} =~ /^(activating|inactive|failed)$/ ? $state : ()
    if $awaits_end == ${WHILE_STARTING};
  # A later run is another's, such as a timer's.
  return if is_over($state) || $is_later;
  return if !$awaits_end && $state->{ActiveEnterTimestampMonotonic} > $since;
  my $is_task = is_at_work($state)
    && ($state->{RemainAfterExit} eq 'no' || $state->{SubState} eq 'reload' || !is_machines($manager, $state, 0));
  my @tasks = $state->{Job} ? tasks_before($manager, @$state{qw(Id Job)}) : ();
  push(@tasks, $state) if $is_task && !$awaits_end;
  $_->{is_server} = is_server($manager, $_) for @tasks;
  return (@tasks, $awaits_end ? $state : ());
}
# By key, the states of the units that it names. It is undefined for one that may run while systemd does not answer.
sub states_by_key {
  my %states;
  for my $manager (managers_of(@_)) {
    my @units = map { /^$manager (.*)/ } @_;
    my %by_name = map { $_->{Id} => [$_] } @units > 1 ? states_of($manager, @units) : ();
    my $is_silent = @units > 1 && $has_timed_out;
    for my $unit (@units) {
      # The answer does not say which units a pattern or an alias stands for.
      my ($key, @found) = ("$manager $unit", $is_silent ? () : @{$by_name{$unit} // [states_of($manager, $unit)]});
      $called_as{"$manager $_->{Id}"} = $key for grep { $_->{Id} ne $unit } @found;
      my $run = $of_systemd{$key}[1];
      my $may_run = $has_timed_out || $tasks_of{$key} || $run ne '-' && $run eq run_of($manager, $unit);
      # A pattern matches only units that are loaded.
      $may_run = 0 if !@found && !$has_timed_out && $unit =~ /[*?[]/ && is_answering($manager);
      $states{$key} = @found || !$may_run ? \@found : undef;
    }
  }
  return %states;
}
# Their states, by "MANAGER UNIT". It is undefined for one that runs while systemd does not answer.
sub units_at_work {
  $asked_at = monotonic_micros();
  my %states = states_by_key(grep { $of_systemd{$_}[0] != ${DOOMED} } keys %of_systemd);
  my (%found, %doomed, %awaited) = map { $_ => undef } grep { !$states{$_} } keys %states;
  push(@{$doomed{(split)[0]}}, (split)[1]) for grep { !exists $states{$_} } keys %of_systemd;
  my $each = sub {
    local $answers = {};
    return map { my $key = $_; map { $_[0]->($key, (split(' ', $key))[0], $_) } @{$states{$key} || []} } keys %states;
  };
  my %at_work = $each->(sub {
    my ($key, $manager, $state) = @_;
    return map { $awaited{$key} = 1; ("$manager $_->{Id}" => $_) } awaited_of($manager, $state, @{$of_systemd{$key}});
  });
  my %later = $each->(sub {
    my ($key, $manager, $unit, $kind, undef, $since) = (@_[0, 1], $_[2]{Id}, @{$of_systemd{$_[0]}});
    # The scout's news must not wait for these questions.
    return if $is_scouting && $awaited{$key} || $kind == ${WHILE_STARTING};
    return map { ("$manager $_->{Id}" => $_) }
      retries_behind($manager, $unit, $since), remains_behind($manager, $unit, $since);
  });
  %found = (%found, %later, %at_work);
  for my $manager (keys %doomed) {
    my @states = states_of($manager, @{$doomed{$manager}});
    my @may_run = grep { $has_timed_out || run_of($manager, $_) ne '-' } @{$doomed{$manager}};
    $found{"$manager $_"} //= undef for @states ? () : @may_run;
    $found{"$manager $_->{Id}"} = $_ for map { awaited_of($manager, $_, ${DOOMED}) } @states;
  }
  if (!$is_scouting) {
    trace_calls(scalar(%found));
    %found = (followers_at_work(), %found);
  }
  return my @all = with_sessions(logins_left(), %found);
}`;
