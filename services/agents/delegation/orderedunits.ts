/**
 * A unit that a resource with hard proofs has ordered acts for that resource (G14). In each of its starts, its calls
 * count and it enables nothing. Its sessions get a tag.
 */
import { dirname } from "node:path";
import type { Millis } from "../../../consensus/core/types.ts";
import { bootNow } from "../../../network/kernel/clock.ts";
import { hasOwnGuard } from "../reserved.ts";
import { type UnitState, unitStates } from "../unit.ts";
import { instanceOf } from "./askedunits.ts";
import { isMachinesOwn } from "./begununits.ts";
import { type Call, watchCalls } from "./calls.ts";
import { watchEnabling } from "./enabledunits.ts";
import { tagOfTask, tagTasks } from "./tasktags.ts";
import { cgroupsOfUserUnits, nameOfUserUnit, userUnitNamed } from "./userunits.ts";

/** A monitor may make up names without end. */
const MOST_WATCHED = 200;

export interface Orderer {
  readonly runtimeDirectory: string;
  /** For how long after each start of a unit its calls count. It may run the work of others, as cron does. */
  readonly youth: Millis;
  heard(call: Call): void;
  warn(text: string): void;
}

export interface Ordered {
  /** Those that end with the resource, also if they have yet to begin. */
  readonly noted: readonly string[];
  /** All that has begun with the order. */
  readonly come?: readonly string[];
  /** The transient ones for which their client waits. */
  readonly passing?: readonly string[];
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

  /** Takes what an order at `orderedAt` has led to, by the boot-time clock. Throws if systemd does not answer. */
  async include({ noted, come = [], passing = [] }: Ordered, orderedAt: Millis): Promise<void> {
    const { runtimeDirectory } = this.#orderer;
    const own = noted.filter((unit) => userUnitNamed(unit).length === 0);
    const units = [...new Set([...own, ...come])].filter(
      (unit) => /\.(service|scope)$/.test(unit) && !hasOwnGuard(unit),
    );
    const states = units.length === 0 ? null : await unitStates([...new Set(units.map(instanceOf))]);
    const services = new Map<string, UnitState>();
    for (const unit of units) {
      const state = states?.get(instanceOf(unit));
      if (!state?.loaded || (isMachinesOwn(unit, state) && !come.includes(unit))) continue;
      const isService = unit.endsWith(".service");
      this.#watch(unit, state.cgroup, isService ? tagOfTask(runtimeDirectory, unit) : 0, orderedAt);
      if (isService && own.includes(unit)) services.set(unit, state);
    }
    await tagTasks(runtimeDirectory, services, passing);
    const unknown = noted.filter((unit) => !this.#ofUsers.has(unit)).flatMap(userUnitNamed);
    for (const [each, cgroup] of await cgroupsOfUserUnits(unknown)) {
      this.#ofUsers.add(nameOfUserUnit(each));
      this.#watch(each.unit, cgroup, 0, orderedAt);
    }
  }

  /** Of a template, `own` is the cgroup of one instance. */
  #watch(unit: string, own: string, tag: number, beganAt: Millis): void {
    if (this.#over.aborted || this.#watches.has(own)) return;
    const { youth, heard, warn } = this.#orderer;
    // Each connection is a new start, and their slice may hold other services too.
    const stem = /^(.*@)\*?\.service$/.exec(unit)?.[1];
    const [cgroup, lasts] = stem === undefined ? [own, youth] : [dirname(own), Number.POSITIVE_INFINITY];
    const isExempt = (call: Call): boolean =>
      stem !== undefined && !call.cgroup.includes(`/${stem}`) && !/\/session-\w+\.scope$/.test(call.cgroup);
    const [watch, until] = [new AbortController(), beganAt + lasts];
    this.#watches.set(own, watch);
    const listener = (call: Call): void => {
      if ((call.phase === "start" || bootNow() <= until) && !isExempt(call)) heard(call);
    };
    void watchCalls(cgroup, { tag, youth, until, listener }, watch.signal);
    const enabler = {
      cgroups: [cgroup],
      tag,
      beganAt,
      lasts,
      youth,
      repeatsCalls: stem !== undefined,
      isExempt,
    };
    void watchEnabling(
      { ...enabler, called() {}, warn: (text) => warn(`through ${unit}, ${text}`) },
      watch.signal,
    );
    if (this.#watches.size <= MOST_WATCHED) return;
    const [oldest, its] = [...this.#watches][0]!;
    its.abort();
    this.#watches.delete(oldest);
  }
}
