/** When an outlet's "off" lacks the "on" that must come before it (F11). */

import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { test } from "node:test";
import { pino } from "pino";
import { Findings } from "../../daemon/fence/findings.ts";
import { outletsNow } from "../../daemon/fence/outlets.ts";
import { createPower } from "../../daemon/fence/power.ts";
import { Readings } from "../../daemon/fence/readings.ts";
import type { NodeParts } from "../../daemon/parts.ts";
import { openDeviceOf } from "../../fencing/devices/open.ts";
import { alpha, document, readyWorld, session } from "../ledger/world.ts";

const outlet = { device: "pdu", outlet: "1" };

function cluster(voters = 3) {
  const fedBy = (socket: string) =>
    document({
      nodes: document().nodes.map((node, i) => ({
        ...node,
        voter: i < voters,
        power: [[{ ...outlet, outlet: `${i + 1}` }]],
      })),
      devices: [{ name: "pdu", type: "lab", socket, timeout: 1000, bound: 1000 }],
    });
  const world = readyWorld(fedBy("/nonexistent/a"));
  for (const to of [2, 3, 4]) world.entry({ type: "raise-level", to, by: "" });
  const daemon = (commits = true) =>
    new Readings({
      document: () => world.ledger.document,
      ledger: () => world.ledger,
      commit: async (commands) => commits && world.entry(...commands).length > 0,
    });
  const ask = () => daemon().expect(alpha, outlet);
  return {
    world,
    daemon,
    ask,
    lacks: () => daemon().lacks(alpha, outlet),
    revise: (socket: string) => world.configure(fedBy(socket)),
  };
}

test("F11: a reading outlasts daemons and sessions, and ends with its node's boot", () => {
  const { world, ask, lacks } = cluster();
  assert.equal(lacks(), true);
  ask()("on");
  world.open(session("alpha", 2), "boot-alpha-1");
  world.expire(session("alpha", 2));
  ask()("off");
  assert.equal(lacks(), false);
  world.open(session("alpha", 3));
  assert.equal(lacks(), true);
});

test("F11: an answer counts for neither a later boot nor later settings", () => {
  const { world, ask, lacks, revise } = cluster();
  const beforeBoot = ask();
  world.open(session("alpha", 2));
  beforeBoot("on");
  assert.equal(lacks(), true);
  const beforeRevision = ask();
  revise("/nonexistent/b");
  beforeRevision("on");
  assert.equal(lacks(), true);
});

test("F11: the rollback of a mistaken revision brings the reading back", () => {
  const { ask, lacks, revise } = cluster();
  ask()("on");
  revise("/nonexistent/b");
  ask()("off");
  assert.equal(lacks(), true);
  revise("/nonexistent/a");
  assert.equal(lacks(), false);
});

test("F11: an outlet that is switched on for a silent node shows nothing", () => {
  const { ask, lacks, revise } = cluster();
  ask()("off");
  ask()("on");
  assert.equal(lacks(), true);
  revise("/nonexistent/b");
  ask()("on");
  assert.equal(lacks(), true, "also under other settings");
  ask()("on", true);
  assert.equal(lacks(), false);
});

test("F11: a pair needs the reading also of a peer without groups, but no commit of it", () => {
  const { daemon, lacks } = cluster(2);
  const survivor = daemon(false);
  survivor.expect(alpha, outlet)("on");
  assert.deepEqual([lacks(), survivor.lacks(alpha, outlet)], [true, false]);
});

function powerOf(voters: number, journal = "/dev/null") {
  const { ledger } = cluster(voters).world;
  const deps = { journal, log: pino({ enabled: false }), wallClock: () => 0 };
  const power = createPower({
    ...deps,
    now: () => performance.now(),
    document: () => ledger.document,
    ledger: () => ledger,
  });
  return { ...power, device: openDeviceOf(ledger.document!, ledger.document!.devices![0]!) };
}

test("F11: a level whose first query fails is a failed level, although that has outlasted the window", async () => {
  const { power } = powerOf(2);
  const { attempts } = await power({ node: alpha, action: "off", outlets: [outlet], until: 0 });
  assert.deepEqual(
    attempts.map(({ action, accepted }) => `${action} ${accepted}`),
    ["off false", "status false"],
  );
});

test("F11: an outlet that has answered no query is not switched on", async (t) => {
  const { power, device } = powerOf(2);
  const command = t.mock.fn(async () => true);
  t.mock.method(device, "sparing", () => ({ ...device, command }));
  const on = () => power({ node: alpha, action: "on", outlets: [outlet], until: 0 });
  await on();
  assert.equal(command.mock.callCount(), 0);
  t.mock.method(device, "status", async () => "off");
  await on();
  assert.equal(command.mock.callCount(), 1);
});

test("F11: an operator may switch it on, and its next reading then shows nothing", async (t) => {
  const { power, device, readings } = powerOf(2);
  t.mock.method(device, "sparing", () => ({ ...device, command: async () => true }));
  const { trouble } = await power(
    { node: alpha, action: "on", outlets: [outlet], until: 0 },
    { by: "root", reason: "" },
  );
  readings.expect(alpha, outlet)("on");
  assert.deepEqual([trouble, readings.lacks(alpha, outlet)], ["", true]);
});

test("F11: the next daemon of a split pair recalls an outlet that was switched on unread", async (t) => {
  const folder = mkdtempSync(`${tmpdir()}/readings-`);
  t.after(() => rmSync(folder, { recursive: true }));
  const order = { node: alpha, action: "on", outlets: [outlet], until: 0 } as const;
  await powerOf(2, `${folder}/journal`).power(order, { by: "root", reason: "" });
  const { power, readings } = powerOf(2, `${folder}/journal`);
  await power({ ...order, outlets: [] });
  readings.expect(alpha, outlet)("on");
  assert.equal(readings.lacks(alpha, outlet), true);
});

test("F11: of three nodes, one that cannot record a first off switches it on only by force", async (t) => {
  const { power, device } = powerOf(3);
  t.mock.method(device, "sparing", () => ({ ...device, command: async () => true }));
  const on = (isForced: boolean) =>
    power({ node: alpha, action: "on", outlets: [outlet], until: 0, isForced }, { by: "root", reason: "" });
  assert.match((await on(false)).trouble, /no majority can record that/);
  assert.equal((await on(true)).trouble, "");
});

test("F11: the verdict takes no answer from before a node's boot", () => {
  const { world, daemon, ask } = cluster();
  const devices = () => [{ name: "pdu", node: alpha, outlet: "1", level: 1, answeredAt: 5 }];
  const fencing = { readings: daemon(), findings: new Findings({ document: () => world.ledger.document }) };
  const answeredAt = () => outletsNow({ devices, fencing } as unknown as NodeParts)[0]?.answeredAt;
  ask()("on");
  assert.equal(answeredAt(), 5);
  world.open(session("alpha", 2));
  assert.equal(answeredAt(), null);
});

test("F9: a wish that comes during the query before an on keeps the machine off", async (t) => {
  const { power, readings, keepOff } = powerOf(2);
  t.mock.method(readings, "expect", () => () => keepOff(alpha, () => true));
  const { trouble } = await power({ node: alpha, action: "on", outlets: [outlet], until: 0 });
  assert.match(trouble, /alpha stays off/);
});
