/**
 * The state that a node of a pair keeps, and read-only queries on it: phase, ping quorum, eligibility and
 * proof.
 */
import type { Millis } from "../consensus/core/types.ts";
import type { FenceAttempt, Incarnation, Outlet, ProofKind, StopKind } from "../consensus/ledger/types.ts";
import { EVEN, judgePingQuorum, judgeTakeover, score } from "./arbitration.ts";
import { type Bystander, describeStray } from "./bystanders.ts";
import { judgeProof } from "./evidence.ts";
import type { IpTraffic } from "./ipstack.ts";
import { judgeRisk, RISK_SENTENCE } from "./jeopardy.ts";
import type { Inquiry } from "./lostproof.ts";
import type { Overdue } from "./overdue.ts";
import { type Exposure, missingBystanders } from "./pairbystanders.ts";
import type { PairFacts, PairPhase } from "./pairfacts.ts";
import { historyOf, type PingHistory, pingFindings, pingTargets } from "./pingrounds.ts";
import type { Shot } from "./policy.ts";
import {
  type Eligibility,
  isPair,
  judgeEligibility,
  judgeSolo,
  type Question,
  SOLO_PROOFS,
  type Survivor,
} from "./solo.ts";
import { NO_SPLITS, type Splits } from "./splits.ts";
import { type Evidence, refuse, type Verdict } from "./types.ts";

export interface Underway {
  readonly id: number;
  readonly action: "off" | "status" | "on";
  readonly outlets: readonly Outlet[];
  /** Set if the query belongs to an `Inquiry`: the incarnation that it is about. */
  readonly about?: Incarnation;
  /** Set if the query follows a failed shot. */
  readonly overdue?: Overdue;
}

/** Mutable. `pair.ts` and `surrender.ts` update it. */
export interface Pair {
  pings: PingHistory;
  /** When the round under way began. */
  probing: Millis | null;
  rounds: number;
  comparison: { readonly own: typeof EVEN; readonly peers: typeof EVEN; readonly peersRound: number };
  goodSince: Millis | null;
  /** The last measurement of IP traffic (R10a); null if unknown. */
  traffic: IpTraffic | null;
  /** When a measurement was last requested; null while none is needed. */
  listening: Millis | null;
  /** Since when this node's IP stack has been judged dead without a break (R10a). */
  stackSince: Millis | null;
  eligibility: Eligibility | null;
  open: { readonly question: Question; readonly at: Millis } | null;
  clockGapAt: Millis | null;
  lateness: { readonly by: Millis; readonly at: Millis };
  /** The end of the last stall longer than half a TTL. Silence before it does not count. */
  stoodStillUntil: Millis;
  stoodStillFor: Millis;
  /** The end of the last round of pings that no target answered. Silence before it does not count either. */
  cutOffUntil: Millis;
  /** The two have heard each other since this process started. */
  met: boolean;
  apartSince: Millis | null;
  splits: Splits;
  evidence: Evidence | null;
  underway: Underway | null;
  readonly results: Map<string, "verified-off" | "failed">;
  /** A contact came after the status had been asked for: it is asked for once more (R1). */
  recheck: readonly Outlet[] | null;
  /** The outlets and incarnation that the last shot verified as off. A late packet does not clear it. */
  shown: { readonly outlets: readonly Outlet[]; readonly incarnation: Incarnation } | null;
  shots: Shot[];
  /** The outlets that this node has fired by, until it is solo or the peer has outlived that (F9). */
  fired: readonly Outlet[];
  /** By the index of the device level. It outlasts its split, as the shot does. */
  readonly overdue: Map<number, Overdue>;
  /** The further nodes without known outlets, as they were at the last shot of this split or else its start (F3). */
  bystanders: readonly Bystander[];
  exposure: Exposure | null;
  /** This node's own outlets have read as off in this split (R8). */
  readsAsOff: boolean;
  /** A reading of them is overdue, and may yet say so. */
  awaitsOwnReading: boolean;
  /** An operator has said in this split that the peer is off, and may be at work on it (F9). */
  staysOff: boolean;
  /** A shot by another level would give the peer the boot that these are to show. */
  underTest: readonly Outlet[] | null;
  attempts: FenceAttempt[];
  /** A proof that still has to be recorded in the ledger. */
  proven: { readonly kind: StopKind; readonly incarnation: Incarnation; readonly evidence: string } | null;
  /** Outlets to be switched on again, and tries left. Slower ones follow those. */
  toSwitchOn: {
    readonly outlets: readonly Outlet[];
    readonly until: Millis;
    tries: number;
    againAt?: Millis;
  } | null;
  inquiry: Inquiry | null;
  acts: number;
}

export const createPair = (now: Millis): Pair => ({
  pings: historyOf([]),
  probing: null,
  rounds: 0,
  comparison: { own: EVEN, peers: EVEN, peersRound: 0 },
  goodSince: null,
  traffic: null,
  listening: null,
  stackSince: null,
  eligibility: null,
  open: null,
  clockGapAt: null,
  lateness: { by: 0, at: now },
  stoodStillUntil: now,
  stoodStillFor: 0,
  cutOffUntil: Number.NEGATIVE_INFINITY,
  met: false,
  apartSince: null,
  splits: NO_SPLITS,
  evidence: null,
  underway: null,
  results: new Map(),
  recheck: null,
  shown: null,
  shots: [],
  fired: [],
  overdue: new Map(),
  bystanders: [],
  exposure: null,
  readsAsOff: false,
  awaitsOwnReading: false,
  staysOff: false,
  underTest: null,
  attempts: [],
  proven: null,
  toSwitchOn: null,
  inquiry: null,
  acts: 0,
});

/**
 * Resets the state for a new peer, because evidence about the old one does not apply (R1). Keeps this node's
 * facts about itself, and the outlets that it must still switch on.
 */
export const pairedAnew = (pair: Pair, now: Millis): Pair => ({
  ...createPair(now),
  pings: pair.pings,
  probing: pair.probing,
  rounds: pair.rounds,
  traffic: pair.traffic,
  listening: pair.listening,
  clockGapAt: pair.clockGapAt,
  lateness: pair.lateness,
  stoodStillUntil: pair.stoodStillUntil,
  stoodStillFor: pair.stoodStillFor,
  toSwitchOn: pair.toSwitchOn,
  acts: pair.acts,
});

/** The pair's current phase. */
export function phaseOf(pair: Pair, facts: PairFacts, now: Millis): PairPhase {
  const { heard, placed, self, timing } = facts;
  const { voters, outgoing } = placed.configuration;
  if (voters.length === 1 && voters[0] === self && outgoing === null) return "alone";
  if (!isPair(placed.configuration) || !voters.includes(self)) return "off"; // pairs only (R12)
  if (heard === null) return "waiting";
  if (now - heard.at < timing.suspectAfter && heard.hearsUs) return "together";
  return pair.met ? "apart" : "waiting";
}

/**
 * The ping quorum, from pings sent after the peer was last heard. Only the last `arbitration.rounds` rounds
 * count, because this node may have been cut off since. Several rounds tolerate a lost ping.
 */
export const pingQuorumOf = (pair: Pair, facts: PairFacts, since = faultSince(pair, facts)): Verdict =>
  facts.heard === null && facts.arbitration.targets.length > 0
    ? refuse(
        `this daemon has never heard ${facts.peer}: switch that on, or see leasehold recover --help if it is lost`,
      )
    : judgePingQuorum(targetsOf(pair, facts), Math.max(since, newestRounds(pair, facts)));

/** Whether the peer's newest heartbeat says that it has missed one of this node's. */
export const isMissedBy = (
  { at, heardUsAt = at }: NonNullable<PairFacts["heard"]>,
  heartbeat: Millis,
): boolean => at - heardUsAt > 1.5 * heartbeat;

/** A deaf peer is heard until the shot, and each of its heartbeats would void the round that is under way. */
function faultSince({ evidence, apartSince }: Pair, { heard, timing }: PairFacts): Millis {
  if (heard === null) return Number.POSITIVE_INFINITY;
  if (heard.hearsUs || evidence !== null) return heard.at;
  if (heard.heardUsAt === undefined) return Math.min(heard.at, apartSince ?? heard.at);
  return isMissedBy(heard, timing.heartbeat) ? heard.heardUsAt : heard.at;
}

/** A cut follows the last heartbeat by up to a period, so a shot counts only the pings after a missed one. */
export function missedSince(pair: Pair, facts: PairFacts): Millis {
  const { heard, timing } = facts;
  if (heard === null || heard.hearsUs) return faultSince(pair, facts) + 2 * timing.heartbeat;
  return faultSince(pair, facts) + (isMissedBy(heard, timing.heartbeat) ? 1.5 * timing.heartbeat : 0);
}

const newestRounds = ({ pings }: Pair, { arbitration }: PairFacts): Millis =>
  (pings.rounds.at(-arbitration.rounds)?.at ?? Number.NEGATIVE_INFINITY) - 1;

/** The same while the peer is in contact. */
export const pingQuorumInContact = (pair: Pair, facts: PairFacts): Verdict =>
  judgePingQuorum(targetsOf(pair, facts), newestRounds(pair, facts));

/** The ping quorum of the newest round, for status. */
export const newestPingQuorum = (pair: Pair, facts: PairFacts): Verdict =>
  judgePingQuorum(targetsOf(pair, facts), (pair.pings.rounds.at(-1)?.at ?? Number.POSITIVE_INFINITY) - 1);

const targetsOf = (pair: Pair, { heard }: PairFacts): ReturnType<typeof pingTargets> =>
  pingTargets(pair.pings, heard?.at ?? null, new Set(heard?.report?.reached ?? []));

const survivorOf = (pair: Pair, facts: PairFacts): Survivor => ({
  self: facts.self,
  peer: facts.peer,
  incarnation: facts.incarnation,
  eligibility: pair.eligibility,
  configuration: facts.placed,
  clockGapAt: pair.clockGapAt,
  storeCertified: facts.storeCertified,
  evidence: pair.evidence,
  peerIncarnation: facts.peerIncarnation,
});

export const eligibleNow = (pair: Pair, facts: PairFacts): Verdict =>
  judgeEligibility(survivorOf(pair, facts));

const acceptedBy = (facts: PairFacts): readonly ProofKind[] =>
  judgeRisk(facts.risk).ok ? [...SOLO_PROOFS, "released", "guard"] : [...SOLO_PROOFS, "released"];

/** The ping quorum, plus the comparison of scores unless the peer is proven off (R10). */
export function takeoverPingQuorum(pair: Pair, facts: PairFacts, since?: Millis): Verdict {
  // The peer's score predates the silence, so ours may too. One lost ping then does not cost the first turn.
  const own = score(targetsOf(pair, facts), newestRounds(pair, facts));
  const peers = facts.heard?.report?.reached.length ?? null;
  const proof = judgeProof(pair.evidence, facts.peer, facts.peerIncarnation, ["fenced", "operator"]);
  return judgeTakeover(pingQuorumOf(pair, facts, since), { own, peers }, proof.ok);
}

/** Whether this node may go solo now: immediately before the append. */
export function judgeNow(pair: Pair, facts: PairFacts): Verdict {
  const bystanders = missingBystanders(pair, facts);
  if (bystanders.length > 0) {
    const stray = describeStray({ bystanders, outlets: facts.levels.flat() }, facts.peer);
    return {
      ok: false,
      reason: `${stray}, or confirm that it is down (leasehold fence confirm ${facts.peer})`,
    };
  }
  return judgeSolo(survivorOf(pair, facts), takeoverPingQuorum(pair, facts), acceptedBy(facts));
}

/** The current warnings, for status. */
export function pairWarnings(pair: Pair, facts: PairFacts): readonly string[] {
  const risk = judgeRisk(facts.risk);
  const none = facts.levels.length === 0 && !risk.ok && facts.watchdog === null;
  return [
    ...(facts.arbitration.acceptNonTransitiveRisk ? [RISK_SENTENCE] : []),
    ...(none
      ? [`no fence device switches ${facts.peer} off, so a takeover needs an operator's confirmation`]
      : []),
    ...(pair.toSwitchOn?.tries === 0
      ? [
          `${facts.peer} was shot, and could not be switched on again: ` +
            `${pair.toSwitchOn.until > 0 ? "if five minutes of further tries fail too, " : ""}do it by hand`,
        ]
      : []),
    ...pingFindings(pair.pings),
  ];
}

/** Targets that answered in the newest round. */
export const reachedLately = ({ pings }: Pair): readonly string[] =>
  pings.targets.filter(({ lately }) => lately.at(-1) === true).map(({ name }) => name);

/**
 * Whether `arbitration.rounds` rounds have run since the peer was last heard. A holder must not consider
 * itself cut off sooner: a busy machine may lose a few pings.
 */
export const hasPingedEnough = ({ pings }: Pair, { heard, arbitration }: PairFacts): boolean =>
  (pings.rounds.at(-arbitration.rounds)?.at ?? Number.NEGATIVE_INFINITY) >
  (heard?.at ?? Number.POSITIVE_INFINITY);
