/** What waits for the first query of a machine's outlets (F11). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { phaseOf } from "./serving.ts";
import { documentOf } from "./specs.ts";
import { spec, World } from "./world.ts";

function booted(voters: number): World {
  const world = World.ready();
  for (const to of [2, 3]) world.commit({ type: "raise-level", to, by: "" });
  const plain = documentOf([spec("web"), { ...spec("db"), proofs: "hard", accepts: ["released", "fenced"] }]);
  const document = {
    ...plain,
    nodes: plain.nodes.map((node, i) => ({
      ...node,
      voter: i < voters,
      power: [[{ device: "pdu", outlet: `${i + 1}` }]],
    })),
    devices: [{ name: "pdu", type: "lab", socket: "/run/pdu", timeout: 1000, bound: 1000 } as const],
  };
  world.commit({ type: "configure", baseRevision: world.ledger.revision, document, by: "test", note: "" });
  world.feed({ type: "outlets", areRead: false });
  for (const group of ["web", "db"]) world.grant(group);
  world.pass(100);
  return world;
}
const phases = (world: World) => [phaseOf(world, "web"), phaseOf(world, "db")];

test("F11: a group with hard proofs waits for the query, and in a pair every group does", () => {
  for (const [voters, web] of [
    [3, "running"],
    [2, "starting"],
  ] as const) {
    const world = booted(voters);
    assert.deepEqual(phases(world), [web, "starting"]);
    assert.equal(world.machine.services.has("db.server"), false);
    world.feed({ type: "outlets", areRead: true });
    world.pass(10);
    assert.deepEqual(phases(world), ["running", "running"]);
  }
});

test("F11: the process after an upgrade adopts what runs without the query", () => {
  const world = booted(3);
  world.feed({ type: "outlets", areRead: true });
  world.pass(10);
  world.handOver(() => world.feed({ type: "outlets", areRead: false }));
  world.pass(10, false);
  assert.deepEqual(phases(world), ["running", "running"]);
});
