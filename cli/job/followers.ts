/**
 * The tasks that the end of a job's units would start, by OnFailure= or OnSuccess= (G13). The guard's own kill is such
 * an end, and may come at the last moment. So the guard first starts a barrier: a unit that is ordered before those
 * tasks and never finishes its start. systemd then only queues them, and the guard cancels them at its leisure.
 */

/** In case the guard dies and never lifts it. */
const BARRIER_SECONDS = 120;

export const PERL_FOLLOWERS = `
my (%may_follow, %is_barred, @barriers);
sub followers_of {
  my ($manager, @level) = @_;
  my (%is_seen, %is_named, @tasks);
  while (my @next = grep { !$is_named{$_}++ } map { named_after($manager, $_, qw(OnSuccess OnFailure)) } @level) {
    @level = map { $_->{Id} }
      grep { !is_machines($manager, $_, $is_named{$_->{Id}} ? 0 : 9e15) && !is_server($manager, $_) }
      grep { $_->{Type} eq 'oneshot' } states_of($manager, @next, grep { !$is_seen{$_}++ } needs_of($manager, @next));
    push(@tasks, @level);
  }
  return map { "$manager $_" } @tasks;
}
# Those of the given units, and of each start that was seen to wait, because that fails with a task before it.
sub all_followers {
  my @keys = (@_, grep { $next_of{$_}{Job} } keys %next_of);
  return map { my $manager = $_; followers_of($manager, map { /^$manager (.*)/ } @keys) } qw(--system --user);
}
sub has_followers {
  return grep { named_after(split(' ', $_), qw(OnSuccess OnFailure)) } @_, grep { $next_of{$_}{Job} } keys %next_of;
}
my %has_barrier;
sub bar_followers {
  my @keys = grep { !$has_barrier{$_}++ } @_;
  return 0 if !@keys || !has_followers(@keys);
  # No pause reaches a task's container.
  has_containers_left() if now() >= kill_at();
  my @new = grep { !$is_barred{$_}++ } all_followers(@keys);
  $may_follow{$_} = 1 for @new;
  for my $manager (qw(--system --user)) {
    my @units = map { /^$manager (.*)/ } @new or next;
    my $name = "job-guard-$$-barrier-" . @barriers . '.service';
    my @settings = (qw(Type=oneshot DefaultDependencies=no SuccessExitStatus=TERM), map { "Before=$_" } @units);
    my @options = (qw(--no-ask-password --no-block -G -u), $name, map { "-p$_" } @settings);
    ask_by('systemd-run', $manager, @options, 'sleep', ${BARRIER_SECONDS});
    push(@barriers, "$manager $name");
  }
  return 1;
}
# With OnFailureJobMode=replace-irreversibly, no stop replaces the start.
sub cancel_followers {
  my @queued = grep { $is_barred{$_} && $is_cut{$_} && $next_of{$_}{ActiveState} eq 'inactive' } keys %of_systemd;
  order_all(['cancel'], map { $next_of{$_}{Job} ? (split)[0] . " $next_of{$_}{Job}" : () } @queued);
}
sub lift_barriers { order_all([qw(stop --no-block)], splice(@barriers)) }`;
