/** When a level of the protocol comes into force, and who holds it back. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { nodeId } from "../../consensus/core/types.ts";
import { PHRASES } from "../../consensus/ledger/causes.ts";
import { documentFault } from "../../consensus/ledger/document.ts";
import { FIRST_LEVEL, NEWEST_LEVEL } from "../../consensus/ledger/levels.ts";
import { type GroupSpec, groupName } from "../../consensus/ledger/types.ts";
import { TRIAL_MS } from "../../consensus/levels.ts";
import { changeNodes } from "../../daemon/operations/membership.ts";
import { finishUpgrade, tooOldWarnings } from "../../daemon/operations/upgrade.ts";
import { readinessNow } from "../../daemon/status/readiness.ts";
import { partsOf } from "../daemon/parts.ts";
import { check, command, spec } from "../holder/world.ts";
import { groupWith } from "../services/resources/documents.ts";
import { Group } from "./group.ts";

const NAMES = ["a", "b", "c"] as const;
const COMPACTION = { entries: 10_000, bytes: 1 << 26, pause: 0 };

const levels = (group: Group): number[] =>
  [...group.members.values()].map(({ replica }) => replica.ledger.level);

/** A cluster whose first leader did not know its peers' levels, and that has a new leader. */
async function inheritedCluster(): Promise<Group> {
  const group = new Group(NAMES, COMPACTION);
  for (const name of NAMES) await group.start(name);
  await group.led();
  await group.until("there is a document", () =>
    [...group.members.values()].every(({ replica }) => replica.ledger.document !== null),
  );
  const first = group.leader.replica.self;
  await group.stop(first);
  await group.led();
  await group.start(first);
  await group.until("all are in", () => group.leader.replica.ledger.sessions.size >= 3);
  return group;
}

test("a new cluster whose members all speak the newest level begins with it", async () => {
  const group = new Group(NAMES, COMPACTION);
  for (const name of NAMES) await group.start(name);
  group.speak(NEWEST_LEVEL);
  await group.until("the newest level is in force", () => levels(group).every((l) => l === NEWEST_LEVEL));
});

test("a member of the first release keeps the cluster at its level, and is named", async () => {
  const group = new Group(NAMES, COMPACTION);
  for (const name of NAMES) await group.start(name);
  group.speak(NEWEST_LEVEL, ["a", "c"]);
  group.speak(FIRST_LEVEL, ["b"]);
  await group.led();
  await group.live(5_000);
  assert.deepEqual(levels(group), [FIRST_LEVEL, FIRST_LEVEL, FIRST_LEVEL]);
  const state = group.at("a").replica.levelState(group.now);
  assert.equal(state.next, NEWEST_LEVEL);
  assert.deepEqual(
    state.heldBackBy.map(({ node, speaks }) => ({ node, speaks })),
    [{ node: "b", speaks: FIRST_LEVEL }],
  );
  assert.equal(state.readySince, null);
});

test("a level comes into force a day after every member speaks it, not before", async () => {
  const group = await inheritedCluster();
  group.speak(NEWEST_LEVEL);
  await group.live(3_000);
  assert.deepEqual(levels(group), [FIRST_LEVEL, FIRST_LEVEL, FIRST_LEVEL]);
  assert.notEqual(group.at("a").replica.levelState(group.now).readySince, null);
  group.now += TRIAL_MS;
  await group.until("the next level is in force", () => levels(group).every((l) => l === NEWEST_LEVEL));
});

test("a member downgraded to the first release holds the next level back from its start", async () => {
  const group = await inheritedCluster();
  group.speak(NEWEST_LEVEL);
  await group.live(2_000);
  await group.stop("b");
  await group.start("b");
  await group.until("b is heard anew", () =>
    group.leader.replica.levelState(group.now).heldBackBy.some(({ node }) => node === "b"),
  );
  const [held] = group.leader.replica.levelState(group.now).heldBackBy;
  assert.equal(held?.speaks, null, "it has not said yet what it speaks");
  group.speak(FIRST_LEVEL, ["b"]);
  group.now += TRIAL_MS;
  await group.live(3_000);
  assert.deepEqual(levels(group), [FIRST_LEVEL, FIRST_LEVEL, FIRST_LEVEL]);
});

test("a member that has died under the new version holds the next level back until it returns", async () => {
  const group = await inheritedCluster();
  group.speak(NEWEST_LEVEL);
  await group.live(2_000);
  await group.stop("b");
  group.now += TRIAL_MS;
  await group.live(5_000);
  const { inForce, heldBackBy } = group.at("a").replica.levelState(group.now);
  assert.deepEqual([inForce, heldBackBy.map(({ node }) => node)], [FIRST_LEVEL, ["b"]]);
  await group.start("b");
  group.speak(NEWEST_LEVEL);
  await group.live(2_000);
  group.now += TRIAL_MS;
  await group.until("it is in force", () => levels(group).every((level) => level === NEWEST_LEVEL));
});

test("a founder waits a day as well where a member of an earlier release was in its cluster", async () => {
  const group = new Group(NAMES, COMPACTION);
  for (const name of NAMES) await group.start(name);
  group.speak(NEWEST_LEVEL, ["a", "c"]);
  group.speak(FIRST_LEVEL, ["b"]);
  await group.led();
  await group.until("all are in", () => group.leader.replica.ledger.sessions.size === 3);
  if (group.leader.replica.self === "b") {
    group.give(group.leader, { type: "transfer", to: nodeId("a") });
    await group.until("another one leads", () => group.at("b").replica.role === "follower");
  }
  await group.led();
  await group.stop("b");
  await group.start("b");
  group.speak(NEWEST_LEVEL);
  await group.until(
    "nobody holds it back",
    () => group.leader.replica.levelState(group.now).readySince !== null,
  );
  await group.live(3_000);
  assert.deepEqual(levels(group), [FIRST_LEVEL, FIRST_LEVEL, FIRST_LEVEL]);
});

/** `upgrade finish`, as the daemon of `at` passes it on. */
const raise = (group: Group, at: string, id: number, to = NEWEST_LEVEL): void =>
  group.give(group.at(at), {
    type: "propose",
    id,
    commands: [{ type: "raise-level", to, by: "root" }],
  });

test("a leader refuses to raise the level for a node that has not heard of a downgrade", async () => {
  const group = await inheritedCluster();
  group.speak(NEWEST_LEVEL);
  const [old, asked] = NAMES.filter((name) => name !== group.leader.replica.self) as [string, string];
  await group.stop(old);
  await group.start(old);
  group.speak(FIRST_LEVEL, [old]);
  await group.until("a leader is known", () => group.at(asked).replica.leader !== null);
  for (const [id, at] of [asked, group.leader.replica.self].entries()) {
    raise(group, at, id + 1);
    await group.until("it is answered", () => group.at(at).outcomes.has(id + 1));
    assert.deepEqual(group.at(at).outcomes.get(id + 1), { ok: false, reason: "term-changed" }, at);
  }
  assert.deepEqual(levels(group), [FIRST_LEVEL, FIRST_LEVEL, FIRST_LEVEL]);
  await group.stop(old);
  await group.start(old);
  group.speak(NEWEST_LEVEL);
  raise(group, asked, 3);
  await group.until("it is in force", () => levels(group).every((level) => level === NEWEST_LEVEL));
});

test("a member in an unapplied document also holds the level back", async () => {
  const group = await inheritedCluster();
  group.speak(NEWEST_LEVEL);
  const { leader } = group;
  const { document, revision } = leader.replica.ledger;
  assert.ok(document !== null);
  const nodes = [...document.nodes, { name: nodeId("d"), addresses: [], voter: false }];
  const command = {
    type: "configure",
    baseRevision: revision,
    document: { ...document, nodes },
    by: "",
    note: "",
  } as const;
  group.give(leader, { type: "propose", id: 1, commands: [command] });
  raise(group, leader.replica.self, 2);
  await group.until("both are answered", () => leader.outcomes.has(1) && leader.outcomes.has(2));
  assert.deepEqual(
    [1, 2].map((id) => leader.outcomes.get(id)?.ok),
    [true, false],
  );
  assert.equal(leader.replica.ledger.level, FIRST_LEVEL);
});

test("an uncommitted level in the log counts for any build that must read that log", async () => {
  const group = await inheritedCluster();
  group.speak(NEWEST_LEVEL);
  const { replica } = group.leader;
  for (const name of NAMES) if (name !== replica.self) await group.stop(name);
  assert.equal(replica.levelInLog, FIRST_LEVEL);
  raise(group, replica.self, 1);
  assert.deepEqual([replica.ledger.level, replica.levelInLog], [FIRST_LEVEL, NEWEST_LEVEL]);
});

test("status, doctor and node add name a member that is too old for the level in force", async (t) => {
  const group = new Group(NAMES, COMPACTION);
  for (const name of NAMES) await group.start(name);
  group.speak(NEWEST_LEVEL);
  await group.until("the newest level is in force", () => levels(group).every((l) => l === NEWEST_LEVEL));
  const warnings = () => tooOldWarnings(group.at("a").replica.levelState(group.now));
  await group.stop("b");
  await group.start("b");
  await group.live(1_000);
  assert.deepEqual(warnings(), []);
  group.speak(FIRST_LEVEL, ["b"]);
  assert.match(warnings().join(), /^b cannot take part: it speaks level 1 .* install the newer version/);
  const { findings } = readinessNow(partsOf(group, group.at("a")), []);
  assert.ok(findings.some(({ text }) => text === warnings()[0]));

  t.mock.timers.enable({ apis: ["setTimeout", "setInterval"] });
  const { replica } = group.at("a");
  const around = {
    proposer: {
      ledger: () => ({ ...replica.ledger, sessions: new Map() }),
      propose: () => {},
      onChange: () => () => {},
    },
    configurations: () => replica.configurations,
    levels: () => replica.levelState(group.now),
    generationOf: () => null,
  };
  let said = "";
  changeNodes(
    around,
    { action: "add", node: "b", other: "", addresses: [], learner: false, requestId: "r", by: "root" },
    ({ stage, text }) => {
      said = `${stage}: ${text}`;
    },
  );
  await new Promise(setImmediate);
  t.mock.timers.tick(1_000);
  assert.match(said, /^wanted: b cannot take part/);
  t.mock.timers.tick(120_000);
  await new Promise(setImmediate);
  assert.match(said, /^refused: .* b cannot take part/);
});

test("a new cluster with a check is founded while a member that does not vote is still off", async () => {
  const nodes = [...NAMES, "d"].map((name) => ({ name: nodeId(name), addresses: [], voter: name !== "d" }));
  const groups = [spec("web", { members: [command("server", { check: check() })] })];
  const group = new Group(NAMES, COMPACTION, { nodes, groups });
  for (const name of NAMES) await group.start(name);
  await group.led();
  await group.live(2_000);
  assert.equal(group.leader.replica.ledger.revision, 0, "the voters have not said what they speak");
  group.speak(NEWEST_LEVEL);
  await group.until("there is a document", () => group.leader.replica.ledger.document !== null);
  assert.equal(group.leader.replica.ledger.level, NEWEST_LEVEL);
});

test("G8: a first document lists its members, unless a founder of an earlier release could not read that", async () => {
  const web = spec("web", { members: [command("server", { check: check() })] });
  for (const [speaks, listed] of [
    [NEWEST_LEVEL, ["server"]],
    [3, undefined],
  ] as const) {
    const group = new Group(NAMES, COMPACTION, { groups: [web] });
    group.listed = { ...group.document, groups: [{ ...web, guarded: ["server"] }] };
    for (const name of NAMES) await group.start(name);
    group.speak(speaks);
    await group.led();
    await group.until("there is a document", () => group.leader.replica.ledger.document !== null);
    assert.deepEqual(group.leader.replica.ledger.document?.groups[0]?.guarded, listed);
  }
});

test("the next level is the one that all members share, and a second upgrade starts a new day", async () => {
  const group = await inheritedCluster();
  const older = NAMES.find((name) => name !== group.leader.replica.self)!;
  group.speak(2, [older]);
  group.speak(
    NEWEST_LEVEL,
    NAMES.filter((name) => name !== older),
  );
  await group.live(3_000);
  const first = group.leader.replica.levelState(group.now);
  assert.deepEqual([first.next, first.heldBackBy], [2, []]);
  const upgradedAt = group.now;
  await group.stop(older);
  await group.start(older);
  group.speak(NEWEST_LEVEL);
  await group.live(3_000);
  const second = group.leader.replica.levelState(group.now);
  assert.equal(second.next, NEWEST_LEVEL);
  assert.ok(second.readySince !== null && second.readySince >= upgradedAt);
});

test("X3: the level is not raised while only the other nodes remember a node's active member", async () => {
  const group = await inheritedCluster();
  group.speak(NEWEST_LEVEL);
  await group.live(2_000);
  const { ledger, self } = group.leader.replica;
  const { session } = group.at(NAMES.find((name) => name !== self)!).replica;
  const unfit = [{ group: groupName("db"), reason: PHRASES["found-active"] }];
  await group.decide({ type: "ready", session, revision: ledger.revision, guard: true, reason: "", unfit });
  const holding = () => group.leader.replica.levelState(group.now).heldBackBy.map(({ node }) => node);
  assert.deepEqual(holding(), []);
  await group.stop(session.node);
  await group.live(3_000);
  assert.deepEqual(holding(), [session.node]);
  let said = "";
  finishUpgrade(
    { ledger: () => ledger, propose: () => assert.fail("it is refused at once"), onChange: () => () => {} },
    () => group.leader.replica.levelState(group.now),
    () => true,
    { requestId: "r", by: "root" },
    ({ text }) => {
      said = text;
    },
  );
  assert.match(said, /would forget that a member was active on \w .*fence confirm/);
  raise(group, self, 1);
  await group.live(1_000);
  assert.equal(ledger.level, FIRST_LEVEL);
});

for (const speaks of [3, NEWEST_LEVEL])
  test(`X3: only a peer that knows --force may have a reported resource dropped (level ${speaks})`, async () => {
    const group = await inheritedCluster();
    const { ledger, self } = group.leader.replica;
    const [asker, reporter] = NAMES.filter((name) => name !== self) as [string, string];
    group.speak(3);
    raise(group, self, 100, 3);
    await group.until("level 3 is in force", () => ledger.level === 3);
    const configure = (groups: GroupSpec[]) =>
      ({
        type: "configure",
        baseRevision: ledger.revision,
        document: { ...ledger.document!, groups },
        by: "",
        note: "",
      }) as const;
    const db = { ...groupWith("{filesystem: /dev/shared, at: /srv/data}"), prefers: [] };
    await group.decide(configure([db]));
    assert.equal(ledger.document!.groups.length, 1, documentFault(configure([db]).document) ?? "");
    const unfit = [{ group: db.name, reason: PHRASES["found-active"] }];
    const { session } = group.at(reporter).replica;
    await group.decide({ type: "ready", session, revision: ledger.revision, guard: true, reason: "", unfit });
    await group.stop(asker);
    const again = await group.start(asker);
    await group.live(2_000);
    group.speak(speaks, [asker]);
    group.give(again, { type: "propose", id: 2, commands: [configure([])] });
    await group.live(1_000);
    assert.equal(ledger.document!.groups.length, speaks === 3 ? 1 : 0);
  });
