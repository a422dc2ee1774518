import assert from "node:assert/strict";
import { dirname } from "node:path";
import { test } from "node:test";
import { NOT_ADOPTED } from "../../../services/resources.ts";
import { EXPORT, FORGET, judged, prepare } from "./exports.ts";
import { has, machine, newDriver, ONCE, until } from "./machine.ts";

test("a unit that is active without a process is ours, is adopted, and is stopped at its deadline", async () => {
  await machine.write("/etc/systemd/system/once.service", ONCE);
  await machine.run(["systemctl", "daemon-reload"]);
  const first = newDriver();
  const once = { unit: "once.service" };
  await first.ask("start", once);
  assert.deepEqual((await first.ask("findings", once)).value, ["ours"]);
  first.process.kill("SIGKILL");
  await machine.tryRun(["pkill", "-KILL", "-f", "unitdriver"]);
  const second = newDriver();
  assert.deepEqual((await second.ask("running")).value, ["group.unit"]);
  assert.equal((await second.ask("start", { ...once, adopt: true, deadline: 3000 })).ok, true);
  assert.equal(await machine.run(["cat", "/run/once"]), "start\n");
  await machine.run(["pkill", "-STOP", "-f", "unitdriver"]);
  await until("its stop", async () => (await machine.run(["cat", "/run/once"])) === "start\nstop\n");
});

test("H2: a guarded unit without a process is adopted while systemd is silent, and watched later", async () => {
  await machine.write(
    "/etc/systemd/system/silent.service",
    "[Service]\nRemainAfterExit=yes\nType=oneshot\nExecStart=/bin/true\n",
  );
  await machine.run(["systemctl", "daemon-reload"]);
  const unit = { unit: "silent.service", deadline: 60_000 };
  await newDriver().ask("start", unit);
  await machine.run(["pkill", "-KILL", "-f", "unitdriver"]);
  const next = newDriver();
  await next.up;
  const counting = "/usr/local/bin/systemctl";
  await machine.write(counting, '#!/bin/sh\necho $1 >> /run/orders\nexec /usr/bin/systemctl "$@"\n');
  await machine.run(["chmod", "+x", counting]);
  // A reload lasts as long as its generators.
  const generator = "/etc/systemd/system-generators/slow";
  await machine.run(["mkdir", "-p", dirname(generator)]);
  await machine.write(
    generator,
    "#!/bin/sh\n: > /run/reloading\n" +
      "timeout 15 sh -c 'while [ -e /run/reloading ]; do sleep 0.05; done'\nrm -f /run/reloading\n",
  );
  await machine.run(["chmod", "+x", generator]);
  const reloaded = machine.run(["systemctl", "daemon-reload"]);
  try {
    await until("the reload", () => has("/run/reloading"));
    assert.deepEqual((await next.ask("running")).value, ["group.unit"]);
    assert.equal(await machine.run(["cat", "/run/orders"]), "daemon-reload\n");
    assert.equal((await next.ask("start", { ...unit, adopt: true })).value, null);
    assert.ok(await has("/run/reloading"), "the adoption has not waited for the reload");
  } finally {
    await machine.run(["rm", "-f", counting, generator, "/run/reloading"]);
    await reloaded;
  }
  await machine.run(["systemctl", "stop", "silent.service"]);
  await until("the report of its end", () => next.exits.length > 0);
});

test("a unit without a process that is adopted during its reload gets its ExecStop= at the deadline", async () => {
  await machine.write(
    "/etc/systemd/system/export.service",
    "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\nExecReload=/bin/sleep 5\n" +
      "ExecStop=/bin/sh -c 'sleep 0.3; : > /run/unexported'\n",
  );
  await newDriver().ask("start", { unit: "export.service" });
  await machine.run(["pkill", "-KILL", "-f", "unitdriver"]);
  const next = newDriver();
  await next.up;
  const reloaded = machine.run(["systemctl", "reload", "export.service"]);
  await until(
    "its reload",
    async () => (await machine.tryRun(["pgrep", "-xf", "/bin/sleep 5"])).status === 0,
  );
  await next.ask("start", { unit: "export.service", adopt: true, deadline: 8000, renewed: true });
  await reloaded;
  await next.ask("extend", { deadline: 8000 }); // and never again
  await until("its stop", () => has("/run/unexported"));
});

for (const isNext of [false, true])
  test(`${isNext ? "the next" : "a"} daemon's kill lets the ExecStop= of a unit without a process finish`, async () => {
    await machine.write(
      "/etc/systemd/system/target.service",
      "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/rm -f /run/closing /run/closed\n" +
        "ExecStop=/bin/sh -c ': > /run/closing; sleep 2; : > /run/closed'\n",
    );
    const first = newDriver();
    await first.ask("start", { unit: "target.service", deadline: 3000, renewed: true });
    const killer = isNext ? newDriver() : first;
    await killer.up;
    await first.ask("extend", { deadline: 1000 }); // and never again
    await until("the guard's stop", () => has("/run/closing"));
    assert.equal((await killer.ask("kill")).ok, true);
    assert.equal(await has("/run/closed"), true);
  });

const WHOLE = `[Unit]
Wants=reloaded.service
After=reloaded.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/true
`;

for (const unit of ["exported.service", "helped.service"]) {
  test(`G8: a stop of ${unit} whose command fails has failed, until the operator resets the unit`, async () => {
    await prepare(": > busy");
    const driver = newDriver();
    await driver.ask("start", { unit });
    const advice = new RegExp(
      `^the stop command of ${unit} has failed \\(exit-code\\).*reset-failed ${unit}$`,
    );
    for (const order of ["stop", "kill"])
      assert.match(String((await driver.ask(order, { timeout: 1000 })).value), advice);
    await machine.run(["pkill", "-KILL", "-f", "unitdriver"]);
    const next = newDriver();
    assert.deepEqual((await next.ask("running")).value, ["group.unit"]);
    assert.match(String((await next.ask("kill")).value), advice);
    await machine.run(["systemctl", "reset-failed", unit]);
    assert.equal((await next.ask("kill")).value, null);
    assert.deepEqual((await next.ask("running")).value, []);
  });

  test(`G8: the guard of ${unit} lets a stop command finish that runs at the deadline`, async () => {
    await prepare("echo 9 > pause");
    const driver = newDriver();
    await driver.ask("start", { unit, deadline: 2000, renewed: true });
    void driver.ask("stop", { timeout: 60_000 });
    await until("its stop", () => has("/run/closing"));
    await machine.run(["pkill", "-STOP", "-f", "unitdriver"]);
    await until("the end of its stop", () => has("/run/closed"));
    await until(
      "the end of its helper",
      async () => (await machine.tryRun(["pgrep", "-xf", "/bin/sleep 1000"])).status !== 0,
    );
  });
}

for (const [who, order] of Object.entries({ "a stop": "stop", "the guard": "extend" }))
  test(`G8: ${who} waits for a reload, which would skip the stop command`, async () => {
    await prepare(":");
    await machine.write(
      "/etc/systemd/system/reloaded.service",
      `[Unit]\nPartOf=whole.service\n${EXPORT}ExecReload=-/bin/sleep 4\n`,
    );
    await machine.write("/etc/systemd/system/whole.service", WHOLE);
    const driver = newDriver();
    await driver.ask("start", { unit: "whole.service", deadline: 2000, renewed: true });
    await machine.run(["systemctl", "reload", "--no-block", "reloaded.service"]);
    await until(
      "its reload",
      async () => (await machine.tryRun(["pgrep", "-xf", "/bin/sleep 4"])).status === 0,
    );
    await driver.ask(order, { deadline: 2000, renewed: order === "stop" });
    await until("its stop command", () => has("/run/closed"));
  });

for (const type of ["oneshot", "forking"])
  test(`G8: a daemon that the reload of a ${type} unit has left is killed at the deadline`, async () => {
    await machine.write(
      "/etc/systemd/system/revived.service",
      `[Service]\nType=${type}\nRemainAfterExit=yes\nGuessMainPID=no\nExecStart=/bin/true\n` +
        "ExecReload=/bin/sh -c 'sleep 998 &'\nKillSignal=SIGCONT\n",
    );
    const driver = newDriver();
    await driver.ask("start", { unit: "revived.service", deadline: 2000, renewed: true });
    await machine.run(["systemctl", "reload", "revived.service"]);
    await until("its daemon to be seen", async () => (await judged()).includes("false"));
    await driver.ask("extend", { deadline: 1000 }); // and never again
    await until("its end", async () => (await machine.tryRun(["pgrep", "-xf", "sleep 998"])).status !== 0);
  });

for (const [when, pause, isEarly] of [
  ["before the next daemon began", 3, false],
  ["under 0.5.0", 3, false],
  ["after the next daemon found it", 3, true],
  ["and its stop has ended", 0, true],
] as const)
  test(`G8: a unit is neither adopted nor started if its guard has fired ${when}`, async () => {
    await prepare(`echo ${pause} > pause`);
    const [first, unit] = [newDriver(), "exported.service"];
    await first.ask("start", { unit, deadline: 2000, renewed: true });
    const early = isEarly ? newDriver() : null;
    await early?.ask("running");
    await first.ask("extend", { deadline: 0 }); // and never again
    await until("the guard's stop", () => has(pause > 0 ? "/run/closing" : "/run/closed"));
    first.process.kill("SIGKILL");
    if (when === "under 0.5.0") await machine.run(["sh", "-c", FORGET]);
    const next = early ?? newDriver();
    if (!isEarly) await next.ask("running");
    assert.equal((await next.ask("start", { unit, adopt: true })).value, NOT_ADOPTED);
    assert.equal((await machine.tryRun(["systemctl", "is-active", unit])).stdout, "inactive\n");
    assert.equal(await has("/run/closed"), true);
  });

test("G8: a daemon that wakes after the deadline reports the unit before its stop has ended", async () => {
  await prepare("echo 8 > pause");
  const driver = newDriver();
  await driver.ask("start", { unit: "exported.service", deadline: 2000, renewed: true });
  await machine.run(["pkill", "-STOP", "-f", "unitdriver"]);
  await until("the guard's stop", () => has("/run/closing"));
  await machine.run(["pkill", "-CONT", "-f", "unitdriver"]);
  await until("the report of its exit", () => driver.exits.length > 0);
  assert.deepEqual([driver.exits[0]!.byGuard, await has("/run/closed")], [true, false]);
  await until("the end of its stop", () => has("/run/closed"));
});

test("G8: a later member's end at the deadline is reported after that of a unit in its stop command", async () => {
  await prepare("echo 9 > pause");
  const driver = newDriver();
  await driver.ask("start", { unit: "exported.service", deadline: 3000, renewed: true });
  await driver.ask("start", { name: "group.later", unit: "demo.service", deadline: 3000 });
  await until("the reports", () => driver.exits.length === 2);
  const [first] = driver.exits;
  assert.deepEqual([first!.name, first!.why], ["group.unit", "its guard ordered its stop at the deadline"]);
  assert.equal(await has("/run/closed"), false);
  await driver.ask("kill", { name: "group.later" });
  await until("the end of its stop", () => has("/run/closed"));
});

test("G8: a guard that is due as it starts lets the stop command finish too", async () => {
  await prepare("echo 2 > pause");
  const [first, unit] = [newDriver(), "exported.service"];
  assert.equal((await first.ask("start", { unit })).value, null);
  await machine.run(["pkill", "-KILL", "-f", "unitdriver"]);
  await newDriver().ask("start", { unit, adopt: true, deadline: -1000 });
  await until("its stop command", () => has("/run/closed"));
});

test("G8: a restart by hand that fails does not hide a failed stop", async () => {
  await prepare(": > busy");
  const driver = newDriver();
  await driver.ask("start", { unit: "exported.service" });
  await machine.tryRun(["sh", "-c", ": > /run/unstartable; systemctl restart exported"]);
  await until("the report of its exit", () => driver.exits.length > 0);
  assert.match(String((await driver.ask("stop")).value), /^a restart of exported.service has failed/);
  await machine.run(["systemctl", "reset-failed"]);
});

test("G8: a script of the default type that leaves no process must stop it too", async () => {
  await prepare(": > busy");
  const text = EXPORT.replace("Type=oneshot\n", "").replace(/ExecStart=.*/, "ExecStart=/bin/sleep 0.5");
  await machine.write("/etc/systemd/system/simple.service", text);
  const driver = newDriver();
  await driver.ask("start", { unit: "simple.service" });
  await until("its script's end to be seen", async () => (await judged()).includes("true"));
  assert.match(String((await driver.ask("stop")).value), /^the stop command of simple.service has failed/);
  await machine.run(["systemctl", "reset-failed"]);
});

test("G8: a unit whose start has failed only in a part needs its stop command", async () => {
  await prepare(": > busy");
  await machine.write(
    "/etc/systemd/system/broken.service",
    "[Unit]\nPartOf=lacking.service\n[Service]\nType=forking\nExecStart=/bin/false\n",
  );
  await machine.write(
    "/etc/systemd/system/lacking.service",
    `[Unit]\nWants=broken.service\nAfter=broken.service\n${EXPORT}`,
  );
  const driver = newDriver();
  assert.equal((await driver.ask("start", { unit: "lacking.service" })).ok, false);
  assert.match(String((await driver.ask("stop")).value), /^the stop command of lacking.service has failed/);
  await machine.run(["systemctl", "reset-failed"]);
});

test("a part whose daemon fails needs no stop command, though it has RemainAfterExit=", async () => {
  await machine.write(
    "/etc/systemd/system/reloaded.service",
    "[Unit]\nPartOf=whole.service\n[Service]\nRemainAfterExit=yes\n" +
      "ExecStart=/bin/sh -c 'until rm /run/die; do sleep 0.1; done; exit 1'\nStandardError=null\n",
  );
  await machine.write("/etc/systemd/system/whole.service", WHOLE);
  const driver = newDriver();
  await driver.ask("start", { unit: "whole.service" });
  await machine.write("/run/die", "");
  await until("the report of its exit", () => driver.exits.length > 0);
  assert.equal((await driver.ask("stop")).value, null);
});

for (const hasCrashed of [false, true])
  test(`a unit whose script leaves a daemon that ${hasCrashed ? "dies" : "runs"} needs no stop command`, async () => {
    await machine.write(
      "/etc/systemd/system/script.service",
      "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/sh -c 'sleep 999 &'\nExecStop=/bin/false\n",
    );
    const driver = newDriver();
    await driver.ask("start", { unit: "script.service" });
    if (hasCrashed) await machine.run(["sh", "-c", "systemctl kill --signal=KILL script; sleep 2"]);
    assert.equal((await driver.ask("kill")).value, null);
    assert.notEqual((await machine.tryRun(["pgrep", "-xf", "sleep 999"])).status, 0);
  });
