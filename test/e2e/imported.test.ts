/** A pair that is set up only from heartbeat's files. The stories share it. */

import assert from "node:assert/strict";
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { fileURLToPath } from "node:url";
import { Lab } from "../lab/lab.ts";
import { type Rack, raiseRack } from "../lab/power/rack.ts";
import { Prompts } from "../lab/prompts.ts";
import { inside, ip, run, tryRun, until } from "../lab/shell.ts";
import { timingLines } from "../lab/times.ts";

const built = (path: string): string => fileURLToPath(new URL(`../../${path}`, import.meta.url));
const NODES = ["left", "right"];
const PATIENCE_MS = 90_000;
let lab: Lab;
let rack: Rack;
let at: Prompts;
before(async () => {
  lab = await Lab.build({ prefix: "hb", nodes: NODES });
  rack = await raiseRack("wti", lab, {
    isOn: (node) => lab.isOn(node),
    powerCut: async (node) => void (await lab.powerCut(node)),
    powerOn: async () => {},
  });
  at = new Prompts(lab);
});
after(() => lab.close());

const old = (node: string, line: string, code = 0): Promise<string> =>
  at.run(node, `"${process.execPath}" "${built("cli/heartbeat/rolesmain.js")}" ${line}`, code);

/** Waits until a client gets its page from this node. */
function servedBy(node: string): Promise<unknown> {
  const get = String.raw`exec 3<>/dev/tcp/10.77.0.100/8080 && printf 'GET / HTTP/1.0\r\n\r\n' >&3 && cat <&3`;
  return until(`${node} serves`, PATIENCE_MS, 200, async () => {
    const { stdout } = await tryRun(
      inside(lab.plan.clientNamespace, ["timeout", "2", "bash", "--norc", "-c", get]),
    );
    return stdout.includes(`"10.77.0.${NODES.indexOf(node) + 1}"`) || null;
  }).catch((error) => {
    const log = readFileSync(join(lab.disk(node), "daemon.log"), "utf8")
      .split("\n")
      .slice(-20);
    assert.fail([error.message, ...log].join("\n"));
  });
}

async function holders(): Promise<string[]> {
  const { groups } = JSON.parse(await at.run("right", "leasehold status --json"));
  return groups.map(({ name, holder }: Record<string, string>) => `${name} ${holder}`).sort();
}

const SCRIPT = `#!/bin/sh
pid=$(ss -Hltnp "sport = :$1" | sed -n 's/.*pid=\\([0-9]*\\).*/\\1/p')
case $2 in
  start) "${process.execPath}" "${built("test/lab/web.js")}" "$1" >/dev/null 2>&1 &
    for i in $(seq 200); do "$0" "$1" status && break; sleep 0.1; done;;
  stop) [ -z "$pid" ] || kill "$pid"
    for i in $(seq 50); do "$0" "$1" status || break; sleep 0.1; done;;
  status) [ -n "$pid" ] || exit 3;;
esac
`;

test("on one of its nodes, a pair is imported without any option, and serves", async () => {
  const directory = join(lab.folder, "ha.d");
  mkdirSync(join(directory, "resource.d"), { recursive: true });
  const files = {
    "ha.cf": `keepalive 2\ndeadtime 30\nudpport 694\nucast lan0 10.77.0.2\nucast hb0 10.78.0.2\nauto_failback on
      node left right\nping ${lab.plan.targets.join(" ")}\nstonith_host * wti_nps 10.79.0.254 ${rack.password}`,
    haresources: "left 10.77.0.100 web::8080\nright IPaddr2::10.77.0.101/24/lan0\n",
    authkeys: "auth 1\n1 sha1 old-key\n",
    "resource.d/web": SCRIPT,
  };
  for (const [name, text] of Object.entries(files))
    writeFileSync(join(directory, name), text, { mode: 0o700 });
  const out = join(lab.folder, "imported");
  const report = await at.run("left", `leasehold import heartbeat ${directory} --out ${out}`);
  assert.match(report, /0 not possible.*left is this machine: lan0 has 10.77.0.1\/24/s);
  assert.ok(!report.includes(rack.password));
  for (const node of NODES) await run(["cp", "-a", `${out}/${node}/.`, lab.disk(node)]);
  for (const node of NODES) {
    // The daemons of other labs can starve one of these for a second, and its peer would rightly switch it off.
    appendFileSync(join(lab.disk(node), "cluster.yaml"), `${timingLines(true)}\n`);
    const daemon = [process.execPath, built("daemon/main.js"), "--config", join(lab.disk(node), "node.yaml")];
    await lab.machine(node).start(daemon, join(lab.disk(node), "daemon.log"));
  }
  await servedBy("left");
  await at.run("left", "leasehold fence test right");
});

test("hb_standby and hb_takeover move the groups that they name, and failback does not undo that", async () => {
  await old("left", "hb_standby");
  await servedBy("right");
  assert.match(await old("left", "hb_standby"), /no group to move/);
  await old("left", "hb_takeover foreign");
  assert.deepEqual(await holders(), ["ip-10-77-0-101 left", "web right"]);
  await old("left", "hb_takeover");
  await old("left", "hb_standby failback");
  assert.deepEqual(await holders(), ["ip-10-77-0-101 right", "web left"]);
  assert.match(await old("left", "hb_standby mine", 1), /all, local, foreign, failback/);
});

test("when the holder is cut off, its peer switches it off by the imported device and serves", async () => {
  await servedBy("left");
  // At once, or the group may move over the second link.
  await ip(["link set lan0 down", "link set hb0 down"], lab.node("left").namespace);
  await servedBy("right");
  assert.ok(!lab.isOn("left"));
  assert.match(await old("right", "hb_standby", 1), /no other node can take web/);
});
