/** Ends the units that work for a job or a member, with their login sessions. Guards do that too (G13, G14). */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { PERL_CGROUPS, SYSTEM_CALLS } from "../perl.ts";
import { PERL_FOLLOWERS } from "./followers.ts";
import { variablesOfJob } from "./leasemarks.ts";
import { PERL_LEFT_LOGINS } from "./leftlogins.ts";
import { PERL_REMAINS } from "./remains.ts";

const LAST_RESORT_MS = 30_000;
const CLIENT = /^(systemctl|systemd-run|run0|docker|nerdctl|podman)/;

/** Nothing of such a unit may stay, whatever its state and its KillMode=. */
export const DOOMED = 2;
/** Such a unit is doomed while it starts. With RemainAfterExit=, it is no task afterwards. */
export const WHILE_STARTING = 3;

/**
 * A table has, by "MANAGER UNIT": 1 if the client waits beyond the start, 0 or one of the above; the run's id or "-";
 * and when the client or else the unit was first seen, by systemd's clock.
 * The calls of systemctl do not grow with the number of tasks.
 */
export const PERL_ENDING = String.raw`
my (%of_systemd, %tasks_of, $before_answer, $is_unanswered, $has_timed_out, $is_scouting, @cancelled);
my ($asked_at, $before_kill);
sub monotonic_micros {
  syscall(${SYSTEM_CALLS.clock}, 1, my $time = "\0" x 16);
  my ($seconds, $nanoseconds) = unpack('l!l!', $time);
  return $seconds * 1000000 + int($nanoseconds / 1000);
}
# A manager is "--system", "--user", or for root also "--user=UID", which is another's.
sub stranger_of { return ($_[0] =~ /^--user=(\d+)$/)[0] // 0 }
sub owner_of { return stranger_of($_[0]) || $> }
sub managers_of { my %has = map { (split)[0] => 1 } @_; return sort keys %has }
sub runtime_of { return $_[0] eq '--system' ? '/run/systemd' : '/run/user/' . owner_of($_[0]) . '/systemd' }
sub run_of { return readlink(runtime_of($_[0]) . "/units/invocation:$_[1]") || '-' }
# The calendar's lead over systemd's clock, before and after each step. Only the calendar dates the files.
my @leads = time() - monotonic_micros() / 1e6;
sub has_begun_since {
  my ($since, $manager, $unit) = @_;
  my ($began_at, $now) = ((lstat(runtime_of($manager) . "/units/invocation:$unit"))[9], monotonic_micros() / 1e6);
  push(@leads, time() - $now) if !grep { abs(time() - $now - $_) < 1.1 } @leads;
  return scalar grep { $began_at - $_ >= $since / 1e6 - 2 && $began_at - $_ <= $now + 2 } @leads;
}
# A call may name hundreds of units, and most questions about them are the same. While this is set, each is asked once.
our $answers;
# In a list, "show" quotes a name that has an escape.
sub ask_systemd {
  my ($manager, @words) = @_;
  (my $text, $has_timed_out) = @{($answers // {})->{"@_"}
    //= [ask_by('systemctl', $manager, '--no-ask-password', @words), $has_timed_out]};
  return $words[0] eq 'show' ? $text =~ s{"([^"\s]+)"}{$1 =~ s/\\(.)/$1/gr}ger : $text;
}
# The words that run a program with that user's rights. None if a unit hides the user's socket, as by ProtectHome=, or
# forbids the change, as by CapabilityBoundingSet= or SystemCallFilter=. The way around is slower.
my %may_become;
sub as_user {
  my ($user) = @_;
  my $group = (lstat("/run/user/$user"))[5];
  return () if !-e "/run/user/$user/systemd" && -e "/run/systemd/users/$user";
  my @words = ('env', '-i', 'PATH=/usr/bin:/bin', "XDG_RUNTIME_DIR=/run/user/$user");
  push(@words, 'setpriv', "--reuid=$user", '--regid=' . ($group // $user), '--clear-groups');
  $may_become{$user} //= do {
    open(my $trial, '-|', 'sh', '-c', 'ulimit -c 0; exec "$@" 2>&1 </dev/null', 'sh', @words, 'echo', 'done');
    scalar grep { /^done$/m } <$trial>;
  };
  return $may_become{$user} ? @words : ();
}
sub ask_by {
  my ($program, $manager, @words) = @_;
  my ($stranger, @call) = (stranger_of($manager), $program, $manager =~ s/=.*//r, @words);
  local ($ENV{XDG_RUNTIME_DIR}, $/) = ('/run/user/' . owner_of($manager), undef);
  if (my @change = $stranger ? as_user($stranger) : ()) {
    return '' if !-e $ENV{XDG_RUNTIME_DIR};
    unshift(@call, @change);
  } elsif ($stranger) { splice(@call, 2, 0, "--machine=$stranger\@.host") }
  open(my $answer, '-|', 'sh', '-c', 'exec timeout -s KILL 10 "$@" 2>&1 </dev/null', 'sh', @call) or return '';
  $before_answer->($answer) if $before_answer;
  my $text = <$answer> // '';
  $has_timed_out = !close($answer) && ($? == 9 || $? >> 8 == 137 || $text =~ /timed out/);
  return $text;
}
my $PULLED_BY = 'WantedBy,RequiredBy,BoundBy,UpheldBy';
my (%last_state, %is_cut, %was_awaited, %followers, %is_traced, %called_since);
sub states_of {
  my ($manager, @units) = @_;
  my $names = '-pId,LoadState,Type,RemainAfterExit,ActiveState,SubState,InvocationID,Job,FragmentPath'
    . ',DefaultDependencies,ControlGroup,MainPID,ControlPID,ActiveEnterTimestampMonotonic,ExecCondition,ExecStartPre'
    . ",CanStop,KillMode,OnSuccess,OnFailure,PartOf,NRestarts,StateChangeTimestampMonotonic,$PULLED_BY"
    . ',InactiveExitTimestampMonotonic,ExecMainPID';
  my $text = ask_systemd($manager, 'show', $names, '--', @units);
  # A command is printed as it is, with its empty lines.
  my @paragraphs = split(/\n\n/, $text =~ s/^(Exec\w+=\{ path=.*? ; status=\S+ \})$/$1 =~ tr{\n}{ }r/gemsr);
  my @states = grep { $_->{Id} } map { +{ /^(\w+)=(.*)/mg } } @paragraphs;
  # A task loses its type and its commands if its unit is masked, removed or rewritten. No simple server has this state.
  $_->{Type} = 'oneshot' for grep {
    $_->{ActiveState} eq 'activating' && $_->{Id} =~ /\.service$/
      && ($_->{LoadState} ne 'loaded' || $_->{SubState} eq 'start' && $_->{Type} =~ /^(simple|idle|exec)$/);
  } @states;
  # What the scout has found at work stays so while that start lasts.
  my %command_of = map { /^\Q$manager\E (\S+) ?(\d*)$/ } map { @{$_ || []} } values %tasks_of;
  for my $state (grep { $_->{ActiveState} eq 'activating' && exists $command_of{$_->{Id}} } @states) {
    my $command = $command_of{$state->{Id}};
    $state->{Type} = 'oneshot' if $command eq '' && $state->{Id} =~ /\.service$/;
    $state->{ExecCondition} ||= 'removed' if $command && $command == $state->{ControlPID};
  }
  # Root must not kill other processes on a user's word.
  my $stranger = stranger_of($manager);
  my $inside = qr{/user\@$stranger\.service/};
  for my $state ($stranger ? @states : ()) {
    $state->{ControlGroup} = '' if $state->{ControlGroup} !~ $inside;
    get("/proc/$_/cgroup") =~ $inside or $_ = 0 for @$state{qw(MainPID ControlPID)};
  }
  # systemd may forget a transient unit as soon as that has ended.
  $last_state{"$manager $_->{Id}"} = $_ for grep { $_->{LoadState} ne 'not-found' } @states;
  return @states;
}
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
      my $run = $of_systemd{$key}[1];
      my $may_run = $has_timed_out || $tasks_of{$key} || $run ne '-' && $run eq run_of($manager, $unit);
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
}
# The name of a follower has a plus before it.
sub follow_unit {
  my ($manager, $unit, @entry) = @_;
  if ($unit =~ s/^\+//) { note_follower("$manager $unit", @entry) } else { $of_systemd{"$manager $unit"} = [@entry] }
}
sub order_all {
  my ($order, @keys) = @_;
  for my $manager (managers_of(@keys)) {
    my @units = map { /^$manager (.*)/ } @keys;
    ask_systemd($manager, @$order, '--', @units);
  }
}
# systemd would pass the stop of such a task on to a service that runs. Its death fails only waiting starts.
sub is_required {
  my ($manager, $state) = ((split(' ', $_[0]))[0], $_[1]);
  my @users = $state->{Type} eq 'oneshot' ? split(' ', $state->{RequiredBy}) : () or return 0;
  return scalar(ask_systemd($manager, 'is-active', '--', @users) =~ /^(active|reloading)$/m);
}
my $conflicts;
# RefuseManualStop= yields to a conflict. systemd-run cannot ask for one that replaces a start.
sub stop_all {
  my ($states, @all) = @_;
  my (@keys, @required);
  push(@{is_required($_, $states->{$_}) ? \@required : \@keys}, $_) for @all;
  order_all([qw(stop --no-block --job-mode=ignore-dependencies)], grep { !command_of($states->{$_}) } @required);
  order_all(['stop', '--no-block'], grep { $states->{$_}{CanStop} ne 'no' } @keys);
  for my $key (grep { $states->{$_}{CanStop} eq 'no' } @keys) {
    my ($manager, $unit) = split(' ', $key);
    my @method = qw(org.freedesktop.systemd1 /org/freedesktop/systemd1 org.freedesktop.systemd1.Manager);
    my @call = ('StartTransientUnit', 'ssa(sv)a(sa(sv))', "job-guard-$$-" . ++$conflicts . '.service', 'replace');
    my @settings = (3, qw(DefaultDependencies b 0 ExecStart a(sasb) 1 /bin/true 1 true 0 Conflicts as 1), $unit, 0);
    next if ask_by('busctl', $manager, 'call', '--', @method, @call, @settings) =~ /^o /;
    # There may be no bus.
    ask_by('systemd-run', $manager, qw(--no-ask-password --no-block -G), "-pConflicts=$unit", 'true');
  }
}
my @held;
my ($PTRACE_SEIZE, $ALL_WITHOUT_WAITING) = (0x4206, 0x40000001);
# A unit's SystemCallFilter= may punish a call with death. PID 1 has only the filter of a container.
sub has_own_filter {
  my ($own, $machines) = map { (get("/proc/$_/status") =~ /^Seccomp_filters:\s*(\d+)/m)[0] + 0 } 'self', 1;
  return $own > $machines;
}
# systemd learns of a traced command's death only from its tracer, so it can neither run the next nor restart the unit.
sub hold_death {
  my ($pid) = @_;
  return $pid && !has_own_filter()
    && syscall(${SYSTEM_CALLS.ptrace}, $PTRACE_SEIZE, $pid + 0, 0, 0) == 0 && push(@held, $pid);
}
sub may_finish { return $_[0]{is_server} ? !awaits_retry($_[0]) : $_[0]{SubState} eq 'stop-post' }
# An ExecStopPost= may have begun between the question about its unit and the search for those processes.
sub without_cleanups {
  my ($left, $due, @processes) = @_;
  my @stopping = grep { !$left->{$_}{is_server} && $left->{$_}{ActiveState} eq 'deactivating' } @$due;
  my @states = map { my $manager = $_; states_of($manager, map { /^$manager (.*)/ } @stopping) } managers_of(@stopping);
  my %is_spared = map { $_ => 1 } processes_of_units(grep { may_finish($_) } @states);
  return grep { !$is_spared{$_} } @processes;
}
# Kills those that still run, and returns their names. $look_at first sees their processes, which may be clients.
sub units_left {
  my ($look_at, $may_clean_up, %left) = (@_[0, 1], units_at_work());
  # Only now, because systemd accepts a stop before it begins that.
  @held = grep { waitpid($_, $ALL_WITHOUT_WAITING) == 0 } @held;
  my @ended = grep { !exists $left{$_} } keys %of_systemd;
  delete @of_systemd{@ended};
  # A failed unit of systemd-run would keep its name from the next job.
  my @transient = grep { -e runtime_of((split)[0]) . '/transient/' . (split)[1] } @ended;
  my @known = grep { $left{$_} } keys %left;
  $is_unanswered = @known < keys %left;
  ($of_systemd{$_}, $is_traced{$_}) = (entry_of($_, $left{$_}), 1) for @known;
  forget_followers() if !%left;
  my @overdue = grep { !$may_clean_up || !may_finish($left{$_}) } @known;
  # A server that still stops for its restart may be saving its data.
  my @due = grep { !$left{$_}{is_server} || $left{$_}{ActiveState} ne 'deactivating' || $is_cut{$_} } @overdue;
  push(@cancelled, servers_behind(\%left, grep { !$is_cut{$_} } @due));
  $is_cut{$_} = 1 for @due;
  delete @of_systemd{grep { !$is_cut{$_} } @overdue};
  my @stopped = grep { $left{$_}{SubState} ne 'reload' } @overdue;
  push(@cancelled, map { $left{$_}{is_server} ? (split)[1] : () } @stopped);
  my %is_first = map { $_ => $may_clean_up || $left{$_}{is_server} || $left{$_}{ActiveState} eq 'inactive' } @stopped;
  # The stop of such a server spares nothing, and its own kill would come too late.
  for my $key (grep { $is_cut{$_} && $left{$_}{KillMode} =~ /^(control-group|mixed)$/ } @stopped) {
    $left{$key}{is_server} = 0;
    $of_systemd{$key} = entry_of($key, $left{$key});
  }
  my @processes = processes_of_units(@left{@due});
  $look_at->(@processes) if $look_at;
  @processes = processes_of_units(@left{@due}) if @due && $before_kill && $before_kill->();
  @processes = without_cleanups(\%left, \@due, @processes) if $may_clean_up;
  # The stop cancels a start that is queued, and rules a restart out. It would also wake a paused process.
  hold_death(command_of($left{$_})) and $is_first{$_} = 0 for @due;
  stop_all(\%left, grep { $is_first{$_} } @stopped);
  kill('KILL', @processes, @held);
  stop_all(\%left, grep { !$is_first{$_} } @stopped);
  order_all(['kill', '--signal=KILL'], grep { !$left{$_}{is_server} } @due) if !$may_clean_up;
  order_all(['reset-failed'], @transient);
  select(undef, undef, undef, 0.02) if %left;
  return map { (split)[1] } keys %left;
}`;

const TABLE = "follow_unit(split) for @ARGV;";
const scriptWith = (code: string): string => [PERL_CGROUPS, PERL_ENDING, TABLE, code].join("\n");
/** A whole program. Its arguments are the table's entries, as `withUnits` takes them. */
export const END_UNITS = scriptWith(`
# systemd runs no stop while questions are pending, so the guards of many members take turns. One may be frozen.
umask(077);
open(my $turn, '>>', '/run/leasehold-units.lock');
my ($LOCK_EX, $LOCK_UN, $is_left) = (2, 8);
$SIG{ALRM} = sub {};
do {
  alarm(10); flock($turn, $LOCK_EX); alarm(0);
  $is_left = units_left();
  flock($turn, $LOCK_UN);
  select(undef, undef, undef, 0.01) if $is_left;
} while ($is_left);`);

/** Each of `reports` is as the guard has given it. `lease` is the name of a job's lease, and empty for a member. */
function withUnits(reports: readonly string[], script: string, lease: string): Promise<{ stdout: string }> {
  const options = {
    env: { PATH: "/usr/bin:/bin", ...(lease && variablesOfJob(lease)) },
    timeout: LAST_RESORT_MS,
  };
  return promisify(execFile)("perl", ["-e", script, "--", ...reports], options);
}

/** Returns what `code` prints, or nothing if it fails. It can use all of `PERL_ENDING`. */
export function runOnUnits(reports: readonly string[], code: string, lease: string) {
  return withUnits(reports, scriptWith(code), lease).then(
    ({ stdout }) => stdout,
    () => "",
  );
}

/**
 * A stop would hide what a unit has taken to a session, or asked of a server. Such a unit waits for the kill. So does
 * a server, which may yet come up in time.
 */
const LIST_AT_WORK = `
# The guard seeks the followers, and that must not delay the signal.
$is_traced{$_} = 1 for keys %of_systemd;
my (%at_work, @to_stop) = units_at_work();
for my $key (grep { $at_work{$_} } keys %at_work) {
  my (undef, $unit) = split(' ', $key);
  my @apart = grep { index(get("/proc/$_/cgroup"), $unit) < 0 || get("/proc/$_/comm") =~ m'${CLIENT.source}' }
    processes_of_units($at_work{$key});
  my $waits = @apart || $at_work{$key}{is_server} || is_required($key, $at_work{$key});
  print("$key @{entry_of($key, $at_work{$key})} ", $waits ? 0 : 1, $/);
  push(@to_stop, $key) if !$waits;
}
print("behind $_$/") for servers_behind({ %at_work }, @to_stop);`;

/**
 * Passes a signal for the job on. The stop cancels the starts by which the guard would find these units, so `follow`
 * gets a report of each first, and says whether the guard has it. The guard's kill follows in any case. Returns the
 * servers whose start fails with them.
 */
export async function stopUnits(reports: readonly string[], follow: (report: string) => boolean, lease = "") {
  const stdout = await runOnUnits(reports, LIST_AT_WORK, lease);
  const found = [...stdout.matchAll(/^(.*) (\d)$/gm)].map(([, report = "", mayStop]) =>
    follow(report) && mayStop === "1" ? report : [],
  );
  const stop = "order_all(['stop', '--no-block'], keys %of_systemd);";
  await runOnUnits(found.flat(), stop, lease);
  return stdout.match(/(?<=^behind )\S+$/gm) ?? [];
}

/** Kills them without a guard, and returns whether systemd has confirmed their end. */
export function endUnits(reports: readonly string[], lease = ""): Promise<boolean> {
  return withUnits(reports, END_UNITS, lease).then(
    () => true,
    () => false,
  );
}
