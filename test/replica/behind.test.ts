/** Vetting of a node that starts with an outdated configuration (R13.4). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { nodeId } from "../../consensus/core/types.ts";
import { NEWEST_LEVEL } from "../../consensus/ledger/levels.ts";
import type { ClusterDocument } from "../../consensus/ledger/types.ts";
import { recovery } from "../../daemon/storage/recover.ts";
import { acquire, Group, NEVER } from "./group.ts";
import { ARBITRATION, Pair, web } from "./pair.ts";

async function founded(names: readonly string[], more: Partial<ClusterDocument> = {}): Promise<Group> {
  const group = new Group(names, NEVER, more);
  for (const name of names) await group.start(name);
  group.speak(NEWEST_LEVEL);
  await group.until("the newest level is in force", () =>
    [...group.members.values()].every(({ replica }) => replica.ledger.level === NEWEST_LEVEL),
  );
  return group;
}
const vote = (...names: readonly string[]) => Object.fromEntries(names.map((name) => [name, true]));

/** While a is off, d and e replace b and c. Then all stop. e never returns, but a and d are a majority. */
async function replaced(more: Partial<ClusterDocument> = {}): Promise<Group> {
  const group = await founded(["a", "b", "c"], more);
  await group.until("all are in", () => group.leader.replica.ledger.sessions.size === 3);
  if (group.leader.replica.self === "a") group.give(group.leader, { type: "transfer", to: nodeId("b") });
  await group.until("another one leads", () => group.at("a").replica.role === "follower");
  await group.led();
  await group.stop("a");
  await group.nodes(vote("a", "b", "c", "d", "e"));
  for (const name of ["d", "e"]) await group.start(name);
  group.speak(NEWEST_LEVEL);
  await group.voting("a", "b", "c", "d", "e");
  await group.nodes(vote("a", "d", "e"));
  await group.until("b and c are let go", () =>
    ["d", "e"].every((name) => group.at(name).replica.configurations.at(-1)?.voters.join() === "a,d,e"),
  );
  await group.live(2_000);
  for (const name of ["b", "c", "d", "e"]) await group.stop(name);
  await group.start("d");
  await group.start("a");
  return group;
}

test("R13.4: a voter that was off while the others were replaced waits for the current voters", async () => {
  const group = await replaced();
  await group.led();
  assert.equal(group.leader.replica.self, "d", "whose log has who votes");
  await group.until("a counts", () => group.at("a").replica.vouched.type === "certified");
});

test("R12: it waits for the current voters even if a document of three keeps arbitration", async () => {
  const group = await replaced({ arbitration: ARBITRATION });
  await group.led();
  await group.until("a counts", () => group.at("a").replica.vouched.type === "certified");
});

/** Copies the disk of the only founder, `a`, before other voters join. Then `a` stops and they continue. */
async function firstDisk(more: Partial<ClusterDocument> = {}): Promise<Group> {
  const group = await founded(["a"], more);
  await group.until("it is in", () => group.leader.replica.ledger.sessions.size === 1);
  await group.stop("a");
  const putBack = group.image("a");
  await group.start("a");
  await group.led();
  await group.nodes(vote("a", "b", "c"));
  for (const name of ["b", "c"]) await group.start(name);
  group.speak(NEWEST_LEVEL);
  await group.voting("a", "b", "c");
  await group.live(1_000);
  await group.stop("a");
  await group.led();
  putBack();
  return group;
}
const cutOff = (from: string, to: string): boolean => from !== to && [from, to].includes("a");

test("R13.4: an old copy of a sole voter's disk is not certified while it hears its cluster", async () => {
  const group = await firstDisk();
  await group.start("a");
  for (let turns = 0; turns < 100; turns++) {
    await group.live(20);
    assert.notEqual(group.at("a").replica.role, "leader");
  }
  assert.equal(group.at("a").replica.vouched.type, "old-image");
});

test("R13.4: a slow start does not use up the time for which such a copy listens", async () => {
  const group = await firstDisk();
  const copy = await group.start("a");
  group.now += 5 * group.document.timing.heartbeat;
  await group.live(500);
  assert.ok(copy.effects.every(({ type }) => type !== "admit"));
  assert.equal(copy.replica.vouched.type, "old-image");
});

test("R13.4: a learner objects to such a copy of another learner, which no voter hears", async () => {
  const group = await founded(["a"]);
  await group.nodes({ a: true, b: false, c: false });
  await group.live(500);
  await group.stop("a");
  const putBack = group.image("a");
  for (const name of ["a", "b", "c"]) await group.start(name);
  group.speak(NEWEST_LEVEL);
  await group.live(1_000);
  await group.nodes({ a: false, b: true, c: false });
  await group.voting("b");
  await group.live(1_000);
  await group.stop("a");
  putBack();
  group.severed = (from, to) => [from, to].sort().join() === "a,b";
  for (let start = 1; start <= 3; start++) {
    const copy = await group.start("a");
    await group.live(500);
    assert.deepEqual(copy.replica.vouched, { type: "old-image", by: "c" }, `start ${start}`);
    assert.ok(copy.effects.every(({ type }) => type !== "admit"));
    await group.stop("a");
  }
});

for (const [where, more] of [
  ["", {}],
  [", also where the document has arbitration", { arbitration: ARBITRATION }],
] as const)
  test(`R13.4: where the network comes up late, such a copy gives up for good${where}`, async () => {
    const group = await firstDisk(more);
    group.severed = cutOff;
    await group.start("a");
    await group.until("it leads alone", () => group.at("a").replica.role === "leader");
    await group.live(2_000);
    group.severed = () => false;
    await group.until("it gives up", () => group.at("a").replica.vouched.type === "old-image");
    assert.ok(group.at("a").replica.validUntil < group.now);
    await group.live(2_000);
    assert.equal(group.at("a").replica.role, "follower");
    await group.stop("a");
    await group.start("a");
    await group.live(2_000);
    assert.equal(group.at("a").replica.vouched.type, "old-image");
  });

/** b is solo, and the disk of a is from a time when a was. */
async function restoredSolo(): Promise<Pair> {
  const pair = await new Pair().together();
  pair.boots1 = false;
  await pair.stop("b");
  await pair.until("a is solo", () => pair.at("a").replica.arbitration.phase === "alone");
  await pair.live(1_000);
  await pair.stop("a");
  const putBack = pair.image("a");
  for (const name of ["a", "b"]) await pair.start(name);
  await pair.live(6_000);
  // The copy's start is then an earlier one than b knows, so b's objection comes before any comparison of histories.
  await pair.stop("a");
  await pair.start("a");
  await pair.live(6_000);
  await pair.stop("a");
  await pair.until("b serves", () => pair.holder("b") === "b");
  putBack();
  return pair;
}

for (const end of ["boot", "confirmation"])
  test(`R13.4: a solo node that starts after such a copy waits for its ${end}`, async () => {
    const pair = await restoredSolo();
    await pair.stop("b");
    await pair.start("a");
    await pair.live(3_000);
    const { replica } = await pair.start("b");
    await pair.live(3_000);
    assert.deepEqual([pair.at("a").replica.vouched.type, replica.vouched.type], ["old-image", "vetting"]);
    assert.notEqual(pair.at("a").replica.othersVotedAt, null, "the copy's machine remembers it (R13.6)");
    await pair.stop("a");
    await pair.live(10_000);
    assert.deepEqual(replica.vouched, { type: "vetting", copy: "a" });
    if (end === "boot") await pair.boot("a");
    else pair.give(pair.at("b"), { type: "confirm-stop", id: 1, node: nodeId("a"), typed: "a", by: "root" });
    await pair.until("b counts", () => replica.vouched.type === "certified");
  });

test("R13.4: the copy of a pair's solo node stops serving too, although its groups need a hard proof", async () => {
  const pair = await restoredSolo();
  pair.cut();
  pair.dark.set(nodeId("a"), ARBITRATION.targets);
  const { replica } = await pair.start("a");
  await pair.live(3_000);
  assert.equal(replica.vouched.type, "vetting", "it waits for a network");
  pair.dark.clear();
  await pair.live(5_000);
  const { token, holder } = replica.ledger.leases.get(web)!;
  const adopt = { type: "adopt", group: web, token, from: holder!, to: replica.session } as const;
  pair.give(pair.at("a"), { type: "propose", id: 1, commands: [adopt] });
  await pair.live(500);
  assert.deepEqual(replica.ledger.leases.get(web)?.holder, replica.session);
  assert.ok(replica.validUntil > pair.now);
  pair.heal();
  await pair.until("it gives up", () => replica.vouched.type === "old-image");
  for (let looks = 0; looks < 20; looks++) {
    await pair.live(100);
    assert.ok(replica.validUntil < pair.now);
  }
  assert.ok(pair.at("b").replica.validUntil > pair.now);
});

test("R14: a recovered survivor ignores a removed node that reports later voters", async () => {
  const group = await founded(["a", "b", "c"]);
  await group.until("all are in", () => group.leader.replica.ledger.sessions.size === 3);
  const { document } = group.at("a").replica.ledger;
  const [configuration] = group.at("a").replica.configurations;
  assert.ok(document !== null && configuration !== undefined);
  await group.stop("a");
  await group.led();
  await group.nodes({ ...vote("a", "b", "c"), d: false });
  await group.live(2_000);
  await group.stop("c");
  const survivor = { node: nodeId("a"), nodes: document.nodes };
  await group.writeBehind("a", recovery(survivor, configuration, [nodeId("b"), nodeId("c")], "root", 0));
  await group.start("a");
  await group.until("it leads", () => group.at("a").replica.role === "leader");
  await group.live(2_000);
  assert.equal(group.at("a").replica.ledger.epoch, 1);
  assert.equal(group.at("a").replica.role, "leader");
  assert.equal(group.at("b").replica.vouched.type, "left-behind");
});

test("R14: a survivor that had heard of later voters from removed nodes may lead after recovery", async () => {
  const group = await founded(["a", "b", "c", "d", "e"]);
  await group.until("all are in", () => group.leader.replica.ledger.sessions.size === 5);
  if (["a", "b"].includes(group.leader.replica.self))
    group.give(group.leader, { type: "transfer", to: nodeId("c") });
  await group.until("another one leads", () =>
    ["a", "b"].every((name) => group.at(name).replica.role === "follower"),
  );
  await group.led();
  await group.level();
  for (const name of ["a", "b"]) await group.stop(name);
  await group.led();
  await group.done(60, acquire);
  await group.nodes({ ...vote("a", "b", "c", "d", "e"), f: false });
  await group.live(1_000);
  // b hears heartbeats, and has no stream yet.
  group.tamper = (from, to, envelope) => ([from, to].includes(nodeId("b")) ? null : envelope);
  await group.start("b");
  await group.until("b has heard of it", () => group.at("b").replica.vouched.type === "certified");
  for (const name of ["c", "d", "e"]) await group.stop(name);
  group.tamper = (_from, _to, envelope) => envelope;
  const { document } = group.at("b").replica.ledger;
  const [configuration] = group.at("b").replica.configurations;
  assert.ok(document !== null && configuration !== undefined);
  const lost = ["c", "d", "e"].map(nodeId);
  const survivor = { node: nodeId("a"), nodes: document.nodes };
  await group.writeBehind("a", recovery(survivor, configuration, lost, "root", 0));
  await group.start("a");
  await group.voting("a", "b");
  await group.live(1_000);
  group.give(group.at("a"), { type: "transfer", to: nodeId("b") });
  await group.until("b leads", () => group.at("b").replica.role === "leader");
});

test("a leader that crashes during its own removal is certified again, as its vote is needed", async () => {
  const group = await founded(["a", "b"]);
  await group.until("all are in", () => group.leader.replica.ledger.sessions.size === 2);
  if (group.leader.replica.self === "b") group.give(group.leader, { type: "transfer", to: nodeId("a") });
  await group.until("a leads", () => group.at("a").replica.role === "leader");
  const isOut = () => group.at("a").replica.configurations.at(-1)?.voters.join() === "b";
  const isLast = () => isOut() && group.at("a").replica.configurations.at(-1)?.outgoing === null;
  // The entry that removes it reaches no other node.
  group.severed = (from) => from === "a" && isLast();
  await group.nodes(vote("b"));
  await group.until("it is out by its own log", isLast);
  await group.live(20);
  await group.stop("a");
  group.severed = () => false;
  await group.start("a");
  await group.until("b leads", () => group.at("b").replica.role === "leader");
});
