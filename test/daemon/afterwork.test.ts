import assert from "node:assert/strict";
import { test } from "node:test";
import { groupsAfterWork, whyNotAfterWork } from "../../daemon/operations/afterwork.ts";
import { LeaseholdError } from "../../errors.ts";
import { alpha, gamma, session, World, web } from "../ledger/world.ts";
import { documentOf, yamlWith } from "../services/resources/documents.ts";

const START = { type: "start", group: "web", requestId: "r", by: "" } as const;

function stoppedAt(level: number): World {
  const world = new World();
  world.done({ type: "raise-level", to: level, by: "" });
  world.configure(documentOf(yamlWith("{filesystem: /dev/shared, at: /srv/data}")));
  world.join(session("alpha"), session("beta"), session("gamma"));
  world.done({ type: "want", group: web, running: false, by: "" });
  return world;
}

test("X9: only below level 4 does the request to start ask for the probes", () => {
  assert.deepEqual(groupsAfterWork(stoppedAt(3).ledger, START), [web]);
  assert.deepEqual(groupsAfterWork(stoppedAt(4).ledger, START), []);
});

test("X9: a node that finds a member active or gives no answer objects, unless it runs 0.5.0", async () => {
  const { ledger } = stoppedAt(3);
  const whyWith = (ofGamma: () => Promise<unknown>) =>
    whyNotAfterWork(ledger, { ask: async (node) => (node === gamma ? ofGamma() : null) }, [web]);
  assert.equal(await whyWith(async () => null), null);
  assert.match((await whyWith(async () => "it is mounted"))!, /on gamma, it is mounted/);
  assert.match((await whyWith(() => Promise.reject(new LeaseholdError("unavailable", ""))))!, /no answer/);
  assert.equal(await whyWith(() => Promise.reject(new LeaseholdError("refused", ""))), null);
});

test("X9: a node without a session holds it back until it is proven to have stopped", async () => {
  const world = stoppedAt(3);
  const { node, incarnation } = session("gamma");
  const why = () => whyNotAfterWork(world.ledger, { ask: async () => null }, [web]);
  world.expire(session("gamma"));
  assert.match((await why())!, /fence confirm gamma/);
  world.done({
    type: "prove-stop",
    node,
    incarnation,
    kind: "operator",
    by: alpha,
    evidence: "",
    attempts: [],
  });
  assert.equal(await why(), null);
});

test("X9: the end of a held group's maintenance asks each node but the holder", async () => {
  const world = stoppedAt(3);
  world.done({ type: "want", group: web, running: true, by: "" });
  world.give(session("alpha"));
  world.done({ type: "maintain", group: web, on: true, by: "" });
  const groups = groupsAfterWork(world.ledger, { ...START, type: "maintain", on: false });
  const whyWithMountOn = (mounter: string) =>
    whyNotAfterWork(
      world.ledger,
      { ask: async (node) => (node === mounter ? "it is mounted" : null) },
      groups,
    );
  assert.equal(await whyWithMountOn(alpha), null);
  assert.match(`${await whyWithMountOn(gamma)}`, /on gamma, it is mounted/);
});
