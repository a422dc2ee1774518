import assert from "node:assert/strict";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { test } from "node:test";
import { nodeId } from "../../consensus/core/types.ts";
import { PHRASES } from "../../consensus/ledger/causes.ts";
import { copyLedger } from "../../consensus/ledger/copy.ts";
import type { Ledger } from "../../consensus/ledger/types.ts";
import type { Replica } from "../../consensus/replica.ts";
import { PeerCalls } from "../../consensus/transport/calls.ts";
import {
  keepActiveMembers,
  restoreActiveMembers,
  shareActiveMembers,
} from "../../daemon/storage/activemembers.ts";
import { decodeLedger, encodeLedger } from "../../proto/state.ts";
import { document, gamma, session, World, web } from "../ledger/world.ts";

test("X3: below level 4 a node keeps the report of an ended daemon through its own snapshot", async (t) => {
  const data = mkdtempSync(join(tmpdir(), "lham-"));
  t.after(() => rmSync(data, { recursive: true }));
  const world = new World();
  world.configure(document({}));
  const { ledger } = world;
  const restarted = async () => {
    const restored = await decodeLedger(Readable.from(encodeLedger(ledger)));
    await restoreActiveMembers(data, restored);
    return restored.active;
  };
  const unfit = [{ group: web, reason: PHRASES["found-active"] }];
  const [from, { revision }] = [session("gamma"), ledger];
  world.open(from);
  world.done({ type: "ready", session: from, revision, guard: true, reason: "", unfit });
  world.expire(from);
  assert.deepEqual(await restarted(), []);
  await keepActiveMembers(data, ledger);
  assert.deepEqual(await restarted(), [{ group: web, node: gamma, incarnation: 1 }]);

  world.open(session("gamma", 2));
  world.done({ type: "ready", session: session("gamma", 2), revision, guard: true, reason: "" });
  assert.deepEqual(await restarted(), [], "the file is older than this snapshot");
  await keepActiveMembers(data, ledger);
  assert.deepEqual(readdirSync(data), []);
});

test("X3: below level 4 a node learns such a report from its peers, unless it knows of its end", async (t) => {
  t.mock.timers.enable({ apis: ["setInterval"] });
  const world = new World();
  world.configure(document({}));
  const { ledger } = world;
  const unfit = [{ group: web, reason: PHRASES["found-active"] }];
  const [from, { revision }] = [session("gamma"), ledger];
  world.open(from);
  world.done({ type: "ready", session: from, revision, guard: true, reason: "", unfit });
  world.expire(from);
  const keeper = copyLedger(ledger);
  const heardBy = async (own: Ledger) => {
    const peers = new Map<string, PeerCalls>();
    const stops = Object.entries({ alpha: keeper, beta: own }).map(([name, ledger]) => {
      const self = nodeId(name);
      const calls: PeerCalls = new PeerCalls({
        self,
        level: () => 3,
        send: (to, call) => peers.get(to)?.receive(self, call),
      });
      peers.set(self, calls);
      const replica = { ledger, timing: { heartbeat: 100 } } as Replica;
      return shareActiveMembers({ self, replica, calls }, () => () => {});
    });
    t.mock.timers.tick(100);
    for (const stop of stops) stop();
    return own.active;
  };
  const bySnapshot = () => decodeLedger(Readable.from(encodeLedger(ledger)));
  assert.deepEqual(await heardBy(await bySnapshot()), [{ group: web, node: gamma, incarnation: 1 }]);

  const proof = { node: gamma, incarnation: from.incarnation, by: gamma, evidence: "", attempts: [] };
  const confirmed = await bySnapshot();
  confirmed.stops.push({ ...proof, kind: "operator", index: ledger.applied, at: 0 });
  assert.deepEqual(await heardBy(confirmed), []);

  const next = session("gamma", 2);
  world.open(next);
  world.done({ type: "ready", session: next, revision, guard: true, reason: "" });
  assert.deepEqual(await heardBy(await bySnapshot()), [], "its next daemon has found nothing");
  world.expire(next);
  assert.deepEqual(await heardBy(await bySnapshot()), [], "and has ended too");
});
