/** Finds the device levels that may cut only one of a machine's power supplies (R8). */
import type { NodeId } from "../../consensus/core/types.ts";

import { physicalKeyOf } from "../../consensus/ledger/copiedoutlets.ts";
import { outletsOf } from "../../consensus/ledger/outlets.ts";
import type { ClusterDocument, Outlet } from "../../consensus/ledger/types.ts";
import { KNOWN_AGENTS } from "./agent/known.ts";

/** The other agents of the table address a whole machine, as a BMC or a hypervisor does. */
const OF_SWITCH =
  /^(fence_)?(apc|wti|cdu|cyberpower|eaton|emerson|eps|ipdu|lindypdu|netio|powerman|raritan|shelly|tripplite)/;

function mayBeSupply(document: ClusterDocument, { device }: Outlet): boolean {
  const spec = document.devices?.find(({ name }) => name === device);
  if (spec?.type !== "agent") return OF_SWITCH.test(spec?.type ?? "");
  const agent = (spec.agent ?? "").replace(/^(\/usr)?\/sbin\//, "");
  return OF_SWITCH.test(agent) || !KNOWN_AGENTS.has(agent);
}

/** The node's other outlets that may keep it running while a level with this one is off. */
export function suppliesBeside(document: ClusterDocument | null, node: string, outlet: Outlet): Outlet[] {
  const { power = [] } = document?.nodes.find(({ name }) => name === node) ?? {};
  if (document === null || power.length < 2) return [];
  const isSupply = (each: Outlet): boolean => mayBeSupply(document, each);
  const has = (level: readonly Outlet[], wanted: Outlet): boolean =>
    level.some((each) => physicalKeyOf(document, each) === physicalKeyOf(document, wanted));
  const levels = power.filter((level) => level.every(isSupply) && has(level, outlet));
  return power.flat().filter((other) => isSupply(other) && levels.some((level) => !has(level, other)));
}

/** The same, as a test records them. */
export const keysBeside = (document: ClusterDocument | null, node: string, outlet: Outlet): string[] =>
  suppliesBeside(document, node, outlet).map((each) => physicalKeyOf(document!, each));

/** The nodes for which `next` has a new one of those. */
export function withSuppliesApart(next: ClusterDocument, current: ClusterDocument | null = null): string[] {
  const keysIn = (document: ClusterDocument | null, node: NodeId): string[] =>
    outletsOf(document, node).flatMap((each) => keysBeside(document, node, each));
  return next.nodes
    .map(({ name }) => name)
    .filter((node) => keysIn(next, node).some((key) => !keysIn(current, node).includes(key)));
}

export const describeSuppliesApart = (node: string): string =>
  `the power of ${node} has alternatives that are no known BMC or hypervisor, and a shot cuts only one. If they ` +
  `feed two supplies, ${node} runs on after its "off"; write them as one level, power: [[{…}, {…}]]. ` +
  `Otherwise they give no proof before: leasehold fence test ${node} --really`;
