/** What the guards of services and of jobs share. They are written in Perl, without any module. */

const CLOCK_BOOTTIME = 7;

/** Centiseconds of the boot-time clock, in Perl; `$clock_gettime` is CLOCK_CALL. */
export const PERL_CLOCK = `sub clock {
  my $time = "\\0" x 16;
  return 9e15 if syscall($clock_gettime + 0, ${CLOCK_BOOTTIME}, $time) != 0;
  my ($seconds, $nanoseconds) = unpack('l!l!', $time);
  return $seconds * 100 + $nanoseconds / 1e7;
}`;

export const PERL_CGROUPS = `
sub put { open(my $f, '>', $_[0]) or return 0; my $n = syswrite($f, $_[1]); close($f); return $n }
# Most files of the kernel give one page at each read, which is 500 pids.
sub get {
  open(my $f, '<:unix', $_[0]) or return '';
  my $text = '';
  1 while length($text) < 1 << 24 && sysread($f, $text, 65536, length $text);
  return $text;
}
# For kernels without cgroup.kill (before 5.14). Includes cgroups that the service has made.
sub processes {
  my ($place) = @_;
  # Each folder inside is a link. To ask each of the kernel's fifty files would be most of a search.
  my ($links, $folder) = (stat $place)[3] or return;
  my @names = $links != 2 && opendir($folder, $place) ? grep { !/^\\.\\.?$/ } readdir($folder) : ();
  my @inner = grep { !/^(cgroup|cpu|cpuset|io|irq|memory|pids)\\./ && -d "$place/$_" } @names;
  @inner = grep { -d "$place/$_" } @names if @inner != $links - 2;
  return (get("$place/cgroup.procs") =~ /([1-9]\\d*)\\n/g, map { processes("$place/$_") } @inner);
}
sub is_populated { return get("$_[0]/cgroup.events") =~ /^populated 1$/m ? 1 : 0 }
sub kill_cgroup { put("$_[0]/cgroup.kill", "1\\n") or kill('KILL', processes($_[0])) }
# A guard must work when memory and processors are short. This needs root.
sub take_precedence { put('/proc/self/oom_score_adj', "-1000\\n"); eval { setpriority(0, 0, -20) } }`;

/** Newer architectures share the numbers in the last column. */
const ARCHITECTURES = ["x64", "ia32", "arm", "ppc64", "s390x"];
const numberOf = (...row: readonly number[]): number => row.at(ARCHITECTURES.indexOf(process.arch))!;
export const SYSTEM_CALLS = {
  connect: numberOf(42, 362, 283, 328, 362, 203),
  sendto: numberOf(44, 369, 290, 335, 369, 206),
  ppoll: numberOf(271, 309, 336, 281, 302, 73),
  seccomp: numberOf(317, 354, 383, 358, 348, 277),
  clock: numberOf(228, 265, 263, 246, 260, 113),
  prctl: numberOf(157, 172, 172, 171, 172, 167),
  ptrace: numberOf(101, 26, 26, 26, 26, 117),
  setsid: numberOf(112, 66, 66, 66, 66, 157),
  inotify: numberOf(294, 332, 360, 318, 324, 26),
  addWatch: numberOf(254, 292, 317, 276, 285, 27),
  fanotify: numberOf(300, 338, 367, 323, 332, 262),
  prlimit: numberOf(302, 340, 369, 325, 334, 261),
  sendmsg: numberOf(46, 370, 296, 341, 370, 211),
  recvmsg: numberOf(47, 372, 297, 342, 372, 212),
  statx: numberOf(332, 383, 397, 383, 379, 291),
};
export const CLOCK_CALL = String(SYSTEM_CALLS.clock);

/** Only root may open it, so no other user can hold a lock in it. packaging/tmpfiles/leasehold.conf makes it. */
export const GUARDS_LOCK = "/run/leasehold-units.lock";

/**
 * su and sudo stop themselves when they find their child stopped, so a child stops last and goes on first. Several
 * guards may pause one process. Each claims it by a shared lock on the byte with its pid, and the last lets it go on.
 */
export const PERL_PAUSES = String.raw`sub parents_first {
  my %parent_of = map { $_ => (get("/proc/$_/stat") =~ /.*\) \S (\d+)/s)[0] // 0 } @_;
  my %depth;
  for my $pid (keys %parent_of) {
    for (my $above = $pid; $above && ++$depth{$pid} < 1000; $above = $parent_of{$above}) {}
  }
  return sort { $depth{$a} <=> $depth{$b} } keys %depth;
}
my ($O_CREAT, $F_OFD_GETLK, $F_OFD_SETLK, $F_RDLCK, $F_WRLCK, $F_UNLCK, %claims) = (0x40, 36, 37, 0, 1, 2);
# A user's guard can open only that user's folder, so root's uses that too.
sub lock_pid {
  my ($order, $type, $pid) = @_;
  my $owner = (stat("/proc/$pid"))[4];
  return map {
    my $lock = pack('ssx4qqx8', $type, 0, $pid, 1);
    $claims{$_} or sysopen($claims{$_}, $_, /lock$/ ? $O_CREAT : 0, 0600) or delete $claims{$_};
    $claims{$_} && fcntl($claims{$_}, $order, $lock) ? unpack('s', $lock) : ();
  } $> ? () : '${GUARDS_LOCK}', $owner ? "/run/user/$owner" : ();
}
sub is_claimed { return scalar grep { $_ != $F_UNLCK } lock_pid($F_OFD_GETLK, $F_WRLCK, $_[0]) }
sub pause_one { lock_pid($F_OFD_SETLK, $F_RDLCK, $_[0]); kill('STOP', $_[0]) }
sub pause { pause_one($_) for parents_first(@_) }
sub in_state { my $state = shift; return grep { get("/proc/$_/status") =~ /^State:\s+(?:$state)/m } @_ }
sub resume {
  my @all = reverse(parents_first(@_));
  lock_pid($F_OFD_SETLK, $F_UNLCK, $_) for @all;
  is_claimed($_) or kill('CONT', $_) for @all;
  # On a busy machine, a parent may have seen that stop before its own, and acts on it now.
  my @relays = grep { get("/proc/$_/comm") =~ /^(su|sudo|runuser)$/ } @all;
  for (my $looks = 0; $looks < 300 && grep({ !is_claimed($_) } in_state('T|R|D', @relays)); $looks++) {
    select(undef, undef, undef, 0.01);
    is_claimed($_) or kill('CONT', $_) for in_state('T', @relays);
  }
}`;
