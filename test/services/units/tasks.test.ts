/** The tasks that a member has systemd run (G14). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { has, machine, newDriver, until } from "./machine.ts";
import { command, hasLogind, isRunning } from "./members.ts";

const WORK = "sleep 4712";
const TASK = `[Service]\nType=oneshot\nExecStart=sh -c 'trap "" TERM; ${WORK}; true'\n`;
const write = (unit: string, text: string) => machine.write(`/etc/systemd/system/${unit}`, text);
const isListed = async (task = "migrate"): Promise<boolean> =>
  (await machine.tryRun(["grep", "-rqs", "--include=*.tasks", `^${task}`, "/run"])).status === 0;

for (const call of ["migrate", "--no-block $(echo migrate)", "deploy"])
  test(`G14: the task of "systemctl start ${call}" ends with a command's stop`, async () => {
    await write("migrate.service", TASK);
    await write("deploy.service", `[Unit]\nWants=migrate.service\nAfter=migrate.service\n${TASK}`);
    const driver = newDriver();
    await driver.ask("start", command(`systemctl start ${call}; sleep 1000`));
    await until("the task", async () => (await isRunning(WORK)) && (await isListed()));
    assert.equal((await driver.ask("stop", { timeout: 1000 })).value, null);
    assert.equal(await isRunning(WORK), false);
  });

for (const [whose, member] of [
  ["command", command("systemctl start migrate; sleep 1000")],
  ["unit", { unit: "shop.service" }],
] as const)
  test(`G14: the guard ends the task of a ${whose} whose daemon is gone`, async () => {
    await machine.run(["rm", "-f", "/etc/systemd/system/migrate.service"]);
    await machine.write("/usr/lib/systemd/system/migrate.service", `${TASK}Restart=on-failure\n`);
    await write(
      "shop.service",
      "[Unit]\nWants=migrate.service\nAfter=migrate.service\n[Service]\nExecStart=sleep 1000\n",
    );
    await machine.run(["systemctl", "daemon-reload"]);
    const driver = newDriver();
    void driver.ask("start", { ...member, deadline: 5000, renewed: true }).catch(() => {});
    await until("the task", async () => (await isRunning(WORK)) && (await isListed()));
    await machine.run(["pkill", "-KILL", "-f", "unitdriver"]);
    const state = () => machine.run(["systemctl", "show", "-PActiveState", "migrate"]);
    await until("its end", async () => /^(inactive|failed)/.test(await state()));
    assert.equal(await isRunning(WORK), false);
  });

test("a short task finishes before the stop, and a run that a timer has started goes on", async (t) => {
  const waits = 'while pgrep -fx "sleep 999" || ! [ -e /run/go ]; do sleep 0.1; done';
  await write("migrate.service", `[Service]\nType=oneshot\nExecStart=sh -c '${waits}; : >/run/sent'\n`);
  await write("nightly.service", TASK);
  await write("nightly.timer", "[Timer]\nOnActiveSec=0\n[Install]\nWantedBy=timers.target\n");
  await machine.run(["systemctl", "enable", "--now", "nightly.timer"]);
  await until("the timer's run", () => isRunning(WORK));
  t.after(() => machine.run(["pkill", "-KILL", "-fx", WORK]));
  const driver = newDriver();
  await driver.ask("start", command("systemctl start --no-block nightly migrate; sleep 999"));
  await until("the tasks", async () => (await isRunning(WORK)) && (await isRunning("sleep 999")));
  await machine.write("/run/go", "");
  assert.equal((await driver.ask("stop", { timeout: 10_000 })).value, null);
  assert.deepEqual([await has("/run/sent"), await isRunning(WORK)], [true, true]);
});

for (const call of [
  `systemd-run -u migrate-now -pType=oneshot ${WORK}`,
  "systemctl start migrate-once",
  "systemctl start attempt",
])
  test(`G14: a stop also ends the work behind "${call}"`, async () => {
    await write("migrate-once.service", `${TASK}RemainAfterExit=yes\n`);
    await write(
      "attempt.service",
      "[Unit]\nOnFailure=migrate-once.service\n[Service]\nType=oneshot\nExecStart=false\n",
    );
    const driver = newDriver();
    await driver.ask("start", command(`/usr/bin/${call}; sleep 1000`));
    await until("the task", async () => (await isRunning(`.*${WORK}`)) && (await isListed()));
    assert.equal((await driver.ask("stop", { timeout: 1000 })).value, null);
    assert.equal(await isRunning(`.*${WORK}`), false);
  });

test("a unit that a task needs stays active once it has started", async () => {
  const brief = "[Service]\nType=oneshot\nExecStart=true\n";
  await write("migrate-setup.service", `${brief}RemainAfterExit=yes\n`);
  await write("brief.service", `[Unit]\nWants=migrate-setup.service\nAfter=migrate-setup.service\n${brief}`);
  const driver = newDriver();
  await driver.ask("start", command("systemctl start brief; sleep 998"));
  await until("the command", async () => (await isRunning("sleep 998")) && (await isListed()));
  assert.equal((await driver.ask("stop")).value, null);
  assert.equal(await machine.run(["systemctl", "is-active", "migrate-setup"]), "active\n");
});

test("the end of a task leaves a server running that requires it too", async (t) => {
  const unit = "migrate-shared.service";
  await write(unit, `[Service]\nType=oneshot\nExecStart=sh -c 'mkdir /run/first || ${WORK}'\n`);
  await write("other.service", `[Unit]\nRequires=${unit}\nAfter=${unit}\n[Service]\nExecStart=sleep 997\n`);
  await machine.run(["systemctl", "start", "other"]);
  t.after(() => machine.run(["systemctl", "stop", "other"]));
  const driver = newDriver();
  await driver.ask("start", command(`systemctl start ${unit}; sleep 1000`));
  await until("the task", async () => (await isRunning(WORK)) && (await isListed()));
  assert.equal((await driver.ask("stop", { timeout: 1000 })).value, null);
  assert.deepEqual([await isRunning(WORK), await isRunning("sleep 997")], [false, true]);
});

for (const how of ["stop", "guard"])
  test(`G14: the ${how} ends what a task has left in a login session`, async () => {
    const leaves = `setsid -f systemd-run --scope --slice=user.slice -u session-${how} ${WORK}`;
    const task = `migrate-${how}.service`;
    await write(task, `[Service]\nType=oneshot\nExecStart=${leaves}\nKillMode=process\n`);
    // systemd then keeps the task in its memory.
    await write(`${how}.target`, `[Unit]\nAfter=${task}\n`);
    await write(`${how}.service`, `[Unit]\nWants=${task}\nAfter=${task}\n[Service]\nExecStart=sleep 1000\n`);
    await machine.run(["systemctl", "start", `${how}.target`]);
    const driver = newDriver();
    await driver.ask("start", { unit: `${how}.service`, deadline: 5000, renewed: true });
    await until("the worker", () => isRunning(`/usr/bin/${WORK}`));
    if (how === "guard") {
      await machine.run(["pkill", "-KILL", "-f", "unitdriver"]);
      return until("its end", async () => !(await isRunning(`/usr/bin/${WORK}`)));
    }
    assert.equal((await driver.ask("stop")).value, null);
    assert.equal(await isRunning(`/usr/bin/${WORK}`), false);
  });

test("G14: a refused task with RemainAfterExit= leaves nothing in a login session", async () => {
  const leaves = `setsid -f systemd-run --scope --slice=user.slice -u session-once ${WORK}; sleep 1`;
  await write(
    "once.service",
    `[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStop=true\nExecStart=sh -c '${leaves}'\n`,
  );
  const driver = newDriver();
  await driver.ask("start", command("/usr/bin/systemctl start once; sleep 1000"));
  await until("the worker", () => isRunning(`/usr/bin/${WORK}`));
  await until(
    "the refusal",
    async () => (await machine.run(["systemctl", "show", "-PActiveState", "once"])) === "inactive\n",
  );
  await driver.ask("stop");
  assert.equal(await isRunning(`/usr/bin/${WORK}`), false);
});

test("a stop leaves a task for which another member's call waits", async () => {
  await write("migrate-both.service", TASK);
  const driver = newDriver();
  for (const name of ["one.app", "two.app"])
    await driver.ask("start", {
      spec: { ...command("/usr/bin/systemctl start migrate-both; sleep 1000").spec, name },
      name,
    });
  const calls = () => machine.run(["sh", "-c", "pgrep -cf '^/usr/bin/systemctl start migrate-both'; :"]);
  await until("both calls", async () => (await isRunning(WORK)) && Number(await calls()) === 2);
  await driver.ask("stop", { name: "one.app", timeout: 1000 });
  assert.ok(await isRunning(WORK));
  await driver.ask("stop", { name: "two.app", timeout: 1000 });
  assert.equal(await isRunning(WORK), false);
});

test("G14: the guard ends a task that a running unit has got by a reload", async () => {
  const server = "[Service]\nExecStart=sleep 1000\n";
  await write("deployed.service", server);
  await write("added.service", TASK);
  await newDriver().ask("start", { unit: "deployed.service", deadline: 5000, renewed: true });
  await write("deployed.service", `[Unit]\nRequires=added.service\nAfter=added.service\n${server}`);
  await machine.run(["sh", "-c", "systemctl daemon-reload; systemctl restart --no-block deployed"]);
  await until("the task", async () => (await isRunning(WORK)) && (await isListed("added")));
  await machine.run(["pkill", "-KILL", "-f", "unitdriver"]);
  await until("its end", async () => !(await isRunning(WORK)));
});

test("G14: a task's own call counts, in whatever language it is written", async () => {
  await machine.write("/run/calls.pl", 'sleep 1; system("systemctl", "start", "inner-$ARGV[0]");');
  await write("outer@.service", "[Service]\nType=oneshot\nExecStart=perl /run/calls.pl %i\n");
  await write("inner-task.service", TASK);
  await write(
    "inner-server.service",
    `[Service]\nExecStartPre=touch /run/served\nExecStartPre=sleep 0.2\nExecStart=${WORK}\n`,
  );
  const driver = newDriver();
  await driver.ask("start", command("systemctl start outer@task; sleep 1000"));
  await until("the task", async () => (await isRunning(WORK)) && (await isListed("inner")));
  await driver.ask("stop", { timeout: 1000 });
  assert.equal(await isRunning(WORK), false);

  await driver.ask("start", command("systemctl start outer@server; sleep 1000"));
  const state = () => machine.run(["systemctl", "show", "-PActiveState", "inner-server"]);
  await until(
    "its refusal",
    async () => (await has("/run/served")) && /^(inactive|failed)/.test(await state()),
  );
});

for (const how of ["stop", "guard"])
  test(`G14: the ${how} ends the member's run of a task that a timer of the boot starts too`, async () => {
    await write("yearly.service", TASK);
    await write("yearly.timer", "[Timer]\nOnCalendar=yearly\n[Install]\nWantedBy=timers.target\n");
    await machine.run(["systemctl", "enable", "--now", "yearly.timer"]);
    const driver = newDriver();
    await driver.ask("start", {
      ...command("systemctl start yearly; sleep 1000"),
      deadline: 5000,
      renewed: true,
    });
    await until("the task", () => isRunning(WORK));
    if (how === "stop") await driver.ask("stop", { timeout: 1000 });
    else await machine.run(["pkill", "-KILL", "-f", "unitdriver"]);
    await until("its end", async () => !(await isRunning(WORK)));
  });

test("G14: a server that a task enables is disabled again and refused", async () => {
  const atBoot = "[Install]\nWantedBy=multi-user.target\n";
  await write("cache.service", `[Service]\nExecStartPre=touch /run/cached\nExecStart=${WORK}\n${atBoot}`);
  await write("setup.service", "[Service]\nType=oneshot\nExecStart=systemctl enable --now cache\n");
  await newDriver().ask("start", command("systemctl start setup; sleep 1000"));
  const state = () => machine.run(["systemctl", "show", "-PActiveState,UnitFileState", "cache"]);
  await until(
    "its refusal",
    async () => (await has("/run/cached")) && /^(inactive|failed)\ndisabled/.test(await state()),
  );
});

test("G14: so is a server that follows a task which has outlasted startTimeout", async () => {
  await write("late.service", `[Service]\nExecStartPre=touch /run/late\nExecStart=${WORK}\n`);
  await write("slow.service", "[Unit]\nOnSuccess=late.service\n[Service]\nType=oneshot\nExecStart=sleep 5\n");
  await newDriver().ask("start", {
    spec: { ...command("systemctl start slow; sleep 1000").spec, startTimeout: 2000 },
  });
  const state = () => machine.run(["systemctl", "show", "-PActiveState", "late"]);
  await until(
    "its refusal",
    async () => (await has("/run/late")) && /^(inactive|failed)/.test(await state()),
  );
});

test("the questions about many members' tasks leave systemd the time to run them", async () => {
  await write("step@.service", "[Service]\nType=oneshot\nExecStart=true\n");
  const names = Array.from({ length: 16 }, (_, i) => `g${i}.app`);
  const driver = newDriver();
  const specOf = (name: string) => ({
    ...command(`/usr/bin/systemctl start step@${name}; exec sleep 996`).spec,
    name,
  });
  await Promise.all(names.map((name) => driver.ask("start", { name, spec: specOf(name) })));
  await until(
    "all",
    async () => Number(await machine.run(["sh", "-c", "pgrep -cfx 'sleep 996'; :"])) === names.length,
  );
  const stops = await Promise.all(names.map((name) => driver.ask("stop", { name })));
  assert.deepEqual(new Set(stops.map(({ value }) => value)), new Set([null]));
});

test("a unit of the boot that stays active is no task of a member that needs it", async () => {
  const stays = "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=true\n";
  await write("firewall.service", `${stays}[Install]\nWantedBy=multi-user.target\n`);
  await write("behind.service", "[Unit]\nWants=firewall.service\n[Service]\nExecStart=sleep 1000\n");
  await machine.run(["systemctl", "enable", "--now", "firewall"]);
  assert.equal((await newDriver().ask("start", { unit: "behind.service" })).value, null);
  assert.equal(await isListed("firewall"), false);
});

test("G14: a stop finds a task's session that has lost its timer slack", async () => {
  const leaves = `setsid -f systemd-run --scope --slice=user.slice -u session-fifo ${WORK}`;
  await machine.write(
    "/run/fifo.pl",
    `open(F, ">/proc/self/timerslack_ns"); print F 1000; close(F); system("${leaves}");`,
  );
  await write("fifo.service", "[Service]\nType=oneshot\nKillMode=process\nExecStart=perl /run/fifo.pl\n");
  const driver = newDriver();
  await driver.ask("start", command("systemctl start fifo; sleep 1000"));
  await until("the worker", () => isRunning(`/usr/bin/${WORK}`));
  await driver.ask("stop");
  assert.equal(await isRunning(`/usr/bin/${WORK}`), false);
});

test("G14: a task's login session is ordered for a shutdown", async (t) => {
  if (!(await hasLogind())) return t.skip("no logind");
  await machine.run(["systemd-run", "-u", "leaseholdd", "sleep", "1000"]);
  t.after(() => machine.tryRun(["systemctl", "stop", "leaseholdd"]));
  await write("login.service", `[Service]\nType=oneshot\nExecStart=su -c 'setsid -f ${WORK}'\n`);
  const driver = newDriver();
  await driver.ask("start", command("systemctl start login; sleep 1000"));
  await until(
    "the order",
    async () => (await machine.tryRun(["systemctl", "is-active", "leasehold-after-*"])).status === 0,
  );
  await driver.ask("stop");
  assert.equal(await isRunning(WORK), false);
});

test("G14: a member whose task uses a stranger's launcher is refused", async (t) => {
  if ((await machine.tryRun(["tmux", "-V"])).status !== 0) return t.skip("no tmux");
  await machine.run(["systemd-run", "-pType=forking", "tmux", "-L", "other", "new", "-d", "sleep 995"]);
  t.after(() => machine.tryRun(["tmux", "-L", "other", "kill-server"]));
  await write(
    "window.service",
    `[Service]\nType=oneshot\nExecStart=tmux -L other new -d ${WORK} \\; run "sleep 0.3"\n`,
  );
  const driver = newDriver();
  await driver.ask("start", command("systemctl start window; sleep 1000"));
  await until("its refusal", () => driver.exits.length > 0);
  assert.match(JSON.stringify(driver.exits), /it has tmux run/);
});

test("G14: a new member that calls a task of the site needs --force, unless that is its part", async () => {
  await write("called.service", TASK);
  const calls = "[Service]\nExecStartPre=systemctl start called\nExecStart=sleep 1000\n";
  await write("caller.service", calls);
  const driver = newDriver();
  const ofUnit = () => driver.ask("task-fault", { member: "{unit: caller.service}", unit: "caller.service" });
  const ofCommand = (task: string) =>
    driver.ask("task-fault", { member: `{name: c, command: [sh, -c, "systemctl start ${task}; sleep 9"]}` });
  assert.match(String((await ofCommand("called")).value), /task called.service.*--force/);
  assert.equal((await ofCommand("systemd-tmpfiles-clean")).value, null);
  assert.match(String((await ofUnit()).value), /PartOf=caller.service/);
  await write("called.service", `[Unit]\nPartOf=caller.service\n${TASK}`);
  await write("caller.service", `[Unit]\nWants=called.service\n${calls}`);
  await machine.run(["systemctl", "daemon-reload"]);
  assert.equal((await ofUnit()).value, null);
});

const BY_SU = `su -c 'setsid -f ${WORK}'`;

for (const [kind, lines] of [
  ["task", `Type=oneshot\nExecStart=${BY_SU}`],
  ["part", `Type=oneshot\nExecStart=${BY_SU}`],
  ["login", `Type=oneshot\nUser=root\nPAMName=login\nExecStart=setsid -f ${WORK}`],
])
  test(`G14: a session that a new ${kind} has opened before its tag ends, and a stranger's goes on`, async (t) => {
    if (!(await hasLogind())) return t.skip("no logind");
    const [unit, task] = [`site-${kind}.service`, `early-${kind}.service`];
    const server = "[Service]\nExecStart=sleep 1000\n";
    const stranger = (n: number) =>
      machine.run(["systemd-run", "--wait", "su", "-c", `setsid -f sleep ${n}`]);
    t.after(() => machine.tryRun(["pkill", "-fx", "sleep (993|994|4712)"]));
    await write(unit, server);
    const driver = newDriver();
    await driver.ask("start", { unit });
    await stranger(993);
    const tie = kind !== "task" ? `[Unit]\nPartOf=${unit}\n` : "";
    await write(task, `${tie}[Service]\n${lines}\n`);
    await write(unit, `[Unit]\nRequires=${task}\nAfter=${task}\n${server}`);
    await machine.run(["pkill", "-STOP", "-f", "unitdriver"]);
    await machine.run(["sh", "-c", `systemctl daemon-reload; systemctl restart ${unit}`]);
    await stranger(994);
    await machine.run(["pkill", "-CONT", "-f", "unitdriver"]);
    assert.ok(await isRunning(WORK));
    assert.equal((await driver.ask("stop")).value, null);
    assert.deepEqual(await Promise.all([WORK, "sleep 993", "sleep 994"].map(isRunning)), [false, true, true]);
  });

test("G14: the guard covers a new part while the restarted unit still waits for it", async () => {
  const [unit, server] = ["grown.service", "[Service]\nExecStart=sleep 1000\n"];
  await write(unit, server);
  await newDriver().ask("start", { unit, deadline: 5000, renewed: true });
  const guards = () => machine.run(["pgrep", "-f", `^leasehold-guard .*/${unit}`]);
  const first = await guards();
  // As after its reservation, which keeps it off the list of tasks.
  await machine.run(["cp", "-r", `/etc/systemd/system/${unit}.d`, "/etc/systemd/system/schema.service.d"]);
  await write("schema.service", `[Unit]\nPartOf=${unit}\n${TASK}`);
  await write(unit, `[Unit]\nRequires=schema.service\nAfter=schema.service\n${server}`);
  await machine.run(["sh", "-c", `systemctl daemon-reload; systemctl restart --no-block ${unit}`]);
  await until("its guard", async () => (await isRunning(WORK)) && !(await guards()).includes(first));
  await machine.run(["pkill", "-KILL", "-f", "unitdriver"]);
  await until("its end", async () => !(await isRunning(WORK)));
});

test("G14: a new part that runs gets the tag, so its later session is told from a stranger's", async (t) => {
  if (!(await hasLogind())) return t.skip("no logind");
  const [unit, server] = ["front.service", "[Service]\nExecStart=sleep 1000\n"];
  t.after(() => machine.tryRun(["pkill", "-fx", "sleep (992|4712)"]));
  await write(unit, server);
  const driver = newDriver();
  await driver.ask("start", { unit });
  await machine.write(
    "/run/back",
    `while grep -qx 50000 /proc/$$/timerslack_ns; do sleep 0.1; done; ${BY_SU}; sleep 1000`,
  );
  await write("back.service", `[Unit]\nPartOf=${unit}\n[Service]\nExecStart=sh /run/back\n`);
  await write(unit, `[Unit]\nWants=back.service\n${server}`);
  await machine.run(["sh", "-c", `systemctl daemon-reload; systemctl restart ${unit}`]);
  await until("its worker", () => isRunning(WORK));
  await machine.run(["systemd-run", "--wait", "su", "-c", "setsid -f sleep 992"]);
  assert.equal((await driver.ask("stop")).value, null);
  assert.deepEqual([await isRunning(WORK), await isRunning("sleep 992")], [false, true]);
});

test("a unit runs although a task has failed that it only wants", async () => {
  const unit = "cold.service";
  await write("warm.service", `[Unit]\nPartOf=${unit}\n[Service]\nType=oneshot\nExecStart=false\n`);
  await write(unit, "[Unit]\nWants=warm.service\nAfter=warm.service\n[Service]\nExecStart=sleep 991\n");
  assert.equal((await newDriver().ask("start", { unit })).value, null);
  assert.ok(await isRunning("sleep 991"));
});

test("G8: a failed restart of a task without a stop command is no failed stop", async () => {
  const [unit, driver] = ["store.service", newDriver()];
  const once = "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=mkdir /run/seeded\n";
  await write("seed.service", `[Unit]\nPartOf=${unit}\n${once}`);
  await write(unit, "[Unit]\nRequires=seed.service\nAfter=seed.service\n[Service]\nExecStart=sleep 1000\n");
  assert.equal((await driver.ask("start", { unit })).value, null);
  assert.notEqual((await machine.tryRun(["systemctl", "restart", unit])).status, 0);
  assert.equal((await driver.ask("stop")).value, null);
});

test("a start that outlasts startTimeout names the part for which it waits", async () => {
  const unit = "patient.service";
  await write("long.service", `[Unit]\nPartOf=${unit}\n${TASK}`);
  await write(unit, "[Unit]\nRequires=long.service\nAfter=long.service\n[Service]\nExecStart=sleep 1000\n");
  const spec = { type: "unit", name: command("").spec.name, unit, startTimeout: 3000 };
  assert.match(
    String((await newDriver().ask("start", { spec })).value),
    /part long.service.*raise startTimeout/,
  );
});

test("T4: a member does not start if its lease ends while systemd names its tasks", async () => {
  await write("tardy.service", TASK);
  const [slow, wait] = [
    "/usr/local/bin/systemctl",
    'case "$*" in *tardy*) mkdir /run/waited 2>&- && sleep 4;; esac',
  ];
  await machine.write(slow, `#!/bin/sh\n${wait}\nexec /usr/bin/systemctl "$@"\n`);
  await machine.run(["chmod", "+x", slow]);
  const restore = () => machine.run(["rm", slow]);
  const member = { ...command(": >/run/too-late; systemctl start tardy"), deadline: 3000 };
  const { value } = await newDriver().ask("start", member).finally(restore);
  assert.match(String(value), /its deadline has passed/);
  assert.deepEqual([await has("/run/waited"), await has("/run/too-late")], [true, false]);
});

test("G14: a stop fails until systemd confirms the end of the member's tasks", async () => {
  await write("unsure.service", TASK);
  const driver = newDriver();
  await driver.ask("start", command("systemctl start unsure; sleep 1000"));
  await until("the task", () => isRunning(WORK));
  await machine.run(["mount", "--bind", "/bin/false", "/usr/bin/systemctl"]);
  const restore = () => machine.run(["umount", "--lazy", "/usr/bin/systemctl"]);
  assert.equal((await driver.ask("stop", { timeout: 1000 }).finally(restore)).ok, false);
  assert.equal((await driver.ask("stop", { timeout: 1000 })).value, null);
  assert.equal(await isRunning(WORK), false);
});
