/** A restart in a pair whose nodes hear each other only over their serial line (H3). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Cluster } from "../lab/cluster.ts";
import { applyFaults, oneWay } from "../lab/faults.ts";
import { reloadAndRead } from "../lab/reloads.ts";

test("H3: an unattended restart waits for an operator while only the serial line is left", async (t) => {
  const cluster = await Cluster.raise({ profile: "default", patient: true, pair: "serial" });
  t.after(() => cluster.close());
  await applyFaults(cluster.lab.plan, [...oneWay("alpha", "beta"), ...oneWay("beta", "alpha")]);
  const { text } = await reloadAndRead(cluster, "alpha");
  assert.match(text, /waits for an operator: .*blocked from alpha to beta/);
  assert.deepEqual(cluster.rack.throws, [], cluster.logTails());
});
