/** What a daemon does about a shot whose order has long ended (F9, F10). */

import assert from "node:assert/strict";
import { appendFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { renderHistory } from "../../cli/fence.ts";
import { logIndex } from "../../consensus/core/types.ts";
import { proofsOf, recordOf, WHOLE_DEVICE } from "../../consensus/ledger/outlets.ts";
import type { EntryPosition } from "../../consensus/ledger/refuse.ts";
import { applyShot, reachOf, shotsInTheWay } from "../../consensus/ledger/shots.ts";
import type { Command, Ledger, StopRecord } from "../../consensus/ledger/types.ts";
import { OwnShot } from "../../consensus/ownshot.ts";
import { newUnapplied } from "../../consensus/unapplied.ts";
import {
  finishEarlierShots,
  hasReturned,
  noteMove,
  noteOutlivedShots,
  recallByJournal,
  recallForOrphans,
  watchAftermath,
} from "../../daemon/fence/aftermath.ts";
import { readJournal, unjudgedTargets } from "../../daemon/fence/journal.ts";
import { holdOverdueShots } from "../../daemon/fence/overdue.ts";
import { checkOwnOutlets, type Readings } from "../../daemon/fence/ownoutlets.ts";
import { restoreSupplies } from "../../daemon/fence/supplies.ts";
import { endPassesAfterFall, noteFatalShots, outliveEarlierOrders } from "../../daemon/fence/unfinished.ts";
import type { NodeParts } from "../../daemon/parts.ts";
import type { OverdueOrder } from "../../fencing/devices/agent/parent.ts";
import { bootId } from "../../services/agents/storage/kernelfiles.ts";
import { until } from "../lab/shell.ts";
import { startSwitch } from "../lab/switching.ts";
import { alpha, beta, document, gamma } from "../ledger/world.ts";
import { order, outlet, rack } from "./rack.ts";

test("F10: an outlet is wrong once its node has outlived the cluster's shot, also for the next daemon", async (t) => {
  const { state, ledger, boot } = await rack(t);
  const [shooter, next] = [boot(), boot()];
  const { attempts } = await shooter.fencing.power(order);
  ledger.stops.push({ node: alpha, incarnation: 5, attempts } as StopRecord);
  const found = async (parts: NodeParts, heard: number | null) => {
    state.heard = heard;
    await noteOutlivedShots(parts);
    return parts.fencing.findings.of(alpha, outlet);
  };
  assert.deepEqual(
    [await found(next, null), await found(next, 6), await found(next, 5)],
    [null, null, "wrong"],
  );
  ledger.stops.pop();
  assert.equal(await found(shooter, 5), "wrong", "without a proof in the ledger");
});

test("F10: a test does not fail by the reading of an earlier one", async (t) => {
  const { state, boot } = await rack(t);
  await boot().fencing.power({ ...order, isTest: true });
  const { fencing } = boot();
  state.heardAt = performance.now();
  await fencing.power({ ...order, isTest: true });
  assert.deepEqual(fencing.noteIfRanOn(alpha), []);
});

test("F10: one heartbeat well after a shot keeps the next reading from being a proof", async (t) => {
  const { state, boot } = await rack(t);
  const { fencing } = boot();
  await fencing.power(order, { by: "root", reason: "test" });
  fencing.requested.set(alpha, "root");
  const readsAsOff = async (heardAt: number) => {
    state.heardAt = heardAt;
    return (await fencing.power({ ...order, action: "status" })).askedAt !== null;
  };
  const shotAt = performance.now();
  assert.equal(await readsAsOff(shotAt), true, "a late packet");
  assert.equal(await readsAsOff(shotAt + 60_000), false);
  assert.equal(fencing.findings.of(alpha, outlet), "wrong");
  assert.equal((await boot().fencing.power({ ...order, action: "status" })).askedAt, null, "the next daemon");
});

test("F10: a node that returns from a shot without a boot has run on, also with a new daemon", async (t) => {
  const { state, boot } = await rack(t);
  await boot().fencing.power(order);
  const { fencing } = boot();
  await fencing.power({ ...order, action: "on" });
  Object.assign(state, { heardAt: performance.now(), incarnation: 6, boot: "second" });
  assert.deepEqual(fencing.noteIfRanOn(alpha), []);
  state.boot = "first";
  assert.deepEqual(fencing.noteIfRanOn(alpha), [outlet]);
});

test("F10: an outlet is wrong once the node that fires has gone down during two shots in a row", async (t) => {
  const { boot } = await rack(t);
  const found = [];
  for (const during of [bootId(), bootId(), "first", "first", "second"]) {
    const parts = boot();
    appendFileSync(parts.fencing.journal, `${JSON.stringify({ at: 0, boot: during, ...order })}\n`);
    await noteFatalShots(parts);
    found.push(parts.fencing.findings.of(alpha, outlet));
  }
  assert.deepEqual(found, [null, null, null, null, "wrong"]);
});

test("F10: a machine that goes down during its own shot ends the passes of both nodes, once", async (t) => {
  const { ledger, boot } = await rack(t);
  const own = { ...outlet, outlet: "2" };
  const nodes = [alpha, beta, gamma].map((name, i) => ({
    name,
    voter: true,
    addresses: [],
    power: [[[outlet, own][i] ?? { ...outlet, outlet: "3" }]],
  }));
  ledger.document = { ...ledger.document!, nodes };
  ledger.outlets = [...proofsOf(ledger.document, alpha, [outlet]), ...proofsOf(ledger.document, beta, [own])];
  const after = async (...lines: object[]) => {
    const parts = boot();
    for (const line of lines)
      appendFileSync(parts.fencing.journal, `${JSON.stringify({ at: 0, ...order, ...line })}\n`);
    await endPassesAfterFall(parts);
    return [parts.fencing.findings.of(alpha, outlet), parts.fencing.findings.of(beta, own)];
  };
  const both = ["proven", "proven"];
  assert.deepEqual(await after({ boot: "first" }, { boot: "first", outcome: [] }), both);
  assert.deepEqual(await after({ boot: bootId() }), both, "only its daemon has ended");
  const unjudged = async () =>
    Object.values(await unjudgedTargets(boot().fencing.journal)).flatMap((each) => [...each]);
  assert.deepEqual(
    [await outliveEarlierOrders(boot(), boot().now() + 60_000), await unjudged()],
    [false, [alpha]],
  );
  assert.deepEqual([await outliveEarlierOrders(boot(), boot().now() - 60_000), await unjudged()], [true, []]);
  assert.deepEqual(await after({ boot: "second" }), [null, null]);
  assert.deepEqual(await unjudged(), []);
});

test("F10: a shot that silences a bystander ends a pass, and a second is a doubt", async (t) => {
  const { findings } = (await rack(t)).boot().fencing;
  await findings.note(alpha, [outlet], "proven");
  const after = (finding: "failed" | "wrong") => {
    findings.noteStray({ type: "stray", node: alpha, outlets: [outlet], finding, hit: [] });
    return findings.of(alpha, outlet);
  };
  assert.deepEqual([after("failed"), after("wrong")], [null, "wrong"]);
  await findings.saved;
});

const hitsAlpha = { type: "stray", node: gamma, outlets: [], finding: "failed", hit: [alpha] } as const;

test("F10: the node that a shot at another has stopped loses its pass, and keeps a failure", async (t) => {
  const { findings } = (await rack(t)).boot().fencing;
  await findings.note(alpha, [outlet], "proven");
  findings.noteStray(hitsAlpha);
  assert.equal(findings.of(alpha, outlet), null);
  await findings.note(alpha, [outlet], "failed");
  findings.noteStray(hitsAlpha);
  assert.equal(findings.failed().length, 1);
});

test("F10: the end of a pass outlasts a daemon that could not commit it", async (t) => {
  const { ledger, boot } = await rack(t);
  ledger.outlets = proofsOf(ledger.document, alpha, [outlet]);
  const { findings } = boot().fencing;
  findings.noteStray(hitsAlpha);
  await findings.saved;
  const { fencing } = boot();
  await fencing.power({ ...order, action: "status" });
  assert.equal(fencing.findings.of(alpha, outlet), null);
});

test("F10: the outlets of a node that has moved to another machine are wrong until a test passes", async (t) => {
  const { ledger, boot } = await rack(t);
  ledger.outlets = proofsOf(ledger.document, alpha, [outlet]);
  const parts = { ...boot(), self: alpha };
  const forget = t.mock.fn(async () => {});
  await noteMove(parts, { forget });
  assert.deepEqual([parts.fencing.findings.of(alpha, outlet), forget.mock.callCount()], ["wrong", 1]);
});

test("F10: a tested outlet stays proven if the peer has fenced the node that fired", async (t) => {
  for (const [isTested, node, found] of [
    [true, beta, "proven"],
    [true, gamma, "wrong"],
    [false, beta, "wrong"],
  ] as const) {
    const { ledger, boot } = await rack(t);
    ledger.stops.push({ node, kind: "fenced", at: 0 } as StopRecord);
    const parts = boot();
    if (isTested) await parts.fencing.findings.note(alpha, [outlet], "proven");
    for (const during of ["first", "second"])
      appendFileSync(parts.fencing.journal, `${JSON.stringify({ at: 0, boot: during, ...order })}\n`);
    await noteFatalShots(parts);
    assert.equal(parts.fencing.findings.of(alpha, outlet), found);
  }
});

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

test("the history says why a command has failed, also if the queries after it were answered", async (t) => {
  const { pdu, boot } = await rack(t);
  await pdu.behave({ type: "late", delay: 600_000 });
  const { fencing } = boot();
  await fencing.power(order);
  assert.match(
    (await readJournal(fencing.journal, beta))[0]!.text,
    /\(pdu: (it still reads as on|no answer)/,
  );
});

test("a device that answers and leaves its machine off is not called silent", async (t) => {
  const { state, pdu, boot } = await rack(t);
  const { fencing } = boot();
  await fencing.power(order, { by: "root", reason: "test" });
  await pdu.behave({ type: "late", delay: 600_000 });
  // On a busy machine, the query can be late too.
  await until("the cause", 30_000, 20, async () => {
    const { trouble } = await fencing.power(
      { ...order, action: "on", isForced: true },
      { by: "root", reason: "test" },
    );
    return /still reads as off.*supply of alpha/.test(trouble) || null;
  });
  assert.equal(state.isOn, false);
});

test("the history tells an order that is under way from one whose daemon has ended", async (t) => {
  const { pdu, boot } = await rack(t);
  await pdu.behave({ type: "dead" });
  const { fencing } = boot();
  appendFileSync(fencing.journal, `${JSON.stringify({ at: 0, ...order })}\n`);
  const actions = async (): Promise<string[]> => {
    const records = await readJournal(fencing.journal, beta, fencing.underWay);
    return renderHistory({ records, missing: [] }).match(/\boff( FAILED| under way)?/g) ?? [];
  };
  const shot = fencing.power(order);
  const during = await until("the order", 30_000, 5, () => actions().then((all) => (all[1] ? all : null)));
  await shot;
  assert.deepEqual(during, ["off FAILED", "off under way"]);
  assert.deepEqual(await actions(), ["off FAILED", "off FAILED"]);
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

test("R8: a node that runs while its own outlet is off in a split gives up, and switches it on", async (t) => {
  const { state, ledger, boot } = await rack(t);
  const parts = { ...boot(), self: alpha };
  const readsAsOff = t.mock.fn();
  ledger.level = 4;
  Object.assign(ledger.document!.devices![0]!, { timeout: 60_000 });
  Object.assign(parts.replica, {
    arbitration: { phase: "apart", peer: beta },
    turnAgainst: () => ({ mine: false, at: parts.now() }),
    readsAsOff,
  });
  const after = async (isOn: boolean) => {
    state.isOn = isOn;
    await checkOwnOutlets(parts, () => {});
    return [readsAsOff.mock.callCount(), parts.fencing.findings.of(alpha, outlet), state.isOn];
  };
  assert.deepEqual(
    [await after(true), await after(false)],
    [
      [0, null, true],
      [1, "wrong", true],
    ],
  );
  parts.fencing = boot().fencing;
  parts.fencing.keepOff(beta, () => true);
  assert.deepEqual(await after(false), [2, "wrong", false], "an operator wants the peer off");
  parts.fencing = boot().fencing;
  await parts.fencing.findings.note(alpha, [outlet], "off");
  assert.deepEqual(await after(false), [3, "wrong", true], "a routine query has seen it first");
  parts.fencing = boot().fencing;
  ledger.outlets = proofsOf(ledger.document, alpha, [outlet]);
  assert.deepEqual(await after(false), [4, "wrong", true], "the cables may have changed since its test");
  parts.fencing = boot().fencing;
  Object.assign(ledger.document!.devices![0]!, { settle: 2000 });
  assert.deepEqual(await after(false), [5, "wrong", true], "a device with settle");
});

test("a record of the journal is read although a power cut has torn the one before", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "journal-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "fencing.jsonl");
  appendFileSync(file, `{"at":1,"node":"al${JSON.stringify({ at: 2, node: "beta", action: "off" })}\n`);
  assert.equal((await readJournal(file, "alpha"))[0]?.node, "beta");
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

test("R8: a shot waits for an overdue reading of the own outlet, but not in each turn", async (t) => {
  const { pdu, ledger, boot } = await rack(t);
  const parts = { ...boot(), self: alpha };
  ledger.level = 4;
  Object.assign(ledger.document!.devices![0]!, { timeout: 2000 });
  const replica = Object.assign(parts.replica, {
    arbitration: { phase: "apart", peer: beta },
    turnAgainst: () => ({ mine: false, at: parts.now() }),
  });
  const told: boolean[] = [];
  Object.defineProperty(replica, "awaitsOwnReading", { set: (isOverdue) => told.push(isOverdue) });
  await pdu.behave({ type: "dead" });
  const readings: Readings = new Map();
  const changed = (change: object): Readings =>
    new Map([...readings].map(([key, reading]) => [key, { ...reading, ...change }]));
  await checkOwnOutlets(parts, () => {}, readings);
  assert.deepEqual(told.splice(0), [true, false]);
  await checkOwnOutlets(parts, () => {}, changed({ hasCostTurn: false }));
  assert.ok(!told.includes(true), "after a reading that has hung");
  await checkOwnOutlets(parts, () => {}, changed({ last: null }));
  assert.ok(!told.includes(true), "after one that has cost a turn");
});

test("R8: a level that hangs does not keep a node from reading its next one, again and again", async (t) => {
  const [{ state, ledger, boot }, other] = [await rack(t), await rack(t)];
  await other.pdu.behave({ type: "dead" });
  const silent = { ...other.ledger.document!.devices![0]!, name: "silent", timeout: 4000 };
  ledger.level = 4;
  Object.assign(ledger.document!, { devices: [silent, ...ledger.document!.devices!] });
  Object.assign(ledger.document!.nodes[0]!, { power: [[{ ...outlet, device: "silent" }], [outlet]] });
  const [parts, events] = [{ ...boot(), self: alpha }, [] as string[]];
  Object.assign(parts.replica, {
    arbitration: { phase: "apart", peer: beta },
    turnAgainst: () => ({ mine: false, at: parts.now() }),
    readsAsOff: () => events.push("gave up"),
  });
  const readings: Readings = new Map();
  const first = checkOwnOutlets(parts, () => {}, readings).then(() => events.push("timed out"));
  while (![...readings.values()].some(({ last }) => last !== null)) await sleep(10);
  state.isOn = false;
  await checkOwnOutlets(parts, () => {}, readings);
  await first;
  assert.deepEqual(events, ["gave up", "timed out"]);
});

test("R8: a node reads each own level that its peer fires at, also one that gives no proof", async (t) => {
  const [{ state, ledger, boot }, dead] = [await rack(t), await rack(t)];
  const second = { ...outlet, device: "second" };
  const [pdu, other] = [ledger, dead.ledger].map(({ document }) => document!.devices![0]!);
  ledger.level = 4;
  Object.assign(ledger.document!, { devices: [pdu, { ...other, name: "second" }] });
  Object.assign(ledger.document!.nodes[0]!, { power: [[outlet, second]] });
  const after = async (doubted: typeof outlet, finding: "off" | "wrong" | "unheeded") => {
    const [parts, readsAsOff] = [{ ...boot(), self: alpha }, t.mock.fn()];
    const turnAgainst = () => ({ mine: false, at: parts.now() });
    Object.assign(parts.replica, { arbitration: { phase: "apart", peer: beta }, turnAgainst, readsAsOff });
    ledger.outlets = [recordOf(ledger.document, alpha, doubted, finding)];
    state.isOn = dead.state.isOn = false;
    await checkOwnOutlets(parts, () => {});
    return readsAsOff.mock.callCount();
  };
  assert.equal(await after(second, "wrong"), 0);
  assert.equal(await after(second, "off"), 1);
  assert.deepEqual(
    [state.isOn, dead.state.isOn],
    [true, false],
    "only an operator switches the dead supply on",
  );
  assert.equal(await after({ ...outlet, outlet: WHOLE_DEVICE }, "unheeded"), 1);
});

test("F8: a shot stays on record for as long as the kernel holds its order", async (t) => {
  const { ledger, boot } = await rack(t);
  ledger.level = 4;
  let [now, marks, ids] = [0, [] as OverdueOrder[], 0];
  const parts = boot();
  Object.assign(parts, { now: () => now });
  Object.assign(parts.replica, { shotFacts: () => ({ newId: () => `${++ids}` }) });
  const record = (command: Command): void => {
    assert.ok(command.type === "shot");
    ledger.applied = logIndex(ledger.applied + 1);
    applyShot(ledger, { index: ledger.applied } as EntryPosition, command);
  };
  const hold = holdOverdueShots(parts, record, () => marks);
  const target = new OwnShot(alpha);
  /** Whether the target would end its record, if it had it for an hour. */
  const ends = (): boolean =>
    [0, 3_600_000].some((passed) => {
      now += passed;
      return target.consider(ledger, newUnapplied(), 0, now) !== null;
    });
  hold();
  assert.equal(ledger.shots.size, 0);
  marks = [{ target: alpha, reach: reachOf(ledger, alpha) }];
  // An operator has taken the broken device out of the document.
  ledger.document = document();
  hold();
  record({ type: "shot", node: alpha, by: gamma, id: "other", lasts: 1, staysOff: false, forced: true });
  assert.equal(ends(), false, "also while the daemon that has fired is away");
  assert.deepEqual(shotsInTheWay(ledger, beta, gamma), [alpha]);
  ledger.stops.push({ node: beta, kind: "fenced", index: ledger.applied + 1 } as StopRecord);
  assert.equal(ends(), true, "its machine is off");
  ledger.stops.pop();
  marks = [];
  hold();
  assert.equal(target.consider(ledger, newUnapplied(), 0, now), null, "it may have been sent just now");
  assert.equal(ends(), true);
});
