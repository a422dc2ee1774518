/** The ledger records each node's store, in order to refuse a different disk or an old copy (R13.5). */
import type { NodeId } from "../core/types.ts";
import { withoutPasses } from "./outlets.ts";
import { nodeSpecOf, sessionsOf } from "./query.ts";
import { type CommandOf, type EntryPosition, nameOf, refuse } from "./refuse.ts";
import { type Incarnation, type Ledger, type LedgerEvent, type StoreFact, startOf } from "./types.ts";

/** A start of a daemon on a store. */
export interface StoreStart {
  readonly generation: string;
  readonly incarnation: Incarnation;
}

/** Compares a start with the record. "other": a different store. "older": an old copy of it (R13.5). */
export function contradiction(
  fact: Pick<StoreFact, "generation" | "incarnation"> | undefined,
  { generation, incarnation }: StoreStart,
): "older" | "other" | null {
  if (fact === undefined) return null;
  if (fact.generation !== generation) return "other";
  if (fact.incarnation === incarnation) return null;
  return startOf(incarnation) <= startOf(fact.incarnation) ? "older" : null;
}

/**
 * Whether the cluster admitted an incarnation that the store does not know about. Such a store is an old
 * copy, however often it was started since (R13.4). `vetted` is the newest incarnation that the store knows
 * to be certified. It is absent if the store was blank.
 */
export function hasForgotten(
  known: Pick<StoreFact, "generation" | "incarnation"> | null | undefined,
  { generation, incarnation, vetted }: StoreStart & { readonly vetted?: Incarnation | undefined },
): boolean {
  if (known == null || vetted === undefined || known.generation !== generation) return false;
  return known.incarnation !== incarnation && known.incarnation > vetted;
}

export const describeContradiction = (kind: "older" | "other"): string =>
  kind === "older"
    ? "there was a later start of this store: an old copy of it was put back"
    : "another store bears this name";

/** From this level on, the ledger records since when a node's sessions were on its store. */
export const STORE_SINCE_FROM = 4;

/** Records the store on which a session is about to open. The caller has found no contradiction. */
export function recordStart(ledger: Ledger, at: EntryPosition, node: NodeId, start: StoreStart): void {
  const { generation, incarnation } = start;
  if (ledger.level < STORE_SINCE_FROM) {
    ledger.stores.set(node, { generation, incarnation, index: at.index });
    return;
  }
  const before = ledger.stores.get(node);
  // An incarnation that was only certified may be lower than the sessions of the store that it replaced.
  const opened = [ledger.ended.get(node), ...sessionsOf(ledger, node).map(({ id }) => id)];
  const previous = opened.find((id) => id !== undefined && id.incarnation === before?.incarnation);
  const since = before?.since ?? previous?.incarnation ?? incarnation;
  ledger.stores.set(node, { generation, incarnation, index: at.index, since });
}

/** Whether the ledger shows that `own` is the newest process on the store on which `earlier` had its session. */
export const continuesStore = (fact: StoreFact | null, own: Incarnation, earlier: Incarnation): boolean =>
  fact?.incarnation === own && fact.since !== undefined && fact.since <= earlier;

/** Certifies a store. The entry commits without its node, which counts once it has applied it (R13.2). */
export function certify(ledger: Ledger, at: EntryPosition, command: CommandOf<"certify">): LedgerEvent[] {
  const { node, generation, incarnation } = command;
  if (nodeSpecOf(ledger, node) === null) {
    return refuse(command, "unknown-node", `${node} is not a node of revision ${ledger.revision}.`);
  }
  const fact = ledger.stores.get(node);
  if (fact?.generation === generation && fact.incarnation === incarnation) {
    return refuse(command, "duplicate", `The store of ${node} is certified already.`);
  }
  const against = contradiction(fact, command);
  if (against !== null)
    return refuse(command, "store-contradicted", `${node}: ${describeContradiction(against)}.`);
  ledger.stores.set(node, { generation, incarnation, index: at.index });
  return [{ type: "certified", node, generation, incarnation }];
}

/** Lets a node rejoin with a different store, at an operator's request (R13.5). */
export function readmit(ledger: Ledger, at: EntryPosition, command: CommandOf<"readmit">): LedgerEvent[] {
  const { node, generation, by } = command;
  if (nodeSpecOf(ledger, node) === null) {
    return refuse(command, "unknown-node", `${node} is not a node of revision ${ledger.revision}.`);
  }
  if (generation === "") return refuse(command, "invalid", `No store of ${node} is named.`);
  if (ledger.stores.get(node)?.generation === generation) {
    return refuse(command, "duplicate", `This store of ${node} is known already.`);
  }
  const [alive] = sessionsOf(ledger, node);
  if (alive !== undefined) {
    const detail =
      `${nameOf(alive.id)} has not ended: is another daemon of that name running? Stop it first, ` +
      "and ask again.";
    return refuse(command, "node-alive", detail);
  }
  ledger.stores.set(node, { generation, incarnation: 0 as Incarnation, index: at.index });
  // Another store may be in another machine (F10).
  ledger.outlets = withoutPasses(ledger.outlets, (each) => each.node === node);
  return [{ type: "readmitted", node, generation, by }];
}
