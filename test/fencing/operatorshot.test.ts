/** The terms on which an operator's shot lets the survivor of a pair go solo (R8). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { nodeId } from "../../consensus/core/types.ts";
import { incarnation } from "../../consensus/ledger/types.ts";
import { beforeShot, onOperatorShot } from "../../fencing/operatorshot.ts";
import type { PairAct } from "../../fencing/pairfacts.ts";
import { Scene, types } from "./scene.ts";

const c = nodeId("c");

/** Under maintenance, the node fires no shot of its own. */
const split = (): Scene => new Scene().set({ maintained: true }).lost();

function afterShot(scene: Scene, meanwhile: (scene: Scene) => unknown = () => {}): PairAct[] {
  const shot = {
    ...beforeShot(scene.facts, scene.now),
    outlets: scene.facts.levels[0]!,
    attempts: [],
    askedAt: scene.now,
  };
  scene.now += 10;
  meanwhile(scene);
  onOperatorShot(scene.pair, shot, scene.facts, scene.now);
  return scene.consider();
}

test("R8: an operator's shot lets only an eligible survivor go solo", () => {
  assert.equal(types(afterShot(split())), "solo");
  assert.equal(types(afterShot(split(), ({ pair }) => Object.assign(pair, { eligibility: null }))), "");
});

test("R1: contact after the query of an operator's shot, or a new incarnation, calls for another query", () => {
  const [act] = afterShot(split(), (scene) => scene.set({ contactAt: scene.now }));
  assert.equal(act?.type === "power" && act.action, "status");
  const [next] = afterShot(split(), (scene) => scene.set({ peerIncarnation: incarnation(6) }));
  assert.equal(next?.type === "power" && next.action, "status");
});

test("F3: an operator's shot is no proof while a further node is away", () => {
  assert.equal(types(afterShot(split().set({ awayAndUntested: () => [c] }))), "");
});

test("F3: after an operator's shot, each bystander must be heard with its incarnation from before", () => {
  const scene = split();
  const hear = (run: number) => {
    const heardAt = scene.now;
    return scene.set({
      bystanders: () => [{ node: c, incarnation: incarnation(run), heardAt, ranAt: heardAt }],
    });
  };
  assert.equal(types(afterShot(hear(1))), "");
  scene.now += 10;
  assert.deepEqual([types(hear(2).consider()), types(hear(1).consider())], ["", "solo"]);
});
