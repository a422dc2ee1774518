/** One node of a pair shuts down in order: what its farewell allows, and when it is void. */
import assert from "node:assert/strict";
import test from "node:test";
import { logIndex, type Term } from "../../consensus/core/types.ts";
import type { Command } from "../../consensus/ledger/types.ts";
import type { ReplicaEvent } from "../../consensus/types.ts";
import { a, b, leaseOn, Pair, votersOf, web } from "./pair.ts";

test("a farewell lets the peer go solo without a shot, and the node returns as a learner", async () => {
  const pair = await new Pair().together();
  const give = (member = pair.at("b")): void => {
    pair.give(member, { type: "farewell" });
  };
  give();
  await pair.stop("b");
  await pair.until("a goes on alone", () => votersOf(pair, "a") === "a");
  assert.deepEqual(pair.asked, []);
  assert.equal(leaseOn(pair, "a").state, "held");
  await pair.boot("b");
  await pair.until("they are two again", () => votersOf(pair, "a") === "a b");
  assert.deepEqual(pair.at("a").replica.ledger.stops, []);
});

test("R1: a farewell is void if its sender still holds a group or is heard afterwards", async () => {
  const pair = await new Pair().together();
  pair.give(pair.at("a"), { type: "farewell" });
  await pair.stop("a");
  await pair.live(2000);
  assert.equal(votersOf(pair, "b"), "a b", "a holds the group by the ledger");
  assert.match(pair.at("b").replica.arbitration.doing, /in order/);
  assert.deepEqual(pair.asked, []);
  await pair.until("its time to come back is over, and b holds it", () => pair.holder("b") === b);
  assert.equal(pair.asked[0], "b: off a", "a void farewell does not prevent a shot");
});

test("a farewell allows a takeover when its release is in the log but not known to be committed", async () => {
  const pair = await new Pair().together();
  if (pair.at("a").replica.role !== "leader") {
    pair.give(pair.at("b"), { type: "transfer", to: a });
    await pair.until("a leads", () => pair.at("a").replica.role === "leader");
    await pair.live(500);
  }
  const { session } = pair.at("a").replica;
  const { token } = leaseOn(pair, "a");
  const commit = pair.at("a").replica.ledger.applied;
  pair.tamper = (from, _to, envelope) =>
    from === a && envelope.type === "raft" && envelope.message.type === "append-request"
      ? { ...envelope, message: { ...envelope.message, commit: logIndex(commit) } }
      : envelope;
  const stopped: Command[] = [
    { type: "standby", node: a, on: true, by: "root" },
    { type: "release", group: web, session, token, failed: false, evidence: "stopped" },
  ];
  pair.give(pair.at("a"), { type: "propose", id: 77, commands: stopped });
  await pair.until(
    "a has released it",
    () => leaseOn(pair, "a").token !== token || pair.holder("a") === null,
  );
  assert.equal(pair.holder("b"), a, "b does not know yet");
  pair.give(pair.at("a"), { type: "farewell" });
  await pair.live(5);
  await pair.stop("a");
  await pair.until("b holds it", () => pair.holder("b") === b);
  assert.deepEqual(pair.asked, [], "nobody is shot");
});

function strayAnswer(term: Term): ReplicaEvent {
  const refused = { ok: false, rejected: logIndex(1), hintIndex: logIndex(1), hintTerm: term } as const;
  const message = { type: "append-response", term, round: 0, result: refused } as const;
  return { type: "envelope", from: b, envelope: { type: "raft", message, ages: [] } };
}

test("R1: a stray packet voids a farewell, but does not block the survivor forever", async () => {
  const pair = await new Pair().together();
  pair.give(pair.at("b"), { type: "farewell" });
  await pair.live(5);
  const { term } = pair.at("a").replica;
  await pair.stop("b");
  await pair.live(5);
  pair.give(pair.at("a"), strayAnswer(term));
  await pair.until("a goes on alone", () => votersOf(pair, "a") === "a");
  assert.equal(pair.asked[0], "a: off b");
});

test("R1: a farewell that is repeated after the stray packet counts", async () => {
  const pair = await new Pair().together();
  pair.give(pair.at("b"), { type: "farewell" });
  await pair.live(5);
  pair.give(pair.at("a"), strayAnswer(pair.at("a").replica.term));
  await pair.live(5);
  pair.give(pair.at("b"), { type: "farewell" });
  await pair.stop("b");
  await pair.until("a goes on alone", () => votersOf(pair, "a") === "a");
  assert.deepEqual(pair.asked, []);
});
