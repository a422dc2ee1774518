/** Ends the units that a user's job waits for, if systemd kills or freezes the job's own unit with its guard (G13). */
import { CLOCK_CALL, PERL_CGROUPS, PERL_CLOCK } from "../../services/agents/perl.ts";
import { PERL_BARRIER } from "./barrier.ts";
import { type Deadline, folderOfCgroup, type Sentinel, startSentinel } from "./scope.ts";
import { PERL_SCOUT } from "./scout.ts";
import { PERL_UNITS } from "./units.ts";

/** It hears the guard's reports. A guard that works does better, so it acts only for one that cannot. */
const SENTINEL = String.raw`
my ($clock_gettime, $input, $deadline, $is_closed, %reports) = (${CLOCK_CALL}, '', 0, 0);
${PERL_CLOCK}
${PERL_CGROUPS}
${PERL_UNITS}
${PERL_BARRIER}
${PERL_SCOUT}
sub now { return clock() * 10 }
sub kill_at { return 0 }
sub is_readable { vec(my $set = '', fileno($_[0]), 1) = 1; return select($set, undef, undef, $_[1]) > 0 }
sub status_of { return get("/proc/$_[0]/stat") =~ /.*\) (\S)/s }
sub has_containers_left { return 0 }
sub report {}
while (1) {
  vec(my $set = '', 0, 1) = $is_closed ? 0 : 1;
  if (select($set, undef, undef, 0.05) > 0) {
    $is_closed = !sysread(STDIN, $input, 65536, length $input);
    while ($input =~ s/^(.*)\n//) {
      my ($type, $manager, $unit, @rest) = split(' ', $1) or exit;
      if ($type eq 'unit') { $reports{"$manager $unit"} = "$manager $unit @rest" }
      elsif ($type eq 'over') { delete $reports{"$manager $unit"} }
      else { $deadline = $type }
    }
    next;
  }
  my ($state) = get("/proc/$ENV{GUARD}/stat") =~ /.*\) ([^ZX]) /s or last;
  my $stands_still = $state eq 'T' || get("$ENV{UNIT}/cgroup.events") =~ /^frozen 1/m;
  last if $stands_still && now() >= $deadline - $ENV{EARLIER};
}
follow_unit(split) for values %reports;
pause_units();
select(undef, undef, undef, 0.01) while end_units(undef, 0) || has_units();
lift_barriers();`;

/** `ofGuard` are that guard's variables. The guard must kill the sentinel at its own end. */
export function postUnitSentinel(
  guard: string,
  ofGuard: NodeJS.ProcessEnv,
  deadline: Deadline,
  onFailure: () => void,
): Sentinel {
  const { EARLIER, LEASE_MARK, JOB_BEGAN } = ofGuard;
  const variables = {
    EARLIER,
    LEASE_MARK,
    JOB_BEGAN,
    HOME: process.env.HOME,
    GUARD: guard,
    UNIT: folderOfCgroup(guard),
  };
  return startSentinel(SENTINEL, variables, deadline, onFailure);
}
