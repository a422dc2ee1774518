import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { test } from "node:test";
import { activeFault, holdsBack, recordActive } from "../../consensus/ledger/activemembers.ts";
import { PHRASES } from "../../consensus/ledger/causes.ts";
import { copyLedger } from "../../consensus/ledger/copy.ts";
import {
  type ClusterDocument,
  type GroupSpec,
  groupName,
  type SessionId,
  sessionKey,
} from "../../consensus/ledger/types.ts";
import type { Proposer } from "../../daemon/operations/proposal.ts";
import { move } from "../../daemon/operations/requests.ts";
import { turnOf } from "../../daemon/restart/turn.ts";
import { decodeLedger, encodeLedger } from "../../proto/state.ts";
import { probeObjection } from "../../services/placement/verdicts.ts";
import {
  alpha,
  beta,
  configureCommand,
  db,
  document,
  gamma,
  groupSpec,
  prefer,
  session,
  World,
  web,
} from "../ledger/world.ts";
import { groupWith } from "../services/resources/documents.ts";
import { Leader, one } from "./leader.ts";

const { "found-active": FOUND_ACTIVE, "not-probed": NOT_PROBED } = PHRASES;
const DISK = "{filesystem: /dev/sdb, at: /srv/data}";
const { members } = groupWith("{ocf: my:disk}");

function readyWorld(first: ReturnType<typeof document>): World {
  const world = new World();
  world.done({ type: "raise-level", to: 3, by: "" });
  world.configure(first);
  world.join(session("alpha"), session("beta"), session("gamma"));
  return world;
}

function heldWorld(first: ReturnType<typeof document>): World {
  const world = readyWorld(first);
  world.give(session("alpha"));
  return world;
}

test("X3: storage is placed nowhere while a node has not probed it, or has found it active", () => {
  const world = readyWorld(one({ members, proofs: "hard", accepts: ["released", "fenced"] }));
  const leader = new Leader(world);
  for (const reason of [NOT_PROBED, `web.disk ${FOUND_ACTIVE}`, "its agent is missing"]) {
    assert.equal(leader.holder, undefined);
    const { revision } = world.ledger;
    world.done({
      type: "ready",
      session: session("gamma"),
      revision,
      guard: true,
      reason: "",
      unfit: [{ group: web, reason }],
    });
    leader.later(60_000).act();
  }
  assert.equal(leader.holder, "alpha");
});

test("X3: storage that was down before a node's restart waits for that node's probe", () => {
  const world = heldWorld(one({ members, proofs: "hard", accepts: ["released", "fenced"] }));
  const leader = new Leader(world);
  const want = (running: boolean) => world.done({ type: "want", group: web, running, by: "root" });
  want(false);
  world.done(world.releaseCommand(session("alpha"), web));
  const next = session("gamma", 2);
  world.open(next);
  want(true);
  for (const unfit of [[{ group: web, reason: NOT_PROBED }], []]) {
    leader.later(60_000).act();
    assert.equal(world.lease().state, "vacant");
    world.done({
      type: "ready",
      session: next,
      revision: world.ledger.revision,
      guard: true,
      reason: "",
      unfit,
    });
  }
  leader.later(60_000).act();
  assert.equal(world.lease().state, "held");
});

test("X3: a new group waits for the probe of a node that is in its restart", () => {
  const world = readyWorld(one({ members, proofs: "hard", accepts: ["released", "fenced"] }));
  const { ledger } = world;
  const gamma = session("gamma");
  const unfit = [{ group: web, reason: NOT_PROBED }];
  world.done({ type: "ready", session: gamma, revision: ledger.revision, guard: true, reason: "", unfit });
  const objection = () =>
    probeObjection(ledger, ledger.document!.groups[0]!, alpha, ({ node }) => node !== gamma.node);
  assert.equal(objection(), null);
  world.done({ type: "restart", node: gamma.node, requestId: "1", by: "root" });
  assert.equal(objection(), "waits until gamma has probed the resources");
});

const HARD = one({ members, proofs: "hard", accepts: ["released", "fenced", "operator"] });

function report(world: World, from: SessionId, ...causes: (keyof typeof PHRASES)[]): void {
  const unfit = causes.map((cause) =>
    world.ledger.level < 4 ? { group: web, reason: PHRASES[cause] } : { group: web, reason: "no", cause },
  );
  world.done({
    type: "ready",
    session: from,
    revision: world.ledger.revision,
    guard: true,
    reason: "",
    unfit,
  });
}

const objectionIn = ({ ledger }: World) =>
  probeObjection(ledger, ledger.document!.groups[0]!, alpha, ({ node }) => node !== gamma);

const confirmOff = (world: World, { node, incarnation }: SessionId) =>
  world.done({
    type: "prove-stop",
    node,
    incarnation,
    kind: "operator",
    by: alpha,
    evidence: "",
    attempts: [],
  });

/** gamma has reported an active member, and its daemon has ended. */
function leftActive(level = 4): World {
  const world = readyWorld(HARD);
  if (level > world.ledger.level) world.done({ type: "raise-level", to: level, by: "" });
  report(world, session("gamma"), "found-active");
  world.expire(session("gamma"));
  return world;
}

for (const level of [3, 4])
  test(`X3: at level ${level} the report of an active member outlasts its daemon, until the next has probed`, () => {
    const world = leftActive(level);
    assert.match(objectionIn(world)!, /was active on gamma .* leasehold fence confirm gamma/);
    const next = session("gamma", 2);
    world.open(next);
    report(world, next, "not-probed");
    assert.equal(objectionIn(world), "must wait, because a member is active on gamma");
    report(world, next);
    assert.equal(objectionIn(world), null);
  });

test("X3: below level 4 a snapshot has only the reports of open sessions, and level 4 begins with those", async () => {
  const world = leftActive(3);
  report(world, session("beta"), "found-active");
  const ofBeta = [{ group: web, node: beta, incarnation: 1 }];
  assert.deepEqual((await decodeLedger(Readable.from(encodeLedger(world.ledger)))).active, ofBeta);
  world.done({ type: "raise-level", to: 4, by: "" });
  assert.deepEqual(world.ledger.active, ofBeta);
});

test("X3: that report is in a snapshot, and ends with its machine", async () => {
  const world = leftActive();
  const restored = await decodeLedger(Readable.from(encodeLedger(world.ledger)));
  assert.deepEqual(restored.active, [{ group: web, node: gamma, incarnation: 1 }]);
  world.done({ type: "standby", node: gamma, on: true, by: "root" });
  assert.notEqual(objectionIn(world), null);
  confirmOff(world, session("gamma"));
  assert.equal(objectionIn(world), null);
});

const [STORED] = HARD.groups as [GroupSpec];
const WAYS_ROUND: Record<string, Partial<ClusterDocument>> = {
  "without the node": { nodes: HARD.nodes.filter(({ name }) => name !== gamma) },
  "with it as a witness": {
    nodes: HARD.nodes.map((each) => (each.name === gamma ? { ...each, role: "witness" } : each)),
  },
  "without the group": { groups: [] },
  "with another name for the group": { groups: [{ ...STORED, name: groupName("other") }] },
  "without its resource": { groups: [{ ...STORED, members: groupSpec("web", 100).members }] },
};
for (const [what, change] of Object.entries(WAYS_ROUND))
  test(`X3: a document ${what} is refused until that report has ended`, () => {
    const world = leftActive();
    const next = { ...HARD, ...change };
    world.refused(configureCommand(world.ledger.revision, next), "group-held");
    confirmOff(world, session("gamma"));
    world.configure(next);
  });

for (const [what, change] of Object.entries(WAYS_ROUND))
  test(`X3: while the reporting node is heard, a document ${what} is refused, or needs force`, () => {
    const world = readyWorld(HARD);
    world.done({ type: "raise-level", to: 4, by: "" });
    report(world, session("gamma"), "found-active");
    const next = { ...HARD, ...change };
    assert.match(activeFault(world.ledger, next, { force: false })!, /active on gamma \(stop it there/);
    assert.equal(activeFault(world.ledger, next, { force: true }) === null, change.groups !== undefined);
  });

test("X3: a witness's report keeps the group's name and that witness too, and allows other changes", () => {
  const nodes = HARD.nodes.map((node) =>
    node.name === gamma ? { ...node, role: "witness" as const } : node,
  );
  const first = { ...HARD, nodes };
  const world = readyWorld(first);
  world.done({ type: "raise-level", to: 4, by: "" });
  report(world, session("gamma"), "found-active");
  world.expire(session("gamma"));
  assert.match(activeFault(world.ledger, { ...first, groups: [] })!, /must keep its name/);
  assert.match(activeFault(world.ledger, { ...first, nodes: nodes.slice(0, 2) })!, /^without gamma/);
  assert.equal(activeFault(world.ledger, first), null);
});

test("X3: the proof that an earlier boot has ended leaves a newer report standing", () => {
  const world = leftActive();
  world.open(session("gamma", 2));
  report(world, session("gamma", 2), "found-active");
  confirmOff(world, session("gamma"));
  world.expire(session("gamma", 2));
  assert.match(objectionIn(world)!, /was active on gamma/);
});

test("X3: what a start has found active outlasts the daemon too", () => {
  const world = readyWorld(HARD);
  world.give(session("gamma"));
  world.done({ ...world.releaseCommand(session("gamma"), web, true), evidence: `it ${FOUND_ACTIVE}` });
  world.expire(session("gamma"));
  assert.match(objectionIn(world)!, /was active on gamma/);
  confirmOff(world, session("gamma"));
  assert.equal(objectionIn(world), null);
});

test("X3: a new group waits for a node whose session has ended in its gap, while it has the turn", () => {
  for (const end of ["the turn lapses", "it is proven off"]) {
    const world = readyWorld(HARD);
    const turn = turnOf(gamma);
    world.done({ type: "acquire", ...turn, ttl: 10_000 });
    world.done({ type: "restart", node: gamma, requestId: "1", by: "root" });
    world.expire(session("gamma"));
    assert.equal(objectionIn(world), "waits until gamma has probed the resources");
    const { name, owner, token } = world.ledger.appLeases.get(turn.name)!;
    if (end === "it is proven off") confirmOff(world, session("gamma"));
    else world.done({ type: "yield", name, owner, token });
    assert.equal(objectionIn(world), null, end);
    world.entry({ type: "acquire", ...turnOf(beta), ttl: 10_000 });
    assert.equal(objectionIn(world), null, "the turn of another node");
  }
});

test("a group with wrong parameters is tried nowhere until the next revision", () => {
  const world = heldWorld(one({ members }));
  const leader = new Leader(world);
  const evidence = `${PHRASES["wrong-everywhere"]} (revision ${world.ledger.revision})`;
  leader.act({
    type: "release",
    group: web,
    session: session("alpha"),
    token: world.lease().token,
    failed: true,
    evidence,
  });
  assert.deepEqual(leader.later(86_400_000).act(), []);
  world.done({ type: "raise-level", to: 4, by: "" });
  for (let day = 0; day < 3; day += 1) assert.deepEqual(leader.later(86_400_000).act(), []);
  world.configure(one({ members: groupWith("{ocf: my:disk, params: {a: b}}").members }));
  world.ready(session("beta"));
  leader.act();
  assert.equal(leader.holder, "beta");
});

test("X3: at level 4 placement waits for the cause, and not for the text", () => {
  const world = readyWorld(one({ members, proofs: "hard", accepts: ["released", "fenced"] }));
  world.done({ type: "raise-level", to: 4, by: "" });
  const leader = new Leader(world);
  for (const [reason, cause] of [
    ["no", "not-probed"],
    ["no", "found-active"],
    [FOUND_ACTIVE, "other"],
  ] as const) {
    assert.equal(leader.holder, undefined);
    const unfit = [{ group: web, reason, cause }];
    world.done({
      type: "ready",
      session: session("gamma"),
      revision: world.ledger.revision,
      guard: true,
      reason: "",
      unfit,
    });
    leader.later(60_000).act();
  }
  assert.equal(leader.holder, "alpha");
});

test("at level 4 a Release keeps other nodes away by its cause, and not by its evidence", () => {
  const phrases = `${FOUND_ACTIVE}; ${PHRASES["wrong-everywhere"]} (revision 1)`;
  for (const [said, next] of [
    [{ evidence: phrases, cause: "other" }, beta],
    [{ cause: "wrong-everywhere", revision: 1 }, undefined],
    [{ cause: "wrong-everywhere", revision: 2 }, beta],
    [{ cause: "found-active" }, undefined],
  ] as const) {
    const world = heldWorld(one({ ...groupWith(DISK), prefers: prefer(beta) }));
    world.done({ type: "raise-level", to: 4, by: "" });
    new Leader(world).act({ ...world.releaseCommand(session("alpha"), web, true), ...said });
    const { state, holder } = world.lease();
    assert.equal(state === "held" ? holder?.node : undefined, next, JSON.stringify(said));
  }
});

test("a group fails over to its replica, which leaves only when the group works", () => {
  const replica = groupSpec("db", 101, { replicaOf: web, prefers: prefer(alpha, gamma) });
  const world = heldWorld(
    document({ groups: [groupSpec("web", 100, { prefers: prefer(alpha, beta) }), replica] }),
  );
  const leader = new Leader(world);
  leader.act();
  leader.later(60_000).act();
  assert.equal(world.lease(db).holder?.node, gamma);
  leader.act(world.releaseCommand(session("alpha")));
  assert.equal(leader.holder, gamma);
  assert.deepEqual(leader.later(60_000).act(), []);
  leader.running("its check fails");
  assert.deepEqual(leader.later(60_000).act(), []);
  leader.running();
  leader.act();
  assert.equal(world.lease(db).move?.to, alpha);
});

test("X3: after a start has found its disk in use, only that node tries again", () => {
  const world = heldWorld(one({ ...groupWith(DISK), prefers: prefer(beta) }));
  const leader = new Leader(world);
  leader.act({ ...world.releaseCommand(session("alpha"), web, true), evidence: `it ${FOUND_ACTIVE}` });
  assert.equal(world.lease().state, "vacant");
  leader.act();
  leader.later(600_000).act();
  leader.act();
  assert.deepEqual([world.lease().state, leader.holder], ["held", alpha]);
});

test("X8: a disk goes to another group only after its holder has released it", () => {
  const volumes = "{ocf: heartbeat:LVM-activate, params: {vgname: shared}}";
  for (const [before, after] of [
    [DISK, "{filesystem: /dev/sdb, at: /srv/other}"],
    ["{ocf: heartbeat:Filesystem, params: {device: /dev/sdb}}", DISK],
    [volumes, volumes],
  ] as const) {
    const world = heldWorld(one(groupWith(before)));
    const split = document({ groups: [groupSpec("web", 100), { ...groupWith(after), name: db }] });
    world.refused(configureCommand(world.ledger.revision, split), "group-held");
    world.configure(document());
    world.refused(configureCommand(world.ledger.revision, split), "group-held");
    world.release(session("alpha"));
    world.configure(split);
  }
});

test("X8: no document has one disk in two groups", () => {
  const world = readyWorld(document());
  const byAgent = "{ocf: heartbeat:Filesystem, params: {device: /dev/sdb}}";
  for (const first of [DISK, byAgent]) {
    const groups = [groupWith(first), { ...groupWith(byAgent), name: db }];
    world.refused(configureCommand(world.ledger.revision, document({ groups })), "document-invalid");
  }
  world.configure(one(groupWith(`${DISK}, ${byAgent}`)));
});

test("X8: a lease whose disk was dropped accepts guard only from the next grant on", () => {
  const world = heldWorld(one(groupWith(DISK)));
  const acceptsGuard = () => world.lease().accepts?.includes("guard");
  const [from, to] = [session("alpha"), session("alpha", 2)];
  world.configure(document());
  world.entry({ type: "ready", session: from, revision: world.ledger.revision, guard: true, reason: "" });
  assert.equal(acceptsGuard(), false);
  world.join(to);
  world.done({ type: "adopt", group: web, token: world.lease().token, from, to });
  assert.equal(acceptsGuard(), false);
  world.release(to);
  world.give(to);
  assert.equal(acceptsGuard(), true);
});

test("X3: what a start has found active is kept like the report of a probe", () => {
  const world = readyWorld(HARD);
  world.done({ type: "raise-level", to: 4, by: "" });
  const from = session("gamma");
  world.done({ type: "claim", group: web, successor: from, fromToken: world.lease(web).token, reason: "" });
  world.done({ type: "grant", group: web, session: from, fromToken: world.lease(web).token, reason: "" });
  const { token } = world.lease(web);
  world.done({
    type: "release",
    group: web,
    session: from,
    token,
    failed: true,
    evidence: "",
    cause: "found-active",
  });
  assert.match(activeFault(world.ledger, { ...HARD, groups: [] }, { force: false })!, /add --force/);
  const cleared = copyLedger(world.ledger);
  recordActive(cleared, from, []);
  assert.equal(
    activeFault(cleared, { ...HARD, groups: [] }, { force: false }),
    null,
    "a later probe ends it",
  );
  cleared.sessions.delete(sessionKey(from));
  assert.equal(holdsBack(cleared, STORED, gamma), false, "also once its daemon has stopped");
  world.expire(from);
  for (const change of Object.values(WAYS_ROUND))
    world.refused(configureCommand(world.ledger.revision, { ...HARD, ...change }), "group-held");
});

test("X3: a working group is not stopped for a move while a third node holds it back", () => {
  const world = heldWorld(HARD);
  const said: string[] = [];
  let proposals = 0;
  const proposer: Proposer = {
    ledger: () => world.ledger,
    propose: () => proposals++,
    onChange: () => () => {},
  };
  const ask = () => move(proposer, { requestId: "1", group: web, to: beta }, ({ text }) => said.push(text))();
  report(world, session("gamma"), "found-active");
  ask();
  assert.match(said.join(), /web is not moved, .* a member is active on gamma/);
  assert.equal(proposals, 0);
  report(world, session("gamma"));
  ask();
  assert.equal(proposals, 1);
});
