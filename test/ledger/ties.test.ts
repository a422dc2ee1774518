/** A disk that no member names keeps groups from the nodes that can reach it (X12). */
import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { test } from "node:test";
import { activeFault } from "../../consensus/ledger/activemembers.ts";
import {
  ANYWHERE,
  isTiedElsewhere,
  type Mounts,
  newProgramFault,
  tieAgainst,
  tieWarnings,
} from "../../consensus/ledger/ties.ts";
import type { ClusterDocument, GroupName, GroupSpec, SessionId } from "../../consensus/ledger/types.ts";
import { decodeLedger, encodeLedger } from "../../proto/codec.ts";
import { place } from "../../services/placement/place.ts";
import { groupWith } from "../services/resources/documents.ts";
import { alpha, beta, db, document, groupSpec, session, World, web } from "./world.ts";

const [a, b, c] = [session("alpha"), session("beta"), session("gamma")];
const ID = "uuid:1111";
const DOCUMENT = document({
  groups: [groupSpec("web", 10, { ...groupWith("{unit: app.service}"), name: web })],
});

function cluster() {
  const world = new World();
  world.done({ type: "raise-level", to: 4, by: "" });
  world.configure(DOCUMENT);
  world.join(a, b, c);
  const say = (session: SessionId, found: Partial<Mounts>) =>
    world.done({ type: "mounts", session, disks: [], seen: [], unseen: [], ...found });
  const mount = (owners: GroupName[] = [], groups = [web], id = ID) =>
    say(a, { disks: [{ id, text: "/dev/sdb mounted at /srv", groups, owners }] });
  const open = (): string[] =>
    [a, b, c].flatMap((each) => (tieAgainst(world.ledger, web, each) === null ? each.node : []));
  return { world, say, mount, open };
}

test("X12: a tied group goes only to its own node, and to one that has not found the disk", () => {
  const { world, say, mount, open } = cluster();
  world.give(a);
  mount();
  assert.deepEqual([open(), tieWarnings(world.ledger)], [["alpha"], []]);
  say(b, { seen: [ID] });
  say(c, { unseen: [ID] });
  assert.deepEqual(open(), ["alpha", "gamma"]);
  assert.match(tieWarnings(world.ledger)[0] ?? "", /^alpha has \/dev\/sdb mounted at \/srv, which no member/);
  assert.deepEqual(
    [b, c].map((each) => isTiedElsewhere(world.ledger.mounts, web, each)),
    [true, false],
  );
  world.refused({ type: "move", group: web, to: beta, requestId: "m" }, "not-ready");
  world.release(a);
  world.claim(b);
  world.refused(world.grantCommand(b), "not-ready");
  const rebooted = session("gamma", 2);
  world.join(rebooted);
  assert.notEqual(tieAgainst(world.ledger, web, rebooted), null);
  assert.equal(place(world.ledger, web, { alive: () => true }).to?.node, alpha);
  say(a, {});
  world.done(world.grantCommand(b));
});

test("X12: an owner may be moved, and its Release ends the Promise if the disk has stayed", () => {
  const { world, say, mount } = cluster();
  world.give(a);
  mount([web]);
  say(b, { seen: [ID] });
  world.move("beta", "m");
  world.done({ type: "promise", group: web, successor: b, fromToken: world.lease().token, reason: "" });
  world.done({ ...world.releaseCommand(a), cause: "not-clear" });
  assert.deepEqual([world.lease().state, world.lease().heir], ["vacant", null]);
  assert.equal(place(world.ledger, web, { alive: () => true }).to?.node, alpha);
});

test("X12: the guard is no proof while another node can reach the disk, and a local one holds nothing up", () => {
  const afterExpiry = (answer: Partial<Mounts>, id = ID): string => {
    const { world, say, mount, open } = cluster();
    world.give(a);
    mount([web], [web], id);
    for (const each of [b, c]) say(each, answer);
    world.expire(a);
    if (world.lease().state === "orphaned") world.refused(world.grantCommand(b), "not-vacant");
    return `${world.lease().state} ${open()}`;
  };
  assert.deepEqual(
    [afterExpiry({ seen: [ID] }), afterExpiry({}, ANYWHERE), afterExpiry({}), afterExpiry({ unseen: [ID] })],
    ["orphaned alpha,beta,gamma", "orphaned alpha,beta,gamma", "vacant alpha", "vacant alpha,beta,gamma"],
  );
});

test("X12: the record outlasts the daemon and a snapshot, and ends only with a proof of the stop", async () => {
  const { world, say, mount, open } = cluster();
  const { ledger } = world;
  world.give(a);
  mount();
  say(b, { seen: [ID] });
  world.release(a);
  world.expire(a);
  assert.match(tieAgainst(ledger, web, b) ?? "", /leasehold fence confirm alpha/);
  assert.deepEqual((await decodeLedger(Readable.from(encodeLedger(ledger)))).mounts, ledger.mounts);
  const without = { ...DOCUMENT, nodes: DOCUMENT.nodes.filter(({ name }) => name !== alpha) };
  assert.match(activeFault(ledger, without) ?? "", /^without alpha, another node would start web/);
  const { node, incarnation } = a;
  world.done({
    type: "prove-stop",
    node,
    incarnation,
    kind: "operator",
    by: beta,
    evidence: "",
    attempts: [],
  });
  assert.deepEqual(open(), ["alpha", "beta", "gamma"]);
});

test("X12: a group that has never run starts on the node that has such a disk, unless it is an agent's", () => {
  const { mount, open } = cluster();
  mount([db], []);
  assert.equal(open().length, 3);
  mount([], []);
  assert.deepEqual(open(), ["alpha"]);
});

test("X12: a program goes to a group on another node only once a shared disk is unmounted", () => {
  const { world, say, mount } = cluster();
  const withDb = (...more: GroupSpec["members"]): ClusterDocument => {
    const spec = groupSpec("db", 11);
    return { ...DOCUMENT, groups: [...DOCUMENT.groups, { ...spec, members: [...spec.members, ...more] }] };
  };
  world.configure(withDb());
  world.ready(b);
  world.give(b, db);
  mount();
  const grown = withDb(...groupWith("{unit: other.service}").members);
  assert.equal(newProgramFault(world.ledger, grown), null);
  say(b, { seen: [ID] });
  assert.match(newProgramFault(world.ledger, grown) ?? "", /^a new member of db could mount/);
  world.ready(a);
  world.release(b, db);
  world.give(a, db);
  assert.equal(newProgramFault(world.ledger, grown), null);
  world.done({ type: "maintain", group: db, on: true, by: "" });
  assert.notEqual(newProgramFault(world.ledger, grown), null);
});

test("X12: a disk that is mounted while a group is stopped ties it, and one from before its stop does not", () => {
  const { world, say, mount, open } = cluster();
  world.give(b);
  mount([], []);
  world.release(b);
  assert.equal(open().length, 3);
  say(a, {});
  mount([], []);
  assert.deepEqual(open(), ["alpha"]);
});

test("X12: a disk is new after a boot, and not after a restart of the daemon", () => {
  const { world, say, mount, open } = cluster();
  world.give(b);
  mount([], []);
  world.release(b);
  const openAfter = (incarnation: number, bootId: string): number => {
    world.open(session("alpha", incarnation), bootId);
    say(session("alpha", incarnation), { disks: [{ id: ID, text: "", groups: [], owners: [] }] });
    return open().length;
  };
  assert.deepEqual([openAfter(2, "boot-alpha-1"), openAfter(3, "another")], [3, 1]);
});

test("X12: a disk that is mounted while a group is orphaned ties it", () => {
  const { world, mount, open } = cluster();
  world.give(b);
  world.ready(b, false);
  world.expire(b);
  mount([], []);
  const { node, incarnation } = b;
  world.done({
    type: "prove-stop",
    node,
    incarnation,
    kind: "operator",
    by: alpha,
    evidence: "",
    attempts: [],
  });
  assert.deepEqual([world.lease().state, open()], ["vacant", ["alpha"]]);
});

test("X12: a later daemon of the same boot cannot forget which group a disk ties", () => {
  const { world, say, mount, open } = cluster();
  world.give(a);
  mount();
  world.release(a);
  const later = session("alpha", 2);
  world.open(later, "boot-alpha-1");
  say(later, { disks: [{ id: ID, text: "/dev/sdb mounted at /srv", groups: [], owners: [] }] });
  assert.deepEqual(open(), ["alpha"]);
  say(later, {});
  assert.deepEqual(open(), ["alpha", "beta", "gamma"]);
});
