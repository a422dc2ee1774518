/**
 * Decides the next operation on the kernel's gate. No managed address may answer after the session's deadline
 * V, wherever this process is paused (G1, G2). One batch covers all interfaces, so a node has one such state
 * machine.
 *
 * An operation takes effect only while the element that it replaces is alive. That element expires by B, and
 * the new one lives for at most V - B. So it expires by V, whenever the kernel executes the operation.
 */
import type { Millis } from "../consensus/core/types.ts";
import type { GateAnswer, GateOperation } from "./port.ts";

/** `dies`: B of G1, the latest moment (on the clock of `now`) at which the kernel's element can die. */
export type Guard =
  /** The previous incarnation may have left a live element. It expires by that incarnation's deadline. */
  | { readonly phase: "inherited" }
  /** A batch neither succeeded nor expired: anything may be there. */
  | { readonly phase: "unknown"; readonly notBefore: Millis }
  | { readonly phase: "closed"; readonly notBefore: Millis }
  | { readonly phase: "armed"; readonly dies: Millis }
  | { readonly phase: "open"; readonly dies: Millis };

export interface GuardRight {
  readonly now: Millis;
  /** V: the session's deadline; -Infinity when there is none. */
  readonly validUntil: Millis;
  readonly ttl: Millis;
  /** Whether anything should be served, and every address found here is ours to serve (G3). */
  readonly wanted: boolean;
}

/** How a new process finds the gate. */
export const newGuard = (): Guard => ({ phase: "inherited" });

/** The gate lets packets through, as far as this side knows. */
export const gateIsLive = (guard: Guard, now: Millis): boolean => guard.phase === "open" && now < guard.dies;

/** The timeout of an element that replaces one expiring by `dies`, rounded down (G1). */
const lifetime = (right: GuardRight, dies: Millis): Millis =>
  Math.floor(Math.min(right.ttl / 2, right.validUntil - dies));

/**
 * The armed element only has to last until the second batch. Its timeout shortens the first opening, so it
 * gets half of the TTL/2 that is allowed (G2).
 */
const armedFor = (ttl: Millis): Millis => Math.floor(Math.max(TIMEOUT_MS_MIN, ttl / 4));

/**
 * A renewal must gain at least this much, so that an idle node is not woken for nothing: ten batches in a
 * TTL. It is also the least timeout that is ever sent: 0 would mean "for ever" to the kernel.
 */
const worthwhile = (ttl: Millis): Millis => Math.max(TIMEOUT_MS_MIN, ttl / 10);

/** With a very short TTL, waiting for a gain of the shortest timeout would leave no margin for a pause. */
const leastGain = (ttl: Millis): Millis => (ttl < 5 * TIMEOUT_MS_MIN ? ttl / 10 : worthwhile(ttl));

/** The shortest reliable timeout: kernel timers count in ticks of up to 10 ms. */
const TIMEOUT_MS_MIN: Millis = 20;

/**
 * A suspend invalidates B: the clock of `now` advanced while the kernel's timers stood still. A gate that may
 * be open is therefore closed at once.
 */
export function gateAfterSuspend(guard: Guard, now: Millis): Guard {
  const shut = guard.phase === "closed" || guard.phase === "inherited";
  return shut ? guard : { phase: "unknown", notBefore: now };
}

/** The next batch, or null for none. Ask again after each answer, and at least every TTL/10. */
export function nextGateOperation(guard: Guard, right: GuardRight): GateOperation | null {
  const { now, ttl } = right;
  if (!right.wanted) {
    if (guard.phase === "inherited" || guard.phase === "closed") return null;
    return guard.phase === "unknown" && now < guard.notBefore ? null : { type: "close" };
  }
  switch (guard.phase) {
    case "inherited":
      return { type: "close" };
    case "unknown":
      return now < guard.notBefore ? null : { type: "close" };
    case "closed":
      return now < guard.notBefore ? null : arm(right);
    case "armed": {
      if (now >= guard.dies) return arm(right);
      const timeout = lifetime(right, guard.dies);
      return timeout >= worthwhile(ttl) ? { type: "open", timeout } : null;
    }
    case "open": {
      // The element has expired, so arm again without waiting for ENOENT (G2).
      if (now >= guard.dies) return arm(right);
      const timeout = lifetime(right, guard.dies);
      // The bound V - B could shorten the element's lifetime. Renew only when that extends it.
      const gains = now + timeout - guard.dies >= leastGain(ttl);
      return gains && timeout >= TIMEOUT_MS_MIN ? { type: "renew", timeout } : null;
    }
  }
}

/** The first step of opening (G2), if the deadline leaves room for a useful timeout. */
function arm(right: GuardRight): GateOperation | null {
  const timeout = armedFor(right.ttl);
  const room = right.validUntil - right.now - timeout;
  return timeout > 0 && room >= worthwhile(right.ttl) ? { type: "arm", timeout } : null;
}

/**
 * Take an answer. `now` must be read after the acknowledgement (G1): a clock read before the batch was sent
 * would place B too early. `ttl` only spaces the tries after a failure.
 */
export function gateAnswered(
  guard: Guard,
  operation: GateOperation,
  answer: GateAnswer,
  now: Millis,
  ttl: Millis,
): Guard {
  const later = now + ttl / 10;
  // A close cannot expire. If it is refused anyway, nothing was closed, so retry.
  if (!answer.ok && answer.reason === "expired" && operation.type === "close") {
    return { phase: "unknown", notBefore: now };
  }
  if (!answer.ok && answer.reason === "expired") {
    // An armed or live element has lapsed: this opening is over. (`arm` cannot lapse: its tables are gone.)
    return { phase: "closed", notBefore: operation.type === "arm" ? later : now };
  }
  switch (operation.type) {
    case "close":
      return answer.ok ? { phase: "closed", notBefore: now } : { phase: "unknown", notBefore: later };
    case "arm":
      // A failed arm may have armed; the next one replaces it.
      return answer.ok
        ? { phase: "armed", dies: now + operation.timeout }
        : { phase: "closed", notBefore: later };
    case "open":
      return answer.ok
        ? { phase: "open", dies: now + operation.timeout }
        : { phase: "unknown", notBefore: later };
    case "renew": {
      const dies = now + operation.timeout;
      if (answer.ok || guard.phase !== "open") return { phase: "open", dies };
      // Neither done nor expired: either element may be the one that lives.
      return { phase: "open", dies: Math.max(dies, guard.dies) };
    }
  }
}
