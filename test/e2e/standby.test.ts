/** Standby interfaces under real daemons. The benchmark measures how long a switch takes. */
import assert from "node:assert/strict";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { connectCluster } from "../../client/cluster.ts";
import { Cluster } from "../lab/cluster.ts";
import { program } from "../lab/documents.ts";
import { startProber } from "../lab/probing.ts";
import { inside, ip, run, sleep, tryRun, until } from "../lab/shell.ts";
import { openConnections } from "../lab/standby/connections.ts";
import { allWell, carriedBy, grantOf, routeByClient, warningOf } from "../lab/standby/scenarios.ts";
import {
  failSilently,
  makeStandby,
  placesOf,
  primaryPort,
  STANDBY,
  STANDBY_FIELDS,
  setPorts,
  standbyPort,
  UPLINK,
} from "../lab/standby/wiring.ts";

const OWN_MAC = "10.77.0.110";
let cluster: Cluster;
before(async () => {
  cluster = await Cluster.raise({ profile: "default", patient: true, standbys: "downAfter: 400ms" });
  const file = join(cluster.lab.folder, "next.yaml");
  const group =
    `  - {name: mac, members: [{address: ${OWN_MAC}/24, mac: own}, ` +
    `{command: [sleep, "9999"]}], prefers: [alpha]}\n`;
  writeFileSync(file, readFileSync(join(cluster.lab.folder, "cluster.yaml"), "utf8") + group);
  await cluster.order("alpha", ["apply", "-f", file]);
  for (const name of ["web", "mac"]) await cluster.bring("alpha", "alpha", name);
});
after(() => cluster?.close());

function story(name: string, play: (since: number) => Promise<void>): void {
  test(name, async () => {
    const since = Date.now();
    await play(since).catch((error: Error) => assert.fail(`${error.stack}\n${cluster.logTails()}`));
  });
}

const check = (node: string) =>
  tryRun(
    inside(cluster.lab.node(node).namespace, [
      process.execPath,
      program("daemon/main.js"),
      "--check",
      "-c",
      cluster.configOf(node),
    ]),
    { timeoutMs: 60_000 },
  );
const aboutGroups = (node: string, since: number): string[] =>
  cluster
    .log(node, since)
    .map(({ msg }) => msg)
    .filter((text) => /^(web|mac): |incomplete|another program/.test(text));

story("L1: a standby that is created anew while the gate is open gets the gate's hooks", async () => {
  const node = cluster.lab.node("alpha");
  const grant = await grantOf(cluster, "alpha");
  await makeStandby(cluster.lab, node);
  await until("the new standby in the gate", 20_000, 100, async () => {
    const table = await run(inside(node.namespace, "nft list table netdev leasehold-alpha".split(" ")));
    return (/hook egress .*lan1/.test(table) && /"lan1" timeout/.test(table)) || null;
  });
  await allWell(cluster);
  assert.equal(await grantOf(cluster, "alpha"), grant);
});

story("L1: reloads that remove and add the holder's standby lose no request", async () => {
  const file = cluster.configOf("alpha");
  const [written, grant] = [readFileSync(file, "utf8"), await grantOf(cluster, "alpha")];
  const prober = await startProber(cluster.lab);
  for (const text of [written.replace(`${STANDBY_FIELDS}, `, ""), written]) {
    writeFileSync(file, text);
    await cluster.reload("alpha");
    await cluster.settled(60_000);
  }
  assert.deepEqual([(await prober.stop()).lost, await grantOf(cluster, "alpha")], [0, grant]);
});

story("M1: a stationary address that returns is put first again, unseen by the holder", async (since) => {
  const { namespace } = cluster.lab.node("alpha");
  await run(inside(namespace, ["sh", "-c", "echo 1 > /proc/sys/net/ipv4/conf/lan0/promote_secondaries"]));
  await ip(["address del 10.77.0.1/24 dev lan0", "address add 10.77.0.1/24 dev lan0"], namespace);
  await until("the floating address to be second", 20_000, 100, async () => {
    const listed = await run(["ip", "-n", namespace, "-4", "address", "show", "lan0", "secondary"]);
    return listed.includes(cluster.lab.plan.floating) || null;
  });
  await allWell(cluster);
  assert.deepEqual(
    aboutGroups("alpha", since).filter((text) => /another program/.test(text)),
    [],
  );
});

story("L8: a cut between the switches sends every node to the side of its router", async () => {
  const { lab, names } = cluster;
  const grant = await grantOf(cluster, "alpha");
  const unroute = await routeByClient(cluster);
  const connections = await openConnections(lab, "alpha", [OWN_MAC]);
  await setPorts(lab, [UPLINK], "down");
  await carriedBy(cluster, names, STANDBY);
  await warningOf(cluster, "beta", /^alpha: lan0 is cut off from the routers; its addresses are on lan1/);
  assert.equal(await connections.lost(), 0);
  await connections.close();
  await setPorts(lab, [UPLINK], "up");
  await allWell(cluster);
  await unroute();
  assert.equal(await grantOf(cluster, "alpha"), grant);
});

story("a dead switch, a restart in place and a deaf interface cost no connection and no token", async () => {
  const { lab, names } = cluster;
  const grant = await grantOf(cluster, "alpha");
  const connections = await openConnections(lab, "alpha", [OWN_MAC]);
  const since = Date.now();
  await setPorts(lab, names.map(primaryPort), "down");
  await carriedBy(cluster, names, STANDBY);
  assert.equal(await connections.lost(), 0);
  await warningOf(cluster, "beta", /^alpha: lan0 has no carrier; its addresses are on lan1/);
  assert.match(await cluster.order("beta", ["status"]), /alpha .* lan0 DOWN hb0 lan1\(for lan0\)/);
  assert.deepEqual(aboutGroups("alpha", since), []);
  // The restart has only the standbys for its heartbeats and streams.
  await lab.pullCable("alpha", "hb");
  await cluster.reload("alpha");
  await cluster.settled(60_000);
  await lab.plugCable("alpha", "hb");
  await setPorts(lab, names.map(primaryPort), "up");
  await carriedBy(cluster, names, "lan0");
  await failSilently(lab, [primaryPort("alpha")], "deaf");
  await carriedBy(cluster, ["alpha"], STANDBY);
  assert.equal(await connections.lost(), 0);
  await connections.close();
  assert.equal(await grantOf(cluster, "alpha"), grant);
});

story("L1: a switched holder that freezes stops answering on its standby", async () => {
  const prober = await startProber(cluster.lab);
  cluster.freeze("alpha");
  const beta = cluster.lab.node("beta").cards.lan.mac;
  await until("beta to answer", 60_000, 50, () => (prober.owners().includes(beta) ? true : null));
  cluster.thaw("alpha");
  await cluster.settled(60_000);
  assert.equal((await prober.stop()).dual_active_ms, 0);
});

story("L3: a switched machine stays reachable when its daemon crashes or stops", async () => {
  const { lab } = cluster;
  const ping = (address: string) =>
    run(inside(lab.plan.clientNamespace, ["ping", "-c", "1", "-w", "20", address]));
  await cluster.kill("alpha");
  await ping("10.77.0.1");
  await cluster.start("alpha");
  await cluster.bring("alpha", "beta");
  assert.equal(await placesOf(lab, "alpha", lab.plan.floating), STANDBY);
  await ping(lab.plan.floating);
  await cluster.end("alpha");
  assert.equal(await placesOf(lab, "alpha", lab.plan.floating), "");
  await ping("10.77.0.1");
  assert.equal((await check("alpha")).status, 0);
  await failSilently(lab, []);
  await cluster.start("alpha");
  await allWell(cluster);
});

story("L5: a standby on the wrong net is refused, known to all, and not counted on", async () => {
  const { lab } = cluster;
  await cluster.bring("beta", "beta");
  await ip([`link set ${standbyPort("beta")} master br-hb`], lab.plan.switchNamespace);
  const wrong = /lan1 cannot stand by for lan0: it is on another net, that of hb0/;
  const [checked, discovered] = [await check("beta"), await cluster.type("beta", ["net", "discover"], "")];
  assert.deepEqual([checked.status, discovered.status], [1, 1]);
  assert.match(checked.stderr, wrong);
  assert.match(discovered.stdout, wrong);
  await warningOf(cluster, "gamma", /^beta: lan1 .*; lan0 has no standby/);
  await lab.pullCable("beta", "lan");
  await until("web to leave beta", 60_000, 200, async () =>
    (await grantOf(cluster, "gamma")).startsWith("alpha") ? true : null,
  );
  await carriedBy(cluster, ["beta"], "lan0");
});

story(
  "an interface that the node file does not have polled is found dead by its missing heartbeats",
  async () => {
    await cluster.lab.plugCable("beta", "lan");
    await failSilently(cluster.lab, ["gamma-hb"]);
    await warningOf(cluster, "alpha", /^gamma: hb0 has carrier but no traffic passes/);
  },
);

/** Founds the cluster anew with two multicast paths on the LAN: a link-local one, and one in fd77::/64. */
async function foundOnIpv6(): Promise<void> {
  const { lab, names } = cluster;
  const rewrite = (file: string, edit: (text: string) => string): void =>
    writeFileSync(file, edit(readFileSync(file, "utf8")));
  await Promise.all(names.map((node) => cluster.powerCut(node)));
  await failSilently(lab, []);
  rewrite(
    join(lab.folder, "cluster.yaml"),
    (text) =>
      text.replace(/\[10\.77\.0\.(\d), .*?\]/g, '["fe80::$1", "fd77::$1"]') +
      'heartbeats: {multicast: {"fe80::/64": "ff12::7410", "fd77::/64": "ff15::7410"}}\n',
  );
  for (const [i, node] of names.entries()) {
    const { namespace } = lab.node(node);
    const more = [`fe80::${i + 1}/64`, `fd77::${i + 1}/64`];
    rmSync(join(lab.disk(node), "data"), { recursive: true });
    rewrite(cluster.configOf(node), (text) =>
      text.replace(/address: (10\.77\S+),/, `addresses: [$1, ${more.join(", ")}],`),
    );
    await lab.powerOn(node);
    await run(inside(namespace, ["sh", "-c", "echo 0 > /proc/sys/net/ipv6/conf/all/disable_ipv6"]));
    await ip(
      more.map((each) => `address add ${each} dev lan0 nodad`),
      namespace,
    );
  }
  await Promise.all(names.map((node) => cluster.start(node)));
  await cluster.settled(60_000);
}

/** Waits until the node gets the multicast of both peers on both paths. */
async function hearsMulticast(node: string): Promise<void> {
  const client = connectCluster(`unix:${join(cluster.lab.disk(node), "run/api.sock")}`);
  await until(`${node} to hear all multicast`, 15_000, 100, async () => {
    const paths = (await client.status()).members.flatMap((member) => member.paths ?? []);
    return paths.filter(({ state, mode }) => state === "up" && mode === "multicast").length === 4 || null;
  }).finally(() => client.close());
}

story("link-local and IPv6 multicast paths follow a local switch, and the switch back", async () => {
  const { lab, names, timing } = cluster;
  await foundOnIpv6();
  await allWell(cluster);
  const since = Date.now();
  for (const [state, iface, holder] of [
    ["down", STANDBY, "beta"],
    ["up", "lan0", "alpha"],
  ] as const) {
    await setPorts(lab, names.map(primaryPort), state);
    await carriedBy(cluster, names, iface);
    // Heartbeats from before the switch must not count.
    await sleep(timing.suspectAfter);
    for (const node of names) await hearsMulticast(node);
    await cluster.bring(holder, "gamma");
    const listening = await run(inside(lab.node("alpha").namespace, ["ss", "-ltn"]));
    assert.equal(listening.split(`%${iface}:`).length - 1, 2, "the ports for peers and for the API");
  }
  const lines = names.flatMap((node) => cluster.log(node, since)).map(({ msg }) => msg);
  assert.deepEqual(
    lines.filter((text) => /are lost/.test(text)),
    [],
  );
});
