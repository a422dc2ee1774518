/** Real daemons on a network with proxy ARP, which also answers for a dead host (G10). */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { Cluster } from "../lab/cluster.ts";
import { GROUP } from "../lab/documents.ts";
import { bridgeOf } from "../lab/plan.ts";
import { inside, ip, run, until } from "../lab/shell.ts";

const [A, B] = ["alpha", "beta"] as const;
let cluster: Cluster;
before(async () => {
  cluster = await Cluster.raise({ profile: "default" });
});
after(() => cluster?.close());

test("G10: the holder loses its power, the switch goes on answering for it, and another node serves", async () => {
  await cluster.settled(60_000);
  await cluster.bring(A, B);
  const { plan } = cluster.lab;
  const { lan } = cluster.lab.node(A).cards;
  const known = [lan.ip, plan.floating].map(
    (address) => `neigh replace ${address} lladdr ${lan.mac} dev ${bridgeOf("lan")} nud permanent`,
  );
  const ports = plan.nodes.filter(({ name }) => name !== A).map(({ cards }) => cards.lan.port);
  const answering = ports.map((port) => `link set ${port} type bridge_slave proxy_arp on`);
  await ip([...known, ...answering], plan.switchNamespace);
  // It was plugged in at another switch, which has not noticed either. The takeover would not wait for this.
  const fdb = ["fdb", "replace", lan.mac, "dev", plan.client.icmp.port, "master", "static", "sticky"];
  await run(inside(plan.switchNamespace, ["bridge", ...fdb]));
  await cluster.powerCut(A);
  const { holder } = await until("another node to run the group", 60_000, 300, async () => {
    const seen = await cluster.status(B);
    const group = seen?.groups.find(({ name }) => name === GROUP);
    return group?.state === "running" && group.holder !== A ? group : null;
  });
  assert.ok(holder !== null);
  const told = cluster.log(holder, 0).map(({ msg }) => msg);
  assert.ok(
    told.some((text) => text.includes(`the network still answers for ${plan.floating}`)),
    told.join("\n"),
  );
});
