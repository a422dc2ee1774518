/** Locks share entries. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, term } from "../../consensus/core/types.ts";
import { apply, createLedger } from "../../consensus/ledger/apply.ts";
import { type Command, token } from "../../consensus/ledger/types.ts";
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
