/** The daemon's questions about its units' jobs leave systemd time to run them. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { HeldBackJobs } from "../../services/agents/heldback.ts";
import { DAEMON } from "../../services/agents/unitorder.ts";
import type { UnitState } from "../../services/agents/unitstate.ts";

const stateOf = (unit: string, more: Partial<UnitState> = {}): UnitState =>
  ({ busy: true, active: "active", names: [unit], after: [], ...more }) as UnitState;

test("many stops that are held back are asked about, and freed, by one call at a time", async () => {
  const units = Array.from({ length: 50 }, (_, i) => `app${i}.service`);
  const calls: (readonly string[])[] = [];
  const ends = new Map<string, () => void>();
  const stopOf = (unit: string) => new Promise<void>((resolve) => ends.set(unit, resolve));
  const jobs = new HeldBackJobs({
    states: async (asked) => {
      calls.push(asked);
      await sleep(400);
      return new Map(asked.map((unit) => [unit, stateOf(unit)]));
    },
    stopNow: async (held) => {
      calls.push(held);
      for (const unit of held) ends.get(unit)?.();
    },
  });
  const alive = setInterval(() => {}, 1000);
  await Promise.all(units.map((unit) => jobs.during("stop", [unit], stopOf(unit))));
  clearInterval(alive);
  // The first stop began the poll, and the others joined its second round.
  const [first, others] = [units.slice(0, 1), units.slice(1)];
  assert.deepEqual(calls, [[...first, DAEMON], first, [...others, DAEMON], others]);
});

/** The units that one look frees, of a stop in which `front` must end before `store`. */
async function freed(own: Readonly<Record<string, Partial<UnitState>>>): Promise<readonly string[]> {
  const all: string[] = [];
  let end = (): void => {};
  const jobs = new HeldBackJobs({
    states: async (asked) => {
      setImmediate(end);
      const after = (unit: string) => (unit === "front" ? ["store"] : []);
      return new Map(asked.map((unit) => [unit, stateOf(unit, { after: after(unit), ...own[unit] })]));
    },
    stopNow: async (held) => all.push(...held),
  });
  const alive = setInterval(() => {}, 1000);
  await jobs.during("stop", ["store", "front"], new Promise<void>((resolve) => (end = resolve)));
  clearInterval(alive);
  return all;
}

test("a stop ignores the ordering only for the daemon's own stop, and keeps the order of its units", async () => {
  assert.deepEqual(await freed({ [DAEMON]: { busy: false } }), []);
  assert.deepEqual(await freed({}), ["front"]);
  assert.deepEqual(await freed({ front: { active: "deactivating" } }), []);
  assert.deepEqual(await freed({ front: { active: "inactive", busy: false } }), ["store"]);
});
