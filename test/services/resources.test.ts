/** Runs the suites of `resources/`, each with its own mounts, network, processes and /run. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { cgroupMount, removeCgroup } from "../../services/agents/cgroup.ts";
import { program } from "../lab/documents.ts";
import { tryRun } from "../lab/shell.ts";

const UNSHARE = ["unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"];
/** The shell stays as the first process, to collect orphans. */
const INIT =
  'mount -t tmpfs -o mode=755 run /run && ip link set lo up && env -u NODE_TEST_CONTEXT "$@"; exit $?';

for (const suite of ["conformance", "protocols", "debian"])
  test(`resources: ${suite}`, async (t) => {
    const node = `lhre-${process.pid}`;
    const command = [
      process.execPath,
      "--test-reporter=spec",
      program(`test/services/resources/${suite}.js`),
    ];
    const ran = await tryRun(
      [...UNSHARE, "bash", "--norc", "-c", INIT, "init", `STAGE_NODE=${node}`, ...command],
      {
        timeoutMs: 240_000,
      },
    );
    removeCgroup(join(cgroupMount(), "leasehold", node));
    assert.equal(ran.status, 0, ran.stdout + ran.stderr);
    for (const line of ran.stdout.trim().split("\n")) t.diagnostic(line);
  });
