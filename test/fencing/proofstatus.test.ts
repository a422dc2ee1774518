/** What status says of a lost holder that is not proven to be off. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { type Finding, recordOf } from "../../consensus/ledger/outlets.ts";
import { proofWarnings } from "../../fencing/proofstatus.ts";
import { alpha, beta, readyWorld, session } from "../ledger/world.ts";

/** Alpha has a level of power for each finding. */
function lostWith(...findings: Finding[]) {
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
  return ledger;
}

const warningWith = (...findings: Finding[]): string => proofWarnings(lostWith(...findings), 0).join();

test("no shot is promised if each level of the node has a wrong outlet", () => {
  assert.match(warningWith("wrong"), /alpha is not proven to be off: its outlet may feed another machine/);
  assert.doesNotMatch(warningWith("wrong", "proven"), /another machine/);
});

test("F8: nor while the lost node's kernel holds an order for another voter", () => {
  const ledger = lostWith("proven");
  ledger.shots.set(beta, {
    by: alpha,
    id: "1",
    lasts: 1,
    staysOff: false,
    index: ledger.applied,
    heldBy: alpha,
  });
  assert.match(
    proofWarnings(ledger, 0).join(),
    /alpha is not shot, because the kernel of alpha .* switch beta off/,
  );
});
