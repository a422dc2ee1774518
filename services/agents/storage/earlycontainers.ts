/** Finds a container that has begun before a mount. It keeps the local folder that the mount will hide (X6). */
import { join, relative } from "node:path";
import { hasEngine } from "../delegation/engines.ts";
import { type Operation, succeed } from "../resources/agent.ts";
import { isWithin, mountIn, mountsToward } from "./mounts.ts";

/** Prints "ID LINE" for each writable mount of the device that gets no later mount from the machine. */
const SEARCH = String.raw`
sub text { open(my $file, "<", $_[0]) or return ""; local $/; <$file> }
opendir(my $proc, "/proc") or die "$!$/";
my %seen = (readlink("/proc/self/ns/mnt") => 1);
for my $pid (grep { /^\d+$/ && !$seen{readlink "/proc/$_/ns/mnt"}++ } readdir $proc) {
  my ($id) = text("/proc/$pid/cgroup") =~ /([\da-f]{12})[\da-f]{52}/ or next;
  print "$id $_$/" for text("/proc/$pid/mountinfo") =~ /^(\d+ \d+ $ARGV[0] \S+ \S+ rw\S* - \S+)/mg;
}`;

/** With the remedy. Null if there is none, or `at` is mounted already. */
export async function earlyContainerAt(at: string, { run }: Operation): Promise<string | null> {
  const below = hasEngine() ? mountsToward(at).at(-1) : undefined;
  if (below === undefined || below.at === at) return null;
  const hidden = join(below.root, relative(below.at, at));
  const output = await succeed("the search for containers", run(["perl", "-e", SEARCH, below.number]));
  const [, id] =
    [...output.matchAll(/^(\w+) (.*)/gm)].find(([, , line = ""]) => isWithin(mountIn(line).root, hidden)) ??
    [];
  return id === undefined
    ? null
    : `the container ${id} uses this machine's own ${at}, and would not see the group's; stop it: docker stop ${id}`;
}
