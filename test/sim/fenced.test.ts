/** A few seeds of the `fenced` profile. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { playSeed } from "./seed.ts";

test("groups with hard proofs fail over by shots and watchdogs, and no proof is false", () => {
  for (const seed of [1, 2, 3, 4])
    assert.deepEqual(playSeed(seed, { profile: "fenced" }).violations, [], `seed ${seed}`);
});
