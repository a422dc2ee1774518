/** A stop has failed if systemd has dropped one of its commands, or hides that one has failed (G8). */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { EXPORT, prepare } from "./exports.ts";
import { has, machine, newDriver, until } from "./machine.ts";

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
  ["in a unit that forks", excusing(EXPORT.replace("oneshot", "forking"), "exit 6", "5 6")],
  ["before a reload", `${excusing(CLEANING, "exit 1", "1")}ExecStopPost=/bin/systemctl daemon-reload\n`],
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

test("G8: without hard proofs, that setting is believed", async (t) => {
  const driver = await reserveLost(t, excusing(EXPORT, "exit 1", "1"));
  await driver.ask("reserve", { unit: "lost.service" });
  await driver.ask("start", { unit: "lost.service" });
  assert.equal((await driver.ask("stop")).value, null);
});

test("G8: a hidden failure outlasts a reload that has erased the result while no daemon ran", async (t) => {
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

test("G8: CollectMode= hides none either, and a crash before it is not blamed on stopTimeout", async (t) => {
  const failing = CLEANING.replace(/Post=.*/, "Post=/bin/false");
  const driver = await reserveLost(t, `[Unit]\nCollectMode=inactive-or-failed\n${failing}`);
  await driver.ask("start", { unit: "lost.service" });
  await machine.run(["systemctl", "kill", "--kill-whom=main", "--signal=KILL", "lost"]);
  assert.match(String((await driver.ask("stop")).value), /has failed .*write ExecStopPost=-COMMAND$/);
  await machine.run(["systemctl", "reset-failed"]);
  assert.equal((await driver.ask("stop")).value, null);
});

for (const [what, start, isFailed, cleanup = "/bin/false"] of [
  ["that exits with one of systemd's own codes", "/bin/sh -c 'exit 203'", true],
  ["that exits with the same code as that", "/bin/sh -c 'exit 240'", true, "/bin/sh -c 'exit 240'"],
  ["whose program is missing", "/usr/bin/missing", false],
  ["whose environment is missing", "/bin/true\nEnvironmentFile=/missing", false],
  ["with a journal of its own, whose user is missing", "/bin/true\nUser=missing\nLogNamespace=own", false],
  ["whose user is missing", "/bin/true\nUser=missing", false],
] as const)
  test(`G8: the failed cleanup of a server ${what} ${isFailed ? "counts" : "does not count"}`, async (t) => {
    const driver = await reserveLost(
      t,
      `[Service]\nType=notify\nExecStart=${start}\nExecStopPost=${cleanup}\n`,
    );
    await driver.ask("start", { unit: "lost.service" });
    assert.equal((await driver.ask("stop")).ok, !isFailed);
    await machine.run(["systemctl", "reset-failed"]);
    assert.equal((await driver.ask("stop")).value, null);
  });

test("G8: a failed rm is a failed stop if it keeps a cleanup from running", async (t) => {
  const driver = await reserveLost(t, CLEANING.replace("Post=", "Post=/bin/rm /run/missing\nExecStopPost=-"));
  await driver.ask("start", { unit: "lost.service" });
  assert.match(String((await driver.ask("stop")).value), /stop command of lost.service has failed/);
  await machine.run(["systemctl", "reset-failed"]);
  assert.equal((await driver.ask("stop")).value, null);
});

test("G8: a failed cleanup counts after a restart by hand, which may hide a failed stop", async (t) => {
  await machine.run(["mkdir", "-p", "/run/release"]);
  const driver = await reserveLost(t, `${CLEANING}WorkingDirectory=/run/release\n`);
  await driver.ask("start", { unit: "lost.service" });
  await machine.run(["sh", "-ec", "sleep 1.5; rmdir /run/release; systemctl restart lost"]);
  await until(
    "its failure",
    async () => (await machine.tryRun(["systemctl", "is-failed", "lost"])).status === 0,
  );
  assert.match(String((await driver.ask("stop")).value), /stop command of lost.service has failed/);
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
  const isKept = ["systemctl", "is-active", "kept-by-leasehold@lost.service.target"];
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

test("G8: a former part that has ended is freed, and its next run outlasts the member", async (t) => {
  const driver = await reserveLost(
    t,
    "[Unit]\nPartOf=top.service\n[Service]\nExecStart=/bin/sleep 1000\n",
    "top.service",
  );
  await driver.ask("start", { unit: "top.service" });
  await inUnits("sed -i /PartOf/d lost.service; sed -i /lost/d top.service");
  await driver.ask("reserve", { unit: "top.service", hard: true });
  await machine.run(["systemctl", "stop", "lost"]);
  await until("its release", async () => !(await has("/etc/systemd/system/lost.service.d")));
  await machine.run(["sh", "-ec", "systemctl daemon-reload; systemctl start lost"]);
  assert.equal((await driver.ask("stop")).value, null);
  assert.equal((await machine.tryRun(["systemctl", "is-active", "lost"])).stdout, "active\n");
});

for (const end of ["stop", "deadline", "stop that follows at once"])
  test(`G8: a timer that has ceased to be a part ends at the member's ${end}`, async (t) => {
    const timer = "[Unit]\nPartOf=top.service\n[Timer]\nOnActiveSec=1h\n";
    await machine.write("/etc/systemd/system/lost.timer", timer);
    t.after(() => inUnits("systemctl stop lost.timer; rm lost.timer"));
    const driver = await reserveLost(t, "[Service]\nType=oneshot\nExecStart=/bin/true\n", "top.service");
    const review = () => driver.ask("reserve", { unit: "top.service", hard: true });
    await inUnits("sed -i s/lost.service/lost.timer/ top.service");
    await review();
    assert.equal((await driver.ask("start", { unit: "top.service", deadline: 12_000 })).ok, true);
    await inUnits("sed -i /PartOf/d lost.timer; sed -i /lost/d top.service");
    if (end !== "stop that follows at once") await review();
    const isArmed = async () => (await machine.tryRun(["systemctl", "is-active", "lost.timer"])).status === 0;
    assert.ok(await isArmed());
    if (end === "deadline") {
      await until("the timer's stop", async () => driver.exits.length > 0 && !(await isArmed()));
      assert.doesNotMatch(driver.exits[0]!.why, /has systemd run/, "a refusal stops it too");
    }
    assert.equal((await driver.ask("stop")).value, null);
    assert.equal(await isArmed(), false);
  });

for (const [what, change] of [
  ["an edit takes it out", "sed -i /lost/d top.service"],
  ["nothing else happens", null],
  ["an edit gives its job a step", "printf '[Unit]\\nWants=once.service\\n' >>lost.service"],
] as const)
  test(`R15: a timer that a skipped start has armed ends when ${what}`, async (t) => {
    await machine.write("/etc/systemd/system/lost.timer", "[Timer]\nOnActiveSec=1h\nUnit=lost.target\n");
    await machine.write(
      "/etc/systemd/system/lost.target",
      "[Unit]\nPartOf=top.service\nWants=lost.service\n",
    );
    t.after(() => inUnits("systemctl stop lost.timer; rm lost.timer lost.target"));
    const job = "[Unit]\nPartOf=top.service\n[Service]\nType=oneshot\nExecStart=/bin/true\n";
    const driver = await reserveLost(t, job, "top.service");
    const isArmed = async () => (await machine.tryRun(["systemctl", "is-active", "lost.timer"])).status === 0;
    const edit = (line: string) =>
      inUnits(line).then(() => driver.ask("reserve", { unit: "top.service", hard: true }));
    await edit("sed -i s/lost.service/lost.timer/ top.service");
    await driver.ask("start", { unit: "top.service" });
    await driver.ask("stop");
    // The node's own look may come between the two calls.
    const arming =
      "for i in 1 2; do systemctl restart top; systemctl is-active lost.timer && exit; done; exit 1";
    await machine.run(["sh", "-c", arming]);
    if (change === null) await until("its stop", async () => !(await isArmed()));
    else await edit(change);
    assert.equal(await isArmed(), false);
  });

test("R15: a standby warns of a timer that refuses its stop", async (t) => {
  await machine.write(
    "/etc/systemd/system/lost.timer",
    "[Unit]\nRefuseManualStop=yes\n[Timer]\nOnActiveSec=1h\n",
  );
  t.after(() =>
    inUnits("sed -i /Refuse/d lost.timer; systemctl daemon-reload; systemctl stop lost.timer; rm lost.timer"),
  );
  const driver = await reserveLost(
    t,
    "[Unit]\nPartOf=top.service\n[Service]\nType=oneshot\nExecStart=/bin/true\n",
    "top.service",
  );
  await inUnits("sed -i s/lost.service/lost.timer/ top.service");
  await driver.ask("reserve", { unit: "top.service", hard: true });
  await machine.run(["systemctl", "restart", "top"]);
  await until("the warning", () =>
    driver.troubles.some((text) => text.startsWith("lost.timer stays active")),
  );
});

test("R15: a timer that a target upholds ends too", async (t) => {
  await machine.write(
    "/etc/systemd/system/lost.timer",
    "[Unit]\nPartOf=top.service\n[Timer]\nOnActiveSec=1h\n",
  );
  await machine.write("/etc/systemd/system/lost.target", "[Unit]\nPartOf=top.service\nUpholds=lost.timer\n");
  t.after(() => inUnits("systemctl stop lost.target lost.timer; rm lost.timer lost.target"));
  const driver = await reserveLost(t, "[Service]\nType=oneshot\nExecStart=/bin/true\n", "top.service");
  await inUnits("sed -i s/lost.service/lost.target/ top.service");
  await driver.ask("reserve", { unit: "top.service", hard: true });
  await inUnits("systemctl restart top; sed -i /lost/d top.service");
  await driver.ask("reserve", { unit: "top.service", hard: true });
  const { stdout } = await machine.tryRun(["systemctl", "is-active", "lost.target", "lost.timer"]);
  assert.equal(stdout, "inactive\ninactive\n");
});

for (const bond of ["Wants", "BindsTo"])
  test(`R15: a timer that has passed to a service of the boot by ${bond}= goes on`, async (t) => {
    await machine.write("/etc/systemd/system/lost.timer", "[Timer]\nOnActiveSec=1h\n");
    const own = `[Unit]\n${bond}=lost.timer\n[Service]\nExecStart=sleep 1000\n[Install]\nWantedBy=multi-user.target\n`;
    t.after(() =>
      inUnits("systemctl disable --now own; systemctl stop lost.timer; rm lost.timer own.service"),
    );
    const driver = await reserveLost(t, "[Service]\nType=oneshot\nExecStart=/bin/true\n", "top.service");
    await inUnits("sed -i s/lost.service/lost.timer/ top.service");
    await driver.ask("reserve", { unit: "top.service", hard: true });
    await machine.write("/etc/systemd/system/own.service", own);
    await inUnits("sed -i /lost/d top.service; systemctl enable --now own");
    await driver.ask("reserve", { unit: "top.service", hard: true });
    assert.equal(await machine.run(["systemctl", "is-active", "lost.timer"]), "active\n");
  });

test("R15: so does that of a unit which has left the document", async (t) => {
  await machine.write(
    "/etc/systemd/system/lost.timer",
    "[Unit]\nPartOf=top.service\n[Timer]\nOnActiveSec=1h\n",
  );
  t.after(() => inUnits("systemctl stop top lost.timer; rm lost.timer"));
  const driver = await reserveLost(t, "[Service]\nType=oneshot\nExecStart=/bin/true\n", "top.service");
  await inUnits("sed -i s/lost.service/lost.timer/ top.service");
  await driver.ask("start", { unit: "top.service" });
  await driver.ask("reserve", { unit: "demo.service", name: "group.other" });
  await driver.ask("stop");
  await inUnits("systemctl daemon-reload; systemctl start top");
  await driver.ask("reserve", { unit: "demo.service", name: "group.other" });
  assert.equal(await machine.run(["systemctl", "is-active", "lost.timer"]), "active\n");
});
