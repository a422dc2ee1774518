/** Watching units that an operator restarts leaves systemd time to run their jobs. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { sharedPoll } from "../../services/agents/unitpoll.ts";
import { watchUnit } from "../../services/agents/watching.ts";
import { until } from "../lab/shell.ts";

const WAITING = { active: "inactive", result: "success", busy: true, parts: new Map() } as never;

/** Watches units that stay in one state. By default, their start jobs never begin. */
function watchWaiting(t: TestContext, count: number, startTimeout: number, state: never = WAITING) {
  const seen = { questions: [] as number[], pending: 0, mostPending: 0, changes: [] as (string | null)[] };
  const poll = sharedPoll(async (units) => {
    seen.questions.push(units.length);
    seen.mostPending = Math.max(seen.mostPending, ++seen.pending);
    await sleep(20);
    seen.pending--;
    return new Map(units.map((unit) => [unit, state]));
  }, 100);
  for (let i = 0; i < count; i++) {
    const spec = { unit: `app${i}.service`, startTimeout };
    t.after(
      watchUnit(
        [`/nowhere/${spec.unit}`],
        spec,
        { changed: (why) => seen.changes.push(why), running: () => {} },
        poll,
      ),
    );
  }
  return seen;
}

test("many units that wait for their start jobs are asked about by one question at a time", async (t) => {
  const seen = watchWaiting(t, 50, 3_600_000);
  await until("questions about all", 30_000, 20, () =>
    seen.questions.filter((units) => units === 50).length >= 3 ? true : null,
  );
  assert.deepEqual([seen.mostPending, seen.changes], [1, []]);
});

test("a unit whose start job does not begin within `startTimeout` is down", async (t) => {
  const seen = watchWaiting(t, 1, 300);
  await until("its end", 30_000, 20, () => seen.changes[0] ?? null);
  assert.deepEqual(seen.changes, ["its unit is inactive (success)"]);
});

test("a unit whose parts were all stopped is down after `startTimeout`, and not during an upgrade", async (t) => {
  const withParts = (...parts: object[]) =>
    ({ active: "active", busy: false, startedAt: 10, parts: new Map(parts.entries()) }) as never;
  const stopped = { type: "forking", active: "inactive", stoppedAt: 20 };
  const down = watchWaiting(t, 1, 300, withParts(stopped));
  const others = [
    watchWaiting(t, 1, 3_600_000, withParts(stopped)),
    watchWaiting(t, 1, 300, withParts(stopped, { active: "active", stoppedAt: 0 })),
    watchWaiting(t, 1, 300, withParts({ ...stopped, stoppedAt: 0 })),
    watchWaiting(t, 1, 300, withParts({ ...stopped, type: "simple" })),
  ];
  await until("its end", 30_000, 20, () => down.changes[0] ?? null);
  await sleep(200);
  assert.deepEqual(down.changes, ["its unit runs nothing: its parts were stopped"]);
  assert.deepEqual(
    others.flatMap(({ changes }) => changes),
    [],
  );
});

test("a restart that waits for the unit's own part is no failure, however long that takes", async (t) => {
  const restarting = (active: string) =>
    ({ active: "inactive", result: "success", busy: true, parts: new Map([["db", { active }]]) }) as never;
  const patient = ["active", "deactivating", "activating"].map((active) =>
    watchWaiting(t, 1, 300, restarting(active)),
  );
  await until("many answers", 30_000, 20, () =>
    patient.every(({ questions }) => questions.length > 8) ? true : null,
  );
  assert.deepEqual(
    patient.flatMap(({ changes }) => changes),
    [],
  );
});
