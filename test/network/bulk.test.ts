/** The kernel's side of provisional addresses (M6) and of large gates (M7). Needs root. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { before, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { createAddresses } from "../../network/addresses.ts";
import { createGate } from "../../network/gate.ts";
import { ProvisionalAddresses } from "../../network/provisional.ts";
import { FLOATING, INTERFACE, makeClient, makePair, PREFIX } from "./pair.ts";
import { OPEN, PATIENT, SILENCE } from "./times.ts";
import { macOf } from "./ways.ts";

before(() => makePair());

const many = (net: number): string[] =>
  Array.from({ length: 2500 }, (_, n) => `10.${net}.${n >> 8}.${n & 255}`);
const guardedIn = (net: number): number =>
  execFileSync("nft", ["list", "ruleset"], { encoding: "utf8" }).split(new RegExp(`\\s10\\.${net}\\.`))
    .length - 1;

async function openGate(addresses: readonly string[]) {
  const gate = createGate({ node: "bulk", cards: [INTERFACE], guard: "on" });
  await gate.arm(addresses, false);
  for (const type of ["arm", "open"] as const) gate.perform({ type, timeout: OPEN });
  return gate;
}

test("M6: the gate silences a provisional address, and the next thread can remove it", async () => {
  const gate = await openGate([FLOATING]);
  const client = makeClient(FLOATING, macOf(INTERFACE));
  new ProvisionalAddresses().add(FLOATING);
  assert.ok(client.pingAnswered(PATIENT));
  gate.perform({ type: "close" });
  assert.ok(!client.ownerAnswers(SILENCE) && !client.pingAnswered(SILENCE));
  new ProvisionalAddresses().remove(FLOATING);
  await gate.remove();
  assert.ok(!client.ownerAnswers(SILENCE));
  client.close();
});

test("M6: an address that is on its interface answers on when its route is deleted", () => {
  const [provisionals, addresses] = [new ProvisionalAddresses(), createAddresses()];
  const client = makeClient(FLOATING, macOf(INTERFACE));
  provisionals.add(FLOATING);
  addresses.add(INTERFACE, FLOATING, PREFIX);
  provisionals.remove(FLOATING);
  assert.ok(client.pingAnswered(PATIENT));
  addresses.remove(INTERFACE, FLOATING, PREFIX);
  assert.ok(!client.ownerAnswers(SILENCE));
  client.close();
});

test("M7: thousands of addresses change over many turns, with renewals between, and the latest list wins", async () => {
  const gate = await openGate(many(201));
  const overtaken = assert.rejects(gate.arm(many(202), true), /a later change/);
  for (let turn = 0; turn < 7; turn++) {
    await sleep(1);
    assert.deepEqual(gate.perform({ type: "renew", timeout: OPEN }), { ok: true });
  }
  assert.ok(guardedIn(202) > 0);
  assert.equal(await gate.arm(many(203), true), "kept");
  await overtaken;
  assert.deepEqual([201, 202, 203].map(guardedIn), [0, 0, 3 * 2500]);
  assert.ok(gate.isOpen());
});

test("M7: a change for which the gate waits takes one turn", async () => {
  const gate = await openGate([]);
  const arming = gate.arm(many(201), true, true);
  assert.equal(guardedIn(201), 3 * 2500);
  assert.equal(await arming, "kept");
});

test("M7: a flush in the middle of such a change leaves a whole gate, closed", async () => {
  const gate = await openGate([]);
  const arming = gate.arm(many(201), true);
  execFileSync("nft", ["flush", "ruleset"]);
  assert.equal(await arming, "made");
  assert.deepEqual([guardedIn(201), gate.isOpen()], [3 * 2500, false]);
});
