/** Whether and when a node of a split pair fires at its peer, and by which outlets (R11, F4). */
import type { Millis } from "../consensus/core/types.ts";
import { describeUntested } from "../consensus/ledger/shots.ts";
import type { Outlet } from "../consensus/ledger/types.ts";
import { type Farewell, farewellEvidence } from "./evidence.ts";
import { isQueryDue, mayRepeat } from "./overdue.ts";
import { expose, exposedAt, likelyBystanders } from "./pairbystanders.ts";
import type { PairAct, PairFacts } from "./pairfacts.ts";
import { eligibleNow, missedSince, type Pair, takeoverPingQuorum, type Underway } from "./pairstate.ts";
import {
  includes,
  judgeShot,
  judgeStart,
  keyOf,
  nextStep,
  RETURN_GRACE_MS,
  SHOT_LIMITS,
  withRecorded,
} from "./policy.ts";
import { hasRoom, lengthOf, type TurnFacts, turnAt } from "./shotorder.ts";
import { allow, NEVER_SEEN, refuse, type Verdict } from "./types.ts";

/** Whether the newest heartbeat may have lain unread during a stall that split the pair for the peer. */
export const mayHaveWaited = (
  { stoodStillUntil, stoodStillFor }: Pair,
  { heard, timing }: PairFacts,
): boolean =>
  heard !== null &&
  stoodStillFor + timing.heartbeat >= timing.suspectAfter &&
  heard.at < stoodStillUntil + timing.suspectAfter;

export function overdueActs(pair: Pair, facts: PairFacts, now: Millis): PairAct[] {
  if (pair.overdue.size === 0) return [];
  const { mine, at } = turnOf(pair, facts, now);
  const turn = { length: lengthOf(turnFactsOf(facts)), nextAt: mine ? now : at };
  for (const [level, overdue] of pair.overdue) {
    const outlets = facts.levels[level];
    if (outlets === undefined || !isQueryDue(overdue, turn, now)) continue;
    const act = power(pair, "status", outlets, now + facts.timing.ttl);
    pair.underway = { id: pair.acts, action: "status", outlets, overdue };
    return [act];
  }
  return [];
}

export function farewellOf({
  peer: node,
  peerIncarnation: incarnation,
  heard,
  contactAt,
  peerStillHolds: holds,
}: PairFacts): Farewell {
  const saidAt = heard?.report?.farewell === true ? heard.at : null;
  const saidBy = heard?.incarnation ?? NEVER_SEEN;
  return { node, incarnation, saidBy, saidAt, contactAt, holds };
}

export function shotActs(pair: Pair, facts: PairFacts, now: Millis): PairAct[] {
  const verdict = judgeShotNow(pair, facts, now);
  if (!verdict.ok) return [];
  const turn = turnOf(pair, facts, now);
  if (!turn.mine) return [];
  const length = lengthOf(turnFactsOf(facts));
  const tested = facts.levels.findIndex((all) => pair.underTest?.every((each) => includes(all, each)));
  const plans = plansOf(facts).filter(
    (_, level) => (tested < 0 || level === tested) && mayRepeat(pair.overdue.get(level), length, now),
  );
  const step = nextStep(facts.peer, plans, pair.results);
  if (step.type === "run") {
    const outlets = facts.levels.flat().filter((each) => step.devices.includes(keyOf(each)));
    pair.bystanders = likelyBystanders(facts);
    expose(pair, exposedAt(facts, now), facts, now);
    pair.fired = [...pair.fired.filter((each) => !includes(outlets, each)), ...outlets];
    return [power(pair, "off", outlets, turn.at)];
  }
  // All device levels failed. Start again at the first, up to the shot limit.
  if (step.type === "failed") pair.results.clear();
  return [];
}

/** A change of the voters has overtaken the shot. This node cannot go solo now, and needs the peer's vote (F9). */
export function recallActs(pair: Pair, maySwitchOn: boolean): PairAct[] {
  const { fired, underway, staysOff } = pair;
  if (fired.length === 0 || underway !== null) return [];
  pair.fired = [];
  pair.evidence = null;
  return maySwitchOn && !staysOff ? [power(pair, "on", fired, Number.MAX_SAFE_INTEGER)] : [];
}

const plansOf = ({ levels }: PairFacts) =>
  levels.map((outlets, i) => ({ level: i + 1, devices: outlets.map(keyOf) }));

/** Whether this node should shoot, apart from the turn. It shoots only if it could go solo afterwards. */
export function judgeShotNow(pair: Pair, facts: PairFacts, now: Millis): Verdict {
  const { self, peer, timing, heard, peerIncarnation, levels } = facts;
  const patient = pair.apartSince !== null && now - pair.apartSince < RETURN_GRACE_MS;
  const returns = facts.restarting && patient;
  const left = farewellEvidence(farewellOf(facts), now);
  if (levels.length === 0 && !returns) {
    const farewell = heard?.report?.farewell === true && !left.ok ? `${left.reason}, and ` : "";
    const remedy = `check that it is down, then confirm that (leasehold fence confirm ${peer})`;
    return refuse(`${farewell}no device can switch ${peer} off: ${remedy}`);
  }
  const start = judgeStart(peer, heard !== null, false, allow(""));
  if (!start.ok) return start;
  if (left.ok) return refuse(`${peer} has shut down in order, and is not shot for that`);
  if (facts.maintained)
    return refuse(
      "the cluster is under maintenance, so no node is fenced; " +
        `once ${peer} is off, run: leasehold fence confirm ${peer}`,
    );
  if (heard?.report?.farewell === true && patient)
    return refuse(`${peer} has shut down in order, and gets time to come back: ${left.reason}`);
  if (returns) return refuse(`${peer} has announced a restart: it gets time to come back`);
  if (now < (facts.shotDueUntil ?? now))
    return refuse("an operator's shot at this node may be on its way, so it holds its own fire");
  if (now < (pair.splits.earlier ?? now))
    return refuse(`a shot of ${peer} from the last split may be on its way, so this node holds its own fire`);
  if (pair.awaitsOwnReading)
    return refuse(
      `it holds its fire until its own outlets answer, because they may be swapped with those of ${peer}`,
    );
  if (mayHaveWaited(pair, facts) && now < pair.stoodStillUntil + timing.ttl)
    return refuse(
      `this daemon was paused for ${Math.round(pair.stoodStillFor)} ms, so ${peer} may hear it again`,
    );
  const unsafe = whyNoTurnIsSafe(pair, facts);
  if (unsafe !== null) {
    const remedy = pair.readsAsOff
      ? "Correct the document when both nodes run"
      : `If you have seen that ${peer} is off, run: leasehold fence confirm ${peer}`;
    return refuse(`it holds its fire: ${unsafe}. ${remedy}`);
  }
  const eligible = eligibleNow(pair, facts);
  if (!eligible.ok) return eligible;
  const pingQuorum = takeoverPingQuorum(pair, facts, missedSince(pair, facts));
  return judgeShot(
    {
      self,
      target: peer,
      targetIncarnation: peerIncarnation,
      targetHeardAt: heard?.at ?? null,
      pingQuorum,
      lateness: pair.lateness,
      ttl: timing.ttl,
      executor: self, // a split pair cannot commit an executor; turns keep the shots apart (R11)
      shots: withRecorded(pair.shots, facts.recentProofs(), now),
      limits: SHOT_LIMITS,
      shootUnseen: false,
    },
    now,
  );
}

export const turnFactsOf = (facts: PairFacts): TurnFacts & PairFacts => ({
  ...facts,
  agreed: facts.heard?.report?.race === facts.race,
  outlets: [...facts.levels, ...facts.ownLevels].flat(),
  window: Math.max(facts.arbitration.timeout, facts.timing.heartbeat),
});

/** Why a shot in any turn could cross the peer's (R11), or hit another machine unnoticed (R8). Otherwise null. */
function whyNoTurnIsSafe(pair: Pair, facts: PairFacts): string | null {
  const { peer } = facts;
  if (pair.readsAsOff) return `its own outlets read as off, so they may be swapped with those of ${peer}`;
  const away = facts.awayAndUntested?.() ?? [];
  return away.length > 0 ? describeUntested(peer, away) : whyShotsMayCross(pair, facts);
}

export function whyShotsMayCross(pair: Pair, facts: PairFacts): string | null {
  const { peer } = facts;
  const turns = turnFactsOf(facts);
  const differs = (next: TurnFacts): boolean =>
    lengthOf(next) !== lengthOf(turns) || next.isLevel4 !== turns.isLevel4;
  if (facts.unapplied?.().some((next) => differs(turnFactsOf({ ...facts, ...next }))))
    return `${peer} may have applied a change of the turns, so their shots could cross`;
  if (!hasRoom({ ...turns, starts: pair.splits.starts }))
    return `after several brief contacts ${peer} may fire at any time, so their shots could cross`;
  return null;
}

export const turnOf = (pair: Pair, facts: PairFacts, now: Millis): ReturnType<typeof turnAt> =>
  turnAt({ ...turnFactsOf(facts), starts: pair.splits.starts }, pair.apartSince ?? now, now);

export function power(
  pair: Pair,
  action: Underway["action"],
  outlets: readonly Outlet[],
  until: Millis,
): PairAct {
  pair.acts += 1;
  pair.underway = { id: pair.acts, action, outlets };
  return { type: "power", id: pair.acts, action, outlets, until };
}
