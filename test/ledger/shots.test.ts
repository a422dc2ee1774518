/** Shots on record (F8), and what the ledger knows of outlets (F10). */

import assert from "node:assert/strict";
import { test } from "node:test";
import { PROFILES } from "../../configuration/profiles.ts";
import { logIndex, type NodeId, nodeId, term } from "../../consensus/core/types.ts";
import { createLedger } from "../../consensus/ledger/apply.ts";
import {
  carriedInto,
  type Finding,
  findingOf,
  hasFailed,
  lastShotBy,
  proofsOf,
  recordOf,
  recordOutlet,
  weakenedBy,
} from "../../consensus/ledger/outlets.ts";
import { applyShot, awayAndUntested, type ShotCommand } from "../../consensus/ledger/shots.ts";
import { proveStop } from "../../consensus/ledger/stops.ts";
import { readmit } from "../../consensus/ledger/stores.ts";
import type { ClusterDocument, Outlet } from "../../consensus/ledger/types.ts";
import { incarnation } from "../../consensus/ledger/types.ts";
import { firesByClaim } from "../../consensus/ledger/unproven.ts";
import { alpha, beta, configureCommand, document, gamma, readyWorld, session } from "./world.ts";

const [a, b, c, d] = ["a", "b", "c", "d"].map(nodeId) as [NodeId, NodeId, NodeId, NodeId];

function cluster(size: number) {
  const ledger = createLedger();
  const describe = (device: string, address: string): ClusterDocument =>
    ({
      cluster: "test",
      timing: PROFILES.default,
      groups: [],
      nodes: [..."abcde"].slice(0, size).map((name) => ({ name, voter: true, addresses: [] })),
      devices: [{ name: device, type: "wti", address, bound: 1, timeout: 1 }],
    }) as unknown as ClusterDocument;
  ledger.document = describe("pdu", "192.0.2.9");
  let index = 0;
  const apply = (command: ShotCommand): string => {
    const [event] = applyShot(ledger, { index: logIndex(++index), term: term(1), at: 0 }, command);
    return event?.type === "refused" ? event.code : "taken";
  };
  return {
    ledger,
    apply,
    shoot: (by: NodeId, node: NodeId, { staysOff = false, lasts = 1000 } = {}) =>
      apply({ type: "shot", node, by, id: `${index}`, lasts, staysOff }),
    rename(device: string, address: string): void {
      ledger.document = describe(device, address);
    },
    find: (finding: Finding, device = "pdu") =>
      recordOutlet(ledger, {
        type: "outlet",
        ...recordOf(ledger.document, a, { device, outlet: "1" }, finding),
      }),
    known: (device = "pdu", outlet = "1") =>
      findingOf(ledger.outlets, ledger.document, a, { device, outlet }),
  };
}

test("F8: shots on record leave a majority, and in a pair the node that fires", () => {
  for (const [size, second, third] of [
    [2, "voter-needed", null],
    [3, "voter-needed", null],
    [4, "voter-needed", null],
    [5, "taken", "voter-needed"],
  ] as const) {
    const { shoot } = cluster(size);
    assert.equal(shoot(b, a), "taken");
    assert.equal(shoot(b, a), "taken", "another shot at the same node");
    assert.equal(shoot(a, b), second, `${size} voters`);
    if (third !== null) assert.equal(shoot(d, c), third);
  }
});

test("F8: a node outlives only the record that it has seen", () => {
  const { ledger, shoot, apply } = cluster(3);
  shoot(b, a, { lasts: 9000 });
  const { index } = ledger.shots.get(a)!;
  shoot(c, a, { lasts: 1000 });
  assert.equal(ledger.shots.get(a)?.lasts, 9000, "the first shot may still be on its way");
  assert.equal(apply({ type: "shot-outlived", node: a, index }), "duplicate");
  assert.equal(apply({ type: "shot-outlived", node: a, index: ledger.shots.get(a)!.index }), "taken");
  assert.equal(shoot(a, b), "taken");
});

test("F9: the cluster's own shot does not end an operator's wish that a machine stays off", () => {
  const { ledger, shoot, apply } = cluster(3);
  shoot(b, a, { staysOff: true });
  shoot(c, a);
  assert.equal(ledger.shots.get(a)?.staysOff, true);
  apply({ type: "may-switch-on", node: a });
  assert.equal(ledger.shots.get(a)?.staysOff, false);
});

test("F9: a machine that an operator has confirmed as off stays off", () => {
  const { ledger, shoot } = cluster(3);
  shoot(b, a);
  proveStop(
    ledger,
    { index: logIndex(99), term: term(1), at: 0 },
    {
      type: "prove-stop",
      node: a,
      incarnation: incarnation(1),
      kind: "operator",
      by: b,
      evidence: "",
      attempts: [],
    },
  );
  assert.equal(ledger.shots.get(a)?.staysOff, true);
});

test("F10: a reading as on ends a reading as off, and only a passed test ends a failed one", () => {
  const { find, known } = cluster(3);
  const after = (finding: Finding) => find(finding) && known();
  assert.deepEqual((["off", "on", "wrong", "on", "off", "on", "proven", "on", "off"] as const).map(after), [
    "off",
    null,
    "wrong",
    "wrong",
    "wrong",
    "wrong",
    "proven",
    "proven",
    "off",
  ]);
});

test("F10: doubt follows a device through a new name or address, and a proof only through a new name", () => {
  const { find, known, rename } = cluster(3);
  find("wrong");
  assert.equal(known("pdu", "2"), null);
  rename("rack", "192.0.2.9");
  assert.equal(known("rack"), "wrong");
  rename("pdu", "pdu.example");
  assert.equal(known(), "wrong");
  find("proven");
  rename("rack", "pdu.example");
  assert.equal(known("rack"), "proven");
  rename("pdu", "192.0.2.10");
  assert.equal(known(), null);
});

test("F10: doubt also follows a new name, and then a new address", () => {
  const { ledger, find, known, rename } = cluster(3);
  const revise = (name: string, address: string): void => {
    rename(name, address);
    const nodes = ledger.document!.nodes.map((node) => ({
      ...node,
      power: [[{ device: name, outlet: "1" }]],
    }));
    ledger.document = { ...ledger.document!, nodes };
    ledger.outlets = [...carriedInto(ledger.outlets, ledger.document!)];
  };
  find("wrong");
  revise("rack", "192.0.2.9");
  revise("rack", "pdu.example");
  assert.equal(known("rack"), "wrong");
  revise("pdu", "pdu.example");
  assert.equal(known(), "wrong");
  find("proven");
  revise("pdu", "192.0.2.10");
  assert.equal(known(), null);
  revise("pdu", "pdu.example");
  assert.equal(known(), null, "the cables may have changed meanwhile");
});

/** Two nodes with a BMC each, whose addresses a revision can exchange. */
function withBmcs() {
  const { ledger } = cluster(2);
  const bmcOf = (node: NodeId): Outlet => ({ device: `bmc-${node}`, outlet: "1" });
  const revise = (first: string, second: string, options = {}): void => {
    const addresses = [first, second];
    const before = ledger.document!;
    ledger.document = {
      ...before,
      nodes: before.nodes.map((node) => ({ ...node, power: [[bmcOf(node.name)]] })),
      devices: [a, b].map((node, i) => ({
        name: `bmc-${node}`,
        type: "ipmi",
        address: addresses[i],
        options,
      })),
    } as unknown as ClusterDocument;
    ledger.outlets = [...carriedInto(ledger.outlets, ledger.document, before)];
  };
  const pass = (...nodes: NodeId[]): void => {
    for (const proof of nodes.flatMap((node) => proofsOf(ledger.document, node, [bmcOf(node)])))
      recordOutlet(ledger, { type: "outlet", ...proof });
  };
  const known = () => [a, b].map((node) => findingOf(ledger.outlets, ledger.document, node, bmcOf(node)));
  revise("192.0.2.1", "192.0.2.2");
  return { ledger, revise, pass, known };
}

test("F10: a rollback revives no pass, and an outlet that has since stopped another node is wrong", () => {
  for (const first of [[a, b], []]) {
    const { revise, pass, known } = withBmcs();
    pass(...first);
    revise("192.0.2.2", "192.0.2.1");
    pass(a, b);
    assert.deepEqual(known(), ["proven", "proven"]);
    revise("192.0.2.1", "192.0.2.2");
    assert.deepEqual(known(), ["wrong", "wrong"]);
    pass(a);
    assert.deepEqual(known(), ["proven", "wrong"]);
  }
});

test("F10: a pass ends when its node is readmitted, because that may be another machine", () => {
  const { ledger, pass, known } = withBmcs();
  pass(a, b);
  readmit(
    ledger,
    { index: logIndex(1), term: term(1), at: 0 },
    { type: "readmit", node: a, generation: "new", by: "" },
  );
  assert.deepEqual(known(), [null, "proven"]);
});

test("F10: tested outlets that a typing error exchanges are not used, until it is corrected", () => {
  const { revise, pass, known } = withBmcs();
  pass(a, b);
  revise("192.0.2.2", "192.0.2.1");
  assert.deepEqual(known(), ["wrong", "wrong"]);
  revise("192.0.2.1", "192.0.2.2");
  assert.deepEqual(known(), [null, null]);
  revise("192.0.2.2", "192.0.2.1", { cipher: "3" });
  assert.deepEqual(known(), ["wrong", "wrong"]);
  revise("192.0.2.2", "192.0.2.1", { systems_uri: "/other" });
  assert.deepEqual(known(), [null, null]);
});

test("F10: a doubt follows an address into the options, and into capitals", () => {
  const revised = (name: string, device: object) =>
    ({
      nodes: [{ name: a, power: [[{ device: name, outlet: "" }]] }],
      devices: [{ name, ...device }],
    }) as unknown as ClusterDocument;
  const first = revised("bmc", { type: "ipmi", address: "bmc1", port: 6230 });
  const wrong = [recordOf(first, a, { device: "bmc", outlet: "" }, "wrong")];
  const findingWith = (device: object) => {
    const next = revised("idrac", { type: "agent", agent: "fence_ipmilan", ...device });
    return findingOf(carriedInto(wrong, next, first), next, a, { device: "idrac", outlet: "" });
  };
  assert.equal(findingWith({ options: { ip: "bmc1", ipport: "6230" } }), "wrong");
  assert.equal(findingWith({ port: 6230, options: { ipaddr: "bmc1" } }), "wrong");
  assert.equal(findingWith({ address: "BMC1.", port: 6230 }), "wrong");
  assert.equal(findingWith({ options: { ip: "bmc2", ipport: "6230" } }), null);
});

test("F10: devices that have their addresses only in their options are not taken for each other", () => {
  const { ledger } = cluster(2);
  const [one, two] = [
    { device: a, outlet: "" },
    { device: b, outlet: "" },
  ];
  const revised = (more: object) =>
    ({
      nodes: [a, b].map((name) => ({ name, power: [[{ device: name, outlet: "" }]] })),
      devices: [{ ip: "192.0.2.1", ...more }, { ip: "192.0.2.2" }].map((options, i) => ({
        name: [a, b][i],
        type: "agent",
        agent: "fence_ipmilan",
        options,
      })),
    }) as unknown as ClusterDocument;
  const next = revised({ power_wait: "3" });
  ledger.outlets = carriedInto(proofsOf(revised({}), a, [one]), next, revised({}));
  assert.equal(findingOf(ledger.outlets, next, b, two), null);
});

test("F10: what is known against an outlet stays when its machine and its device get other names", () => {
  const { ledger, find } = cluster(3);
  find("wrong");
  const outlet = { device: "rack", outlet: "1" };
  ledger.outlets = ledger.outlets.concat(
    recordOf(ledger.document, a, lastShotBy({ ...outlet, device: "pdu" }), "failed"),
  );
  const [first, ...rest] = ledger.document!.nodes;
  const without = { ...ledger.document!, nodes: rest };
  const devices = without.devices!.map((each) => ({ ...each, name: "rack", passwordFile: "/etc/rack" }));
  const renamed = { ...without, devices, nodes: [...rest, { ...first!, name: d, power: [[outlet]] }] };
  const records = carriedInto(carriedInto(ledger.outlets, without), renamed);
  assert.equal(findingOf(records, renamed, d, outlet), "wrong");
  assert.ok(hasFailed(records, recordOf(renamed, d, lastShotBy(outlet), "failed")));
});

test("F10: a removed node's wrong outlet does not pass to another system behind the same address", () => {
  const base = cluster(3).ledger.document!;
  const outletOf = (device: string) => ({ device, outlet: "1" });
  const rack = (systems: Record<string, string>) => ({
    ...base,
    devices: Object.entries(systems).map(([name, uri]) => ({ ...base.devices![0]!, name, options: { uri } })),
    nodes: [a, b, d]
      .filter((name) => name in systems)
      .map((name) => ({ ...base.nodes[0]!, name, power: [[outletOf(name)]] })),
  });
  const [first, without, last] = [rack({ a: "1", b: "2" }), rack({ b: "2" }), rack({ b: "2", d: "1" })];
  const left = carriedInto([recordOf(first, a, outletOf(a), "wrong")], without, first);
  const records = carriedInto(left, last, without);
  assert.deepEqual(
    [b, d].map((node) => findingOf(records, last, node, outletOf(node))),
    [null, "wrong"],
  );
});

test("F10: another spelling of an outlet ends no doubt", () => {
  const { find, known } = cluster(3);
  find("wrong");
  assert.deepEqual([known("pdu", "01"), known("pdu", "1:01"), known("pdu", "2")], ["wrong", "wrong", null]);
});

test("F10: a test proves neither one of two supplies nor shorter times, and a failed one counts again then", () => {
  const [one, two] = ["1", "2"].map((outlet) => ({ device: "pdu", outlet })) as [Outlet, Outlet];
  for (const withLess of [null, "wrong"]) {
    const { ledger, known, find } = cluster(3);
    const first = ledger.document!;
    const knownWith = (power: Outlet[][], times = {}) => {
      const devices = first.devices!.map((each) => ({ ...each, settle: 5, timeout: 9, ...times }));
      ledger.document = { ...first, devices, nodes: first.nodes.map((node) => ({ ...node, power })) };
      return known();
    };
    if (withLess === "wrong") find("wrong");
    knownWith([[one, two]]);
    for (const proof of proofsOf(ledger.document, a, [one, two]))
      recordOutlet(ledger, { type: "outlet", ...proof });
    assert.equal(knownWith([[two, one]], { timeout: 10 }), "proven");
    const tested = ledger.document;
    assert.equal(knownWith([[one]]), withLess);
    const from = (current: ClusterDocument | null) => weakenedBy(ledger.outlets, current, ledger.document!);
    assert.deepEqual([from(tested), from(ledger.document)], [[a], []]);
    assert.equal(knownWith([[one], [two]]), withLess);
    assert.equal(knownWith([[one, two]], { user: "other" }), null);
    const edited = ledger.document;
    assert.deepEqual([knownWith([[one]], { user: "other" }), from(edited)], [withLess, [a]]);
    for (const times of [{ settle: 4 }, { timeout: 8 }])
      assert.equal(knownWith([[one, two]], times), withLess);
    knownWith([[one, two]]);
    for (const reading of ["off", "on"] as const) find(reading);
    assert.deepEqual([knownWith([[one]]), from(tested)], [withLess, [a]], "after work on that supply");
  }
});

test("F10: the pass of an unknown agent ends with a timeout for which its trials have not waited", () => {
  const { ledger, known } = cluster(3);
  const first = ledger.document!;
  const knownWith = (timeout: number) => {
    ledger.document = { ...first, devices: first.devices!.map((each) => ({ ...each, timeout })) };
    return known();
  };
  knownWith(9);
  for (const proof of proofsOf(ledger.document, a, [{ device: "pdu", outlet: "1" }], () => ({ patience: 9 })))
    recordOutlet(ledger, { type: "outlet", ...proof });
  assert.deepEqual([knownWith(9), knownWith(10), knownWith(9)], ["proven", null, "proven"]);
});

test("F8: the voters do not change so that a shot on its way would take their majority", () => {
  const world = readyWorld();
  world.done({ type: "raise-level", to: 4, by: "" });
  world.done({ type: "shot", node: gamma, by: alpha, id: "1", lasts: 1000, staysOff: true });
  const demoting = (node: NodeId) =>
    configureCommand(
      world.ledger.revision,
      document({ nodes: document().nodes.map((each) => ({ ...each, voter: each.name !== node })) }),
    );
  world.refused(demoting(beta), "voter-needed");
  world.done(demoting(gamma));
});

test("F8: a forced shot is recorded whatever is in the way, and is then in the way of others", () => {
  const { shoot, apply, ledger } = cluster(3);
  assert.equal(shoot(b, c), "taken");
  assert.equal(
    apply({ type: "shot", node: a, by: b, id: "x", lasts: 1, staysOff: true, forced: true }),
    "taken",
  );
  assert.equal(ledger.shots.get(a)?.staysOff, true);
  assert.equal(shoot(b, c), "voter-needed");
});

test("F3: a record keeps the nodes that were up at any of its shots, until they shut down in order", () => {
  const world = readyWorld();
  world.ledger.level = 4;
  const shoot = (by: NodeId) => {
    world.done({ type: "shot", node: alpha, by, id: by, lasts: 1, staysOff: false });
    return world.ledger.shots.get(alpha)?.bystanders;
  };
  assert.deepEqual(shoot(beta), [beta, gamma]);
  world.expire(session("beta"));
  assert.deepEqual(shoot(gamma), [beta, gamma]);
  const { revision } = world.ledger;
  world.done({ type: "ready", session: session("gamma"), revision, guard: true, reason: "", leaving: true });
  assert.deepEqual(world.ledger.shots.get(alpha)?.bystanders, [beta]);
});

test("F3: a node that is away may be on the target's outlet, until the outlets of either are tested", () => {
  for (const tested of [alpha, gamma]) {
    const world = readyWorld();
    const { ledger } = world;
    const outletOf = (outlet: string) => ({ device: "pdu", outlet });
    const nodes = ledger.document!.nodes.map((node) => ({ ...node, power: [[outletOf(node.name)]] }));
    ledger.document = { ...ledger.document!, nodes };
    ledger.level = 4;
    assert.deepEqual(awayAndUntested(ledger, alpha), []);
    world.done({ type: "shot", node: alpha, by: beta, id: "1", lasts: 1, staysOff: false });
    const { revision } = ledger;
    world.done({
      type: "ready",
      session: session("gamma"),
      revision,
      guard: true,
      reason: "",
      leaving: true,
    });
    assert.deepEqual(ledger.shots.get(alpha)?.bystanders, [beta, gamma]);
    world.expire(session("gamma"));
    assert.deepEqual(awayAndUntested(ledger, alpha), [gamma]);
    world.done({ type: "shot", node: gamma, by: beta, id: "2", lasts: 1, staysOff: true, forced: true });
    assert.deepEqual(awayAndUntested(ledger, alpha), [gamma], "it was silent before that order");
    world.done({ type: "shot", node: beta, by: alpha, id: "3", lasts: 1, staysOff: true, forced: true });
    world.expire(session("beta"));
    world.done({ type: "outlet", ...recordOf(ledger.document, gamma, outletOf(gamma), "wrong") });
    assert.deepEqual(awayAndUntested(ledger, alpha), [gamma], "beta has gone off by its outlet");
    world.done({ type: "outlet", ...recordOf(ledger.document, tested, outletOf(tested), "proven") });
    assert.deepEqual(awayAndUntested(ledger, alpha), []);
  }
});

test("F1: beside a pair, successors fire at a node that does not vote, and at no voter", () => {
  const { ledger } = cluster(3);
  const nodes = ledger.document!.nodes.map((node) => ({ ...node, voter: node.name !== c }));
  Object.assign(ledger, { level: 4, document: { ...ledger.document, nodes } });
  assert.deepEqual([firesByClaim(ledger, a), firesByClaim(ledger, c)], [false, true]);
});
