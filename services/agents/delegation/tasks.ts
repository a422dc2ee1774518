/** The tasks that a member has systemd run. They are outside its cgroup, so its guard and its stop end them (G14). */
import { appendFileSync, existsSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { readFile } from "node:fs/promises";
import type { Millis } from "../../../consensus/core/types.ts";
import { LeaseholdError } from "../../../errors.ts";
import { emptyCgroup, processesIn, waitEmpty } from "../cgroup.ts";
import { filesOf } from "../files.ts";
import { hasOwnGuard } from "../reserved.ts";
import { systemctl } from "../systemctl.ts";
import { attempt, memberOf } from "../tags.ts";
import { sharedStates, type UnitState } from "../unit.ts";
import { isInstanceFor, isOfBoot, listProperty } from "../unitstate.ts";
import { unitsStartedBy } from "./askedunits.ts";
import { isMachinesOwn, isOfSystem, unitRuns } from "./begununits.ts";
import { endLeftBy, tagOfTask, tagTasks } from "./tasktags.ts";
import { endUnits, stopUnits } from "./unitending.ts";
import { DOOMED, WHILE_STARTING } from "./unitsatwork.ts";
import { callsOfStart, startersOf } from "./wrappedunits.ts";

/** A task may be the member's last word, such as a mail about its failure. */
const LAST_WORD_MS: Millis = 2000;
const KILL_MS: Millis = 5000;
/** A script that makes up names must not use up the machine's tags. */
const MOST_TAGGED = 200;

/** Many units want the network, and their starts need no question to systemd for that. */
const mayLeadToTask = (unit: string): boolean =>
  /^[^@]+(@.+)?\.(service|target)$/.test(unit) &&
  !isOfBoot(unit) &&
  !/^(network|nss)\b.*\.target$/.test(unit);

/** A unit that stays active may prepare the machine, as a firewall does. */
async function isMembersTask(unit: string, state: UnitState, isCalled: boolean): Promise<boolean> {
  if (state.type !== "oneshot" || isOfSystem(unit, state)) return false;
  if (!state.remainsAfterExit && !unit.startsWith("modprobe@")) return true;
  if (state.isSites && isCalled) return true;
  return (state.isSites || isCalled) && (await startersOf([unit])).length === 0;
}

/** Whether a timer or a path has started this run, which is then the machine's. */
export const isTriggered = (cgroup: string): boolean =>
  processesIn(cgroup)
    .slice(0, 1)
    .some((pid) => /(^|\0)TRIGGER_UNIT=/.test(textOf(`/proc/${pid}/environ`)));

/** Gets each task, also again. Its tag is 0 if it has none. */
type Found = (cgroup: string, tag: number) => Promise<unknown>;

/** Writes `UNIT WHEN CGROUP` and `tag TAG` for each task to a file, which the guard and the next daemon read too. */
export class TaskList {
  /** Resolves when all that was added is in the file. */
  written: Promise<void> = Promise.resolve();
  readonly #file: string;
  readonly #runtimeDirectory: string;
  readonly #found: Found;
  readonly #known = new Set<string>();
  /** An earlier daemon may have listed them. */
  readonly #listed: Set<string>;

  constructor(runtimeDirectory: string, member: string, found: Found) {
    this.#found = found;
    this.#file = filesOf(runtimeDirectory, member).tasks;
    this.#runtimeDirectory = runtimeDirectory;
    this.#listed = new Set(listedIn(this.#file).map(([, unit]) => unit!));
  }

  get units(): string[] {
    return [...this.#listed].slice(0, MOST_TAGGED);
  }

  /** As `add`, but it reads the units again that it knows. */
  renew(called: readonly string[], needed: readonly string[]): Promise<void> {
    this.written = this.written.then(() => this.#known.clear());
    return this.add(called, [...needed, ...this.units]);
  }

  add(called: readonly string[], needed: readonly string[] = []): Promise<void> {
    const added = this.written.then(async () => {
      const toTag = new Map<string, UnitState>();
      await this.#follow(called, needed, toTag);
      await tagTasks(this.#runtimeDirectory, toTag);
    });
    // A task may not have reached the file, so the next call asks again.
    this.written = added.catch(() => this.#known.clear());
    return added;
  }

  async #follow(
    called: readonly string[],
    needed: readonly string[],
    toTag: Map<string, UnitState>,
  ): Promise<void> {
    const units = [...new Set([...called, ...needed])].filter(
      (unit) => mayLeadToTask(unit) && !this.#known.has(unit) && !hasOwnGuard(unit),
    );
    if (units.length === 0) return;
    const [calls, needs]: [string[], string[]] = [[], []];
    for (const [unit, state] of await sharedStates(units)) {
      if (state.loaded) this.#known.add(unit);
      const isTask = await isMembersTask(unit, state, called.includes(unit));
      if (!isTask && (!unit.endsWith(".target") || isMachinesOwn(unit, state))) continue;
      const name = state.names[0] ?? unit;
      if (isTask && (await this.#write(name, state))) toTag.set(name, state);
      calls.push(...(await callsOfStart(state.starts ?? [], unit)));
      const { needs: before = [], onSuccess = [], onFailure = [] } = state.brings ?? {};
      // Such an instance only reports on the task.
      needs.push(...before, ...[...onSuccess, ...onFailure].filter((each) => !isInstanceFor(unit, each)));
    }
    await this.#follow(unitsStartedBy(calls), needs, toTag);
  }

  /** Returns whether the task is to have a tag. */
  async #write(unit: string, state: UnitState): Promise<boolean> {
    const when = state.remainsAfterExit ? WHILE_STARTING : DOOMED;
    const isTagged = state.file !== "transient" && this.#listed.size < MOST_TAGGED;
    const tag = isTagged ? tagOfTask(this.#runtimeDirectory, unit) : 0;
    const lines = `${unit} ${when} ${state.cgroup}\n${isTagged ? `tag ${tag}\n` : ""}`;
    if (!`\n${textOf(this.#file)}`.includes(`\n${lines}`)) appendFileSync(this.#file, lines, { mode: 0o600 });
    this.#listed.add(unit);
    if (this.#listed.size < MOST_TAGGED) await this.#found(state.cgroup, tag);
    return isTagged;
  }
}

const textOf = (file: string): string => attempt(() => readFileSync(file, "utf8"), "");
const listedIn = (file: string) => [...textOf(file).matchAll(/^(\S+) (\d) (.+)$/gm)];

/** The tasks of the members that have a permit, and whose call of systemctl waits for a start. */
async function tasksCalledFor(runtimeDirectory: string): Promise<string[]> {
  const tasks: string[] = [];
  for (const pid of readdirSync("/proc").filter((name) => /^\d+$/.test(name))) {
    const call = (await readFile(`/proc/${pid}/cmdline`, "utf8").catch(() => "")).replaceAll("\0", " ");
    if (!/^\S*systemctl /.test(call) || unitsStartedBy([call]).length === 0) continue;
    const files = attempt(
      () => filesOf(runtimeDirectory, memberOf(runtimeDirectory, Number(pid)) ?? ""),
      null,
    );
    if (files !== null && existsSync(files.permit))
      tasks.push(...listedIn(files.tasks).map(([, unit]) => unit!));
  }
  return tasks;
}

/** Whether the start of another member's unit waits for this task. */
async function isAwaited(unit: string): Promise<boolean> {
  const ties = await systemctl(["show", "--property=RequiredBy,WantedBy", "--", unit]);
  const members = listProperty(ties, "RequiredBy", "WantedBy").filter(hasOwnGuard);
  if (members.length === 0) return false;
  return /\sstart\s+waiting/.test(await systemctl(["list-jobs", "--full", "--", ...members]));
}

const areIdle = (units: readonly string[]): Promise<boolean> =>
  sharedStates(units).then(
    (states) => units.every((unit) => states.get(unit)?.active === "inactive" && !states.get(unit)?.busy),
    () => false,
  );

/** `graceLeft`: how long they may still take for an orderly end. Throws if one may still run. */
export async function endTasks(
  runtimeDirectory: string,
  member: string,
  graceLeft: () => Millis,
): Promise<void> {
  const file = filesOf(runtimeDirectory, member).tasks;
  const listed = listedIn(file);
  if (listed.length === 0) return;
  const runs = unitRuns();
  const running = listed.flatMap(([, unit]) => (runs.has(unit!) ? unit! : []));
  const calledFor = running.length === 0 ? [] : await tasksCalledFor(runtimeDirectory);
  // The other member's guard ends such a run. Without an answer, it counts as this member's.
  const spared = await Promise.all(
    listed.map(
      ([, unit = "", , cgroup = ""]) =>
        running.includes(unit) &&
        (isTriggered(cgroup) || calledFor.includes(unit) || isAwaited(unit).catch(() => false)),
    ),
  );
  const tasks = listed.filter((_, i) => !spared[i]);
  const entries = tasks.map(([, unit, when]) => `--system ${unit} ${when} -`);
  const doomed = () => tasks.filter(([, unit]) => entries.includes(`--system ${unit} ${DOOMED} -`));
  const cgroupsOf = (some: typeof tasks): string[] => some.map(([, , , cgroup]) => cgroup!);
  if (graceLeft() > 0 && !(await waitEmpty(cgroupsOf(tasks), Math.min(LAST_WORD_MS, graceLeft() / 2)))) {
    await stopUnits(entries, (atWork) => entries.push(atWork) > 0);
    await waitEmpty(cgroupsOf(doomed()), graceLeft());
  }
  const names = [...new Set(tasks.map(([, unit]) => unit!))];
  const isConfirmed = (await areIdle(names)) || (await endUnits(entries));
  await emptyCgroup(cgroupsOf(doomed()), KILL_MS);
  // One that has started and stays active is a server, and its sessions are its own.
  const active = unitRuns();
  const ended = names.filter((unit) => !active.has(unit) || doomed().some(([, each]) => each === unit));
  await Promise.all(ended.map((unit) => endLeftBy(runtimeDirectory, unit, graceLeft())));
  // One that is queued has no process yet.
  if (!isConfirmed)
    throw new LeaseholdError(
      "service",
      `systemd does not confirm the end of ${names.join(", ")}; see: systemctl list-jobs`,
    );
  rmSync(file, { force: true });
}
