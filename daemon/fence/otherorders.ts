/** What the daemons tell each other of their orders to switch off, because the ledger does not show it (F3, F8). */
import type { Millis, NodeId } from "../../consensus/core/types.ts";
import { reachOf, SHOTS_FROM } from "../../consensus/ledger/shots.ts";
import type { LeaseholdError } from "../../errors.ts";
import type { NodeParts } from "../parts.ts";
import { readJournal } from "./journal.ts";
import { isHeard, namesOf } from "./outlets.ts";

export const ORDERS = "fence-orders";

export interface OrdersAbout {
  readonly node: NodeId;
  /** An operator's request is switching it. */
  readonly isRequested: boolean;
  /** A shot has not been seen to land, and still can. */
  readonly mayLand: boolean;
  /** Since an operator's order has last read its outlets as off. */
  readonly obeyedAgo?: Millis;
  /** Since the node that answers has noted a shot at it, which may still land. */
  readonly notedAgo?: Millis | undefined;
}

export async function ownOrders(parts: NodeParts): Promise<OrdersAbout[]> {
  const { fencing, replica, self } = parts;
  const records = await readJournal(fencing.journal, self, fencing.underWay).catch(() => []);
  const { ledger, arbitration } = replica;
  // A pair has rules of its own for that (R11).
  const isUnrecorded = ledger.level < SHOTS_FROM && arbitration?.peer === null;
  const isTarget =
    fencing.unrecorded.mayLandOn(self) || (isUnrecorded && parts.now() < replica.mayBeShotUntil);
  return namesOf(parts).map((node) => {
    const last = records.findLast((each) => each.node === node && each.action === "off");
    // The journal spans boots, so it has the wall clock (T1).
    const isRecent = Math.abs(parts.wallClock() - (last?.at ?? 0)) < reachOf(replica.ledger, node);
    const obeyedAt = fencing.obeyedAt.get(node);
    return {
      node,
      isRequested: fencing.requested.has(node),
      // The daemon that has fired at this node may have fallen silent since.
      mayLand: node === self ? isTarget : last?.ok === false && (last.underWay === true || isRecent),
      notedAgo: fencing.unrecorded.notedAgo(node),
      ...(obeyedAt !== undefined && { obeyedAgo: parts.now() - obeyedAt }),
    };
  });
}

/** Those of this node and of all that answer. A daemon of 0.5.0 refuses the question, and is not `silent`. */
export async function askOrders(parts: NodeParts): Promise<{ orders: OrdersAbout[]; silent: NodeId[] }> {
  const peers = namesOf(parts).filter((name) => name !== parts.self && isHeard(parts, name));
  const silent: NodeId[] = [];
  const asked = peers.map(
    (name) =>
      parts.calls?.ask(name, ORDERS).catch(({ code }: LeaseholdError) => {
        if (code === "unavailable" && isHeard(parts, name)) silent.push(name);
        return [];
      }) ?? [],
  );
  const all = (await Promise.all([ownOrders(parts), ...asked])).flat() as OrdersAbout[];
  // Its shooter may hang, and its target may know nothing of it.
  const isNoted = ({ node, notedAgo }: OrdersAbout): boolean =>
    notedAgo !== undefined &&
    !all.some((each) => each.node === node && (each.obeyedAgo ?? notedAgo) < notedAgo);
  return { orders: all.map((each) => ({ ...each, mayLand: each.mayLand || isNoted(each) })), silent };
}

export const allOrders = async (parts: NodeParts): Promise<OrdersAbout[]> => (await askOrders(parts)).orders;
