/** What a daemon learns from a shot whose order has long ended (F10, R8). */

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
import type { Command, StopRecord } from "../../consensus/ledger/types.ts";
import { OwnShot } from "../../consensus/ownshot.ts";
import { newUnapplied } from "../../consensus/unapplied.ts";
import { noteMove, noteOutlivedShots } from "../../daemon/fence/aftermath.ts";
import { readJournal, unjudgedTargets } from "../../daemon/fence/journal.ts";
import { holdOverdueShots } from "../../daemon/fence/overdue.ts";
import { checkOwnOutlets, type Readings } from "../../daemon/fence/ownoutlets.ts";
import { endPassesAfterFall, noteFatalShots, outliveEarlierOrders } from "../../daemon/fence/unfinished.ts";
import type { NodeParts } from "../../daemon/parts.ts";
import type { OverdueOrder } from "../../fencing/devices/agent/parent.ts";
import { bootId } from "../../services/agents/storage/kernelfiles.ts";
import { until } from "../lab/shell.ts";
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
