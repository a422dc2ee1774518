/** Thousands of addresses: provisional additions (M6), and work in rations (M7). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { rehearseMany } from "../../daemon/moves/rehearsal.ts";
import { WITHDRAWN } from "../../services/externalchanges.ts";
import { isCompleting } from "../../services/handover.ts";
import { advance } from "../../services/holder.ts";
import { Chaos } from "./chaos.ts";
import { address, spec, TTL, World } from "./world.ts";

const first = Number(process.env.SEED ?? 1);
const seeds = Array.from({ length: Number(process.env.SEEDS ?? 10) }, (_, n) => first + n);
const COMPANY = { crowd: 8, bulk: { provisionalFrom: 1, membersPerEvent: 8 } };

const GROUPS = Array.from({ length: 100 }, (_, g) =>
  spec(`g${g}`, { members: Array.from({ length: 10 }, (_, n) => address(`ip${n}`, `10.1.${g}.${n}`)) }),
);

/** A node that has been granted all groups. Its actions end one by one. */
function granted(world = World.ready(...GROUPS)): World {
  world.ending = () => "later";
  world.commits = false;
  // The node's interface is not in these subnets, which only the ledger minds.
  world.ledger.cards.clear();
  for (const { name } of GROUPS) world.grant(name);
  return world;
}

test("M6: nearly all addresses answer before the first goes on its interface, and no route remains", () => {
  const world = granted();
  while (world.machine.addresses.size === 0) world.finish();
  assert.ok(world.machine.heard(world.now).length > 900);
  while (world.later.length > 0) world.finish();
  assert.deepEqual([world.machine.addresses.size, world.machine.provisional.size], [1000, 0]);
});

test("M6: an address that was withdrawn after a crash is provisional in the next takeover", (t) => {
  const world = World.ready(...GROUPS);
  const addresses = [{ card: WITHDRAWN, ip: "10.1.99.0", prefix: 24 }];
  t.mock.method(world.machine, "found", () => addresses, { times: 1 });
  world.restart();
  world.contact();
  world.pass(TTL);
  granted(world);
  while (!world.machine.heard(world.now).includes("10.1.99.0")) world.finish();
  assert.ok(world.machine.provisional.has("10.1.99.0"));
});

test("M6: addresses that answer when maintenance begins still reach their interface", () => {
  const world = granted();
  while (world.machine.addresses.size === 0) world.finish();
  const answering = world.machine.heard(world.now);
  assert.ok(isCompleting(world.holding));
  world.commit({ type: "maintain", group: null, on: true, by: "ada" });
  world.pass(50);
  while (world.later.length > 0) world.finish();
  assert.equal(world.machine.provisional.size, 0);
  assert.ok(answering.every((ip) => world.machine.addresses.has(ip)));
  assert.ok(!isCompleting(world.holding));
});

test("M7: notifications that are lost while the gate's sets change have the tables verified again", () => {
  const world = World.ready();
  world.ending = () => "later";
  world.configure(spec("web", { members: [address("ip", "10.0.0.77")] }));
  world.network({ type: "overrun" });
  world.finish();
  assert.equal(world.later[0]?.action.type, "arm-gate");
  world.finish();
  assert.deepEqual(world.later, []);
});

test("M7: tables take turns only while the gate can be renewed meanwhile", () => {
  const world = World.ready();
  world.grant();
  const atOnce: unknown[] = [];
  world.ending = (action) => {
    if (action.type === "arm-gate") atOnce.push(action.atOnce);
    return { ok: true, detail: "" };
  };
  world.network({ type: "overrun" });
  world.network({ type: "gate-disturbed", detail: "a set was flushed" });
  world.pass(TTL);
  world.handOver();
  assert.deepEqual(atOnce, [false, true, true]);
});

test("M7: at the lease's end the gate closes in that event, and the removals take several", () => {
  const world = granted();
  while (world.later.length > 0) world.finish();
  const tick = () => advance(world.holding, { type: "tick" }, world.now + TTL);
  const [now, ...later] = Array.from({ length: 20 }, tick);
  assert.ok(now?.some((action) => action.type === "gate" && action.operation.type === "close"));
  const removals = [now!, ...later].map((actions) => actions.filter(({ type }) => type === "remove-address"));
  assert.ok(removals.every(({ length }) => length <= 400));
  assert.equal(removals.flat().length, 1000);
});

test("M7: an address that is leaving the gate's sets is not added, though a later revision has it", () => {
  const only = (name: string, ip: string) => spec(name, { members: [address("ip", ip)] });
  const world = World.ready(only("web", "10.0.0.10"));
  world.grant();
  world.configure(only("web", "10.0.0.11"));
  world.pass(TTL);
  world.ending = ({ type }) => (type === "arm-gate" ? "later" : { ok: true, detail: "" });
  world.configure(only("web", "10.0.0.12"));
  world.configure(only("web", "10.0.0.10"));
  world.pass(TTL);
  assert.ok(!world.machine.addresses.has("10.0.0.10"));
  while (world.later.length > 0) world.finish();
  world.pass(TTL);
  assert.deepEqual(world.machine.heard(world.now), ["10.0.0.10"]);
});

test(`M6, M7: under faults nothing answers without its lease, and all ends up served (from seed ${first})`, () => {
  for (const seed of seeds) {
    const chaos = new Chaos(seed, {}, COMPANY);
    chaos.run(1000);
    assert.deepEqual([...chaos.recover(), ...chaos.violations], [], `seed ${seed}`);
  }
});

test("switched off, it is broken: M6, a removal leaves the route", () => {
  const isBroken = (seed: number): boolean => {
    const chaos = new Chaos(seed, { keepsRoutes: true }, COMPANY);
    chaos.run(1500);
    return chaos.violations.length > 0;
  };
  assert.ok(Array.from({ length: 200 }, (_, n) => n + 1).some(isBroken));
});

test("the rehearsal of a large takeover adds every address, and leaves the ledger alone", () => {
  const { ledger, session } = World.ready(...GROUPS);
  const before = structuredClone(ledger);
  const actions = [...rehearseMany(ledger, session, [])].flat();
  assert.equal(
    new Set(actions.flatMap((action) => (action.type === "add-address" ? action.ip : []))).size,
    1000,
  );
  assert.deepEqual(ledger, before);
});
