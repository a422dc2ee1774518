import assert from "node:assert/strict";
import { test } from "node:test";
import { createLedger } from "../../consensus/ledger/apply.ts";
import { type LedgerEvent, token } from "../../consensus/ledger/types.ts";
import { AppLeases } from "../../daemon/operations/appleases.ts";
import type { Proposer } from "../../daemon/operations/proposal.ts";

/** A node whose stale ledger shows another owner. The cluster answers with `events`. */
function behind(events: readonly LedgerEvent[]) {
  const ledger = createLedger();
  ledger.appLeases.set("job", {
    name: "job",
    owner: "somebody-else",
    token: token(3n),
    ttl: 1000,
    note: "an old friend",
  });
  let asked = 0;
  const proposer: Proposer = {
    ledger: () => ledger,
    propose(_, done) {
      asked += 1;
      done({ ok: true, index: 9, events });
    },
    onChange: () => () => {},
  };
  return {
    leases: new AppLeases(
      proposer,
      () => {},
      () => true,
    ),
    asked: () => asked,
  };
}
const request = { name: "job", owner: "the-one-who-asks", ttlMs: 1000, waitMs: 10, note: "" };
const mine = { name: "job", owner: request.owner, token: token(7n), ttl: 1000, note: "" };

test("after a wait the cluster refuses the client, never the local ledger, which may be stale", async () => {
  const refused: LedgerEvent = {
    type: "refused",
    command: "acquire",
    group: null,
    code: "held-by-another",
    detail: "",
  };
  const held = behind([refused]);
  const told = await held.leases.acquire(request, new AbortController().signal);
  assert.deepEqual(told, { acquired: false, token: "", ttlMs: 0, heldBy: "an old friend" });
  assert.equal(held.asked(), 1);

  const free = behind([{ type: "acquired", lease: mine, repeated: false }]);
  const got = await free.leases.acquire(request, new AbortController().signal);
  assert.equal(got.acquired, true);
  assert.equal(got.token, "7");
});

test("K6: a client that asks and cancels leaves nothing in the line before the others", async () => {
  const proposed: string[] = [];
  const proposer: Proposer = {
    ledger: createLedger,
    propose(commands, done) {
      proposed.push(...commands.map((command) => Reflect.get(command, "name")));
      done({
        ok: true,
        index: 9,
        events: commands.map(() => ({ type: "acquired", lease: mine, repeated: false })),
      });
    },
    onChange: () => () => {},
  };
  const leases = new AppLeases(
    proposer,
    () => {},
    () => true,
  );
  const cancelled = new AbortController();
  leases.acquire({ ...request, name: "cancelled" }, cancelled.signal).catch(() => {});
  cancelled.abort();
  await Promise.resolve();
  await leases.acquire(request, new AbortController().signal);
  assert.deepEqual(proposed, ["job"]);
});
