/** The containers of a job's `docker run`. They are no descendants, so the guard ends them apart (G13). */
import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { LeaseholdError } from "../../errors.ts";
import {
  CLIENT_FOLDERS,
  detaches,
  plainRunOf,
  unendedAmong,
} from "../../services/agents/delegation/namedcontainers.ts";
import { WAITS } from "../../services/agents/delegation/runneroptions.ts";
import { containerOf } from "../../services/agents/unguarded.ts";

const ENGINES = ["docker", "nerdctl", "podman"];
export const ASK_MS = 10_000;
export const POLICY = "--format={{.HostConfig.RestartPolicy.Name}}";
export const POLICY_REMOVED =
  "a container of the job would start again without the lease, so its restart policy was removed";
/** Podman's other restarts are made by a process of the job. */
export const AT_BOOT = /^(--restart=)?(always|unless-stopped)\b/;
/** These change neither the user nor the engine. */
const WRAPS = /(^|\/)(timeout|nice|ionice|chronic|nohup|time)$/;
const OF_WRAPPER = /^[-\dA-Z]/;
const OF_ENGINE = /^(DOCKER_\w+|CONTAINER[DS]_\w+|PATH|HOME|XDG_\w+|SSH_AUTH_SOCK)$/;

/** Options of `compose up`. */
export const AWAITS_NO_PROJECT = /^(-[Vy]*[dh]|--(detach|wait|no-start|dry-run|help)(=true)?$)/;
export const UP_REFUSED =
  '"compose up" is refused, because its containers would outlive the lease; ' +
  'use "compose run --rm SERVICE", or add -d if they are to stay';
const COMPOSE_UP = /^(\S*\/)?docker[ -]compose( -\S+( [^-\s]\S*)?)* up( |$)/;

export interface JobContainers {
  readonly command: readonly string[];
  readonly ofGuard: NodeJS.ProcessEnv;
}

/** Null on a machine without an engine. The guard acts `earlier` milliseconds before its deadline for a container. */
export function containersOfJob(command: readonly string[], earlier: number): JobContainers | null {
  const { PATH = "/usr/bin:/bin", ...kept } = Object.fromEntries(
    Object.entries(process.env).filter(([name]) => OF_ENGINE.test(name)),
  );
  const folders = [...PATH.split(":"), ...CLIENT_FOLDERS];
  const hasEngine = ENGINES.some((engine) => folders.some((folder) => existsSync(join(folder, engine))));
  const LABEL = `job-guard=${randomUUID()}`;
  const BEGAN = new Date(performance.timeOrigin).toISOString();
  const containers = {
    command,
    ofGuard: { ...kept, ENGINE_PATH: folders.join(":"), LABEL, EARLIER: String(earlier), BEGAN },
  };
  // The command itself dies with its guard, before any last look. Its container therefore gets a label.
  const first = WRAPS.test(command[0] ?? "")
    ? command.findIndex((word) => !WRAPS.test(word) && !OF_WRAPPER.test(word))
    : 0;
  if (
    COMPOSE_UP.test(command.slice(first).join(" ")) &&
    !command.some((word) => AWAITS_NO_PROJECT.test(word))
  )
    throw new LeaseholdError("invalid-argument", UP_REFUSED);
  const run = plainRunOf(command.slice(first));
  const isAwaited = run !== null && !detaches(run.options);
  const ofPodman = /(^|\/)podman$/.test(command[first] ?? "")
    ? plainRunOf(["docker", ...command.slice(first + 1)])
    : null;
  if (
    (isAwaited && run.options.some((option) => /^--restart=(?!no$)/.test(option))) ||
    ofPodman?.options.some((option) => AT_BOOT.test(option))
  )
    throw new LeaseholdError(
      "invalid-argument",
      "the container would start again without the lease; remove --restart",
    );
  if (!isAwaited) return hasEngine ? containers : null;
  return {
    command: command.toSpliced(first + run.at, 0, `--label=${LABEL}`),
    ofGuard: { ...containers.ofGuard, ENGINE: command[first] },
  };
}

export const describeGuest = (program: string): string =>
  `what ${program} runs here does not end with the lease; ` +
  (/^(system|run0)/.test(program)
    ? 'run "leasehold lease" as the user, and on the machine, that it runs for'
    : 'a plain "docker run" without -d does');

export const describeRestarted = (id: string): string =>
  `the container ${id.slice(0, 12)} was started again from outside, and ends with the job that has run it. ` +
  'If it is to stay, let the job only "podman create" it, and a unit start it';

/** A warning about work of a server that the command line shows, or null. Only its call shows whether a `run` is. */
export function describeGuestOfJob(command: readonly string[]): string | null {
  if (
    /(^|\/)systemd-run$/.test(command[0] ?? "") &&
    !command.some((word) => word === "--scope" || WAITS.test(word))
  )
    return "what systemd-run starts here does not end with the lease; add --scope or --wait";
  const step = unendedAmong([command.join(" ")]);
  // That is refused at its call, or starts nothing.
  if (/\bdocker[ -]compose (.* )?up\b(?!.* (-\w*d|--detach|--wait)\b)/.test(step ?? "")) return null;
  const [call, rest = ""] =
    /\b(?:docker(?:-compose)?|nerdctl) (?:(?!exec )\S+ )*?(?:run (.*)|start (?:-a|--attach))/.exec(
      step ?? "",
    ) ?? [];
  const mayEnd = call !== undefined && !detaches(plainRunOf(["docker", "run", ...rest.split(" ")])!.options);
  return step === undefined || mayEnd ? null : describeGuest(containerOf(step)!);
}

const askDocker = ({ ofGuard }: JobContainers, words: readonly string[]) =>
  promisify(execFile)("docker", words, { env: { ...ofGuard, PATH: ofGuard.ENGINE_PATH }, timeout: ASK_MS });

/** The last resort after the guard was killed. The call fails if one of them has ended already. */
export async function killContainers(containers: JobContainers, ids: readonly string[]): Promise<void> {
  await askDocker(containers, ["kill", ...ids.toReversed()]).catch(() => {});
}

/** Takes the restart policy off the container of a job's client. Resolves with a warning, or null. */
export async function secure(containers: JobContainers, id: string, client: string): Promise<string | null> {
  const ask = (...words: string[]) => askDocker(containers, [...words, id]);
  try {
    if (/^(no)?\s*$/.test((await ask("inspect", POLICY)).stdout)) return null;
    await ask("update", "--restart=no");
    return POLICY_REMOVED;
  } catch {
    // The container has just ended, or is another engine's.
    await sleep(1000, undefined, { ref: false });
    return existsSync(`/proc/${client}`) ? describeGuest("docker") : null;
  }
}

/** For the guard. The tables have the ids of the job's containers. */
export const PERL_CONTAINER = String.raw`
my (%of_docker, %of_podman, %user_of_podman, %is_awaited);
sub has_containers { return $ENV{ENGINE} || %of_docker }
sub processes_of_docker {
  %of_docker && opendir(my $folder, '/proc') or return;
  return map { /^\d+$/ && cgroup_of($_) =~ /([\da-f]{64})/ && $of_docker{$1} ? ($_, "$1") : () } readdir($folder);
}
sub ask_engine {
  local $ENV{PATH} = "$ENV{ENGINE_PATH}:$ENV{PATH}";
  open(my $answer, '-|', 'sh', '-c', 'exec timeout -s KILL 10 "$@" 2>&1 </dev/null', 'sh', @_) or return;
  my @ids = map { /^([\da-f]{12,})$/ } <$answer>;
  close($answer);
  return @ids;
}
sub is_guest { return cgroup_of($_[0]) =~ /[\da-f]{64}/ }
sub has_young_container {
  opendir(my $folder, '/proc') or return 1;
  return grep { /^\d+$/ && birth_of($_) >= birth_of($$) && is_guest($_) && !is_guest((status_of($_))[1]) }
    readdir($folder);
}
# Returns whether the engine has listed none that runs or may begin.
sub end_containers {
  my ($engine, @which) = @_;
  my @filters = map { "--filter=$_" } @which, map { "status=$_" } qw(created running paused);
  my @ids = ask_engine($engine, 'ps', '-aq', @filters);
  # A restart ends the client, whether by hand or by a policy. These orders await that start, or cancel it.
  if (!@ids && !$? && (my @exited = ask_engine($engine, 'ps', '-aq', map { "--filter=$_" } @which))) {
    ask_engine($engine, @$_, @exited) for ['update', '--restart=no'], ['stop', '-t', '0'];
    @ids = ask_engine($engine, 'ps', '-aq', @filters);
  }
  # A container can outlive its engine, and an engine that hangs may yet start one.
  return !$? || $? >> 8 && !has_young_container() if !@ids;
  ask_engine($engine, 'kill', @ids);
  # It fails for one that has not begun, and for one of Podman's "docker" that has died with the job.
  my @left = $? ? ask_engine($engine, 'ps', '-aq', @filters) : ();
  ask_engine($engine, 'rm', '--force', @left) if @left;
  return 0;
}
sub has_containers_left {
  # At a shutdown, the engine takes no order while it waits for its containers.
  my %processes = processes_of_docker();
  kill('KILL', keys %processes);
  my $is_left = %of_docker && !end_containers('docker', map { "id=$_" } keys %of_docker);
  return $is_left || $ENV{ENGINE} && !end_containers($ENV{ENGINE}, "label=$ENV{LABEL}");
}
sub user_of { return (get("/proc/$_[0]/status") =~ /^Uid:\s+(\d+)/m)[0] }
# After a restart by hand, a container of Podman has a conmon outside the job. Cron may have done that, so a unit
# excuses none.
sub end_restarted_podmans {
  my ($end, %is_told) = now() + 30000;
  for (my $calm_looks = 0; %user_of_podman && $calm_looks++ < 2 && now() < $end; select(undef, undef, undef, 0.02)) {
    opendir(my $folder, '/proc') or return;
    for my $pid (grep { /^\d+$/ && get("/proc/$_/comm") =~ /^(podman|conmon)$/ } readdir($folder)) {
      my ($words, $user) = (get("/proc/$pid/cmdline"), user_of($pid));
      my ($id) = $words =~ /\0-c\0([\da-f]{64})\0/;
      my $is_ours = ($user_of_podman{$id} // -1) == $user;
      report('restarted', $id) if $is_ours && !$is_told{$id}++;
      my $may_restart = $words =~ /\0restart\0/ && $words !~ /\0(run|exec|-c)\0/;
      $calm_looks = 0 if $is_ours ? kill('KILL', children_of($pid)) : $may_restart;
    }
  }
}
# As securePodman, which cannot act while leasehold stands still.
sub secure_podmans {
  my @which = map { "--filter=id=$_" } keys %is_awaited or return;
  my @list = (qw(podman ps -aq --no-trunc), @which, map { "--filter=restart-policy=$_" } qw(always unless-stopped));
  my @ids = ask_engine(@list) or return;
  my %is_older = map { $_ => 1 } ask_engine(@list, "--filter=until=$ENV{BEGAN}");
  ask_engine('podman', 'update', '--restart=no', $_) for grep { $is_awaited{$_} || !$is_older{$_} } @ids;
}
sub podman_of {
  return 'podman' if $_[0] == $>;
  my ($group, $home) = (getpwuid($_[0]))[3, 7];
  return if $> || !$home;
  my @runtime = map { "XDG_RUNTIME_DIR=$_" } grep { -d } "/run/user/$_[0]";
  my @user = ('setpriv', "--reuid=$_[0]", "--regid=$group", '--init-groups');
  return (@user, qw(env -i -C / PATH=/usr/local/bin:/usr/bin), "HOME=$home", @runtime, 'podman');
}
# One that was killed while paused cannot be removed until the next boot, and the next run needs its name.
# One that is older than the job is started by that name.
sub free_name {
  my ($id, @podman) = @_;
  return if ask_engine(@podman, qw(ps -aq --no-trunc), "--filter=id=$id", "--filter=until=$ENV{BEGAN}");
  ask_engine(@podman, 'rename', $id, "ended-$id");
}
# The kill has also ended their conmon. Podman would list them as running, refuse their start, and keep their names.
sub tidy_podmans {
  my %users = reverse(%user_of_podman);
  for my $user (grep { /\d/ } keys %users) {
    my @podman = podman_of($user) or next;
    my $listed = sub { grep { $user_of_podman{$_} eq $user } ask_engine(@podman, qw(ps -q --no-trunc), @_) };
    my @running = $listed->();
    ask_engine(@podman, 'stop', '--time=0', @running) if @running;
    free_name($_, @podman) for $listed->('-a', '--filter=status=paused');
    my @spent = %of_podman ? grep { $of_podman{$_} } $listed->('-a') : () or next;
    ask_engine(@podman, 'rm', '--force', '--time=0', @spent);
  }
}`;
