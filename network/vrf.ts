/** Leasehold's sockets, routes and macvlans belong to the default VRF. This says what that rules out. Pure. */
import type { NetworkInterface } from "./port.ts";

/** `enslaved`: the interfaces that are in a VRF. `paths`: this node's addresses in the document. */
export function judgeVrfs(
  cards: readonly NetworkInterface[],
  enslaved: readonly string[],
  paths: readonly string[],
): { readonly problems: string[]; readonly warnings: string[] } {
  const [problems, warnings]: [string[], string[]] = [[], []];
  for (const { name, addresses } of cards.filter((card) => enslaved.includes(card.name))) {
    // A link-local socket is bound to its interface, and so to its VRF.
    const path = addresses.find(({ ip }) => paths.includes(ip) && !ip.startsWith("fe80:"));
    if (path === undefined)
      warnings.push(`${name} is in a VRF, so an address on it cannot have mac, routes or source`);
    else
      problems.push(
        `${name} is in a VRF, so the daemon cannot listen at ${path.ip}; ` +
          `take ${name} out of the VRF, or give the node an address outside it`,
      );
  }
  return { problems, warnings };
}
