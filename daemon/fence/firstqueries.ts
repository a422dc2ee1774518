/** A node has its outlets queried as soon as they lack a reading, because a loss of power would have no proof (F11). */
import { setTimeout as sleep } from "node:timers/promises";
import { currentSession, nodeSpecOf } from "../../consensus/ledger/query.ts";
import { SHOTS_FROM } from "../../consensus/ledger/shots.ts";
import type { Outlet } from "../../consensus/ledger/types.ts";
import type { NodeParts } from "../parts.ts";
import { inspectOutlet, shootersAt } from "./outlets.ts";

const PAUSE_MS = 500;
/** One peer may lack a route, or a device be busy. The routine queries follow. */
const TRIES = 3;

/** Call the result after each change of the ledger. */
export function firstQueries(parts: NodeParts, incarnation: number): () => void {
  const { replica, self, fencing } = parts;
  let occasion = "";
  const query = async (outlet: Outlet, begunFor: string): Promise<void> => {
    // A query would wait behind a shot that is on its way, so the peer that has fired comes last.
    const first = shootersAt(parts, self).indexOf(replica.ledger.shots.get(self)?.by ?? self) + 1;
    for (let turn = first; turn < first + TRIES; turn++) {
      if (occasion !== begunFor || fencing.readings.of(self, outlet) !== null) return;
      await inspectOutlet(parts, self, outlet, turn);
      await sleep(PAUSE_MS * (1 + Math.random()), undefined, { ref: false });
    }
  };
  return () => {
    const { ledger } = replica;
    if (ledger.document?.devices === undefined || ledger.level < SHOTS_FROM) return;
    const session = currentSession(ledger, self);
    const present = `${ledger.revision} ${session?.openedAt}`;
    if (session?.id.incarnation !== incarnation || present === occasion) return;
    occasion = present;
    const outlets = nodeSpecOf(ledger, self)?.power?.flat() ?? [];
    setImmediate(() => void Promise.allSettled(outlets.map((outlet) => query(outlet, present))));
  };
}
