/** The units whose end a job awaits, as by `systemd-run --wait`. They are no descendants, so they end apart (G13). */
import { execFile } from "node:child_process";
import { promisify } from "node:util";

const LAST_RESORT_MS = 30_000;
/** Options of systemd-run. */
export const WAITS = /^(--(wait|pipe|pty|shell)|-[qrdG]*[PtS]\w*)$/;
const OTHER_MACHINE = /^(--(host|machine|capsule)\b|-[HMC])/;
/** Options of systemctl whose value may be the next word. */
const HAS_VALUE = /^(-[ptsno]|--(job-mode|property|type|state|signal|lines|output|kill-whom))$/;

/** A table has, by "MANAGER UNIT", whether any type of unit is awaited, and the id of its run or "-". */
const PERL_ENDING = String.raw`
my %of_systemd;
sub runtime_of { return $_[0] eq '--user' ? "/run/user/$>/systemd" : '/run/systemd' }
sub run_of { return readlink(runtime_of($_[0]) . "/units/invocation:$_[1]") || '-' }
sub ask_systemd {
  local $ENV{XDG_RUNTIME_DIR} = "/run/user/$>";
  my @call = ('systemctl', '--no-ask-password', @_);
  open(my $answer, '-|', 'sh', '-c', 'exec timeout -s KILL 10 "$@" 2>&1 </dev/null', 'sh', @call) or return;
  return map { /^(\w+)=(.*)/ } <$answer>;
}
# Kills those that still run, and returns their names.
sub units_left {
  my @left;
  for my $key (keys %of_systemd) {
    my (($manager, $unit), $is_any, $run, $is_killed) = (split(' ', $key), @{$of_systemd{$key}});
    my %state = ask_systemd($manager, 'show', '-pType,RemainAfterExit,ActiveState,InvocationID,Job', '--', $unit);
    my $is_task = $state{Type} eq 'oneshot' && $state{RemainAfterExit} eq 'no';
    my $is_over = $state{ActiveState} =~ /^(inactive|failed)$/ && !$state{Job};
    # A later run is another's, such as a timer's.
    my $is_awaited = ($is_any || $is_task) && ($run eq '-' || $run eq $state{InvocationID});
    if (%state ? $is_over || !$is_awaited : $run eq '-' || $run ne run_of($manager, $unit)) {
      # A failed unit of systemd-run would keep its name from the next job.
      ask_systemd($manager, 'reset-failed', '--', $unit) if $is_killed && -e runtime_of($manager) . "/transient/$unit";
      delete $of_systemd{$key};
      next;
    }
    push(@left, $unit);
    next if !%state;
    $of_systemd{$key}[2] = 1;
    # The stop cancels a start that is queued, and rules a restart out.
    ask_systemd($manager, @$_, '--', $unit) for ['stop', '--no-block'], ['kill', '--signal=KILL'];
    select(undef, undef, undef, 0.02);
  }
  return @left;
}`;

/** For the guard. */
export const PERL_UNITS = String.raw`
${PERL_ENDING}
sub has_units { return scalar(keys %of_systemd) }
sub forget_ended_units {
  delete @of_systemd{grep { $of_systemd{$_}[1] ne '-' && $of_systemd{$_}[1] ne run_of(split) } keys %of_systemd};
}
# Only the client knows the name that it has made up. It asks the bus for that unit's news, and keeps the request.
sub unit_of_runner {
  my ($start, $end) = map { hex } get("/proc/$_[0]/maps") =~ /^(\w+)-(\w+) .*\[heap\]$/m or return;
  open(my $memory, '<', "/proc/$_[0]/mem") or return;
  sysseek($memory, $start, 0) && sysread($memory, my $heap, $end - $start) or return;
  return $heap =~ m{path='/org/freedesktop/systemd1/unit/(\w+_2eservice)'} ? $1 =~ s/_(..)/chr(hex($1))/ger : ();
}
sub units_to_start {
  my @names = map { $_[$_] =~ /^-/ || $_ && $_[$_ - 1] =~ m'${HAS_VALUE.source}' ? () : $_[$_] } 0 .. $#_;
  return if shift(@names) !~ /^(re)?start$/ || grep { $_ eq '--no-block' } @_;
  return map { /\.service$/ ? $_ : "$_.service" } grep { /^[\w:.\\@-]+$/ && !/\.(target|mount|socket|timer)$/ } @names;
}
my %is_named;
sub look_at_caller {
  my ($pid, $program, $is_last) = @_;
  my (undef, @words) = split(/\0/, get("/proc/$pid/cmdline"));
  my $is_runner = $program eq 'systemd-run';
  my $waits = grep { $is_runner ? m'${WAITS.source}' : $_ eq '--wait' } @words;
  return if $is_runner && (!$waits || grep { $_ eq '--scope' } @words);
  # The words of systemd-run end with those of its program.
  my ($own) = "@words " =~ ($is_runner ? qr/^((?:-\S* (?:[^-\s]\S* )?(?=-))*(?:-\S* )?)/ : qr/(.*)/s);
  my ($manager, $user) = ($own =~ /(^| )--user / ? '--user' : '--system', user_of($pid) // return);
  # Root's guard must not end a unit for a user who could not.
  my $is_ours = $user == $> || !$user && !$is_runner && $manager eq '--system';
  if (!$is_ours || grep { m'${OTHER_MACHINE.source}' } split(' ', $own)) {
    report('unguarded', $program) if $waits && !$is_last && !$is_named{$program}++;
    return;
  }
  for my $unit ($is_runner ? unit_of_runner($pid) : units_to_start(@words)) {
    my ($key, @found) = ("$manager $unit", $waits ? 1 : 0, run_of($manager, $unit));
    next if $of_systemd{$key} && "@{$of_systemd{$key}}" eq "@found";
    $of_systemd{$key} = [@found];
    report('unit', $key, @found) if !$is_last;
  }
}`;

/** The last resort after the guard was killed. Each of `reports` is as the guard has given it. */
export async function endUnits(reports: readonly string[]): Promise<void> {
  const script = `${PERL_ENDING}
    /^(\\S+ \\S+) (.*)/ and $of_systemd{$1} = [split(' ', $2)] for @ARGV;
    1 while units_left();`;
  const options = { env: { PATH: "/usr/bin:/bin" }, timeout: LAST_RESORT_MS };
  // The caller already asks the operator to look for what is left.
  await promisify(execFile)("perl", ["-e", script, "--", ...reports], options).catch(() => {});
}
