/** What the node file, `leaseholdd --check`, `net discover` and the ledger make of standby interfaces. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { FieldReader } from "../../configuration/fieldreader.ts";
import { readInterfaces } from "../../configuration/interfaces.ts";
import { parseYaml } from "../../configuration/yaml.ts";
import { faultsOf } from "../../network/links.ts";
import {
  judgeStandbys,
  miswiring,
  passedOver,
  propose,
  type Surveyed,
} from "../../network/standby/wiring.ts";
import { judgeVrfs } from "../../network/vrf.ts";
import {
  describeInterface,
  factsOf,
  newInterfaces,
  settleInterfaces,
  takeLink,
} from "../../services/interfaces.ts";
import { place } from "../../services/placement/place.ts";
import { alpha, document, groupSpec, readyWorld, web } from "../ledger/world.ts";

function read(...entries: string[]) {
  const reading = new FieldReader(parseYaml("node.yaml", entries.map((each) => `- {${each}}\n`).join("")));
  return {
    cards: readInterfaces(reading, reading.root) ?? [],
    problems: reading.problems.map(({ text }) => text).join("\n"),
  };
}
const [PLAIN, ETH1] = ["name: eth0, address: 10.0.0.1/24", "name: eth1, address: 10.1.0.1/24"];
const ETH0 = `${PLAIN}, standby: eth2`;
const cidr = (ip: string) => ({ ip, prefix: 24 });
const link = (name: string, hears: string[], more: Partial<Surveyed> = {}): Surveyed => ({
  name,
  mac: name,
  linkType: "Ethernet",
  mtu: 1500,
  up: true,
  carrier: true,
  portOf: null,
  inVrf: false,
  addresses: [],
  hears,
  stations: [],
  ...more,
});

test("a standby may serve several primaries, and have an address in another subnet", () => {
  const { cards, problems } = read(
    ETH0,
    `${ETH1}, standby: eth2, failback: never`,
    "name: eth2, address: 10.9.0.1/24",
  );
  const standby = { name: "eth2", addresses: [cidr("10.9.0.1")] };
  assert.deepEqual(
    [problems, ...cards.map((each) => each.standby)],
    ["", { ...standby, backAfter: 30_000 }, { ...standby, backAfter: null }],
  );
  assert.equal(read(ETH0, "name: eth2, role: standby").problems, "");
});

test("the node file refuses roles that cannot work", () => {
  assert.match(read("name: eth0, standby: eth2").problems, /stationary address/);
  assert.match(read(ETH0, "name: eth2, address: 10.0.0.2/24").problems, /in the subnet of interface eth0/);
  assert.match(read(`${PLAIN}, standby: eth0`).problems, /cannot stand by for itself/);
  assert.match(read(ETH0, "name: eth2, standby: eth3").problems, /only on a primary/);
  assert.match(read(PLAIN, "name: eth2, role: standby").problems, /stands by for no interface/);
  const twice = [0, 1].map((i) => `name: eth${i}, addresses: [10.${i}.0.1/24, "fe80::1/64"], standby: eth2`);
  assert.match(read(...twice).problems, /eth2 could get fe80::1 twice/);
  assert.match(read(`${PLAIN}, failback: never`).problems, /without a standby/);
});

test("discovery says why it proposes no standby on a net with a second interface", () => {
  const why = (more: Partial<Surveyed>): string =>
    passedOver(read(PLAIN).cards, [link("eth0", ["eth2"]), link("eth2", ["eth0"], more)]).join();
  assert.equal(why({}), "");
  assert.match(why({ addresses: [cidr("10.0.0.77")] }), /^eth2 is on the net of eth0.*it has 10.0.0.77\/24$/);
  assert.match(why({ mtu: 1400 }), /its MTU is only 1400/);
});

test("the check refuses a standby that cannot work, but not one without a cable", () => {
  const problems = (standby: Partial<Surveyed>): string =>
    judgeStandbys(read(ETH0).cards, [link("eth0", []), link("eth2", ["eth0"], standby)]).problems.join();
  assert.equal(problems({}) + problems({ carrier: false, hears: [] }), "");
  assert.match(problems({ linkType: "InfiniBand" }), /link type is InfiniBand/);
  assert.match(problems({ addresses: [cidr("10.0.0.7")] }), /10.0.0.7\/24 in the same subnet/);
  assert.match(problems({ hears: [] }), /on another net/);
  assert.match(problems({ mtu: 1400 }), /MTU/);
  assert.match(problems({ portOf: "bond0" }), /a port of bond0/);
  assert.match(problems({ portOf: "blue", inVrf: true }), /eth2 is in a VRF/);
});

test("the check refuses a heartbeat path in a VRF, and warns of any other interface there", () => {
  const judge = (enslaved: string) => judgeVrfs(read(PLAIN, ETH1).cards, [enslaved], ["10.0.0.1"]);
  assert.match(judge("eth0").problems.join(), /eth0 is in a VRF, so the daemon cannot listen at 10.0.0.1/);
  assert.deepEqual([judge("eth1").problems, judge("eth1").warnings.length], [[], 1]);
  assert.deepEqual(judge("mgmt0"), { problems: [], warnings: [] });
});

test("discovery names two networks that are one and crossed cables, and proposes a spare of the same net", () => {
  const joined = [link("eth0", ["eth1"]), link("eth1", ["eth0"])];
  assert.match(miswiring(read(PLAIN, ETH1).cards, joined).join(), /eth0 and eth1 are on one bridged net/);
  assert.deepEqual(miswiring(read(ETH0, `${ETH1}, standby: eth2`).cards, joined), []);
  const stations = [{ node: "beta", name: "eth2", isStandby: true, address: cidr("10.0.0.2") }];
  const links = [
    link("eth0", ["eth3"], { addresses: [cidr("10.0.0.1")] }),
    link("eth1", [], { stations }),
    link("eth2", []),
    link("eth3", ["eth0"]),
  ];
  assert.match(miswiring(read(PLAIN, ETH1).cards, links).join(), /eth2 of beta is on the net of eth1/);
  for (const cards of [[], read(ETH0).cards])
    assert.deepEqual(propose(cards, links), [
      { name: "eth0", addresses: [cidr("10.0.0.1")], standby: "eth3" },
    ]);
});

test("a lost standby enters the ledger from level 3 on, and its node comes last among equals", () => {
  const interfaces = newInterfaces(read(ETH0).cards);
  const polled = { fault: "", standby: "eth2", standbyFault: "eth2 has no carrier", switched: false };
  takeLink(interfaces, { card: "eth0", up: true, gone: false, polled }, { now: 0, ttl: 1000 });
  assert.deepEqual(
    [2, 3].map((level) => factsOf(interfaces, level)?.[0]?.polled),
    [undefined, polled],
  );
  const { ledger } = readyWorld(document({ groups: [groupSpec("web", 100, { prefers: [] })] }));
  const chosen = (level: number) => {
    ledger.cards.set(alpha, factsOf(interfaces, level) ?? []);
    return place(ledger, web, { alive: () => true }).to?.node;
  };
  assert.deepEqual([2, 3].map(chosen), ["alpha", "beta"]);
});

test("an interface that recovers from a silent failure is not said to lack its carrier", () => {
  const interfaces = newInterfaces(read(PLAIN).cards);
  const silent = { fault: "eth0 sends but receives nothing", standby: "", standbyFault: "", switched: false };
  const take = (up: boolean, more = {}) =>
    takeLink(interfaces, { card: "eth0", up, gone: false, ...more }, { now: 0, ttl: 1000 });
  const recover = (): void => {
    take(false, { polled: silent });
    take(true, { polled: null });
    assert.match(describeInterface(interfaces[0]!), /eth0 works again, and is used once it is steady/);
  };
  recover();
  take(false);
  assert.equal(describeInterface(interfaces[0]!), "eth0 has no carrier");
  recover();
  assert.match(JSON.stringify(settleInterfaces(interfaces, 2000)), /eth0 is steady again/);
  assert.equal(factsOf(interfaces, 3)?.[0]?.polled, undefined);
});

test("a primary that is switched off is not told to add the addresses that its standby will restore", () => {
  const off = { ...link("eth0", [], { up: false }), index: 2, otherNames: [] };
  assert.deepEqual(
    faultsOf(read(ETH0).cards, [off]).map(({ text }) => text),
    ["eth0 is down"],
  );
});
