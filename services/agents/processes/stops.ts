/** Ends a service, and verifies that nothing of it is left before its guard ends (G8). */
import type { ChildProcess } from "node:child_process";
import { rmSync } from "node:fs";
import type { Millis } from "../../../consensus/core/types.ts";
import { LeaseholdError, messageOf } from "../../../errors.ts";
import { unguarded } from "../../resources.ts";
import { close } from "../activators.ts";
import { stopFormerTriggers } from "../armedtriggers.ts";
import { emptyCgroup, isPopulated, killAll, processesIn, signalAll, waitEmpty } from "../cgroup.ts";
import type { DelegationWatch } from "../delegation/command.ts";
import type { ContainerWatch } from "../delegation/containerwatch.ts";
import { endContainers, recallContainers, unpauseContainers } from "../delegation/owncontainers.ts";
import { endTasks, TaskList } from "../delegation/tasks.ts";
import type { TaskWatch } from "../delegation/taskwatch.ts";
import { endNotedOrders, type OrderWatch } from "../delegation/unitorders.ts";
import { endEscapees, relaysAmong } from "../escapees.ts";
import type { EscapeWatch } from "../escapewatch.ts";
import { endOtherGuards, type ServiceGuard } from "../guard.ts";
import { leaveInactive, verifyStops } from "../processless.ts";
import type { Reservations } from "../reserved.ts";
import { attempt, emptyMember, tagOf } from "../tags.ts";
import { stateWithin, stopUnit, type UnitState, unitState } from "../unit.ts";
import { ownNameOf, type UnitCgroup } from "../unitcgroups.ts";
import type { Endings } from "./endings.ts";
import { type ServicePlaces, unitsIn } from "./places.ts";

/** How long the kernel may take to end killed processes before a stop counts as failed. */
export const KILL_MS = 5000;
/** For the client of a container that has ended. */
const TIDY_MS = 2000;
const KILL_PAUSE_MS = 50;

/** A service, from its start or adoption until its cgroup is empty. */
export interface RunningService {
  guard: ServiceGuard;
  /** What was reported when its deadline had passed. */
  lapse?: string;
  /** What the guard kills. */
  cgroups: readonly string[];
  /** A unit's are replaced whenever its processes may have changed. */
  readonly unwatch: (() => void)[];
  /** Aborted with `over`, for the watches that outlast that. */
  readonly ending: AbortController;
  /** For a unit: the sockets, timers and paths that start it. Null if it was adopted without asking systemd. */
  readonly triggers: readonly string[] | null;
  /** A unit, and the parts that start with it. Empty until systemd has answered. */
  callers: readonly Pick<UnitState, "cgroup" | "names" | "starts" | "brings" | "family">[];
  /** Of a unit and its parts, as systemd has last named them. */
  mainPids: readonly number[];
  /** The unit's main process when its texts were last read. */
  readFor?: number | undefined;
  /** For a unit without a process: the units of the boot that may be its service. */
  bootUnits?: readonly string[];
  /** Null when adopted. */
  child: ChildProcess | null;
  delegation?: DelegationWatch;
  orders?: OrderWatch;
  tasks?: TaskWatch;
  containers?: ContainerWatch;
  /** Its login sessions without a tag. A stop ends them, and the guard does not. */
  readonly untagged: string[];
  /** A stop was requested, or a final exit was reported. A unit's exit is not final while its guard lives. */
  over: boolean;
  /** The end of a unit was reported, and not yet its return. */
  isDown: boolean;
}

/** Without an answer, a stop leaves the triggers open. The unit's reservation still refuses their starts. */
const triggersOf = async (service: RunningService | undefined, unit: string): Promise<readonly string[]> =>
  service === undefined
    ? []
    : (service.triggers ?? (await unitState(unit).catch(() => null))?.triggers ?? []);

/** The unit that was started, and whatever its alias means now. */
const namesOf = (place: UnitCgroup | undefined, unit: string): Set<string> =>
  new Set([place === undefined ? unit : ownNameOf(place), unit]);

export function stopWatching(service: RunningService): void {
  service.over = true;
  service.mainPids = [];
  service.ending.abort();
  for (const unwatch of service.unwatch.splice(0)) unwatch();
}

interface StopOptions {
  readonly runtimeDirectory: string;
  readonly onTrouble: (service: string, text: string) => void;
  readonly now: () => Millis;
}

/** The caller runs one start or stop of a service at a time. */
export class ServiceStops {
  readonly #options: StopOptions;
  readonly #places: ServicePlaces;
  readonly #endings: Endings;
  readonly #services: Map<string, RunningService>;
  readonly #reservations: Reservations;
  readonly #escapes: EscapeWatch;

  constructor(
    options: StopOptions,
    places: ServicePlaces,
    services: Map<string, RunningService>,
    reservations: Reservations,
    escapes: EscapeWatch,
  ) {
    this.#options = options;
    this.#places = places;
    this.#endings = places.endings;
    this.#services = services;
    this.#reservations = reservations;
    this.#escapes = escapes;
  }

  async stop(name: string, timeout: Millis): Promise<void> {
    const [cgroup] = this.#places.cgroups(name);
    const graceUntil = this.#options.now() + timeout;
    const tagged = this.#escapes.look();
    this.retire(name);
    await tagged;
    await unpauseContainers(recallContainers(this.#places.files(name).containers));
    const unit = this.#places.unitOf(name)?.unit;
    const service = this.#services.get(name);
    const scopes = () => [...this.#places.scopes(name), ...(service?.untagged ?? [])];
    if (unit !== undefined) {
      // systemd forgets the times of a stopped unit's tasks. `#clear` asks again, and reports a failure.
      await service?.tasks?.complete().catch(() => {});
      const until = this.#options.now() + timeout;
      await this.stopInOrder(name, unit, timeout);
      // systemd has sent its SIGTERM only to the unit's cgroup and main process.
      await this.#terminate(name, scopes(), Math.max(0, Math.round(until - this.#options.now())));
      await close(await triggersOf(service, unit)).catch((error: Error) =>
        this.#options.onTrouble(name, error.message),
      );
    } else {
      const hasAsked = await service?.containers?.stopInOrder(timeout);
      if (hasAsked) await waitEmpty(cgroup, TIDY_MS);
      const left = hasAsked ? Math.max(TIDY_MS, Math.round(graceUntil - this.#options.now())) : timeout;
      await this.#terminate(name, [cgroup, ...scopes()], left);
    }
    await this.#end(name, graceUntil);
  }

  /** Kills at once, also while a start or an orderly stop is under way. Returns the rest, which must wait for those. */
  beginKill(name: string): () => Promise<void> {
    const tagged = this.#escapes.look();
    this.retire(name);
    // Without a record, systemd is asked first.
    if (!this.#endings.lacksRecord(name)) this.killUnspared(name);
    return async () => {
      await tagged;
      await this.#letStopEnd(name);
      await this.#end(name);
    };
  }

  /** Withdraws the permit and stops reporting the service's exit. */
  retire(name: string): void {
    this.#endings.forbid(name);
    const service = this.#services.get(name);
    if (service !== undefined) stopWatching(service);
  }

  async #terminate(name: string, cgroups: readonly string[], timeout: Millis): Promise<void> {
    const relays = relaysAmong(cgroups.flatMap((cgroup) => processesIn(cgroup)));
    for (const cgroup of cgroups) signalAll(cgroup, "SIGTERM", (pid) => relays.includes(pid));
    const escaped = endEscapees(this.#options.runtimeDirectory, name, "SIGTERM", timeout);
    if ((await Promise.all([waitEmpty(cgroups, timeout), escaped])).includes(false))
      this.#options.onTrouble(name, `it did not end within ${timeout} ms of SIGTERM and is killed`);
  }

  killUnspared(name: string): void {
    killAll(this.#endings.unspared(name));
    if (!this.#endings.mayStopLate(name)) killAll(this.#places.scopes(name));
  }

  /** Never throws. The caller goes on to `#clear`, which kills the service and verifies that it is gone. */
  async stopInOrder(name: string, unit: string, timeout: Millis): Promise<void> {
    await this.#places.stopCommands.reviewIfLacking(name).catch(() => {}); // `#clear` asks again
    try {
      const processless = await this.#endings.processless(name, timeout);
      for (const each of namesOf(this.#places.unitOf(name), unit)) await stopUnit(each, timeout, processless);
      for (const each of await this.#places.stopCommands.unended(name)) await stopUnit(each, timeout, []);
    } catch (error) {
      this.#options.onTrouble(name, `${unit} was not stopped in order and is killed: ${messageOf(error)}`);
    }
  }

  /** Precedes a `#clear` that follows no orderly stop, and would kill the stop command of a unit without a process. */
  async #letStopEnd(name: string): Promise<void> {
    const unit = this.#places.unitOf(name)?.unit;
    this.retire(name);
    // Without an answer the kill goes ahead. A stop command that it hits has failed, and `#clear` sees that.
    const processless = await this.#endings.processless(name, KILL_MS).catch(() => []);
    if (unit === undefined || (processless.length === 0 && !this.#endings.cleansUp(name))) return;
    await emptyCgroup(this.#endings.unspared(name), KILL_MS);
    await this.stopInOrder(name, unit, this.#reservations.stopTimeoutOf(unit) ?? KILL_MS);
  }

  /** Clears the way for a start. Throws if the last run is refused, which may show only after its end (G14). */
  async discard(name: string): Promise<void> {
    const delegation = this.#services.get(name)?.delegation;
    if (this.#escapes.has(name)) await this.#escapes.look();
    await this.#letStopEnd(name);
    await this.#clear(name).finally(async () => {
      const refusal = (await delegation?.end()) ?? this.#places.leftWork.refusalOf(name);
      if (refusal !== undefined) throw unguarded(refusal);
    });
  }

  async #end(name: string, graceUntil: Millis = 0): Promise<void> {
    const place = this.#places.unitOf(name);
    await this.#clear(name, true, graceUntil);
    if (place === undefined) return;
    this.#reservations.release(unitsIn(place));
    // From now on, its timers may be anybody's.
    if (!this.#reservations.has(place.unit)) rmSync(this.#places.files(name).armed, { force: true });
  }

  /** Kills what is in the service's cgroup, verifies that it is empty, and only then ends its guards. */
  async #clear(name: string, isFinal = false, graceUntil: Millis = 0): Promise<void> {
    const cgroups = this.#places.cgroups(name);
    const place = this.#places.unitOf(name);
    this.retire(name);
    const all = [...cgroups, ...(this.#services.get(name)?.untagged ?? [])];
    const empty = () => emptyMember(this.#options.runtimeDirectory, name, all, KILL_MS);
    if (place !== undefined && this.#endings.cleansUp(name) && isPopulated(all)) {
      // Only once, because the ExecStopPost= follows in the same cgroup.
      killAll(all);
      await this.stopInOrder(name, place.unit, this.#reservations.stopTimeoutOf(place.unit) ?? KILL_MS);
    }
    await empty();
    await this.#services.get(name)?.delegation?.end();
    if (place !== undefined) {
      // The cgroups are also empty between two processes of a unit, so systemd must confirm the stop.
      const processless = await this.#endings.processless(name, KILL_MS);
      // Each killed command of a connection is followed by its next. `empty` reports a kill that fails.
      const slices = place.parts.flatMap(({ unit, cgroup }) => (unit.endsWith(".slice") ? cgroup : []));
      const killing = setInterval(() => attempt(() => killAll(slices), undefined), KILL_PAUSE_MS);
      try {
        for (const each of namesOf(place, place.unit)) await stopUnit(each, KILL_MS, processless, isFinal);
      } finally {
        clearInterval(killing);
      }
      const others = () =>
        [...this.#services.keys()].flatMap((each) => (each === name ? [] : this.#places.files(each)));
      await stopFormerTriggers({ files: this.#places.files(name), others }, place.unit, KILL_MS);
      await empty();
      await verifyStops([...processless, ...(await this.#endings.brokenStops(name, KILL_MS))], KILL_MS);
      await verifyStops(await this.#formerParts(name, place.unit), KILL_MS);
      await this.#places.stopCommands.verify(name, place.unit);
      if (this.#reservations.hasHardProofs(place.unit)) await leaveInactive(place.unit, KILL_MS);
    }
    const { runtimeDirectory, now } = this.#options;
    const endItsTasks = () => endTasks(runtimeDirectory, name, () => Math.max(0, graceUntil - now()));
    try {
      await this.#services.get(name)?.tasks?.complete();
    } finally {
      await endItsTasks();
    }
    // A session may have got its tag only now.
    await emptyMember(this.#options.runtimeDirectory, name, [], KILL_MS);
    if (!(await endEscapees(this.#options.runtimeDirectory, name, "SIGKILL", KILL_MS)))
      throw new LeaseholdError(
        "service",
        "a process that has left its cgroup does not die; its guard goes on trying",
      );
    const record = this.#places.files(name).containers;
    const containers = (await this.#services.get(name)?.containers?.end()) ?? recallContainers(record);
    await endContainers(record, containers, graceUntil, (text) => this.#options.onTrouble(name, text));
    if (place !== undefined)
      await (this.#services.get(name)?.orders?.judged() ?? this.#endNotedOrders(name, place));
    await this.#services.get(name)?.delegation?.verifyEnded();
    await this.#places.openStarts.judge(name, (tasks) =>
      new TaskList(runtimeDirectory, name, async () => {}).add(tasks).then(endItsTasks),
    );
    await this.#places.leftWork.verifyEnded(name);
    await this.#services.get(name)?.guard.end();
    this.#services.delete(name);
    this.#escapes.remove(name);
    await endOtherGuards(cgroups[0], this.#places.guards, null, this.guardsOfOthers(name));
    this.#places.forget(name, place);
  }

  /** Those that need their stop, and have not ended well. */
  async #formerParts(name: string, unit: string): Promise<string[]> {
    const left = (await this.#places.stopCommands.unended(name)).filter((each) => each !== unit);
    const parts = left.length === 0 ? null : (await stateWithin(unit, KILL_MS)).parts;
    return left.filter((each) => !parts?.has(each));
  }

  #endNotedOrders(name: string, { unit, cgroup }: UnitCgroup): Promise<void> {
    const { runtimeDirectory, onTrouble } = this.#options;
    return endNotedOrders({
      name,
      cgroup,
      runtimeDirectory,
      tag: tagOf(runtimeDirectory, name),
      startTimeout: this.#reservations.stopTimeoutOf(unit) ?? KILL_MS,
      warn: (text) => onTrouble(name, text),
    });
  }

  /** The pids of other services' guards, which `endOtherGuards` can skip. */
  guardsOfOthers(name: string): ReadonlySet<number> {
    const pids = new Set<number>();
    for (const [other, { guard }] of this.#services)
      if (other !== name && guard.isAlive()) pids.add(guard.pid);
    return pids;
  }
}
