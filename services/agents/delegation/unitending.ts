/** Ends the units that work for a job or a member, with their login sessions. Guards do that too (G13, G14). */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { GUARDS_LOCK, PERL_CGROUPS, SYSTEM_CALLS } from "../perl.ts";
import { variablesOfJob } from "./leasemarks.ts";
import { PERL_QUESTIONS } from "./unitquestions.ts";
import { PERL_AT_WORK } from "./unitsatwork.ts";

const LAST_RESORT_MS = 30_000;
const CLIENT = /^(systemctl|systemd-run|run0|docker|nerdctl|podman)/;

/**
 * A table has, by "MANAGER UNIT": 1 if the client waits beyond the start, 0, `DOOMED` or `WHILE_STARTING`; the run's id
 * or "-"; and when the client or else the unit was first seen, by systemd's clock.
 * The calls of systemctl do not grow with the number of tasks.
 */
export const PERL_ENDING = String.raw`
my (%of_systemd, %tasks_of, $before_answer, $is_unanswered, $has_timed_out, $is_scouting, @cancelled);
my ($asked_at, $before_kill);
${PERL_QUESTIONS}
${PERL_AT_WORK}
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
open(my $turn, '>>', '${GUARDS_LOCK}');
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
