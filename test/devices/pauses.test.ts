/** A proof that a pause of the machine makes false (R8). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { createLedger } from "../../consensus/ledger/apply.ts";
import { forcibleIn } from "../../daemon/operations/forcible.ts";
import { documentOf, yamlWith } from "../services/resources/documents.ts";

const PLAIN = yamlWith("{address: 10.0.0.9/24}");
const SBD =
  "fencing: {devices: [{name: d, type: agent, agent: fence_sbd, settle: 10s, " +
  "options: {devices: /dev/disk/by-id/wwn-0x1}}]}";

for (const [proof, field, more] of [
  ["watchdog", "watchdog: true", ""],
  ["sbd outlet", "power: [{device: d, outlet: alpha}]", SBD],
  [
    "outlet of a link to sbd",
    "power: [{device: d, outlet: alpha}]",
    SBD.replace("fence_sbd", "/opt/fence_disk"),
  ],
])
  test(`R8: a new ${proof} needs --force if its node is virtual, whatever the others are`, async () => {
    const next = documentOf(PLAIN.replace("alpha,", `alpha, ${field},`) + more);
    const said = (isPhysical: boolean, document = documentOf(PLAIN)) =>
      forcibleIn(
        { ...createLedger(), document },
        next,
        async () => new Map(),
        async (node) => node !== "alpha" || isPhysical,
      );
    assert.match((await said(false)).refusals.join(), /a pause of alpha.*--force/);
    assert.deepEqual(await said(true), { refusals: [], warnings: [] });
    assert.deepEqual(await said(false, next), { refusals: [], warnings: [] });
  });
