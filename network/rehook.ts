/** Changes the interfaces of an open gate without closing it (L1). */
import { type GuardedInterface, gateSpecs, gateTables, indexKey } from "./gatetable.ts";
import { perform } from "./guardselftest.ts";
import type { NetlinkSocket } from "./kernel/netlink.ts";
import { setExists } from "./kernel/nfnetlink.ts";
import { changeElements, readElements, replaceChains } from "./kernel/nftables.ts";
import { KernelError } from "./kernel/syscalls.ts";
import { MACS, withMacFilter } from "./mac/gate.ts";

/**
 * Attaches the chains to `interfaces` in one transaction that starts no timer. Returns the new interfaces, which
 * stay closed until the next renewal. Returns null and changes nothing if the gate is open on none of them, or
 * on exactly these.
 */
export function rehook(
  socket: NetlinkSocket,
  name: string,
  interfaces: readonly GuardedInterface[],
): GuardedInterface[] | null {
  const { cards, elsewhere, arp } = gateTables(name);
  try {
    const live = new Set(readElements(socket, cards, "live").keys);
    const added = interfaces.filter(({ index }) => !live.delete(indexKey(index).toString("hex")));
    const removed = [...live];
    if (added.length === interfaces.length || added.length + removed.length === 0) return null;
    const spec = gateSpecs(name, interfaces)[0]!;
    const changes = [
      ...replaceChains(setExists(socket, cards, MACS) ? withMacFilter(spec) : spec),
      ...changeElements("delete", cards, "live", removed),
      // An interface that loses its hook comes under the other tables at the same moment (G5).
      ...[elsewhere, arp].flatMap((table) => changeElements("delete", table, "cards", removed)),
    ];
    perform(socket, changes, "changing the guarded interfaces");
    return added;
  } catch (error) {
    if (error instanceof KernelError) return null; // missing or damaged: the caller makes the tables anew
    throw error;
  }
}
