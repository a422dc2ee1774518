/**
 * The containers of a job's `docker run`. They are no descendants, so the guard has the engine end them (G13). It finds
 * them by a label, because a name may be that of a stranger's container.
 */
import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { LeaseholdError } from "../../errors.ts";
import {
  CHOOSE_ENGINE,
  detaches,
  plainRunOf,
  unendedAmong,
} from "../../services/agents/delegation/namedcontainers.ts";
import { containerOf } from "../../services/agents/unguarded.ts";

const ENGINES = ["docker", "nerdctl", "podman"];
/** It has a folder for each engine, so that a job finds no engine that the machine lacks. */
const STAND_INS = fileURLToPath(new URL("./engines", import.meta.url));
/** These change neither the user nor the engine. */
const WRAPS = /(^|\/)(timeout|nice|ionice|chronic|nohup|time)$/;
const OF_WRAPPER = /^[-\dA-Z]/;
const OF_ENGINE = /^(DOCKER_\w+|CONTAINER[DS]_\w+|PATH|HOME|XDG_\w+|SSH_AUTH_SOCK)$/;

export interface JobContainers {
  readonly command: readonly string[];
  readonly variables: Readonly<Record<string, string>>;
  readonly ofGuard: NodeJS.ProcessEnv;
}

/** Null on a machine without an engine. The guard acts `earlier` milliseconds before its deadline for a container. */
export function containersOfJob(command: readonly string[], earlier: number): JobContainers | null {
  const { PATH = "/usr/bin:/bin", ...kept } = Object.fromEntries(
    Object.entries(process.env).filter(([name]) => OF_ENGINE.test(name)),
  );
  const folders = PATH.split(":").filter((folder) => !folder.startsWith(STAND_INS));
  const isInstalled = (engine: string) => folders.some((folder) => existsSync(join(folder, engine)));
  const standIns = ENGINES.filter(isInstalled).map((engine) => join(STAND_INS, engine));
  const LABEL = `job-guard-${randomUUID()}=1`;
  const containers = {
    command,
    variables: {
      PATH: [...standIns, ...folders].join(":"),
      LEASEHOLD_ENGINE: CHOOSE_ENGINE.map((name) => kept[name]).join(""),
    },
    ofGuard: { ...kept, ENGINE_PATH: PATH, LABEL, EARLIER: String(earlier) },
  };
  // The command itself may name its engine by a path, which no stand-in sees.
  const first = WRAPS.test(command[0] ?? "")
    ? command.findIndex((word) => !WRAPS.test(word) && !OF_WRAPPER.test(word))
    : 0;
  const run = plainRunOf(command.slice(first));
  if (run === null || detaches(run.options)) return standIns.length === 0 ? null : containers;
  if (run.options.some((option) => /^--restart=(?!no$)/.test(option)))
    throw new LeaseholdError(
      "invalid-argument",
      "the container would start again without the lease; remove --restart",
    );
  return {
    ...containers,
    command: command.toSpliced(first + run.at, 0, `--label=${LABEL}`),
    ofGuard: { ...containers.ofGuard, ENGINE: command[first] },
  };
}

export const describeGuest = (program: string): string =>
  `what ${program} runs here does not end with the lease; a plain "docker run" without -d does`;

/** A warning about work of a server that the command line shows, or null. Only its call shows whether a `run` is. */
export function describeGuestOfJob(command: readonly string[]): string | null {
  if (/(^|\/)systemd-run$/.test(command[0] ?? "") && !command.includes("--scope"))
    return "what systemd-run starts here does not end with the lease; add --scope";
  const step = unendedAmong([command.join(" ")]);
  const [call, rest = ""] =
    /\b(?:docker(?:-compose)?|nerdctl) (?:(?!exec )\S+ )*?(?:run (.*)|start (?:-a|--attach))/.exec(
      step ?? "",
    ) ?? [];
  const mayEnd = call !== undefined && !detaches(plainRunOf(["docker", "run", ...rest.split(" ")])!.options);
  return step === undefined || mayEnd ? null : describeGuest(containerOf(step)!);
}

/** For the guard. `engine.sh` names each engine that the job calls by a signal. */
export const PERL_CONTAINER = String.raw`
my %engines = $ENV{ENGINE} ? ($ENV{ENGINE} => 1) : ();
my ($has_podman, %unlabelled);
sub note_container { $engines{docker} = $unlabelled{$_[0]} = 1 }
$SIG{NUM40} = sub { $engines{docker} = 1 };
$SIG{NUM41} = sub { $engines{nerdctl} = 1 };
$SIG{NUM42} = sub { $has_podman = 1 };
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
  # A container can outlive its engine, and an engine that hangs may yet start one.
  return !$? || $? >> 8 && !has_young_container() if !@ids;
  ask_engine($engine, 'kill', @ids);
  # It fails for one that has not begun, and for one of Podman's "docker" that has died with the job.
  my @left = $? ? ask_engine($engine, 'ps', '-aq', @filters) : ();
  ask_engine($engine, 'rm', '--force', @left) if @left;
  return 0;
}
sub has_containers_left {
  my $is_left = %unlabelled && !end_containers('docker', map { "id=$_" } keys %unlabelled);
  return grep({ !end_containers($_, "label=$ENV{LABEL}") } keys %engines) || $is_left;
}
# The kill has also ended the process that would have removed them, and their names would stay taken.
sub remove_podmans {
  my @ids = ask_engine('podman', 'ps', '-aq', "--filter=label=$ENV{LABEL}") or return;
  for (1 .. 2) { ask_engine('podman', 'rm', '--force', '--time=0', @ids); last if !$? }
}`;
