/** How a node of a pair gets and loses its eligibility certificate (R7). */

import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, term } from "../../consensus/core/types.ts";
import { incarnation } from "../../consensus/ledger/types.ts";
import { onCertificate, onClockGap, onStall } from "../../fencing/pair.ts";
import { judgeShotNow } from "../../fencing/pairshots.ts";
import { eligibleNow } from "../../fencing/pairstate.ts";
import { a, Scene } from "./scene.ts";

const reasonOf = (verdict: ReturnType<typeof judgeShotNow>): string => (verdict.ok ? "" : verdict.reason);

test("R7, R3: certified only by what it has committed under both, by a certificate, and never across a restart", () => {
  const scene = new Scene().heard();
  scene.consider();
  assert.equal(eligibleNow(scene.pair, scene.facts).ok, false);
  scene.set({ leader: a });
  const [asked] = scene.consider();
  assert.ok(asked?.type === "ask");
  const certificate = { question: asked.question, leader: a, term: term(3), configurationIndex: logIndex(2) };
  onCertificate(scene.pair, { ...certificate, question: { ...asked.question, response: 41 } }, scene.now); // R2
  assert.equal(eligibleNow(scene.pair, scene.facts).ok, false);
  onCertificate(scene.pair, certificate, scene.now);
  assert.ok(eligibleNow(scene.pair, scene.facts).ok);
  assert.equal(eligibleNow(scene.pair, { ...scene.facts, incarnation: incarnation(8) }).ok, false);
});

test("R7: a certificate that was on its way over a gap of the clock is worth nothing", () => {
  const scene = new Scene().heard().set({ leader: a });
  const [asked] = scene.consider();
  assert.ok(asked?.type === "ask");
  onClockGap(scene.pair, scene.now);
  scene.now += 1;
  const { question } = asked;
  onCertificate(
    scene.pair,
    { question, leader: a, term: term(3), configurationIndex: logIndex(2) },
    scene.now,
  );
  assert.equal(eligibleNow(scene.pair, scene.facts).ok, false);
});

test("R7: after a gap a leader certifies itself only once its peer has confirmed its term anew", () => {
  const scene = new Scene().heard().leading();
  scene.consider();
  onClockGap(scene.pair, scene.now + 1);
  scene.now += 2;
  scene.consider();
  assert.equal(eligibleNow(scene.pair, scene.facts).ok, false);
  scene.set({ confirmedAt: scene.now }).consider();
  assert.ok(eligibleNow(scene.pair, scene.facts).ok);
});

test("R7: a loop stall long enough for a mistaken confirmation voids a certificate; a shorter one does not", () => {
  for (const [by, kept] of [
    [9_999, true],
    [10_001, false],
  ] as const) {
    const scene = new Scene().heard().leading();
    scene.consider();
    onStall(scene.pair, by, 200, scene.now);
    assert.equal(eligibleNow(scene.pair, scene.facts).ok, kept, `${by}`);
  }
});

test("R7: a node that hears that its peer is solo loses its certificate", () => {
  const scene = new Scene().lost();
  assert.ok(eligibleNow(scene.pair, scene.facts).ok);
  const { heard } = scene.facts;
  const alone = { term: term(4), commit: logIndex(12) };
  scene.set({ heard: { ...heard!, report: { ...heard!.report!, alone } } }).consider();
  assert.equal(eligibleNow(scene.pair, scene.facts).ok, false);
});

test("T5: a certificate in flight during a stall is void, and a stall causes no shot", () => {
  const asking = new Scene().heard().set({ leader: a });
  const [ask] = asking.consider();
  assert.ok(ask?.type === "ask");
  onStall(asking.pair, 101, 200, asking.now);
  const answer = { question: ask.question, leader: a, term: term(3), configurationIndex: logIndex(2) };
  onCertificate(asking.pair, answer, asking.now);
  assert.equal(eligibleNow(asking.pair, asking.facts).ok, false);

  const stalled = new Scene().lost();
  onStall(stalled.pair, 101, 200, stalled.now);
  const judged = () => judgeShotNow(stalled.pair, stalled.facts, stalled.now);
  assert.match(reasonOf(judged()), /was paused for 101 ms/);
  stalled.now += 201;
  stalled.pinged();
  assert.ok(judged().ok, "it has looked again");
});

test("an uncertified node does not shoot: it could not go solo afterwards", () => {
  const scene = new Scene().heard();
  scene.consider();
  scene.pinged().consider();
  scene.now += 150;
  scene.consider();
  assert.equal(scene.pinged().shoots(), undefined);
});
