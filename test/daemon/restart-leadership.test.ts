/** To whom a leader passes the leadership before it restarts. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeId } from "../../consensus/core/types.ts";
import { yieldLeadership } from "../../daemon/restart/handover.ts";
import { bootNow } from "../../network/kernel/clock.ts";
import { alpha, beta, gamma, readyWorld } from "../ledger/world.ts";

/** The nodes that alpha asks. Only `willing` takes the leadership. */
async function asked(
  matches: Readonly<Record<string, number>>,
  willing: NodeId,
  walled: readonly NodeId[] = [],
): Promise<NodeId[]> {
  const targets: NodeId[] = [];
  const replica = {
    self: alpha,
    role: "leader",
    leader: alpha,
    ledger: readyWorld().ledger,
    timing: { suspectAfter: 3_600_000 },
    liveness: { peers: new Map([beta, gamma].map((node) => [node, { heard: { receivedAt: bootNow() } }])) },
    matchOf: (node: NodeId) => matches[node],
  };
  let changed = (): void => {};
  const loop = {
    onChange: (listener: () => void) => {
      changed = listener;
      return () => {};
    },
    toReplica: ({ to }: { readonly to: NodeId }) => {
      targets.push(to);
      if (to === willing) Object.assign(replica, { role: "follower", leader: to });
      changed();
    },
  };
  await yieldLeadership(
    loop as never,
    replica as never,
    walled.map((to) => ({ from: alpha, to })),
  );
  return targets;
}

test("a leader passes over a node whose disk lags", async () => {
  assert.deepEqual(await asked({ beta: 6, gamma: 7 }, gamma), [gamma]);
});

test("it asks a second node if the first does not take over", async () => {
  assert.deepEqual(await asked({ beta: 7, gamma: 7 }, gamma), [beta, gamma]);
});

test("it passes over a node to which the next process could not connect", async () => {
  assert.deepEqual(await asked({ beta: 7, gamma: 6 }, gamma, [beta]), [gamma]);
});
