/** What a daemon knows about how a service ends: whether its guard has fired, and what a kill must spare (G8, G9). */
import { existsSync } from "node:fs";
import type { Millis } from "../../../consensus/core/types.ts";
import { isPopulated } from "../cgroup.ts";
import { forbidStart, permitStart, type ServiceFiles, writeEnvironment } from "../files.ts";
import {
  brokenStops,
  failedCleanups,
  lapsedRuns,
  markedRuns,
  presumedRuns,
  processlessIn,
  type Runs,
  recallRuns,
  recordRuns,
} from "../processless.ts";
import { pollUnits, stateWithin, type UnitState } from "../unit.ts";
import type { UnitCgroup } from "../unitcgroups.ts";

interface Places {
  files(name: string): ServiceFiles;
  unitOf(name: string): UnitCgroup | undefined;
  cgroups(name: string): string[];
}

export class Endings {
  readonly #places: Places;
  /** The units whose old guard was alive when this daemon began. It removes their permit when it fires. */
  readonly #underOldGuard = new Set<string>();
  /** The records that this daemon has made. They count even if they could not be written. */
  readonly #runs = new Map<string, Runs>();

  /** By unit: the start whose cleanup was seen to succeed. */
  readonly #cleaned = new Map<string, number>();

  constructor(places: Places) {
    this.#places = places;
  }

  /** Call it for each unit of an earlier daemon. */
  inherit(name: string, isGuardAlive: boolean): void {
    if (isGuardAlive) this.#underOldGuard.add(name);
    else forbidStart(this.#places.files(name)); // no permit without a guard (G9)
  }

  /** Call it before this daemon starts a unit. */
  begin(name: string): void {
    this.#runs.set(name, {});
  }

  forget(name: string): void {
    this.#underOldGuard.delete(name);
    this.#runs.delete(name);
  }

  /** Whether a guard has ordered the unit's stop. That of 0.5.0 leaves no mark but the missing permit. */
  hasLapsed(name: string): boolean {
    const { lapsed, permit } = this.#places.files(name);
    return existsSync(lapsed) || (this.#underOldGuard.has(name) && !existsSync(permit));
  }

  /** Withdraws the permit. Unless the old guard has removed it, its absence says nothing about that guard. */
  forbid(name: string): void {
    if (!this.hasLapsed(name)) this.#underOldGuard.delete(name);
    forbidStart(this.#places.files(name));
  }

  /** A permit that an old guard holds is not written again, because that would hide that the guard has fired. */
  permit(name: string, marks: Readonly<Record<string, string>>): void {
    const write = this.#underOldGuard.has(name) ? writeEnvironment : permitStart;
    write(this.#places.files(name), marks);
  }

  /** A guard that has fired fills the gaps of the record. Null if neither says anything, as after 0.5.0. */
  runsOf(name: string): Runs | null {
    const [files, place] = [this.#places.files(name), this.#places.unitOf(name)];
    const record = this.#runs.get(name) ?? recallRuns(files);
    const marked =
      place === undefined ? null : markedRuns(files, place, record === null && !this.#isStarting(name));
    return marked === null ? record : { ...marked, ...record };
  }

  #isStarting(name: string): boolean {
    return existsSync(this.#places.files(name).starting);
  }

  /** Whether an old guard still holds a unit that has never had a process to watch, in any of its parts. */
  isHeldProcessless(name: string): boolean {
    if (!this.#underOldGuard.has(name) || this.hasLapsed(name) || this.#isStarting(name)) return false;
    const runs = Object.values(this.runsOf(name) ?? {});
    return runs.length > 0 && runs.every(({ isProcessless }) => isProcessless);
  }

  lacksRecord(name: string): boolean {
    return this.#places.unitOf(name) !== undefined && this.runsOf(name) === null;
  }

  recordRuns(name: string, record: Runs): void {
    this.#runs.set(name, record);
    recordRuns(this.#places.files(name), record);
  }

  /** Those of a unit and its parts that only their stop command ends. In doubt, this asks systemd. */
  async processless(name: string, patience: Millis): Promise<string[]> {
    const unit = this.#places.unitOf(name)?.unit;
    // Not written: the next daemon can presume as much.
    if (unit !== undefined && (this.runsOf(name) === null || this.hasLapsed(name) || this.#isStarting(name)))
      this.#runs.set(name, this.completed(name, unit, await stateWithin(unit, patience)));
    return processlessIn(this.runsOf(name) ?? {});
  }

  cleansUp(name: string): boolean {
    return this.#places.unitOf(name) !== undefined && existsSync(this.#places.files(name).cleansUp);
  }

  /** Call it once the unit is at rest. It asks systemd only after a cleanup, an unfinished start or a guard's stop. */
  async brokenStops(name: string, patience: Millis): Promise<string[]> {
    const unit = this.#places.unitOf(name)?.unit;
    if (unit === undefined || !(this.hasLapsed(name) || this.#isStarting(name) || this.cleansUp(name)))
      return [];
    return this.brokenIn(name, unit, await stateWithin(unit, patience));
  }

  /** Call it when a unit goes down by itself. Under maintenance, a reload of systemd may come before its stop. */
  async noteCleanup(name: string): Promise<void> {
    const unit = this.#places.unitOf(name)?.unit ?? "";
    while (this.cleansUp(name)) {
      const state = (await pollUnits([unit])).get(unit);
      const all = state === undefined ? [] : [[unit, state] as const, ...state.parts];
      for (const [each, { cleanup, startedAt, active }] of all)
        if (cleanup === "done" && active === "failed") this.#cleaned.set(each, startedAt);
      if (!all.some(([, { active }]) => active === "deactivating")) return;
    }
  }

  brokenIn(name: string, unit: string, state: UnitState): string[] {
    const isUnseen = (each: string) => this.#cleaned.get(each) !== (state.parts.get(each) ?? state).startedAt;
    const unclean = this.cleansUp(name) ? failedCleanups(unit, state).filter(isUnseen) : [];
    return [...brokenStops(unit, state, recallRuns(this.#places.files(name))), ...unclean];
  }

  /** The record of a unit that is to end, with presumptions for what neither a daemon nor a guard has seen. */
  completed(name: string, unit: string, state: UnitState): Runs {
    const record = this.runsOf(name);
    const judged = presumedRuns(unit, state, record);
    return { ...(this.hasLapsed(name) ? lapsedRuns(unit, state) : judged), ...this.runsOf(name) };
  }

  /** The cgroups that hold nothing but the commands of units without a process. Without a record, the empty ones. */
  spared(name: string): string[] {
    const place = this.#places.unitOf(name);
    if (place === undefined) return [];
    const record = this.runsOf(name);
    if (record === null && !this.#isStarting(name))
      return this.#places.cgroups(name).filter((cgroup) => !isPopulated(cgroup));
    const units = processlessIn(record ?? {});
    return [place, ...place.parts].flatMap(({ unit, cgroup }) => (units.includes(unit) ? cgroup : []));
  }

  /** Whether a stop command of the service may outlast the deadline. */
  mayStopLate(name: string): boolean {
    return this.lacksRecord(name) || this.spared(name).length > 0 || this.cleansUp(name);
  }

  unspared(name: string): string[] {
    if (this.cleansUp(name)) return [];
    const spared = this.spared(name);
    return this.#places.cgroups(name).filter((cgroup) => !spared.includes(cgroup));
  }
}
