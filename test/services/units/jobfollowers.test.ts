/** The tasks that systemd starts after those of a job under a lease (G13). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { endJob, install, SUPERVISING, startJob, WORK, works } from "./job.ts";
import { built, has, machine, until } from "./machine.ts";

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

test("G13: the worker that KillMode=process leaves of a follower ends with the job", async () => {
  const task = "[Service]\nType=oneshot\n";
  await machine.write(
    "/etc/systemd/system/opener.service",
    `[Unit]\nOnSuccess=sheds.service\n${task}ExecStart=sleep 1\n`,
  );
  await machine.write(
    "/etc/systemd/system/sheds.service",
    `${task}KillMode=process\nExecStart=sh -c "${WORK} &"\n`,
  );
  await startJob("systemctl start opener; sleep 1000");
  await endJob("USR2");
  assert.equal(await works(), false);
});
