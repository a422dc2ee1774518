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
sub get { open(my $f, '<', $_[0]) or return ''; my $n = sysread($f, my $text, 65536); return $n ? $text : '' }
# For kernels without cgroup.kill (before 5.14). Includes cgroups that the service has made.
sub processes {
  my ($place) = @_;
  opendir(my $folder, $place) or return;
  my @inner = grep { !/^\\.\\.?$/ && -d "$place/$_" } readdir($folder);
  return (get("$place/cgroup.procs") =~ /([1-9]\\d*)\\n/g, map { processes("$place/$_") } @inner);
}
sub is_populated { return get("$_[0]/cgroup.events") =~ /^populated 1$/m ? 1 : 0 }
sub kill_cgroup { put("$_[0]/cgroup.kill", "1\\n") or kill('KILL', processes($_[0])) }
# A guard must work when memory and processors are short. This needs root.
sub take_precedence { put('/proc/self/oom_score_adj', "-1000\\n"); eval { setpriority(0, 0, -20) } }`;

/** The numbers of system calls, by the architecture of Node.js. Newer architectures share theirs. */
const CALLS: Readonly<Record<string, typeof CALLS_ELSEWHERE>> = {
  x64: { clock: 228, prctl: 157, setsid: 112, inotify: 294, addWatch: 254, prlimit: 302 },
  ia32: { clock: 265, prctl: 172, setsid: 66, inotify: 332, addWatch: 292, prlimit: 340 },
  arm: { clock: 263, prctl: 172, setsid: 66, inotify: 360, addWatch: 317, prlimit: 369 },
  ppc64: { clock: 246, prctl: 171, setsid: 66, inotify: 318, addWatch: 276, prlimit: 325 },
  s390x: { clock: 260, prctl: 172, setsid: 66, inotify: 324, addWatch: 285, prlimit: 334 },
};
const CALLS_ELSEWHERE = { clock: 113, prctl: 167, setsid: 157, inotify: 26, addWatch: 27, prlimit: 261 };
export const SYSTEM_CALLS = CALLS[process.arch] ?? CALLS_ELSEWHERE;
export const CLOCK_CALL = String(SYSTEM_CALLS.clock);
