/** OCF only recommends that an agent falls back on a depth that it has. Many reject the others instead. */
import type { Resource } from "../../port.ts";
import { isLasting } from "../../resources.ts";
import { type ResourceAgent, works } from "./agent.ts";

const USUAL_DEPTHS = [20, 10, 0];
const warned = new Set<string>();

/** A monitor that the agent rejects is repeated at lesser depths. A fault that it finds is never passed over. */
export function withLesserDepths<R extends Resource>(
  resource: R,
  plain: (resource: R) => ResourceAgent,
): ResourceAgent {
  const { subject, monitor } = resource;
  const agent = plain(resource);
  return {
    ...agent,
    async monitor(operation) {
      const asked = await agent.monitor(operation);
      if (!operation.recurs || !isLasting(asked.cause)) return asked;
      for (const depth of USUAL_DEPTHS.filter((each) => each < monitor.depth)) {
        const health = await plain({ ...resource, monitor: { ...monitor, depth } }).monitor(operation);
        if (isLasting(health.cause)) continue;
        const text = `${subject} rejects monitor.depth ${monitor.depth}, so it is monitored at ${depth}; set that`;
        if (works(health) && !warned.has(operation.name + text)) {
          warned.add(operation.name + text);
          operation.warn(text);
        }
        return health;
      }
      return asked;
    },
  };
}
