/** Copies and replaces ledgers. Records are immutable, so copies share them. */
import type { Decision, Ledger } from "./types.ts";

/** Returns a copy that later entries do not affect. It is cheap: only the collections are copied. */
export const copyLedger = (ledger: Ledger, history: Decision[] = [...ledger.history]): Ledger => ({
  // The fields are in the order of `createLedger`, so that V8 gives all ledgers one hidden class.
  epoch: ledger.epoch,
  level: ledger.level,
  revision: ledger.revision,
  document: ledger.document,
  revisions: [...ledger.revisions],
  timings: [...ledger.timings],
  standby: new Map(ledger.standby),
  stopped: new Map(ledger.stopped),
  maintained: new Map(ledger.maintained),
  cards: new Map(ledger.cards),
  appLeases: new Map(ledger.appLeases),
  restarts: new Map(ledger.restarts),
  sessions: new Map(ledger.sessions),
  ended: new Map(ledger.ended),
  leases: new Map(ledger.leases),
  retired: new Set(ledger.retired),
  stores: new Map(ledger.stores),
  stops: [...ledger.stops],
  watchdogs: new Map(ledger.watchdogs),
  shots: new Map(ledger.shots),
  outlets: [...ledger.outlets],
  readings: [...ledger.readings],
  active: [...ledger.active],
  mounts: [...ledger.mounts],
  applied: ledger.applied,
  appliedTerm: ledger.appliedTerm,
  history,
  ...(ledger.keys && { keys: ledger.keys }),
});

/** Replaces the contents in place, so that references to `ledger` stay valid. Do not use `other` again. */
export function replaceLedger(ledger: Ledger, other: Ledger): void {
  Object.assign(ledger, other);
}
