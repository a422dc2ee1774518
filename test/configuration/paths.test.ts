/** The document's heartbeats, node addresses, needed subnets and shared addresses. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { diff } from "../../configuration/diff.ts";
import { render } from "../../configuration/render.ts";
import { nodeId } from "../../consensus/core/types.ts";
import { documentFault } from "../../consensus/ledger/document.ts";
import { levelNeeded } from "../../consensus/ledger/levels.ts";
import { checkAddresses } from "../../daemon/operations/nodeaddress.ts";
import { CLUSTER, complaints, read, withGroups } from "./complaints.ts";

const MAIL = "  - {name: mail, address: 10.0.0.100/24, command: [/usr/bin/mail]}\n";

test("each setting is printed, shown as a change, and needs level 3", () => {
  for (const more of [
    "heartbeats: {warnAfter: 100ms}",
    "heartbeats: {encrypt: true}",
    "heartbeats: {multicast: {10.1.0.0/24: 239.192.74.10}}",
    "    needs: [10.1.0.0/24, FD00:1::/64]",
    MAIL,
  ]) {
    const { document } = read(CLUSTER + more);
    assert.deepEqual(read(render(document)).document, document);
    assert.notDeepEqual(diff(read(CLUSTER).document, document), []);
    assert.equal(levelNeeded({ type: "configure", baseRevision: 1, document, by: "", note: "" }), 3);
  }
});

test("groups that share addresses become one, also through a third, and keep their orders", () => {
  const { document } = read(
    withGroups(`
  - {name: a, members: [{address: 10.0.0.101/24, mac: own}, {command: [a]}]}
  - {name: apart, address: 10.0.0.109/24}
  - {name: b, address: 10.0.0.102/24, command: [b], prefers: [beta]}
  - {name: c, members: [{command: [c]}, {address: 10.0.0.101/24, mac: own}, {address: 10.0.0.102/24}]}
`),
  );
  const [whole] = document.groups;
  assert.deepEqual(
    document.groups.map(({ name }) => name),
    ["a", "apart"],
  );
  assert.deepEqual(whole?.includes, ["b", "c"]);
  assert.deepEqual(
    whole?.members.map(({ name }) => name),
    ["c-service", "ip", "service", "b-ip", "b-service"],
  );
  assert.equal(whole?.prefers[0]?.node, "beta");
  assert.equal(documentFault(document), null);
});

test("what cannot work is refused with the reason", () => {
  for (const [text, reason] of [
    [`${CLUSTER}heartbeats: {warnAfter: 1s}`, /less than suspectAfter/],
    [`${CLUSTER}heartbeats: {multicast: {10.1.0.0/24: 10.1.0.9}}`, /expected an IPv4 multicast group/],
    [`${CLUSTER}heartbeats: {multicast: {10.9.0.0/24: 239.1.1.1}}`, /no node has an address in this subnet/],
    [`${CLUSTER}    needs: 10.1.0.1/24`, /expected its subnet, 10.1.0.0\/24/],
    [CLUSTER + MAIL.replace("}", ", prefers: [alpha]}"), /move together, but differ in prefers/],
    [CLUSTER + MAIL.replace("/24", "/25"), /describe it differently/],
    [CLUSTER.replace("10.1.0.2", "fe80::2"), /fe80::2 cannot reach 10.1.0.1/],
    [CLUSTER.replace("10.1.0.2", "fe80::2%eth1"), /without a zone/],
  ] as const)
    assert.match(complaints(() => read(text)).join("\n"), reason);
});

test("a node's new addresses are free, usable, and one for each path", () => {
  for (const [typed, reason] of [
    ["10.0.0.9", /one address for each path/],
    ["10.0.0.1 10.1.0.2", /used by node alpha/],
    ["10.0.0.100 10.1.0.2", /used by group web/],
    ["10.0.0.9 10.0.0.9", /used by node beta/],
    ["10.0.0.9/24 10.1.0.2", /without prefix length/],
    ["fd00::2 10.1.0.2", /has IPv4 addresses/],
  ] as const)
    assert.throws(() => checkAddresses(read(CLUSTER).document, nodeId("beta"), typed.split(" ")), reason);
});
