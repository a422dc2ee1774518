/** The units that are still at work after a job's command, and whether the job can wait for them (G13). */
import { runOnUnits } from "../../services/agents/delegation/unitending.ts";
import { PERL_CALLERS } from "./units.ts";

/** As the time of a call, in microseconds since the boot. */
const ANY_RUN = 2_000_000;

/** Whether a unit asks for the lease of another job that waits for this one, through any number of units. */
const PERL_CIRCLES = String.raw`
my $leasehold = getppid();
sub user_of { return $> }
sub birth_of { return 0 }
sub now { return 0 }
${PERL_CALLERS}
sub family_of { return map { ($_, family_of(map { split(' ', get($_)) } glob("/proc/$_/task/*/children"))) } @_ }
sub awaits_this_job {
  my (@level, %is_seen) = family_of(@_);
  while (@level = grep { !$is_seen{$_}++ } @level) {
    return 1 if $is_seen{$leasehold};
    %of_systemd = ();
    for my $pid (@level) {
      look_at_caller($pid, "$1", 1) if get("/proc/$pid/comm") =~ /^(systemctl|systemd-run|run0)$/;
      # After its command, a job has only the stand-in that is named after one of its units.
      my ($unit) = get("/proc/$pid/cmdline") =~ /^\+?([^\s\0\/]+\.(?:service|target))[\0 ]*$/ or next;
      follow_unit($> ? '--user' : '--system', $unit, 0, '-', ${ANY_RUN});
    }
    my %found = units_at_work();
    @level = processes_of_units(grep { $_ } values %found);
  }
  return 0;
}
sub closes_circle {
  my %is_asked = map { s/^./h/r => 1 } @_ or return 0;
  my @holders = grep { grep { $is_asked{$_} } marks_of($_) } map { m{(\d+)$} } glob('/proc/[0-9]*') or return 0;
  # The search fills the tables with the other job's units.
  my $searcher = fork() // return 0;
  if (!$searcher) { forget_followers(); exit(awaits_this_job(@holders) ? 0 : 1) }
  return waitpid($searcher, 0) > 0 && $? == 0;
}`;

/**
 * A job must not wait for a follower that may fail for ever. Nor must it wait for a unit that waits for the job: by
 * asking for the lease in a follower's call, behind the job's own unit, or through another job.
 */
const LIST_LEFT = String.raw`
${PERL_CIRCLES}
my %all = units_at_work();
my ($own) = get('/proc/self/cgroup') =~ m{^0::.*/([^/]+\.service)$}m;
my %following = followers_at_work();
for my $key (sort keys %all) {
  my ($state, $manager, $unit) = ($all{$key} || {}, split(' ', $key));
  my @pids = $all{$key} ? processes_of_units($state) : ();
  my $is_stuck = $all{$key} && (awaits_lease($state) || closes_circle(grep { /^w/ } marks_of(@pids)))
    || $state->{Job} && $state->{ActiveState} =~ /^(inactive|failed)$/
    && grep({ $_ eq $own } busy_services($manager)) && grep { $_ eq $own } services_before($manager, $unit);
  my $kind = $is_stuck ? 'stuck' : exists $following{$key} && !is_retry($state) ? 'follows' : 'left';
  print("$kind $unit$/");
  stop_all(\%all, $key) if $is_stuck;
  for my $pid (@pids) {
    print("refused $key $pid$/") if grep { /^r:(.*)/ && ($is_held{$1} || closes_circle($_)) } marks_of($pid);
  }
}`;

const CANCEL = String.raw`my %all = map { $_ => states_of(split) } keys %of_systemd; stop_all(\%all, keys %all);`;
/** A unit that has been refused so often polls for the lease, which it cannot get while the job waits for it. */
const REFUSALS = 3;

/** By "MANAGER UNIT", the processes that were seen to be refused. */
export type Refusals = Map<string, Set<string>>;

/**
 * The units that are still at work for a job, and the followers among them that it can wait for. Those that are `stuck`
 * or `polling` wait for the job, and are stopped. Each of `reports` is as the guard has given it.
 */
export async function unitsLeftBy(reports: readonly string[], lease: string, refusals: Refusals) {
  const listing = reports.length === 0 ? "" : await runOnUnits(reports, LIST_LEFT, lease);
  const namesOf = (kinds: string): string[] =>
    listing.match(new RegExp(`(?<=^(?:${kinds}) )\\S+$`, "gm")) ?? [];
  for (const [, key = "", pid = ""] of listing.matchAll(/^refused (.*) (\d+)$/gm))
    refusals.set(key, (refusals.get(key) ?? new Set<string>()).add(pid));
  const polling = [...refusals].filter(([, pids]) => pids.size >= REFUSALS).map(([key]) => key);
  if (polling.length > 0) await runOnUnits(polling, CANCEL, lease);
  for (const key of polling) refusals.delete(key);
  return {
    all: namesOf("follows|left"),
    followers: namesOf("follows"),
    stuck: namesOf("stuck"),
    polling: polling.map((key) => key.split(" ")[1]!),
  };
}
