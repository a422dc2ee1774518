/** Describes a node's interfaces with their standbys, for `status`. */
import type { StatusReply } from "../../api/messages.ts";
import type { InterfaceFact } from "../../consensus/ledger/types.ts";

type Shown = StatusReply["members"][number]["cards"][number];
type Primary = Pick<InterfaceFact, "name" | "up" | "polled">;

/** The primaries, and then each standby once. */
export function showInterfaces(primaries: readonly Primary[]): Shown[] {
  const standbys = new Map<string, Shown>();
  const shown = primaries.map(({ name, up, polled }): Shown => {
    if (polled === undefined) return { name, up };
    const { fault, standby, standbyFault, switched } = polled;
    if (standby !== "" && standbys.get(standby)?.up !== false)
      standbys.set(standby, {
        name: standby,
        up: standbyFault === "",
        isStandby: true,
        reason: standbyFault,
      });
    return { name, up: fault === "" && (up || switched), standby, switched, reason: fault };
  });
  return [...shown, ...standbys.values()];
}
