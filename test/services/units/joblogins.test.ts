/** The login sessions and scopes that outlast a job's task (G13). */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { startJob, untilGone, WORK, works } from "./job.ts";
import { machine } from "./machine.ts";
import { hasLogind } from "./members.ts";

const LOGIN = `su - -c '${WORK} | cat'`;
const OVERRUNS = "TimeoutStartSec=4";

/** The job's command starts `unit`, and ends with that start. */
async function runJob(t: TestContext, script: string, lines: string, unit = "dump"): Promise<void> {
  const task = "[Service]\nType=oneshot";
  const command = lines.includes("ExecStart") ? "" : "ExecStart=sh /run/dump.sh";
  await machine.write("/run/dump.sh", `${script}\ntrue\n`);
  await machine.write("/etc/systemd/system/dump.service", `${task}\n${lines}\n${command}\n`);
  for (const [name, bond] of [
    ["upload", "Requires=dump.service\nAfter=dump.service"],
    ["prepare", "OnSuccess=dump.service"],
  ])
    await machine.write(
      `/etc/systemd/system/${name}.service`,
      `[Unit]\n${bond}\n${task}\nExecStart=sleep 1\n`,
    );
  await machine.run(["systemctl", "daemon-reload"]);
  t.after(() =>
    machine.tryRun(["sh", "-c", `systemctl stop dump; pkill -fx '${WORK}'; systemctl reset-failed`]),
  );
  await startJob(`systemctl start ${unit}`);
  await untilGone();
}

for (const [what, script, lines, unit] of [
  ["a script's su, at the task's timeout", LOGIN, OVERRUNS],
  ["su as the task's command", "", `${OVERRUNS}\nExecStart=${LOGIN}`],
  ["su as a preparation", "", `${OVERRUNS}\nExecStartPre=${LOGIN}\nExecStart=true`],
  ["PAMName=", WORK, `${OVERRUNS}\nUser=root\nPAMName=login`],
  ["a scope", `systemd-run --scope ${WORK}`, OVERRUNS],
  ["an su in the background, at the task's success", `${LOGIN} & sleep 3`, ""],
  ["a task behind another, at its timeout", LOGIN, OVERRUNS, "upload"],
  ["a task behind another, at its success", `${LOGIN} & sleep 3`, "", "upload"],
  ["a follower", LOGIN, OVERRUNS, "prepare"],
] as const)
  test(`G13: a login ends with the job although its task has ended first: ${what}`, async (t) => {
    if (!(await hasLogind())) return t.skip("no logind");
    await runJob(t, script, lines, unit);
    assert.equal(await works(), false);
  });

for (const [what, script, lines] of [
  ["a daemon in a login that has ended", `su - -c 'setsid -f ${WORK}'; sleep 3`, ""],
  ["the login of a unit that remains", `${LOGIN} & sleep 3`, "RemainAfterExit=yes"],
  ["a stranger's login", "systemctl start --no-block stranger; sleep 9", OVERRUNS],
] as const)
  test(`a job leaves ${what} alone`, async (t) => {
    if (!(await hasLogind())) return t.skip("no logind");
    const stranger = `[Service]\nType=oneshot\nTimeoutStartSec=2\nExecStart=sh -c "${LOGIN}; true"\n`;
    await machine.write("/etc/systemd/system/stranger.service", stranger);
    await runJob(t, script, lines);
    assert.equal(await works(), true);
  });
