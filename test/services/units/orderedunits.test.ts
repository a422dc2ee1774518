/** A unit that a script with hard proofs has ordered acts for that script (G14). */
import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { machine, newDriver, startUserManager, until } from "./machine.ts";
import { CALLS, hasLogind, isRunning, MARKING, script } from "./members.ts";

const RUNTIME = "/run/leasehold-test";
const WORK = "/usr/bin/sleep 3471";
/** The call that starts it lasts, so that no load hides it from the watcher. */
const workerFor = (target: string) =>
  `[Service]\nExecStartPre=sleep 1\nExecStart=${WORK}\n[Install]\nWantedBy=${target}.target\n`;
const write = (unit: string, text: string) => machine.write(`/etc/systemd/system/${unit}`, text);
const hardScript = (start: string, stop = ":") =>
  script(`${start}; ${MARKING[0]}`, `${stop}; ${MARKING[1]}`, MARKING[2], "hard");
const outputOf = async (line: string) => (await machine.tryRun(["sh", "-c", line])).stdout;
/** A busy machine may hide one call from the watcher. */
const thrice = (call: string): string => `for i in 1 2 3; do ${call}; sleep 0.2; done`;

/** The program of the ordered unit. It acts after the aftermath of the order, and its text is not read. */
async function install(acts: string, afterSeconds = 4): Promise<void> {
  await machine.write(
    "/run/acts",
    `sleep ${afterSeconds}; system q(${acts}); open my $done, ">/run/done"; sleep 1000`,
  );
  await write("front.service", "[Service]\nExecStart=perl /run/acts\n");
  await write("worker.service", workerFor("multi-user"));
  await machine.run(["sh", "-c", "rm -f /run/done; systemctl daemon-reload"]);
}

async function endsWithScript(start: string, stop?: string): Promise<void> {
  const driver = newDriver();
  assert.equal((await driver.ask("start", await hardScript(start, stop))).value, null);
  await until("its work", async () => (await outputOf("ls /run/done")) !== "" && isRunning(WORK));
  assert.equal((await driver.ask("stop")).value, null);
  assert.equal(await isRunning(WORK), false);
}

afterEach(() => machine.tryRun(["sh", "-c", `systemctl disable --now worker front; pkill -fx '${WORK}'`]));

test("G14: an ordered server enables no unit", async () => {
  await install(`${thrice("systemctl enable worker")}; ${thrice("systemctl start worker")}`);
  await endsWithScript(CALLS.replace("demo", "front"));
  assert.equal(await outputOf("systemctl is-enabled worker"), "disabled\n");
});

test("G14: the call from an ordered server's session counts", async (t) => {
  if (!(await hasLogind())) return t.skip("no logind");
  await install(`su - -c "${thrice("systemctl start worker")}"`);
  await endsWithScript(CALLS.replace("demo", "front"));
});

for (const [kind, order] of [
  ["an ordered", CALLS.replace("demo", "timed.timer")],
  ["a transient", thrice("systemd-run --on-active=3 --timer-property=AccuracySec=1ms -u job perl /run/acts")],
] as const)
  test(`G14: the session of ${kind} timer's job ends with the script`, async (t) => {
    if (!(await hasLogind())) return t.skip("no logind");
    await write("timed.service", "[Service]\nExecStart=perl /run/acts\n");
    await write("timed.timer", "[Timer]\nOnActiveSec=3\nAccuracySec=1ms\n");
    await install(`su - -c "setsid -f ${WORK}"`);
    await endsWithScript(order);
  });

for (const [what, acts] of [
  ["session", `su - -c "setsid -f ${WORK}"`],
  ["call", thrice("systemctl start worker")],
  ["process", `setsid -f ${WORK}`],
] as const)
  test(`G14: the ${what} of a connection ends with the script that has opened and closed its socket`, async (t) => {
    if (!(await hasLogind())) return t.skip("no logind");
    await write("door.socket", "[Socket]\nListenStream=/run/door\nAccept=yes\n");
    await write("door@.service", "[Service]\nExecStart=perl /run/acts\n");
    await install(acts, 0);
    const connect = `sleep 3; perl -MIO::Socket::UNIX -e 'IO::Socket::UNIX->new("/run/door")'`;
    await endsWithScript(`${CALLS.replace("demo", "door.socket")}; ${connect}`, "systemctl stop door.socket");
  });

test("G14: the call of a task that an ordered timer's job pulls in counts", async () => {
  await write("late.timer", "[Timer]\nOnActiveSec=4\nAccuracySec=1ms\n");
  await write("late.service", "[Unit]\nWants=pulled.service\n[Service]\nExecStart=true\n");
  await write("pulled.service", "[Service]\nType=oneshot\nExecStart=perl /run/acts\n");
  await install(thrice("systemctl start worker"), 0);
  await endsWithScript(CALLS.replace("demo", "late.timer"));
  assert.doesNotMatch(await outputOf("systemctl is-active pulled"), /^activ/);
});

test("G14: a timer that a connection pulls in ends with the script, and so does its job", async () => {
  await write("gate.socket", "[Socket]\nListenStream=/run/gate\nAccept=yes\n");
  await write("gate@.service", "[Unit]\nWants=inner.timer\n[Service]\nExecStart=true\n");
  await write("inner.timer", "[Timer]\nOnActiveSec=1ms\nAccuracySec=1ms\nUnit=front.service\n");
  await install(`setsid -f ${WORK}`, 0);
  const connect = `sleep 4; perl -MIO::Socket::UNIX -e 'IO::Socket::UNIX->new("/run/gate")'`;
  await endsWithScript(`${CALLS.replace("demo", "gate.socket")}; ${connect}`);
  assert.equal(await outputOf("systemctl is-active inner.timer"), "inactive\n");
});

test("G14: a pulled-in task that stays active spares its server only if a stranger needs that task", async (t) => {
  const needing = (unit: string, service: string) =>
    `[Unit]\nRequires=${unit}\nAfter=${unit}\n[Service]\n${service}\n`;
  await install(":");
  await write(
    "migration.service",
    needing("worker.service", "Type=oneshot\nRemainAfterExit=yes\nExecStart=true"),
  );
  for (const unit of ["front", "stranger"])
    await write(`${unit}.service`, needing("migration.service", "ExecStartPre=sleep 2\nExecStart=sleep 999"));
  await machine.run(["systemctl", "daemon-reload"]);
  t.after(() => machine.run(["systemctl", "stop", "stranger"]));
  for (const isNeeded of [false, true]) {
    const driver = newDriver();
    await driver.ask("start", await hardScript(CALLS.replace("demo", "front")));
    if (isNeeded) await machine.run(["sh", "-c", "sleep 3; systemctl start stranger"]);
    assert.equal((await driver.ask("stop")).value, null);
    assert.equal(await isRunning(WORK), isNeeded);
  }
});

test("G14: the follower that the node's own stop sets off ends too", async () => {
  await install(":");
  await write("healer.service", `[Service]\nType=oneshot\nExecStart=${WORK}\n`);
  const fails = `sh -c 'trap "exit 143" TERM; sleep 999 & wait'`;
  await write("front.service", `[Unit]\nOnFailure=healer.service\n[Service]\nExecStart=${fails}\n`);
  await machine.run(["systemctl", "daemon-reload"]);
  const driver = newDriver();
  await driver.ask("start", await hardScript(CALLS.replace("demo", "front")));
  assert.equal((await driver.ask("stop")).value, null);
  assert.doesNotMatch(await outputOf("systemctl is-active healer"), /^activ/);
  assert.ok(driver.troubles.some((text) => text.includes("left healer.service running")));
});

test("G14: what a connection pulls in by its instance ends, and the namesake of a plain socket does not", async (t) => {
  await write("hall.socket", "[Socket]\nListenStream=/run/hall\nAccept=yes\n");
  await write("hall@.service", "[Unit]\nWants=guest@%i.service\n[Service]\nExecStart=true\n");
  await write("guest@.service", `[Service]\nExecStartPre=touch /run/done\nExecStart=${WORK}\n`);
  await write("front.socket", "[Socket]\nListenStream=/run/front\n");
  await write("front@.service", "[Service]\nExecStart=sleep 3472\n");
  await install(":");
  await machine.run(["systemctl", "start", "front@8080"]);
  t.after(() => machine.run(["systemctl", "stop", "front@8080"]));
  const connect = `sleep 4; perl -MIO::Socket::UNIX -e 'IO::Socket::UNIX->new("/run/hall")'`;
  await endsWithScript(`${thrice("systemctl start hall.socket front.socket")}; ${connect}`);
  assert.equal(await isRunning("sleep 3472"), true);
});

test("G14: a link that a script copies with its times is new, and the site's pulled-in task is undone", async () => {
  await install(":");
  const exports = "Type=oneshot\nRemainAfterExit=yes\nExecStart=touch /run/done\nExecStop=rm /run/done";
  await write("export.service", `[Service]\n${exports}\n`);
  await write("front.service", "[Unit]\nWants=export.service\n[Service]\nExecStart=sleep 999\n");
  const link =
    "ln -sfn /etc/systemd/system/worker.service /run/worker.service; touch -hd 2020-01-01 /run/worker.service";
  await machine.run(["sh", "-c", `${link}; systemctl daemon-reload`]);
  const copies = "cp -a /run/worker.service /etc/systemd/system/multi-user.target.wants/";
  await endsWithScript(`${copies}; ${thrice("systemctl start front worker")}`);
  assert.equal(await outputOf("systemctl is-enabled worker; ls /run/done"), "disabled\n");
});

test("G14: a transient server has its tag in its second run too", async (t) => {
  if (!(await hasLogind())) return t.skip("no logind");
  await install(`su - -c "setsid -f ${WORK}"`, 0);
  await machine.write("/run/twice", "[ -e /run/once ] && exec perl /run/acts; : >/run/once; sleep 4; exit 1");
  await endsWithScript(thrice("setsid -f systemd-run --wait -u again -p Restart=on-failure sh /run/twice"));
});

test("a link that an ordered unit only gives another owner stays", async (t) => {
  const uid = await startUserManager(t);
  if (uid === null) return;
  t.after(() => machine.run(["sh", "-c", `systemctl stop user@${uid}; rm -r ~worker/.config`]));
  await machine.write("/etc/systemd/user/worker.service", workerFor("default"));
  await write("front.service", "[Service]\nExecStartPre=chown -R worker /home/worker\nExecStart=sleep 999\n");
  const systemctl = `setpriv --reuid ${uid} env XDG_RUNTIME_DIR=/run/user/${uid} systemctl --user`;
  await machine.run([
    "sh",
    "-c",
    `systemctl daemon-reload; ${systemctl} add-wants default.target worker; sleep 1`,
  ]);
  const driver = newDriver();
  await driver.ask("start", await hardScript(CALLS.replace("demo", "front")));
  assert.equal((await driver.ask("stop")).value, null);
  assert.equal(await outputOf(`${systemctl} is-enabled worker`), "enabled\n");
});

test("G14: the call of an ordered trigger's job counts, however late it runs", async () => {
  await write("front.path", "[Path]\nPathExists=/run/due\n");
  await install(thrice("systemctl start worker"));
  const { spec } = await hardScript(CALLS.replace("demo", "front.path"));
  const [driver, startTimeout] = [newDriver(), 5000];
  assert.equal(
    (await driver.ask("start", { spec: { ...spec, startTimeout }, deadline: 600_000 })).value,
    null,
  );
  // For a minute after the order, each call would count anyway.
  await sleep(60_000);
  await machine.run(["touch", "/run/due"]);
  await until("its work", async () => (await outputOf("ls /run/done")) !== "");
  assert.equal((await driver.ask("stop")).value, null);
  assert.equal(await isRunning(WORK), false);
});

test("G14: the call of a unit that was ordered from a user's systemd counts", async (t) => {
  const uid = await startUserManager(t);
  if (uid === null) return;
  t.after(() => machine.run(["systemctl", "stop", `user@${uid}`]));
  await install(`${thrice("systemctl --user enable --now worker")}; : >/run/user/${uid}/due`);
  await machine.write("/etc/systemd/user/front.service", "[Service]\nExecStart=perl /run/acts\n");
  await machine.write("/etc/systemd/user/worker.service", workerFor("default"));
  const systemctl = `setpriv --reuid ${uid} env XDG_RUNTIME_DIR=/run/user/${uid} systemctl --user`;
  const driver = newDriver();
  await driver.ask("start", await hardScript(thrice(`${systemctl} start front`)));
  await until("its work", async () => (await outputOf(`ls /run/user/${uid}/due`)) !== "");
  assert.equal(await isRunning(WORK), true);
  assert.equal((await driver.ask("stop")).value, null);
  assert.equal(await isRunning(WORK), false);
  assert.equal(await outputOf(`${systemctl} is-enabled worker`), "disabled\n");
});

for (const [what, front] of [
  ["call", "ExecStart=perl /run/acts"],
  ["start", "ExecStartPre=sleep 4\nExecStartPre=/run/order start worker\nExecStart=perl /run/acts"],
] as const)
  test(`G14: the next daemon follows the ${what} of a unit that a monitor has ordered`, async () => {
    await install(what === "call" ? `sleep 2; ${thrice("systemctl start worker")}` : ":");
    await write("front.service", `[Service]\n${front}\n`);
    // The watcher does not know this program.
    await machine.run([
      "sh",
      "-c",
      "install /bin/systemctl /run/order; rm -f /run/due; systemctl daemon-reload",
    ]);
    const orders = `[ ! -e /run/due ] || { ${thrice("systemctl start --no-block front")}; rm /run/due; }`;
    const { spec } = await script(MARKING[0], MARKING[1], `${orders}; ${MARKING[2]}`, "hard");
    const member = { spec: { ...spec, startTimeout: 4000, monitor: { ...spec.monitor, every: 1000 } } };
    assert.equal((await newDriver().ask("start", member)).value, null);
    // The watch of its start has ended by then.
    await machine.run(["sh", "-c", "sleep 8; : >/run/due"]);
    await until(
      "its note",
      async () => (await outputOf("grep -ls front.service /run/leasehold-test/*.resource")) !== "",
    );
    await machine.run(["pkill", "-KILL", "-f", "unitdriver"]);
    const next = newDriver();
    assert.equal((await next.ask("start", { ...member, adopt: true })).value, null);
    await until("its work", async () => (await outputOf("ls /run/done")) !== "" && isRunning(WORK));
    assert.equal((await next.ask("stop")).value, null);
    assert.equal(await isRunning(WORK), false);
  });

for (const [when, preparation] of [
  ["after", "true"],
  ["during", "sh -c 'until [ -e /run/next ]; do sleep 0.1; done'"],
] as const)
  test(`the next daemon spares a unit that a stranger has enabled ${when} an order`, async (t) => {
    await install(":");
    await write("front.service", `[Service]\nExecStartPre=${preparation}\nExecStart=sleep 999\n`);
    await machine.run(["sh", "-c", "rm -f /run/due /run/next; systemctl daemon-reload"]);
    const orders = `until [ -e /run/due ]; do sleep 0.1; done; ${thrice("systemctl enable --now worker")}`;
    await machine.run(["systemd-run", "-u", "puppet", "sh", "-c", `${orders}; sleep 999`]);
    t.after(() => machine.run(["systemctl", "stop", "puppet", "front.target"]));
    await write("front.target", "[Unit]\nWants=front.service\n");
    const member = await hardScript("systemctl start --no-block front.target");
    await newDriver().ask("start", member);
    const isNoted = async (text: string) => (await outputOf(`grep -rlD skip '${text}' ${RUNTIME}`)) !== "";
    await until("the order", () => isNoted("front.service"));
    if (when === "after") await until("its end", () => isNoted('"calls":..,'));
    await machine.write("/run/due", "");
    await until("the stranger's work", () => isRunning(WORK));
    if (when === "during") await until("its note", () => isNoted('"strangers":."worker'));
    await machine.run(["pkill", "-KILL", "-f", "unitdriver"]);
    const next = newDriver();
    assert.equal((await next.ask("start", { ...member, adopt: true })).value, null);
    await machine.run(["sh", "-c", "sleep 2; : >/run/next; sleep 2"]);
    assert.equal((await next.ask("stop")).value, null);
    assert.deepEqual(
      [await isRunning(WORK), await outputOf("systemctl is-enabled worker")],
      [true, "enabled\n"],
    );
  });
