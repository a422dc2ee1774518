/** The fast path for events that change only a deadline. Pure. */

import { tablesAreKept } from "./gateupkeep.ts";
import { isWaiting } from "./startlimits.ts";
import type { Holder } from "./state.ts";

/**
 * Whether a turn without dirty groups only has to renew the gate and the service guards. Most events on an
 * idle node change only a deadline, and should cost little more than that renewal.
 */
export function isAtRest(holder: Holder): boolean {
  const { dirty, basis, gating, proposals } = holder;
  const { rest, touched, waiting, deferred } = dirty;
  const { view } = basis;
  return (
    rest !== null &&
    rest.leases === view.leases &&
    rest.sessions === view.sessions &&
    rest.cards === view.cards &&
    rest.foreign === holder.foreign &&
    rest.failure === gating.failure &&
    rest.arming === gating.arming &&
    proposals.open.size === 0 &&
    holder.handoffs.size === 0 &&
    holder.strays.length === 0 &&
    touched.size === 0 &&
    dirty.backlog.size === 0 &&
    !isWaiting(waiting) &&
    deferred["release/"].size === 0 &&
    deferred["report/"].size === 0 &&
    !basis.draining
  );
}

/** Records, after a full turn, the inputs that must stay the same for `isAtRest`. */
export function noteRest(holder: Holder): void {
  const { dirty, basis, gating, foreign } = holder;
  const { leases, sessions, cards } = basis.view;
  const { failure, arming } = gating;
  // A pending `arm-gate` needs no polling: its result is an event.
  const rests = arming !== null || tablesAreKept(holder);
  dirty.rest = rests ? { leases, sessions, cards, foreign, failure, arming } : null;
}
