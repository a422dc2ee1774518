import assert from "node:assert/strict";
import { test } from "node:test";
import { playSeed } from "./seed.ts";

test("P2: locks that share entries have one owner each, while leaders and daemons come and go", () => {
  let pooled = 0;
  for (let seed = 1; seed <= 3; seed++) {
    const climate = { crowd: 3, scramble: 1, transfer: 1, restart: 1, partition: 1 };
    const { violations, seen } = playSeed(seed, { climate, events: 5_000 });
    assert.deepEqual(violations, [], `seed ${seed}`);
    pooled += seen.pooled;
  }
  assert.ok(pooled > 0);
});
