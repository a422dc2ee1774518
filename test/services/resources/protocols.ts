/** The details of OCF and LSB, and agents that misbehave. */
import assert from "node:assert/strict";
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { PHRASES } from "../../../consensus/ledger/causes.ts";
import type { ResourceMember } from "../../../consensus/ledger/types.ts";
import { identify } from "../../../services/agents/exec.ts";
import { bootId, namesIn } from "../../../services/agents/storage/kernelfiles.ts";
import { NOT_ADOPTED, resourceSpecOf } from "../../../services/resources.ts";
import { installAgents } from "./agents.ts";
import { groupWith } from "./documents.ts";
import { DATA, eventually, exits, nextDaemon, runner, specOf, start, troubles, WORK } from "./stage.ts";

const script = installAgents("/run/ocf");
const thing = (more = "", name = "it", position = 0) =>
  specOf(`ocf: test:thing, name: ${name}, params: {at: ${WORK}/${name}, password: 0750}, ${more}`, position);
const lines = (file: string) =>
  existsSync(`${WORK}/${file}`) ? readFileSync(`${WORK}/${file}`, "utf8").split("\n").slice(0, -1) : [];
function on(action: string, text: string, name = "it"): void {
  mkdirSync(`${WORK}/${name}`, { recursive: true });
  writeFileSync(`${WORK}/${name}/on-${action}`, text);
}

test("an agent can tell a probe from a monitor, and new settings apply without a restart", async () => {
  const said = "$OCF_RA_VERSION_MINOR $OCF_RESOURCE_INSTANCE $OCF_RESKEY_password";
  on("monitor", `echo ${said} $OCF_RESKEY_CRM_meta_interval $OCF_CHECK_LEVEL >> ${WORK}/seen`);
  await start(thing("monitor: {every: 1h, depth: 20}"));
  runner.retune([thing("monitor: {every: 10m, depth: 10}")]);
  await eventually("a monitor", () => lines("seen").length === 3);
  assert.deepEqual(lines("seen"), [
    "1 web.it 0750 3600000 0",
    "1 web.it 0750 0 0",
    "1 web.it 0750 600000 10",
  ]);
  assert.deepEqual(lines("calls"), ["monitor it", "monitor it", "start it", "monitor it"]);
});

for (const status of [2, 4, 5, 6])
  test(`status ${status} of start says where to try, and is no failed stop`, async () => {
    for (const each of ["start", "validate-all", "stop", "monitor"])
      on(each, `echo ocf-exit-reason:bad 0750 >&2; echo noise; exit ${status}`);
    const cause = status === 6 ? "wrong-everywhere" : "wrong-here";
    const message = `test:thing start exited with status ${status}: bad ***; ${PHRASES[cause]}`;
    await assert.rejects(start(thing()), { message, cause });
    assert.match(troubles.join(), /validate-all exited/);
    await runner.stop("web.it", 0);
    assert.deepEqual(await runner.running(), []);
  });

test("the cause of a failure is the agent's status, and never its output", async () => {
  on("start", `echo ${PHRASES["wrong-everywhere"]} >&2; exit 1`);
  await assert.rejects(start(thing()), { message: /configured wrongly/, cause: "other" });
  on("start", "");
  const causes: unknown[] = [];
  runner.onExit((_name, _why, _byGuard, cause) => causes.push(cause));
  await start(thing("monitor: {every: 200ms}"));
  on("monitor", "exit 6");
  await eventually("a failed monitor", () => causes.length > 0);
  assert.deepEqual(causes, ["wrong-everywhere"]);
});

test("a missing agent is no failed stop", async () => {
  await assert.rejects(start(specOf("ocf: test:none")), /none is not there.*cannot run on this node/);
  await runner.stop("web.none", 0);
});

test("X1: a refused start that has left something is a failed stop", async () => {
  on("start", ': > "$at/there"; exit 5');
  on("stop", "exit 5");
  await assert.rejects(start(thing()));
  await assert.rejects(runner.kill("web.it"), /still there/);
});

test("a corrected stopTimeout reaches a stop that has failed", async () => {
  await start(thing("stopTimeout: 30ms"));
  on("stop", "sleep 0.3");
  await assert.rejects(runner.kill("web.it"), /within 30 ms/);
  runner.retune([thing("stopTimeout: 30s")]);
  await runner.kill("web.it");
  assert.deepEqual(await runner.running(), []);
});

test("X1: a stop that lies or fails leaves the resource present", async () => {
  await start(thing());
  for (const status of [0, 1, 5, 7]) {
    on("stop", `exit ${status}`);
    await assert.rejects(runner.kill("web.it"));
    assert.deepEqual(await runner.running(), ["web.it"]);
  }
});

test("X1: a start that the previous daemon did not finish is not adopted", async () => {
  on("start", ': > "$at/there"; sleep 600');
  const starting = start(thing()).catch(() => {});
  await eventually("the start", () => existsSync(`${WORK}/it/there`));
  nextDaemon();
  await starting;
  await assert.rejects(start(thing(), true), { message: NOT_ADOPTED });
});

test("X1: a resource that has failed stays failed for the next daemon, though it works again", async () => {
  await start(thing("monitor: {every: 200ms}"));
  on("monitor", "exit 7");
  await eventually("its failure", () => exits.length === 1);
  on("monitor", "");
  nextDaemon();
  exits.length = 0;
  await start(thing(), true);
  await eventually("the same report", () => exits.length === 1);
});

test("X2: an earlier resource is stopped only after a later one", async () => {
  await start(thing("", "disk", 0));
  await start(thing("", "it", 1));
  const killBoth = () => Promise.allSettled([runner.kill("web.it"), runner.kill("web.disk")]);
  on("stop", "exit 1");
  await killBoth();
  on("stop", "");
  await killBoth();
  assert.deepEqual(
    lines("calls").filter((line) => line.startsWith("stop")),
    ["stop it", "stop it", "stop disk"],
  );
});

test("a monitor that hangs round after round runs once at a time, dies with its children, and fails", async () => {
  on(
    "monitor",
    `[ $OCF_RESKEY_CRM_meta_interval = 0 ] || { setsid sleep 600 & echo $! >> ${WORK}/pids; wait; }`,
  );
  for (const round of [1, 2]) {
    await start(thing("monitor: {every: 200ms, timeout: 1500ms}"));
    await eventually("the failure", () => exits.length === round);
    assert.match(exits.at(-1)!, /monitor did not end within 1500 ms/);
    assert.deepEqual(
      lines("pids").map((pid) => identify(Number(pid))),
      // Each start asks too, and so does the stop between the rounds (X1).
      Array(3 * round - 1).fill(null),
    );
  }
});

test("a degraded resource is logged once and keeps running", async () => {
  await start(thing("monitor: {every: 200ms}"));
  on("monitor", `echo >> ${WORK}/seen; exit 190`);
  await eventually("three monitors", () => lines("seen").length >= 3);
  assert.deepEqual([troubles.length, exits], [1, []]);
});

test("X4: su and runuser change the user and keep the marks, also for a login", async () => {
  const forms = ["su nobody", "su - nobody", "runuser -l nobody"];
  const say = `-s /bin/sh -c 'echo "$(id -un) $LEASEHOLD_TOKEN $OCF_RESOURCE_TYPE"' >> ${WORK}/seen`;
  on(
    "start",
    [...forms.map((form) => `${form} ${say}`), `runuser -u nobody -- id -un >> ${WORK}/seen`].join("\n"),
  );
  await start(thing());
  assert.deepEqual(lines("seen"), ["nobody 7 thing", "nobody 7 ", "nobody 7 ", "nobody"]);
});

test("a script may say stopped with status 0, and one without status is not started", async () => {
  const spec = specOf(`lsb: ${script}, args: [${WORK}/it]`);
  on("status", "echo 'stopped (Secondary)'; exit 0");
  assert.equal(await runner.probe(spec), null);
  on("status", "echo 'Usage: script start|stop'; exit 3");
  await assert.rejects(start(spec), /answers status with its usage/);
  await runner.stop(spec.name, 0);
});

test("a script that does nothing because its unit is masked does not count as running", async (t) => {
  const spec = specOf(`lsb: ${script}, args: [${WORK}/it]`, 1);
  mkdirSync("/run/systemd/system", { recursive: true });
  t.after(() => rmSync("/run/systemd", { recursive: true }));
  symlinkSync("/dev/null", "/run/systemd/system/script.service");
  for (const action of ["start", "status", "stop"]) on(action, "exit 0");
  assert.equal((await runner.probe(spec))?.type, "unfit");
  await assert.rejects(start(spec), /script.service is masked/);
  await runner.stop(spec.name, 0);
});

test("X1: a script that does nothing without its program is not stopped, and the reason says so", async () => {
  const spec = specOf(`lsb: ${script}, args: [${WORK}/it], stopTimeout: 8s`);
  await start(spec);
  for (const action of ["status", "stop"]) on(action, "exit 0");
  await assert.rejects(runner.stop(spec.name, 0), /printed nothing, as a script also does whose program/);
  for (const action of ["status", "stop"]) on(action, "");
  await runner.stop(spec.name, 0);
});

test("X1: nor is the resource of an agent that has lost its configuration, though it says so", async () => {
  const spec = { ...thing(), reliesOnGuard: false };
  await start(spec);
  on("stop", "exit 0");
  for (const monitor of ["exit 5", '[ "$OCF_RESKEY_CRM_meta_interval" = 0 ] && exit 7; exit 5']) {
    on("monitor", monitor);
    await assert.rejects(runner.stop(spec.name, 0), /its stop may have done nothing/);
  }
  on("monitor", '[ "$OCF_RESKEY_CRM_meta_interval" = 0 ] && exit 7; exit 1');
  on("validate-all", "exit 5");
  await assert.rejects(runner.stop(spec.name, 0), /its stop may have done nothing/);
  for (const action of ["monitor", "stop", "validate-all"]) on(action, "");
  await runner.stop(spec.name, 0);
  assert.ok(!existsSync(`${WORK}/it/there`));
});

test("X1: that holds after a start that has failed because the agent lost something meanwhile", async () => {
  const spec = { ...thing(), reliesOnGuard: false };
  on("monitor", `[ -e ${WORK}/lost ] && [ "$OCF_RESKEY_CRM_meta_interval" != 0 ] && exit 5; exit 7`);
  for (const status of [1, 5]) {
    on("start", `: >${WORK}/lost; exit ${status}`);
    await assert.rejects(start(spec));
    await assert.rejects(runner.stop(spec.name, 0), /its stop may have done nothing/);
    rmSync(`${WORK}/lost`);
    await runner.stop(spec.name, 0);
  }
  for (const action of ["monitor", "start"]) on(action, "");
});

test("X1: of one that lacked it from the outset, it holds only after a start that was cut short", async () => {
  const spec = { ...thing(), reliesOnGuard: false, startTimeout: 2000 };
  const lacking = '[ "$OCF_RESKEY_CRM_meta_interval" = 0 ] && exit 7; exit 5';
  on("monitor", lacking);
  on("start", "exit 1");
  await assert.rejects(start(spec));
  await runner.stop(spec.name, 0);
  on("start", "sleep 30");
  await assert.rejects(start(spec), /did not end within/);
  await assert.rejects(runner.stop(spec.name, 0), /its stop may have done nothing/);
  for (const action of ["monitor", "start"]) on(action, "");
  await runner.stop(spec.name, 0);
});

test("X3: a probe that hangs or fails does not end the finding of an active resource", async () => {
  const spec = specOf(`lsb: ${script}, args: [${WORK}/it], monitor: {timeout: 1s}`);
  for (const status of ["sleep 30", "exit 4"]) {
    on("status", status);
    assert.equal((await runner.probe(spec, false))?.type, "unfit");
    assert.equal((await runner.probe(spec, true))?.type, "active");
  }
  on("status", "exit 3");
  assert.equal(await runner.probe(spec, true), null);
});

test("X3: a disk that was never seen under its name is not found stopped", async () => {
  const spec = specOf(`filesystem: /dev/vanished, at: ${WORK}/data`);
  assert.equal(await runner.probe(spec, false), null);
  assert.match((await runner.probe(spec, true))?.why ?? "", /has no block device/);
});

test("X3: the removal of an agent does not end the finding of its active resource", async () => {
  const spec = specOf(`lsb: ${WORK}/removed`);
  assert.equal(await runner.probe(spec, false), null);
  assert.match(
    (await runner.probe(spec, true))?.why ?? "",
    /no probe has found it stopped.*removed is not there/,
  );
});

test("a script whose stop only sends a signal is given the time to end", async () => {
  const spec = specOf(`lsb: ${script}, args: [${WORK}/it]`);
  await start(spec);
  on("stop", ': > "$at/ending"; exit 0');
  on("status", 'echo >> "$at/ending"; [ $(wc -l < "$at/ending") -lt 3 ] || rm -f "$at/there"');
  await runner.stop(spec.name, 0);
  assert.deepEqual([await runner.running(), troubles], [[], []]);
});

test("X1: a script that cannot stop a crashed service has failed, and the remedy is named", async () => {
  const spec = specOf(`lsb: ${script}, args: [${WORK}/it]`);
  await start(spec);
  rmSync(`${WORK}/it/there`);
  on("stop", "echo no pid file; exit 1");
  await assert.rejects(runner.stop(spec.name, 0), /no pid file.*make the script exit with 0/);
  assert.deepEqual(await runner.running(), [spec.name]);
});

test("X1: what has outlasted a power cut is stopped at the next boot, and an operator's start is not", async () => {
  const [spec, notes] = [thing("", "link"), `${DATA}/unstopped`];
  await start(spec);
  const noted = () => namesIn(notes).find((each) => each.startsWith(spec.name));
  await eventually("the note", () => noted() !== undefined);
  const note = noted()!;
  renameSync(`${notes}/${note}`, `${notes}/${note.replace(bootId(), "earlier")}`);
  await runner.stop(spec.name, 0);
  nextDaemon();
  for (const found of [undefined, "active"]) {
    writeFileSync(`${WORK}/link/there`, "");
    assert.equal((await runner.probe(spec))?.type, found);
  }
});

test("X1: a stale pid file of an earlier boot is removed by the agent's stop", async () => {
  const [spec, notes] = [{ ...thing("", "stale"), onlyProcesses: true }, `${DATA}/unstopped`];
  await start(spec);
  const noted = () => namesIn(notes).find((each) => each.startsWith(spec.name));
  await eventually("the note", () => noted() !== undefined);
  renameSync(`${notes}/${noted()}`, `${notes}/${noted()!.replace(bootId(), "earlier")}`);
  await runner.stop(spec.name, 0);
  nextDaemon();
  writeFileSync(`${WORK}/stale/on-monitor`, "exit 1");
  writeFileSync(`${WORK}/stale/on-stop`, 'rm "$at/on-monitor"');
  assert.equal(await runner.probe(spec), null);
});

test("a node whose container engine is down is unfit, and an image that it lacks is its own fault", async () => {
  mkdirSync("/run/ocf/resource.d/heartbeat", { recursive: true });
  symlinkSync("../test/thing", "/run/ocf/resource.d/heartbeat/docker");
  const after = (first: string) => {
    const group = groupWith(`{${first}}, {ocf: "heartbeat:docker", params: {at: ${WORK}/engine}}`);
    return resourceSpecOf(group, group.members[1] as ResourceMember, 1);
  };
  const spec = after("filesystem: /dev/sdb, at: /srv");
  on("monitor", "exit 1", "engine");
  assert.equal((await runner.probe(spec))?.type, "unfit");
  assert.equal(await runner.probe(after("unit: docker.service")), null);
  on("monitor", "", "engine");
  assert.match((await runner.probe(spec))?.why ?? "", /^its engine does not answer/);
  on("start", "exit 6", "engine");
  await assert.rejects(start(spec), { cause: "wrong-here" });
  await runner.stop(spec.name, 0);
});
