/** Finds an outlet that two nodes have by two entries for one device, as after a copied line. Pure. */

import { describeShared } from "../../consensus/ledger/copiedoutlets.ts";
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
  readonly #owners: { readonly key: string; readonly node: string; readonly device: string }[] = [];

  /** Records the device's outlets. Returns why one of them cannot be its node's, or null. */
  add({ nodes }: ClusterDocument, name: string, keyOf: (outlet: string) => string): string | null {
    for (const { name: node, power = [] } of nodes)
      for (const { outlet } of power.flat().filter(({ device }) => device === name)) {
        const key = keyOf(outlet);
        for (const other of this.#owners.filter((each) => each.key === key && each.device !== name)) {
          if (other.node !== node) return describeShared(node, other);
          const isBeside = (level: readonly Outlet[]): boolean =>
            [name, other.device].every((each) => level.some(({ device }) => device === each));
          if (power.some(isBeside)) return describeShared(node, other);
        }
        this.#owners.push({ key, node, device: name });
      }
    return null;
  }
}
