/** A pair of real replicas with a watchdog on record (R9), and with shots that outlast a process (F4). */

import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex } from "../../consensus/core/types.ts";
import { incarnation } from "../../consensus/ledger/types.ts";
import type { Switching } from "../../daemon/fence/operator.ts";
import { switchOff } from "../../daemon/fence/switching.ts";
import { a, b, group, HARD, leaseOn, Pair } from "./pair.ts";

const WATCHDOG = { device: "/dev/watchdog", timeout: 1000, software: false };

async function withWatchdog(): Promise<Pair> {
  const pair = await new Pair({ power: () => [], groups: [group("web", [...HARD, "watchdog"])] }).together();
  pair.speak(3);
  await pair.decide({ type: "raise-level", to: 3, by: "root" });
  const { session } = pair.at("a").replica;
  await pair.decide({ type: "watchdog", session, replaces: logIndex(0), armed: WATCHDOG });
  await pair.level();
  return pair;
}

const off = { device: "pdu", outlet: "1", action: "off", duration: 1, accepted: true, status: null } as const;
const stop = { type: "prove-stop", node: a, kind: "fenced", by: b, evidence: "", attempts: [off] } as const;

test("R9: the survivor takes over on the watchdog, three timeouts after the last moment of feeding", async () => {
  const pair = await withWatchdog();
  const { replica } = pair.at("a");
  let fedAt = 0;
  pair.cut();
  await pair.until("b holds it", () => {
    if (pair.now < replica.confirmedUntil) fedAt = pair.now;
    return pair.holder("b") === b;
  });
  assert.ok(pair.now - fedAt > 3 * WATCHDOG.timeout);
  assert.equal(leaseOn(pair, "b").grantedOn?.kind, "watchdog");
});

test("F6: a record counts for nothing while its end is in the survivor's log, unapplied", async () => {
  const pair = await withWatchdog();
  pair.give(pair.leader, { type: "transfer", to: a });
  await pair.live(500);
  const { session, ledger } = pair.at("a").replica;
  const replaces = ledger.watchdogs.get(a)!.index;
  pair.severed = () => ledger.watchdogs.get(a)?.armed === null;
  await pair.decide({ type: "watchdog", session, replaces, armed: null });
  await pair.live(5000);
  assert.notEqual(pair.at("b").replica.ledger.watchdogs.get(a)?.armed, null);
  assert.equal(pair.holder("b"), a);
});

for (const attended of [false, true]) {
  test(`F4: three shots in the ledger ${attended ? "are void after a restart" : "stop the fourth"}`, async () => {
    const pair = await new Pair().together();
    for (const earlier of [1, 2, 3]) await pair.decide({ ...stop, incarnation: incarnation(earlier) });
    if (attended) await pair.decide({ type: "restart", node: b, requestId: "1", by: "root" });
    await pair.live(100);
    await pair.stop("a");
    await pair.live(2500);
    assert.equal(pair.asked.includes("b: off a"), attended);
  });
}

test("F4: an operator's shot is a proof for a survivor that has used up its shots", async () => {
  const pair = await new Pair().together();
  for (const earlier of [1, 2, 3]) await pair.decide({ ...stop, incarnation: incarnation(earlier) });
  await pair.live(100);
  await pair.stop("a");
  const { replica } = pair.at("b");
  await pair.until("the turn of b", () => replica.turnAgainst(a, pair.now)?.mine === true);
  const outlet = { device: "switch-a", outlet: "1" };
  const attempts = [{ ...outlet, action: "status", duration: 1, accepted: true, status: "off" }];
  const power = async () => ({ attempts, askedAt: pair.now, trouble: "" });
  const fencing = { power, isKeptOff: () => false, findings: { of: () => null } };
  const parts = { self: b, replica, now: () => pair.now, fencing };
  await switchOff({
    parts,
    node: a,
    levels: [[outlet]],
    cause: {},
    report: () => {},
  } as unknown as Switching);
  await pair.live(1000);
  assert.equal(pair.holder("b"), b);
  assert.equal(leaseOn(pair, "b").grantedOn?.kind, "fenced");
  assert.ok(!pair.asked.includes("b: off a"));
});

test("R11: in a split, operators' shots on the two nodes are a turn apart", async () => {
  const pair = await new Pair().together();
  await pair.decide({ type: "maintain", group: null, on: true, by: "root" });
  await pair.level();
  assert.equal(pair.at("b").replica.turnAgainst(a, pair.now), null);
  pair.cut();
  await pair.until("split", () =>
    [a, b].every((each) => pair.at(each).replica.arbitration.phase === "apart"),
  );
  const firedAt: number[] = [];
  for (const [self, node] of [
    [a, b],
    [b, a],
  ] as const) {
    const { replica } = pair.at(self);
    let now = pair.now;
    const power = async () => {
      firedAt.push(now);
      throw new Error("fired");
    };
    const report = (_: string, text: string): void => {
      if (text.includes("turn")) now = replica.turnAgainst(node, now)!.at;
    };
    const parts = { self, replica, now: () => now, fencing: { power, isKeptOff: () => false } };
    await assert.rejects(
      switchOff({ parts, node, levels: [[]], cause: { by: "", reason: "" }, report } as unknown as Switching),
      /fired/,
    );
  }
  assert.ok(Math.abs(firedAt[0]! - firedAt[1]!) > pair.at("a").replica.ledger.document!.devices![0]!.bound);
});

test("R8: a node holds its fire while the reading of its own outlets is overdue", async () => {
  const pair = await new Pair().together();
  const { replica } = pair.at("a");
  await pair.stop("b");
  pair.cut();
  replica.awaitsOwnReading = true;
  await pair.live(2500);
  assert.deepEqual(pair.asked, []);
  replica.awaitsOwnReading = false;
  await pair.until("its shot", () => pair.asked.length > 0);
});

test("R8: a holder whose own outlets read as off in a split neither serves nor fires", async () => {
  const pair = await new Pair().together();
  const { replica } = pair.at("a");
  await pair.stop("b");
  pair.cut();
  await pair.until("split", () => {
    replica.readsAsOff();
    return replica.arbitration.phase === "apart";
  });
  await pair.live(2500);
  assert.deepEqual(
    [pair.asked, replica.arbitration.mayServeOn, replica.arbitration.eligible.ok],
    [[], false, false],
  );
});

test("F8: the peer's shot from a split still counts after its farewell, and after its return", async () => {
  const pair = await new Pair({ bound: 20_000 }).together();
  await pair.decide({ type: "maintain", group: null, on: true, by: "root" });
  await pair.level();
  const { replica } = pair.at("a");
  const reach = (phase: string) => pair.until(phase, () => replica.arbitration.phase === phase);
  pair.cut();
  await pair.live(22_000);
  pair.heal();
  await reach("together");
  await pair.decide({ type: "maintain", group: null, on: false, by: "root" });
  await pair.live(500);
  pair.give(pair.at("b"), { type: "farewell" });
  await pair.stop("b");
  await reach("alone");
  assert.equal(replica.turnAgainst(b, pair.now)?.mine, false);
  await pair.boot("b");
  await reach("together");
  await pair.live(1000);
  await pair.stop("b");
  await pair.live(3000);
  assert.deepEqual(pair.asked, []);
});

test("F8: a solo node's next daemon lets its peer's shot land before an operator's", async () => {
  const pair = await new Pair({ bound: 20_000 }).together();
  pair.give(pair.at("b"), { type: "farewell" });
  await pair.stop("b");
  await pair.until("solo", () => pair.at("a").replica.arbitration.phase === "alone");
  await pair.live(500);
  await pair.stop("a");
  pair.followGaps.add(a);
  const { replica } = await pair.start("a");
  await pair.live(2000);
  assert.equal(replica.turnAgainst(b, pair.now)?.mine, false);
  await pair.live(60_000);
  assert.equal(replica.turnAgainst(b, pair.now), null);
});
