/** This build appends to a release's audit.jsonl and fencing.jsonl in the same format. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { Logger } from "pino";
import { nodeId, term } from "../../consensus/core/types.ts";
import type { ClusterDocument } from "../../consensus/ledger/types.ts";
import { groupName } from "../../consensus/ledger/types.ts";
import type { ReplicaEvent } from "../../consensus/types.ts";
import { openAudit } from "../../daemon/storage/audit.ts";
import { createFencing } from "../../daemon/twonodes/fencing.ts";
import { startSwitch } from "../lab/switching.ts";
import { broken, mustHold, type Plain } from "./promises.ts";
import { RELEASES, withDisks } from "./releases.ts";

type Line = Readonly<Record<string, Plain>>;
const linesOf = (file: string): Line[] =>
  readFileSync(file, "utf8")
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as Line);

/** Each key with its type; what varies is left out. */
const keysOf = (value: Plain): Plain => {
  if (Array.isArray(value)) return value.map(keysOf);
  if (typeof value !== "object" || value === null) return value === null ? "null" : typeof value;
  return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, keysOf(each)]));
};

for (const release of RELEASES) {
  test(`the audit file of release ${release} goes on with lines of the same keys`, () =>
    withDisks(release, "three-machines", async (disks) => {
      const file = join(disks, "alpha", "data", "audit.jsonl");
      const before = linesOf(file);
      const like = before.findLast(({ event }) => (event as Line).type === "maintained")!;
      const audit = await openAudit(file, (error) => assert.fail(String(error)));
      const event = { type: "maintained", group: groupName("web"), on: true, by: "root" } as const;
      const about = { term: term(3), at: 5, text: "a sentence", event };
      audit.note({ ...about, index: Number(before.at(-1)?.index) });
      audit.note({ ...about, index: Number(before.at(-1)?.index) + 1 });
      await audit.flush();
      const after = linesOf(file);
      assert.deepEqual(after.slice(0, -1), before, "nothing is told twice");
      mustHold(release, "the audit file", broken(keysOf(like), keysOf(after.at(-1)!)));
    }));

  test(`the journal of shots of release ${release} goes on with lines of the same keys`, () =>
    withDisks(release, "two-machines", async (disks) => {
      const file = join(disks, "beta", "data", "fencing.jsonl");
      const before = linesOf(file);
      const socket = join(disks, "pdu");
      const off = { isOn: () => false, powerCut: async () => {}, powerOn: async () => {} };
      const pdu = await startSwitch(socket, { "1": "alpha" }, off);
      const device = { name: "pdu", type: "lab", socket, bound: 1000, timeout: 20_000 } as const;
      await new Promise<ReplicaEvent>((feed) => {
        const fencing = createFencing({
          reachability: { listen: () => null },
          document: () => ({ nodes: [], devices: [device] }) as unknown as ClusterDocument,
          journal: file,
          log: { warn: () => {} } as unknown as Logger,
          now: () => performance.now(),
          wallClock: () => 5,
          feed,
        });
        const outlets = [{ device: "pdu", outlet: "1" }];
        const until = performance.now() + 60_000;
        fencing.perform({ type: "power", id: 1, node: nodeId("alpha"), action: "off", outlets, until });
      });
      await pdu.close();
      const written = linesOf(file).slice(before.length);
      mustHold(release, "the journal of shots", broken(before.map(keysOf), written.map(keysOf)));
    }));
}
