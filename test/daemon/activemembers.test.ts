import assert from "node:assert/strict";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { test } from "node:test";
import { PHRASES } from "../../consensus/ledger/causes.ts";
import { keepActiveMembers, restoreActiveMembers } from "../../daemon/storage/activemembers.ts";
import { decodeLedger, encodeLedger } from "../../proto/state.ts";
import { document, gamma, session, World, web } from "../ledger/world.ts";

test("X3: below level 4 a node keeps the report of an ended daemon through its own snapshot", async (t) => {
  const data = mkdtempSync(join(tmpdir(), "lham-"));
  t.after(() => rmSync(data, { recursive: true }));
  const world = new World();
  world.configure(document({}));
  const { ledger } = world;
  const restarted = async () => {
    const restored = await decodeLedger(Readable.from(encodeLedger(ledger)));
    await restoreActiveMembers(data, restored);
    return restored.active;
  };
  const unfit = [{ group: web, reason: PHRASES["found-active"] }];
  const [from, { revision }] = [session("gamma"), ledger];
  world.open(from);
  world.done({ type: "ready", session: from, revision, guard: true, reason: "", unfit });
  world.expire(from);
  assert.deepEqual(await restarted(), []);
  await keepActiveMembers(data, ledger);
  assert.deepEqual(await restarted(), [{ group: web, node: gamma, incarnation: 1 }]);

  world.open(session("gamma", 2));
  world.done({ type: "ready", session: session("gamma", 2), revision, guard: true, reason: "" });
  assert.deepEqual(await restarted(), [], "the file is older than this snapshot");
  await keepActiveMembers(data, ledger);
  assert.deepEqual(readdirSync(data), []);
});
