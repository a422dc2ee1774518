import assert from "node:assert/strict";
import { test } from "node:test";
import { unprobedMembers } from "../../daemon/operations/unprobed.ts";
import { stateOf } from "../../services/agents/unitstate.ts";
import { document, gamma, session, World } from "../ledger/world.ts";
import { documentOf, yamlWith } from "../services/resources/documents.ts";

test("X3: a witness that runs a unit or script of a group with hard proofs objects to it", async () => {
  const world = new World();
  world.configure(document());
  world.join(session("alpha"), session("beta"), session(gamma));
  const nodes = document().nodes.map((node) =>
    node.name === gamma ? { ...node, role: "witness" as const } : node,
  );
  const said = async (member: string, proofs: string, shown: string) => {
    const next = document({ nodes, groups: documentOf(yamlWith(member, `proofs: ${proofs}`)).groups });
    const statesOf = (units: readonly string[]) =>
      new Map(units.map((unit) => [unit, stateOf(unit, shown, "/", "", new Map())]));
    return (
      await unprobedMembers(world.ledger, next, async (_, units) => new Map([[gamma, statesOf(units)]]))
    ).join();
  };
  assert.match(await said("{unit: vault.service}", "hard", "ActiveState=active"), /witness gamma runs vault/);
  assert.match(await said("{lsb: store}", "hard", "WantedBy=multi-user.target"), /status store/);
  const failed = "ActiveState=failed\nRemainAfterExit=yes\nMainPID=0\nActiveExitTimestampMonotonic=5";
  assert.match(await said("{lsb: store}", "hard", failed), /failed to stop/);
  assert.equal(await said("{unit: vault.service}", "hard", "ActiveState=inactive"), "");
  assert.equal(await said("{unit: vault.service}", "any", "ActiveState=active"), "");
});

test("X3: a node that has never been heard cannot clear a new disk", async () => {
  const world = new World();
  world.configure(document());
  world.join(session("alpha"), session("beta"));
  const { groups } = documentOf(yamlWith("{filesystem: /dev/shared, at: /srv/data}"));
  const said = async () =>
    (await unprobedMembers(world.ledger, document({ groups }), async () => new Map())).join();
  assert.match(await said(), /^gamma is silent/);
  world.join(session("gamma"));
  assert.equal(await said(), "");
});
