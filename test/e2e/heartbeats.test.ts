/** On real daemons: paths, keys and node addresses change while a group keeps its holder and its token. */
import assert from "node:assert/strict";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import type { StatusReply } from "../../api/messages.ts";
import { connectCluster } from "../../client/cluster.ts";
import { type HeartbeatKey, PacketSeal } from "../../consensus/transport/packet.ts";
import { loadIdentity } from "../../identity/identity.ts";
import { Cluster } from "../lab/cluster.ts";
import type { NodeName } from "../lab/plan.ts";
import { inside, ip, run, until } from "../lab/shell.ts";

const NODES = ["alpha", "beta", "gamma"] as const;
const [A, B, C] = NODES;

let cluster: Cluster;
let firstGrant: string;
before(async () => {
  cluster = await Cluster.raise({ profile: "default", patient: true });
  await cluster.bring(A, A);
  firstGrant = await grant();
});
after(() => cluster?.close());

function seen(node: NodeName, what: string, holds: (status: StatusReply) => boolean): Promise<StatusReply> {
  return until(`${node} to see ${what}`, 30_000, 100, async () => {
    const client = connectCluster(`unix:${join(cluster.lab.disk(node), "run/api.sock")}`);
    const status = await client.status().catch(() => null);
    client.close();
    return status !== null && holds(status) ? status : null;
  }).catch((error: Error) => assert.fail(`${error.message}\n${cluster.logTails()}`));
}

async function grant(): Promise<string> {
  const { groups } = await seen(A, "the group", (status) => status.groups[0]?.state === "running");
  return `${groups[0]?.holder} ${groups[0]?.token}`;
}

/** Waits until each node has both paths to both peers up and measured, in these modes. */
async function allPaths(modes: string): Promise<void> {
  for (const node of NODES)
    await seen(node, `paths by ${modes}`, ({ members }) => {
      const up = members.map(({ paths = [] }) =>
        paths.filter(({ state, delayMs }) => state === "up" && delayMs >= 0),
      );
      return up.filter((paths) => paths.map(({ mode }) => mode).join() === modes).length === 2;
    });
}

const logged = (node: NodeName, pattern: RegExp) =>
  until(
    `${node} to log ${pattern}`,
    30_000,
    100,
    () => cluster.log(node, 0).find(({ msg }) => pattern.test(msg)) ?? null,
  );

async function apply(edit: (document: string) => string): Promise<string> {
  const file = join(cluster.lab.folder, "next.yaml");
  writeFileSync(file, edit(await cluster.order(A, ["config"])));
  return cluster.order(A, ["apply", "-f", file]);
}

const rewrite = (file: string, edit: (text: string) => string): void =>
  writeFileSync(file, edit(readFileSync(file, "utf8")));
const keysOf = (node: NodeName) => loadIdentity(join(cluster.lab.folder, "secrets", node)).heartbeatKeys;
const ipOn = (node: NodeName, ...lines: string[]) => ip(lines, cluster.lab.node(node).namespace);
const inSwitch = (command: string) => run(inside(cluster.lab.plan.switchNamespace, ["nft", command]));
const doctor = async (node: NodeName): Promise<string> => (await cluster.type(node, ["doctor"], "")).stdout;
const bootstrap = (): string => join(cluster.lab.folder, "cluster.yaml");

test("a silent path is reported late before it is lost, and doctor names it", async () => {
  await allPaths("unicast,unicast");
  await cluster.lab.mute([{ node: B, net: "hb" }]);
  const late = await logged(A, /^heartbeats of beta on path 1 \(10.78.0.2\) are late/);
  const lost = await logged(A, /^heartbeats of beta on path 1 .* are lost/);
  assert.ok(late.time < lost.time);
  assert.match(await doctor(A), /path 1 \(10.78.0.2\) to beta is lost/);
  assert.match(
    await cluster.order(A, ["status"]),
    /^10.77.0.2 +beta +up +[\d.]+ ms +unicast\n10.78.0.2 +beta +LOST/m,
  );
  await cluster.lab.heal();
  await logged(A, /^heartbeats of beta on path 1 .* arrive again/);
});

test("one network changes to multicast, and falls back while its switch drops the group", async () => {
  await apply((text) => `${text}heartbeats: {encrypt: true, multicast: {10.78.0.0/24: 239.192.74.10}}\n`);
  await allPaths("unicast,multicast");
  await inSwitch(
    "add table bridge snooping; add chain bridge snooping forward { type filter hook forward priority 0; }; " +
      "add rule bridge snooping forward ip daddr 239.192.74.10 drop",
  );
  await allPaths("unicast,fallback");
  assert.match(await doctor(A), /multicast does not arrive/);
  await inSwitch("delete table bridge snooping");
  await allPaths("unicast,multicast");
  assert.equal(await grant(), firstGrant);
});

test("a rotation loses no heartbeat, and its key is in no log", async () => {
  const old = keysOf(A);
  assert.match(await cluster.order(B, ["keys", "rotate"]), /replaced on alpha, beta, gamma$/m);
  const [key, ...more] = keysOf(A);
  assert.deepEqual(more, []);
  assert.notDeepEqual(key?.secret, old[0]?.secret);
  for (const node of NODES) {
    assert.deepEqual(keysOf(node), [key]);
    const { dropped } = await seen(node, "anything", () => true);
    assert.deepEqual(
      dropped.filter(({ where }) => where === "heartbeats"),
      [],
    );
    const search = ["grep", "-rqF", "-f", "-", cluster.lab.disk(node)];
    await assert.rejects(run(search, { input: Buffer.from(key!.secret).toString("hex") }));
  }
  assert.equal(await grant(), firstGrant);
});

test("a node that was down during a rotation and a change of addresses returns", async () => {
  await cluster.end(C);
  await seen(A, "gamma away", ({ members }) => members[2]?.alive === false);
  assert.match(await cluster.order(A, ["keys", "rotate"]), /gamma is away and gets it when it returns/);
  await assert.rejects(
    cluster.order(A, ["node", "address", A, "10.77.0.11", "10.78.0.1"]),
    /first add it there/,
  );
  await ipOn(A, "addr add 10.79.0.1/32 dev hb0");
  await assert.rejects(
    cluster.order(A, ["node", "address", A, "10.77.0.1", "10.79.0.1"]),
    /beta cannot reach/,
  );
  const nftOnBeta = (rules: string) => run(inside(cluster.lab.node(B).namespace, ["nft", rules]));
  await ipOn(A, "addr add 10.78.0.21/24 dev hb0");
  await nftOnBeta(
    "table ip own { chain in { type filter hook input priority 0; ip saddr 10.78.0.21 tcp dport 7410 drop; }; }",
  );
  await assert.rejects(
    cluster.order(A, ["node", "address", A, "10.77.0.1", "10.78.0.21"]),
    /admit 10.78.0.21 in the firewalls/,
  );
  await nftOnBeta("delete table ip own");
  await ipOn(A, "addr del 10.78.0.21/24 dev hb0");
  for (const [at, node] of NODES.entries()) {
    const [old, next] = [at + 1, at + 11];
    const promote = "echo 1 > /proc/sys/net/ipv4/conf/all/promote_secondaries";
    await run(inside(cluster.lab.node(node).namespace, ["sh", "-c", promote]));
    await ipOn(node, `addr add 10.77.0.${next}/24 dev lan0`, `addr add 10.78.0.${next}/24 dev hb0`);
    const said = await cluster.order(B, ["node", "address", node, `10.77.0.${next}`, `10.78.0.${next}`]);
    await ipOn(node, `addr del 10.77.0.${old}/24 dev lan0`, `addr del 10.78.0.${old}/24 dev hb0`);
    const edit = new RegExp(`replace 10.77.0.${old} with 10.77.0.${next} and 10.78.0.${old} with`);
    if (node === B) {
      // The operator has forgotten both files.
      await cluster.reload(B);
      await seen(B, "its session", ({ session }) => (session?.validForMs ?? 0) > 0);
      const findings = await doctor(B);
      assert.doesNotMatch(findings, /cut off|lacks its stationary/);
      assert.match(findings, edit);
    }
    assert.match(said, edit);
    rewrite(cluster.configOf(node), (text) => text.replaceAll(`.0.${old}/`, `.0.${next}/`));
  }
  const remote = [
    "--endpoint",
    "10.77.0.11:7411",
    "--secrets",
    join(cluster.lab.folder, "secrets/client-admin"),
  ];
  assert.match((await cluster.type(B, [...remote, "status"], "")).stdout, /seen by alpha/);
  writeFileSync(bootstrap(), await cluster.order(A, ["config"]));
  await cluster.start(C);
  await allPaths("unicast,multicast");
  assert.deepEqual(keysOf(C), keysOf(A));
  await cluster.reload(A);
  await allPaths("unicast,multicast");
  assert.equal(await grant(), firstGrant);
  assert.doesNotMatch(await doctor(A), /break in/);
});

test("a packet with a wrong key for one node is an alert on every node", async () => {
  const sendToBeta = (key: HeartbeatKey) => {
    const packet = new PacketSeal("lab", [key]).seal(Buffer.alloc(8))!.toString("hex");
    const script =
      'const socket = dgram.createSocket("udp4");' +
      `socket.send(Buffer.from("${packet}", "hex"), 7410, "10.77.0.12", () => socket.close());`;
    return run(inside(cluster.lab.plan.clientNamespace, [process.execPath, "-e", script]));
  };
  await sendToBeta({ id: keysOf(B)[0]!.id, secret: Buffer.alloc(32) });
  await sendToBeta({ id: 1, secret: Buffer.alloc(32) });
  for (const node of NODES) {
    await logged(node, /1 packet with a wrong signature came from 10.77.0.200/);
    await logged(node, /1 packet signed with an unknown key came from 10.77.0.200/);
  }
  assert.match(await doctor(C), /beta: 1 packet with a wrong signature/);
});

const runsOn = (node: NodeName, members: number) =>
  seen(
    A,
    `the group on ${node}`,
    ({ groups: [web] }) =>
      web?.holder === node && web.parts.filter(({ state }) => state === "running").length === members,
  );

test("groups that share an address leave together when a subnet that one needs is lost", async () => {
  const mail = '  - {name: mail, address: 10.77.0.100/24, command: [sleep, "1000"], needs: [10.78.0.0/24]}\n';
  await apply((text) => text + mail);
  await runsOn(A, 3);
  await cluster.lab.pullCable(B, "hb");
  await seen(A, "the cable of beta", ({ members }) => members[1]?.cards[1]?.up === false);
  await cluster.lab.pullCable(A, "hb");
  await runsOn(C, 3);
  assert.match(await cluster.order(A, ["explain", "mail"]), /beta.*hb0 is down/);
  await assert.rejects(cluster.order(A, ["stop", "mail"]), /for both: leasehold stop web/);
  for (const node of [A, B]) await cluster.lab.plugCable(node, "hb");
});

test("a cluster without IPv4 works, also over link-local addresses alone", async () => {
  await Promise.all(NODES.map((node) => cluster.powerCut(node)));
  const asIpv6 = (text: string): string =>
    text
      .replaceAll("10.77.0.", "fd77::")
      .replaceAll("10.78.0.", "fe80::")
      .replaceAll("/24", "/64")
      .replace("239.192.74.10", "ff12::7410");
  rewrite(bootstrap(), asIpv6);
  for (const [at, node] of NODES.entries()) {
    rmSync(join(cluster.lab.disk(node), "data"), { recursive: true });
    rewrite(cluster.configOf(node), asIpv6);
    await cluster.lab.powerOn(node);
    const enable = "echo 0 > /proc/sys/net/ipv6/conf/all/disable_ipv6; ip -4 addr flush scope global";
    await run(inside(cluster.lab.node(node).namespace, ["sh", "-c", enable]));
    await ipOn(node, `addr add fd77::${at + 11}/64 dev lan0`, `addr add fe80::${at + 11}/64 dev hb0`);
  }
  await Promise.all(NODES.map((node) => cluster.start(node)));
  await allPaths("unicast,multicast");
  await cluster.bring(A, A);
  await cluster.lab.pullCable(A, "lan");
  await runsOn(B, 2);
  await run(inside(cluster.lab.node(C).namespace, ["ping", "-c", "1", "-w", "20", "fd77::100"]));
});
