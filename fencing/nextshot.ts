/** When a node of a split pair fires next, and why not sooner. Only `status` uses this. */
import type { Millis } from "../consensus/core/types.ts";
import { repeatsFrom } from "./overdue.ts";
import type { PairFacts } from "./pairfacts.ts";
import { judgeShotNow, turnFactsOf, turnOf } from "./pairshots.ts";
import type { Pair } from "./pairstate.ts";
import { SHOT_LIMITS } from "./policy.ts";
import { lengthOf, mustMakeWay } from "./shotorder.ts";

/** The earliest time at which some device level may get a command (R11). */
function devicesFreeAt(pair: Pair, facts: PairFacts): Millis {
  const length = lengthOf(turnFactsOf(facts));
  return Math.min(...facts.levels.map((_, level) => repeatsFrom(pair.overdue.get(level), length)));
}

/** Null if no shot is needed, or if waiting alone is not known to allow one. */
export function nextShotAt(pair: Pair, facts: PairFacts, now: Millis): Millis | null {
  const { evidence, underway, shots, splits } = pair;
  const isAsking = underway !== null && underway.overdue === undefined;
  if (evidence !== null || isAsking || facts.levels.length === 0) return null;
  const oldest = shots.at(-SHOT_LIMITS.shots);
  const from = Math.max(
    now,
    facts.shotDueUntil ?? now,
    splits.earlier ?? now,
    oldest === undefined ? now : oldest.at + SHOT_LIMITS.window,
    devicesFreeAt(pair, facts),
  );
  const turn = turnOf(pair, facts, from);
  const at = turn.mine ? from : turn.at;
  return judgeShotNow(pair, facts, at).ok ? at : null;
}

/** For a node that may shoot, apart from its turn and its devices. */
export function describeWait(pair: Pair, facts: PairFacts, now: Millis): string {
  const { peer } = facts;
  const { apartSince, shots, splits } = pair;
  const unproven = (why: string): string =>
    `no device has shown ${peer} to be off (leasehold fence history has the answers). ${why}. ` +
    `If you are sure that ${peer} is off, run leasehold fence confirm ${peer}`;
  if (now < devicesFreeAt(pair, facts))
    return unproven("The device may still carry out the last command, so it gets no other for five turns");
  if (turnOf(pair, facts, now).mine) return "this node is fencing it";
  if (shots.some(({ at, verifiedOff }) => at >= (apartSince ?? now) && !verifiedOff))
    return unproven("This node tries again in its next turn");
  return mustMakeWay({ ...turnFactsOf(facts), starts: splits.starts })
    ? `after a brief contact ${peer} may count the turns differently; this node waits for a turn that is safe`
    : `${peer} may shoot first; this node waits for its turn`;
}
