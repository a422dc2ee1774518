/** Where the services of a node are: their cgroups and their files. */
import { existsSync, mkdirSync, readdirSync, rmdirSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Millis } from "../../../consensus/core/types.ts";
import { cgroupMount, isPopulated, removeCgroup } from "../cgroup.ts";
import { forgetMain } from "../exec.ts";
import {
  checkedName,
  filesOf,
  forbidStart,
  forgetStart,
  markBoot,
  marksOf,
  permitStart,
  type ServiceFiles,
  writeEnvironment,
} from "../files.ts";
import { guardedCgroups } from "../guard.ts";
import {
  hasFailedStop,
  lapsedRuns,
  markedRuns,
  presumedRuns,
  processlessIn,
  type Runs,
  recallRuns,
  recordRuns,
} from "../processless.ts";
import { ownTurn } from "../spawnqueue.ts";
import { type UnguardedProcess, unguardedOf } from "../unguarded.ts";
import { runs, stateWithin, type UnitState, unitStates } from "../unit.ts";
import { forgetUnitCgroup, recallUnitCgroups, recordUnitCgroup, type UnitCgroup } from "../unitcgroups.ts";

/** No service can have this name. */
const GUARDS = "@guards";

export class ServicePlaces {
  /** Commands and resources run below this cgroup. */
  readonly home: string;
  /** The guards' cgroup. */
  readonly guards: string;
  readonly #node: string;
  readonly #runtimeDirectory: string;
  readonly #unitCgroups: Map<string, UnitCgroup>;
  /** The units whose old guard had not fired when this daemon began. */
  readonly #wereGuarded = new Set<string>();
  /** Those of them without a process that `running` has found active. */
  readonly #found = new Set<string>();
  /** The units whose old guard was alive when this daemon began. It removes their permit when it fires. */
  readonly #underOldGuard = new Set<string>();
  /** The other units of an earlier daemon. No stop follows for one that is over, so `running` forgets it. */
  readonly #unguarded = new Set<string>();
  /** The records that this daemon has made. They count even if they could not be written. */
  readonly #runs = new Map<string, Runs>();

  constructor(node: string, runtimeDirectory: string) {
    this.#node = node;
    this.#runtimeDirectory = runtimeDirectory;
    this.home = join(cgroupMount(), "leasehold", checkedName(node));
    this.guards = join(this.home, GUARDS);
    mkdirSync(runtimeDirectory, { recursive: true, mode: 0o700 });
    this.#unitCgroups = recallUnitCgroups(runtimeDirectory);
    markBoot(runtimeDirectory);
    const guarded = guardedCgroups(this.guards);
    for (const [name, { cgroup }] of this.#unitCgroups) {
      const wasGuarded = existsSync(this.files(name).permit);
      (wasGuarded ? this.#wereGuarded : this.#unguarded).add(name);
      // 0.5.0 starts a unit anew, and leaves the mark of an earlier guard.
      if (wasGuarded) rmSync(this.files(name).lapsed, { force: true });
      if (guarded.has(cgroup)) this.#underOldGuard.add(name);
      else forbidStart(this.files(name)); // no permit without a guard (G9)
    }
  }

  unitOf(name: string): UnitCgroup | undefined {
    return this.#unitCgroups.get(name);
  }

  /** Whether an earlier daemon's unit is known to run, without a question to systemd. */
  takeRunning(name: string, unit: string): boolean {
    if (this.unitOf(name)?.unit !== unit || !this.#wereGuarded.delete(name) || this.hasLapsed(name))
      return false;
    return this.#found.delete(name) || isPopulated(this.cgroups(name));
  }

  /** Whether a guard has ordered the unit's stop. That of 0.5.0 leaves no mark but the missing permit. */
  hasLapsed(name: string): boolean {
    const { lapsed, permit } = this.files(name);
    return existsSync(lapsed) || (this.#underOldGuard.has(name) && !existsSync(permit));
  }

  /** Withdraws the permit. Unless the old guard has removed it, its absence says nothing about that guard. */
  forbid(name: string): void {
    if (!this.hasLapsed(name)) this.#underOldGuard.delete(name);
    forbidStart(this.files(name));
  }

  /** A permit that an old guard holds is not written again, because that would hide that the guard has fired. */
  permit(name: string, token: bigint): void {
    const write = this.#underOldGuard.has(name) ? writeEnvironment : permitStart;
    write(this.files(name), marksOf(this.#node, name, token));
  }

  /** A guard that has fired fills the gaps of the record. Null if neither says anything, as after 0.5.0. */
  runsOf(name: string): Runs | null {
    const [files, place] = [this.files(name), this.unitOf(name)];
    const record = this.#runs.get(name) ?? recallRuns(files);
    const marked =
      place === undefined ? null : markedRuns(files, place, record === null && !this.#isStarting(name));
    return marked === null ? record : { ...marked, ...record };
  }

  #isStarting(name: string): boolean {
    return existsSync(this.files(name).starting);
  }

  lacksRecord(name: string): boolean {
    return this.#unitCgroups.has(name) && this.runsOf(name) === null;
  }

  recordRuns(name: string, record: Runs): void {
    this.#runs.set(name, record);
    recordRuns(this.files(name), record);
  }

  /** Those of a unit and its parts that only their stop command ends. In doubt, this asks systemd. */
  async processless(name: string, patience: Millis): Promise<string[]> {
    const unit = this.unitOf(name)?.unit;
    // Not written: the next daemon can presume as much.
    if (unit !== undefined && (this.runsOf(name) === null || this.hasLapsed(name) || this.#isStarting(name)))
      this.#runs.set(name, this.#completed(name, unit, await stateWithin(unit, patience)));
    return processlessIn(this.runsOf(name) ?? {});
  }

  /** The record of a unit that is to end, with presumptions for what neither a daemon nor a guard has seen. */
  #completed(name: string, unit: string, state: UnitState): Runs {
    const record = this.runsOf(name);
    const judged = presumedRuns(unit, state, record);
    return { ...(this.hasLapsed(name) ? lapsedRuns(unit, state) : judged), ...this.runsOf(name) };
  }

  recordUnit(name: string, place: UnitCgroup): void {
    if (!this.#unitCgroups.has(name)) this.#runs.set(name, {});
    recordUnitCgroup(this.#runtimeDirectory, name, place);
    this.#unitCgroups.set(name, place);
    this.#unguarded.delete(name);
  }

  /** Call when the service's cgroups are empty. `place` is that of a unit. */
  forget(name: string, place: UnitCgroup | undefined): void {
    if (place === undefined) {
      removeCgroup(this.cgroups(name)[0]);
      forgetMain(this.files(name).main);
    } else {
      forgetStart(this.files(name));
      forgetUnitCgroup(this.#runtimeDirectory, name);
      this.#unitCgroups.delete(name);
      this.#wereGuarded.delete(name);
      this.#underOldGuard.delete(name);
      this.#found.delete(name);
      this.#runs.delete(name);
    }
  }

  /** Removes the cgroups that are empty. */
  close(): void {
    removeCgroup(this.home);
    try {
      rmdirSync(dirname(this.home));
    } catch {
      // Another node on this machine still uses it.
    }
  }

  async running(): Promise<string[]> {
    const commands = existsSync(this.home)
      ? readdirSync(this.home, { withFileTypes: true })
          .filter((entry) => entry.isDirectory() && !entry.name.startsWith("@"))
          .map((entry) => entry.name)
      : [];
    const names = [...new Set([...commands, ...this.#unitCgroups.keys()])];
    const populated = names.filter((name) => isPopulated(this.cgroups(name)));
    const exited = await this.#exited(names.filter((name) => !populated.includes(name)));
    for (const name of exited.active) if (this.#wereGuarded.has(name)) this.#found.add(name);
    const running = [...populated, ...exited.active, ...exited.unstopped];
    for (const name of this.#unguarded) if (!running.includes(name)) this.forget(name, this.unitOf(name));
    this.#unguarded.clear();
    return running;
  }

  /** Units without a process that are active, or whose stop has not succeeded. Without an answer, all are active. */
  async #exited(names: readonly string[]): Promise<{ active: string[]; unstopped: string[] }> {
    const services = names.flatMap((name) => {
      const unit = this.unitOf(name)?.unit;
      return unit === undefined ? [] : { name, unit };
    });
    const found = { active: [] as string[], unstopped: [] as string[] };
    if (services.length === 0) return found;
    const states = await unitStates(services.map(({ unit }) => unit)).catch(() => null);
    for (const { name, unit } of services) {
      const state = states?.get(unit);
      if (state === undefined || runs(state)) {
        found.active.push(name);
        continue;
      }
      const isUnstopped = (each: string): boolean => {
        const own = each === unit ? state : state.parts.get(each);
        return own !== undefined && (hasFailedStop(own) || own.active === "deactivating");
      };
      if (processlessIn(this.#completed(name, unit, state)).some(isUnstopped)) found.unstopped.push(name);
    }
    return found;
  }

  units(): ReadonlySet<string> {
    return new Set([...this.#unitCgroups.values()].flatMap(unitsIn));
  }

  async outsiders(): Promise<UnguardedProcess[]> {
    await ownTurn();
    const places = [...this.#unitCgroups.values()].flatMap((place) => [place, ...place.parts]);
    return unguardedOf(
      this.#node,
      places.map(({ cgroup }) => cgroup),
    );
  }

  /** The service's own cgroup, followed by those of its parts. */
  cgroups(name: string): [string, ...string[]] {
    const place = this.#unitCgroups.get(name);
    return place === undefined
      ? [join(this.home, checkedName(name))]
      : [place.cgroup, ...place.parts.map(({ cgroup }) => cgroup)];
  }

  /** The cgroups that hold nothing but the commands of units without a process. Without a record, the empty ones. */
  spared(name: string): string[] {
    const place = this.#unitCgroups.get(name);
    if (place === undefined) return [];
    const record = this.runsOf(name);
    if (record === null && !this.#isStarting(name))
      return this.cgroups(name).filter((cgroup) => !isPopulated(cgroup));
    const units = processlessIn(record ?? {});
    return [place, ...place.parts].flatMap(({ unit, cgroup }) => (units.includes(unit) ? cgroup : []));
  }

  /** Whether a stop command of the service may outlast the deadline. */
  mayStopLate(name: string): boolean {
    return this.lacksRecord(name) || this.spared(name).length > 0;
  }

  unspared(name: string): string[] {
    const spared = this.spared(name);
    return this.cgroups(name).filter((cgroup) => !spared.includes(cgroup));
  }

  files(name: string): ServiceFiles {
    return filesOf(this.#runtimeDirectory, name);
  }
}

export const unitsIn = (place: UnitCgroup): string[] => [place, ...place.parts].map(({ unit }) => unit);

export const placeOf = (unit: string, { cgroup, parts }: UnitState): UnitCgroup => ({
  unit,
  cgroup,
  parts: [...parts].map(([part, state]) => ({ unit: part, cgroup: state.cgroup })),
});
