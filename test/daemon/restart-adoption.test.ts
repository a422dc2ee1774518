/** The next process keeps its API closed only for the adoption, however long the TTL is. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { Replica } from "../../consensus/replica.ts";
import type { EventLoop } from "../../daemon/loop.ts";
import { awaitAdoption } from "../../daemon/restart/handover.ts";

/** The ledger never changes. */
function waiting(t: TestContext) {
  t.mock.timers.enable({ apis: ["setTimeout", "setInterval"] });
  const loop = { tick: () => {}, onChange: () => () => {} } as unknown as EventLoop;
  const replica = { timing: { ttl: 60_000 }, validUntil: 0, ledger: { leases: new Map() } };
  let isOver = false;
  void awaitAdoption(loop, replica as unknown as Replica).then(() => {
    isOver = true;
  });
  const isOverAfter = async (ms: number): Promise<boolean> => {
    t.mock.timers.tick(ms);
    await new Promise(setImmediate);
    return isOver;
  };
  return { replica, isOverAfter };
}

test("an echo that comes after the last entry ends the wait for the adoption", async (t) => {
  const { replica, isOverAfter } = waiting(t);
  assert.equal(await isOverAfter(100), false);
  replica.validUntil = Number.POSITIVE_INFINITY;
  assert.equal(await isOverAfter(100), true);
});

test("without a majority, the wait ends long before systemd's watchdog would fire", async (t) => {
  assert.equal(await waiting(t).isOverAfter(5000), true);
});
