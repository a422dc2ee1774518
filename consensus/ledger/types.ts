/**
 * The replicated state. The ledger reads no clock. Dates for display arrive as `at` in a batch, and no
 * decision depends on them (T1, T2).
 */

import type { LogIndex, Millis, NodeId, Term } from "../core/types.ts";
import type { ActiveRecord } from "./activemembers.ts";
import type { Cause } from "./causes.ts";
import type {
  AppLease,
  FenceAttempt,
  GroupState,
  InterfaceFact,
  KnownDisk,
  Proof,
  Readiness,
  StopKind,
} from "./commands.ts";
import type { DecidedEvent } from "./events.ts";
import type { GroupName, Incarnation, SessionId, Token } from "./ids.ts";
import type { KeyRecord } from "./keys.ts";
import type { OutletRecord } from "./outlets.ts";
import type { ReadingRecord } from "./readings.ts";
import type { ShotRecord } from "./shots.ts";
import type { ClusterDocument, ProofKind, WatchdogSpec } from "./spec.ts";
import type { MountsRecord } from "./ties.ts";

export * from "./checks.ts";
export * from "./commands.ts";
export * from "./events.ts";
export * from "./ids.ts";
export * from "./spec.ts";

export interface SessionRecord {
  readonly id: SessionId;
  readonly bootId: string;
  readonly openedAt: LogIndex;
  readonly ready: Readiness | null;
  /** The open Suspect on this session, if any: its entry's index and term (N7). */
  readonly suspect: { readonly index: LogIndex; readonly term: Term; readonly reason: string } | null;
  /** The groups whose new members no probe of it has cleared yet (X3). Only from level 4 on, and never empty. */
  readonly owed?: readonly GroupName[];
}

/** The session that a Promise names as the next holder. */
export interface PlannedSuccessor {
  readonly session: SessionId;
  /** The token of the Promise's entry, which is greater than the holder's. */
  readonly token: Token;
  readonly reason: string;
  /** The proofs that can show that this successor has stopped (N10). */
  readonly accepts: readonly ProofKind[];
  /** Its session has ended and nothing proves that it has stopped (S4). */
  readonly lost: boolean;
}

export interface Lease {
  readonly group: GroupName;
  /**
   * - held: `holder` has the lease.
   * - vacant: the previous holder has stopped, and `stopped` is the proof.
   * - orphaned: the holder's session ended without a sufficient proof, so no node may take the group.
   */
  readonly state: "held" | "vacant" | "orphaned";
  /** The token of the newest grant. A Release does not reset it. */
  readonly token: Token;
  /** The holder when held; the last holder otherwise; null when never granted. */
  readonly holder: SessionId | null;
  /** Why the newest grant went to its holder. */
  readonly reason: string;
  /** The proofs that can end the newest grant (N10). Absent in older ledgers: the document's apply. */
  readonly accepts?: readonly ProofKind[];
  /** The proof the newest grant rested on. */
  readonly grantedOn: Proof | null;
  /** When vacant: the proof that the last holder stopped. */
  readonly stopped: Proof | null;
  readonly claim: { readonly successor: SessionId; readonly index: LogIndex; readonly reason: string } | null;
  /**
   * Every address and disk that the group has had since the newest grant. The holder may use each until it is
   * proven to have stopped, so none may go to another group.
   */
  readonly mayAnswer: readonly string[];
  /** The disks that the group's names stand for, from their first mounts on (X10). Only from level 4 on. */
  readonly disks?: readonly KnownDisk[];
  readonly move: { readonly to: NodeId; readonly requestId: string } | null;
  /** The planned successor. It may serve as soon as it receives the handoff (S1 to S6). */
  readonly heir: PlannedSuccessor | null;
  /** A successor was planned under this token, so the lease cannot be adopted (S5). */
  readonly promised: boolean;
  readonly lastMoveRequest: string | null;
  readonly report: {
    readonly state: GroupState;
    readonly reason: string;
    /** The group runs but fails its checks. */
    readonly failing?: true;
    readonly cause?: Cause;
  } | null;
  /** Nodes on which this group failed, with the token of that attempt. */
  readonly failures: ReadonlyMap<NodeId, Token>;
  /** Those of them whose failure the leader never forgives, because a member was refused there (G14). */
  readonly refusedOn?: readonly NodeId[];
  /** The last node on which the disks were free since the newest grant (X11). */
  readonly freedOn?: NodeId | undefined;
}

/** One applied version of the document. */
export interface Revision {
  readonly revision: number;
  readonly index: LogIndex;
  readonly at: number;
  readonly by: string;
  readonly note: string;
  readonly document: ClusterDocument;
}

/** Mutated only by `apply` and `replaceLedger`; readers treat it as a value. */
export interface Ledger {
  epoch: number;
  /** The level in force (levels.ts): by which rules an entry is applied, and what may be sent and stored. */
  level: number;
  revision: number;
  document: ClusterDocument | null;
  /** The newest revisions, oldest first, the one in force last; for `history` and `rollback`. */
  readonly revisions: Revision[];
  /** TTL and rho of every revision that a live session may use. They determine the largest W (N1). */
  readonly timings: { readonly revision: number; readonly ttl: Millis; readonly rho: number }[];
  /** Nodes on standby, each with the operator who asked. */
  readonly standby: Map<NodeId, string>;
  /** Stopped groups, each with the operator who asked. */
  readonly stopped: Map<GroupName, string>;
  /** Groups under maintenance, each with the operator who asked. The key null means all groups. */
  readonly maintained: Map<GroupName | null, string>;
  /** The interfaces that each node last reported. */
  readonly cards: Map<NodeId, readonly InterfaceFact[]>;
  readonly appLeases: Map<string, AppLease>;
  /** Each node's newest restart request. It is done once the node has a newer incarnation. */
  readonly restarts: Map<NodeId, { readonly requestId: string; readonly session: SessionId }>;
  /** Live sessions by sessionKey. A node's newest is current. Older ones stay while they hold leases. */
  readonly sessions: Map<string, SessionRecord>;
  /** Per node: the newest session that has ended; it and all older ones are never echoed again (N5). */
  readonly ended: Map<NodeId, SessionId>;
  readonly leases: Map<GroupName, Lease>;
  /** The names of removed nodes, which are never reused (Raft rule 35). */
  readonly retired: Set<NodeId>;
  /** The store and incarnation with which each node was last admitted (R13.5). */
  readonly stores: Map<NodeId, StoreFact>;
  /** The newest proven stops, oldest first. They give the devices' times (R11) and prevent repeated shots. */
  readonly stops: StopRecord[];
  /** What each node has last recorded about its watchdog (F6). */
  readonly watchdogs: Map<NodeId, WatchdogRecord>;
  /** The nodes that may be off, or about to go off, by a shot (F8). */
  readonly shots: Map<NodeId, ShotRecord>;
  /** What is known of outlets (F10). The list is replaced, never changed. */
  outlets: readonly OutletRecord[];
  /** Of each node's newest boot (F11). The list is replaced, never changed. */
  readings: readonly ReadingRecord[];
  /** In snapshots from level 4 on (X3). The list is replaced, never changed. */
  active: readonly ActiveRecord[];
  /** The disks that no member names, by node (X12). The list is replaced, never changed. */
  mounts: readonly MountsRecord[];
  applied: LogIndex;
  appliedTerm: Term;
  /** The newest decisions, oldest first, bounded; for `leasehold log` and `explain`. */
  readonly history: Decision[];
  /** The clients' keys. Absent until there is one. The list is replaced, never changed. */
  keys?: readonly KeyRecord[];
}

export interface WatchdogRecord {
  readonly incarnation: Incarnation;
  readonly index: LogIndex;
  /** With the timeout that the device has confirmed. Null: the node may have disarmed it. */
  readonly armed: WatchdogSpec | null;
}

export interface StopRecord {
  readonly index: LogIndex;
  readonly at: number;
  readonly node: NodeId;
  readonly incarnation: Incarnation;
  readonly kind: StopKind;
  readonly by: NodeId;
  readonly evidence: string;
  readonly attempts: readonly FenceAttempt[];
}

/** The cluster's record of a store: its generation and its newest admitted incarnation (R13.5). */
export interface StoreFact {
  readonly generation: string;
  /** 0 after `readmit`, until an incarnation is admitted. */
  readonly incarnation: Incarnation;
  /** The entry that recorded this. */
  readonly index: LogIndex;
  /** From level 4 on: all sessions of the node from this incarnation on were on this store. */
  readonly since?: Incarnation;
}

export interface Decision {
  readonly index: LogIndex;
  readonly term: Term;
  readonly at: number;
  /** The sentence from `describe`. It is replicated state, like the other fields. */
  readonly text: string;
  readonly event: DecidedEvent;
}
