/** A unit without a process gives an order only by the operator's word (G14). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { has, machine, newDriver, property, until } from "./machine.ts";
import { CALLS, NAME } from "./members.ts";
import { install, LISTED, ORDERS_DEMO, thrice, UNLISTED, WRAP } from "./orders.ts";

type Driver = ReturnType<typeof newDriver>;

test("G14: a unit without a process needs the word too, for a call in its text or in a program", async () => {
  const driver = newDriver();
  await install("systemctl start demo");
  const asked = { member: "{unit: wrap.service}", unit: "wrap.service", hard: true };
  assert.match(String((await driver.ask("task-fault", asked)).value), /start demo\.service, .*add --force/);
  await machine.write("/run/hides", `system q(${CALLS})`);
  await install("perl /run/hides");
  assert.match(String((await driver.ask("start", LISTED)).value), ORDERS_DEMO);
  assert.equal((await driver.ask("stop")).value, null);
  assert.equal(await property("ActiveState"), "inactive");
  assert.equal((await driver.ask("start", { spec: WRAP })).value, null);
});

test("G14: such a unit is refused too if its start leaves a daemon that gives the order", async () => {
  await machine.write("/run/hides", `fork or system q(until [ -e /run/now ]; do sleep 0.1; done; ${CALLS})`);
  await install("perl /run/hides");
  const driver = newDriver();
  assert.equal((await driver.ask("start", LISTED)).value, null);
  await machine.write("/run/now", "");
  await until("the refusal", () => driver.exits.length > 0);
  assert.match(driver.exits[0]!.why, ORDERS_DEMO);
  assert.equal(driver.exits[0]!.cause, "unguarded");
  await until("the end of its order", async () => (await property("ActiveState")) === "inactive");
});

/** Ends the daemon after a start has given its order. That start goes on once /run/on exists. */
async function crashInStart(meanwhile = async () => {}): Promise<Driver> {
  await machine.write(
    "/run/hides",
    `system q(${CALLS}; : >/run/now; until [ -e /run/on ]; do sleep 0.1; done)`,
  );
  await install("perl /run/hides");
  void newDriver().ask("start", LISTED);
  await until("the order", () => has("/run/now"));
  await machine.tryRun(["pkill", "-KILL", "-f", "unitdriver"]);
  await meanwhile();
  const next = newDriver();
  assert.deepEqual((await next.ask("running")).value, [NAME]);
  return next;
}

test("G14: the next daemon ends an order that the last one has seen, also if that unit is over", async () => {
  const next = await crashInStart(async () => {
    await machine.run(["sh", "-c", "systemctl stop wrap; systemctl reset-failed wrap; :"]);
  });
  assert.equal((await next.ask("kill")).value, null);
  assert.equal(await property("ActiveState"), "inactive");
});

test("G14: it refuses that unit if it adopts it", async () => {
  const next = await crashInStart();
  const adopted = next.ask("start", { ...LISTED, adopt: true });
  await sleep(2000);
  await machine.write("/run/on", "");
  assert.match(String((await adopted).value), ORDERS_DEMO);
  assert.equal(await property("ActiveState"), "inactive");
});

/** Its start gives an order only while /run/now exists. */
async function installSwitched(calls = CALLS): Promise<void> {
  await machine.write("/run/hides", `system q(${calls}) if -e "/run/now"`);
  await install("perl /run/hides");
}

async function nextDaemon(order: object): Promise<Driver> {
  await machine.tryRun(["pkill", "-KILL", "-f", "unitdriver"]);
  const next = newDriver();
  assert.deepEqual((await next.ask("running")).value, [NAME]);
  assert.equal((await next.ask("start", { ...order, adopt: true })).value, null);
  // Its watch begins after the adoption.
  await sleep(2000);
  return next;
}

async function restartWithOrder(): Promise<void> {
  await machine.write("/run/now", "");
  await machine.run(["systemctl", "restart", "wrap"]);
}

async function isRefusedAndEnded(driver: Driver): Promise<void> {
  await until("the refusal", () => driver.exits.some(({ cause }) => cause === "unguarded"));
  assert.match(driver.exits.at(-1)!.why, ORDERS_DEMO);
  assert.equal((await driver.ask("stop")).value, null);
  assert.equal(await property("ActiveState"), "inactive");
}

test("G14: a later start by hand of a unit without a process is judged too", async () => {
  await installSwitched();
  const driver = newDriver();
  assert.equal((await driver.ask("start", { spec: { ...LISTED.spec, startTimeout: 2500 } })).value, null);
  await sleep(5500);
  await restartWithOrder();
  await isRefusedAndEnded(driver);
});

test("G14: the next daemon goes on to judge what that start has left, for twice startTimeout", async () => {
  await machine.write("/run/hides", `fork or system q(until [ -e /run/now ]; do sleep 0.1; done; ${CALLS})`);
  await install("perl /run/hides");
  assert.equal((await newDriver().ask("start", LISTED)).value, null);
  const next = await nextDaemon(LISTED);
  await machine.write("/run/now", "");
  await isRefusedAndEnded(next);
});

test("G14: the operator's word holds for the next daemon", async () => {
  await installSwitched();
  assert.equal((await newDriver().ask("start", UNLISTED)).value, null);
  const next = await nextDaemon(UNLISTED);
  await restartWithOrder();
  await sleep(3000);
  assert.deepEqual([next.exits, await property("ActiveState")], [[], "active"]);
});

test("G14: and it holds for a unit that ran before it was given", async () => {
  await installSwitched();
  const driver = newDriver();
  assert.equal((await driver.ask("start", LISTED)).value, null);
  await driver.ask("reserve", { unit: WRAP.unit, hard: true, mayNotOrder: false });
  await restartWithOrder();
  await sleep(3000);
  assert.deepEqual([driver.exits, await property("ActiveState")], [[], "active"]);
});

test("G14: a unit that gets hard proofs while it runs needs the word from then on", async () => {
  await installSwitched();
  const driver = newDriver();
  assert.equal((await driver.ask("start", UNLISTED)).value, null);
  await driver.ask("reserve", { unit: WRAP.unit, hard: true, mayNotOrder: true });
  await restartWithOrder();
  await isRefusedAndEnded(driver);
});

test("G14: a unit that ran before stays, though a refused order has restarted it", async () => {
  await installSwitched(thrice("systemctl restart demo"));
  await machine.run(["systemctl", "start", "demo"]);
  const driver = newDriver();
  assert.equal((await driver.ask("start", LISTED)).value, null);
  await restartWithOrder();
  await until("the refusal", () => driver.exits.some(({ cause }) => cause === "unguarded"));
  assert.equal((await driver.ask("stop")).value, null);
  await machine.run(["systemctl", "reset-failed", "demo"]);
  assert.match(String((await driver.ask("start", LISTED)).value), ORDERS_DEMO);
  assert.equal(await property("ActiveState"), "active");
});

test("G14: a part without a process needs the word for its orders too", async () => {
  await machine.write("/run/hides", `system q(${CALLS})`);
  await install("perl /run/hides", "[Unit]\nPartOf=front.service\n");
  await machine.write(
    "/etc/systemd/system/front.service",
    "[Unit]\nRequires=wrap.service\nAfter=wrap.service\n[Service]\nExecStart=tail -f /dev/null\n",
  );
  await machine.run(["systemctl", "daemon-reload"]);
  const [driver, spec] = [newDriver(), { ...WRAP, unit: "front.service" }];
  assert.match(
    String((await driver.ask("start", { spec: { ...spec, mayNotOrder: true } })).value),
    ORDERS_DEMO,
  );
  assert.equal((await driver.ask("stop")).value, null);
  assert.equal(await property("ActiveState"), "inactive");
  assert.equal((await driver.ask("start", { spec })).value, null);
});

test("G14: the next daemon repeats a refusal that no stop has followed", async () => {
  await installSwitched();
  const driver = newDriver();
  assert.equal((await driver.ask("start", LISTED)).value, null);
  await restartWithOrder();
  await until("the refusal", () => driver.exits.some(({ cause }) => cause === "unguarded"));
  await until("the end of its order", async () => (await property("ActiveState")) === "inactive");
  const next = await nextDaemon(LISTED);
  await isRefusedAndEnded(next);
  await machine.run(["rm", "/run/now"]);
  assert.equal((await next.ask("start", LISTED)).value, null);
});

test("X3: a start by hand that was interrupted before the unit became a member does not fail its start", async () => {
  await install("sh -c 'until [ -e /run/on ]; do sleep 0.1; done'", "[Service]\nExecStopPost=perl -e0\n");
  await machine.run([
    "sh",
    "-c",
    "systemctl start --no-block wrap; sleep 0.5; systemctl stop wrap; : >/run/on",
  ]);
  const driver = newDriver();
  await driver.ask("reserve", { unit: WRAP.unit, hard: true });
  assert.deepEqual((await driver.ask("foreign", { unit: WRAP.unit })).value, []);
  assert.equal((await driver.ask("start", LISTED)).value, null);
});

test("X3: a failed start whose cleanup has failed too counts as active, also after a reload of systemd", async (t) => {
  await install("false", "[Service]\nExecStopPost=false\n");
  await machine.tryRun(["systemctl", "start", "wrap"]);
  t.after(() => machine.tryRun(["systemctl", "reset-failed", "wrap"]));
  const driver = newDriver();
  await driver.ask("reserve", { unit: WRAP.unit, hard: true });
  await machine.run(["systemctl", "daemon-reload"]);
  assert.deepEqual((await driver.ask("foreign", { unit: WRAP.unit })).value, [WRAP.unit]);
});
