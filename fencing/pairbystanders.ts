/** The further nodes of a pair, which a shot at the peer may hit instead (F3). */
import type { Millis } from "../consensus/core/types.ts";
import type { Incarnation, Outlet } from "../consensus/ledger/types.ts";
import { type Bystander, isAmong, type StrayFinding, unheard } from "./bystanders.ts";
import type { PairFacts } from "./pairfacts.ts";
import type { Pair } from "./pairstate.ts";
import { SHOT_LIMITS } from "./policy.ts";

/** The further nodes that were heard at this node's shots, whatever is known of the outlets. */
export interface Exposure {
  readonly nodes: readonly Bystander[];
  /** Of the newest shot, and of its target. */
  readonly at: Millis;
  readonly incarnation: Incarnation;
  /** When its outlets were read as off, until that has been judged. */
  readonly off?: { readonly at: Millis; readonly outlets: readonly Outlet[] } | undefined;
}

/** Those that this node hears. The others may be on the far side of the split. */
export const exposedAt = ({ bystanders, timing }: PairFacts, now: Millis): Bystander[] =>
  (bystanders?.() ?? []).filter(({ heardAt }) => now - heardAt < 2 * timing.heartbeat);

export const likelyBystanders = ({ bystanders }: PairFacts): Bystander[] =>
  (bystanders?.() ?? []).filter(({ isUnlikely }) => !isUnlikely);

/** An earlier shot may have stopped one that is no longer heard. */
export function expose(pair: Pair, heard: readonly Bystander[], facts: PairFacts, now: Millis): void {
  const nodes = [...(pair.exposure?.nodes.filter((each) => !isAmong(heard, each)) ?? []), ...heard];
  if (nodes.length > 0) pair.exposure = { nodes, at: now, incarnation: facts.peerIncarnation };
}

/** It outlasts its split, as a shot does, until a routine query must have found an outlet that is off (F10). */
export const isOver = (exposure: Exposure | null, facts: PairFacts, now: Millis): boolean =>
  exposure !== null &&
  (facts.peerIncarnation > exposure.incarnation || now - exposure.at > SHOT_LIMITS.window);

/** Those that have not run since the answer that has read the peer as off. */
export function missingBystanders({ evidence, bystanders, exposure }: Pair, facts: PairFacts): Bystander[] {
  if (evidence?.kind !== "fenced") return [];
  const all = [...bystanders, ...(exposure?.nodes.filter((each) => !isAmong(bystanders, each)) ?? [])];
  return unheard(all, facts.bystanders?.() ?? [], evidence.at);
}

export function noteOff(pair: Pair, outlets: readonly Outlet[], now: Millis): void {
  if (pair.exposure !== null) pair.exposure = { ...pair.exposure, off: { at: now, outlets } };
}

/** Reports the nodes that were heard until a shot and have not run since, whatever has become of the split (F10). */
export function strayActs(pair: Pair, facts: PairFacts, now: Millis): StrayFinding[] {
  const { exposure } = pair;
  if (exposure?.off === undefined || now - exposure.off.at < 2 * facts.timing.ttl) return [];
  const { at, outlets } = exposure.off;
  const hit = unheard(exposure.nodes, facts.bystanders?.() ?? [], at).map(({ node }) => node);
  pair.exposure = hit.length === 0 ? null : { ...exposure, off: undefined };
  return hit.length === 0 ? [] : [{ type: "stray", node: facts.peer, outlets, finding: "failed", hit }];
}
