/** A dedicated interface that loses its cable while it has a floating address, on a real kernel. */
import assert from "node:assert/strict";
import { after, type TestContext, test } from "node:test";
import { createAddresses } from "../../network/addresses.ts";
import { readLinks } from "../../network/links.ts";
import { withGatedIndexes } from "../../network/mac/setaside.ts";
import { PLAIN } from "../../network/upkeep/routeplan.ts";
import { Upkeep } from "../../network/upkeep/upkeep.ts";
import { until } from "../lab/shell.ts";
import { FLOATING, HERE, inHere, inPeer, makePair, wire } from "./pair.ts";

makePair();
const MAC = "02:4c:48:aa:bb:01";
const OWN = { ...PLAIN, mac: MAC };
const stationary = { ip: HERE, prefix: 24 };
const addresses = createAddresses();
after(() => addresses.close());

const spare = () => readLinks().find(({ name }) => name === "spare0")!;
const hasAddress = (): boolean => spare().addresses.length > 0;

function open(clock = { now: 0 }): Upkeep {
  return new Upkeep({
    cards: [],
    addresses,
    announcer: { announce() {}, send() {} },
    takeovers: withGatedIndexes([
      { card: "spare0", mac: MAC, substitute: "02:4c:48:aa:bb:02", dedicated: true },
    ]),
    floats: (ip) => ip === FLOATING,
    interfaceFor: () => ({ name: "lan0", role: "primary", stationary, addresses: [stationary] }),
    inOrder: (work) => (typeof work === "function" ? work() : Array.from(work)),
    claimed() {},
    note() {},
    now: () => clock.now,
  });
}

async function plugIn(t: TestContext): Promise<void> {
  wire("spare0");
  t.after(() => inHere("link", "del", "spare0"));
  for (const side of [inPeer, inHere]) side("link", "set", "spare0", "up");
  await until("the carrier", 20_000, 20, () => spare().carrier || null);
}

for (const restarts of [false, true]) {
  test(`the address leaves at the first loss of carrier${restarts ? " after a restart" : ""}`, async (t) => {
    await plugIn(t);
    let upkeep = open();
    t.after(() => upkeep.close());
    assert.equal(upkeep.add("lan0", FLOATING, 24, OWN), "spare0");
    if (restarts) {
      upkeep.close();
      upkeep = open();
    }
    upkeep.announce("lan0", FLOATING, OWN);
    inPeer("link", "set", "spare0", "down");
    await until("the removal", 20_000, 20, () => !hasAddress() || null);
    assert.notEqual(spare().mac, MAC);
  });
}

test("the address waits for a link that renegotiates, but not without end", async (t) => {
  await plugIn(t);
  const clock = { now: 0 };
  const upkeep = open(clock);
  t.after(() => upkeep.close());
  upkeep.add("lan0", FLOATING, 24, OWN);
  inPeer("link", "set", "spare0", "down");
  clock.now = 3_000;
  upkeep.announce("lan0", FLOATING, OWN);
  assert.ok(hasAddress());
  clock.now = 10_000;
  upkeep.announce("lan0", FLOATING, OWN);
  assert.ok(!hasAddress());
});
