/**
 * The state of this node's gate: its nftables tables, and the timer that `network/guard.ts` renews.
 *
 * One set element opens all addresses of an interface, so a forgotten address would answer too. The gate is
 * therefore open only while this session holds every managed address on the node (G3).
 */
import type { Millis } from "../consensus/core/types.ts";
import {
  type Guard,
  gateAfterSuspend,
  gateAnswered,
  gateIsLive,
  newGuard,
  nextGateOperation,
} from "../network/guard.ts";
import type { GateAnswer, GateOperation } from "../network/port.ts";
import type { HolderAction } from "./types.ts";

/** The pause between attempts to make the tables. At most TTL/4 if an address may be up without them. */
const RETRY_MS: Millis = 1000;
/** After this many consecutive failures, the node reports that it has no guard. */
const TRIES = 3;
/** The same failure is logged at most once in this time. */
const LOG_AGAIN_MS: Millis = 10_000;

export interface Gating {
  guard: Guard;
  /** A batch was asked for and has not been answered. */
  pending: boolean;
  /** Grows with each opening. */
  openings: number;
  /** Addresses in the kernel's managed set; null: no tables that can be relied on. */
  armed: ReadonlySet<string> | null;
  /** The last answer of `covers`. */
  covered: {
    readonly armed: ReadonlySet<string>;
    readonly addresses: Iterable<string>;
    readonly all: boolean;
  } | null;
  arming: {
    readonly id: number;
    readonly addresses: readonly string[];
    readonly keep: boolean;
    /** A doubt arose after the request, so its result does not settle it (M7). */
    doubted: boolean;
  } | null;
  /** This process or its predecessor made the tables, so intact tables may be kept. */
  known: boolean;
  /** The tables may be damaged, and must be verified before they are relied on. */
  doubt: boolean;
  /** Another program changed the tables. The gate stays closed until they are restored. */
  disturbed: boolean;
  /** An open gate was handed over (G4). No batch is sent until its tables are verified. */
  taking: boolean;
  /** Consecutive failures to make the tables. */
  failure: { readonly detail: string; readonly retryAt: Millis; readonly count: number } | null;
  /** Batches that the kernel has refused since the gate last opened or was renewed. */
  refusals: number;
  /** After repeated refusals, neither the gate nor its tables are tried again before this. */
  pausedUntil: Millis;
  /** The last failure that was logged, so that a lasting one does not fill the log. */
  logged: { readonly text: string; readonly at: Millis } | null;
}

export const newGating = (): Gating => ({
  guard: newGuard(),
  pending: false,
  openings: 0,
  armed: null,
  covered: null,
  arming: null,
  known: false,
  doubt: false,
  disturbed: false,
  taking: false,
  failure: null,
  refusals: 0,
  pausedUntil: Number.NEGATIVE_INFINITY,
  logged: null,
});

/** Whether the gate passes packets, as far as the daemon knows. */
export const isLive = (gating: Gating, now: Millis): boolean => gateIsLive(gating.guard, now);

export function covers(gating: Gating, addresses: Iterable<string>): boolean {
  const { armed, covered } = gating;
  if (armed === null) return false;
  // Cached by identity: this runs at each event, and both sets are immutable.
  if (covered?.armed === armed && covered.addresses === addresses) return covered.all;
  let all = true;
  for (const ip of addresses) if (!armed.has(ip)) all = false;
  gating.covered = { armed, addresses, all };
  return all;
}

/** Whether the tables are known to be in place. No service starts without them. */
export const isGuarded = (gating: Gating): boolean => gating.armed !== null && !gating.doubt;

/** Why the guard is lost for now; null while it is there or may be made. */
export const guardLost = (gating: Gating): string | null =>
  gating.armed === null && gating.failure !== null && gating.failure.count >= TRIES
    ? `the kernel's guard could not be set up: ${gating.failure.detail}`
    : null;

/** Whether no request for tables is pending, and no pause after a failure lasts. */
export const mayArm = ({ arming, failure, pausedUntil, disturbed }: Gating, now: Millis): boolean =>
  arming === null && (failure === null || now >= failure.retryAt) && (now >= pausedUntil || disturbed);

/** Requests tables for `addresses`. They must include every managed address that is still up. */
export function armTables(
  gating: Gating,
  addresses: readonly string[],
  nextId: () => number,
): HolderAction[] {
  const id = nextId();
  const keep = gating.known;
  gating.arming = { id, addresses, keep, doubted: false };
  // An address that is dropped may lose its guard at any moment before the result (M7).
  if (gating.armed !== null) {
    const { armed } = gating;
    const staying = addresses.filter((ip) => armed.has(ip));
    if (staying.length < armed.size) gating.armed = new Set(staying);
  }
  return [{ type: "arm-gate", id, addresses, keep, atOnce: gating.taking || gating.disturbed }];
}

/** Applies the result of `arm-gate`. Returns false if the id belongs to another action. */
export function tablesEnded(
  gating: Gating,
  end: { readonly id: number; readonly ok: boolean; readonly detail: string },
  at: { readonly now: Millis; readonly ttl: Millis },
): boolean {
  if (gating.arming?.id !== end.id) return false;
  if (end.ok) {
    // The tables were replaced, which closed the gate.
    if (gating.arming.keep && end.detail === "made") shut(gating, at.now);
    // A batch that failed for lack of tables may be retried at once, unless that has not helped before.
    else if (
      !keepsRefusing(gating) &&
      (gating.guard.phase === "unknown" || gating.guard.phase === "closed")
    ) {
      gating.guard = { ...gating.guard, notBefore: Math.min(gating.guard.notBefore, at.now) };
    }
    gating.armed = new Set(gating.arming.addresses);
    gating.known = true;
    gating.failure = null;
    gating.doubt = gating.arming.doubted;
    gating.disturbed = false;
  } else {
    // The addresses that were to stay are still guarded, unless the tables were in doubt.
    if (gating.doubt) gating.armed = null;
    if (gating.taking) shut(gating, at.now);
    const count = (gating.failure?.count ?? 0) + 1;
    const again = gating.known ? Math.min(RETRY_MS, at.ttl / 4) : RETRY_MS;
    gating.failure = { detail: end.detail, retryAt: at.now + again, count };
  }
  gating.taking = false;
  gating.arming = null;
  return true;
}

const keepsRefusing = ({ refusals }: Gating): boolean => refusals >= TRIES;

/** Marks the gate's state as unknown, so that the next batch closes it. */
function shut(gating: Gating, now: Millis): void {
  gating.guard = { phase: "unknown", notBefore: now };
}

/** Another program changed the tables. Until they are restored, a closed gate may pass packets. */
export function gateDisturbed(gating: Gating, detail: string, now: Millis): HolderAction[] {
  shut(gating, now);
  gating.doubt = true;
  gating.disturbed = true;
  gating.taking = false;
  // A pending result may be older than the change.
  if (gating.arming !== null) gating.arming = null;
  gating.failure = null;
  const text = `another program changed the kernel's guard (${detail}): restoring it before the gate reopens`;
  return [{ type: "note", level: "warn", group: null, text }];
}

/** Has the tables verified. The gate stays open if they are intact. */
export function verifyTables(gating: Gating): void {
  gating.doubt = true;
  if (gating.arming !== null) gating.arming.doubted = true;
}

/** Takes over the gate from a handover (G4). `dies` is its latest closing time, or null if it is closed. */
export function inheritGate(gating: Gating, dies: Millis | null): void {
  gating.known = true;
  if (dies === null) return;
  gating.guard = { phase: "open", dies };
  gating.taking = true;
}

/** The gate's latest closing time (B in G1), for the handover; null unless it is open. */
export const gateDiesAt = ({ guard }: Gating): Millis | null => (guard.phase === "open" ? guard.dies : null);

/** No batch may be sent while one is pending or inherited tables are unverified. */
export const mustWait = ({ pending, taking }: Gating): boolean => pending || taking;

/** The next batch for the kernel, if any. `wanted`: a group needs the gate, and all addresses are held. */
export function gateStep(
  gating: Gating,
  right: {
    readonly now: Millis;
    readonly validUntil: Millis;
    readonly ttl: Millis;
    readonly wanted: boolean;
  },
): HolderAction[] {
  if (mustWait(gating)) return [];
  // Closing never waits.
  if (right.wanted && gating.guard.phase !== "unknown" && right.now < gating.pausedUntil) return [];
  const { now, validUntil, ttl } = right;
  const operation = nextGateOperation(gating.guard, {
    now,
    validUntil,
    ttl,
    wanted: right.wanted && gating.armed !== null && !gating.disturbed,
  });
  if (operation === null) return [];
  gating.pending = true;
  return [{ type: "gate", operation, validUntil }];
}

/** Closes the gate after a suspend of `ms` milliseconds. It reopens if the session is still valid. */
export function gateSlept(gating: Gating, ms: Millis, now: Millis): HolderAction[] {
  gating.guard = gateAfterSuspend(gating.guard, now);
  const text = `this machine was suspended for ${Math.round(ms)} ms: shutting the gate before anything else`;
  return [{ type: "note", level: "warn", group: null, text }];
}

/** Applies the kernel's answer. `now` must be read after the acknowledgement (G1). */
export function onGateAnswer(
  gating: Gating,
  operation: GateOperation,
  answer: GateAnswer,
  now: Millis,
  ttl: Millis,
): HolderAction[] {
  gating.pending = false;
  const before = gating.guard;
  gating.guard = gateAnswered(before, operation, answer, now, ttl);
  if (operation.type === "open" && answer.ok) gating.openings += 1;
  if (answer.ok && (operation.type === "open" || operation.type === "renew")) gating.refusals = 0;
  if (answer.ok) return [];
  if (answer.reason === "expired" && operation.type !== "arm") {
    const text = "the gate lapsed before it was renewed (this process paused?); opening it afresh";
    return operation.type === "renew" ? [{ type: "note", level: "warn", group: null, text }] : [];
  }
  // The tables may be gone, after an interface was replaced or the packet filter reloaded.
  gating.doubt = true;
  gating.refusals += 1;
  if (keepsRefusing(gating)) gating.pausedUntil = now + ttl / 10;
  const text = `the kernel's gate did not ${operation.type}: ${answer.detail}`;
  if (gating.logged?.text === text && now - gating.logged.at < LOG_AGAIN_MS) return [];
  gating.logged = { text, at: now };
  return [{ type: "note", level: "warn", group: null, text }];
}
