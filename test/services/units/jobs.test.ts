/** A job under a lease that a unit runs (G13). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as wait } from "node:timers/promises";
import { built, has, machine, until } from "./machine.ts";

const LEASEHOLD = `
import { startJob } from "${built}/cli/job/job.js";
const script = "trap ': >/run/heard' TERM; : >/run/began; while :; do sleep 0.1; done";
const command = ["systemd-run", "--scope", "--unit=apart", "sh", "-c", script];
const job = startJob({ command, variables: {}, timeLeft: () => 600000, onLeftovers() {}, onConfined() {} });
process.on("SIGTERM", () => job.signal("SIGTERM", false));
`;

test("G13: a job that has left its hardened unit gets that unit's signal, and dies with it", async () => {
  await machine.write("/run/job.mjs", LEASEHOLD);
  await machine.run([
    "systemd-run",
    "--unit=job",
    "-pProtectControlGroups=yes",
    "-pSystemCallFilter=~@resources",
    process.execPath,
    "/run/job.mjs",
  ]);
  const scopes = () => machine.run(["systemctl", "list-units", "--state=running", "*.scope"]);
  await until(
    "the job and its guard's scope",
    async () => (await has("/run/began")) && /job-guard/.test(await scopes()),
  );
  await machine.run(["systemctl", "stop", "--no-block", "job"]);
  await until("the signal", () => has("/run/heard"));
  assert.match(await scopes(), /apart/);
  await machine.tryRun(["systemctl", "kill", "-sKILL", "job"]);
  await until("the job's end", async () => !/apart/.test(await scopes()));
});

test("G13: so does a user's job that has gone to a scope of that user's manager", async (t) => {
  await machine.run(["sh", "-c", "id worker || useradd worker"]);
  const uid = (await machine.run(["id", "-u", "worker"])).trim();
  await machine.tryRun(["systemctl", "start", `user@${uid}`]);
  if (!(await has(`/run/user/${uid}/systemd/private`))) return t.skip("no user manager");
  await machine.write(
    "/run/job.mjs",
    LEASEHOLD.replace('"--scope"', '"--user", $&')
      .replaceAll("/run/", `/run/user/${uid}/`)
      .replace("600000", "8000"),
  );
  const settings = ["-pUser=worker", "-pDelegate=yes", `-EXDG_RUNTIME_DIR=/run/user/${uid}`];
  const cgroups = () => machine.run(["sh", "-c", "ps -ww -u worker -o state,cgroup:200 | grep -v ^Z"]);
  for (const order of ["kill -sKILL", "kill -sSTOP"]) {
    const unit = `own-${order.slice(-4)}`;
    await machine.run(["systemd-run", `--unit=${unit}`, ...settings, process.execPath, "/run/job.mjs"]);
    await until("the job and its sentinel", async () => /\/run-.*\.scope/.test(await cgroups()));
    assert.match(await cgroups(), /apart/);
    await machine.tryRun(["systemctl", ...order.split(" "), unit]);
    await until(`the job's end after ${order}`, async () => !/apart|\/run-/.test(await cgroups()));
  }
  await machine.run(["systemctl", "kill", "-sKILL", "own-STOP"]);

  // As after `podman exec`, the scope has another's process too.
  const scope = `$(findmnt -fnt cgroup2 -o TARGET)$(sed -n s/^0:://p /proc/$(pgrep -nf "^[/a-z]*sleep 777")/cgroup)`;
  const user = `runuser -u worker -- env XDG_RUNTIME_DIR=/run/user/${uid}`;
  await machine.run(["systemd-run", "sh", "-c", `${user} systemd-run --user --scope --unit=box sleep 777`]);
  await until("the container", async () => /box\.scope/.test(await cgroups()));
  await machine.write("/run/job.mjs", LEASEHOLD.replace(/\["systemd-run.*/, '["sh", "-c", "sleep 778; :"];'));
  await machine.run(["systemd-run", "--unit=enters", ...settings, process.execPath, "/run/job.mjs"]);
  const sleepers = () => machine.run(["ps", "-u", "worker", "-o", "args"]);
  await until("the job", async () => /^sleep 778/m.test(await sleepers()));
  await machine.run(["sh", "-c", `pgrep -fx "sleep 778" >${scope}/cgroup.procs`]);
  await until("its sentinel", async () => /\/run-.*\.scope/.test(await cgroups()));
  await machine.tryRun(["systemctl", "kill", "-sKILL", "enters"]);
  await until("the job's end", async () => !/^sleep 778/m.test(await sleepers()));
  assert.match(await sleepers(), /sleep 777/);
});

/** Runs its arguments as a job under a lease that never ends by itself. SIGUSR2 takes the lease away. */
const SUPERVISING = `
import { appendFileSync } from "node:fs";
import { supervise } from "${built}/cli/leaserun.js";
const lost = new AbortController();
let end = Infinity;
process.on("SIGUSR2", () => { end = performance.now() + 2000; lost.abort(new Error("gone")); });
const lease = { token: 1n, signal: lost.signal, timeToStop: () => Math.min(8000, end - performance.now()) };
const run = { name: "job", command: process.argv.slice(2), linger: !!process.env.LINGER };
await supervise(lease, run, (_, text) => appendFileSync("/run/told", text));
`;
const WORK = "/usr/bin/sleep 4711";
const works = async (): Promise<boolean> => (await machine.tryRun(["pgrep", "-fx", WORK])).status === 0;

/** Resolves once the guard has had several looks at the job. */
async function startJob(line: string): Promise<void> {
  await machine.write("/run/supervising.mjs", SUPERVISING);
  await machine.run([
    "systemd-run",
    "-G",
    "-u",
    "waiter",
    process.execPath,
    "/run/supervising.mjs",
    "sh",
    "-c",
    line,
  ]);
  await until("the work", works);
  await wait(1500);
}

async function endJob(signal: string): Promise<void> {
  await machine.run(["systemctl", "kill", "--kill-whom=main", `-s${signal}`, "waiter"]);
  await until(
    "the end of leasehold",
    async () => (await machine.tryRun(["pgrep", "-f", "supervising"])).status !== 0,
  );
  await until("the end of its unit", async () => !(await has("/run/systemd/transient/waiter.service")));
  // systemd may kill the guard's parent, and the guard then outlives the unit.
  if (signal === "KILL")
    await until(
      "the guard's end",
      async () => (await machine.tryRun(["pgrep", "-x", "job-guard"])).status !== 0,
    );
}

const install = (name: string, type: string) =>
  machine.write(`/etc/systemd/system/${name}.service`, `[Service]\nType=${type}\nExecStart=${WORK}\n`);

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
  await machine.run(["systemctl", "stop", "task"]);
  await until("the client's end", () => has("/run/awaited"));
  await machine.run(["systemctl", "start", "--no-block", "task"]);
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

test("G13: a task that follows the job's own ends with the job", async () => {
  await install("prune", "oneshot");
  await machine.write(
    "/etc/systemd/system/backup.service",
    "[Unit]\nOnSuccess=prune.service\n[Service]\nType=oneshot\nExecStart=sleep 2\n",
  );
  await startJob("systemctl start backup; sleep 1000");
  await endJob("USR2");
  assert.equal(await works(), false);
});

test("G13: so does one behind a target or another unit, or after a task that the job needs", async () => {
  await install("last", "oneshot");
  const task = (command: string, ties: string) =>
    `[Unit]\n${ties}\n[Service]\nType=oneshot\nExecStart=${command}\n`;
  for (const [unit, text] of Object.entries({
    "to-target.service": task("sleep 1", "OnSuccess=after.target"),
    "after.target": "[Unit]\nWants=last.service\n",
    "to-unit.service": task("sleep 1", "OnSuccess=between.service"),
    "between.service": task("true", "Requires=last.service\nAfter=last.service"),
    "by-need.service": task("sleep 1", "Requires=needed.service\nAfter=needed.service"),
    "needed.service": task("true", "OnSuccess=last.service"),
  }))
    await machine.write(`/etc/systemd/system/${unit}`, text);
  for (const unit of ["to-target", "to-unit", "by-need"]) {
    await startJob(`systemctl start ${unit}; sleep 1000`);
    await endJob("USR2");
    assert.equal(await works(), false, unit);
  }
});

test("G13: so does a task that the end of the job starts, and one that follows that", async () => {
  await install("restore", "oneshot");
  for (const [unit, next] of [
    ["deploy", "rollback"],
    ["rollback", "restore"],
  ])
    await machine.write(
      `/etc/systemd/system/${unit}.service`,
      `[Unit]\nOnFailure=${next}.service\n[Service]\nType=oneshot\nExecStart=${WORK}\n`,
    );
  for (const [signal, call] of [
    ["KILL", "systemctl start deploy"],
    ["TERM", "systemctl start deploy"],
    ["KILL", `systemd-run -G --wait -pOnFailure=restore.service ${WORK}`],
  ] as const) {
    await startJob(`${call}; true`);
    await endJob(signal);
    assert.equal(await works(), false, `${signal} ${call}`);
  }
});

test("G13: a task that would follow the guard's kill never begins, and can be started afterwards", async (t) => {
  const task = "[Service]\nType=oneshot\nExecStart=";
  for (const [unit, text] of Object.entries({
    "copy.service": `${task}${WORK}\n`,
    "publish.service": `[Unit]\nRequires=copy.service\nAfter=copy.service\nOnFailure=undo.target\n${task}true\n`,
    "undo.target": "[Unit]\nWants=undo.service\n",
    "undo.service": `${task}touch /run/undone\n[Install]\nWantedBy=multi-user.target\n`,
    "dump@.service": `[Unit]\nOnFailure=revert@%i.service\n${task}${WORK}\n`,
    "revert@.service": `${task}touch /run/undone\n`,
    "import.service": `[Unit]\nOnFailure=repair.service\nOnFailureJobMode=replace-irreversibly\n${task}${WORK}\n`,
    "repair.service": `${task}touch /run/undone\n[Install]\nWantedBy=multi-user.target\n`,
  }))
    await machine.write(`/etc/systemd/system/${unit}`, text);
  await machine.run(["systemctl", "enable", "repair", "undo"]);
  t.after(() => machine.run(["systemctl", "disable", "repair", "undo"]));
  for (const unit of ["import", "publish", "dump@$(systemd-escape my-db)"]) {
    await startJob(`systemctl start ${unit}; true`);
    await endJob("KILL");
    await until("the guard's end", async () => !/job-guard/.test(await machine.run(["ps", "-eo", "args"])));
    await until("an empty queue", async () => /No jobs/.test(await machine.run(["systemctl", "list-jobs"])));
    assert.equal(await has("/run/undone"), false, unit);
  }
  await machine.run(["systemctl", "start", "repair"]);
  assert.equal(await has("/run/undone"), true);
});

test("G13: a task that follows the job's unit is also ended in its stop command", async () => {
  const task = "[Service]\nType=oneshot\nExecStart=true\n";
  await machine.write("/etc/systemd/system/tidy.service", `${task}ExecStopPost=${WORK}\n`);
  await machine.write(
    "/etc/systemd/system/export.service",
    `[Unit]\nOnSuccess=tidy.service\n${task}ExecStart=sleep 1\n`,
  );
  await startJob("systemctl start export; sleep 1000");
  await endJob("USR2");
  assert.equal(await works(), false);
});

test("G13: a follower ends with the job although its cause is no longer to be seen", async () => {
  await install("cleanup", "oneshot");
  const flaky = "sh -c 'sleep 1; rm /run/tried || ! touch /run/tried'";
  for (const [unit, text] of Object.entries({
    flaky: `[Unit]\nOnFailure=cleanup.service\n[Service]\nType=oneshot\nExecStart=${flaky}\n`,
    broken: "[Service]\nType=notify\nExecStart=sleep 1\n",
    needy:
      "[Unit]\nRequires=broken.service\nAfter=broken.service\nOnFailure=cleanup.service\n[Service]\nExecStart=true\n",
  }))
    await machine.write(`/etc/systemd/system/${unit}.service`, text);
  for (const line of ["systemctl start flaky || systemctl start flaky", "systemctl start needy"]) {
    await startJob(`${line}; sleep 1000`);
    await endJob("USR2");
    assert.equal(await works(), false, line);
  }
});

test("G13: so does the follower of a call that is over between two looks, also of a task's call", async () => {
  const task = "[Service]\nType=oneshot\nExecStart=";
  await install("cleanup", "oneshot");
  await machine.write(
    "/etc/systemd/system/brief.service",
    `[Unit]\nOnSuccess=cleanup.service\n${task}sleep 0.05\n`,
  );
  const call = "sleep 4.2; systemctl start brief; sleep 1000";
  await machine.write("/etc/systemd/system/caller.service", `${task}sh -c '${call}'\n`);
  for (const line of [`for i in $(seq 100); do sleep 1000 & done; ${call}`, "systemctl start caller"]) {
    await startJob(line);
    await endJob("USR2");
    assert.equal(await works(), false, line);
  }
});

test("a follower's run may be a stranger's, so the job's normal end waits for it", async () => {
  const task = "[Service]\nType=oneshot\nExecStart=";
  await machine.write("/etc/systemd/system/alert.service", `${task}sleep 9\nExecStart=touch /run/alerted\n`);
  await machine.write(
    "/etc/systemd/system/sound.service",
    `[Unit]\nOnFailure=alert.service\n${task}sleep 1\n`,
  );
  await machine.write("/run/supervising.mjs", SUPERVISING);
  const line = "systemctl start --no-block alert; systemctl start sound";
  await machine.run([process.execPath, "/run/supervising.mjs", "sh", "-c", line]);
  assert.equal(await has("/run/alerted"), true);
});

test("a job's normal end waits for no retry of a follower, and ends it", async () => {
  const task = "[Service]\nType=oneshot\nExecStart=";
  await machine.write(
    "/etc/systemd/system/upload.service",
    `${task}false\nRestart=on-failure\nRestartSec=3\n`,
  );
  await machine.write(
    "/etc/systemd/system/packs.service",
    `[Unit]\nOnSuccess=upload.service\n${task}sleep 1\n`,
  );
  await machine.write("/run/supervising.mjs", SUPERVISING);
  await machine.run([process.execPath, "/run/supervising.mjs", "sh", "-c", "systemctl start packs; sleep 1"]);
  const state = await machine.run(["systemctl", "show", "-PActiveState", "upload"]);
  assert.match(state, /^(inactive|failed)/);
});

test("a follower that is queued behind the job's own unit is cancelled, and not awaited", async () => {
  const task = "[Service]\nType=oneshot\nExecStart=";
  await machine.write("/run/supervising.mjs", SUPERVISING);
  await machine.write(
    "/etc/systemd/system/nightly.service",
    `${task}${process.execPath} /run/supervising.mjs sh -c 'systemctl start dumps; sleep 1'\n` +
      "EnvironmentFile=/run/linger\n",
  );
  await machine.write(
    "/etc/systemd/system/dumps.service",
    `[Unit]\nOnSuccess=ships.service\n${task}sleep 1\n`,
  );
  await machine.write("/etc/systemd/system/ships.service", `[Unit]\nAfter=nightly.service\n${task}${WORK}\n`);
  for (const linger of ["", "yes"]) {
    await machine.write("/run/linger", `LINGER=${linger}\n`);
    await machine.write("/run/told", "");
    await machine.run(["systemctl", "start", "nightly"]);
    assert.doesNotMatch(await machine.run(["systemctl", "list-jobs"]), /ships/);
    assert.match(await machine.run(["cat", "/run/told"]), /ships\.service waits for this job/);
    assert.equal(await works(), false);
  }
});

test("a server that stays stopped because its task was cut short is named", async () => {
  await install("converts", "oneshot");
  await machine.write(
    "/etc/systemd/system/portal.service",
    "[Unit]\nRequires=seed.service\nAfter=seed.service\n[Service]\nExecStart=sleep 1000\n",
  );
  await machine.write(
    "/etc/systemd/system/seed.service",
    "[Unit]\nRequires=converts.service\nAfter=converts.service\n[Service]\nType=oneshot\nExecStart=true\n",
  );
  await machine.write(
    "/etc/systemd/system/unpacks.service",
    "[Unit]\nOnSuccess=portal.service\n[Service]\nType=oneshot\nExecStart=sleep 1\n",
  );
  for (const [signal, called] of Object.entries({ USR2: "unpacks", TERM: "portal" })) {
    await machine.write("/run/told", "");
    await startJob(`systemctl start ${called}; sleep 1000`);
    await endJob(signal);
    assert.equal(await works(), false);
    assert.match(await machine.run(["cat", "/run/told"]), /portal\.service was still starting/, signal);
  }
});

/** Asks for the lease that it is given, of a daemon that never answers. */
const TAKER = `
import { createServer } from "node:net";
import { runWithLease } from "${built}/cli/leaserun.js";
const path = "/run/silent-" + process.pid;
await new Promise((done) => createServer().listen(path, done));
process.on("unhandledRejection", () => {}).on("SIGTERM", () => process.exit());
const run = { name: process.argv[2], wait: 1e6, command: ["true"] };
void runWithLease({ ...run, target: "unix:" + path, credentials: null });
`;

test("a follower that asks for the job's lease is neither awaited nor ended", async (t) => {
  const task = "[Service]\nType=oneshot\nExecStart=";
  await machine.write("/run/taker.mjs", TAKER);
  await machine.write(
    "/etc/systemd/system/queued.service",
    `${task}${process.execPath} /run/taker.mjs job\n`,
  );
  await machine.write("/etc/systemd/system/behind.service", `[Unit]\nAfter=queued.service\n${task}true\n`);
  await machine.write(
    "/etc/systemd/system/first.service",
    `[Unit]\nOnSuccess=queued.service behind.service\n${task}sleep 1\n`,
  );
  await machine.write("/run/supervising.mjs", SUPERVISING);
  t.after(() => machine.run(["systemctl", "stop", "behind", "queued"]));
  await machine.run([process.execPath, "/run/supervising.mjs", "sh", "-c", "systemctl start first; sleep 1"]);
  assert.equal((await machine.run(["systemctl", "show", "-PActiveState", "queued"])).trim(), "activating");
  assert.match(await machine.run(["systemctl", "list-jobs"]), /behind/);
});

test("G13: a follower that gives up asking for the lease is a part of the job again", async () => {
  const task = "[Service]\nType=oneshot\nExecStart=";
  await machine.write("/run/taker.mjs", TAKER);
  await machine.write(
    "/etc/systemd/system/tries.service",
    `${task}-timeout 6 ${process.execPath} /run/taker.mjs job\nExecStart=${WORK}\n`,
  );
  await machine.write(
    "/etc/systemd/system/opens.service",
    `[Unit]\nOnSuccess=tries.service\n${task}sleep 1\n`,
  );
  await startJob("systemctl start opens; sleep 1000");
  await endJob("USR2");
  assert.equal(await works(), false);
});

test("G13: a hardened follower that is refused the lease stays in the job, and is cancelled if it polls", async () => {
  const task = "[Service]\nType=oneshot\nExecStart=";
  const marks = `import * as marks from "${built}/services/agents/delegation/leasemarks.js";`;
  await machine.write("/run/refused.mjs", `${marks} await marks.stayForHolder("job");`);
  await machine.write("/run/holding.mjs", `${marks} marks.showLease("job", "holding");${SUPERVISING}`);
  await machine.write(
    "/etc/systemd/system/sealed.service",
    `${task}sh -c 'while :; do ${process.execPath} /run/refused.mjs; done'\nReadOnlyPaths=/\n`,
  );
  await machine.write(
    "/etc/systemd/system/inner.service",
    `[Unit]\nOnSuccess=sealed.service\n${task}sleep 1\n`,
  );
  await machine.run([process.execPath, "/run/holding.mjs", "sh", "-c", "systemctl start inner; sleep 1"]);
  assert.notEqual((await machine.run(["systemctl", "show", "-PActiveState", "sealed"])).trim(), "activating");
  assert.match(await machine.run(["cat", "/run/told"]), /sealed\.service polls for a lease/);
});

test("a follower that asks for an outer job's lease leaves, or is cancelled if a unit lies between", async (t) => {
  const task = "[Service]\nType=oneshot\nExecStart=";
  const inner = `${process.execPath} /run/supervising.mjs sh -c 'systemctl start nested; sleep 1'`;
  const outer = `import { showLease } from "${built}/services/agents/delegation/leasemarks.js";
showLease("outer", "holding");${SUPERVISING.replace('"job"', '"outer"')}`;
  await machine.write("/run/outer.mjs", outer);
  await machine.write("/run/taker.mjs", TAKER);
  await machine.write("/run/supervising.mjs", SUPERVISING);
  await machine.write(
    "/etc/systemd/system/circles.service",
    `${task}${process.execPath} /run/taker.mjs outer\n`,
  );
  await machine.write(
    "/etc/systemd/system/nested.service",
    `[Unit]\nOnSuccess=circles.service\n${task}sleep 1\n`,
  );
  await machine.write("/etc/systemd/system/between.service", `${task}${inner}\n`);
  await machine.write(
    "/etc/systemd/system/around.service",
    `[Unit]\nOnSuccess=between.service\n${task}sleep 1\n`,
  );
  t.after(() => machine.run(["systemctl", "stop", "circles"]));
  const stateAfter = async (line: string): Promise<string> => {
    await machine.write("/run/told", "");
    await machine.run([process.execPath, "/run/outer.mjs", "sh", "-c", line]);
    return (await machine.run(["systemctl", "show", "-PActiveState", "circles"])).trim();
  };
  for (const unit of ["between", "around"]) {
    assert.notEqual(await stateAfter(`systemctl start ${unit}`), "activating");
    assert.match(await machine.run(["cat", "/run/told"]), /circles\.service waits for this job/);
  }
  assert.equal(await stateAfter(inner), "activating");
});

test("G13: a user's task ends when systemd kills or stops the unit of the job that waits for it", async (t) => {
  await machine.run(["sh", "-c", "id worker || useradd worker"]);
  const uid = (await machine.run(["id", "-u", "worker"])).trim();
  await machine.tryRun(["systemctl", "start", `user@${uid}`]);
  if (!(await has(`/run/user/${uid}/systemd/private`))) return t.skip("no user manager");
  await machine.write("/etc/systemd/user/chore.service", `[Service]\nType=oneshot\nExecStart=${WORK}\n`);
  await machine.write("/run/users.mjs", SUPERVISING.replace("/run/told", "/dev/null"));
  const settings = ["-G", "-pUser=worker", `-EXDG_RUNTIME_DIR=/run/user/${uid}`];
  const job = [process.execPath, "/run/users.mjs", "systemctl", "--user", "start", "chore"];
  const hasSentinel = async () =>
    /^[^Z].*\/run-.*\.scope/m.test(await machine.run(["ps", "-wwu", "worker", "-o", "state,cgroup:200"]));
  t.after(() => machine.tryRun(["systemctl", "kill", "-sKILL", "asks-STOP"]));
  for (const signal of ["KILL", "STOP"]) {
    await machine.run(["systemd-run", `--unit=asks-${signal}`, ...settings, ...job]);
    await until("the task and the sentinel", async () => (await works()) && hasSentinel());
    await machine.tryRun(["systemctl", "kill", `-s${signal}`, `asks-${signal}`]);
    await until(`the task's end after ${signal}`, async () => !(await works()) && !(await hasSentinel()));
  }
});

test("G13: root's job ends a user's task that it waits for, and that task's follower", async (t) => {
  await machine.run(["sh", "-c", "id worker || useradd worker"]);
  const uid = (await machine.run(["id", "-u", "worker"])).trim();
  await machine.tryRun(["systemctl", "start", `user@${uid}`]);
  if (!(await has(`/run/user/${uid}/systemd/private`))) return t.skip("no user manager");
  const task = "[Service]\nType=oneshot\nExecStart=";
  await machine.write("/etc/systemd/user/errand.service", `${task}${WORK}\n`);
  await machine.write(
    "/etc/systemd/user/prelude.service",
    `[Unit]\nOnSuccess=errand.service\n${task}sleep 1\n`,
  );
  const user = `runuser -u worker -- env XDG_RUNTIME_DIR=/run/user/${uid}`;
  for (const [unit, signal] of [
    ["errand", "USR2"],
    ["prelude", "TERM"],
  ] as const) {
    await startJob(`${user} systemctl --user start ${unit}; sleep 1000`);
    await endJob(signal);
    assert.equal(await works(), false);
  }
});

test("G13: a follower with another lease, and an empty line in a command, ends with the job", async () => {
  const task = "[Service]\nType=oneshot\nExecStart=";
  const [mail, other] = [
    "ExecStartPre=echo 'Subject: done\\n\\nType=simple'\n",
    `${process.execPath} /run/taker.mjs prune leasehold lease job --`,
  ];
  await machine.write("/run/taker.mjs", TAKER);
  await machine.write("/etc/systemd/system/trims.service", `${task}sh -c '${other} & ${WORK}'\n${mail}`);
  await machine.write(
    "/etc/systemd/system/saves.service",
    `[Unit]\nOnSuccess=trims.service\n${task}sleep 1\n${mail}`,
  );
  await startJob("systemctl start saves; sleep 1000");
  await endJob("USR2");
  assert.equal(await works(), false);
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

test("the search for a job's followers does not have systemd list all that the boot needs", async (t) => {
  const task = "[Service]\nType=oneshot\nExecStart=";
  await machine.write(
    "/etc/systemd/system/lean.service",
    `[Unit]\nOnSuccess=leaner.service\n${task}${WORK}\n`,
  );
  await machine.write("/etc/systemd/system/leaner.service", `${task}true\n`);
  t.after(() => machine.run(["systemctl", "stop", "lean"]));
  await machine.run(["systemctl", "start", "--no-block", "lean"]);
  const spying =
    'my $ask = \\&ask_by; *ask_by = sub { print("@_$/"); &$ask }; units_at_work(); print(keys %followers);';
  await machine.write(
    "/run/spying.mjs",
    `import { runOnUnits } from "${built}/services/agents/delegation/unitending.js";
console.log(await runOnUnits(["--system lean.service 0 - 1"], process.argv[2], "job"));`,
  );
  const asked = await machine.run([process.execPath, "/run/spying.mjs", spying]);
  assert.match(asked, /^--system leaner\.service$/m);
  assert.doesNotMatch(asked, /list-dependencies|sysinit/);
});
