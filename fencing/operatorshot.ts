/** An operator's shot from this node proves as much as the node's own, and on the same terms (R8). */
import type { Millis } from "../consensus/core/types.ts";
import type { FenceAttempt, Incarnation, Outlet } from "../consensus/ledger/types.ts";
import type { Bystander } from "./bystanders.ts";
import { describeOutlets } from "./evidence.ts";
import { expose, exposedAt, likelyBystanders, noteOff } from "./pairbystanders.ts";
import type { PairFacts } from "./pairfacts.ts";
import { type Pair, phaseOf } from "./pairstate.ts";
import { keyOf } from "./policy.ts";

/** What this node knew immediately before the order (F3). */
export interface BeforeShot {
  readonly incarnation: Incarnation;
  readonly bystanders: readonly Bystander[];
  readonly exposed: readonly Bystander[];
}

/** A shot after which a whole device level has read as off, with no outlet in doubt (F10). */
export interface OperatorShot extends BeforeShot {
  readonly outlets: readonly Outlet[];
  readonly attempts: readonly FenceAttempt[];
  /** When the first of the queries that read "off" was sent. */
  readonly askedAt: Millis;
}

export const beforeShot = (facts: PairFacts, now: Millis): BeforeShot => ({
  incarnation: facts.peerIncarnation,
  bystanders: likelyBystanders(facts),
  exposed: exposedAt(facts, now),
});

export function onOperatorShot(pair: Pair, shot: OperatorShot, facts: PairFacts, now: Millis): void {
  const { outlets, askedAt } = shot;
  const { peer: node, peerIncarnation: incarnation, contactAt } = facts;
  if (phaseOf(pair, facts, now) !== "apart") return;
  if ((facts.awayAndUntested?.() ?? []).length > 0) return;
  // Any other proof needs no bystander.
  if (pair.evidence !== null && pair.evidence.kind !== "fenced") return;
  pair.bystanders = shot.bystanders;
  expose(pair, shot.exposed, facts, now);
  noteOff(pair, outlets, now);
  pair.attempts.push(...shot.attempts);
  pair.shown = { outlets, incarnation };
  pair.evidence = null;
  // Later contact or a new incarnation voids the answer (R1). The pair then reads the outlets in `shown` again.
  if (incarnation !== shot.incarnation || (contactAt !== null && contactAt > askedAt)) return;
  for (const outlet of outlets) pair.results.set(keyOf(outlet), "verified-off");
  const description = `${describeOutlets(outlets)}: ${node} was read as off after an operator's order`;
  pair.evidence = { kind: "fenced", node, incarnation, at: now, description };
}
