/** What `status` says when a machine is silent, and its fence devices fail. */

import { formatDuration } from "../../configuration/duration.ts";
import type { NodeId } from "../../consensus/core/types.ts";
import { awayAndUntested, SHOTS_FROM } from "../../consensus/ledger/shots.ts";
import { newestOf } from "../../consensus/sessions/liveness.ts";
import type { NodeParts } from "../parts.ts";
import { isHeard } from "./outlets.ts";

/** Whether a group, or the survivor of a pair, still waits for the end of `node`. */
export function isAwaited({ replica }: NodeParts, node: NodeId): boolean {
  const { peer, phase } = replica.arbitration;
  if (peer === node && (phase === "apart" || phase === "together")) return true;
  return [...replica.ledger.leases.values()].some(
    ({ state, holder }) => state !== "vacant" && holder?.node === node,
  );
}

export function unansweredWarnings(parts: NodeParts): string[] {
  if (parts.replica.ledger.document?.devices === undefined) return [];
  return [...parts.fencing.unanswered].flatMap(([node, { devices, at }]) => {
    const heardAt = parts.replica.liveness.peers.get(node)?.heard?.receivedAt ?? at;
    if (heardAt > at || isHeard(parts, node) || !isAwaited(parts, node)) return [];
    return [
      `${node} is silent, and its fence device gives no proof (${devices}). ` +
        "Both may have lost power, or it still runs and this node cannot use the device. " +
        `If you have seen that ${node} is off, run: ` +
        `leasehold fence confirm ${node}`,
    ];
  });
}

/** Nothing else tells a person why a machine does not come back. */
export const keptOffWarnings = (parts: NodeParts): string[] =>
  [...parts.replica.ledger.shots]
    .filter(([node, { staysOff }]) => staysOff && !isHeard(parts, node))
    .map(([node]) => {
      const until = `until: leasehold fence ${node} --on`;
      const { ledger, liveness } = parts.replica;
      const newest = newestOf(liveness, node) ?? 0;
      const isProven = ledger.stops.some((stop) => stop.node === node && stop.incarnation >= newest);
      // Nothing records the result of an order for a node that holds nothing.
      if (!isAwaited(parts, node))
        return isProven
          ? `an operator has switched ${node} off, and it stays off ${until}`
          : `an operator has ordered ${node} off, and what that has switched stays off ${until}`;
      const away = awayAndUntested(ledger, node);
      return away.length === 0
        ? `an operator has ordered ${node} off, and no proof shows that it is. What is off stays off ${until}`
        : `an operator has ordered ${node} off, but it may still run, because its outlets may feed ` +
            `${away.join(" or ")}. They stay off ${until}`;
    });

/** An order runs on when its command is interrupted, and may wait a minute for its turn. */
export const requestWarnings = ({ fencing }: NodeParts): string[] =>
  [...fencing.requested].map(([node, by]) => `an order of ${by} to switch ${node} off is under way`);

/** Below level 4, a pair's turns may go by `bound` alone (R11). */
export function shortBoundWarnings({ replica: { ledger } }: NodeParts): string[] {
  if (ledger.level >= SHOTS_FROM || ledger.document?.arbitration === undefined) return [];
  return (ledger.document.devices ?? [])
    .filter(({ type, bound, timeout }) => type !== "lab" && bound < timeout)
    .map(
      ({ name, bound, timeout }) =>
        `the bound of ${name} is ${formatDuration(bound)}, so a slower shot may leave both nodes off; ` +
        `raise it to ${formatDuration(timeout)}, or run: leasehold upgrade finish`,
    );
}
