/** The record of the one node on which a stopped group's disks are free (X11). */
import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { test } from "node:test";
import { logIndex } from "../../consensus/core/types.ts";
import { activeFault, freeRecordOf } from "../../consensus/ledger/activemembers.ts";
import { nodeForFreeDisks } from "../../consensus/ledger/freedisks.ts";
import { groupName, incarnation, type SessionId, type Unfit } from "../../consensus/ledger/types.ts";
import { FreeDisks } from "../../daemon/resources/freedisks.ts";
import { decodeLedger, encodeLedger } from "../../proto/codec.ts";
import { probeObjection } from "../../services/placement/verdicts.ts";
import { groupWith } from "../services/resources/documents.ts";
import { alpha, beta, document, session, World } from "./world.ts";

const spec = groupWith("{filesystem: /dev/sdb, at: /srv/data}");
const group = spec.name;
const [a, b, c] = [session("alpha"), session("beta"), session("gamma")];
const ACTIVE: Unfit = { group, reason: "mounted", cause: "found-active" };

function stoppedGroup() {
  const world = new World();
  const { ledger } = world;
  world.done({ type: "raise-level", to: 4, by: "" });
  world.configure(document({ groups: [spec] }));
  world.join(a, b, c);
  const ready = (session: SessionId, more: object) =>
    world.entry({ type: "ready", session, revision: ledger.revision, guard: true, reason: "", ...more });
  ready(a, { disks: [{ group, name: "/dev/sdb", fileSystem: "ext4 1111", medium: "", chosen: true }] });
  const daemons = new Map([a, b, c].map((id) => [id, new FreeDisks(ledger, id.node, 1)]));
  let now = 0;
  /** Lets each daemon propose, and names those that free the disk then. */
  const freeOn = (): string[] => {
    now += 1000;
    for (const daemon of daemons.values()) for (const command of daemon.follow(now)) world.entry(command);
    return [...daemons].flatMap(([{ node }, daemon]) => (daemon.isFree(group) ? node : []));
  };
  const answer = (id: SessionId, unfit: Unfit[] = [], round = daemons.get(id)!.roundOf(group)) =>
    ready(id, { unfit, answered: [{ group, id: round }] });
  const want = (running: boolean) => world.done({ type: "want", group, running, by: "" });
  const standby = (on: boolean) => world.done({ type: "standby", node: alpha, on, by: "" });
  const objection = () => probeObjection(ledger, spec, beta, () => true);
  assert.deepEqual(freeOn(), []);
  want(false);
  assert.deepEqual(freeOn(), [alpha]);
  return { world, ledger, daemons, freeOn, ready, answer, want, standby, objection };
}

test("X11: a free disk passes to the next node only after a probe under the reservation, and stays there", async () => {
  const { world, ledger, daemons, freeOn, ready, answer, standby } = stoppedGroup();
  standby(true);
  assert.deepEqual(freeOn(), []);
  ready(a, { reason: "an earlier probe" });
  answer(a, [{ group, reason: "no answer", cause: "not-clear" }]);
  assert.deepEqual(freeOn(), []);
  answer(a);
  assert.deepEqual(freeOn(), [beta]);
  standby(false);
  assert.deepEqual(freeOn(), [beta]);
  daemons.get(b)!.leave();
  freeOn();
  answer(b);
  world.expire(b);
  assert.deepEqual(freeOn(), [], "nor does a shutdown pass it back");
  assert.deepEqual((await decodeLedger(Readable.from(encodeLedger(ledger)))).leases, ledger.leases);
});

test("X11: a node whose probe finds a repair keeps the disk", () => {
  const { freeOn, answer, standby } = stoppedGroup();
  standby(true);
  freeOn();
  answer(a, [ACTIVE]);
  assert.deepEqual(freeOn(), [alpha]);
});

test("X11: a start waits for the free disk, and a late answer ends no later record", () => {
  const { daemons, freeOn, answer, want, objection } = stoppedGroup();
  want(true);
  assert.deepEqual(freeOn(), []);
  const first = daemons.get(a)!.roundOf(group);
  want(false);
  assert.deepEqual(freeOn(), [alpha]);
  answer(a, [], first);
  want(true);
  freeOn();
  assert.match(objection() ?? "", /waits until alpha has reserved the disks again/);
  answer(a);
  assert.equal(objection(), null);
});

test("X11: a node that is lost with the free disk holds the group back until it is proven off", async () => {
  const { world, ledger, daemons, freeOn, want, objection } = stoppedGroup();
  const renamed = document({ groups: [{ ...spec, members: [] }] });
  assert.equal(activeFault(ledger, renamed, { force: false }), null);
  daemons.delete(a);
  world.expire(a);
  assert.deepEqual(freeOn(), []);
  want(true);
  assert.match(objection() ?? "", /free for work by hand on alpha .*leasehold fence confirm alpha/);
  assert.match(activeFault(ledger, renamed) ?? "", /must keep its name/);
  assert.deepEqual((await decodeLedger(Readable.from(encodeLedger(ledger)))).active, ledger.active);
  const proof = { node: alpha, incarnation: incarnation(1), by: beta, evidence: "", attempts: [] };
  world.done({ type: "prove-stop", kind: "operator", ...proof });
  assert.equal(objection(), null);
});

test("X11: a proof counts also for an incarnation that has outlived an earlier one", () => {
  const { world, ledger, daemons, want, objection } = stoppedGroup();
  const proof = { node: alpha, incarnation: incarnation(1), by: beta, evidence: "", attempts: [] };
  ledger.stops.push({ ...proof, kind: "operator", index: logIndex(1), at: 0 });
  daemons.delete(a);
  world.expire(a);
  want(true);
  assert.notEqual(objection(), null);
  world.done({ type: "prove-stop", kind: "fenced", ...proof });
  assert.equal(objection(), null);
  world.refused({ type: "prove-stop", kind: "fenced", ...proof }, "duplicate");
});

test("X11: the node with the free disk neither leaves nor becomes a witness", () => {
  const { ledger } = stoppedGroup();
  const [first, ...others] = ledger.document!.nodes;
  for (const nodes of [others, [{ ...first!, role: "witness" as const }, ...others]])
    assert.match(activeFault(ledger, { ...ledger.document!, nodes }) ?? "", /leasehold standby alpha/);
});

test("X11: the record of a holder that is lost under maintenance keeps no successor from fencing it", () => {
  const { world, ledger, daemons, freeOn, answer, want, objection } = stoppedGroup();
  want(true);
  freeOn();
  answer(a);
  world.give(a, group);
  world.done({ type: "maintain", group, on: true, by: "" });
  assert.deepEqual(freeOn(), [alpha]);
  daemons.delete(a);
  world.expire(a);
  world.done({ type: "maintain", group, on: false, by: "" });
  assert.deepEqual([ledger.leases.get(group)?.state, objection()], ["orphaned", null]);
});

test("X11: a disk that a silent node has reported is free nowhere, and none is awaited", () => {
  const { world, ledger, ready } = stoppedGroup();
  ready(b, { unfit: [ACTIVE] });
  world.expire(b);
  assert.equal(nodeForFreeDisks(ledger, world.lease(group)), null);
});

test("X11: a group that has lost its disk has no free node", () => {
  const { world, ledger, freeOn } = stoppedGroup();
  world.configure(document({ groups: [groupWith("{command: [serve]}")] }));
  assert.deepEqual([freeOn(), ledger.active], [[], []]);
});

test("X11: a daemon that stops gives the disk back, and the next one needs a record of its own", () => {
  const { world, ledger, daemons, freeOn, answer, standby } = stoppedGroup();
  const next = session("alpha", 2);
  daemons.delete(a);
  daemons.set(next, new FreeDisks(ledger, alpha, 2));
  world.join(next);
  assert.ok(!daemons.get(next)!.isFree(group));
  assert.deepEqual(freeOn(), [alpha]);
  daemons.get(next)!.leave();
  assert.deepEqual(freeOn(), []);
  answer(next);
  assert.equal(freeRecordOf(ledger, group), undefined);
  world.expire(next);
  assert.deepEqual(freeOn(), [], "no shutdown passes it on");
  standby(true);
  assert.deepEqual(freeOn(), [beta]);
});

/** The group's disk is new, and each node has seen it. */
function newDisk() {
  const world = new World();
  const { ledger } = world;
  world.done({ type: "raise-level", to: 4, by: "" });
  world.configure(document({ groups: [spec] }));
  world.join(a, b, c);
  const ready = (session: SessionId, more: object = {}) => {
    const disks = [{ group, name: "/dev/sdb", fileSystem: "", medium: "", ...more }];
    world.done({ type: "ready", session, revision: ledger.revision, guard: true, reason: "", disks });
  };
  for (const each of [a, b, c]) ready(each);
  return { world, ledger, ready, objection: () => probeObjection(ledger, spec, alpha, () => true) };
}

test("X11: a first mount waits for a node that has fallen silent since it saw the disk", async () => {
  const { world, ledger, ready, objection } = newDisk();
  assert.equal(objection(), null);
  world.expire(c);
  assert.match(objection() ?? "", /may have been in use on gamma .*fence confirm gamma/);
  assert.deepEqual((await decodeLedger(Readable.from(encodeLedger(ledger)))).active, ledger.active);
  const next = { ...c, incarnation: incarnation(2) };
  world.open(next);
  ready(next);
  assert.equal(objection(), null);
});

test("X11: so it does if that node's next daemon ends before its first probe", () => {
  const { world, objection } = newDisk();
  const next = { ...c, incarnation: incarnation(2) };
  world.open(next);
  world.expire(next);
  assert.match(objection() ?? "", /may have been in use on gamma/);
});

test("X11: and if the disk's name has meant nothing there yet", () => {
  const { world, objection } = newDisk();
  world.ready(c);
  world.expire(c);
  assert.match(objection() ?? "", /may have been in use on gamma/);
});

test("X11: once the disk has its record, a silent node holds nothing up", () => {
  const { world, ready, objection } = newDisk();
  ready(a, { fileSystem: "ext4 1111", chosen: true });
  world.expire(c);
  assert.equal(objection(), null);
});

test("X3: a new member waits for a node whose session ends before a probe has cleared it", async () => {
  const ofUnit = groupWith("{unit: db.service}", "proofs: hard");
  const doubts = ["not-probed", "not-clear"] as const;
  for (const said of [null, ...doubts, "clear"] as const) {
    const world = new World();
    const { ledger } = world;
    world.done({ type: "raise-level", to: 4, by: "" });
    world.configure(document({ groups: [] }));
    world.join(a, b, c);
    world.configure(document({ groups: [ofUnit] }));
    for (const each of [a, b]) world.ready(each);
    const unfit = doubts.flatMap((cause) => (cause === said ? { group, reason: cause, cause } : []));
    if (said !== null) world.done({ type: "ready", session: c, revision: 2, guard: true, reason: "", unfit });
    assert.deepEqual((await decodeLedger(Readable.from(encodeLedger(ledger)))).sessions, ledger.sessions);
    world.expire(c);
    const objection = probeObjection(ledger, ofUnit, alpha, () => true) ?? "";
    assert.equal(/may have been in use on gamma/.test(objection), said !== "clear", `${said}`);
  }
});

test("X3: so it does as soon as such a node shuts down", () => {
  const ofUnit = groupWith("{unit: db.service}", "proofs: hard");
  for (const cause of ["not-probed", "not-clear", null] as const) {
    const world = new World();
    world.done({ type: "raise-level", to: 4, by: "" });
    world.configure(document({ groups: [] }));
    world.join(a, b, c);
    world.configure(document({ groups: [ofUnit] }));
    for (const each of [a, b]) world.ready(each);
    const unfit = cause === null ? [] : [{ group, reason: cause, cause }];
    world.done({ type: "ready", session: c, revision: 2, guard: true, reason: "", unfit, leaving: true });
    const isHeldBack = world.ledger.active.some(({ node }) => node === c.node);
    const objection = probeObjection(world.ledger, ofUnit, alpha, () => true);
    assert.deepEqual([isHeldBack, objection !== null], [cause !== null, cause !== null], `${cause}`);
  }
});

test("X11: a witness may see a new disk too", () => {
  const { world, objection } = newDisk();
  const nodes = document().nodes.map((node) =>
    node.name === c.node ? { ...node, role: "witness" as const } : node,
  );
  world.configure(document({ groups: [spec], nodes }));
  for (const each of [a, b, c]) world.ready(each);
  world.expire(c);
  assert.match(objection() ?? "", /may have been in use on gamma/);
});

test("X11: a holder that is lost before its first mount gets a successor, whose proof ends that doubt", () => {
  const { world, ledger, objection } = newDisk();
  world.give(c);
  world.expire(c);
  assert.deepEqual([world.lease().state, ledger.active.length, objection()], ["orphaned", 1, null]);
  const { node, incarnation } = c;
  world.done({
    type: "prove-stop",
    node,
    incarnation,
    kind: "fenced",
    by: alpha,
    evidence: "",
    attempts: [],
  });
  assert.deepEqual([world.lease().state, ledger.active], ["vacant", []]);
});

test("X11: two such holders do not keep each other's group from its successor, only from its grant", () => {
  const { world, ledger, objection } = newDisk();
  const other = { ...groupWith("{filesystem: /dev/sdc, at: /srv/mail}"), name: groupName("mail") };
  world.configure(document({ groups: [spec, other] }));
  for (const session of [a, b, c]) {
    const disks = [spec, other].map(({ name }, i) => ({
      group: name,
      name: `/dev/sd${"bc"[i]}`,
      fileSystem: "",
      medium: "",
    }));
    world.done({ type: "ready", session, revision: ledger.revision, guard: true, reason: "", disks });
  }
  world.give(c);
  world.give(b, other.name);
  for (const each of [b, c]) world.expire(each);
  assert.deepEqual([objection(), probeObjection(ledger, other, alpha, () => true)], [null, null]);
  const { node, incarnation } = c;
  world.done({
    type: "prove-stop",
    node,
    incarnation,
    kind: "fenced",
    by: alpha,
    evidence: "",
    attempts: [],
  });
  assert.match(objection() ?? "", /may have been in use on beta/);
});
