/** Fence devices in the document, checked as `apply` does with the metadata of Debian's agents. */
import assert from "node:assert/strict";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { checkApply, readFirstDocument } from "../../configuration/apply.ts";
import { render } from "../../configuration/render.ts";
import { parseYaml } from "../../configuration/yaml.ts";
import { nodeId } from "../../consensus/core/types.ts";
import { physicalKeyOf } from "../../consensus/ledger/copiedoutlets.ts";
import { SHORT_FORMS } from "../../consensus/ledger/devices.ts";
import { levelNeeded } from "../../consensus/ledger/levels.ts";
import { type OutletRecord, recordOf } from "../../consensus/ledger/outlets.ts";
import type { ClusterDocument } from "../../consensus/ledger/types.ts";
import { parseMetadata } from "../../fencing/devices/agent/metadata.ts";
import { withDeviceChecks } from "../../fencing/devices/check.ts";
import { openDeviceOf } from "../../fencing/devices/open.ts";
import { deviceFromWire, deviceToWire } from "../../proto/devices.ts";
import { leasehold } from "../../proto/generated/leasehold.js";
import { read } from "../configuration/complaints.ts";
import { document } from "../ledger/world.ts";
import { absence, vectorsFolder } from "../vectors/outside.ts";
import { documentWith, passwordFile } from "./fixture.ts";

const LOGIN = `address: bmc.example, user: admin, password-file: ${passwordFile}`;
const IPMI = `type: ipmi, ${LOGIN}`;

async function problemsOf(yaml: string, current: ClusterDocument | null = null): Promise<string> {
  const source = parseYaml("c.yaml", yaml);
  const verdict = await withDeviceChecks(checkApply(source, { current, cards: new Map() }), source, current);
  return verdict.ok
    ? ""
    : verdict.problems.map(({ line, field, text }) => `${line}: ${field}: ${text}`).join("\n");
}

test("each short form fits its agent, and a BMC needs no outlet", async () => {
  for (const type of SHORT_FORMS) assert.equal(await problemsOf(documentWith(`type: ${type}, ${LOGIN}`)), "");
  assert.equal(await problemsOf(documentWith(IPMI, "{device: d}")), "");
});

test("F10: a BMC ignores its outlet, so a new one ends no doubt", async () => {
  const check = (outlet: string, records: OutletRecord[] = []) => {
    const source = parseYaml("c.yaml", documentWith(IPMI, `{device: d, outlet: ${outlet}}`));
    return withDeviceChecks(checkApply(source, { current: null, cards: new Map() }), source, null, records);
  };
  const first = await check("1");
  assert.ok(first.ok);
  assert.match(first.warnings.join(), /fence_ipmilan switches one machine and ignores the outlet/);
  const doubt = recordOf(first.document, nodeId("alpha"), { device: "d", outlet: "1" }, "wrong");
  assert.deepEqual([(await check("1", [doubt])).ok, (await check("2", [doubt])).ok], [true, false]);
});

test("a copied line is refused in a first document, and its devices answer no request", async (t) => {
  const pdus = `type: apc, ${LOGIN}}\n    - {name: e, type: apc, ${LOGIN}, port: 22, options: {power_wait: 1}`;
  const [alternatives, supplies] = [
    "{device: d, outlet: 1}, {device: e, outlet: 1}",
    "[{device: d, outlet: 1}, {device: e, outlet: 1}]",
  ];
  const file = `${passwordFile}.yaml`;
  t.after(() => rmSync(file));
  writeFileSync(file, documentWith(pdus, alternatives));
  const first = readFirstDocument(file).document;
  assert.match(await problemsOf(documentWith(pdus, supplies), first), /would leave a supply of alpha on/);
  writeFileSync(file, documentWith(pdus, supplies));
  assert.throws(() => readFirstDocument(file), /would leave a supply of alpha on/);
  const nodes = first.nodes.map((node) => ({ ...node, power: [node.power?.flat() ?? []] }));
  const read = await openDeviceOf({ ...first, nodes }, first.devices![0]!).inspect("1", 10_000);
  assert.match(read.status === null ? read.trouble : "", /^it has the same outlet as e/);
});

test("an option for the way to talk does not make a copied line another device", () => {
  type Options = Record<string, string>;
  const isCopy = (options: Options, first: Options = {}, agent = "fence_apc"): boolean => {
    const common = { type: "agent", agent, address: "10.0.0.9", bound: 1, timeout: 1 } as const;
    const devices = [
      { ...common, name: "d", options: first },
      { ...common, name: "e", options },
    ];
    const [d, e] = devices.map(({ name: device }) =>
      physicalKeyOf(document({ devices }), { device, outlet: "1" }),
    );
    return d === e;
  };
  for (const name of "stonith_status_sleep cmd_prompt ssh_options telnet_path switch pve_node systems_uri".split(
    " ",
  ))
    assert.ok(isCopy({ [name]: "1" }), name);
  for (const [name, value] of Object.entries({
    switch: "2",
    target: "0x82",
    device_path: "/b",
    ssh_options: "-J gate",
  }))
    assert.ok(!isCopy({ [name]: value }), name);
  for (const target of ["0", "0x20", "040"]) assert.ok(isCopy({ target }), target);
  assert.ok(!isCopy({ systems_uri: "/2" }, { systems_uri: "/1" }));
  assert.ok(isCopy({ "systems-uri": "/1" }, { systems_uri: "/1" }));
  assert.ok(isCopy({ systems_uri: "/Systems/1/" }, { systems_uri: "/systems/1" }));
  assert.ok(!isCopy({ page: "2" }, { page: "1" }, "/opt/relay"), "a site's own agent");
});

test("nor does another spelling of its address", () => {
  const keyOf = (address: string) => {
    const device = { type: "agent", agent: "fence_apc", name: "d", address, bound: 1, timeout: 1 } as const;
    return physicalKeyOf(document({ devices: [{ ...device, options: {} }] }), { device: "d", outlet: "1" });
  };
  for (const address of ["192.000.002.254", "0xc0.0.2.254", "::ffff:192.0.2.254", "::FFFF:c000:2fe"])
    assert.equal(keyOf(address), keyOf("192.0.2.254"), address);
  assert.notEqual(keyOf("::ffff:c000:2fd"), keyOf("192.0.2.254"));
});

const TWO = ["{device: d, outlet: 1}", "{device: d, outlet: 2}"] as const;
const REFUSED: readonly [string, string, RegExp][] = [
  [
    "an unknown option",
    documentWith(`${IPMI}, options: {lanpluss: 1}`),
    /^7: .*options.lanpluss: .* it has auth, cipher/,
  ],
  [
    "a wrong choice",
    documentWith(`${IPMI}, options: {auth: md6}`),
    /md5 or password or none.*"IPMI Lan Auth type."/,
  ],
  ["a time with a unit", documentWith(`${IPMI}, options: {power_wait: 2s}`), /whole number of seconds/],
  [
    "a missing parameter",
    documentWith("type: apc, address: pdu.example"),
    /^7: .*user: is missing.*"Login name"$/,
  ],
  ["a parameter under two names", documentWith(`${IPMI}, options: {login: x}`), /set by user already/],
  ["an action of its own", documentWith(`${IPMI}, options: {action: reboot}`), /set for each request/],
  ["a line break", documentWith(`${IPMI}, options: {cipher: "3\\nx"}`), /one line of text/],
  ["a password", documentWith(`${IPMI}, password: hunter2`), /password-file/],
  ["a password as an option", documentWith(`${IPMI}, options: {passwd: hunter2}`), /is a secret/],
  ["a password as a path", documentWith("type: wti, address: a, password-file: hunter2"), /absolute path/],
  ["a refused agent that is not there", documentWith("type: agent, agent: /no/fence_scsi"), /proves no stop/],
  ["an agent that is not there", documentWith("type: agent, agent: fence_nothing"), /not installed/],
  [
    "an agent that leaves the machine running",
    documentWith("type: agent, agent: fence_scsi"),
    /leaves it running/,
  ],
  ["sbd without its wait", documentWith("type: agent, agent: fence_sbd"), /set settle/],
  [
    "sbd on a disk without an id",
    documentWith("type: agent, agent: fence_sbd, settle: 10s, options: {devices: /dev/sdc}"),
    /\/dev\/sdc may differ on each machine/,
  ],
  [
    "a missing machine as off",
    documentWith(`type: virsh, ${LOGIN}, options: {missing_as_off: true}`),
    /misspelt outlet/,
  ],
  ["one BMC for two nodes", documentWith(IPMI, ...TWO), /switches one machine/],
  [
    "the same by its agent",
    documentWith(`type: agent, agent: fence_ipmilan, ${LOGIN}`, ...TWO),
    /switches one machine/,
  ],
  [
    "two BMCs at one address",
    documentWith(`${IPMI}}\n    - {name: e, ${IPMI}`),
    /already used by fence device d/,
  ],
  [
    "one BMC by two entries that differ",
    documentWith(
      `${IPMI}}\n    - {name: e, ${IPMI}, port: 623, options: {cipher: 3}`,
      "{device: d}",
      "{device: e}",
    ),
    /same outlet for beta as d has for alpha/,
  ],
  [
    "one outlet by two entries for its switch",
    documentWith(
      `type: apc, ${LOGIN}}\n    - {name: e, type: apc, ${LOGIN}`,
      undefined,
      "{device: e, outlet: 01}",
    ),
    /same outlet for beta as d has for alpha/,
  ],
  [
    "one outlet by two agents, ports and spellings",
    documentWith(
      `type: apc, ${LOGIN.replace(/address: [^,]+/, "address: '2001:db8::1'")}}\n    - {name: e, type: agent, ` +
        `agent: fence_wti, port: 22, ${LOGIN.replace(/address: [^,]+/, "address: '2001:DB8:0::1'")}`,
      undefined,
      "{device: e, outlet: 1}",
    ),
    /same outlet for beta as d has for alpha/,
  ],
  ...[
    [IPMI, `type: agent, agent: /sbin/fence_ipmilan, ${LOGIN}, options: {port_as_ip: false}`],
    [`type: virsh, ${LOGIN}`, `type: agent, agent: fence_virsh, ${LOGIN}`],
  ].map(([short, long]): [string, string, RegExp] => [
    `one outlet by ${short?.split(",")[0]} and by its agent`,
    documentWith(`${short}}\n    - {name: e, ${long}`, undefined, "{device: e, outlet: 1}"),
    /same outlet for/,
  ]),
  [
    "one outlet for both supplies",
    documentWith(
      `type: apc, ${LOGIN}}\n    - {name: e, type: apc, ${LOGIN}`,
      "[{device: d, outlet: 1}, {device: e, outlet: 1}]",
    ),
    /would leave a supply of alpha on/,
  ],
  [
    "two words",
    documentWith(`type: agent, agent: fence_apc, ${LOGIN}`, "{device: d, outlet: 1 2}"),
    /without spaces/,
  ],
  ["no outlet", documentWith(`type: agent, agent: fence_apc, ${LOGIN}`, "{device: d}"), /needs an outlet/],
];
for (const [what, yaml, expected] of REFUSED)
  test(`refused: ${what}`, async () => {
    const problems = await problemsOf(yaml);
    assert.match(problems, expected);
    assert.doesNotMatch(problems, /hunter2/);
  });

test("a device that is in force already blocks no other change", async () => {
  const yaml = documentWith("type: agent, agent: fence_nothing");
  assert.equal(await problemsOf(yaml, read(yaml).document), "");
});

test("every field survives rendering and the wire, and needs level 3", () => {
  const more = 'port: 99, options: {z: "a, b: c", y: true}, secret-files: {apikey: /etc/key}, settle: 3s';
  const { document } = read(documentWith(`type: agent, agent: fence_x, ${LOGIN}, ${more}`, "{device: d}"));
  assert.deepEqual(read(render(document)).document, document);
  const { LedgerFenceDevice: Wire } = leasehold.v1;
  const device = document.devices![0]!;
  assert.deepEqual(deviceFromWire(Wire.decode(Wire.encode(deviceToWire(device)).finish())), device);
  assert.equal(levelNeeded({ type: "configure", baseRevision: 0, document, by: "", note: "" }), 3);
});

const vectors = join(vectorsFolder(), "fence-agents");
test("the metadata of 61 agents reads as their table says", async (t) => {
  if (!existsSync(vectors)) return t.diagnostic(absence("fence-agents"));
  const rows = [
    ...readFileSync(join(vectors, "README.md"), "utf8").matchAll(
      /^\| (fence_\w+) \| (\d+) \| (.*) \| (.*)\|$/gm,
    ),
  ];
  assert.equal(rows.length, 61);
  for (const [, agent, count, needed, odd = ""] of rows) {
    const { parameters, actions, isolates } = await parseMetadata(
      readFileSync(join(vectors, `${agent}.xml`), "utf8"),
    );
    const names = [...parameters.values()]
      .filter(({ name, current, required }) => required && name === current && name !== "action")
      .map(({ name }) => name);
    assert.deepEqual(
      [agent, parameters.size, names.sort().join(", ") || "none", !actions.includes("off"), isolates],
      [agent, Number(count), needed, odd.includes("no off"), odd.includes("unfencing")],
    );
  }
});

test("R11: a longer timeout lengthens the turn, so that a slow shot cannot cross the peer's", () => {
  const boundOf = (device: string) => read(documentWith(device)).document.devices?.[0]?.bound;
  assert.equal(boundOf(`${IPMI}, timeout: 40s`), 40_000);
  assert.equal(boundOf(`${IPMI}, timeout: 2s`), 10_000);
  assert.equal(boundOf("type: lab, socket: /run/pdu, timeout: 40s"), 5000);
});
