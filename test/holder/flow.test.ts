/** The flow of work to the kernel: many addresses, a gate that refuses, and the preparation of a move. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { PendingActions } from "../../daemon/machine/thread/pending.ts";
import { WorkQueue } from "../../daemon/machine/workqueue.ts";
import { rehearse, rehearseTakeover } from "../../daemon/moves/rehearsal.ts";
import { serving } from "./serving.ts";
import { address, OTHER, SELF, spec, TTL, WEB, World } from "./world.ts";

test("addresses wait for results and not for time, and every group's first goes before the others", () => {
  const groups = Array.from({ length: 300 }, (_, g) =>
    spec(`g${g}`, { members: [1, 2, 3].map((n) => address(`ip${n}`, `10.${1 + (g >> 8)}.${g & 255}.${n}`)) }),
  );
  const world = World.ready(...groups);
  world.ending = () => "later";
  world.commits = false;
  // The node's interface is not in these subnets, which only the ledger minds.
  world.ledger.cards.clear();
  for (const { name } of groups) world.grant(name);
  const underWay = world.later.length;
  assert.ok(underWay < 300, "a removal would wait behind all that is asked for");
  const added = new Set<string>();
  for (; world.later.length > 0; world.finish()) {
    const { action } = world.later[0]!;
    if (action.type === "add-address") added.add(action.ip);
  }
  assert.equal(world.machine.addresses.size, 900);
  assert.ok([...added].findLastIndex((ip) => ip.endsWith(".1")) < 300 + underWay);
});

for (const refused of ["arm", "open", "renew", "arm open renew close"]) {
  test(`a gate that refuses to ${refused} for good is asked with pauses, and serves when it works again`, () => {
    const world = World.ready();
    const works = world.machine.gate.bind(world.machine);
    let asked = 0;
    world.machine.gate = (operation, at, early) => {
      assert.ok(++asked < 200, "it spins");
      if (refused.includes(operation.type)) return { ok: false, reason: "failed", detail: "EPERM" };
      return works(operation, at, early);
    };
    world.grant();
    world.pass(3 * TTL);
    world.machine.gate = works;
    world.pass(TTL);
    assert.deepEqual(world.machine.heardGroups(world.now), [WEB]);
  });
}

test("M2: batches shrink near the deadline, down to one step", () => {
  const firstBatch = (deadline: number): number => {
    let steps = 0;
    const batches: (() => void)[] = [];
    const queue = new WorkQueue(
      () => steps / 8,
      (batch) => batches.push(batch),
    );
    for (let i = 0; i < 100; i++) queue.add(() => void steps++, deadline);
    batches[0]!();
    return steps;
  };
  assert.deepEqual([1000, 8, 0.1].map(firstBatch), [32, 8, 1]);
});

test("a rehearsal plays each side of a move to its end, and leaves the ledger alone", () => {
  const world = serving();
  const successor = world.other();
  world.commits = false;
  world.commit({ type: "promise", group: WEB, successor, fromToken: world.lease().token, reason: "" });
  const before = structuredClone(world.ledger);
  assert.ok(rehearse(world.ledger, world.lease(), SELF).includes("let-go"));
  assert.ok(rehearse(world.ledger, world.lease(), OTHER).includes("announce"));
  assert.ok(rehearseTakeover(world.ledger, successor).includes("probe"));
  assert.deepEqual(world.ledger, before);
});

test("M4: a new machine thread is asked to adopt the services, and nothing is stopped", () => {
  const world = serving();
  const asked: string[] = [];
  world.ending = (action) => {
    asked.push(action.type === "start-service" && action.adopt ? "adopt" : action.type);
    return { ok: true, detail: "" };
  };
  new PendingActions(
    (event) => world.feed(event),
    () => {},
  ).lost();
  assert.deepEqual(asked, ["adopt"]);
});
