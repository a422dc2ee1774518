import assert from "node:assert/strict";
import { test } from "node:test";
import { PHRASES } from "../../consensus/ledger/causes.ts";
import type { ClusterDocument } from "../../consensus/ledger/types.ts";
import { returningFault, unprobedWarnings } from "../../daemon/operations/unprobed.ts";
import { alpha, document, gamma, groupSpec, readyWorld, session, type World, web } from "../ledger/world.ts";
import { groupWith } from "../services/resources/documents.ts";

function withDisk(device: string): ClusterDocument {
  const { members, proofs, accepts } = groupWith(`{filesystem: ${device}, at: /srv/data}`);
  return document({ groups: [groupSpec("web", 100, { members, proofs: proofs!, accepts })] });
}
const STORED = withDisk("/dev/shared");

function storingWorld(): World {
  const world = readyWorld();
  world.done({ type: "raise-level", to: 3, by: "" });
  world.configure(STORED);
  return world;
}

test("X3: a revision that ends a report warns, and its disk does not return while that node is silent", () => {
  const world = storingWorld();
  const { ledger } = world;
  const without = { ...STORED, groups: [] };
  assert.deepEqual(unprobedWarnings(ledger, without), []);
  const [from, unfit] = [session("gamma"), [{ group: web, reason: PHRASES["found-active"] }]];
  world.done({ type: "ready", session: from, revision: ledger.revision, guard: true, reason: "", unfit });
  assert.deepEqual(unprobedWarnings(ledger, STORED), []);
  assert.match(
    unprobedWarnings(ledger, without).join(),
    /^a member of web is active on gamma, and this revision/,
  );
  world.configure(without);
  assert.equal(returningFault(ledger, STORED), null);
  world.expire(from);
  assert.match(
    returningFault(ledger, STORED)!,
    /^revision 3 has dropped the disk .dev.shared, which gamma may use/,
  );
  const { incarnation } = from;
  world.done({
    type: "prove-stop",
    node: gamma,
    incarnation,
    kind: "operator",
    by: alpha,
    evidence: "",
    attempts: [],
  });
  assert.equal(returningFault(ledger, STORED), null);
  assert.deepEqual(unprobedWarnings(ledger, STORED), []);
});

test("X3: a disk that was mistyped or dropped while a node was silent already can be put back", () => {
  for (const mistake of [withDisk("/dev/shard"), { ...STORED, groups: [] }]) {
    const world = storingWorld();
    world.expire(session("gamma"));
    world.configure(mistake);
    assert.equal(returningFault(world.ledger, STORED), null);
    assert.match(unprobedWarnings(world.ledger, STORED).join(), /^gamma is silent and cannot probe the disk/);
  }
});
