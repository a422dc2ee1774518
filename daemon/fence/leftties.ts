/** A machine that was shut down with an unnamed disk keeps groups down until it is proven off (X12). */
import type { NodeId } from "../../consensus/core/types.ts";
import { currentSession, nodeSpecOf } from "../../consensus/ledger/query.ts";
import { knownTies } from "../../consensus/ledger/ties.ts";
import type { NodeParts } from "../parts.ts";
import { inspectHere, isHeard } from "./outlets.ts";

const LOOK_MS = 5000;

/** The silent nodes whose disks keep a group down. */
function awaited(parts: NodeParts): NodeId[] {
  const { ledger, leader } = parts.replica;
  return (leader === parts.self ? knownTies(ledger) : []).flatMap(({ node, groups }) => {
    const isDown = groups.some(
      (name) => ledger.leases.get(name)?.state === "vacant" && !ledger.stopped.has(name),
    );
    return isDown && currentSession(ledger, node) === null && !isHeard(parts, node) ? node : [];
  });
}

async function readsAsOff(parts: NodeParts, node: NodeId): Promise<boolean> {
  for (const level of nodeSpecOf(parts.replica.ledger, node)?.power ?? []) {
    const read = await Promise.all(level.map((outlet) => inspectHere(parts, outlet)));
    if (read.every(({ status }) => status === "off")) return true;
  }
  return false;
}

/**
 * Has the leader `switchOff` such a machine, but only one that is off already: its daemon has stopped in order, so an
 * operator may be at work there. Two readings pass over a power cycle. Returns the function that ends the watch.
 */
export function watchLeftTies(parts: NodeParts, switchOff: (node: NodeId) => Promise<unknown>): () => void {
  const readings = new Map<NodeId, number>();
  const look = async (): Promise<void> => {
    const nodes = new Set(awaited(parts));
    for (const node of readings.keys()) if (!nodes.has(node)) readings.delete(node);
    for (const node of nodes) {
      readings.set(node, (await readsAsOff(parts, node)) ? (readings.get(node) ?? 0) + 1 : 0);
      if (readings.get(node) === 2) await switchOff(node);
    }
  };
  let isBusy = false;
  const timer = setInterval(() => {
    if (isBusy) return;
    isBusy = true;
    look()
      .catch((error: Error) =>
        parts.log.warn(`a machine that is off could not be proven so: ${error.message}`),
      )
      .finally(() => {
        isBusy = false;
      });
  }, LOOK_MS).unref();
  return () => clearInterval(timer);
}
