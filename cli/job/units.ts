/** The units whose end a job awaits, as by `systemd-run --wait`. They are no descendants, so they end apart (G13). */
import { closeSync, constants, openSync } from "node:fs";
import { FLAGS, HAS_VALUE, WAITS } from "../../services/agents/delegation/runneroptions.ts";
import { PERL_ENDING } from "../../services/agents/delegation/unitending.ts";
import { DOOMED } from "../../services/agents/delegation/unitsatwork.ts";
import { GUARDS_LOCK } from "../../services/agents/perl.ts";

/** Without that file, a guard cannot tell the others which tasks it has paused. */
export function describeMissingLock(): string | null {
  try {
    if (process.getuid?.() === 0) closeSync(openSync(GUARDS_LOCK, constants.O_CREAT, 0o600));
    return null;
  } catch {
    return (
      `${GUARDS_LOCK} cannot be made, so jobs that lose their leases together may wake each other's tasks; ` +
      `have tmpfiles.d make it, by the line: f ${GUARDS_LOCK} 0600`
    );
  }
}

const OTHER_MACHINE = /^(--(host|machine|capsule)\b|-[HMC])/;
/** The verbs of systemctl that wait for a start. */
const STARTS =
  /^((try-|cond|force-)?re(start|load)|start|(try-)?reload-or-(try-)?restart|isolate|default|(re)?enable)$/;

/** Adds to `PERL_ENDING`. `look_at_caller` follows the units that a client waits for. */
export const PERL_CALLERS = String.raw`
# Only the client knows the name that it has made up. One that waits for the end asks the bus for that unit's news.
sub unit_of_runner {
  my ($pid, $manager, $program) = @_;
  my ($start, $end) = map { hex } get("/proc/$pid/maps") =~ /^(\w+)-(\w+) .*\[heap\]$/m or return;
  open(my $memory, '<', "/proc/$pid/mem") or return;
  sysseek($memory, $start, 0) && sysread($memory, my $heap, $end - $start) or return;
  return $1 =~ s/_(..)/chr(hex($1))/ger if $heap =~ m{path='/org/freedesktop/systemd1/unit/(\w+_2eservice)'};
  # Any other hears of strangers' units too.
  my $folder = runtime_of($manager) . '/transient';
  defined $program && opendir(my $units, $folder) or return;
  return grep { stranger_of($manager) || get("$folder/$_") =~ /^ExecStart=.*\Q$program\E"/m }
    grep { /^\S+\.service$/ && index($heap, "\0$_\0") >= 0 } readdir($units);
}
my @FLAGS = qw(${FLAGS.join(" ")});
# Returns its options without their values, and its other words from the verb or the program on.
sub parted {
  my ($program, @words) = @_;
  my (@options, @others);
  while (defined(my $word = shift(@words))) {
    if ($word eq '--' || $word !~ /^-/ && $program ne 'systemctl') { push(@others, $word eq '--' ? () : $word); last }
    my @fitting = $word =~ /^--(?!slice$)/ ? grep { index($_, $word) == 0 } @FLAGS : ();
    $word = $fitting[0] if @fitting == 1;
    push(@{$word =~ /^-/ ? \@options : \@others}, $word);
    my $is_flag = grep { $_ eq $word } @FLAGS;
    shift(@words) if $program eq 'systemctl' ? $word =~ /^(-[ptsnoHMC]|--(job-mode|host|machine))$/
      : $word =~ m'${HAS_VALUE.source}' && !$is_flag || $program eq 'run0' && $word eq '--user';
  }
  push(@others, @words);
  # The value of any other option of systemctl may precede its verb.
  shift(@others) while $program eq 'systemctl' && @others && $others[0] !~ m'${STARTS.source}';
  return (\@options, @others);
}
# The user of "--machine NAME@". A directory service could hang the guard, but systemd has noted who is logged in.
sub user_behind {
  my ($name) = join("\0", '', @_, '') =~ /\0(?:-M\0?|--machine[=\0])([^\0\@]+)\@(?:\.host)?\0/ or return;
  my @known = grep { $_ eq $name || get("/run/systemd/users/$_") =~ /^NAME=\Q$name\E$/m }
    map { m{/(\d+)$} } glob('/run/systemd/users/*');
  return $known[0] // (get('/etc/passwd') =~ /^\Q$name\E:[^:]*:(\d+)/m)[0];
}
my (%is_named, %first_seen, %called_at, %waiting_since);
sub look_at_caller {
  my ($pid, $program, $is_last) = @_;
  my (undef, @all) = split(/\0/, get("/proc/$pid/cmdline"));
  my ($options, $first, @rest) = parted($program, @all);
  my ($is_runner, %has) = ($program ne 'systemctl', map { $_ => 1 } @$options);
  my $awaits_end = $program eq 'run0' || $has{'--wait'} || $is_runner && grep { m'${WAITS.source}' } @$options;
  return if $has{'--scope'} || $has{'--no-block'} && !$awaits_end;
  return if !$is_runner && (!defined $first || $first =~ /enable$/ && !$has{'--now'});
  my ($manager, $user) = ($has{'--user'} && $program ne 'run0' ? '--user' : '--system', user_of($pid) // return);
  # It only carries the call of a client with --machine.
  return if $is_runner && $first =~ m{(^|/)systemd-stdio-bridge$};
  my $is_elsewhere = grep { m'${OTHER_MACHINE.source}' } @$options;
  my $named = $is_elsewhere == 1 && $manager eq '--user' ? user_behind(@all) : undef;
  ($user, $is_elsewhere) = ($named, 0) if defined $named && (!$user || $user == $named);
  my ($as) = join("\0", '', @all, '') =~ /\0(?:-M\0?|--machine[=\0])([^\0\@]*\@|(?=\.host))(?:\.host)?\0/;
  $is_elsewhere = 0 if $is_elsewhere == 1 && defined $as && ($manager eq '--system' || length($as) < 2);
  $manager = "--user=$user" if $manager eq '--user' && $user && !$>;
  # Root's guard must not end a unit for a user who could not.
  my $is_ours = $user == $> || stranger_of($manager) || !$user && !$is_runner && $manager eq '--system';
  if (!$is_ours || $is_elsewhere) {
    # A start that takes a while may be a task's.
    my $waits = $awaits_end || now() > ($first_seen{$pid} //= now()) + 2000;
    report('unguarded', $program) if $waits && !$is_last && !$is_named{$program}++;
    return;
  }
  my $since = $called_at{"$pid " . birth_of($pid)} //= monotonic_micros();
  # "enable" also takes the path of a unit's file.
  s{^\.*/(.*/)?}{} for $first =~ /enable$/ ? @rest : ();
  @rest = ('default.target') if !$is_runner && $first eq 'default';
  my $suffix = $first eq 'isolate' ? 'target' : 'service';
  my @named = map { /[*?[]|\.(service|target|mount|socket|timer|path)$/ ? $_ : "$_.$suffix" }
    map { s/ /\\x20/gr } @rest;
  for my $unit ($is_runner ? unit_of_runner($pid, $manager, $awaits_end ? undef : $first) : @named) {
    my ($key, @found) = ("$manager $unit", $awaits_end ? 1 : 0, run_of($manager, $unit), $since);
    $waiting_since{$key} = $since / 1000;
    # The client outlives its run by a moment, and the next run is another's.
    next if !$is_last && $first eq 'start' && $found[1] eq '-' && $of_systemd{$key} && $of_systemd{$key}[2] == $since;
    next if $of_systemd{$key} && ("@{$of_systemd{$key}}" eq "@found" || $of_systemd{$key}[0] == ${DOOMED});
    $of_systemd{$key} = [@found];
    delete $is_traced{$key};
    $called_since{$key} //= $since;
    # It may be gone before systemd is asked.
    $last_state{$key} = { get(runtime_of($manager) . "/transient/$unit") =~ /^(On\w+)=(.*)/mg }
      if $is_runner && !stranger_of($manager);
    report('unit', $key, @found) if !$is_last;
  }
}`;

const LONGEST_REST_MS = 5000;

/** For the guard. */
export const PERL_UNITS = `
${PERL_ENDING}
${PERL_CALLERS}
sub has_units { return keys(%of_systemd) + keys(%followers) }
# systemd starts nothing while questions are pending. The slower it answers, the more rarely each guard asks.
sub rest_after { return 4 * $_[0] < ${LONGEST_REST_MS} ? 4 * $_[0] : ${LONGEST_REST_MS} }
# The guard must not wait for systemd, so a child stands for the units among the job's processes.
my $has_stand_in;
sub start_stand_in {
  return 0 if !has_units() || $has_stand_in++;
  local $0 = (split(' ', (keys %of_systemd, keys %followers)[0]))[1];
  my $pid = fork() // return 0;
  # The kill goes to its process group, which must not be the guard's.
  setpgrp($pid, $pid);
  return 1 if $pid;
  close($_[0]);
  while (my %found = units_at_work()) {
    my ($took, @states) = (monotonic_micros() - $asked_at, grep { $_ && command_of($_) } values %found);
    my ($from, $least) = (now(), rest_after($took / 1000));
    # While one of their commands runs, the job is not over.
    do { select(undef, undef, undef, 0.2) } while (now() < $from + $least
      || now() < $from + ${LONGEST_REST_MS} && grep { -e '/proc/' . command_of($_) && !awaits_lease($_) } @states);
  }
  exit 0;
}
sub adopt_unit { follow_unit(@_); $has_stand_in = 0 }`;
