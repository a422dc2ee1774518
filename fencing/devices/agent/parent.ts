/**
 * The parent of a fence agent, which lets nothing of a request outlive the agent, whatever becomes of the daemon (F8).
 * It kills all that descends from the agent, in any process group. The kernel would go on sending what a closed
 * connection holds, so the parent keeps an order's connections and resets them at the end. Each `connect` waits until
 * the parent has its socket. Where seccomp cannot do that, it looks for sockets, and finds a closed one by the order's
 * cgroup. What it cannot take back, it marks for the daemon.
 */
import { endianness } from "node:os";
import { PERL_CGROUPS, SYSTEM_CALLS } from "../../../services/agents/perl.ts";

/** The name of an order's cgroup, before its parent's process id. */
export const ORDER_CGROUP = "fence-order-";

export interface OverdueOrder {
  readonly target: string;
  /** The device's `timeout` plus its `bound`, in milliseconds. */
  readonly reach: number;
}

/** The name of the cgroup by which the parent marks an order's own. It gets that in LEASEHOLD_ORDER. */
export const markOf = ({ target, reach }: OverdueOrder): string => `overdue.${target}.${Math.ceil(reach)}`;

export function orderOfMark(name: string): OverdueOrder | null {
  const [, target, reach] = /^overdue\.(.+)\.(\d+)$/.exec(name) ?? [];
  return target === undefined ? null : { target, reach: Number(reach) };
}

/** A device's login takes longer, and so does the wait for its answer. */
const LOOK_SECONDS = 0.005;
const REST_SECONDS = 0.025;
/** An agent may end before the device has acknowledged its last bytes. They get about half a second. */
const DELIVERY_LOOKS = 20;
/** After SIGTERM, a query that gives way to a shot has this long to remove its lock. */
export const TIDY_MS = 250;

/**
 * A query only tries whether an order would be possible, so that `status` says so before one is needed. An
 * `unconnected` request opens no TCP connection.
 */
export type Purpose = "order" | "query" | "unconnected";

/** `path/ssh` prevents a shared connection only where it is called, so this also notices one, in `$shared`. */
const CONNECTIONS = String.raw`
my ($PIDFD_OPEN, $PIDFD_GETFD, $SIOCOUTQ) = (434, 438, 0x5411);
my ($AF_UNIX, $SOL_SOCKET, $SO_TYPE, $SO_LINGER) = (1, 1, 3, 13);
my (%is_known, %kept, %only_reads, $shared);
sub copy_of {
  my $owner = syscall($PIDFD_OPEN, $_[0] + 0, 0);
  $owner >= 0 && open(my $closes, '<&=', $owner) or return;
  my $fd = syscall($PIDFD_GETFD, $owner, $_[1] + 0, 0);
  $fd >= 0 && open(my $copy, '<&=', $fd) or return;
  return $copy;
}
sub resets_at_close { setsockopt($_[0], $SOL_SOCKET, $SO_LINGER, pack('ii', $_[1], 0)) }
sub meet {
  my ($pid, $fd, $socket, $is_connecting) = @_;
  my $copy = copy_of($pid, $fd) or return;
  my ($family, $peer) = unpack('S Z*', ($is_connecting ? getsockname($copy) : getpeername($copy)) || return);
  return if $is_connecting && $family == $AF_UNIX;
  $is_known{$socket} = 1;
  if ($family == $AF_UNIX) {
    # A master of ssh listens under a temporary name, and then links its ControlPath to that.
    $shared = $1 if readlink("/proc/$pid/exe") =~ m{/ssh$} && $peer =~ /^(.*)\.[^\W_]{16}$/s;
  } elsif ($purpose eq 'order' && unpack('i', getsockopt($copy, $SOL_SOCKET, $SO_TYPE)) == 1) {
    resets_at_close($kept{$socket} = $copy, 1);
  }
}
# The agent's own close must drop nothing, so the copy ends the connection once all has arrived.
sub follow_connections {
  my %is_open;
  for my $pid ($purpose eq 'unconnected' ? () : below($$)) {
    # One that hangs in its exit no longer shows its words.
    my $words = get("/proc/$pid/cmdline");
    $only_reads{$pid} = $words =~ m{sbd\0-d\0[^\0]+\0(dump|list)\0$} if $words;
    for my $fd (names_in("/proc/$pid/fd")) {
      my ($socket) = readlink("/proc/$pid/fd/$fd") =~ /^socket:(.*)/ or next;
      $is_open{$socket} = 1;
      meet($pid, $fd, $socket) if !$is_known{$socket};
    }
  }
  # The option belongs to the socket, so the agent may have changed it.
  resets_at_close($_, 1) for values %kept;
  for my $socket (grep { !$is_open{$_} } keys %kept) {
    ioctl($kept{$socket}, $SIOCOUTQ, my $unsent = pack('i', 0));
    # A device with one session must not wait for its own acknowledgement to see the end.
    if (unpack('i', $unsent) > 0) { shutdown($kept{$socket}, 1) } else { resets_at_close(delete($kept{$socket}), 0) }
  }
}
# The filter follows each descendant, also through su and into another network. Returns its listener, or -1.
# TCP Fast Open connects as it sends. io_uring would connect unseen, and programs do without it where it is missing.
sub hold_connects {
  my ($LOAD, $IF_EQUAL, $IF_SET, $RETURN) = (0x20, 0x15, 0x45, 6);
  my ($NOTIFY, $MISSING, $ALLOW, $SET_FILTER, $NEW_LISTENER) = (0x7fc00000, 0x50026, 0x7fff0000, 1, 8);
  my ($IO_URING_SETUP, $FASTOPEN, $ARGUMENTS) = (425, 0x20000000, ${endianness() === "LE" ? 16 : 20});
  my $filter = pack('(S C C L)*',
    $LOAD, 0, 0, 0, $IF_EQUAL, 8, 0, $IO_URING_SETUP, $IF_EQUAL, 6, 0, ${SYSTEM_CALLS.connect},
    $IF_EQUAL, 0, 2, ${SYSTEM_CALLS.sendto}, $LOAD, 0, 0, $ARGUMENTS + 3 * 8, $IF_SET, 3, 5, $FASTOPEN,
    $IF_EQUAL, 0, 4, ${SYSTEM_CALLS.sendmsg}, $LOAD, 0, 0, $ARGUMENTS + 2 * 8, $IF_SET, 0, 2, $FASTOPEN,
    $RETURN, 0, 0, $NOTIFY, $RETURN, 0, 0, $MISSING, $RETURN, 0, 0, $ALLOW);
  my $program = pack('S x![P] P', length($filter) / 8, $filter);
  return syscall(${SYSTEM_CALLS.seccomp}, $SET_FILTER, $NEW_LISTENER, $program);
}
sub serve_connects {
  my ($RECEIVE, $SEND, $CONTINUE, $READABLE, $listener, $seconds) = (0xc0502100, 0xc0182101, 1, 1, @_);
  my $poll = pack('i s s', $listener ? fileno($listener) : -1, $READABLE, 0);
  syscall(${SYSTEM_CALLS.ppoll}, $poll, 1, my $wait = pack('l! l!', 0, $seconds * 1e9), 0, 0);
  # select would take the end of the filter's last process for a notice, and older kernels then wait for ever.
  unpack('x6 s', $poll) & $READABLE && ioctl($listener, $RECEIVE, my $notice = "\0" x 80) or return;
  my ($id, $thread, $fd) = unpack('a8 L x20 Q', $notice);
  my ($pid) = get("/proc/$thread/status") =~ /^Tgid:\s+(\d+)/m;
  my ($socket) = readlink("/proc/$thread/fd/$fd") =~ /^socket:(.*)/;
  meet($pid, $fd, $socket, 1) if $socket && !$is_known{$socket};
  # A device with one session must see the end of the last connection first.
  follow_connections();
  ioctl($listener, $SEND, my $answer = pack('a8 x12 L', $id, $CONTINUE));
}
sub unsent { open(my $list, '-|', 'ss', '-Htn', @_) or return; return grep { /^\S+ +\d+ +[1-9]/ } <$list> }`;

/** It reads the purpose, runs its other arguments, and ends as they do. */
const PARENT = String.raw`
my ($SET_SUBREAPER, $NO_HANG, $KILLED_BY_TIMEOUT) = (36, 1, 137);
my ($purpose, $mark, $cgroup, $parent) = (shift(@ARGV), delete($ENV{LEASEHOLD_ORDER}), '', $$);
my $pause = $purpose eq 'order' ? ${LOOK_SECONDS} : ${REST_SECONDS};
${PERL_CGROUPS}
${CONNECTIONS}
sub tidy_up { rmdir($cgroup) if $cgroup && $$ == $parent }
# die would exit with errno, and 2 means "off".
sub fail { print STDERR @_, "\n"; tidy_up(); exit 1 }
sub names_in { opendir(my $folder, $_[0]) or return; return grep { /^\d/ } readdir($folder) }
sub below {
  my ($pid) = @_;
  my @children = map { split(' ', get("/proc/$pid/task/$_/children")) } names_in("/proc/$pid/task");
  return map { ($_, below($_)) } @children;
}
sub enclose {
  my ($mount) = get('/proc/self/mounts') =~ /^\S+ (\S+) cgroup2 /m or return;
  my ($own) = get('/proc/self/cgroup') =~ /^0::(.*)/m or return;
  my $place = "$mount$own/${ORDER_CGROUP}$$";
  $cgroup = $place if (mkdir($place) || -d $place) && put("$place/cgroup.procs", $_[0]);
}
sub has_orphans { return $cgroup && scalar(unsent('cgroup', $cgroup)) }
sub destroy_orphans { unsent('--kill', 'cgroup', $cgroup); return !has_orphans() }
sub mark_overdue { return $cgroup && $mark && mkdir("$cgroup/$mark") }
sub stay_overdue {
  my ($holds) = @_;
  mark_overdue() && defined(my $keeper = fork()) or return;
  # systemd removes the empty cgroups of a unit that ends.
  return put("$cgroup/$mark/cgroup.procs", $keeper) if $keeper;
  open($_, '+<', '/dev/null') for *STDIN, *STDOUT, *STDERR;
  do { sleep(1) } while $holds->();
  exit 0;
}
sub remedy {
  return 'set kernel.yama.ptrace_scope below 3' if get('/proc/sys/kernel/yama/ptrace_scope') >= 3;
  return 'let the daemon call pidfd_getfd; for a machine of systemd-nspawn, write SystemCallFilter=pidfd_getfd '
    . 'under [Exec] in its .nspawn file';
}
syscall(${SYSTEM_CALLS.prctl}, $SET_SUBREAPER, 1, 0, 0, 0);
my $tidy_left;
$SIG{TERM} = sub { $tidy_left //= ${TIDY_MS / 1000}; kill('TERM', below($$)) };
$SIG{CHLD} = sub {};
pipe(my $held, my $holding);
pipe(my $told, my $telling);
my $agent = fork() // fail("the agent could not be started: $!");
if (!$agent) {
  $SIG{TERM} = 'DEFAULT';
  close($holding);
  syswrite($telling, $purpose eq 'order' ? hold_connects() : -1);
  sysread($held, my $go, 1) or exit 1;
  exec { $ARGV[0] } @ARGV or fail("$ARGV[0] could not be started: $!");
}
$purpose eq 'unconnected' || copy_of($agent, fileno($held))
  or fail('this node may give no order, because it could not end its connections in time; ', remedy());
close($telling);
sysread($told, my $number, 16);
my $listener = $number > 0 && copy_of($agent, $number);
enclose($agent) if $purpose eq 'order';
syswrite($holding, 1);
my $status;
until (defined($status) || defined($shared) || defined($tidy_left) && ($tidy_left -= $pause) < 0) {
  follow_connections();
  serve_connects($listener, $pause);
  $status = $? if waitpid($agent, $NO_HANG) > 0;
}
my $has_exited = defined($status) && !($status & 127);
for (my $looks = 0; $looks < 100 && (my @left = below($$)); $looks++) {
  follow_connections();
  kill('KILL', @left);
  select(undef, undef, undef, ${LOOK_SECONDS});
  1 while waitpid(-1, $NO_HANG) > 0;
}
for (1 .. ($has_exited && $status >> 8 != $KILLED_BY_TIMEOUT ? ${DELIVERY_LOOKS} : 0)) {
  follow_connections();
  last if defined($tidy_left) || !%kept && !has_orphans();
  select(undef, undef, undef, ${REST_SECONDS});
}
resets_at_close($_, 1) for values %kept;
%kept = ();
if (has_orphans() && !destroy_orphans()) {
  stay_overdue(\&has_orphans);
  fail('its last bytes have not reached the device, and this kernel cannot take them back');
}
if (defined($shared)) {
  stay_overdue(sub { grep { /"ssh"/ } unsent('--processes') });
  fail("its ssh shares the connection $shared, which could deliver an order late; ",
    'set ControlPath none for that host, and give ssh no -S');
}
# A process that outlasts its kill waits for a disk, and the kernel may yet write for it. An sbd obeys any one disk.
my @stuck = grep { !$only_reads{$_} } below($$);
stay_overdue(sub { grep { get("/proc/$_/stat") =~ /\) [^Z][^)]*$/ } @stuck }) if @stuck;
tidy_up();
kill('KILL', $$) if !$has_exited;
exit($status >> 8);
`;

/** The command that runs this one below that parent. */
export const belowParent = (purpose: Purpose, command: readonly string[]): string[] => [
  "perl",
  "-e",
  PARENT,
  purpose,
  ...command,
];
