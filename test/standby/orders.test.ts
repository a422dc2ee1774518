/** When an interface without `standby` and `downAfter` is polled. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { PROFILES } from "../../configuration/profiles.ts";
import type { ClusterDocument } from "../../consensus/ledger/types.ts";
import { Orders } from "../../daemon/interfaces/orders.ts";
import { alpha } from "../ledger/world.ts";

/** One node of a pair. Its second path always works. */
function nodeOfPair(targets: string[]) {
  const stationary = { ip: "10.0.0.1", prefix: 24 };
  const nodes = [alpha, "peer"].map((name, i) => ({
    name,
    addresses: [`10.0.0.${i + 1}`, `10.1.0.${i + 1}`],
  }));
  let [now, heardAt, hasCarrier] = [0, 0, true];
  const orders = new Orders({
    self: alpha,
    cards: [{ name: "eth0", role: "primary", stationary, addresses: [stationary] }],
    document: () =>
      ({ nodes, timing: PROFILES.default, arbitration: { targets } }) as unknown as ClusterDocument,
    reported: () => new Map(),
    silenceOf: (_, path) => (path === 0 ? now - heardAt : 0),
    looksWell: () => hasCarrier,
    isFaulty: () => false,
  });
  const run = (state: "works" | "silent" | "no-carrier", ms: number) => {
    hasCarrier = state !== "no-carrier";
    for (const end = now + ms; now < end; now += 100) {
      if (state === "works") heardAt = now;
      orders.current(now);
    }
    return orders.current(now);
  };
  assert.equal(run("works", 5000), null);
  return run;
}

test("a pair polls an interface that has lost its heartbeats, unless ping targets watch its net", () => {
  assert.deepEqual(nodeOfPair(["10.1.0.254"])("silent", 1000)?.suspects, ["eth0"]);
  assert.equal(nodeOfPair(["10.0.0.254"])("silent", 5000), null);
});

test("L7: an interface whose carrier returns without heartbeats is polled before the holder trusts it", () => {
  const run = nodeOfPair([]);
  assert.equal(run("no-carrier", 5000), null);
  assert.deepEqual(run("silent", PROFILES.default.ttl)?.unheard, ["eth0"]);
});

test("an interface whose heartbeats return with its carrier is not polled", () => {
  const run = nodeOfPair([]);
  run("no-carrier", 5000);
  run("silent", 300);
  assert.equal(run("works", 5000), null);
  assert.deepEqual(run("silent", 1000)?.unheard, []);
});
