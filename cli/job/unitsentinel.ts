/** Ends the units that a user's job waits for, if systemd kills or freezes the job's own unit with its guard (G13). */
import { END_UNITS } from "../../services/agents/delegation/unitending.ts";
import { CLOCK_CALL, PERL_CGROUPS, PERL_CLOCK } from "../../services/agents/perl.ts";
import { type Deadline, folderOfCgroup, type Sentinel, startSentinel } from "./scope.ts";

/** It hears the guard's reports. A guard that works does better, so it acts only for one that cannot. */
const SENTINEL = String.raw`
my ($clock_gettime, $input, $deadline, $is_closed, %reports) = (${CLOCK_CALL}, '', 0, 0);
${PERL_CLOCK}
${PERL_CGROUPS}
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
  last if $stands_still && clock() * 10 >= $deadline - $ENV{EARLIER};
}
exec('perl', '-e', $ENV{END_UNITS}, '--', grep { /^--user / } values %reports);`;

/** `ofGuard` are that guard's variables. The guard must kill the sentinel at its own end. */
export function postUnitSentinel(
  guard: string,
  ofGuard: NodeJS.ProcessEnv,
  deadline: Deadline,
  onFailure: () => void,
): Sentinel {
  const { EARLIER, LEASE_MARK } = ofGuard;
  const variables = { EARLIER, LEASE_MARK, END_UNITS, GUARD: guard, UNIT: folderOfCgroup(guard) };
  return startSentinel(SENTINEL, variables, deadline, onFailure);
}
