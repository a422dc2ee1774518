/** When a daemon switches on again what a shot has switched off (F9). */

import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { logIndex } from "../../consensus/core/types.ts";
import { reachOf } from "../../consensus/ledger/shots.ts";
import type { Ledger, StopRecord } from "../../consensus/ledger/types.ts";
import {
  finishEarlierShots,
  hasReturned,
  recallByJournal,
  recallForOrphans,
  watchAftermath,
} from "../../daemon/fence/aftermath.ts";
import { restoreSupplies } from "../../daemon/fence/supplies.ts";
import { until } from "../lab/shell.ts";
import { startSwitch } from "../lab/switching.ts";
import { alpha, beta, document, gamma } from "../ledger/world.ts";
import { order, outlet, rack } from "./rack.ts";

test("F9: beside a majority, a daemon gives the on that the one before owed for its own proof", async (t) => {
  for (const [kind, by, age, isOn, level = 4] of [
    ["fenced", beta, 60_000, false, 3],
    ["fenced", beta, 60_000, true],
    ["fenced", beta, -60_000, false],
    ["fenced", gamma, 60_000, false],
    ["operator", beta, 60_000, false],
  ] as const) {
    const { state, ledger, boot } = await rack(t);
    await boot().fencing.power(order);
    ledger.level = level;
    ledger.stops.push({ node: alpha, kind, by, incarnation: 5 } as StopRecord);
    const parts = boot();
    await finishEarlierShots(parts, new Set([alpha]), parts.now() - age);
    assert.equal(state.isOn, isOn, `${kind} by ${by} at ${age}`);
  }
});

test("F9: a daemon switches on what the one before has shot, but not after an operator or a long time", async (t) => {
  const { state, boot } = await rack(t);
  const recalled = async (): Promise<boolean> => (await recallByJournal(boot())) && state.isOn;
  await boot().fencing.power(order);
  assert.equal(await recalled(), true);
  state.isOn = false;
  assert.equal(await recalled(), false, "only once");
  await boot().fencing.power(order, { by: "root", reason: "smoke" });
  assert.equal(await recalled(), false);
  await boot().fencing.power(order);
  state.wallClock += 3_600_000;
  assert.equal(await recalled(), false);
});

test("F9: a confirmation, switchOn: false and the node's removal end the cluster's later tries", async (t) => {
  const { state, ledger, boot } = await rack(t);
  const { fencing } = boot();
  const first = ledger.document!;
  const isOnAfter = async (changes: Partial<Ledger>): Promise<boolean> => {
    Object.assign(ledger, { document: first, stops: [] });
    await fencing.power(order);
    Object.assign(ledger, changes);
    await fencing.power({ ...order, action: "on" });
    return state.isOn;
  };
  assert.equal(
    await isOnAfter({ stops: [{ node: alpha, incarnation: 5, kind: "operator" } as StopRecord] }),
    false,
  );
  assert.equal(await isOnAfter({ document: { ...first, fencePolicy: { switchOn: false } } }), false);
  assert.equal(
    await isOnAfter({ document: { ...first, nodes: first.nodes.filter(({ name }) => name !== alpha) } }),
    false,
  );
  assert.equal(await isOnAfter({}), true);
});

test("F9: only a boot since the order ends an operator's wish that this machine stays off", async (t) => {
  const { ledger, boot } = await rack(t);
  ledger.shots.set(beta, { by: alpha, id: "1", lasts: 9000, staysOff: true, index: logIndex(20) });
  const ends = (isFirstOfBoot: boolean, openedAt: number) =>
    hasReturned({ ...boot(), isFirstOfBoot }, logIndex(openedAt));
  assert.deepEqual([ends(true, 30), ends(false, 30), ends(true, 10)], [true, false, false]);
});

test("F9: the next daemon completes an operator's reboot", async (t) => {
  const { state, boot } = await rack(t);
  await boot().fencing.power(order, { by: "root", reason: "hangs", returns: true });
  await recallByJournal(boot());
  assert.equal(state.isOn, true);
});

test("F9: a daemon that has had a majority since its boot still switches its target on", async (t) => {
  const { state, boot } = await rack(t);
  await boot().fencing.power(order);
  let now = 0;
  const parts = boot();
  Object.assign(parts.replica, { validUntil: 1 });
  let readings = 0;
  const clock = (): number => {
    readings += 1;
    return now;
  };
  t.after(watchAftermath({ ...parts, now: clock }));
  await until("a look with the majority", 30_000, 20, () => readings > 2 || null);
  assert.equal(state.isOn, false);
  now = 60_000;
  await until("the switch-on", 30_000, 20, () => state.isOn || null);
});

test("F9: the wait before a switch-on counts from the end of a shot, however late that comes", async (t) => {
  const { state, boot } = await rack(t);
  const parts = boot();
  let now = 0;
  const looks = t.mock.method(parts.fencing, "noteIfRanOn").mock;
  const isOnAt = async (time: number): Promise<boolean> => {
    now = time;
    const enough = looks.callCount() + 2 * document().nodes.length;
    await until("a whole look", 30_000, 20, () => looks.callCount() >= enough || null);
    return state.isOn;
  };
  t.after(watchAftermath({ ...parts, now: () => now }));
  await isOnAt(40_000);
  await parts.fencing.power(order);
  assert.deepEqual([await isOnAt(40_000), await isOnAt(69_000)], [false, false]);
  now = 71_000;
  await until("the switch-on", 30_000, 20, () => state.isOn || null);
});

test("F9: the next daemon gives a supply back that a failed shot has cut", async (t) => {
  const dead = { device: "dead", outlet: "1" };
  for (const wasInDoubt of [false, true]) {
    const { state, pdu, ledger, boot } = await rack(t);
    const { nodes, devices: [device] = [] } = ledger.document!;
    Object.assign(ledger.document!, {
      nodes: nodes.map((node) => (node.name === alpha ? { ...node, power: [[outlet, dead]] } : node)),
      devices: [
        { ...device!, timeout: 2000 },
        { ...device!, name: "dead", socket: "/nowhere", timeout: 200 },
      ],
    });
    const { fencing } = boot();
    if (wasInDoubt) await fencing.findings.note(alpha, [outlet], "off");
    await fencing.power({ ...order, outlets: [outlet, dead] });
    const [next, settled, seen] = [boot(), new Set<string>(), new Map()];
    const isOnAfter = async (heard: number | null, type: "dead" | "obeys"): Promise<boolean> => {
      state.heard = heard;
      await pdu.behave({ type, delay: 0 });
      await restoreSupplies(next, -1, settled, seen);
      return state.isOn;
    };
    assert.deepEqual(
      [await isOnAfter(null, "obeys"), await isOnAfter(5, "dead"), await isOnAfter(5, "obeys")],
      [false, false, !wasInDoubt],
    );
    if (wasInDoubt) continue;
    await next.fencing.power({ ...order, outlets: [outlet, dead] });
    assert.equal(await isOnAfter(null, "obeys"), false);
    state.wallClock += 1.5 * reachOf(ledger, alpha);
    assert.equal(await isOnAfter(null, "obeys"), false, "the next try would cut it in its boot");
    state.wallClock += 60_000;
    ledger.shots.set(alpha, { by: gamma, id: "1", lasts: 1, staysOff: false, index: logIndex(1) });
    assert.equal(await isOnAfter(null, "obeys"), false, "another node has just fired");
    const later = next.now() + 60_000;
    Object.assign(next, { now: () => later });
    assert.equal(await isOnAfter(null, "obeys"), true, "its other feed may be dead");
  }
});

test("F9: a supply comes back if the other was off before, so that the shot gave no proof", async (t) => {
  const { state, ledger, boot } = await rack(t);
  const folder = mkdtempSync(join(tmpdir(), "leasehold-supply-"));
  const [idle, socket] = [{ device: "idle", outlet: "1" }, join(folder, "s")];
  const stay = async () => {};
  const other = await startSwitch(socket, { 1: alpha }, { isOn: () => false, powerCut: stay, powerOn: stay });
  t.after(() => other.close().then(() => rmSync(folder, { recursive: true })));
  const { nodes, devices: [device] = [] } = ledger.document!;
  Object.assign(ledger.document!, {
    nodes: nodes.map((node) => (node.name === alpha ? { ...node, power: [[outlet, idle]] } : node)),
    devices: [device!, { ...device!, name: "idle", socket }],
  });
  const parts = boot();
  await parts.fencing.findings.note(alpha, [idle], "off");
  await parts.fencing.power({ ...order, outlets: [outlet, idle] });
  assert.equal(state.isOn, false);
  state.wallClock += 3 * reachOf(ledger, alpha);
  await restoreSupplies(parts, -1, new Set());
  assert.equal(state.isOn, true);
});

test("F9: without a record, an operator's --off binds the successor's next daemon, until --on or a boot", async (t) => {
  for (const [end, level] of [
    ["--on", 3],
    ["boot", 3],
    ["--on", 4],
  ] as const) {
    const { state, ledger, boot } = await rack(t);
    ledger.level = level;
    const { fencing } = boot();
    await fencing.power(order);
    await fencing.keepOff(alpha, () => true, true);
    await recallByJournal(boot());
    assert.equal(state.isOn, false);
    if (end === "boot") state.incarnation += 1;
    else await boot().fencing.keepOff(alpha, () => false);
    await recallByJournal(boot());
    assert.equal(state.isOn, true, end);
  }
});

test("F9: a node without a majority completes the reboot that a lost node had announced", async (t) => {
  const { state, boot } = await rack(t);
  const parts = boot();
  state.isOn = false;
  for (const isDeserted of [false, true]) {
    parts.fencing.deserted.set(alpha, () => isDeserted);
    await recallByJournal(parts);
    assert.equal(state.isOn, isDeserted);
  }
});

test("F9: an old interrupted reboot is completed if its target bars the shot at a lost holder", async (t) => {
  for (const [lost, staysOff, isOn] of [
    [["gamma"], false, true],
    [["gamma"], true, false],
    [["gamma", alpha], false, true],
    [[alpha], false, false],
    [[], false, false],
  ] as const) {
    const { state, ledger, boot } = await rack(t);
    const nodes = ledger.document!.nodes.map((node) => ({
      power: [[{ ...outlet, outlet: node.name }]],
      ...node,
    }));
    Object.assign(ledger, { level: 4, document: { ...ledger.document, nodes } });
    await boot().fencing.power(order, { by: "root", reason: "hangs", returns: true });
    ledger.shots.set(alpha, { by: beta, id: "1", lasts: 40_000, staysOff, index: logIndex(20) });
    for (const node of lost)
      ledger.leases.set(node as never, { state: "orphaned", holder: { node } } as never);
    state.wallClock += 3_600_000;
    const [parts, dueAt, seen] = [boot(), new Map(), [] as boolean[]];
    for (const now of [0, 39_000, 40_000]) {
      await recallForOrphans({ ...parts, now: () => now }, dueAt);
      seen.push(state.isOn);
    }
    assert.deepEqual(seen, [false, false, isOn], `${lost}`);
  }
});

test("F9: an operator's --off counts if it arrives while the journal is read", async (t) => {
  const { state, ledger, boot } = await rack(t);
  await boot().fencing.power(order);
  const recalled = recallByJournal(boot(), alpha);
  ledger.shots.set(alpha, { by: beta, id: "2", lasts: 9000, staysOff: true, index: logIndex(21) });
  await recalled;
  assert.equal(state.isOn, false);
});
