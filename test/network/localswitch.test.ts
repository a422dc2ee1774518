/** Runs the stories of `proveswitch.ts`. Those for VLANs and bonds need Debian's kernel, in a virtual machine. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { program } from "../lab/documents.ts";
import { tryRun } from "../lab/shell.ts";

test("a local switch moves everything that belongs to the primary, and nothing else", async () => {
  const stories = [process.execPath, program("test/network/proveswitch.js"), "veth", "bridge"];
  const ran = await tryRun(["unshare", "--net", "env", "-u", "NODE_TEST_CONTEXT", ...stories], {
    timeoutMs: 600_000,
  });
  assert.equal(ran.status, 0, ran.stdout + ran.stderr);
});
