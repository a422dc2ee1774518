/** The options of a floating address, from the file through the wire to the ledger. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { diff } from "../../configuration/diff.ts";
import { FieldReader } from "../../configuration/fieldreader.ts";
import { readInterfaces } from "../../configuration/interfaces.ts";
import { readMacTakeover } from "../../configuration/macs.ts";
import { render } from "../../configuration/render.ts";
import { parseYaml } from "../../configuration/yaml.ts";
import { macsOf } from "../../consensus/ledger/addressoptions.ts";
import { documentFromWire, documentToWire } from "../../proto/document.ts";
import { leasehold } from "../../proto/generated/leasehold.js";
import { complaint, read, withGroups } from "./complaints.ts";

const withOptions = (options: string): string =>
  withGroups(`  - {name: web, address: 10.0.0.100/24, ${options}}\n`);
const macIn = (text: string) => macsOf(read(text).document.groups[0]!)[0];

test("mac: own depends on the cluster and the address alone, and is the same in every release", () => {
  const own = withOptions("mac: own");
  assert.equal(macIn(own), "02:08:26:34:4c:ee");
  assert.equal(macIn(own.replace("web", "mail")), macIn(own));
  for (const other of [own.replace("shop", "test"), own.replace(".100", ".101")])
    assert.notEqual(macIn(other), macIn(own));
});

test("a MAC address is read in the usual spellings", () => {
  for (const text of ["02:AB:00:00:00:01", "02-ab-00-00-00-01", "02ab.0000.0001"])
    assert.equal(macIn(withOptions(`mac: ${text}`)), "02:ab:00:00:00:01");
  assert.equal(macIn(withOptions("mac: 02:00:00:00:00:01")), "02:00:00:00:00:01");
});

test("options that cannot work are refused with the reason", () => {
  for (const [options, reason] of [
    ["mac: 01:00:5e:00:00:01", /multicast/],
    ["mac: {address: ff:ff:ff:ff:ff:ff, insist: true}", /multicast/],
    ["mac: 00:00:00:00:00:00", /empty/],
    ["mac: 00:1b:21:00:00:01", /vendor.*insist: true/],
    ["mac: true", /expected own, same or a MAC address/],
    ["mac: same", /earlier address/],
    ["mac: own}\n  - {name: db, address: 10.0.0.101/24, mac: 02:08:26:34:4c:ee", /already used by group web/],
    ["}\n  - {name: db, command: [/bin/db], mac: own", /only to an address/],
    ["routes: [{to: 10.5.0.1/16}]", /10.5.0.0\/16/],
    ["routes: [{to: 'fd00::/8'}]", /a network such as 10/],
    ["routes: [{to: default}, {to: 0.0.0.0/0}]", /already used/],
    ["routes: [{to: default, via: 10.9.0.1}]", /in the subnet of 10.0.0.100/],
    ["refresh: [10.0.0.100]", /another host/],
    ["refresh: ['fe80::1']", /another host/],
    ["conflict: fight", /defend or yield/],
  ] as const)
    assert.match(complaint(withOptions(options)), reason);
});

test("every option survives rendering and the wire, and a change of it is shown", () => {
  const { document } = read(
    withGroups(`  - name: web
    members:
      - {address: 10.0.0.100/24, mac: own, source: true, refresh: [10.0.0.254], conflict: yield,
         routes: [{to: 10.5.0.7}]}
      - {address: "fd00::100/64", mac: same, routes: [{to: default, via: "FE80::1"}], conflict: defend}
      - {address: 10.0.0.101/24, mac: 02:00:00:00:00:01}
      - {address: 10.0.0.102/24, mac: {address: 00:1b:21:00:00:01, insist: true}}
`),
  );
  assert.deepEqual(read(render(document)).document, document);
  const { LedgerDocument } = leasehold.v1;
  assert.deepEqual(
    documentFromWire(LedgerDocument.decode(LedgerDocument.encode(documentToWire(document)).finish())),
    document,
  );
  const changes = diff(read(withOptions("")).document, document).join("\n");
  for (const name of ["mac", "routes", "source", "refresh", "conflict"])
    assert.match(changes, new RegExp(`ip: ${name}`));
});

test("options that change nothing leave a plain address", () => {
  assert.deepEqual(read(withOptions("source: false, routes: []")), read(withOptions("")));
});

test("an interface takes over one MAC address, and a subnet is carried by one interface", () => {
  const problems = (text: string, act: (reading: FieldReader) => unknown): string => {
    const reading = new FieldReader(parseYaml("n.yaml", text));
    act(reading);
    return reading.problems.map((each) => each.text).join();
  };
  const twice = "[{card: eth2, mac: 02:00:00:00:00:01}, {card: eth2, mac: 02:00:00:00:00:02}]";
  assert.match(
    problems(twice, (reading) => readMacTakeover(reading, reading.root, "a", [])),
    /eth2 is already used/,
  );
  const carrying = (subnet: string): string =>
    problems(
      `[{name: a, address: 10.0.0.1/24}, {name: b, address: 10.1.0.1/24, carries: [${subnet}]}]`,
      (reading) => readInterfaces(reading, reading.root),
    );
  assert.equal(carrying("10.2.0.0/24, 'fd00::/64'"), "");
  assert.match(carrying("10.0.0.0/24"), /subnet of interface a/);
  assert.match(carrying("10.2.0.1/24"), /expected a subnet/);
});

test("onStandby takes floating addresses of the primary's subnets, and needs a standby", () => {
  const outcome = (fields: string): string => {
    const reading = new FieldReader(
      parseYaml("n.yaml", `[{name: a, addresses: [10.0.0.1/24, "fd00::1/64"], ${fields}}]`),
    );
    const cards = readInterfaces(reading, reading.root);
    return reading.problems[0]?.text ?? String(cards?.[0]?.standby?.takes);
  };
  assert.equal(outcome('standby: b, onStandby: [10.0.0.9/24, "FD00:0::9"]'), "10.0.0.9,fd00::9");
  for (const wrong of ["10.0.0.1", "10.1.0.9", "10.0.0.0/24", "web"])
    assert.match(outcome(`standby: b, onStandby: [${wrong}]`), /a floating address in a subnet of a/);
  assert.match(outcome("onStandby: [10.0.0.9]"), /without a standby/);
});
