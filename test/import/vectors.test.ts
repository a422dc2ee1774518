/** Imports real files from outside, and compares their reading with heartbeat's own. */
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { readDirectives, readResourceLines } from "../../cli/heartbeat/syntax.ts";
import { absence, partOf } from "../vectors/outside.ts";
import { imported, lostOf, membersOf } from "./setup.ts";

const folder = partOf("heartbeat");
const read = (path: string): string =>
  existsSync(join(folder!, path)) ? readFileSync(join(folder!, path), "utf8") : "";

test("every ha.cf and haresources is split as heartbeat splits it", (t) => {
  if (folder === null) return t.diagnostic(absence("heartbeat"));
  const parts = read("heartbeat-reads.txt").split(/^== /m).slice(1);
  assert.ok(parts.length > 0);
  for (const part of parts) {
    const [path = "", ...expected] = part.trim().split(/ *\n/);
    const lines = path.endsWith("ha.cf")
      ? readDirectives(read(path)).map(({ name, options }) => `${name}\t${options.join(" ")}`)
      : readResourceLines(read(path)).map(({ node, resources }) =>
          [node, ...resources].map(({ text }) => text).join(" "),
        );
    assert.deepEqual(lines, expected, path);
  }
  t.diagnostic(`${parts.length} files`);
});

/** Nodes, and their interfaces with N for the node's number. */
const MACHINES: Readonly<Record<string, string>> = {
  "getting-started": "linuxha1 linuxha2 eth1:192.168.85.N/24",
  "sanity-check": "testhost imalwaysdead eth0:10.253.252.N/24",
  "sanity-check-crm": "testhost imalwaysdead eth0:10.253.252.N/24",
  "sanity-check-mgmtd": "testhost imalwaysdead eth0:10.253.252.N/24",
  "web-pair-puppet": "hydra01 hydra02 eth1:203.0.113.N/24",
  "cookbook-defaults": "ha1 ha2 eth0:192.168.10.1N/23",
  "telephone-exchange":
    "pbx1 pbx2 bond0:10.9.0.N/24,eth0:192.168.220.N/24,eth1:10.50.0.N/16,eth2:192.168.223.N/24",
  "k8s-api-proxy": "vm-lb-1 vm-lb-2 enp0s3:192.168.0.N/24",
  "autojoin-any": "one two eth0:10.0.0.N/24",
  "script-header-examples": "node1 node2 eth0:10.0.0.N/24",
};
type Case = readonly [path: string, members: string, lost?: string];
const guide = (variant: string, members: string): Case => [
  `getting-started/haresources${variant}`,
  `192.168.85.3/${members}`,
  "watchdog",
];
const header = (name: string, members: string, lost = ""): Case => [
  `script-header-examples/${name}.haresources`,
  `10.0.0.170/24${members && ", "}${members}`,
  lost,
];
const CASES: readonly Case[] = [
  guide("", "24, httpd, smb"),
  guide(".argument", "24, httpd, smb, maid vacuum"),
  guide(".broadcast", "27, httpd, smb"),
  guide(".datadisk", "24, /etc/ha.d/resource.d/datadisk drbd0, /etc/ha.d/resource.d/datadisk drbd1, mirror"),
  guide(".ipaddr", "24, httpd, smb"),
  guide(".netmask", "27, httpd, smb"),
  ["sanity-check/haresources", "10.253.252.251/24", "stonith_host ping ping_group"],
  ["sanity-check-crm/haresources", "", "ping ping_group crm"],
  ["sanity-check-mgmtd/haresources", "", "ping ping_group crm"],
  ["web-pair-puppet/haresources", "203.0.113.120/24, httpd"],
  ["cookbook-defaults/haresources", "192.168.10.100/23"],
  ["k8s-api-proxy/haresources", "192.168.0.99/24, haproxy"],
  ["autojoin-any/haresources", ""],
  [
    "telephone-exchange/haresources",
    "/etc/ha.d/resource.d/drbddisk r0, /dev/drbd0 /replica ext3, 192.168.220.3/24, 10.50.0.15/16, " +
      "192.168.223.3/24, mysqld, asterisk, httpd, dhcpd, elastix-updaterd, elastix-portknock, ntp, fop_start, " +
      "mango-analytics | heartbeat:MailTo admin@example.com,admin@example.com DRBD/HA-ALERT",
  ],
  header("Filesystem-1", "/dev/sda1 /data1 ext2"),
  header("Filesystem-2", "LABEL=data1 /data1 ext2"),
  header("Filesystem-3", "server:/data1 /data1 nfs ro"),
  header("ICP", "heartbeat:LinuxSCSI 0:0, heartbeat:LVM myvolname", "ICP"),
  header("LVM", "heartbeat:LVM myvolname", "ServeRAID"),
  header("LinuxSCSI", "", "LinuxSCSI"),
  header("WAS", "", "WAS"),
  header("apache-1", "heartbeat:apache /opt/IBMHTTPServer/conf/httpd.conf"),
  header("apache-2", "IBMhttpd"),
  header("oracle", "heartbeat:oracle RK1 /oracle/10.2 orark1"),
];

const filesOf = (path: string) => ({
  "ha.cf": read(`${dirname(path)}/ha.cf`),
  authkeys: read(`${dirname(path)}/authkeys`),
  haresources: read(path),
});

test("every setup becomes a valid document with its resources in order", (t) => {
  if (folder === null) return t.diagnostic(absence("heartbeat"));
  const verdicts = new Map<string, string>();
  for (const [path, members, lost = ""] of CASES) {
    const [first, second, interfaces = ""] = MACHINES[dirname(path)]!.split(" ");
    const node = [first, second].map((name, at) => `${name}=${interfaces.replaceAll("N", String(at + 1))}`);
    const addressesOf = (host: string): string[] => (/^ping\d/.test(host) ? [`192.168.85.25${host[4]}`] : []);
    const result = imported(filesOf(path), { node, partial: true }, { addressesOf });
    assert.deepEqual([...result.problems, ...result.questions], [], path);
    assert.equal(membersOf(result), members, path);
    assert.equal(
      lostOf(result)
        .map((text) => text.split(/[ :]/)[0])
        .join(" "),
      lost,
      path,
    );
    for (const { file, line, verdict } of result.findings)
      if (file === "ha.cf") verdicts.set(`${dirname(path)}:${line}`, verdict);
  }
  const all = [...verdicts.values()];
  for (const verdict of new Set(all))
    t.diagnostic(`${verdict}: ${all.filter((each) => each === verdict).length} of ${all.length} directives`);
});

test("Debian's samples have nothing to import", (t) => {
  if (folder === null) return t.diagnostic(absence("heartbeat"));
  assert.match(imported(filesOf("debian-samples/haresources"), {}).problems.join(), /nothing to import/);
});
