/** Shots that a device takes, and carries out too late or unseen (F9, F10). */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { type TestContext, test } from "node:test";
import { currentSession } from "../../consensus/ledger/query.ts";
import type { StopRecord } from "../../consensus/ledger/types.ts";
import { recallByJournal } from "../../daemon/fence/aftermath.ts";
import { LANDING_MS, slowShotsIn } from "../../daemon/fence/journal.ts";
import { alpha, beta, heldWorld } from "../ledger/world.ts";
import { order, outlet, rack } from "./rack.ts";

/** A pair whose device answers an "off" with that status, and stays on. */
async function afterShot(t: TestContext, status: number) {
  const { state, ledger, boot } = await rack(t);
  const { journal } = boot().fencing;
  const agent = `${journal}.agent`;
  const metadata = `<resource-agent name="relay"><parameters><parameter name="plug"/></parameters>
    <actions><action name="off"/><action name="status"/></actions></resource-agent>`;
  const text = `#!/bin/sh
    case $(cat) in *=metadata*) echo '${metadata}';; *action=off*) exit ${status};;
      *action=on*) echo on >> $0.calls;; *) echo Status: ON;; esac`;
  writeFileSync(agent, text, { mode: 0o755 });
  ledger.document = {
    ...ledger.document!,
    nodes: ledger.document!.nodes.slice(0, 2),
    devices: [{ name: "pdu", type: "agent", agent, bound: 2000, timeout: 2000 }],
  };
  await boot().fencing.power({ ...order, action: "status" });
  await boot().fencing.power(order);
  const together = { ...heldWorld().ledger, document: ledger.document };
  const said: string[] = [];
  /** What the next daemon finds once alpha is heard from that boot. */
  async function foundAfter(bootId: string) {
    const { fencing } = boot();
    await fencing.power({ ...order, action: "status" });
    Object.assign(state, { boot: bootId, incarnation: currentSession(together, alpha)!.id.incarnation });
    for (const _ of [1, 2]) fencing.late.follow(together);
    await fencing.late.saved;
    const found = fencing.findings.of(alpha, outlet);
    if (fencing.findings.lateness.has(alpha)) said.push(fencing.findings.describe(alpha, outlet, "wrong"));
    return found;
  }
  return { state, boot, together, journal, agent, foundAfter, said };
}

test("F10: a pair distrusts an outlet that has taken a shot and stayed on, once its node has booted", async (t) => {
  const { foundAfter, said } = await afterShot(t, 0);
  assert.deepEqual([await foundAfter("first"), await foundAfter("second")], [null, "wrong"]);
  assert.match(said.join(), /took more than 2 s.*timeout: 4s/);
});

test("F10: so it does if the shooter has lost power during its order", async (t) => {
  const { journal, foundAfter } = await afterShot(t, 0);
  writeFileSync(journal, readFileSync(journal, "utf8").replace(/(?<="taken".*\n)[\s\S]*/, ""));
  assert.equal((await slowShotsIn(journal))[0]?.state, "taken");
  assert.equal(await foundAfter("second"), "wrong");
});

test("F10: an unanswered order of a fenced node counts only if its target has booted meanwhile", async (t) => {
  async function found(firstHeard: string) {
    const { journal, together, foundAfter } = await afterShot(t, 0);
    writeFileSync(journal, readFileSync(journal, "utf8").replaceAll('"state":"failed"', '"state":"sent"'));
    together.stops.push({ node: beta, kind: "fenced", at: 1 } as StopRecord);
    return (await foundAfter(firstHeard)) ?? foundAfter("second");
  }
  assert.deepEqual(await Promise.all([found("first"), found("second")]), [null, "wrong"]);
});

test("F10: a boot shows nothing about a shot that was refused, or long outlived", async (t) => {
  const [refused, outlived] = await Promise.all([afterShot(t, 1), afterShot(t, 0)]);
  outlived.state.wallClock = LANDING_MS + 1;
  await outlived.foundAfter("first");
  assert.deepEqual([await refused.foundAfter("second"), await outlived.foundAfter("second")], [null, null]);
});

test('F9: an "on" is repeated while a shot may still land', async (t) => {
  const { state, boot, agent } = await afterShot(t, 0);
  const parts = boot();
  await parts.fencing.power({ ...order, action: "on" });
  assert.equal(await recallByJournal(parts), false);
  state.wallClock = LANDING_MS + 1;
  assert.equal(await recallByJournal(parts), true);
  assert.equal(readFileSync(`${agent}.calls`, "utf8"), "on\non\n");
});
