/** A job under a lease that waits for a unit (G13). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as wait } from "node:timers/promises";
import { GUARDS_LOCK, PERL_CGROUPS, PERL_PAUSES } from "../../../services/agents/perl.ts";
import { endJob, install, startJob, WORK, works } from "./job.ts";
import { has, machine, startUserManager, until } from "./machine.ts";
import { hasLogind } from "./members.ts";

for (const call of [`systemd-run --wait ${WORK}`, `systemd-run -qP -u named ${WORK}`, "systemctl start task"])
  test(`G13: the unit of "${call}" ends with the job`, async () => {
    await install("task", "oneshot");
    for (const signal of ["USR2", "KILL"]) {
      await startJob(`${call}; true`);
      await endJob(signal);
      await until(`the work's end after ${signal}`, async () => !(await works()));
    }
    await startJob(`exec ${call}`);
    const relay = "pgrep -x job-guard -P $(systemctl show -PMainPID waiter)";
    await machine.run(["sh", "-c", `pkill -KILL -P $(${relay})`]);
    await until("the work's end after a kill of the guard", async () => !(await works()));
    await until("the end of its unit", async () => !(await has("/run/systemd/transient/waiter.service")));
  });

test("G13: so does a task whose unit is masked or rewritten meanwhile", async () => {
  const mask = "ln -sf /dev/null task.service";
  for (const [lines, change] of [
    [`Type=oneshot\nExecStart=${WORK}`, mask],
    [`Type=oneshot\nExecStart=${WORK}`, "sed -i s/oneshot/exec/ task.service"],
    [`Type=oneshot\nExecStart=${WORK}`, "sleep 3; sed -i s/oneshot/notify/ task.service"],
    [`ExecStartPre=${WORK}\nExecStart=true`, mask],
    [`ExecStartPre=${WORK}\nExecStart=true`, "sleep 3; sed -i /Pre=/d task.service"],
  ]) {
    await machine.write("/etc/systemd/system/task.service", `[Service]\n${lines}\n`);
    await machine.run(["systemctl", "daemon-reload"]);
    await startJob("systemctl start task; true");
    await machine.run(["sh", "-c", `cd /etc/systemd/system; ${change}; systemctl daemon-reload; sleep 2`]);
    await endJob("KILL");
    await machine.run(["rm", "/etc/systemd/system/task.service"]);
    await until(`the work's end after ${change}`, async () => !(await works()));
  }
});

test("G13: so does each task that its start waits for, however the call names it", async () => {
  const remains = `[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=${WORK}`;
  const units = {
    "task.service": `[Service]\nType=oneshot\nExecStart=${WORK}`,
    "task@.service": `[Service]\nType=oneshot\nExecStart=${WORK}`,
    "migrate.service": remains,
    "upload.service":
      "[Unit]\nRequires=task.service\nAfter=task.service\n[Service]\nType=oneshot\nExecStart=true",
    "nightly.target": "[Unit]\nWants=task.service",
    "weekly.target": "[Unit]\nDescription=weekly",
    "step.service": `[Service]\nType=oneshot\nExecStart=${WORK}\n[Install]\nWantedBy=weekly.target`,
    "deaf.service": `[Service]\nType=oneshot\nExecStart=sh -c 'trap "" TERM; ${WORK}; true'`,
    "send.service":
      "[Unit]\nRequires=deaf.service\nAfter=deaf.service\n[Service]\nType=oneshot\nExecStart=true",
    "pam.service": `[Service]\nType=oneshot\nPAMName=login\nUser=root\nExecStart=sh -c '${WORK}; true'`,
    "dump.service": `[Unit]\nPartOf=dbus.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=${WORK}`,
    "shop.target": "[Unit]\nWants=shop.service\n[Install]\nWantedBy=multi-user.target",
    "setup.service": `${remains}\n[Install]\nWantedBy=multi-user.target`,
    "firm.service": `[Unit]\nRefuseManualStop=yes\n[Service]\nType=oneshot\nRestart=on-failure\nExecStart=${WORK}`,
    "firmer.service": `[Unit]\nRefuseManualStop=yes\n[Service]\nRestart=always\nExecStartPre=${WORK}\nExecStart=true`,
    "worker.service": `[Service]\nExecStartPre=sh -c 'trap "" TERM; setsid -f ${WORK}; sleep 99'\nExecStart=true`,
    "shop.service": `[Service]\nExecCondition=${WORK}\nExecStart=true`,
    "spares.service": `[Service]\nType=oneshot\nKillMode=process\nExecStart=sh -c '${WORK}; true'`,
  };
  for (const [name, text] of Object.entries(units))
    await machine.write(`/etc/systemd/system/${name}`, `${text}\n`);
  await machine.run(["systemctl", "enable", "step", "shop.target", "setup"]);
  const named = ["upload", "nightly.target", "weekly.target", "task@/srv", "migrate", "send", "spares"];
  for (const call of [
    ...named.map((unit) => `systemctl start ${unit}`),
    ...["pam", "dump", "shop.target", "setup"].map((unit) => `systemctl reload-or-restart ${unit}`),
    ...["firm", "firmer", "worker"].map((unit) => `systemctl start ${unit}`),
    "systemctl enable --now /etc/systemd/system/step.service",
    `systemd-run --service-type oneshot ${WORK}`,
    "systemctl --check-inhibitors no -M root@ start task",
    `systemd-run --wa --machine=.host --slice system.slice ${WORK}`,
    "systemd-run --wait systemctl start task",
    `systemd-run --wait sh -c 'setsid systemd-run --scope ${WORK}; true'`,
    `systemd-run --wait sh -c 'exec ${WORK}' --user root -C /srv --scope`,
  ]) {
    await startJob(`${call}; true`);
    await endJob("USR2");
    assert.equal(await works(), false, call);
  }
  await machine.run(["systemctl", "disable", "shop.target", "setup"]);
});

test("G13: and a task that it asks for by a pattern, by isolate or as the default", async (t) => {
  await install("task", "oneshot");
  await machine.write(
    "/etc/systemd/system/rest.target",
    "[Unit]\nRequires=default.target\nWants=task.service\nAllowIsolate=yes\n",
  );
  await machine.run(["systemctl", "add-wants", "--runtime", "default.target", "task.service"]);
  t.after(() => machine.run(["systemctl", "disable", "--runtime", "task"]));
  for (const call of ["start --all 'tas?.serv*'", "isolate rest", "restart 'res?.target'", "default"]) {
    await startJob(`systemctl ${call}; true`, ["-pIgnoreOnIsolate=yes"]);
    await endJob("USR2");
    assert.equal(await works(), false, call);
  }
});

test("a job's unit gets an orderly stop at a signal, and the time that the rest of a job has", async () => {
  const cleanup = "ExecStopPost=sh -c 'sleep 0.5; : >/run/cleaned'";
  await machine.write(
    "/etc/systemd/system/snap.service",
    `[Service]\nType=oneshot\nExecStart=${WORK}\n${cleanup}\n`,
  );
  await startJob("systemctl start snap; true");
  await endJob("TERM");
  assert.deepEqual([await works(), await has("/run/cleaned")], [false, true]);

  await machine.run(["rm", "/run/cleaned"]);
  await startJob("systemctl start snap; : >/run/left");
  await machine.run(["pkill", "-fx", "systemctl start snap"]);
  await until("the command's end", () => has("/run/left"));
  await until(
    "its stand-in",
    async () => (await machine.tryRun(["pgrep", "-x", "snap.service"])).status === 0,
  );
  await until("the job's end", async () => !(await has("/run/systemd/transient/waiter.service")));
  assert.deepEqual([await works(), await has("/run/cleaned")], [false, true]);
});

test("a job leaves a later restart of its server alone, with the task that this needs", async () => {
  await install("task", "oneshot");
  const web = "[Unit]\nWants=task.service\nAfter=task.service\n[Service]\nExecStart=sleep 1000\n";
  await machine.write("/etc/systemd/system/web.service", web);
  await startJob("systemctl start web; : >/run/served; sleep 1000");
  await machine.run(["systemctl", "stop", "task"]);
  await until("the client's end", () => has("/run/served"));
  await machine.run(["sh", "-c", "systemctl restart --no-block web"]);
  await until("the later run", works);
  await endJob("USR2");
  assert.ok(await works());
  await machine.run(["systemctl", "stop", "task", "web"]);
});

test("G13: a server that a job has started stays, and so does a later run of its task", async () => {
  await machine.write(
    "/etc/systemd/system/server.service",
    `[Service]\nExecStart=${WORK}\nExecStartPost=sleep 3\n`,
  );
  await startJob("systemctl start server; sleep 1000");
  await endJob("USR2");
  assert.ok(await works());
  await machine.run(["systemctl", "stop", "server"]);

  await install("task", "oneshot");
  await startJob("systemctl start task; : >/run/awaited; sleep 1000");
  // On a busy machine, the client outlives its task for several of the guard's looks.
  const client = "-fx 'systemctl start task'";
  await machine.run([
    "sh",
    "-c",
    `pkill -STOP ${client}; systemctl stop task; sleep 1; pkill -CONT ${client}`,
  ]);
  const later = "until [ -e /run/awaited ]; do sleep 0.01; done; systemctl start --no-block task";
  await machine.run(["timeout", "20", "sh", "-c", later]);
  await until("the later run", works);
  await endJob("USR2");
  assert.ok(await works());
  await machine.run(["systemctl", "stop", "task"]);
});

for (const when of ["never answers", "stops answering"])
  test(`G13: at the deadline, the tasks stand still if systemd ${when}`, async () => {
    await install("task@", "oneshot");
    await machine.write("/etc/systemd/system/many.target", "[Unit]\nWants=task@1.service task@2.service\n");
    // The guard's systemctl waits for a file, as it would for a busy systemd.
    const slow = `#!/bin/sh\nuntil [ -e /run/answer ]; do sleep 0.1; done\nexec /run/real/systemctl "$@"\n`;
    await machine.write("/run/slow", slow);
    const delay = "chmod +x /run/slow; mkdir -p /run/real; cp /usr/bin/systemctl /run/real";
    await machine.run(["sh", "-c", `${delay}; : >/run/answer; mount --bind /run/slow /usr/bin/systemctl`]);
    try {
      if (when === "never answers") await machine.run(["rm", "/run/answer"]);
      await startJob("/run/real/systemctl restart many.target; true");
      await machine.run(["rm", "-f", "/run/answer"]);
      await machine.run(["pkill", "-USR2", "-f", "^[^ ]*node /run/supervising"]);
      const states = `for pid in $(pgrep -fx "${WORK}"); do ps -o state= $pid; done | grep -c T; :`;
      await until("the pause", async () => /^2$/m.test(await machine.run(["sh", "-c", states])));
    } finally {
      await machine.run(["sh", "-c", ": >/run/answer; umount -l /usr/bin/systemctl"]);
    }
    await until("the work's end", async () => !(await works()));
    await until("the end of its unit", async () => !(await has("/run/systemd/transient/waiter.service")));
  });

for (const hasLock of [true, false])
  test(`a job in a hardened unit ${hasLock ? "uses" : "says that it lacks"} the lock of the guards`, async () => {
    await install("dump", "oneshot");
    const lock = hasLock ? `: >>${GUARDS_LOCK}` : `rm -f ${GUARDS_LOCK}`;
    await machine.run(["sh", "-c", `systemctl daemon-reload; : >/run/told; ${lock}`]);
    await startJob("systemctl start dump", ["-pProtectSystem=strict", "-pReadWritePaths=/run/told"]);
    await endJob("USR2");
    assert.equal(await works(), false);
    assert.equal((await machine.run(["cat", "/run/told"])).includes("cannot be made"), !hasLock);
  });

for (const user of ["root", "worker"])
  test(`G13: a task of ${user} that two guards have paused goes on only when both let it`, async (t) => {
    if (user !== "root" && !(await startUserManager(t, user))) return;
    const file = (guard: number, step: string) => `/tmp/${user}${guard}.${step}`;
    const script = (guard: number) =>
      `${PERL_CGROUPS}${PERL_PAUSES} pause(@ARGV); put('${file(guard, "has")}', 1);
      select(undef, undef, undef, 0.05) until -e '${file(guard, "lets")}';
      resume(@ARGV); put('${file(guard, "done")}', 1);`;
    await machine.run(["sh", "-c", `systemd-run -G -u paused --uid=${user} ${WORK}`]);
    t.after(() => machine.run(["systemctl", "stop", "paused"]));
    await until("the work", works);
    const pid = (await machine.run(["pgrep", "-fx", WORK])).trim();
    for (const [guard, owner] of ["root", user].entries()) {
      machine.spawn(["runuser", "-u", owner, "--", "perl", "-e", script(guard), pid]);
      await until("its pause", () => has(file(guard, "has")));
    }
    const states = [];
    for (const guard of [0, 1]) {
      await machine.write(file(guard, "lets"), "");
      await until("its word", () => has(file(guard, "done")));
      states.push((await machine.run(["ps", "-o", "state=", pid])).trim() === "T");
    }
    assert.deepEqual(states, [true, false]);
  });

test("G13: a server's ExecStartPre= ends with the lease, and may finish while that lasts", async () => {
  const unit = (step: string) => `[Service]\nExecStartPre=${step}\nExecStart=sleep 1000\n`;
  const state = async () => (await machine.run(["systemctl", "show", "-PActiveState", "app"])).trim();
  await machine.write("/etc/systemd/system/app.service", unit(WORK));
  for (const signal of ["USR2", "KILL"]) {
    await startJob("systemctl start app; true");
    await endJob(signal);
    await until(`the work's end after ${signal}`, async () => !(await works()));
  }

  await machine.write("/etc/systemd/system/app.service", unit(`-${WORK}`));
  await machine.run(["systemctl", "daemon-reload"]);
  await startJob("systemctl start app; true");
  await machine.run(["systemctl", "kill", "--kill-whom=main", "waiter"]);
  await until(
    "its stand-in",
    async () => (await machine.tryRun(["pgrep", "-x", "app.service"])).status === 0,
  );
  await machine.run(["pkill", "-fx", WORK]);
  await until("the job's end", async () => !(await has("/run/systemd/transient/waiter.service")));
  assert.equal(await state(), "active");
  await machine.run(["systemctl", "stop", "app"]);
});

test("a job leaves alone a later run of a task whose own run it has never seen", async () => {
  await install("task", "oneshot");
  const upload = "[Unit]\nWants=task.service\nAfter=task.service\n[Service]\nType=oneshot\nExecStart=true\n";
  await machine.write("/etc/systemd/system/upload.service", upload);
  await machine.run(["systemctl", "daemon-reload"]);
  await startJob("systemctl start upload; : >/run/uploaded; sleep 1000");
  await machine.run(["systemctl", "stop", "task"]);
  await until("the client's end", () => has("/run/uploaded"));
  await wait(3000);
  await machine.run(["systemctl", "start", "--no-block", "upload"]);
  await until("the later run", works);
  await endJob("USR2");
  assert.ok(await works());
  await machine.run(["systemctl", "stop", "upload", "task"]);
});

test("G13: a unit that has failed is not tried again after the job", async () => {
  const fails = "[Service]\nExecStart=sh -c 'sleep 3; false'\nRestart=on-failure\nRestartSec=1000\n";
  await machine.write("/etc/systemd/system/retried.service", `${fails}Type=oneshot\n`);
  await machine.write("/etc/systemd/system/awaited.service", fails);
  await machine.write("/etc/systemd/system/retried.target", "[Unit]\nWants=retried.service\n");
  await machine.write(
    "/etc/systemd/system/prepared.service",
    `${fails.replace("Start", "StartPre")}ExecStart=true\n`,
  );
  await machine.write("/etc/systemd/system/prepared.target", "[Unit]\nWants=prepared.service\n");
  await machine.write(
    "/etc/systemd/system/outer.service",
    "[Service]\nType=oneshot\nExecStart=timeout 4 systemctl start retried\n",
  );
  const states = () => machine.run(["systemctl", "show", "-PSubState", "retried", "awaited", "prepared"]);
  for (const call of ["retried", "retried.target", "--wait awaited", "prepared.target", "outer"]) {
    await startJob(`timeout 5 systemctl start ${call}; ${WORK}`);
    await until(`the failure of ${call}`, async () => /auto-restart/.test(await states()));
    await endJob("USR2");
    assert.doesNotMatch(await states(), /auto-restart/, call);
  }
});

test("G13: the stop of a server does not wake its paused ExecStartPre=", async () => {
  const step = `sh -c 'trap "" TERM; trap ": >/run/woken" CONT; ${WORK} & wait; wait'`;
  await machine.write(
    "/etc/systemd/system/paused.service",
    `[Service]\nExecStartPre=-${step}\nExecStart=touch /run/woken\n`,
  );
  await startJob("systemctl start paused; true");
  await endJob("USR2");
  assert.deepEqual([await works(), await has("/run/woken")], [false, false]);
});

test("G13: a task's new login session is paused while systemd does not answer", async (t) => {
  if (!(await hasLogind())) return t.skip("no logind");
  const steps = `ExecStart=sleep 8\nExecStart=/bin/su - -c '${WORK}'`;
  await machine.write("/etc/systemd/system/task.service", `[Service]\nType=oneshot\n${steps}\n`);
  const generator = "/run/systemd/system-generators/slow";
  const hanging =
    "#!/bin/sh\n: >/run/hangs; for i in $(seq 800); do [ -e /run/hangs ] || break; sleep 0.1; done\n";
  await machine.run(["sh", "-c", "systemctl daemon-reload; mkdir -p /run/systemd/system-generators"]);
  await machine.write(generator, hanging);
  const free = () => machine.run(["rm", "-f", generator, "/run/hangs"]);
  t.after(free);
  await startJob("systemctl start task; true");
  const leasehold = (await machine.run(["systemctl", "show", "-PMainPID", "waiter"])).trim();
  await machine.run(["sh", "-c", `chmod +x ${generator}; setsid -f systemctl daemon-reload >/dev/null 2>&1`]);
  await until("the reload", () => has("/run/hangs"));
  await machine.run(["kill", "-STOP", leasehold]);
  await until(
    "the pause",
    async () => (await machine.tryRun(["pgrep", "-r", "T", "-fx", WORK])).status === 0,
  );
  await free();
  await endJob("CONT");
  await until("the work's end", async () => !(await works()));
});

test("a stranger's task that the guard has paused goes on, also under runuser", async (t) => {
  const chain = `${"runuser -u root -- ".repeat(8)}sleep 4713`;
  await machine.write(
    "/etc/systemd/system/stranger@.service",
    `[Service]\nType=oneshot\nExecStart=${chain}\n`,
  );
  await install("slow", "notify");
  t.after(() => machine.run(["sh", "-c", "systemctl kill -sKILL 'stranger@*'; systemctl stop slow"]));
  await startJob("systemctl start slow; true");
  await machine.run(["sh", "-c", "systemctl start --no-block $(seq -f stranger@%g 8)"]);
  const leasehold = (signal: string) =>
    machine.run(["systemctl", "kill", "--kill-whom=main", `-s${signal}`, "waiter"]);
  await leasehold("STOP");
  await until(
    "the deadline",
    async () => (await machine.tryRun(["pgrep", "-fx", "systemctl start slow"])).status !== 0,
  );
  await endJob("CONT");
  assert.doesNotMatch(await machine.run(["ps", "-C", "runuser,sleep", "-o", "state="]), /T/);
});

test("G13: the deadline holds, however much the guard has to tell a leasehold that is stopped", async (t) => {
  await machine.write("/etc/systemd/system/item@.service", "[Service]\nType=oneshot\nExecStart=true\n");
  await machine.write("/etc/systemd/system/first.service", "[Service]\nType=oneshot\nExecStart=sleep 2\n");
  t.after(() => endJob("CONT"));
  const items = "systemctl start first $(seq -f item@%g 200)";
  await startJob(`${WORK} & until [ -e /run/is-stopped ]; do sleep 0.1; done; ${items}; wait`);
  await machine.run(["sh", "-c", "systemctl kill --kill-whom=main -sSTOP waiter; : >/run/is-stopped"]);
  await until("the end of the work", async () => !(await works()));
});

test("G13: the tasks of a call that names many end with the job, and the machine's own go on", async (t) => {
  await install("part@", "oneshot");
  await machine.write(
    "/etc/systemd/system/other@.service",
    "[Service]\nType=oneshot\nExecStart=sleep 4712\n",
  );
  t.after(() => machine.run(["systemctl", "stop", "other@*"]));
  await machine.run(["sh", "-c", "systemctl start --no-block $(seq -f other@%g 60)"]);
  await startJob("systemctl start $(seq -f part@%g 60); true");
  await endJob("KILL");
  assert.equal(await works(), false);
  assert.equal(await machine.run(["pgrep", "-cfx", "-rS", "sleep 4712"]), "60\n");
});

for (const [how, unit] of [
  ["that it starts", "sheds"],
  ["that its target wants", "above.target"],
])
  test(`G13: the worker that KillMode=process leaves of a task ${how} ends with the job`, async () => {
    const task = `[Service]\nType=oneshot\nKillMode=process\nExecStart=sh -c "${WORK} & sleep 3"\n`;
    await machine.write("/etc/systemd/system/sheds.service", task);
    await machine.write(
      "/etc/systemd/system/above.target",
      "[Unit]\nWants=sheds.service\nAfter=sheds.service\n",
    );
    await startJob(`systemctl start ${unit}`);
    await until("the job's end", async () => !(await has("/run/systemd/transient/waiter.service")));
    assert.equal(await works(), false);
  });

test("a job leaves the worker of an earlier run of its task alone", async (t) => {
  const line = `[ -e /run/kept ] || { : >/run/kept; ${WORK} & while sleep 0.2; do (sleep 1 &); done & exit; }; sleep 2`;
  await machine.write(
    "/etc/systemd/system/keeps.service",
    `[Service]\nType=oneshot\nKillMode=process\nExecStart=sh -c "${line}"\n`,
  );
  await machine.run(["systemctl", "start", "keeps"]);
  t.after(() => machine.run(["systemctl", "kill", "-sKILL", "keeps"]));
  await startJob("systemctl start keeps");
  await until("the job's end", async () => !(await has("/run/systemd/transient/waiter.service")));
  assert.equal(await works(), true);
});

test("G13: the worker of a task's first run ends with a job that runs that task twice", async () => {
  const line = `[ -e /run/ran ] || { : >/run/ran; ${WORK} & }; sleep 2`;
  await machine.write(
    "/etc/systemd/system/twice.service",
    `[Service]\nType=oneshot\nKillMode=process\nExecStart=sh -c "${line}"\n`,
  );
  await startJob("systemctl start twice; systemctl start twice");
  await until("the job's end", async () => !(await has("/run/systemd/transient/waiter.service")));
  assert.equal(await works(), false);
});

for (const [how, line] of [
  ["another program runs it again", "systemctl start again; : >/run/first; sleep 4"],
  ["it runs it behind another unit first", "systemctl start before; systemctl start again"],
] as const)
  test(`G13: the worker of a job's task ends with the job although ${how}`, async () => {
    const once = `[ -e /run/once ] || { : >/run/once; ${WORK} & }; sleep 3`;
    const task = "[Service]\nType=oneshot\nKillMode=process\nExecStart=";
    await machine.write("/etc/systemd/system/again.service", `${task}sh -c "${once}"\n`);
    await machine.write(
      "/etc/systemd/system/before.service",
      `[Unit]\nRequires=again.service\nAfter=again.service\n${task}true\n`,
    );
    await machine.run(["rm", "-f", "/run/once", "/run/first"]);
    await startJob(line);
    if (line.includes("first")) {
      await until("its first run", () => has("/run/first"));
      await machine.tryRun(["systemctl", "start", "again"]);
    }
    await until("the job's end", async () => !(await has("/run/systemd/transient/waiter.service")));
    assert.equal(await works(), false);
  });
