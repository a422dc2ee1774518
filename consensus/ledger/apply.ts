/**
 * The replicated state machine: committed batches go in, events come out. Replicas that apply the same
 * entries hold the same ledger, whichever release they run. That includes the stored texts.
 *
 * The ledger reads no clock (T2). `batch.at` is kept for display only.
 */

import { assert } from "../../errors.ts";
import type { LogIndex, Term } from "../core/types.ts";
import { logIndex, term } from "../core/types.ts";
import { acquire, lapse, yieldLease } from "./appleases.ts";
import { configure } from "./configure.ts";
import { describe } from "./describe.ts";
import { spare } from "./exposure.ts";
import { freeDisks } from "./freedisks.ts";
import { hasEnded } from "./keys.ts";
import { adopt, claim, grant, release, report } from "./leases.ts";
import { FIRST_LEVEL, raiseLevel, refuseTooNew } from "./levels.ts";
import { cancelMove, forgive, move } from "./moves.ts";
import { cards, changeKey, maintain, restart, standby, want } from "./operations.ts";
import { recordOutlet } from "./outlets.ts";
import { promise } from "./promises.ts";
import { recordReading } from "./readings.ts";
import { recover } from "./recovery.ts";
import { type EntryPosition, refuse } from "./refuse.ts";
import { clear, expire, open, ready, suspect } from "./sessions.ts";
import { applyShot } from "./shots.ts";
import { proveStop } from "./stops.ts";
import { certify, readmit } from "./stores.ts";
import { recordMounts } from "./ties.ts";
import type { Batch, Command, DecidedEvent, Decision, Ledger, LedgerEvent } from "./types.ts";
import { recordWatchdog } from "./watchdogs.ts";

/** How many decisions the ledger remembers. */
export const HISTORY_LIMIT = 1_000;
/** The share for application leases, so that a busy application cannot evict the groups' decisions. */
export const APP_HISTORY_LIMIT = 200;

/** An empty ledger. `epoch` grows only by an operator's forced recovery (R14). */
export const createLedger = (epoch = 0): Ledger => ({
  epoch,
  level: FIRST_LEVEL,
  revision: 0,
  document: null,
  revisions: [],
  timings: [],
  standby: new Map(),
  stopped: new Map(),
  maintained: new Map(),
  cards: new Map(),
  appLeases: new Map(),
  restarts: new Map(),
  sessions: new Map(),
  ended: new Map(),
  leases: new Map(),
  retired: new Set(),
  stores: new Map(),
  stops: [],
  watchdogs: new Map(),
  shots: new Map(),
  outlets: [],
  readings: [],
  active: [],
  mounts: [],
  applied: logIndex(0),
  appliedTerm: term(0),
  history: [],
});

/**
 * Applies the commands of a committed entry in order. Each gives at least one event. An invalid command gives
 * `refused`, changes nothing and does not affect the others. Throws if the entry is out of order.
 */
export function apply(ledger: Ledger, index: LogIndex, entryTerm: Term, batch: Batch): LedgerEvent[] {
  advance(ledger, index, entryTerm);
  const events: LedgerEvent[] = [];
  const at: EntryPosition = { index, term: entryTerm, at: batch.at };
  for (const command of batch.commands) {
    const produced = applyOne(ledger, at, command);
    assert(produced.length > 0, () => `the command ${command.type} gave no event`);
    for (const event of produced) {
      events.push(event);
      remember(ledger, at, event);
    }
  }
  if (events.some(ofApplication)) forgetOldestOfApplications(ledger.history);
  const excess = ledger.history.length - HISTORY_LIMIT;
  if (excess > 0) ledger.history.splice(0, excess);
  return events;
}

const ofApplication = ({ type }: { readonly type: string }): boolean =>
  type === "acquired" || type === "yielded";

function decided(event: LedgerEvent): DecidedEvent {
  // The text names the requester. A snapshot does not keep it in the event.
  if (event.type === "acquired" && event.by !== undefined)
    return { type: event.type, lease: event.lease, repeated: event.repeated };
  if (event.type === "acquired" || event.type === "yielded") return event;
  return { type: event.type, group: "group" in event ? event.group : null };
}

function remember(ledger: Ledger, { index, term, at }: EntryPosition, event: LedgerEvent): void {
  if (event.type === "refused" || ("repeated" in event && event.repeated)) return;
  const { history } = ledger;
  history.push({ index, term, at, text: describe(event, ledger), event: decided(event) });
}

/** How many decisions of applications a history had when `last` was at `length - 1`. It saves counting them again. */
const counted = new WeakMap<Decision[], { length: number; last: Decision | undefined; count: number }>();

function forgetOldestOfApplications(history: Decision[]): void {
  const known = counted.get(history);
  const isValid = known !== undefined && history[known.length - 1] === known.last;
  let count = isValid ? known.count : 0;
  for (let at = isValid ? known.length : 0; at < history.length; at++)
    if (ofApplication(history[at]!.event)) count += 1;
  let kept = 0;
  let seen = 0;
  for (; count > APP_HISTORY_LIMIT; seen++) {
    if (ofApplication(history[seen]!.event)) count -= 1;
    else history[kept++] = history[seen]!;
  }
  history.splice(kept, seen - kept);
  counted.set(history, { length: history.length, last: history.at(-1), count });
}

/** Notes that an entry without commands (a no-op, a configuration) has been applied. */
export function advance(ledger: Ledger, index: LogIndex, entryTerm: Term): void {
  assert(index > ledger.applied, () => `entry ${index} applied after entry ${ledger.applied}`);
  assert(
    entryTerm >= ledger.appliedTerm,
    () => `an entry of term ${entryTerm} after one of term ${ledger.appliedTerm}`,
  );
  ledger.applied = index;
  ledger.appliedTerm = entryTerm;
}

function applyOne(ledger: Ledger, at: EntryPosition, command: Command): LedgerEvent[] {
  const tooNew = refuseTooNew(ledger, command);
  if (tooNew !== null) return tooNew;
  if (hasEnded(ledger, command.askedWith)) return refuse(command, "revoked", "This key is revoked.");
  switch (command.type) {
    case "configure":
      return configure(ledger, at, command);
    case "open":
      return open(ledger, at, command);
    case "certify":
      return certify(ledger, at, command);
    case "recover":
      return recover(ledger, at, command);
    case "readmit":
      return readmit(ledger, at, command);
    case "ready":
      return ready(ledger, command);
    case "suspect":
      return suspect(ledger, at, command);
    case "clear":
      return clear(ledger, command);
    case "expire":
      return expire(ledger, at, command);
    case "claim":
      return claim(ledger, at, command);
    case "grant":
      return grant(ledger, at, command);
    case "promise":
      return promise(ledger, at, command);
    case "release":
      return release(ledger, at, command);
    case "adopt":
      return adopt(ledger, command);
    case "report":
      return report(ledger, command);
    case "move":
      return move(ledger, command);
    case "cancel-move":
      return cancelMove(ledger, command);
    case "forgive":
      return forgive(ledger, command);
    case "standby":
      return standby(ledger, command);
    case "want":
      return want(ledger, command);
    case "maintain":
      return maintain(ledger, command);
    case "restart":
      return restart(ledger, command);
    case "cards":
      return cards(ledger, command);
    case "acquire":
      return acquire(ledger, at, command);
    case "yield":
      return yieldLease(ledger, at, command);
    case "lapse":
      return lapse(ledger, at, command);
    case "prove-stop":
      return proveStop(ledger, at, command);
    case "shot":
    case "shot-outlived":
    case "may-switch-on":
      return applyShot(ledger, at, command);
    case "mounts":
      return recordMounts(ledger, command);
    case "free-disks":
      return freeDisks(ledger, at, command);
    case "reading":
      return recordReading(ledger, command);
    case "outlet":
      // A test has watched its bystanders (F3).
      if (command.finding === "proven") spare(ledger, command.node);
      return recordOutlet(ledger, command);
    case "watchdog":
      return recordWatchdog(ledger, at, command);
    case "key":
      return changeKey(ledger, at, command);
    case "raise-level":
      return raiseLevel(ledger, command);
  }
}
