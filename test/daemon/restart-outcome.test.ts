/** What a restart says of a service whose guard is replaced in time, or too late (H2). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { UNPLANNED } from "../../daemon/restart/nextprocess.ts";
import { watchArrival } from "../../daemon/restart/outcome.ts";
import { bootNow } from "../../network/kernel/clock.ts";
import { alpha, readyWorld, session, web } from "../ledger/world.ts";

const FAR = 3_600_000;

/** The lease is adopted in time. The old guard of web's service fires at `guardedUntil`. */
function arrive(guardedUntil: number, leaseLeft = FAR, dependent: readonly string[] = []) {
  const world = readyWorld();
  world.give(session("alpha"), web);
  world.ledger.stopped.set(web, "root" as never); // so that the outcome does not wait for a start
  const member = {
    spec: { type: "command" },
    handed: true,
    exits: [0],
    resource: { presence: "left", making: new Set<number>() },
  };
  const validUntil = bootNow() + FAR;
  const replica = {
    self: alpha,
    session: session("alpha"),
    ledger: world.ledger,
    timing: { ttl: 1000 },
    validUntil,
    arbitration: { phase: "off" },
  };
  const holder = { localGroups: new Map([[web, { name: web, members: [member] }]]) };
  const deps = { loop: { onChange: () => () => {} }, replica, holder, log: { info: () => {} } };
  const holding = { session: null, validUntil: bootNow() + leaseLeft, gateDies: null, groups: [] };
  const { outcome } = watchArrival(
    deps as never,
    { holding, guardedUntil, restart: { ...UNPLANNED, dependent } } as never,
  );
  return { world, member, outcome, takeOver: () => Object.assign(member.resource, { presence: "present" }) };
}

test("H2: a service that is taken over before its old guard fires is kept", async () => {
  const { outcome, takeOver } = arrive(bootNow() + FAR);
  takeOver();
  const { ok, text } = await outcome();
  assert.deepEqual([ok, text], [true, "alpha has restarted and keeps web"]);
});

test("H2: one that had to be started anew is not called kept", async () => {
  const { member, outcome, takeOver } = arrive(bootNow() + FAR);
  member.exits.push(bootNow());
  takeOver();
  const { ok, text } = await outcome();
  assert.equal(ok, false);
  assert.match(text, /a service of web was started anew/);
});

test("H2: one whose adoption succeeds after that time is kept too", async () => {
  const { member, outcome, takeOver } = arrive(bootNow() + 100);
  member.resource.making.add(1);
  setTimeout(takeOver, 200);
  assert.equal((await outcome()).text, "alpha has restarted and keeps web");
});

test("H2: one that is started anew after its old guard has fired counts as interrupted", async () => {
  const guardedUntil = bootNow() + 5;
  const { member, outcome, takeOver } = arrive(guardedUntil);
  Object.assign(member, { isStartedHere: true });
  while (bootNow() <= guardedUntil); // a stall of the process
  takeOver();
  const { ok, text } = await outcome();
  assert.equal(ok, false);
  assert.match(text, /too late to serve web without a break/);
});

test("H2: a late restart says that a group is down because its stop has failed", async () => {
  const { world, outcome } = arrive(0);
  const lease = world.ledger.leases.get(web)!;
  world.ledger.leases.set(web, { ...lease, report: { ...lease.report!, state: "stop-failed" } });
  assert.match((await outcome()).text, /now web is on alpha \(down: its stop has failed\)$/);
});

test("H2: after a late restart, the previous process's report does not show that a group runs", async () => {
  const { world, outcome } = arrive(0);
  const lease = world.ledger.leases.get(web)!;
  world.ledger.leases.set(web, { ...lease, report: { ...lease.report!, state: "running" } });
  world.ledger.maintained.set(web, "root" as never);
  assert.match((await outcome()).text, /now web stays down until `leasehold maintain web off`$/);
});

test("H2: a late restart names the other nodes' groups that needed its echoes", async () => {
  const [late, timely] = [arrive(bootNow() + FAR, 0, ["db"]), arrive(bootNow() + FAR, FAR, ["db"])];
  for (const each of [late, timely]) each.takeOver();
  assert.equal((await timely.outcome()).ok, true);
  const { ok, text } = await late.outcome();
  assert.equal(ok, false);
  assert.match(text, /the gap outlasted the lease, and db needed the echoes of alpha/);
});
