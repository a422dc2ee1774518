/** What `status` says of a peer's store (R13). */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeParts } from "../../daemon/parts.ts";
import { diskWarnings } from "../../daemon/status/disk.ts";

test("R13: a peer that has restarted out of this node's hearing is no old copy", () => {
  const replica = {
    self: "alpha",
    vouched: { type: "certified" },
    timing: { ttl: 1000 },
    ledger: { document: { nodes: [{ name: "alpha" }, { name: "beta" }] }, leases: new Map() },
    liveness: { peers: new Map([["beta", { heard: { newest: {}, receivedAt: 0 } }]]) },
    doubtOf: () => ({ kind: "older" }),
  };
  const saidAt = (time: number) =>
    diskWarnings({ replica, self: "alpha", now: () => time } as unknown as NodeParts).join();
  assert.match(saidAt(100), /beta runs on an old copy/);
  assert.equal(saidAt(5000), "");
});
