/** Time bounds of the protocol for two nodes, computed from the timing in force. */
import { type NodeId, nodeId } from "../../consensus/core/types.ts";
import { shotDelay } from "../../fencing/arbitration.ts";
import { detectionSkew } from "../../fencing/shotorder.ts";
import type { Cluster } from "./cluster.ts";
import { boundOf, DEVICE_MS } from "./power/rack.ts";
import type { Bound } from "./scenarios.ts";
import { PING_TIMEOUT_MS } from "./twolab.ts";

/** The second shooter's configured delay after detection, in ms, while no device time is measured. */
export function delayOf({ timing, names, deviceKind }: Cluster): number {
  const [a, b] = names.map(nodeId) as [NodeId, NodeId];
  const skew = detectionSkew(timing);
  const delay = shotDelay(b, a, {
    holds: new Map(),
    measured: [],
    bound: boundOf(deviceKind),
    detectionSkew: skew,
  });
  return delay + Math.max(PING_TIMEOUT_MS, timing.heartbeat);
}

/** Detection, the delay of the one that is not first, off and status, and what is left for the log and the service. */
export function boundOfPowerCut(cluster: Cluster): Bound {
  const { suspectAfter } = cluster.timing;
  const delay = delayOf(cluster);
  const words = `detection ${suspectAfter} + delay ${delay} + 2 x switch ${DEVICE_MS} + 150`;
  return { ms: suspectAfter + delay + 2 * DEVICE_MS + 150, words };
}

const QUIET_LEAST_MS = 5000;
const LATE_MS = 1500;

/**
 * A wait in ms that outlasts detection, both turns and a shot. A fixed five seconds would prove nothing,
 * because a correct takeover with long timeouts takes over seven.
 */
export function quietOf(cluster: Cluster): number {
  return Math.max(QUIET_LEAST_MS, boundOfPowerCut(cluster).ms + LATE_MS);
}
