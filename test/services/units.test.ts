import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname } from "node:path";
import { createInterface } from "node:readline";
import { after, afterEach, before, test } from "node:test";
import { setTimeout as wait } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { bootSystemd, type SystemdMachine } from "../lab/systemd.ts";

const built = dirname(dirname(dirname(fileURLToPath(import.meta.url))));
const project = dirname(built.replace(/\/\.build\/[^/]+$/, "/.build"));
let machine: SystemdMachine;
const drivers: Driver[] = [];

/** `always`: systemd would start it again by itself. */
const UNIT = `[Service]
ExecStart=/bin/sh -c 'echo $LEASEHOLD_NODE $LEASEHOLD_GROUP $LEASEHOLD_TOKEN > /run/said; exec sleep 1000'
Restart=always
RestartSec=10ms
[Install]
WantedBy=multi-user.target
`;

const JAILED = `[Service]
ExecStart=/usr/bin/sleep 1000
RootDirectory=/srv/jail
BindReadOnlyPaths=/usr /lib -/lib64
ProcSubset=pid
ProtectProc=invisible
User=65534
`;

/** As Debian has the NFS server: the kernel does the work. */
const ONCE = `[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/sh -c 'echo start >> /run/once'
ExecStop=/bin/sh -c 'sleep 0.2; echo stop >> /run/once'
`;

/** As Debian has PostgreSQL: what one starts and stops is a dummy, and each database has a unit of its own. */
const POSTGRES = `
cd /etc/systemd/system
printf '[Unit]\\nWants=work@1.service\\n[Service]\\nType=oneshot\\nRemainAfterExit=yes\\nExecStart=/bin/true\\n' \
> dummy.service
printf '[Unit]\\nPartOf=dummy.service\\nBefore=dummy.service\\n[Service]\\nExecStart=/bin/sleep 1000\\n' > work@.service
printf 'ExecStop=/bin/sh -c "sleep 1; echo stopped >> /run/work"\\n' >> work@.service
systemctl daemon-reload
`;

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

const LATE_STOP = `#!/bin/sh
if [ "$1" = stop ] && mkdir /run/late 2>/dev/null; then sleep 6; fi
exec /usr/bin/systemctl "$@"
`;

class Driver {
  readonly process: ChildProcess;
  readonly exits: { readonly why: string; readonly byGuard: boolean }[] = [];
  readonly troubles: string[] = [];
  returns = 0;
  readonly #waiting = new Map<number, (answer: { ok: boolean; value: unknown }) => void>();
  readonly up: Promise<void>;
  #next = 1;
  constructor() {
    this.process = machine.spawn([process.execPath, `${built}/test/services/unitdriver.js`]);
    this.up = new Promise((resolve) => {
      createInterface({ input: this.process.stdout! }).on("line", (line) => {
        const said = JSON.parse(line);
        if (said.type === "up") resolve();
        else if (said.type === "exit") this.exits.push(said);
        else if (said.type === "return") this.returns++;
        else if (said.type === "trouble") this.troubles.push(said.text);
        else this.#waiting.get(said.id)?.(said);
      });
    });
  }
  async ask(op: string, more: object = {}): Promise<{ ok: boolean; value: unknown }> {
    await this.up;
    const id = this.#next++;
    const answer = new Promise<{ ok: boolean; value: unknown }>((resolve) => this.#waiting.set(id, resolve));
    this.process.stdin!.write(`${JSON.stringify({ id, op, ...more })}\n`);
    return answer;
  }
}
function newDriver(): Driver {
  const driver = new Driver();
  drivers.push(driver);
  return driver;
}
const property = async (name: string): Promise<string> =>
  (await machine.run(["systemctl", "show", "--value", `--property=${name}`, "demo.service"])).trim();

/** Waits for `condition`, which something outside brings about; fails after 20 s. */
async function until(what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
  const end = performance.now() + 20_000;
  while (!(await condition())) {
    assert.ok(performance.now() < end, `in vain: ${what}`);
    await wait(20);
  }
}

before(async () => {
  machine = await bootSystemd(project);
  await machine.write("/etc/systemd/system/demo.service", UNIT);
  await machine.run(["systemctl", "daemon-reload"]);
});
after(async () => {
  await machine.off();
});
afterEach(async () => {
  for (const driver of drivers.splice(0)) driver.process.kill("SIGKILL");
  await machine.tryRun(["pkill", "-KILL", "-f", "unitdriver"]);
  const last = newDriver();
  await last.ask("kill");
  await machine.tryRun(["systemctl", "stop", "demo.service"]);
  await machine.tryRun(["systemctl", "disable", "demo.service"]);
});

test("a unit is started under its token, and stopped so that systemd calls it inactive", async () => {
  const driver = newDriver();
  assert.deepEqual(await driver.ask("start", { unit: "demo.service" }), {
    type: "done",
    id: 1,
    ok: true,
    value: null,
  });
  assert.equal(await property("ActiveState"), "active");
  // systemd calls it active when it has forked: its shell may not have written yet.
  await until("its token", async () => {
    const said = await machine.tryRun(["cat", "/run/said"]);
    return said.stdout === "unit-test group 7\n";
  });
  assert.deepEqual((await driver.ask("running")).value, ["group.unit"]);
  assert.equal((await driver.ask("stop")).ok, true);
  assert.equal(await property("ActiveState"), "inactive");
  assert.deepEqual((await driver.ask("running")).value, []);
  assert.equal(await property("DropInPaths"), "", "the unit is its owner's again");
  assert.deepEqual(driver.exits, []);
});

test("a unit that does not stop in order is killed, and what systemctl said of it is told", async () => {
  await machine.run(["mkdir", "-p", "/run/systemd/system/demo.service.d"]);
  await machine.write(
    "/run/systemd/system/demo.service.d/stop.conf",
    "[Service]\nExecStop=/bin/sleep 1000\n",
  );
  const driver = newDriver();
  await driver.ask("start", { unit: "demo.service" });
  assert.equal((await driver.ask("stop", { timeout: 300 })).ok, true);
  await until("systemd to know", async () => (await property("MainPID")) === "0");
  assert.match(
    driver.troubles.join(),
    /^demo\.service was not stopped in order and is killed: it has not stopped within 300 ms/,
  );
  await machine.run(["rm", "/run/systemd/system/demo.service.d/stop.conf"]);
  await machine.run(["systemctl", "daemon-reload"]);
});

test("a frozen daemon's unit is ended at its deadline, and systemd does not start it again", async () => {
  const driver = newDriver();
  assert.equal((await driver.ask("start", { unit: "demo.service", deadline: 5000 })).ok, true);
  await machine.run(["pkill", "-STOP", "-f", "unitdriver"]);
  await until("its end", async () => /^(failed|inactive)$/.test(await property("ActiveState")));
  await until(
    "its guard's end",
    async () =>
      (await machine.tryRun(["pgrep", "--runstates", "R,S,D", "-f", "leasehold-guard"])).status !== 0,
  );
  assert.match(await property("ActiveState"), /^(failed|inactive)$/);
  assert.equal(await property("MainPID"), "0");
});

test("a unit whose start takes longer than its lease never runs without it (T4)", async () => {
  await machine.run(["mkdir", "-p", "/run/systemd/system/demo.service.d"]);
  await machine.write(
    "/run/systemd/system/demo.service.d/slow.conf",
    "[Service]\nExecStartPre=/bin/sleep 3\n",
  );
  await machine.run(["rm", "-f", "/run/said"]);
  const driver = newDriver();
  const answer = await driver.ask("start", { unit: "demo.service", deadline: 800 });
  assert.equal(answer.ok, false);
  // One that is let go on would be active, and say so, when what delays it is over.
  await until("its end", async () => /^(failed|inactive)$/.test(await property("ActiveState")));
  assert.notEqual((await machine.tryRun(["cat", "/run/said"])).status, 0);
  await machine.run(["rm", "/run/systemd/system/demo.service.d/slow.conf"]);
  await machine.run(["systemctl", "daemon-reload"]);
});

test("a unit that sees nothing but its own program and its own processes is started all the same", async () => {
  await machine.run(["mkdir", "-p", "/srv/jail/proc"]);
  await machine.write("/etc/systemd/system/jailed.service", JAILED);
  await machine.run(["systemctl", "daemon-reload"]);
  const driver = newDriver();
  const answer = await driver.ask("start", { unit: "jailed.service" });
  assert.deepEqual([answer.ok, answer.value], [true, null]);
  assert.deepEqual((await driver.ask("running")).value, ["group.unit"]);
});

test("a unit starts though systemd needs longer to read its units than a lease lasts, and only once", async () => {
  const slow = "/etc/systemd/system-generators/slow";
  await machine.run(["mkdir", "-p", dirname(slow)]);
  await machine.write(slow, "#!/bin/sh\nsleep 2\necho once >> /run/reloads\n");
  await machine.run(["chmod", "755", slow]);
  const driver = newDriver();
  const lease = { unit: "demo.service", deadline: 1500, renewed: true };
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
  assert.equal((await driver.ask("start", { ...unit, deadline: 3000 })).value, null);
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

test("a part whose name systemd has escaped is under the guard of its unit", async () => {
  await machine.write(
    "/etc/systemd/system/whole.service",
    "[Unit]\nWants=piece@a\\x2db.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\n" +
      'ExecStart=/bin/sh -c "true\\n\\ntrue"\n',
  );
  await machine.write(
    "/etc/systemd/system/piece@.service",
    "[Unit]\nPartOf=whole.service\n[Service]\nExecStart=/bin/sleep 1000\n",
  );
  await machine.run(["systemctl", "daemon-reload"]);
  const driver = newDriver();
  const started = await driver.ask("start", { unit: "whole.service", deadline: 3000, renewed: true });
  assert.equal(started.ok, true, String(started.value));
  const piece = async (): Promise<string> =>
    (await machine.tryRun(["systemctl", "is-active", "piece@a\\x2db.service"])).stdout.trim();
  assert.equal(await piece(), "active");
  await driver.ask("extend", { deadline: 1000 }); // and never again
  await until("its end at the deadline", async () => (await piece()) !== "active");
});

test("a unit whose file names another slice by now is guarded there", async () => {
  const units = "/etc/systemd/system";
  // Only a kill ends it.
  const inSlice = (slice: string) =>
    machine.write(
      `${units}/moved.service`,
      `[Service]\nSlice=${slice}\nExecStart=/bin/sleep 1000\nKillSignal=SIGCONT\n`,
    );
  await inSlice("one.slice");
  // It keeps systemd from forgetting what it has read.
  await machine.write(
    `${units}/pin.service`,
    "[Unit]\nAfter=moved.service\n[Service]\nExecStart=/bin/sleep 1000\n",
  );
  await machine.run(["systemctl", "daemon-reload"]);
  await machine.run(["systemctl", "start", "pin.service"]);
  await inSlice("two.slice");
  const driver = newDriver();
  const started = await driver.ask("start", { unit: "moved.service", deadline: 3000, renewed: true });
  assert.equal(started.ok, true, String(started.value));
  await driver.ask("extend", { deadline: 1000 }); // and never again
  await until("its end at the deadline", async () => {
    const { stdout } = await machine.tryRun(["systemctl", "is-active", "moved.service"]);
    return /^(inactive|failed)$/.test(stdout.trim());
  });
  await machine.run(["systemctl", "stop", "pin.service"]);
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

test("a restarted daemon adopts the unit: the same process goes on, under a new guard", async () => {
  const first = newDriver();
  await first.ask("start", { unit: "demo.service" });
  const main = await property("MainPID");
  await machine.run(["pkill", "-KILL", "-f", "unitdriver"]);
  const second = newDriver();
  assert.deepEqual((await second.ask("running")).value, ["group.unit"]);
  assert.equal((await second.ask("start", { unit: "demo.service", adopt: true })).ok, true);
  assert.equal(await property("MainPID"), main);
  // The one before may not have been reaped yet.
  const alive = ["pgrep", "-c", "--runstates", "R,S,D", "-f", "leasehold-guard"];
  await until("one guard", async () => (await machine.tryRun(alive)).stdout === "1\n");
});

test("a unit that is adopted during its start counts as started only when systemd says so", async () => {
  const slow = "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/sleep 4\n";
  await machine.write("/etc/systemd/system/slow.service", slow);
  const stateOf = async () =>
    (await machine.tryRun(["systemctl", "is-active", "slow.service"])).stdout.trim();
  const [first, next] = [newDriver(), { unit: "slow.service", adopt: true }];
  void first.ask("start", { unit: "slow.service" });
  await until("its start", async () => (await stateOf()) === "activating");
  await machine.run(["pkill", "-KILL", "-f", "unitdriver"]);
  assert.equal((await newDriver().ask("start", next)).value, null);
  assert.equal(await stateOf(), "active");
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

test("a unit whose start job is cancelled ends in order", async () => {
  const script =
    "trap 'sleep 1; echo saved > /run/saved; exit 0' TERM; touch /run/trapped; sleep 1000 & wait";
  await machine.write("/run/saving.sh", script);
  await machine.write(
    "/etc/systemd/system/saving.service",
    "[Service]\nType=notify\nKillMode=mixed\nExecStart=/bin/sh /run/saving.sh\n",
  );
  const started = newDriver().ask("start", { unit: "saving.service" });
  await until("its trap", async () => (await machine.tryRun(["test", "-e", "/run/trapped"])).status === 0);
  await machine.run(["systemctl", "stop", "--no-block", "saving.service"]);
  assert.equal((await started).ok, false);
  assert.equal((await machine.tryRun(["cat", "/run/saved"])).stdout, "saved\n");
});

test("a running unit is adopted while systemd does not answer", async (t) => {
  const first = newDriver();
  await first.ask("start", { unit: "demo.service" });
  await machine.run(["pkill", "-KILL", "-f", "unitdriver"]);
  const next = newDriver();
  await next.up;
  await machine.run(["sh", "-c", "printf '#!/bin/sh\\nexit 1\\n' > /run/silent; chmod +x /run/silent"]);
  await machine.run(["mount", "--bind", "/run/silent", "/usr/bin/systemctl"]);
  t.after(() => machine.tryRun(["umount", "/usr/bin/systemctl"]));
  const adopted = await next.ask("start", { unit: "demo.service", adopt: true });
  await machine.run(["umount", "-l", "/usr/bin/systemctl"]);
  assert.deepEqual([adopted.ok, adopted.value], [true, null]);
});

test("a unit that is active without a process is ours, is adopted, and is stopped at its deadline", async () => {
  await machine.write("/etc/systemd/system/once.service", ONCE);
  await machine.run(["systemctl", "daemon-reload"]);
  const first = newDriver();
  const once = { unit: "once.service" };
  await first.ask("start", once);
  assert.deepEqual((await first.ask("findings", once)).value, ["ours"]);
  first.process.kill("SIGKILL");
  await machine.tryRun(["pkill", "-KILL", "-f", "unitdriver"]);
  const second = newDriver();
  assert.deepEqual((await second.ask("running")).value, ["group.unit"]);
  assert.equal((await second.ask("start", { ...once, adopt: true, deadline: 3000 })).ok, true);
  assert.equal(await machine.run(["cat", "/run/once"]), "start\n");
  await machine.run(["pkill", "-STOP", "-f", "unitdriver"]);
  await until("its stop", async () => (await machine.run(["cat", "/run/once"])) === "start\nstop\n");
});

test("a unit that only brings up others ends when they have ended, and they start and die with it", async () => {
  await machine.run(["sh", "-ec", POSTGRES]);
  const driver = newDriver();
  const unit = { unit: "dummy.service" };
  const parts = async (): Promise<string> => {
    const ran = await machine.tryRun(["systemctl", "is-active", "dummy.service", "work@1.service"]);
    return ran.stdout.trim().replace("\n", " ");
  };
  assert.equal((await driver.ask("reserve", unit)).value, null);
  await machine.run(["systemctl", "start", "dummy.service", "work@1.service"]);
  assert.equal(await parts(), "inactive inactive", "none of them without a lease");
  assert.equal((await driver.ask("start", unit)).value, null);
  assert.equal(await parts(), "active active");
  assert.deepEqual((await driver.ask("findings", unit)).value, ["ours"]);
  assert.equal((await driver.ask("stop")).ok, true);
  assert.equal(await machine.run(["cat", "/run/work"]), "stopped\n", "in order, and waited for");
  assert.equal((await driver.ask("start", { ...unit, deadline: 3000 })).value, null);
  await machine.run(["pkill", "-STOP", "-f", "unitdriver"]);
  await until("their end", async () => !(await parts()).split(" ").includes("active"));
  assert.equal(await machine.run(["cat", "/run/work"]), "stopped\n", "killed at the deadline");
});

test("a unit that an operator restarts under its lease goes on, and a later exit is reported", async () => {
  const driver = newDriver();
  await driver.ask("start", { unit: "demo.service" });
  const main = await property("MainPID");
  await machine.run(["systemctl", "restart", "demo.service"]);
  assert.equal(await property("ActiveState"), "active");
  assert.notEqual(await property("MainPID"), main);
  await wait(500);
  assert.equal(driver.exits.length, 0);
  await machine.run(["systemctl", "stop", "demo.service"]);
  await until("the report of its exit", () => driver.exits.length > 0);
  assert.match(driver.exits[0]!.why, /its unit is inactive/);
});

test("a unit that dies is reported with systemd's result", async () => {
  const driver = newDriver();
  await driver.ask("start", { unit: "demo.service" });
  await machine.run(["systemctl", "kill", "--signal=KILL", "demo.service"]);
  await until("the report of its exit", () => driver.exits.length > 0);
  assert.match(driver.exits[0]!.why, /its unit failed \(signal\)/);
  assert.equal(driver.exits[0]!.byGuard, false);
});

test("under load the daemon has priority over other units, where its nice value has no effect", async () => {
  await machine.write(
    "/etc/systemd/system/leaseholdd.service",
    readFileSync(`${project}/packaging/systemd/leaseholdd.service`, "utf8"),
  );
  await machine.run(["systemctl", "daemon-reload"]);
  const weight = await machine.run(["systemctl", "show", "--property=LoadState,CPUWeight", "leaseholdd"]);
  const usual = 100;
  assert.match(weight, /^LoadState=loaded$/m);
  assert.ok(Number(/^CPUWeight=(\d+)$/m.exec(weight)?.[1]) >= 10 * usual, weight);
});

test("a crash after a restart by hand is told before the next poll", async () => {
  const driver = newDriver();
  await driver.ask("start", { unit: "demo.service" });
  await machine.run(["sh", "-ec", "systemctl restart demo; sleep 0.7; systemctl kill --signal=KILL demo"]);
  const crashed = performance.now();
  await until("the report of its exit", () => driver.exits.length > 0);
  assert.ok(performance.now() - crashed < 2500);
});

test("a unit that was started by hand is adopted, and cannot be started once its guard is killed (G9)", async () => {
  const driver = newDriver();
  const unit = { unit: "demo.service" };
  await driver.ask("start", unit);
  await machine.run(["systemctl", "stop", "demo"]);
  await until("the report of its exit", () => driver.exits.length === 1);
  await machine.run(["systemctl", "start", "demo"]);
  const main = await property("MainPID");
  assert.equal((await driver.ask("start", { ...unit, adopt: true })).ok, true);
  assert.equal(await property("MainPID"), main);
  const guards = "$(findmnt -nft cgroup2 -o TARGET)/leasehold/unit-test/@guards/cgroup.procs";
  await machine.run(["sh", "-ec", `kill -KILL $(grep -vx 0 ${guards})`]);
  await until("the report of its exit", () => driver.exits.length === 2);
  await machine.run(["systemctl", "restart", "demo"]);
  assert.equal(await property("MainPID"), "0");
});

test("a start and an orderly stop go on while systemd executes itself anew, as in its upgrade", async () => {
  const step = (name: string): string =>
    `/bin/sh -c 'touch /run/${name}; sleep 3; echo ${name} >> /run/steps'`;
  await machine.write(
    "/etc/systemd/system/patient.service",
    `[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=${step("start")}\nExecStop=${step("stop")}\n`,
  );
  const driver = newDriver();
  for (const order of ["start", "stop"]) {
    const answer = driver.ask(order, { unit: "patient.service", timeout: 60_000 });
    await until(order, async () => (await machine.tryRun(["test", "-e", `/run/${order}`])).status === 0);
    await machine.run(["systemctl", "daemon-reexec"]);
    assert.equal((await answer).value, null);
  }
  assert.equal((await machine.tryRun(["cat", "/run/steps"])).stdout, "start\nstop\n");
  assert.deepEqual(driver.troubles, []);
});

test("a stop that systemd begins late has its whole timeout from then on", async () => {
  await machine.write(
    "/etc/systemd/system/flushing.service",
    "[Service]\nExecStart=/bin/sleep 1000\nExecStop=/bin/sh -c 'sleep 3; echo flushed > /run/flushed'\n",
  );
  const driver = newDriver();
  await driver.ask("start", { unit: "flushing.service" });
  // It lets the question before the stop pass, and holds the stop itself back.
  await machine.write("/usr/local/bin/systemctl", LATE_STOP);
  await machine.run(["chmod", "755", "/usr/local/bin/systemctl"]);
  await driver.ask("stop", { timeout: 8000 });
  await machine.run(["rm", "/usr/local/bin/systemctl"]);
  assert.deepEqual(driver.troubles, []);
  assert.equal((await machine.tryRun(["cat", "/run/flushed"])).stdout, "flushed\n");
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

for (const isFrozen of [false, true])
  test(`G8: a unit that has changed its slice ${isFrozen ? "unseen " : ""}ends at its deadline`, async () => {
    // Only a kill ends it.
    const inSlice = async (slice: string): Promise<void> => {
      const text = `[Service]\nSlice=${slice}\nExecStart=/bin/sleep 1000\nKillSignal=SIGCONT\n`;
      await machine.write("/etc/systemd/system/roaming.service", text);
      await machine.run(["systemctl", "daemon-reload"]);
    };
    const guards = async (): Promise<string> =>
      (await machine.tryRun(["pgrep", "-a", "--runstates", "R,S,D", "-f", "leasehold-guard"])).stdout;
    await inSlice("before.slice");
    const driver = newDriver();
    await driver.ask("start", { unit: "roaming.service", deadline: 8000, renewed: true });
    await inSlice("after.slice");
    if (isFrozen) await machine.run(["pkill", "-STOP", "-f", "unitdriver"]);
    await machine.run(["systemctl", "restart", "--no-block", "roaming.service"]);
    await machine.run(["systemctl", "kill", "--kill-whom=main", "--signal=KILL", "roaming.service"]);
    const show = async (name: string): Promise<string> =>
      (await machine.run(["systemctl", "show", "--value", `--property=${name}`, "roaming.service"])).trim();
    await until("its restart", async () => (await show("ControlGroup")).includes("after.slice"));
    if (!isFrozen) {
      await until("one guard, there", async () => /^[^\n]*after\.slice[^\n]*\n$/.test(await guards()));
      assert.deepEqual([await show("ActiveState"), driver.exits], ["active", []]);
      await machine.run(["pkill", "-STOP", "-f", "unitdriver"]);
    }
    await until("its end at the deadline", async () => (await show("MainPID")) === "0");
  });

test("a stop waits for a systemd that answers nothing for longer than a question may take", async () => {
  await machine.write(
    "/etc/systemd/system/orderly.service",
    "[Service]\nExecStart=/bin/sleep 1000\nExecStop=/bin/touch /run/orderly\n",
  );
  const driver = newDriver();
  await driver.ask("start", { unit: "orderly.service" });
  await machine.run(["mkdir", "-p", "/run/systemd/system-generators"]);
  const generator = "/run/systemd/system-generators/slow";
  await machine.write(generator, "#!/bin/sh\n: > /run/generating; exec sleep 12\n");
  await machine.run(["chmod", "755", generator]);
  const reloaded = machine.tryRun(["systemctl", "daemon-reload"]);
  await until(
    "the reload",
    async () => (await machine.tryRun(["test", "-e", "/run/generating"])).status === 0,
  );
  await machine.run(["rm", generator]);
  await Promise.all([driver.ask("stop", { timeout: 30_000 }), reloaded]);
  assert.deepEqual(driver.troubles, []);
  assert.equal((await machine.tryRun(["test", "-e", "/run/orderly"])).status, 0);
});

test("a unit is stopped in order although another that requires it outlasts the timeout", async () => {
  const units = "/etc/systemd/system";
  await machine.write(
    `${units}/needed.service`,
    "[Service]\nExecStart=/bin/sleep 1000\nExecStop=/bin/touch /run/needed\n",
  );
  await machine.write(
    `${units}/needy.service`,
    "[Unit]\nRequires=needed.service\nAfter=needed.service\n" +
      "[Service]\nExecStart=/bin/sleep 1000\nKillSignal=SIGCONT\n",
  );
  const driver = newDriver();
  await driver.ask("start", { unit: "needed.service" });
  await machine.run(["systemctl", "start", "needy.service"]);
  const stopped = driver.ask("stop", { timeout: 5000 });
  // A client's start job replaces the waiting stop job too.
  for (let i = 0; i < 4; i++)
    await wait(500).then(() => machine.tryRun(["systemctl", "start", "--no-block", "needed.service"]));
  await stopped;
  await machine.run(["systemctl", "kill", "--signal=KILL", "needy.service"]);
  assert.deepEqual(driver.troubles, []);
  assert.equal((await machine.tryRun(["test", "-e", "/run/needed"])).status, 0);
});

test("a unit that is stopped by hand and started in another slice is told to be back", async () => {
  const inSlice = async (slice: string): Promise<void> => {
    const text = `[Service]\nSlice=${slice}\nExecStartPre=/bin/sleep 6\nExecStart=/bin/sleep 1000\n`;
    await machine.write("/etc/systemd/system/edited.service", text);
    await machine.run(["systemctl", "daemon-reload"]);
  };
  await inSlice("before.slice");
  const driver = newDriver();
  await driver.ask("start", { unit: "edited.service" });
  await machine.run(["systemctl", "stop", "edited.service"]);
  await until("its end", () => driver.exits.length === 1);
  await inSlice("after.slice");
  await machine.run(["systemctl", "start", "edited.service"]);
  await until("its return", () => driver.returns === 1);
});

for (const isStarting of [false, true])
  test(`the stop of ${isStarting ? "a starting" : "an active"} unit outlives start jobs that replace it`, async () => {
    const script = `trap ': > /run/ending; sleep 4; : > /run/ended; exit 0' TERM
      [ -e /run/unready ] || systemd-notify --ready; sleep 1000 & wait`;
    await machine.write("/run/wanted.sh", script);
    await machine.write(
      "/etc/systemd/system/wanted.service",
      "[Service]\nType=notify\nNotifyAccess=all\nKillMode=mixed\nExecStart=/bin/sh /run/wanted.sh\n",
    );
    const has = async (file: string): Promise<boolean> =>
      (await machine.tryRun(["test", "-e", file])).status === 0;
    await machine.run(["rm", "-f", "/run/ending", "/run/ended"]);
    const driver = newDriver();
    await driver.ask("start", { unit: "wanted.service" });
    if (isStarting) {
      await machine.run(["sh", "-c", ": > /run/unready; systemctl restart --no-block wanted"]);
      await until("its first stop", () => has("/run/ended"));
      await machine.run(["rm", "/run/ending", "/run/ended"]);
      await wait(10_000); // so that the stop before is a whole timeout ago
    }
    const stopped = driver.ask("stop", { timeout: 10_000 });
    await until("its stop", () => has("/run/ending"));
    await until("its end", async () => {
      await machine.tryRun(["systemctl", "start", "--no-block", "wanted.service"]);
      await wait(300);
      return driver.troubles.length > 0 || (await has("/run/ended"));
    });
    assert.equal((await stopped).ok, true);
    assert.deepEqual(driver.troubles, []);
  });

test("a unit without a process that is adopted during its reload gets its ExecStop= at the deadline", async () => {
  await machine.write(
    "/etc/systemd/system/export.service",
    "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\nExecReload=/bin/sleep 5\n" +
      "ExecStop=/bin/sh -c 'sleep 0.3; : > /run/unexported'\n",
  );
  await newDriver().ask("start", { unit: "export.service" });
  await machine.run(["pkill", "-KILL", "-f", "unitdriver"]);
  const next = newDriver();
  await next.up;
  const reloaded = machine.run(["systemctl", "reload", "export.service"]);
  await until(
    "its reload",
    async () => (await machine.tryRun(["pgrep", "-xf", "/bin/sleep 5"])).status === 0,
  );
  await next.ask("start", { unit: "export.service", adopt: true, deadline: 8000, renewed: true });
  await reloaded;
  await next.ask("extend", { deadline: 8000 }); // and never again
  await until("its stop", async () => (await machine.tryRun(["test", "-e", "/run/unexported"])).status === 0);
});

test("a stop also waits for a systemd that falls silent after the order", async () => {
  await machine.run(["mkdir", "-p", "/run/mute"]);
  // The first order fails, and so does the question after it.
  const silent = `#!/bin/sh
if [ "$1" = stop ] && mkdir /run/mute/order 2>/dev/null; then exit 1; fi
if [ "$1" = show ] && [ -e /run/mute/order ] && mkdir /run/mute/question 2>/dev/null; then exit 1; fi
exec /usr/bin/systemctl "$@"
`;
  const driver = newDriver();
  await driver.ask("start", { unit: "demo.service" });
  await machine.write("/usr/local/bin/systemctl", silent);
  await machine.run(["chmod", "755", "/usr/local/bin/systemctl"]);
  await driver.ask("stop", { timeout: 30_000 });
  await machine.run(["rm", "/usr/local/bin/systemctl"]);
  await machine.run(["rmdir", "/run/mute/question"]);
  assert.deepEqual(driver.troubles, []);
});

for (const isNext of [false, true])
  test(`${isNext ? "the next" : "a"} daemon's kill lets the ExecStop= of a unit without a process finish`, async () => {
    await machine.write(
      "/etc/systemd/system/target.service",
      "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/rm -f /run/closing /run/closed\n" +
        "ExecStop=/bin/sh -c ': > /run/closing; sleep 2; : > /run/closed'\n",
    );
    const has = async (file: string): Promise<boolean> =>
      (await machine.tryRun(["test", "-e", file])).status === 0;
    const first = newDriver();
    await first.ask("start", { unit: "target.service", deadline: 3000, renewed: true });
    const killer = isNext ? newDriver() : first;
    await killer.up;
    await first.ask("extend", { deadline: 1000 }); // and never again
    await until("the guard's stop", () => has("/run/closing"));
    assert.equal((await killer.ask("kill")).ok, true);
    assert.equal(await has("/run/closed"), true);
  });
