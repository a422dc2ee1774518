/** The log that a restart in place leaves to the next process. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { acquire, Group, kept } from "./group.ts";

test("before a handover a long log is replaced by a snapshot, and a short one is left alone", async () => {
  const names = ["alpha", "beta", "gamma"];
  const group = new Group(names, { entries: 10_000, bytes: 1 << 26, pause: 10_000 });
  for (const name of names) await group.start(name);
  await group.led();
  const { leader } = group;
  group.give(leader, { type: "shorten-log" });
  assert.equal(leader.replica.isCompacting, false);
  for (let id = 0; id < 20; id++)
    group.give(leader, {
      type: "propose",
      id,
      commands: Array.from({ length: 50 }, (_, i) => acquire(50 * id + i)),
    });
  await group.until("all are granted", () => leader.replica.ledger.appLeases.size === 1000);
  assert.ok(kept(leader) >= 20);
  group.give(leader, { type: "shorten-log" });
  await group.until("the snapshot is saved", () => !leader.replica.isCompacting);
  assert.ok(kept(leader) < 10, `${kept(leader)} entries are kept`);
});
