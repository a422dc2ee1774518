import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as wait } from "node:timers/promises";
import { built, has, machine, newDriver, property, until } from "./machine.ts";

const LATE_STOP = `#!/bin/sh
if [ "$1" = stop ] && mkdir /run/late 2>/dev/null; then sleep 6; fi
exec /usr/bin/systemctl "$@"
`;

test("X11: a shutdown frees no map while a stopped service has left a job", async () => {
  const ask = `import("${built}/daemon/machine/reserveddisks.js").then((it) => it.hasLeftovers()).then(console.log)`;
  const hasLeftovers = async () => (await machine.run([process.execPath, "-e", ask])).trim();
  await machine.write(
    "/etc/systemd/system/jobs@.service",
    "[Service]\nKillMode=process\nType=forking\nExecStart=sh -c 'sleep 998 & sleep 999 &'\n",
  );
  await machine.run(["systemctl", "start", "jobs@night"]);
  assert.equal(await hasLeftovers(), "false");
  await machine.run(["systemctl", "stop", "jobs@night"]);
  assert.equal(await hasLeftovers(), "true");
  await machine.run(["pkill", "-f", "^sleep 99[89]"]);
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

test("a unit whose start job is cancelled ends in order", async () => {
  const script =
    "trap 'sleep 1; echo saved > /run/saved; exit 0' TERM; touch /run/trapped; sleep 1000 & wait";
  await machine.write("/run/saving.sh", script);
  await machine.write(
    "/etc/systemd/system/saving.service",
    "[Service]\nType=notify\nKillMode=mixed\nExecStart=/bin/sh /run/saving.sh\n",
  );
  const started = newDriver().ask("start", { unit: "saving.service" });
  await until("its trap", () => has("/run/trapped"));
  await machine.run(["systemctl", "stop", "--no-block", "saving.service"]);
  assert.equal((await started).ok, false);
  assert.equal((await machine.tryRun(["cat", "/run/saved"])).stdout, "saved\n");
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
    await until(order, () => has(`/run/${order}`));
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
  await until("the reload", () => has("/run/generating"));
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

for (const isStarting of [false, true])
  test(`the stop of ${isStarting ? "a starting" : "an active"} unit outlives start jobs that replace it`, async () => {
    const script = `trap ': > /run/ending; sleep 4; : > /run/ended; exit 0' TERM
      [ -e /run/unready ] || systemd-notify --ready; sleep 1000 & wait`;
    await machine.write("/run/wanted.sh", script);
    await machine.write(
      "/etc/systemd/system/wanted.service",
      "[Service]\nType=notify\nNotifyAccess=all\nKillMode=mixed\nExecStart=/bin/sh /run/wanted.sh\n",
    );
    // The last start job of the run before may have come after the unit was freed.
    await machine.run(["sh", "-c", "systemctl stop wanted; rm -f /run/ending /run/ended"]);
    const driver = newDriver();
    assert.equal((await driver.ask("start", { unit: "wanted.service" })).value, null);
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
