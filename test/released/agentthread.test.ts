/** A running daemon of 0.5.0 loads the installed thread for its fence agents. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { Worker } from "node:worker_threads";

test("the agents' thread runs a job as 0.5.0 sends it", async (t) => {
  const thread = new Worker(new URL("../../fencing/devices/agent/thread.js", import.meta.url));
  t.after(() => thread.terminate());
  const until = process.hrtime.bigint() + 60_000_000_000n;
  thread.postMessage({ id: 1, job: { program: "cat", input: "action=status", environment: {}, until } });
  assert.deepEqual(await once(thread, "message"), [
    { id: 1, ran: { code: 0, stdout: "action=status", stderr: "" } },
  ]);
});
