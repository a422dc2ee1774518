/** The records outside the store that reveal a copy of it. */

import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { logIndex, nodeId, term } from "../../consensus/core/types.ts";
import type { AwaitedCopies } from "../../consensus/diskcertification.ts";
import { incarnation } from "../../consensus/ledger/types.ts";
import { createReplica } from "../../consensus/replica.ts";
import { coreOptionsOf } from "../../daemon/start/open.ts";
import {
  claimForMachine,
  readAwaitedCopies,
  readOthersVoted,
  recordAwaitedCopies,
  recordOthersVoted,
} from "../../daemon/storage/copies.ts";
import { createPlanner } from "../../services/placement/planner.ts";
import { TIMING } from "../replica/group.ts";

const folder = mkdtempSync(join(tmpdir(), "leasehold-copies-"));
after(() => rmSync(folder, { recursive: true, force: true }));

/** A node that no other node answers. With `aloneSince`, that entry of its log makes it the only voter. */
function startCutOff(aloneSince: number | null, othersVotedAt?: number, awaitedCopies: AwaitedCopies = []) {
  const self = nodeId("n1");
  const configuration = { voters: [self], outgoing: null, learners: [] };
  const entries = Array.from({ length: aloneSince ?? 0 }, (_, at) => ({
    index: logIndex(at + 1),
    term: term(1),
    payload:
      at + 1 === aloneSince
        ? ({ type: "configuration", configuration } as const)
        : ({ type: "noop" } as const),
    bytes: 0,
  }));
  const nodes = [{ name: self, addresses: ["10.0.0.1"], voter: true }];
  const replica = createReplica(
    {
      core: coreOptionsOf(self, TIMING),
      incarnation: incarnation(2 ** 21),
      bootId: "boot",
      bootstrap: { cluster: "test", timing: TIMING, nodes, groups: [] },
      planner: createPlanner(),
      seed: 1,
    },
    {
      hardState: { term: term(Math.min(1, entries.length)), vote: null, commit: logIndex(0) },
      entries,
      configuration,
      store: {
        generation: "g",
        blank: aloneSince === null,
        vetted: 0,
        awaitedCopies,
        othersVotedAt: othersVotedAt === undefined ? undefined : logIndex(othersVotedAt),
      },
    },
    0,
  );
  const effects = replica.handle({ type: "listened-alone" }, 0);
  for (let now = 0; now < 20 * TIMING.heartbeat; now += TIMING.heartbeat / 2)
    effects.push(...replica.handle({ type: "tick", wallClock: 0 }, now));
  return effects.some(({ type }) => type === "admit") ? "counts" : replica.vouched.type;
}

test("R13.6: a store from before other nodes voted does not count alone, and a later one does", () => {
  assert.equal(startCutOff(3), "counts");
  assert.equal(startCutOff(3, 5), "old-image");
  assert.equal(startCutOff(7, 5), "counts");
});

test("R13.4: a restart does not end the wait for an old copy", async () => {
  const record = recordAwaitedCopies(folder, assert.fail);
  record([[nodeId("n2"), "its-boot"]]);
  while (readAwaitedCopies(folder).length === 0) await sleep(5);
  assert.equal(startCutOff(3, undefined, readAwaitedCopies(folder)), "vetting");
  record([]);
  while (readAwaitedCopies(folder).length > 0) await sleep(5);
  assert.equal(startCutOff(3, undefined, readAwaitedCopies(folder)), "counts");
});

test("R13.6: a wiped first node founds no second cluster", () => {
  assert.equal(startCutOff(null), "counts");
  assert.equal(startCutOff(null, 5), "founding");
});

test("R13.6: the record survives, and a failure to write it is said", async () => {
  recordOthersVoted(folder, assert.fail)(logIndex(5));
  while (readOthersVoted(folder) !== 5) await sleep(5);
  const warning = await new Promise<string>((warn) =>
    recordOthersVoted(join(folder, "none"), warn)(logIndex(5)),
  );
  assert.match(warning, /cannot be written/);
});

test("R13.7: a store starts on another machine only if it is blank, or an operator allows it", async () => {
  const source = join(folder, "product_uuid");
  const startOn = (id: string, isBlank = false) => {
    writeFileSync(source, id);
    return claimForMachine(folder, isBlank, source);
  };
  assert.equal(await startOn("12AB-01"), null, "as after an upgrade");
  assert.equal(await startOn("ab12-01"), null);
  await startOn("");
  await assert.rejects(startOn("ab12-02"), /A clone would take/);
  assert.equal(await startOn("ab12-01"), null, "back on its own machine");
  await startOn("ab12-02", true);
  await assert.rejects(startOn("ab12-01"), /remove .*machine and start again/);
  rmSync(join(folder, "machine"));
  assert.notEqual(await startOn("ab12-01"), null, "it has moved");
  await (await startOn("ab12-01"))!.forget();
  assert.equal(await startOn("ab12-01"), null);
});
