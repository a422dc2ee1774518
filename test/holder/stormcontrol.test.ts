/** Announcements through a switch that limits broadcasts. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { address, spec, World } from "./world.ts";

test("a switch that passes 60 announcements a second passes each of 500 addresses within a minute", () => {
  const groups = Array.from({ length: 10 }, (_, g) =>
    spec(`g${g}`, { members: Array.from({ length: 50 }, (_, n) => address(`ip${n}`, `10.1.${g}.${n}`)) }),
  );
  const world = World.ready(...groups);
  world.commits = false;
  world.ledger.cards.clear();
  for (const { name } of groups) world.grant(name);
  world.pass(12_000);
  world.told();
  const passed = new Set<string>();
  for (let second = 0; second < 61; second++) {
    world.pass(1000);
    const sent = world.told().filter((line) => line.startsWith("announce "));
    for (const line of sent.slice(0, 60)) passed.add(line);
  }
  assert.equal(passed.size, 500);
});
