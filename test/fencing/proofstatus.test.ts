/** What status says of a lost holder that is not proven to be off. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { type Finding, recordOf } from "../../consensus/ledger/outlets.ts";
import { proofWarnings } from "../../fencing/proofstatus.ts";
import { alpha, readyWorld, session } from "../ledger/world.ts";

/** Alpha has a level of power for each finding. */
function warningWith(...findings: Finding[]): string {
  const world = readyWorld();
  const { ledger } = world;
  const outlets = findings.map((_, i) => ({ device: "pdu", outlet: `${i + 1}` }));
  const power = outlets.map((outlet) => [outlet]);
  const nodes = ledger.document!.nodes.map((node) => (node.name === alpha ? { ...node, power } : node));
  const groups = ledger.document!.groups.map((group) => ({ ...group, accepts: ["fenced", "operator"] }));
  world.give(session("alpha"));
  Object.assign(ledger, { level: 4, document: { ...ledger.document, nodes, groups } });
  ledger.outlets = findings.map((finding, i) => recordOf(ledger.document, alpha, outlets[i]!, finding));
  world.expire(session("alpha"));
  return proofWarnings(ledger, 0).join();
}

test("no shot is promised if each level of the node has a wrong outlet", () => {
  assert.match(warningWith("wrong"), /alpha is not proven to be off: its outlet may feed another machine/);
  assert.doesNotMatch(warningWith("wrong", "proven"), /another machine/);
});
