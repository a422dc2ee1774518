/** The conflict probes of floating MAC addresses, on the machine thread. */
import type { Millis } from "../../consensus/core/types.ts";
import { isMac } from "../../consensus/ledger/addressoptions.ts";
import { isMacInUse } from "../../network/mac/inuse.ts";
import type { Neighbour, NetworkInterface } from "../../network/port.ts";
import type { MachineOptions } from "./actions.ts";

/** Each search sends a few hundred frames. */
const SEARCHED_MAX = 8;

/** Whether another machine in the network of `iface` has `mac`. */
export async function isMacTaken(
  mac: string,
  iface: NetworkInterface,
  neighbours: readonly Neighbour[],
  window: Millis,
  { upkeep }: MachineOptions,
): Promise<boolean> {
  // This node's dedicated interface answers too, once another address of the group is up.
  const isOurs = (): boolean => upkeep?.uses(mac) === true;
  const known = neighbours.flatMap(({ addresses }) => addresses);
  return !isOurs() && (await isMacInUse(mac, iface, known, window)) && !isOurs();
}

/** Describes the owner of each MAC address among `addresses` that is in use. */
export async function macOwners(
  addresses: readonly string[],
  neighbours: readonly Neighbour[],
  window: Millis,
  options: MachineOptions,
): Promise<(readonly [mac: string, owner: string])[]> {
  const macs = addresses.filter(isMac).slice(0, SEARCHED_MAX);
  const links = macs.length === 0 ? [] : options.links();
  const searches = macs.flatMap((mac) =>
    options.cards.map(async (card) => {
      const own = links.find((link) => link.mac === mac);
      if (own !== undefined) return [[mac, `this node's interface ${own.name}`] as const];
      const iface = options.interfaceFor(card.stationary.ip) ?? card;
      // One interface that is down must not fail the search on the others.
      const taken = await isMacTaken(mac, iface, neighbours, window, options).catch(() => false);
      return taken ? [[mac, `another machine in the network of ${card.name}`] as const] : [];
    }),
  );
  return (await Promise.all(searches)).flat();
}

/**
 * A network that answers for a dead holder names the floating MAC address, which does not say what node that
 * was. So every node must be provably silent (G10). A ping target is named after its address.
 */
export const previousHolder = (ip: string, neighbours: readonly Neighbour[]): Neighbour => ({
  name: "the previous holder",
  addresses: [ip],
  silent: neighbours.every(({ name, addresses, silent }) => silent || name === addresses[0]),
});
