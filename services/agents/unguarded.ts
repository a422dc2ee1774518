/**
 * Finds work that a service runs outside its cgroup, such as a container or another unit. The guard kills
 * only the service's cgroup (G8), so such work outlives the lease. docs/services.md has the remedies.
 */
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { cgroupMount } from "./cgroup.ts";

/** The subcommands by which Docker, Podman and their kin let a container run, alone or after `compose` or `kube`. */
const RUNS = [
  "run",
  "start",
  "restart",
  "up",
  "play",
  "unpause",
  "restore",
  "runlabel",
  "deploy",
  "scale",
  "watch",
];
/** Programs that have a container or a virtual machine run, with the subcommands that do. */
const OF_GUESTS: Readonly<Record<string, readonly string[]>> = {
  docker: [...RUNS, "exec"],
  "docker-compose": [...RUNS, "exec"],
  nerdctl: [...RUNS, "exec"],
  // Its `exec` needs no server, and keeps the member's tag.
  podman: RUNS,
  "podman-compose": RUNS,
  "podman-remote": [...RUNS, "exec"],
  ctr: ["run", "start", "exec"],
  incus: ["start", "restart", "launch", "exec"],
  lxc: ["start", "restart", "launch", "exec"],
  machinectl: ["start", "shell"],
  pct: ["start"],
  qm: ["start", "exec"],
  virsh: ["connect", "start", "create", "resume", "restore"],
};
const OF_CONTAINERS = /^(docker|podman|nerdctl)/;
export const GUEST_PROGRAMS = Object.keys(OF_GUESTS);
/** Their guests have cgroups of their own, and outlive them. */
const SERVERS = ["containerd", "crio", "dockerd", "incusd", "k3s", "kubelet", "libvirtd", "lxd", "virtqemud"];
/** All programs that delegate their work. An empty list means always. */
const DELEGATING: typeof OF_GUESTS = {
  ...OF_GUESTS,
  ...Object.fromEntries(SERVERS.map((server) => [server, []])),
  k3s: ["server", "agent"],
  "systemd-run": [],
  systemctl: ["start", "restart"],
};
/** With these options, Podman stays in the caller's cgroup. */
const INSIDE = /(^| )--cgroups (split|disabled)( |$)/;
const END = ";";
/** The end of each step is a word too. Docker's swarm starts its containers at `service create`. */
const wordsOf = (text: string): string[] =>
  `${text.replace(/\bservice +create\b/g, "run")}${END}`
    // An assignment to a variable such as `ctr` calls no program.
    .replace(/(^|\s)\w+\+?=/g, "$1NAME=")
    .replace(/[;&|\n]/g, ` ${END} `)
    .split(/[\s(){}"'`=]+/)
    .map((word) => word.slice(word.lastIndexOf("/") + 1));

const TELLING = new Set([...Object.entries(DELEGATING).flat(2), "compose", "kube"]);

/** A step for a message, without its arguments: they may hold a secret, and any key can read `status`. */
export const outlineOf = (step: string): string =>
  wordsOf(step)
    .filter((word) => TELLING.has(word))
    .join(" ") ||
  (step.split(/\s/).find((word) => /^[^=]+$/.test(word)) ?? "");

/** `call` runs from one `podman` to the next. The option may also be in a variable, or with an earlier `create`. */
function staysInside(call: readonly string[], all: readonly string[]): boolean {
  const at = call.findIndex((word) => RUNS.includes(word));
  const has = (words: readonly string[]): boolean => INSIDE.test(words.join(" "));
  if (at < 0) return has(all);
  const [before, verb] = [call.slice(0, at), call[at]];
  if (before.some((word) => /^(compose|kube|pod|-[rcH]|--(remote|url|connection|host))$/.test(word)))
    return false;
  if (before.some((word) => /^(exec|healthcheck)$/.test(word))) return true;
  if (verb === "start" || verb === "restart") return has(all);
  const variables = call.some((word) => word.startsWith("$")) ? all.slice(0, all.indexOf("run")) : [];
  return verb === "run" && (has(call) || has(variables));
}

/** A step that begins so runs a program that it names later. */
const WRAPS = new RegExp(
  "^(!|NAME|if|then|else|do|while|until|exec|command|sudo|su|runuser|setpriv|env|(io)?nice|chrt|taskset|nohup|" +
    "setsid|stdbuf|flock|time|timeout|xargs|(ba|da)?sh)$",
);
/** The subcommands that have verbs of their own. */
const NOUNS = /^(compose|containers?|kube|pod|service|stack|tasks?|guest)$/;
export const RUNS_NOTHING = new RegExp(
  "^(attach|build|config|cp|create|down|events|images?|info|inspect|kill|load|log(in|out|s)|ls|list|network|pause|" +
    "port|prune|ps|pull|push|rename|rmi?|save|stat(s|us)|stop|system|tag|top|version|volume|wait|exists|healthcheck|" +
    "dom(state|info)|dumpxml|export|commit|event|shutdown|destroy|suspend|show|poweroff|terminate)$",
);

/** A variable, a command's output or standard input may give its verb or hide it, as in `docker "$@"`. */
function hidesVerb([program = "", ...words]: readonly string[], before: readonly string[]): boolean {
  const isHarmless = (word: string) => RUNS_NOTHING.test(word) || (program === "podman" && word === "exec");
  const hidden = words.findIndex((word) => /\$|^<</.test(word));
  // What follows an option may be its value.
  const isVerb = (word: string, i: number) =>
    i < hidden && /^[^-]/.test(word) && !NOUNS.test(word) && !words[i - 1]?.startsWith("-");
  return (
    Object.hasOwn(OF_GUESTS, program) &&
    (before.length === 0 || (WRAPS.test(before[0]!) && before.at(-1) !== "-v")) &&
    hidden >= 0 &&
    !words.some((word, i) => isHarmless(word) || isVerb(word, i))
  );
}

/** The delegating programs of these words, each with its position. */
function delegationsIn(words: readonly string[]): (readonly [string, number])[] {
  return words.flatMap((word, i) => {
    if (!Object.hasOwn(DELEGATING, word)) return [];
    const next = words.indexOf(word, i + 1);
    const [verbs, call] = [DELEGATING[word]!, words.slice(i, next < 0 ? undefined : next)];
    const step = words.slice(i, words.indexOf(END, i));
    const before = words.slice(words.lastIndexOf(END, i) + 1, i).filter(Boolean);
    // Such a name is also that of a folder or a unit.
    if (SERVERS.includes(word) && !before.every((each) => WRAPS.test(each) || /^[-\d]/.test(each))) return [];
    const runs = verbs.length === 0 || hidesVerb(step, before) || step.some((each) => verbs.includes(each));
    return runs && !(word === "podman" && staysInside(call, words)) ? [[word, i] as const] : [];
  });
}

/** The first known delegating program in a command line or shell script, or null. */
export const delegationOf = (text: string): string | null => delegationsIn(wordsOf(text))[0]?.[0] ?? null;

const namesGuests = (text: string): boolean => wordsOf(text).some((word) => Object.hasOwn(OF_GUESTS, word));
const runsGuest = ([program]: readonly [string, number]): boolean =>
  Object.hasOwn(OF_GUESTS, program) || SERVERS.includes(program);

/** The first that runs a container or a virtual machine. */
export const containerOf = (text: string): string | null =>
  delegationsIn(wordsOf(text)).find(runsGuest)?.[0] ?? null;

export const OR_ANY = "proofs: any if it may be active on two nodes";

export const describeGuest = (program: string): string =>
  OF_CONTAINERS.test(program)
    ? `${program} runs its container where no guard ends it with the lease; write podman run --cgroups=split --replace`
    : `${program} runs its guest where no guard ends it with the lease; write a resource with hard proofs`;

/** Spells out the variables that stand for such a program, as in `DOCKER=$(command -v docker)`. */
export function withPrograms(steps: readonly string[]): string[] {
  const values = new Map<string, string>();
  return steps.map((written, i) => {
    const step = written.replace(
      /\$\{?(\w+)(?::?[-=]([^}]*)(?=\}))?\}?/g,
      (all, name: string, usual = "") => {
        return values.get(name) ?? (namesGuests(usual) ? usual : all);
      },
    );
    const [, name, value = ""] = /^\s*(?:export +|readonly +|local +)?(\w+)=(.*)/.exec(step) ?? [];
    const whole = value === "$" ? (steps[i + 1] ?? "") : value;
    if (name !== undefined && namesGuests(whole)) values.set(name, whole);
    return step;
  });
}

/**
 * The engine starts such a container again: at the next boot, or from a timer that outlasts the member. The step
 * is a call of an engine, or one that `containerStepsAmong` has found.
 */
export const comesBack = (step: string): boolean =>
  /(^|[\s=])--(restart|health-on-failure)[= ]+["']?(always|unless-stopped|on-failure|restart|\$)/.test(step);

export const RESTART_POLICY =
  "its container would start again without a lease; remove --restart, restart: and --health-on-failure=restart";

/** Those of one unit's or command's steps that run one. A quoted semicolon may cut Podman's option off. */
export function containerStepsAmong(written: readonly string[]): string[] {
  const steps = withPrograms(written);
  const words = steps.map(wordsOf);
  const found = delegationsIn(words.flat()).filter(runsGuest);
  // The option may reach the engine by a variable.
  const hasEngine = words.flat().some((word) => OF_CONTAINERS.test(word) && Object.hasOwn(OF_GUESTS, word));
  let end = 0;
  return steps.filter((step, i) => {
    const begin = end;
    end += words[i]!.length;
    return (
      (hasEngine && comesBack(step)) ||
      (containerOf(step) !== null && found.some(([, at]) => at >= begin && at < end))
    );
  });
}

/** Why a member with these steps is not within its guard, or null. */
export function guestFault(steps: readonly string[]): string | null {
  const guests = containerStepsAmong(steps);
  if (guests.length === 0) return null;
  return `${guests.some(comesBack) ? RESTART_POLICY : describeGuest(containerOf(guests[0]!)!)}, or ${OR_ANY}`;
}

export interface UnguardedProcess {
  readonly pid: number;
  readonly group: string;
  /** "GROUP.MEMBER". Empty if an earlier release has started it. */
  readonly member: string;
  readonly program: string;
}

/**
 * Lists the processes with this node's mark in their environment: services and their descendants. It runs as
 * a separate process, because reading the environment of a hung process blocks.
 */
const FIND = `
sub get { open(my $f, '<', $_[0]) or return ''; local $/; my $text = <$f>; return defined $text ? $text : '' }
for my $process (glob '/proc/[0-9]*') {
  my %marks = map { /^LEASEHOLD_(NODE|GROUP|MEMBER)=(.+)/ } split(/\\0/, get("$process/environ"));
  next unless ($marks{NODE} // '') eq $ARGV[0] && defined $marks{GROUP};
  my ($cgroup) = get("$process/cgroup") =~ /^0::(.*)$/m or next;
  my ($program) = get("$process/comm") =~ /(.*)/;
  print join("\\t", $process =~ /([0-9]+)/, $marks{GROUP}, $marks{MEMBER} // '', $cgroup, $program), "\\n";
}
`;
const FIND_MS = 10_000;
/** The cgroups of commands and checks, of any daemon on this machine. */
const OURS = /\/leasehold\/[^/]+\//;

/** Processes of `node`'s services outside `cgroups` and the commands' cgroups. Empty if the scan fails. */
export function unguardedOf(node: string, cgroups: readonly string[]): Promise<UnguardedProcess[]> {
  const mount = cgroupMount();
  // A command is briefly in the daemon's cgroup before it enters its own.
  const daemons = /^0::(.*)$/m.exec(readFileSync("/proc/self/cgroup", "utf8"))?.[1];
  const isInside = (path: string): boolean =>
    path === daemons ||
    OURS.test(path) ||
    cgroups.some((own) => `${join(mount, path)}/`.startsWith(`${own}/`));
  return new Promise((resolve) => {
    execFile("perl", ["-e", FIND, node], { timeout: FIND_MS, killSignal: "SIGKILL" }, (error, output) => {
      const lines = error === null ? output.split("\n").filter(Boolean) : [];
      resolve(
        lines.flatMap((line) => {
          const [pid = "", group = "", member = "", cgroup = "", program = ""] = line.split("\t");
          return isInside(cgroup) ? [] : [{ pid: Number(pid), group, member, program }];
        }),
      );
    });
  });
}
