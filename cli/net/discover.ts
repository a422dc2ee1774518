/** `leasehold net discover`: which interfaces share a net, what is miswired, and a `cards` section to match. */
import { existsSync } from "node:fs";
import { formatCidr } from "../../configuration/addresses.ts";
import { formatDuration } from "../../configuration/duration.ts";
import { readNode, readSettings } from "../../configuration/node.ts";
import { BACK_AFTER_MS } from "../../configuration/standbys.ts";
import { PacketSeal } from "../../consensus/transport/packet.ts";
import { LeaseholdError } from "../../errors.ts";
import { loadIdentity } from "../../identity/identity.ts";
import type { NetworkInterface } from "../../network/port.ts";
import { sealName } from "../../network/standby/edges/frames.ts";
import { type SurveyOptions, survey } from "../../network/standby/edges/survey.ts";
import {
  judgeStandbys,
  miswiring,
  netsOf,
  type Proposed,
  passedOver,
  propose,
  type Surveyed,
} from "../../network/standby/wiring.ts";
import { EXIT, print, table } from "../output.ts";

/** Works without a daemon, and without a node file unless `config` was typed. */
export async function discover(config: string, isTyped: boolean, json: boolean): Promise<void> {
  const hasFile = isTyped || existsSync(config);
  const cards = hasFile ? readSettings(config).cards : [];
  const links = await survey(hasFile ? membership(config) : {});
  const standbys = judgeStandbys(cards, links);
  const report = {
    nets: netsOf(links).map((net) => ({
      interfaces: net.map(({ name }) => name),
      others: [
        ...new Set(net.flatMap(({ stations }) => stations.map(({ node, name }) => `${node}:${name}`))),
      ].sort(),
    })),
    cards: propose(cards, links).map((entry) =>
      fieldsOf(
        entry,
        cards.find(({ name }) => name === entry.name),
      ),
    ),
    problems: [...standbys.problems, ...miswiring(cards, links)],
    warnings: [
      ...standbys.warnings,
      ...passedOver(cards, links),
      ...links.filter(({ name }) => !cards.some(({ standby }) => standby?.name === name)).flatMap(whySkipped),
    ],
  };
  process.exitCode = report.problems.length > 0 ? EXIT.refused : EXIT.done;
  if (json) return print(JSON.stringify(report));
  const rows = report.nets.map(({ interfaces, others }, i) => [
    String(i + 1),
    interfaces.join(" "),
    others.join(" ") || "-",
  ]);
  const findings = [
    ...report.problems.map((text) => `MISWIRED: ${text}`),
    ...report.warnings.map((text) => `warning: ${text}`),
  ];
  const proposal =
    report.cards.length === 0
      ? ["No connected interface has an address."]
      : ["cards:", ...report.cards.map(yamlLine)];
  const parts = [table(["NET", "INTERFACES", "POLLED ON OTHER NODES"], rows), findings, proposal];
  print(parts.flatMap((lines) => (lines.length > 0 ? [lines.join("\n")] : [])).join("\n\n"));
}

/** Other nodes answer only to the cluster's keys, which a new machine may not have yet. */
function membership(config: string): SurveyOptions {
  try {
    const { node, secrets, cluster } = readNode(config);
    const seal = new PacketSeal(sealName(cluster.document.cluster), loadIdentity(secrets).heartbeatKeys);
    return { member: { node, seal } };
  } catch (error) {
    if (!(error instanceof LeaseholdError)) throw error;
    process.stderr.write(`leasehold: other nodes are not asked: ${error.message}\n`);
    return {};
  }
}

function whySkipped({ name, linkType, portOf, up, carrier }: Surveyed): string[] {
  if (linkType !== "Ethernet" || portOf !== null || (up && carrier)) return [];
  return [
    up
      ? `${name} has no cable`
      : `${name} is down and was not examined; bring it up with: ip link set ${name} up`,
  ];
}

/** The entry keeps the other fields that the node file has for it. */
function fieldsOf(
  { name, addresses, standby }: Proposed,
  card: NetworkInterface | undefined,
): Record<string, string | string[]> {
  const [first = "", ...more] = addresses.map(formatCidr);
  const back = standby === null || card?.standby === undefined ? BACK_AFTER_MS : card.standby.backAfter;
  return {
    name,
    ...(more.length === 0 ? { address: first } : { addresses: [first, ...more] }),
    ...(card?.carries && { carries: card.carries.map(formatCidr) }),
    ...(standby !== null && { standby }),
    ...(standby !== null && card?.standby?.takes && { onStandby: [...card.standby.takes] }),
    ...(back !== BACK_AFTER_MS && { failback: back === null ? "never" : formatDuration(back) }),
    ...(card?.downAfter !== undefined && { downAfter: formatDuration(card.downAfter) }),
  };
}

function yamlLine(fields: Record<string, string | string[]>): string {
  const pairs = Object.entries(fields).map(
    ([key, value]) => `${key}: ${Array.isArray(value) ? `[${value.join(", ")}]` : value}`,
  );
  return `  - {${pairs.join(", ")}}`;
}
