/** F10: a node that is lost while a shot at another may act ends the passed tests of both. */

import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeId } from "../../consensus/core/types.ts";
import { recordOf } from "../../consensus/ledger/outlets.ts";
import type { ShotCommand } from "../../consensus/ledger/shots.ts";
import { incarnation } from "../../consensus/ledger/types.ts";
import { OwnShot } from "../../consensus/ownshot.ts";
import { alpha, beta, gamma, readyWorld, session, type World } from "./world.ts";

const ALL = [alpha, beta, gamma];
const outletOf = (outlet: string) => ({ device: "pdu", outlet });

function tested(): World {
  const world = readyWorld();
  const { ledger } = world;
  const nodes = ledger.document!.nodes.map((node) => ({ ...node, power: [[outletOf(node.name)]] }));
  Object.assign(ledger, { level: 4, document: { ...ledger.document, nodes } });
  ledger.outlets = nodes.map(({ name }) => recordOf(ledger.document, name, outletOf(name), "proven"));
  return world;
}

const passes = ({ ledger }: World): NodeId[] =>
  ledger.outlets.flatMap(({ node, finding }) => (finding === "proven" ? node : [])).sort();

const shoot = (world: World, node: NodeId, more: Partial<Extract<ShotCommand, { type: "shot" }>> = {}) =>
  world.done({
    type: "shot",
    node,
    by: beta,
    id: `${world.ledger.applied}`,
    lasts: 1000,
    staysOff: false,
    forced: true,
    ...more,
  });

const outlive = (world: World, bystander?: NodeId) =>
  world.done({
    type: "shot-outlived",
    node: alpha,
    index: world.ledger.shots.get(alpha)!.index,
    ...(bystander && { bystander }),
  });

/** After a shot at alpha. */
function passesAfter(
  happens: (world: World) => unknown,
  before: (world: World) => unknown = () => {},
): NodeId[] {
  const world = tested();
  before(world);
  shoot(world, alpha);
  happens(world);
  return passes(world);
}

const lose = (node: string) => (world: World) => world.expire(session(node));
const first =
  (step: (world: World) => unknown, then: (world: World) => unknown) =>
  (world: World): unknown => [step(world), then(world)];

test("F10: a shot that all outlive ends no pass", () => {
  assert.deepEqual(passesAfter(outlive), ALL);
});

test("F10: the loss of the node that fires counts, also if its target is silent and holds nothing", () => {
  assert.deepEqual(passesAfter(lose("beta"), lose("alpha")), [gamma]);
});

test("F10: a bystander that returns from a boot has been lost, also if no majority could end its session", () => {
  assert.deepEqual(
    passesAfter((world) => world.open(session("gamma", 2))),
    [beta],
  );
});

test("F10: an announced restart is no loss, and its next daemon is exposed in turn", () => {
  const restart = (bootId: string) => (world: World) => {
    world.done({ type: "restart", node: gamma, requestId: "reload", by: "ann" });
    world.open(session("gamma", 2), bootId);
  };
  assert.deepEqual(passesAfter(restart("boot-gamma-1")), ALL);
  assert.deepEqual(passesAfter(restart("another boot")), [beta]);
  assert.deepEqual(
    passesAfter(first(restart("boot-gamma-1"), (world) => world.expire(session("gamma", 2)))),
    [beta],
  );
});

test("F10: a later loss says nothing of a shot that the node has outlived, or that has given its proof or pass", () => {
  const stop = { node: alpha, incarnation: incarnation(1), by: beta, evidence: "", attempts: [] };
  for (const end of [
    (world: World) => outlive(world, gamma),
    (world: World) => world.done({ type: "prove-stop", kind: "fenced", ...stop }),
    (world: World) =>
      world.done({ type: "outlet", ...recordOf(world.ledger.document, alpha, outletOf(alpha), "proven") }),
  ])
    assert.deepEqual(passesAfter(first(end, lose("gamma"))), ALL);
  const confirm = (world: World) => world.done({ type: "prove-stop", kind: "operator", ...stop });
  assert.deepEqual(passesAfter(first(confirm, lose("gamma"))), [beta]);
  assert.deepEqual(passesAfter(first((world) => outlive(world, beta), lose("gamma"))), [beta]);
});

test("F10: a bystander stays exposed while a group waits for the shot, or its target runs on", () => {
  const orphan = (world: World): void => {
    world.give(session("alpha"));
    world.ready(session("alpha"), false);
    world.expire(session("alpha"));
  };
  const late = first((world) => outlive(world, gamma), lose("gamma"));
  assert.deepEqual(passesAfter(late, orphan), [beta]);
  assert.deepEqual(passesAfter(first(late, outlive)), [beta]);
});

test("F10: a shot at the bystander itself excuses it, unless that is from before its boot", () => {
  assert.deepEqual(passesAfter(first((world) => shoot(world, gamma), lose("gamma"))), ALL);
  const reboot = (world: World): void => {
    shoot(world, gamma);
    world.expire(session("gamma"));
    world.join(session("gamma", 2));
  };
  assert.deepEqual(
    passesAfter((world) => world.expire(session("gamma", 2)), reboot),
    [beta],
  );
});

test("F3, F10: the record names a daemon without a session, also for the next shot", () => {
  for (const [happens, left] of [
    [(world: World) => world.open(session("gamma", 2)), ALL],
    [(world: World) => world.open(session("gamma", 3)), [beta]],
    [outlive, [beta]],
    [first((world) => outlive(world, gamma), outlive), ALL],
  ] as const) {
    const world = tested();
    for (const node of ["alpha", "gamma"]) world.expire(session(node));
    shoot(world, alpha, { heard: [{ node: gamma, incarnation: incarnation(2) }] });
    shoot(world, alpha);
    assert.deepEqual(world.ledger.shots.get(alpha)?.bystanders, [beta, gamma]);
    happens(world);
    assert.deepEqual(passes(world), left);
  }
});

test("F3: a daemon that is heard is a bystander, also if its session is suspected or has ended", () => {
  for (const step of ["suspect", "expire"] as const)
    for (const heard of [[], [{ node: gamma, incarnation: incarnation(1) }]]) {
      const world = tested();
      world[step](session("gamma"));
      shoot(world, alpha, { heard });
      assert.deepEqual(world.ledger.shots.get(alpha)?.bystanders, [beta, ...heard.map(({ node }) => node)]);
    }
});

test("F10: the node that has fired reports a daemon without a session that it hears after the shot", () => {
  const world = tested();
  world.expire(session("gamma"));
  shoot(world, alpha, { heard: [{ node: gamma, incarnation: incarnation(1) }] });
  outlive(world, beta);
  const own = new OwnShot(beta);
  const said = (now: number, started: number, ranAt: number) =>
    own.missed(world.ledger, incarnation(1), 0, now, () => [
      { node: gamma, incarnation: incarnation(started), ranAt },
    ]);
  assert.deepEqual([said(0, 1, 0), said(1000, 1, 900), said(2000, 2, 1900)].flat(), []);
  for (const command of said(3000, 1, 2900)) world.done(command);
  world.expire(session("alpha"));
  world.join(session("alpha", 2));
  outlive(world);
  assert.deepEqual(passes(world), ALL);
});

test("F10: so does a target that has run on", () => {
  for (const [started, left] of [
    [1, ALL],
    [2, [beta]],
  ] as const) {
    const world = tested();
    world.expire(session("gamma"));
    shoot(world, alpha, { heard: [{ node: gamma, incarnation: incarnation(1) }] });
    const heard = [{ node: gamma, incarnation: incarnation(started) }];
    world.done({ type: "shot-outlived", node: alpha, index: world.ledger.shots.get(alpha)!.index, heard });
    assert.deepEqual(passes(world), left);
  }
});

test("F10: only the exposed daemon says that it has outlived a shot, and only when that has lasted", () => {
  const world = tested();
  shoot(world, alpha);
  const said = (own: OwnShot, started: number, now: number) =>
    own.missed(world.ledger, incarnation(started), 0, now);
  const [exposed, next] = [new OwnShot(gamma), new OwnShot(gamma)];
  assert.deepEqual(
    [said(exposed, 1, 0), said(exposed, 1, 999), said(next, 2, 0), said(next, 2, 5000)].flat(),
    [],
  );
  shoot(world, alpha);
  assert.deepEqual(said(exposed, 1, 1000), [], "a further shot begins the wait anew");
  for (const command of said(exposed, 1, 2000)) world.done(command);
  assert.deepEqual(world.ledger.shots.get(alpha)?.exposed, [{ node: beta, incarnation: incarnation(1) }]);
});
