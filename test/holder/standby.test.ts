/** The holder's reports about a standby interface. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { serving } from "./serving.ts";

test("a holder at rest reports a lost standby in the same turn", () => {
  const world = serving();
  world.commit({ type: "raise-level", to: 3, by: "" });
  for (const standbyFault of ["", "lan1 has no carrier"]) {
    world.pass(100);
    const polled = { fault: "", standby: "lan1", standbyFault, switched: false };
    world.network({ type: "link", card: "lan0", up: true, gone: false, polled });
    assert.deepEqual(world.ledger.cards.get(world.session.node)?.[0]?.polled, polled);
  }
});
