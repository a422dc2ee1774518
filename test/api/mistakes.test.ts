/** Arguments that a program in plain JavaScript may pass to the client library. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { connectLeases } from "../../client/leases.ts";

const refusal = (message: RegExp) => ({ code: "invalid-argument", message });

test("a time that is no number is refused, and does not make the wait endless", async () => {
  const leases = connectLeases({ endpoints: ["unix:/nonexistent/api.sock"] });
  for (const option of ["ttl", "wait"]) {
    const options = { [option]: "1m", signal: AbortSignal.timeout(5_000) };
    await assert.rejects(leases.acquire("job", options), refusal(new RegExp(`^${option} is "1m"`)));
  }
});

test("endpoints that are no list, or lack the port, are refused", async () => {
  assert.throws(() => connectLeases({ endpoints: "unix:/a" as never }), refusal(/a list/));
  const leases = connectLeases({ endpoints: ["127.0.0.1"], credentials: { ca: "", cert: "", key: "" } });
  await assert.rejects(leases.acquire("job"), refusal(/has no port/));
});
