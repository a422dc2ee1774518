/** `leasehold firewall`: nftables rules that restrict the heartbeat and peer ports to the cluster's nodes. */
import { spawnSync } from "node:child_process";
import type { Command } from "commander";
import { LeaseholdError, messageOf } from "../errors.ts";
import { type Where, withCluster } from "./connect.ts";

export interface FirewallPlan {
  readonly cluster: string;
  readonly nodes: readonly { readonly name: string; readonly addresses: readonly string[] }[];
  readonly ports: { readonly peer: number; readonly heartbeat: number; readonly api: number };
  /** CIDR networks that may reach the API. If empty, any address may. A certificate is always required. */
  readonly clients: readonly string[];
}

/** Runs before an ordinary filter chain, which has priority 0. */
const PRIORITY = -10;
const TABLE = "leasehold_firewall";

/** Renders a file for `nft -f`. Loading it replaces the previous table. */
export function renderFirewall({ cluster, nodes, ports, clients }: FirewallPlan): string {
  const all = nodes.flatMap(({ name, addresses }) => addresses.map((address) => ({ name, address })));
  const nodeAddresses = (six: boolean): string[] =>
    all.filter(({ address }) => address.includes(":") === six).map(({ address }) => address);
  const networks = (six: boolean): string[] => clients.filter((each) => each.includes(":") === six);
  const onlyNodes = (protocol: string, port: number): string[] => [
    ...from("ip", "members", nodeAddresses(false), `${protocol} dport ${port} accept`),
    ...from("ip6", "members6", nodeAddresses(true), `${protocol} dport ${port} accept`),
    `    ${protocol} dport ${port} counter drop`,
  ];
  return [
    `# Cluster ${cluster}: only its nodes may reach the heartbeat and peer ports.`,
    ...nodes.map(({ name, addresses }) => `#   ${name}: ${addresses.join(", ")}`),
    "# Load it on every node with: nft -f FILE",
    `table inet ${TABLE}`,
    `delete table inet ${TABLE}`,
    `table inet ${TABLE} {`,
    ...set("members", "ipv4_addr", nodeAddresses(false), false),
    ...set("members6", "ipv6_addr", nodeAddresses(true), false),
    ...set("clients", "ipv4_addr", networks(false), true),
    ...set("clients6", "ipv6_addr", networks(true), true),
    "  chain input {",
    `    type filter hook input priority ${PRIORITY}; policy accept;`,
    '    iifname "lo" accept',
    ...onlyNodes("udp", ports.heartbeat),
    ...onlyNodes("tcp", ports.peer),
    ...(clients.length === 0
      ? [
          `    # the API, TCP port ${ports.api}, is open to everybody: ` +
            "it asks for a certificate (--clients narrows it)",
        ]
      : [
          ...from("ip", "members", nodeAddresses(false), `tcp dport ${ports.api} accept`),
          ...from("ip6", "members6", nodeAddresses(true), `tcp dport ${ports.api} accept`),
          ...from("ip", "clients", networks(false), `tcp dport ${ports.api} accept`),
          ...from("ip6", "clients6", networks(true), `tcp dport ${ports.api} accept`),
          `    tcp dport ${ports.api} counter drop`,
        ]),
    "  }",
    "}",
    "",
  ].join("\n");
}

function from(family: "ip" | "ip6", name: string, elements: readonly string[], rest: string): string[] {
  return elements.length === 0 ? [] : [`    ${family} saddr @${name} ${rest}`];
}

function set(name: string, type: string, elements: readonly string[], networks: boolean): string[] {
  if (elements.length === 0) return [];
  return [
    `  set ${name} {`,
    `    type ${type}`,
    ...(networks ? ["    flags interval", "    auto-merge"] : []),
    `    elements = { ${[...new Set(elements)].join(", ")} }`,
    "  }",
  ];
}

export function addFirewall(program: Command): void {
  program
    .command("firewall")
    .description("print nftables rules that let only the cluster's nodes reach the heartbeat and peer ports")
    .option("--cluster <file>", "the cluster document; else the bootstrap document and the one in force")
    .option(
      "--clients <network...>",
      "networks, such as 10.0.0.0/8, that may reach the API; else everybody may",
    )
    .option("--install", "load the rules on this machine, until its next boot")
    .action(async (options: { install?: boolean; cluster?: string; clients?: string[] }) => {
      const { document, ports } = await clusterFile(
        program.opts<{ config: string }>().config,
        options.cluster,
      );
      const { parseCidr } = await import("../configuration/addresses.ts");
      const clients = options.clients ?? [];
      for (const network of clients) {
        if (parseCidr(network) !== null) continue;
        const text = `--clients ${network}: expected networks such as 10.0.0.0/8 or fd00::/16`;
        throw new LeaseholdError("invalid-argument", text);
      }
      const nodes =
        options.cluster === undefined
          ? await withNodesInForce(program.opts(), document.nodes, options.install === true)
          : document.nodes;
      const plan = { cluster: document.cluster, nodes, ports, clients };
      if (options.install) install(renderFirewall(plan));
      else process.stdout.write(renderFirewall(plan));
    });
}

function install(rules: string): void {
  const env = { PATH: `${process.env.PATH}:/usr/sbin:/sbin` };
  const { status, stderr, error } = spawnSync("nft", ["-f", "-"], { input: rules, encoding: "utf8", env });
  if (status !== 0) {
    const why = stderr?.trim() || messageOf(error);
    throw new LeaseholdError(
      "refused",
      `the rules were not loaded, which needs root and the program nft: ${why}`,
    );
  }
  process.stdout.write(`The table inet ${TABLE} is loaded until the next boot.\n`);
}

/**
 * Adds the nodes of the revision in force, which the bootstrap document alone would lock out. The bootstrap
 * nodes stay, because that file may list a node that is about to join.
 */
async function withNodesInForce(where: Where, bootstrap: FirewallPlan["nodes"], installs: boolean) {
  const { readDocument } = await import("../configuration/cluster.ts");
  const { invalid, parseYaml } = await import("../configuration/yaml.ts");
  const known = new Map(bootstrap.map(({ name, addresses }) => [name, addresses]));
  try {
    await withCluster(where, async (cluster) => {
      const { yaml, revision } = await cluster.document(0);
      const { file, reading } = readDocument(parseYaml(`revision ${revision}`, yaml), new Map());
      if (file === null) throw invalid(`revision ${revision}`, reading.problems);
      for (const { name, addresses } of file.document.nodes)
        known.set(name, [...new Set([...(known.get(name) ?? []), ...addresses])]);
    });
  } catch (error) {
    if (installs) {
      const text = "the rules could lock out nodes that were added; start the daemon or use --cluster FILE";
      throw new LeaseholdError("refused", `${text}. The document in force is unknown: ${messageOf(error)}`);
    }
    // Rules are often made before the daemon's first start, so this is not a failure.
    process.stderr.write(
      "leasehold: these rules admit only the nodes of the bootstrap document. If nodes were added since, " +
        `start the daemon or use --cluster FILE. The document in force is unknown: ${messageOf(error)}\n`,
    );
  }
  return [...known].map(([name, addresses]) => ({ name, addresses }));
}

async function clusterFile(config: string, cluster: string | undefined) {
  if (cluster === undefined) {
    const { readNode } = await import("../configuration/node.ts");
    return readNode(config).cluster;
  }
  const { readDocument } = await import("../configuration/cluster.ts");
  const { invalid, readYaml } = await import("../configuration/yaml.ts");
  const { file, reading } = readDocument(readYaml(cluster), new Map());
  if (file === null) throw invalid(cluster, reading.problems);
  return file;
}
