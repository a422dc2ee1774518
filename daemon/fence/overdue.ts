/**
 * Keeps a shot on record for as long as this machine's kernel may still send its order, as a write to a stalled disk
 * (F8). Each order has a cgroup below the daemon's, and the agent's parent marks one which it could not
 * empty. So the next daemon finds it too, whatever the document says by then.
 */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type Millis, type NodeId, nodeId } from "../../consensus/core/types.ts";
import { nodeSpecOf } from "../../consensus/ledger/query.ts";
import { isHeld, SHOTS_FROM } from "../../consensus/ledger/shots.ts";
import type { Command } from "../../consensus/ledger/types.ts";
import { ORDER_CGROUP, type OverdueOrder, orderOfMark } from "../../fencing/devices/agent/parent.ts";
import { cgroupMount, isPopulated, removeCgroup } from "../../services/agents/cgroup.ts";
import { attempt } from "../../services/agents/tags.ts";
import type { NodeParts } from "../parts.ts";

const PROPOSE_AGAIN_MS = 500;

const ownCgroup = (): string =>
  join(cgroupMount(), /^0::(.*)/m.exec(readFileSync("/proc/self/cgroup", "utf8"))?.[1] ?? "");

/** Returns a look that gives the orders which may still be sent, and removes the cgroups of those that have ended. */
export function overdueOrders(): () => OverdueOrder[] {
  const folder = attempt(ownCgroup, null);
  const names = (): string[] =>
    folder === null ? [] : readdirSync(folder).filter((name) => name.startsWith(ORDER_CGROUP));
  const markedIn = (name: string): OverdueOrder[] => {
    const cgroup = join(folder!, name);
    if (isPopulated(cgroup)) return readdirSync(cgroup).flatMap((each) => orderOfMark(each) ?? []);
    if (!existsSync(`/proc/${name.slice(ORDER_CGROUP.length)}`)) removeCgroup(cgroup);
    return [];
  };
  // A parent may remove its cgroup meanwhile.
  return () => attempt(names, []).flatMap((name) => attempt(() => markedIn(name), []));
}

const describeOverdue = ({ target }: Pick<OverdueOrder, "target">): string =>
  `this machine's kernel still holds a part of an order to switch ${target} off, so ${target} may go off ` +
  `at any time. Until the disk or the device answers again, no shot is fired that would need ${target} for a majority`;

/** Returns the step that keeps the ledger's holds in step with the kernel's. */
export function holdOverdueShots(
  { replica, self, now, log }: Pick<NodeParts, "replica" | "self" | "now" | "log">,
  propose: (command: Command) => void,
  look = overdueOrders(),
): () => void {
  let warned = new Set<string>();
  const proposedAt = new Map<NodeId, Millis>();
  const record = (node: NodeId, lasts: Millis, heldBy?: NodeId): void => {
    if (replica.ledger.level < SHOTS_FROM || nodeSpecOf(replica.ledger, node) === null) return;
    if (now() < (proposedAt.get(node) ?? Number.NEGATIVE_INFINITY) + PROPOSE_AGAIN_MS) return;
    proposedAt.set(node, now());
    const id = replica.shotFacts().newId();
    propose({
      type: "shot",
      node,
      by: self,
      id,
      lasts,
      staysOff: false,
      forced: true,
      ...(heldBy && { heldBy }),
    });
  };
  return () => {
    const [{ ledger }, held] = [replica, Map.groupBy(look(), ({ target }) => nodeId(target))];
    for (const [node, orders] of held) {
      if (!warned.has(node)) log.warn(describeOverdue({ target: node }));
      const shot = ledger.shots.get(node);
      if (shot === undefined || !isHeld(ledger, shot))
        record(node, Math.max(...orders.map(({ reach }) => reach)), self);
    }
    warned = new Set(held.keys());
    // The order may have been sent just now, so the record lasts once more.
    for (const [node, { heldBy, lasts }] of ledger.shots)
      if (heldBy === self && !held.has(node)) record(node, lasts);
  };
}
