/** Nothing stays of the units that a member has had systemd start (G14). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { machine, newDriver, until } from "./machine.ts";
import { CALLS, command, isRunning, MARKING, script } from "./members.ts";

test("G14: the workers of a unit with KillMode=process end with it, at a refusal and at a stop", async () => {
  await machine.write(
    "/etc/systemd/system/sheds.service",
    '[Service]\nKillMode=process\nExecStart=sh -c "sleep 3488 & wait"\n',
  );
  const [driver, calls, [start, ...rest]] = [newDriver(), CALLS.replace("demo", "sheds"), MARKING];
  await driver.ask("start", await script(`${calls}; ${start}`, ...rest, "hard"));
  assert.equal(await isRunning("sleep 3488"), true);
  await driver.ask("stop");
  assert.equal(await isRunning("sleep 3488"), false);
  await driver.ask("start", command(`${calls}; sleep 1000`));
  await until("its refusal", () => driver.exits.length > 0);
  await driver.ask("stop");
  assert.equal(await isRunning("sleep 3488"), false);
});

test("G14: with hard proofs, a task that a script's unit pulls in ends with it if it has left a daemon", async () => {
  const task = '[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=sh -c "sleep 3489 &"\n';
  await machine.write("/etc/systemd/system/forks.service", task);
  await machine.write(
    "/etc/systemd/system/top.service",
    "[Unit]\nWants=forks.service\n[Service]\nExecStart=sleep 999\n",
  );
  const [driver, [start, ...rest]] = [newDriver(), MARKING];
  await driver.ask("start", await script(`${CALLS.replace("demo", "top")}; ${start}`, ...rest, "hard"));
  assert.equal(await isRunning("sleep 3489"), true);
  await driver.ask("stop");
  assert.equal(await isRunning("sleep 3489"), false);
});

/** Their stop takes a while, and that of the first starts the last. */
async function installServers(): Promise<void> {
  for (const [i, unit] of ["one", "two", "three", "after"].entries()) {
    const head = i === 0 ? "[Unit]\nOnSuccess=after.service\n" : "";
    const text = `${head}[Service]\nExecStart=sleep ${3501 + i}\nExecStop=sleep 1\n`;
    await machine.write(`/etc/systemd/system/${unit}.service`, text);
  }
}

test("G14: a refusal stops each unit that the member has asked for meanwhile, and their followers", async () => {
  await installServers();
  const driver = newDriver();
  const calls = ["one", "two", "three"].map((unit) => CALLS.replace("demo", `--no-block ${unit}`));
  await driver.ask("start", command(`${calls.join("; ")}; sleep 1000`));
  await until("its refusal", () => driver.exits.length > 0);
  assert.equal((await driver.ask("stop")).value, null);
  assert.equal((await machine.tryRun(["pgrep", "-af", "sleep 350[0-9]"])).stdout, "");
});

test("G14: with hard proofs, the stop also ends a unit's follower, and what a task's text has started", async () => {
  await installServers();
  await machine.write(
    "/etc/systemd/system/asks.service",
    "[Service]\nType=oneshot\nExecStart=systemctl start two\n",
  );
  const [driver, [start, ...rest]] = [newDriver(), MARKING];
  await driver.ask("start", await script(`${CALLS.replace("demo", "one asks")}; ${start}`, ...rest, "hard"));
  assert.equal(await isRunning("sleep 3502"), true);
  assert.equal((await driver.ask("stop")).value, null);
  assert.equal((await machine.tryRun(["pgrep", "-af", "sleep 350[0-9]"])).stdout, "");
});

const WORK = "sleep 3490";
for (const [how, order] of [
  ["behind a slow wrapper", "start front"],
  ["on this machine by its name", "-M .host start plain"],
  ["as what a transient unit wants", "run -p Wants=plain.service true"],
  ["as what a transient unit leaves", `run -p KillMode=process sh -c '${WORK} &'`],
  ["as what a unit's main process leaves", "start leaves"],
  ["by a server's preparation", "start calls"],
  ["by a server's timer", "start arms"],
  ["with its own socket", "start listens"],
] as const)
  test(`G14: a server that is ordered ${how} ends with a script, and a command is refused for it`, async () => {
    for (const [unit, text] of Object.entries({
      plain: `[Service]\nExecStart=${WORK}\n`,
      leaves: `[Service]\nKillMode=process\nExecStart=sh -c "${WORK} &"\n`,
      slow: `[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=sh -c "sleep 2; ${WORK} &"\n`,
      calls: "[Service]\nExecStartPre=systemctl start plain\nExecStart=sleep 999\n",
      arms: "[Unit]\nWants=plain.timer\n[Service]\nExecStart=sleep 999\n",
      listens: `[Unit]\nRequires=listens.socket\n[Service]\nExecStart=${WORK}\n`,
      front: "[Unit]\nWants=slow.service\nAfter=slow.service\n[Service]\nExecStart=sleep 999\n",
    }))
      await machine.write(`/etc/systemd/system/${unit}.service`, text);
    await machine.write("/etc/systemd/system/plain.timer", "[Timer]\nOnActiveSec=1ms\nAccuracySec=1ms\n");
    await machine.write("/etc/systemd/system/listens.socket", "[Socket]\nListenStream=/run/listens\n");
    const call = `$(echo /usr/bin/system)${order.startsWith("run") ? "d-" : "ctl "}${order}`;
    const [driver, [start, ...rest]] = [newDriver(), MARKING];
    const calls = `for i in 1 2 3; do ${call}; sleep 0.2; done`;
    await driver.ask("start", await script(`${calls}; ${start}`, ...rest, "hard"));
    assert.equal(await isRunning(WORK), true);
    assert.equal((await driver.ask("stop")).value, null);
    assert.equal(await isRunning(WORK), false, "after the script");
    await driver.ask("start", command(`${calls}; sleep 1000`));
    await until("its refusal", () => driver.exits.length > 0);
    assert.equal((await driver.ask("stop")).value, null);
    assert.equal(await isRunning(WORK), false, "after the command");
    assert.doesNotMatch(
      (await machine.tryRun(["systemctl", "is-active", "slow", "front", "plain.timer", "listens.socket"]))
        .stdout,
      /^activ/m,
    );
  });

test("G14: with hard proofs, a transient unit that awaits its next try ends with the script", async () => {
  const call = "/usr/bin/systemd-run -u again -p Restart=always -p RestartSec=1h false";
  const [driver, [start, ...rest]] = [newDriver(), MARKING];
  await driver.ask(
    "start",
    await script(`for i in 1 2 3; do ${call}; sleep 0.2; done; ${start}`, ...rest, "hard"),
  );
  assert.equal((await driver.ask("stop")).value, null);
  assert.doesNotMatch((await machine.tryRun(["systemctl", "is-active", "again"])).stdout, /^activ/);
});

test("G14: a script that is refused for a server leaves no timer of that server", async () => {
  await machine.write("/etc/systemd/system/nightly.service", `[Service]\nExecStart=${WORK}\n`);
  await machine.write("/etc/systemd/system/nightly.timer", "[Timer]\nOnActiveSec=1h\n");
  await machine.write(
    "/etc/systemd/system/app.service",
    "[Unit]\nWants=nightly.timer\n[Service]\nExecStart=sleep 999\n",
  );
  const driver = newDriver();
  const spec = await script(CALLS.replace("demo", "app"), "systemctl stop app", "systemctl is-active app");
  assert.match(String((await driver.ask("start", spec)).value), /it has systemd run app\.service/);
  assert.equal((await driver.ask("stop")).value, null);
  assert.equal((await machine.tryRun(["systemctl", "is-active", "nightly.timer"])).stdout, "inactive\n");
});
