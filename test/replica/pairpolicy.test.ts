/** A pair of real replicas with a watchdog on record (R9), and with shots that outlast a process (F4). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex } from "../../consensus/core/types.ts";
import { incarnation } from "../../consensus/ledger/types.ts";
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
    const stop = { type: "prove-stop", node: a, kind: "fenced", by: b, evidence: "", attempts: [] } as const;
    for (const earlier of [1, 2, 3]) await pair.decide({ ...stop, incarnation: incarnation(earlier) });
    if (attended) await pair.decide({ type: "restart", node: b, requestId: "1", by: "root" });
    await pair.live(100);
    await pair.stop("a");
    await pair.live(2500);
    assert.equal(pair.asked.includes("b: off a"), attended);
  });
}
