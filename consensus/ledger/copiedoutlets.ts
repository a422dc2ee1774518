/**
 * Finds an outlet that a copied device line names twice. This needs no agent, so it also covers a cluster's first
 * document, which passes no `apply`.
 */
import { plainOutlet } from "./outlets.ts";
import type { ClusterDocument, Outlet } from "./types.ts";

function keyOf({ devices = [] }: ClusterDocument, { device, outlet }: Outlet): string {
  const spec = devices.find(({ name }) => name === device);
  if (spec === undefined || spec.type === "lab") return `${device}\n${outlet}`;
  const { type, agent, address, port, user, options = {}, secretFiles = {} } = spec;
  // Without an address, the login may choose an account.
  const login = address === undefined ? spec.passwordFile : null;
  const settings = [options, secretFiles].map((each) => Object.entries(each).sort());
  return JSON.stringify([type, agent, address, port, user, login, settings, plainOutlet(outlet)]);
}

/** Why the device's "off" would be a false proof, as a phrase after its name; or null. */
export function whyCopied(document: ClusterDocument, device: string): string | null {
  const all = document.nodes.flatMap(({ name: node, power = [] }) =>
    power.flatMap((level) => level.map((each) => ({ node, level, ...each, key: keyOf(document, each) }))),
  );
  for (const own of all.filter((each) => each.device === device)) {
    const other = all.find(
      (each) =>
        each.device !== device &&
        each.key === own.key &&
        (each.node !== own.node || each.level === own.level),
    );
    if (other !== undefined) return describeShared(own.node, other);
  }
  return null;
}

export const describeShared = (
  node: string,
  other: { readonly node: string; readonly device: string },
): string =>
  other.node === node
    ? `has the same outlet as ${other.device}, so a shot would leave a supply of ${node} on; correct one`
    : `has the same outlet for ${node} as ${other.device} has for ${other.node}; correct one`;
