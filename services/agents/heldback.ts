/**
 * systemd holds the jobs of a reserved unit back for the daemon's own stop, while the daemon waits for those jobs.
 * A stop that ignores the ordering ends either wait. systemd runs jobs only while no question is pending, so one
 * poll serves all units, and a pause follows each answer.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Millis } from "../../consensus/core/types.ts";
import { DAEMON } from "./unitorder.ts";
import type { UnitState } from "./unitstate.ts";

export interface HeldBackDeps {
  readonly states: (units: readonly string[]) => Promise<ReadonlyMap<string, UnitState>>;
  readonly stopNow: (units: readonly string[]) => Promise<unknown>;
}

interface Job {
  /** An overdue stop has waited for a whole timeout, as for a slow unit that requires its own. */
  readonly verb: "start" | "stop" | "overdue-stop";
  readonly units: readonly string[];
}

/** A job that has not begun after this time is waiting for another job. */
const PATIENCE_MS: Readonly<Record<Job["verb"], Millis>> = { start: 1000, stop: 300, "overdue-stop": 300 };

export class HeldBackJobs {
  readonly #deps: HeldBackDeps;
  readonly #jobs = new Set<Job>();
  #isPolling = false;

  constructor(deps: HeldBackDeps) {
    this.#deps = deps;
  }

  /** Watches the units until `waiting`, the call that waits for their job, has ended. */
  async during<T>(verb: Job["verb"], units: readonly string[], waiting: Promise<T>): Promise<T> {
    const job = { verb, units };
    this.#jobs.add(job);
    if (!this.#isPolling) void this.#poll();
    return await waiting.finally(() => this.#jobs.delete(job));
  }

  async #poll(): Promise<void> {
    this.#isPolling = true;
    while (this.#jobs.size > 0) {
      const jobs = [...this.#jobs];
      await sleep(Math.min(...jobs.map(({ verb }) => PATIENCE_MS[verb])), null, { ref: false });
      // Without an answer, the next round asks again.
      await this.#free(jobs.filter((job) => this.#jobs.has(job))).catch(() => {});
    }
    this.#isPolling = false;
  }

  async #free(jobs: readonly Job[]): Promise<void> {
    if (jobs.length === 0) return;
    const asked = [...jobs.flatMap(({ units }) => units), DAEMON];
    const states = await this.#deps.states([...new Set(asked)]);
    const held = jobs.filter((job) => this.#jobs.has(job)).flatMap((job) => heldBackOf(job, states));
    if (held.length > 0) await this.#deps.stopNow(held);
  }
}

/** The units of one stop keep their order among each other. */
function heldBackStops(units: readonly string[], states: ReadonlyMap<string, UnitState>): string[] {
  const pending = [...states].filter(([unit, { busy }]) => units.includes(unit) && busy);
  const comesLater = (names: readonly string[]): boolean =>
    pending.some(([, { after }]) => after.some((name) => names.includes(name)));
  return pending.flatMap(([unit, { active, names }]) =>
    active === "deactivating" || comesLater(names) ? [] : unit,
  );
}

function heldBackOf({ verb, units }: Job, states: ReadonlyMap<string, UnitState>): string[] {
  const daemon = states.get(DAEMON);
  if (
    verb === "overdue-stop" ||
    (verb === "stop" && (daemon?.busy === true || daemon?.active === "deactivating"))
  )
    return heldBackStops(units, states);
  if (verb === "stop" || daemon?.active !== "deactivating") return [];
  const withParts = [...states].flatMap(([unit, state]) =>
    units.includes(unit) ? [[unit, state] as const, ...state.parts] : [],
  );
  return withParts.flatMap(([unit, { busy, active }]) =>
    busy && /^(inactive|failed)$/.test(active) ? [unit] : [],
  );
}
