/** A job under a lease whose work goes to a scope, or to a user's systemd (G13). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { endJob, SUPERVISING, startJob, WORK, works } from "./job.ts";
import { built, has, machine, startUserManager, until } from "./machine.ts";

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
  const uid = await startUserManager(t);
  if (uid === null) return;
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

test("G13: a user's task ends when systemd kills or stops the unit of the job that waits for it", async (t) => {
  const uid = await startUserManager(t);
  if (uid === null) return;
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
  const uid = await startUserManager(t);
  if (uid === null) return;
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

test("G13: so does one in a unit that hides the user's socket, or forbids a change of user", async (t) => {
  const uid = await startUserManager(t);
  if (uid === null) return;
  if (!(await has(`/run/user/${uid}/bus`))) return t.skip("no bus of the user");
  await machine.write("/etc/systemd/user/hidden.service", `[Service]\nType=oneshot\nExecStart=${WORK}\n`);
  for (const setting of [
    "-pProtectHome=yes",
    "-pCapabilityBoundingSet=~CAP_SETUID",
    "-pSystemCallFilter=~@privileged",
  ]) {
    await startJob("systemctl --user -M worker@ start hidden", [setting]);
    await endJob("USR2");
    assert.equal(await works(), false, setting);
  }
});
