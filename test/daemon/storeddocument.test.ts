/** A daemon that starts reserves its units by the newest document in its store (R15). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { followDocument } from "../../daemon/storage/storedstate.ts";
import { document, groupSpec, readyWorld, session } from "../ledger/world.ts";

test("R15: the snapshot's document does not count while the log has a newer one", () => {
  const world = readyWorld();
  const newer = document({ groups: [groupSpec("web", 100), groupSpec("mail", 101)] });
  const contents = { entries: [{ index: world.ledger.applied + 50 }] } as never;
  const own = session("alpha", 2);
  const current = followDocument({ ledger: world.ledger, session: own }, { document: newer, contents });
  assert.equal(current(), newer);
  world.open(own);
  assert.equal(current(), world.ledger.document, "the leader had dropped that entry");
});
