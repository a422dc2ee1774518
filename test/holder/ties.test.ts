/** A holder whose stop has left a disk that no member names (X12). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { groupName } from "../../consensus/ledger/types.ts";
import type { FoundMounts } from "../../services/types.ts";
import { address, command, SELF, spec, TTL, World } from "./world.ts";

const web = groupName("web");
const DISK = { id: "uuid:1111", text: "/dev/sdb mounted at /srv", groups: [web], owners: [web] };

/** This node serves web, which is then promised to the other. */
function moving(found: Partial<FoundMounts>) {
  const world = new World();
  const find = (found: Partial<FoundMounts>) =>
    world.feed({ type: "mounts", mounts: { disks: [], seen: [], unseen: [], unread: [], ...found } });
  world.commit({ type: "raise-level", to: 4, by: "" });
  world.configure(spec("web", { members: [address("ip", "10.0.0.10"), command("server")] }));
  world.start();
  world.contact();
  world.grant();
  world.pass(TTL);
  const successor = world.other();
  find(found);
  world.commit({ type: "promise", group: web, successor, fromToken: world.lease().token, reason: "" });
  world.pass(TTL);
  const outcome = () => [world.lease().state, world.lease().holder?.node, world.handoffs.length];
  return { world, successor, find, outcome };
}

test("X12: a holder that has left a disk sends no handoff, and its Release ends the Promise", () => {
  assert.deepEqual(moving({ disks: [DISK] }).outcome(), ["vacant", SELF, 0]);
});

test("X12: the Release waits until the ledger knows what the stop has left", () => {
  const { world, successor, find, outcome } = moving({ unread: [web] });
  assert.deepEqual(outcome(), ["held", SELF, 0]);
  world.commit({ type: "mounts", session: successor, disks: [], seen: [], unseen: [DISK.id] });
  find({ disks: [DISK] });
  world.pass(TTL);
  assert.deepEqual(outcome(), ["held", successor.node, 1]);
});
