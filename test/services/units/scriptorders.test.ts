/** A member that answers by its own stop orders a unit only by the operator's word (G14). */
import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { has, machine, newDriver, property, startUserManager, until } from "./machine.ts";
import { CALLS, MARKING, NAME, SYSTEMCTL, script } from "./members.ts";

type Driver = ReturnType<typeof newDriver>;

const ORDERS_DEMO = /it has systemd start demo\.service, .*--force on this node if its stop ends all/;
/** A busy machine may hide one call from the watcher. */
const thrice = (call: string): string => `for i in 1 2 3; do ${call}; sleep 0.2; done`;

async function withoutWord(start: string, status: string = MARKING[2]) {
  const { spec } = await script(`${MARKING[0]}; ${start}`, MARKING[1], status, "hard");
  return { spec: { ...spec, mayNotOrder: true, monitor: { ...spec.monitor, every: 500 } } };
}

afterEach(() => machine.tryRun(["sh", "-c", "rm -f /run/on /run/now; systemctl disable --runtime demo"]));

for (const [what, start, reason] of [
  ["starts a disabled unit", CALLS, ORDERS_DEMO],
  ["starts it and then fails", `${CALLS}; exit 1`, ORDERS_DEMO],
  ["enables it first", `${SYSTEMCTL} enable --now demo; ${CALLS}`, ORDERS_DEMO],
  ["enables it until the reboot", thrice("systemctl enable --runtime --now demo"), ORDERS_DEMO],
  [
    "links it to a target of the boot, and starts that",
    `cd /etc/systemd/system; ln -s ../demo.service multi-user.target.wants; systemctl daemon-reload; ` +
      thrice("systemctl start multi-user.target"),
    ORDERS_DEMO,
  ],
  ["enables it by its path", thrice("systemctl enable --now /etc/systemd/system/demo.service"), ORDERS_DEMO],
  ["waits for a unit that it makes", thrice("systemd-run --wait sleep 0.3"), /"systemd-run"/],
] as const)
  test(`G14: a script with hard proofs is refused if it ${what}`, async () => {
    const driver = newDriver();
    assert.match(String((await driver.ask("start", await withoutWord(start))).value), reason);
    assert.equal((await driver.ask("stop")).value, null);
    assert.equal(await property("ActiveState"), "inactive");
  });

test("G14: so is one that asks a user's systemd", async (t) => {
  const uid = await startUserManager(t);
  if (uid === null) return;
  const call = `setpriv --reuid=${uid} env XDG_RUNTIME_DIR=/run/user/${uid} systemctl --user start absent`;
  const answer = await newDriver().ask("start", await withoutWord(thrice(call)));
  assert.match(String(answer.value), /"systemctl --user"/);
});

for (const [who, start, status] of [
  ["daemon", `(until [ -e /run/now ]; do sleep 0.1; done; ${CALLS}) >/dev/null 2>&1 &`, MARKING[2]],
  ["monitor", ":", `[ -e /run/on ] && { [ ! -e /run/now ] || ${CALLS}; }`],
] as const)
  test(`G14: so is one whose ${who} starts a unit later`, async () => {
    const driver = newDriver();
    assert.equal((await driver.ask("start", await withoutWord(start, status))).value, null);
    await machine.write("/run/now", "");
    await until("the refusal", () => driver.exits.length > 0);
    assert.match(driver.exits[0]!.why, ORDERS_DEMO);
    assert.equal(driver.exits[0]!.cause, "unguarded");
    assert.equal((await driver.ask("stop")).value, null);
    assert.equal(await property("ActiveState"), "inactive");
  });

test("G14: a stop that overtakes the start reports its order", async () => {
  const driver = newDriver();
  const started = driver.ask("start", await withoutWord(`${CALLS}; : > /run/now; sleep 1000`));
  await until("the order", () => has("/run/now"));
  assert.equal((await driver.ask("stop")).value, null);
  await started;
  assert.deepEqual(
    driver.exits.map(({ cause }) => cause),
    ["unguarded"],
  );
});

test("a script with hard proofs may restart a unit of the boot, and make a scope", async () => {
  await machine.run(["systemctl", "enable", "--now", "demo"]);
  // The times of links are coarse.
  await sleep(100);
  const calls = [
    "systemctl restart demo",
    "systemctl start absent network.target",
    "systemd-run --scope true",
  ];
  const driver = newDriver();
  assert.equal((await driver.ask("start", await withoutWord(thrice(calls.join("; "))))).value, null);
  await sleep(3000);
  assert.deepEqual(driver.exits, []);
});

test("G14: apply asks for the word if the text of such a script shows an order", async () => {
  const driver = newDriver();
  async function faultOf(start: string, hard = true): Promise<unknown> {
    await script(start, ":", ":");
    return (await driver.ask("task-fault", { member: "{lsb: thing}", hard })).value;
  }
  assert.match(
    String(await faultOf("systemctl start demo")),
    /start demo\.service, .*add --force if its stop/,
  );
  assert.match(String(await faultOf("systemd-run server")), /"systemd-run".*add --force/);
  assert.equal(await faultOf("systemctl start demo", false), null, "its start is tried out");
  assert.equal(await faultOf("systemctl try-restart demo"), null);
  await machine.run(["systemctl", "enable", "demo"]);
  await sleep(100);
  assert.equal(await faultOf("systemctl start demo"), null);
  await machine.write(
    "/etc/systemd/system/site.target",
    "[Unit]\nWants=demo.service\n[Install]\nWantedBy=multi-user.target\n",
  );
  await machine.run(["sh", "-c", "systemctl disable demo; systemctl enable site.target; sleep 0.1"]);
  assert.equal(await faultOf("systemctl start demo"), null, "the boot starts it through a target");
  await machine.run([
    "sh",
    "-c",
    "systemctl disable site.target; systemctl enable --runtime demo; sleep 0.1",
  ]);
  assert.match(String(await faultOf("systemctl start demo")), /start demo\.service/, "no boot starts it");
});

test("G14: also if the site has given that script the name of one for storage", async () => {
  await machine.write("/opt/nfs", "#!/bin/sh\ncase $1 in\nstart) systemctl start demo;;\nesac\n");
  await machine.run(["chmod", "+x", "/opt/nfs"]);
  const asked = { member: "{lsb: /opt/nfs}", hard: true };
  assert.match(
    String((await newDriver().ask("task-fault", asked)).value),
    /start demo\.service, .*add --force/,
  );
});

test("an init script may have systemd start the unit of its package, unless the site has changed it", async () => {
  const unit = "[Service]\nExecStart=sleep 1000\n";
  const driver = newDriver();
  await machine.write("/lib/systemd/system/thing.service", unit);
  await machine.run(["systemctl", "daemon-reload"]);
  const order = await withoutWord(thrice(`${SYSTEMCTL} start thing`));
  assert.equal((await driver.ask("start", order)).value, null);
  assert.equal((await driver.ask("stop")).value, null);
  await machine.run([
    "sh",
    "-c",
    "cd /etc/systemd/system; mkdir -p thing.service.d; echo [Unit] >thing.service.d/a.conf; systemctl daemon-reload",
  ]);
  assert.match(String((await driver.ask("start", order)).value), /start thing\.service/);
});

const WRAP = { type: "unit", name: NAME, unit: "wrap.service", startTimeout: 20_000, isHard: true };
const UNLISTED = { spec: WRAP };
const LISTED = { spec: { ...WRAP, mayNotOrder: true } };

async function install(start: string, head = ""): Promise<void> {
  const stop = "ExecStopPost=true";
  await machine.write(
    "/etc/systemd/system/wrap.service",
    `${head}[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=${start}\n${stop}\n`,
  );
  await machine.run(["systemctl", "daemon-reload"]);
}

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

test("G14: an enabled unit that the boot skips by a condition is no unit of the boot", async (t) => {
  await machine.write(
    "/etc/systemd/system/skipped.service",
    "[Unit]\nConditionPathExists=/run/on\nStartLimitIntervalSec=0\n[Service]\nExecStart=sleep 1000\n" +
      "[Install]\nWantedBy=default.target\n",
  );
  await machine.run(["systemctl", "enable", "--now", "skipped"]);
  t.after(() => machine.tryRun(["systemctl", "disable", "--now", "skipped"]));
  const calls = `: >/run/on; ${thrice(`${SYSTEMCTL} restart skipped`)}`;
  await machine.write("/run/hides", `system q(${calls})`);
  await install("perl /run/hides");
  const driver = newDriver();
  for (const order of [await withoutWord(calls), LISTED]) {
    assert.match(String((await driver.ask("start", order)).value), /start skipped\.service/);
    assert.equal((await driver.ask("stop")).value, null);
    assert.equal((await machine.tryRun(["systemctl", "is-active", "skipped"])).stdout.trim(), "inactive");
  }
  await machine.write("/run/hides", `system q(${thrice("systemctl start default.target")})`);
  assert.match(String((await driver.ask("start", LISTED)).value), /start skipped\.service/, "pulled in");
  await machine.run(["systemctl", "start", "skipped"]);
  assert.equal((await driver.ask("start", LISTED)).value, null, "it ran before");
});

test("G14: so is a pulled-in target with a condition, and a service that still waits for its turn", async (t) => {
  const write = (name: string, text: string) => machine.write(`/etc/systemd/system/${name}`, text);
  const [gate, boot] = ["[Unit]\nConditionPathExists=/run/on\n", "[Install]\nWantedBy=default.target\n"];
  await write("gate.target", gate);
  await write("waits.service", `${gate}After=above.service\n[Service]\nExecStart=sleep 1000\n`);
  t.after(() => machine.tryRun(["systemctl", "disable", "--now", "above", "gate.target", "waits"]));
  const driver = newDriver();
  for (const below of ["gate.target", "waits.service"]) {
    await write(
      "above.service",
      `[Unit]\nWants=${below}\n[Service]\nType=oneshot\nExecStart=sleep 1000\n${boot}`,
    );
    await machine.run(["sh", "-c", "systemctl stop above; systemctl enable above; sleep 0.1"]);
    const answer = await driver.ask("start", await withoutWord(thrice("systemctl start --no-block above")));
    assert.match(String(answer.value), new RegExp(`start ${below}`));
    assert.equal((await driver.ask("stop")).value, null);
  }
});

test("G14: so is a unit whose timer the boot skips", async (t) => {
  await machine.write(
    "/etc/systemd/system/demo.timer",
    "[Unit]\nConditionPathExists=/run/on\n[Timer]\nOnActiveSec=1d\n[Install]\nWantedBy=timers.target\n",
  );
  await machine.run(["sh", "-c", "systemctl enable --now demo.timer; sleep 0.1"]);
  t.after(() => machine.run(["systemctl", "disable", "demo.timer"]));
  assert.match(String((await newDriver().ask("start", await withoutWord(CALLS))).value), ORDERS_DEMO);
});

test("G14: so is a package's unit with a trigger, unless its start was queued before the member's", async (t) => {
  const write = (name: string, text: string) => machine.write(`/usr/lib/systemd/system/${name}`, text);
  await write("gated.timer", "[Timer]\nOnActiveSec=1d\n");
  await write("slow.service", "[Service]\nType=oneshot\nExecStart=sleep 1000\n");
  await write(
    "gated.service",
    "[Unit]\nConditionPathExists=!/run/off\nAfter=slow.service\nStartLimitIntervalSec=0\n" +
      "[Service]\nExecStart=sleep 1000\n[Install]\nWantedBy=default.target\n",
  );
  await machine.run(["sh", "-c", "systemctl enable gated; systemctl start gated.timer"]);
  t.after(() => machine.tryRun(["systemctl", "disable", "--now", "gated.timer", "gated", "slow"]));
  const calls = `${thrice("systemctl start --no-block gated")}; systemctl stop slow`;
  await machine.write("/run/hides", `system q(${calls})`);
  await install("perl /run/hides");
  for (const order of [await withoutWord(calls), LISTED]) {
    const driver = newDriver();
    assert.match(String((await driver.ask("start", order)).value), /start gated\.service/);
    assert.equal((await driver.ask("stop")).value, null);
    await machine.run(["systemctl", "start", "--no-block", "slow", "gated"]);
    assert.equal((await driver.ask("start", order)).value, null, "as during a boot");
    assert.equal((await driver.ask("stop")).value, null);
    await machine.run(["systemctl", "stop", "gated"]);
  }
});

test("G14: work in another's tmux is an order, and in the member's own it is none", async (t) => {
  if ((await machine.tryRun(["tmux", "-V"])).status !== 0) return t.skip("no tmux");
  await machine.run(["systemd-run", "-p", "Type=forking", "tmux", "-L", "other", "new", "-d", "sleep 3488"]);
  t.after(() => machine.tryRun(["tmux", "-L", "other", "kill-server"]));
  const inServer = (name: string): string => thrice(`tmux -L ${name} new -d sleep 3487`);
  const besideItsOwn = `tmux -L mine new -d sleep 3487; ${thrice('tmux -L other run-s -b "sleep 3487"')}`;
  await machine.write("/run/hides", `system q(${besideItsOwn})`);
  await install("perl /run/hides");
  const driver = newDriver();
  for (const order of [await withoutWord(inServer("other")), LISTED]) {
    assert.match(String((await driver.ask("start", order)).value), /it calls "tmux", .*--force/);
    assert.equal((await driver.ask("stop")).value, null);
  }
  const opening = "for i in $(seq 20); do tmux -L other neww -d sleep 3486; sleep 0.2; done";
  await machine.run(["systemd-run", "sh", "-c", opening]);
  const answer = await driver.ask("start", await withoutWord(inServer("own")));
  assert.equal(answer.value, null, "while a stranger opens windows");
});

test("G14: the same holds for screen, however its command is written", async (t) => {
  if ((await machine.tryRun(["sh", "-c", "command -v screen"])).status !== 0) return t.skip("no screen");
  await machine.run(["sh", "-c", "systemd-run screen -DmS ops sleep 3488; sleep 1"]);
  t.after(() => machine.tryRun(["screen", "-S", "ops", "-X", "quit"]));
  const besideItsOwn = (name: string): string =>
    `screen -dmS own sleep 3487; ${thrice(`screen -XS ${name} screen sleep 3487`)}`;
  const driver = newDriver();
  assert.match(String((await driver.ask("start", await withoutWord(besideItsOwn("ops")))).value), /"screen"/);
  assert.equal((await driver.ask("stop")).value, null);
  assert.equal((await driver.ask("start", await withoutWord(besideItsOwn("own")))).value, null);
});

test("G14: so it does for a job that atd begins before the node can set it aside", async () => {
  await machine.run(["systemctl", "start", "atd"]);
  // The pause lets the watcher see the call.
  const { spec } = await withoutWord(`pkill -STOP -x node; { sleep 0.5; echo sleep 3485; } | $(echo a)t now
    until pgrep -fx 'sleep 3485'; do sleep 0.1; done; pkill -CONT -x node`);
  const answer = await newDriver().ask("start", { spec: { ...spec, mayNotQueue: true } });
  assert.match(String(answer.value), /it calls "at"/);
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
