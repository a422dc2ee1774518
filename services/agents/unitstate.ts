/** Parses the output of `systemctl show`. Pure. */
import { join } from "node:path";
import type { BootDoubt } from "./delegation/bootguests.ts";
import type { Unleased } from "./delegation/unleased.ts";

type StopKind = "ExecStop" | "ExecStopPost";

export interface UnitState {
  /** Where systemd would mount a disk for it. Only `unitStatesWithMounts` asks for that. */
  readonly mounts?: readonly string[];
  /** Likewise the step by which it mounts a disk itself, or a service does that it brings up. */
  readonly mountStep?: string | undefined;
  /** Likewise the steps by which it or a part has a container run, or a job has systemd run a program. */
  readonly delegations?: readonly string[];
  /** Likewise a guest of it or of a part, which its engine may start at boot. */
  readonly bootDoubt?: BootDoubt | undefined;
  /** Likewise a step whose guest may outlast it or a part. */
  readonly unended?: string | undefined;
  readonly workingDirectory?: string;
  /** active, inactive, failed, activating, deactivating, ... */
  readonly active: string;
  /** It is active without a process (RemainAfterExit=). */
  readonly exited: boolean;
  readonly remainsAfterExit?: boolean;
  /** It has RemainAfterExit=, and no main process that runs or was killed. */
  readonly canBeExited: boolean;
  /** The stop command of a unit that may be active without a process. systemd never skips ExecStopPost=. */
  readonly endsBy?: StopKind | undefined;
  /** One of those commands has failed or was killed in its last run. */
  readonly hasBrokenStop?: boolean;
  /** How its last run has left the ExecStopPost= commands whose failure matters. Undefined if it has none. */
  readonly cleanup?: "done" | "undone" | undefined;
  readonly hasKilledStop?: boolean;
  /** The kinds of which a command has failed in its last run, or may have, while its settings make that a success. */
  readonly hiddenFailures?: readonly StopKind[];
  /** Its last run looks as if systemd could execute none of its commands, or only not its first `program`. */
  readonly unspawned?: Readonly<Partial<Record<"program" | "firstPid", string | undefined>>> | undefined;
  /** The units of which one has paused it by `systemctl freeze`: its slices from the top, and itself. */
  readonly frozenBy?: readonly string[];
  /** It is a job with such commands. Its next run, or a reload of systemd, erases their result. */
  readonly hasUnjudgedCleanup?: boolean;
  /** The words of all its start and stop commands. */
  readonly starts?: readonly (readonly string[])[];
  readonly stops?: readonly (readonly string[])[];
  /** Those of its ExecStopPost= alone. */
  readonly cleanups?: readonly (readonly string[])[];
  /** The active targets and triggers between it and its parts. A start would skip what those bring up. */
  readonly activeTargets?: readonly string[];
  /** The timers, paths and sockets among its parts, and the targets that may uphold those, except those of the boot. */
  readonly armed?: readonly string[];
  /** How often systemd has started it by Restart= since its last other start. */
  readonly restarts?: number;
  /** 0 if it has none. */
  readonly mainPid?: number;
  readonly result: string;
  /** Its Type=. */
  readonly type: string;
  /** enabled, disabled, static, masked, ...; empty when there is no such unit. */
  readonly file: string;
  readonly loaded: boolean;
  readonly refusesStop: boolean;
  /** Its TimeoutStopSec= as systemd prints it, if that is two minutes or more. systemd's default is less. */
  readonly longStop?: string | undefined;
  /** Where its processes are, whether it runs now or not. */
  readonly cgroup: string;
  /** The unit has a pending job, such as the start that follows the stop in a restart. */
  readonly busy: boolean;
  /** When its last start began, in milliseconds of the monotonic clock; 0: never. */
  readonly startedAt: number;
  /** When it last ceased to be active, on the same clock. */
  readonly stoppedAt: number;
  /** When its main process last ended, on the same clock. */
  readonly mainEndedAt: number;
  /** When it last became inactive or failed, also without a main process. */
  readonly endedAt?: number;
  /** When its state last changed, as that of a timer does when it elapses. */
  readonly changedAt?: number;
  /** Of its own file. */
  readonly path?: string;
  /** The drop-ins that systemd has read. */
  readonly dropIns: readonly string[];
  /** The unit's files have changed since systemd loaded them. */
  readonly outdated: boolean;
  /** The unit's name and aliases. */
  readonly names: readonly string[];
  /** Sockets, timers and paths that start it. */
  readonly triggers: readonly string[];
  /** Units that want or require it. */
  readonly wantedBy: readonly string[];
  /** Units that start it by BindsTo= or Upholds=. */
  readonly heldBy?: readonly string[];
  /** Units without which it does not start. */
  readonly requires?: readonly string[];
  /** Units whose stop stops it. */
  readonly boundTo?: readonly string[];
  /** Of a socket with Accept=: an instance of the service that each connection gets. */
  readonly perConnection?: string | undefined;
  /** Units that it is ordered after. */
  readonly after: readonly string[];
  /** Its ExecStart=, as systemd prints it. */
  readonly command: string;
  /** Services that it brings up, and that stop with it: Debian's postgresql.service runs nothing itself. */
  readonly parts: ReadonlyMap<string, UnitState>;
  /** It is a part that a timer, path or socket starts, so it comes and goes, and may fail. */
  readonly isOnDemand?: true;
  readonly user?: string;
  readonly pidFiles?: readonly string[];
  /** Its server runs by its pid file although the unit is down, as certbot leaves nginx. */
  readonly strayPid?: number | undefined;
  /** It has no program of its own. */
  readonly isUmbrella?: boolean;
  /** The services that lack one half of being a part. */
  readonly onlyStarts?: readonly string[];
  readonly onlyStops?: readonly string[];
  /** Its file is not a package's. */
  readonly isSites?: boolean;
  /** What it starts: with itself, as a timer, path or socket, and when it ends. */
  readonly brings?: Readonly<Record<"needs" | "fires" | "onSuccess" | "onFailure", readonly string[]>>;
  /** The names of its parts, with their targets and triggers. */
  readonly family?: Readonly<Record<"steady" | "onDemand", readonly string[]>>;
  /** The units that are no parts, and lead to work that may run after its lease. Set by `withCompanions`. */
  readonly furtherJobs?: readonly string[];
  /** Likewise the enabled units by which the boot starts one of its jobs too. */
  readonly bootStarters?: readonly string[];
  /** Likewise the tasks and the packages' helpers that it starts, and that have no guard. */
  readonly leftUnits?: readonly string[];
  /** Likewise the other members and their parts for which its start waits. */
  readonly awaited?: readonly string[];
  /** Likewise what its texts and those of its parts have others run. */
  readonly unleasedCalls?: readonly Unleased[];
  /** Its processes have no timer slack. */
  readonly isRealTime?: boolean;
  readonly hasPamName?: boolean;
  /** The templates of its sockets with Accept= that stop with it, each with the slice that holds the connections. */
  readonly connections?: readonly Readonly<Record<"template" | "slice" | "cgroup", string>>[];
}

export const PROPERTIES = [
  "Id",
  "ActiveState",
  "SubState",
  "Result",
  "Type",
  "RemainAfterExit",
  "MainPID",
  "ExecMainCode",
  "RefuseManualStop",
  "TimeoutStopUSec",
  "UnitFileState",
  "LoadState",
  "ControlGroup",
  "Slice",
  "DropInPaths",
  "NeedDaemonReload",
  "Names",
  ...["TriggeredBy", "Triggers", "Accept", "PartOf", "OnFailure", "FragmentPath"],
  "WantedBy",
  "RequiredBy",
  "UpheldBy",
  "After",
  "Job",
  "InactiveExitTimestampMonotonic",
  "ActiveExitTimestampMonotonic",
  "InactiveEnterTimestampMonotonic",
  "StateChangeTimestampMonotonic",
  "ExecMainExitTimestampMonotonic",
  "NRestarts",
  "PIDFile",
  "WorkingDirectory",
  ...["User", "PAMName", "CPUSchedulingPolicy"],
  ...["SuccessExitStatus", "CollectMode", "FreezerState"],
  ...["ExecStartPre", "ExecStart", "ExecStartPost", "ExecStop", "ExecStopPost"],
  ...["Wants", "Requires", "BindsTo", "Upholds", "OnSuccess", "ConsistsOf", "BoundBy", "PropagatesStopTo"],
];

/** The types by which a server says that it is ready. A unit of another type may do some work and exit. */
export const SERVERS = ["forking", "notify", "notify-reload", "dbus"];

/** SCHED_FIFO and SCHED_RR. */
const REAL_TIME = ["1", "2"];

/** CLD_KILLED and CLD_DUMPED. */
const BY_SIGNAL = ["2", "3"];

/** Its ControlGroup= is the root of systemd's tree. In a container that may be below the mount's root. */
export const ROOT_SLICE = "-.slice";

/** A command is printed as it is, blank lines included; everything else takes one line. */
const COMMAND = /^Exec\w+=\{ path=[\s\S]*? ; status=\S+ \}$/gm;

const BROKEN_STOP =
  /^ExecStop(Post)?=.*( code=(killed|dumped) |ignore_errors=no .* code=exited ; status=[1-9])/m;

/** Splits the output into one paragraph per unit. */
export const paragraphsIn = (output: string): string[] =>
  output
    .replace(COMMAND, (command) => command.replace(/\s*\n\s*/g, " "))
    .trim()
    .split(/\n\n+/);

/** systemctl prints them in the order of `units`. */
export function paragraphsOf(units: readonly string[], output: string): Map<string, string> {
  const paragraphs = paragraphsIn(output);
  return new Map(
    units.flatMap((unit, i) => {
      const paragraph = paragraphs[i];
      return paragraph === undefined ? [] : [[unit, paragraph] as const];
    }),
  );
}

export const property = (name: string, output: string): string =>
  new RegExp(`^${name}=(.*)$`, "m").exec(output)?.[1] ?? "";

/** Parses lists of names. A name with a backslash, from systemd-escape, is quoted: "a\\x2db.service". */
export const listProperty = (output: string, ...names: readonly string[]): string[] =>
  names.flatMap((name) =>
    [...property(name, output).matchAll(/"((?:[^"\\]|\\.)*)"|\S+/g)].map(
      ([bare, quoted]) => quoted?.replace(/\\(.)/g, "$1") ?? bare,
    ),
  );

const startedBy = (output: string): string[] =>
  listProperty(output, "Wants", "Requires", "BindsTo", "Upholds");

/** It has no stop command, so it sets nothing up that a stop would end. */
export const isPlainTask = ({ type, endsBy, stops = [] }: Partial<UnitState>): boolean =>
  type === "oneshot" && endsBy === undefined && stops.length === 0;

export const CONNECTION = "CONNECTION";

/** Of a socket with Accept=: an instance of the service that each connection gets. */
export const connectionOf = (unit: string, output: string): string | undefined =>
  property("Accept", output) === "yes"
    ? unit.replace(/(@.*)?\.socket$/, `@${CONNECTION}.service`)
    : undefined;

const TRIGGER = /\.(timer|path|socket)$/;

/** As in OnFailure=alert@%n.service, which no other unit starts. */
export const isInstanceFor = (unit: string, instance: string): boolean =>
  instance.includes(`@${unit.replace(/\.\w+$/, "")}.`);

const stoppedBy = (output: string): string[] =>
  listProperty(output, "ConsistsOf", "BoundBy", "PropagatesStopTo");

const AT_BOOT =
  /^(sysinit|basic|multi-user|graphical|default|network(-online)?|(local|remote)-fs|sockets|timers|paths)\.target$/;

export const isOfBoot = (target: string): boolean => AT_BOOT.test(target);

export const startsAtBoot = ({ wantedBy }: Pick<UnitState, "wantedBy">): boolean => wantedBy.some(isOfBoot);

/** A socket with Accept= has another service for each connection, and a timer of the boot is the machine's. */
function triggeredBy(output: string): string[] {
  const isMachines =
    startsAtBoot({ wantedBy: listProperty(output, "WantedBy", "UpheldBy") }) &&
    listProperty(output, "PartOf").length === 0;
  return isMachines || property("Accept", output) === "yes" ? [] : listProperty(output, "Triggers");
}

/** What one of these units brings up and stops with one of them, their timers and paths, and what those start. */
export function partsOf(...outputs: readonly string[]): string[] {
  const stopped = new Set(outputs.flatMap(stoppedBy));
  const bound = outputs
    .flatMap((output) => [...startedBy(output), ...listProperty(output, "OnSuccess", "OnFailure")])
    .filter((unit) => stopped.has(unit) || /\.(timer|path)$/.test(unit));
  return [...new Set([...bound, ...outputs.flatMap(triggeredBy)])].filter((unit) =>
    /\.(service|target|timer|path|socket)$/.test(unit),
  );
}

/** Those of its parts that a start of the unit awaits or needs. The others come by a trigger, or after a task. */
export function steadyPartsOf(unit: string, outputs: ReadonlyMap<string, string>): string[] {
  const [family, found] = [allPartsOf(unit, outputs), [unit]];
  for (const each of found)
    for (const part of TRIGGER.test(each) ? [] : startedBy(outputs.get(each) ?? ""))
      if (family.includes(part) && !found.includes(part)) found.push(part);
  return found.slice(1);
}

/** The jobs among a unit's parts, and the instances that are named after one and follow its end. */
function jobsIn(texts: readonly string[]): string[] {
  const jobs = texts.flatMap(triggeredBy).filter((unit) => unit.endsWith(".service"));
  const ofJobs = texts.slice(1).filter((text) => jobs.includes(property("Id", text)));
  const followers = ofJobs.flatMap((text) =>
    listProperty(text, "OnSuccess", "OnFailure").filter((each) => isInstanceFor(property("Id", text), each)),
  );
  return [...jobs, ...followers];
}

/** With the parts of its parts, as far as `outputs` has them. Includes targets and triggers. */
export function allPartsOf(unit: string, outputs: ReadonlyMap<string, string>): string[] {
  const textOf = (each: string): string => outputs.get(each) ?? "";
  const names = listProperty(textOf(unit), "Names");
  const isEnabled = (each: string): boolean =>
    startsAtBoot({ wantedBy: listProperty(textOf(each), "WantedBy") });
  const known: string[] = [];
  for (let count = -1; count < known.length;) {
    count = known.length;
    const texts = [unit, ...known].map(textOf);
    const jobs = jobsIn(texts).filter(
      (job) => !names.includes(job) && !texts.flatMap(stoppedBy).includes(job),
    );
    // A reservation would keep such a service from the machine's own work on every standby.
    const isShared = (job: string): boolean =>
      isEnabled(job) ||
      listProperty(textOf(job), "TriggeredBy").some((each) => !known.includes(each) && isEnabled(each));
    for (const each of [...partsOf(...texts), ...jobs])
      if (!names.includes(each) && !known.includes(each) && !(jobs.includes(each) && isShared(each)))
        known.push(each);
  }
  return known;
}

export const commandsIn = (output: string, prefix: string): string[][] =>
  [...output.matchAll(/^(Exec\w+)=.*? argv\[\]=(.*) ; ignore_errors=/gm)].flatMap(([, name, line]) =>
    name!.startsWith(prefix) ? [line!.split(" ")] : [],
  );

const ONLY_SAYS = /^((\/usr)?\/bin\/)?(echo|logger|sleep|true)$/;
const ON_FILES = /^((\/usr)?\/bin\/)?(rm|rmdir|unlink|touch)$/;
/** Any other path may lead to the kernel, as to an export in configfs. systemd shows no value of a variable. */
const PLAIN_WORD = /^(-|\/(run|var|tmp|dev\/shm)\/(?!.*\.\.))/;

/** Whether the command ends nothing that a successor could meet. */
export const onlyTidies = ([program = "", ...words]: readonly string[]): boolean =>
  ONLY_SAYS.test(program) || (ON_FILES.test(program) && words.every((word) => PLAIN_WORD.test(word)));
const tidies = (line: string): boolean => commandsIn(line, "Exec").some(onlyTidies);
/** The lines of those commands whose failure matters. One that only tidies counts if its failure skips a real one. */
function judgedIn(output: string, name: StopKind): string[] {
  const lines = output.match(new RegExp(`^${name}=.*`, "gm")) ?? [];
  const due = lines.slice(0, lines.findLastIndex((line) => !tidies(line)) + 1);
  return due.filter((line) => line.includes(" ignore_errors=no "));
}

function cleanupOf(output: string): UnitState["cleanup"] {
  const commands = judgedIn(output, "ExecStopPost");
  if (commands.length === 0) return undefined;
  return commands.every((line) => / code=exited ; status=0\b/.test(line)) ? "done" : "undone";
}

/** Of the commands that have a result. After a reload, none has. */
const ranIn = (output: string, prefix: string): string[] =>
  output.match(new RegExp(`^${prefix}\\w*=.* code=(?!\\(null\\)).*`, "gm")) ?? [];

const wasUp = (output: string): boolean =>
  Number(property("ActiveExitTimestampMonotonic", output)) >
  Number(property("InactiveExitTimestampMonotonic", output));

/** systemd exits with 200 to 249 in the place of a command that it cannot set up. One cause gives one code. */
function unspawnedIn(output: string): UnitState["unspawned"] {
  const [ran, starts] = [ranIn(output, "Exec"), ranIn(output, "ExecStart")];
  if (ran.length === 0) return property("Result", output) === "resources" && !wasUp(output) ? {} : undefined;
  const codeOf = (line = "") => / code=exited ; status=(2[0-4]\d)\b/.exec(line)?.[1];
  const code = codeOf(starts[0]);
  const program = code === "203" && starts.length === 1 ? / path=(\/\S+) /.exec(starts[0]!)?.[1] : undefined;
  const isAlike = code !== undefined && ran.every((line) => codeOf(line) === code);
  const firstPid = isAlike ? (/ ; pid=(\d+) ; code=/.exec(starts[0]!)?.[1] ?? "0") : undefined;
  return (program ?? firstPid) === undefined ? undefined : { program, firstPid };
}

/** How a server answers the signal that stops it. */
const AFTER_SIGNAL = ["0", "130", "143", "INT", "TERM"];

/** systemd applies SuccessExitStatus= to each command. */
function hidesFailure(output: string, kind: StopKind): boolean {
  const excused = listProperty(output, "SuccessExitStatus");
  const mayHide =
    excused.some((each) => !AFTER_SIGNAL.includes(each)) ||
    property("CollectMode", output) === "inactive-or-failed";
  // A start that fails is followed only by ExecStopPost=.
  const wasDue = kind === "ExecStopPost" || wasUp(output);
  return judgedIn(output, kind).some((line) => {
    const [, end = ""] = / code=(?:exited ; status=(?!0)|killed ; status=\d+\/)(\w+)/.exec(line) ?? [];
    return excused.includes(end) || (mayHide && wasDue && line.includes(" code=(null) "));
  });
}

/** systemd never skips ExecStopPost=, but one that only tidies ends nothing. */
function endingOf(output: string): UnitState["endsBy"] {
  const ends = (name: string): boolean =>
    output.match(new RegExp(`^${name}=.*`, "gm"))?.some((line) => !tidies(line)) === true;
  if (property("RemainAfterExit", output) !== "yes" || SERVERS.includes(property("Type", output)))
    return undefined;
  const names = ["ExecStopPost", "ExecStop"] as const;
  return names.find(ends) ?? names.find((name) => property(name, output) !== "");
}

function freezersOf(unit: string, output: string): string[] {
  const state = property("FreezerState", output);
  if (!/^(frozen|freezing)/.test(state)) return [];
  return [...(state.endsWith("-by-parent") ? slicesOver(property("Slice", output)) : []), unit];
}

/** Debian's apache2 and haproxy name none, and dnsmasq takes a usual place when it is started by hand. */
function pidFilesOf(unit: string, named: string): string[] {
  const name = unit.replace(/\.service$/, "");
  return [...new Set([named, `/run/${name}.pid`, `/run/${name}/${name}.pid`])].filter(Boolean);
}

const LONG_SPAN = /^(infinity|\d+(y|month|w|d|h)\b|([2-9]|\d\d)min)/;

/** The ExecStart= of a unit that only brings up others. */
const DOES_NOTHING = /^ExecStart=\{ path=(\S*\/)?true ;/;

/** `root`: the folder of the root slice. */
export function stateOf(
  unit: string,
  output: string,
  mount: string,
  root: string,
  parts: ReadonlyMap<string, UnitState>,
): UnitState {
  const value = (name: string): string => property(name, output);
  const isNoPart = (other: string): boolean => other.endsWith(".service") && !parts.has(other);
  const place = `${slicePath(value("Slice") || "system.slice")}/${folderOf(value("Id") || unit)}`;
  const perConnection = connectionOf(unit, output);
  return {
    active: value("ActiveState"),
    exited: value("SubState") === "exited",
    remainsAfterExit: value("RemainAfterExit") === "yes",
    canBeExited:
      value("RemainAfterExit") === "yes" &&
      value("MainPID") === "0" &&
      !BY_SIGNAL.includes(value("ExecMainCode")),
    endsBy: endingOf(output),
    hasBrokenStop: BROKEN_STOP.test(output),
    hasKilledStop: /^ExecStop(Post)?=.* code=killed /m.test(output),
    cleanup: cleanupOf(output),
    hiddenFailures: (["ExecStop", "ExecStopPost"] as const).filter((kind) => hidesFailure(output, kind)),
    unspawned: unspawnedIn(output),
    frozenBy: freezersOf(unit, output),
    starts: commandsIn(output, "ExecStart"),
    stops: commandsIn(output, "ExecStop"),
    cleanups: commandsIn(output, "ExecStopPost"),
    workingDirectory: value("WorkingDirectory").replace(/^[-!]/, "") || "/",
    user: value("User"),
    hasPamName: value("PAMName") !== "",
    isRealTime: REAL_TIME.includes(value("CPUSchedulingPolicy")),
    pidFiles: pidFilesOf(value("Id") || unit, value("PIDFile")),
    restarts: Number(value("NRestarts")) || 0,
    mainPid: Number(value("MainPID")),
    result: value("Result"),
    type: value("Type"),
    file: value("UnitFileState"),
    loaded: value("LoadState") === "loaded",
    refusesStop: value("RefuseManualStop") === "yes",
    longStop: LONG_SPAN.exec(value("TimeoutStopUSec"))?.input,
    cgroup: join(mount, value("ControlGroup") || join(root, place)),
    busy: value("Job") !== "",
    startedAt: Number(value("InactiveExitTimestampMonotonic")) / 1000,
    stoppedAt: Number(value("ActiveExitTimestampMonotonic")) / 1000,
    mainEndedAt: Number(value("ExecMainExitTimestampMonotonic")) / 1000,
    endedAt: Number(value("InactiveEnterTimestampMonotonic")) / 1000,
    changedAt: Number(value("StateChangeTimestampMonotonic")) / 1000,
    path: value("FragmentPath"),
    dropIns: listProperty(output, "DropInPaths"),
    outdated: value("NeedDaemonReload") === "yes",
    names: listProperty(output, "Names"),
    triggers: listProperty(output, "TriggeredBy"),
    wantedBy: listProperty(output, "WantedBy", "RequiredBy"),
    heldBy: listProperty(output, "BoundBy", "UpheldBy"),
    requires: listProperty(output, "Requires", "BindsTo"),
    boundTo: listProperty(output, "PartOf", "BindsTo"),
    perConnection,
    after: listProperty(output, "After"),
    command: value("ExecStart"),
    parts,
    isUmbrella: output.match(/^ExecStart=.*/gm)?.every((line) => DOES_NOTHING.test(line)) === true,
    onlyStarts: startedBy(output).filter(isNoPart),
    isSites: !/^(\/usr)?\/lib\//.test(value("FragmentPath")),
    brings: {
      needs: startedBy(output),
      fires: perConnection === undefined ? listProperty(output, "Triggers") : [perConnection],
      onSuccess: listProperty(output, "OnSuccess"),
      onFailure: listProperty(output, "OnFailure"),
    },
    onlyStops: listProperty(output, "ConsistsOf").filter(isNoPart),
  };
}

/** `a-b.slice` lies in `a.slice`. */
function slicesOver(slice: string): string[] {
  const segments = slice === ROOT_SLICE ? [] : slice.replace(/\.slice$/, "").split("-");
  return segments.map((_, i) => `${segments.slice(0, i + 1).join("-")}.slice`);
}

export const slicePath = (slice: string): string =>
  slicesOver(slice)
    .map((each) => `/${folderOf(each)}`)
    .join("");

const BPF_CONTROLLERS = "bpf-(firewall|devices|foreign|socket-bind|(restrict|bind)-network-interfaces?)";
/** Names that could collide with the kernel's files, such as `memory.max`. systemd's cg_needs_escape(). */
const TAKEN = new RegExp(
  `^(_|\\.|(cgroup|cpu|cpuacct|cpuset|io|blkio|memory|devices|pids|${BPF_CONTROLLERS})\\.)`,
);

/** The name of a unit's folder. */
const folderOf = (unit: string): string => (TAKEN.test(unit) ? `_${unit}` : unit);

/** The unit and its parts, as far as they have no process and answer by a stop command (G8). */
export const endingByStop = (state: UnitState): UnitState[] =>
  [state, ...state.parts.values()].filter(({ endsBy }) => endsBy !== undefined);
