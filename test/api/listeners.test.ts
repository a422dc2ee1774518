/** The API's sockets at the start of a daemon. */
import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout as wait } from "node:timers/promises";
import { Listeners } from "../../api/listeners.ts";
import { freePort, freshAddress, makeIdentities } from "../transport/support.ts";

test("an API port that is taken is waited for a moment, and then refused", async (t) => {
  const [folder, identities] = [mkdtempSync(join(tmpdir(), "listeners-")), await makeIdentities()];
  t.after(() => [rmSync(folder, { recursive: true }), identities.remove()]);
  const tls = { ...(await identities.of("n1")), ca: identities.authority.certificate };
  const where = { addresses: [freshAddress()], port: await freePort(), tls };
  const open = async (name: string): Promise<Listeners> => {
    const quiet = { onConnection: () => {}, processBehind: () => null, note: () => {}, onRefused: () => {} };
    const listeners = new Listeners({ ...where, ...quiet, socket: join(folder, name) });
    t.after(() => listeners.destroy());
    await listeners.open();
    return listeners;
  };
  const first = await open("first");
  await assert.rejects(open("second"), { code: "unavailable" });
  await assert.doesNotReject(Promise.all([open("third"), wait(20).then(() => first.stop())]));
});
