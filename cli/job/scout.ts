import { DOOMED } from "../../services/agents/delegation/unitsatwork.ts";
import { PERL_PAUSES } from "../../services/agents/perl.ts";

/**
 * On a busy machine, systemd needs seconds to say which tasks a start waits for. A child of the guard, the scout,
 * therefore asks while the client waits. When time is up, the guard pauses what the scout has named, and then asks
 * again. A pause can be undone if that list was stale, and unlike a kill, it lets no queued task begin.
 */
export const PERL_SCOUT = String.raw`
${PERL_PAUSES}
my ($scout, $sent_at, $took, $news, $unread, %scouted_at, %left_by_client, %is_paused, $has_answer);
sub is_scout { return $_[0] == $scout }
# A task's own call is followed like the job's, because its unit may be tried again after that task.
sub tell_calls {
  my ($to_guard, %found) = @_;
  %of_systemd = ();
  get("/proc/$_/comm") =~ /^(systemctl|systemd-run|run0)$/ and look_at_caller($_, "$1", 1)
    for processes_of_units(grep { $_ } values %found);
  syswrite($to_guard, "+$_\t@{$of_systemd{$_}}\n") for keys %of_systemd;
}
sub tell_followers {
  my ($to_guard, $key, $entry, $is_at_work) = @_;
  return if $is_traced{$key};
  %of_systemd = ($key => $entry);
  trace_calls($is_at_work);
  syswrite($to_guard, '+' . s/ / +/r . "\t@{$followers{$_}}\n") for keys %followers;
  syswrite($to_guard, ">$key\n") if $is_traced{$key};
}
sub tell_tasks {
  my ($to_guard, %entries) = @_;
  my $had_calls = %of_systemd;
  $is_scouting = 1;
  for my $key (keys %entries) {
    %of_systemd = ($key => $entries{$key});
    my %found = units_at_work();
    tell_calls($to_guard, %found);
    %found = (%found, units_at_work());
    my @lines = map { $found{$_}{is_server} ? "$_ " . command_of($found{$_}) : $_ } grep { $found{$_} } keys %found;
    syswrite($to_guard, join("\t", $key, @lines) . "\n") if @lines;
    syswrite($to_guard, '=' . command_of($_) . "\t$_->{InvocationID}\t$_->{SubState}\n")
      for grep { $_ && command_of($_) } values %found;
    tell_followers($to_guard, $key, $entries{$key}, scalar(%found));
    syswrite($to_guard, "$key\n") if !%found && !$has_timed_out && is_answering(split(' ', $key));
  }
  my %found = (logins_left(), followers_at_work());
  tell_calls($to_guard, %found);
  # One that asks for the lease may give up, and go on or be followed.
  syswrite($to_guard, "-\n") if !%found && !$had_calls && !$has_taker;
}
sub hear_scout {
  while ($scout && is_readable($news, 0)) {
    ($scout, $took) = (0, monotonic_micros() / 1000 - $sent_at) if !sysread($news, $unread, 65536, length $unread);
  }
  while ($unread =~ s/^(.*)\n//) {
    my ($key, @tasks) = split(/\t/, $1);
    if ($key =~ s/^=//) { ($run_of_command{$key}, $step_of_command{$key}) = @tasks; next }
    if ($key =~ s/^>//) { $is_traced{$key} = 1; next }
    # Nothing is left that could start a follower.
    if ($key eq '-') {
      next if %of_systemd;
      report('over', s/ / +/r) for keys %followers;
      forget_followers();
      next;
    }
    if ($key =~ s/^\+//) {
      next if $of_systemd{$key};
      adopt_unit(split(' ', "$key @tasks"));
      report('unit', $key, @tasks);
      next;
    }
    $tasks_of{$key} = @tasks ? [@tasks] : undef;
    $was_awaited{s/ \d+$//r} = 1 for @tasks;
    # A later run of that unit is another's.
    next if @tasks || !$left_by_client{$key} || $left_by_client{$key} != $of_systemd{$key};
    delete $_->{$key} for \%of_systemd, \%called_since;
    report('over', $key);
  }
}
sub send_scout {
  hear_scout();
  my ($now, %since) = (monotonic_micros() / 1000, %waiting_since);
  %waiting_since = ();
  for my $table (\%tasks_of, \%scouted_at) { delete @$table{grep { !$of_systemd{$_} } keys %$table} }
  # The longer a client has waited, the more rarely.
  my @due = grep {
    my $last = $scouted_at{$_} > $since{$_} ? $scouted_at{$_} : $since{$_};
    $of_systemd{$_} && ($now - $last > 10000 || $now - $last > 200 + $last - $since{$_});
  } keys %since;
  return if $scout;
  my $pause = 1000 + rest_after($took);
  # Without its client, an entry is followed until nothing is at work for it.
  my @left = grep { !$since{$_} && $of_systemd{$_}[0] != ${DOOMED} } keys %of_systemd;
  push(@due, grep { $left_by_client{$_} != $of_systemd{$_} || $now - $scouted_at{$_} > $pause } @left);
  push(@due, grep { $of_systemd{$_}[0] == ${DOOMED} && !$is_traced{$_} && $now - $scouted_at{$_} > 1000 }
    keys %of_systemd);
  %left_by_client = map { $_ => $of_systemd{$_} } @left;
  my $may_be_followed = !%of_systemd || grep { run_of(split) ne '-' } keys %followers;
  return if !@due && !(%followers && $may_be_followed && $now > $sent_at + $pause);
  $sent_at = $now;
  pipe($news, my $to_guard) or return;
  $scouted_at{$_} = $now for @due;
  ($scout, $unread) = (fork() // return, '');
  setpgrp($scout, $scout);
  return if $scout;
  close($_[0]);
  tell_tasks($to_guard, map { $_ => $of_systemd{$_} } @due);
  exit 0;
}
sub end_scout { hear_scout(); kill('KILL', -$scout) if $scout; $scout = 0 }
# A pattern, because a task that is queued has no cgroup yet.
sub cgroup_of_unit {
  my ($manager, $unit) = split(' ', $_[0]);
  my $root = quotemeta((get('/proc/1/cgroup') =~ m{^0::(.*)/init\.scope$}m)[0]);
  my $slices = '(?:/[^/\n]+\.slice)*';
  my $users = $manager eq '--system' ? '' : '/user@' . owner_of($manager) . "\\.service$slices";
  return "$root$slices$users/_?" . quotemeta($unit);
}
sub text_of_unit {
  my ($manager, $unit) = @_;
  my ($kind, $runtime) = (substr($manager, 2), runtime_of($manager));
  my @folders = map { "$_/systemd/$kind" } "$ENV{HOME}/.config", qw(/etc /run /usr/local/lib /usr/lib /lib);
  return '' if -e "/etc/systemd/$kind/$unit.d/zz-leasehold.conf";
  my @names = ($unit, $unit =~ s/\@.*\./\@./r);
  return join("\n", map { my $folder = $_; map { get("$folder/$_") } @names } @folders, "$runtime/transient");
}
# Before the scout has named anything, the files stand in: the units themselves, and any task that has begun since the
# first of their calls.
sub suspects_of {
  my ($manager, @keys) = @_;
  my %is_named = map { $_ => 1 } @keys;
  my ($since) = sort { $a <=> $b } grep { $_ } map { $of_systemd{$_}[2] } grep { /^$manager / } @keys;
  $since && opendir(my $folder, runtime_of($manager) . '/units') or return;
  my @begun = grep { has_begun_since($since, $manager, $_) } map { /^invocation:(.*\.service)$/ } readdir($folder);
  return map { "$manager $_" } grep {
    # Root opens no file of a user, which may be a pipe or a link to a device.
    my $text = /^(systemd-|dbus|leasehold)/ ? '' : stranger_of($manager) ? 'Type=oneshot' : text_of_unit($manager, $_);
    $text =~ /^\s*Type\s*=\s*oneshot/m || $is_named{"$manager $_"} && $text =~ /^\s*Exec(StartPre|Condition)\s*=/m;
  } @begun;
}
sub to_pause {
  my @unscouted = $has_answer ? () : grep { !$tasks_of{$_} } keys %of_systemd;
  return (map({ ($of_systemd{$_}[0] ? $_ : (), @{$tasks_of{$_} || []}) } keys %of_systemd),
    map { suspects_of($_, @unscouted) } managers_of(@unscouted));
}
# su takes a task's main process to a login session, which may be younger than the scout's last look.
sub sessions_of_runs {
  my %is_run = map { $_ => 1 } grep { $_ ne '-' } @_;
  %is_run && opendir(my $folder, '/proc') or return;
  return map {
    my ($scope) = get("/proc/$_/cgroup") =~ m{^0::(.*/session-\w+\.scope)$}m;
    $scope && $is_run{variable_of($_, 'INVOCATION_ID') // ''} ? quotemeta($scope) : ();
  } grep { /^\d+$/ } readdir($folder);
}
# systemd waits until a child of its own has run its program. So that child must not be stopped, and no cgroup frozen.
sub pause_units {
  my @following = grep { has_begun_since($followers{$_}[0], split) } keys %followers;
  my %is_awaited = map { $_ => 1 } @following, to_pause();
  # A server is named with the process of its command.
  my (@cgroups, @commands, @runs);
  for my $task (keys %is_awaited) {
    my ($cgroup, $command) = (cgroup_of_unit($task), (split(' ', $task))[2]);
    push(@cgroups, $cgroup) if !defined $command;
    push(@runs, run_of(split(' ', $task))) if !defined $command;
    # su takes it to a login session.
    push(@commands, $command)
      if $command && get("/proc/$command/cgroup") =~ m{^0::($cgroup|.*/session-\w+\.scope)(/|$)}m;
  }
  # A process may have forked since the search.
  for my $round (1 .. 5) {
    # The first pause does not wait for this search.
    push(@cgroups, sessions_of_runs(@runs)) if $round == 2;
    my @found = grep { get("/proc/$_/comm") ne "systemd\n" } processes_in(\@cgroups, @commands);
    # A person's pause must outlast this one.
    @found = grep { $is_paused{$_} || (status_of($_))[0] ne 'T' || is_claimed($_) } @found;
    pause(@found);
    last if !grep({ !$is_paused{$_}++ } @found) && ($round > 1 || !@runs);
  }
}
sub resume_units { resume(keys %is_paused); %is_paused = () }
my ($passes, %is_told);
# One pass at the job's end. It returns the names of the units that were still there.
sub end_units {
  my ($look_at, $has_time) = @_;
  $before_answer = sub {
    while ((my $left = kill_at() - now()) > 0) { return if is_readable($_[0], $left / 1000) }
    do { pause_units() } until is_readable($_[0], 0.1);
  };
  $before_kill = \&bar_followers;
  my @units = units_left($look_at, $has_time);
  cancel_followers();
  $has_answer = 1 if !$is_unanswered && !$has_time;
  # The next pass kills if the deadline has come during this one, or a task follows one that was killed.
  my $awaits_next = $passes < 6 && %followers;
  $passes++ if !$has_time;
  resume_units() if !$is_unanswered && !(@units && ($has_time || $awaits_next));
  report('cancelled', $_) for splice(@cancelled);
  report('scope', $_) for grep { /\.scope$/ && !$is_told{$_}++ } @units;
  return @units;
}`;
