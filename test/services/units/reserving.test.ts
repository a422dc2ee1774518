import assert from "node:assert/strict";
import { dirname } from "node:path";
import { test } from "node:test";
import { setTimeout as wait } from "node:timers/promises";
import { resourceSpecOf } from "../../../services/resources.ts";
import { groupWith } from "../resources/documents.ts";
import { built, has, machine, newDriver, ONCE, property, until } from "./machine.ts";

/** An old init script that starts at boot; a socket, a timer and a name on D-Bus start it as well. */
const WHOEVER = `
printf '#!/bin/sh\\n### BEGIN INIT INFO\\n# Provides: asked\\n# Default-Start: 2 3 4 5\\n### END INIT INFO\\n' \
> /etc/init.d/asked
chmod 755 /etc/init.d/asked
for level in 2 3 4 5; do mkdir -p /etc/rc$level.d; ln -sf ../init.d/asked /etc/rc$level.d/S01asked; done
cd /etc/systemd/system
printf '[Socket]\\nListenStream=/run/asked\\n[Install]\\nWantedBy=sockets.target\\n' > asked.socket
printf '[Timer]\\nOnActiveSec=1ms\\n' > asked.timer
printf '[D-BUS Service]\\nName=org.example.Asked\\nExec=/bin/false\\nUser=root\\nSystemdService=asked.service\\n' \\
  > /usr/share/dbus-1/system-services/org.example.Asked.service
systemctl daemon-reload
systemctl enable asked.socket
systemctl reload dbus
`;
const ASKING = {
  boot: "systemctl start multi-user.target",
  person: "systemctl start asked.service",
  timer: "systemctl start asked.timer",
  bus: "busctl --timeout=1 call org.freedesktop.DBus / org.freedesktop.DBus StartServiceByName su org.example.Asked 0",
  socket:
    "systemctl start asked.socket; perl -MIO::Socket::UNIX -e 'IO::Socket::UNIX->new(Peer => \"/run/asked\")'",
} as const;

test("a unit starts though systemd needs longer to read its units than a lease lasts, and only once", async () => {
  const slow = "/etc/systemd/system-generators/slow";
  await machine.run(["mkdir", "-p", dirname(slow)]);
  await machine.write(slow, "#!/bin/sh\nsleep 4\necho once >> /run/reloads\n");
  await machine.run(["chmod", "755", slow]);
  const driver = newDriver();
  const lease = { unit: "demo.service", deadline: 3000, renewed: true };
  assert.deepEqual((await driver.ask("start", lease)).value, null);
  await driver.ask("reserve", { ...lease, renewed: true });
  const reloads = await machine.run(["cat", "/run/reloads"]);
  assert.equal((await driver.ask("stop")).ok, true);
  assert.deepEqual((await driver.ask("start", lease)).value, null);
  assert.equal(await machine.run(["cat", "/run/reloads"]), reloads, "no reload at each start");
  await machine.run(["rm", slow]);
});

test("a reserved unit starts only under its lease, whatever activates it (R15)", async () => {
  await machine.run(["sh", "-ec", WHOEVER]);
  const driver = newDriver();
  assert.deepEqual((await driver.ask("reserve", { unit: "asked.service" })).value, null);
  const findings = async () => (await driver.ask("findings", { unit: "asked.service" })).value;
  const named = [
    "asked.socket starts asked.service, which is refused without a lease, whenever a client connects; " +
      "run: systemctl disable --now asked.socket",
    "systemd starts asked.service, which is refused without a lease, at boot; run: systemctl disable asked.service",
    "D-Bus starts asked.service, which is refused without a lease, when a client asks for org.example.Asked",
    "ours",
  ];
  assert.deepEqual(await findings(), named);
  const state = async (): Promise<string> =>
    (await machine.run(["systemctl", "show", "--value", "--property=ActiveState", "asked.service"])).trim();
  for (const [who, how] of Object.entries(ASKING)) {
    await machine.tryRun(["sh", "-c", how]);
    await wait(300);
    assert.equal(await state(), "inactive", who);
  }
  assert.deepEqual((await driver.ask("start", { unit: "asked.service" })).value, null);
  assert.equal(await state(), "active");
  assert.equal((await driver.ask("stop")).ok, true);
  await machine.tryRun(["sh", "-c", ASKING.socket]);
  assert.equal(await state(), "inactive", "after its lease");
  await machine.run(["sh", "-c", "rm /etc/init.d/asked /etc/rc?.d/S01asked"]);
});

test("R15: the next daemon makes up for a reload that systemd has refused", async (t) => {
  const unit = "loaded.service";
  await machine.write(`/etc/systemd/system/${unit}`, "[Service]\nExecStart=sleep 99\n");
  await machine.run(["systemd-run", "-G", "-u", "keeps", `-pAfter=${unit}`, "sleep", "99"]);
  t.after(() => machine.run(["systemctl", "stop", "keeps"]));
  await machine.write(
    "/run/refusing",
    '#!/bin/sh\ncase "$*" in *reload*) exit 1; esac; exec /run/systemctl "$@"\n',
  );
  const refuse =
    "cp /usr/bin/systemctl /run; chmod +x /run/refusing; mount --bind /run/refusing /usr/bin/systemctl";
  await machine.run(["sh", "-ec", refuse]);
  const { ok } = await newDriver().ask("reserve", { unit });
  await machine.run(["umount", "-l", "/usr/bin/systemctl"]);
  assert.equal(ok, false);
  const dropIns = () => machine.run(["systemctl", "show", "-pDropInPaths", unit]);
  assert.doesNotMatch(await dropIns(), /leasehold/);
  await newDriver().ask("reserve", { unit });
  assert.match(await dropIns(), /leasehold/);
});

test("R15: a later drop-in that lifts the conditions frees no unit, and one that lifts all is named", async () => {
  const unit = "lifted.service";
  const lift = async (lines: string): Promise<void> => {
    await machine.write(`/etc/systemd/system/${unit}.d/zz-local.conf`, `[Unit]\n${lines}\n`);
    await machine.run(["systemctl", "daemon-reload"]);
  };
  await machine.write(`/etc/systemd/system/${unit}`, "[Service]\nExecStart=sleep 99\n");
  const driver = newDriver();
  await driver.ask("reserve", { unit });
  await lift("ConditionVirtualization=");
  await machine.tryRun(["systemctl", "start", unit]);
  assert.notEqual((await machine.tryRun(["systemctl", "is-active", unit])).status, 0);
  assert.doesNotMatch(String((await driver.ask("findings", { unit })).value), /lifts/);
  await lift("ConditionVirtualization=\nAssertPathExists=");
  assert.match(String((await driver.ask("findings", { unit })).value), /zz-local.conf lifts the unit's/);
});

test("a permit that a disk has kept from an earlier boot starts nothing (G9)", async () => {
  const driver = newDriver();
  await driver.ask("reserve", { unit: "demo.service" });
  await driver.ask("start", { unit: "demo.service" });
  await machine.run(["cp", "-a", "/run/leasehold-test", "/run/kept"]);
  await driver.ask("stop");
  const asAfterPowerCut = `cd /run; rm -r leasehold-test; mv kept leasehold-test; cd leasehold-test; : > group.unit.unit
    boot=$(tr -d - < /proc/sys/kernel/random/boot_id)
    for file in $(ls | grep $boot); do mv $file $(echo $file | sed s/$boot/earlier/); done`;
  await machine.run(["sh", "-ec", asAfterPowerCut]);
  await machine.run(["systemctl", "start", "demo.service"]);
  assert.equal(await property("ActiveState"), "inactive", "before the daemon has started");
  await newDriver().up;
  await machine.run(["systemctl", "start", "demo.service"]);
  assert.equal(await property("ActiveState"), "inactive", "and afterwards");
});

test("every user can read a reservation, as systemd expects of a drop-in", async () => {
  await machine.write("/etc/systemd/system/read.service", ONCE);
  await newDriver().ask("reserve", { unit: "read.service" });
  const nobody = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"];
  assert.match(await machine.run([...nobody, "systemctl", "cat", "read"]), /Written by Leasehold/);
});

test("a dangling link among the services of D-Bus keeps no unit from this machine", async (t) => {
  const link = "/usr/share/dbus-1/system-services/org.example.Removed.service";
  await machine.run(["ln", "-s", "/nowhere", link]);
  t.after(() => machine.run(["rm", link]));
  assert.deepEqual((await newDriver().ask("findings", { unit: "demo.service" })).value, ["ours"]);
});

test("a unit that the document calls by another name of it is reserved by all its names (R15)", async () => {
  // As Debian has MariaDB.
  const folder = "/usr/local/lib/systemd/system";
  await machine.run(["mkdir", "-p", folder]);
  await machine.write(`${folder}/mariadb.service`, "[Service]\nExecStart=/bin/sleep 1000\n");
  await machine.run(["ln", "-s", "mariadb.service", `${folder}/mysql.service`]);
  const driver = newDriver();
  const unit = { unit: "mysql.service" };
  const state = async () => (await machine.tryRun(["systemctl", "is-active", "mariadb"])).stdout;
  assert.equal((await driver.ask("reserve", unit)).value, null);
  for (const name of ["mariadb", "mysql"]) {
    await machine.run(["systemctl", "start", name]);
    assert.equal(await state(), "inactive\n", name);
  }
  assert.equal((await driver.ask("start", { ...unit, deadline: 3000, renewed: true })).value, null);
  assert.equal(await state(), "active\n");
  assert.deepEqual((await driver.ask("findings", unit)).value, ["ours"]);
  await machine.run(["pkill", "-STOP", "-f", "unitdriver"]);
  await until("its end", async () => (await state()) !== "active\n");
});

test("the daemon starts at boot although a reserved, enabled unit is ordered after it (R15)", async () => {
  const wanted = "[Install]\nWantedBy=multi-user.target\n";
  const units = "/etc/systemd/system";
  await machine.write(`${units}/leaseholdd.service`, `[Service]\nExecStart=/bin/sleep 1000\n${wanted}`);
  await machine.write(
    `${units}/late.service`,
    `[Unit]\nAfter=multi-user.target\n[Service]\nExecStart=/bin/sleep 1000\n${wanted}`,
  );
  await machine.run(["systemctl", "daemon-reload"]);
  await machine.run(["systemctl", "enable", "leaseholdd.service", "late.service"]);
  const driver = newDriver();
  assert.equal((await driver.ask("reserve", { unit: "late.service" })).ok, true);
  await machine.run(["systemctl", "stop", "multi-user.target"]);
  await machine.run(["systemctl", "start", "multi-user.target"]);
  const { stdout } = await machine.tryRun(["systemctl", "is-active", "leaseholdd.service", "late.service"]);
  assert.deepEqual(stdout.trim().split("\n"), ["active", "inactive"]);
  await machine.run(["systemctl", "disable", "--now", "leaseholdd.service", "late.service"]);
});

test("a unit that is enabled, already running or missing is refused with the reason (R15)", async () => {
  const driver = newDriver();
  await machine.run(["systemctl", "enable", "demo.service"]);
  assert.match(
    String((await driver.ask("start", { unit: "demo.service" })).value),
    /is enabled: .*systemctl disable/,
  );
  await machine.run(["systemctl", "disable", "demo.service"]);
  await machine.run(["systemctl", "start", "demo.service"]);
  assert.match(
    String((await driver.ask("start", { unit: "demo.service" })).value),
    /runs already, started outside Leasehold/,
  );
  assert.match(
    String((await driver.ask("start", { unit: "nosuch.service" })).value),
    /is not known to systemd/,
  );
});

test("a unit that its guard has ended is freed when the document drops it", async () => {
  const first = newDriver();
  await first.ask("reserve", { unit: "demo.service" });
  await first.ask("start", { unit: "demo.service", deadline: 2000, renewed: true });
  await machine.run(["pkill", "-KILL", "-f", "unitdriver"]);
  await until("its end", async () => /^(inactive|failed)$/.test(await property("ActiveState")));
  await machine.write("/etc/systemd/system/other.service", ONCE);
  const next = newDriver();
  assert.deepEqual((await next.ask("running")).value, []);
  await next.ask("reserve", { unit: "other.service" });
  assert.equal(await property("DropInPaths"), "");
});

test("units that are freed at once share a reload of systemd", async () => {
  await machine.run(["mkdir", "/opt/counted"]);
  await machine.write("/opt/counted/systemctl", "#!/bin/sh\necho $1 >> /run/orders\n");
  await machine.run(["chmod", "755", "/opt/counted/systemctl"]);
  const script = `const { Reservations } = await import("${built}/services/agents/reserved.js");
    const reservations = new Reservations("/run/other");
    for (let i = 0; i < 20; i++) reservations.release([\`app\${i}.service\`]);`;
  await machine.run(["env", "PATH=/opt/counted", process.execPath, "--input-type=module", "-e", script]);
  assert.equal((await machine.tryRun(["cat", "/run/orders"])).stdout, "daemon-reload\n");
});

test("R15: an init script that is enabled at boot makes the node unfit", async () => {
  const group = groupWith("{lsb: worker}");
  assert.ok(group.members[0]?.type === "resource");
  const [driver, spec] = [newDriver(), resourceSpecOf(group, group.members[0], 0)];
  await machine.write("/etc/init.d/worker", "#!/bin/sh\nexit 3\n");
  await machine.run([
    "sh",
    "-ec",
    "chmod +x /etc/init.d/worker; mkdir -p /etc/rc3.d; : >/etc/rc3.d/K01worker",
  ]);
  assert.equal((await driver.ask("probe", { spec })).value, null);
  await machine.run(["mv", "/etc/rc3.d/K01worker", "/etc/rc3.d/S01worker"]);
  assert.match(
    JSON.stringify((await driver.ask("probe", { spec })).value),
    /unfit.*systemctl disable worker/,
  );
  // The script fails if it runs.
  await machine.run([
    "sh",
    "-ec",
    "systemctl daemon-reload; systemctl start worker; rm /etc/rc3.d/S01worker",
  ]);
  await driver.ask("reserve", { unit: "demo.service" });
  assert.equal(await has("/etc/systemd/system/worker.service.d"), false);
});

test("a reservation outlasts systemctl revert, and is restored for the next boot (R15)", async () => {
  await newDriver().ask("reserve", { unit: "demo.service" });
  await machine.run(["sh", "-ec", "systemctl revert demo.service; systemctl start demo.service"]);
  assert.equal(await property("MainPID"), "0");
  await until("the drop-in", () => has("/etc/systemd/system/demo.service.d/zz-leasehold.conf"));
});

test("R15: systemd runs the unit of an agent's server only if the holder's agent uses it", async () => {
  const group = groupWith("{ocf: nginx, params: {configfile: /etc/nginx/nginx.conf}}");
  assert.ok(group.members[0]?.type === "resource");
  const [driver, spec] = [newDriver(), resourceSpecOf(group, group.members[0], 0)];
  const agent =
    "#!/bin/sh\ncase $1 in start) . /run/step; : >/run/up;; stop) rm -f /run/up;; *) [ -e /run/up ] || exit 7;; esac\n";
  await machine.write("/run/agent", agent);
  await machine.run(["install", "-D", "/run/agent", "/usr/lib/ocf/resource.d/heartbeat/nginx"]);
  await machine.write("/etc/systemd/system/nginx.service", "[Service]\nExecStart=sleep 1000\n");
  const runs = async () =>
    (await machine.tryRun(["sh", "-c", "systemctl restart nginx; systemctl is-active nginx"])).status === 0;
  for (const [reliesOnGuard, step] of [
    [true, ""],
    [false, ""],
    [false, "systemctl start nginx"],
  ] as const) {
    await machine.write("/run/step", step);
    await driver.ask("reserve", { unit: "demo.service" });
    await driver.ask("probe", { spec: { ...spec, reliesOnGuard } });
    await machine.run(["systemctl", "daemon-reload"]);
    assert.equal(await runs(), false);
    assert.equal((await driver.ask("start", { spec: { ...spec, reliesOnGuard } })).value, null);
    assert.equal(await runs(), step !== "");
    await driver.ask("stop", { name: spec.name });
    assert.equal(await runs(), false);
  }
});

test("R15: a part that a package makes and starts at once is reserved already", async () => {
  await newDriver().ask("reserve", { unit: "later.service" });
  await machine.write(
    "/etc/systemd/system/later@.service",
    "[Service]\nType=oneshot\nExecStart=touch /run/ran\n",
  );
  await machine.run(["sh", "-ec", "systemctl daemon-reload; systemctl start later@main"]);
  assert.equal(await has("/run/ran"), false);
});

test("X3: a unit whose stop by hand has failed counts as active until it is reset", async () => {
  const unit = "vault.service";
  const text = "[Service]\nType=forking\nRemainAfterExit=yes\nExecStart=true\nExecStop=false\n";
  await machine.write(`/etc/systemd/system/${unit}`, text);
  await machine.run(["sh", "-c", "systemctl start vault; systemctl stop vault; systemctl daemon-reload"]);
  const driver = newDriver();
  assert.deepEqual((await driver.ask("foreign", { unit })).value, [unit]);
  await machine.run(["systemctl", "reset-failed", unit]);
  assert.deepEqual((await driver.ask("foreign", { unit })).value, []);
});

/** As if the boot had been dated by a clock that was this wrong. */
async function whileStepped(by: string, work: () => Promise<void>): Promise<void> {
  const mark = "/run/systemd/notify";
  await machine.run(["sh", "-ec", `touch -r ${mark} /run/boot-date; touch -r ${mark} -d ${by} ${mark}`]);
  await work().finally(() => machine.run(["touch", "-r", "/run/boot-date", mark]));
}

test("R15: a server that runs outside its unit is found by a pid file at the usual place", async () => {
  await machine.write("/etc/systemd/system/web.service", "[Service]\nExecStart=/bin/webctl\n");
  await machine.run([
    "sh",
    "-c",
    "systemd-run -qu stray -pType=exec sleep 999; systemctl show -PMainPID stray >/run/web.pid",
  ]);
  const driver = newDriver();
  const found = async () => String((await newDriver().ask("findings", { unit: "web.service" })).value);
  await machine.run(["touch", "-d", "1 hour ago", "/run/web.pid"]);
  assert.equal(await found(), "ours", "the number is another process's");
  await whileStepped("-2hours", async () => {
    await machine.run(["touch", "-d", "-2hours -5seconds", "/run/web.pid"]);
    assert.match(await found(), /runs outside its unit/, "the wall clock has been stepped (T1)");
  });
  const linked = "mv /run/web.pid /run/web.1.pid; ln -s web.1.pid /run/web.pid";
  await machine.run([
    "sh",
    "-c",
    `rm /run/leasehold-strays/web.service; ${linked}; touch -d 1hour /run/web.pid`,
  ]);
  assert.match(await found(), /runs outside its unit/, "a slow server writes the file late");
  assert.deepEqual((await driver.ask("foreign", { unit: "web.service" })).value, ["web.service"]);
  assert.deepEqual((await driver.ask("foreign", { unit: "web.service", besideDisk: true })).value, []);
  await machine.run(["rm", "/run/web.pid"]);
  assert.match(await found(), /runs outside its unit/);
  await machine.run(["systemctl", "stop", "stray"]);
  assert.equal(await found(), "ours");
});

test("R15: after a clock step, a pid file on a disk shows only a server that was started by hand", async () => {
  await machine.write(
    "/etc/systemd/system/db.service",
    "[Service]\nPIDFile=/etc/db.pid\nExecStart=/bin/dbctl\n",
  );
  await machine.write("/etc/systemd/system/other.service", "[Service]\nType=exec\nExecStart=sleep 999\n");
  await machine.run(["sh", "-c", "systemctl start other; systemd-run -qu typed -pType=exec sleep 999"]);
  const foundWith = async (unit: string): Promise<string> => {
    await machine.run([
      "sh",
      "-c",
      `systemctl show -PMainPID ${unit} >/etc/db.pid; touch -d -1year /etc/db.pid`,
    ]);
    return String((await newDriver().ask("findings", { unit: "db.service" })).value);
  };
  assert.equal(await foundWith("typed"), "ours");
  await whileStepped("-2years", async () => {
    assert.equal(await foundWith("other"), "ours");
    assert.match(await foundWith("typed"), /runs outside its unit.*leasehold-strays\/db.service/);
  });
  await machine.run(["systemctl", "stop", "other", "typed"]);
});

test("R15: a server that is restarted by hand is found although systemd has deleted its pid file", async () => {
  const [driver, unit] = [newDriver(), "forks.service"];
  await machine.write("/etc/forks", "#!/usr/bin/perl\nfork and exit;\nsleep 999;\n");
  await machine.write(`/etc/systemd/system/${unit}`, "[Service]\nType=forking\nExecStart=/etc/forks\n");
  await machine.run([
    "sh",
    "-c",
    `chmod 755 /etc/forks; cp /etc/systemd/system/${unit} /etc/systemd/system/twin.service`,
  ]);
  await driver.ask("reserve", { unit, hard: true });
  await driver.ask("start", { unit });
  await machine.run(["systemctl", "start", "twin"]);
  assert.equal((await driver.ask("stop")).value, null, "another unit's server is no stray");
  await driver.ask("start", { unit });
  await machine.run([
    "sh",
    "-c",
    `systemd-run -qu again -pType=forking /etc/forks; systemctl stop twin ${unit}`,
  ]);
  assert.match(String((await driver.ask("stop")).value), /runs outside its unit/);
  await machine.run(["systemctl", "stop", "again"]);
  assert.equal((await driver.ask("stop")).value, null);
});

test("R15: an operator's script is not the server of a unit that a shell starts", async () => {
  const [driver, unit] = [newDriver(), "shell.service"];
  await machine.write(
    `/etc/systemd/system/${unit}`,
    "[Service]\nType=forking\nExecStart=/bin/sh -c 'sleep 999 &'\n",
  );
  await driver.ask("reserve", { unit, hard: true });
  await driver.ask("start", { unit });
  await machine.run(["systemd-run", "-qu", "script", "sh", "-c", "sleep 999; true"]);
  assert.equal((await driver.ask("stop")).value, null);
  await machine.run(["systemctl", "stop", "script"]);
});

test("X3: with hard proofs, a stop fails while the server runs outside its unit", async () => {
  const [driver, unit] = [newDriver(), "own.service"];
  await machine.write(
    `/etc/systemd/system/${unit}`,
    "[Service]\nPIDFile=/etc/own.pid\nExecStart=sleep 999\n",
  );
  await driver.ask("reserve", { unit, hard: true });
  await driver.ask("start", { unit });
  await machine.run(["systemctl", "stop", unit]);
  await machine.run([
    "sh",
    "-c",
    "systemd-run -qu hand -pType=exec sleep 999; systemctl show -PMainPID hand >/etc/own.pid; " +
      "touch -d -5sec /etc/own.pid",
  ]);
  assert.match(String((await driver.ask("stop")).value), /runs outside its unit/);
  await machine.run(["systemctl", "stop", "hand"]);
  assert.equal((await driver.ask("stop")).value, null);
});

test("a unit that runs from before its reservation keeps its own time for the stop", async () => {
  await machine.write(
    "/etc/systemd/system/saving.service",
    "[Service]\nExecStart=sleep 1000\nTimeoutStopSec=1h\n",
  );
  await machine.run(["systemctl", "start", "saving"]);
  const timeout = () => machine.run(["systemctl", "show", "--value", "-pTimeoutStopUSec", "saving"]);
  const [driver, unit] = [newDriver(), { unit: "saving.service" }];
  await driver.ask("reserve", unit);
  assert.match(await machine.run(["systemctl", "cat", "saving"]), /Written by Leasehold/);
  assert.equal(await timeout(), "1h\n");
  await machine.run(["systemctl", "stop", "saving"]);
  assert.equal((await driver.ask("start", unit)).value, null);
  assert.equal(await timeout(), "15s\n");
  await driver.ask("reserve", unit);
  assert.equal(await timeout(), "15s\n");
});

test("R15: a unit that the document names by an alias is reserved by both names, and is no stranger", async () => {
  await machine.write("/etc/systemd/system/mariadb.service", "[Service]\nExecStart=sleep 1000\n");
  await machine.run(["ln", "-s", "mariadb.service", "/etc/systemd/system/mysql.service"]);
  await machine.run(["systemctl", "daemon-reload"]);
  const state = async () => (await machine.tryRun(["systemctl", "is-active", "mariadb"])).stdout.trim();
  const driver = newDriver();
  await driver.ask("reserve", { unit: "mysql.service" });
  assert.equal((await driver.ask("start", { unit: "mysql.service" })).ok, true);
  await wait(4000);
  assert.deepEqual([driver.exits, await state()], [[], "active"]);
  assert.deepEqual([(await driver.ask("stop")).value, driver.exits], [null, []]);
  await machine.run(["sh", "-c", "rm /etc/systemd/system/mysql.service; systemctl daemon-reload"]);
  // The daemon looks again after each reload.
  await driver.ask("reserve", { unit: "mysql.service" });
  await machine.tryRun(["systemctl", "start", "mariadb"]);
  assert.equal(await state(), "inactive");
  // On the holder, the alias may still lead to the former unit.
  await machine.write("/etc/systemd/system/percona.service", "[Service]\nExecStart=sleep 1000\n");
  await machine.run(["ln", "-s", "percona.service", "/etc/systemd/system/mysql.service"]);
  await machine.run(["systemctl", "daemon-reload"]);
  await driver.ask("reserve", { unit: "mysql.service" });
  await machine.tryRun(["systemctl", "start", "mariadb"]);
  assert.equal(await state(), "inactive");
  await driver.ask("reserve", { unit: "demo.service" });
  assert.equal(await has("/etc/systemd/system/mariadb.service.d"), false);
});

test("G8: the unit that was started is stopped, wherever its alias leads by then", async () => {
  const units = "/etc/systemd/system";
  const text = "[Service]\nExecStart=sleep 1000\nExecStop=sh -c 'echo %n >>/run/in-order'\n";
  for (const unit of ["former", "latter"]) await machine.write(`${units}/${unit}.service`, text);
  const point = (order: string) =>
    machine.run(["sh", "-c", `${order} ${units}/nick.service; systemctl daemon-reload`]);
  const states = async () => (await machine.tryRun(["systemctl", "is-active", "former", "latter"])).stdout;
  const driver = newDriver();
  await point("ln -sf former.service");
  assert.equal((await driver.ask("start", { unit: "nick.service" })).ok, true);
  await point("ln -sf latter.service");
  assert.equal((await driver.ask("start", { unit: "nick.service" })).ok, true);
  assert.equal(await states(), "inactive\nactive\n");
  await point("rm");
  assert.equal((await driver.ask("stop")).value, null);
  assert.equal(await states(), "inactive\ninactive\n");
  assert.equal(await machine.run(["cat", "/run/in-order"]), "former.service\nlatter.service\n");
});
