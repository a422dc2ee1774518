/** A script that answers by its own stop gives an order only by the operator's word (G14). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { has, machine, newDriver, property, startUserManager, until } from "./machine.ts";
import { CALLS, command, MARKING, SYSTEMCTL, script } from "./members.ts";
import { install, LISTED, ORDERS_DEMO, thrice, withoutWord } from "./orders.ts";

const [SYSTEMD, OBJECT] = ["org.freedesktop.systemd1", "/org/freedesktop/systemd1/unit/demo_2eservice"];

for (const [what, start, reason] of [
  ["starts a disabled unit", CALLS, ORDERS_DEMO],
  ["starts it by --machine", thrice("systemctl -M root@ start demo"), ORDERS_DEMO],
  // systemd refuses to isolate that unit, which spares the machine.
  ["isolates it", thrice("systemctl isolate demo.service"), ORDERS_DEMO],
  [
    "calls its object",
    thrice(`busctl call ${SYSTEMD} ${OBJECT} ${SYSTEMD}.Unit Start s replace`),
    ORDERS_DEMO,
  ],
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
  const order = { ...(await withoutWord(thrice(calls.join("; ")))), renewed: true };
  assert.equal((await driver.ask("start", order)).value, null);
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

test("G14: work in another's tmux is an order, and in the member's own it is none", async (t) => {
  if ((await machine.tryRun(["tmux", "-V"])).status !== 0) return t.skip("no tmux");
  await machine.run(["systemd-run", "-p", "Type=forking", "tmux", "-L", "other", "new", "-d", "sleep 3488"]);
  t.after(() => machine.tryRun(["tmux", "-L", "other", "kill-server"]));
  const inServer = (name: string): string => thrice(`tmux -L ${name} new -d sleep 3487`);
  const besideItsOwn = `tmux -L mine new -d sleep 3487; ${thrice('tmux -L other run-s -b "sleep 3487"')}`;
  await machine.write("/run/hides", `system q(${besideItsOwn})`);
  await install("perl /run/hides");
  const driver = newDriver();
  const [other, mine] = ["/tmp/tmux-0/other", "tmux new -d sleep 3487"];
  for (const start of [
    inServer("other"),
    thrice("tmux -L other send-keys later Enter"),
    `ln -sfn /tmp /run/linked; ${thrice("tmux -S /run/linked/tmux-0/other send-keys later Enter")}`,
    thrice("tmux -L other run-shell -b -d 1000 true"),
    thrice("tmux -L other display -p '#(true)'"),
    null,
    `${mine}; ${thrice(`TMUX=${other},0,0 tmux neww -d sleep 3487`)}`,
    `tmux -S /run/other new -d sleep 3487; ${thrice(`tmux -S ${other} neww -d sleep 3487`)}`,
  ]) {
    const order = start === null ? LISTED : await withoutWord(start);
    assert.match(String((await driver.ask("start", order)).value), /it calls "tmux", .*--force/);
    assert.equal((await driver.ask("stop")).value, null);
  }
  await driver.ask("start", command(`${thrice("tmux -L other send-keys later Enter")}; sleep 1000`));
  await until("the command's refusal", () => driver.exits.some(({ why }) => why.includes("it has tmux run")));
  assert.equal((await driver.ask("stop")).value, null);
  const opening = "for i in $(seq 20); do tmux -L other neww -d sleep 3486; sleep 0.2; done";
  await machine.run(["systemd-run", "sh", "-c", opening]);
  const answer = await driver.ask("start", await withoutWord(`${inServer("own")}; tmux -L own send-keys a`));
  assert.equal(answer.value, null, "while a stranger opens windows");
  // The next test's daemon would inherit an open start, and could take those windows for its work.
  assert.equal((await driver.ask("stop")).value, null);
});

test("G14: a call of tmux counts although the watcher had no processor while it ran", async (t) => {
  if ((await machine.tryRun(["tmux", "-V"])).status !== 0) return t.skip("no tmux");
  await machine.run(["systemd-run", "-p", "Type=forking", "tmux", "-L", "busy", "new", "-d", "sleep 3488"]);
  t.after(() => machine.tryRun(["tmux", "-L", "busy", "kill-server"]));
  const signal = (name: string): string => `pkill -${name} -x call-watcher`;
  const driver = newDriver();
  const start = `sleep 1; ${signal("STOP")}; (sleep 0.5; ${signal("CONT")}) & tmux -L busy neww -d sleep 3487; wait`;
  const { value } = await driver.ask("start", await withoutWord(start));
  await until("the refusal", () => value !== null || driver.exits.length > 0);
  assert.match(String(value ?? driver.exits[0]?.why), /it calls "tmux"/);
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
  const byVariable = await withoutWord(
    thrice("STY=$(ls /run/screen/S-root | grep ops) screen perl -e sleep -- -m"),
  );
  assert.match(String((await driver.ask("start", byVariable)).value), /"screen"/);
  assert.equal((await driver.ask("stop")).value, null);
  assert.equal((await driver.ask("start", await withoutWord(besideItsOwn("own")))).value, null);
});

test("G14: so it does for a job that atd begins before the node can set it aside", async () => {
  await machine.run(["systemctl", "start", "atd"]);
  // The pause lets the watcher see the call.
  const { spec } = await withoutWord(`pkill -STOP ^node; { sleep 0.5; echo sleep 3485; } | $(echo a)t now
    until pgrep -fx 'sleep 3485'; do sleep 0.1; done; pkill -CONT ^node`);
  const answer = await newDriver().ask("start", { spec: { ...spec, mayNotQueue: true } });
  assert.match(String(answer.value), /it calls "at"/);
});
