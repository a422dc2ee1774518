/** An address conflict in a new document is found before it takes a group down. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { atOnce } from "../../consensus/ledger/steps.ts";
import type { ClusterDocument } from "../../consensus/ledger/types.ts";
import { describeConflicts, newAddresses } from "../../daemon/operations/addressconflicts.ts";
import { db, document, groupSpec, heldWorld, readyWorld, session, type World, web } from "../ledger/world.ts";

const MAC = "02:00:00:00:00:09";
const groups = (...specs: ClusterDocument["groups"]) => document({ groups: specs });
const added = ({ ledger }: World, doc: ClusterDocument) =>
  atOnce(newAddresses(ledger, doc)).map(({ group, ip, runs }) => `${group} ${ip} ${runs}`);

test("only new addresses are probed, those of running groups first", () => {
  const wanted = groups(groupSpec("db", 98), groupSpec("web", 99));
  assert.deepEqual(added(heldWorld(), wanted), ["web 10.0.0.99 true", "db 10.0.0.98 false"]);
  assert.deepEqual(added(heldWorld(), document()), []);
  const moved = groups(groupSpec("web", 99), groupSpec("db", 100));
  assert.deepEqual(added(readyWorld(), moved), ["web 10.0.0.99 false"], "it was another group's");
});

test("an address of an earlier revision is ours for as long as a holder may still answer for it", () => {
  const world = heldWorld();
  world.configure(groups(groupSpec("web", 99)));
  assert.deepEqual(added(world, document()), []);
  world.release(session("alpha"));
  assert.deepEqual(added(world, document()), ["web 10.0.0.100 false"]);
});

test("the first document of all asks for all its addresses, and none of its groups runs", () => {
  const { ledger } = readyWorld();
  const none = { ...ledger, document: null, leases: new Map() };
  assert.deepEqual(atOnce(newAddresses(none, document())), [{ group: web, ip: "10.0.0.100", runs: false }]);
});

test("a group that runs is not given another machine's address; for any other group it is a warning", () => {
  const asked = [
    { group: web, ip: "10.0.0.99", runs: true },
    { group: db, ip: "10.0.0.98", runs: false },
    { group: db, ip: "10.0.0.97", runs: false },
  ];
  const owners = new Map([
    ["10.0.0.99", MAC],
    ["10.0.0.98", MAC],
  ]);
  assert.deepEqual(describeConflicts(asked, owners), {
    problems: [
      `web runs and would go down: another machine has 10.0.0.99 already (MAC address ${MAC}). ` +
        "Give web another address, or take 10.0.0.99 from that machine, then apply again. " +
        "To apply it all the same, run `leasehold stop web` first",
    ],
    warnings: [
      `group db: another machine has 10.0.0.98 already (MAC address ${MAC}); ` +
        "db cannot start before that machine gives it up",
    ],
  });
});
