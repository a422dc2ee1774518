/** Runs the kernel tests of MAC addresses and routes on the oldest supported kernel. */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { Rack } from "./rack.ts";

let rack: Rack | null = null;
after(() => rack?.close());

test("E1: Debian's kernel gates MAC addresses, keeps routes and closes lost connections", async () => {
  rack = await Rack.build();
  const machine = await rack.start("single", []);
  const tried = await machine.try("node /usr/lib/leasehold/test/network/upkeep.test.js", 600_000);
  assert.equal(tried.status, 0, tried.stdout);
});
