/** A restart that has failed takes its announcement back, however late that commits (H5). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { nodeId } from "../../consensus/core/types.ts";
import { OF_NODE } from "../../consensus/ledger/keys.ts";
import type { Command } from "../../consensus/ledger/types.ts";
import { type RestartDeps, Restarts } from "../../daemon/restart/restarts.ts";
import type { Ending } from "../../daemon/restart/shutdown.ts";
import { until } from "../lab/shell.ts";
import { alpha, readyWorld, session } from "../ledger/world.ts";

/** A daemon whose every restart fails at once, because it has no data folder. */
function failingDaemon() {
  const world = readyWorld();
  world.ledger.level = 4;
  const listeners: (() => void)[] = [];
  const deps = {
    file: { data: "/nowhere", runtime: "/nowhere" },
    replica: { self: alpha, session: session("alpha"), ledger: world.ledger },
    loop: { onChange: (listener: () => void) => listeners.push(listener) },
    proposer: {
      ledger: () => world.ledger,
      propose: ([command]: Command[], done: (outcome: object) => void) =>
        done({ ok: true, events: world.done(command!) }),
    },
    log: { info: () => {}, warn: () => {} },
  };
  const restarts = new Restarts(deps as unknown as RestartDeps, null);
  restarts.open({ signal: new AbortController().signal } as Ending);
  const commit = async (requestId: string): Promise<void> => {
    world.done({ type: "restart", node: alpha, requestId, by: "root" });
    for (const listener of listeners) listener();
    await new Promise(setImmediate);
  };
  return { restarts, commit, ledger: world.ledger, isAnnounced: () => world.ledger.restarts.has(alpha) };
}

test("H5: an announcement that commits after its restart has failed is withdrawn", async () => {
  const { restarts, commit, isAnnounced } = failingDaemon();
  const steps = restarts.request({ requestId: "first", by: "root" });
  await until("its failure", 30_000, 5, () => (steps.at(-1)?.done ? true : null));
  await commit("first");
  assert.equal(isAnnounced(), false);
});

test("H5: a Restart that another node has proposed stays", async () => {
  const { commit, isAnnounced } = failingDaemon();
  await commit("by-the-log");
  assert.equal(isAnnounced(), true);
});

test("K5: a restart that a lagging node has accepted from a revoked key does not begin", () => {
  const { restarts, ledger } = failingDaemon();
  Object.assign(ledger, { retired: new Set([nodeId("gone")]) });
  const steps = restarts.request({ requestId: "late", by: "gone", askedWith: `${OF_NODE}gone/1` });
  assert.equal(steps.length, 1);
  assert.equal(steps[0]?.done, true);
  assert.match(JSON.stringify(steps), /revoked/);
});
