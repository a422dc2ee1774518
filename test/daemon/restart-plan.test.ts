/** How a node restarts: in place, after moves, or at a cost (H2, H3). The TTL is 200 ms. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeId } from "../../consensus/core/types.ts";
import { PHRASES } from "../../consensus/ledger/causes.ts";
import { RESTART_TURN, turnOwner } from "../../consensus/ledger/query.ts";
import type { ClusterDocument, GroupSpec } from "../../consensus/ledger/types.ts";
import { asFollower, expectedGap, foreignShare, sizeOf, typicalOf } from "../../daemon/restart/estimate.ts";
import { hazardOf, mayBeShot, starvedWatchdogs } from "../../daemon/restart/hazards.ts";
import {
  describeCost,
  fits,
  hasCost,
  IN_PLACE,
  planRestart,
  type RestartFacts,
} from "../../daemon/restart/plan.ts";
import { turnOf } from "../../daemon/restart/turn.ts";
import { DETOUR, isPinned, place } from "../../services/placement/place.ts";
import {
  alpha,
  beta,
  db,
  document,
  gamma,
  groupSpec,
  prefer,
  readyWorld,
  session,
  web,
} from "../ledger/world.ts";
import { groupWith } from "../services/resources/documents.ts";

const [FITS, TIGHT, TOO_LONG] = [70, 71, 141];
const groups = [groupSpec("web", 100), groupSpec("db", 101)];
const voters = (...nodes: NodeId[]) => [{ voters: nodes, outgoing: null, learners: [] }] as never;
const without = (dead: NodeId) => ({ alive: ({ node }: { readonly node: NodeId }) => node !== dead });

/** Alpha restarts. It holds web, and `dbOn` holds db. */
function scene(dbOn: string, doc: ClusterDocument = document({ groups })) {
  const world = readyWorld(doc);
  world.give(session("alpha"), web);
  world.give(session(dbOn), db);
  const facts = (gap: number, more: Partial<RestartFacts> = {}): RestartFacts => ({
    ledger: world.ledger,
    self: alpha,
    ttl: 200,
    suspectAfter: 60,
    gap,
    apiClosed: 350,
    commits: true,
    serves: true,
    configurations: voters(alpha, beta, gamma),
    alive: () => true,
    hearsPeer: false,
    isArbitrated: false,
    incarnation: session("alpha").incarnation,
    predecessor: null,
    stayed: new Map(),
    blocked: [],
    answering: [alpha, beta, gamma].filter((node) => node !== (more.self ?? alpha)),
    leader: gamma,
    shooter: null,
    lostPeer: null,
    renewed: [],
    ...more,
  });
  return { world, facts };
}
const costOf = (facts: RestartFacts): string => describeCost(planRestart(facts), facts);

test("H2: a gap that fits twice into the usable lease moves nothing, even with a node away", () => {
  assert.deepEqual(planRestart(scene("beta").facts(FITS, without(gamma))), IN_PLACE);
});

test("H3: otherwise the node's groups move, spread over the other nodes, and nothing else does", () => {
  const both = planRestart(scene("alpha").facts(TIGHT));
  assert.deepEqual(both.moves, [
    { group: web, to: beta },
    { group: db, to: gamma },
  ]);
  assert.equal(hasCost(both), false);
  assert.deepEqual(planRestart(scene("beta").facts(TIGHT)).moves, [{ group: web, to: gamma }]);
});

test("H3: a group goes to the node that it prefers next", () => {
  const preferring = [groupSpec("web", 100, { prefers: prefer(alpha, beta) }), groups[1]!];
  const { facts } = scene("beta", document({ groups: preferring }));
  assert.deepEqual(planRestart(facts(TIGHT)).moves, [{ group: web, to: beta }]);
});

test("H3: the cost names each node that cannot take the group, and why", () => {
  const { world, facts } = scene("beta");
  world.done({ type: "standby", node: gamma, on: true, by: "root" });
  world.ready(session("beta"), false);
  assert.equal(
    costOf(facts(TIGHT)),
    "the handover may take 142 ms, and the lease allows 140 ms; web cannot move (beta has no armed kernel " +
      "guard (the kernel refused it), gamma is on standby by root), and may be interrupted",
  );
});

test("H3: a group that cannot move is stopped first only if the gap itself is too long", () => {
  const { world, facts } = scene("beta");
  world.done({ type: "maintain", group: web, on: true, by: "root" });
  assert.deepEqual(
    [TIGHT, TOO_LONG].map((gap) => planRestart(facts(gap)).stops),
    [false, true],
  );
  assert.match(
    costOf(facts(TOO_LONG)),
    /under maintenance.*will be stopped.*stays down until its maintenance ends$/,
  );
});

test("H3: the cost says that a group stays down while a member is active on another node", () => {
  const hard = groupSpec("web", 100, { ...groupWith("{ocf: my:disk}"), prefers: [] });
  const { world, facts } = scene("beta");
  world.done({ type: "raise-level", to: 4, by: "" });
  world.configure(document({ groups: [hard, groups[1]!] }));
  world.ready(session("beta"));
  const unfit = [{ group: web, reason: "no", cause: "found-active" }] as const;
  const { revision } = world.ledger;
  world.done({ type: "ready", session: session("gamma"), revision, guard: true, reason: "", unfit });
  assert.match(costOf(facts(TOO_LONG)), /web then stays down while a member is active on gamma$/);
});

test("H2: applications' leases count if the store is opened in the gap", () => {
  const text = "字".repeat(240);
  const appLeases = new Map(
    Array.from({ length: 8000 }, (_, i) => [`${i}`, { name: text, owner: "", note: text }]),
  );
  const size = sizeOf({ document: null, appLeases } as never, "alpha" as never);
  const measures = { ...size, loading: 300, rehearsal: 30, commit: 2, sync: 1, election: 0 };
  const fitting = [true, false].map((opensAhead) => fits(expectedGap({ ...measures, opensAhead }), 1000));
  assert.deepEqual(fitting, [true, false]);
});

test("H2: the addresses of containers count in the estimate, and the node's own count once", () => {
  const size = { members: 1, groups: 1, served: 1, services: 0 };
  const quiet = { ...size, loading: 300, rehearsal: 10, opensAhead: true, commit: 2, sync: 1, election: 0 };
  const listing = { took: 60, entries: 10_000 };
  assert.ok(fits(expectedGap(quiet), 1000));
  assert.ok(!fits(expectedGap({ ...quiet, listing: foreignShare(listing, size) }), 1000));
  assert.equal(foreignShare(listing, { served: 10_000, services: 0 }), 0);
});

test("H2: a leader counts the second round trip that its next process needs over a slow path", () => {
  const size = { members: 1, groups: 1, served: 1, services: 0 };
  const serial = { ...size, loading: 300, rehearsal: 10, opensAhead: true, commit: 80, sync: 1, election: 0 };
  assert.ok(fits(expectedGap(serial), 1000));
  assert.ok(!fits(expectedGap({ ...serial, commit: asFollower(80, 1) }), 1000));
  assert.equal(asFollower(80, 80), 80, "a slow disk is waited for once");
});

test("H3: a group whose move has failed is not sent again", () => {
  const { moves, stuck } = planRestart(scene("beta").facts(TIGHT, { stayed: new Map([[web, "it failed"]]) }));
  assert.deepEqual([moves, stuck], [[], [{ group: web, why: "it failed" }]]);
});

test("H3: where the others are no majority, a move would not help, and their groups are at stake too", () => {
  const facts = scene("beta").facts(TIGHT, without(gamma));
  const { moves, stuck, dependent } = planRestart(facts);
  assert.deepEqual([moves, stuck.map(({ group }) => group), dependent], [[], [web], [db]]);
  assert.match(costOf(facts), /no majority without alpha, so db may be interrupted$/);
});

test("H3: one of a pair may leave its peer alone only if the peer's groups accept no proof that is not hard", () => {
  const pair = { configurations: voters(alpha, beta), isArbitrated: true, ...without(gamma) };
  const hard = groups.map((group) => ({ ...group, accepts: ["released", "operator"] as const }));
  const { facts } = scene("beta", document({ groups: hard }));
  assert.deepEqual(planRestart(facts(TIGHT, pair)), { ...IN_PLACE, moves: [{ group: web, to: beta }] });
  assert.equal(hasCost(planRestart(facts(TIGHT, { ...pair, isArbitrated: false }))), true);
  assert.equal(hasCost(planRestart(scene("beta").facts(TIGHT, pair))), true);
});

test("H3: a restart has a cost while this daemon is the last that can release an orphaned group", () => {
  const hard = groups.map((group) => ({ ...group, accepts: ["released", "rebooted"] as const }));
  const { world, facts } = scene("beta", document({ groups: hard }));
  world.expire(session("alpha"));
  const second = session("alpha", 2);
  world.join(second);
  assert.equal(world.lease(web).state, "orphaned");
  assert.equal(
    costOf(facts(FITS, { incarnation: second.incarnation, predecessor: 1 })),
    "this daemon is still stopping web, which would stay orphaned until alpha reboots",
  );
});

test("H3: a node that keeps a group from the others refuses a restart, unless the group is stopped", () => {
  const { world, facts } = scene("beta");
  world.done({ type: "raise-level", to: 3, by: "" });
  world.configure(document({ groups: groups.map((group) => ({ ...group, proofs: "hard" as const })) }));
  assert.equal(hazardOf(facts(FITS), []), null);
  const unfit = [{ group: db, reason: `db.disk ${PHRASES["found-active"]}` }];
  world.done({
    type: "ready",
    session: session("alpha"),
    revision: world.ledger.revision,
    guard: true,
    reason: "",
    unfit,
  });
  assert.match(hazardOf(facts(FITS), []) ?? "", /^a member of db is active on alpha.*leasehold stop db/);
  world.done({ type: "want", group: db, running: false, by: "root" });
  assert.equal(hazardOf(facts(FITS), []), null);
});

test("H3: a holder that serves without a majority loses its groups by any restart, however short", () => {
  const { facts } = scene("beta");
  assert.equal(
    costOf(facts(FITS, { commits: false })),
    "alpha has no majority, so web will be stopped, and stay down until it has one again",
  );
  assert.deepEqual(planRestart(facts(TOO_LONG, { commits: false, serves: false })), IN_PLACE);
});

test("H3: a group that was moved for a restart fails back once that restart is over", () => {
  const { world } = scene("beta");
  world.move("gamma", `${DETOUR}alpha-1`);
  world.release(session("alpha"));
  const { to, reason } = place(world.ledger, web, { alive: () => true });
  const fromToken = world.lease().token;
  world.entry(
    { type: "claim", group: web, successor: to!, fromToken, reason },
    { type: "grant", group: web, session: to!, fromToken, reason },
  );
  assert.equal(isPinned(world.ledger, world.lease()), false);
  world.done({ type: "acquire", name: RESTART_TURN, owner: turnOwner(alpha), ttl: 1000, note: "" });
  assert.equal(isPinned(world.ledger, world.lease()), true);
});

test("H3: an application's lease that would not outlast the closed API is a cost", () => {
  const { facts } = scene("beta");
  const renewed = (ttl: number) => ({
    renewed: [
      { name: "job", ttl },
      { name: RESTART_TURN, ttl: 1 },
    ],
  });
  assert.match(
    costOf(facts(FITS, renewed(600))),
    /^an application .* may lose its lease on job; with a TTL of 2 s/,
  );
  assert.equal(hasCost(planRestart(facts(FITS, renewed(1000)))), true);
  assert.equal(hasCost(planRestart(facts(FITS, renewed(2000)))), false);
  assert.match(costOf(facts(FITS, { ...renewed(2000), apiClosed: 800 })), /with a TTL of 3 s/);
});

test("H3: a restart has a cost if it ends the right of a pair's survivor to take over", () => {
  const { facts } = scene(beta);
  const survivor = facts(FITS, { commits: false, serves: false });
  assert.equal(hasCost(planRestart(survivor)), false);
  assert.ok(hasCost(planRestart({ ...survivor, lostPeer: beta })));
  assert.match(costOf({ ...survivor, lostPeer: beta }), /fence confirm beta/);
});

test("H3: while nothing commits, a node's echoes still carry other holders, and its session its watchdog", () => {
  const { world, facts } = scene(beta);
  const stalled = facts(FITS, { commits: false, self: gamma, configurations: voters(beta, gamma) });
  assert.deepEqual(planRestart(stalled).dependent, [web, db]);
  assert.equal(
    hasCost(planRestart({ ...stalled, serves: false })),
    false,
    "it must be able to load a new file",
  );
  assert.deepEqual(starvedWatchdogs(stalled), []);
  world.ledger.level = 3;
  const armed = { device: "/dev/watchdog", timeout: 5000, software: false };
  world.done({ type: "watchdog", session: session("gamma"), replaces: 0 as never, armed });
  assert.deepEqual(starvedWatchdogs(stalled), [gamma]);
  assert.deepEqual(starvedWatchdogs(facts(2000, { self: gamma })), []);
  assert.deepEqual(starvedWatchdogs(facts(3000, { self: gamma })), [gamma], "the gap outlasts its timeout");
  assert.deepEqual(starvedWatchdogs(facts(3000)), [], "it has a majority without alpha");
  const walled = facts(FITS, { blocked: [{ from: alpha, to: gamma }], configurations: voters(alpha, gamma) });
  assert.match(
    hazardOf(walled, [])!,
    /^the watchdog might reset gamma .* blocked from alpha to gamma; check/,
  );
  const aside = facts(FITS, { self: gamma, blocked: [{ from: gamma, to: beta }], leader: alpha });
  assert.equal(hazardOf(aside, []), null, "it reaches the leader");
  assert.match(hazardOf(stalled, [])!, /gamma gets nothing committed; check the firewalls .* disks$/);
});

/** Every node has an outlet, and the groups accept `accepts`. */
function fenced(accepts: GroupSpec["accepts"], ...nodes: NodeId[]) {
  const base = document({ groups: groups.map((group) => ({ ...group, accepts })) });
  const made = scene("beta", base);
  const powered = base.nodes.map((node) => ({ ...node, power: [[{ device: "pdu", outlet: node.name }]] }));
  made.world.ledger.level = 3;
  made.world.ledger.document = {
    ...base,
    devices: [],
    nodes: powered.filter(({ name }) => nodes.includes(name)),
  };
  return made;
}

test("H5: a pair's node does not restart if its peer's patience may end first", () => {
  const { world, facts } = fenced(["released", "fenced"], alpha, beta);
  const pair = { configurations: voters(alpha, beta), hearsPeer: true };
  assert.equal(hazardOf(facts(7000, pair), []), null);
  assert.match(hazardOf(facts(8000, pair), [])!, /^another node might switch alpha off .* check the disks/);
  assert.equal(mayBeShot(facts(30, { ...pair, commits: false }), []), false, "it can load a new file");
  assert.equal(mayBeShot(facts(31, { ...pair, commits: false }), []), true, "it cannot announce");
  world.done({ type: "maintain", group: null, on: true, by: "test" });
  assert.equal(mayBeShot(facts(8000, pair), []), false);
});

test("H5: nor does a holder whose successor would have to switch it off", () => {
  const { facts } = fenced(["released", "fenced"], alpha, beta, gamma);
  assert.equal(mayBeShot(facts(FITS, { blocked: [{ from: alpha, to: gamma }] }), []), false, "it is heard");
  assert.equal(mayBeShot(facts(8000), []), true);
  assert.equal(mayBeShot(facts(FITS, { commits: false }), []), true, "only its own streams may be cut");
  assert.equal(
    mayBeShot(facts(FITS, { commits: false, serves: false }), []),
    false,
    "it can load a new file",
  );
  assert.equal(mayBeShot(facts(8000), [{ group: web, to: gamma }]), false);
  assert.equal(mayBeShot(facts(8000, { self: gamma }), []), false, "it holds nothing");
  assert.equal(mayBeShot(fenced(["released", "guard", "fenced"], alpha, beta, gamma).facts(8000), []), false);
});

test("H3: a node that has announced its restart is the last choice for a vacant group", () => {
  const world = readyWorld(document({ groups: [groupSpec("web", 100, { prefers: prefer(alpha) })] }));
  const placed = (alive: RestartFacts["alive"] = () => true) => place(world.ledger, web, { alive });
  world.done({ type: "restart", node: alpha, requestId: "r1", by: "root" });
  assert.deepEqual(placed().to, session("alpha"), "that restart has failed");
  world.done({ type: "acquire", ...turnOf(alpha), ttl: 10_000 });
  assert.deepEqual(placed().to, session("beta"));
  assert.match(placed().reason, /alpha, better placed, is restarting$/);
  assert.deepEqual(placed(({ node }) => node === alpha).to, session("alpha"));
});

test("H3: a restart is refused if the next process could not release a group that needs a hard proof", () => {
  const { facts } = fenced(["released", "rebooted"], alpha, beta, gamma);
  const walled = { blocked: [{ from: gamma, to: alpha }] };
  assert.match(
    hazardOf(facts(1, walled), [])!,
    /^web would be orphaned, .* from gamma to alpha; .*standby alpha` first$/,
  );
  assert.match(
    hazardOf(facts(1, { commits: false }), [])!,
    /^web would be orphaned, because alpha gets nothing/,
  );
  assert.equal(hazardOf(facts(1, { commits: false, ...without(gamma) }), []), null, "nobody could take it");
  assert.equal(hazardOf(scene("beta").facts(1, walled), []), null, "its guard is proof enough");
});

test("H3: no group moves to a node that is heard, but does not answer over its streams", () => {
  const { facts } = scene("gamma");
  assert.deepEqual(planRestart(facts(TIGHT, { answering: [gamma] })).moves, [{ group: web, to: gamma }]);
  assert.match(
    costOf(facts(TIGHT, { answering: [] })),
    /cannot move \(beta does not answer on the peer port, gamma/,
  );
});

test("H3: a holder that does not vote has no jeopardy, and needs both voters of a pair", () => {
  const base = document({
    groups: groups.map((group) => ({ ...group, accepts: ["released", "fenced"] as const })),
  });
  const { world, facts } = scene("gamma", base);
  world.ledger.document = {
    ...base,
    nodes: base.nodes.map((node) => ({ ...node, voter: node.name !== gamma })),
  };
  const pair = { configurations: voters(alpha, beta), isArbitrated: true };
  assert.deepEqual(planRestart(facts(TIGHT, pair)).dependent, [db]);
  assert.deepEqual(planRestart(facts(TIGHT, { ...pair, answering: [gamma] })).moves, []);
});

test("H2: one slow measurement does not count, two do, and a lost majority ends the measuring", async () => {
  const typical = (...times: (number | null)[]) => typicalOf(async () => times.shift() as number | null);
  assert.equal(await typical(900, 8, 10), 10);
  assert.equal(await typical(900, 8, 700), 700);
  assert.equal(await typical(8, null), null);
});
