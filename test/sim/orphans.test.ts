/** Every later process on the holder's store releases its orphaned group, and none on another store does. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { HARD } from "../../configuration/groups.ts";
import { readmit } from "./membership.ts";
import { unserved } from "./served.ts";
import { openStage, type Stage } from "./stage.ts";

const leaseOf = ({ world }: Stage) => [...world.leader()!.daemon!.replica.ledger.leases.values()][0]!;

/** The holder of a group with hard proofs has crashed, and no device can switch its machine off. */
function orphaned(seed: number): Stage {
  const stage = openStage(seed, 3, { accepts: HARD });
  stage.holder.crash();
  // The holder's node learns of each Open later than the leader.
  for (const link of stage.links(stage.world.leader()!, stage.holder)) link.lag = 20;
  assert.ok(stage.world.run(5_000, () => leaseOf(stage).state === "orphaned"));
  return stage;
}

/** Runs until the holder's node has a new process with a session, which has not released anything yet. */
function untilOpened(stage: Stage): void {
  const { world, holder } = stage;
  const sessions = () => [...world.leader()!.daemon!.replica.ledger.sessions.values()];
  const own = () => holder.daemon?.replica.session.incarnation;
  assert.ok(world.run(10_000, () => sessions().some(({ id }) => id.incarnation === own())));
  assert.equal(leaseOf(stage).state, "orphaned");
}

test("P4: an orphaned group is released although its node's next processes crash too", () => {
  for (let crashes = 1; crashes <= 4; crashes++) {
    const stage = orphaned(crashes);
    const { world, holder } = stage;
    for (let crashed = 0; crashed < crashes; crashed++) {
      holder.start();
      untilOpened(stage);
      holder.crash();
      world.run(2 * stage.ttl);
      assert.equal(leaseOf(stage).state, "orphaned");
    }
    holder.start();
    assert.ok(
      world.run(10_000, () => unserved(world) === null),
      `${unserved(world)}`,
    );
    assert.equal(leaseOf(stage).grantedOn?.kind, "released");
    stage.noViolation();
  }
});

test("R13.5: no process on a readmitted store releases what the store before it held", () => {
  const stage = orphaned(1);
  const { world, holder } = stage;
  holder.start();
  readmit(world, holder, () => {});
  untilOpened(stage);
  holder.crash();
  holder.start();
  untilOpened(stage);
  world.run(10 * stage.ttl);
  assert.equal(leaseOf(stage).state, "orphaned");
  let refusal = "";
  const { daemon } = world.nodes.find((node) => node !== holder)!;
  daemon!.loop.arrive(() =>
    daemon!.confirm(holder.name, (result) => {
      refusal = result.ok ? "" : result.reason;
    }),
  );
  world.run(stage.ttl);
  assert.match(refusal, /switch the machine off, confirm, and switch it on/);
  stage.noViolation();
});
