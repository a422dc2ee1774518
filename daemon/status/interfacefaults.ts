/** The failed interfaces and lost standbys that nodes have reported, for `status` and `doctor`. */
import { pollingFaults } from "../../consensus/ledger/polled.ts";
import type { NodeParts } from "../parts.ts";

export function reportedInterfaceFaults({ replica, self, condition }: NodeParts): string[] {
  const found: string[] = [];
  for (const [node, interfaces] of replica.ledger.cards) {
    if (node === self && condition !== undefined) continue; // `condition` has fresher facts
    found.push(...pollingFaults(interfaces).map((fault) => `${node}: ${fault}`));
    const down = interfaces
      .filter(({ up, polled }) => !up && polled === undefined)
      .map((iface) => iface.name);
    if (down.length > 0) found.push(`${node}: no carrier on ${down.join(", ")}; is a cable out?`);
  }
  return found;
}
