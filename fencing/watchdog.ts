/** When a node arms, feeds, records and disarms its own watchdog (F5, F6). */

import { type LogIndex, logIndex, type Millis } from "../consensus/core/types.ts";
import { nodeSpecOf } from "../consensus/ledger/query.ts";
import type { Command, Ledger, SessionId, WatchdogSpec } from "../consensus/ledger/types.ts";
import { longestWait } from "./shotorder.ts";

/** A watchdog that this process has armed. `after` is the index of the node's record at that time. */
export interface Armed {
  readonly spec: WatchdogSpec;
  readonly after: LogIndex;
}

export interface OwnWatchdogFacts {
  readonly ledger: Ledger;
  readonly session: SessionId;
  /** The session's deadline by the voters' echoes, without jeopardy. */
  readonly confirmedUntil: Millis;
  readonly armed: Armed | null;
  /** What the previous process has left running, until this one has the device. */
  readonly inherited?: Armed | null;
  /** The device could not be armed, and not just because the previous process still has it. */
  readonly unusable: boolean;
  /** The daemon shuts down. */
  readonly leaving: boolean;
}

export type WatchdogAct =
  | { readonly type: "arm"; readonly armed: Armed }
  | { readonly type: "feed" }
  | { readonly type: "disarm" }
  | Extract<Command, { type: "watchdog" }>;

/** Maintenance of the whole cluster disarms all watchdogs, so that its nodes can be stopped. */
export const wantedWatchdog = (ledger: Ledger, node: SessionId["node"]): WatchdogSpec | null =>
  ledger.maintained.has(null) ? null : (nodeSpecOf(ledger, node)?.watchdog ?? null);

/** The watchdog that a previous process may have left running, if it did not say. The newest revision may drop it. */
export function mayBeLeft({ revisions, watchdogs }: Ledger, node: SessionId["node"]): Armed | null {
  const specs = revisions
    .slice(-2)
    .map(({ document }) => document.nodes.find(({ name }) => name === node)?.watchdog);
  const spec = specs.findLast((each) => each !== undefined);
  return spec === undefined || !watchdogs.has(node) ? null : { spec, after: logIndex(0) };
}

/** In a pair: the timeout with which the node's watchdog would outlast its shot (R11). Null if it has that. */
export function lackedTimeout(
  { document, stops, watchdogs }: Ledger,
  self: SessionId["node"],
): Millis | null {
  const armed = watchdogs.get(self)?.armed;
  if (!armed || document?.arbitration === undefined) return null;
  const { nodes, devices = [], timing, arbitration } = document;
  const voters = nodes.filter(({ voter }) => voter);
  const peer = voters.find(({ name }) => name !== self);
  if (peer?.power === undefined) return null;
  const outlets = voters.flatMap(({ power = [] }) => power.flat());
  const window = Math.max(arbitration.timeout, timing.heartbeat);
  const turns = { self, peer: peer.name, holds: new Map(), stops, devices, outlets, timing, window };
  const needed = longestWait({ ...turns, agreed: false, isLevel4: true }, peer.power.length);
  return armed.timeout < needed ? needed : null;
}

export const isSame = (a: WatchdogSpec, b: WatchdogSpec | null): boolean =>
  a.device === b?.device && a.timeout === b.timeout && a.software === b.software;

/** Returns the acts that are due, in order. Call it several times within a timeout. */
export function considerWatchdog(facts: OwnWatchdogFacts, now: Millis): WatchdogAct[] {
  const { ledger, session, armed } = facts;
  const record = ledger.watchdogs.get(session.node);
  const recorded = record?.armed ?? null;
  const replaces = record?.index ?? logIndex(0);
  const wanted = facts.leaving ? null : wantedWatchdog(ledger, session.node);
  // The end of the record is committed, and no command in flight can bring it back (F6).
  const withdrawn = armed !== null && recorded === null && replaces > armed.after;
  if (withdrawn || (armed !== null && ledger.retired.has(session.node))) return [{ type: "disarm" }];
  // Opening the device feeds it too (F5).
  if (now >= facts.confirmedUntil) return [];
  const put = (spec: WatchdogSpec | null): WatchdogAct => ({
    type: "watchdog",
    session,
    replaces,
    armed: spec,
  });
  if (armed === null) {
    if (facts.unusable && recorded !== null) return [put(null)];
    // Its record may have ended since. Only a process that has the device can disarm it.
    if (recorded === null && facts.inherited) return [{ type: "arm", armed: facts.inherited }];
    // The previous process may have left it running, and the others wait by its timeout (F6).
    const spec = recorded ?? wanted;
    return spec === null ? [] : [{ type: "arm", armed: { spec, after: replaces } }];
  }
  if (!isSame(armed.spec, wanted)) return [{ type: "feed" }, put(null)];
  const known = recorded !== null && record?.incarnation === session.incarnation;
  return known ? [{ type: "feed" }] : [{ type: "feed" }, put(armed.spec)];
}
