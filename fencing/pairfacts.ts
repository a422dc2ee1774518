/** The inputs and outputs of `pair.ts`. `consensus/pairdriver.ts` supplies fresh facts for each decision. */

import type { LogIndex, Millis, NodeId, PlacedConfiguration } from "../consensus/core/types.ts";
import type {
  Arbitration,
  FenceAttempt,
  FenceDeviceSpec,
  Incarnation,
  Outlet,
  StopKind,
  StopRecord,
  Timing,
} from "../consensus/ledger/types.ts";
import type { ArbitrationReport } from "../consensus/sessions/types.ts";
import type { Bystander, StrayFinding } from "./bystanders.ts";
import type { WatchdogFacts } from "./evidence.ts";
import type { RiskFacts } from "./jeopardy.ts";
import type { LeaderView, Question } from "./solo.ts";

/**
 * off: no pair, or no voter of it. waiting: the two have not heard each other since this process started.
 * apart: one of them hears the other no more. alone: this node is the only voter.
 */
export type PairPhase = "off" | "waiting" | "together" | "apart" | "alone";

export interface FurtherNode extends Bystander {
  readonly heardAt: Millis;
  /** A test speaks against it being on the peer's outlets. */
  readonly isUnlikely?: boolean;
}

export interface PairFacts {
  readonly self: NodeId;
  readonly peer: NodeId;
  readonly incarnation: Incarnation;
  readonly arbitration: Arbitration;
  readonly timing: Pick<Timing, "ttl" | "heartbeat" | "suspectAfter">;
  /** The newest incarnation of the peer that is known, by its heartbeats or by the ledger (R1). */
  readonly peerIncarnation: Incarnation;
  /** Its newest heartbeat, which proved that it hears this incarnation of ours; null: none yet. */
  readonly heard: {
    readonly at: Millis;
    /** The sender's incarnation. */
    readonly incarnation: Incarnation;
    readonly hearsUs: boolean;
    /** When the peer last heard this node, if it says so. */
    readonly heardUsAt?: Millis | undefined;
    readonly seq: number;
    readonly report: ArbitrationReport | null;
  } | null;
  /** The last contact with the peer on any path. */
  readonly contactAt: Millis | null;
  /** The newest configuration of this node's log. */
  readonly placed: PlacedConfiguration;
  readonly commit: LogIndex;
  /** Null: this node does not lead. */
  readonly leads: LeaderView | null;
  readonly leader: NodeId | null;
  /** On a leader: the start of the newest round that the peer answered in this term. Otherwise -Infinity. */
  readonly confirmedAt: Millis;
  readonly storeCertified: boolean;
  /** By the ledger: groups that each holds. */
  readonly holds: ReadonlyMap<NodeId, number>;
  /** The number of groups that the peer holds by this node's log, including unapplied entries. */
  readonly peerStillHolds: number;
  /** The peer's incarnation that held an orphaned group for which `fenced` is a proof; null if none did. */
  readonly orphanedBy: Incarnation | null;
  /** The peer's incarnations that have a session in the ledger. */
  readonly inSession?: readonly Incarnation[];
  readonly stops: readonly StopRecord[];
  /** Those of `stops` that count as recent shots at the peer (F4). */
  readonly recentProofs: () => readonly StopRecord[];
  /** `fencing.switchOn` of the document. */
  readonly switchOn: boolean;
  /** Null unless the peer has a watchdog on record (R9). */
  readonly watchdog: WatchdogFacts | null;
  /** `raceState` of this node's ledger. */
  readonly race: number;
  /** How the peer is switched off, and how this node is. */
  readonly levels: readonly (readonly Outlet[])[];
  readonly ownLevels: readonly (readonly Outlet[])[];
  readonly devices: readonly FenceDeviceSpec[];
  /** Who put this node on standby; null if it is not. */
  readonly standby: string | null;
  /** The peer cannot take groups: it is on standby, or a witness. */
  readonly peerTakesNothing: boolean;
  /** Everything is under maintenance. */
  readonly maintained: boolean;
  /** A restart of the peer's process, the one that is known, is in the log (H5). */
  readonly restarting: boolean;
  /** Until then, an operator's shot at this node may be on its way (F8). */
  readonly shotDueUntil?: Millis;
  /** The further nodes that have a session or ask for one, as they were last heard (F3). */
  readonly bystanders?: () => readonly FurtherNode[];
  /** What would decide the length of a turn, by each document that is in the log and not applied. */
  readonly unapplied?: () => Partial<
    Pick<PairFacts, "timing" | "arbitration" | "devices" | "levels" | "ownLevels" | "isLevel4">
  >[];
  /** The further nodes that have joined, are away, and may be on the peer's outlets (R8). */
  readonly awayAndUntested?: () => readonly NodeId[];
  /** As in `TurnFacts`. */
  readonly isLevel4?: boolean;
  /** The peer's guard on record, its silence as this node could have echoed it, and W (N1). */
  readonly risk: RiskFacts & {
    readonly guardOnRecord: boolean;
    readonly silentFor: Millis;
    readonly wait: Millis;
  };
  /** Returns an unpredictable integer. */
  readonly random: () => number;
}

export type PairAct =
  /** Measure the IP traffic since the last measurement. `anew`: ignore earlier traffic. */
  | { readonly type: "listen"; readonly anew: boolean }
  | { readonly type: "probe"; readonly targets: readonly string[]; readonly timeout: Millis }
  | { readonly type: "ask"; readonly question: Question }
  /** Must not start after `until` (T4). */
  | {
      readonly type: "power";
      readonly id: number;
      readonly action: "off" | "status" | "on";
      readonly outlets: readonly Outlet[];
      readonly until: Millis;
    }
  | StrayFinding
  | { readonly type: "solo"; readonly why: string }
  /** Record the proof in the ledger, once this node leads and has applied its log. */
  | {
      readonly type: "commit";
      readonly kind: StopKind;
      readonly incarnation: Incarnation;
      readonly evidence: string;
      readonly attempts: readonly FenceAttempt[];
    }
  | { readonly type: "standby"; readonly on: boolean; readonly by: string; readonly why: string };
