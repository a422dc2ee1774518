/** Finds what keeps a mount busy. */
import { dirname, join } from "node:path";
import { processesIn } from "../cgroup.ts";
import { plain } from "../checks/answers.ts";
import { groupOf } from "../files.ts";
import { type Operation, succeed } from "../resources/agent.ts";
import { devicesOf } from "./disks.ts";
import { namesIn, textOf } from "./kernelfiles.ts";
import { type Extent, extentOf, overlap } from "./media.ts";
import { isWithin, listMounts, type Mount, mountIn, unescaped } from "./mounts.ts";

export interface User {
  readonly text: string;
  /** Only for a process that has a file open below the mount, or a container that has the disk. */
  readonly pid?: number;
  /** The same, if it belongs to the group. No other is ended while the machine stays up (X6). */
  readonly ownPid?: number;
  readonly isNamespace?: boolean;
}

/**
 * Compares paths. `fuser -m` compares devices, so it hangs with the file system, and for a bind mount it lists
 * all users of the source. Prints "PID HOW NAME".
 */
const SEARCH = String.raw`
my ($at, $number) = @ARGV;
sub names { opendir(my $folder, $_[0]) or return; grep { /^\d+$/ } readdir $folder }
sub text { open(my $file, "<", $_[0]) or return ""; local $/; <$file> }
my %seen = (readlink("/proc/self/ns/mnt") => 1);
my %sockets;
for my $pid (names "/proc") {
  my $in = "/proc/$pid";
  my @paths = map { readlink "$in/$_" } qw(cwd root exe), map { "fd/$_" } names "$in/fd";
  push @paths, text("$in/maps") =~ m{ (/.*)}g;
  my $bound = $sockets{readlink "$in/ns/net"} ||= { text("$in/net/unix") =~ m{ (\d+) (/.*)}g };
  push @paths, map { /^socket:\[(\d+)/ ? $bound->{$1} : () } @paths;
  my $how;
  if (grep { m{^\Q$at\E(/|$)} } @paths) {
    my $environment = "\0" . text "$in/environ";
    $how = (grep { index($environment, "\0$_=$ENV{$_}\0") < 0 } qw(LEASEHOLD_NODE LEASEHOLD_GROUP)) ? "open" : "marked";
  } elsif ($number && !$seen{readlink "$in/ns/mnt"}++ && text("$in/mountinfo") =~ /^\d+ \d+ $number /m) {
    $how = "namespace";
  }
  print "$pid $how ", text("$in/comm") =~ s/\n//gr, "\n" if $how;
}`;

const containerOf = (pid: string): string | undefined =>
  /[\da-f]{64}/.exec(textOf(`/proc/${pid}/cgroup`))?.[0].slice(0, 12);

function namespaceOf(pid: string, process: string): string {
  const id = containerOf(pid);
  return id === undefined ? `the mount namespace of ${process}` : `${process} in the container ${id}`;
}

/** With the `number` of a disk, also finds other mount namespaces that have it. */
export async function usersOf(at: string, number: string, { run, name, cgroup }: Operation): Promise<User[]> {
  const output = await succeed(`the search for users of ${at}`, run(["perl", "-e", SEARCH, at, number]));
  const home = dirname(cgroup);
  const members = namesIn(home).filter((each) => each.startsWith(`${groupOf(name)}.`));
  const own = new Set(members.flatMap((member) => processesIn(join(home, member))));
  const processes = [...output.matchAll(/^(\d+) (\w+) (.*)/gm)].map(([, pid, how, program = ""]): User => {
    const text = `${plain(program)} (pid ${pid})`;
    if (how === "namespace") return { text: namespaceOf(pid!, text), isNamespace: true };
    const user = { text, pid: Number(pid) };
    return how === "marked" || own.has(user.pid) ? { ...user, ownPid: user.pid } : user;
  });
  return [...processes, ...kernelUsersOf(at).map((text) => ({ text }))];
}

/** Prints "PID LINE" once for each device that only other mount namespaces have mounted. */
const OTHER_MOUNTS = String.raw`
opendir(my $proc, "/proc") or die "$!$/";
my %seen;
for my $pid ("self", grep { /^\d+$/ } readdir $proc) {
  next if $seen{readlink "/proc/$pid/ns/mnt"}++ || !open(my $table, "<", "/proc/$pid/mountinfo");
  while (my $line = <$table>) {
    print "$pid $line" if $line =~ m{^\d+ \d+ (\S+) .* - \S+ /} && !$seen{$1}++ && $pid ne "self";
  }
}`;

type Mounter = User & { readonly mount: Mount };

const mountsHere = (): Mounter[] =>
  listMounts()
    .filter(({ source }) => source.startsWith("/"))
    .map((mount) => ({ mount, text: `the mount at ${mount.at} (${mount.source})` }));

async function mountsApart({ run }: Operation): Promise<Mounter[]> {
  const output = await succeed("the search for mounts", run(["perl", "-e", OTHER_MOUNTS]));
  return [...output.matchAll(/^(\d+) (.*)/gm)].map(([, pid, line = ""]) => ({
    mount: mountIn(line),
    text: namespaceOf(pid!, `${plain(textOf(`/proc/${pid}/comm`))} (pid ${pid})`),
    ...(containerOf(pid!) !== undefined && { pid: Number(pid) }),
  }));
}

/** Of all mount namespaces, one for each device. */
export async function deviceMounts(operation: Operation): Promise<Mounter[]> {
  const all = [...mountsHere(), ...(await mountsApart(operation))];
  return all.filter(({ mount }, at) => all.findIndex((each) => each.mount.number === mount.number) === at);
}

/** The mounts that reach these blocks by any device: a second path, a partition or a loop device. */
export async function mountsOver(extent: Extent, operation: Operation): Promise<Mounter[]> {
  const reaches = ({ mount }: Mounter) =>
    devicesOf(mount).some((number) => overlap(extent, extentOf(number)));
  const here = mountsHere().filter(reaches);
  return here.length > 0 ? here : (await mountsApart(operation)).filter(reaches);
}

/** Prints "PID NAME". It asks for the mount of each file, because a file's device can hang, and Btrfs hides it. */
const OF_UNMOUNTED = String.raw`
sub names { opendir(my $folder, $_[0]) or return; grep { /^\d+$/ } readdir $folder }
sub text { open(my $file, "<", $_[0]) or return ""; local $/; <$file> }
my (%seen, %mounted);
$mounted{$_} = 1 for map { text("/proc/$_/mountinfo") =~ /^(\d+)/mg }
  grep { !$seen{readlink("/proc/$_/ns/mnt") . readlink "/proc/$_/root"}++ } "self", names "/proc";
sub is_unmounted { text($_[0]) =~ /^mnt_id:\s*(\d+)/m && !$mounted{$1} }
# Kernel threads have no program.
for my $pid (grep { readlink "/proc/$_/exe" } names "/proc") {
  my @files = grep { readlink("/proc/$pid/fd/$_") =~ m{^/(?!memfd:|dev/|null$|\[)} } names "/proc/$pid/fd";
  my @places = map { my $place; sysopen($place, "/proc/$pid/$_", 010000000) ? $place : () } qw(cwd exe);
  print "$pid ", text("/proc/$pid/comm") if grep { is_unmounted($_) }
    (map { "/proc/$pid/fdinfo/$_" } @files), map { "/proc/self/fdinfo/" . fileno($_) } @places;
}`;

/** The processes that use any file system after its lazy unmount. The kernel does not say which. */
export async function usersOfUnmounted({ run }: Operation): Promise<User[]> {
  const output = await succeed("the search for lazy unmounts", run(["perl", "-e", OF_UNMOUNTED]));
  return [...output.matchAll(/^(\d+) (.*)/gm)].map(([, pid, name = ""]) => ({
    text: `${plain(name)} (pid ${pid})`,
  }));
}

function kernelUsersOf(at: string): string[] {
  const listedIn = (table: string): string[] =>
    [...new Set(textOf(table).match(/^\/\S*/gm))].map(unescaped).filter((path) => isWithin(path, at));
  const hasLayerWithin = (option: string): boolean =>
    /^(?:lower|upper)dir\+?=(.*)/
      .exec(option)?.[1]
      ?.split(":")
      .some((layer) => isWithin(layer, at)) === true;
  return [
    ...namesIn("/sys/block")
      .filter((device) => isWithin(textOf(`/sys/block/${device}/loop/backing_file`), at))
      .map((device) => `/dev/${device}`),
    ...listMounts()
      .filter(({ type, options }) => type === "overlay" && options.some(hasLayerWithin))
      .map((overlay) => `the overlay at ${overlay.at}`),
    ...listedIn("/proc/swaps").map((path) => `the swap file ${path}`),
    ...listedIn("/proc/fs/nfs/exports").map((path) => `the NFS export ${path}`),
  ];
}

const NAMED_MAX = 8;

export function nameUsers(users: readonly User[]): string {
  const names = users.slice(0, NAMED_MAX).map(({ text }) => text);
  return names.join(", ") + (users.length > NAMED_MAX ? ` and ${users.length - NAMED_MAX} more` : "");
}
