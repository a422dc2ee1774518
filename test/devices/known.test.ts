/** The table of fence agents, against the installed agents and the manual. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { checkApply } from "../../configuration/apply.ts";
import { parseYaml } from "../../configuration/yaml.ts";
import type { RemoteDeviceSpec } from "../../consensus/ledger/devices.ts";
import { KNOWN_AGENTS } from "../../fencing/devices/agent/known.ts";
import { parseMetadata } from "../../fencing/devices/agent/metadata.ts";
import { objectionsTo, settingsOf } from "../../fencing/devices/agent/parameters.ts";
import { withDeviceChecks } from "../../fencing/devices/check.ts";
import { read } from "../configuration/complaints.ts";
import { ROOT } from "../suite/files.ts";
import { answerOf, deviceWith, documentWith, fileWith, passwordFile } from "./fixture.ts";

/** A shell script that by default always reads as off. */
function agentNamed(name: string, request = "echo Status: OFF; exit 2"): string {
  const metadata = `<resource-agent name="${name}"><parameters><parameter name="plug"/></parameters>
    <actions><action name="off"/><action name="status"/></actions></resource-agent>`;
  return fileWith(`#!/bin/sh\n[ "$(cat)" = action=metadata ] && exec echo '${metadata}'\n${request}\n`);
}

async function applied(agent: string): Promise<string> {
  const source = parseYaml("c.yaml", documentWith(`type: agent, agent: ${agent}`));
  const verdict = await withDeviceChecks(
    checkApply(source, { current: null, cards: new Map() }),
    source,
    null,
  );
  return verdict.ok
    ? `accepted: ${verdict.warnings}`
    : `refused: ${verdict.problems.map(({ text }) => text)}`;
}

test("the table has every agent of Debian 12", () => {
  const installed = readdirSync("/usr/sbin").filter((name) => name.startsWith("fence_"));
  assert.ok(installed.includes("fence_ipmilan"));
  // A later release has more agents, and the manual says which one was read.
  const isThatRelease = readFileSync("/usr/share/fence/fencing.py", "utf8").includes('"4.12.1"');
  assert.deepEqual(isThatRelease ? installed.filter((name) => !KNOWN_AGENTS.has(name)) : [], []);
});

test("R8: a refused agent stays so behind a link", async () => {
  const link = `${fileWith("")}-alias`;
  for (const each of [link, join(dirname(link), "fence_ilo5")]) {
    symlinkSync("/usr/sbin/fence_vbox", each);
    assert.match(await applied(each), /^refused: fence_vbox .*proves no stop/);
  }
});

test("R8: a renamed copy of an agent is refused or held to its condition, as the original is", async () => {
  const kindOf = (name: string) => KNOWN_AGENTS.get(name)?.type;
  for (const name of ["fence_vbox", "fence_ilo4_ssh", "fence_virsh", "fence_pve", "fence_ipmilan"]) {
    const copy = fileWith(readFileSync(`/usr/sbin/${name}`, "utf8"));
    const metadata = await parseMetadata(execFileSync(copy, ["-o", "metadata"], { encoding: "utf8" }));
    assert.equal(kindOf(metadata.name), kindOf(name) === "true" ? undefined : kindOf(name), name);
  }
  assert.match(
    await applied(fileWith(readFileSync("/usr/sbin/fence_vbox", "utf8"))),
    /^refused: fence_vbox /,
  );
});

test("the manual puts each agent where the table does", () => {
  const [, ...sections] = readFileSync(join(ROOT, "docs/fence-agents.md"), "utf8").split(/^## /m);
  const listed = sections.map((section, i) => {
    const cells = section
      .split("\n")
      .flatMap((line) => (line.startsWith("|") ? line.split("|")[i === 0 ? 2 : 1]! : []));
    return [...cells.join().matchAll(/`(\w+)`/g)].map(([, name]) => `fence_${name}`).sort();
  });
  const known = ["true", "conditional", "false"].map((type) =>
    [...KNOWN_AGENTS].flatMap(([name, finding]) => (finding.type === type ? name : [])).sort(),
  );
  assert.deepEqual(listed, known);
});

test("R8: an agent whose off can be false is refused, and gives no proof where it is in force", async () => {
  for (const name of ["fence_vmware_soap", "fence_xvm", "fence_aws_vpc_net", "fence_lpar", "fence_zvmip"]) {
    const agent = agentNamed(name);
    assert.match(await applied(agent), /^refused: .*proves no stop/);
    assert.match(await answerOf(deviceWith(`type: agent, agent: ${agent}`)), /proves no stop/);
  }
});

test("R8: a script around an agent that needs a stricter reading is refused", async () => {
  const agent = agentNamed("fence_virsh");
  assert.match(await applied(agent), /^refused: .*name fence_virsh itself/);
  assert.match(await answerOf(deviceWith(`type: agent, agent: ${agent}`)), /name fence_virsh itself/);
  assert.equal(await answerOf(deviceWith(`type: agent, agent: ${agentNamed("fence_ipmilan")}`)), "off");
});

test("R8: so is one in Python, where the amendment would not reach the agent", async () => {
  const calls = 'subprocess.run(["/usr/sbin/fence_pve"], input=sys.stdin.read(), text=True).returncode';
  const agent = fileWith(`#!/usr/bin/python3\nimport subprocess, sys\nsys.exit(${calls})\n`);
  assert.match(await applied(agent), /^refused: .*name fence_pve itself/);
});

test("a script around fence_ipmilan may change its folder, and is named if it drops its environment", async () => {
  const ipmitool = fileWith('#!/bin/sh\n[ -n "$IPMI_PASSWORD" ] && echo Chassis Power is on\n');
  const rest = `address: 127.0.0.1, user: a, password-file: ${passwordFile}, options: {ipmitool_path: ${ipmitool}}`;
  const answer = (line: string) =>
    answerOf(
      deviceWith(`type: agent, agent: ${fileWith(`#!/bin/sh\n${line} /usr/sbin/fence_ipmilan\n`)}, ${rest}`),
    );
  assert.equal(await answer("cd /; exec"), "on");
  assert.match(await answer("exec env -i"), /file-\d+ must pass its environment on/);
});

test("an agent's crash is named as such", async () => {
  const agent = agentNamed("fence_eps", "python3 -c '{}[None]'");
  assert.match(
    await answerOf(deviceWith(`type: agent, agent: ${agent}`)),
    /itself has crashed.*KeyError: None/,
  );
});

test("what an agent's program has said before the crash comes first", async () => {
  const agent = agentNamed("fence_eps", "echo 'cannot connect' >&2; python3 -c '[][0]'");
  assert.match(
    await answerOf(deviceWith(`type: agent, agent: ${agent}`)),
    /: cannot connect; then .*IndexError/,
  );
});

test("apply refuses a password-file that an SNMP agent would ignore", async () => {
  const snmp = `fence_apc_snmp, address: 127.0.0.1, password-file: ${passwordFile}`;
  assert.match(await applied(snmp), /^refused: .*secret-files: \{community/);
  assert.match(await applied(`${snmp}, user: admin`), /^refused: .*snmp_version: 3/);
  assert.match(await applied(`${snmp}, user: admin, options: {snmp_version: 3}`), /^accepted/);
});

test("apply warns of an agent that is not in the table", async () => {
  assert.match(await applied(agentNamed("fence_homemade")), /^accepted: .*does not know when .* --really/);
  assert.match(
    await applied(agentNamed("fence_netio")),
    /does not know when a wrapper or copy of fence_netio/,
  );
  const known = await applied("fence_docker, address: 192.0.2.9");
  assert.doesNotMatch(known, /does not know when/);
  assert.match(known, /a wrong outlet .* fence test NODE --really/);
});

const metadataWith = (name: string, parameters: readonly string[]) =>
  parseMetadata(`<resource-agent name="${name}">
    <parameters>${parameters.map((each) => `<parameter name="${each}"/>`).join("")}</parameters>
    <actions><action name="off"/><action name="status"/></actions></resource-agent>`);
const specWith = (fields: string) => read(documentWith(fields)).document.devices![0] as RemoteDeviceSpec;

test("R8: an agent that ignores the port takes only its usual one", async () => {
  const eps = await metadataWith("fence_eps", ["plug", "ip", "ipport"]);
  const objections = (more: string) =>
    objectionsTo(specWith(`type: agent, agent: fence_eps, address: 10.0.0.9, ${more}`), eps, ["1"]);
  assert.deepEqual(objections("port: 80"), []);
  for (const more of ["port: 8080", "options: {ipport: 8080}"])
    assert.match(objections(more)[0]?.text ?? "", /is ignored by fence_eps/);
});

test("R8: fence_gce needs a zone, and must not invent the status", async () => {
  const gce = await metadataWith("fence_gce", ["plug", "zone", "baremetalsolution"]);
  const objections = (more: string) =>
    objectionsTo(specWith(`type: agent, agent: fence_gce${more}`), gce, ["1"]);
  assert.deepEqual(objections(", options: {zone: a}"), []);
  for (const options of ["", ", options: {zone: 'a,b'}", ", options: {plugzonemap: '1:a'}"])
    assert.match(objections(options)[0]?.text ?? "", /needs exactly one zone/);
  assert.match(
    objections(", options: {zone: a, baremetalsolution: true}")[0]?.text ?? "",
    /invent the status/,
  );
});

test("proxmox also fits an agent from before pve_node_auto", async () => {
  const spec = specWith("type: proxmox, address: pve.example");
  const old = await metadataWith("fence_pve", ["ip", "plug", "nodename"]);
  assert.deepEqual(objectionsTo(spec, old, ["100"]), []);
  assert.deepEqual(
    settingsOf(spec, old).map(({ name }) => name),
    ["ip"],
  );
});

test("proxmox asks the host that the document names", async () => {
  const spec = specWith("type: proxmox, address: pve.example, options: {pve_node: p}");
  const agent = await metadataWith("fence_pve", ["ip", "plug", "pve_node", "pve_node_auto"]);
  assert.deepEqual(
    settingsOf(spec, agent).map(({ name }) => name),
    ["ip", "pve_node"],
  );
});
