/** Shots below level 4, which the voters note because the ledger cannot record them (F8). */
import assert from "node:assert/strict";
import { test } from "node:test";
import { nodeId } from "../../consensus/core/types.ts";
import { createLedger } from "../../consensus/ledger/apply.ts";
import { type SessionRecord, sessionKey } from "../../consensus/ledger/types.ts";
import { recallByJournal } from "../../daemon/fence/aftermath.ts";
import { allOrders } from "../../daemon/fence/otherorders.ts";
import { type NotedShot, UnrecordedShots } from "../../daemon/fence/unrecorded.ts";
import { LeaseholdError } from "../../errors.ts";
import { alpha, beta, document, gamma, session } from "../ledger/world.ts";
import { hear, order, outlet, rack } from "./rack.ts";

const BOUND_MS = 20_000;

function voters(...further: string[]) {
  const names = [alpha, beta, gamma, ...further.map(nodeId)];
  const ledger = Object.assign(createLedger(), {
    level: 3,
    document: document({
      nodes: names.map((name) => ({ ...document().nodes[0]!, name, power: [[outlet]] })),
      devices: [{ name: "pdu", type: "lab", socket: "/nowhere", bound: BOUND_MS, timeout: BOUND_MS }],
    }),
  });
  for (const id of names.map((name) => session(name)))
    ledger.sessions.set(sessionKey(id), { id } as SessionRecord);
  const state = { now: 0, away: [] as string[], older: [] as string[], full: "" };
  async function ask(to: string, _topic: string, shot: unknown): Promise<unknown> {
    if (state.away.includes(to)) throw new LeaseholdError("unavailable", "no answer");
    if (state.older.includes(to)) throw new LeaseholdError("refused", "cannot answer that");
    return on(to).note(shot as NotedShot);
  }
  const deps = { journal: "/nowhere", now: () => state.now, ledger: () => ledger, calls: { ask } };
  const save = (self: string) =>
    self === state.full ? Promise.reject(new Error("ENOSPC")) : Promise.resolve();
  const all = new Map(names.map((self) => [self, new UnrecordedShots({ ...deps, self }, () => save(self))]));
  const on = (name: string) => all.get(nodeId(name))!;
  /** Whether `by` may fire at `target`, which is cut off meanwhile. */
  async function fires(by: string, target: string, ...alsoAway: string[]): Promise<boolean> {
    state.away = [target, ...alsoAway];
    return (await on(by).clear(nodeId(target))) !== null;
  }
  return { state, ledger, on, fires };
}

test("F8: while the shot of a daemon that hangs may land, no node fires at that daemon", async () => {
  for (const next of [alpha, gamma]) {
    const { state, fires } = voters();
    assert.ok(await fires(beta, alpha));
    state.now += BOUND_MS;
    assert.ok(!(await fires(next, beta)));
    state.now += BOUND_MS;
    assert.ok(await fires(next, beta));
  }
});

test("F8: the target learns of a shot from just before the raise of the level", async () => {
  const { state, ledger, on, fires } = voters();
  assert.ok(await fires(beta, alpha));
  on(alpha).watchLevel();
  ledger.level = 4;
  assert.ok(!(await fires(alpha, beta)));
  state.now += 3 * BOUND_MS;
  assert.ok(await fires(alpha, beta, gamma), "from then on, only the ledger decides");
});

test("F8: an unrecorded shot needs a majority's answer, for which a refusal by 0.5.0 counts", async () => {
  const { state, fires } = voters();
  assert.ok(!(await fires(beta, alpha, gamma)));
  state.older = [gamma];
  assert.ok(await fires(beta, alpha));
});

test("F8: a voter that cannot write its note does not count", async () => {
  const { state, fires } = voters();
  state.full = gamma;
  assert.ok(!(await fires(beta, alpha)));
});

test("F8: five voters allow two unrecorded shots, and no third", async () => {
  const { fires } = voters("delta", "epsilon");
  assert.ok(await fires(gamma, alpha, beta));
  assert.ok(await fires(gamma, beta, alpha));
  assert.ok(!(await fires("delta", gamma)));
});

test("F8: a noted shot holds the cluster's fire at another voter, also after a restart", async (t) => {
  for (const target of [beta, gamma, alpha]) {
    const { state, ledger, boot } = await rack(t);
    ledger.level = 3;
    const { fencing } = boot();
    await fencing.unrecorded.note({ target, lasts: 60_000 });
    for (const daemon of [fencing, boot().fencing]) await daemon.power(order);
    assert.equal(state.isOn, target !== alpha);
  }
});

test("F8: of five voters, one that is off counts beside a shot on its way", async () => {
  const { fires } = voters("delta", "epsilon");
  assert.ok(await fires(beta, alpha, "epsilon"));
  assert.ok(!(await fires(gamma, beta, "epsilon")));
});

test("F8: an operator's order counts a noted shot, until an order has read its target as off", async (t) => {
  const parts = (await rack(t)).boot();
  hear(parts, () => true);
  await parts.fencing.unrecorded.note({ target: alpha, lasts: 60_000 });
  const targets = async () => (await allOrders(parts)).flatMap(({ node, mayLand }) => (mayLand ? node : []));
  assert.deepEqual(await targets(), [alpha]);
  await parts.fencing.power(order, { by: "root", reason: "" });
  assert.deepEqual(await targets(), []);
});

test("F9: the target of a lost node's shot is switched on after it, unless it has outlived it", async (t) => {
  for (const [lasts, wasHeard, isOn] of [
    [0, false, true],
    [0, true, false],
    [60_000, false, false],
  ] as const) {
    const { state, boot } = await rack(t);
    await boot().fencing.unrecorded.note({ target: alpha, lasts, returns: true });
    const parts = boot();
    await parts.fencing.unrecorded.recalled;
    await parts.fencing.unrecorded.endOutlived(() => wasHeard);
    state.isOn = false;
    await recallByJournal(parts);
    assert.equal(state.isOn, isOn);
  }
});
