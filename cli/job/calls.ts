/**
 * A call of systemd may be over between two looks of the guard, and leave a retry or a follower (G13). So the kernel
 * wakes the guard whenever a client's program is opened, and the guard then looks at the newest processes.
 */
import { SYSTEM_CALLS } from "../../services/agents/perl.ts";

/** The program is opened before the process has its name. */
const ALERT_MS = 40;
const NEWEST_PIDS = 40;

export const PERL_CALLS = String.raw`
my ($openings, $alert_until);
sub watch_for_calls {
  my ($IN_CLOEXEC, $IN_OPEN, $IN_MOVED_TO) = (0x80000, 0x20, 0x80);
  my @programs = (-d '/run/systemd/system' ? qw(systemctl systemd-run) : (), $> ? () : qw(mount su runuser));
  return if !@programs || has_own_filter();
  my $descriptor = syscall(${SYSTEM_CALLS.inotify}, $IN_CLOEXEC);
  $descriptor >= 0 && open($openings, '<&=', $descriptor) or return undef $openings;
  for my $path (map { ("/usr/bin/$_", "/bin/$_", "/sbin/$_") } @programs) {
    syscall(${SYSTEM_CALLS.addWatch}, $descriptor, $path, $IN_OPEN);
  }
  # The opener of a login may be as brief.
  syscall(${SYSTEM_CALLS.addWatch}, $descriptor, my $sessions = '/run/systemd/sessions', $IN_MOVED_TO) if !$>;
}
sub is_alert { return now() < $alert_until }
# As is_readable, but a client's start ends the wait too.
sub is_readable_before_call {
  my ($handle, $seconds, $set) = (@_, '');
  vec($set, fileno($_), 1) = 1 for $handle, $openings || ();
  return 0 if select($set, undef, undef, $seconds) <= 0;
  my $has_news = $openings && vec($set, fileno($openings), 1) && sysread($openings, my $events, 4096);
  $alert_until = now() + ${ALERT_MS} if $has_news;
  return vec($set, fileno($handle), 1);
}
sub is_descendant {
  my ($pid) = @_;
  for (1 .. 100) { $pid = (status_of($pid))[1] or return 0; return 1 if $pid == $$ }
  return 0;
}
# A busy systemd may name a task only when its call is over. Until then, the files vouch for the run of a named one.
sub unconfirmed_runs { return grep { !$tasks_of{$_} && $of_systemd{$_}[1] ne '-' } keys %of_systemd }
sub is_named_task {
  my ($manager, $unit) = split(' ', $_[0]);
  return 0 if stranger_of($manager) || $of_systemd{$_[0]}[1] ne run_of($manager, $unit);
  my $text = text_of_unit($manager, $unit);
  return $text =~ /^\s*Type\s*=\s*oneshot/m && $text !~ /^\s*(RemainAfterExit|DefaultDependencies|Type\s*=\s*[^o\s])/m;
}
sub is_of_task {
  my ($pid) = @_;
  my @following = grep { !$followers{$_}[1] && has_begun_since($followers{$_}[0], split) } keys %followers;
  my @awaited = (grep({ is_named_task($_) } unconfirmed_runs()), map { @{$tasks_of{$_} || []} } keys %of_systemd);
  my $places = join('|', map { cgroup_of_unit($_) } grep { !/ \d+$/ } @following, @awaited);
  return $places && get("/proc/$pid/cgroup") =~ m{^0::(?:$places)(/|$)}m;
}
sub look_at_newest {
  my ($last) = get('/proc/loadavg') =~ /(\d+)$/;
  for my $pid ($last - ${NEWEST_PIDS} .. $last) {
    my ($program) = get("/proc/$pid/comm") =~ /^(systemctl|systemd-run|run0|mount|su|runuser)$/ or next;
    note_client($pid) if $program =~ /^(systemd-run|su|runuser)$/ && has_units() && !$run_of_command{$pid};
    next if $program =~ /^(su|runuser)$/;
    if ($program eq 'mount') { look_at_mount($pid) if !$> && is_descendant($pid) }
    elsif (is_descendant($pid) || is_of_task($pid)) { look_at_caller($pid, $program) }
  }
}`;
