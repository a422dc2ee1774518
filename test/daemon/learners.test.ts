/** What one learner knows of another. `keys rotate` and `node address` skip a node that does not run. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { nodeId } from "../../consensus/core/types.ts";
import { isHeard, isRunning } from "../../daemon/status/paths.ts";
import { Group } from "../replica/group.ts";
import { partsOf } from "./parts.ts";

test("K1: a learner knows whether another learner runs, although it does not hear it", async () => {
  const names = ["a", "b", "c", "d", "e"];
  const nodes = names.map((name, i) => ({
    name: nodeId(name),
    addresses: [`10.0.0.${i + 1}`],
    voter: i < 3,
  }));
  const group = new Group(names, { entries: 10_000, bytes: 1 << 24, pause: 0 }, { nodes });
  for (const name of names) await group.start(name);
  const [parts, other] = [partsOf(group, group.at("d")), nodeId("e")];
  await group.until("all have sessions", () => parts.replica.ledger.sessions.size === names.length);
  assert.deepEqual([isHeard(parts, other), isRunning(parts, other)], [false, true]);
  await group.stop("e");
  await group.until("it counts as away", () => !isRunning(parts, other));
});
