/** The events and effects of `replica.ts`, as plain values. The daemon and the simulator both use them. */

import type { StrayFinding } from "../fencing/bystanders.ts";
import type { IpTraffic } from "../fencing/ipstack.ts";
import type { PairHandover } from "../fencing/pair-handover.ts";
import type { PingHistory } from "../fencing/pingrounds.ts";
import type { PingAnswer } from "../fencing/port.ts";
import type { Certificate, Question } from "../fencing/solo.ts";
import type { Verdict } from "../fencing/types.ts";
import type {
  Configuration,
  CoreOptions,
  Entry,
  HardState,
  LogIndex,
  Message,
  Millis,
  NodeId,
  Position,
  RefusalReason,
  Role,
  SnapshotMark,
  Term,
  WriteSeq,
} from "./core/types.ts";
import type { DiskStatus, StartedStore } from "./diskcertification.ts";
import type {
  Batch,
  ClusterDocument,
  Command,
  FenceAttempt,
  GroupName,
  Handoff,
  Incarnation,
  Ledger,
  LedgerEvent,
  Outlet,
  SessionId,
  Token,
} from "./ledger/types.ts";
import type { AgeReport, Heartbeat } from "./sessions/types.ts";

/** One message on a peer stream. A reconnect may lose messages. Within one stream they stay in order. */
export type Envelope =
  /** Only an append-response has `ages` (N3). */
  | { readonly type: "raft"; readonly message: Message; readonly ages: readonly AgeReport[] }
  /** Commands for the leader of `term` (Raft rule 29); answered by `proposed`. The sender chooses `id`. */
  | {
      readonly type: "propose";
      readonly id: number;
      readonly term: Term;
      readonly commands: readonly Command[];
    }
  | {
      readonly type: "proposed";
      readonly id: number;
      readonly result:
        | { readonly ok: true; readonly index: LogIndex; readonly term: Term }
        | { readonly ok: false; readonly reason: RefusalReason };
    }
  /** For the leader of any term; answered by `kept`. The sender chooses `id`. */
  | {
      readonly type: "keep-alive";
      readonly id: number;
      readonly name: string;
      readonly owner: string;
      readonly token: Token;
    }
  | { readonly type: "kept"; readonly id: number; readonly result: KeepAliveResult }
  /**
   * A handoff: the holder has verifiably stopped and never uses this token again (S2). The replica ignores
   * it.
   */
  | ({ readonly type: "let-go" } & Handoff)
  /** Drop counters, for status only. The daemon takes them before the replica does. */
  | { readonly type: "counters"; readonly counters: readonly Counter[] }
  /** A question to another daemon, or its answer (transport/calls.ts). The replica ignores it. */
  | {
      readonly type: "call";
      readonly kind: "question" | "answer" | "failure";
      readonly id: number;
      readonly topic: string;
      readonly body: string;
    }
  /**
   * Asks a pair's leader for an eligibility certificate. `log` is the sender's last durable entry (R2, R3).
   */
  | { readonly type: "question"; readonly question: Question; readonly log: Position }
  | { readonly type: "certificate"; readonly certificate: Certificate }
  /** A piece of a snapshot, from the leader of `term`: `data` begins at `offset` of `size` bytes. */
  | {
      readonly type: "snapshot-chunk";
      readonly term: Term;
      readonly snapshot: SnapshotMark;
      readonly size: number;
      /** SHA-256 of the whole: 32 bytes. */
      readonly digest: Uint8Array;
      readonly offset: number;
      readonly data: Uint8Array;
      /** CRC-32 of `data`. */
      readonly checksum: number;
    }
  /** About the snapshot whose last entry is `index`. */
  | {
      readonly type: "snapshot-answer";
      readonly term: Term;
      readonly index: LogIndex;
      readonly result: /** Everything before `offset` is here: go on from there. */
        | { readonly type: "wanted"; readonly offset: number }
        /** Durably taken, or not needed. */
        | { readonly type: "done" }
        | { readonly type: "refused"; readonly reason: string };
    };

/** Counts the traffic that one port of a node has dropped for one reason since the start. */
export interface Counter {
  readonly where: string;
  readonly reason: string;
  readonly count: number;
  /** Milliseconds since the last drop. */
  readonly agoMs: number;
  /** The main sources, largest first. */
  readonly from: readonly { readonly address: string; readonly count: number }[];
}

/**
 * The size limit for encoded envelopes on a serial line; longer ones are lost. The line carries them, signed
 * like heartbeats, while no stream to the peer answers. So Raft can still commit a release or the survivor's
 * configuration as usual.
 */
export const SERIAL_BYTES = 4096;

/**
 * With `ok`, the owner may count `ttl` from when it sent the keep-alive (T3). With `lost`, it does not hold
 * the lease with this token. Otherwise nothing was confirmed, and it keeps its previous deadline.
 */
export type KeepAliveResult =
  | { readonly ok: true; readonly ttl: Millis }
  | { readonly ok: false; readonly lost: boolean; readonly reason: string };

/** Chooses who should hold what: pure, injected into the leader (services/placement). */
export interface Planner {
  /**
   * Commands the leader should append now, given the ledger as it would be after `first` (already validated
   * releases or an expire). Returns `first` followed by the Claims and Grants they make possible; with an empty
   * `first`: whatever the ledger as it stands calls for (vacant groups, wanted moves, failback, forgiveness).
   */
  plan(ledger: Ledger, first: readonly Command[], context: PlanContext): readonly Command[];
}
export interface PlanContext {
  /** Sessions heard by a majority at this moment: only these may be given anything. */
  readonly alive: (session: SessionId) => boolean;
  readonly term: Term;
  /** The leader's monotonic clock, only for its own timeouts (failure forgiveness, move deadlines). */
  readonly now: Millis;
}

export interface ReplicaOptions {
  readonly core: CoreOptions;
  readonly incarnation: Incarnation;
  readonly bootId: string;
  /** This process takes over from a running one, in a restart in place. Default: false. */
  readonly continues?: boolean;
  /** An earlier process has run on this store, so the peer of a pair may have missed it. Default: false. */
  readonly followsGap?: boolean;
  /** What that process knew about its pair (H6). */
  readonly pair?: PairHandover | null;
  /** The document that the first leader proposes. Its timing applies until a document is committed. */
  readonly bootstrap: ClusterDocument;
  /** Takes its place in a cluster that begins at a level with listed members (G8). */
  readonly listedBootstrap?: ClusterDocument | undefined;
  readonly planner: Planner;
  /** Seeds the core's generator (election timeouts). */
  readonly seed: number;
  /** When to replace the log by a snapshot. Default: never. */
  readonly compaction?: Compaction;
}

/** A snapshot is due when the log has grown by either bound. A restart reads up to about twice as much. */
export interface Compaction {
  readonly entries: number;
  /** Payload bytes. */
  readonly bytes: number;
  /** The least time between two snapshots, unless the log grows to 16 times a bound. */
  readonly pause: Millis;
}

export interface ReplicaStart {
  readonly hardState: HardState;
  /** The log after `base`. */
  readonly entries: readonly Entry[];
  /** The configuration before the log. A snapshot's configuration takes precedence. */
  readonly configuration: Configuration;
  /** The newest snapshot on the disk, with its decoded ledger. */
  readonly snapshot?: { readonly mark: SnapshotMark; readonly ledger: Ledger } | null;
  readonly base?: Position;
  /** The disk that this state was read from (R13). If absent, it counts as certified. */
  readonly store?: StartedStore | null;
}

/** The newest level that a peer's process supports, as it reports when a stream connects. */
export interface Spoken {
  readonly incarnation: Incarnation;
  readonly speaks: number;
}

/** A piece of a snapshot, as it goes over a peer stream. */
export type SnapshotChunk = Extract<Envelope, { type: "snapshot-chunk" }>;

/** The result of storing a received chunk. */
export type ChunkResult =
  /** Everything before `offset` is here; there is more. */
  | { readonly type: "wanted"; readonly offset: number }
  /** The snapshot is complete, verified and durable. */
  | { readonly type: "whole"; readonly ledger: Ledger }
  | { readonly type: "refused"; readonly reason: string };

export type ReplicaEvent =
  /** `wallClock`: milliseconds since 1970, copied into batches for people, never decided on. */
  | { readonly type: "tick"; readonly wallClock: number }
  | { readonly type: "envelope"; readonly from: NodeId; readonly envelope: Envelope }
  /** Authentic, of this cluster, not replayed; of any path. */
  | { readonly type: "heartbeat"; readonly heartbeat: Heartbeat }
  | { readonly type: "spoke"; readonly from: NodeId; readonly spoken: Spoken }
  | { readonly type: "written"; readonly seq: WriteSeq }
  /** A local proposal, from the holder or the API. Answered once by `outcome`, when applied or lost. */
  | { readonly type: "propose"; readonly id: number; readonly commands: readonly Command[] }
  /** The caller chooses `id`, which must not be negative. */
  | { readonly type: "read"; readonly id: number }
  /** An application's keep-alive; answered once by `kept`, by this node or by the leader through it. */
  | {
      readonly type: "keep-alive";
      readonly id: number;
      readonly name: string;
      readonly owner: string;
      readonly token: Token;
    }
  | { readonly type: "transfer"; readonly to: NodeId }
  /** The answer to `probe`. */
  | { readonly type: "probed"; readonly answers: readonly PingAnswer[] }
  /** The answer to `listen`, by the daemon's clock; null if unknown. */
  | { readonly type: "listened"; readonly heard: Omit<IpTraffic, "at"> | null }
  /**
   * The answer to `power`, once. `attempts` in order. `askedAt`: by the daemon's clock, when the first of the status
   * queries that read "off" was sent; null: not every outlet was read as off.
   */
  | {
      readonly type: "powered";
      readonly id: number;
      readonly attempts: readonly FenceAttempt[];
      readonly askedAt: Millis | null;
    }
  /** An operator typed `typed` to confirm that `node` is off; answered by `outcome`. */
  | {
      readonly type: "confirm-stop";
      readonly id: number;
      readonly node: NodeId;
      readonly typed: string;
      readonly by: string;
      /** As in a command. */
      readonly askedWith?: string;
    }
  /** The daemon has stopped and released everything. Sends the farewell; no other event may follow. */
  | { readonly type: "farewell" }
  /** Sends an extra heartbeat, so that the next echo confirms this moment instead of an earlier one. */
  | { readonly type: "beat" }
  /** Replaces a long log by a snapshot now, because the next process has little time to read it. */
  | { readonly type: "shorten-log" }
  /**
   * The clock jumped, as after a suspend, which voids eligibility certificates (T1, R7). The replica detects
   * a late tick by itself.
   */
  | { readonly type: "clock-gap" }
  /** The only founder has listened for existing members and heard none (R13.3). */
  | { readonly type: "listened-alone" }
  /** The answer to `admit`: it is durable. */
  | { readonly type: "admitted" }
  /** The answer to `save-snapshot`: it is durable and the current one, or (false) it is not. */
  | { readonly type: "snapshot-saved"; readonly index: LogIndex; readonly ok: boolean }
  /** The answer to `read-snapshot`; `chunk` null: it cannot be read, `reason` says why. */
  | {
      readonly type: "snapshot-read";
      readonly stream: number;
      readonly chunk: Omit<SnapshotChunk, "type" | "term"> | null;
      readonly reason: string;
    }
  /** The answer to `take-chunk`. */
  | {
      readonly type: "chunk-taken";
      readonly from: NodeId;
      readonly term: Term;
      readonly mark: SnapshotMark;
      readonly result: ChunkResult;
    };

export type ReplicaEffect =
  /** Same contract as the core's `write`. */
  | {
      readonly type: "write";
      readonly seq: WriteSeq;
      readonly hardState: HardState | null;
      readonly entries: readonly Entry[];
    }
  /** Save this immutable ledger with this mark, independently of other writes; answer `snapshot-saved`. */
  | { readonly type: "save-snapshot"; readonly mark: SnapshotMark; readonly ledger: Ledger }
  /** Drop the log up to `through`, in order with the writes; unanswered. */
  | { readonly type: "compact"; readonly through: LogIndex }
  /**
   * Read a chunk at `offset`; answer `snapshot-read`. The first read binds `stream` to the current snapshot
   * until `close-snapshot`.
   */
  | { readonly type: "read-snapshot"; readonly stream: number; readonly offset: number }
  | { readonly type: "close-snapshot"; readonly stream: number }
  /** Verify and store the chunk; answer `chunk-taken`. The snapshot has no effect until it is complete. */
  | { readonly type: "take-chunk"; readonly from: NodeId; readonly chunk: SnapshotChunk }
  /** Replace the stored state and log by the received snapshot with this mark; answer `written`. */
  | {
      readonly type: "install-snapshot";
      readonly seq: WriteSeq;
      readonly hardState: HardState;
      readonly snapshot: SnapshotMark;
    }
  /** The received snapshot with this index is not needed. */
  | { readonly type: "discard-snapshot"; readonly index: LogIndex }
  /** A snapshot has replaced the ledger. No `applied` effects come for the entries up to `index`. */
  | { readonly type: "restored"; readonly index: LogIndex }
  /** Record this incarnation as certified, in order with the writes; answer `admitted` (R13.2 to R13.4). */
  | { readonly type: "admit"; readonly incarnation: Incarnation }
  /** The certification of this node's disk has changed (R13). */
  | { readonly type: "vouched"; readonly vouched: DiskStatus }
  | { readonly type: "send"; readonly to: NodeId; readonly envelope: Envelope }
  /** Sign and send to these nodes on every path, now. */
  | { readonly type: "beat"; readonly to: readonly NodeId[]; readonly heartbeat: Heartbeat }
  /** An entry was applied; `events` in order of its commands. `batch` null: a no-op or configuration. */
  | {
      readonly type: "applied";
      readonly index: LogIndex;
      readonly term: Term;
      readonly batch: Batch | null;
      readonly events: readonly LedgerEvent[];
    }
  /**
   * How long this node may serve what its ledger says it holds: until `validUntil` on the clock of `now`
   * (-Infinity: not at all). Emitted whenever it changes. The session is the one leases must name.
   */
  | {
      readonly type: "session";
      readonly session: SessionId;
      readonly validUntil: Millis;
      /** The node is in jeopardy, beyond the session's own deadline, and must start nothing new. */
      readonly beyond: boolean;
    }
  | {
      readonly type: "outcome";
      readonly id: number;
      readonly result:
        | { readonly ok: true; readonly index: LogIndex; readonly events: readonly LedgerEvent[] }
        | { readonly ok: false; readonly reason: string };
    }
  | { readonly type: "kept"; readonly id: number; readonly result: KeepAliveResult }
  | { readonly type: "read-ready"; readonly id: number; readonly index: LogIndex }
  | { readonly type: "read-refused"; readonly id: number; readonly reason: "not-leader" }
  | {
      readonly type: "role";
      readonly role: Role;
      readonly term: Term;
      readonly leader: NodeId | null;
      readonly why: string;
    }
  /** Two nodes: probe each target once, now; answer `probed`. One round at a time. */
  | { readonly type: "probe"; readonly targets: readonly string[]; readonly timeout: Millis }
  /**
   * Two nodes: report the IP traffic since the last `listen` (R10a); answer `listened`. With `anew`, ignore
   * all traffic before this moment.
   */
  | { readonly type: "listen"; readonly peer: NodeId; readonly anew: boolean }
  /**
   * Two nodes: act on these outlets in parallel; answer `powered` within twice the devices' timeouts. An
   * "off" is verified by an independent query. The daemon syncs it to the journal first, and then checks that
   * `until` has not passed on the clock of `now` (T4).
   */
  | {
      readonly type: "power";
      readonly id: number;
      readonly node: NodeId;
      readonly action: "off" | "status" | "on";
      readonly outlets: readonly Outlet[];
      readonly until: Millis;
    }
  | StrayFinding
  /** Two nodes: the state of the pair has changed. */
  | { readonly type: "arbitration"; readonly state: ArbitrationState }
  /** A message for the log. */
  | {
      readonly type: "note";
      readonly level: "info" | "warn";
      readonly text: string;
      readonly about: GroupName | NodeId | null;
    };

/** The state of a pair as this node sees it, for status and for the holder. */
export interface ArbitrationState {
  /**
   * - off: there is no pair, or no arbitration.
   * - together: the nodes are in contact.
   * - waiting: the peer has not been heard since this node started.
   * - apart: the peer is silent, or does not hear this node.
   * - alone: this node is solo.
   */
  readonly phase: "off" | "together" | "waiting" | "apart" | "alone";
  readonly peer: NodeId | null;
  /** One sentence: what this node does or waits for. */
  readonly doing: string;
  /** One sentence for each problem, for as long as it lasts. */
  readonly warnings: readonly string[];
  /** Whether this node has a ping quorum. */
  readonly pingQuorum: Verdict;
  /** Whether this node's log is up to date enough to go solo. */
  readonly eligible: Verdict;
  /** What this node's rounds of pings have shown so far. */
  readonly pings: PingHistory;
  /** The score of the newest ping round; null before the first has ended. */
  readonly ownScore: number | null;
  readonly peersScore: number | null;
  /** The node may serve beyond its session, because its grants accept only hard proofs (jeopardy). */
  readonly mayServeOn: boolean;
  /** When this node fires next, if nothing changes. Null if it will not, or cannot tell when. */
  readonly nextShotAt: Millis | null;
}
