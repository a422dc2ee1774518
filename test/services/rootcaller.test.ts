/** Whose call the daemon may repeat (G14). */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { type TestContext, test } from "node:test";
import { environmentOfRoot } from "../../services/agents/delegation/rootcaller.ts";

const words = ["sh", "-c", "echo; read line"];

async function environmentUnder(t: TestContext, wrapper: string, called = words) {
  const [program = "", ...args] = [...wrapper.split(" "), ...words];
  const child = spawn(program, args, {
    env: { PATH: process.env.PATH, RELEASE: "a=b" },
  });
  t.after(() => child.kill());
  await once(child.stdout, "data");
  return environmentOfRoot({ pid: child.pid!, words: called });
}

test("G14: only the environment of a caller with all the daemon's rights is used", async (t) => {
  assert.deepEqual(await environmentUnder(t, "env"), { PATH: process.env.PATH, RELEASE: "a=b" });
  for (const wrapper of [
    "setpriv --reuid 65534",
    "setpriv --no-new-privs",
    "setpriv --bounding-set -all",
    "unshare -m",
  ])
    assert.equal(await environmentUnder(t, wrapper), null, wrapper);
  assert.equal(await environmentUnder(t, "env", ["docker", "compose", "up"]), null);
});
