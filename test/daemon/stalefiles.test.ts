/** What `doctor` says about a node file that differs from the document in force. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { onStandbyWarnings } from "../../daemon/paths/stalefiles.ts";
import { address, spec } from "../holder/world.ts";

test("an address under onStandby that no group has is named", () => {
  const standby = { name: "eth2", addresses: [], backAfter: null, takes: ["10.0.0.101", "10.0.0.111"] };
  const groups = [spec("web", { members: [address("ip", "10.0.0.101")] })];
  assert.deepEqual(onStandbyWarnings([{ standby }], { groups }), [
    "the node file lists 10.0.0.111 under onStandby, but no group has that address",
  ]);
});
