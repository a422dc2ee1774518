/** Where the services of a node are: their cgroups and their files. */
import { existsSync, mkdirSync, readdirSync, rmdirSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { armedIn } from "../armedtriggers.ts";
import { homeOf, isPopulated, removeCgroup } from "../cgroup.ts";
import { LeftWork } from "../delegation/leftwork.ts";
import { OpenStarts } from "../delegation/openstarts.ts";
import { membersWithContainers } from "../delegation/owncontainers.ts";
import { hasNotedCalls } from "../delegation/unitorders.ts";
import { escapees } from "../escapees.ts";
import { forgetMain, recallMain } from "../exec.ts";
import {
  checkedName,
  FOR_GUARD,
  filesOf,
  forgetStart,
  groupOf,
  markBoot,
  type ServiceFiles,
} from "../files.ts";
import { guardedCgroups } from "../guard.ts";
import { hasFailedStop, processlessIn } from "../processless.ts";
import { ownTurn } from "../spawnqueue.ts";
import { OF_TASK, scopesOf, taggedScopes } from "../tags.ts";
import { type UnguardedProcess, unguardedOf } from "../unguarded.ts";
import { runs, type UnitState, unitStates } from "../unit.ts";
import { forgetUnitCgroup, recallUnitCgroups, recordUnitCgroup, type UnitCgroup } from "../unitcgroups.ts";
import { Endings } from "./endings.ts";
import { StopCommands } from "./stopcommands.ts";

/** No service can have this name. */
const GUARDS = "@guards";

export class ServicePlaces {
  /** Commands and resources run below this cgroup. */
  readonly home: string;
  /** The guards' cgroup. */
  readonly guards: string;
  readonly endings: Endings;
  readonly stopCommands: StopCommands;
  readonly leftWork: LeftWork;
  readonly openStarts: OpenStarts;
  readonly #node: string;
  readonly #runtimeDirectory: string;
  readonly #unitCgroups: Map<string, UnitCgroup>;
  /** The units whose old guard had not fired when this daemon began. */
  readonly #wereGuarded = new Set<string>();
  /** Those of them without a process that `running` has found active. */
  readonly #found = new Set<string>();
  /** The other units of an earlier daemon. No stop follows for one that is over, so `running` forgets it. */
  readonly #unguarded = new Set<string>();

  constructor(node: string, runtimeDirectory: string, warn: (service: string, text: string) => void) {
    this.#node = node;
    this.#runtimeDirectory = runtimeDirectory;
    this.home = homeOf(checkedName(node));
    this.guards = join(this.home, GUARDS);
    this.endings = new Endings(this);
    mkdirSync(runtimeDirectory, { recursive: true, mode: 0o700 });
    this.#unitCgroups = recallUnitCgroups(runtimeDirectory);
    this.stopCommands = new StopCommands(runtimeDirectory, warn);
    this.leftWork = new LeftWork(runtimeDirectory);
    this.openStarts = new OpenStarts(runtimeDirectory, this, warn);
    markBoot(runtimeDirectory);
    const guarded = guardedCgroups(this.guards);
    for (const [name, { cgroup }] of this.#unitCgroups) {
      const wasGuarded = existsSync(this.files(name).permit);
      (wasGuarded ? this.#wereGuarded : this.#unguarded).add(name);
      // 0.5.0 starts a unit anew, and leaves the mark of an earlier guard.
      if (wasGuarded) rmSync(this.files(name).lapsed, { force: true });
      this.endings.inherit(name, guarded.has(cgroup));
    }
  }

  unitOf(name: string): UnitCgroup | undefined {
    return this.#unitCgroups.get(name);
  }

  /** Whether an earlier daemon's unit is known to run, without a question to systemd. */
  takeRunning(name: string, unit: string): boolean {
    if (this.unitOf(name)?.unit !== unit || !this.#wereGuarded.delete(name) || this.endings.hasLapsed(name))
      return false;
    return this.#found.delete(name) || this.hasProcesses(name);
  }

  /**
   * The units that were parts of the member, and are none in `found`. One `stays` while it runs or a trigger may
   * start it, because the member's own stop no longer reaches it (G8).
   */
  formerParts(name: string, found: UnitCgroup) {
    const former = this.unitOf(name)?.parts.filter(
      ({ unit }) => !found.parts.some((each) => each.unit === unit),
    );
    const isAnothers = (unit: string): boolean =>
      [...this.#unitCgroups].some(([other, place]) => other !== name && place.unit === unit);
    const mayRun = ({ unit, cgroup }: UnitCgroup["parts"][number]): boolean =>
      isPopulated(cgroup) || this.stopCommands.awaits(name, unit) || armedIn(this.files(name)).length > 0;
    return (former ?? []).map((part) => ({
      part,
      stays: !isAnothers(part.unit) && mayRun(part),
    }));
  }

  recordUnit(name: string, found: UnitCgroup): void {
    if (!this.#unitCgroups.has(name)) this.endings.begin(name);
    const left = this.formerParts(name, found).flatMap(({ part, stays }) => (stays ? part : []));
    const place = { ...found, parts: [...found.parts, ...left] };
    recordUnitCgroup(this.#runtimeDirectory, name, place);
    this.#unitCgroups.set(name, place);
    this.#unguarded.delete(name);
  }

  /** Call when the service's cgroups are empty. `place` is that of a unit. */
  forget(name: string, place: UnitCgroup | undefined): void {
    for (const end of [FOR_GUARD, ""]) rmSync(this.files(name).containers + end, { force: true });
    rmSync(this.files(name).startedUnits, { force: true });
    if (place === undefined) {
      removeCgroup(this.cgroups(name)[0]);
      forgetMain(this.files(name).main);
    } else {
      forgetStart(this.files(name));
      forgetUnitCgroup(this.#runtimeDirectory, name);
      this.#unitCgroups.delete(name);
      this.#wereGuarded.delete(name);
      this.#found.delete(name);
      this.endings.forget(name);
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
    const elsewhere = [taggedScopes, escapees].flatMap((find) =>
      find(this.#runtimeDirectory).flatMap(({ name }) => (name.startsWith(OF_TASK) ? [] : name)),
    );
    const names = [...new Set([...commands, ...elsewhere, ...this.#unitCgroups.keys()])];
    const populated = names.filter(
      (name) =>
        elsewhere.includes(name) ||
        isPopulated(this.cgroups(name)) ||
        recallMain(this.files(name).main) !== null,
    );
    const empty = names.filter((name) => !populated.includes(name));
    // All groups wait for this list, and systemd answers nothing while it reloads. The unit's watch asks later.
    const held = empty.filter((name) => this.#wereGuarded.has(name) && this.endings.isHeldProcessless(name));
    const exited = await this.#exited(empty.filter((name) => !held.includes(name)));
    for (const name of [...held, ...exited.active]) if (this.#wereGuarded.has(name)) this.#found.add(name);
    const running = [
      ...populated,
      ...held,
      ...exited.active,
      ...exited.unstopped,
      ...empty.filter((name) => hasNotedCalls(this.#runtimeDirectory, name)),
      ...membersWithContainers(this.#runtimeDirectory),
    ];
    for (const name of this.#unguarded) if (!running.includes(name)) this.forget(name, this.unitOf(name));
    this.#unguarded.clear();
    // No stop follows for these. One stays open if systemd does not answer.
    const ended = this.openStarts.members().filter((name) => !running.includes(name));
    await Promise.allSettled(ended.map((name) => this.openStarts.judge(name)));
    return [...new Set([...running, ...this.leftWork.members(), ...this.openStarts.members()])];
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
      const broken = this.endings.brokenIn(name, unit, state);
      if (
        broken.length > 0 ||
        processlessIn(this.endings.completed(name, unit, state)).some(isUnstopped) ||
        (await this.stopCommands.mayHaveLeftWork(name).catch(() => true))
      )
        found.unstopped.push(name);
    }
    return found;
  }

  units(): ReadonlySet<string> {
    return new Set([...this.#unitCgroups.values()].flatMap(unitsIn));
  }

  async outsiders(): Promise<UnguardedProcess[]> {
    await ownTurn();
    const places = [...this.#unitCgroups.values()].flatMap((place) => [place, ...place.parts]);
    const found = await unguardedOf(this.#node, [
      ...places.map(({ cgroup }) => cgroup),
      ...taggedScopes(this.#runtimeDirectory).map(({ scope }) => scope),
    ]);
    const guarded = found.length === 0 ? [] : escapees(this.#runtimeDirectory).map(({ pid }) => pid);
    return found.filter(({ pid }) => !guarded.includes(pid));
  }

  /** The service's own cgroup, followed by those of its parts. */
  cgroups(name: string): [string, ...string[]] {
    const place = this.#unitCgroups.get(name);
    return place === undefined
      ? [join(this.home, checkedName(name))]
      : [place.cgroup, ...place.parts.map(({ cgroup }) => cgroup)];
  }

  /** Where systemd has moved processes of the service (G14). */
  scopes(name: string): string[] {
    return scopesOf(this.#runtimeDirectory, name);
  }

  hasProcesses(name: string): boolean {
    return isPopulated(this.cgroups(name)) || this.scopes(name).length > 0;
  }

  hasServicesOf(group: string): boolean {
    const isMember = (name: string): boolean => groupOf(name) === group;
    const commands = existsSync(this.home) ? readdirSync(this.home, { withFileTypes: true }) : [];
    return (
      [...this.#unitCgroups.keys()].some(isMember) ||
      commands.some(
        (each) => each.isDirectory() && isMember(each.name) && isPopulated(join(this.home, each.name)),
      )
    );
  }

  files(name: string): ServiceFiles {
    return filesOf(this.#runtimeDirectory, name);
  }
}

export const unitsIn = (place: UnitCgroup): string[] =>
  [place, ...place.parts].flatMap(({ unit }) => (unit.endsWith(".slice") ? [] : unit));

export const placeOf = (unit: string, { cgroup, parts, connections = [] }: UnitState): UnitCgroup => ({
  unit,
  cgroup,
  parts: [
    ...[...parts].map(([part, state]) => ({ unit: part, cgroup: state.cgroup })),
    ...connections.map(({ slice, cgroup }) => ({ unit: slice, cgroup })),
  ],
});
