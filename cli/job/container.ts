/** A job whose command is `docker run`. Its container is no descendant, so the guard has the engine end it (G13). */
import { randomUUID } from "node:crypto";
import { LeaseholdError } from "../../errors.ts";
import { detaches, plainRunOf, unendedAmong } from "../../services/agents/delegation/namedcontainers.ts";
import { containerOf } from "../../services/agents/unguarded.ts";

/** These change neither the user nor the engine. */
const WRAPS = /(^|\/)(timeout|nice|ionice|chronic|nohup|time)$/;
const OF_WRAPPER = /^[-\dA-Z]/;
const OF_ENGINE = /^(DOCKER_\w+|CONTAINERD_\w+|PATH|HOME|XDG_RUNTIME_DIR|SSH_AUTH_SOCK)$/;

export interface JobContainer {
  /** With a label, because a name may be that of a stranger's container. */
  readonly command: readonly string[];
  /** The variables of the guard. */
  readonly environment: NodeJS.ProcessEnv;
}

export function containerOfJob(command: readonly string[]): JobContainer | null {
  const first = WRAPS.test(command[0] ?? "")
    ? command.findIndex((word) => !WRAPS.test(word) && !OF_WRAPPER.test(word))
    : 0;
  const run = plainRunOf(command.slice(first));
  if (run === null || detaches(run.options)) return null;
  if (run.options.some((option) => /^--restart=(?!no$)/.test(option)))
    throw new LeaseholdError(
      "invalid-argument",
      "the container would start again without the lease; remove --restart",
    );
  const label = `job-guard=${randomUUID()}`;
  const { PATH = "", ...kept } = Object.fromEntries(
    Object.entries(process.env).filter(([name]) => OF_ENGINE.test(name)),
  );
  return {
    command: command.toSpliced(first + run.at, 0, `--label=${label}`),
    environment: { ...kept, ENGINE: command[first], ENGINE_PATH: PATH, LABEL: label },
  };
}

/** A warning about other work of a server that the command line shows, or null. */
export function describeGuestOfJob(command: readonly string[]): string | null {
  if (/(^|\/)systemd-run$/.test(command[0] ?? "") && !command.includes("--scope"))
    return "what systemd-run starts here does not end with the lease; add --scope";
  const step = unendedAmong([command.join(" ")]);
  return step === undefined
    ? null
    : `what ${containerOf(step)} runs here does not end with the lease; a plain "docker run" as the command does`;
}

/** `end_container` for the guard. It returns whether the engine has listed none that runs or may begin. */
export const PERL_CONTAINER = String.raw`
sub ask_engine {
  local $ENV{PATH} = "$ENV{ENGINE_PATH}:$ENV{PATH}";
  open(my $answer, '-|', 'sh', '-c', 'exec timeout -s KILL 10 "$ENGINE" "$@" 2>&1 </dev/null', 'sh', @_) or return;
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
sub end_container {
  my @filters = map { "--filter=$_" } "label=$ENV{LABEL}", map { "status=$_" } qw(created running restarting paused);
  my @ids = ask_engine('ps', '-aq', @filters);
  # A container can outlive its engine, and an engine that hangs may yet start one.
  return !$? || $? >> 8 && !has_young_container() if !@ids;
  ask_engine('kill', @ids);
  my @unstarted = $? ? ask_engine('ps', '-aq', @filters[0, 1]) : ();
  ask_engine('rm', '--force', @unstarted) if @unstarted;
  return 0;
}`;
