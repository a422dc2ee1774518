/**
 * The guard's own kill ends a unit, and so starts that unit's followers, perhaps at the last moment (G13). So the guard
 * first starts a barrier: a unit that is ordered before them and never finishes its start. systemd then only queues
 * them, and the guard cancels them at its leisure.
 */

/** In case the guard dies and never lifts it. */
const BARRIER_SECONDS = 120;

export const PERL_BARRIER = String.raw`
my (%is_barred, @barriers);
sub bar_followers {
  my $is_late = now() >= kill_at();
  # A server's preparation may run while the lease is certain.
  my @new = grep { ($is_late || !$followers{$_}[1]) && !$is_barred{$_}++ } keys %followers or return 0;
  # No pause reaches a task's container.
  has_containers_left() if $is_late;
  for my $manager (managers_of(@new)) {
    my @units = map { /^$manager (.*)/ } @new;
    my $name = "job-guard-$$-barrier-" . @barriers . '.service';
    my @order = map { 'Before=' . s/\\/\\\\/gr } @units;
    my @settings = (qw(Type=oneshot DefaultDependencies=no SuccessExitStatus=TERM), @order);
    my @options = (qw(--no-ask-password --no-block -G -u), $name, map { "-p$_" } @settings);
    ask_by('systemd-run', $manager, @options, 'sleep', ${BARRIER_SECONDS});
    push(@barriers, "$manager $name");
  }
  return 1;
}
# With OnFailureJobMode=replace-irreversibly, no stop replaces the start.
sub cancel_followers {
  my @queued = grep { $is_barred{$_} && $is_cut{$_} && $last_state{$_}{ActiveState} =~ /^(inactive|failed)$/ }
    keys %of_systemd;
  order_all(['cancel'], map { $last_state{$_}{Job} ? (split)[0] . " $last_state{$_}{Job}" : () } @queued);
}
sub lift_barriers { order_all([qw(stop --no-block)], splice(@barriers)) }`;
