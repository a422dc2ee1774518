/** Tells whether an operator's shot has hit another node (F3). */
import { setTimeout as sleep } from "node:timers/promises";
import type { Millis, NodeId } from "../../consensus/core/types.ts";
import { nodeSpecOf } from "../../consensus/ledger/query.ts";
import { reachOf } from "../../consensus/ledger/shots.ts";
import type { Outlet } from "../../consensus/ledger/types.ts";
import type { NodeParts } from "../parts.ts";
import { type Switching, within } from "./operator.ts";
import { inspectHere, isHeard } from "./outlets.ts";

const READ_PAUSE_MS = 500;
/** A dead device must not delay the order by its whole timeout. */
const FIRST_READ_MS = 3000;

async function areOff(parts: NodeParts, outlets: readonly Outlet[]): Promise<boolean> {
  const read = await Promise.all(outlets.map((outlet) => inspectHere(parts, outlet)));
  return read.every(({ status }) => status === "off");
}

/**
 * Call it before the shot. Resolves with the function that names those `bystanders` that it has silenced. One that
 * only restarts is heard again within `patience`.
 */
export async function watchBystanders(
  { parts, node }: Switching,
  outlets: readonly Outlet[],
  bystanders: readonly NodeId[],
): Promise<(patience: Millis) => Promise<NodeId[]>> {
  const { replica, fencing } = parts;
  if (bystanders.some((name) => name !== parts.self) && !isHeard(parts, node)) {
    const isLikely = replica.ledger.shots.get(node)?.staysOff === true;
    const read = areOff(parts, outlets);
    // An order for outlets that are off changes nothing.
    if (await (isLikely ? read : Promise.race([read, sleep(FIRST_READ_MS, false)]))) return async () => [];
  }
  const { applied } = replica.ledger;
  const isExcused = (name: NodeId): boolean => {
    const shot = replica.ledger.shots.get(node);
    // The record drops a node that shuts down in order, if the outlets are known.
    return (
      isHeard(parts, name) || (shot !== undefined && shot.index > applied && !shot.bystanders?.includes(name))
    );
  };
  const isOrderedOff = (name: NodeId) => fencing.requested.has(name) || replica.ledger.shots.get(name)?.wasUp;
  return async (patience) => {
    const silent = () => bystanders.filter((name) => !isExcused(name) && !isOrderedOff(name));
    await within(parts, patience, () => silent().length === 0);
    const ordered = bystanders.filter((name) => !isExcused(name) && isOrderedOff(name));
    const unordered = silent();
    const hasObeyed = await Promise.all(ordered.map((name) => readsAsOff(parts, name)));
    return [...unordered, ...ordered.filter((name, i) => !hasObeyed[i] && !isHeard(parts, name))];
  };
}

/** An order explains a node's silence only if its own outlets have obeyed. Those can be slow to show it. */
async function readsAsOff(parts: NodeParts, node: NodeId): Promise<boolean> {
  const { ledger } = parts.replica;
  for (const end = parts.now() + reachOf(ledger, node); parts.now() < end; await sleep(READ_PAUSE_MS))
    for (const level of nodeSpecOf(ledger, node)?.power ?? []) if (await areOff(parts, level)) return true;
  return false;
}
