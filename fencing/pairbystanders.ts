/** The further nodes of a pair, which a shot at the peer may hit instead (F3). */
import type { Millis } from "../consensus/core/types.ts";
import { type Bystander, isAmong, type StrayFinding, unheard } from "./bystanders.ts";
import type { PairFacts } from "./pairfacts.ts";
import type { Pair } from "./pairstate.ts";

/** Those that this node hears. The others may be on the far side of the split. */
export const exposedAt = ({ bystanders, timing }: PairFacts, now: Millis): Bystander[] =>
  (bystanders?.() ?? []).filter(({ heardAt }) => now - heardAt < 2 * timing.heartbeat);

export const likelyBystanders = ({ bystanders }: PairFacts): Bystander[] =>
  (bystanders?.() ?? []).filter(({ isUnlikely }) => !isUnlikely);

/** An earlier shot of this split may have stopped one that is no longer heard. */
export function expose(pair: Pair, exposed: readonly Bystander[]): void {
  pair.exposed = [...pair.exposed.filter((each) => !isAmong(exposed, each)), ...exposed];
}

/** Those that have not been heard since the query that has read the peer as off. */
export function missingBystanders({ evidence, bystanders, exposed }: Pair, facts: PairFacts): Bystander[] {
  if (evidence?.kind !== "fenced") return [];
  const all = [...bystanders, ...exposed.filter((each) => !isAmong(bystanders, each))];
  return unheard(all, facts.bystanders?.() ?? [], evidence.at);
}

/** Once in a split, when a node that was heard until the shot has stayed silent since (F10). */
export function strayActs(pair: Pair, facts: PairFacts, now: Millis): StrayFinding[] {
  const { evidence, shown, exposed } = pair;
  if (pair.hasStrayed || shown === null || now - (evidence?.at ?? now) < 2 * facts.timing.ttl) return [];
  const hit = missingBystanders(pair, facts).flatMap((each) => (isAmong(exposed, each) ? each.node : []));
  pair.hasStrayed = hit.length > 0;
  return pair.hasStrayed
    ? [{ type: "stray", node: facts.peer, outlets: shown.outlets, finding: "failed", hit }]
    : [];
}
