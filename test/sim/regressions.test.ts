/**
 * Runs seeds that once showed a violation. A change to the random draws changes what a seed does, so this
 * list does not replace a regression test of the faulty part.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Profile } from "./scene.ts";
import { playSeed } from "./seed.ts";

const SEEDS: readonly (readonly [Profile, number])[] = [
  ["ordinary", 339570029],
  ["ordinary", 339570042],
  ["ordinary", 658587701],
  ["ordinary", 103056538],
  ["ordinary", 1522818621],
  ["threads", 110555820],
  ["beyond-rho", 116236407],
  ["two-nodes", 20663738],
  ["fenced", 60100014],
  ["fenced", 60100110],
  ["two-nodes", 17],
  ["two-nodes", 49000047],
  ["two-nodes", 56200168],
  ["two-nodes", 65000042],
  ["two-nodes", 751420160],
  ["two-nodes", 771225116],
  ["two-nodes", 771225300],
  ["two-nodes", 912250562],
  ["two-nodes", 933100063],
  ["two-nodes", 933100114],
  ["two-nodes", 1165158056],
];

for (const [profile, seed] of SEEDS) {
  test(`seed ${seed} of the profile ${profile} has no violation`, () => {
    assert.deepEqual(playSeed(seed, { profile }).violations, []);
  });
}
