/**
 * The sweeper is a small process that removes this node's addresses at the deadline, or at once if the daemon
 * dies. A frozen daemon cannot remove them, and a flush of the packet filter would delete the gate that
 * silences them (G11).
 */
import { type ChildProcess, spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import type { Millis } from "../../consensus/core/types.ts";
import { addressHex } from "../../network/kernel/ipv6.ts";
import { PROVISIONAL_FILTER } from "../../network/provisional.ts";
import { CLOCK_CALL, guardDeadline, NO_PERL, PERL_CLOCK } from "../../services/agents/guard.ts";
import type { OwnAddresses } from "./ownedaddresses.ts";

/**
 * Written in Perl, like the service guards. It uses rtnetlink directly, so that no program has to start on an
 * overloaded machine. It sets `promote_secondaries`, because removing the primary address of a subnet would
 * remove the others too, including the stationary one.
 */
const SCRIPT = `
use strict;
my (undef, $clock_gettime, $deadline) = @ARGV;
$0 = 'leasehold-sweeper';
$SIG{$_} = 'IGNORE' for qw(TERM HUP INT QUIT PIPE ALRM USR1 USR2);
sub put { open(my $f, '>', $_[0]) or return 0; my $n = syswrite($f, $_[1]); close($f); return $n }
sub get { open(my $f, '<', $_[0]) or return ''; my $n = sysread($f, my $text, 64); return $n ? $text : '' }
${PERL_CLOCK}
put('/proc/self/oom_score_adj', "-1000\\n");
eval { setpriority(0, 0, -20) };
socket(my $kernel, 16, 3, 0) or exit 4;
setsockopt($kernel, 270, 12, 1) or exit 4;
# Notifies of every address change. It is read only after the deadline.
socket(my $news, 16, 3, 0) or exit 4;
bind($news, pack('S S L L', 16, 0, 0, 0x110)) or exit 4;
syswrite(STDOUT, "\\n");
my (%ours, $sequence);
my ($input, $ended) = ('', 0);
sub ask {
  my ($type, $flags, $body, $take) = @_;
  send($kernel, pack('L S S L L', 16 + length $body, $type, $flags, ++$sequence, 0) . $body, 0) or return;
  while (1) {
    return unless defined recv($kernel, my $said, 1 << 17, 0);
    for (my $at = 0; $at + 16 <= length $said; ) {
      my ($length, $type, $to) = unpack('L S x2 L', substr($said, $at, 12));
      return if $length < 16;
      # A failed recv leaves an answer behind. Taken for the next one, it would shift all later answers.
      if ($to == $sequence) {
        return if $type == 2 || $type == 3;
        $take->(substr($said, $at + 16, $length - 16)) if $take;
      }
      $at += ($length + 3) & ~3;
    }
  }
}
sub found {
  my @found;
  ask(22, 0x301, "\\0" x 8, sub {
    my ($family, undef, $flags) = unpack('C C C', $_[0]);
    my $own = $family == 2 ? 2 : 1;
    for (my $at = 8; $at + 4 <= length $_[0]; ) {
      my ($length, $type) = unpack('S S', substr($_[0], $at, 4));
      last if $length < 4;
      my $field = substr($_[0], $at, $length);
      push @found, [$family == 2 && !($flags & 1), substr($_[0], 0, 8) . $field]
        if $type == $own && $ours{unpack('H*', substr($field, 4))};
      $at += ($length + 3) & ~3;
    }
  });
  return sort { $a->[0] <=> $b->[0] } @found;
}
# Sets down each interface whose alias marks it as having the MAC address of one of our addresses (E3).
sub silence {
  my @marked;
  ask(18, 0x301, "\\0" x 16, sub {
    my ($index, $flags) = unpack('x4 L L', $_[0]);
    push @marked, $index if $flags & 1 && $_[0] =~ /\\x14\\0leasehold ([0-9a-f]+) / && $ours{$1};
  });
  ask(16, 5, pack('x4 L L L', $_, 0, 1)) for @marked;
}
# The local routes of provisional addresses (M6). The destination follows the header and the table.
sub provisional {
  my @found;
  ask(26, 0x301, pack('H*', '${PROVISIONAL_FILTER.toString("hex")}'), sub {
    push @found, $_[0] if $_[0] =~ /^.{20}\\x08\\0\\x01\\0(.{4})/s && $ours{unpack('H*', $1)};
  });
  return @found;
}
sub sweep { due() && ask(25, 5, $_) for provisional(); remove(); silence() if due() }
sub remove {
  my @found = found() or return;
  my $promote = '/proc/sys/net/ipv4/conf/all/promote_secondaries';
  my $before = get($promote);
  put($promote, "1\\n");
  for (1 .. 3) {
    due() && ask(21, 5, $_->[1]) for @found;
    due() and @found = found() or last;
  }
  put($promote, $before) if $before ne '';
}
# Another process may have reused the pid.
sub succeed {
  my ($before) = @_;
  kill('KILL', $before) if get("/proc/$before/cmdline") =~ /^leasehold-sweeper/;
}
# Lines in the pipe were valid when written, so they are read first. Thousands of removals take seconds, and a
# later deadline ends them.
sub due {
  while (!$ended && select(my $ready = "\\1", undef, undef, 0) > 0) {
    $ended = !sysread(STDIN, $input, 65536, length $input);
    for my $line (split /\\n/, substr($input, 0, rindex($input, "\\n") + 1, '')) {
      if ($line =~ /^\\+(.+)/) { $ours{$1} = 1 }
      elsif ($line =~ /^-(.+)/) { delete $ours{$1} }
      elsif ($line =~ /^!(.+)/) { succeed($1) }
      elsif ($line > $deadline) { $deadline = $line }
    }
  }
  return $ended || clock() >= $deadline;
}
while (1) {
  my $swept = due() && %ours;
  my ($last, $until) = ($ended, $deadline);
  # Keep sweeping: another program may restore an interface's addresses.
  if ($swept) {
    defined recv($news, my $said, 1 << 17, 64) or last for 1 .. 1000;
    sweep();
  }
  exit if $last;
  my $left = $deadline - clock();
  # Ten times a second at least: this timer stands still while the machine is suspended, the deadline does not.
  my $wait = !%ours ? undef : $left > 10 ? 0.1 : $left > 0 ? $left / 100 : $swept && $deadline == $until ? 0.1 : 0;
  my $ready = "\\1";
  vec($ready, fileno($news), 1) = 1 if $swept;
  select($ready, undef, undef, $wait);
}
`;

export interface Sweeper {
  /** Resolves once it reads its orders, or has failed. */
  readonly started: Promise<void>;
  /** Postpones the sweep to `deadline` on the boot-time clock. Ignores an earlier one. Never blocks. */
  extend(deadline: Millis): void;
  /**
   * Takes charge of the addresses that exist already, under a lease that ends at `deadline`. `before` is the pid
   * of the previous sweeper.
   */
  succeed(present: Iterable<string>, deadline: Millis, before: number | null): void;
  /** Wraps the record so that the sweeper gets every change. */
  following(ours: OwnAddresses): OwnAddresses;
  /** Leaves the sweeper running with `deadline` until the next one kills it. Returns its pid, or null. */
  handOn(deadline: Millis): number | null;
  /** After `handOn`: waits up to `ms` until the next sweeper has killed it. Otherwise it sweeps once, and exits. */
  awaitSuccession(ms: Millis): Promise<void>;
  /** Kills the sweeper. The addresses stay. */
  close(): void;
}

/** A daemon without a sweeper ends the previous one itself. That would otherwise remove its addresses. */
function killSweeper(pid: number | null): void {
  try {
    // Another process may have reused the pid.
    if (pid !== null && readFileSync(`/proc/${pid}/cmdline`, "utf8").startsWith("leasehold-sweeper"))
      process.kill(pid, "SIGKILL");
  } catch {
    // It has ended.
  }
}

/** For control measurements, and for nodes that hold nothing. */
export const noSweeper: Sweeper = {
  started: Promise.resolve(),
  extend: () => {},
  succeed: (_present, _deadline, before) => killSweeper(before),
  following: (ours) => ours,
  handOn: () => null,
  awaitSuccession: async () => {},
  close: () => {},
};

/** The sweeper knows no address at first. Never throws: a failure calls `trouble` once. */
export function startSweeper(trouble: (text: string) => void): Sweeper {
  let sentDeadline = guardDeadline(0);
  const args = ["-e", SCRIPT, "leasehold-sweeper", CLOCK_CALL, String(sentDeadline)];
  const child: ChildProcess = spawn("perl", args, {
    detached: true, // its own session, so that signals to the daemon's process group miss it
    stdio: ["pipe", "pipe", "ignore"],
    env: { PATH: process.env.PATH ?? "/usr/bin:/bin", LC_ALL: "C" },
    cwd: "/",
  });
  let closed = false;
  const failed = (why: string): void => {
    if (closed) return;
    closed = true;
    trouble(
      `the sweeper is not running, so addresses stay on the interfaces if this daemon freezes: ${why}; ` +
        "reload the daemon to start the sweeper again",
    );
  };
  child.on("error", (error: NodeJS.ErrnoException) =>
    failed(error.code === "ENOENT" ? NO_PERL : error.message),
  );
  child.on("exit", (code, signal) => failed(`the sweeper exited with ${signal ?? code}`));
  child.stdin?.on("error", () => {}); // the exit event reports it
  const ended = new Promise<void>((resolve) =>
    child.once("error", () => resolve()).once("exit", () => resolve()),
  );
  const spoke = new Promise<void>((resolve) =>
    child.stdout?.on("error", () => {}).once("data", () => resolve()),
  );
  const started = Promise.race([spoke, ended]).then(() => void child.stdout?.destroy());
  child.unref();
  const send = (line: string): void => {
    if (!closed && child.stdin?.writable) child.stdin.write(`${line}\n`);
  };
  const sendAll = (sign: "+" | "-", ips: readonly string[]): void => {
    if (ips.length > 0) send(ips.map((ip) => `${sign}${addressHex(ip)}`).join("\n"));
  };
  const extend = (later: Millis): void => {
    const next = guardDeadline(later);
    // A sweeper that does not read keeps its earlier deadline. The buffer must not grow meanwhile.
    if (next <= sentDeadline || (child.stdin?.writableLength ?? 0) > 4096) return;
    sentDeadline = next;
    send(String(next));
  };
  return {
    started,
    extend,
    succeed(present, deadline, before) {
      extend(deadline);
      sendAll("+", [...present]);
      // The new sweeper kills the previous one once it knows every address, since this daemon may freeze.
      if (closed) killSweeper(before);
      else if (before !== null) send(`!${before}`);
    },
    following: (ours) => ({
      ...ours,
      adding(...ips) {
        sendAll("+", ips); // before they are on an interface
        ours.adding(...ips);
      },
      removed(...ips) {
        sendAll("-", ips);
        ours.removed(...ips);
      },
    }),
    handOn(deadline) {
      if (closed) return null;
      extend(deadline);
      closed = true; // its exit is expected from here on
      return child.pid ?? null;
    },
    async awaitSuccession(ms) {
      await Promise.race([ended, sleep(ms)]);
      child.stdin?.end();
    },
    close() {
      closed = true;
      child.kill("SIGKILL");
    },
  };
}
