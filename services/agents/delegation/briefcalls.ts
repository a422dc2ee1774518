/**
 * The part of the call watcher for clients that end within a millisecond, before any search (G14). fanotify names the
 * process that loads such a program, also by a link.
 */
import { SYSTEM_CALLS } from "../perl.ts";
import { BRIEF_CLIENTS } from "./launchers.ts";

/** A call that it could not read in time is reported as the client's bare name, and without a caller for all. */
export const PERL_BRIEF_CALLS = String.raw`
my ($FAN_MARK_ADD, $FAN_OPEN_EXEC, $AT_FDCWD, $BRIEF) = (1, 0x1000, -100, qr{/(${BRIEF_CLIENTS.join("|")})$});
my ($fanotify, $execs) = (-1);
sub mark_brief_clients {
  my @clients = grep { /$BRIEF/ && -e } @files or return;
  $fanotify = syscall(${SYSTEM_CALLS.fanotify}, 0, 0) if !$execs;
  $execs or $fanotify >= 0 && open($execs, '<&=', $fanotify) or return;
  my @mask = ($FAN_OPEN_EXEC, length(pack('l!', 0)) == 4 ? 0 : ());
  syscall(${SYSTEM_CALLS.fanotify + 1}, $fanotify, $FAN_MARK_ADD, @mask, $AT_FDCWD, $_) for @clients;
}
sub arguments_of {
  my ($pid, $program) = @_;
  for (1 .. 200) {
    my $loaded = readlink("/proc/$pid/exe") // last;
    return $1 if $loaded eq $program && get("/proc/$pid/cmdline") =~ /\0(.*)/s;
    select(undef, undef, undef, 0.00005);
  }
  return '';
}
sub report_brief_call {
  sysread($execs, my $event, 24) or return;
  my ($fd, $pid) = unpack('x16 l l', $event);
  my ($own) = get("/proc/$pid/cgroup") =~ /^0::(.*)/m;
  open(my $closed_on_return, '<&=', $fd) or return;
  my $program = readlink("/proc/self/fd/$fd");
  # The pid is 0 for a process that this namespace does not show.
  $pid && (my ($name) = $program =~ $BRIEF) or return;
  my @callers = grep { $_ ne '/' && (!defined $own || index("$mount$own/", "$_/") == 0) } @cgroups;
  @callers = cgroup_by_tag($pid) || () if !@callers;
  my $words = @callers ? "$name\0" . arguments_of($pid, $program) : '';
  report($pid, $_, $words) for @callers;
}`;
