import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as settle } from "node:timers/promises";
import { PROFILES } from "../../configuration/profiles.ts";
import { keepReserving } from "../../daemon/machine/unreserved.ts";
import { roomFault } from "../../daemon/operations/reloadroom.ts";
import type { UnitState } from "../../services/agents/unit.ts";
import type { Finding } from "../../services/types.ts";
import { Play } from "../replica/play.ts";
import { documentOf, yamlWith } from "../services/resources/documents.ts";

test("R15: a unit that systemd has not reserved holds its group back, until a later try succeeds", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const stateWith = (dropIns: string[]) =>
    ({ loaded: true, dropIns, parts: new Map() }) as unknown as UnitState;
  let [refusals, findings] = [2, [] as readonly Finding[]];
  const reserving = keepReserving({
    reserve: async () => {
      if (refusals-- > 0) throw new Error("not enough space on /run");
    },
    unitStates: async () =>
      new Map([
        ["new.service", stateWith([])],
        ["old.service", stateWith(["/etc/systemd/system/old.service.d/zz-leasehold.conf"])],
      ]),
    hasRounds: () => true,
    found: (now) => {
      findings = now;
    },
    warn: () => {},
  });
  t.after(reserving.close);
  reserving.follow(documentOf(yamlWith("{unit: new.service}, {unit: old.service}")));
  await reserving.settled();
  assert.equal(findings.length, 1, "before a probe may answer");
  for (const causes of [["not-clear"], ["not-clear"], []]) {
    await settle();
    assert.deepEqual(
      findings.map(({ cause }) => cause),
      causes,
    );
    for (const { text } of findings) assert.match(text, /^new.service is not reserved.*not enough space/);
    t.mock.timers.tick(10_000);
  }
});

test("R15: only a new member waits for a node whose systemd has no room to reload", async () => {
  const before = documentOf(yamlWith("{unit: old.service}"));
  const ledger = new Play(PROFILES.fast).leading().replica.ledger;
  const nodes = ledger.document!.nodes;
  const faultWith = (members: string, full: string = nodes[0]!.name) =>
    roomFault(
      { ...ledger, document: before },
      { ...documentOf(yamlWith(members)), nodes },
      async (node) => node === full,
    );
  for (const member of ["{unit: new.service}", "{lsb: database}"])
    assert.match((await faultWith(`{unit: old.service}, ${member}`)) ?? "", /less than 16 MiB free on n1,/);
  assert.equal(await faultWith("{unit: old.service}, {command: [server]}"), null);
  assert.equal(await faultWith("{unit: new.service}", "absent"), null);
});
