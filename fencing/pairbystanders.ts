/** The further nodes of a pair, which a shot at the peer may hit instead (F3). */
import type { Millis } from "../consensus/core/types.ts";
import type { Incarnation } from "../consensus/ledger/types.ts";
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
  readonly isReported: boolean;
}

/** Those that this node hears. The others may be on the far side of the split. */
export const exposedAt = ({ bystanders, timing }: PairFacts, now: Millis): Bystander[] =>
  (bystanders?.() ?? []).filter(({ heardAt }) => now - heardAt < 2 * timing.heartbeat);

export const likelyBystanders = ({ bystanders }: PairFacts): Bystander[] =>
  (bystanders?.() ?? []).filter(({ isUnlikely }) => !isUnlikely);

/** An earlier shot may have stopped one that is no longer heard. */
export function expose(pair: Pair, heard: readonly Bystander[], facts: PairFacts, now: Millis): void {
  const nodes = [...(pair.exposure?.nodes.filter((each) => !isAmong(heard, each)) ?? []), ...heard];
  if (nodes.length > 0)
    pair.exposure = { nodes, at: now, incarnation: facts.peerIncarnation, isReported: false };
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

/** Once for each shot, when a node that was heard until then has stayed silent since (F10). */
export function strayActs(pair: Pair, facts: PairFacts, now: Millis): StrayFinding[] {
  const { evidence, shown, exposure } = pair;
  if (exposure === null || exposure.isReported || shown === null) return [];
  if (now - (evidence?.at ?? now) < 2 * facts.timing.ttl) return [];
  const hit = missingBystanders(pair, facts).flatMap((each) =>
    isAmong(exposure.nodes, each) ? each.node : [],
  );
  if (hit.length === 0) return [];
  pair.exposure = { ...exposure, isReported: true };
  return [{ type: "stray", node: facts.peer, outlets: shown.outlets, finding: "failed", hit }];
}
