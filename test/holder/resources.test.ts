import assert from "node:assert/strict";
import { test } from "node:test";
import { type Cause, PHRASES } from "../../consensus/ledger/causes.ts";
import { movedDisk } from "../../consensus/ledger/disks.ts";
import { currentSession } from "../../consensus/ledger/query.ts";
import { openRound } from "../../consensus/ledger/rounds.ts";
import { groupName } from "../../consensus/ledger/types.ts";
import { disksTakenFrom } from "../../daemon/resources/takendisks.ts";
import { groupWithFailure } from "../../services/handover.ts";
import { place } from "../../services/placement/place.ts";
import { leftActiveWarnings } from "../../services/placement/verdicts.ts";
import { resourcesIn } from "../../services/resources.ts";
import { groupWith } from "../services/resources/documents.ts";
import { fails, phaseOf } from "./serving.ts";
import { SELF, spec, TTL, World } from "./world.ts";

const { "found-active": FOUND_ACTIVE, "not-probed": NOT_PROBED } = PHRASES;

function serving(more = ""): World {
  const { members } = groupWith(`{ocf: my:volume}, {ocf: my:disk, ${more}}, {command: [web], name: app}`);
  const world = new World();
  world.commit({ type: "raise-level", to: 3, by: "" });
  world.configure(spec("web", { members }));
  world.start();
  world.contact();
  assert.equal(currentSession(world.ledger, SELF)?.ready?.unfit?.[0]?.reason, NOT_PROBED);
  world.feed({
    type: "foreign",
    findings: [],
    probed: new Set(resourcesIn(world.ledger.document!).map(({ key }) => key)),
  });
  world.grant();
  world.pass(TTL);
  world.told();
  return world;
}

function steps(world: World): string {
  world.pass(10 * TTL);
  return world
    .told()
    .flatMap((line) => /^(start|stop|kill)\b.*(volume|disk|app)/.exec(line)?.slice(1) ?? [])
    .join(" ");
}

test("X2: a resource restarts only after the services that follow it have stopped", () => {
  const world = serving();
  world.exit("web", "volume");
  assert.equal(steps(world), "stop app stop disk start volume start disk start app");
  assert.equal(phaseOf(world), "running");
});

test("X1: a resource that has failed under maintenance restarts at its end, also after a handover", () => {
  const world = serving();
  world.commit({ type: "maintain", group: null, on: true, by: "root" });
  assert.equal(groupWithFailure(world.holding), undefined);
  world.exit("web", "disk");
  assert.equal(groupWithFailure(world.holding), "web");
  world.machine.services.set("web.disk", world.machine.services.get("web.app")!); // started by hand
  world.echo();
  world.handOver();
  world.contact();
  assert.doesNotMatch(steps(world), /stop|kill/);
  assert.equal(groupWithFailure(world.holding), "web");
  world.commit({ type: "maintain", group: null, on: false, by: "root" });
  assert.equal(steps(world), "stop app start disk start app");
  assert.equal(groupWithFailure(world.holding), undefined);
});

test("X2: the same holds after a failed check", () => {
  const world = serving("check: {command: [test], every: 200ms, timeout: 100ms, failures: 1}");
  world.ending = fails("check");
  assert.match(steps(world), /^stop app stop disk start disk start app/);
});

test("X2: a resource is not restarted under a service that cannot be stopped", () => {
  const world = serving();
  world.ending = ({ type }) => ({ ok: type !== "stop-service" && type !== "kill-service", detail: "" });
  world.exit("web", "disk");
  assert.doesNotMatch(steps(world), /start|disk|volume/);
  assert.deepEqual([phaseOf(world), world.lease().state], ["stop-failed", "held"]);
});

test("a shutdown stops what is before a command that cannot be stopped, but not before such a resource", () => {
  for (const [stuck, expected] of [
    ["app", /stop disk.*stop volume/],
    ["disk", /^(?!.*volume).*stop disk/],
  ] as const) {
    const world = serving();
    world.ending = (action) => ({ ok: !("member" in action) || action.member !== stuck, detail: "" });
    world.feed({ type: "shutdown" });
    assert.match(steps(world), expected);
    assert.equal(world.lease().state, "held");
  }
});

test("a lasting fault gives the group up without a restart", () => {
  const world = serving();
  world.exit("web", "disk", "status 5", false, "wrong-here");
  assert.equal(steps(world), "stop app stop disk stop volume");
  assert.ok(world.lease().failures.has(SELF));
});

test("X3: a disk that is added to a running group waits for the other nodes' probes", () => {
  const world = serving();
  const session = world.other();
  const wanted = groupWith("{filesystem: /dev/sdb, at: /srv/disk}");
  world.configure(wanted);
  for (const reason of [NOT_PROBED, `web.disk ${FOUND_ACTIVE}`, null]) {
    assert.deepEqual([steps(world), phaseOf(world)], ["", "running"]);
    const unfit = reason === null ? [] : [{ group: wanted.name, reason }];
    world.commit({ type: "ready", session, revision: world.ledger.revision, guard: true, reason: "", unfit });
  }
  assert.equal(steps(world), "stop app stop disk stop volume start disk");
});

test("X3: a member that was active before a restart is reported as such until it has been probed", () => {
  const world = serving();
  const text = `web.disk ${FOUND_ACTIVE}`;
  world.feed({
    type: "foreign",
    findings: [{ group: spec("web").name, text, cause: "found-active" }],
    probed: new Set(),
  });
  world.pass(TTL);
  assert.equal(currentSession(world.ledger, SELF)?.ready?.unfit?.[0]?.reason, text);
});

test("X3: a daemon that crashes during that wait goes on waiting", () => {
  const world = serving();
  const session = world.other();
  const wanted = groupWith("{ocf: my:volume}, {filesystem: /dev/sdb, at: /srv/new}");
  const isMounted = () => [...world.machine.services.keys()].some((name) => name.endsWith("new"));
  world.configure(wanted);
  world.restart();
  world.contact();
  for (const reason of [NOT_PROBED, `web.new ${FOUND_ACTIVE}`, null]) {
    world.pass(10 * TTL);
    assert.deepEqual([isMounted(), world.lease().holder], [false, world.session]);
    const unfit = reason === null ? [] : [{ group: wanted.name, reason }];
    world.commit({ type: "ready", session, revision: world.ledger.revision, guard: true, reason: "", unfit });
  }
  world.pass(10 * TTL);
  assert.deepEqual([isMounted(), phaseOf(world)], [true, "running"]);
});

test("X3: that wait outlasts the daemon that has found the disk active", () => {
  const world = serving();
  world.commit({ type: "raise-level", to: 4, by: "" });
  const session = world.other();
  const wanted = groupWith("{filesystem: /dev/sdb, at: /srv/disk}");
  world.configure(wanted);
  const unfit = [{ group: wanted.name, reason: "no", cause: "found-active" }] as const;
  world.commit({ type: "ready", session, revision: world.ledger.revision, guard: true, reason: "", unfit });
  world.commit({ type: "suspect", session, reason: "" });
  const { index: suspectIndex, term } = currentSession(world.ledger, session.node)!.suspect!;
  world.commit({ type: "expire", session, suspectIndex, term, evidence: "" });
  assert.deepEqual([currentSession(world.ledger, session.node), steps(world)], [null, ""]);
  const { node, incarnation } = session;
  world.commit({
    type: "prove-stop",
    node,
    incarnation,
    kind: "fenced",
    by: SELF,
    evidence: "",
    attempts: [],
  });
  assert.match(steps(world), /stop volume$/);
});

/** A vacant group with a disk at level 3, where a leader of 0.5.0 may grant it early. */
function underOlderLeader() {
  const world = new World();
  const wanted = groupWith("{filesystem: /dev/sdb, at: /srv/disk}");
  world.commit({ type: "raise-level", to: 3, by: "" });
  world.configure(wanted);
  world.start();
  world.contact();
  const probed = new Set(resourcesIn(world.ledger.document!).map(({ key }) => key));
  world.feed({ type: "foreign", findings: [], probed });
  const session = world.other();
  const report = (...reasons: string[]) => {
    const unfit = reasons.map((reason) => ({ group: wanted.name, reason }));
    world.commit({ type: "ready", session, revision: world.ledger.revision, guard: true, reason: "", unfit });
  };
  return { world, session, report };
}

test("X3: a new group that is granted before another node's probe does not start until that has ended", () => {
  const { world, report } = underOlderLeader();
  report(NOT_PROBED);
  world.grant();
  assert.equal(steps(world), "");
  report(`web.disk ${FOUND_ACTIVE}`);
  assert.equal(steps(world), "");
  report();
  assert.equal(steps(world), "start disk");
});

test("X3: a group that is granted after the end of the daemon that found it active does not start", () => {
  const { world, session, report } = underOlderLeader();
  report();
  world.grant();
  assert.equal(steps(world), "start disk");
  world.commit({ type: "want", group: spec("web").name, running: false, by: "root" });
  assert.deepEqual([steps(world), world.lease().state], ["stop disk", "vacant"]);
  report(`web.disk ${FOUND_ACTIVE}`);
  world.commit({ type: "suspect", session, reason: "" });
  const { index: suspectIndex, term } = currentSession(world.ledger, session.node)!.suspect!;
  world.commit({ type: "expire", session, suspectIndex, term, evidence: "" });
  world.commit({ type: "want", group: spec("web").name, running: true, by: "root" });
  world.grant();
  assert.equal(steps(world), "");
  const proof = { kind: "operator", by: SELF, evidence: "", attempts: [] } as const;
  world.commit({ type: "prove-stop", node: session.node, incarnation: session.incarnation, ...proof });
  assert.equal(steps(world), "start disk");
});

/** A holder at level 4 beside one other node, with the means to answer its rounds. */
function withRounds(members: string, more = "") {
  const world = new World();
  const wanted = groupWith(members, more);
  world.commit({ type: "raise-level", to: 4, by: "" });
  world.configure(wanted);
  world.start();
  world.contact();
  const session = world.other();
  const round = () => openRound(world.ledger, wanted.name);
  const answerHere = () => {
    const probed = new Set(resourcesIn(world.ledger.document!).map(({ key }) => key));
    world.feed({ type: "foreign", findings: [], probed, answered: [round() ?? []].flat() });
  };
  const answerThere = (cause?: Cause, answered = round()) => {
    const unfit = cause === undefined ? [] : [{ group: wanted.name, reason: "it hangs", cause }];
    const { revision } = world.ledger;
    const rounds = answered && { answered: [answered] };
    world.commit({ type: "ready", session, revision, guard: true, reason: "", unfit, ...rounds });
  };
  const answer = () => {
    answerHere();
    answerThere();
    return steps(world);
  };
  answer();
  world.grant();
  assert.equal(steps(world), "");
  return { world, session, round, answerHere, answerThere, answer };
}

test("X9: a start waits for a probe of each live node that began after the holder asked", () => {
  const { world, session, round, answerHere, answerThere } = withRounds("{ocf: my:volume}, {ocf: my:disk}");
  answerHere();
  answerThere(undefined, { ...round()!, id: "an earlier one" });
  assert.equal(steps(world), "");
  assert.match(leftActiveWarnings(world.ledger).join(), new RegExp(`when ${session.node} has probed`));
  answerThere();
  assert.equal(steps(world), "start volume start disk");
  assert.equal(round(), undefined);
});

test("a long start reports the step at which it stands, not the wait for the probes", () => {
  const { world, answer } = withRounds("{ocf: my:disk}");
  const reasonLater = () => {
    world.pass(5000);
    return world.lease().report?.reason ?? "";
  };
  assert.match(reasonLater(), /^waiting until every live node/);
  world.ending = ({ type }) => (type === "start-service" ? "never" : { ok: true, detail: "" });
  answer();
  assert.equal(reasonLater(), "starting disk");
});

test("X9: so does the first start of a group that has only a unit", () => {
  assert.equal(withRounds("{unit: app.service}", "proofs: hard").answer(), "start app");
});

test("X9: after a probe that fails, a holder that has started nothing gives the lease back", () => {
  for (const cause of ["not-clear", "found-active"] as const) {
    const { world, session, answerHere, answerThere } = withRounds("{ocf: my:disk}");
    answerHere();
    answerThere(cause);
    assert.deepEqual([steps(world), world.lease().state, world.lease().failures.size], ["", "vacant", 0]);
    const { reason } = place(world.ledger, world.lease().group, { alive: () => true });
    assert.match(reason, new RegExp(`must wait, because .*on ${session.node}`));
  }
});

test("X9: a start also waits for a witness, and its objection keeps the group from every node", () => {
  const { world, session, answerHere, answerThere } = withRounds("{ocf: my:disk}");
  const before = world.ledger.document!;
  const nodes = before.nodes.map((node) =>
    node.name === session.node ? { ...node, role: "witness" as const } : node,
  );
  const baseRevision = world.ledger.revision;
  world.commit({ type: "configure", baseRevision, document: { ...before, nodes }, by: "", note: "" });
  assert.equal(world.ledger.revision, baseRevision + 1);
  answerHere();
  assert.equal(steps(world), "");
  answerThere("found-active");
  world.expire(session);
  assert.match(place(world.ledger, world.lease().group, { alive: () => true }).reason, /must wait, because/);
});

test("X8: a lease stays hard after its group has dropped an image, or an agent that names no disk", () => {
  for (const member of ["{filesystem: /srv/image, at: /srv/data}", "{ocf: my:disk}"]) {
    const { world, answer } = withRounds(member);
    answer();
    world.ending = ({ type }) => (type.endsWith("-service") ? "never" : { ok: true, detail: "" });
    world.configure(groupWith("{command: [sleep]}"));
    steps(world);
    world.expire();
    assert.equal(world.lease().state, "orphaned", member);
  }
});

test("X8: a dropped image or link stays its holder's until the release", () => {
  const image = "{filesystem: /srv/image, at: /srv/data}";
  const { world } = withRounds(image);
  const other = { ...groupWith(image), name: groupName("db") };
  const without = groupWith("{command: [sleep]}");
  const current = world.ledger.document!;
  assert.equal(movedDisk(world.lease(), current, { ...current, groups: [without, other] }, true)?.to, "db");
  world.configure(without, other);
  assert.deepEqual(disksTakenFrom(world.ledger, other.name), [{ group: "web", disk: "/srv/image" }]);
});

test("X9: a node that cannot unmount says why, and objects if it is confirmed as off by mistake", () => {
  const { world, session, answer } = withRounds("{ocf: my:disk}");
  answer();
  world.ending = ({ type }) => (/^(stop|kill)-service/.test(type) ? "never" : { ok: true, detail: "" });
  world.move();
  steps(world);
  world.feed({ type: "service-trouble", group: world.lease().group, member: "disk", text: "busy by sh" });
  steps(world);
  assert.match(world.lease().report?.reason ?? "", /; busy by sh$/);
  world.expire();
  const { node, incarnation } = world.session;
  world.commit({
    type: "prove-stop",
    node,
    incarnation,
    kind: "operator",
    by: session.node,
    evidence: "root",
    attempts: [],
  });
  world.grant("web", session);
  world.session = { ...world.session, number: 2 };
  world.contact();
  steps(world);
  assert.match(
    currentSession(world.ledger, SELF)?.ready?.unfit?.[0]?.reason ?? "",
    /web.disk .*leasehold stop web/,
  );
  world.expire();
  assert.match(leftActiveWarnings(world.ledger).join(), /no node may start web/, "also without its daemon");
});

test("X9: a holder that has started a member waits, and all nodes probe again afterwards", () => {
  const { world, session, answerHere, answerThere, answer } = withRounds("{ocf: my:volume}, {ocf: my:disk}");
  answer();
  world.exit("web", "disk");
  assert.equal(steps(world), "");
  answerHere();
  answerThere("not-clear");
  assert.deepEqual([steps(world), world.lease().state], ["", "held"]);
  assert.match(leftActiveWarnings(world.ledger).join(), new RegExp(`on ${session.node}, it hangs`));
  answerThere();
  assert.equal(steps(world), "");
  assert.equal(answer(), "start disk");
});

test("X9: a node whose session has ended is not waited for", () => {
  const { world, session, answerHere } = withRounds("{ocf: my:disk}");
  answerHere();
  world.commit({ type: "suspect", session, reason: "" });
  assert.equal(steps(world), "");
  const { index: suspectIndex, term } = currentSession(world.ledger, session.node)!.suspect!;
  world.commit({ type: "expire", session, suspectIndex, term, evidence: "" });
  assert.equal(steps(world), "start disk");
});

test("X9: a restart at the end of maintenance has a round of its own", () => {
  const { world, answer } = withRounds("{ocf: my:disk}");
  assert.equal(answer(), "start disk");
  world.commit({ type: "maintain", group: null, on: true, by: "root" });
  world.exit("web", "disk");
  world.commit({ type: "maintain", group: null, on: false, by: "root" });
  assert.equal(steps(world), "");
  assert.equal(answer(), "start disk");
});

test("X3: at level 4 that wait follows the cause, and not the text", () => {
  const world = serving();
  world.commit({ type: "raise-level", to: 4, by: "" });
  const session = world.other();
  const wanted = groupWith("{filesystem: /dev/sdb, at: /srv/disk}");
  world.configure(wanted);
  for (const [reason, cause] of [
    ["no", "not-probed"],
    ["no", "found-active"],
    [FOUND_ACTIVE, "other"],
  ] as const) {
    assert.equal(steps(world), "");
    const unfit = [{ group: wanted.name, reason, cause }];
    world.commit({ type: "ready", session, revision: world.ledger.revision, guard: true, reason: "", unfit });
  }
  assert.match(steps(world), /stop volume$/);
});

test("G14: the guard is no proof while a stop fails for work that is out of its reach", () => {
  for (const [cause, state] of [
    ["found-active", "orphaned"],
    ["other", "vacant"],
  ] as const) {
    const { world } = withRounds("{command: [web]}");
    steps(world);
    world.ending = ({ type }) => ({ ok: !/^(stop|kill)-service/.test(type), detail: "", cause });
    world.move();
    steps(world);
    world.expire();
    assert.equal(world.lease().state, state);
  }
});

test("G14: nor is it a proof while a script is left to an operator under maintenance", () => {
  const { world } = withRounds("{lsb: worker}, {command: [web], name: server}");
  steps(world);
  world.commit({ type: "maintain", group: null, on: true, by: "root" });
  for (const member of ["server", "worker"]) {
    world.exit("web", member);
    world.pass(5000);
  }
  assert.notEqual(world.ledger.document?.groups[0]?.proofs, "hard");
  world.expire();
  assert.equal(world.lease().state, "orphaned");
});

test("G14: the guard is no proof after a command has been refused under maintenance", () => {
  const { world } = withRounds("{lsb: worker}, {command: [web], name: server}");
  steps(world);
  world.commit({ type: "maintain", group: null, on: true, by: "root" });
  world.exit("web", "server", "it has tmux run a program", false, "unguarded");
  world.pass(5000);
  world.expire();
  assert.equal(world.lease().state, "orphaned");
});

test("X3: a node reports no member as active while its own orphaned lease stands for it", () => {
  const { world, answer } = withRounds("{ocf: my:disk}");
  answer();
  world.ending = ({ type }) => (type.endsWith("-service") ? "never" : { ok: true, detail: "" });
  world.pass(TTL + 20, false);
  world.expire();
  world.session = { ...world.session, number: 2 };
  world.contact();
  world.pass(TTL);
  assert.deepEqual([world.lease().state, world.ledger.active], ["orphaned", []]);
});
