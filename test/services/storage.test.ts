/** Runs the storage cases that need no disk, each file in mount and network namespaces of its own. */
import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { tryRun } from "../lab/shell.ts";

for (const [name, what] of [
  ["mounts", "X6: file systems are mounted, watched and unmounted"],
  ["tickle", "the clients of a previous holder are woken"],
] as const)
  test(what, async (t) => {
    const folder = mkdtempSync(join(tmpdir(), "leasehold-storage-"));
    t.after(() => rmSync(folder, { recursive: true }));
    const file = fileURLToPath(new URL(`../storage/${name}.cases.js`, import.meta.url));
    const apart = [
      "unshare",
      "--mount",
      "--net",
      "env",
      "-u",
      "NODE_TEST_CONTEXT",
      `STORAGE_FOLDER=${folder}`,
    ];
    const ran = await tryRun([...apart, process.execPath, file], { timeoutMs: 300_000 });
    assert.equal(ran.status, 0, ran.stdout + ran.stderr);
  });
