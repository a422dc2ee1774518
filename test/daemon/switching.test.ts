/** An operator's orders and tests, when devices fail or are wired wrongly (F8 to F10). */

import assert from "node:assert/strict";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import type { NodeId } from "../../consensus/core/types.ts";
import { logIndex } from "../../consensus/core/types.ts";
import { OF_NODE } from "../../consensus/ledger/keys.ts";
import { recordOf } from "../../consensus/ledger/outlets.ts";
import { watchBystanders } from "../../daemon/fence/bystanders.ts";
import { clearShot, whyKeyCannotConfirm } from "../../daemon/fence/clearance.ts";
import { awaitLateShot } from "../../daemon/fence/lateshots.ts";
import type { Switching } from "../../daemon/fence/operator.ts";
import { ownOrders } from "../../daemon/fence/otherorders.ts";
import { INSPECT, outletsNow, untriedWarnings } from "../../daemon/fence/outlets.ts";
import { testBySwitching } from "../../daemon/fence/outlettest.ts";
import { switchOff, switchOn } from "../../daemon/fence/switching.ts";
import { keptOffWarnings } from "../../daemon/fence/unanswered.ts";
import { alpha, beta, document, gamma } from "../ledger/world.ts";
import { hear, order, outlet, rack, TIMEOUT_MS } from "./rack.ts";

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
    let isWished = false;
    const ask = async (_node: NodeId, _call: string, { keep = isWished }) => {
      isWished = keep;
    };
    Object.assign(parts, { calls: { ask } });
    const switching = { parts, node: alpha, levels: [[outlet, dead]], cause: {}, staysOff, report: () => {} };
    await assert.rejects(switchOff(switching as unknown as Switching), said);
    assert.equal(state.isOn, !(staysOff && fed.includes(alpha)), `${said}`);
    if (staysOff) assert.equal(isWished, !state.isOn, "the other nodes leave it off too");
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

test("F10: --really fails if another node that may fire reads the outlet as on meanwhile", async (t) => {
  const { state, ledger, boot } = await rack(t);
  const parts = boot();
  ledger.standby.set(alpha, {} as never);
  hear(parts, (node) => state.isOn || node !== alpha);
  const ask = async (_: NodeId, topic: string) => (topic === INSPECT ? { status: "on" } : []);
  Object.assign(parts, { calls: { isAllowed: true, ask } });
  Object.assign(ledger.document!.devices![0]!, { bound: 60_000, timeout: 60_000 });
  const switching = { parts, node: alpha, levels: [[outlet]], cause: {}, ...ATTENDED };
  await assert.rejects(
    testBySwitching(switching as unknown as Switching),
    /gamma reads pdu \(1\) as on while/,
  );
  assert.deepEqual([parts.fencing.findings.of(alpha, outlet), state.isOn], ["wrong", true]);
});

test("F10: doctor asks for another test if a node may fire that has not seen the outlet go off", async (t) => {
  const { ledger, boot } = await rack(t);
  ledger.level = 4;
  Object.assign(ledger.document!.devices![0]!, { type: "ipmi", address: "bmc-alpha" });
  const { findings } = boot().fencing;
  await findings.note(alpha, [outlet], "proven", ledger.document, [beta]);
  assert.deepEqual([findings.of(alpha, outlet), findings.unproven()], ["proven", [alpha]]);
  await findings.note(alpha, [outlet], "proven", ledger.document, [beta, gamma]);
  assert.deepEqual(findings.unproven(), []);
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
  assert.match(untriedWarnings(parts).join(), /did not switch alpha off when it was told to/);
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

test("--reboot asks again if the device refuses to switch on for a while", async (t) => {
  const { state, ledger, boot } = await rack(t);
  Object.assign(ledger.document!.devices![0]!, { bound: 60_000, timeout: 60_000 });
  const parts = boot();
  const orders = t.mock.method(parts.fencing, "power", async () => {
    state.isOn = orders.mock.callCount() >= 3;
    return { attempts: [], askedAt: null, trouble: state.isOn ? "" : "it has refused" };
  });
  const order = { parts, node: alpha, levels: [[outlet]], cause: {}, ...ATTENDED, followsOff: true };
  await switchOn(order as unknown as Switching);
  assert.deepEqual([orders.mock.callCount(), state.isOn], [4, true]);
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
  const arbitration = { peer: alpha, phase: "apart", eligible: { ok: true }, pingQuorum: { ok: true } };
  const turnAgainst = () => ({ mine: true, at: 0, doubt: "no turn is safe" });
  Object.assign(parts.replica, { arbitration, turnAgainst });
  const clear = (force: boolean) => clearShot({ parts, node: alpha, force } as Switching, [outlet]);
  await assert.rejects(clear(false), /no turn is safe.*--force/);
  assert.ok((await clear(true)) > 0);
});

test("K5: a node that may have missed a revocation takes no --force from a key", async (t) => {
  const parts = (await rack(t)).boot();
  hear(parts, () => false);
  function clear(hasKey: boolean, arbitration: object, turn: object | null) {
    const configurations = [{ voters: [alpha, gamma] }];
    Object.assign(parts.replica, { leader: gamma, configurations, arbitration, turnAgainst: () => turn });
    return clearShot({ parts, node: alpha, force: true, key: hasKey ? "op/1" : undefined } as Switching, [
      outlet,
    ]);
  }
  const pair = (ok: boolean) => ({ peer: alpha, phase: "apart", eligible: { ok }, pingQuorum: { ok } });
  const turn = { mine: true, at: 1 };
  await assert.rejects(clear(true, { peer: null }, null), /--force as root on a node/);
  for (const each of [turn, null])
    await assert.rejects(clear(true, pair(false), each), /this key still counts/);
  assert.equal(await clear(true, pair(true), turn), 1);
  assert.ok((await clear(false, pair(false), turn)) > 0);
  Object.assign(parts.replica, {
    leader: null,
    configurations: [],
    arbitration: { peer: null },
    turnAgainst: () => null,
  });
  const belowLevel4 = { parts, node: alpha, key: "op/1" } as Switching;
  await assert.rejects(clearShot(belowLevel4, [outlet]), /this key still counts/);
});

test("F8: a node of a pair that could not go solo fires at its silent peer only by force", async (t) => {
  const parts = (await rack(t)).boot();
  hear(parts, () => false);
  const configurations = [{ voters: [alpha, gamma] }];
  for (const [phase, ok, reaches, turn] of [
    ["waiting", true, true, null],
    ["apart", false, true, { mine: true, at: 1 }],
    ["apart", true, false, { mine: true, at: 1 }],
  ] as const) {
    const arbitration = { peer: alpha, phase, eligible: { ok }, pingQuorum: { ok: reaches } };
    Object.assign(parts.replica, { configurations, arbitration, turnAgainst: () => turn });
    const clear = (force: boolean) => clearShot({ parts, node: alpha, force } as Switching, [outlet]);
    await assert.rejects(clear(false), /could not take over.*--force/);
    assert.ok((await clear(true)) > 0);
  }
});

test("K5: a key confirms a stop only after an entry has shown that it is not revoked", async (t) => {
  const parts = (await rack(t)).boot();
  Object.assign(parts.replica, { arbitration: { peer: null } });
  const whyNot = (learn: () => unknown) => {
    const propose: Switching["proposer"]["propose"] = (_, done) => {
      learn();
      done({ ok: true, index: 1, events: [] });
    };
    return whyKeyCannotConfirm({ parts, key: `${OF_NODE}beta/1`, proposer: { propose } } as Switching);
  };
  assert.equal(await whyNot(() => {}), null);
  assert.match(String(await whyNot(() => parts.replica.ledger.retired.add(beta))), /revoked/);
});

test("R8: a test of one alternative is refused while the other, perhaps a second supply, is off", async (t) => {
  const { ledger, boot } = await rack(t);
  const folder = mkdtempSync(join(tmpdir(), "supplies-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const agent = join(folder, "relay");
  const metadata = `<resource-agent name="relay"><parameters><parameter name="plug"/></parameters>
    <actions><action name="off"/><action name="status"/></actions></resource-agent>`;
  const cases = `*=metadata*) echo '${metadata}';; *action=off*) touch $0.shot;; *plug=2*) exit $(cat $0.2);;`;
  writeFileSync(agent, `#!/bin/sh\ncase $(cat) in ${cases} esac\n`, { mode: 0o700 });
  const levels = ["1", "2"].map((plug) => [{ device: "relay", outlet: plug }]);
  ledger.document = document({
    nodes: document().nodes.map((node) => (node.name === alpha ? { ...node, power: levels } : node)),
    devices: [{ name: "relay", type: "agent", agent, bound: 60_000, timeout: 60_000 }],
  });
  ledger.standby.set(alpha, {} as never);
  const parts = boot();
  hear(parts, () => true);
  // It goes off once the trials of the agent are over.
  const setIdle = (isIdle: boolean) => writeFileSync(`${agent}.2`, isIdle ? "0" : "2");
  const switching = { parts, node: alpha, levels, cause: {}, ...ATTENDED, setIdle };
  await assert.rejects(testBySwitching(switching as unknown as Switching), /relay \(2\) does not read as on/);
  assert.ok(!existsSync(`${agent}.shot`));
});

test("F3: another operator's reboot excuses a bystander, but spoils a test", async (t) => {
  const parts = (await rack(t)).boot();
  const hitBy = async (obeyedAgo: number, isTest = false) => {
    Object.assign(parts, { calls: { ask: async () => [{ node: alpha, obeyedAgo }] } });
    hear(parts, () => true);
    const silenced = await watchBystanders({ parts, node: "delta", isTest } as Switching, [], [alpha]);
    hear(parts, (node) => node === gamma);
    return silenced(0);
  };
  assert.deepEqual([await hitBy(0), await hitBy(3_600_000)], [[], [alpha]]);
  await assert.rejects(hitBy(0, true), /repeat it alone/);
});

test("F8: a node that was told of a shot at itself says so, because the shooter may fall silent", async (t) => {
  const parts = (await rack(t)).boot();
  const targets = async () => (await ownOrders(parts)).flatMap(({ node, mayLand }) => (mayLand ? node : []));
  assert.deepEqual(await targets(), []);
  Object.assign(parts.replica, { arbitration: { peer: null }, mayBeShotUntil: parts.now() + 60_000 });
  assert.deepEqual(await targets(), [parts.self], "after the end of its session");
  Object.assign(parts.replica, { mayBeShotUntil: 0 });
  await parts.fencing.unrecorded.note({ target: parts.self, lasts: 60_000 });
  assert.deepEqual(await targets(), [parts.self]);
});

test("F10: no takeover is promised by an outlet that has stayed on after a shot, and its pass stands", async (t) => {
  const { state, pdu, boot } = await rack(t);
  const parts = boot();
  Object.assign(parts, {
    devices: () => [{ name: "pdu", outlet: "1", node: alpha, level: 0, answeredAt: 0 }],
  });
  await parts.fencing.findings.note(alpha, [outlet], "proven");
  await pdu.behave({ type: "obeys", delay: 60_000 });
  await parts.fencing.power(order);
  assert.match(outletsNow(parts)[0]?.trouble ?? "", /did not switch alpha off/);
  assert.equal(parts.fencing.findings.of(alpha, outlet), "proven");
  await pdu.behave({ type: "obeys", delay: 0 });
  const next = boot().fencing;
  state.heardAt = parts.now();
  await next.power(order);
  assert.equal(
    next.findings.failed().length,
    1,
    "the next daemon knows, and a silent node may have been off",
  );
  state.heardAt = parts.now() + 60_000;
  await parts.fencing.power(order);
  assert.equal(outletsNow(parts)[0]?.trouble, undefined);
});

test("F10: a wrong outlet that the ledger lacks is not fired by after a restart", async (t) => {
  const { state, boot } = await rack(t);
  await boot().fencing.findings.note(alpha, [outlet], "wrong");
  await boot().fencing.power(order);
  assert.equal(state.isOn, true);
});

test("F10: writing out a BMC's default port ends no failure", async (t) => {
  const { ledger, boot } = await rack(t);
  const { findings } = boot().fencing;
  const bmc = { name: outlet.device, type: "redfish", address: "192.0.2.1" };
  ledger.document = { ...ledger.document!, devices: [bmc as never] };
  await findings.note(alpha, [outlet], "failed");
  ledger.document = { ...ledger.document, devices: [{ ...bmc, port: 443 } as never] };
  assert.deepEqual(findings.failed(), [{ node: alpha, outlet }]);
});

test("F3: with known outlets, the cluster's proof about a bystander excuses it", async (t) => {
  const { ledger, boot } = await rack(t);
  const parts = boot();
  hear(parts, () => true);
  const silenced = await watchBystanders({ parts, node: gamma } as Switching, [], [alpha]);
  hear(parts, () => false);
  assert.deepEqual(await silenced(0), [alpha]);
  ledger.shots.set(alpha, {} as never);
  ledger.stops.push({ node: alpha, kind: "fenced", index: ledger.applied + 1 } as never);
  assert.deepEqual(await silenced(0), []);
});

test("F3: an earlier order excuses a bystander also if the target has given it", async (t) => {
  const { ledger, boot } = await rack(t);
  const parts = boot();
  const hitAfterOrderBy = async (by: NodeId) => {
    ledger.shots.set(alpha, { by, index: ledger.applied } as never);
    hear(parts, () => true);
    const silenced = await watchBystanders({ parts, node: gamma, isTest: true } as Switching, [], [alpha]);
    hear(parts, () => false);
    ledger.stops.push({ node: alpha, kind: "fenced", index: ledger.applied + 1 } as never);
    return silenced(0);
  };
  assert.deepEqual(await hitAfterOrderBy(beta), [alpha]);
  await assert.rejects(hitAfterOrderBy(gamma), /alpha was switched off too/);
});

test("F3: an operator's order waits while a shot at its own node may be on its way", async (t) => {
  const { ledger, boot } = await rack(t);
  const parts = boot();
  Object.assign(parts.replica, { turnAgainst: () => null });
  ledger.shots.set(parts.self, { by: alpha, lasts: 60_000 } as never);
  const withdrawal = new AbortController();
  const report = (_: string, text: string) => withdrawal.abort(new Error(text));
  const order = { parts, node: gamma, report, withdrawal: withdrawal.signal } as unknown as Switching;
  await assert.rejects(clearShot(order, [outlet]), /a shot at beta may be on its way/);
});

test("F3: a silent node is not called off while its outlets may feed another that is away", async (t) => {
  const { ledger, boot } = await rack(t);
  const parts = boot();
  hear(parts, (node) => node === beta);
  Object.assign(parts.replica, { arbitration: { peer: alpha, phase: "apart" } });
  ledger.level = 4;
  ledger.shots.set(alpha, { by: beta, id: "1", lasts: 1, staysOff: true, index: logIndex(1) });
  assert.match(keptOffWarnings(parts).join(), /but it may still run, because its outlets may feed .*gamma/);
  ledger.outlets = [recordOf(ledger.document, alpha, outlet, "proven")];
  assert.match(keptOffWarnings(parts).join(), /^an operator has ordered alpha off, and no proof shows/);
  Object.assign(parts.replica, { arbitration: { peer: alpha, phase: "solo" } });
  assert.match(
    keptOffWarnings(parts).join(),
    /what that has switched stays off/,
    "the order may have failed",
  );
  Object.assign(ledger, { stops: [{ node: alpha, incarnation: Number.MAX_SAFE_INTEGER }] });
  assert.match(keptOffWarnings(parts).join(), /^an operator has switched alpha off/);
});
