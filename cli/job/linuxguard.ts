/**
 * The job guard on Linux (G13). `job.ts` describes its messages.
 *
 *   leasehold ── relay ── guard ── command
 *
 * The relay and the guard are subreapers, so every process of the job remains their descendant, and the job is over
 * when they have no child. The guard has a session of its own and holds the deadline. The relay stays in the process
 * group of `leasehold`, passes signals on, and kills the job if the guard is killed.
 */
import { PERL_CGROUPS, PERL_CLOCK, SYSTEM_CALLS } from "../../services/agents/perl.ts";
import { PERL_BARRIER } from "./barrier.ts";
import { PERL_CALLS } from "./calls.ts";
import { PERL_CLIENTS } from "./clients.ts";
import { PERL_CONTAINER } from "./container.ts";
import { PERL_MOUNTS } from "./mounts.ts";
import { PERL_SCOUT } from "./scout.ts";
import { PERL_UNITS } from "./units.ts";

/**
 * Its arguments are its two descriptors, the job's cgroup, the cgroup for guards, the job's action for SIGHUP, the
 * main process of the unit, and the job's limit of open files. It does without the cgroups that it may not use.
 */
export const LINUX_GUARD = String.raw`
my ($orders_fd, $signals_fd, $cgroup, $home, $at_hangup, $unit_main, $open_files) = @ARGV;
my ($clock_gettime, $prctl, $setsid) = (${SYSTEM_CALLS.clock}, ${SYSTEM_CALLS.prctl}, ${SYSTEM_CALLS.setsid});
my ($PR_SET_PDEATHSIG, $PR_SET_CHILD_SUBREAPER, $WNOHANG, $ENOENT) = (1, 36, 1, 2);
# Without the product's name, so that "pkill -f leasehold" leaves it to do its work.
$0 = 'job-guard';
${PERL_CLOCK}
${PERL_CGROUPS}
${PERL_CONTAINER}
${PERL_UNITS}
${PERL_BARRIER}
${PERL_SCOUT}
${PERL_CLIENTS}
${PERL_MOUNTS}
${PERL_CALLS}
sub now { return clock() * 10 }
sub limit_open_files {
  my ($RLIMIT_NOFILE, $limits) = (7, "\0" x 16);
  syscall(${SYSTEM_CALLS.prlimit}, 0, $RLIMIT_NOFILE, 0, $limits) == 0 or return;
  substr($limits, 0, 8) = pack('Q', $open_files);
  syscall(${SYSTEM_CALLS.prlimit}, 0, $RLIMIT_NOFILE, $limits, 0);
}
sub adopt_orphans { return syscall($prctl, $PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) == 0 }
sub is_readable { vec(my $set = '', fileno($_[0]), 1) = 1; return select($set, undef, undef, $_[1]) > 0 }
sub cgroup_of { return (get("/proc/$_[0]/cgroup") =~ m{^0::(.*?)/?$}m)[0] . '/' }
sub status_of { return get("/proc/$_[0]/stat") =~ /.*\) (\S) (\d+) (\d+) (\d+) (-?\d+)/s }
# The /proc of another PID namespace would name the wrong processes.
exit 1 if readlink('/proc/self') ne $$ || clock() >= 9e15 || !adopt_orphans();
my (undef, undef, $our_group, $our_session, $terminal) = status_of($$);
open(my $orders, '+<&=', $orders_fd) && open(my $signals, '<&=', $signals_fd) or exit 1;
sub leave_streams {
  open(STDIN, '<', '/dev/null') or close(STDIN);
  open($_, '>', '/dev/null') or close($_) for *STDOUT, *STDERR;
}
# A leasehold that is stopped reads nothing, and the deadline does not wait for it.
my ($MSG_DONTWAIT, $EAGAIN, @unsent) = (0x40, 11);
sub send_reports { shift(@unsent) while @unsent && (send($orders, $unsent[0], $MSG_DONTWAIT) || $! != $EAGAIN) }
sub report { push(@unsent, "@_\n"); send_reports() }

my $guard;
sub children_of { return split(' ', get("/proc/$_[0]/task/$_[0]/children")) }
sub descendants {
  opendir(my $folder, '/proc') or return;
  my %children;
  # With hidepid, /proc hides a user's own setgid programs. Their children show here once they are orphans.
  for my $parent ($$, $guard || ()) {
    for my $pid (grep { !status_of($_) } children_of($parent)) {
      my $group = getpgrp($pid);
      my $session = $group == $pid ? 0 : $our_session;
      push(@{$children{$parent}}, { pid => $pid, state => '?', group => $group, session => $session });
    }
  }
  for my $pid (grep { /^\d+$/ } readdir($folder)) {
    my ($state, $parent, $group, $session) = status_of($pid) or next;
    push(@{$children{$parent}}, { pid => $pid, state => $state, group => $group, session => $session });
  }
  my @found = @{delete $children{$$} || []};
  for (my $i = 0; $i < @found; $i++) { push(@found, @{delete $children{$found[$i]{pid}} || []}) }
  return @found;
}
sub remove_cgroup {
  my ($place) = @_;
  opendir(my $folder, $place) or return;
  remove_cgroup("$place/$_") for grep { !/^\.\.?$/ && -d "$place/$_" } readdir($folder);
  rmdir($place);
}
# An orphan in a container, as after lxc-attach, goes to that container's first process. The job therefore has a tag
# in two forms. One is its soft limit of the resident set, which Linux does not enforce. The other is its timer slack,
# which outlasts su. A slack that it has inherited may be the tag of another job or a member (tags.ts), and stays.
my ($RLIMIT_RSS, $PR_SET_TIMERSLACK) = (5, 29);
my $limit = (1 << 62) + (int(rand(1 << 30)) << 22) + $$;
my $slack = get('/proc/self/timerslack_ns') == 50000 ? 50002 + 10 * ($$ % 4999) + 2 * (int($$ / 4999) % 4) : -1;
sub take_tag {
  syscall($prctl, $PR_SET_TIMERSLACK, $slack, 0, 0, 0) if $slack > 0;
  my $limits = "\0" x 16;
  return if syscall(${SYSTEM_CALLS.prlimit}, 0, $RLIMIT_RSS, 0, $limits) != 0;
  $limits = pack('QQ', $limit, (unpack('QQ', $limits))[1]);
  syscall(${SYSTEM_CALLS.prlimit}, 0, $RLIMIT_RSS, $limits, 0);
}
sub birth_of { return (get("/proc/$_[0]/stat") =~ /.*\) (?:\S+ ){19}(\d+)/s)[0] }
my ($namespace, $born, @orphans) = (readlink('/proc/self/ns/pid') // '', birth_of($$));
sub is_in_container {
  my ($pid) = @_;
  return readlink("/proc/$pid/ns/pid") ne $namespace
    && (get("/proc/$pid/limits") =~ /^Max resident set +$limit /m || get("/proc/$pid/timerslack_ns") eq "$slack\n")
    && birth_of($pid) >= $born
    # That first process may never reap.
    && get("/proc/$pid/status") !~ /^State:\s+Z.*^Threads:\s+1$/ms;
}
# It searches only when those that it knows are gone, or for a kill.
sub find_orphans {
  @orphans = $_[0] ? () : grep { is_in_container($_) } @orphans;
  if (!@orphans && opendir(my $folder, '/proc')) {
    @orphans = grep { /^\d+$/ && is_in_container($_) } readdir($folder);
  }
  return scalar(@orphans);
}
my ($job, $code, $sentinel);
# It only keeps a user's namespaces. Without it, all Podman of that user fails after a kill.
sub is_pause_of_podman {
  return (get("/proc/$_[0]/cmdline") eq "catatonit\0-P\0" || get("/proc/$_[0]/comm") eq "podman pause\n")
    && (status_of($_[0]))[1] == $$ && get("/proc/$_[0]/status") =~ /^NSpid:\s+\d+$/m && !children_of($_[0]);
}
sub has_only_pauses {
  my @children = children_of($$);
  is_scout($_) || is_pause_of_podman($_) or return 0 for @children;
  return @children > 0;
}
# Returns whether a child is left.
sub reap {
  while ((my $pid = waitpid(-1, $WNOHANG)) >= 0) {
    return !has_only_pauses() if $pid == 0;
    $code //= $? & 127 ? 128 + ($? & 127) : $? >> 8 if $pid == $job;
  }
  return 0;
}
# All else needs processor time that the job may be using up, and a search of /proc needs much of it.
sub pause_job {
  kill('STOP', -$job) if $job && !defined $code;
  my @pids = grep { !is_scout($_) && !is_pause_of_podman($_) } children_of($$);
  for (my $depth = 0; @pids && $depth < 20; $depth++) {
    # A group of its own holds only the job, because nothing else knows of it.
    kill('STOP', getpgrp($_) == $_ ? -$_ : $_) for @pids;
    @pids = map { children_of($_) } @pids;
  }
}
sub end_job {
  my ($began, $has_reported) = (now(), 0);
  pause_job();
  look_at_clients($began + 20, 1);
  end_scout();
  kill_cgroup($cgroup) if $cgroup;
  kill('KILL', -$job, $job) if $job && !defined $code;
  kill('KILL', grep { is_in_container($_) } @orphans);
  pause_units() if now() >= kill_at();
  my $is_left = reap() || find_orphans(1);
  my $look_at_each = sub { look_at_process($_, 1) for @_ };
  while ($is_left) {
    # A process that hangs in the kernel must not keep the rest of the job alive.
    if (now() >= kill_at() && now() > $began + 200) { has_containers_left(); end_units($look_at_each, 0) }
    select(undef, undef, undef, $has_reported ? 0.2 : 0.001);
    kill_cgroup($cgroup) if $cgroup;
    my @left = grep { !is_pause_of_podman($_->{pid}) } descendants();
    # A process that forks cannot outrun a signal to its group. A session that the job has made holds nothing else.
    kill('KILL', $_->{pid}, $_->{session} == $our_session ? () : -$_->{group}) for @left;
    @left = map { $_->{pid} } grep { $_->{state} ne 'Z' } @left;
    $is_left = reap() + find_orphans(1);
    kill('KILL', @orphans);
    @left = @orphans if !@left;
    report('survivors', @left) if $is_left && @left && now() > $began + 2000 && !$has_reported++;
  }
  remove_cgroup($cgroup) if $cgroup;
  for (my ($tries, %is_seen) = 0; ; ) {
    my $has_time = now() < kill_at();
    my ($has_guests, @units) = (has_containers_left() ? 1 : 0, end_units($look_at_each, $has_time));
    # During that pass, leasehold may have named a task and then hidden it by a stop.
    listen_until(0) if !$guard;
    last if !$has_guests && !has_units() && !@units;
    # A unit's ExecStopPost= and a server's ExecStartPre= may run for as long as the lease is certain.
    next if !$has_guests && $has_time;
    # A unit's end takes three passes, and may start another.
    $tries = -2 if grep { !$is_seen{$_}++ } @units;
    report('survivors', @units) if ++$tries == 3;
    sleep(1) if $tries > 1;
  }
  notice_mounts();
  lift_barriers();
  end_restarted_podmans();
  secure_podmans();
  tidy_podmans();
}

my @CAUGHT = qw(INT TERM HUP QUIT USR1 USR2 ALRM PIPE);
my %got;
$SIG{$_} = sub { $got{$_[0]} = 1 } for @CAUGHT;
$SIG{CHLD} = sub {};
$guard = fork() // exit 1;
if ($guard) {
  $SIG{$_} = 'IGNORE' for qw(TSTP TTIN TTOU);
  leave_streams();
  my $is_open = 1;
  until (waitpid($guard, $WNOHANG)) {
    if (!$is_open) { waitpid($guard, 0); last }
    kill('CONT', $guard);
    next if !is_readable($signals, 0.1);
    my $length = sysread($signals, my $lines, 4096) // next;
    if (!$length) { $is_open = 0; kill('CONT', $guard) }
    while ($lines =~ /^SIG(\w+) (\d+) (\d)$/mg) {
      my ($signal, $command, $is_forced) = ($1, $2, $3);
      # systemd signals the main process first, and then all others of the unit.
      if ($unit_main == getppid() && !$is_forced) {
        select(undef, undef, undef, 0.25) if !$got{$signal};
        if (delete $got{$signal}) {
          # su and sudo leave the unit for a login session.
          my @apart = grep { index(cgroup_of($_->{pid}), cgroup_of($$)) != 0 } descendants();
          kill($signal, $_->{pid}) for grep { $_->{group} == $command } @apart;
          next;
        }
      }
      kill($signal, -$command);
      # What the terminal or a shell has sent to the whole group, the job has got already.
      next if delete $got{$signal} && !$is_forced || !$terminal;
      kill($signal, $_->{pid}) for grep { $_->{group} == $our_group } descendants();
    }
  }
  # A guard that has ended in order has seen to the containers.
  delete $ENV{ENGINE} if $? == 0;
  end_job();
  exit 0;
}

close($signals);
adopt_orphans();
my ($input, $deadline, $is_asking, $ask_at, $is_ordered, $is_closed, $is_throttled, @words) = ('', 0, 0, 0, 0);
sub kill_at { return $deadline - (has_containers() || has_units() || $is_throttled ? $ENV{EARLIER} : 0) }
sub listen_until {
  send_reports();
  if (!$is_asking && now() >= $ask_at) { $is_asking = 1; report('now', int(now())) }
  my $wait = (!$is_asking && $ask_at < $_[0] ? $ask_at : $_[0]) - now();
  # Ten times a second at least: this timer stands still while the machine is suspended, the deadline does not.
  return if !is_readable_before_call($orders, $wait <= 0 ? 0 : $wait > 100 ? 0.1 : $wait / 1000);
  my $length = sysread($orders, $input, 65536, length $input);
  $is_ordered = $is_closed = 1 if !$length;
  while ($input =~ s/^(\w+) ?(.*)\n//) {
    my ($order, $rest) = ($1, $2);
    @words = map { pack('H*', $_) } split(/,/, $rest, -1) if $order eq 'run';
    adopt_unit(split(' ', $rest)) if $order eq 'unit';
    $sentinel = $rest if $order eq 'sentinel';
    $is_ordered = 1 if $order eq 'finish';
    next if $order ne 'until';
    $deadline = $rest if $rest > $deadline;
    my $pause = (kill_at() - now()) / 8;
    ($is_asking, $ask_at) = (0, now() + ($pause < 5 ? 5 : $pause));
  }
}
listen_until(9e15) until $is_ordered || now() < $deadline;
exit 0 if $is_ordered;

pipe(my $gate, my $opener) or exit 1;
$cgroup = '' if !mkdir($cgroup);
$SIG{$_} = $_ eq 'HUP' ? $at_hangup : 'DEFAULT' for @CAUGHT;
$job = fork() // exit 1;
if (!$job) {
  close($opener);
  syscall($prctl, $PR_SET_PDEATHSIG, 9, 0, 0, 0);
  put("$cgroup/cgroup.procs", "0\n") if $cgroup;
  take_tag();
  # With a terminal, the job stays in the shell's process group, as every other command of a pipeline does.
  syscall($setsid) if !$terminal;
  report('started', $$, $limit, $slack);
  close($orders);
  sysread($gate, my $go, 1) && now() < $deadline or kill('KILL', $$);
  %ENV = map { split(/=/, $_, 2) } splice(@words, 0, shift(@words));
  limit_open_files() if $open_files;
  exec { $words[0] } @words;
  my $error = $!;
  print STDERR "leasehold: $words[0] could not be started: $error\n";
  exit($error == $ENOENT ? 127 : 126);
}
$SIG{$_} = 'IGNORE' for @CAUGHT;
syscall($setsid);
leave_streams();
chdir('/');
# Outside the cgroup of a unit, the guard is neither frozen nor killed with it.
mkdir($home), put("$home/cgroup.procs", "0\n") || report('confined', $$) if $home;
# The job and its guard share that, and a hundred busy workers would leave the guard nothing.
sub has_cpu_quota {
  my $own = get('/proc/self/cgroup');
  my ($old) = $own =~ /^\d+:(?:\w+,)*cpu(?:,\w+)*:(.*)/m;
  my ($place, $file) = $old ? ("/cpu$old", 'cpu.cfs_quota_us') : (($own =~ /^0::(.*)/m)[0], 'cpu.max');
  do { return 1 if get("/sys/fs/cgroup$place/$file") =~ /^\d/ } while $place =~ s{/[^/]*$}{};
  return 0;
}
# A unit's SystemCallFilter= may punish that with death.
if (!$unit_main || get('/proc/self/status') !~ /^Seccomp:\s*2/m) {
  take_precedence();
  $is_throttled = getpriority(0, 0) > -20 && has_cpu_quota();
  setpriority(0, $job, 15) if $is_throttled && getpriority(0, $job) < 15;
}
report('throttled') if $is_throttled;
# Without precedence, the guard waits for a processor as long as each busy worker does.
my $processors = unpack('%32b*', pack('H*', get('/proc/self/status') =~ /^Cpus_allowed:\s*(\S+)/m && $1 =~ tr/,//dr));
sub notice_crowd {
  return if $is_throttled || getpriority(0, 0) == -20 || (get('/proc/loadavg') =~ m{(\d+)/})[0] <= 4 * $processors;
  $is_throttled = 1;
  report('throttled');
}
watch_for_calls();
syswrite($opener, '.');
# The kernel cuts a name at 15 characters.
sub name_of {
  my $name = get("/proc/$_[0]/comm") =~ s/\n//r;
  return length($name) == 15 && get("/proc/$_[0]/cmdline") =~ m{(?:^|[/\0])(\Q$name\E[^/\0 ]*)} ? $1 : $name;
}
# Only a few of its own children, because a search of /proc could delay the kill.
sub names_of_children {
  my @children = grep { !is_scout($_) } children_of($$);
  @children = @orphans if !@children;
  return map { (name_of($_) || $_) =~ s/\n//r =~ s/[^!-~]/?/gr } splice(@children, 0, 10);
}
# The command may be a client that returns at once, because its unit has failed and will be tried again.
my ($young_until, $is_running, $has_exited, $look_at) = now() + 100;
while (($is_running = reap() || find_orphans() || start_stand_in($orders)) && !$is_ordered && now() < kill_at()) {
  my $is_young = now() < $young_until && !has_units();
  look_at_newest() if is_alert();
  note_logins(monotonic_micros()) if is_alert() && has_units();
  if ($is_young || now() >= $look_at) {
    my $began = now();
    notice_crowd();
    notice_mounts();
    look_at_clients(kill_at());
    look_at_newest() if unconfirmed_runs();
    note_logins(monotonic_micros()), send_scout($orders) if has_units();
    $look_at = now() + (now() - $began > 5 ? 500 : 50);
  }
  report('exited', names_of_children()) if defined $code && !$has_exited++;
  listen_until($is_young || is_alert() ? now() + 2 : kill_at());
}
my $is_late = now() >= kill_at() && ($is_running || $code == 137);
end_job();
kill('KILL', $sentinel) if $sentinel && get("/proc/$sentinel/environ") =~ /(^|\0)GUARD=$$\0/;
report('ended', $code, $is_late ? 1 : 0);
# A late answer must find this end open, or its writer would drop that line unread.
listen_until(9e15) until $is_closed;
`;
