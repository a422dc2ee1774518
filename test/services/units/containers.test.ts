/** A member's containers end with it, and with hard proofs they lose their restart policy (G14). */
import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";
import { has, machine, newDriver, until } from "./machine.ts";
import { command, isRunning, MARKING, NAME, script } from "./members.ts";

/** The watcher knows a client by its program's name, so that is a copy of Perl which runs the file `start`. */
const CALL = "cd /opt; /usr/bin/nerdctl start own";
const ENGINE = `#!/bin/sh
case $1 in ps) echo 1 2;; inspect) cat /run/containers;; update) echo "$@" >/run/updated;; esac`;
const calling = (more = {}) => ({
  spec: { ...command(`${CALL}; sleep 1000`).spec, hasStorage: true, ...more },
});

function listWith(policy: string): Promise<void> {
  const labels = { "containerd.io/restart.policy": policy };
  const all = ["own", "other"].map((name) => ({
    Id: `id-of-${name}`,
    Name: `/${name}`,
    State: {},
    Config: { Labels: labels },
  }));
  return machine.write("/run/containers", JSON.stringify(all));
}

const isNoted = (name = NAME) =>
  until("the claim", async () =>
    (await machine.tryRun(["cat", `/run/leasehold-test/${name}.containers`])).stdout.includes("id-of-own"),
  );

async function losesPolicy(): Promise<void> {
  const updated = () => machine.run(["sh", "-c", "cat /run/updated 2>/dev/null || :"]);
  await until("the update", async () => (await updated()) !== "");
  assert.equal((await updated()).trim(), "update --restart=no id-of-own");
}

async function install(policy: string): Promise<void> {
  await machine.write("/opt/start", "sleep 1");
  await machine.write("/usr/local/bin/nerdctl", ENGINE);
  await listWith(policy);
  const setUp = "chmod +x /usr/local/bin/nerdctl; cp -n /usr/bin/perl /usr/bin/nerdctl; rm -f /run/updated";
  await machine.run(["sh", "-c", setUp]);
}
beforeEach(() => install("always"));

test("G14: a command's container loses its restart policy", async () => {
  assert.ok((await newDriver().ask("start", calling({ isHard: true }))).ok);
  await losesPolicy();
});

test("G14: so does a script's", async () => {
  const [start, ...rest] = MARKING;
  assert.ok((await newDriver().ask("start", await script(`${CALL}; ${start}`, ...rest, "hard"))).ok);
  await losesPolicy();
});

test("G14: so does that of a timer's job", async () => {
  const write = (name: string, text: string) => machine.write(`/etc/systemd/system/${name}`, text);
  await write("app.service", "[Unit]\nWants=night.timer\n[Service]\nExecStart=/bin/sleep 999\n");
  await write("night.timer", "[Unit]\nPartOf=app.service\n[Timer]\nOnActiveSec=100ms\nAccuracySec=1ms\n");
  await write("night.service", `[Service]\nType=oneshot\nExecStart=/bin/sh -c '${CALL}'\n`);
  const [driver, unit] = [newDriver(), "app.service"];
  await driver.ask("reserve", { unit, hard: true });
  const spec = { type: "unit", name: NAME, unit, startTimeout: 20_000, isHard: true };
  assert.equal((await driver.ask("start", { spec })).value, null);
  await losesPolicy();
});

test("G14: a container keeps its policy until its group gets hard proofs", async () => {
  const driver = newDriver();
  assert.ok((await driver.ask("start", calling())).ok);
  await isNoted();
  assert.equal(await has("/run/updated"), false);
  await driver.ask("reserve", { unit: "demo.service", hard: true });
  await losesPolicy();
});

test("G14: a policy that somebody sets later is removed too, also by the next daemon", async () => {
  await listWith("no");
  const [first, member] = [newDriver(), calling({ isHard: true })];
  assert.ok((await first.ask("start", member)).ok);
  await isNoted();
  await machine.run(["pkill", "-KILL", "-f", "unitdriver"]);
  assert.ok((await newDriver().ask("start", { ...member, adopt: true })).ok);
  await listWith("always");
  await losesPolicy();
});

/** The engine lists the member's container as just begun, and ignores the order to stop it. */
async function runContainer(Labels: object = { "com.docker.compose.project": "shop" }): Promise<void> {
  await machine.run(["sh", "-c", "systemd-run -q --collect -u id-of-own -p Type=exec env sleep 3497"]);
  await until("its process", () => isRunning("sleep 3497"));
  const Pid = Number(await machine.run(["pgrep", "-fx", "sleep 3497"]));
  const State = { Pid, StartedAt: new Date(Date.now() + 60_000).toISOString() };
  await machine.write(
    "/run/containers",
    JSON.stringify([{ Id: "id-of-own", Name: "/own", State, Config: { Labels } }]),
  );
}

test("G14: a stop ends the container that the member has started, also without its daemon and engine", async () => {
  for (const hasCrashed of [false, true]) {
    await runContainer();
    let driver = newDriver();
    assert.ok((await driver.ask("start", calling())).ok);
    await isNoted();
    if (hasCrashed) {
      await machine.run([
        "sh",
        "-c",
        "pkill -KILL -f '[u]nitdriver'; pkill -fx 'sleep 1000'; rm /run/containers",
      ]);
      driver = newDriver();
      assert.deepEqual((await driver.ask("running")).value, [NAME]);
    }
    assert.equal(await isRunning("sleep 3497"), true);
    assert.equal((await driver.ask("stop")).value, null);
    assert.equal(await isRunning("sleep 3497"), false);
    assert.deepEqual((await driver.ask("running")).value, []);
  }
});

test("G14: so it does with one that the member starts during that stop", async () => {
  await runContainer();
  const driver = newDriver();
  const script = `trap '${CALL}; exit' TERM; : >/run/trapped; sleep 1000 & wait`;
  assert.ok((await driver.ask("start", calling({ command: ["sh", "-c", script] }))).ok);
  await until("the trap", () => has("/run/trapped"));
  assert.equal((await driver.ask("stop")).value, null);
  assert.equal(await isRunning("sleep 3497"), false);
});

test("G14: a container that either of two members may have started ends with the last", async () => {
  await runContainer();
  const [driver, name] = [newDriver(), "other.unit"];
  const ofService = { command: ["sh", "-c", "cd /opt; /usr/bin/nerdctl compose -p shop up web; sleep 1000"] };
  await machine.write("/opt/compose", "sleep 1");
  for (const member of [calling(ofService), calling({ ...ofService, name })])
    assert.ok((await driver.ask("start", member)).ok);
  await Promise.all([isNoted(), isNoted(name)]);
  await driver.ask("stop", { name });
  assert.equal(await isRunning("sleep 3497"), true);
  await driver.ask("stop");
  assert.equal(await isRunning("sleep 3497"), false);
});

/** The watcher sees no call of this client. */
async function startNamed(engine: string, type: "command" | "unit" = "command", isHard = true) {
  const call = ["/opt/nerdctl", "run", "--name", "own", "image"];
  await machine.write("/opt/nerdctl", "#!/bin/sh\nexec sleep 1000");
  await machine.run(["chmod", "+x", "/opt/nerdctl"]);
  await machine.write("/usr/local/bin/nerdctl", ENGINE.replace("\n", `\n${engine}\n`));
  await machine.write("/etc/systemd/system/box.service", `[Service]\nExecStart=${call.join(" ")}\n`);
  const driver = newDriver();
  const member = calling({ type, command: call, unit: "box.service", isHard });
  assert.equal(
    (await driver.ask("start", { ...member, deadline: isHard ? 60_000 : 4000, renewed: true })).value,
    null,
  );
  return driver;
}

test("G14: the container of a command line ends without a seen call or a list of all containers", async () => {
  for (const type of ["command", "unit"] as const) {
    const driver = await startNamed("[ $1 != ps ] || exit 1", type);
    await runContainer({});
    assert.equal((await driver.ask("stop")).value, null);
    assert.equal(await isRunning("sleep 3497"), false, type);
  }
});

test("G14: a stop fails while the engine hangs and may yet start the container", async () => {
  const driver = await startNamed("[ $1 != ps ] || exit 1; [ -e /run/well ] || exec sleep 60");
  assert.match(String((await driver.ask("stop")).value), /nerdctl does not answer/);
  await runContainer({});
  await machine.write("/run/well", "");
  assert.equal((await driver.ask("stop")).value, null);
  assert.equal(await isRunning("sleep 3497"), false);
});

test("G14: without its engine, a stop fails while a container runs that has begun since", async () => {
  const driver = await startNamed("exit 1");
  machine.spawn(["systemd-run", "-q", "--scope", "-u", "nerdctl-1", "env", "sleep", "3498"]);
  await until("its process", () => isRunning("sleep 3498"));
  assert.match(String((await driver.ask("stop")).value), /nerdctl does not answer/);
  await machine.run(["systemctl", "stop", "nerdctl-1.scope"]);
  assert.equal((await driver.ask("stop")).value, null);
});

test("G14: a stop removes a container whose start may be on its way", async () => {
  const made = { Id: "id-of-own", Name: "/own", State: { Status: "created" }, Config: {} };
  await machine.write("/run/containers", JSON.stringify([made]));
  const driver = await startNamed("[ $1 != rm ] || echo [] >/run/containers");
  assert.equal((await driver.ask("stop")).value, null);
  assert.equal(await machine.run(["cat", "/run/containers"]), "[]\n");
});

test("G8: without hard proofs, the guard ends a container while the daemon hangs", async () => {
  await runContainer({});
  await startNamed('[ $1 != stop ] || echo "$@" >/run/stopped', "command", false);
  await isNoted();
  await machine.run(["pkill", "-STOP", "-f", "unitdriver"]);
  await until("its end", async () => !(await isRunning("sleep 3497")) && (await has("/run/stopped")));
  assert.equal(await machine.run(["cat", "/run/stopped"]), "stop -t 0 id-of-own\n");
});

test("G8: a member that was taken without a container does not start with one", async () => {
  const { value } = await newDriver().ask("start", { spec: { ...command(CALL).spec, isGuarded: true } });
  assert.match(String(value), /nerdctl runs its container where no guard.*proofs: any/);
});

test("a shutdown stops the daemon before the engine of a member's container", async () => {
  await machine.write("/etc/systemd/system/containerd.service", "[Service]\nExecStart=sleep 3499\n");
  await machine.run(["sh", "-c", "systemctl daemon-reload; systemctl restart containerd"]);
  await startNamed("");
  const order = () => machine.run(["systemctl", "show", "-pBefore,After", "leasehold-after-*"]);
  await until("the order", async () => /^After=.*containerd\.service/m.test(await order()));
  assert.match(await order(), /^Before=.*leaseholdd\.service/m);
});

test("X6: a container that is older than its member's start is restarted", async () => {
  // The machine's first process is old enough, and no stop takes it for this container's.
  const old = { Id: "id-of-own", Name: "/own", State: { Pid: 1 }, Config: {} };
  await machine.write("/run/containers", JSON.stringify([old]));
  await machine.write("/usr/local/bin/nerdctl", ENGINE.replace("update)", "restart)"));
  assert.ok((await newDriver().ask("start", calling())).ok);
  await until("the restart", () => has("/run/updated"));
  assert.equal(await machine.run(["cat", "/run/updated"]), "restart id-of-own\n");
});

test("G8: a guarded unit is refused after its script was edited and restarted by hand", async () => {
  await machine.write("/opt/app", "#!/bin/sh\nexec sleep 1000");
  await machine.write("/etc/systemd/system/edited.service", "[Service]\nExecStart=/bin/sh /opt/app\n");
  const driver = newDriver();
  const spec = { type: "unit", name: NAME, unit: "edited.service", startTimeout: 20_000, isGuarded: true };
  assert.equal((await driver.ask("start", { spec })).value, null);
  await machine.write("/opt/app", "#!/bin/sh\nsleep 1000; docker run db");
  await machine.run(["systemctl", "restart", "edited"]);
  await until("its refusal", () => driver.exits.some(({ why }) => /docker runs its container/.test(why)));
});

test("the engine stops a command's container before its client gets a signal", async () => {
  await runContainer({});
  const driver = await startNamed("[ $1 != stop ] || { pkill -cfx 'sleep 1000' >>/run/clients; }");
  await isNoted();
  assert.equal((await driver.ask("stop")).value, null);
  assert.match(await machine.run(["cat", "/run/clients"]), /^1\n/);
});

test("a paused container goes on before its stop, and one that stays paused gives its name up", async () => {
  await runContainer({});
  const driver = await startNamed("case $1 in unpause|stop|rename) echo $1 >>/run/orders;; esac");
  await isNoted();
  const paused = `s/"State":{/&"Status":"paused",/; s/"Config":{/&"CreateCommand":["--replace"],/`;
  await machine.run(["sed", "-i", paused, "/run/containers"]);
  const freeze = "echo 1 >$(find /sys/fs/cgroup -path '*/id-of-own.service/cgroup.freeze')";
  await machine.run(["sh", "-c", `rm -f /run/orders; ${freeze}`]);
  assert.equal((await driver.ask("stop")).value, null);
  assert.match(await machine.run(["cat", "/run/orders"]), /^unpause\n(stop\n)+rename/);
});

test("G14: an engine's answer in another form is a warning", async () => {
  await machine.write("/run/containers", "[{}]");
  const driver = newDriver();
  assert.ok((await driver.ask("start", calling({ isHard: true }))).ok);
  await until("the warning", () => driver.troubles.some((text) => /may keep a restart policy/.test(text)));
});

test("G14: a named container is not proven if its unit chooses another engine or client", async () => {
  await machine.write("/opt/rootless", "A=b\nDOCKER_HOST='unix:///run/user/1000/docker.sock'\n");
  await machine.write("/opt/usual", "# DOCKER_HOST=other\nDOCKER_CONTEXT=default\n");
  const driver = newDriver();
  const cases = [
    ["User=nobody\nEnvironmentFile=/opt/usual\nEnvironmentFile=-/opt/absent", "/usr/bin/docker", false],
    ["Environment=A=b DOCKER_CONTEXT=rootless", "/usr/bin/docker", true],
    ["EnvironmentFile=-/opt/absent\nEnvironmentFile=/opt/rootless", "/usr/bin/docker", true],
    ["User=nobody", "/usr/bin/nerdctl", true],
    ["", "/opt/docker", true],
  ] as const;
  for (const [i, [settings, client, isUnended]] of cases.entries()) {
    const unit = `chosen${i}.service`;
    await machine.write(
      `/etc/systemd/system/${unit}`,
      `[Service]\n${settings}\nExecStart=${client} run --name db db\n`,
    );
    assert.equal((await driver.ask("unended", { unit })).value, isUnended, unit);
  }
});

test("G14: a guarded member's container loses its restart policy", async () => {
  const spec = { ...command("exec sleep 1000").spec, isGuarded: true };
  await machine.write("/opt/hidden.pl", `system(q{${CALL}}); sleep 1000`);
  assert.ok((await newDriver().ask("start", { spec: { ...spec, command: ["perl", "/opt/hidden.pl"] } })).ok);
  await losesPolicy();
});

for (const [verb, rest] of [
  ["run", "--name own db"],
  ["start", "-a own"],
])
  test(`G14: the container of a server's late ${verb} ends with its unit`, async () => {
    await machine.write(`/opt/${verb}`, "sleep 1000");
    await machine.write("/opt/late.pl", `sleep 8; chdir "/opt"; system qw(/usr/bin/nerdctl ${verb} ${rest})`);
    await machine.write(
      "/etc/systemd/system/late.service",
      "[Service]\nExecStart=/usr/bin/perl /opt/late.pl\n",
    );
    await runContainer({});
    const [driver, spec] = [
      newDriver(),
      { type: "unit", name: NAME, unit: "late.service", startTimeout: 5000 },
    ];
    assert.equal((await driver.ask("start", { spec })).value, null);
    await isNoted();
    assert.equal((await driver.ask("stop")).value, null);
    assert.equal(await isRunning("sleep 3497"), false);
  });
