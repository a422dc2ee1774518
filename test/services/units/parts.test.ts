/** What a unit brings up beside itself: timers, sockets and their jobs (G14). */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { test } from "node:test";
import { has, machine, newDriver, until } from "./machine.ts";

test("G14: what a unit's timer starts is a part, which may fail, and does not outlast the unit's crash", async () => {
  const [driver, unit] = [newDriver(), "front.service"];
  const write = (name: string, text: string) => machine.write(`/etc/systemd/system/${name}`, text);
  await write(unit, "[Unit]\nWants=late.timer broken.timer\n[Service]\nExecStart=/bin/sleep 999\n");
  for (const name of ["late", "broken"])
    await write(
      `${name}.timer`,
      `[Unit]\nRequires=${name}.service\n[Timer]\nOnActiveSec=100ms\nAccuracySec=1ms\n`,
    );
  await write("late.service", "[Service]\nExecStart=/bin/sleep 998\nTimeoutStartSec=1h\n");
  await write("broken.service", "[Service]\nType=oneshot\nExecStart=/bin/false\nExecStopPost=/bin/false\n");
  const shown = async (name: string, what = "ActiveState") =>
    (await machine.run(["systemctl", "show", "--value", `-p${what}`, name])).trim();
  await driver.ask("reserve", { unit, hard: true });
  assert.equal(await shown("late", "TimeoutStartUSec"), "1h");
  for (const end of ["stop", "kill"]) {
    assert.equal((await driver.ask("start", { unit })).value, null);
    await until("both", async () => (await shown("late")) + (await shown("broken")) === "activefailed");
    await machine.run(["systemd-run", "-qu", "bound", `-pPartOf=${unit}`, "sleep", "997"]);
    await machine.run(["systemctl", "kill", "-sKILL", unit]);
    await until("the crash", () => driver.exits.length > 0);
    assert.match(driver.exits.pop()!.why, /its unit failed/);
    assert.equal((await driver.ask(end)).value, null);
    assert.deepEqual([await shown("bound"), await shown("late.timer")], ["inactive", "inactive"]);
    await machine.run(["systemctl", "start", "late"]);
    assert.equal(await shown("late", "MainPID"), "0");
  }
});

test("G14: the further jobs of a unit's timer are named until they are parts too", async () => {
  const [driver, unit] = [newDriver(), "shop.service"];
  const write = (name: string, text: string) => machine.write(`/etc/systemd/system/${name}`, text);
  const task = "[Service]\nType=oneshot\nExecStart=/bin/true\n";
  await write(
    unit,
    "[Unit]\nWants=night.timer dump.timer weekly.target door.socket\nOnFailure=safe.service\n" +
      "[Service]\nExecStart=/bin/sleep 999\n",
  );
  await write("night.timer", `[Unit]\nPartOf=${unit}\n[Timer]\nOnActiveSec=1h\nUnit=night.target\n`);
  await write("dump.timer", `[Unit]\nPartOf=${unit}\n[Timer]\nOnActiveSec=1h\n`);
  await write("sweep.timer", "[Timer]\nOnActiveSec=1h\n");
  await write("door.socket", `[Unit]\nPartOf=${unit}\n[Socket]\nListenStream=/run/door\nAccept=yes\n`);
  await write("night.target", "[Unit]\nWants=bill.service\n");
  await write(
    "dump.service",
    `[Unit]\nOnSuccess=prune.service tell@%n.service\nRequires=copy.service\n${task}`,
  );
  for (const [binding, named] of [
    [
      "",
      [
        "bill.service",
        "copy.service",
        "door@CONNECTION.service",
        "prune.service",
        "safe.service",
        "weekly.target",
      ],
    ],
    [`PartOf=${unit}`, []],
  ] as const) {
    await write("safe.service", `[Unit]\n${binding}\n[Service]\nExecStart=/bin/sleep 999\n`);
    await write("weekly.target", `[Unit]\n${binding}\nWants=sweep.timer\n`);
    for (const job of ["bill", "copy", "door@", "prune", "sweep"])
      await write(`${job}.service`, `[Unit]\n${binding}\n${task}`);
    await machine.run(["systemctl", "daemon-reload"]);
    assert.deepEqual((await driver.ask("arms", { unit })).value, named);
  }
});

test("G14: a job's scope ends with the member, and its containers and transient services are named", async () => {
  const [driver, unit] = [newDriver(), "batch.service"];
  const write = (name: string, text: string) => machine.write(`/etc/systemd/system/${name}`, text);
  await write(unit, "[Unit]\nWants=batch-step.timer\n[Service]\nExecStart=/bin/sleep 999\n");
  await write("batch-step.timer", "[Timer]\nOnActiveSec=100ms\nAccuracySec=1ms\n");
  await write("batch-step.service", "[Service]\nType=oneshot\nExecStart=/bin/sh /run/step\n");
  await machine.write(
    "/run/step",
    "systemd-run --scope sleep 996\nsystemd-run --wait true\ndocker run image\n",
  );
  await driver.ask("reserve", { unit });
  assert.deepEqual((await driver.ask("delegations", { unit })).value, [
    "docker run image",
    "systemd-run --wait true",
  ]);
  const runs = async () => (await machine.tryRun(["pgrep", "-f", "bin/sleep 996"])).status === 0;
  assert.equal((await driver.ask("start", { unit })).value, null);
  await until("the step", runs);
  assert.equal((await driver.ask("stop")).value, null);
  assert.equal(await runs(), false);
});

test("G14: the package's server that a unit's task starts is named, unless the boot starts it", async () => {
  const server = "[Service]\nExecStart=/bin/sleep 999\n";
  await machine.write(
    "/usr/lib/systemd/system/head.service",
    `[Unit]\nWants=prepare.service systemd-journald.service\nAfter=prepare.service\n${server}`,
  );
  await machine.write(
    "/usr/lib/systemd/system/prepare.service",
    "[Unit]\nOnSuccess=tail.service\n[Service]\nType=oneshot\nExecStart=/bin/true\n",
  );
  await machine.write("/usr/lib/systemd/system/tail.service", server);
  assert.deepEqual((await newDriver().ask("left-servers", { unit: "head.service" })).value, [
    "prepare.service",
    "tail.service",
  ]);
});

const SLOW_RELOAD = "/etc/systemd/system-generators/slow";

for (const binding of ["PartOf", "BindsTo"])
  test(`G14: a stop and the guard kill the connections of a unit's socket that have ${binding}=`, async () => {
    const [driver, unit] = [newDriver(), "gate.service"];
    const write = (name: string, text: string) => machine.write(`/etc/systemd/system/${name}`, text);
    await write(unit, "[Unit]\nWants=guest.socket\n[Service]\nExecStart=/bin/sleep 999\n");
    await write("guest.socket", `[Unit]\nPartOf=${unit}\n[Socket]\nListenStream=/run/guest\nAccept=yes\n`);
    const deaf = `[Service]\nExecStart=/bin/sh -c 'trap "" TERM; exec sleep 994'\n`;
    await write("guest@.service", `[Unit]\n${binding}=${unit}\n${deaf}`);
    await machine.run(["systemctl", "daemon-reload"]);
    const runs = async () => (await machine.tryRun(["pgrep", "-fx", "sleep 994"])).status === 0;
    const isOpen = async () =>
      (await machine.tryRun(["systemctl", "is-active", "guest.socket"])).status === 0;
    await driver.ask("reserve", { unit });
    const connect = async () => {
      assert.equal((await driver.ask("start", { unit, deadline: 5000, renewed: true })).value, null);
      await machine.run(["perl", "-MIO::Socket::UNIX", "-e", 'IO::Socket::UNIX->new("/run/guest") or die']);
      await until("the connection", runs);
    };
    await connect();
    assert.equal((await driver.ask("stop", { timeout: 1000 })).value, null);
    assert.equal(await runs(), false);
    await connect();
    await machine.run(["systemctl", "kill", "-sKILL", unit]);
    await until("the crash", () => driver.exits.length > 0);
    assert.equal((await driver.ask("stop")).value, null);
    assert.deepEqual([await runs(), await isOpen()], [false, false]);
    await connect();
    // The guard needs no answer of systemd.
    await machine.run(["mkdir", "-p", dirname(SLOW_RELOAD)]);
    await machine.write(SLOW_RELOAD, "#!/bin/sh\n: >/run/reloading\nwhile [ -e $0 ]; do sleep 0.1; done\n");
    const reload = `chmod +x ${SLOW_RELOAD}; rm -f /run/reloading; systemctl daemon-reload >/dev/null 2>&1 &`;
    await machine.run(["sh", "-c", reload]);
    await until("the reload", () => has("/run/reloading"));
    await machine.run(["pkill", "-STOP", "-f", "unitdriver"]);
    await until("the end of the connection", async () => !(await runs())).finally(() =>
      machine.run(["rm", SLOW_RELOAD]),
    );
  });

test("G14: a connection gets the stopTimeout, and none of its stop commands outlasts the stop", async () => {
  const [driver, unit] = [newDriver(), "upload.service"];
  const write = (name: string, text: string) => machine.write(`/etc/systemd/system/${name}`, text);
  await write(unit, "[Unit]\nWants=file.socket\n[Service]\nExecStart=/bin/sleep 999\n");
  await write("file.socket", `[Unit]\nPartOf=${unit}\n[Socket]\nListenStream=/run/file\nAccept=yes\n`);
  await machine.write(
    "/run/save",
    "trap 'sleep 1; : >/run/saved; exit' TERM; : >/run/open; sleep 993 & wait",
  );
  const after = "ExecStopPost=-/bin/sleep 992\n".repeat(4);
  await write("file@.service", `[Unit]\nPartOf=${unit}\n[Service]\nExecStart=/bin/sh /run/save\n${after}`);
  const connect = async () => {
    await machine.run(["perl", "-MIO::Socket::UNIX", "-e", 'IO::Socket::UNIX->new("/run/file") or die']);
    await until("the connection", () => has("/run/open"));
  };
  await machine.run(["systemctl", "start", "file.socket"]);
  await connect();
  assert.match(String((await driver.ask("findings", { unit })).value), /system-file\.slice runs already/);
  const kill = "for i in 1 2 3 4 5 6; do systemctl kill -sKILL 'file@*'; sleep 0.2; done";
  const isEmpty = async () => !/runs already/.test(String((await driver.ask("findings", { unit })).value));
  await until("its end", () => machine.tryRun(["sh", "-c", kill]).then(isEmpty));
  await machine.run(["rm", "/run/open"]);
  assert.equal((await driver.ask("start", { unit })).value, null);
  await connect();
  assert.equal((await driver.ask("stop", { timeout: 6000 })).value, null);
  const left = await machine.run([
    "systemctl",
    "list-units",
    "--plain",
    "--no-legend",
    "--state=deactivating",
  ]);
  assert.deepEqual([await has("/run/saved"), left], [true, ""]);
});

test("G14: the texts of a connection and of a stop script are read", async () => {
  const [driver, unit] = [newDriver(), "texts.service"];
  const write = (name: string, text: string) => machine.write(`/etc/systemd/system/${name}`, text);
  const server = "[Service]\nExecStart=/bin/sleep 999\n";
  await write(
    unit,
    `[Unit]\nWants=text.socket systemd-exporter.service\n${server}ExecStartPost=/bin/sh /run/after up\n` +
      "ExecStopPost=/bin/sh /run/after down\n",
  );
  await write("text.socket", `[Unit]\nPartOf=${unit}\n[Socket]\nListenStream=/run/text\nAccept=yes\n`);
  await write("text@.service", `[Unit]\nPartOf=${unit}\n[Service]\nExecStart=/bin/env docker run image\n`);
  await machine.write("/run/after", "systemctl start sorry\nsystemd-run sleep 1\nsystemctl start $NEXT\n");
  for (const name of ["sorry", "systemd-exporter"]) await write(`${name}.service`, server);
  assert.deepEqual((await driver.ask("arms", { unit })).value, ["sorry.service", "systemd-exporter.service"]);
  assert.deepEqual((await driver.ask("delegations", { unit })).value, [
    "systemd-run sleep 1",
    "systemctl start $NEXT",
    "/bin/env docker run image",
  ]);
});

test("G14: a unit is refused if its part has systemd start a server", async () => {
  const [driver, unit] = [newDriver(), "whole.service"];
  const write = (name: string, text: string) => machine.write(`/etc/systemd/system/${name}`, text);
  await write(unit, "[Unit]\nWants=piece.service\n[Service]\nExecStart=/bin/sleep 999\n");
  await write("aside.service", "[Service]\nExecStart=/bin/sleep 995\n");
  const call = "until /bin/systemctl is-active aside; do /bin/systemctl start aside; done; sleep 999";
  await write(
    "piece.service",
    `[Unit]\nPartOf=${unit}\n[Service]\nExecStartPre=sleep 1\nExecStart=sh -c "${call}"\n`,
  );
  await machine.run(["systemctl", "daemon-reload"]);
  await driver.ask("reserve", { unit });
  const { value } = await driver.ask("start", { unit });
  await until("its refusal", () => value !== null || driver.exits.length > 0);
  assert.match(String(value ?? driver.exits[0]!.why), /it has systemd run aside\.service/);
});

test("G14: so it is at any later start of the part, and whenever its own text spells the call out", async () => {
  const unit = "late.service";
  const spec = { type: "unit", name: "group.unit", unit, startTimeout: 4000 };
  const write = (name: string, text: string) => machine.write(`/etc/systemd/system/${name}`, text);
  const calls = "while test -e /run/go; do /bin/systemctl start aside; sleep 1; done";
  await write("aside.service", "[Service]\nExecStart=/bin/sleep 995\n");
  await machine.write("/opt/hidden", `fork and system("${calls}"); sleep 999`);
  await machine.write("/opt/spelt", `until test -e /run/go; do sleep 1; done; ${calls}`);
  for (const [start, order, isAdopted] of [
    ["perl /opt/hidden", "systemctl restart latepart", false],
    ["perl /opt/hidden", "systemctl restart late", true],
    ["perl /opt/hidden\nKillMode=process", "systemctl restart latepart", false],
    ["sh /opt/spelt", "true", false],
  ] as const) {
    await write(unit, "[Unit]\nWants=latepart.service\n[Service]\nExecStart=/bin/sleep 999\n");
    await write("latepart.service", `[Unit]\nPartOf=${unit}\n[Service]\nExecStart=${start}\n`);
    await machine.run(["sh", "-c", "rm -f /run/go; systemctl daemon-reload"]);
    let driver = newDriver();
    await driver.ask("reserve", { unit });
    assert.equal((await driver.ask("start", { spec })).value, null);
    await machine.run(["sleep", "5"]);
    if (isAdopted) {
      await machine.run(["pkill", "-KILL", "-f", "unitdriver"]);
      driver = newDriver();
      assert.equal((await driver.ask("start", { spec })).value, null);
      await machine.run(["sleep", "1"]);
    }
    await machine.tryRun(["sh", "-c", `touch /run/go; ${order}`]);
    const isRefusal = ({ why }: { why: string }) => /it has systemd run aside\.service/.test(why);
    await until(`its refusal after ${order}`, () => driver.exits.some(isRefusal));
    await driver.ask("kill");
    await machine.run(["sh", "-c", "pkill -KILL -f 'unitdrive[r]'; systemctl stop aside"]);
  }
});

test("a task keeps its shorter start timeout, and is named if the unit requires it", async () => {
  const [driver, unit] = [newDriver(), "warm.service"];
  const write = (name: string, text: string) => machine.write(`/etc/systemd/system/${name}`, text);
  await write(
    "cache.service",
    `[Unit]\nPartOf=${unit}\n[Service]\nType=oneshot\nTimeoutStartSec=1\nExecStart=/bin/sleep 999\n`,
  );
  for (const [tie, answer] of [
    ["Wants", /^null$/],
    ["Requires", /requires cache\.service, which has failed/],
  ] as const) {
    await write(
      unit,
      `[Unit]\n${tie}=cache.service\nAfter=cache.service\n[Service]\nExecStart=/bin/sleep 999\n`,
    );
    await machine.run(["systemctl", "daemon-reload"]);
    await driver.ask("reserve", { unit });
    assert.match(String((await driver.ask("start", { unit })).value), answer);
    assert.equal((await driver.ask("stop")).value, null);
  }
  await machine.run([
    "sh",
    "-c",
    "sed -i /Timeout/d /etc/systemd/system/cache.service; systemctl daemon-reload",
  ]);
  await driver.ask("reserve", { unit });
  assert.match(await machine.run(["systemctl", "show", "-PTimeoutStartUSec", "cache"]), /^\d+s/);
});
