/** The daemon's questions about its units' jobs leave systemd time to run them. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { HeldBackJobs } from "../../services/agents/heldback.ts";

test("many stops that are held back are asked about, and freed, by one call at a time", async () => {
  const units = Array.from({ length: 50 }, (_, i) => `app${i}.service`);
  const calls: (readonly string[])[] = [];
  const ends = new Map<string, () => void>();
  const stopOf = (unit: string) => new Promise<void>((resolve) => ends.set(unit, resolve));
  const jobs = new HeldBackJobs({
    states: async (asked) => {
      calls.push(asked);
      await sleep(400);
      return new Map(asked.map((unit) => [unit, { busy: true, active: "active" } as never]));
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
  assert.deepEqual(calls, [units.slice(0, 1), units.slice(0, 1), units.slice(1), units.slice(1)]);
});
