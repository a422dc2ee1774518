/**
 * How the guard finds the containers of a job's clients (G13). Docker does not say whose a container is. Only the
 * client knows: before it orders the start, it asks for the container's end, and that request stays in its memory.
 */
import { DETACHES, IS_WHOLE } from "../../services/agents/delegation/namedcontainers.ts";
import { AWAITS_NO_PROJECT } from "./container.ts";

/** It fills the tables of `PERL_CONTAINER`. */
export const PERL_CLIENTS = String.raw`
# One container of Docker, a project of Compose, other work, or nothing. What begins with -d is meant to stay.
sub awaited_by {
  my ($program, @words) = @_;
  my $verb;
  do {
    $verb = shift(@words) // return '';
    shift(@words) if $verb =~ /^(-[cfpH]|--(context|file|host|profile|project-\w+|env-file))$/;
    # Compose is a process of its own.
    return '' if $verb eq 'compose' && $program eq 'docker';
  } until $verb =~ /^(run|exec|up|start|wait|attach|logs)$/;
  return grep(/^(-t?ft?|--follow)$/, @words) ? 'other' : '' if $verb eq 'logs';
  return 'other' if $verb =~ /^(wait|attach)$/;
  return '' if $verb eq 'start' && !grep { /^(-[ai]+|--attach|--interactive)(=true)?$/ } @words;
  if ($verb eq 'up') {
    return '' if grep { m'${AWAITS_NO_PROJECT.source}' } @words;
    return $program eq 'docker-compose' ? 'project' : 'other';
  }
  while ((my $word = shift(@words)) =~ /^-/) {
    return '' if $word =~ m'${DETACHES.source}';
    # An option that is not known may be a flag.
    shift(@words) if $word !~ m'${IS_WHOLE.source}' && $words[0] !~ /^-\D/;
  }
  return $verb eq 'exec' || $program !~ /^docker/ ? 'other' : 'container';
}
# Empty if it has none yet. Go's heap begins at a multiple of 4 MiB.
sub container_of_client {
  open(my $maps, '<', "/proc/$_[0]/maps") or return;
  open(my $memory, '<', "/proc/$_[0]/mem") or return;
  while (my $line = <$maps>) {
    my ($start, $end) = map { hex } $line =~ /^(\w+[048c]00000)-(\w+) rw-p 0+ 00:00 / or next;
    next if $end - $start > 64 << 20 || !sysseek($memory, $start, 0);
    sysread($memory, my $heap, $end - $start);
    return $1 if $heap =~ m{/containers/([\da-f]{64})/(?:wait|attach)};
  }
  return '';
}
# Root's guard must not end a container for a user who could not.
sub may_order {
  my ($status, $group) = (get("/proc/$_[0]/status"), (stat('/run/docker.sock'))[5] // 0);
  return $status =~ /^Uid:\s+(0|$>)\s/m || $status =~ /^(Gid|Groups):.*\b$group\b/m;
}
# When each client was first seen, or 0 once it is dealt with.
my %client_since;
my (@new_podmans, $awaits_podman);
sub look_at_client {
  my ($pid, $program, $is_last) = @_;
  my (undef, @words) = split(/\0/, get("/proc/$pid/cmdline"));
  if ($program eq 'conmon') {
    my ($id) = "@words " =~ /-c ([\da-f]{64}) / or return;
    # The monitor of an exec has another's container.
    return if "@words " =~ / --exec-process-spec /;
    $user_of_podman{$id} //= user_of($pid);
    if ("@words " =~ / --rm /) { $of_podman{$id} = 1 }
    # One without a session of its own is about to fork and exit.
    elsif ((status_of($pid))[3] == $pid && !$client_since{$id}++) { push(@new_podmans, [$id, $pid]) }
    return;
  }
  $awaits_podman = 1 if $program eq 'podman' && $words[0] ne 'exec' && awaited_by($program, @words);
  return if $program eq 'podman' && ("@words" =~ s/(^| )(run|start|exec) .*//sr) !~ /(^| )(-[rcH]|--(remote|url|conn))/
    && join('', map { get("$_/containers/containers.conf") } '/etc', "$ENV{HOME}/.config") !~ /^\s*remote\s*=\s*t/m
    && get("/proc/$pid/environ") !~ /(^|\0)CONTAINER_(HOST|CONNECTION)=/;
  my $awaited = awaited_by($program, @words) or return;
  my $since = \$client_since{"$pid " . birth_of($pid)};
  return if !($$since //= now());
  if ($awaited eq 'project' && kill('TERM', $pid)) {
    $$since = 0;
    return report('refused');
  }
  kill('STOP', $pid) if $is_last;
  my $id = $awaited eq 'container' && may_order($pid) ? container_of_client($pid) : undef;
  my $has_label = grep { $_ eq "--label=$ENV{LABEL}" } @words;
  # It may be pulling its image, so it is followed after the warning too.
  my $is_unknown = !defined $id || !$id && now() > $$since + 30000;
  if ($is_unknown && !$has_label && get("/proc/$pid/cmdline") && !$client_since{$program}++) {
    report('unguarded', $program);
  }
  $$since = 0 if $id // 1;
  return if !$id;
  if (keys(%of_docker) > 500) {
    my %runs = reverse(processes_of_docker());
    delete @of_docker{grep { !$runs{$_} } keys %of_docker};
  }
  $of_docker{$id} = 1;
  report('container', $id, $pid) if !$is_last;
}
sub look_at_process {
  my ($pid, $is_last) = @_;
  my $names = get("/proc/$pid/comm") . (readlink("/proc/$pid/exe") =~ s{.*/}{}sr);
  look_at_caller($pid, "$1", $is_last) if $names =~ /^(systemctl|systemd-run|run0)$/m;
  look_at_client($pid, "$1", $is_last) if $names =~ /^(docker(-compose)?|nerdctl|podman(-remote)?|conmon)$/m;
}
# A job with very many processes must not delay its kill.
sub look_at_clients {
  my ($until, $is_last) = @_;
  $awaits_podman = 0;
  my @pids = $ENV{LABEL} || -d '/run/systemd/system' ? ($$) : ();
  for (my $i = 0; $i < @pids && ($i < 100 || now() < $until); $i++) {
    my $pid = $pids[$i];
    look_at_process($pid, $is_last);
    opendir(my $threads, "/proc/$pid/task") or next;
    push(@pids, map { split(' ', get("/proc/$pid/task/$_/children")) } grep { /\d/ } readdir($threads));
  }
  for my $found (splice(@new_podmans)) {
    my ($id, $monitor) = @$found;
    $is_awaited{$id} = $awaits_podman if user_of($monitor) eq $>;
    report('podman', $id, $monitor, $awaits_podman);
  }
}`;
