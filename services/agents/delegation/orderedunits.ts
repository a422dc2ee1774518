/**
 * A unit that a resource with hard proofs has ordered acts for that resource (G14). In each of its starts, its calls
 * count and it enables nothing. Its sessions get a tag.
 */
import { basename } from "node:path";
import type { Millis } from "../../../consensus/core/types.ts";
import { bootNow } from "../../../network/kernel/clock.ts";
import { hasOwnGuard } from "../reserved.ts";
import { type UnitState, unitStates } from "../unit.ts";
import { isMachinesOwn } from "./begununits.ts";
import { type Call, watchCalls } from "./calls.ts";
import { watchEnabling } from "./enabledunits.ts";
import { tagOfTask, tagTasks } from "./tasktags.ts";
import { cgroupsOfUserUnits, userUnitNamed } from "./userunits.ts";

/** A monitor may make up names without end. */
const MOST_WATCHED = 200;

export interface Orderer {
  readonly runtimeDirectory: string;
  /** For how long after each start of a unit its calls count. It may run the work of others, as cron does. */
  readonly youth: Millis;
  heard(call: Call): void;
  warn(text: string): void;
}

export class OrderedUnits {
  readonly #orderer: Orderer;
  readonly #over: AbortSignal;
  /** By cgroup, oldest first. */
  readonly #watches = new Map<string, AbortController>();
  readonly #ofUsers = new Set<string>();

  constructor(orderer: Orderer, over: AbortSignal) {
    this.#orderer = orderer;
    this.#over = over;
    over.addEventListener("abort", () => {
      for (const watch of this.#watches.values()) watch.abort();
    });
  }

  /**
   * Takes the `noted` units, also those that have yet to begin, and those that have `come` with an order at
   * `orderedAt`, by the boot-time clock. Throws if systemd does not answer.
   */
  async include(noted: readonly string[], come: readonly string[], orderedAt: Millis): Promise<void> {
    const { runtimeDirectory } = this.#orderer;
    const ofSystem = [...new Set([...noted, ...come])].filter(
      (unit) => /^[^/*]+\.(service|scope)$/.test(unit) && !hasOwnGuard(unit),
    );
    const services = new Map<string, UnitState>();
    for (const [unit, state] of ofSystem.length === 0 ? [] : await unitStates(ofSystem)) {
      if (!state.loaded || (isMachinesOwn(unit, state) && !come.includes(unit))) continue;
      const isService = unit.endsWith(".service");
      this.#watch(state.cgroup, isService ? tagOfTask(runtimeDirectory, unit) : 0, orderedAt);
      if (isService && noted.includes(unit)) services.set(unit, state);
    }
    await tagTasks(runtimeDirectory, services);
    const unknown = noted.filter((unit) => !this.#ofUsers.has(unit)).flatMap(userUnitNamed);
    for (const [name, cgroup] of await cgroupsOfUserUnits(unknown)) {
      this.#ofUsers.add(name);
      this.#watch(cgroup, 0, orderedAt);
    }
  }

  #watch(cgroup: string, tag: number, beganAt: Millis): void {
    if (this.#over.aborted || this.#watches.has(cgroup)) return;
    const { youth, heard, warn } = this.#orderer;
    const [watch, until] = [new AbortController(), beganAt + youth];
    this.#watches.set(cgroup, watch);
    const listener = (call: Call): void => {
      if (call.phase === "start" || bootNow() <= until) heard(call);
    };
    void watchCalls(cgroup, { tag, youth, until, listener }, watch.signal);
    const ofUnit = (text: string): void => warn(`through ${basename(cgroup)}, ${text}`);
    const enabler = { cgroups: [cgroup], tag, beganAt, lasts: youth, youth, repeatsCalls: false };
    void watchEnabling({ ...enabler, called() {}, warn: ofUnit }, watch.signal);
    if (this.#watches.size <= MOST_WATCHED) return;
    const [oldest, its] = [...this.#watches][0]!;
    its.abort();
    this.#watches.delete(oldest);
  }
}
