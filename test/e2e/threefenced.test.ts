/** Three real daemons and a group with hard proofs. The device and the scenario change by turns. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Cluster } from "../lab/cluster.ts";
import { playScenario } from "../lab/scenarios.ts";
import { THREE_FENCED } from "../lab/threefenced.ts";
import { byTurn, turn } from "./twonodes.ts";

const device = (["lab", "ipmi", "wti"] as const)[turn % 3]!;

for (const scenario of byTurn(THREE_FENCED, 1)) {
  test(`${scenario.name} with ${device} ends well, and never with two owners (turn ${turn})`, async (t) => {
    const cluster = await Cluster.raise({ profile: "default", hard: true, device, patient: true });
    t.after(() => cluster.close());
    const run = await playScenario(cluster, scenario).catch((error: Error) => {
      throw new Error(`${error.message}\n${cluster.logTails()}`);
    });
    assert.notEqual(run.to, run.from);
    assert.equal(run.dual_active_ms, 0);
  });
}
