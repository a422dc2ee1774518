/** An operator wrongly confirms that a node is off, at the only node that does not hear it. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { nodeId } from "../../consensus/core/types.ts";
import { OF_NODE } from "../../consensus/ledger/keys.ts";
import type { Command } from "../../consensus/ledger/types.ts";
import { Group, type Member, NEVER, TIMING } from "./group.ts";
import { Pair } from "./pair.ts";

/** All three have sessions, and `a` leads. */
async function three(): Promise<Group> {
  const group = new Group(["a", "b", "c"], NEVER);
  for (const name of ["a", "b", "c"]) await group.start(name);
  await group.led();
  await group.until("all are in", () => group.leader.replica.ledger.sessions.size === 3);
  if (group.leader.replica.self !== "a") group.give(group.leader, { type: "transfer", to: nodeId("a") });
  await group.until("a leads", () => group.at("a").replica.role === "leader");
  await group.live(3 * TIMING.suspectAfter);
  return group;
}

const sessionOf = (member: Member, node: string) =>
  [...member.replica.ledger.sessions.values()].find(({ id }) => id.node === node);

async function say(group: Group, at: string, node: string, id: number): Promise<string> {
  group.give(group.at(at), { type: "confirm-stop", id, node: nodeId(node), typed: node, by: "root" });
  await group.until("there is an answer", () => group.at(at).outcomes.has(id));
  const result = group.at(at).outcomes.get(id);
  return result?.ok === false ? result.reason : "written down";
}

test("a confirmation is refused while any node hears the target", async () => {
  const group = await three();
  group.severed = (from, to) => [from, to].sort().join() === "b,c";
  await group.live(3 * TIMING.suspectAfter);
  assert.equal(await say(group, "c", "b", 1), "a hears b: it is not down");
  assert.ok(sessionOf(group.at("a"), "b"), "it goes on as before");
});

test("the leader does not append a wrong confirmation that a follower forwards", async () => {
  const group = await three();
  const session = sessionOf(group.at("a"), "b")!;
  const { node, incarnation } = session.id;
  const confirmation: Command = {
    type: "prove-stop",
    node,
    incarnation,
    kind: "operator",
    by: nodeId("c"),
    evidence: "",
    attempts: [],
  };
  group.give(group.at("c"), { type: "propose", id: 1, commands: [confirmation] });
  await group.until("there is an answer", () => group.at("c").outcomes.has(1));
  assert.equal(group.at("c").outcomes.get(1)?.ok, false);
  assert.equal(sessionOf(group.at("a"), "b")?.id.incarnation, incarnation);
});

test("a confirmation of a silent node is accepted only after its session has ended", async () => {
  const group = await three();
  await group.stop("b");
  await group.live(TIMING.suspectAfter + 2 * TIMING.heartbeat);
  assert.match(await say(group, "c", "b", 1), /has not run out yet/);
  await group.until("its session has ended", () => sessionOf(group.at("c"), "b") === undefined);
  assert.equal(await say(group, "c", "b", 2), "written down");
  assert.equal(group.at("a").replica.ledger.stops.at(-1)?.kind, "operator");
});

test("K5: the ledger refuses the confirmation of a key that has been revoked meanwhile", async () => {
  const group = await three();
  await group.stop("b");
  await group.until("its session has ended", () => sessionOf(group.at("c"), "b") === undefined);
  for (const name of ["a", "c"])
    Object.assign(group.at(name).replica.ledger, { level: 4, retired: new Set([nodeId("gone")]) });
  const askedWith = `${OF_NODE}gone/1`;
  group.give(group.at("c"), {
    type: "confirm-stop",
    id: 1,
    node: nodeId("b"),
    typed: "b",
    by: "op",
    askedWith,
  });
  await group.until("there is an answer", () => group.at("c").outcomes.has(1));
  const outcome = group.at("c").outcomes.get(1);
  assert.deepEqual(outcome?.ok && outcome.events.map((event) => "code" in event && event.code), ["revoked"]);
});

test("in a pair, a confirmation is refused and has no effect if the peer is heard one way", async () => {
  const pair = await new Pair({ power: () => [] }).together();
  pair.severed = (from) => from === "a";
  await pair.until(
    "a is told that it is not heard",
    () => pair.at("a").replica.arbitration.phase === "apart",
  );
  await pair.live(3 * TIMING.suspectAfter);
  assert.equal(await say(pair, "a", "b", 1), "b is heard: it is not down");
  await pair.live(3 * TIMING.ttl);
  assert.deepEqual(pair.at("a").replica.configurations.at(-1)?.voters, ["a", "b"], "it does not go on alone");
});
