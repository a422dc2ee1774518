/** The units that are still at work after a job's command, and whether the job can wait for them (G13). */
import { runOnUnits } from "../../services/agents/delegation/unitending.ts";

/** The holder of that lease may be waiting for this job, on any machine and through any units. */
const PATIENCE_MS = 30_000;

export const describeOverdue = (unit: string): string =>
  `${unit} has waited ${PATIENCE_MS / 1000} s for another lease, whose holder may wait for this job, so it is ` +
  "cancelled; to run it apart from the job, name it like OnSuccess=next@%n.service";

/**
 * A job must not wait for a follower that may fail for ever. Nor must it wait for a unit that waits for the job: by
 * asking for the lease in a follower's call, or behind the job's own unit.
 */
const LIST_LEFT = String.raw`
my %all = units_at_work();
my ($own) = get('/proc/self/cgroup') =~ m{^0::.*/([^/]+\.service)$}m;
my %following = followers_at_work();
for my $key (sort keys %all) {
  my ($state, $manager, $unit) = ($all{$key} || {}, split(' ', $key));
  my @marks = map { "$_ $unit" } $all{$key} ? marks_of(processes_of_units($state)) : ();
  my $is_stuck = $all{$key} && awaits_lease($state) || $state->{Job} && $state->{ActiveState} =~ /^(inactive|failed)$/
    && grep({ $_ eq $own } busy_services($manager)) && grep { $_ eq $own } services_before($manager, $unit);
  my $is_overdue = grep { index(" $ENV{OVERDUE} ", " $_ ") >= 0 } @marks;
  my $is_follower = exists $following{$key} && !is_retry($state);
  print($is_stuck ? 'stuck' : $is_overdue ? 'overdue' : $is_follower ? 'follows' : 'left', " $unit$/");
  print("mark $_$/") for @marks;
  stop_all(\%all, $key) if $is_stuck || $is_overdue;
}`;

export interface LeftUnits {
  readonly all: readonly string[];
  /** Those that the job waits for. */
  readonly followers: readonly string[];
  /** These wait for the job, and are stopped. */
  readonly stuck: readonly string[];
  /** These have waited too long for another lease, and are stopped. */
  readonly overdue: readonly string[];
}

/** Returns the function for each look. Its `reports` are as the guard has given them. */
export function watchLeftUnits(
  lease: string,
): (reports: readonly string[], now: number) => Promise<LeftUnits> {
  /** By "w:MARK UNIT". A look may fall between two tries, so only the lease's grant ends a wait. */
  const waitingSince = new Map<string, number>();
  return async (reports, now) => {
    const due = [...waitingSince].filter(([, since]) => now - since >= PATIENCE_MS).map(([wait]) => wait);
    const listing =
      reports.length === 0 ? "" : await runOnUnits(reports, LIST_LEFT, lease, { OVERDUE: due.join(" ") });
    const linesOf = (kinds: string): string[] =>
      listing.match(new RegExp(`(?<=^(?:${kinds}) ).+$`, "gm")) ?? [];
    for (const mark of linesOf("mark")) {
      if (mark.startsWith("h")) waitingSince.delete(`w${mark.slice(1)}`);
      else if (!waitingSince.has(mark)) waitingSince.set(mark, now);
    }
    return {
      all: linesOf("follows|left"),
      followers: linesOf("follows"),
      stuck: linesOf("stuck"),
      overdue: linesOf("overdue"),
    };
  };
}
