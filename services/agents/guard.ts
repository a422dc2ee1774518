/**
 * The service guard: a small process that kills a service's cgroup at the deadline, unless the daemon extends
 * it in time (G8). It keeps working when the daemon is frozen or dead.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { setTimeout as wait } from "node:timers/promises";
import type { Millis } from "../../consensus/core/types.ts";
import { LeaseholdError } from "../../errors.ts";
import { processesIn } from "./cgroup.ts";
import { END_UNITS } from "./delegation/unitending.ts";
import { DOOMED } from "./delegation/unitsatwork.ts";
import { PERL_ESCAPEES } from "./escapees.ts";
import { ARMED, CLEANS_UP, HAD_PROCESS, LAPSED, TASKS } from "./files.ts";
import { CLOCK_CALL, PERL_CGROUPS, PERL_CLOCK, PERL_PAUSES } from "./perl.ts";
import { PERL_SCOPES, userSlice } from "./tags.ts";

export { CLOCK_CALL, PERL_CLOCK };

/** Minimal installations of Red Hat's family come without it. */
export const NO_PERL = "the program perl is missing; install it (Debian: perl-base)";
const FIRED = "its guard killed it at the deadline";
const LET_STOP = "let-stop";

/**
 * Perl is part of every Debian, needs 2 MB, and its select uses the monotonic timer. Bash's `read -t` uses
 * the wall clock, so setting the clock back would let a service outlive its lease (T1).
 *
 * Deadlines are absolute centiseconds of the boot-time clock, so reading a line late extends nothing. The
 * clock is read by a system call, because LXC virtualises /proc/uptime and ProcSubset=pid hides it. An
 * unreadable clock counts as a passed deadline.
 *
 * At the deadline the guard removes the permit before it looks for processes. A process that saw the permit
 * is thus found and killed, and a later one does not start (G9).
 */
const SCRIPT = `
use strict;
my (undef, $cgroup, $home, $deadline, $unit, $permit, $clock_gettime, $positions, @parts) = @ARGV;
my ($users, $tag, $main, $containers) = @ENV{qw(USER_SLICE TAG MAIN CONTAINERS)};
$0 = "leasehold-guard $cgroup";
$SIG{$_} = 'IGNORE' for qw(TERM HUP INT QUIT PIPE ALRM USR1 USR2);
${PERL_CLOCK}
${PERL_CGROUPS}
${PERL_PAUSES}
${PERL_SCOPES}
${PERL_ESCAPEES}
sub populated { return grep { is_populated($_) } ($cgroup, @parts) }
# A cgroup has its unit's name.
sub units { return map { m{/_?([^/]+)$} } @_ }
put("$home/cgroup.procs", "0\\n") or exit 4;
take_precedence();
syswrite(STDOUT, clock() . "\\n");
sub spare { return map { ($cgroup, @parts)[$_] => 1 } $_[0] =~ /\\d+/g }
my ($input, $open, $late, %spared) = ('', 1, 0, spare($positions));
while (1) {
  my $left = $deadline - clock();
  $late = 0 if $left > 0;
  # Ten times a second at least: this timer stands still while the machine is suspended, the deadline does not.
  my $wait = $left <= 0 ? 0 : $left > 10 ? 0.1 : $left / 100;
  my $ready = '';
  vec($ready, 0, 1) = 1 if $open;
  # Extensions in the pipe were valid when written, so a bounded number is read even after the deadline.
  if (select($ready, undef, undef, $wait) > 0 && !($left <= 0 && $late++ > 16)) {
    my $got = sysread(STDIN, $input, 4096, length $input);
    $open = 0 if defined $got && $got == 0;
    while ($input =~ s/^([^\\n]*)\\n//) {
      my $line = $1;
      $deadline = $line if $line =~ /^\\d{1,12}$/ && $line > $deadline;
      %spared = spare($line) if $line =~ /^${LET_STOP}/;
    }
  } elsif ($left <= 0) {
    last;
  }
}
unlink($permit);
# Another guard's stop can take this unit along, so only a process from before the deadline shows a daemon.
sub is_old { return get("/proc/$_[0]/stat") =~ /.*\\) (?:\\S+ ){19}(\\d+)/s && $1 < $deadline }
sub has_daemon { is_old($_) and return 1 for processes($_[0]); return 0 }
# The mark lists the spared cgroups, for the loop below and for the daemon.
sub mark { open(my $f, '>>', "$permit${LAPSED}") or return; syswrite($f, join('', map { "$_\\n" } @_)) }
mark(keys %spared, map { "${HAD_PROCESS}$_" } grep { !$spared{$_} && has_daemon($_) } ($cgroup, @parts))
  if $unit ne '';
my $cleans_up = $unit ne '' && -e "$permit${CLEANS_UP}";
%spared = map { $_ => 1 } ($cgroup, @parts) if $cleans_up;
# A unit that was restarted in another slice just now has its processes where only systemd finds them.
my $elsewhere = !$spared{$cgroup} && !populated();
my @empty = grep { !$spared{$_} && !is_populated($_) } ($cgroup, @parts);
my $had_scopes = $unit ne '' && $tag && !@parts && @empty && (() = scopes($users, $tag));
# The daemon may not have seen a start end that left no process.
sub spare_exited {
  return if !@empty || $had_scopes;
  open(my $states, '-|', 'systemctl', 'show', '--value', '-pSubState', '--', units(@empty)) or return;
  my @states = grep { /\\S/ } <$states>;
  mark(grep { shift(@states) eq "exited\\n" && !is_populated($_) } @empty);
}
# The cgroup may be empty between two processes of a unit, so systemd must stop the unit too.
sub stop {
  my $pid = fork();
  return $pid if !defined $pid || $pid != 0;
  open(STDOUT, '>', '/dev/null');
  system('systemctl', 'kill', '--signal=KILL', '--', $unit) if $elsewhere;
  spare_exited();
  # systemd skips the stop command of a unit that is reloading, and bounds the reload.
  my @units = units(keys %spared);
  while (@units && open(my $states, '-|', 'systemctl', 'is-active', '--', @units)) {
    last if !grep { /^reloading/ } <$states>;
    select(undef, undef, undef, 0.1);
  }
  # A part may begin its next command, and a timer's job does not stop with the unit.
  exec('systemctl', 'stop', '--', $unit, units(@parts), split(' ', get("$permit${ARMED}")));
  exit 1;
}
# A unit without a process ends only by its stop command, and systemd's timeout bounds that.
sub read_spared { $spared{$_} = 1 for grep { !/^${HAD_PROCESS}/ } split(/\\n/, get("$permit${LAPSED}")) }
# The scopes of a unit without a process hold only its commands. Among several parts, their age tells.
my $has_only_commands = !@parts && $spared{$cgroup};
# systemd gives only stop commands this variable, and sudo keeps it from its child.
my %is_control;
sub has_result {
  for (my $pid = $_[0]; $pid && $pid > 1; ($pid) = get("/proc/$pid/stat") =~ /.*\\) \\S (\\d+)/s) {
    return 1 if $is_control{$pid} || get("/proc/$pid/environ") =~ /(^|\\0)SERVICE_RESULT=/;
  }
  return 0;
}
# Neither file has a text during an exec, nor once the first thread has ended.
sub is_in_exec { return get("/proc/$_[0]/cmdline") eq '' && get("/proc/$_[0]/status") !~ /^State:\\s+Z/m }
sub is_stop_command { return has_result(@_) || is_in_exec(@_) || has_result(@_) }
# One may have overwritten its environment. The doubtful ones stand still while systemd is asked.
sub without_stop_commands {
  my @doubtful = grep { !is_stop_command($_) } @_ or return;
  pause(@doubtful);
  my @ask = (qw(timeout 1 systemctl show -pControlPID -pSubState --), units(keys %spared));
  if (open(my $states, '-|', @ask)) {
    local $/ = '';
    /^SubState=stop(-post)?$/m && /^ControlPID=(\\d+)/m and $is_control{$1} = 1 for <$states>;
  }
  my %may_go_on = map { $_ => 1 } grep { has_result($_) } @doubtful;
  resume(keys %may_go_on);
  return grep { !$may_go_on{$_} } @doubtful;
}
# The engine may hang, but only it knows a container that has just begun, and heeds a restart policy.
my %of_engine;
for (split(/\\n/, get($containers))) {
  my ($engine, $key, $pid) = split;
  kill('KILL', $pid) if $pid && index(get("/proc/$pid/cgroup"), $key) >= 0;
  push(@{$of_engine{$engine}}, $key);
}
for my $engine (keys %of_engine) {
  next if fork() // 1;
  open(STDOUT, '>', '/dev/null');
  exec(qw(timeout -s KILL 5), $engine, qw(stop -t 0), @{$of_engine{$engine}});
  exit 1;
}
sub is_triggered { return get('/proc/' . ((processes($_[0]))[0] // 0) . '/environ') =~ /(^|\\0)TRIGGER_UNIT=/ }
sub left_by {
  return ((map { processes($_) } map { scopes($users, $_) } @_), map { escapees($users =~ s{/[^/]+$}{}r, $_) } @_);
}
# They stand still while systemd is asked. A kill would let the next one begin, and hide their login sessions.
sub end_tasks {
  open(my $list, '<', "$permit${TASKS}") or return;
  my ($text, %cgroup_of, %tag_of) = join('', <$list>);
  while ($text =~ /^(\\S+ \\d) (.+)(?:\\ntag (\\d+))?/mg) {
    my ($task, $place, $own) = ($1, $2, $3);
    next if is_triggered($place);
    $cgroup_of{$task} = $place;
    $tag_of{$task} = $own if $own && $users;
  }
  # One that has started and stays active is a server, and its sessions are its own.
  my $left = sub {
    return left_by(@tag_of{grep { / ${DOOMED}$/ || !-l '/run/systemd/units/invocation:' . (split)[0] } keys %tag_of});
  };
  my @pids = parents_first((map { processes($_) } values %cgroup_of), $left->());
  for (my ($i, %is_seen) = 0; $i < @pids; $i++) {
    my $pid = $pids[$i];
    # systemd waits until a child of its own has run its program.
    next if $is_seen{$pid}++ || get("/proc/$pid/comm") eq "systemd\\n";
    pause_one($pid);
    push(@pids, split(' ', get("/proc/$pid/task/$pid/children")));
  }
  my $ending = fork() // return;
  return $ending if $ending;
  system($^X, '-e', $ENV{END_UNITS}, '--', map { "--system $_ -" } reverse(sort(keys %cgroup_of)));
  select(undef, undef, undef, 0.005) while kill('KILL', $left->());
  # A unit that has started before may be in its stop command.
  resume(@pids) if $? == 0;
  exit 0;
}
my @ending = end_tasks();
my ($stop, $tries) = ($unit eq '' ? 0 : stop(), 0);
while (1) {
  my @left = populated();
  read_spared();
  kill_cgroup($_) for grep { !$spared{$_} } @left;
  # After the cgroups, because a process can move from there to a scope, and not back (G14).
  my @scopes = $tag && !$has_only_commands ? scopes($users, $tag) : ();
  read_spared();
  @scopes = grep { has_daemon($_) } @scopes if %spared;
  kill_cgroup($_) for @scopes;
  # A unit whose server has escaped only looks as if it had no process.
  my @escaped = $tag && !$cleans_up ? escapees($users =~ s{/[^/]+$}{}r, $tag) : ();
  # Its stop command may move too.
  @escaped = without_stop_commands(@escaped) if %spared;
  # A command's own process ends wherever it is.
  my ($pid, $began) = get($main) =~ /^(\\d+) (\\d+)/;
  push(@escaped, $pid) if $pid && get("/proc/$pid/stat") =~ /.*\\) [^ZX] (?:\\S+ ){18}$began /s;
  kill('KILL', @escaped);
  if (!@left && !@scopes && !@escaped) {
    # 5: there is no such unit any more.
    if (!$stop) { last } elsif (waitpid($stop, 1) != 0) {
      last if $? == 0 || $? >> 8 == 5 || $tries++ > 100;
      select(undef, undef, undef, 0.2);
      $stop = stop();
    }
  }
  select(undef, undef, undef, 0.005);
}
waitpid($_, 0) for @ending;
# The member may have asked for one in its last moment.
waitpid($_, 0) for end_tasks();
exit 3;
`;
const MARK = "leasehold-guard";
const KILLED_AT_DEADLINE = 3;
const READY_MS = 5000;
/** How far the guard's clock may be off this daemon's. */
const OFF_MS = 20;

/** Centiseconds of the boot-time clock, never later than `deadline`. */
export const guardDeadline = (deadline: Millis): number => Math.max(0, Math.floor(deadline / 10));

export interface ServiceGuard {
  /** Let it kill no earlier than `deadline`, boot-time clock. Only later deadlines count. Never blocks. */
  extend(deadline: Millis): void;
  /** Names all cgroups whose units are active without a process. Their ExecStop= may outlast the deadline. */
  letStop(cgroups: readonly string[]): void;
  /** Ends it without killing anything, once the cgroup is empty or another guard holds it. */
  end(): Promise<void>;
  /** Calls back once if the guard exits by itself: after the deadline, or because it was killed. */
  onEnd(listener: (why: string, atDeadline: boolean) => void): void;
  /** Whether the last deadline sent to the guard has passed. */
  isDue(now: Millis): boolean;
  readonly pid: number;
  /** True until this process has seen the guard exit. */
  isAlive(): boolean;
}

export interface Guarded {
  readonly cgroup: string;
  /** Further cgroups to kill. */
  readonly parts: readonly string[];
  /** As for `letStop`. The deadline may come before this process can say more. */
  readonly spared?: readonly string[];
  /** The cgroup for guards. */
  readonly home: string;
  readonly deadline: Millis;
  /** The unit that systemd must stop too; empty for a command. */
  readonly unit: string;
  /** The file to remove at the deadline. The caller creates it first. */
  readonly permit: string;
  /** It also kills the scopes and escapees that have this tag. */
  readonly tag?: number | undefined;
  /** The file that names a command's process. */
  readonly main?: string;
  /** The file that lists its containers. */
  readonly containers?: string;
}

/**
 * Resolves once the guard holds the deadline. `now` is the boot-time clock. Throws LeaseholdError "service",
 * also if the guard's clock differs from the daemon's. `onSpawn` gets its `extend` at once, because a busy machine
 * may need longer for the start than the lease has left.
 */
export async function startGuard(
  { cgroup, parts, spared = [], home, deadline, unit, permit, tag, main = "", containers = "" }: Guarded,
  now: () => Millis,
  onSpawn?: (extend: ServiceGuard["extend"]) => void,
): Promise<ServiceGuard> {
  let sent = guardDeadline(deadline);
  const positionsOf = (cgroups: readonly string[]): string =>
    [cgroup, ...parts].flatMap((each, i) => (cgroups.includes(each) ? i : [])).join(" ");
  let positions = positionsOf(spared);
  // Keep the order of the first four arguments: other releases identify guards by them.
  const args = [
    "-e",
    SCRIPT,
    MARK,
    cgroup,
    home,
    String(sent),
    unit,
    permit,
    CLOCK_CALL,
    positions,
    ...parts,
  ];
  const began = now();
  const child = spawn("perl", args, {
    detached: true, // a new session: signals to the terminal or process group miss it
    stdio: ["pipe", "pipe", "ignore"],
    env: {
      PATH: process.env.PATH ?? "/usr/bin:/bin",
      LC_ALL: "C",
      END_UNITS,
      MAIN: main,
      CONTAINERS: containers,
      ...(tag !== undefined && { USER_SLICE: userSlice(), TAG: String(tag) }),
    },
    cwd: "/",
  });
  const extend = (later: Millis): void => {
    const next = guardDeadline(later);
    // A guard that does not read keeps an earlier deadline; the pipe must not grow meanwhile.
    if (next <= sent || child.stdin.destroyed || child.stdin.writableLength > 4096) return;
    sent = next;
    child.stdin.write(`${next}\n`);
  };
  if (child.pid !== undefined) onSpawn?.(extend);
  const guardNow = await ready(child);
  if (!(guardNow >= began - OFF_MS && guardNow <= now() + OFF_MS)) {
    child.kill("SIGKILL");
    const text = `the service guard reads ${guardNow} ms and this daemon ${now()} ms from the boot-time clock`;
    throw new LeaseholdError("service", `${text}; is /usr/bin/perl made for another processor than Node.js?`);
  }
  child.unref();
  let asked = false;
  let ended: { readonly why: string; readonly atDeadline: boolean } | null = null;
  let listener: ((why: string, atDeadline: boolean) => void) | null = null;
  const gone = new Promise<void>((resolve) => {
    const finish = (code: number | null, signal: NodeJS.Signals | null): void => {
      resolve();
      if (asked) return;
      const atDeadline = code === KILLED_AT_DEADLINE;
      const why = atDeadline ? FIRED : `its guard ended by itself (${signal ?? `status ${code}`})`;
      ended = { why, atDeadline };
      listener?.(why, atDeadline);
    };
    if (child.exitCode !== null || child.signalCode !== null) finish(child.exitCode, child.signalCode);
    else child.once("exit", finish);
  });
  return {
    pid: child.pid!,
    isAlive: () => child.exitCode === null && child.signalCode === null,
    isDue: (now) => guardDeadline(now) >= sent,
    extend,
    letStop(cgroups) {
      const next = positionsOf(cgroups);
      if (next !== positions && !child.stdin.destroyed) child.stdin.write(`${LET_STOP} ${next}\n`);
      positions = next;
    },
    end() {
      asked = true;
      child.ref(); // the caller waits for the exit
      child.kill("SIGKILL");
      return gone;
    },
    onEnd(call) {
      listener = call;
      if (ended !== null) call(ended.why, ended.atDeadline);
    },
  };
}

/** Waits for the guard's first line, and returns its clock reading in milliseconds. */
function ready(child: ChildProcess): Promise<Millis> {
  return new Promise((resolve, reject) => {
    const fail = (why: string): void => {
      clearTimeout(timer);
      child.kill("SIGKILL");
      reject(new LeaseholdError("service", `the service guard did not come up: ${why}`));
    };
    const timer = setTimeout(() => fail(`it did not answer within ${READY_MS / 1000} s`), READY_MS);
    child.stdin?.on("error", () => {}); // the exit status reports the failure
    child.on("error", (error: NodeJS.ErrnoException) => {
      fail(error.code === "ENOENT" ? NO_PERL : error.message);
    });
    child.once("exit", (code) => fail(code === 4 ? "it may not enter its cgroup" : `it ended with ${code}`));
    child.stdout?.once("data", (line: Buffer) => {
      clearTimeout(timer);
      child
        .removeAllListeners("exit")
        .removeAllListeners("error")
        .on("error", () => {});
      child.stdout?.destroy();
      resolve(10 * Number(line));
    });
  });
}

/**
 * Kills the guards of `cgroup` except `keep`, and waits for their exit. All guards run in the cgroup `home`.
 * Each command line is read just before the signal, so a reused pid is not hit. `known` lists the pids of
 * this daemon's guards for other services.
 */
export async function endOtherGuards(
  cgroup: string,
  home: string,
  keep: number | null,
  known: ReadonlySet<number>,
): Promise<void> {
  const candidates = processesIn(home).filter((pid) => pid !== keep && !known.has(pid));
  const others = candidates.filter((pid) => cgroupGuardedBy(pid) === cgroup);
  for (const pid of others) {
    try {
      process.kill(pid, "SIGKILL");
    } catch {
      // Ended meanwhile.
    }
  }
  for (let i = 0; others.length > 0 && i < 1000; i++) {
    const left = processesIn(home);
    if (!others.some((pid) => left.includes(pid))) return;
    await wait(1);
  }
}

/** The cgroups that the guards in `home` watch. */
export const guardedCgroups = (home: string): ReadonlySet<string | null> =>
  new Set(processesIn(home).map(cgroupGuardedBy));

function cgroupGuardedBy(pid: number): string | null {
  try {
    const args = readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0");
    if (args[0]?.startsWith(`${MARK} `)) return args[0].slice(MARK.length + 1);
    return args[1] === "-e" && args[3] === MARK ? (args[4] ?? null) : null;
  } catch {
    return null;
  }
}
