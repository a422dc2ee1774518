import assert from "node:assert/strict";
import { test } from "node:test";
import { nodeId } from "../../consensus/core/types.ts";
import {
  DEVICE_STALE_MS,
  type DeviceFacts,
  failoverReadinessOf,
  type GroupFacts,
  type NodeFacts,
  type PairFacts,
  type ReadinessFacts,
} from "../../fencing/failoverreadiness.ts";
import { allow, refuse } from "../../fencing/types.ts";

const NOW = 10 * DEVICE_STALE_MS;
const [alpha, beta, gamma] = ["alpha", "beta", "gamma"].map(nodeId) as [NodeId, NodeId, NodeId];
type NodeId = ReturnType<typeof nodeId>;

const node = (name: NodeId, change: Partial<NodeFacts> = {}): NodeFacts => ({
  name,
  voter: true,
  heard: true,
  counts: true,
  paths: name === alpha ? 0 : 2,
  livePaths: name === alpha ? 0 : 2,
  ...change,
});
const group = (
  holder: NodeId | null,
  others: readonly [NodeId, string][],
  change: Partial<GroupFacts> = {},
): GroupFacts => ({
  name: "web",
  holder,
  resting: false,
  failing: null,
  awaited: null,
  others: others.map(([name, why]) => ({
    node: name,
    fit: why === "",
    why,
    failed: why.startsWith("failed"),
  })),
  ...change,
});
const arbitration = (change: Partial<NonNullable<PairFacts["arbitration"]>> = {}) => ({
  acceptNonTransitiveRisk: false,
  targets: 3,
  reached: new Map([
    [alpha, 3],
    [beta, 3],
  ]),
  pings: [],
  ...change,
});
const pair = (change: Partial<PairFacts> = {}): PairFacts => ({
  arbitration: arbitration(),
  eligible: allow("certified"),
  alone: false,
  ...change,
});
const switches = (name: NodeId, answeredAt: number | null = NOW - 1000) => ({
  name: "pdu",
  node: name,
  outlet: "1",
  level: 1,
  answeredAt,
});

const THREE: ReadinessFacts = {
  self: alpha,
  halves: [[alpha, beta, gamma]],
  led: true,
  nodes: [node(alpha), node(beta), node(gamma)],
  groups: [
    group(alpha, [
      [beta, ""],
      [gamma, ""],
    ]),
  ],
  devices: [],
  pair: null,
  foreign: [],
  cutOff: null,
  troubles: [],
};
const TWO: ReadinessFacts = {
  ...THREE,
  halves: [[alpha, beta]],
  nodes: [node(alpha), node(beta)],
  groups: [group(alpha, [[beta, ""]])],
  devices: [switches(alpha), switches(beta)],
  pair: pair(),
};
const ONE: ReadinessFacts = {
  ...THREE,
  halves: [[alpha]],
  nodes: [node(alpha)],
  groups: [group(alpha, [])],
};
const [delta, epsilon] = ["delta", "epsilon"].map(nodeId) as [NodeId, NodeId];

/** What is the case, the facts, the whole sentence; "Any one" means that it is survived. */
const TABLE: readonly [string, ReadinessFacts, string][] = [
  ["three, all well", THREE, "Any one of alpha, beta and gamma may fail: the cluster keeps serving"],
  [
    "two, and a watchdog that is quicker than its node's turn",
    { ...TWO, pair: pair({ lackedTimeout: (name) => (name === beta ? 45_500 : null) }) },
    "If alpha fails, beta may take nothing over: its own watchdog can reset it before its turn to switch " +
      "alpha off; remove it, or give it a timeout of 46s",
  ],
  [
    "three, one away",
    { ...THREE, nodes: [node(alpha), node(beta), node(gamma, { heard: false, livePaths: 0 })] },
    "If alpha or beta fails, nothing can be decided: 1 of 3 voters would be left, and 2 are needed; " +
      "gamma is away already",
  ],
  [
    "four voters, one away",
    {
      ...THREE,
      halves: [[alpha, beta, gamma, delta]],
      nodes: [...THREE.nodes, node(delta, { heard: false })],
    },
    "If alpha, beta or gamma fails, nothing can be decided: 2 of 4 voters would be left, " +
      "and 3 are needed; delta is away already",
  ],
  [
    "five, one away",
    {
      ...THREE,
      halves: [[alpha, beta, gamma, delta, epsilon]],
      nodes: [...THREE.nodes, node(delta), node(epsilon, { heard: false })],
    },
    "Any one of alpha, beta, gamma and delta may fail: the cluster keeps serving",
  ],
  [
    "three, one of which came back with an empty disk",
    { ...THREE, nodes: [node(alpha), node(beta), node(gamma, { counts: false })] },
    "If alpha or beta fails, nothing can be decided: 1 of 3 voters would be left, and 2 are needed; " +
      "the disk of gamma does not count",
  ],
  [
    "two, one of which came back with an empty disk",
    { ...TWO, nodes: [node(alpha), node(beta, { counts: false })] },
    "If alpha fails, nothing is taken over: the disk of beta does not count",
  ],
  [
    "two, and a third that is to vote and has not caught up",
    { ...THREE, halves: [[alpha, beta]] },
    "If alpha or beta fails, nothing can be decided: 1 of 2 voters would be left, and 2 are needed",
  ],
  [
    "a change of voters, while one of the former ones is away",
    {
      ...THREE,
      halves: [
        [alpha, beta, gamma],
        [alpha, delta, epsilon],
      ],
      nodes: [...THREE.nodes, node(delta), node(epsilon, { heard: false })],
    },
    "If alpha or delta fails, nothing can be decided: 1 of 3 voters would be left, and 2 are needed; " +
      "epsilon is away already",
  ],
  [
    "two and a node that does not vote",
    { ...TWO, nodes: [node(alpha), node(beta), node(gamma, { voter: false })] },
    "Any one of alpha, beta and gamma may fail: the cluster keeps serving",
  ],
  [
    "three, nobody fit to take over",
    {
      ...THREE,
      groups: [
        group(alpha, [
          [beta, "is on standby by ann"],
          [gamma, "has no armed kernel guard"],
        ]),
      ],
    },
    "If alpha fails, web stays down: beta is on standby by ann; gamma has no armed kernel guard",
  ],
  [
    "three, and the only other node that may take it has failed to run it",
    {
      ...THREE,
      groups: [
        group(alpha, [
          [beta, "failed to run it with token 18"],
          [gamma, "is on standby by ann"],
        ]),
      ],
    },
    "If alpha fails, web is tried again on beta, where it has failed",
  ],
  [
    "three, nobody fit, and the group is stopped by a person",
    { ...THREE, groups: [group(alpha, [[beta, "is on standby by ann"]], { resting: true })] },
    "Any one of alpha, beta and gamma may fail: the cluster keeps serving",
  ],
  ["no leader", { ...THREE, led: false }, "Nothing can be decided now: no leader is known"],
  [
    "a machine that is cut off",
    { ...THREE, led: false, cutOff: "this machine is cut off: eth0 has no cable" },
    "This machine is cut off: eth0 has no cable",
  ],
  ["a group that is down", { ...THREE, groups: [group(null, [])] }, "Group web is down now"],
  ["one node", ONE, "If alpha fails, nothing is taken over: it is the only node that votes"],
  [
    "one voter and others",
    { ...THREE, nodes: [node(alpha), node(beta, { voter: false })] },
    "If alpha fails, nothing is taken over: it is the only node that votes",
  ],
  ["two, each can be switched off", TWO, "Any one of alpha and beta may fail: the cluster keeps serving"],
  [
    "two without arbitration",
    { ...TWO, pair: pair({ arbitration: null }) },
    "If alpha fails, beta takes nothing over: the document has no arbitration, " +
      "so it could not tell whether it is itself cut off",
  ],
  [
    "two, no device",
    { ...TWO, devices: [] },
    "If alpha fails, beta takes nothing over until an operator confirms it (leasehold fence confirm " +
      "alpha): no fence device switches alpha off",
  ],
  [
    "two, a device for one only",
    { ...TWO, devices: [switches(alpha)] },
    "If beta fails, alpha takes nothing over until an operator confirms it (leasehold fence confirm " +
      "beta): no fence device switches beta off",
  ],
  [
    "two, a device that has not been asked yet",
    { ...TWO, devices: [switches(alpha), switches(beta, null)] },
    "If beta fails, alpha takes nothing over unless pdu can switch it off: the first query has not ended yet",
  ],
  [
    "two, a device that never answered",
    { ...TWO, devices: [switches(alpha), { ...switches(beta, null), trouble: "no route" }] },
    "If beta fails, alpha takes nothing over: pdu fails on alpha: no route",
  ],
  [
    "two, a device that has stopped to answer",
    { ...TWO, devices: [switches(alpha), switches(beta, NOW - DEVICE_STALE_MS)] },
    "If beta fails, alpha takes nothing over: pdu has not answered for 15 minutes",
  ],
  [
    "two, a device that answers and is not trusted",
    { ...TWO, devices: [switches(alpha), { ...switches(beta), trouble: "beta ran on", isDoubted: true }] },
    "If beta fails, alpha takes nothing over: pdu is not trusted: beta ran on",
  ],
  [
    "two, another level answers",
    {
      ...TWO,
      devices: [switches(alpha), switches(beta, null), { ...switches(beta), name: "board", level: 2 }],
    },
    "Any one of alpha and beta may fail: the cluster keeps serving",
  ],
  [
    "two, half of a level answers",
    {
      ...TWO,
      devices: [
        switches(alpha),
        switches(beta),
        { ...switches(beta, null), name: "ups", trouble: "no route" },
      ],
    },
    "If beta fails, alpha takes nothing over: ups fails on alpha: no route",
  ],
  [
    "two, this one reaches too few targets",
    {
      ...TWO,
      pair: pair({
        arbitration: arbitration({
          reached: new Map([
            [alpha, 1],
            [beta, 3],
          ]),
        }),
      }),
    },
    "If beta fails, alpha takes nothing over: it reaches 1 of 3 ping targets, and 2 are needed",
  ],
  [
    "two, the other reaches too few targets",
    {
      ...TWO,
      pair: pair({
        arbitration: arbitration({
          reached: new Map([
            [alpha, 3],
            [beta, 0],
          ]),
        }),
      }),
    },
    "If alpha fails, beta takes nothing over: it reaches 0 of 3 ping targets, and 2 are needed",
  ],
  [
    "two, not certified",
    {
      ...TWO,
      pair: pair({
        eligible: refuse("no leader has certified in this boot that this node is up to date (R7)"),
      }),
    },
    "If beta fails, alpha takes nothing over: no leader has certified in this boot that this node is up to date (R7)",
  ],
  [
    "two, the risk accepted",
    { ...TWO, devices: [], pair: pair({ arbitration: arbitration({ acceptNonTransitiveRisk: true }) }) },
    "Any one of alpha and beta may fail: the cluster keeps serving; " +
      "but arbitration.acceptNonTransitiveRisk is on: " +
      "if both nodes reach the ping targets and not each other, both will serve",
  ],
  [
    "two, the other away",
    { ...TWO, nodes: [node(alpha), node(beta, { heard: false, livePaths: 0 })] },
    "If alpha fails, nothing is taken over: beta is away already",
  ],
  [
    "two, this one alone, the other back as a learner",
    { ...TWO, pair: pair({ alone: true }) },
    "If alpha fails, nothing is taken over: it votes alone until beta has caught up",
  ],
  [
    "two, this one solo and second in the document",
    { ...TWO, self: beta, pair: pair({ alone: true, eligible: refuse("not certified") }) },
    "If beta fails, nothing is taken over: it votes alone until alpha has caught up",
  ],
];
for (const [what, facts, sentence] of TABLE) {
  test(`the outlook of ${what}`, () => {
    const readiness = failoverReadinessOf(facts, NOW);
    assert.equal(readiness.sentence, sentence);
    assert.equal(readiness.survives, sentence.startsWith("Any one"));
    if (!readiness.survives) assert.deepEqual(readiness.findings[0], { level: "bad", text: sentence });
    else
      assert.deepEqual(
        readiness.findings.filter(({ level }) => level === "bad"),
        [],
      );
  });
}

/** What a person should look at although the next failure would be survived. */
const WARNED: readonly [string, ReadinessFacts, RegExp][] = [
  [
    "one shared path",
    { ...THREE, nodes: [node(alpha), node(beta, { paths: 1, livePaths: 1 })] },
    /^beta is heard by one path only/,
  ],
  [
    "a path that is silent",
    { ...THREE, nodes: [node(alpha), node(beta, { livePaths: 1 })] },
    /^beta is heard by 1 of 2 paths$/,
  ],
  ["a node away", { ...THREE, nodes: [...THREE.nodes, node(delta, { heard: false })] }, /^delta is away$/],
  [
    "a ping target that never answered",
    {
      ...TWO,
      pair: pair({
        arbitration: arbitration({ pings: ["ping target 10.0.0.9 has never answered this node"] }),
      }),
    },
    /^ping target 10\.0\.0\.9 has never answered/,
  ],
  [
    "a device that never answered",
    { ...TWO, devices: [switches(alpha), switches(beta), { ...switches(beta, null), level: 2 }] },
    /^fence device pdu, which switches beta off, has not answered yet$/,
  ],
  [
    "a device that stopped to answer",
    {
      ...TWO,
      devices: [switches(alpha), switches(beta), { ...switches(beta, NOW - 2 * DEVICE_STALE_MS), level: 2 }],
    },
    /has not answered for 30 minutes$/,
  ],
  [
    "the age of a failure",
    { ...TWO, devices: [switches(alpha), { ...switches(beta), trouble: "no file", failedAt: NOW - 25_000 }] },
    /fails: no file \(asked 25 s ago\)$/,
  ],
  [
    "the risk accepted",
    { ...TWO, pair: pair({ arbitration: arbitration({ acceptNonTransitiveRisk: true }) }) },
    /acceptNonTransitiveRisk is on/,
  ],
  [
    "a service that starts by itself (R15)",
    { ...THREE, foreign: ["nginx.service is enabled"] },
    /^nginx\.service is enabled$/,
  ],
  ["what is wrong with this machine", { ...THREE, troubles: ["eth1 has no cable"] }, /^eth1 has no cable$/],
];
for (const [what, facts, text] of WARNED) {
  test(`told before it is needed: ${what}`, () => {
    const warnings = failoverReadinessOf(facts, NOW).findings.filter(({ level }) => level === "warn");
    assert.equal(warnings.filter((finding) => text.test(finding.text)).length, 1, JSON.stringify(warnings));
  });
}

test("when all is well there is nothing to find", () => {
  assert.deepEqual(failoverReadinessOf(THREE, NOW).findings, []);
  assert.deepEqual(failoverReadinessOf(TWO, NOW).findings, []);
});

test("a group that runs and does not work is the first thing that is said, with the reason", () => {
  const failing = "server: its check has failed 3 times in a row, last: HTTP 500";
  const { survives, sentence } = failoverReadinessOf(
    { ...THREE, groups: [group(alpha, [[beta, ""]], { failing })] },
    NOW,
  );
  assert.equal(survives, false);
  assert.equal(sentence, `Group web runs on alpha and does not work: ${failing}`);
});

test("a device that works here is not enough if no possible successor can use it", () => {
  const judge = (alphaIs: string, devices = [switches(beta)]) => {
    const groups = [
      group(
        beta,
        [
          [alpha, alphaIs],
          [gamma, ""],
        ],
        { hard: true },
      ),
    ];
    const peerOutlets = [{ from: gamma, name: "pdu", node: beta, level: 1, trouble: "no password" }];
    return failoverReadinessOf({ ...THREE, groups, devices, peerOutlets }, NOW);
  };
  assert.equal(judge("is on standby").survives, false);
  assert.match(
    judge("is on standby").sentence,
    /web may stay down: gamma .* cannot switch beta off \(pdu: no password\)/,
  );
  for (const { survives, findings } of [
    judge(""),
    judge("is on standby", [switches(beta), { ...switches(beta), name: "bmc", level: 2 }]),
  ]) {
    assert.equal(survives, true);
    assert.deepEqual(
      findings.map(({ text }) => text),
      ["fence device pdu fails on gamma: no password"],
    );
  }
});

test("a device that fails here is certain to keep a group down only if the other successors say so too", () => {
  const groups = [group(beta, [[gamma, ""]], { hard: true })];
  const facts = { ...THREE, groups, devices: [{ ...switches(beta), trouble: "no password" }] };
  assert.match(
    failoverReadinessOf(facts, NOW).sentence,
    /web may stay down: pdu fails on alpha: no password/,
  );
  const peerOutlets = [{ from: gamma, name: "pdu", node: beta, level: 1, trouble: "no password" }];
  assert.match(failoverReadinessOf({ ...facts, peerOutlets }, NOW).sentence, /web stays down/);
});

test("F9: a device that fails only on a witness gets a warning, and no other verdict", () => {
  const groups = [group(beta, [[alpha, ""]], { hard: true })];
  const failure = {
    from: gamma,
    name: "pdu",
    node: beta,
    level: 1,
    trouble: "no password",
    isOfWitness: true,
  };
  const facts = { ...THREE, groups, devices: [switches(beta)], peerOutlets: [failure] };
  const { survives, findings } = failoverReadinessOf(facts, NOW);
  assert.equal(survives, true);
  assert.match(findings[0]?.text ?? "", /fails on gamma: no password.*cannot switch the target on/);
});

test("a device that is still tried may keep a group down, and one that is not used does", () => {
  const groups = [group(beta, [[gamma, ""]], { hard: true })];
  const failed = { ...switches(beta), trouble: "beta ran on", isDoubted: true };
  const sentenceWith = (...devices: DeviceFacts[]) =>
    failoverReadinessOf({ ...THREE, groups, devices }, NOW).sentence;
  assert.match(sentenceWith({ ...failed, isStillTried: true }), /web may stay down/);
  assert.match(
    sentenceWith({ ...failed, isStillTried: true }, { ...failed, name: "other" }),
    /web stays down/,
  );
});

test("K4: a voter that is heard and has no peer stream, as with a revoked key, does not count", () => {
  const nodes = [node(alpha), node(beta), node(gamma, { noStream: "its key is revoked" })];
  const { survives, sentence } = failoverReadinessOf({ ...THREE, nodes }, NOW);
  assert.equal(survives, false);
  assert.match(
    sentence,
    /^If alpha or beta fails, nothing can be decided: .*no peer stream to gamma \(its key is revoked\)$/,
  );
});

test("F3: a holder that may not be shot while another node is away is an obstacle", () => {
  const nodes = [node(alpha), node(beta, { awayAndUntested: [nodeId("delta")] }), node(gamma)];
  const groups = [group(beta, [[gamma, ""]], { hard: true })];
  const { sentence } = failoverReadinessOf({ ...THREE, nodes, groups, devices: [switches(beta)] }, NOW);
  assert.match(sentence, /^If beta fails, web stays down: while delta is away, .* --really$/);
});

test("beside a pair, a holder that does not vote needs its own proof", () => {
  const nodes = [node(alpha), node(beta), node(gamma, { voter: false })];
  const groups = [group(gamma, [[alpha, ""]], { hard: true })];
  const facts = {
    ...THREE,
    halves: [[alpha, beta]],
    pair: pair(),
    devices: [switches(alpha), switches(beta)],
  };
  assert.match(
    failoverReadinessOf({ ...facts, nodes, groups }, NOW).sentence,
    /^If gamma fails, web stays down/,
  );
});

test("the verdict promises nothing for a group under maintenance", () => {
  const groups = [group(alpha, [], { resting: true, maintained: true })];
  assert.match(failoverReadinessOf({ ...THREE, groups }, NOW).sentence, /except web under maintenance$/);
});

test("F4: a holder whose shots are used up is an obstacle", () => {
  const nodes = [node(alpha), node(beta, { hasNoShotLeft: true }), node(gamma)];
  const groups = [group(beta, [[gamma, ""]], { hard: true })];
  const { sentence } = failoverReadinessOf({ ...THREE, nodes, groups, devices: [switches(beta)] }, NOW);
  assert.match(sentence, /^If beta fails, web stays down: beta was shot at three times/);
});
