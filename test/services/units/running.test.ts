import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { setTimeout as wait } from "node:timers/promises";
import { machine, newDriver, project, property, until } from "./machine.ts";

const JAILED = `[Service]
ExecStart=/usr/bin/sleep 1000
RootDirectory=/srv/jail
BindReadOnlyPaths=/usr /lib -/lib64
ProcSubset=pid
ProtectProc=invisible
User=65534
`;

test("a unit is started under its token, and stopped so that systemd calls it inactive", async () => {
  const driver = newDriver();
  assert.deepEqual(await driver.ask("start", { unit: "demo.service" }), {
    type: "done",
    id: 1,
    ok: true,
    value: null,
  });
  assert.equal(await property("ActiveState"), "active");
  // systemd calls it active when it has forked: its shell may not have written yet.
  await until("its token", async () => {
    const said = await machine.tryRun(["cat", "/run/said"]);
    return said.stdout === "unit-test group 7\n";
  });
  assert.deepEqual((await driver.ask("running")).value, ["group.unit"]);
  assert.equal((await driver.ask("stop")).ok, true);
  assert.equal(await property("ActiveState"), "inactive");
  assert.deepEqual((await driver.ask("running")).value, []);
  assert.equal(await property("DropInPaths"), "", "the unit is its owner's again");
  assert.deepEqual(driver.exits, []);
});

test("a unit that sees nothing but its own program and its own processes is started all the same", async () => {
  await machine.run(["mkdir", "-p", "/srv/jail/proc"]);
  await machine.write("/etc/systemd/system/jailed.service", JAILED);
  await machine.run(["systemctl", "daemon-reload"]);
  const driver = newDriver();
  const answer = await driver.ask("start", { unit: "jailed.service" });
  assert.deepEqual([answer.ok, answer.value], [true, null]);
  assert.deepEqual((await driver.ask("running")).value, ["group.unit"]);
});

test("a restarted daemon adopts the unit: the same process goes on, under a new guard", async () => {
  const first = newDriver();
  await first.ask("start", { unit: "demo.service" });
  const main = await property("MainPID");
  await machine.run(["pkill", "-KILL", "-f", "unitdriver"]);
  const second = newDriver();
  assert.deepEqual((await second.ask("running")).value, ["group.unit"]);
  assert.equal((await second.ask("start", { unit: "demo.service", adopt: true })).ok, true);
  assert.equal(await property("MainPID"), main);
  // The one before may not have been reaped yet.
  const alive = ["pgrep", "-c", "--runstates", "R,S,D", "-f", "leasehold-guard"];
  await until("one guard", async () => (await machine.tryRun(alive)).stdout === "1\n");
});

test("a unit that is adopted during its start counts as started only when systemd says so", async () => {
  const slow = "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/sleep 4\n";
  await machine.write("/etc/systemd/system/slow.service", slow);
  const stateOf = async () =>
    (await machine.tryRun(["systemctl", "is-active", "slow.service"])).stdout.trim();
  const [first, next] = [newDriver(), { unit: "slow.service", adopt: true }];
  void first.ask("start", { unit: "slow.service" });
  await until("its start", async () => (await stateOf()) === "activating");
  await machine.run(["pkill", "-KILL", "-f", "unitdriver"]);
  assert.equal((await newDriver().ask("start", next)).value, null);
  assert.equal(await stateOf(), "active");
});

test("a running unit is adopted while systemd does not answer", async (t) => {
  const first = newDriver();
  await first.ask("start", { unit: "demo.service" });
  await machine.run(["pkill", "-KILL", "-f", "unitdriver"]);
  const next = newDriver();
  await next.up;
  await machine.run(["sh", "-c", "printf '#!/bin/sh\\nexit 1\\n' > /run/silent; chmod +x /run/silent"]);
  await machine.run(["mount", "--bind", "/run/silent", "/usr/bin/systemctl"]);
  t.after(() => machine.tryRun(["umount", "/usr/bin/systemctl"]));
  const adopted = await next.ask("start", { unit: "demo.service", adopt: true });
  await machine.run(["umount", "-l", "/usr/bin/systemctl"]);
  assert.deepEqual([adopted.ok, adopted.value], [true, null]);
});

test("a unit that an operator restarts under its lease goes on, and a later exit is reported", async () => {
  const driver = newDriver();
  await driver.ask("start", { unit: "demo.service" });
  const main = await property("MainPID");
  await machine.run(["systemctl", "restart", "demo.service"]);
  assert.equal(await property("ActiveState"), "active");
  assert.notEqual(await property("MainPID"), main);
  await wait(500);
  assert.equal(driver.exits.length, 0);
  await machine.run(["systemctl", "stop", "demo.service"]);
  await until("the report of its exit", () => driver.exits.length > 0);
  assert.match(driver.exits[0]!.why, /its unit is inactive/);
});

test("a unit that dies is reported with systemd's result", async () => {
  const driver = newDriver();
  await driver.ask("start", { unit: "demo.service" });
  await machine.run(["systemctl", "kill", "--signal=KILL", "demo.service"]);
  await until("the report of its exit", () => driver.exits.length > 0);
  assert.match(driver.exits[0]!.why, /its unit failed \(signal\)/);
  assert.equal(driver.exits[0]!.byGuard, false);
});

test("under load the daemon has priority over other units, where its nice value has no effect", async () => {
  await machine.write(
    "/etc/systemd/system/leaseholdd.service",
    readFileSync(`${project}/packaging/systemd/leaseholdd.service`, "utf8"),
  );
  await machine.run(["systemctl", "daemon-reload"]);
  const weight = await machine.run(["systemctl", "show", "--property=LoadState,CPUWeight", "leaseholdd"]);
  const usual = 100;
  assert.match(weight, /^LoadState=loaded$/m);
  assert.ok(Number(/^CPUWeight=(\d+)$/m.exec(weight)?.[1]) >= 10 * usual, weight);
});

test("a crash after a restart by hand is told before the next poll", async () => {
  const driver = newDriver();
  await driver.ask("start", { unit: "demo.service" });
  await machine.run(["sh", "-ec", "systemctl restart demo; sleep 0.7; systemctl kill --signal=KILL demo"]);
  const crashed = performance.now();
  await until("the report of its exit", () => driver.exits.length > 0);
  assert.ok(performance.now() - crashed < 2500);
});

test("a unit that was started by hand is adopted, and cannot be started once its guard is killed (G9)", async () => {
  const driver = newDriver();
  const unit = { unit: "demo.service" };
  await driver.ask("start", unit);
  await machine.run(["systemctl", "stop", "demo"]);
  await until("the report of its exit", () => driver.exits.length === 1);
  await machine.run(["systemctl", "start", "demo"]);
  const main = await property("MainPID");
  assert.equal((await driver.ask("start", { ...unit, adopt: true })).ok, true);
  assert.equal(await property("MainPID"), main);
  const guards = "$(findmnt -nft cgroup2 -o TARGET)/leasehold/unit-test/@guards/cgroup.procs";
  await machine.run(["sh", "-ec", `kill -KILL $(grep -vx 0 ${guards})`]);
  await until("the report of its exit", () => driver.exits.length === 2);
  await machine.run(["systemctl", "restart", "demo"]);
  assert.equal(await property("MainPID"), "0");
});

test("a unit that is stopped by hand and started in another slice is told to be back", async () => {
  const inSlice = async (slice: string): Promise<void> => {
    const text = `[Service]\nSlice=${slice}\nExecStartPre=/bin/sleep 6\nExecStart=/bin/sleep 1000\n`;
    await machine.write("/etc/systemd/system/edited.service", text);
    await machine.run(["systemctl", "daemon-reload"]);
  };
  await inSlice("before.slice");
  const driver = newDriver();
  await driver.ask("start", { unit: "edited.service" });
  await machine.run(["systemctl", "stop", "edited.service"]);
  await until("its end", () => driver.exits.length === 1);
  await inSlice("after.slice");
  await machine.run(["systemctl", "start", "edited.service"]);
  await until("its return", () => driver.returns === 1);
});
