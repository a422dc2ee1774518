/** What the holder relies on, for every kind of service. Units need systemd and have `../units/`. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { isPopulated, killAll, processesIn } from "../../../services/agents/cgroup.ts";
import { CgroupRunner } from "../../../services/agents/processes/cgrouprunner.ts";
import { Sightings } from "../../../services/agents/resources/sightings.ts";
import { bootId } from "../../../services/agents/storage/kernelfiles.ts";
import type { ServiceSpec } from "../../../services/port.ts";
import { installAgents } from "./agents.ts";
import { cgroupOf, eventually, exits, nextDaemon, runner, specOf, start, WORK } from "./stage.ts";

interface Kind {
  readonly spec: ServiceSpec;
  /** As seen without the runner. */
  isThere(): boolean;
  breakIt(): void;
  makeByHand?(): void;
}

const script = installAgents("/run/ocf");
const NAME = "web.it";
const at = `${WORK}/it`;
const named = (member: string) => specOf(`${member}, name: it, monitor: {every: 200ms}`);
const byFile = {
  isThere: () => existsSync(`${at}/there`),
  breakIt: () => rmSync(`${at}/there`),
  makeByHand: () => writeFileSync(`${at}/there`, ""),
};
const KINDS: Record<string, Kind> = {
  command: {
    spec: { type: "command", name: NAME, command: ["sleep", "600"], environment: {}, startTimeout: 30_000 },
    isThere: () => isPopulated(cgroupOf(NAME)),
    breakIt: () => killAll(cgroupOf(NAME)),
  },
  ocf: { spec: named(`ocf: test:thing, params: {at: ${at}}`), ...byFile },
  lsb: { spec: named(`lsb: ${script}, args: [${at}]`), ...byFile },
  filesystem: {
    spec: named(`filesystem: /run/ocf, at: ${at}, options: bind`),
    isThere: () => readFileSync("/proc/self/mounts", "utf8").includes(at),
    breakIt: () => execFileSync("umount", ["-l", at]),
    makeByHand: () => execFileSync("mount", ["--bind", "/run/ocf", at]),
  },
};

for (const [kind, { spec, isThere, breakIt, makeByHand }] of Object.entries(KINDS)) {
  const assertGone = async () =>
    assert.deepEqual([isThere(), isPopulated(cgroupOf(NAME)), await runner.running()], [false, false, []]);

  test(`${kind}: starts and stops, twice without harm`, async () => {
    await start(spec);
    await start(spec);
    assert.deepEqual([isThere(), await runner.running()], [true, [NAME]]);
    await runner.stop(NAME, 30_000);
    await assertGone();
    await runner.stop(NAME, 30_000);
    assert.deepEqual(exits, []);
  });

  test(`${kind}: the next daemon adopts it untouched, notices its failure and starts it again`, async () => {
    await start(spec);
    const before = processesIn(cgroupOf(NAME));
    nextDaemon();
    await start(spec, true);
    assert.deepEqual([isThere(), processesIn(cgroupOf(NAME))], [true, before]);
    breakIt();
    await eventually("the failure", () => exits.length === 1);
    await start(spec);
    assert.ok(isThere());
  });

  test(`X1: ${kind}: the next daemon finds and ends it without a document`, async () => {
    await start(spec);
    nextDaemon();
    assert.deepEqual(await runner.running(), [NAME]);
    await runner.kill(NAME);
    await assertGone();
  });

  test(`${kind}: a kill overtakes its start`, async () => {
    await Promise.all([start(spec).catch(() => {}), runner.kill(NAME)]);
    await assertGone();
  });

  test(`T4: ${kind}: does not start after the deadline`, async () => {
    await assert.rejects(start(spec, false, -1), /deadline|cancelled/);
    assert.ok(!isThere());
  });

  test(`X2: ${kind}: loses its processes at the deadline, and is stopped after it`, async () => {
    await start(spec);
    nextDaemon();
    await start(spec, true, 300);
    await eventually("the guard", () => exits.length > 0 && !isPopulated(cgroupOf(NAME)));
    await runner.kill(NAME);
    await assertGone();
  });

  if (spec.type !== "resource") continue;
  test(`X3: ${kind}: a probe finds only what Leasehold has not started`, async () => {
    mkdirSync(at);
    assert.equal(await runner.probe(spec), null);
    makeByHand?.();
    assert.equal((await runner.probe(spec))?.type, "active");
    await start(spec);
    assert.equal(await runner.probe(spec), null);
  });
}

test("X2: a guard that fires before its adoption has ended is reported", async (t) => {
  const { spec } = KINDS.ocf!;
  await start(spec);
  nextDaemon();
  const { start: guard } = CgroupRunner.prototype;
  t.mock.method(
    CgroupRunner.prototype,
    "start",
    async function (this: CgroupRunner, ...all: Parameters<typeof guard>) {
      const fired = new Promise((resolve) => this.onExit(resolve));
      await guard.apply(this, all);
      await fired;
    },
  );
  await start(spec, true, 300);
  assert.equal(exits.length, 1);
});

test("X3: a start that finds its mount made by hand, and broken, notes that for the next probe", async () => {
  const { spec, makeByHand } = KINDS.filesystem!;
  assert.ok(spec.type === "resource");
  mkdirSync(at);
  makeByHand?.();
  execFileSync("mount", ["-o", "remount,bind,ro", at]);
  await assert.rejects(start(spec), /is active without Leasehold/);
  const sightings = new Sightings("/run/leasehold", bootId());
  assert.ok(sightings.has(spec));
  sightings.end(spec, 0);
  execFileSync("umount", [at]);
});
