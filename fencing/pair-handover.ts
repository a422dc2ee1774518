/**
 * What a node of a pair passes to its next process in a restart in place (H6). With it, the next process can take
 * over from a peer that fails during the gap.
 */
import type { LogIndex, Millis, NodeId } from "../consensus/core/types.ts";
import type { Incarnation } from "../consensus/ledger/types.ts";
import type { Heartbeat } from "../consensus/sessions/types.ts";
import type { Exposure } from "./pairbystanders.ts";
import type { PairFacts } from "./pairfacts.ts";
import { eligibleNow, type Pair, phaseOf } from "./pairstate.ts";
import { FROZEN_MS, isPair } from "./solo.ts";
import type { Splits } from "./splits.ts";

/**
 * Every daemon that speaks this level keeps the grace of H5 until the next process has a session, and lets it hear a
 * farewell. Below it, the next process claims to hear its peer, and nothing is handed over.
 */
export const PAIR_HANDOVER_FROM = 4;

/** Its times are on the machine's boot-time clock. */
export interface PairHandover {
  readonly at: Millis;
  /** The process that was eligible, and the end of the log on its disk. */
  readonly incarnation: Incarnation;
  readonly durableIndex: LogIndex;
  readonly peer: NodeId;
  readonly heard: NonNullable<PairFacts["heard"]>;
  readonly contactAt: Millis | null;
  /** When the pair is split unless the peer is heard again. The turns count from then (R11). */
  readonly splitAt: Millis;
  /** Only while a shot of the peer may be on its way: until when, from this split and from an earlier one (R11). */
  readonly splits?: Pick<Splits, "current" | "earlier">;
  readonly exposure?: Exposure;
}

/** Null unless this process could go solo, and its peer could not during the gap. */
export function handOverPair(
  pair: Pair,
  facts: PairFacts,
  durableIndex: LogIndex,
  now: Millis,
): PairHandover | null {
  const { incarnation, peer, heard, contactAt, timing } = facts;
  const phase = phaseOf(pair, facts, now);
  if (heard === null || (phase !== "together" && phase !== "apart")) return null;
  if (!eligibleNow(pair, facts).ok) return null;
  // The peer may go solo on silence alone, and say so while no process listens.
  if (facts.arbitration.acceptNonTransitiveRisk) return null;
  const splitAt = pair.apartSince ?? heard.at + timing.suspectAfter;
  const { exposure } = pair;
  const handover = {
    at: now,
    incarnation,
    durableIndex,
    peer,
    heard,
    contactAt,
    splitAt,
    ...(exposure && { exposure }),
  };
  const { current, earlier } = pair.splits;
  return phase === "apart" || now < (earlier ?? now)
    ? { ...handover, splits: { current, earlier } }
    : handover;
}

/** The store as the next process has found it. */
export interface FoundStore extends Pick<PairFacts, "placed" | "commit"> {
  /** The newest incarnation that was certified on it. */
  readonly vetted: number;
  readonly lastIndex: LogIndex;
}

/** Whether the next process is as up to date as the previous one. The gap counts as a stall (R7). */
export function inheritsEligibility(handed: PairHandover, store: FoundStore, now: Millis): boolean {
  const { configuration, index } = store.placed;
  return (
    now - handed.at <= FROZEN_MS &&
    store.vetted === handed.incarnation &&
    store.lastIndex >= handed.durableIndex &&
    index <= store.commit &&
    isPair(configuration) &&
    configuration.voters.includes(handed.peer)
  );
}

/**
 * What a process knows of a peer that has not heard it. A heartbeat is no replay if it continues those that the
 * previous process has heard.
 */
export function lastHeard(
  { heard }: PairHandover,
  unproven: { readonly heartbeat: Heartbeat; readonly at: Millis } | null,
): PairHandover["heard"] {
  if (unproven === null) return heard;
  const { incarnation, seq, arbitration: report = null } = unproven.heartbeat;
  const continues = incarnation === heard.incarnation && seq > heard.seq;
  return continues ? { at: unproven.at, incarnation, hearsUs: false, seq, report } : heard;
}

/**
 * Whether a process takes the pair as split, after it has listened since its first heartbeat (T5). Once the peer has
 * answered, this process reports it as heard, and the peer may count the turns from then (R11).
 */
export const findsSplit = (
  handed: PairHandover,
  { peer, heard, timing }: Pick<PairFacts, "peer" | "heard" | "timing">,
  firstBeatAt: Millis,
  now: Millis,
): boolean => peer === handed.peer && heard === null && now - firstBeatAt >= timing.suspectAfter + timing.ttl;
