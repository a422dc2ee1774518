/** Scripts and commands that have systemd run their service (G14). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { machine, newDriver, property, until } from "./machine.ts";
import { CALLS, command, DELEGATING, INSTEAD, isRunning, MARKING, SYSTEMCTL, script } from "./members.ts";

test("G14: a script that has systemd run its service is refused, and the unit is not left running", async () => {
  const { ok, value } = await newDriver().ask("start", await script(...DELEGATING));
  assert.equal(ok, false);
  assert.match(String(value), INSTEAD);
  assert.equal(await property("ActiveState"), "inactive");
});

test("G14: so is a script that uses systemd-run, though it keeps a helper in its cgroup", async () => {
  const start = "systemd-run -p Type=exec sleep 1234; sleep 1000 > /dev/null &  :";
  const spec = await script(start, "systemctl stop 'run-*.service'", "pgrep -fx '.*bin/sleep 1234'");
  const { value } = await newDriver().ask("start", spec);
  assert.match(String(value), /it has systemd run run-.*write the program itself/);
  assert.equal(await isRunning(".*bin/sleep 1234"), false);
});

test("G14: so is a script that kills the unit's daemon itself, while systemd is slow to stop the unit", async () => {
  await machine.write(
    "/etc/systemd/system/slow.service",
    "[Service]\nType=exec\nExecStart=sleep 2345\nExecStopPost=sleep 1\n",
  );
  const spec = await script("systemctl start slow", "pkill -fx 'sleep 2345'", "pgrep -fx 'sleep 2345'");
  assert.match(String((await newDriver().ask("start", spec)).value), /write \{unit: slow\.service\}/);
  assert.equal(await isRunning("sleep 2345"), false);
});

test("G14: so is a script whose unit could also have begun by a path unit, or with the boot", async () => {
  await machine.write("/etc/systemd/system/demo.path", "[Path]\nPathExists=/run/never\n");
  await machine.run(["sh", "-c", "systemctl enable --no-reload demo; systemctl daemon-reload"]);
  await machine.run(["systemctl", "start", "demo.path"]);
  const [start, ...rest] = DELEGATING;
  const { value } = await newDriver().ask(
    "start",
    await script(`sleep 1000 > /dev/null & ${start}`, ...rest),
  );
  await machine.run(["systemctl", "stop", "demo.path"]);
  assert.match(String(value), INSTEAD);
  assert.equal(await property("ActiveState"), "inactive");
});

for (const [what, type, seconds, helper] of [
  ["its service", "simple", 2346, ""],
  ["its service beside a helper", "simple", 2346, "sleep 1000 >/dev/null &"],
  ["a lasting task", "oneshot", 2346, ""],
  ["a brief task", "oneshot", 3, "sleep 1000 >/dev/null &"],
] as const)
  test(`G14: a script that starts ${what} by a watched file ${seconds < 20 ? "runs" : "is refused"}`, async (t) => {
    await machine.write("/etc/systemd/system/watched.path", "[Path]\nPathChanged=/run/watched\n");
    const unit = `[Unit]\nStartLimitBurst=0\n[Service]\nType=${type}\nExecStart=sleep ${seconds}\n`;
    await machine.write("/etc/systemd/system/watched.service", unit);
    await machine.run(["sh", "-c", ": >/run/watched; systemctl daemon-reload; systemctl start watched.path"]);
    t.after(() => machine.run(["sh", "-c", "rm -f /run/on; systemctl stop watched.path watched"]));
    const begun = "until pgrep -fx 'sleep 2346'; do sleep 0.02; done";
    const start = `: >/run/watched; ${helper} ${seconds < 20 ? "sleep 0.2" : begun}; : >/run/on`;
    const spec = await script(start, "rm -f /run/on; systemctl stop watched", "[ -e /run/on ]");
    const { ok, value } = await newDriver().ask("start", spec);
    assert.equal(ok, seconds < 20, String(value));
    if (!ok) assert.match(String(value), /watched\.service/);
    assert.equal(await isRunning("sleep 2346"), false);
  });

test("G14: so is one whose watched file sets off a task that wants its service", async (t) => {
  const write = (unit: string, text: string) => machine.write(`/etc/systemd/system/${unit}`, text);
  await write("pull.path", "[Path]\nPathChanged=/run/pull\n");
  await write("pull.service", "[Unit]\nWants=pulled.service\n[Service]\nType=oneshot\nExecStart=true\n");
  await write("pulled.service", "[Service]\nExecStart=sleep 2347\n");
  await machine.run(["sh", "-c", ": >/run/pull; systemctl daemon-reload; systemctl start pull.path"]);
  t.after(() => machine.run(["systemctl", "stop", "pull.path", "pulled"]));
  const runs = "pgrep -fx 'sleep 2347'";
  const start = `: >/run/pull; sleep 1000 >/dev/null & until ${runs}; do sleep 0.02; done`;
  const { value } = await newDriver().ask("start", await script(start, "systemctl stop pulled", runs));
  assert.match(String(value), /write \{unit: pulled\.service\}/);
});

test("G14: with hard proofs, such a script runs", async () => {
  assert.equal((await newDriver().ask("start", await script(...DELEGATING, "hard"))).ok, true);
  assert.equal(await property("ActiveState"), "active");
});

test("G14: a script without a process runs, also if a unit begins beside it", async () => {
  const driver = newDriver();
  assert.equal((await driver.ask("start", await script(...MARKING))).ok, true);
  assert.equal(await machine.run(["cat", "/run/calls"]), "status\nstart\n");
  await driver.ask("stop");
  const [start, ...rest] = MARKING;
  const unit = "[Service]\nExecStart=sleep 5432\n[Install]\nWantedBy=multi-user.target\n";
  await machine.write("/etc/systemd/system/needed.service", unit);
  await machine.run(["systemctl", "enable", "--now", "needed"]);
  assert.equal(
    (await driver.ask("start", await script(`${start}; systemctl restart needed`, ...rest))).ok,
    true,
  );
  await driver.ask("stop");
  assert.deepEqual([driver.exits, await isRunning("sleep 5432")], [[], true]);
});

for (const [how, call] of [
  ["its daemon starts a unit later", `(sleep 2; ${CALLS}; sleep 100) > /dev/null & :`],
  ["it starts a unit that its stop leaves running", CALLS],
  ["it has enabled that unit first", `systemctl enable demo; ${CALLS}`],
])
  test(`G14: a script fails if ${how}`, async () => {
    await machine.run(["systemctl", "disable", "demo"]);
    const [driver, [start, ...rest]] = [newDriver(), MARKING];
    await driver.ask("start", await script(`${start}; ${call}`, ...rest));
    await until("its refusal", () => driver.exits.length > 0);
    assert.match(driver.exits[0]!.why, INSTEAD);
    assert.equal((await driver.ask("kill")).ok, true);
  });

for (const [unit, text, end] of [
  ["front.service", "[Unit]\nRequires=demo.service\n[Service]\nExecStart=sleep 100\n", ":"],
  ["soon.timer", "[Timer]\nOnActiveSec=1ms\nAccuracySec=1ms\nUnit=demo.service\n", ":"],
  ["some.target", "[Unit]\nWants=demo.service\n", "sleep 2; exit 5"],
] as const)
  test(`G14: with hard proofs, what a script has started by ${unit} ends with it`, async () => {
    await machine.write(`/etc/systemd/system/${unit}`, text);
    await machine.run(["systemctl", "disable", "demo"]);
    const [driver, [start, ...rest]] = [newDriver(), MARKING];
    await driver.ask(
      "start",
      await script(`${start}; ${CALLS.replace("demo", unit)}; ${end}`, ...rest, "hard"),
    );
    await until("its unit", async () => (await property("ActiveState")) === "active");
    await driver.ask("stop");
    assert.equal(await property("ActiveState"), "inactive");
  });

/** Starts a script whose monitor starts a unit from then on. */
async function startHealing(proofs: string, calls = CALLS) {
  await machine.run(["systemctl", "disable", "demo"]);
  const [driver, [start, stop, status]] = [newDriver(), MARKING];
  await machine.run(["sh", "-c", `${stop}; rm -f /run/heal /run/healed`]);
  const monitor = `${status} || exit 3; [ ! -e /run/heal ] || { ${calls}; : > /run/healed; }`;
  const { spec } = await script(start, stop, monitor, proofs);
  await driver.ask("start", { spec: { ...spec, monitor: { ...spec.monitor, every: 200 } } });
  await machine.write("/run/heal", "");
  return driver;
}

test("G14: a script fails if its monitor starts a unit", async () => {
  const driver = await startHealing("any");
  await until("its refusal", () => driver.exits.length > 0);
  assert.match(driver.exits[0]!.why, INSTEAD);
  await driver.ask("kill");
});

test("G14: so it does if that unit is transient", async () => {
  const driver = await startHealing(
    "any",
    "/bin/systemd-run -u check -qGP sleep 1; /bin/systemd-run -u healer sh -c 'sleep 1234' -P",
  );
  await until("its refusal", () => driver.exits.length > 0);
  assert.match(driver.exits[0]!.why, /has systemd run healer/);
  await driver.ask("kill");
});

test("G14: with hard proofs, that unit ends with the script", async () => {
  const driver = await startHealing("hard");
  await until("the calls", async () => (await machine.tryRun(["test", "-e", "/run/healed"])).status === 0);
  await driver.ask("stop");
  assert.equal(await property("ActiveState"), "inactive");
});

test("G14: such a unit runs on while another unit requires it", async () => {
  await machine.run(["systemctl", "disable", "demo"]);
  const [driver, [start, ...rest]] = [newDriver(), MARKING];
  await driver.ask("start", await script(`${start}; ${CALLS}`, ...rest, "hard"));
  // The call lasts as long as that start, so no load hides whose it is.
  await machine.run(["systemd-run", "-pRequires=demo.service", "-pExecStartPre=sleep 2", "sleep", "100"]);
  await driver.ask("stop");
  assert.equal(await property("ActiveState"), "active");
});

test("G14: a resource that is restarted by hand fails without waiting for its next monitor", async () => {
  const daemon =
    "setsid sleep 4321 > /dev/null 2>&1 < /dev/null & echo $! > /run/pid; until pgrep -fx 'sleep 4321'; do :; done";
  const spec = await script(
    `[ -e /run/pid ] || { ${daemon}; }`,
    "pkill -fx 'sleep 4321'; rm -f /run/pid",
    "[ -e /run/pid ]",
  );
  const driver = newDriver();
  await driver.ask("start", spec);
  await machine.run([
    "sh",
    "-c",
    `old=$(cat /run/pid); (setsid sleep 4321 > /dev/null 2>&1 < /dev/null &)
    until [ $(pgrep -cfx 'sleep 4321') = 2 ]; do :; done; kill $old`,
  ]);
  await until("its failure", () => driver.exits.length > 0);
  assert.match(driver.exits[0]!.why, /sleep was restarted outside Leasehold/);
  await driver.ask("start", spec);
  assert.match(await machine.run(["sh", "-c", "cat /proc/$(pgrep -fx 'sleep 4321')/cgroup"]), /group\.unit/);
});

test("G14: a command that starts a unit fails, and the unit does not run", async () => {
  const driver = newDriver();
  const lines = {
    "unit=demo; systemctl --quiet start $unit; sleep 1000": INSTEAD,
    "/bin/systemctl start demo.service; sleep 1000": INSTEAD,
    [`${SYSTEMCTL} start demo`]: INSTEAD,
    "systemd-run --wait sleep 1234": /write the program itself/,
    "/bin/systemd-run --wait sleep 1234": /write the program itself/,
  };
  for (const [line, why] of Object.entries(lines)) {
    await driver.ask("start", command(line));
    await until(line, () => driver.exits.length > 0);
    assert.match(driver.exits.pop()!.why, why, line);
    assert.equal(await property("ActiveState"), "inactive", line);
    assert.equal(await isRunning(".*bin/sleep 1234"), false, line);
    await driver.ask("kill");
  }
});

test("G14: so does a command whose text names no unit, also long after its start", async () => {
  const driver = newDriver();
  const calls = {
    [`${SYSTEMCTL} start demo`]: INSTEAD,
    [`${SYSTEMCTL} --no-block start other.target`]: INSTEAD,
    "/bin/systemd-run -p Type=exec sleep 1234": /write the program itself/,
  };
  await machine.write("/etc/systemd/system/other.target", "[Unit]\nWants=demo.service\n");
  for (const [call, why] of Object.entries(calls)) {
    // A busy machine may hide one call from the watcher.
    await machine.write("/run/tool", `sleep 0.2; for i in 1 2 3; do ${call}; sleep 5; done`);
    await driver.ask("start", { spec: { ...command('T=tool; . "/run/$T"').spec, startTimeout: 150 } });
    await until(call, () => driver.exits.length > 0);
    assert.match(driver.exits.pop()!.why, why, call);
    await driver.ask("kill");
    assert.equal(await property("ActiveState"), "inactive", call);
  }
});

test("G14: so does a command or script that has a timer start its service later", async () => {
  const driver = newDriver();
  const timers = () => machine.run(["systemctl", "list-units", "--no-legend", "run-*.timer", "later.*"]);
  for (const options of ["--on-active=1h", "--on-calendar=*:*:* -u later --timer-property=AccuracySec=1ms"]) {
    await driver.ask("start", command(`/bin/systemd-run ${options} sleep 1234; sleep 1000`));
    await until(options, () => driver.exits.length > 0);
    assert.match(driver.exits.pop()!.why, /\.timer, .*write the program itself/);
    await driver.ask("kill");
    assert.deepEqual([await timers(), await isRunning(".*bin/sleep 1234")], ["", false]);
  }
  const [start, stop, status] = MARKING;
  const later = await script(`${start}; systemd-run --on-active=1h sleep 1234`, stop, status);
  assert.match(String((await driver.ask("start", later)).value), /\.timer, .*write the program itself/);
  assert.equal(await timers(), "");
});

test("G14: so does one that starts an installed timer of a server, and the timer is stopped", async () => {
  await machine.write("/etc/systemd/system/late.timer", "[Timer]\nOnActiveSec=1h\nUnit=demo.service\n");
  await machine.run(["systemctl", "disable", "demo"]);
  const driver = newDriver();
  // A busy machine may hide one call from the watcher.
  await driver.ask("start", command(`for i in 1 2 3; do ${SYSTEMCTL} start late.timer; sleep 5; done`));
  await until("its refusal", () => driver.exits.length > 0);
  const advice = /run late\.timer, demo\.service, .*write a unit with Wants=late\.timer/;
  const isArmed = async () => (await machine.tryRun(["systemctl", "is-active", "late.timer"])).status === 0;
  assert.match(driver.exits[0]!.why, advice);
  await driver.ask("kill");
  assert.equal(await isArmed(), false);
  const [start, ...rest] = MARKING;
  const arming = await script(`${start}; for i in 1 2 3; do ${SYSTEMCTL} start late.timer; done`, ...rest);
  const { value } = await driver.ask("start", arming);
  const story =
    "cat /run/calls; journalctl -o short-monotonic -u late.timer; systemctl is-active late.timer; :";
  assert.match(
    String(value),
    advice,
    `${value} ${driver.troubles} ${await machine.run(["sh", "-c", story])}`,
  );
  assert.equal(await isArmed(), false);
});

test("G14: so does one that enables the timer, or starts it through a target or a task", async () => {
  const write = (unit: string, text: string) => machine.write(`/etc/systemd/system/${unit}`, text);
  await write("chore.timer", "[Timer]\nOnActiveSec=1h\n[Install]\nWantedBy=timers.target\n");
  await write("chore.service", "[Service]\nType=oneshot\nExecStart=/bin/true\n");
  await write("chores.target", "[Unit]\nWants=chore.timer\n");
  await write("arm.service", "[Service]\nType=oneshot\nExecStart=/bin/systemctl start chore.timer\n");
  const driver = newDriver();
  const [start, ...rest] = MARKING;
  const calling = (call: string) =>
    script(`${start}; for i in 1 2 3; do ${SYSTEMCTL} ${call}; done`, ...rest);
  for (const call of ["start chores.target", "start arm", "enable --now chore.timer"]) {
    assert.match(String((await driver.ask("start", await calling(call))).value), /run chore\.timer, /, call);
    assert.notEqual((await machine.tryRun(["systemctl", "is-active", "chore.timer"])).status, 0, call);
    await driver.ask("stop");
  }
  await write("inetd.socket", "[Socket]\nListenStream=/run/inetd\nAccept=yes\n");
  await write("inetd@.service", "[Service]\nExecStart=/bin/cat\n");
  await write("all.timer", "[Timer]\nOnActiveSec=1h\nUnit=chores.target\n");
  for (const trigger of ["inetd.socket", "all.timer"]) {
    const { value } = await driver.ask("start", await calling(`start ${trigger}`));
    assert.match(String(value), new RegExp(`has systemd run ${trigger}, where`));
    await driver.ask("stop");
  }
  const hard = await script(`${start}; ${SYSTEMCTL} start chore.timer`, ...rest, "hard");
  assert.equal((await driver.ask("start", hard)).ok, true, "with hard proofs");
  await driver.ask("stop");
  // The node looks once more for links after the stop.
  await machine.run(["sh", "-c", "sleep 1; systemctl enable --now chore.timer"]);
  assert.equal(
    (await driver.ask("start", await calling("restart chore.timer"))).ok,
    true,
    "the machine's own",
  );
  await machine.run(["systemctl", "disable", "--now", "chore.timer"]);
});

test("G14: a command fails if its task pulls a server in", async (t) => {
  // As Debian's PostgreSQL: a generator has enabled the server for a parent that is disabled.
  const once = "[Service]\nType=oneshot\nExecStart=true\n";
  await machine.write("/etc/systemd/system/migrate.service", `[Unit]\nOnSuccess=my\\x2dapp.target\n${once}`);
  await machine.write("/etc/systemd/system/my\\x2dapp.target", "[Unit]\nRequires=parent.service\n");
  await machine.write("/etc/systemd/system/parent.service", once);
  await machine.run(["systemctl", "add-wants", "--runtime", "parent.service", "demo.service"]);
  t.after(() => machine.run(["rm", "-r", "/run/systemd/system/parent.service.wants"]));
  const driver = newDriver();
  await driver.ask("start", command("systemctl start migrate; sleep 1000"));
  await until("its failure", () => driver.exits.length > 0);
  assert.match(driver.exits[0]!.why, INSTEAD);
  assert.equal(await property("ActiveState"), "inactive");
});

for (const start of [
  "systemctl start demo 2>&1",
  "sh /run/service demo start",
  "U=demo; systemctl start $U",
  'for u in demo; do systemctl start "$u"; done',
  "systemctl reload-or-restart $(echo demo)",
  "A=de; V=start; systemctl $V $A'mo'",
  "systemd-run -u other sleep 3481",
])
  test(`G14: a command fails if its task runs ${start}`, async () => {
    await machine.write("/run/service", "systemctl $2 $1");
    await machine.write("/run/prepare", `#!/bin/sh\nsystemctl start getty@.service\n${start}\n`);
    await machine.write(
      "/etc/systemd/system/prepare.service",
      "[Service]\nType=oneshot\nExecStart=sh /run/prepare\n",
    );
    const driver = newDriver();
    await driver.ask("start", command("systemctl start prepare; sleep 1000"));
    await until("its failure", () => driver.exits.length > 0);
    assert.match(driver.exits[0]!.why, /it has systemd run (demo|other)\.service/);
    assert.deepEqual([await property("ActiveState"), await isRunning(".*sleep 3481")], ["inactive", false]);
  });

test("a service that another program asks for runs on beside a task whose call has a variable", async (t) => {
  const write = (unit: string, text: string) => machine.write(`/etc/systemd/system/${unit}`, text);
  const after = (file: string) => `until [ -e /run/${file} ]; do sleep 0.1; done`;
  await machine.write("/run/long", `sleep 3; : >/run/begun; ${after("asked")}; U=demo; systemctl start $U`);
  await write("long.service", "[Service]\nType=oneshot\nExecStart=sh /run/long\n");
  // Its call lasts as long as its start, so no load hides that.
  await write("strange.service", "[Service]\nExecStartPre=sleep 2\nExecStart=sleep 3485\n");
  const ofPuppet = `${after("begun")}; systemctl start strange; : >/run/asked`;
  await machine.run(["systemd-run", "-u", "puppet", "sh", "-c", ofPuppet]);
  t.after(() => machine.run(["systemctl", "stop", "strange", "long"]));
  const driver = newDriver();
  const { spec } = command("systemctl start long; sleep 1000");
  await driver.ask("start", { spec: { ...spec, startTimeout: 60_000 } });
  await until("its failure", () => driver.exits.length > 0);
  assert.match(driver.exits[0]!.why, /it has systemd run demo\.service, where/);
  assert.equal(await isRunning("sleep 3485"), true);
});

test("a command's task may want a socket of the machine, and report its failure", async (t) => {
  const write = (unit: string, text: string) => machine.write(`/etc/systemd/system/${unit}`, text);
  await write("own.socket", "[Socket]\nListenStream=/run/own.sock\n[Install]\nWantedBy=sockets.target\n");
  await write("own.service", "[Service]\nExecStart=sleep 3483\n");
  await write("alert@.service", "[Service]\nExecStart=sleep 3484\n");
  await write(
    "tidy.service",
    "[Unit]\nWants=own.socket\nOnFailure=alert@%n.service\n[Service]\nType=oneshot\nExecStart=false\n",
  );
  await machine.run(["systemctl", "enable", "--now", "own.socket"]);
  t.after(() =>
    machine.run(["sh", "-c", "systemctl disable own.socket; systemctl stop own.socket own 'alert@*'"]),
  );
  const driver = newDriver();
  await driver.ask(
    "start",
    command("systemctl start tidy; until [ -e /run/enough ]; do sleep 0.1; done; exit 9"),
  );
  await until("the alert", () => isRunning("sleep 3484"));
  await machine.run(["sh", "-c", "systemctl start own; : > /run/enough"]);
  await until("its end", () => driver.exits.length > 0);
  assert.match(driver.exits[0]!.why, /status 9/);
  assert.deepEqual([await isRunning("sleep 3483"), await isRunning("sleep 3484")], [true, true]);
});

test("G14: a unit that starts another unit fails", async () => {
  const calls = "while :; do systemctl start demo; sleep 5; done";
  await machine.write("/etc/systemd/system/wrapper.service", `[Service]\nExecStart=sh -c '${calls}'\n`);
  const driver = newDriver();
  const { ok, value } = await driver.ask("start", { unit: "wrapper.service" });
  if (ok) await until("its failure", () => driver.exits.length > 0);
  assert.match(ok ? driver.exits[0]!.why : String(value), INSTEAD);
  // Until its stop, it repeats the call.
  assert.equal((await driver.ask("stop")).value, null);
  assert.equal(await property("ActiveState"), "inactive");
});

test("a command may ask about a unit that an operator starts beside it, and restart it if it is enabled", async () => {
  const driver = newDriver();
  await machine.run(["systemctl", "enable", "demo"]);
  const tool = `until ${SYSTEMCTL} is-active demo; do sleep 0.05; done; ${SYSTEMCTL} restart demo; exit 9`;
  await machine.write("/run/tool", tool);
  await driver.ask("start", command('T=tool; . "/run/$T"'));
  await machine.run(["systemctl", "start", "demo"]);
  await until("its end", () => driver.exits.length > 0);
  assert.match(driver.exits[0]!.why, /status 9/);
  assert.equal(await property("ActiveState"), "active");
});

test("a command may ask systemd, and restart a unit that the machine runs anyway", async () => {
  await machine.run(["systemctl", "enable", "--now", "demo"]);
  const driver = newDriver();
  await driver.ask("start", command("systemctl is-active demo && systemctl restart demo && exit 9"));
  await until("its end", () => driver.exits.length > 0);
  assert.match(driver.exits[0]!.why, /status 9/);
  assert.equal(await property("ActiveState"), "active");
});

test("G14: a script is also refused for the unit of its own name, which its probe has reserved", async () => {
  await machine.write("/etc/systemd/system/thing.service", "[Service]\nExecStart=sleep 3456\n");
  const spec = await script(
    `${SYSTEMCTL} start thing`,
    `${SYSTEMCTL} stop thing`,
    `${SYSTEMCTL} is-active thing`,
  );
  const driver = newDriver();
  await driver.ask("probe", spec);
  await machine.run(["systemctl", "daemon-reload"]);
  assert.match(String((await driver.ask("start", spec)).value), /write \{unit: thing\.service\}/);
  assert.equal(await isRunning("sleep 3456"), false);
});

test("G14: a script of 0.5.0 that relies on its guard must start anew, and its text may forbid that", async () => {
  const driver = newDriver();
  const refusals = async (order: object) => (await driver.ask("untried", order)).value;
  const own = await script(...MARKING);
  assert.deepEqual([await refusals(own), await refusals({ ...own, hard: true })], [[null], []]);
  await machine.run(["systemctl", "start", "demo"]);
  assert.match(String(await refusals(await script(...DELEGATING))), INSTEAD);
  assert.deepEqual(await refusals(command("systemctl start demo; sleep 9")), ["demo.service"]);
  const at = Date.now();
  await machine.run(["systemd-run", "--unit=unexplained", "sleep", "100"]);
  assert.match(String(await refusals({ ...command("opaque"), at })), /unexplained\.service/);
  assert.deepEqual(await refusals({ ...command("opaque"), at: at + 3_600_000 }), []);
});

test("G14: a script fails if it asks for a site's unit without [Install] that runs already", async (t) => {
  await machine.write("/etc/systemd/system/bare.service", "[Service]\nExecStart=sleep 3487\n");
  await machine.run(["systemctl", "start", "bare"]);
  t.after(() => machine.run(["systemctl", "stop", "bare"]));
  const [driver, [start, ...rest]] = [newDriver(), MARKING];
  await driver.ask("start", await script(`${start}; ${CALLS.replace("demo", "bare")}`, ...rest));
  await until("its refusal", () => driver.exits.length > 0);
  assert.match(driver.exits[0]!.why, /write \{unit: bare\.service\}/);
});

test("G14: systemd-run is not taken for a user's if its program has the option --user", async () => {
  const call =
    "for i in 1 2 3; do $(echo /usr/bin/systemd-)run perl -e sleep -- --user mysql; sleep 0.1; done";
  const [start, ...rest] = MARKING;
  const runs = () => isRunning(".*perl -e sleep -- --user mysql");
  const driver = newDriver();
  await driver.ask("start", await script(`${call}; ${start}`, ...rest, "hard"));
  assert.equal(await runs(), true);
  await driver.ask("stop");
  assert.equal(await runs(), false);
  await driver.ask("start", command(`${call}; sleep 2; ${call}; sleep 1000`));
  await until("its refusal", () => driver.exits.length > 0);
  assert.match(driver.exits[0]!.why, /it has systemd run run-/);
});
