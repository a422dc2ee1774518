/** What a node concludes from outlets that are off while their machine runs (F10). */

import assert from "node:assert/strict";
import { test } from "node:test";
import { pino } from "pino";
import { createLedger } from "../../consensus/ledger/apply.ts";
import { type Finding, WHOLE_DEVICE } from "../../consensus/ledger/outlets.ts";
import type { ClusterDocument, Outlet } from "../../consensus/ledger/types.ts";
import { Findings } from "../../daemon/fence/findings.ts";
import { hearOutlets } from "../../daemon/fence/peeroutlets.ts";
import { createPower } from "../../daemon/fence/power.ts";
import { hearSpentShots, reportSpentShots } from "../../daemon/fence/spentshots.ts";
import { forcibleIn } from "../../daemon/operations/forcible.ts";
import type { NodeParts } from "../../daemon/parts.ts";
import { alpha, beta, document } from "../ledger/world.ts";

const [left, right] = [
  { device: "pdu", outlet: "1" },
  { device: "pdu", outlet: "2" },
] as const;

function powerOf(level: readonly Outlet[]) {
  const fed: ClusterDocument = document({
    nodes: document().nodes.map((node) => (node.name === alpha ? { ...node, power: [level] } : node)),
  });
  const deps = { journal: "/dev/null", log: pino({ enabled: false }), now: () => 0, wallClock: () => 0 };
  return createPower({ ...deps, document: () => fed });
}

test("F10: a node's only outlet stays in doubt when somebody switches it on", async () => {
  const { findings } = powerOf([left]);
  for (const read of ["off", "on"] as const) await findings.note(alpha, [left], read);
  assert.equal(findings.of(alpha, left), "wrong");
  await findings.note(alpha, [left], "proven");
  assert.equal(findings.of(alpha, left), "proven");
});

test("F10: one of two supplies is in doubt until it reads as on, and the cluster leaves it off", async () => {
  const { findings, power } = powerOf([left, right]);
  await findings.note(alpha, [left], "off");
  const order = { node: alpha, action: "on", outlets: [left, right], until: 1 } as const;
  const asked = async (cause?: { by: string; reason: string }) =>
    (await power(order, cause)).attempts.map(({ outlet }) => outlet);
  assert.deepEqual(await asked(), ["2"]);
  assert.deepEqual(await asked({ by: "root", reason: "" }), ["1", "2"]);
  await findings.note(alpha, [left], "on");
  assert.equal(findings.of(alpha, left), null);
});

test("F10: a device that its node would outlast gives no proof, whatever it reads, and keeps its test", async () => {
  const { findings } = powerOf([left]);
  const whole = { device: left.device, outlet: WHOLE_DEVICE };
  await findings.note(alpha, [left], "proven");
  await findings.note(alpha, [whole], "unheeded");
  await findings.note(alpha, [left], "on");
  assert.equal(findings.of(alpha, left), "unheeded");
  await findings.note(alpha, [whole], "heeded");
  assert.equal(findings.of(alpha, left), "proven");
});

/** alpha has outlet 1 of each device. Each is a name, and the options of an agent without an address. */
function agents(first: Record<string, string>) {
  const describe = (units: Record<string, string>): ClusterDocument => {
    const power = [Object.keys(units).map((device) => ({ device, outlet: "1" }))];
    const common = { type: "agent", agent: "fence_own", bound: 1, timeout: 1 } as const;
    return document({
      nodes: document().nodes.map((node) => (node.name === alpha ? { ...node, power } : node)),
      devices: Object.entries(units).map(([name, unit]) => ({ ...common, name, options: { unit } })),
    });
  };
  let current = describe(first);
  const findings = new Findings({ document: () => current });
  return {
    apply(units: Record<string, string>) {
      current = describe(units);
    },
    note: (device: string, finding: Finding) => findings.note(alpha, [{ device, outlet: "1" }], finding),
    known: () => current.devices!.map(({ name: device }) => findings.of(alpha, { device, outlet: "1" })),
  };
}

test("F10: a finding about one device does not count for another of the same agent", async () => {
  const { apply, note, known } = agents({ a: "1", b: "2" });
  await note("a", "off");
  await note("b", "on");
  assert.deepEqual(known(), ["off", null]);
  await note("b", "proven");
  assert.deepEqual(known(), ["off", "proven"]);
  apply({ a: "2", b: "1" });
  assert.deepEqual(known(), ["proven", "off"]);
});

test("F10: another option ends a proof and keeps a doubt, and a doubt returns with its options", async () => {
  const { apply, note, known } = agents({ a: "1" });
  const knownWith = (unit: string) => {
    apply({ a: unit });
    return known()[0];
  };
  await note("a", "proven");
  assert.equal(knownWith("2"), null);
  await note("a", "wrong");
  assert.deepEqual(["1", "3"].map(knownWith), ["wrong", "wrong"]);
  await note("a", "proven");
  assert.deepEqual(["3", "4", "2"].map(knownWith), ["proven", null, "wrong"]);
});

test("a node's cabling counts as unproven until a test has passed for each of its outlets", async () => {
  const fed = document({
    nodes: document().nodes.map((node) =>
      node.name === alpha ? { ...node, power: [[left], [right]] } : node,
    ),
    devices: [{ name: "pdu", type: "wti", address: "192.0.2.9", bound: 1, timeout: 1 }],
  });
  const findings = new Findings({ document: () => fed, ledger: () => ({ ...createLedger(), level: 4 }) });
  await findings.note(alpha, [left], "proven");
  assert.deepEqual(findings.unproven(), [alpha]);
  await findings.note(alpha, [right], "proven");
  assert.deepEqual(findings.unproven(), []);
});

test("a node asks a device itself when a peer first reports it as failing", () => {
  const asked: string[] = [];
  const failing = [{ name: "pdu", node: alpha, trouble: "the login is refused" }];
  const serve = (_: string, hear: (from: string, body: unknown) => void): void => {
    for (const report of [[], failing, failing]) hear("gamma", report);
  };
  const inspectDevices = (node: string) => asked.push(node);
  hearOutlets({ calls: { serve }, now: () => 0, inspectDevices } as unknown as NodeParts);
  assert.deepEqual(asked, [alpha]);
});

test("F4: a peer learns that a node has spent its shots, for as long as that holds", () => {
  let [now, failed] = [0, 2];
  let hear = (_: string, _body: unknown): void => {};
  const parts = {
    self: alpha,
    now: () => now,
    wallClock: () => 0,
    calls: {
      isAllowed: true,
      serve: (_: string, handler: typeof hear) => {
        hear = handler;
      },
      tell: (_: string, _name: string, body: unknown) => hear(alpha, body),
    },
    replica: {
      ledger: { ...createLedger(), document: document() },
      liveness: { peers: new Map([[beta, { heard: { receivedAt: 0 } }]]) },
      timing: { suspectAfter: 1 },
      pairShots: [],
      failedShotsAt: () => failed,
    },
  } as unknown as NodeParts;
  const isSpent = hearSpentShots(parts);
  reportSpentShots(parts);
  assert.equal(isSpent(beta), false);
  failed = 3;
  reportSpentShots(parts);
  assert.equal(isSpent(beta), true);
  now = 60_000;
  assert.equal(isSpent(beta), false);
});

const devices = (["apc", "apc", "ipmi"] as const).map((type, i) => ({
  name: `d${i}`,
  type,
  address: `192.0.2.${i}`,
  timeout: 1,
  bound: 1,
}));
const [a, b, bmc] = devices.map(({ name }) => ({ device: name, outlet: "1" })) as [Outlet, Outlet, Outlet];
const fedBy = (...power: Outlet[][]) =>
  document({
    devices,
    groups: [],
    nodes: document().nodes.map((node) => (node.name === alpha ? { ...node, power } : node)),
  });

test("R8: two supplies without their inner brackets need --force, unless they are in force", async () => {
  const refusal = async (next: ClusterDocument, current = fedBy([bmc])) =>
    (await forcibleIn({ ...createLedger(), document: current }, next, async () => new Map())).refusals.join();
  assert.match(await refusal(fedBy([a], [b])), /write them as one level/);
  const own = devices.map((each) => ({ ...each, type: "agent" as const, agent: "/opt/pdu" }));
  assert.match(await refusal({ ...fedBy([a], [b]), devices: own }), /write them as one level/);
  assert.equal(await refusal(fedBy([bmc], [a, b])), "");
  assert.equal(await refusal(fedBy([a], [b]), fedBy([a], [b])), "");
});

test("R8: outlets of switches that are alternatives give no proof before their test", async () => {
  const findings = new Findings({ document: () => fedBy([a], [b], [bmc]) });
  await findings.note(alpha, [a], "proven");
  assert.deepEqual(
    [a, b, bmc].map((each) => findings.of(alpha, each)),
    ["proven", "wrong", null],
  );
  assert.match(findings.describe(alpha, b, "wrong"), /as one level/);
});

test("R8: nor do unknown agents, or a level that is a part of another", () => {
  const [own, other] = devices.map((each) => ({ ...each, type: "agent" as const, agent: "fence_new" }));
  for (const supplied of [
    { ...fedBy([a], [b]), devices: [own!, other!] },
    { ...fedBy([a], [b]), devices: [devices[0]!, other!] },
    fedBy([a, b], [a]),
  ])
    assert.equal(new Findings({ document: () => supplied }).of(alpha, a), "wrong");
});

test("F10: a node that has outlived one supply gets no proof by the other alone, but by its BMC", async () => {
  let current = fedBy([a], [b], [bmc]);
  const findings = new Findings({ document: () => current });
  await findings.note(alpha, [b], "proven");
  await findings.note(alpha, [a], "wrong");
  current = fedBy([b], [bmc]);
  assert.deepEqual([findings.of(alpha, b), findings.of(alpha, bmc)], ["wrong", null]);
});

test("F10: a test from before a second supply does not count", async () => {
  let current = fedBy([a]);
  const findings = new Findings({ document: () => current });
  await findings.note(alpha, [a], "proven");
  current = fedBy([a], [b]);
  assert.equal(findings.of(alpha, a), "wrong");
  await findings.note(alpha, [a], "proven");
  assert.equal(findings.of(alpha, a), "proven");
  current = fedBy([a], [{ ...b, outlet: "5" }]);
  assert.equal(findings.of(alpha, a), "wrong");
});
