/** Which appends of a leader wait while it commits locks, and which never do. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { type Entry, logIndex, type Message, nodeId, term, writeSeq } from "../../consensus/core/types.ts";
import { type Command, token } from "../../consensus/ledger/types.ts";
import type { Envelope } from "../../consensus/types.ts";
import { HELD_LOCKS_MAX, LAG_MS, QUIET_MS } from "../../daemon/locks/appends.ts";
import { Replication } from "../../daemon/locks/replication.ts";
import type { NodeParts } from "../../daemon/parts.ts";

const LOCK: Command = { type: "acquire", name: "job", owner: "a", ttl: 1000, note: "" };
const LAPSE: Command = { type: "lapse", name: "job", token: token(1n), term: term(1) };
const raft = (message: Message): Envelope => ({ type: "raft", message, ages: [] });
const entryOf = (index: number, commands: Command[]): Entry => ({
  index: logIndex(index),
  term: term(1),
  payload: { type: "command", command: { at: 0, commands } },
  bytes: 0,
});

/** Node b leads, so c campaigns first. An append reads as "peer [entries] commit". */
function leader(t: TestContext, names = "abc") {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const voters = [...names].map(nodeId);
  const state = { now: 0, last: 1, commit: 1, round: 1, term: 1 };
  const done: string[] = [];
  const replica = { role: "leader", configurations: [{ voters, outgoing: null, learners: [] }] };
  const store = { write: async (_: unknown, [entry]: Entry[]) => done.push(`write ${entry?.index}`) };
  const replication = new Replication(
    { self: "b", replica, store, now: () => state.now } as unknown as NodeParts,
    (to, envelope) => {
      if (envelope.type !== "raft" || envelope.message.type !== "append-request") return;
      const { entries, commit, prevIndex } = envelope.message;
      assert.ok(entries.every(({ index }, at) => index === prevIndex + 1 + at));
      done.push(`${to} [${entries.map(({ index }) => index)}] ${commit}`);
    },
    () => {},
  );
  const { appends } = replication;
  const taken = (): string => done.splice(0).join("; ");
  const send = (...entries: Entry[]): string => {
    const at = {
      term: term(state.term),
      prevIndex: logIndex(state.last),
      prevTerm: term(1),
      round: state.round,
    };
    for (const to of voters.filter((node) => node !== "b"))
      appends.send(to, raft({ type: "append-request", ...at, entries, commit: logIndex(state.commit) }));
    state.last += entries.length;
    return taken();
  };
  const commit = (by: string): string => {
    const result = { ok: true, match: logIndex(state.last) } as const;
    for (const from of by)
      appends.received(nodeId(from), raft({ type: "append-response", term: term(1), round: 1, result }));
    state.commit = state.last;
    return send();
  };
  const write = (index: number, command: Command): void => {
    const hardState = { term: term(1), vote: null, commit: logIndex(0) };
    replication.write({
      type: "write",
      seq: writeSeq(index),
      hardState,
      entries: [entryOf(index, [command])],
    });
  };
  send();
  commit("cdea");
  const append = (commands = [LOCK]): string => send(entryOf(state.last + 1, commands));
  return { state, replica, appends, taken, send, append, commit, write };
}

test("the follower that campaigns first gets each lock, and the other gets them together", (t) => {
  const { state, append, commit, taken } = leader(t);
  assert.equal(append(), "c [2] 1");
  assert.equal(commit("c"), "");
  assert.equal(append(), "c [3] 2");
  commit("c");
  state.now += LAG_MS;
  assert.equal(append(), "a [2,3,4] 3; c [4] 3");
  commit("ca");
  t.mock.timers.tick(QUIET_MS);
  assert.equal(taken(), "a [] 4; c [] 4");
  assert.equal(append(new Array(HELD_LOCKS_MAX).fill(LOCK)), "a [5] 4; c [5] 4");
});

test("of five voters, two followers get each lock", (t) => {
  assert.equal(leader(t, "abcde").append(), "c [2] 1; d [2] 1");
});

test("a follower that stalls delays one entry, and is preferred again once it answers first", (t) => {
  const { append, commit, taken } = leader(t);
  append();
  t.mock.timers.tick(QUIET_MS);
  assert.equal(taken(), "a [2] 1");
  commit("a");
  assert.equal(append(), "a [3] 2; c [3] 2");
  commit("ac");
  assert.equal(append(), "a [4] 3; c [4] 3");
  commit("ca");
  assert.equal(append(), "c [5] 4");
});

test("other entries, their commits and new rounds never wait", (t) => {
  const { state, append, commit, send } = leader(t);
  append();
  assert.equal(append([LOCK, LAPSE]), "a [2,3] 1; c [3] 1");
  assert.equal(commit("c"), "a [] 3; c [] 3");
  append();
  state.round += 1;
  assert.equal(commit("c"), "a [4] 4; c [] 4");
  assert.equal(send(), "a [] 4; c [] 4");
});

test("a node gets the lock of its own client, and the commit, at once", (t) => {
  const { appends, append, commit } = leader(t);
  appends.send(nodeId("a"), {
    type: "proposed",
    id: 1,
    result: { ok: true, index: logIndex(2), term: term(1) },
  });
  assert.equal(append(), "a [2] 1; c [2] 1");
  assert.equal(commit("c"), "a [] 2");
});

test("a repeated append, or one of another term, is not merged", (t) => {
  const { state, append, commit } = leader(t);
  append();
  state.last -= 1;
  assert.equal(append(), "a [2] 1; a [2] 1; c [2] 1");
  commit("c");
  append();
  state.term += 1;
  assert.equal(append(), "a [3] 2; a [4] 2; c [4] 2");
});

test("every follower gets each lock while the voters change", (t) => {
  const { replica, append } = leader(t);
  replica.configurations.push(...replica.configurations);
  assert.equal(append(), "a [2] 1; c [2] 1");
});

test("the leader writes a lock after the sends but before later entries, and its slow disk is bypassed", async (t) => {
  const { write, append, taken } = leader(t);
  write(2, LOCK);
  assert.equal(append(), "c [2] 1");
  write(3, LOCK);
  assert.equal(append(), "write 2; a [2,3] 1; c [3] 1");
  await new Promise(setImmediate);
  assert.equal(taken(), "write 3");
  write(4, LAPSE);
  assert.equal(taken(), "write 4");
});
