/** Restarts in place in a pair, with real replicas (H6). */
import assert from "node:assert/strict";
import test from "node:test";
import { acquire } from "./group.ts";
import { b, group, Pair, votersOf } from "./pair.ts";

async function together(options: ConstructorParameters<typeof Pair>[0] = {}): Promise<Pair> {
  const pair = await new Pair(options).together();
  pair.speak(4);
  await pair.decide({ type: "raise-level", to: 4, by: "root" });
  // The commit index reaches the disk with the next entry.
  await pair.decide(acquire(1));
  return pair;
}

/** Node a hands over, and its next process starts after `gap`. */
async function restart(pair: Pair, gap: number): Promise<void> {
  const handed = pair.at("a").replica.handOverPair(pair.now);
  await pair.stop("a");
  await pair.live(gap);
  await pair.start("a", undefined, handed);
}

test("H6: a process that has left its store does not fire, and the next one does", async () => {
  const pair = await together();
  pair.at("a").replica.leaveStore();
  await pair.stop("b");
  await pair.live(3000);
  assert.deepEqual([pair.asked, votersOf(pair, "a")], [[], "a b"]);
  await restart(pair, 100);
  await pair.until("a is alone", () => votersOf(pair, "a") === "a");
  assert.equal(pair.asked[0], "a: off b");
});

test("H6: the next process fires in the turns of the previous one", async () => {
  const pair = await together();
  const previous = pair.at("a").replica;
  previous.leaveStore();
  await pair.stop("b");
  await pair.until("a has lost b", () => previous.arbitration.phase === "apart");
  await restart(pair, 137);
  const next = pair.at("a").replica;
  await pair.until("the next process has lost b", () => next.arbitration.phase === "apart");
  assert.notEqual(next.turnAgainst(b, pair.now), null);
  assert.deepEqual(next.turnAgainst(b, pair.now), previous.turnAgainst(b, pair.now));
});

test("H6: a process that has lost its eligibility hands none over", async () => {
  const pair = await together();
  await pair.stop("b");
  pair.give(pair.at("a"), { type: "clock-gap" });
  await restart(pair, 100);
  await pair.live(5000);
  assert.deepEqual([pair.asked, votersOf(pair, "a")], [[], "a b"]);
});

test("H6: where the risk is accepted, the next process does not go solo behind a peer that did", async () => {
  const pair = await together({
    arbitration: { acceptNonTransitiveRisk: true },
    groups: [group("web", ["released", "guard", "operator"])],
    power: () => [],
  });
  const handed = pair.at("a").replica.handOverPair(pair.now);
  await pair.stop("a");
  await pair.until("b holds it", () => pair.holder("b") === b);
  await pair.stop("b");
  await pair.start("a", undefined, handed);
  await pair.live(5000);
  assert.equal(votersOf(pair, "a"), "a b");
});

test("H6: below level 4 nothing is handed over", async () => {
  const pair = await new Pair().together();
  assert.equal(pair.at("a").replica.arbitration.eligible.ok, true);
  assert.equal(pair.at("a").replica.handOverPair(pair.now), null);
});

test("R11: the next process holds its fire while a shot from an earlier split may land", async () => {
  const pair = await together({ bound: 5000 });
  const { replica } = pair.at("a");
  const handed = replica.handOverPair(pair.now)!;
  const earlier = pair.now + 3000;
  await pair.stop("b");
  await pair.stop("a");
  await pair.start("a", undefined, { ...handed, splits: { current: null, earlier } });
  await pair.live(2000);
  assert.deepEqual(pair.asked, []);
  assert.deepEqual(pair.at("a").replica.turnAgainst(b, pair.now), { mine: false, at: earlier });
  assert.equal(pair.at("a").replica.handOverPair(pair.now)?.splits?.earlier, earlier);
});
