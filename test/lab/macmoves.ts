/** The scenario `mac-moves`: a takeover for a client that never updates its ARP cache. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { derivedMac } from "../../configuration/macs.ts";
import { macvlanName } from "../../network/mac/marks.ts";
import type { Cluster } from "./cluster.ts";
import { type NodeName, whoHas } from "./plan.ts";
import type { Scenario, Stage } from "./scenarios.ts";
import { inside, ip, run, sleep, until } from "./shell.ts";

const WITHIN_MS = 60_000;

/** Applies the document in force with a change. Throws if it is refused. */
export async function revise(cluster: Cluster, change: (document: string) => string): Promise<void> {
  const [via, file] = [cluster.names[0]!, join(cluster.lab.folder, "revised.yaml")];
  writeFileSync(file, change(await cluster.order(via, ["config"])));
  await cluster.order(via, ["apply", "-f", file]);
}

/** Replaces one table of rules for the frames that the switch forwards. */
export async function switchRules({ lab }: Cluster, name: string, rules: readonly string[]): Promise<void> {
  const table = `table bridge ${name}`;
  const chain = `chain forward {\ntype filter hook forward priority 1\n${rules.join("\n")}\n}`;
  await run(inside(lab.plan.switchNamespace, ["nft", "-f", "-"]), {
    input: `${table}\ndelete ${table}\n${table} {\n${chain}\n}\n`,
  });
}

/** Waits until a node has the address on an interface of this name, and returns that node. */
export const addressOn = ({ lab }: Cluster, address: string, iface: string): Promise<NodeName> =>
  until(`${address} to be on ${iface}`, WITHIN_MS, 100, async () => {
    for (const { name, namespace } of lab.plan.nodes)
      if ((await run(["ip", "-n", namespace, "-o", "addr", "show", "to", address])).includes(` ${iface} `))
        return name;
    return null;
  });

async function servedBy({ cluster, prober }: Stage, fits: (node: NodeName) => boolean): Promise<void> {
  const owners = (): NodeName[] => prober.owners().map((mac) => whoHas(cluster.lab.plan, mac));
  await until(
    "the client to be served",
    WITHIN_MS,
    20,
    () => (prober.serving() && owners().some(fits)) || null,
  );
  await sleep(500);
}

export const MAC_MOVES: Scenario = {
  name: "mac-moves",
  story:
    "The client ignores every announcement. The holder freezes, and the MAC address moves with the address.",
  leaderIs: "holder",
  guard: "on",
  async prepare(cluster) {
    const { floating, client, clientNamespace, nodes } = cluster.lab.plan;
    const mac = derivedMac("lab", floating);
    await revise(cluster, (text) => text.replace(/- address: .*\n/, "$&        mac: own\n"));
    await addressOn(cluster, floating, macvlanName(mac));
    await ip(
      [`neigh replace ${floating} dev ${client.icmp.card} lladdr ${mac} nud permanent`],
      clientNamespace,
    );
    // Two owners would name the same MAC address. For the prober, the switch writes in which node answered.
    const labels = nodes.map(
      ({ cards: { lan } }) =>
        `iifname "${lan.port}" ether daddr ${client.arp.mac} arp saddr ether set ${lan.mac}`,
    );
    await switchRules(cluster, "labels", labels);
    return async () => {
      await switchRules(cluster, "labels", []);
      await revise(cluster, (text) => text.replace(/ *mac: own.*\n/, ""));
      await addressOn(cluster, floating, nodes[0]!.cards.lan.card);
      await ip([`neigh del ${floating} dev ${client.icmp.card}`], clientNamespace);
      await cluster.settled(WITHIN_MS);
    };
  },
  async play(stage) {
    const { cluster, holder, did, saw } = stage;
    did(`stops the daemon of ${holder} (SIGSTOP); its kernel keeps running`);
    cluster.freeze(holder);
    await servedBy(stage, (node) => node !== holder);
    did(`resumes the daemon of ${holder} (SIGCONT)`);
    cluster.thaw(holder);
    await cluster.settled(WITHIN_MS);
    did(`moves the group back to ${holder}`);
    await cluster.bring(holder, holder);
    await servedBy(stage, (node) => node === holder);
    saw(`the client sent to ${derivedMac("lab", cluster.lab.plan.floating)} throughout`);
  },
};
