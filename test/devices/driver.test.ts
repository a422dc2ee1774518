/** The queue that all types of device share. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { deviceOf } from "../../fencing/devices/driver.ts";

test("a query that runs out of time behind a refused one names that refusal, and a later one does not", async () => {
  let calls = 0;
  const read = () =>
    new Promise<never>((_, reject) => calls++ === 0 && reject(new Error("it refuses the login")));
  const device = deviceOf("pdu", { read, switch: read, advice: "check its power" });
  const [, second] = await Promise.all([device.inspect("1", 60_000), device.inspect("2", 200)]);
  assert.match(JSON.stringify(second), /no answer.*refuses the login/);
  assert.match(JSON.stringify(await device.inspect("2", 10)), /no answer.*check its power/);
});
