/** The files of each service in the daemon's runtime folder. */
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { LeaseholdError } from "../../errors.ts";

export interface ServiceFiles {
  /**
   * The service starts only while this file exists (G9). It ends in `.env` so that reserved units still start
   * under a build that writes the unit's environment there.
   */
  readonly permit: string;
  /** A unit's guard lists here what it spares, when it fires. The unit may still be active, or in its stop command. */
  readonly lapsed: string;
  /** Exists for a unit with an ExecStopPost= and hard proofs. It is stopped in order, and not killed (G8). */
  readonly cleansUp: string;
  /** The environment of a unit's processes, including its stop commands. */
  readonly environment: string;
  /** While an agent starts: the words of its calls of `mount`, a line each. */
  readonly mounting: string;
  /** Exists while a unit's start job may be running. */
  readonly starting: string;
  /** Exists once an agent or a script has started its server without the package's unit. */
  readonly direct: string;
  /** Says which of a unit and its parts are active without a process. */
  readonly runs: string;
  /** Those of them that end only by a stop command, a line each. */
  readonly stopCommands: string;
  /** The timers, paths and sockets that are or were its parts, a line each. */
  readonly armed: string;
  /** The containers that its calls have named. */
  readonly containers: string;
  /** The units that it has systemd start, a line each. */
  readonly startedUnits: string;
  /** Those of them that are its tasks, with their cgroups. */
  readonly tasks: string;
  /** The identity of the main process. */
  readonly main: string;
  /** The named pipe for stdout and stderr. */
  readonly output: string;
}

/** A unit's reservation. It sorts after `override.conf`, which `systemctl edit` writes. */
export const DROP_IN = "zz-leasehold.conf";
export const STARTED_UNITS = ".started-units";
export const CONTAINERS = ".containers";
/** After that file's name: the list for the guard, with `ENGINE NAME-OR-ID PID` in each line. */
export const FOR_GUARD = "-guarded";
/** The guard adds these to the permit's path. */
export const CLEANS_UP = ".cleans-up";
export const TASKS = ".tasks";
export const ARMED = ".armed";
export const LAPSED = ".lapsed";
/** In that file, precedes a cgroup that is not spared and had a process before the deadline. */
export const HAD_PROCESS = "had ";

/** Throws LeaseholdError "invalid-argument" for a name that is unsafe in a path. */
export function filesOf(folder: string, name: string): ServiceFiles {
  const path = join(folder, checkedName(name));
  return {
    permit: `${path}.env`,
    lapsed: `${path}.env${LAPSED}`,
    cleansUp: `${path}.env${CLEANS_UP}`,
    environment: `${path}.environment`,
    mounting: `${path}.mounting`,
    starting: `${path}.starting`,
    direct: `${path}.direct`,
    runs: `${path}.runs`,
    stopCommands: `${path}.stop-commands`,
    armed: `${path}.env${ARMED}`,
    containers: path + CONTAINERS,
    startedUnits: path + STARTED_UNITS,
    tasks: `${path}.env${TASKS}`,
    main: `${path}.main`,
    output: `${path}.output`,
  };
}

const BOOT_ID = "/proc/sys/kernel/random/boot_id";
const BOOT_MARK = "@boot-";

/** The file that says in which boot the permits were given, as systemd spells it. A disk keeps them over a boot. */
export const bootMarkIn = (folder: string): string => join(folder, `${BOOT_MARK}%b`);

/** Withdraws the permits of an earlier boot, and then marks the folder as this boot's (G9). */
export function markBoot(folder: string): void {
  if (!existsSync(BOOT_ID)) return; // No reserved unit starts then.
  const own = BOOT_MARK + readFileSync(BOOT_ID, "utf8").replace(/[-\n]/g, "");
  const files = readdirSync(folder);
  const earlier = files.filter((file) => file.startsWith(BOOT_MARK) && file !== own);
  const permits = earlier.length === 0 ? [] : files.filter((file) => file.endsWith(".env"));
  for (const file of [...permits, ...earlier]) rmSync(join(folder, file), { force: true });
  if (!files.includes(own)) writeFileSync(join(folder, own), "", { mode: 0o600 });
}

/** Permits one start. The guard, which starts next, removes the permit at the deadline. */
export function permitStart(files: ServiceFiles, environment: Readonly<Record<string, string>>): void {
  writeEnvironment(files, environment);
  writeFileSync(files.permit, "", { mode: 0o600 });
}

export function writeEnvironment(files: ServiceFiles, environment: Readonly<Record<string, string>>): void {
  const lines = Object.entries(environment).map(([name, value]) => `${name}=${value}\n`);
  writeFileSync(files.environment, lines.join(""), { mode: 0o600 });
}

export const forbidStart = ({ permit }: ServiceFiles): void => rmSync(permit, { force: true });

/** `armed` stays, because a skipped start may arm those triggers again (R15). */
export function forgetStart({ environment, starting, runs, stopCommands, lapsed }: ServiceFiles): void {
  for (const file of [environment, starting, runs, stopCommands, lapsed]) rmSync(file, { force: true });
}

/** A service's name is "GROUP.MEMBER". */
export const groupOf = (name: string): string => name.split(".")[0] ?? name;

/** The variables that mark each process of a service. */
export const marksOf = (node: string, name: string, token: bigint): Readonly<Record<string, string>> => ({
  LEASEHOLD_NODE: node,
  LEASEHOLD_GROUP: groupOf(name),
  LEASEHOLD_MEMBER: name,
  LEASEHOLD_TOKEN: token.toString(),
});

/** A name that is safe as one part of a path. */
export function checkedName(name: string): string {
  if (/^[A-Za-z0-9][A-Za-z0-9._-]{0,126}$/.test(name)) return name;
  throw new LeaseholdError("invalid-argument", `"${name}" cannot name a cgroup: letters, digits, . _ - only`);
}
