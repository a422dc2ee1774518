/** The login sessions and scopes that outlast a job's task (G13). */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { startJob, untilGone, WORK, works } from "./job.ts";
import { machine, startUserManager } from "./machine.ts";
import { hasLogind } from "./members.ts";

const LOGIN = `su - -c '${WORK} | cat'`;
const GOES_ON = "until [ -e /run/go ]; do sleep 0.1; done";
const RELOADS = "Type=simple\nExecStart=sleep 99\nExecReload=sh /run/dump.sh";
const FORKS = "Type=forking\nExecStart=sh /run/dump.sh";
const CLEARED = "env -i PATH=/usr/bin:/usr/sbin sh /run/dump.sh";
const [STOP, GO] = ["systemctl stop dump", ": >/run/go"];

interface Scene {
  readonly script?: string;
  /** Of dump.service, which runs the script unless these have a command. */
  readonly lines?: string;
  readonly before?: string;
  readonly job?: string;
  /** Ends the task once its work runs. */
  readonly end: string;
}

/** Returns whether the work has outlasted the job. */
async function outlasts(
  t: TestContext,
  { script = "", lines = "", before = "", job = "systemctl start dump", end }: Scene,
) {
  const task = "[Service]\nType=oneshot";
  const units = {
    dump: `${task}\n${lines}\n${lines.includes("ExecStart") ? "" : "ExecStart=sh /run/dump.sh"}`,
    upload: `[Unit]\nRequires=dump.service\nAfter=dump.service\n${task}\nExecStart=true`,
    prepare: `[Unit]\nOnSuccess=dump.service\n${task}\nExecStart=sleep 1`,
    stranger: `${task}\nExecStart=sh -c "${LOGIN}; true"`,
  };
  await machine.write("/run/dump.sh", `${script}\ntrue\n`);
  for (const [name, text] of Object.entries(units))
    await machine.write(`/etc/systemd/system/${name}.service`, `${text}\n`);
  await machine.run(["sh", "-c", `rm -f /run/go /run/told; systemctl daemon-reload; ${before}`]);
  t.after(() => machine.tryRun(["sh", "-c", `${STOP}; pkill -fx '${WORK}'; systemctl reset-failed`]));
  await startJob(job);
  await machine.run(["sh", "-c", end]);
  await untilGone();
  return works();
}

const ENDED: Record<string, Scene> = {
  "a script's su": { script: LOGIN, end: STOP },
  "su as the task's command": { lines: `ExecStart=${LOGIN}`, end: STOP },
  "su as a preparation": { lines: `ExecStartPre=${LOGIN}\nExecStart=true`, end: STOP },
  "PAMName=": { script: WORK, lines: "User=root\nPAMName=login", end: STOP },
  "a scope": { script: `systemd-run --scope ${WORK}`, end: STOP },
  "an su in the background of a task that succeeds": { script: `${LOGIN} & ${GOES_ON}`, end: GO },
  "a task behind another": { script: LOGIN, job: "systemctl start upload", end: STOP },
  "a task behind another that succeeds": {
    script: `${LOGIN} & ${GOES_ON}`,
    job: "systemctl start upload",
    end: GO,
  },
  "a failure that the job resets": {
    lines: `ExecStart=${LOGIN}`,
    job: "systemctl start dump; systemctl reset-failed",
    end: STOP,
  },
  "a transient unit that systemd forgets": {
    job: `systemd-run --wait -G -u brief ${LOGIN}`,
    end: "systemctl stop brief",
  },
  "an su without the unit's variables": { script: `env -i /bin/${LOGIN}`, end: STOP },
  "su after the task's command": { lines: `ExecStart=true\nExecStartPost=${LOGIN}`, end: STOP },
  "a task that kills its su, and succeeds": { script: `${LOGIN} & ${GOES_ON}; kill $!; wait`, end: GO },
  "a daemon in a login that has ended": {
    script: `su - -c 'setsid -f ${WORK}; sleep 1'; ${GOES_ON}`,
    end: GO,
  },
  "a timer's run that the job joins": {
    script: LOGIN,
    lines: "Environment=TRIGGER_UNIT=dump.timer",
    before: "systemctl start --no-block dump; sleep 4",
    end: `sleep 3; ${STOP}`,
  },
  "a server's preparation that has failed before a good one": {
    script: `[ -e /run/go ] || { ${LOGIN} & ${GOES_ON}; exit 1; }`,
    lines: "Type=simple\nExecStartPre=sh /run/dump.sh\nExecStart=sleep 99",
    job: "systemctl start dump || systemctl start dump",
    end: GO,
  },
  "a scope with a name": { script: `systemd-run --scope -u nightly sh -c '${WORK} | cat'`, end: STOP },
  "such a scope as the task's command": {
    lines: `ExecStart=systemd-run -q --scope -u nightly sh -c '${WORK} | cat'`,
    job: "systemctl start dump; systemctl reset-failed",
    end: STOP,
  },
  "such a scope without variables": { script: `systemd-run --scope -u nightly env -i ${WORK}`, end: STOP },
  "such a scope with a description, as the task's command": {
    lines: `ExecStart=systemd-run -q --scope -u nightly --description=Dump env -i sh -c '${WORK} | cat'`,
    end: STOP,
  },
  "su in a scope": { lines: `ExecStart=systemd-run -q --scope ${LOGIN}`, end: STOP },
  "a brief login": { script: `sleep 1; runuser -l -c '${WORK} &'; ${GOES_ON}`, end: GO },
  "a reload that has timed out": {
    lines: `Type=simple\nExecStart=sleep 99\nTimeoutStartSec=10\nExecReload=${LOGIN}`,
    before: "systemctl start dump",
    job: "systemctl reload dump",
    end: "true",
  },
  "a preparation whose failure is ignored": {
    script: `${LOGIN} & ${GOES_ON}; exit 1`,
    lines: "Type=simple\nExecStartPre=-sh /run/dump.sh\nExecStart=sleep 99",
    end: GO,
  },
  "a preparation that kills its su, and succeeds": {
    script: `${LOGIN} & ${GOES_ON}; kill $!; wait`,
    lines: "Type=simple\nExecStartPre=sh /run/dump.sh\nExecStart=sleep 99",
    end: GO,
  },
  "a last step that is cut short, of a unit that remains": {
    script: `${LOGIN} & ${GOES_ON}; exit 124`,
    lines: "RemainAfterExit=yes\nExecStart=true\nExecStartPost=-sh /run/dump.sh",
    end: GO,
  },
  "a reload that has failed": {
    script: `${LOGIN} & ${GOES_ON}; exit 1`,
    lines: RELOADS,
    before: "systemctl start dump",
    job: "systemctl reload dump",
    end: GO,
  },
  "a failed reload that a restart follows": {
    script: `${LOGIN} & ${GOES_ON}; exit 1`,
    lines: RELOADS,
    before: "systemctl start dump",
    job: "systemctl reload dump || systemctl restart dump",
    end: GO,
  },
  "a failed reload that daemon-reload follows": {
    script: `${LOGIN} & ${GOES_ON}; exit 1`,
    lines: `${RELOADS}\nLogLevelMax=warning`,
    before: "systemctl start dump",
    job: "systemctl reload dump; systemctl daemon-reload",
    end: GO,
  },
  "a preparation that daemon-reload follows": {
    script: `${LOGIN} & ${GOES_ON}`,
    lines: "Type=simple\nExecStartPre=sh /run/dump.sh\nExecStart=sleep 99",
    job: "systemctl start dump; systemctl daemon-reload",
    end: GO,
  },
  "a brief preparation of a server that is stopped again": {
    lines: `Type=simple\nExecStartPre=su - -c '${WORK} & sleep 0.1'\nExecStart=sleep 99`,
    job: `systemctl start dump; systemctl daemon-reload; ${STOP}; ${GOES_ON}`,
    end: GO,
  },
  "a forgotten preparation that has become its su": {
    script: `exec su - -c '${WORK} & sleep 0.1'`,
    lines: "Type=simple\nExecStartPre=sh /run/dump.sh\nExecStart=sleep 99",
    job: `systemctl start dump; systemctl daemon-reload; ${GOES_ON}`,
    end: GO,
  },
  "a forgotten reload that has become its su, and whose failure is ignored": {
    script: `exec su - -c '${WORK} & sleep 0.1; exit 124'`,
    lines: RELOADS.replace("Reload=", "Reload=-"),
    before: "systemctl start dump",
    job: `systemctl reload dump; systemctl daemon-reload; ${GOES_ON}`,
    end: GO,
  },
  "a failed reload that has become its su, and has logged only its end": {
    script: `exec su - -c '${WORK} & exit 1'`,
    lines: `${RELOADS}\nLogLevelMax=notice`,
    before: "systemctl start dump",
    job: `systemctl reload dump || systemctl restart dump; ${GOES_ON}`,
    end: GO,
  },
  "such a reload that has logged nothing": {
    script: `exec su - -c '${WORK} & exit 1'`,
    lines: `${RELOADS}\nLogLevelMax=crit`,
    before: "systemctl start dump",
    job: `systemctl reload dump; systemctl daemon-reload; ${GOES_ON}`,
    end: GO,
  },
  "a forgotten preparation behind a wrapper": {
    script: `su - -c '${WORK} &'`,
    lines: "Type=simple\nExecStartPre=nice /bin/sh /run/dump.sh\nExecStart=/bin/sh -c 'exec sleep 99'",
    job: `systemctl start dump; systemctl daemon-reload; ${GOES_ON}`,
    end: GO,
  },
  ...Object.fromEntries(
    Object.entries({ reload: RELOADS, start: "RemainAfterExit=yes" }).map(([step, lines]) => [
      `a forgotten ${step} that was cut short with an accepted status`,
      {
        script: `${LOGIN} & ${GOES_ON}; kill $!; wait; exit 143`,
        lines: `${lines}\nSuccessExitStatus=143`,
        job: "systemctl start dump; systemctl reload dump; systemctl daemon-reload",
        end: GO,
      },
    ]),
  ),
  ...Object.fromEntries(
    Object.entries({ "": "", ", and forgotten": "systemctl daemon-reload;" }).flatMap(([how, forget]) => [
      [
        `a preparation without variables${how}`,
        {
          script: `su - -c '${WORK} & sleep 0.5'`,
          lines: `Type=simple\nExecStartPre=${CLEARED}\nExecStart=sleep 99`,
          job: `systemctl start dump; ${forget} ${GOES_ON}`,
          end: GO,
        },
      ],
      [
        `a failed reload without variables${how}`,
        {
          script: `su - -c '${WORK} & sleep 0.5'; exit 1`,
          lines: `Type=simple\nExecStart=sleep 99\nExecReload=${CLEARED}`,
          job: `systemctl start dump; systemctl reload dump; ${forget} ${GOES_ON}`,
          end: GO,
        },
      ],
    ]),
  ),
  "runuser without variables, in a slice of the site": {
    script: `runuser -l -c '${WORK} | cat'`,
    lines: `Slice=backup.slice\nExecStart=${CLEARED}`,
    end: STOP,
  },
  "a reload's runuser without variables, in a delegated cgroup": {
    script: `runuser -l -c '${WORK} & sleep 1'; exit 1`,
    lines: `Type=simple\nDelegate=yes\nExecStart=sleep 99\nExecReload=${CLEARED}`,
    job: `systemctl start dump; systemctl reload dump; ${GOES_ON}`,
    end: GO,
  },
  "a forgotten preparation that has become the program of a start with a variable": {
    script: `[ "$1" ] || exec sh /run/dump.sh migrate; [ $1 = start ] || su - -c '${WORK} &'`,
    lines: `${FORKS} $VERB\nEnvironment=VERB=start\nRemainAfterExit=yes\nExecStartPre=/bin/dash /run/dump.sh`,
    job: `systemctl start dump; systemctl daemon-reload; ${GOES_ON}`,
    end: GO,
  },
  "an ignored failure that systemd has forgotten": {
    script: `${LOGIN} & ${GOES_ON}; kill $!; wait; exit 124`,
    lines: "RemainAfterExit=yes\nExecStart=true\nExecStartPost=-sh /run/dump.sh",
    job: "systemctl start dump; systemctl daemon-reload",
    end: GO,
  },
  "a failed reload that has logged nothing": {
    script: `${LOGIN} & ${GOES_ON}; exit 1`,
    lines: `${RELOADS}\nLogLevelMax=crit`,
    before: "systemctl start dump",
    job: "systemctl reload dump || systemctl restart dump",
    end: GO,
  },
  "a task that is called by an alias": {
    script: `${LOGIN} & ${GOES_ON}`,
    before: "ln -sf dump.service /etc/systemd/system/nightly.service; systemctl daemon-reload",
    job: "systemctl start nightly",
    end: `${GO}; sleep 8; rm /etc/systemd/system/nightly.service`,
  },
  "a task that is called by a pattern": {
    script: `[ -e /run/failed ] || { : >/run/failed; exit 1; }; rm /run/failed; ${LOGIN} & ${GOES_ON}`,
    before: "systemctl start dump || true",
    job: "systemctl start --all 'd[t-v]m?.*'",
    end: GO,
  },
  "a follower": { script: LOGIN, job: "systemctl start prepare", end: STOP },
};
for (const [what, scene] of Object.entries(ENDED))
  test(`G13: a login ends with the job although its task has ended first: ${what}`, async (t) => {
    if (!(await hasLogind())) return t.skip("no logind");
    assert.equal(await outlasts(t, scene), false);
    assert.match(await machine.run(["cat", "/run/told"]), /\.scope/);
  });

const IN_USERS_SCOPE = `systemd-run --user --scope sh -c '${WORK} | cat' & ${GOES_ON}`;
const AS_WORKER = "runuser -u worker -- env XDG_RUNTIME_DIR=/run/user/$(id -u worker)";
for (const [whose, scene] of Object.entries({
  "a user's task": {
    job: `${AS_WORKER} systemd-run --user --wait -G sh /run/dump.sh`,
    script: IN_USERS_SCOPE,
  },
  "a user's task that has become it": {
    job: `${AS_WORKER} systemd-run --user --wait sh /run/dump.sh`,
    script: `sleep 1; exec systemd-run --user --scope sh -c '${WORK} & ${GOES_ON}'`,
  },
  "the system's task": { script: `${AS_WORKER} ${IN_USERS_SCOPE}` },
}))
  test(`G13: a scope of a user's systemd ends with the job although ${whose} has ended first`, async (t) => {
    if (await startUserManager(t)) assert.equal(await outlasts(t, { ...scene, end: GO }), false);
  });

const SPARED: Record<string, Scene> = {
  "the login of a task's earlier run": {
    script: `[ -e /run/go ] && { ${LOGIN} & sleep 6; } || sleep 2`,
    before: `${GO}; systemctl start dump; rm /run/go`,
    end: "true",
  },
  "the login of a unit that remains": {
    script: `${LOGIN} & ${GOES_ON}`,
    lines: "RemainAfterExit=yes",
    end: GO,
  },
  "the login of a server that has come up and ended": {
    script: `${LOGIN} & ${GOES_ON}`,
    lines: "Type=simple\nLogLevelMax=warning\nExecStartPre=sleep 1\nExecStart=sh /run/dump.sh",
    job: `systemctl start dump; ${GOES_ON}; sleep 1`,
    end: GO,
  },
  "the login of a reload that has succeeded": {
    script: `${LOGIN} & ${GOES_ON}`,
    lines: RELOADS,
    before: "systemctl start dump",
    job: "systemctl reload dump",
    end: GO,
  },
  "the login of a good reload before a failed one": {
    script: `[ -e /run/go ] && exit 1; ${LOGIN} & ${GOES_ON}`,
    lines: RELOADS,
    before: "systemctl start dump",
    job: "systemctl reload dump; systemctl reload dump",
    end: GO,
  },
  "the login of a start whose exit code is ignored": {
    script: `${LOGIN} & ${GOES_ON}; exit 1`,
    lines: "RemainAfterExit=yes\nExecStart=-sh /run/dump.sh",
    end: GO,
  },
  "the login of a start whose exit code is accepted": {
    script: `${LOGIN} & ${GOES_ON}; exit 2`,
    lines: "RemainAfterExit=yes\nSuccessExitStatus=1 2",
    end: GO,
  },
  "the login of a start that systemd has forgotten": {
    lines: `RemainAfterExit=yes\nExecStartPre=-true\nExecStart=su - -c '${WORK} & sleep 0.1'`,
    job: `systemctl start dump; systemctl daemon-reload; ${GOES_ON}`,
    end: GO,
  },
  "the login of a forgotten start whose exit code is ignored": {
    lines: `RemainAfterExit=yes\nExecStart=-su - -c '${WORK} &'`,
    job: `systemctl start dump; systemctl daemon-reload; ${GOES_ON}`,
    end: GO,
  },
  "the login of a forgotten start that has become its su, after a mkdir": {
    script: `exec su - -c '${WORK} &'`,
    lines: `${FORKS}\nGuessMainPID=no\nRemainAfterExit=yes\nExecStartPre=/bin/mkdir -p /run/dump`,
    job: `systemctl start dump; systemctl daemon-reload; ${GOES_ON}`,
    end: GO,
  },
  ...Object.fromEntries(
    Object.entries({
      "a variable": `su - $WHO -c '${WORK} &'`,
      "a variable behind a wrapper": `sh -c "exec su - $WHO -c '${WORK} &'"`,
      "a wrapper": `sh -c "exec su - -c '${WORK} &'"`,
    }).map(([what, command]) => [
      `the login of a forgotten start with ${what}`,
      {
        lines: `Type=forking\nRemainAfterExit=yes\nEnvironment=WHO=root\nExecStartPre=id\nExecStart=${command}`,
        job: `systemctl start dump; systemctl daemon-reload; ${GOES_ON}`,
        end: GO,
      },
    ]),
  ),
  "the login of a server's start without variables": {
    script: `su - -c '${WORK} & sleep 0.5'`,
    lines: `Type=forking\nRemainAfterExit=yes\nExecStartPre=id\nExecStart=${CLEARED}`,
    job: `systemctl start dump; ${GOES_ON}`,
    end: GO,
  },
  "the login of a server without variables": {
    script: `sleep 2; ${LOGIN}`,
    lines: `Type=simple\nExecStartPre=id\nExecStart=${CLEARED}\nExecReload=false`,
    job: `systemctl start dump; systemctl reload dump; ${GOES_ON}`,
    end: GO,
  },
  "the login of a forgotten server that accepts its end by SIGTERM": {
    script: `su - -c '${WORK} &'`,
    lines: `${FORKS}\nRemainAfterExit=yes\nSuccessExitStatus=143`,
    job: `systemctl start dump; systemctl daemon-reload; ${GOES_ON}`,
    end: GO,
  },
  "the login of a server that hands its main process on": {
    script: `su - -c '${WORK} &'; sleep 99 & systemd-notify --ready --pid=$!`,
    lines: "Type=notify\nNotifyAccess=all",
    job: `systemctl start dump; ${GOES_ON}`,
    end: GO,
  },
  "the login that has the main process of such a start, after any preparation": {
    script: `exec su - -c '${WORK} & echo $! >/run/dump.pid'`,
    lines: `${FORKS}\nPIDFile=/run/dump.pid\nExecStartPre=sh -c :`,
    job: `systemctl start dump; systemctl daemon-reload; ${GOES_ON}`,
    end: GO,
  },
  "the login that a forgotten server opens for a worker": {
    script: `(sleep 2; ${LOGIN}) &`,
    lines: `${FORKS}\nExecStartPre=sh -c :\nExecReload=sh -c :`,
    job: `systemctl start dump; systemctl daemon-reload; ${GOES_ON}`,
    end: GO,
  },
  "the login of a good reload that systemd has forgotten": {
    script: `${LOGIN} & ${GOES_ON}`,
    lines: RELOADS,
    before: "systemctl start dump",
    job: "systemctl reload dump; systemctl daemon-reload",
    end: GO,
  },
  "Podman's name server": {
    script: `cp /bin/dash /run/aardvark-dns; systemd-run --scope /run/aardvark-dns -c '${WORK}; true' & ${GOES_ON}`,
    end: GO,
  },
  "a stranger's login": {
    script: `systemctl start --no-block stranger; ${GOES_ON}`,
    end: `${STOP} stranger`,
  },
};
for (const [what, scene] of Object.entries(SPARED))
  test(`a job leaves ${what} alone`, async (t) => {
    if (!(await hasLogind())) return t.skip("no logind");
    assert.equal(await outlasts(t, scene), true);
  });
