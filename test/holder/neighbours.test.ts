/** A network that goes on answering in the name of a machine that has stopped (G10). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { incarnation } from "../../consensus/ledger/types.ts";
import { neighboursOf } from "../../services/neighbours.ts";
import { OTHER, SELF, World } from "./world.ts";

test("G10: an address that only the network still answers for is taken, and the log says so", () => {
  const world = World.ready();
  const other = world.other();
  world.grant("web", other);
  world.expire(other);
  const detail = "the network still answers for 10.0.0.10";
  world.ending = ({ type }) => (type === "probe" ? "later" : { ok: true, detail: "" });
  world.grant();
  world.finish(true, detail);
  assert.ok(world.told().includes("add 10.0.0.10"));
  assert.ok(world.notes.some((text) => text.includes(detail)));
});

test("G10: another member counts as silent, unless only an operator confirmed its newest process as off", () => {
  const world = World.ready();
  const other = world.other();
  const address = { ip: "10.0.0.2", prefix: 24 };
  const interfaces = [{ name: "lan0", role: "primary", addresses: [address], up: true }] as const;
  world.commit({ type: "cards", session: other, cards: interfaces });
  world.grant("web", other);
  world.expire(other);
  const seen = (silent: boolean) => ({ name: OTHER, addresses: ["10.0.0.2"], silent });
  assert.deepEqual(neighboursOf(world.ledger, SELF)[0], seen(true));
  const stop = { type: "prove-stop", node: OTHER, by: SELF, evidence: "", attempts: [] } as const;
  world.commit({ ...stop, incarnation: incarnation(1), kind: "operator" });
  assert.deepEqual(neighboursOf(world.ledger, SELF)[0], seen(false), "a person may be wrong");
  world.commit({ type: "open", session: { ...other, incarnation: incarnation(2) }, bootId: "other" });
  world.commit({ type: "cards", session: { ...other, incarnation: incarnation(2) }, cards: interfaces });
  assert.deepEqual(neighboursOf(world.ledger, SELF)[0], seen(true), "it has looked after what was left");
});

test("G10: a member that died before it reported its interfaces again is known by the document", () => {
  const world = World.ready();
  const other = world.other();
  world.commit({ type: "open", session: { ...other, incarnation: incarnation(2) }, bootId: "other" });
  const { addresses } = world.ledger.document!.nodes.find(({ name }) => name === OTHER)!;
  assert.deepEqual(neighboursOf(world.ledger, SELF)[0], { name: OTHER, addresses, silent: true });
});
