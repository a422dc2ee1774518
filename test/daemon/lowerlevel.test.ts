/** Shots and findings below level 4, where the ledger keeps neither (F8, F10, K5). */

import assert from "node:assert/strict";
import { test } from "node:test";
import { nodeId } from "../../consensus/core/types.ts";
import { OF_NODE } from "../../consensus/ledger/keys.ts";
import { recordOf } from "../../consensus/ledger/outlets.ts";
import { clearShot } from "../../daemon/fence/clearance.ts";
import type { Switching } from "../../daemon/fence/operator.ts";
import { shareFindings } from "../../daemon/fence/peerfindings.ts";
import { alpha, beta, gamma } from "../ledger/world.ts";
import { hear, order, outlet, rack } from "./rack.ts";

test("K5: below level 4, a key that the node's next entry shows as revoked fires no shot", async (t) => {
  const parts = (await rack(t)).boot();
  const facts = { leader: gamma, configurations: [], arbitration: { peer: null }, turnAgainst: () => null };
  Object.assign(parts.replica, facts);
  const propose: Switching["proposer"]["propose"] = (_, done) => {
    parts.replica.ledger.retired.add(beta);
    done({ ok: true, index: 1, events: [] });
  };
  const order = { parts, node: alpha, key: `${OF_NODE}beta/1`, proposer: { propose } } as Switching;
  await assert.rejects(clearShot(order, [outlet]), /revoked/);
});

test("F8: below level 4, an operator's shot is refused while another could end the majority with it", async (t) => {
  const parts = (await rack(t)).boot();
  hear(parts, () => true);
  const ok = { ok: true };
  const arbitration = { peer: alpha, phase: "together", eligible: ok, pingQuorum: ok };
  Object.assign(parts.replica, { arbitration, turnAgainst: () => null });
  const clearBeside = (order: object) => {
    Object.assign(parts, { calls: { ask: async () => [{ node: beta, ...order }] } });
    return clearShot({ parts, node: alpha } as Switching, [outlet]);
  };
  assert.ok((await clearBeside({})) > 0);
  for (const order of [{ isRequested: true }, { mayLand: true }])
    await assert.rejects(clearBeside(order), /beta may be off or about to go off/);
  Object.assign(parts, { calls: { ask: () => Promise.reject({ code: "unavailable" }) } });
  await assert.rejects(clearShot({ parts, node: alpha } as Switching, [outlet]), /does not answer/);
});

test("F8: at level 4, a shot from before the raise counts although it has no record", async (t) => {
  const parts = (await rack(t)).boot();
  hear(parts, () => true);
  const ok = { ok: true };
  const arbitration = { peer: alpha, phase: "together", eligible: ok, pingQuorum: ok };
  const shotFacts = () => ({ recordOf: () => undefined });
  Object.assign(parts.replica, { arbitration, turnAgainst: () => null, shotFacts });
  Object.assign(parts.replica.ledger, { level: 4 });
  Object.assign(parts, { calls: { ask: async () => [{ node: beta, mayLand: true }] } });
  const order = { parts, node: alpha, isTest: true } as Switching;
  await assert.rejects(clearShot(order, [outlet]), /beta may be off or about to go off/);
});

test("F10: below level 4, the newest of two nodes' tests counts on both", async (t) => {
  const racks = [await rack(t), await rack(t)];
  racks[1]!.ledger.document = racks[0]!.ledger.document;
  const served = racks.map(() => new Map<string, (from: string, body: unknown) => unknown>());
  const [one, other] = racks.map(({ boot }, i) => {
    const ask = async (_: string, name: string, body: unknown) => served[1 - i]!.get(name)!("", body);
    const parts = Object.assign(boot(), {
      calls: { isAllowed: true, ask, serve: served[i]!.set.bind(served[i]) },
    });
    hear(parts, (node) => node === gamma);
    return { ...parts.fencing, askPeers: shareFindings(parts) };
  });
  // An order waits until the journal has been read.
  for (const each of [one!, other!]) await each.power({ ...order, action: "status" });
  for (const [tester, finding] of [
    [one, "wrong"],
    [other, "proven"],
    [one, "wrong"],
  ] as const) {
    await tester!.findings.note(alpha, [outlet], finding);
    for (const each of [one!, other!]) {
      await each.askPeers();
      assert.equal(each.findings.of(alpha, outlet) === "wrong", finding === "wrong");
    }
  }
  racks[1]!.ledger.level = 4;
  assert.equal(other!.findings.of(alpha, outlet), null, "it has no older pass to record");
});

test("F10: below level 4, a peer's pass with other settings leaves the former ones wrong", async (t) => {
  const { ledger, boot } = await rack(t);
  const { findings, power } = boot().fencing;
  await power({ ...order, action: "status" });
  await findings.note(alpha, [outlet], "wrong");
  const former = ledger.document!;
  ledger.document = {
    ...former,
    devices: former.devices!.map((each) => ({ ...each, socket: "/corrected" })),
  };
  findings.endFailures([recordOf(ledger.document, alpha, outlet, "proven")]);
  assert.equal(findings.of(alpha, outlet), null);
  ledger.document = former;
  assert.equal(findings.of(alpha, outlet), "wrong");
});

test("F10: below level 4, a finding outlasts its finder, and passes to its machine's next name", async (t) => {
  const { ledger, boot } = await rack(t);
  const { findings } = boot().fencing;
  const first = ledger.document!;
  await findings.learnFrom(gamma, Promise.resolve([recordOf(first, alpha, outlet, "wrong")]));
  const [machine, self] = first.nodes;
  const name = nodeId("delta");
  for (const nodes of [[self!], [self!, { ...machine!, name }]]) {
    ledger.document = { ...first, nodes };
    findings.followDocument();
  }
  ledger.level = 4;
  assert.equal(findings.of(name, outlet), "wrong");
});

test("F10: below level 4, a node keeps the findings of a silent peer as its own", async (t) => {
  const { ledger, boot } = await rack(t);
  const parts = Object.assign(boot(), { calls: { serve() {} } });
  const [{ findings }, wrong] = [parts.fencing, recordOf(ledger.document, alpha, outlet, "wrong")];
  await findings.learnFrom(gamma, Promise.resolve([wrong]));
  hear(parts, () => false);
  await shareFindings(parts)();
  assert.deepEqual(findings.failures, [wrong]);
});

test("F10: below level 4, a pass waits for the stream of the tested node", async (t) => {
  const asked: string[] = [];
  const ask = async (peer: string) => assert.ok(asked.push(peer) > 1, "no stream");
  const parts = Object.assign((await rack(t)).boot(), { calls: { serve() {}, ask } });
  hear(parts, () => false);
  shareFindings(parts);
  await parts.fencing.findings.note(alpha, [outlet], "proven");
  assert.deepEqual(asked, [alpha, alpha]);
});

test("F10: below level 4, a doubt follows a device to another name, and then to another address", async (t) => {
  const { ledger, boot } = await rack(t);
  const { findings } = boot().fencing;
  await findings.note(alpha, [outlet], "wrong");
  const [first, renamed] = [ledger.document!, { ...outlet, device: "renamed" }];
  const nodes = first.nodes.map((each) => ({ ...each, power: each.name === alpha ? [[renamed]] : [] }));
  for (const change of [{}, { socket: "/alias" }]) {
    ledger.document = { ...first, nodes, devices: [{ ...first.devices![0]!, name: "renamed", ...change }] };
    findings.followDocument();
  }
  assert.equal(findings.of(alpha, renamed), "wrong");
});
