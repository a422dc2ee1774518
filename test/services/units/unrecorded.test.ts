/** A daemon finds a unit, and no record of whether it has a process: after 0.5.0, a crash or damage. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { NOT_ADOPTED } from "../../../services/resources.ts";
import { EXPORT, FORGET, judged, prepare } from "./exports.ts";
import { has, machine, newDriver, until } from "./machine.ts";

const unit = "exported.service";
const rewrite = (text: string) => machine.write("/etc/systemd/system/other.service", text);
const crash = () => machine.run(["pkill", "-KILL", "-f", "unitdriver"]);
const failureOf = (name: string): Promise<void> =>
  until("its failure", async () => (await machine.tryRun(["systemctl", "is-failed", name])).status === 0);

test("G8: a stop command counts at once for a unit that 0.5.0 has started", async () => {
  await prepare(": > busy");
  await newDriver().ask("start", { unit: "helped.service" });
  await machine.run(["sh", "-c", "rm /run/leasehold-test/*.runs; pkill -KILL -f '[u]nitdriver'"]);
  const next = newDriver();
  await next.ask("start", { unit: "helped.service", adopt: true });
  assert.match(String((await next.ask("stop", { timeout: 1000 })).value), /^the stop command of helped/);
  await machine.run(["systemctl", "reset-failed"]);
});

for (const type of ["oneshot", "forking", "simple"])
  test(`G8: a kill lets the stop command of a ${type} unit end that 0.5.0's guard has begun`, async () => {
    await prepare("echo 3 > pause");
    await rewrite(EXPORT.replace("oneshot", type));
    const first = newDriver();
    await first.ask("start", { unit: "other.service", deadline: 2000, renewed: true });
    await until("its script's end to be seen", async () => (await judged()).includes("true"));
    await first.ask("extend", { deadline: 0 }); // and never again
    await until("the guard's stop", () => has("/run/closing"));
    await crash();
    await machine.run(["sh", "-c", FORGET]);
    assert.equal((await newDriver().ask("kill")).value, null);
    assert.equal(await has("/run/closed"), true);
  });

for (const pause of [0, 3])
  test(`G8: a unit is not adopted if 0.5.0's guard fires after it was found, with a stop of ${pause} s`, async () => {
    await prepare(`echo ${pause} > pause`);
    const first = newDriver();
    await first.ask("start", { unit, deadline: 2000, renewed: true });
    const next = newDriver();
    await next.ask("running");
    await first.ask("extend", { deadline: 0 }); // and never again
    await until("the guard's stop", () => has(pause > 0 ? "/run/closing" : "/run/closed"));
    await machine.run(["sh", "-c", FORGET]);
    assert.equal((await next.ask("start", { unit, adopt: true })).value, NOT_ADOPTED);
    assert.equal(await has("/run/closed"), true);
  });

test("G8: an adoption that stalls before its guard starts leaves the old guard's stop alone", async () => {
  await prepare("echo 2 > pause");
  const first = newDriver();
  await first.ask("start", { unit, deadline: 2000, renewed: true });
  const next = newDriver();
  await next.ask("running");
  const adopted = next.ask("start", { unit, adopt: true, deadline: 0, stallsUntil: "/run/go" });
  await first.ask("extend", { deadline: 0 }); // and never again
  await until("the guard's stop", () => has("/run/closing"));
  await machine.run(["sh", "-c", `${FORGET}; : > /run/go`]);
  assert.equal((await adopted).value, NOT_ADOPTED);
  assert.equal(await has("/run/closed"), true);
});

test("G8: a unit from 0.5.0 that is first seen during its reload gets its stop command", async () => {
  await prepare(":");
  await rewrite(`${EXPORT}ExecReload=/bin/sleep 4\n`);
  await newDriver().ask("start", { unit: "other.service" });
  await crash();
  await machine.run(["sh", "-c", FORGET]);
  const next = newDriver();
  await next.ask("start", { unit: "other.service", adopt: true });
  await machine.run(["systemctl", "reload", "--no-block", "other.service"]);
  await until("its record", () => has("/run/leasehold-test/group.unit.runs"));
  assert.equal((await next.ask("stop")).value, null);
  assert.equal(await has("/run/closed"), true);
});

test("G8: a kill does not spare the daemon of an init script that 0.5.0 has started", async () => {
  await rewrite(
    "[Service]\nType=forking\nRemainAfterExit=yes\nGuessMainPID=no\n" +
      "ExecStart=/bin/sh -c 'sleep 997 &'\nExecStop=/bin/false\nKillSignal=SIGCONT\n",
  );
  await newDriver().ask("start", { unit: "other.service" });
  await crash();
  await machine.run(["sh", "-c", FORGET]);
  assert.equal((await newDriver().ask("kill")).value, null);
  assert.notEqual((await machine.tryRun(["pgrep", "-xf", "sleep 997"])).status, 0);
});

test("G8: a main process that 0.5.0's guard has killed is no failed stop", async () => {
  await rewrite("[Service]\nRemainAfterExit=yes\nExecStart=/bin/sleep 996\nKillSignal=SIGCONT\n");
  await newDriver().ask("start", { unit: "other.service", deadline: 2000, renewed: true });
  await crash();
  await failureOf("other.service");
  await machine.run(["sh", "-c", FORGET]);
  assert.equal((await newDriver().ask("kill")).value, null);
});

for (const [record, damage] of Object.entries({
  missing: FORGET,
  unreadable: "echo '{' > /run/leasehold-test/group.unit.runs",
}))
  test(`G8: a stop that failed before the daemon began counts though its record is ${record}`, async () => {
    await prepare(": > busy");
    await newDriver().ask("start", { unit, deadline: 2000, renewed: true });
    await crash();
    await failureOf(unit);
    await machine.run(["sh", "-c", damage]);
    const next = newDriver();
    assert.deepEqual((await next.ask("running")).value, ["group.unit"]);
    assert.match(String((await next.ask("kill")).value), /^the stop command of exported/);
    await machine.run(["systemctl", "reset-failed"]);
  });

for (const isBusy of [false, true])
  test(`G8: after a start that a frozen daemon misses, the stop ${isBusy ? "fails" : "ends"}`, async () => {
    await prepare(`rm -f opening closing closed; echo 1 > pause; ${isBusy ? ": > busy" : ""}`);
    await rewrite(EXPORT.replace(/ExecStart=.*/, "ExecStart=/bin/sh -c ': > /run/opening; sleep 1'"));
    const driver = newDriver();
    const started = driver.ask("start", { unit: "other.service", deadline: 4000, renewed: true });
    await until("its start", () => has("/run/opening"));
    await machine.run(["pkill", "-STOP", "-f", "unitdriver"]);
    await (isBusy ? failureOf("other.service") : until("the end of its stop", () => has("/run/closed")));
    await machine.run(["pkill", "-CONT", "-f", "unitdriver"]);
    await started;
    assert.match(String((await driver.ask("kill")).value), isBusy ? /has failed \(exit-code\)/ : /^null$/);
    await machine.run(["systemctl", "reset-failed"]);
  });

for (const [what, type, script, verdict] of [
  ["a script of the default type must stop", "simple", "sleep 1", /has failed \(exit-code\)/],
  ["an init script with a daemon need not stop", "forking", "sleep 995 & sleep 1", /^null$/],
] as const)
  test(`G8: if a frozen daemon misses its end, ${what}`, async () => {
    await prepare(": > busy; rm -f opening; echo 1 > pause");
    const start = `GuessMainPID=no\nExecStart=/bin/sh -c ': > /run/opening; ${script}'`;
    await rewrite(EXPORT.replace("oneshot", type).replace(/ExecStart=.*/, start));
    const driver = newDriver();
    const started = driver.ask("start", { unit: "other.service", deadline: 4000, renewed: true });
    await (type === "simple" ? started : until("its start", () => has("/run/opening")));
    await machine.run(["pkill", "-STOP", "-f", "unitdriver"]);
    await failureOf("other.service");
    await machine.run(["pkill", "-CONT", "-f", "unitdriver"]);
    await started;
    assert.match(String((await driver.ask("kill")).value), verdict);
    await machine.run(["systemctl", "reset-failed"]);
  });

test("G8: after a missed start, a stop command that the guard finds running and kills has failed", async () => {
  await prepare("rm -f opening closing; echo 9 > pause");
  await rewrite(EXPORT.replace(/ExecStart=.*/, "ExecStart=/bin/sh -c ': > /run/opening; sleep 1'"));
  void newDriver().ask("start", { unit: "other.service", deadline: 3000, renewed: true });
  await until("its start", () => has("/run/opening"));
  await crash();
  // The guard is late, and that of a unit which this one requires stops both.
  await machine.run([
    "sh",
    "-c",
    "pkill -STOP -f '[l]easehold-guard'; sleep 3; systemctl stop --no-block other",
  ]);
  await until("its stop command", () => has("/run/closing"));
  await machine.run(["pkill", "-CONT", "-f", "leasehold-guard"]);
  await failureOf("other.service");
  const next = newDriver();
  assert.deepEqual((await next.ask("running")).value, ["group.unit"]);
  assert.match(String((await next.ask("kill")).value), /has failed \(signal\)/);
  await machine.run(["systemctl", "reset-failed"]);
});

for (const [what, seconds, verdict] of [
  ["ends after its daemon's crash needs its stop command", 1, /^the stop command of other/],
  ["the guard kills after its daemon's crash is no failed stop", 100, /^null$/],
] as const)
  test(`G8: a start that ${what}`, async () => {
    await prepare(": > busy; rm -f opening");
    await rewrite(
      EXPORT.replace(/ExecStart=.*/, `ExecStart=/bin/sh -c ': > /run/opening; sleep ${seconds}'`),
    );
    void newDriver().ask("start", { unit: "other.service", deadline: 4000, renewed: true });
    await until("its start", () => has("/run/opening"));
    await crash();
    await failureOf("other.service");
    assert.match(String((await newDriver().ask("kill")).value), verdict);
    await machine.run(["systemctl", "reset-failed"]);
  });

test("G8: after a missed start, an operator's stop that the guard takes for a daemon has failed", async () => {
  await prepare("rm -f opening closing; echo 99 > pause");
  await rewrite(EXPORT.replace(/ExecStart=.*/, "ExecStart=/bin/sh -c ': > /run/opening; sleep 0.5'"));
  void newDriver().ask("start", { unit: "other.service", deadline: 3000, renewed: true });
  await until("its start", () => has("/run/opening"));
  await crash();
  await machine.run(["sh", "-c", "systemctl start other; systemctl stop --no-block other"]);
  await failureOf("other.service");
  const next = newDriver();
  assert.deepEqual((await next.ask("running")).value, ["group.unit"]);
  assert.match(String((await next.ask("kill")).value), /^the stop command of other/);
  await machine.run(["systemctl", "reset-failed"]);
});

for (const cleanup of ["false", "true"])
  test(`G8: a start that fails halfway has stopped only if its ExecStopPost= succeeds: ${cleanup}`, async () => {
    await prepare(": > unstartable");
    await rewrite(`${EXPORT}ExecStopPost=${cleanup}\n`);
    const driver = newDriver();
    assert.equal((await driver.ask("start", { unit: "other.service" })).ok, false);
    assert.equal((await driver.ask("kill")).ok, cleanup === "true");
    await machine.run(["systemctl", "reset-failed"]);
  });

test("G8: with hard proofs, a server's ExecStopPost= is never killed, and its failure is a failed stop", async () => {
  await prepare("rm -f busy cleaned");
  await rewrite(
    "[Service]\nExecStart=sleep 1000\nExecStopPost=sh -ec 'sleep 1; [ ! -e /run/busy ]; echo >>/run/cleaned'\n",
  );
  const [driver, unit] = [newDriver(), "other.service"];
  await driver.ask("reserve", { unit, hard: true });
  await driver.ask("start", { unit, deadline: 3000, renewed: true });
  await driver.ask("running");
  await until("the guard's stop", () => has("/run/cleaned"));
  await driver.ask("kill");
  await driver.ask("start", { unit });
  await machine.run(["systemctl", "kill", "--kill-who=main", "--signal=KILL", unit]);
  assert.equal((await driver.ask("start", { unit })).value, null);
  assert.equal((await machine.tryRun(["cat", "/run/cleaned"])).stdout, "\n\n");
  await machine.write("/run/busy", "");
  assert.match(String((await driver.ask("stop")).value), /^the stop command of other/);
  await crash();
  await machine.run(["systemctl", "daemon-reload"]);
  const next = newDriver();
  assert.deepEqual((await next.ask("running")).value, ["group.unit"]);
  await machine.run(["systemctl", "reset-failed"]);
  assert.equal((await next.ask("kill")).value, null);
  await next.ask("reserve", { unit });
});

test("G8: neither a reload after a cleanup nor a server that cannot be spawned is a failed stop", async () => {
  const [server, unit] = [
    "[Service]\nType=exec\nExecStart=sleep 1000\nExecStopPost=sh -c :\n",
    "other.service",
  ];
  await rewrite(server);
  const driver = newDriver();
  await driver.ask("reserve", { unit, hard: true });
  await driver.ask("start", { unit });
  await machine.run(["systemctl", "kill", "--kill-who=main", "--signal=KILL", unit]);
  await failureOf(unit);
  await until("its exit", async () => driver.exits.length > 0);
  // The runner asks once more after that, and says nothing of it.
  await machine.run(["sh", "-c", "sleep 3; systemctl daemon-reload"]);
  assert.equal((await driver.ask("stop")).value, null);
  for (const setting of ["User=nobody-here", "EnvironmentFile=/none"]) {
    await rewrite(`${server}${setting}\n`);
    assert.equal((await driver.ask("start", { unit })).ok, false);
    assert.equal((await driver.ask("stop")).value, null, setting);
  }
  await driver.ask("reserve", { unit });
});

test("G8: with hard proofs, the guard lets the cleanup run, and its failure is a failed stop", async () => {
  await prepare("rm -f cleaned");
  await rewrite("[Service]\nExecStart=sleep 1000\nExecStopPost=sh -c 'sleep 1; : >/run/cleaned; false'\n");
  const [driver, unit] = [newDriver(), "other.service"];
  await driver.ask("reserve", { unit, hard: true });
  await driver.ask("start", { unit, deadline: 3000, renewed: true });
  await driver.ask("running");
  await until("the cleanup", () => has("/run/cleaned"));
  assert.match(String((await driver.ask("kill")).value), /reset-failed/);
  await machine.run(["systemctl", "reset-failed", unit]);
  assert.equal((await driver.ask("kill")).value, null);
  assert.deepEqual((await driver.ask("foreign", { unit })).value, []);
  await driver.ask("reserve", { unit });
});
