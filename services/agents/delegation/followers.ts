/**
 * The followers of a job's units: the tasks that their end may start by OnFailure= or OnSuccess=, however indirectly
 * (G13). systemd does not say who has started a run, and a second call or reset-failed erases a failure. So the
 * followers are read from the units' settings alone, and each run that has begun since the call counts.
 */
import { PERL_MARKS } from "./leasemarks.ts";

/** The guard sees a call a little after it was made. */
const SLACK_MICROS = 1_000_000;

/**
 * A part of `PERL_ENDING`. `%followers` has, by "MANAGER UNIT", the time from which a run counts, and 1 for a server,
 * of which only the preparation does. It stays empty for a member, whose followers `apply` has judged.
 */
export const PERL_FOLLOWERS = String.raw`
# An instance with its name only reports on it.
sub named_after {
  my ($manager, $unit) = @_;
  my ($name, $state) = ($unit =~ s/\.\w+$//r, $last_state{"$manager $unit"} || {});
  return grep { !/\@\Q$name\E\./ } split(' ', "$state->{OnSuccess} $state->{OnFailure}");
}
${PERL_MARKS}
my (%is_held, $has_taker);
# Such a follower waits for the job's end, so the job must not wait for it. A job inside another holds that lease too.
sub awaits_lease {
  my @marks = marks_of(processes_of_units(@_)) or return 0;
  for (my $pid = %is_held ? 0 : $$; $pid > 1; ($pid) = get("/proc/$pid/stat") =~ /.*\) \S (\d+)/s) {
    $is_held{substr($_, 2)} = 1 for "h:$ENV{LEASE_MARK}", marks_of($pid);
  }
  return scalar(grep { !/^r/ && $is_held{substr($_, 2)} } @marks);
}
sub note_follower {
  my ($key, $since, $is_server) = @_;
  $followers{$key} = [$since, $is_server] if !$followers{$key} || $since < $followers{$key}[0];
}
# Returns whether systemd has answered.
sub trace_followers {
  my ($manager, $since, @called) = @_;
  my (%is_seen, %is_named, $is_booting);
  my $with_needs = sub {
    my @given = states_of($manager, @_) or return;
    my @needs = grep { /\.(service|target|mount)$/ && !$is_seen{$_}++ } needs_of($manager, @_);
    # What was up before the call is not started, and does not end with the job.
    my $is_old = sub { $_->{ActiveState} eq 'active' && $_->{ActiveEnterTimestampMonotonic} < $since };
    return (@given, grep { !$is_old->() } @needs ? states_of($manager, @needs) : ());
  };
  my @level = $with_needs->(@called);
  %is_seen = ();
  while (!$has_timed_out) {
    my @next = grep { !$is_named{$_}++ } map { named_after($manager, $_->{Id}) } @level or return 1;
    $is_booting //= ask_systemd($manager, 'is-system-running') =~ /^(initializing|starting)/;
    @level = $with_needs->(@next);
    for my $state (grep { $_->{Type} eq 'oneshot' || $_->{ExecCondition} || $_->{ExecStartPre} } @level) {
      next if is_machines($manager, $state, $is_booting && !$is_named{$state->{Id}} ? 9e15 : 0);
      note_follower("$manager $state->{Id}", $since, is_server($manager, $state) + 0);
    }
  }
  return 0;
}
# The services that are queued, starting or stopping. One call, because a follower may just hand on to the next.
sub busy_services {
  my ($manager) = @_;
  my $listed = ask_systemd($manager, qw(list-units --type=service --plain --full));
  return $listed =~ /^\s*(\S+\.service) +\S+ +(?:(?:de)?activating|inactive|failed +failed +start) /mg;
}
# The search is long, and needless once the call is over and no service is busy.
sub trace_calls {
  my ($is_at_work) = @_;
  return if !$ENV{LEASE_MARK};
  for my $manager (managers_of(keys %of_systemd)) {
    my @keys = grep { /^$manager / && $of_systemd{$_}[2] && !$is_traced{$_} } keys %of_systemd or next;
    next if !$is_at_work && !(my @busy = (busy_services($manager), lingering_services($manager))) && !$has_timed_out;
    my ($first) = sort { $a <=> $b } map { $called_since{$_} // $of_systemd{$_}[2] } @keys;
    next if !trace_followers($manager, $first - ${SLACK_MICROS}, map { (split)[1] } @keys);
    $is_traced{$_} = 1 for @keys;
  }
}
sub services_before {
  return ask_systemd($_[0], qw(list-dependencies --after --all --plain --full --), $_[1]) =~ / (\S+\.service)$/mg;
}
# As units_at_work.
sub followers_at_work {
  my %found;
  for my $manager (managers_of(keys %followers)) {
    my @keys = grep { /^$manager / } keys %followers or next;
    my %lingers = map { $_ => 1 } my @ended = lingering_services($manager);
    my @busy = grep { $followers{"$manager $_"} } busy_services($manager), @ended;
    my @states = @busy ? states_of($manager, @busy) : ();
    $found{$_} = undef for $has_timed_out ? @keys : ();
    my %is_taker = map { $_->{Id} => 1 } grep { awaits_lease($_) } @states;
    $has_taker = 1 if %is_taker;
    for my $state (grep { !$is_taker{$_->{Id}} } @states) {
      my ($key, $is_queued) = ("$manager $state->{Id}", scalar($state->{ActiveState} =~ /^(inactive|failed)$/));
      next if !$is_queued && $state->{InactiveExitTimestampMonotonic} <= $followers{$key}[0];
      next if $lingers{$state->{Id}} && is_over($state)
        && ($followers{$key}[1] || !has_remains($state, $followers{$key}[0] + ${SLACK_MICROS}));
      next if $is_queued && %is_taker && grep { $is_taker{$_} } services_before($manager, $state->{Id});
      # One that has ended since the list may have started the next, so it causes another look.
      $found{$key} = { %$state, is_server => $followers{$key}[1] }
        if is_at_work($state) || is_over($state) || $state->{Type} eq 'oneshot' && $state->{RemainAfterExit} eq 'no';
    }
  }
  return %found;
}
# Their queued start fails with these units of a job, also through other tasks.
sub servers_behind {
  my ($states, @keys, @servers) = @_;
  for my $manager ($ENV{LEASE_MARK} ? managers_of(@keys) : ()) {
    my (@level, %is_seen) = @$states{grep { /^$manager / } @keys};
    while (my @users = grep { !$is_seen{$_}++ } map { split(' ', "$_->{RequiredBy} $_->{BoundBy}") } @level) {
      @level = grep { $_->{Job} && $_->{ActiveState} =~ /^(inactive|failed)$/ } states_of($manager, @users);
      push(@servers, map { $_->{Id} } grep { $_->{Id} =~ /\.service$/ && $_->{Type} ne 'oneshot' } @level);
    }
  }
  return @servers;
}
sub forget_followers { %followers = (); %is_traced = () }`;
