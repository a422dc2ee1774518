/** A unit that begins with a member's order counts, although no setting or text shows why it has begun (G14). */
import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { unexplained } from "../../../services/agents/delegation/causes.ts";
import { machine, newDriver, until } from "./machine.ts";
import { CALLS, command, hasLogind, isRunning, MARKING, script } from "./members.ts";

const WORK = "sleep 3491";
const write = (unit: string, text: string) => machine.write(`/etc/systemd/system/${unit}`, text);
/** Neither a text nor the watcher shows this call. */
const UNSEEN = "/run/order";
const hardScript = (start: string) => script(`${start}; ${MARKING[0]}`, MARKING[1], MARKING[2], "hard");

const isNoted = async (): Promise<boolean> =>
  (await machine.tryRun(["sh", "-c", "grep -qs '\"hidden.service' /run/leasehold-test/*.resource"]))
    .status === 0;

async function install(front: string): Promise<void> {
  await machine.run(["install", "/bin/systemctl", UNSEEN]);
  for (const unit of ["hidden.service", "hidden@.service"])
    await write(unit, `[Service]\nExecStart=${WORK}\n[Install]\nWantedBy=multi-user.target\n`);
  await write("idle.service", "[Unit]\nWants=hidden.service\n[Service]\nExecStart=sleep 998\n");
  await write("hidden.timer", "[Timer]\nOnActiveSec=1ms\nAccuracySec=1ms\n");
  await write("hidden.target", "[Unit]\nWants=hidden.service\n");
  await write("front.service", `[Service]\n${front}\n`);
  // What an older unit merely wants, it does not start again.
  await machine.run(["sh", "-c", "systemctl daemon-reload; systemctl start idle; systemctl stop hidden"]);
}

afterEach(() => machine.tryRun(["systemctl", "stop", "front", "hidden.timer", "hidden"]));

for (const [how, front] of [
  ["a task", `Type=oneshot\nExecStart=${UNSEEN} start hidden`],
  ["a task, through a target", `Type=oneshot\nExecStart=${UNSEEN} start --no-block hidden.target`],
  ["a task, through a timer", `Type=oneshot\nExecStart=${UNSEEN} start hidden.timer`],
  ["a server, under its own name,", `ExecStartPre=${UNSEEN} start hidden@front\nExecStart=sleep 999`],
  ["a server enables and", `ExecStartPre=${UNSEEN} enable --now hidden\nExecStart=sleep 999`],
  [
    "a server, in a scope,",
    `ExecStartPre=sh -c "systemd-run --scope -u named env ${WORK} & sleep 1"\nExecStart=sleep 999`,
  ],
  ["a slow server", `ExecStartPre=sleep 2\nExecStartPre=${UNSEEN} start hidden\nExecStart=sleep 999`],
] as const)
  test(`G14: a server that ${how} starts unseen ends with a script, and with a refused command`, async () => {
    await install(front);
    const [driver, calls] = [newDriver(), CALLS.replace("demo", "front")];
    await driver.ask("start", await hardScript(calls));
    await until("the server", () => isRunning(WORK));
    assert.equal((await driver.ask("stop")).value, null);
    assert.equal(await isRunning(WORK), false, "after the script");
    await driver.ask("start", command(`${calls}; sleep 1000`));
    await until("its refusal", () => driver.exits.length > 0);
    assert.equal((await driver.ask("stop")).value, null);
    const states = await machine.tryRun(["systemctl", "is-active", "front", "hidden", "hidden.timer"]);
    assert.doesNotMatch(states.stdout, /^activ/m);
    assert.equal(await isRunning(WORK), false, "after the command");
    assert.equal((await machine.tryRun(["systemctl", "is-enabled", "hidden"])).stdout, "disabled\n");
  });

test("G14: with hard proofs, the later call of an ordered server counts as the script's", async () => {
  const later = "sleep 4; system qw(systemctl start --wait hidden)";
  await machine.write("/run/later", later);
  await install("ExecStart=perl /run/later");
  const driver = newDriver();
  await driver.ask("start", await hardScript(CALLS.replace("demo", "front")));
  await until("its note", isNoted);
  assert.equal((await driver.ask("stop")).value, null);
  assert.equal(await isRunning(WORK), false);
});

test("G14: with hard proofs, the next daemon follows an order that was under way", async () => {
  await install(`Type=oneshot\nRemainAfterExit=yes\nExecStart=sh -c "sleep 3; ${UNSEEN} start hidden"`);
  const [first, script] = [newDriver(), await hardScript(CALLS.replace("demo", "--no-block front"))];
  await first.ask("start", script);
  await machine.run(["pkill", "-KILL", "-f", "unitdriver"]);
  await until("the server", () => isRunning(WORK));
  assert.equal((await newDriver().ask("stop")).value, null);
  assert.equal(await isRunning(WORK), false);
});

test("G14: with hard proofs, the text of a script stands in for a call that the watcher has missed", async () => {
  await install("ExecStart=true");
  const driver = newDriver();
  await driver.ask("start", await hardScript(`systemctl() { ${UNSEEN} "$@"; }\nsystemctl start hidden`));
  assert.equal(await isRunning(WORK), true);
  assert.equal((await driver.ask("stop")).value, null);
  assert.equal(await isRunning(WORK), false);
});

test("G14: with hard proofs, the connections of an ordered socket end with the script", async () => {
  await write("door.socket", "[Socket]\nListenStream=/run/door\nAccept=yes\n");
  await write("door@.service", `[Service]\nExecStart=${WORK}\n`);
  const driver = newDriver();
  await driver.ask("start", await hardScript(`${CALLS.replace("demo", "door.socket")}; sleep 4`));
  await machine.run(["perl", "-MIO::Socket::UNIX", "-e", "IO::Socket::UNIX->new('/run/door') or die"]);
  await until("the connection", () => isRunning(WORK));
  assert.equal((await driver.ask("stop")).value, null);
  assert.equal(await isRunning(WORK), false);
});

test("a unit that another program or the machine starts meanwhile outlasts the script", async (t) => {
  await install(`Type=oneshot\nExecStart=sh -c ": >/run/begun; sleep 6"`);
  // Its call lasts as long as its start, so no load hides that.
  await write("strange.service", "[Service]\nExecStartPre=sleep 2\nExecStart=sleep 3492\n");
  await write("timed.service", "[Unit]\nOnSuccess=next.service\n[Service]\nExecStart=true\n");
  await write("next.service", "[Service]\nExecStart=sleep 3493\n");
  await write("timed.path", "[Path]\nPathChanged=/run/begun\n");
  await machine.run(["rm", "-f", "/run/begun"]);
  const ofPuppet = "until [ -e /run/begun ]; do sleep 0.1; done; sleep 2; systemctl start strange";
  await machine.run(["sh", "-c", `systemctl start timed.path; systemd-run -u puppet sh -c '${ofPuppet}'`]);
  t.after(() => machine.run(["systemctl", "stop", "strange", "timed.path", "next"]));
  const driver = newDriver();
  await driver.ask("start", await hardScript("systemctl start front"));
  assert.equal((await driver.ask("stop")).value, null);
  assert.deepEqual([await isRunning("sleep 3492"), await isRunning("sleep 3493")], [true, true]);
});

test("G14: the stop of a refused member fails while its unit does not stop", async (t) => {
  await write(
    "stays.service",
    `[Unit]\nRefuseManualStop=yes\nStartLimitIntervalSec=0\n[Service]\nRestart=always\nExecStart=${WORK}\n`,
  );
  const end = "rm /etc/systemd/system/stays.service; systemctl daemon-reload; systemctl stop stays; :";
  t.after(() => machine.tryRun(["sh", "-c", end]));
  const driver = newDriver();
  await driver.ask("start", command(`${CALLS.replace("demo", "stays")}; sleep 1000`));
  await until("its refusal", () => driver.exits.length > 0);
  assert.match(String((await driver.ask("stop")).value), /stays\.service/);
  await machine.run(["sh", "-c", end]);
  assert.equal((await driver.ask("stop")).value, null);
});

test("G14: with hard proofs, an ordered unit's login session ends, also beside another group's start", async (t) => {
  if (!(await hasLogind())) return t.skip("no logind");
  await install(`Type=oneshot\nRemainAfterExit=yes\nExecStart=sh -c 'sleep 1; su - -c "setsid -f ${WORK}"'`);
  await write("slow.service", "[Service]\nExecStartPre=sleep 4\nExecStart=sleep 3494\n");
  const { spec } = await script(
    "systemctl start slow; : >/run/two",
    "rm /run/two",
    "[ -e /run/two ]",
    "hard",
  );
  await machine.run(["cp", "/etc/init.d/thing", "/etc/init.d/other"]);
  const other = { name: "other.unit", spec: { ...spec, name: "other.unit", subject: "other" } };
  const [driver, own] = [newDriver(), await hardScript("c=$(echo front); systemctl start $c")];
  await Promise.all([driver.ask("start", own), driver.ask("start", other)]);
  assert.equal(await isRunning(WORK), true);
  assert.equal((await driver.ask("stop")).value, null);
  assert.deepEqual([await isRunning(WORK), await isRunning("sleep 3494")], [false, true]);
  assert.equal((await driver.ask("stop", other)).value, null);
  assert.equal(await isRunning("sleep 3494"), false);
});

for (const [how, front] of [
  ["a late su", `ExecStart=sh -c 'sleep 4; su - -c "${WORK}"'\nKillSignal=KILL`],
  ["PAMName=", `User=root\nPAMName=login\nExecStart=sh -c "${WORK} & wait"`],
] as const)
  test(`G14: with hard proofs, what an ordered server takes to a session by ${how} ends too`, async (t) => {
    if (!(await hasLogind())) return t.skip("no logind");
    await install(front);
    const driver = newDriver();
    await driver.ask("start", await hardScript(CALLS.replace("demo", "front")));
    await until("the server", () => isRunning(WORK));
    assert.equal((await driver.ask("stop")).value, null);
    assert.equal(await isRunning(WORK), false);
  });

test("G14: a refusal ends the session that PAMName= has opened for the ordered server", async (t) => {
  if (!(await hasLogind())) return t.skip("no logind");
  await install(`User=root\nPAMName=login\nExecStart=sh -c "${WORK} & wait"`);
  const driver = newDriver();
  await driver.ask("start", command(`${CALLS.replace("demo", "front")}; sleep 1000`));
  await until("its refusal", () => driver.exits.length > 0);
  assert.deepEqual([(await driver.ask("stop")).value, await isRunning(WORK)], [null, false]);
});

test("G14: with hard proofs, the next daemon hears the later call of an ordered server", async () => {
  await machine.write(
    "/run/later",
    'select(undef, undef, undef, 0.1) until -e "/run/go"; exec qw(systemctl start --wait hidden)',
  );
  await install("ExecStart=perl /run/later");
  const script = await hardScript(`${CALLS.replace("demo", "front")}; sleep 4`);
  await newDriver().ask("start", script);
  await machine.run(["pkill", "-KILL", "-f", "unitdriver"]);
  const next = newDriver();
  assert.equal((await next.ask("start", { ...script, adopt: true })).value, null);
  await machine.run(["sh", "-c", "sleep 2; : >/run/go"]);
  await until("its note", isNoted);
  assert.equal((await next.ask("stop")).value, null);
  assert.equal(await isRunning(WORK), false);
});

test("a daemon that a unit of the boot starts by su meanwhile outlasts the script", async (t) => {
  if (!(await hasLogind())) return t.skip("no logind");
  await install('Type=oneshot\nExecStart=sh -c ": >/run/begun; sleep 5"');
  const daemon =
    'Type=oneshot\nRemainAfterExit=yes\nExecStartPre=sh -c "until [ -e /run/begun ]; do sleep 0.1; done"';
  await write("old.service", `[Service]\n${daemon}\nExecStart=su - -c "setsid -f sleep 3495"\n`);
  const enable =
    "rm -f /run/begun; systemctl add-wants multi-user.target old; systemctl start --no-block old";
  await machine.run(["sh", "-c", enable]);
  const driver = newDriver();
  await driver.ask("start", await hardScript("systemctl start front"));
  assert.equal((await driver.ask("stop")).value, null);
  assert.equal(await isRunning("sleep 3495"), true);
});

test("a unit is explained by an older one that wants or triggers it, however indirectly", () => {
  const ties = (wantedBy: string[], triggers: string[] = []) => ({ wantedBy, triggers });
  const begun = new Map([
    ["helper", ties(["backup"])],
    ["backup", ties([], ["backup.timer"])],
    ["worker", ties(["new.target", "stopped"])],
    ["new.target", ties([])],
    ["shared", ties(["sshd"])],
  ]);
  const atWork = new Set([...begun.keys(), "backup.timer", "sshd"]);
  assert.deepEqual(unexplained(begun, atWork, new Set(["shared"])), ["worker", "new.target", "shared"]);
});
