import assert from "node:assert/strict";
import { dirname } from "node:path";
import { type TestContext, test } from "node:test";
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

const CLEANING = "[Service]\nExecStart=/bin/sleep 1000\nExecStopPost=/bin/sh -c ': > /run/closed'\n";
const MASK = "ln -sf /dev/null lost.service";
const PART = `[Unit]\nPartOf=top.service\n${EXPORT}`;
const inUnits = (line: string) =>
  machine.run(["sh", "-ec", `cd /etc/systemd/system; ${line}; systemctl daemon-reload`]);

/** Installs the text as lost.service, and reserves that or the unit that wants it. */
async function reserveLost(t: TestContext, text: string, unit = "lost.service") {
  t.after(() => machine.tryRun(["sh", "-c", "systemctl stop lost; rm -f /etc/systemd/system/lost.service"]));
  await machine.write("/etc/systemd/system/lost.service", text);
  const top = "[Unit]\nWants=lost.service\nAfter=lost.service\n[Service]\nExecStart=/bin/sleep 1001\n";
  await machine.write("/etc/systemd/system/top.service", top);
  await prepare("systemctl daemon-reload");
  const driver = newDriver();
  await driver.ask("reserve", { unit, hard: true });
  return driver;
}

const forgetLoss = () => machine.run(["sh", "-c", "rm /run/leasehold-test/@active-*-group.unit"]);

for (const [what, text, change, unit = "lost.service"] of [
  ["a masked unit", EXPORT, MASK],
  ["a removed one that forks", EXPORT.replace("oneshot", "forking"), "rm lost.service"],
  ["a rewritten one", EXPORT, "sed -i /ExecStop/d lost.service"],
  ["a masked server", CLEANING, MASK],
  ["one whose cleanup may fail", CLEANING.replace("Post=", "Post=-"), MASK],
  ["one whose cleanup has become an rm", CLEANING, "sed -i 's,Post=.*,Post=/bin/rm -f /run/x,' lost.service"],
  ["a masked part", PART, MASK, "top.service"],
  ["a server that keeps its ExecStop=", `${CLEANING}ExecStop=/bin/true\n`, "sed -i /StopPost/d lost.service"],
  [
    "a unit that keeps another command",
    `${EXPORT}\nExecStopPost=/bin/true\n`,
    "sed -i /Stop=/d lost.service",
  ],
] as const)
  test(`G8: the stop of ${what} has failed until an operator's word, also for the next daemon`, async (t) => {
    const driver = await reserveLost(t, text, unit);
    assert.equal((await driver.ask("start", { unit })).ok, true);
    await inUnits(change);
    assert.match(String((await driver.ask("stop")).value), /has lost its stop command.*forget group.unit/);
    await inUnits("rm -f lost.service");
    await machine.write("/etc/systemd/system/lost.service", text);
    await machine.run(["pkill", "-KILL", "-f", "unitdriver"]);
    const next = newDriver();
    assert.deepEqual((await next.ask("running")).value, ["group.unit"]);
    assert.equal((await next.ask("stop")).ok, false);
    await forgetLoss();
    assert.equal((await next.ask("stop")).ok, true);
  });

for (const [what, more, change] of [
  ["is masked", "", MASK],
  [
    "loses its ExecStopPost=",
    EXPORT.match(/ExecStop=.*/)![0].replace("=", "Post="),
    "sed -i /Post=/d lost.service",
  ],
] as const)
  test(`G8: so has that of a unit which ${what} during its start`, async (t) => {
    const waits =
      "ExecStart=/bin/sh -c ': > /run/begun; until rm /run/go; do sleep 0.1; done; rm /run/begun; false'";
    const driver = await reserveLost(t, `${EXPORT}\n${waits}\n${more}\n`);
    const started = driver.ask("start", { unit: "lost.service" });
    await until("its start", () => has("/run/begun"));
    await inUnits(change);
    await machine.write("/run/go", "");
    await started;
    await machine.run(["systemctl", "reset-failed"]);
    assert.match(String((await driver.ask("stop")).value), /has lost its stop command/);
    await forgetLoss();
    assert.equal((await driver.ask("stop")).ok, true);
  });

const excusing = (text: string, command: string, excused: string): string =>
  `${text.replace(/(?<=ExecStop\w*=).*/, () => `/bin/sh -c '${command}'`)}SuccessExitStatus=${excused}\n`;

for (const [what, text, change = "true"] of [
  ["with 255", excusing(CLEANING, "exit 255", "143 255")],
  ["by a signal", excusing(EXPORT, "kill -9 $$$$", "SIGKILL")],
  ["after an edit", excusing(CLEANING, "exit 1", "2"), "echo SuccessExitStatus=1 >>lost.service"],
] as const)
  test(`G8: SuccessExitStatus= hides no stop command that fails ${what}`, async (t) => {
    const driver = await reserveLost(t, text);
    await driver.ask("start", { unit: "lost.service" });
    await inUnits(change);
    assert.match(String((await driver.ask("stop")).value), /SuccessExitStatus=.* hides.*forget group.unit/);
    await forgetLoss();
    assert.equal((await driver.ask("stop")).value, null);
  });

test("G8: nor does a reload that has erased the result while no daemon ran", async (t) => {
  const driver = await reserveLost(t, excusing(CLEANING, "exit 1", "1"));
  await driver.ask("start", { unit: "lost.service", deadline: 60_000 });
  await machine.run(["pkill", "-KILL", "-f", "unitdriver"]);
  await inUnits("systemctl stop lost");
  const next = newDriver();
  assert.deepEqual((await next.ask("running")).value, ["group.unit"]);
  assert.match(String((await next.ask("stop")).value), /SuccessExitStatus=.* hides/);
  await forgetLoss();
  assert.equal((await next.ask("stop")).value, null);
});

test("G8: nor does CollectMode=, and a crash before it is not blamed on stopTimeout", async (t) => {
  const failing = CLEANING.replace(/Post=.*/, "Post=/bin/false");
  const driver = await reserveLost(t, `[Unit]\nCollectMode=inactive-or-failed\n${failing}`);
  await driver.ask("start", { unit: "lost.service" });
  await machine.run(["systemctl", "kill", "--kill-whom=main", "--signal=KILL", "lost"]);
  assert.match(String((await driver.ask("stop")).value), /has failed .*write ExecStopPost=-COMMAND$/);
  await machine.run(["systemctl", "reset-failed"]);
  assert.equal((await driver.ask("stop")).value, null);
});

for (const [what, start, isFailed] of [
  ["that exits with one of systemd's own codes", "/bin/sh -c 'exit 203'", true],
  ["whose program is missing", "/usr/bin/missing", false],
  ["whose user is missing", "/bin/true\nUser=missing", false],
] as const)
  test(`G8: the failed cleanup of a server ${what} ${isFailed ? "counts" : "does not count"}`, async (t) => {
    const driver = await reserveLost(
      t,
      `[Service]\nType=notify\nExecStart=${start}\nExecStopPost=/bin/false\n`,
    );
    await driver.ask("start", { unit: "lost.service" });
    assert.equal((await driver.ask("stop")).ok, !isFailed);
    await machine.run(["systemctl", "reset-failed"]);
    assert.equal((await driver.ask("stop")).value, null);
  });

test("G8: a unit may be masked while it runs, but not while it stops", async (t) => {
  const driver = await reserveLost(t, EXPORT);
  async function whileMasked(line: string, afterwards = "true"): Promise<unknown> {
    await driver.ask("start", { unit: "lost.service" });
    driver.troubles.length = 0;
    await inUnits(`mv lost.service /run; ${MASK}`);
    await until("the warning", () => driver.troubles.some((text) => text.includes("put that back")));
    await inUnits(`${line}; mv /run/lost.service .`);
    await machine.run(["sh", "-c", afterwards]);
    return (await driver.ask("stop")).value;
  }
  assert.equal(await whileMasked("true"), null);
  assert.equal(await whileMasked("true", "systemctl restart lost"), null);
  assert.match(String(await whileMasked("systemctl stop lost")), /has lost its stop command/);
  await forgetLoss();
  assert.equal((await driver.ask("stop")).ok, true);
});

for (const [what, text, change] of [
  ["a command that is replaced", CLEANING, "sed -i s/closed/shut/ lost.service"],
  ["the loss of one that only logs", `${CLEANING}ExecStopPost=/bin/echo\n`, "sed -i /echo/d lost.service"],
  [
    "a SuccessExitStatus= that its command does not need",
    CLEANING,
    "echo SuccessExitStatus=1 >>lost.service",
  ],
  ["a typing error beside its commands", CLEANING, "echo ExecStart=/bin/true >>lost.service"],
] as const)
  test(`G8: a unit stops well after ${what}`, async (t) => {
    const driver = await reserveLost(t, text);
    await driver.ask("start", { unit: "lost.service" });
    await inUnits(change);
    assert.equal((await driver.ask("stop")).value, null);
  });

test("G8: so it does after an edit that systemd has not read", async (t) => {
  const driver = await reserveLost(t, CLEANING);
  await machine.run(["rm", "-f", "/run/closed"]);
  await driver.ask("start", { unit: "lost.service" });
  await machine.run(["sh", "-ec", "sed -i /StopPost/d /etc/systemd/system/lost.service; touch /run/systemd"]);
  assert.equal((await driver.ask("stop")).value, null);
  assert.ok(await has("/run/closed"));
  const isKept = ["systemctl", "is-active", "leasehold-keeps@lost.service.target"];
  await until("systemd to be free to unload it", async () => (await machine.tryRun(isKept)).status !== 0);
});

test("G8: a part that has lost its PartOf= is stopped all the same", async (t) => {
  const driver = await reserveLost(t, PART, "top.service");
  await driver.ask("start", { unit: "top.service" });
  await inUnits("sed -i /PartOf/d lost.service");
  assert.equal((await driver.ask("stop")).value, null);
  assert.equal((await machine.tryRun(["systemctl", "is-active", "lost"])).stdout, "inactive\n");
});

const SLOW = CLEANING.replace(": >", "sleep 1; : >");

test("G8: a cleanup whose failure does not matter is not killed at the deadline", async (t) => {
  const driver = await reserveLost(t, SLOW.replace("Post=", "Post=-"));
  await machine.run(["rm", "-f", "/run/closed"]);
  await driver.ask("start", { unit: "lost.service", deadline: 5000 });
  await until("the guard's report", () => driver.exits.length > 0);
  assert.equal((await driver.ask("kill")).value, null);
  assert.ok(await has("/run/closed"));
});

test("G8: nor is that of a part that has lost its PartOf=", async (t) => {
  const driver = await reserveLost(t, `[Unit]\nPartOf=top.service\n${SLOW}`, "top.service");
  await machine.run(["rm", "-f", "/run/closed"]);
  await driver.ask("start", { unit: "top.service", deadline: 20_000 });
  await inUnits("sed -i /PartOf/d lost.service");
  await driver.ask("reserve", { unit: "top.service", hard: true });
  await until("the guard's report", () => driver.exits.length > 0);
  assert.equal((await driver.ask("kill")).value, null);
  assert.ok(await has("/run/closed"));
});

test("G8: and a failure of that stop counts, also for the next daemon", async (t) => {
  const driver = await reserveLost(t, PART.replace(/ExecStop=.*/, "ExecStop=/bin/false"), "top.service");
  await driver.ask("start", { unit: "top.service" });
  await inUnits("sed -i /PartOf/d lost.service");
  assert.match(String((await driver.ask("stop")).value), /stop command of lost.service has failed/);
  await machine.run(["pkill", "-KILL", "-f", "unitdriver"]);
  const next = newDriver();
  assert.deepEqual((await next.ask("running")).value, ["group.unit"]);
  assert.equal((await next.ask("stop")).ok, false);
  await machine.run(["systemctl", "reset-failed"]);
  assert.equal((await next.ask("stop")).value, null);
});

test("G8: a part that has stopped in order may be removed", async (t) => {
  const driver = await reserveLost(t, PART, "top.service");
  await driver.ask("start", { unit: "top.service" });
  await machine.run(["systemctl", "stop", "lost"]);
  await until("its end to be seen", async () => !(await has("/run/leasehold-test/group.unit.stop-commands")));
  await inUnits("rm lost.service; sed -i /lost/d top.service");
  assert.equal((await driver.ask("stop")).value, null);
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
