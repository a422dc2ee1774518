/** The import of heartbeat's files: its tolerance, its traps, and what the files do not say. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { fileURLToPath } from "node:url";
import { parse } from "yaml";
import { DIRECTIVES } from "../../cli/heartbeat/directives.ts";
import type { Choices } from "../../cli/heartbeat/draft.ts";
import { inScope } from "../../cli/heartbeat/roles.ts";
import { surroundingsOf } from "../../cli/heartbeat/surroundings.ts";
import { readNode } from "../../configuration/node.ts";
import { projectRoot } from "../vectors/outside.ts";
import { imported, lostOf, membersOf } from "./setup.ts";

const EXAMPLE = join(projectRoot(), "examples/heartbeat");
const node = ["left=eth0:10.0.0.1/24", "right=10.0.0.2"];
const pair = (directives: string, haresources = "left 10.0.0.9", choices: Partial<Choices> = {}) =>
  imported(
    { "ha.cf": `node Left, right\n${directives}`, haresources },
    { node, ping: ["10.0.0.254"], ...choices },
  );
const scratch = mkdtempSync(join(tmpdir(), "import-"));
after(() => rmSync(scratch, { recursive: true }));

function documentOf({ problems, questions, document }: ReturnType<typeof pair>) {
  assert.deepEqual([...problems, ...questions], []);
  return parse(document!);
}

test("resources are read in all the forms that people write", () => {
  for (const [line, members] of Object.entries({
    "10.0.0.9": "10.0.0.9/24",
    "IPaddr::10.0.0.9/255.255.255.128": "10.0.0.9/25",
    "IPaddr::10.0.0.9//8/eth0:10": "10.0.0.9/8",
    "IPaddr2::10.0.0.9/24/eth0/10.0.0.255 SendArp::10.0.0.9/eth0 IPsrcaddr::10.0.0.9": "10.0.0.9/24 true",
    "IPv6addr::fd00::9/64/eth0": "fd00::9/64",
    "10.0.0.9 \\\n\tngi\\\nnx constructor": "10.0.0.9/24, nginx, constructor",
    "Filesystem::-Uab::/srv::::xfs::noatime,nodev nfslock nfs": "UUID=ab /srv xfs noatime,nodev, /srv",
    "10.0.0.9 Filesystem::/dev/a::/srv smb nfs": "10.0.0.9/24, /dev/a /srv, /srv, smb",
    "Delay::40": "heartbeat:Delay 40 40 0 50s 50s",
  })) {
    const result = pair("", `LEFT ${line}`);
    documentOf(result);
    assert.equal(membersOf(result), members);
  }
});

test("a line that heartbeat misread is reported, and is left out only with --partial", () => {
  for (const [text, lost] of Object.entries({
    "left 10.0.0.9 \\ # the address\n nginx": ["\\", "nginx"],
    "left 10.0.0.9 \\\n nginx # halt": ["#", "halt"],
    "left 10.0.0.9 a\nright 10.0.0.9 b": ["10.0.0.9", "b"],
    "left 10.0.0.9/255.0.255.0 LVM:vg": ["10.0.0.9/255.0.255.0", "LVM:vg"],
    "middle 10.0.0.9": ["middle"],
  })) {
    assert.deepEqual(lostOf(pair("", text)), lost);
    assert.match(pair("", text).problems.join(), /--partial/);
    documentOf(pair("", text, { partial: true }));
  }
});

test("baud and udpport count only for the links below them", () => {
  const early = pair("baud 38400\nudpport 700\nserial /dev/ttyS0\nudp eth0");
  const late = pair("serial /dev/ttyS0\nbcast eth0\nbaud 38400\nudpport 700");
  assert.deepEqual([documentOf(early).ports, documentOf(late).ports], [{ heartbeat: 700 }, undefined]);
  assert.deepEqual(
    [early, late].map(({ nodeFiles }) => parse(nodeFiles.left!).serial.baud),
    [38_400, 19_200],
  );
});

test("failback, multicast, kept times and DRBD's need for proofs reach the document", () => {
  const failbacks = ["", "auto_failback legacy", "auto_failback N", "nice_failback on"];
  assert.equal(
    failbacks.map((line) => documentOf(pair(line)).groups[0].failback).join(),
    "immediate,immediate,never,never",
  );
  const directives = "keepalive 500ms\ndeadtime 10\nwarntime 2.5\nmcast eth0 225.0.0.1 694 1 0";
  const { timing, heartbeats, groups } = documentOf(
    pair(directives, "left drbddisk::r0", { keepTiming: true }),
  );
  assert.deepEqual(timing, { ttl: 10_000, heartbeat: 500, suspectAfter: 8000 });
  assert.deepEqual(heartbeats, { warnAfter: "2500ms", multicast: { "10.0.0.0/24": "225.0.0.1" } });
  assert.equal(groups[0].proofs, "hard");
  documentOf(pair("", "", { keepTiming: true }));
});

test("only three or more nodes get watchdogs, and a pair without a device is warned", () => {
  const three = pair("node third\nwatchdog /dev/watchdog1", "", { node: [...node, "third=10.0.0.3"] });
  assert.deepEqual(documentOf(three).nodes[2].watchdog, { device: "/dev/watchdog1" });
  assert.equal(documentOf(pair("watchdog /dev/watchdog1")).nodes[0].watchdog, undefined);
  assert.match(pair("").warnings.join(), /does NOT take over/);
});

test("a device switches the peer of the node that reaches it, or the node that it names", () => {
  const lines =
    "stonith_host left wti_nps 10.0.9.1 a\nstonith_host * external/ipmi left 10.0.9.2 admin b lan";
  const { nodes, fencing } = documentOf(pair(lines, "", { outlet: ["right=3"] }));
  assert.deepEqual(
    [nodes[0].power, nodes[1].power],
    [[{ device: "ipmi" }], [{ device: "wti", outlet: "3" }]],
  );
  assert.deepEqual(fencing.devices[1].options, { lanplus: false });
  const operator = documentOf(pair("stonith_host * ipmilan left 10.0.9.2 623 md5 operator ha b"));
  assert.deepEqual(operator.fencing.devices[0].options, { lanplus: false, privlvl: "operator" });
  const files = {
    "ha.cf": "node left right\nstonith wti_nps /etc/ha.d/conf/wti",
    "conf/wti": "# x\n10.0.9.1 a#b\n",
  };
  assert.match(imported(files, { node }).questions.join(), /--ping/);
  assert.deepEqual(Object.values(imported(files, { node, ping: ["10.0.0.254"] }).passwords), ["a#b"]);
});

test("a password is cut at # as heartbeat cut it, and no mistake brings it into the report", () => {
  const cut = pair("stonith_host * wti_nps 10.0.9.1 open,se!#same");
  assert.deepEqual(Object.values(cut.passwords), ["open,se!"]);
  assert.match(cut.findings.find(({ line }) => line === 2)!.why, /dropped the rest/);
  for (const line of [
    "stonith_host * wti_nps 10.0.9.1 sesame",
    "stonith_host * wti_nps 10.0.9.1\nsesame",
    "stonith_host 10.0.9.1 sesame",
    "stonith-host * wti_nps 10.0.9.1 sesame",
    "stonith_host * baytech 10.0.9.1 admin sesame",
    "respawn root /bin/report -p sesame",
  ]) {
    const result = pair(line, "left Filesystem:://a/b::/mnt::cifs::password=sesame");
    assert.doesNotMatch(JSON.stringify({ ...result, passwords: null }), /sesame/, line);
  }
});

test("arguments stay text in the document", () => {
  const args = ["0750", "true", "null", "*a", "&b", "!c", "{d}", "[e", "f,g", "'h\"", "$(i)", "1e3", "ä"];
  assert.deepEqual(documentOf(pair("", `left 007::${args.join("::")}`)).groups[0].members, [
    { lsb: "007", args },
  ]);
});

test("addresses come from this machine if it is a node, and are otherwise asked for", () => {
  const files = {
    "ha.cf": "node left right\nbcast eth1",
    haresources: "left 10.0.0.9 web",
    "/lib/systemd/system/web.service": "",
  };
  const interfaces = () =>
    [0, 1, 2].map((n) => ({ name: `eth${n}`, addresses: [{ ip: `10.${n}.0.1`, prefix: 22 }] }));
  assert.match(imported(files, {}, { interfaces }).questions.join(), /--node left=eth1:ADDRESS\/PREFIX/);
  const left = { hostname: "left", interfaces, addressesOf: () => ["10.0.0.2"] };
  assert.deepEqual(imported(files, {}, left).questions, [
    "the address of right in 10.1.0.0/22: --node right=ADDRESS",
  ]);
  const result = imported(files, { node: ["right=10.1.0.2"] }, left);
  assert.deepEqual(documentOf(result).nodes[1].addresses, ["10.0.0.2", "10.1.0.2"]);
  assert.match(imported(files, { node: ["left=10.0.0.7"] }, left).questions.join(), /10.0.0.7 or 10.0.0.1/);
  assert.equal(membersOf(result), "10.0.0.9/22, web.service");
  assert.match(result.assumptions.join(), /right has 10.0.0.2 \(from \/etc\/hosts\)/);
  assert.match(pair("", "left 10.5.0.9").questions.join(), /subnet of 10.5.0.9/);
  assert.deepEqual(parse(pair("", "left 10.5.0.9/24/eth0").nodeFiles.right!).cards[0].carries, [
    "10.5.0.0/24",
  ]);
  assert.throws(() => pair("", "", { node: ["lfet=10.0.0.1"] }), /the nodes are left, right/);
});

test("files read the same however they were saved", () => {
  const from = (folder: string) => imported({}, { node }, { read: surroundingsOf(folder).read });
  for (const save of [
    (text: string) => `\ufeff${text.replaceAll("\n", "\r\n")}`,
    (text: string) => text.replaceAll("\n", "\r").replaceAll(" ", "\u00a0").trimEnd(),
    (text: string) => Buffer.from(`\ufeff${text}`, "utf16le"),
    (text: string) => Buffer.from(`${text}# geändert`, "latin1"),
  ]) {
    for (const name of ["ha.cf", "haresources", "authkeys"])
      writeFileSync(join(scratch, name), save(readFileSync(join(EXAMPLE, name), "utf8")));
    assert.deepEqual(from(scratch), from(EXAMPLE));
  }
  assert.throws(() => pair("node a\u200b"), /ha.cf:2: has an invisible character/);
});

test("the command writes files that load, keeps secrets apart and overwrites nothing", () => {
  const out = join(scratch, "out");
  const main = fileURLToPath(new URL("../../cli/main.js", import.meta.url));
  const argv = [
    main,
    "import",
    "heartbeat",
    EXAMPLE,
    "--json",
    "--out",
    out,
    ...node.flatMap((each) => ["--node", each]),
  ];
  const first = spawnSync(process.execPath, argv, { encoding: "utf8" });
  assert.equal(first.status, 0, first.stdout + first.stderr);
  assert.equal(JSON.parse(first.stdout).written, out);
  assert.doesNotMatch(first.stdout, /example-(password|key)/);
  const { serial, cluster } = readNode(join(out, "right/node.yaml"));
  assert.equal(serial?.peer, "left");
  assert.deepEqual(
    cluster.document.groups[0]?.members.map(({ name }) => name),
    ["data", "nfs", "ip"],
  );
  assert.equal(statSync(join(out, "right/secrets/power-wti.password")).mode & 0o777, 0o600);
  assert.match(spawnSync(process.execPath, argv, { encoding: "utf8" }).stderr, /nothing is overwritten/);
});

test("failback means foreign groups to hb_standby, and local ones to hb_takeover", () => {
  for (const local of [true, false]) {
    assert.equal(inScope("hb_standby", "failback", local), !local);
    assert.equal(inScope("hb_takeover", "failback", local), local);
    assert.equal(inScope("hb_standby", "local", local), local);
  }
});

test("the manual's table has every directive once, and counts them correctly", () => {
  const page = readFileSync(join(projectRoot(), "docs/heartbeat.md"), "utf8");
  const listed = [...page.matchAll(/^\| [a-z ]+ \| (\d+) \| (`.*?) \|/gm)].flatMap(([, count, cell = ""]) => {
    const names = cell.replaceAll("`", "").split(", ");
    assert.equal(names.length, Number(count), cell);
    return names;
  });
  assert.deepEqual(listed.sort(), Object.keys(DIRECTIVES).sort());
  assert.ok(page.includes(`knows ${listed.length} directives`));
});
