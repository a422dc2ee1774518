/** The tasks that a member has systemd run. They are outside its cgroup, so its guard and its stop end them (G14). */
import { appendFileSync, readFileSync, rmSync } from "node:fs";
import type { Millis } from "../../../consensus/core/types.ts";
import { LeaseholdError } from "../../../errors.ts";
import { emptyCgroup, isPopulated, waitEmpty } from "../cgroup.ts";
import { hasOwnGuard } from "../reserved.ts";
import { systemctl } from "../systemctl.ts";
import { attempt } from "../tags.ts";
import { type UnitState, unitStates } from "../unit.ts";
import { isInstanceFor, isOfBoot, listProperty } from "../unitstate.ts";
import { unitsStartedBy } from "./askedunits.ts";
import { isMachinesOwn } from "./command.ts";
import { tagTasks, untagTasks } from "./tasktags.ts";
import { DOOMED, endUnits, stopUnits, WHILE_STARTING } from "./unitending.ts";
import { callsOfStart, startersOf } from "./wrappedunits.ts";

/** A task may be the member's last word, such as a mail about its failure. */
const LAST_WORD_MS: Millis = 2000;
const KILL_MS: Millis = 5000;

/** Many units want the network, and their starts need no question to systemd for that. */
const mayLeadToTask = (unit: string): boolean =>
  /^[^@]+(@.+)?\.(service|target)$/.test(unit) &&
  !isOfBoot(unit) &&
  !/^(network|nss)\b.*\.target$/.test(unit);

/** Writes `UNIT WHEN CGROUP` for each task to a file, which the guard and the next daemon read too. */
export class TaskList {
  /** Resolves when all that was added is in the file. */
  written: Promise<void> = Promise.resolve();
  readonly #file: string;
  readonly #tag: number;
  readonly #known = new Set<string>();

  constructor(file: string, tag: number) {
    this.#file = file;
    this.#tag = tag;
  }

  /** Of the units that are only `needed`, a package's that stays active prepares the machine, and is left out. */
  add(called: readonly string[], needed: readonly string[] = []): Promise<void> {
    const added = this.written.then(async () => {
      const toTag = new Map<string, UnitState>();
      await this.#follow(called, needed, toTag);
      await tagTasks(toTag, this.#tag);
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
    for (const [unit, state] of await unitStates(units)) {
      if (state.loaded) this.#known.add(unit);
      const isHelper = !state.isSites && (state.remainsAfterExit || unit.startsWith("modprobe@"));
      const isTask = state.type === "oneshot" && (!isHelper || called.includes(unit));
      if (!(isTask || unit.endsWith(".target")) || isMachinesOwn(unit, state)) continue;
      if (isTask && (await startersOf([unit])).length > 0) continue;
      const when = state.remainsAfterExit ? WHILE_STARTING : DOOMED;
      if (isTask)
        appendFileSync(this.#file, `${state.names[0] ?? unit} ${when} ${state.cgroup}\n`, { mode: 0o600 });
      if (isTask && when === DOOMED) toTag.set(state.names[0] ?? unit, state);
      calls.push(...(await callsOfStart(state.starts ?? [], unit)));
      const { needs: before = [], onSuccess = [], onFailure = [] } = state.brings ?? {};
      // Such an instance only reports on the task.
      needs.push(...before, ...[...onSuccess, ...onFailure].filter((each) => !isInstanceFor(unit, each)));
    }
    await this.#follow(unitsStartedBy(calls), needs, toTag);
  }
}

/** Whether another member's start waits for this task, which that member's guard then ends. */
async function isAnothers(unit: string): Promise<boolean> {
  const ties = await systemctl(["show", "--property=RequiredBy,WantedBy", "--", unit]);
  const members = listProperty(ties, "RequiredBy", "WantedBy").filter(hasOwnGuard);
  if (members.length === 0) return false;
  return /\sstart\s+waiting/.test(await systemctl(["list-jobs", "--full", "--", ...members]));
}

/** `graceLeft`: how long they may still take for an orderly end. Returns whether it had any, or throws. */
export async function endTasks(file: string, tag: number, graceLeft: () => Millis): Promise<boolean> {
  const listed = [...attempt(() => readFileSync(file, "utf8"), "").matchAll(/^(\S+) (\d) (.+)$/gm)];
  if (listed.length === 0) return false;
  // Without an answer, it counts as this member's.
  const spared = await Promise.all(
    listed.map(([, unit, , cgroup]) => isPopulated(cgroup!) && isAnothers(unit!).catch(() => false)),
  );
  const tasks = listed.filter((_, i) => !spared[i]);
  const entries = tasks.map(([, unit, when]) => `--system ${unit} ${when} -`);
  const doomed = () => tasks.filter(([, unit]) => entries.includes(`--system ${unit} ${DOOMED} -`));
  const cgroupsOf = (some: typeof tasks): string[] => some.map(([, , , cgroup]) => cgroup!);
  if (graceLeft() > 0 && !(await waitEmpty(cgroupsOf(tasks), Math.min(LAST_WORD_MS, graceLeft() / 2)))) {
    await stopUnits(entries, (atWork) => entries.push(atWork) > 0);
    await waitEmpty(cgroupsOf(doomed()), graceLeft());
  }
  const isConfirmed = await endUnits(entries);
  await emptyCgroup(cgroupsOf(doomed()), KILL_MS);
  const names = listed.map(([, unit]) => unit!);
  // One that is queued has no process yet.
  if (!isConfirmed)
    throw new LeaseholdError(
      "service",
      `systemd does not confirm the end of ${names.join(", ")}; see: systemctl list-jobs`,
    );
  // A successor need not wait for the reload. Without one, only a run by hand has the tag wrongly.
  untagTasks(names, tag).catch(() => {});
  rmSync(file, { force: true });
  return true;
}
