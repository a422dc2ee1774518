/** What a machine does so that its devices' "off" is true. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { createLedger } from "../../consensus/ledger/apply.ts";
import { WHOLE_DEVICE } from "../../consensus/ledger/outlets.ts";
import type { NodeSpec } from "../../consensus/ledger/types.ts";
import { Findings } from "../../daemon/fence/findings.ts";
import {
  barredBy,
  faultsOf,
  type Machine,
  thisMachine,
  watchFenceable,
} from "../../daemon/machine/fenceable.ts";
import { read } from "../configuration/complaints.ts";
import { until } from "../lab/shell.ts";
import { documentWith, fileWith, LONG_MS } from "./fixture.ts";

const GROUPS = "groups: [{name: web, address: 10.0.0.8/24}, {name: db, address: 10.0.0.9/24, proofs: hard}]";
const PAIR = documentWith(
  "type: agent, agent: fence_sbd, settle: 10s, options: {devices: /dev/disk/by-id/wwn-0x1}",
).replace("groups: []", GROUPS);
const THREE = PAIR.replace("fencing:", "  - {name: gamma, addresses: [10.0.0.3]}\nfencing:");
const FIT: Machine = {
  barSleep: async () => null,
  runsSbd: async () => true,
  sbdOptionFault: async () => null,
  isSbdDue: async () => false,
};

async function barred(yaml: string, node: string, machine: Machine): Promise<string> {
  const { document } = read(yaml);
  return barredBy(await faultsOf(document, node, machine), document)
    .map(({ group }) => group)
    .join();
}

test("R8: a node without its sbd, or that can hibernate, gets no group that needs a hard proof", async () => {
  assert.equal(await barred(PAIR, "alpha", FIT), "");
  for (const fault of [
    { runsSbd: thisMachine().runsSbd },
    { sbdOptionFault: async () => "it is slow" },
    { barSleep: async () => "it can" },
  ]) {
    assert.equal(await barred(PAIR, "alpha", { ...FIT, ...fault }), "web,db");
    assert.equal(await barred(THREE, "alpha", { ...FIT, ...fault }), "db");
    assert.equal(await barred(THREE, "beta", { ...FIT, ...fault }), "");
  }
});

test("F6: nor does a node with a watchdog that can be suspended", async () => {
  const watched = THREE.replace("[10.0.0.3]", "[10.0.0.3], watchdog: true");
  const machine = { ...FIT, barSleep: async (anySleep = false) => (anySleep ? "it can" : null) };
  assert.equal(await barred(watched, "gamma", machine), "db");
  assert.equal(await barred(THREE, "alpha", machine), "db", "that of sbd");
});

test("a node without any device is kept awake too, but no witness", async () => {
  const asked: string[] = [];
  const { document } = read(THREE.replace("[10.0.0.3]", "[10.0.0.3], role: witness"));
  for (const node of ["beta", "gamma"])
    await faultsOf(document, node, { ...FIT, barSleep: async () => `${asked.push(node)}` });
  assert.deepEqual(asked, ["beta"]);
});

test("R8: the daemon stops when its sbd has ended, and not while it waits for the first", async () => {
  const { document } = read(PAIR);
  const runs = [false, false, false, true, false, true, false, false];
  const said: boolean[] = [];
  let [looks, lostAt] = [0, 0];
  const lost = (): void => {
    lostAt ||= looks;
  };
  const deps = {
    self: "alpha",
    document: () => document,
    onChange: () => () => {},
    found: () => {},
    heeds: (_: string, is: boolean) => void (lostAt || said.push(is)),
    lost,
  };
  const watch = await watchFenceable(deps, { ...FIT, runsSbd: async () => runs[looks++] ?? false }, 1);
  await until("the daemon to stop", LONG_MS, 5, () => lostAt || null);
  watch.close();
  assert.equal(lostAt, runs.length);
  assert.deepEqual(said, [false, false, false, true, true, false]);
});

test("R8: a daemon that stops ahead of its sbd, or leaves a disk, takes its word back", async () => {
  const { document } = read(PAIR);
  for (const [isDue, leavesDisk] of [
    [false, false],
    [true, false],
    [false, true],
  ] as const) {
    const said: boolean[] = [];
    const heeds = (_: string, is: boolean) => void said.push(is);
    const deps = {
      self: "alpha",
      document: () => document,
      onChange: () => () => {},
      found() {},
      lost() {},
      heeds,
    };
    const watch = await watchFenceable(deps, { ...FIT, isSbdDue: async () => isDue }, LONG_MS);
    await watch.beforeShutdown(leavesDisk);
    watch.close();
    assert.deepEqual(said, isDue || leavesDisk ? [true, false] : [true]);
  }
});

test("R8: sbd gives no proof about a node that has never said that it runs one", async () => {
  const { document } = read(PAIR);
  const ledger = Object.assign(createLedger(), { level: 4 });
  const findings = new Findings({ document: () => document, ledger: () => ledger });
  const [{ name, power }] = document.nodes as [NodeSpec];
  const outlet = power![0]![0]!;
  assert.equal(findings.of(name, outlet), "unheeded");
  await findings.note(name, [{ ...outlet, outlet: WHOLE_DEVICE }], "heeded");
  assert.equal(findings.of(name, outlet), null);
});

test("R8: a copy of sbd's agent needs a running sbd too", async () => {
  const copy = PAIR.replace("fence_sbd", fileWith(readFileSync("/usr/sbin/fence_sbd", "utf8")));
  assert.equal(await barred(copy, "alpha", { ...FIT, runsSbd: async () => false }), "web,db");
});

test("R8: the order to sleep cannot be written any more", (t) => {
  if (spawnSync("unshare", ["--mount", "true"]).status !== 0) return t.diagnostic("only root can mount");
  const states = fileWith("freeze mem\n");
  const script = `import { thisMachine } from "${new URL("../../daemon/machine/fenceable.js", import.meta.url)}";
    console.log(await thisMachine("${states}").barSleep());`;
  const shell = `"$0" --input-type=module -e "$1"; echo mem >${states}`;
  const ran = spawnSync("unshare", ["--mount", "sh", "-c", shell, process.execPath, script], {
    encoding: "utf8",
    env: { PATH: process.env.PATH },
  });
  assert.match(ran.stdout + ran.stderr, /^null\n.*Read-only file system/);
});
