/** Application leases and the keys that hold them. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { barrierPassed, newAppLeaseClock } from "../../consensus/appleaseclock.ts";
import { logIndex, term } from "../../consensus/core/types.ts";
import { apply, createLedger } from "../../consensus/ledger/apply.ts";
import { copyLedger } from "../../consensus/ledger/copy.ts";
import type { KeyAction } from "../../consensus/ledger/keys.ts";
import { RESTART_TURN } from "../../consensus/ledger/query.ts";
import type { Command } from "../../consensus/ledger/types.ts";
import type { Unapplied } from "../../consensus/unapplied.ts";
import { encodeLedger, LedgerReader } from "../../proto/state.ts";

function atLevel(to: number) {
  const ledger = createLedger();
  const run = (commands: Command[]): string[] =>
    apply(ledger, logIndex(ledger.applied + 1), term(1), { at: 5, commands }).map((event) =>
      event.type === "refused" ? event.code : "ok",
    );
  run([{ type: "raise-level", to, by: "" }]);
  const command = (name: string, key?: string): Command => ({
    type: "acquire",
    name,
    owner: "me",
    ttl: 1000,
    note: "",
    ...(key && { key }),
  });
  return {
    ledger,
    run,
    acquire: (name: string, key?: string) => run([command(name, key)])[0],
    change: (action: KeyAction, name: string, serial = "") =>
      run([{ type: "key", action, name, serial, may: [], by: "" }])[0],
    /** Returns how many names it got. */
    takeAll: (key?: string): number =>
      run(Array.from({ length: 10_001 }, (_, at) => command(`${key} ${at}`, key))).filter(
        (code) => code === "ok",
      ).length,
  };
}

test("K6: a key that leaks leases leaves names to the others, and takes none from local clients", () => {
  const { ledger, run, takeAll, acquire, change } = atLevel(4);
  const taken = ["a/01", "a/02", "b/01", "c/01", "d/01", "e/01", undefined].map(takeAll);
  assert.deepEqual(taken, [8000, 0, 1600, 320, 100, 100, 10_000]);
  assert.equal(acquire(RESTART_TURN), "ok");
  const { name, owner, token } = ledger.appLeases.get("e/01 0")!;
  run([{ type: "yield", name, owner, token }]);
  assert.deepEqual([acquire("one", "e/01"), acquire("two", "e/01")], ["ok", "full"]);
  change("revoke", "a");
  assert.ok(takeAll("f/01") > 6000, "the leases of a revoked key do not count");
});

test("below level 4 all clients share 10,000 names, and no lease names a key", () => {
  const { takeAll, acquire } = atLevel(3);
  assert.equal(acquire("job", "a/01"), "level");
  assert.equal(takeAll(), 10_000);
  assert.equal(acquire(RESTART_TURN), "full");
});

test("K5: a revoked key's lease stays taken, and no node or other key can renew it", () => {
  const { ledger, acquire, change } = atLevel(4);
  change("add", "app", "01");
  change("renew", "app", "02");
  for (const name of ["left", "taken along"]) acquire(name, "app/01");
  acquire("taken along", "app/02");
  change("revoke-older", "app");
  assert.deepEqual(
    [acquire("new", "app/01"), acquire("left", "app/02"), acquire("left"), acquire("taken along", "app/02")],
    ["revoked", "revoked", "revoked", "ok"],
  );
  const clock = newAppLeaseClock();
  const batch = [...ledger.appLeases.values()].map((claimed, id) => ({ node: null, id, claimed }));
  clock.confirming = { barrier: -1, batch };
  barrierPassed(clock, -1, ledger, { lapses: [] } as unknown as Unapplied, 7);
  assert.deepEqual([...clock.confirmedAt.keys()], ["taken along"]);
  assert.ok(ledger.appLeases.has("left"));

  const reader = new LedgerReader();
  for (const piece of encodeLedger(copyLedger(ledger))) reader.take(piece);
  assert.deepEqual(reader.finish(), ledger);
});

test("K4: a node's least serial number only grows, and ends the leases of its older keys", () => {
  const { acquire, change } = atLevel(4);
  assert.deepEqual(
    ["4002", "4002", "4001", "7F"].map((serial) => change("revoke-older", "node:a", serial)),
    ["ok", "duplicate", "invalid", "invalid"],
  );
  assert.deepEqual(
    ["7F", "4001", "4002", "4003"].map((serial) => acquire(serial, `node:a/${serial}`)),
    ["revoked", "revoked", "ok", "ok"],
  );
});
