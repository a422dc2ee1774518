/** Finds the device levels that may cut only one of a machine's power supplies (R8). */
import { physicalKeyOf } from "../../consensus/ledger/copiedoutlets.ts";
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

/** The nodes with an outlet that has more of those in `next`. */
export const withSuppliesApart = (next: ClusterDocument, current: ClusterDocument | null = null): string[] =>
  next.nodes.map(({ name }) => name).filter((node) => mostBeside(next, node) > mostBeside(current, node));

function mostBeside(document: ClusterDocument | null, node: string): number {
  const { power = [] } = document?.nodes.find(({ name }) => name === node) ?? {};
  return Math.max(0, ...power.flat().map((each) => suppliesBeside(document, node, each).length));
}

export const describeSuppliesApart = (node: string): string =>
  `the power of ${node} has alternatives that are no known BMC or hypervisor, and a shot cuts only one. If they ` +
  `feed two supplies, ${node} runs on after its "off"; write them as one level, power: [[{…}, {…}]]. ` +
  `Otherwise they give no proof before: leasehold fence test ${node} --really`;
