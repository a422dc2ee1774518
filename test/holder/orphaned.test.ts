/** A holder that returns can release its orphaned group, which supplies the missing proof. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { type Cause, hasCause } from "../../consensus/ledger/causes.ts";
import { resourcesIn } from "../../services/resources.ts";
import { groupWith } from "../services/resources/documents.ts";
import { serving } from "./serving.ts";
import { spec, TTL, World } from "./world.ts";

const HARD = spec("web", { accepts: ["released", "fenced", "operator"] });
const REBOOTED = spec("web", { accepts: [...HARD.accepts, "rebooted"] });
const released = (world: World): boolean => world.told().includes("propose release web");

/** It served, and was cut off until its session had ended; the ledger of the others does not reach it yet. */
function cutOff(group = HARD): World {
  const world = serving(group);
  world.pass(TTL + 20, false);
  world.expire();
  assert.equal(world.lease().state, "orphaned");
  assert.ok(!released(world), "it has no session in which to say so");
  return world;
}

test("a holder that was cut off releases its orphaned group as soon as it has a session again", () => {
  const world = cutOff();
  world.session = { ...world.session, number: 2 };
  world.contact();
  world.pass(20);
  assert.ok(released(world));
  assert.deepEqual([world.lease().state, world.lease().stopped?.kind], ["vacant", "released"]);
  world.grant();
  world.pass(20);
  assert.equal(world.machine.services.get("web.server")?.token, world.lease().token);
});

test("the holder also releases a group that was granted and lost while it was cut off", () => {
  const world = World.ready(HARD);
  const { feed } = world;
  world.feed = () => {};
  world.grant();
  world.expire();
  world.feed = feed;
  assert.equal(world.lease().state, "orphaned");
  world.session = { ...world.session, number: 2 };
  world.contact();
  world.pass(20);
  assert.ok(released(world));
  assert.equal(world.lease().stopped?.kind, "released");
});

test("an orphaned group is released only after its stop is verified", () => {
  const world = serving(HARD);
  const well = world.ending;
  world.ending = (action) =>
    action.type === "kill-service" ? { ok: false, detail: "the cgroup is not empty" } : well(action);
  world.pass(TTL + 20, false);
  world.expire();
  world.session = { ...world.session, number: 2 };
  world.contact();
  world.pass(2 * TTL);
  assert.ok(!released(world));
  world.ending = well;
  world.pass(10 * TTL);
  assert.ok(released(world));
});

test("the next process on the same store releases it, once what the holder left is gone", () => {
  const world = serving(REBOOTED);
  const well = world.ending;
  world.ending = (action) =>
    action.type === "kill-service" ? { ok: false, detail: "the cgroup is not empty" } : well(action);
  world.restart();
  world.expire(world.lease().holder!);
  assert.equal(world.lease().state, "orphaned");
  world.contact();
  world.pass(2 * TTL);
  assert.ok(!released(world));
  world.ending = well;
  world.pass(10 * TTL);
  assert.equal(world.lease().stopped?.kind, "released");
});

test("a process on another store releases nothing: it may run on another machine", () => {
  const world = cutOff(REBOOTED);
  world.restart("another");
  world.contact();
  world.pass(2 * TTL);
  assert.equal(world.lease().state, "orphaned");
});

test("a later process releases nothing if the group does not accept a reboot as proof", () => {
  const world = cutOff();
  world.restart();
  world.contact();
  world.pass(2 * TTL);
  assert.ok(!released(world));
  assert.equal(world.lease().state, "orphaned");
});

test("X1: a daemon without records releases a disk only after its probe, and says what that found", () => {
  for (const cause of [undefined, "found-active"] as const) {
    const group = groupWith("{filesystem: /dev/sdb, at: /srv/data}");
    const world = new World();
    world.commit({ type: "raise-level", to: 4, by: "" });
    world.configure(group);
    world.start();
    world.contact();
    function probe(cause?: Cause): void {
      const probed = new Set(resourcesIn(world.ledger.document!).map(({ key }) => key));
      const findings = cause === undefined ? [] : [{ group: group.name, text: "it is mounted", cause }];
      world.feed({ type: "foreign", findings, probed });
      world.pass(20);
    }
    probe();
    world.grant();
    world.pass(TTL + 20, false);
    world.expire();
    world.restart();
    world.contact();
    world.pass(20);
    assert.equal(world.lease().state, "orphaned");
    probe("not-clear");
    assert.equal(world.lease().state, "orphaned");
    probe(cause);
    const { stopped } = world.lease();
    assert.ok(stopped?.kind === "released");
    assert.equal(hasCause(stopped, "found-active"), cause !== undefined);
  }
});
