/** Whether each outlet has read as on since its node's boot. Until then, its "off" is no proof (F11). */

import type { NodeId } from "../core/types.ts";
import { isSameOutlet, outletsOf, type PlacedOutlet } from "./outlets.ts";
import { currentSession } from "./query.ts";
import { refuse } from "./refuse.ts";
import { SHOTS_FROM } from "./shots.ts";
import type { Incarnation, Ledger, LedgerEvent } from "./types.ts";

export interface Reading extends PlacedOutlet {
  readonly isOn: boolean;
  /** The node's newest before the query. */
  readonly incarnation: Incarnation;
}

export interface ReadingRecord extends Reading {
  /** Empty if the node had no session. */
  readonly bootId: string;
}

export type ReadingCommand = { readonly type: "reading" } & Reading;
export type ReadingEvent = { readonly type: "outlet-read" } & Reading;

export const newestIncarnation = (ledger: Ledger, node: NodeId): Incarnation | undefined =>
  (currentSession(ledger, node)?.id ?? ledger.ended.get(node))?.incarnation;

/** Also of a peer that holds nothing, which may go solo. A node that has never joined cannot. */
export const needsReading = (ledger: Ledger, node: NodeId): boolean =>
  ledger.level >= SHOTS_FROM && newestIncarnation(ledger, node) !== undefined;

/** Whether the reading is still about an outlet of the document, and about its node's present boot. */
export const isCurrent = (ledger: Ledger, reading: Reading): boolean =>
  reading.incarnation === newestIncarnation(ledger, reading.node) && isNamed(ledger, reading);

const isNamed = ({ document }: Ledger, outlet: PlacedOutlet): boolean =>
  outletsOf(document, outlet.node).some((each) => isSameOutlet(each, outlet));

export function recordReading(ledger: Ledger, command: ReadingCommand): LedgerEvent[] {
  const { type: _, ...reading } = command;
  const known = ledger.readings.find((each) => isSameOutlet(each, reading));
  if (!isCurrent(ledger, reading) || known?.isOn)
    return refuse(command, "duplicate", "That reading of the outlet is known or outdated.");
  const bootId = currentSession(ledger, reading.node)?.bootId ?? "";
  // Those of former settings serve a rollback, until the new ones have read as on.
  const isObsolete = (each: ReadingRecord): boolean =>
    each === known || (each.node === reading.node && (reading.isOn || !each.isOn) && !isNamed(ledger, each));
  ledger.readings = [...ledger.readings.filter((each) => !isObsolete(each)), { ...reading, bootId }];
  return [{ type: "outlet-read", ...reading }];
}

export const describeReading = ({ node, device, outlet, isOn }: Reading): string =>
  `${device} (${outlet}), an outlet of ${node}, reads as ${isOn ? "on" : "off"}.`;
