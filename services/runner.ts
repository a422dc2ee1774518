/**
 * Starts and stops services, each in its own cgroup and under its own service guard. The guard holds the
 * deadline before the command exists, and ends only after the cgroup is verified empty (G8).
 */

import type { ChildProcess } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, rmdirSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Millis } from "../consensus/core/types.ts";
import { LeaseholdError } from "../errors.ts";
import { close, reopen } from "./agents/activators.ts";
import {
  cgroupMount,
  createCgroup,
  emptyCgroup,
  isPopulated,
  killAll,
  removeCgroup,
  signalAll,
  waitEmpty,
} from "./agents/cgroup.ts";
import {
  endOf,
  forgetMain,
  identify,
  isAlive,
  type MainProcess,
  recallMain,
  recordMain,
  startCommand,
} from "./agents/exec.ts";
import {
  checkedName,
  filesOf,
  forbidStart,
  forgetStart,
  marksOf,
  permitStart,
  type ServiceFiles,
} from "./agents/files.ts";
import { endOtherGuards, type ServiceGuard, startGuard } from "./agents/guard.ts";
import { closeQuietly, type Output, ServiceOutputs } from "./agents/output.ts";
import { type Reservation, Reservations } from "./agents/reserved.ts";
import { ResourceRunner } from "./agents/resources/resourcerunner.ts";
import { ownTurn, Queues } from "./agents/spawnqueue.ts";
import { type UnguardedProcess, unguardedOf } from "./agents/unguarded.ts";
import {
  foreignUnit,
  runs,
  startUnit,
  stopUnit,
  type UnitState,
  unitState,
  unitStates,
  whyEnded,
} from "./agents/unit.ts";
import {
  forgetUnitCgroup,
  recallUnitCgroups,
  recordUnitCgroup,
  type UnitCgroup,
} from "./agents/unitcgroups.ts";
import { watchMain, watchUnit } from "./agents/watching.ts";
import type { ServiceRunner, ServiceSpec } from "./port.ts";

export interface RunnerOptions {
  readonly node: string;
  /** For the services' output pipes and the record of their main processes; made when missing. */
  readonly runtimeDirectory: string;
  /** A line a service wrote. */
  readonly onOutput: (service: string, line: string) => void;
  /** Reports a problem during a stop that continues regardless, in one sentence. */
  readonly onTrouble: (service: string, text: string) => void;
  /** The boot-time clock. */
  readonly now: () => Millis;
}

/** How long the kernel may take to end killed processes before a stop counts as failed. */
const KILL_MS = 5000;
/** The guards' cgroup. No service can have this name. */
const GUARDS = "@guards";

const IN_BACKGROUND =
  "went into the background, where Leasehold cannot follow it: " +
  "have it stay in the foreground, as by nginx -g 'daemon off;'";
/** How long to wait for a command's last output after its exit. */
const READ_MS: Millis = 10;

/** A service, from its start or adoption until its cgroup is empty. */
interface RunningService {
  readonly guard: ServiceGuard;
  readonly unwatch: (() => void)[];
  /** For a unit: the sockets, timers and paths that start it. */
  readonly triggers: readonly string[];
  /** Null when adopted. */
  child: ChildProcess | null;
  /** A stop was requested, or a final exit was reported. A unit's exit is not final while its guard lives. */
  over: boolean;
}

export interface Runner extends ServiceRunner {
  /** Reserves the document's units, so only Leasehold starts them (R15). Throws LeaseholdError "service". */
  reserve(units: readonly Reservation[]): Promise<void>;
  /** Units that Leasehold has started, or is about to, and that it has not seen stopped. */
  units(): ReadonlySet<string>;
  /** Processes that services, even stopped ones, have started outside the guarded cgroups. */
  outsiders(): Promise<UnguardedProcess[]>;
  /** Calls back when a unit whose exit was reported runs again under the same guard. */
  onReturn(listener: (name: string) => void): void;
  close(): void;
}

/** Throws LeaseholdError "service" when this machine cannot contain services. */
export function createRunner(options: RunnerOptions): Runner {
  const processes = new CgroupRunner(options);
  const outputs = new ServiceOutputs(options.runtimeDirectory, options.onOutput);
  const services = new ResourceRunner(processes, { ...options, home: homeOf(options.node), outputs });
  return {
    start: (...start) => services.start(...start),
    extend: (name, deadline) => services.extend(name, deadline),
    announced: (group, ip) => services.announced(group, ip),
    stop: (name, timeout) => services.stop(name, timeout),
    kill: (name) => services.kill(name),
    running: () => services.running(),
    onExit: (listener) => services.onExit(listener),
    reserve: (units) => processes.reserve(units),
    units: () => processes.units(),
    outsiders: () => processes.outsiders(),
    onReturn: (listener) => processes.onReturn(listener),
    close: () => {
      services.close();
      processes.close();
    },
  };
}

const homeOf = (node: string): string => join(cgroupMount(), "leasehold", checkedName(node));

class CgroupRunner implements Runner {
  readonly #options: RunnerOptions;
  readonly #home: string;
  readonly #guards: string;
  readonly #services = new Map<string, RunningService>();
  /** The cgroups of the services that are units. Commands run below `#home`. */
  readonly #unitCgroups: Map<string, UnitCgroup>;
  readonly #reservations: Reservations;
  readonly #outputs: ServiceOutputs;
  /** Serialises the starts and stops of each service. A kill does not wait. */
  readonly #queues = new Queues();
  readonly #listeners: ((name: string, why: string, byGuard: boolean) => void)[] = [];
  readonly #returnListeners: ((name: string) => void)[] = [];
  /** Each service's latest deadline, including one that arrives while its guard is starting. */
  readonly #extended = new Map<string, Millis>();

  constructor(options: RunnerOptions) {
    this.#options = options;
    this.#outputs = new ServiceOutputs(options.runtimeDirectory, options.onOutput);
    this.#home = homeOf(options.node);
    this.#guards = join(this.#home, GUARDS);
    mkdirSync(options.runtimeDirectory, { recursive: true, mode: 0o700 });
    this.#unitCgroups = recallUnitCgroups(options.runtimeDirectory);
    // Withdraw old permits, since their guards may be gone. An adopted unit gets a new permit.
    for (const name of this.#unitCgroups.keys()) forbidStart(this.#files(name));
    this.#reservations = new Reservations(options.runtimeDirectory);
    createCgroup(this.#guards); // fails early on a machine that forbids cgroups
  }

  start(spec: ServiceSpec, token: bigint, deadline: Millis, adopt: boolean): Promise<void> {
    return this.#queues.inTurn(spec.name, () => this.#start(spec, token, deadline, adopt));
  }

  async #start(spec: ServiceSpec, token: bigint, deadline: Millis, adopt: boolean): Promise<void> {
    if (!adopt) this.#retire(spec.name); // the end of the old guard is no failure of this start
    const found = await this.#locate(spec);
    const own = spec.type === "unit" ? this.#services.get(spec.name) : undefined;
    if (adopt && spec.type === "unit" && own !== undefined && this.#isGuarded(own)) {
      if (found !== null && whyEnded(found) === null) return this.#runUnit(spec, deadline, own, true);
    }
    const left = adopt && own === undefined ? this.#adoptable(spec, found) : null;
    if (left === null) await this.#clear(spec.name);
    else this.#retire(spec.name);
    let state = await this.#locate(spec);
    if (spec.type === "unit" && state !== null && left === null) {
      // After a reload the unit may be in another slice, and the guard needs the right cgroup.
      if (await this.#reservations.ensure(spec.unit, spec.name, state)) state = await this.#locate(spec);
    }
    const cgroups = this.#cgroups(spec.name);
    const [cgroup, ...parts] = cgroups;
    createCgroup(this.#guards);
    if (spec.type !== "unit") createCgroup(cgroup);
    const opening = spec.type === "command" ? this.#outputs.open(spec.name) : null; // meanwhile
    opening?.catch(() => {});
    const unit = spec.type === "unit" ? spec.unit : "";
    const files = this.#files(spec.name);
    permitStart(files, marksOf(this.#options.node, spec.name, token));
    await ownTurn();
    const until = this.#latest(spec.name, deadline);
    const guarded = { cgroup, parts, home: this.#guards, deadline: until, unit, permit: files.permit };
    const guard = await startGuard(guarded, this.#options.now);
    // The old guard ends only now, so an adopted service is guarded at every moment.
    await endOtherGuards(cgroup, this.#guards, guard.pid, this.#guardsOfOthers(spec.name));
    const service: RunningService = {
      guard,
      unwatch: [],
      triggers: state?.triggers ?? [],
      child: null,
      over: false,
    };
    this.#services.set(spec.name, service);
    guard.extend(this.#latest(spec.name, deadline));
    guard.onEnd((why, atDeadline) => this.#guardEnded(spec.name, service, why, atDeadline));
    if (spec.type === "resource") return; // its agent starts it
    try {
      if (spec.type === "unit") return await this.#runUnit(spec, deadline, service, left !== null);
      const output = await opening!;
      if (left?.main != null && isAlive(left.main) && isPopulated(cgroup)) {
        service.unwatch.push(watchMain(cgroup, left.main, (why) => this.#ended(spec.name, service, why)));
        return;
      }
      if (left !== null) await emptyCgroup(cgroup, KILL_MS);
      await this.#launch(spec, token, deadline, service, output);
    } catch (error) {
      await this.#clear(spec.name);
      throw error;
    }
  }

  /** Records a unit's cgroups and returns its state. First ends a different unit of the same service name. */
  async #locate(spec: ServiceSpec): Promise<UnitState | null> {
    const known = this.#unitCgroups.get(spec.name);
    if (spec.type !== "unit") {
      if (known !== undefined) await this.#clear(spec.name);
      return null;
    }
    if (known !== undefined && known.unit !== spec.unit) await this.#clear(spec.name);
    const state = await unitState(spec.unit);
    // Record the cgroups before the unit starts, so that the next daemon finds them after a crash.
    const parts = [...state.parts].map(([unit, { cgroup }]) => ({ unit, cgroup }));
    const place: UnitCgroup = { unit: spec.unit, cgroup: state.cgroup, parts };
    const foreign = foreignUnit(spec.unit, state, known?.unit === spec.unit);
    if (foreign !== null) throw new LeaseholdError("service", foreign); // only Leasehold starts members (R15)
    recordUnitCgroup(this.#options.runtimeDirectory, spec.name, place);
    this.#unitCgroups.set(spec.name, place);
    return state;
  }

  /** The predecessor's service, if it can be adopted. */
  #adoptable(spec: ServiceSpec, found: UnitState | null): { readonly main: MainProcess | null } | null {
    if (spec.type === "unit")
      return isPopulated(this.#cgroups(spec.name)) || (found !== null && runs(found)) ? { main: null } : null;
    if (spec.type === "resource") return { main: null };
    const main = recallMain(this.#files(spec.name).main);
    return main === null ? null : { main };
  }

  async #runUnit(
    spec: Extract<ServiceSpec, { type: "unit" }>,
    granted: Millis,
    service: RunningService,
    adopted: boolean,
  ): Promise<void> {
    const { name, unit } = spec;
    if (!adopted) {
      const deadline = this.#latest(name, granted);
      // No service starts after its deadline (T4).
      if (service.over || this.#options.now() >= deadline) {
        throw new LeaseholdError("service", `${name} was not started: its deadline has passed`);
      }
      await reopen(service.triggers).catch(() => {}); // the unit's own start tells whether it needs them
      await startUnit(unit, spec.startTimeout);
    }
    if (!isPopulated(this.#cgroups(name))) service.guard.letStop();
    for (const unwatch of service.unwatch.splice(0)) unwatch();
    service.unwatch.push(
      watchUnit(this.#cgroups(name), unit, (why) => this.#unitChanged(name, service, why)),
    );
  }

  #unitChanged(name: string, service: RunningService, why: string | null): void {
    if (!this.#isGuarded(service)) this.#ended(name, service, why ?? "its deadline has passed", true);
    else if (why === null) for (const listener of this.#returnListeners) listener(name);
    else for (const listener of this.#listeners) listener(name, why, false);
  }

  #isGuarded(service: RunningService): boolean {
    return !service.over && !service.guard.isDue(this.#options.now());
  }

  async #launch(
    spec: Extract<ServiceSpec, { type: "command" }>,
    token: bigint,
    granted: Millis,
    service: RunningService,
    output: Output,
  ): Promise<void> {
    await ownTurn();
    const deadline = this.#latest(spec.name, granted);
    // No service starts after its deadline (T4).
    if (service.over || this.#options.now() >= deadline) {
      throw new LeaseholdError("service", `${spec.name} was not started: its deadline has passed`);
    }
    this.#outputs.forgetLastLine(spec.name);
    const writer = output.openWriter();
    try {
      const child = await startCommand({
        command: spec.command,
        environment: { ...spec.environment, ...marksOf(this.#options.node, spec.name, token) },
        cgroup: this.#cgroups(spec.name)[0],
        permit: this.#files(spec.name).permit,
        output: writer,
      });
      service.child = child;
      const ended = (code: number | null, signal: NodeJS.Signals | null): void => {
        const guarded = signal === "SIGKILL" && service.guard.isDue(this.#options.now());
        if (guarded) this.#ended(spec.name, service, "its guard killed it at the deadline", true);
        else if (code === 0 && isPopulated(this.#cgroups(spec.name)))
          this.#ended(spec.name, service, IN_BACKGROUND);
        else
          setTimeout(
            () => this.#ended(spec.name, service, this.#outputs.explainExit(spec.name, endOf(code, signal))),
            READ_MS,
          );
      };
      if (child.exitCode !== null || child.signalCode !== null) ended(child.exitCode, child.signalCode);
      else child.once("exit", ended);
      const main = identify(child.pid!);
      if (main !== null) recordMain(this.#files(spec.name).main, main);
    } finally {
      closeQuietly(writer);
    }
  }

  #latest(name: string, deadline: Millis): Millis {
    return Math.max(deadline, this.#extended.get(name) ?? Number.NEGATIVE_INFINITY);
  }

  extend(name: string, deadline: Millis): void {
    this.#extended.set(name, this.#latest(name, deadline));
    this.#services.get(name)?.guard.extend(deadline);
  }

  stop(name: string, timeout: Millis): Promise<void> {
    return this.#queues.inTurn(name, async () => {
      const [cgroup] = this.#cgroups(name);
      this.#extended.delete(name);
      this.#retire(name);
      const unit = this.#unitCgroups.get(name)?.unit;
      const triggers = this.#services.get(name)?.triggers ?? [];
      // If the orderly stop fails, `#end` kills the service and verifies that it is gone.
      if (unit !== undefined) {
        await stopUnit(unit, timeout).catch((error: Error) => {
          this.#options.onTrouble(name, `${unit} was not stopped in order and is killed: ${error.message}`);
        });
        await close(triggers).catch((error: Error) => this.#options.onTrouble(name, error.message));
      } else {
        signalAll(cgroup, "SIGTERM");
        if (!(await waitEmpty(cgroup, timeout)))
          this.#options.onTrouble(name, `it did not end within ${timeout} ms of SIGTERM and is killed`);
      }
      await this.#end(name);
    });
  }

  async kill(name: string): Promise<void> {
    this.#extended.delete(name);
    this.#retire(name);
    killAll(this.#cgroups(name)); // at once, also while a start or an orderly stop is under way
    await this.#queues.inTurn(name, () => this.#end(name));
  }

  async running(): Promise<string[]> {
    const commands = existsSync(this.#home)
      ? readdirSync(this.#home, { withFileTypes: true })
          .filter((entry) => entry.isDirectory() && !entry.name.startsWith("@"))
          .map((entry) => entry.name)
      : [];
    const names = [...new Set([...commands, ...this.#unitCgroups.keys()])];
    const populated = names.filter((name) => isPopulated(this.#cgroups(name)));
    return [...populated, ...(await this.#exited(names.filter((name) => !populated.includes(name))))];
  }

  /** Units that are active without a process (RemainAfterExit=). If systemd does not answer, all units. */
  async #exited(names: readonly string[]): Promise<string[]> {
    const units = names.filter((name) => this.#unitCgroups.has(name));
    if (units.length === 0) return [];
    const states = await unitStates(units.map((name) => this.#unitCgroups.get(name)!.unit)).catch(() => null);
    return units.filter((name) => {
      const state = states?.get(this.#unitCgroups.get(name)?.unit ?? "");
      return states === null || (state !== undefined && runs(state));
    });
  }

  reserve(units: readonly Reservation[]): Promise<void> {
    return this.#reservations.set(units, this.units());
  }

  units(): ReadonlySet<string> {
    return new Set([...this.#unitCgroups.values()].flatMap(unitsIn));
  }

  async outsiders(): Promise<UnguardedProcess[]> {
    await ownTurn();
    const places = [...this.#unitCgroups.values()].flatMap((place) => [place, ...place.parts]);
    return unguardedOf(
      this.#options.node,
      places.map(({ cgroup }) => cgroup),
    );
  }

  onExit(listener: (name: string, why: string, byGuard: boolean) => void): void {
    this.#listeners.push(listener);
  }

  onReturn(listener: (name: string) => void): void {
    this.#returnListeners.push(listener);
  }

  /** Closes pipes and watches, and removes empty cgroups. Services and their guards keep running. */
  close(): void {
    for (const service of this.#services.values()) {
      this.#stopWatching(service);
      service.child?.unref();
    }
    this.#outputs.close();
    this.#services.clear();
    removeCgroup(this.#home);
    try {
      rmdirSync(dirname(this.#home));
    } catch {
      // Another node on this machine still uses it.
    }
  }

  // -------------------------------------------------------------- ending a service

  /** Withdraws the permit and stops reporting the service's exit. */
  #retire(name: string): void {
    forbidStart(this.#files(name));
    const service = this.#services.get(name);
    if (service !== undefined) this.#stopWatching(service);
  }

  #stopWatching(service: RunningService): void {
    service.over = true;
    for (const unwatch of service.unwatch.splice(0)) unwatch();
  }

  async #end(name: string): Promise<void> {
    const place = this.#unitCgroups.get(name);
    await this.#clear(name);
    if (place !== undefined) this.#reservations.release(unitsIn(place));
  }

  /** Kills what is in the service's cgroup, verifies that it is empty, and only then ends its guards. */
  async #clear(name: string): Promise<void> {
    const cgroups = this.#cgroups(name);
    const place = this.#unitCgroups.get(name);
    this.#retire(name);
    await emptyCgroup(cgroups, KILL_MS);
    if (place !== undefined) {
      // The cgroups are also empty between two processes of a unit, so systemd must confirm the stop.
      await stopUnit(place.unit, KILL_MS);
      await emptyCgroup(cgroups, KILL_MS);
    }
    await this.#services.get(name)?.guard.end();
    this.#services.delete(name);
    await endOtherGuards(cgroups[0], this.#guards, null, this.#guardsOfOthers(name));
    if (place === undefined) {
      removeCgroup(cgroups[0]);
      forgetMain(this.#files(name).main);
    } else {
      forgetStart(this.#files(name));
      forgetUnitCgroup(this.#options.runtimeDirectory, name);
      this.#unitCgroups.delete(name);
    }
  }

  #guardEnded(name: string, service: RunningService, why: string, atDeadline: boolean): void {
    // Without its guard a service may outlive its lease; after a kill at the deadline this finds nothing.
    if (!service.over) forbidStart(this.#files(name)); // no permit without a guard (G9)
    if (this.#services.get(name) === service) killAll(this.#cgroups(name));
    this.#ended(name, service, why, atDeadline);
  }

  #ended(name: string, service: RunningService, why: string, byGuard = false): void {
    if (service.over) return;
    this.#stopWatching(service);
    for (const listener of this.#listeners) listener(name, why, byGuard);
  }

  /** The pids of other services' guards, which `endOtherGuards` can skip. */
  #guardsOfOthers(name: string): ReadonlySet<number> {
    const pids = new Set<number>();
    for (const [other, { guard }] of this.#services)
      if (other !== name && guard.isAlive()) pids.add(guard.pid);
    return pids;
  }

  // -------------------------------------------------------------- cgroups, files and environment

  /** The service's own cgroup, followed by those of its parts. */
  #cgroups(name: string): [string, ...string[]] {
    const place = this.#unitCgroups.get(name);
    return place === undefined
      ? [join(this.#home, checkedName(name))]
      : [place.cgroup, ...place.parts.map(({ cgroup }) => cgroup)];
  }

  #files(name: string): ServiceFiles {
    return filesOf(this.#options.runtimeDirectory, name);
  }
}

const unitsIn = (place: UnitCgroup): string[] => [place, ...place.parts].map(({ unit }) => unit);
