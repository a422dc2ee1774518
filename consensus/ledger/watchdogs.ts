/** The record that a node's watchdog runs, on which the proof `watchdog` rests (R9, F6). */
import { currentSession } from "./query.ts";
import { type CommandOf, type EntryPosition, nameOf, refuse } from "./refuse.ts";
import { type Ledger, type LedgerEvent, sameSession } from "./types.ts";

export function recordWatchdog(
  ledger: Ledger,
  at: EntryPosition,
  command: CommandOf<"watchdog">,
): LedgerEvent[] {
  const { session, replaces, armed } = command;
  const { node, incarnation } = session;
  if (!sameSession(currentSession(ledger, node)?.id ?? null, session))
    return refuse(command, "session-not-current", `${nameOf(session)} is not the current one of ${node}.`);
  // A delayed command must not put a watchdog on record that its node has disarmed since (F6).
  if (replaces !== (ledger.watchdogs.get(node)?.index ?? 0))
    return refuse(command, "duplicate", `The watchdog of ${node} has a newer record.`);
  ledger.watchdogs.set(node, { incarnation, index: at.index, armed });
  return [{ type: "watchdog-recorded", node, timeout: armed?.timeout ?? null }];
}
