/** What a daemon does about a shot whose order has long ended (F9, F10), and about one that lands late. */
import assert from "node:assert/strict";
import { appendFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { pino } from "pino";
import { renderHistory } from "../../cli/fence.ts";
import { logIndex, type NodeId } from "../../consensus/core/types.ts";
import { createLedger } from "../../consensus/ledger/apply.ts";
import { incarnation, type Ledger, type StopRecord } from "../../consensus/ledger/types.ts";
import {
  hasReturned,
  noteFatalShots,
  noteOutlivedShots,
  recallByJournal,
  watchAftermath,
} from "../../daemon/fence/aftermath.ts";
import { clearShot } from "../../daemon/fence/clearance.ts";
import { readJournal } from "../../daemon/fence/journal.ts";
import { awaitLateShot } from "../../daemon/fence/lateshots.ts";
import type { Switching } from "../../daemon/fence/operator.ts";
import { untriedWarnings } from "../../daemon/fence/outlets.ts";
import { testBySwitching } from "../../daemon/fence/outlettest.ts";
import { checkOwnOutlets } from "../../daemon/fence/ownoutlets.ts";
import { createPower } from "../../daemon/fence/power.ts";
import { restoreSupplies } from "../../daemon/fence/supplies.ts";
import { switchOff, switchOn } from "../../daemon/fence/switching.ts";
import type { NodeParts } from "../../daemon/parts.ts";
import { bootId } from "../../services/agents/storage/kernelfiles.ts";
import { until } from "../lab/shell.ts";
import { startSwitch } from "../lab/switching.ts";
import { alpha, beta, document, gamma } from "../ledger/world.ts";

const outlet = { device: "pdu", outlet: "1" };
const order = { node: alpha, action: "off", outlets: [outlet], until: Number.MAX_SAFE_INTEGER } as const;
const TIMEOUT_MS = 500;

/** The daemon of beta, with a switch that feeds alpha by the document. */
async function rack(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), "leasehold-aftermath-"));
  const state = {
    isOn: true,
    heard: null as number | null,
    heardAt: undefined as number | undefined,
    wallClock: 0,
    incarnation: 5,
    boot: "first",
  };
  const socket = join(folder, "s");
  const turn = (isOn: boolean) => async () => void Object.assign(state, { isOn });
  const pdu = await startSwitch(
    socket,
    { 1: alpha },
    { isOn: () => state.isOn, powerCut: turn(false), powerOn: turn(true) },
  );
  t.after(() => pdu.close().then(() => rmSync(folder, { recursive: true })));
  const ledger = createLedger();
  ledger.document = document({
    nodes: document().nodes.map((node) => (node.name === alpha ? { ...node, power: [[outlet]] } : node)),
    devices: [{ name: "pdu", type: "lab", socket, bound: TIMEOUT_MS, timeout: TIMEOUT_MS }],
  });
  const deps = {
    log: pino({ enabled: false }),
    now: () => performance.now(),
    wallClock: () => state.wallClock,
  };
  const recordOf = () =>
    state.heard === null
      ? undefined
      : {
          heard: { receivedAt: Number.MAX_SAFE_INTEGER, newest: { incarnation: state.heard } },
          unproven: null,
        };
  const replica = {
    ledger,
    outletsWork() {},
    timing: { suspectAfter: 1 },
    liveness: { peers: { get: recordOf } },
  };
  const boot = () => {
    const journal = join(folder, "fencing.jsonl");
    const fencing = createPower({
      ...deps,
      journal,
      document: () => ledger.document,
      ledger: () => ledger,
      incarnationOf: () => incarnation(state.incarnation),
      bootOf: () => state.boot,
      heardAt: () => state.heardAt,
    });
    return { ...deps, self: beta, replica, fencing } as unknown as NodeParts;
  };
  return { state, pdu, ledger, boot };
}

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

test("F8: a test sees a device act after its timeout, and says which one to set", async (t) => {
  const { pdu, boot } = await rack(t);
  await pdu.behave({ type: "late", delay: 3 * TIMEOUT_MS });
  const parts = boot();
  const firedAt = parts.now();
  await parts.fencing.power(order);
  await pdu.behave({ type: "obeys", delay: 0 });
  const switching = { parts, node: alpha, report: () => {} } as unknown as Switching;
  await assert.rejects(
    awaitLateShot(switching, { outlets: [outlet], firedAt }),
    /went off \d+ s after the order.*timeout: \d+s/,
  );
  assert.equal(parts.fencing.findings.of(alpha, outlet), "wrong");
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

/** Gives the daemon what an operator's order needs. */
function hear(parts: NodeParts, isUp: (node: NodeId) => boolean): void {
  const get = (node: NodeId) => {
    const receivedAt = isUp(node) ? Number.MAX_SAFE_INTEGER : -1;
    return { heard: { receivedAt, newest: { incarnation: 5, bootId: "same" } }, unproven: null };
  };
  Object.assign(parts.replica, {
    liveness: { peers: { get } },
    timing: { suspectAfter: 1, ttl: 1 },
    arbitration: { peer: null },
    configurations: [],
    beforeShotAt: () => null,
    turnAgainst: () => ({ mine: true, at: Number.MAX_SAFE_INTEGER }),
    shotFacts: () => ({ newId: () => "", reachOf: () => 0 }),
  });
}

test("F9: an order that fails halfway gives the power back, and names another node that it has hit", async (t) => {
  const dead = { device: "dead", outlet: "1" };
  for (const [fed, staysOff, said] of [
    [[], false, /no device has shown alpha to be off.*pdu \(1\) has its power back/],
    [[], true, /pdu \(1\) has its power back/],
    [[alpha], false, /switch it on again. pdu \(1\) has its power back/],
    [[alpha], true, /pdu \(1\) stays off until: leasehold fence alpha --on/],
    [[gamma], true, /gamma fell silent/],
  ] as [NodeId[], boolean, RegExp][]) {
    const { state, ledger, boot } = await rack(t);
    const pdu = { ...ledger.document!.devices![0]!, bound: 60_000, timeout: 2000 };
    Object.assign(ledger.document!, {
      devices: [pdu, { ...pdu, name: "dead", socket: "/nowhere", timeout: 200 }],
    });
    const parts = boot();
    hear(parts, (node) => state.isOn || !fed.includes(node));
    const switching = { parts, node: alpha, levels: [[outlet, dead]], cause: {}, staysOff, report: () => {} };
    await assert.rejects(switchOff(switching as unknown as Switching), said);
    assert.equal(state.isOn, !(staysOff && fed.includes(alpha)), `${said}`);
  }
});

test("F9: a reboot gives the power back if the device is deaf after its cut", async (t) => {
  const dead = { device: "dead", outlet: "1" };
  for (const [levels, hangs, said] of [
    [[[outlet]], false, /again. pdu \(1\) reads as on now; .* --on$/],
    [[[outlet]], true, /again. pdu \(1\) reads as on now; .* --on$/],
    [[[outlet], [dead]], false, /pdu \(1\) reads as on now; .* --on. dead \(1\) may stay off until/],
  ] as const) {
    const { state, pdu, ledger, boot } = await rack(t);
    const device = { ...ledger.document!.devices![0]!, timeout: 1000 };
    Object.assign(ledger.document!, {
      devices: [device, { ...device, name: "dead", socket: "/nowhere", timeout: 200 }],
    });
    const parts = boot();
    hear(parts, (node) => (state.isOn && !hangs) || node !== alpha);
    const { power } = parts.fencing;
    t.mock.method(parts.fencing, "power", async (...asked: Parameters<typeof power>) => {
      await pdu.behave({ type: asked[0].action === "off" ? "dead" : "obeys", delay: 0 });
      const outcome = await power.apply(parts.fencing, asked);
      if (asked[0].action === "off") state.isOn = false;
      return outcome;
    });
    const switching = { parts, node: alpha, levels, cause: {}, report: () => {} };
    await assert.rejects(switchOff(switching as unknown as Switching), said);
    assert.ok(state.isOn);
  }
});

test("F9: the next daemon gives a supply back that a failed shot has cut, once the node is heard", async (t) => {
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
    const [next, settled] = [boot(), new Set<string>()];
    const isOnAfter = async (heard: number | null, type: "dead" | "obeys"): Promise<boolean> => {
      state.heard = heard;
      await pdu.behave({ type, delay: 0 });
      await restoreSupplies(next, -1, settled);
      return state.isOn;
    };
    assert.deepEqual(
      [await isOnAfter(null, "obeys"), await isOnAfter(5, "dead"), await isOnAfter(5, "obeys")],
      [false, false, !wasInDoubt],
    );
  }
});

const ATTENDED = { isTest: true, report: () => {}, isAttended: () => true };

test("F10: --really fails if the node returns without a boot, or if another goes off with it", async (t) => {
  for (const [fed, said] of [
    [[alpha], /back without a boot/],
    [[alpha, gamma], /gamma fell silent/],
  ] as const) {
    const { state, ledger, boot } = await rack(t);
    const parts = boot();
    ledger.standby.set(alpha, {} as never);
    // An order that has switched nothing does not explain gamma's silence.
    parts.fencing.requested.set(gamma, "root");
    hear(parts, (node) => state.isOn || !fed.includes(node));
    Object.assign(ledger.document!.devices![0]!, { bound: 60_000, timeout: 60_000 });
    const switching = { parts, node: alpha, levels: [[outlet]], cause: {}, ...ATTENDED };
    await assert.rejects(testBySwitching(switching as unknown as Switching), said);
    assert.deepEqual([parts.fencing.findings.of(alpha, outlet), state.isOn], ["wrong", true]);
  }
});

test("F10: a test that cannot switch an outlet off ends its pass, and is named until one passes", async (t) => {
  const { ledger, pdu, boot } = await rack(t);
  const parts = boot();
  const { findings } = parts.fencing;
  ledger.standby.set(alpha, {} as never);
  hear(parts, () => true);
  await findings.note(alpha, [outlet], "proven");
  await pdu.close();
  const switching = { parts, node: alpha, levels: [[outlet]], cause: {}, ...ATTENDED };
  await assert.rejects(switchOff(switching as unknown as Switching), /no device has shown/);
  assert.equal(findings.of(alpha, outlet), null);
  assert.match(untriedWarnings(parts).join(), /did not switch alpha off in its last test/);
  await findings.note(alpha, [outlet], "proven");
  assert.deepEqual(untriedWarnings(parts), []);
});

test("--on waits for an outlet that its switch delays", async (t) => {
  const { state, ledger, boot } = await rack(t);
  Object.assign(ledger.document!.devices![0]!, { bound: 60_000, timeout: 60_000 });
  const parts = boot();
  const orders = t.mock.method(parts.fencing, "power", async () => {
    // After the last order, and after the reading that follows it.
    if (orders.mock.callCount() === 2) setTimeout(() => Object.assign(state, { isOn: true }), 1000);
    return { attempts: [], askedAt: null, trouble: "" };
  });
  state.isOn = false;
  await switchOn({ parts, node: alpha, levels: [[outlet]], cause: {}, ...ATTENDED } as unknown as Switching);
  assert.equal(orders.mock.callCount(), 3);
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
});

test("F10: --really is refused while a watchdog could give a new boot, or once its operator has left", async (t) => {
  const { state, ledger, boot } = await rack(t);
  state.heard = 5;
  ledger.standby.set(alpha, {} as never);
  ledger.watchdogs.set(alpha, { armed: {} } as never);
  const switching = { parts: boot(), node: alpha, levels: [[outlet]], ...ATTENDED };
  await assert.rejects(testBySwitching(switching as unknown as Switching), /maintain --all/);
  ledger.watchdogs.clear();
  const left = { ...switching, isAttended: () => false };
  await assert.rejects(testBySwitching(left as unknown as Switching), /the test was interrupted/);
  assert.equal(state.isOn, true);
});

test("F8: a pair refuses an operator's shot that a further node's absence would leave without a proof", async (t) => {
  const { ledger, boot } = await rack(t);
  const parts = boot();
  const nodes = ledger.document!.nodes.map((node) => ({ ...node, voter: node.name !== gamma }));
  Object.assign(ledger, { level: 4, document: { ...ledger.document, nodes } });
  ledger.ended.set(gamma, {} as never);
  const [phase, ok] = ["together", { ok: true }];
  const arbitration = { peer: alpha, phase, eligible: ok, pingQuorum: ok };
  Object.assign(parts.replica, { arbitration, turnAgainst: () => null });
  await assert.rejects(
    clearShot({ parts, node: alpha } as Switching, [outlet]),
    /while gamma is away.*--force/,
  );
});

test("F10: --really gives way to another order before it has switched anything", async (t) => {
  const { state, ledger, boot } = await rack(t);
  state.heard = 5;
  ledger.standby.set(alpha, {} as never);
  const control = new AbortController();
  const setIdle = (isIdle: boolean) => isIdle && control.abort();
  const switching = { parts: boot(), node: alpha, levels: [[outlet]], ...ATTENDED, setIdle };
  await assert.rejects(
    testBySwitching({ ...switching, withdrawal: control.signal } as unknown as Switching),
    /another order for alpha has ended this test/,
  );
  assert.equal(state.isOn, true);
});

test("an operator's shot that waits for its turn can be withdrawn", async (t) => {
  const [parts, control] = [(await rack(t)).boot(), new AbortController()];
  Object.assign(parts.replica, { turnAgainst: () => ({ mine: false, at: Number.MAX_SAFE_INTEGER }) });
  const report = () => control.abort(new Error("withdrawn"));
  const switching = { parts, node: alpha, report, withdrawal: control.signal } as unknown as Switching;
  await assert.rejects(clearShot(switching, [outlet]), /withdrawn/);
});

test("R11: an operator's shot that could cross the peer's needs --force", async (t) => {
  const parts = (await rack(t)).boot();
  Object.assign(parts.replica, { turnAgainst: () => ({ mine: true, at: 0, doubt: "no turn is safe" }) });
  const clear = (force: boolean) => clearShot({ parts, node: alpha, force } as Switching, [outlet]);
  await assert.rejects(clear(false), /no turn is safe.*--force/);
  assert.ok((await clear(true)) > 0);
});

test("a record of the journal is read although a power cut has torn the one before", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "journal-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "fencing.jsonl");
  appendFileSync(file, `{"at":1,"node":"al${JSON.stringify({ at: 2, node: "beta", action: "off" })}\n`);
  assert.equal((await readJournal(file, "alpha"))[0]?.node, "beta");
});
