/** Floating MAC addresses, carried subnets, routes and conflicts, as an operator meets them on one cluster. */

import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { after, before, test } from "node:test";
import { macvlanName } from "../../network/mac/marks.ts";
import { Cluster } from "../lab/cluster.ts";
import { program } from "../lab/documents.ts";
import { addressOn, MAC_MOVES, revise, switchRules } from "../lab/macmoves.ts";
import { playScenario } from "../lab/scenarios.ts";
import { inside, ip, run, tryRun, until } from "../lab/shell.ts";
import { openConnections } from "../lab/standby/connections.ts";
import { placesOf, primaryPort, STANDBY, setPorts, standbyMac, standbyPort } from "../lab/standby/wiring.ts";

const [CLIENT, FLOATING, FACTORY] = ["10.77.0.200", "10.77.0.100", "02:4c:48:00:01:01"];

let cluster: Cluster;
before(async () => {
  cluster = await Cluster.raise({ profile: "default", patient: true, standbys: true });
});
after(() => cluster?.close());

const story = (name: string, play: () => Promise<void>) =>
  test(name, () => play().catch((error: Error) => assert.fail(`${error.stack}\n${cluster.logTails()}`)));
const namespaceOf = (who: string): string => `${cluster.lab.plan.run}-${who}`;
const on = (who: string, line: string): Promise<string> => run(inside(namespaceOf(who), line.split(" ")));
const soon = (what: string, holds: () => Promise<boolean> | boolean) =>
  until(what, 60_000, 100, async () => (await holds()) || null);
const reached = (address: string) =>
  soon(
    `the client to reach ${address}`,
    async () => (await tryRun(inside(namespaceOf("client"), ["ping", "-c1", "-W1", address]))).status === 0,
  );
const logged = (node: string, pattern: RegExp) =>
  soon(`${node} to log ${pattern}`, () => cluster.log(node, 0).some(({ msg }) => pattern.test(msg)));
const members = (...all: string[]): Promise<void> =>
  revise(cluster, (text) =>
    text.replace(/^groups:.*/ms, `groups: [{name: web, members: [${all.join(", ")}]}]\n`),
  );
const editNodeFile = (node: string, change: (text: string) => string): void =>
  writeFileSync(cluster.configOf(node), change(readFileSync(cluster.configOf(node), "utf8")));

story("net needs-mac says what each kind of network needs, and leaves no interface behind", async () => {
  const ask = async (node: string, spare: string): Promise<string> => {
    const ran = await cluster.type(node, ["net", "needs-mac", CLIENT, "--address", spare, "--json"], "");
    return ran.status === 0 ? (JSON.parse(ran.stdout) as { use: string }).use : ran.stderr;
  };
  const macOf = (node: string): string => cluster.lab.node(node).cards.lan.mac;
  // Gamma's port allows one MAC address. The client has two fixed entries, and gets no announcement of a third.
  await switchRules(cluster, "strict", [
    `iifname "gamma-lan" ether saddr != ${macOf("gamma")} drop`,
    "arp daddr ip 10.77.0.152 drop",
  ]);
  await on("client", `ip neigh add 10.77.0.151 dev cli0 lladdr ${macOf("beta")}`);
  await on("client", `ip neigh add 10.77.0.153 dev cli0 lladdr ${macOf("gamma")}`);
  const answers = await Promise.all(
    ["alpha", "beta", "gamma", "gamma"].map((node, i) => ask(node, `10.77.0.15${i}`)),
  );
  await switchRules(cluster, "strict", []);
  assert.deepEqual(answers, ["plain", "mac", "refresh", "dedicated"]);
  assert.match(await ask("alpha", "10.77.0.2"), /10.77.0.2 is in use/);
  assert.equal(await on("gamma", "ip link show type macvlan"), "");
});

story("net needs-mac does not take the pollers' sender address for a neighbour", async () => {
  await on("alpha", `ip neigh replace 10.77.0.0 dev lan0 lladdr ${cluster.lab.node("beta").cards.lan.mac}`);
  const { stdout } = await cluster.type("alpha", ["net", "needs-mac", "--card", "lan0"], "");
  await on("alpha", "ip neigh del 10.77.0.0 dev lan0");
  assert.match(stdout, /^10\.77\.0\.[1-9]/m);
  assert.doesNotMatch(stdout, /^10\.77\.0\.0 /m);
});

story("a restart with a mistake in the node file names the mistake", async () => {
  editNodeFile("beta", (text) => text.replace("cards:", "crads:"));
  const refusal = await cluster.restart("beta", "beta").catch((error: Error) => error.message);
  editNodeFile("beta", (text) => text.replace("crads:", "cards:"));
  assert.match(String(refusal), /did not come up: .*crads/s);
  await cluster.reload("beta");
  await cluster.settled(60_000);
});

story("a MAC address of this node, of another node or of a client is refused", async () => {
  const given = (mac: string) => members(`{address: ${FLOATING}/24, mac: "${mac}"}`);
  await assert.rejects(given(FACTORY), /this node's interface lan0 has the MAC address/);
  for (const { mac } of [cluster.lab.node("beta").cards.lan, cluster.lab.plan.client.icmp])
    await assert.rejects(given(mac), /another machine in the network of lan0 has the MAC address/);
});

story(MAC_MOVES.story, async () => {
  const { dual_active_ms, probe } = await playScenario(cluster, MAC_MOVES);
  assert.deepEqual([dual_active_ms, probe.open], [0, false]);
});

story(
  "a floating MAC address follows a local switch there and back, and its group notices nothing",
  async () => {
    const mac = "02:4c:48:aa:bb:01";
    await members(`{address: ${FLOATING}/24, mac: "${mac}"}`);
    const holder = await addressOn(cluster, FLOATING, macvlanName(mac));
    await on("client", `ip neigh replace ${FLOATING} dev cli0 lladdr ${mac}`);
    for (const [state, parent] of [
      ["down", STANDBY],
      ["up", "lan0"],
    ] as const) {
      await setPorts(cluster.lab, [primaryPort(holder)], state);
      await soon(`the macvlan to be on ${parent}`, async () =>
        (await on(holder, `ip addr show to ${FLOATING}`)).includes(`@${parent}`),
      );
      await reached(FLOATING);
    }
    await on("client", `ip neigh del ${FLOATING} dev cli0`);
    assert.deepEqual(
      cluster.log(holder, 0).filter(({ msg }) => /another program|could not move/.test(msg)),
      [],
    );
  },
);

story("a holder whose DHCP lease has run out gives the group up, and can take it again later", async () => {
  await members(`{address: ${FLOATING}/24}`);
  await cluster.bring("alpha", "alpha");
  await on("alpha", "ip addr change 10.77.0.1/24 dev lan0 valid_lft 1 preferred_lft 1");
  await soon("the group to move", async () => (await addressOn(cluster, FLOATING, "lan0")) !== "alpha");
  assert.match(await cluster.order("beta", ["status"]), /alpha: lan0 has no stationary address/);
  await on("alpha", "ip addr add 10.77.0.1/24 dev lan0");
  await cluster.bring("alpha", "alpha");
});

story(
  "a takeover puts the service address on the standby, and either interface backs up the other",
  async () => {
    const { lab } = cluster;
    const BOOT = "10.77.0.2";
    await members(`{address: ${FLOATING}/24}`);
    await cluster.bring("alpha", "alpha");
    await on("beta", `ip addr add 10.80.0.2/24 dev ${STANDBY}`);
    const plain = readFileSync(cluster.configOf("beta"), "utf8");
    editNodeFile("beta", (text) =>
      text
        .replace("lan0,", `$& onStandby: [${FLOATING}],`)
        .replace("cards:\n", `$&  - {name: ${STANDBY}, address: 10.80.0.2/24}\n`),
    );
    await cluster.reload("beta");
    await cluster.settled(60_000);
    const areOn = async (boot: string, service: string): Promise<void> => {
      const mac = service === STANDBY ? standbyMac(lab.node("beta")) : lab.node("beta").cards.lan.mac;
      const shows = (who: string, line: string, pattern: string) =>
        soon(`${line} to show ${pattern}`, async () => new RegExp(pattern).test(await on(who, line)));
      await soon(`the boot address on ${boot}`, async () => (await placesOf(lab, "beta", BOOT)) === boot);
      await soon(
        `the service on ${service}`,
        async () => (await placesOf(lab, "beta", FLOATING)) === service,
      );
      await reached(FLOATING);
      await shows("client", `ip neigh show ${FLOATING} dev cli0`, mac);
      await shows("beta", `ip route get ${CLIENT} from ${FLOATING}`, `dev ${service} `);
      for (const to of [CLIENT, "10.98.0.1"])
        await shows("beta", `ip route get ${to}`, `dev ${boot} src ${BOOT} `);
    };
    await on("beta", `ip route add 10.98.0.0/16 via ${CLIENT}`);
    assert.equal(await placesOf(lab, "alpha", FLOATING), "lan0");
    await cluster.bring("beta", "alpha");
    await areOn("lan0", STANDBY);

    const token = async () => (await cluster.status("beta"))?.groups[0]?.token;
    const [first, connections] = [await token(), await openConnections(lab, "beta")];
    try {
      await cluster.reload("beta");
      await cluster.settled(60_000);
      assert.ok(!cluster.log("beta", 0).some(({ msg }) => msg.includes(`has taken ${FLOATING}`)));
      for (const [port, left] of [
        [standbyPort("beta"), "lan0"],
        [primaryPort("beta"), STANDBY],
      ] as const) {
        await setPorts(lab, [port], "down");
        await areOn(left, left);
        await setPorts(lab, [port], "up");
        await areOn("lan0", STANDBY);
      }
      assert.deepEqual([await connections.lost(), await token()], [0, first]);
    } finally {
      await connections.close();
    }
    assert.deepEqual(
      cluster.log("beta", 0).filter(({ msg }) => /another program|could not move|lacks a route/.test(msg)),
      [],
    );

    await cluster.bring("alpha", "alpha");
    assert.equal(await placesOf(lab, "beta", FLOATING), "");
    assert.equal(await placesOf(lab, "beta", "10.80.0.2"), STANDBY);
    assert.equal(await on("beta", "ip route show table all proto 76"), "");
    editNodeFile("beta", () => plain);
  },
);

story(
  "addresses of two interfaces land on a node's one, with their routes and source, and go back",
  async () => {
    await cluster.bring("alpha", "alpha");
    for (const node of ["alpha", "beta"]) {
      await ip(
        [
          `link add ${node}-two type veth peer name lan2 netns ${namespaceOf(node)}`,
          `link set ${node}-two master br-lan up`,
        ],
        namespaceOf("switch"),
      );
    }
    await ip(["addr add 10.79.0.1/24 dev lan2", "link set lan2 up"], namespaceOf("alpha"));
    await on("client", "ip addr add 10.79.0.200/24 dev cli0");
    editNodeFile("alpha", (text) => text.replace("cards:\n", "$&  - {name: lan2, address: 10.79.0.1/24}\n"));
    for (const node of ["beta", "gamma"])
      editNodeFile(node, (text) => text.replace("lan0,", "$& carries: [10.79.0.0/24],"));
    // For the next story.
    editNodeFile("alpha", (text) => `${text}macTakeover: [{card: lan0, mac: "${FACTORY}"}]\n`);
    editNodeFile("beta", (text) => `${text}macTakeover: [{card: lan2, mac: "${FACTORY}"}]\n`);
    for (const node of cluster.names) await cluster.reload(node);
    await cluster.settled(60_000);
    await members(
      `{address: ${FLOATING}/24, source: true}`,
      "{address: 10.79.0.100/24, source: true, routes: [{to: 10.99.0.0/16, via: 10.79.0.200}]}",
    );
    const isRouted = async (node: string) =>
      /10.99.0.0\/16 via 10.79.0.200 .*src 10.79.0.100/.test(await on(node, "ip route"));
    for (const [node, iface] of [
      ["beta", "lan0"],
      ["alpha", "lan2"],
    ] as const) {
      await cluster.bring(node, "alpha");
      assert.equal(await addressOn(cluster, "10.79.0.100", iface), node);
      for (const address of [FLOATING, "10.79.0.100"]) await reached(address);
      assert.ok(await isRouted(node));
      assert.match(await on(node, `ip route get ${CLIENT}`), /src 10.77.0.100 /);
      assert.match(await on(node, "ip route get 10.77.0.3"), /src 10.77.0.[12] /, "another node");
    }
    assert.equal(await on("beta", "ip route show table all proto 76"), "");
    // A DHCP client that renews by removing everything.
    await ip(["addr flush dev lan2", "addr add 10.79.0.1/24 dev lan2"], namespaceOf("alpha"));
    await soon("the route to return", () => isRouted("alpha"));
  },
);

story("a dedicated interface takes a factory MAC address over, and its owner boots without it", async () => {
  const macOn = async (node: string, iface: string) =>
    /ether (\S+)/.exec(await on(node, `ip link show ${iface}`))?.[1];
  const resting = await macOn("beta", "lan2");
  await members(`{address: ${FLOATING}/24, mac: "${FACTORY}"}`);
  await addressOn(cluster, FLOATING, macvlanName(FACTORY));
  await on("client", `ip neigh replace ${FLOATING} dev cli0 lladdr ${FACTORY}`);
  await cluster.bring("beta", "beta");
  assert.equal(await macOn("beta", "lan2"), FACTORY);
  await cluster.reload("beta");
  await on("beta", "ip rule del priority 32000");
  await soon("the next daemon to restore the rule", async () =>
    (await on("beta", "ip rule")).includes(FLOATING),
  );

  await cluster.powerCut("alpha");
  // A lab machine has its network from the start, so the port stays mute until the boot unit has run.
  await cluster.lab.mute([{ node: "alpha", net: "lan" }]);
  await cluster.lab.powerOn("alpha");
  assert.equal(await macOn("alpha", "lan0"), FACTORY);
  await run(
    inside(namespaceOf("alpha"), [
      process.execPath,
      program("daemon/main.js"),
      "--set-aside",
      "-c",
      cluster.configOf("alpha"),
    ]),
  );
  await cluster.lab.heal();
  await on("alpha", `ping -c1 -W5 ${CLIENT}`);
  assert.match(await on("switch", "bridge fdb"), new RegExp(`${FACTORY} dev beta-two`));
  await reached(FLOATING);
  await cluster.start("alpha");
  await cluster.settled(60_000);

  await cluster.bring("alpha", "beta");
  await reached(FLOATING);
  assert.equal(await macOn("beta", "lan2"), resting);
  await cluster.bring("beta", "beta");
  await on("switch", "ip link set beta-two down");
  assert.equal(await addressOn(cluster, FLOATING, macvlanName(FACTORY)), "beta");
  await reached(FLOATING);
  await on("client", `ip neigh del ${FLOATING} dev cli0`);
});

story(
  "another machine that takes the address is named on every node; the holder defends, or yields",
  async () => {
    await members(`{address: ${FLOATING}/24}`);
    const holder = await addressOn(cluster, FLOATING, "lan0");
    await on("client", `ip addr add ${FLOATING}/24 dev cli0`);
    const { mac } = cluster.lab.plan.client.icmp;
    await soon("the claim to be heard", async () => {
      await tryRun(inside(namespaceOf("client"), ["ping", "-c1", "-W0.2", "-I", FLOATING, "10.77.0.99"]));
      return (await cluster.status("gamma"))?.warnings.some((text) => text.includes(mac)) === true;
    });
    assert.equal(await addressOn(cluster, FLOATING, "lan0"), holder);
    await members(`{address: ${FLOATING}/24, conflict: yield}`);
    await logged(holder, new RegExp(`gives the group up.*${mac}.*conflict: yield`));
    await soon("the address to go", async () => !(await on(holder, "ip addr")).includes(FLOATING));
  },
);
