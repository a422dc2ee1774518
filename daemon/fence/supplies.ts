/** A failed shot may have cut one of two supplies. Its node must not be left on the other, which may be dead (F9). */
import type { NodeId } from "../../consensus/core/types.ts";
import { switchesOn } from "../../consensus/ledger/fencepolicy.ts";
import { isConfirmedOff, reachOf } from "../../consensus/ledger/shots.ts";
import type { Outlet } from "../../consensus/ledger/types.ts";
import { includes } from "../../fencing/policy.ts";
import type { NodeParts } from "../parts.ts";
import { cutSupplies } from "./journal.ts";
import { inspectHere, inspectOutlet, isHeard } from "./outlets.ts";

const CAUSE = { by: "", reason: "a failed shot has left one supply off" };

function mayRestore(parts: NodeParts, node: NodeId): boolean {
  const { fencing, replica } = parts;
  const { document, shots } = replica.ledger;
  const isWished = fencing.isKeptOff(node) || shots.get(node)?.staysOff === true;
  const isBusy = fencing.requested.has(node) || fencing.underWay.length > 0;
  return (
    switchesOn(document) &&
    document?.arbitration?.switchOn !== false &&
    (isHeard(parts, node) || !isConfirmedOff(replica.ledger, node)) &&
    !isWished &&
    !isBusy
  );
}

/** A node tries again a little more than a shot's time later, and would cut the machine in its boot. */
const QUIET_SHOTS = 2;

/**
 * Follows up the orders in the journal since `since`. `settled` keeps those that have left nothing off, and `seen` when
 * each node's newest record of a shot was first seen.
 */
export async function restoreSupplies(
  parts: NodeParts,
  since: number,
  settled: Set<string>,
  seen = new Map<NodeId, { readonly index: number; readonly at: number }>(),
): Promise<void> {
  const { fencing, replica } = parts;
  for (const [node, { index }] of replica.ledger.shots)
    if (seen.get(node)?.index !== index) seen.set(node, { index, at: parts.now() });
  const nodes =
    replica.ledger.document?.nodes.filter(({ power }) => power?.some(({ length }) => length > 1)) ?? [];
  const orders = nodes.length === 0 ? [] : await cutSupplies(fencing.journal, since);
  for (const { node: name, at, level, outlets } of orders) {
    const node = nodes.find((each) => each.name === name)?.name;
    const key = JSON.stringify([name, at, level]);
    if (node === undefined || settled.has(key) || !mayRestore(parts, node)) continue;
    const hasLanded = parts.wallClock() > at + reachOf(replica.ledger, node);
    // The shots at a silent node, of any node, may yet give a proof.
    const sinceRecord = parts.now() - (seen.get(node)?.at ?? Number.NEGATIVE_INFINITY);
    const isQuiet =
      Math.min(parts.wallClock() - at, sinceRecord) > QUIET_SHOTS * reachOf(replica.ledger, node);
    const wasHeard = isHeard(parts, node);
    if (!wasHeard && !isQuiet) continue;
    const read = await Promise.all(level.map((outlet) => inspectHere(parts, outlet)));
    const statusOf = (outlet: Outlet) => read[level.findIndex((each) => includes([each], outlet))]?.status;
    const off = outlets.filter((outlet) => statusOf(outlet) === "off");
    // A node that runs while all are off has other supplies, and F10 must see that.
    const isWrong = read.every(({ status }) => status === "off");
    if ((isWrong && wasHeard) || (hasLanded && outlets.every((outlet) => statusOf(outlet) === "on")))
      settled.add(key);
    // A supply that was off before gives no proof, so only the next boot can.
    const needsBoot = !wasHeard && outlets.length < level.length;
    if ((isWrong && !needsBoot) || off.length === 0 || !mayRestore(parts, node)) continue;
    const { attempts } = await fencing.power(
      { node, action: "on", outlets: off, until: Number.MAX_SAFE_INTEGER },
      CAUSE,
    );
    if (!attempts.every(({ accepted }) => accepted)) continue;
    // That ends a doubt which a query has raised meanwhile.
    for (const outlet of off) await inspectOutlet(parts, node, outlet);
  }
}
