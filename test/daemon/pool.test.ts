/** Locks share entries, and the messages that tell of their commit. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { type Entry, logIndex, nodeId, term } from "../../consensus/core/types.ts";
import { apply, createLedger } from "../../consensus/ledger/apply.ts";
import { type Command, token } from "../../consensus/ledger/types.ts";
import type { ReplicaEffect } from "../../consensus/types.ts";
import { CommitNotices } from "../../daemon/commitnotices.ts";
import { POOLED_MAX, Pool } from "../../daemon/operations/pool.ts";
import type { Proposer } from "../../daemon/operations/proposal.ts";

const turn = () => new Promise(setImmediate);
const take = (name: string, owner = "a"): Command => ({ type: "acquire", name, owner, ttl: 1000, note: "" });
const give = (owner: string, at: bigint): Command => ({
  type: "yield",
  name: "job",
  owner,
  token: token(at),
});

function pooled() {
  const ledger = createLedger();
  const entries: Parameters<Proposer["propose"]>[] = [];
  const pool = new Pool({
    ledger: () => ledger,
    onChange: () => () => {},
    propose: (...entry) => entries.push(entry),
  });
  const told: unknown[] = [];
  const propose = (command: Command): void =>
    pool.propose([command], (outcome) => {
      if (!outcome.ok) told.push(outcome.reason);
      else
        told.push(
          ...outcome.events.map((event) => (event.type === "acquired" ? event.lease.token : event.type)),
        );
    });
  const commit = (index: number): void => {
    const [commands, done] = entries[index - 1]!;
    done({ ok: true, index, events: apply(ledger, logIndex(index), term(1), { at: 0, commands }) });
  };
  return { entries, told, propose, commit };
}

test("P2: what comes during an entry shares the next one, which grants a name at most once", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const { entries, told, propose, commit } = pooled();
  for (const command of [
    take("job"),
    give("a", 1n),
    take("job", "b"),
    give("b", 2n),
    take("job", "c"),
    take("other"),
  ]) {
    propose(command);
    await turn();
  }
  assert.equal(entries.length, 1);
  commit(1);
  await turn();
  commit(2);
  assert.deepEqual(told, [1n, "yielded", 2n, "refused", "refused", 2n]);
});

test("an entry is bounded, and one without an outcome does not hold up the next", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const { entries, told, propose } = pooled();
  for (let i = 0; i < POOLED_MAX + 2; i++) propose(take(`job-${i}`));
  await turn();
  t.mock.timers.tick(1000);
  await turn();
  entries[1]![1]({ ok: false, reason: "no leader" });
  assert.deepEqual(told, ["no leader", "no leader"]);
});

test("only the notice of a local lock waits, and it is either replaced or sent", (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  let sent = 0;
  let index = logIndex(0);
  const notices = new CommitNotices(() => sent++);
  const leavesAtOnce = (round: number, entries: Entry[] = []): boolean => {
    const before = sent;
    const message = {
      type: "append-request",
      term: term(1),
      prevIndex: index,
      prevTerm: term(1),
      entries,
      commit: index,
      round,
    } as const;
    notices.send(nodeId("beta"), { type: "raft", message, ages: [] });
    return sent > before;
  };
  const commit = (command: Command, from: "here" | "elsewhere"): void => {
    index = logIndex(index + 1);
    const effects: ReplicaEffect[] = [
      { type: "applied", index, term: term(1), batch: { at: 0, commands: [command] }, events: [] },
    ];
    if (from === "here") effects.push({ type: "outcome", id: 1, result: { ok: true, index, events: [] } });
    notices.foresee(effects);
  };
  assert.ok(leavesAtOnce(1));
  commit(take("a"), "elsewhere");
  assert.ok(leavesAtOnce(1), "a follower's client waits for it");
  commit({ type: "lapse", name: "a", token: token(1n), term: term(1) }, "here");
  assert.ok(leavesAtOnce(1), "it is no lock");
  commit(take("b"), "here");
  assert.ok(leavesAtOnce(2), "it begins a round");
  commit(take("c"), "here");
  assert.ok(!leavesAtOnce(2));
  assert.ok(leavesAtOnce(2, [{ index, term: term(1), payload: { type: "noop" }, bytes: 0 }]));
  t.mock.timers.tick(100);
  assert.equal(sent, 5);
  commit(take("d"), "here");
  assert.ok(!leavesAtOnce(2));
  t.mock.timers.tick(100);
  assert.equal(sent, 6);
});
