/** `node remove` and `node demote` keep a majority. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { neededVoteFault } from "../../daemon/operations/membership.ts";
import { beta, gamma, readyWorld } from "../ledger/world.ts";

test("while one of three voters is away, only that one may lose its vote", () => {
  const { ledger } = readyWorld();
  assert.equal(neededVoteFault(ledger, beta), null);
  for (const [key, { id }] of ledger.sessions) if (id.node === gamma) ledger.sessions.delete(key);
  assert.match(String(neededVoteFault(ledger, beta)), /first bring back or remove gamma/);
  assert.equal(neededVoteFault(ledger, gamma), null);
});
