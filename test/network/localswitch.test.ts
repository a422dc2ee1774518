/** Runs the stories of `proveswitch.ts`. Those for VLANs and bonds need Debian's kernel, in a virtual machine. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { program } from "../lab/documents.ts";
import { tryRun } from "../lab/shell.ts";
import { off } from "../sim/mutants/mutant.ts";
import { mustBeNoticed } from "../standby/ruleoff.ts";

test("a local switch moves everything that belongs to the primary, and nothing else", async () => {
  const stories = [process.execPath, program("test/network/proveswitch.js"), "veth", "bridge"];
  const ran = await tryRun(["unshare", "--net", "env", "-u", "NODE_TEST_CONTEXT", ...stories], {
    timeoutMs: 600_000,
  });
  assert.equal(ran.status, 0, ran.stdout + ran.stderr);
});

const EDGES = "network/standby/edges";
for (const one of [
  off("L1", "network/gatetable", "interfaces.map((iface) => iface.name)", "[interfaces[0].name]"),
  off("L2", `${EDGES}/move`, "tables.has(from, address)", "true"),
  off("L3", `${EDGES}/switching`, "belongings.isOn(idle)", "false"),
  off("L6", "network/standby/poller", "to === null && isSpared", "false"),
])
  mustBeNoticed(
    one,
    [program("test/network/proveswitch.js"), "veth"],
    ["unshare", "--net", "env", "PATIENCE_MS=1500"],
  );
