/**
 * Starts and stops services, each in its own cgroup and under its own service guard. The guard holds the
 * deadline before the command exists, and ends only after the cgroup is verified empty (G8).
 */

import { existsSync, rmSync, writeFileSync } from "node:fs";
import type { Millis } from "../../../consensus/core/types.ts";
import { LeaseholdError, messageOf } from "../../../errors.ts";
import type { ServiceRunner, ServiceSpec } from "../../port.ts";
import { type Cause, NotAdopted, unguarded } from "../../resources.ts";
import { reopen } from "../activators.ts";
import { noteArmed } from "../armedtriggers.ts";
import { createCgroup, isPopulated, killAll } from "../cgroup.ts";
import { bootUnitsOfStart, tryBootUnits } from "../delegation/boottrial.ts";
import { type Monitors, refusingPath } from "../delegation/command.ts";
import { EscapeWatch } from "../escapewatch.ts";
import { isAlive, type MainProcess, recallMain } from "../exec.ts";
import { FOR_GUARD, groupOf, marksOf } from "../files.ts";
import { endOtherGuards, type ServiceGuard, startGuard } from "../guard.ts";
import type { Output, ServiceOutputs } from "../output.ts";
import { type Runs, runsOf } from "../processless.ts";
import { type Reservation, Reservations } from "../reserved.ts";
import { ownTurn, Queues } from "../spawnqueue.ts";
import { moveInside } from "../start-command.ts";
import { systemctl } from "../systemctl.ts";
import { tagOf } from "../tags.ts";
import { foreignUnit, runs, startUnit, type UnitState, unitState, whyEnded } from "../unit.ts";
import { ownNameOf } from "../unitcgroups.ts";
import { endingByStop } from "../unitstate.ts";
import { watchMain, watchUnit } from "../watching.ts";
import { launchCommand } from "./command.ts";
import type { Endings } from "./endings.ts";
import { placeOf, type ServicePlaces } from "./places.ts";
import { KILL_MS, type RunningService, ServiceStops, stopWatching } from "./stops.ts";
import { type CommandSpec, callersIn, ServiceWatches, type UnitSpec } from "./watches.ts";

export interface RunnerOptions {
  readonly node: string;
  /** For the services' output pipes and the record of their main processes; made when missing. */
  readonly runtimeDirectory: string;
  /** For what must outlast a boot. */
  readonly dataDirectory?: string | undefined;
  readonly secretsDirectory?: string | undefined;
  readonly diskNotes?: readonly string[] | undefined;
  /** A line a service wrote. */
  readonly onOutput: (service: string, line: string) => void;
  /** Reports a problem during a stop that continues regardless, in one sentence. */
  readonly onTrouble: (service: string, text: string) => void;
  /** A member has had systemd start these units. */
  readonly onUnitsAsked?: (service: string, units: readonly string[]) => void;
  /** A unit that was awaited has not come back, and is about to be started. Throws to prevent that. */
  readonly beforeRestart?: (service: string) => void;
  /** systemd has read the unit's files, and is about to start it. Rejects to prevent that. */
  readonly beforeUnitStart?: (service: string, unit: string, state: UnitState) => Promise<void>;
  /** The boot-time clock. */
  readonly now: () => Millis;
}

const STOP_ORDERED = "its guard ordered its stop at the deadline";

const covers = ({ cgroups }: RunningService, state: UnitState): boolean =>
  [state, ...state.parts.values(), ...(state.connections ?? [])].every(({ cgroup }) =>
    cgroups.includes(cgroup),
  );

const mainPidsOf = (state: UnitState): number[] =>
  [state, ...state.parts.values()].flatMap(({ mainPid }) => mainPid || []);

export class CgroupRunner implements ServiceRunner {
  readonly #options: RunnerOptions;
  readonly #places: ServicePlaces;
  readonly #endings: Endings;
  readonly #services = new Map<string, RunningService>();
  readonly #reservations: Reservations;
  readonly #watches: ServiceWatches;
  readonly #escapes: EscapeWatch;
  readonly #outputs: ServiceOutputs;
  readonly #stops: ServiceStops;
  /** Serialises the starts and stops of each service. A kill does not wait. */
  readonly #queues = new Queues();
  readonly #listeners: Parameters<ServiceRunner["onExit"]>[0][] = [];
  readonly #returnListeners: ((name: string) => void)[] = [];
  /** Each service's latest deadline, including one that arrives while its guard is starting. */
  readonly #extended = new Map<string, Millis>();
  /** The guards that no service relies on yet. */
  readonly #arming = new Map<string, ServiceGuard["extend"]>();

  constructor(options: RunnerOptions, places: ServicePlaces, outputs: ServiceOutputs) {
    this.#options = options;
    this.#places = places;
    this.#endings = places.endings;
    this.#outputs = outputs;
    this.#escapes = new EscapeWatch(options);
    this.#watches = new ServiceWatches(options, places, this.#escapes, (...refusal) =>
      this.#refuse(...refusal),
    );
    this.#reservations = new Reservations(options.runtimeDirectory, options.onTrouble);
    this.#stops = new ServiceStops(options, places, this.#services, this.#reservations, this.#escapes);
    createCgroup(this.#places.guards); // fails early on a machine that forbids cgroups
  }

  start(spec: ServiceSpec, token: bigint, deadline: Millis, adopt: boolean): Promise<void> {
    const { name } = spec;
    const start = () => this.#start(spec, token, deadline, adopt);
    return this.#queues.inTurn(name, async () => {
      await start();
      this.#repeatRefusal(name);
      const takeTasks = (units: readonly string[]) => this.#services.get(name)?.tasks?.add(units);
      void this.#places.openStarts
        .follow(name, takeTasks)
        .then((isRefused) => isRefused && this.#repeatRefusal(name));
      const { bootUnits = [], over } = this.#services.get(name) ?? {};
      if (spec.type !== "unit" || adopt || over) return;
      const stop = () => this.#stops.stop(name, this.#reservations.stopTimeoutOf(spec.unit) ?? KILL_MS);
      await tryBootUnits({ start, stop }, bootUnits);
    });
  }

  async #start(spec: ServiceSpec, token: bigint, deadline: Millis, adopt: boolean): Promise<void> {
    if (!adopt) this.#stops.retire(spec.name); // the end of the old guard is no failure of this start
    // The old guard cannot be extended, and systemd answers nothing while it reloads.
    const isNew = adopt && !this.#services.has(spec.name);
    const isKnown = isNew && spec.type === "unit" && this.#places.takeRunning(spec.name, spec.unit);
    const found = isKnown ? null : await this.#locate(spec);
    const own = spec.type === "unit" ? this.#services.get(spec.name) : undefined;
    if (adopt && spec.type === "unit" && own !== undefined && this.#isGuarded(own)) {
      if (found !== null && whyEnded(found) === null) return this.#runUnit(spec, deadline, own, true);
    }
    const left = isKnown ? { main: null } : adopt && own === undefined ? this.#adoptable(spec, found) : null;
    if (left === null) await this.#stops.discard(spec.name);
    else if (!isNew) this.#stops.retire(spec.name);
    // Only the holder knows whether a start is due: the group may be under maintenance, or an earlier member down.
    if (adopt && own === undefined && left === null) throw new NotAdopted();
    if (adopt && left === null) this.#options.beforeRestart?.(spec.name);
    let state = isKnown ? null : await this.#locate(spec);
    if (spec.type === "unit" && state !== null && left === null) {
      // After a reload the unit may be in another slice, and the guard needs the right cgroup.
      if (await this.#reservations.ensure(spec.unit, spec.name, state)) state = await this.#locate(spec);
      await this.#options.beforeUnitStart?.(spec.name, spec.unit, state!);
      if (state?.activeTargets?.length) await systemctl(["stop", "--", ...state.activeTargets]);
    }
    const cgroups = this.#places.cgroups(spec.name);
    const [cgroup] = cgroups;
    createCgroup(this.#places.guards);
    if (spec.type !== "unit") createCgroup(cgroup);
    const opening = spec.type === "command" ? this.#outputs.open(spec.name) : null; // meanwhile
    opening?.catch(() => {});
    this.#endings.permit(spec.name, marksOf(this.#options.node, spec.name, token));
    const guard = await this.#startGuard(spec, cgroups, deadline).catch(async (error: unknown) => {
      if (error instanceof NotAdopted) await this.#stops.discard(spec.name);
      throw error;
    });
    // The old guard ends only now, so an adopted service is guarded at every moment.
    await endOtherGuards(cgroup, this.#places.guards, guard.pid, this.#stops.guardsOfOthers(spec.name));
    await this.#services.get(spec.name)?.containers?.end();
    const service: RunningService = {
      guard,
      cgroups,
      unwatch: [],
      ending: new AbortController(),
      triggers: state?.triggers ?? null,
      callers: state === null ? [] : callersIn(state),
      mainPids: [],
      child: null,
      untagged: [],
      over: false,
      isDown: false,
    };
    this.#services.set(spec.name, service);
    this.#relyOnGuard(spec.name, service, deadline);
    this.#watches.sessions(spec, service, left !== null);
    this.#watches.privateSocket(spec, service);
    if (left !== null && spec.type !== "unit") void moveInside(cgroup);
    service.containers = this.#watches.containers(spec, service, state, left !== null);
    await Promise.all([
      service.containers.cover(cgroups),
      this.#watches.jobs(spec, service, left !== null),
      this.#watches.tasks(spec, service, left !== null),
      this.#watches.enabling(spec, service, left !== null),
    ]).catch(async (error: unknown) => {
      await this.#stops.discard(spec.name);
      throw error;
    });
    if (spec.type === "resource" && spec.reliesOnGuard)
      await this.#watches.delegation(spec, service, left !== null);
    if (spec.type === "resource") return; // its agent starts it
    try {
      if (left !== null && this.#endings.hasLapsed(spec.name)) throw new NotAdopted();
      if (spec.type === "unit") return await this.#startUnit(spec, deadline, service, state, left !== null);
      const output = await opening!;
      if (left?.main != null && isAlive(left.main) && this.#places.hasProcesses(spec.name)) {
        service.unwatch.push(watchMain(cgroup, left.main, (why) => this.#ended(spec.name, service, why)));
        await this.#watches.delegation(spec, service, true);
        return;
      }
      if (left !== null) throw new NotAdopted();
      await this.#launch(spec, token, deadline, service, output);
    } catch (error) {
      await this.#stops.discard(spec.name);
      throw error;
    }
  }

  async #startGuard(
    spec: ServiceSpec,
    [cgroup, ...parts]: readonly [string, ...string[]],
    granted: Millis,
  ): Promise<ServiceGuard> {
    await ownTurn();
    const [deadline, unit] = [this.#latest(spec.name, granted), spec.type === "unit" ? spec.unit : ""];
    const { permit, main, containers } = this.#places.files(spec.name);
    const [home, spared] = [this.#places.guards, this.#endings.spared(spec.name)];
    // The old guard's stop may have filled a cgroup that the new one would have to spare.
    if (!this.#services.has(spec.name) && this.#endings.hasLapsed(spec.name)) throw new NotAdopted();
    const tag = tagOf(this.#options.runtimeDirectory, spec.name);
    return await startGuard(
      { cgroup, parts, spared, home, deadline, unit, permit, tag, main, containers: containers + FOR_GUARD },
      this.#options.now,
      (extend) => this.#arming.set(spec.name, extend),
    );
  }

  #relyOnGuard(name: string, service: RunningService, granted: Millis): void {
    this.#arming.delete(name);
    service.guard.extend(this.#latest(name, granted));
    service.guard.onEnd((why, atDeadline) => this.#guardEnded(name, service, why, atDeadline));
  }

  /** Records a unit's cgroups and returns its state. First ends a different unit of the same service name. */
  async #locate(spec: ServiceSpec): Promise<UnitState | null> {
    const known = this.#places.unitOf(spec.name);
    if (spec.type !== "unit") {
      if (known !== undefined) await this.#stops.discard(spec.name);
      return null;
    }
    if (known !== undefined && known.unit !== spec.unit) await this.#stops.discard(spec.name);
    const state = await unitState(spec.unit);
    if (state.loaded && this.#meansAnother(spec, state))
      await this.#stops.stop(spec.name, this.#reservations.stopTimeoutOf(spec.unit) ?? KILL_MS);
    const foreign = foreignUnit(spec.unit, state, this.#places.unitOf(spec.name) !== undefined);
    if (foreign !== null) throw new LeaseholdError("service", foreign); // only Leasehold starts members (R15)
    // Record the cgroups before the unit starts, so that the next daemon finds them after a crash.
    this.#places.recordUnit(spec.name, placeOf(spec.unit, state));
    return state;
  }

  /** Whether an alias has passed from the unit that was started to another. */
  #meansAnother({ name, unit }: UnitSpec, { cgroup }: UnitState): boolean {
    const known = this.#places.unitOf(name);
    return known !== undefined && ownNameOf(known) !== ownNameOf({ unit, cgroup });
  }

  /** The predecessor's service, if it can be adopted. */
  #adoptable(spec: ServiceSpec, found: UnitState | null): { readonly main: MainProcess | null } | null {
    if (spec.type === "unit")
      return found !== null && runs(found) && !this.#endings.hasLapsed(spec.name) ? { main: null } : null;
    if (spec.type === "resource") return { main: null };
    const main = recallMain(this.#places.files(spec.name).main);
    return main === null ? null : { main };
  }

  /** A refusal during the start is the reason for its failure (G14). */
  async #runWatchedUnit(spec: UnitSpec, granted: Millis, service: RunningService): Promise<void> {
    let refusal: string | null = null;
    let isStarted = false;
    const delegation = await this.#watches.delegation(spec, service, false, (why) => {
      refusal = why;
      if (isStarted) this.#refuse(spec.name, service, why);
    });
    await this.#runUnit(spec, granted, service, false).catch(async (error: unknown) => {
      refusal = await delegation.end();
      if (refusal === null) throw error;
    });
    if (refusal !== null) throw unguarded(refusal);
    isStarted = true;
  }

  /** `state` is null for a unit that is adopted without a question to systemd. */
  async #startUnit(
    spec: UnitSpec,
    granted: Millis,
    service: RunningService,
    state: UnitState | null,
    adopted: boolean,
  ): Promise<void> {
    const { name, unit } = spec;
    // What a unit without a process starts, its stop command ends (G8).
    const run = () =>
      adopted || state?.endsBy !== undefined
        ? this.#runUnit(spec, granted, service, adopted)
        : this.#runWatchedUnit(spec, granted, service);
    const start = async (): Promise<void> => {
      if (adopted) void this.#watches.adoptedUnit(spec, service, state);
      else if (state !== null) {
        this.#noteStopCommands(spec, state, null);
        await this.#places.stopCommands.settled();
      }
      const cgroups = adopted || state === null ? [] : endingByStop(state).map(({ cgroup }) => cgroup);
      if (cgroups.length === 0) return run();
      service.bootUnits = await bootUnitsOfStart(
        { cgroups, tag: tagOf(this.#options.runtimeDirectory, name) },
        run,
      );
    };
    service.orders = this.#watches.orders(spec, service, {
      mayOrder: () => !(this.#reservations.mayNotOrder(unit) ?? spec.mayNotOrder),
      refuse: (why) => this.#reportRefusal(name, service, why),
    });
    return service.orders.during(start, state, adopted);
  }

  async #runUnit(spec: UnitSpec, granted: Millis, service: RunningService, adopted: boolean): Promise<void> {
    const { name, unit } = spec;
    const { starting } = this.#places.files(name);
    // A start job outlives the daemon that asked for it. Later members must wait for its end, and a second start does.
    if (!adopted || existsSync(starting)) {
      const deadline = this.#latest(name, granted);
      // No service starts after its deadline (T4).
      if (service.over || this.#options.now() >= deadline) {
        throw new LeaseholdError("service", `${name} was not started: its deadline has passed`);
      }
      await reopen(service.triggers ?? []).catch(() => {}); // the unit's own start tells whether it needs them
      writeFileSync(starting, "", { mode: 0o600, flag: adopted ? "a" : "w" });
      const timeoutAt = this.#options.now() + spec.startTimeout;
      const state = await startUnit(unit, spec.startTimeout).catch(async (error: unknown) => {
        // A stop or a shutdown may have cancelled the job. What has come up by then ends in order.
        if (this.#options.now() < timeoutAt && !service.over)
          await this.#stops.stopInOrder(name, unit, this.#reservations.stopTimeoutOf(unit) ?? KILL_MS);
        throw error;
      });
      service.mainPids = mainPidsOf(state);
      service.readFor = service.mainPids[0];
      this.#letStop(spec, service, state, null);
      rmSync(starting, { force: true });
    }
    service.isDown = false;
    this.#watchUnit(spec, granted, service);
  }

  #watchUnit(spec: UnitSpec, granted: Millis, service: RunningService): void {
    const { name } = spec;
    for (const unwatch of service.unwatch.splice(0)) unwatch();
    const changed = (why: string | null): void => this.#unitChanged(name, service, why);
    const follow = (state: UnitState): void =>
      void this.#queues.inTurn(name, () => this.#follow(spec, granted, service, state));
    const waiting = (state: UnitState): void => {
      void service.orders?.cover(state);
      this.#noteStopCommands(spec, state, this.#endings.runsOf(name) ?? {});
      if (state.busy && !covers(service, state)) follow(state);
    };
    const running = (state: UnitState): void => {
      void service.orders?.cover(state);
      service.mainPids = mainPidsOf(state);
      void this.#watches.readAgain(spec, service, state);
      if (!covers(service, state) || this.#endedParts(spec, state).length > 0) follow(state);
      else this.#letStop(spec, service, state, this.#endings.runsOf(name));
    };
    // A reload of a unit without a process may leave a daemon.
    const isInDoubt = (): boolean => isPopulated(this.#endings.spared(name));
    const listener = { changed, running, waiting, isInDoubt };
    service.unwatch.push(
      watchUnit(this.#places.cgroups(name), { ...spec, isDown: service.isDown }, listener),
    );
  }

  #letStop(spec: UnitSpec, service: RunningService, state: UnitState, before: Runs | null): void {
    const { name, unit, startTimeout } = spec;
    const record = runsOf(unit, state, before, startTimeout, () => this.#places.scopes(name));
    try {
      this.#endings.recordRuns(name, record);
    } catch (error) {
      this.#options.onTrouble(name, `the next daemon would not wait for its ExecStop=: ${messageOf(error)}`);
    }
    this.#noteStopCommands(spec, state, record);
    service.guard.letStop(this.#endings.spared(name));
  }

  #noteStopCommands({ name, unit }: UnitSpec, state: UnitState, record: Runs | null): void {
    try {
      noteArmed(this.#places.files(name), state.armed ?? []);
      this.#places.stopCommands.note(name, unit, state, record, this.#reservations.hasHardProofs(unit));
    } catch (error) {
      this.#options.onTrouble(name, `the loss of a stop command would be missed: ${messageOf(error)}`);
    }
  }

  /** The former parts that may now be anybody's. */
  #endedParts({ name, unit }: UnitSpec, state: UnitState): string[] {
    return this.#places
      .formerParts(name, placeOf(unit, state))
      .flatMap(({ part, stays }) => (stays ? [] : part.unit));
  }

  /** Guards a unit that an operator or an upgrade has restarted in another slice, or given other parts (G8). */
  async #follow(spec: UnitSpec, granted: Millis, service: RunningService, state: UnitState): Promise<void> {
    const ended = this.#endedParts(spec, state);
    if (!this.#isGuarded(service) || (covers(service, state) && ended.length === 0)) return;
    try {
      if (this.#meansAnother(spec, state)) throw new Error(`${spec.unit} has passed to another unit`);
      this.#places.recordUnit(spec.name, placeOf(spec.unit, state));
      const [old, cgroups] = [service.guard, this.#places.cgroups(spec.name)];
      service.guard = await this.#startGuard(spec, cgroups, granted);
      service.cgroups = cgroups;
      this.#relyOnGuard(spec.name, service, granted);
      await Promise.all([old.end(), service.containers?.cover(cgroups)]);
      this.#reservations.release(ended);
      if (!service.over) this.#watchUnit(spec, granted, service);
    } catch (error) {
      killAll(service.cgroups);
      this.#guardEnded(spec.name, service, `its new cgroup has no guard: ${messageOf(error)}`, false);
    }
  }

  #unitChanged(name: string, service: RunningService, why: string | null): void {
    service.isDown = why !== null;
    if (service.isDown) service.mainPids = [];
    if (service.isDown) this.#endings.noteCleanup(name).catch(() => {}); // its stop asks again
    if (service.delegation?.isRefusing() && this.#isGuarded(service)) return; // the refusal is the reason
    if (!this.#isGuarded(service)) this.#ended(name, service, why ?? "its deadline has passed", true);
    else if (why === null) for (const listener of this.#returnListeners) listener(name);
    else for (const listener of this.#listeners) listener(name, why, false);
  }

  #isGuarded(service: RunningService): boolean {
    return !service.over && !service.guard.isDue(this.#options.now());
  }

  async #launch(
    spec: CommandSpec,
    token: bigint,
    granted: Millis,
    service: RunningService,
    output: Output,
  ): Promise<void> {
    const delegation = await this.#watches.delegation(spec, service, false);
    await ownTurn();
    const deadline = this.#latest(spec.name, granted);
    // No service starts after its deadline (T4).
    if (service.over || this.#options.now() >= deadline) {
      throw new LeaseholdError("service", `${spec.name} was not started: its deadline has passed`);
    }
    this.#outputs.forgetLastLine(spec.name);
    const { runtimeDirectory, node } = this.#options;
    const path = refusingPath(runtimeDirectory, spec.environment.PATH);
    const ended = (why: string, byGuard = false): void => this.#ended(spec.name, service, why, byGuard);
    service.child = await launchCommand({
      command: spec.command,
      environment: { ...spec.environment, ...path, ...marksOf(node, spec.name, token) },
      cgroup: this.#places.cgroups(spec.name)[0],
      tag: tagOf(runtimeDirectory, spec.name),
      hasProcesses: () => this.#places.hasProcesses(spec.name),
      files: this.#places.files(spec.name),
      output,
      isDue: () => service.guard.isDue(this.#options.now()),
      explain: (exit) => this.#outputs.explainExit(spec.name, exit),
      // A stop takes the last look itself. One that it does not wait for could stop the units of the next run.
      onEnd: (why, byGuard) =>
        byGuard || service.over ? ended(why, byGuard) : void delegation.end().then(() => ended(why)),
    });
  }

  #latest(name: string, deadline: Millis): Millis {
    return Math.max(deadline, this.#extended.get(name) ?? Number.NEGATIVE_INFINITY);
  }

  extend(name: string, deadline: Millis): void {
    this.#extended.set(name, this.#latest(name, deadline));
    this.#arming.get(name)?.(deadline);
    const service = this.#services.get(name);
    if (service !== undefined && !this.#reportLapse(name, service)) service.guard.extend(deadline);
  }

  /** The guard of a unit without a process exits only after the stop command, and later members must not start. */
  #reportLapse(name: string, service: RunningService): boolean {
    if (!service.guard.isDue(this.#options.now()) || !this.#endings.mayStopLate(name)) return false;
    if (!service.over) this.#report(name, service, STOP_ORDERED, true);
    return true;
  }

  stop(name: string, timeout: Millis): Promise<void> {
    return this.#queues.inTurn(name, () => {
      this.#extended.delete(name);
      return this.#stops.stop(name, timeout);
    });
  }

  async kill(name: string): Promise<void> {
    this.#extended.delete(name);
    await this.#queues.inTurn(name, this.#stops.beginKill(name));
  }

  /** Why the guard of the service's last start has ended it, if it has. */
  lapseOf(name: string): string | undefined {
    return this.#services.get(name)?.lapse;
  }

  resourceStarted(name: string, monitors: Monitors): void {
    this.#services.get(name)?.delegation?.started(monitors);
  }

  running(): Promise<string[]> {
    return this.#places.running();
  }

  reserve(
    units: readonly Reservation[],
    reloadAfter: Millis = 0,
    hardGroups: readonly string[] = [],
  ): Promise<void> {
    this.#watches.hardGroups = hardGroups;
    // This follows each reload of systemd. A member is watched from the end of its start, and its stop asks again.
    for (const { name } of units)
      if (this.#services.get(name)?.unwatch.length) this.#places.stopCommands.review(name).catch(() => {});
    return this.#reservations.set(units, this.#places.units(), reloadAfter);
  }

  onExit(listener: Parameters<ServiceRunner["onExit"]>[0]): void {
    this.#listeners.push(listener);
  }

  onReturn(listener: (name: string) => void): void {
    this.#returnListeners.push(listener);
  }

  /** Closes pipes and watches, and removes empty cgroups. Services and their guards keep running. */
  close(): void {
    for (const [name, service] of this.#services) {
      this.#escapes.remove(name);
      stopWatching(service);
      void service.containers?.end();
      service.child?.unref();
    }
    this.#reservations.close();
    this.#outputs.close();
    this.#services.clear();
    this.#places.close();
  }

  #guardEnded(name: string, service: RunningService, why: string, atDeadline: boolean): void {
    // Without its guard a service may outlive its lease; after a kill at the deadline this finds nothing.
    if (!service.over) this.#endings.forbid(name); // no permit without a guard (G9)
    if (this.#services.get(name) === service) this.#stops.killUnspared(name);
    this.#ended(
      name,
      service,
      atDeadline && this.#endings.mayStopLate(name) ? STOP_ORDERED : why,
      atDeadline,
    );
  }

  #ended(name: string, service: RunningService, why: string, byGuard = false): void {
    if (service.over) return;
    // The guards of a group fire together. The holder must hear of the others before it starts this one again.
    for (const [other, its] of byGuard ? this.#services : [])
      if (other !== name && groupOf(other) === groupOf(name)) this.#reportLapse(other, its);
    this.#report(name, service, why, byGuard);
  }

  /** Without a restart, because each one would run the service outside the guard for a moment (G14). */
  #refuse(name: string, service: RunningService, why: string): void {
    if (!service.over) this.#reportRefusal(name, service, why);
  }

  /** An earlier daemon has refused the member, and has not stopped it, as under maintenance. */
  #repeatRefusal(name: string): void {
    const [why, service] = [this.#places.leftWork.refusalOf(name), this.#services.get(name)];
    if (why !== undefined && service !== undefined) this.#refuse(name, service, why);
  }

  #reportRefusal(name: string, service: RunningService, why: string): void {
    try {
      this.#places.leftWork.record(name, { refusal: why, processes: [] });
    } catch (error) {
      this.#options.onTrouble(name, `the next daemon would not know of its refusal: ${messageOf(error)}`);
    }
    const { message, cause } = unguarded(why);
    this.#report(name, service, message, false, cause);
  }

  #report(name: string, service: RunningService, why: string, byGuard: boolean, cause?: Cause): void {
    stopWatching(service);
    if (byGuard) service.lapse = why;
    for (const listener of this.#listeners) listener(name, why, byGuard, cause);
  }
}
