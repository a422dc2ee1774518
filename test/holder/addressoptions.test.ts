/** The holder's decisions about MAC addresses, changed routes, refreshes and conflicts. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { AddressOptions } from "../../consensus/ledger/addressoptions.ts";
import { withSetup } from "../../services/addresssetup.ts";
import { advance } from "../../services/holder.ts";
import type { GroupContext } from "../../services/localgroup.ts";
import type { HolderAction } from "../../services/types.ts";
import { awaits, fails, phaseOf, serving } from "./serving.ts";
import { address, addressOf, spec, type World } from "./world.ts";

const IP = addressOf("web");
const MAC = { address: "02:00:00:00:00:01", origin: "given" } as const;
const RIVAL = "02:00:00:00:00:99";
const group = (options?: AddressOptions, name = "web") =>
  spec(name, { members: [{ ...address("ip", addressOf(name)), ...(options && { options }) }] });

function servingWith(options?: AddressOptions): World {
  const world = serving(group());
  world.commit({ type: "raise-level", to: 3, by: "" });
  world.configure(group(options));
  world.pass(11_000);
  world.told();
  return world;
}
const steps = (world: World): string[] =>
  world.told().filter((line) => /^(add|remove|announce|probe)/.test(line));

test("a document with options is refused below level 3", () => {
  const world = serving(group());
  world.configure(group({ source: true }));
  assert.equal(world.ledger.revision, 1);
});

test("E2: until the gate has a new MAC address, the node neither uses it nor reports its guard", () => {
  const world = servingWith();
  world.ending = awaits("arm-gate");
  world.configure(group({ mac: MAC }));
  world.pass(100);
  const isReady = (): boolean =>
    [...world.ledger.sessions.values()].some(
      ({ ready }) => ready?.guard && ready.revision === world.ledger.revision,
    );
  assert.deepEqual([steps(world), isReady()], [[`remove ${IP}`], false]);
  const { id, action } = world.later[0]!;
  assert.ok(action.type === "arm-gate" && action.addresses.includes(MAC.address));
  world.feed({ type: "done", action: id, ok: true, detail: "kept" });
  world.pass(100);
  assert.deepEqual([phaseOf(world), isReady()], ["running", true]);
});

test("E3: the gate keeps a former MAC address until it is removed", () => {
  const world = servingWith({ mac: MAC });
  world.ending = awaits("remove-address");
  world.configure(group(), group(undefined, "db"));
  assert.deepEqual(world.holding.gating.armed, new Set([IP, addressOf("db"), MAC.address]));
});

test("E4: a MAC address cannot go to another group while its lease lasts", () => {
  const world = servingWith({ mac: MAC });
  world.configure(group(), group(undefined, "db"));
  const { revision } = world.ledger;
  world.configure(group(), group({ mac: MAC }, "db"));
  assert.equal(world.ledger.revision, revision);
});

test("new options reach the machine without a stop, and only the first announcements refresh", () => {
  const world = servingWith();
  world.configure(group({ source: true, refresh: ["10.0.0.254"] }));
  assert.deepEqual(steps(world), [`announce ${IP}`]);
  const announcedAfter = (ms: number) => {
    world.pass(ms - 5);
    const actions: HolderAction[] = advance(world.holding, { type: "tick" }, world.now + 5);
    world.now += 5;
    for (const action of actions)
      if (action.type === "gate")
        world.feed({ type: "gate-answer", operation: action.operation, answer: { ok: true } });
    return actions.find((action) => action.type === "announce")?.setup;
  };
  assert.deepEqual(announcedAfter(300)?.refresh, ["10.0.0.254"]);
  assert.deepEqual(announcedAfter(9700)?.refresh, []);
});

test("a holder whose gate has closed still reaches its fence devices: source does not apply to them", () => {
  const devices = ["10.0.0.50", "pdu.example"].map((host) => ({ type: "wti", address: host }));
  const context = { document: { nodes: [], devices } } as unknown as GroupContext;
  const member = { type: "address", name: "ip", ip: IP, prefix: 24, options: { source: true } } as const;
  assert.deepEqual(withSetup({ setup: { exempt: [""] } }, member, context).setup.exempt, ["10.0.0.50"]);
});

function claimed(options: AddressOptions | undefined, answer: string | null): World {
  const world = servingWith(options);
  if (answer !== null) world.ending = fails("probe", answer);
  world.network({ type: "address-claimed", ip: IP, mac: RIVAL });
  world.pass(1000);
  return world;
}

test("a claimed address is defended with one announcement, and the ledger names the other machine", () => {
  const world = claimed(undefined, `${RIVAL} answers for ${IP}`);
  assert.deepEqual(
    steps(world).filter((line) => !line.startsWith("probe")),
    [`announce ${IP}`],
  );
  assert.match(world.lease().report?.reason ?? "", new RegExp(RIVAL));
});

test("conflict: yield gives the address up without announcing it", () => {
  const world = claimed({ conflict: "yield" }, `${RIVAL} answers for ${IP}`);
  assert.deepEqual(
    steps(world).filter((line) => !line.startsWith("probe")),
    [`remove ${IP}`],
  );
  assert.equal(world.lease().state, "vacant");
});

test("conflict: yield keeps the address after a stale frame, or a probe that could not be sent", () => {
  for (const answer of [null, "sending a frame: ENETDOWN"])
    assert.equal(phaseOf(claimed({ conflict: "yield" }, answer)), "running");
});

test("a machine that sends nothing by itself is found only if the address states a policy", () => {
  for (const options of [undefined, { conflict: "defend" } as const]) {
    const world = servingWith(options);
    world.ending = fails("probe", `${RIVAL} answers for ${IP}`);
    world.pass(61_000);
    assert.equal(world.lease().report?.reason.includes(RIVAL), options !== undefined);
  }
});
