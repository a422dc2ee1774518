/** A sample of `npm run sim -- --profile threads`. Every fourth seed has the timing of `swift`. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { playSeed } from "./seed.ts";

test("M1 to M4, M6, M7: all guarantees hold with a machine thread that is late, out of step and restarted", () => {
  let restarts = 0;
  let provisional = 0;
  const trace = (_time: number, _node: string, text: string): void => {
    if (text.startsWith("the machine thread ends")) restarts += 1;
    if (text.endsWith("provisionally")) provisional += 1;
  };
  for (let seed = 1; seed <= 6; seed++)
    assert.deepEqual(playSeed(seed, { profile: "threads", events: 1, trace }).violations, [], `seed ${seed}`);
  assert.ok(restarts > 0 && provisional > 0);
});
