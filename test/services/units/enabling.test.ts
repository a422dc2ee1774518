/** Members that enable a unit, which the next boot would run without a lease (G14). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { machine, newDriver, until } from "./machine.ts";
import { MARKING, SYSTEMCTL, script } from "./members.ts";

const [START, STOP, STATUS] = MARKING;
const WANTS = "/etc/systemd/system/multi-user.target.wants";
const holds = async (line: string): Promise<boolean> =>
  (await machine.tryRun(["sh", "-c", line])).status === 0;

/** A linked unit with an alias. Its start takes a while, so no load hides the call. */
async function install(name: string): Promise<void> {
  const service = "[Service]\nExecStartPre=sleep 1\nExecStart=sleep 1000\n";
  await machine.write(
    `/run/${name}.service`,
    `${service}[Install]\nWantedBy=multi-user.target\nAlias=${name}-too.service\n`,
  );
  await machine.run(["sh", "-c", `${STOP}; mkdir -p ${WANTS}; systemctl link /run/${name}.service`]);
}

const runsDisabled = (name: string) =>
  until(`${name} to run, and not at boot`, () =>
    holds(`systemctl is-active ${name} && [ ! -L ${WANTS}/${name}.service ]`),
  );

test("G14: a unit is out of the boot while its script still starts, and keeps its file and alias", async () => {
  await install("early");
  const driver = newDriver();
  const start = `${SYSTEMCTL} enable --now early; until ${STATUS}; do sleep 0.1; done`;
  const started = driver.ask("start", await script(start, STOP, STATUS, "hard"));
  await runsDisabled("early");
  await machine.run(["sh", "-c", START]);
  assert.equal((await started).ok, true);
  await driver.ask("stop");
  assert.ok(await holds("! systemctl is-active early && systemctl cat early early-too"));
});

for (const [name, start, status] of [
  ["daemon", `(sleep 1; ${SYSTEMCTL} enable --now daemon; sleep 100) > /dev/null & :`, ":"],
  ["link", `ln -s /run/link.service ${WANTS}; ${SYSTEMCTL} start link`, ":"],
  ["monitor", ":", `${SYSTEMCTL} is-active monitor || ${SYSTEMCTL} enable --now monitor`],
] as const)
  test(`G14: a unit that a script enables by its ${name} ends with it`, async () => {
    await install(name);
    const driver = newDriver();
    const { spec } = await script(`${START}; ${start}`, STOP, `${STATUS} || exit 3; ${status}`, "hard");
    await driver.ask("start", { spec: { ...spec, monitor: { ...spec.monitor, every: 200 } } });
    await runsDisabled(name);
    await driver.ask("stop");
    assert.equal(await holds(`systemctl is-active ${name}`), false);
  });

test("G14: a unit without a process enables no other, and leaves the machine's own enabled", async () => {
  for (const name of ["inner", "own"]) await install(name);
  await machine.run(["systemctl", "enable", "own"]);
  await machine.write(
    "/etc/systemd/system/outer.service",
    "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=systemctl enable --now inner own\n" +
      "ExecStopPost=systemctl stop inner\n",
  );
  assert.equal((await newDriver().ask("start", { unit: "outer.service" })).ok, true);
  await runsDisabled("inner");
  assert.ok(await holds(`[ -L ${WANTS}/own.service ]`));
});

test("R15: a node is unfit for a script that starts and stops an enabled unit", async () => {
  await install("packaged");
  await machine.write(
    "/etc/systemd/system/whole.target",
    "[Unit]\nWants=packaged.service\nPropagatesStopTo=packaged.service\n",
  );
  await machine.write("/etc/systemd/system/puller.target", "[Unit]\nWants=packaged.service\n");
  await machine.write("/etc/packaged", 'OWN="packaged"\n');
  await machine.run(["mv", "/run/packaged.service", "/etc/systemd/system"]);
  await machine.run(["systemctl", "enable", "packaged"]);
  const driver = newDriver();
  const found = async (start: string, stop: string) =>
    JSON.stringify((await driver.ask("probe", await script(start, stop, STATUS, "hard"))).value ?? null);
  for (const [start, stop] of [
    ["systemctl start packaged", "systemctl stop packaged.service"],
    ["for u in packaged-too; do systemctl start $u; done", "C=/bin/systemctl; $C stop packaged-too"],
    ["A=packaged; for u in $A; do systemctl $1 $u; done", ". /etc/packaged; systemctl stop $OWN"],
    ["systemctl start puller.target", "systemctl stop packaged"],
    ["/etc/init.d/packaged start", "/etc/init.d/packaged stop"],
    ["systemctl start whole.target", "systemctl stop whole.target"],
    ["service packaged $1", 'U=packaged; service "$U" "$1"'],
  ] as const)
    assert.match(await found(start, stop), /unfit.*run: systemctl disable --now packaged/);
  const again = "systemctl stop packaged; systemctl start packaged";
  assert.deepEqual(
    [
      await found("systemctl start packaged", ":"),
      await found(again, again),
      await found(":", ":;; purge) systemctl stop packaged"),
    ],
    ["null", "null", "null"],
  );
  await machine.run(["sh", "-c", "systemctl disable packaged; systemctl start packaged"]);
  assert.match(
    await found("systemctl start packaged", "systemctl stop packaged"),
    /"active".*systemctl disable --now packaged/,
  );
  assert.match(
    await found("systemctl start packaged", `systemctl stop packaged;; backup) ${again}`),
    /"active"/,
  );
  for (const stop of ["systemctl kill packaged", "systemctl stop 'pack*'"])
    assert.match(await found("systemctl start packaged", stop), /"active"/);
  assert.match(await found("helper", "systemctl stop packaged-too packaged"), /"active"/);
  assert.equal(await found("systemctl start packaged w@1", "systemctl stop 'w@*'"), "null");
  const swap = (from: string, to: string) => `systemctl stop ${from}; systemctl start ${to}`;
  assert.equal(
    await found(":", `${swap("primary", "packaged")};; promote) ${swap("packaged", "primary")}`),
    "null",
  );
});

test("R15: its start finds such a unit that no text names, and spares one that it only needs", async () => {
  await install("hidden");
  await machine.write("/etc/systemd/system/site.target", "[Install]\nWantedBy=multi-user.target\n");
  await machine.run(["sh", "-c", "systemctl enable site.target; systemctl add-wants site.target hidden"]);
  const [driver, start] = [newDriver(), `${START}; systemctl start $(echo hidden)`];
  const own = await script(start, `${STOP}; systemctl stop $(echo hidden)`, STATUS, "hard");
  assert.match(String((await driver.ask("start", own)).value), /run: systemctl disable --now hidden/);
  assert.equal(await holds("systemctl is-active hidden"), false);
  await driver.ask("stop");
  assert.equal((await driver.ask("start", await script(start, STOP, STATUS, "hard"))).ok, true);
  await driver.ask("stop");
  await install("added");
  const adding = `${START}; systemctl add-wants site.target added; systemctl start added`;
  assert.equal((await driver.ask("start", await script(adding, STOP, STATUS, "hard"))).ok, true);
  await until("its link to go", () => holds("[ ! -L /etc/systemd/system/site.target.wants/added.service ]"));
});

test("R15: a unit without a process counts as starting at boot if the unit that it wraps does", async () => {
  await install("wrapped");
  await machine.write(
    "/etc/systemd/system/wrapper.service",
    "[Service]\nType=oneshot\nRemainAfterExit=yes\nEnvironment=U=wrapped\nExecStart=systemctl start $U\n" +
      "ExecStopPost=systemctl stop wrapped\n",
  );
  const driver = newDriver();
  const starters = async () => (await driver.ask("boot-starters", { unit: "wrapper.service" })).value;
  assert.deepEqual(await starters(), []);
  await machine.run(["systemctl", "enable", "wrapped"]);
  assert.deepEqual(await starters(), ["wrapped.service"]);
  await machine.write(
    "/run/stack",
    `#!/bin/bash\nALL=(wrapped)\nfor u in "\${ALL[@]}"; do systemctl "$1" "$u"; done\n`,
  );
  await machine.run([
    "sh",
    "-c",
    "sed -i s,systemctl,/run/stack, /etc/systemd/system/wrapper.service; systemctl daemon-reload",
  ]);
  assert.deepEqual(await starters(), ["wrapped.service"]);
});

test("R15: so does a script's unit that an enabled timer starts, or that pg_ctlcluster stands for", async () => {
  await machine.write("/etc/systemd/system/postgresql@9-a.service", "[Service]\nExecStart=sleep 1000\n");
  const timer = "[Timer]\nOnBootSec=1d\nUnit=postgresql@9-a.service\n[Install]\nWantedBy=multi-user.target\n";
  await machine.write("/etc/systemd/system/late.timer", timer);
  await machine.run(["sh", "-c", `${STOP}; systemctl enable late.timer`]);
  const member = await script("pg_ctlcluster 9 a start", "pg_ctlcluster -m fast 9 a stop", STATUS, "hard");
  assert.match(
    JSON.stringify((await newDriver().ask("probe", member)).value),
    /systemctl disable --now late.timer/,
  );
});

for (const kind of ["script", "unit"])
  test(`R15: a trial stop tells a running unit that a ${kind} needs from one that is its service`, async () => {
    await install(`of-${kind}`);
    await machine.run(["systemctl", "enable", "--now", `of-${kind}`]);
    const [driver, call] = [newDriver(), (verb: string) => `echo of-${kind} | xargs systemctl ${verb}`];
    async function started(stop: string) {
      const member = await script(`${START}; ${call("restart")}`, `${STOP}; ${stop}`, STATUS, "hard");
      await machine.write(
        "/etc/systemd/system/stack.service",
        "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/etc/init.d/thing start\n" +
          "ExecStopPost=/etc/init.d/thing stop\n",
      );
      return driver.ask("start", kind === "unit" ? { unit: "stack.service" } : member);
    }
    assert.equal((await started(":")).ok, true);
    assert.ok(await holds(STATUS));
    await driver.ask("stop");
    assert.match(
      String((await started(call("stop"))).value),
      new RegExp(`systemctl disable --now of-${kind}`),
    );
    assert.equal(await holds(STATUS), false);
    await driver.ask("stop");
  });

test("R15: the trial also finds a unit whose start is still queued", async () => {
  await install("queued");
  await machine.write(
    "/etc/systemd/system/slow.service",
    "[Unit]\nBefore=queued.service\n[Service]\nType=oneshot\nExecStart=sleep 100\n",
  );
  await machine.run(["sh", "-c", "systemctl enable queued; systemctl start --no-block slow"]);
  // The call waits for a second, so no load hides it.
  const start = `${START}; timeout 1 systemctl start $(echo queued); :`;
  const member = await script(start, `${STOP}; systemctl stop $(echo queued)`, STATUS, "hard");
  const driver = newDriver();
  assert.match(String((await driver.ask("start", member)).value), /systemctl disable --now queued/);
  await driver.ask("stop");
});

test("R15: a server's unit and a command do not start and stop an enabled unit either", async () => {
  await install("beside");
  await machine.write(
    "/etc/systemd/system/front.service",
    "[Service]\nExecStartPre=systemctl start beside\nExecStart=sleep 9\nExecStopPost=systemctl stop beside\n",
  );
  const driver = newDriver();
  const member = '{name: c, command: [sh, -c, "systemctl start beside; sleep 9"]}';
  assert.equal((await driver.ask("enabled-fault", { member })).value, null);
  await machine.run(["systemctl", "enable", "beside"]);
  assert.match(
    String((await driver.ask("enabled-fault", { member })).value),
    /systemctl disable --now beside.service/,
  );
  assert.deepEqual((await driver.ask("boot-starters", { unit: "front.service" })).value, ["beside.service"]);
});

test("G14: a new script that starts an enabled server needs --force, whatever its stop does", async () => {
  await install("needed");
  await machine.write(
    "/etc/systemd/system/chore.service",
    "[Service]\nType=oneshot\nExecStart=true\n[Install]\nWantedBy=multi-user.target\n",
  );
  await machine.run(["systemctl", "enable", "needed", "chore"]);
  const driver = newDriver();
  async function faultOf(start: string) {
    await script(start, "pkill needed", STATUS, "hard");
    return (await driver.ask("enabled-fault", { member: "{lsb: thing}" })).value;
  }
  assert.match(
    String(await faultOf("pgrep needed || systemctl start needed")),
    /disable --now needed.*--force/,
  );
  for (const start of [
    "systemctl try-restart needed",
    "systemctl start chore",
    "ssh db systemctl start needed",
  ])
    assert.equal(await faultOf(start), null, start);
});

for (const [name, call] of [
  ["seen", "systemctl start $(echo seen)"],
  ["skipped", "true || systemctl start skipped"],
] as const)
  test(`G14: the holder knows the unit of a ${name} call until the member's stop`, async () => {
    await install(name);
    const driver = newDriver();
    const enabled = async () => (await driver.ask("enabled-started")).value;
    await driver.ask("start", await script(`${START}; ${call}`, STOP, STATUS, "hard"));
    assert.deepEqual(await enabled(), []);
    // Just after a call, the node takes a new link for the member's, and removes it.
    await until("the unit to be named", async () => {
      await machine.run(["systemctl", "enable", name]);
      return String(await enabled()) === `${name}.service`;
    });
    await driver.ask("stop");
    assert.deepEqual(await enabled(), []);
  });

test("X3: a unit counts as active while one that its stop ends runs without it", async () => {
  const slowStop = 'ExecStop=sh -c "until [ -e /run/may-end ]; do sleep 0.1; done"';
  await machine.write("/etc/systemd/system/stray.service", `[Service]\nExecStart=sleep 1000\n${slowStop}\n`);
  await machine.write(
    "/etc/systemd/system/around.service",
    "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=systemctl start stray\n" +
      "ExecStopPost=systemctl stop stray\n",
  );
  const [driver, unit] = [newDriver(), "around.service"];
  const found = async () => (await driver.ask("wrapped", { unit })).value;
  assert.deepEqual(await found(), { [unit]: [] });
  await machine.run(["systemctl", "start", "stray"]);
  assert.deepEqual(await found(), { [unit]: ["stray.service"] });
  await machine.run(["systemctl", "stop", "--no-block", "stray"]);
  assert.deepEqual(await found(), { [unit]: ["stray.service"] }, "while it stops");
  await machine.write("/run/may-end", "");
  await driver.ask("start", { unit });
  assert.deepEqual(await found(), { [unit]: [] });
  await driver.ask("stop");
});

test("R15: apachectl stands for the machine's Apache, unless it has settings of its own", async () => {
  await install("apache2");
  await machine.run(["systemctl", "enable", "apache2"]);
  const driver = newDriver();
  async function startersWith(folder: string) {
    await machine.write(
      "/etc/systemd/system/shop.service",
      `[Service]\nEnvironment=APACHE_CONFDIR=${folder}\n` +
        "ExecStart=/opt/apachectl start\nExecStop=/opt/apachectl stop\n",
    );
    await machine.run(["systemctl", "daemon-reload"]);
    return (await driver.ask("boot-starters", { unit: "shop.service" })).value;
  }
  assert.deepEqual(await startersWith("/etc/apache2"), ["apache2.service"]);
  assert.deepEqual(await startersWith("/etc/apache2-shop"), []);
});

test("X3: a unit is active while a process outlasts its stop", async () => {
  const [driver, unit] = [newDriver(), "leaky.service"];
  await machine.write(
    `/etc/systemd/system/${unit}`,
    "[Service]\nType=exec\nKillMode=none\nExecStart=sleep 4711\n",
  );
  await machine.run(["sh", "-c", `systemctl start ${unit}; systemctl stop ${unit}`]);
  assert.deepEqual((await driver.ask("foreign", { unit })).value, [unit]);
  await machine.run(["pkill", "-fx", "sleep 4711"]);
  await until("its end", async () => String((await driver.ask("foreign", { unit })).value) === "");
});

test("G14: a unit that a holder has seen its script start is found when it runs without the script", async () => {
  await install("unspelt");
  const call = (verb: string) => `echo unspelt | xargs systemctl ${verb}`;
  const member = await script(`${START}; ${call("start")}`, `${STOP}; ${call("stop")}`, STATUS, "hard");
  const [first, { name }] = [newDriver(), member.spec];
  await first.ask("start", member);
  await until("the holder's word", async () => (await first.ask("tell")).value === 1);
  assert.deepEqual((await first.ask("told-strays", { name })).value, [], "under the member");
  await first.ask("stop", { name });
  const driver = newDriver();
  const strays = async () => (await driver.ask("told-strays", { ...member, name: "renamed.thing" })).value;
  assert.deepEqual(await strays(), []);
  await machine.run(["systemctl", "start", "unspelt"]);
  assert.deepEqual(await strays(), ["unspelt.service"]);
  const changed = { ...member, spec: { ...member.spec, args: ["-v"], shape: "another" }, name };
  assert.deepEqual((await driver.ask("told-strays", changed)).value, ["unspelt.service"], "with other args");
  await machine.run(["systemctl", "enable", "unspelt"]);
  assert.deepEqual(await strays(), [], "as the machine's own");
  await machine.run(["sh", "-c", `rm ${WANTS}/unspelt.service /etc/systemd/system/unspelt-too.service`]);
  await machine.run(["systemctl", "daemon-reload"]);
  await machine.run(["sh", "-c", "systemctl stop unspelt; rm -f /run/may-fail"]);
  const slow = "until [ -e /run/may-fail ]; do sleep 0.1; done; exit 1";
  const failing = driver.ask("start", await script(slow, STOP, STATUS, "hard"));
  await until("its start", () => holds("grep start /run/calls"));
  await driver.ask("tell");
  await machine.write("/run/may-fail", "");
  assert.equal((await failing).ok, false);
  await driver.ask("stop", { name });
  await machine.run(["systemctl", "start", "unspelt"]);
  assert.deepEqual(await strays(), ["unspelt.service"], "after a start that has failed early");
  await driver.ask("start", await script(START, STOP, STATUS, "hard"));
  await driver.ask("tell");
  await driver.ask("stop", { name });
  assert.deepEqual(await strays(), [], "once the script starts it no more");
  await driver.ask("start", await script(START, STOP, STATUS, "hard"));
  assert.equal((await driver.ask("tell")).value, 1, "and it goes on saying so");
  await driver.ask("stop", { name });
});

test("G14: a stop neither withdraws that unit, nor hides one that was not told yet", async () => {
  await install("unspelt");
  const call = (verb: string) => `echo unspelt | xargs systemctl ${verb}`;
  const slow = ": >/run/stopping; until [ -e /run/may-stop ]; do sleep 0.1; done";
  const member = await script(
    `${START}; ${call("start")}`,
    `${slow}; ${STOP}; ${call("stop")}`,
    STATUS,
    "hard",
  );
  const [driver, { name }] = [newDriver(), member.spec];
  await driver.ask("start", member);
  await until("the note of its call", () => holds("grep -rqs unspelt /run/leasehold*"));
  const killed = driver.ask("kill", { name });
  await until("its stop", () => holds("test -e /run/stopping"));
  await driver.ask("tell");
  await machine.write("/run/may-stop", "");
  await killed;
  await machine.run(["systemctl", "start", "unspelt"]);
  assert.deepEqual((await driver.ask("told-strays", { name })).value, ["unspelt.service"]);
  await machine.run(["systemctl", "stop", "unspelt"]);
});

test("G14: so is a package's unit that cannot be enabled, unless it is a known helper", async () => {
  const units = ["vendor", "rpc-statd-helper"];
  const needs = {
    vendor: "Wants=sidecar.service",
    "rpc-statd-helper": "",
    sidecar: "Requires=vendor.service",
  };
  for (const [unit, line] of Object.entries(needs))
    await machine.write(
      `/usr/lib/systemd/system/${unit}.service`,
      `[Unit]\n${line}\n[Service]\nExecStart=sleep 1000\n`,
    );
  const call = (verb: string) => `echo ${units.join(" ")} | xargs systemctl ${verb}`;
  const member = await script(`${START}; ${call("start")}`, `${STOP}; ${call("stop")}`, STATUS, "hard");
  const [driver, { name }] = [newDriver(), member.spec];
  await driver.ask("start", member);
  await until("the holder's word", async () => (await driver.ask("tell")).value === 1);
  await driver.ask("stop", { name });
  await machine.run(["systemctl", "start", ...units]);
  assert.deepEqual((await driver.ask("told-strays", { name })).value, ["vendor.service"]);
  await machine.run(["systemctl", "add-wants", "multi-user.target", "vendor.service"]);
  assert.deepEqual((await driver.ask("told-strays", { name })).value, [], "after the advice");
  await machine.run(["sh", "-c", `rm ${WANTS}/vendor.service; systemctl stop ${units.join(" ")}`]);
});

test("G14: so is a user's manager, unless it lingers", async (t) => {
  await machine.run(["sh", "-c", "id -u 4711 || useradd -u 4711 lingerer"]);
  if ((await machine.tryRun(["systemctl", "start", "user@4711"])).status !== 0)
    return t.skip("no user manager");
  const call = (verb: string) => `echo user@4711 | xargs systemctl ${verb}`;
  const member = await script(`${START}; ${call("start")}`, `${STOP}; ${call("stop")}`, STATUS, "hard");
  const [driver, { name }] = [newDriver(), member.spec];
  await machine.run(["systemctl", "stop", "user@4711"]);
  await driver.ask("start", member);
  await until("the holder's word", async () => (await driver.ask("tell")).value === 1);
  await driver.ask("stop", { name });
  await machine.run(["systemctl", "start", "user@4711"]);
  assert.deepEqual((await driver.ask("told-strays", { name })).value, ["user@4711.service"]);
  await machine.run(["install", "-D", "/dev/null", "/var/lib/systemd/linger/lingerer"]);
  assert.deepEqual((await driver.ask("told-strays", { name })).value, []);
  await machine.run(["sh", "-c", "rm /var/lib/systemd/linger/lingerer; systemctl stop user@4711"]);
});

test("G14: the run of a unit that a member has left behind does not keep that member from starting", async () => {
  await install("helper");
  await machine.write(
    "/etc/systemd/system/needy.service",
    "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=systemctl start helper\nExecStopPost=sync\n",
  );
  const driver = newDriver();
  await driver.ask("start", { unit: "needy.service" });
  await until("the holder's word", async () => (await driver.ask("tell")).value === 1);
  await driver.ask("stop");
  assert.deepEqual((await driver.ask("told-strays")).value, []);
  await machine.run(["systemctl", "restart", "helper"]);
  assert.deepEqual((await driver.ask("told-strays")).value, ["helper.service"]);
});

test("X3: a probe that systemd does not answer finds a script's unit neither stopped nor running", async () => {
  await install("unasked");
  const member = await script("systemctl start unasked", "systemctl stop unasked", STATUS, "hard");
  const driver = newDriver();
  assert.equal((await driver.ask("probe", member)).value, null);
  await machine.run(["mount", "--bind", "/bin/false", "/bin/systemctl"]);
  const found = await driver.ask("probe", member).finally(() => machine.run(["umount", "/bin/systemctl"]));
  assert.match(JSON.stringify(found.value), /systemctl show/);
});

test("X3: a package's helper that a stop merely ends is not the member's service", async () => {
  await machine.write("/usr/lib/systemd/system/login@.service", "[Service]\nExecStart=sleep 1000\n");
  await machine.run(["systemctl", "start", "login@7"]);
  const member = await script(START, `${STOP}; systemctl stop login@7.service`, STATUS, "hard");
  assert.equal((await newDriver().ask("probe", member)).value, null);
});

for (const [how, file, install, link] of [
  ["by Also= alone", "lead.service", "Also=behind.service", "behind.service"],
  ["by Also= with its instance", "pair@a.service", "Also=behind@%i.service", "behind@a.service"],
  [
    "as a default instance",
    "many@.service",
    "WantedBy=multi-user.target\nDefaultInstance=one",
    "many@one.service",
  ],
] as const)
  test(`G14: a unit that a script enables ${how} is out of the boot`, async () => {
    for (const unit of ["behind", "behind@"])
      await machine.write(
        `/etc/systemd/system/${unit}.service`,
        "[Service]\nExecStart=true\n[Install]\nWantedBy=multi-user.target\n",
      );
    await machine.write(`/etc/systemd/system/${file}`, `[Service]\nExecStart=true\n[Install]\n${install}\n`);
    await machine.run(["sh", "-c", STOP]);
    const driver = newDriver();
    await driver.ask("start", await script(`${SYSTEMCTL} enable ${file}; ${START}`, STOP, STATUS, "hard"));
    await until("its warning", () => driver.troubles.join().includes(`it has enabled ${link}`));
    assert.equal(await holds(`[ -L ${WANTS}/${link} ]`), false);
    await driver.ask("stop");
  });
