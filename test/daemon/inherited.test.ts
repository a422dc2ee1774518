/** G4: the gate that was handed over open, while the next incarnation still reads its store. */
import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { keepGate } from "../../daemon/restart/inherited.ts";
import { recordFailures } from "../../daemon/restart/older-releases.ts";
import { ResourceRecords } from "../../services/agents/resources/records.ts";
import { resourceSpecOf } from "../../services/resources.ts";
import { serving } from "../holder/serving.ts";
import { TTL, type World } from "../holder/world.ts";
import { groupWith } from "../services/resources/documents.ts";

/** What a node that serves hands over, and the machine as its next incarnation finds it. */
async function handedOver(change: (world: World) => void = () => {}) {
  const world = serving();
  world.echo();
  const until = world.now + TTL;
  world.feed({ type: "hand-over" });
  change(world);
  const { machine } = world;
  const kept = await keepGate(world.handed!, {
    gate: {
      arm: async (addresses, keep) => machine.arm(addresses, keep),
      perform: (operation) => machine.gate(operation, world.now, 0),
    },
    present: () => machine.found().map(({ ip }) => ip),
    now: () => world.now,
  });
  /** The store is read for so long. */
  const read = (ms: number): void => {
    for (const end = world.now + ms; world.now < end; world.now += 20) kept.look();
  };
  return { world, kept, read, until };
}

test("the address keeps answering when reading the store outlasts the inherited timer", async () => {
  const { world, kept, read } = await handedOver();
  const first = world.machine.sets.liveUntil;
  read(0.6 * TTL);
  assert.ok(world.now > first, "the first element is dead by now");
  assert.deepEqual(world.machine.heard(world.now), ["10.0.0.10"]);
  assert.ok((kept.state().gateDies ?? 0) >= world.machine.sets.liveUntil, "B is what it is now");
});

test("it is silent when the session's deadline has passed, however long the store takes", async () => {
  const { world, kept, read, until } = await handedOver();
  read(3 * TTL);
  assert.ok(world.machine.sets.liveUntil <= until, `${world.machine.sets.liveUntil} is past ${until}`);
  assert.deepEqual(world.machine.heard(world.now), []);
  assert.equal(kept.state().session, world.handed?.session);
});

test("G3: the gate is not renewed while a managed address is present that was not handed over", async () => {
  const { world, read } = await handedOver(({ machine, handed }) => {
    machine.addresses.set("10.0.0.99", 24);
    Object.assign(handed!, { managed: [...handed!.managed, "10.0.0.99"] });
  });
  read(0.6 * TTL);
  assert.deepEqual(world.machine.heard(world.now), []);
});

test("tables that had to be made anew are shut, and stay so until the next session opens them", async () => {
  const { world, kept, read } = await handedOver(({ machine }) => machine.flush());
  read(0.1 * TTL);
  assert.deepEqual(world.machine.heard(world.now), []);
  assert.equal(kept.state().gateDies, null);
});

test("X1: a failure that 0.5.0 hands over is recorded, for the process after a crash", async (t) => {
  const runtime = mkdtempSync(join(tmpdir(), "leasehold-inherited-"));
  t.after(() => rmSync(runtime, { recursive: true }));
  const spec = groupWith("{ocf: my:failed}, {ocf: my:working}");
  const records = new ResourceRecords(runtime);
  for (const member of spec.members)
    if (member.type === "resource")
      records.put({ spec: resourceSpecOf(spec, member, 0), marks: {}, phase: "up" });
  const handed = (await handedOver()).world.handed!;
  const members = spec.members.map(({ name }) => ({ name, up: name !== "failed", exits: [], check: null }));
  recordFailures({ ...handed, groups: [{ ...handed.groups[0]!, spec, members }] }, runtime);
  const failed = new ResourceRecords(runtime).all().filter(({ failure }) => failure !== undefined);
  assert.deepEqual(
    failed.map((record) => record.spec.name),
    ["web.failed"],
  );
});
