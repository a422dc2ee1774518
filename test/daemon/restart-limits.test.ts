import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { checkLimits, checkPerl } from "../../daemon/restart/preconditions.ts";

const MIB = 2 ** 20;

test("a restart in place is refused if a limit of memory or tasks has no room for the second daemon", async (t) => {
  const root = mkdtempSync(join(tmpdir(), "lhme-"));
  t.after(() => rmSync(root, { recursive: true }));
  const [slice, cgroup] = [join(root, "system.slice"), join(root, "system.slice/leaseholdd.service")];
  mkdirSync(cgroup, { recursive: true });
  const set = (folder: string, files: Record<string, string | number>): void => {
    for (const [name, value] of Object.entries(files)) writeFileSync(join(folder, name), `${value}\n`);
  };
  for (const folder of [slice, cgroup])
    set(folder, {
      "cgroup.procs": "",
      "memory.current": 190 * MIB,
      "memory.stat": `anon ${80 * MIB}\ninactive_file ${10 * MIB}\nactive_file ${90 * MIB}`,
      "memory.max": "max",
    });
  const check = (available = 1000 * MIB) =>
    checkLimits({ cgroup, bytes: 75 * MIB, threads: 12, available }, 4);
  await check();
  await assert.rejects(check(21 * MIB), /needs 91 MiB, which this machine lacks/);
  set(cgroup, { "memory.max": 140 * MIB });
  await assert.rejects(check(), /need 181 MiB; raise MemoryMax= of leaseholdd.service/);
  set(cgroup, { "memory.max": 200 * MIB });
  await check();
  set(cgroup, { "pids.current": 14, "pids.max": 28 });
  await assert.rejects(check(), /need 46 tasks; raise TasksMax= of leaseholdd.service/);
  set(cgroup, { "pids.max": "max" });
  await check();
  set(slice, { "memory.high": 140 * MIB });
  await assert.rejects(check(), /raise MemoryHigh= of system.slice/);
});

test("under strict overcommit, a restart needs room for the second daemon and a fork of it", async () => {
  const size = { cgroup: "/nonexistent", bytes: 75 * MIB, threads: 12, available: 1000 * MIB };
  const check = (left: number) => checkLimits({ ...size, commit: { left: left * MIB, own: 140 * MIB } });
  await assert.rejects(check(268), /needs 312 MiB below CommitLimit/);
  await check(312);
});

test("without perl, a restart is refused only on a node that runs services", () => {
  assert.throws(() => checkPerl({ guardsServices: true }, "/nonexistent"), /perl, which does not run/);
  checkPerl({ guardsServices: false }, "/nonexistent");
  checkPerl({ guardsServices: true });
});
