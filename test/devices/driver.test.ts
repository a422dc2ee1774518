/** The queue that all types of device share. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { deviceOf } from "../../fencing/devices/driver.ts";

test("a query that runs out of time names the device's last refusal, until a request succeeds", async () => {
  const read = (outlet: string) =>
    new Promise<never>((_, reject) => outlet === "refused" && reject(new Error("it refuses the login")));
  const device = deviceOf("pdu", { read, switch: async () => {}, advice: "check its power" });
  const silence = async () => JSON.stringify(await device.inspect("silent", 10));
  await device.inspect("refused", 60_000);
  for (const text of [await silence(), await silence()]) assert.match(text, /no answer.*refuses the login/);
  await device.command("1", "on", 60_000);
  assert.match(await silence(), /no answer within 10 ms; check its power/);
});
