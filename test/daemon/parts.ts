/** What `status` asks of a node, around a replica in memory. */
import { Findings } from "../../daemon/fence/findings.ts";
import type { NodeParts } from "../../daemon/parts.ts";
import { createHolder } from "../../services/holder.ts";
import type { Group, Member } from "../replica/group.ts";

/** Every peer is heard by its one path. */
export function partsOf(group: Group, { replica }: Member, more: Partial<NodeParts> = {}): NodeParts {
  const others = group.document.nodes.filter(({ name }) => name !== replica.self);
  const parts: Partial<NodeParts> = {
    self: replica.self,
    replica,
    holder: createHolder({ self: replica.self, ttl: replica.timing.ttl, cards: [] }),
    streams: {} as never,
    heartbeats: { silence: () => new Map(others.map(({ name }) => [name, [0]])) } as never,
    fencing: {
      findings: new Findings({ document: () => replica.ledger.document }),
      requested: new Map(),
    } as never,
    now: () => group.now,
    wallClock: () => Date.parse("2030-01-01T00:00:00Z"),
    ...more,
  };
  return parts as NodeParts;
}
