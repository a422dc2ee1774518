/** Reads what a node has reported about its standby interfaces and its silent ones. */
import type { InterfaceFact, PolledFact } from "./commands.ts";

/** Equal for equal facts. */
export const polledText = (polled: PolledFact | undefined): string =>
  polled === undefined ? "" : [polled.fault, polled.standby, polled.standbyFault, polled.switched].join("\n");

/** A sentence for each fault. */
export function pollingFaults(primaries: readonly Pick<InterfaceFact, "name" | "polled">[]): string[] {
  return primaries.flatMap(({ name, polled }) => {
    if (polled === undefined) return [];
    const { fault, standby, standbyFault, switched } = polled;
    const ofPrimary = switched && standbyFault === "" ? `${fault}; its addresses are on ${standby}` : fault;
    return [
      ...(fault === "" ? [] : [ofPrimary]),
      ...(standbyFault === "" ? [] : [`${standbyFault}; ${name} has no standby`]),
    ];
  });
}

/** Whether the primary or its standby has failed, so that no local switch covers the next failure. */
export const hasLostStandby = ({ polled }: InterfaceFact): boolean =>
  polled !== undefined && (polled.fault !== "" || polled.standbyFault !== "");
