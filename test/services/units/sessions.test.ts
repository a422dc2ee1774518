/** Members whose processes move to a login session or another cgroup (G14). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { LAPSED } from "../../../services/agents/files.ts";
import { has, machine, newDriver, until } from "./machine.ts";
import { command, hasLogind, inSession, isRunning, NAME, script } from "./members.ts";

test("G14: the guard ends the login sessions of a command, a unit and a script, and no other session", async (t) => {
  if (!(await hasLogind())) return t.skip("no logind");
  const unit = `[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=${inSession("sleep 3452")}\n`;
  await machine.write("/etc/systemd/system/login.service", unit);
  const driver = newDriver();
  const { spec } = await script(inSession("sleep 3453"), ":", "pgrep -fx 'sleep 3453'");
  const members = [
    { spec: { ...command("exec /bin/su -c 'sleep 3451'").spec, name: "group.command" } },
    { unit: "login.service" },
    { spec: { ...spec, name: "group.script" } },
  ];
  for (const [i, member] of members.entries()) {
    const order = { ...member, name: member.spec?.name, deadline: 5000, renewed: true };
    assert.equal((await driver.ask("start", order)).value, null);
    await until("its service", () => isRunning(`sleep 345${i + 1}`));
  }
  await machine.run(["systemd-run", "/bin/su", "-c", "sleep 3459"]);
  await machine.run(["pkill", "-STOP", "-f", "unitdriver"]);
  await until("the end of the services", async () => !(await isRunning("sleep 345[123]")));
  await until("the other session", () => isRunning("sleep 3459"));
});

/** As a real-time policy does. */
const UNTAG = "echo 1000 > /proc/self/timerslack_ns";
const inSite = (program: string): string =>
  "top=$(findmnt -nt cgroup2 -o TARGET | head -1); " +
  `site=$top$(sed -n 's,^0::\\(.*\\)/init.scope,\\1,p' /proc/1/cgroup)/site/.inner; ` +
  `mkdir -p $site; echo $$ >$site/cgroup.procs; exec ${program}`;

test("G14: a stop, a kill and the guard end a process in a cgroup of the site's own, and no other there", async () => {
  await machine.write("/run/other", inSite("sleep 3479"));
  await machine.write("/run/server", `${UNTAG}; ${inSite("sleep 3471")}`);
  // As pam_limits does.
  await machine.write("/run/erased", `${UNTAG}; ulimit -Sw unlimited; sh /run/server; :`);
  await machine.run(["systemd-run", "sh", "/run/other"]);
  // Only systemd knows whose this main process is.
  const asOther = "setpriv --reuid=65534 --regid=65534 --clear-groups sleep 3471";
  await machine.write("/run/main", `${UNTAG}; ulimit -Sw unlimited; ${inSite(`sh -c '${asOther}; :'`)}`);
  await machine.write("/etc/systemd/system/site.service", "[Service]\nExecStart=env -i /bin/sh /run/main\n");
  const driver = newDriver();
  const once =
    "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=setsid -f sh /run/server\nExecStart=sleep 1\n";
  await machine.write("/etc/systemd/system/left.service", once);
  const members = [
    ["stop", command("sh /run/erased; :")],
    // Only its environment tells whose this daemon is.
    ["stop", command(`(${UNTAG}; ulimit -Sw unlimited; setsid -f sh /run/server); exec sleep 1000`)],
    ["kill", { unit: "site.service" }],
    ["guard", { unit: "left.service" }],
  ] as const;
  for (const [end, member] of members) {
    const order = { ...member, deadline: 5000, renewed: true };
    assert.equal((await driver.ask("start", order)).value, null);
    await until("both", async () => (await isRunning("sleep 3471")) && isRunning("sleep 3479"));
    const limits = () => machine.run(["sh", "-c", "cat /proc/$(pgrep -fx 'sleep 3471')/limits"]);
    await until("its tag", async () => /^Max file locks +\d/m.test(await limits()));
    if (end === "guard") {
      await machine.run(["pkill", "-STOP", "-f", "unitdriver"]);
      await until("the guard", async () => !(await isRunning("sleep 3471")));
    } else {
      assert.ok(String((await driver.ask("running")).value).includes(NAME));
      assert.equal((await driver.ask(end)).value, null);
    }
    assert.deepEqual([end, await isRunning("sleep 3471"), await isRunning("sleep 3479")], [end, false, true]);
  }
});

test("G14: a daemon without a tag ends with the start script that has left it", async () => {
  await machine.write("/run/daemon", `${UNTAG}; ulimit -Sw unlimited; ${inSite("setsid -f sleep 3475")}`);
  const driver = newDriver();
  await driver.ask("start", command("sh /run/daemon"));
  await until("its end", async () => driver.exits.length > 0 && isRunning("sleep 3475"));
  assert.equal((await driver.ask("stop")).value, null);
  assert.equal(await isRunning("sleep 3475"), false);
});

test("G14: the guard ends the workers that an escaped server forks at the deadline", async () => {
  await machine.write(
    "/run/forking",
    inSite(
      "perl -e '$SIG{CHLD} = q(IGNORE); while (1) { push(@all, fork || exec qw(sleep 3473)); " +
        "kill(9, shift @all) if @all > 20; select(undef, undef, undef, 0.004) }'",
    ),
  );
  const unit =
    "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=setsid -f sh /run/forking\nExecStart=sleep 0.3\n";
  await machine.write("/etc/systemd/system/forking.service", unit);
  const order = { unit: "forking.service", deadline: 5000, renewed: true };
  assert.equal((await newDriver().ask("start", order)).value, null);
  await until("a worker", () => isRunning("sleep 3473"));
  await machine.run(["pkill", "-STOP", "-f", "unitdriver"]);
  await until("the guard", async () => !(await isRunning("sleep 3473")));
});

for (const [how, stop] of [
  ["below its first process", "sh -c 'sh /run/unexport; :'"],
  ["without its environment", "env -i PATH=/usr/bin:/bin sh /run/unexport"],
])
  test(`G8: the guard spares a stop command that has moved to another cgroup, ${how}`, async () => {
    await machine.run(["sh", "-c", `rm -f /run/begun; find /run -name '*${LAPSED}' -delete`]);
    const waits = "until [ -e /run/late ]; do sleep 0.05; done; sleep 0.5; rm /run/late";
    await machine.write("/run/unexport", inSite(`env -i /bin/sh -c ': > /run/begun; ${waits}'`));
    const unit = `[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=true\nExecStop=${stop}\n`;
    await machine.write("/etc/systemd/system/moving.service", unit);
    assert.equal(
      (await newDriver().ask("start", { unit: "moving.service", deadline: 5000, renewed: true })).value,
      null,
    );
    await machine.run(["sh", "-c", "pkill -STOP -f 'unitdrive[r]'; systemctl stop --no-block moving"]);
    await until("the stop command", () => has("/run/begun"));
    const hasFired = async () => (await machine.run(["find", "/run", "-name", `*${LAPSED}`])) !== "";
    await until("the deadline", hasFired);
    await machine.run(["sh", "-c", ": > /run/late; systemctl stop moving"]);
    assert.equal(await has("/run/late"), false);
  });

test("G14: a command in a login session is adopted, and its stop spares a session that began with it", async (t) => {
  if (!(await hasLogind())) return t.skip("no logind");
  const member = command(`${inSession("sleep 3461")}; exec /bin/su -c 'sleep 3462'`);
  await newDriver().ask("start", member);
  await machine.run(["systemd-run", "/bin/su", "-c", "sleep 3469"]);
  await until("both", async () => (await isRunning("sleep 3462")) && isRunning("sleep 3469"));
  await machine.run(["pkill", "-KILL", "-f", "unitdriver"]);
  const next = newDriver();
  assert.ok(String((await next.ask("running")).value).includes(NAME));
  assert.equal((await next.ask("start", { ...member, adopt: true })).value, null);
  await next.ask("kill");
  assert.deepEqual([await isRunning("sleep 346[12]"), await isRunning("sleep 3469")], [false, true]);
});

for (const [what, launcher, scope] of [
  ["login session", "/bin/su", "session-*.scope"],
  ["container of Podman", "/run/engine --scope --slice=machine --unit=libpod-1 sh", "libpod-1.scope"],
] as const)
  test(`G14: systemd ends a member's ${what} only after the daemon`, async (t) => {
    if (!(await hasLogind())) return t.skip("no logind");
    await machine.run(["sh", "-c", "rm -f /run/in-order; ln -sf /usr/bin/systemd-run /run/engine"]);
    const stop = `ExecStop=sh -c "sleep 1; pgrep -fx 'sleep 3465' && : > /run/in-order"`;
    await machine.run(["systemd-run", "-u", "leaseholdd", "-p", stop, "sleep", "1000"]);
    await newDriver().ask("start", command(`exec ${launcher} -c 'exec sleep 3465'`));
    const isOrdered = async () =>
      (await machine.tryRun(["systemctl", "is-active", "leasehold-after-*"])).status === 0;
    await until("the order", isOrdered);
    await machine.run(["systemctl", "stop", "leaseholdd", scope]);
    assert.deepEqual([await has("/run/in-order"), await isOrdered()], [true, false]);
  });

test("G14: that order ends with a container of Podman, whose client waits for the scope's stop", async () => {
  const wait = "while systemctl is-active leasehold-after-libpod-2-scope; do sleep 0.1; done";
  const stop = `ExecStop=sh -c "systemctl kill libpod-2.scope; ${wait}; : >/run/freed"`;
  await machine.run(["systemd-run", "-u", "leaseholdd", "-p", stop, "-pTimeoutStopSec=15", "sleep", "1000"]);
  await machine.run(["ln", "-sf", "/usr/bin/systemd-run", "/run/engine"]);
  await newDriver().ask("start", command("/run/engine --scope --slice=machine --unit=libpod-2 sleep 3464"));
  await until("the order", () => has("/run/systemd/transient/leasehold-after-libpod-2-scope.service"));
  await machine.run(["systemctl", "stop", "leaseholdd", "libpod-2.scope"]);
  assert.ok(await has("/run/freed"));
});

test("G14: a member that opens a login session without its tag is refused, and that session ends", async (t) => {
  if (!(await hasLogind())) return t.skip("no logind");
  const su = '/bin/su -c "sleep 3466"';
  await machine.write(
    "/etc/systemd/system/untagged.service",
    `[Service]\nExecStart=sh -c '${UNTAG}; exec ${su}'\n`,
  );
  await machine.run(["systemd-run", "/bin/su", "-c", "sleep 3467"]);
  const driver = newDriver();
  for (const member of [
    command(`${UNTAG}; ${su}; :`),
    command(`${UNTAG}; exec ${su}`),
    { unit: "untagged.service" },
  ]) {
    const { ok, value } = await driver.ask("start", member);
    if (ok) await until("its refusal", () => driver.exits.length > 0);
    assert.match(ok ? driver.exits.pop()!.why : String(value), /login session.*setpriv or User=/);
    assert.equal((await driver.ask("kill")).value, null);
    assert.deepEqual([await isRunning("sleep 3466"), await isRunning("sleep 3467")], [false, true]);
  }
});

test("G14: a member that has lost its tag and has no session runs with a warning", async () => {
  const driver = newDriver();
  await driver.ask("start", command(`${UNTAG}; exec sleep 1000`));
  await until("the warning", () => driver.troubles.some((text) => text.includes("setpriv or User=")));
  assert.deepEqual(driver.exits, []);
});

test("a command under su gets its whole stopTimeout", async () => {
  await machine.write("/run/slow", 'trap "sleep 3; : >/run/saved; exit" TERM; sleep 3495 & wait');
  const driver = newDriver();
  await driver.ask("start", command("exec /bin/su -c 'exec sh /run/slow'"));
  await until("its service", () => isRunning("sleep 3495"));
  await driver.ask("stop", { timeout: 60_000 });
  assert.equal((await machine.tryRun(["test", "-e", "/run/saved"])).status, 0);
});
