/** Finds an outlet that two nodes have by two entries for one device, as after a copied line. Pure. */
import type { RemoteDeviceSpec } from "../../consensus/ledger/devices.ts";
import { plainOutlet } from "../../consensus/ledger/outlets.ts";
import type { ClusterDocument, Outlet } from "../../consensus/ledger/types.ts";
import type { Metadata } from "./agent/metadata.ts";
import { plugOf } from "./agent/parameters.ts";

/** These say how to talk to a device. Any other option may choose a machine behind it. */
const MANNER =
  /^(ip|ipaddr|ipport|cipher|lanplus|privlvl|auth|ssl\w*|ssh|method|\w*timeout|delay|power_wait|retry_on)$/;

/** One device may answer on several of these, and to several agents. */
const USUAL_PORT = /^(22|23|80|161|443|623)$/;

/** An IPv6 address has several spellings. */
const hostOf = (address: string): string =>
  URL.canParse(`x://[${address}]`) ? new URL(`x://[${address}]`).hostname : address.toLowerCase();

/** Returns what an outlet of the device has in common with itself under another entry. Null without an address. */
export function keysOn(
  spec: RemoteDeviceSpec,
  metadata: Metadata | null,
): ((outlet: string) => string) | null {
  const { options = {} } = spec;
  const address = spec.address ?? options.ip ?? options.ipaddr;
  if (address === undefined) return null;
  const port = String(spec.port ?? options.ipport ?? "").replace(USUAL_PORT, "");
  const choices = Object.entries(options)
    .filter(([name]) => !MANNER.test(name))
    .sort();
  // Each user of libvirt may have domains of their own.
  const user = metadata?.name === "fence_virsh" ? spec.user : "";
  const device = [hostOf(address), port, choices, user];
  const isBmc = metadata !== null && plugOf(spec, metadata) === undefined;
  return (outlet) => JSON.stringify([device, isBmc ? "" : plainOutlet(outlet)]);
}

export class OutletOwners {
  readonly #owners = new Map<string, { readonly node: string; readonly device: string }>();

  /** Records the device's outlets. Returns why one of them cannot be its node's, or null. */
  add({ nodes }: ClusterDocument, name: string, keyOf: (outlet: string) => string): string | null {
    for (const { name: node, power = [] } of nodes)
      for (const { outlet } of power.flat().filter(({ device }) => device === name)) {
        const other = this.#owners.get(keyOf(outlet));
        if (other !== undefined && other.node !== node && other.device !== name)
          return `has the same outlet for ${node} as ${other.device} has for ${other.node}; correct one`;
        const isBeside = (level: readonly Outlet[]): boolean =>
          [name, other?.device].every((each) => level.some(({ device }) => device === each));
        if (other?.node === node && other.device !== name && power.some(isBeside))
          return `has the same outlet as ${other.device}, so a shot would leave a supply of ${node} on; correct one`;
        this.#owners.set(keyOf(outlet), { node, device: name });
      }
    return null;
  }
}
