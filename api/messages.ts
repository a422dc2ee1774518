/** The API's messages as plain objects. proto/leasehold/v1/api.proto documents the fields. */

export interface StatusReply {
  readonly cluster: string;
  readonly node: string;
  readonly role: string;
  readonly term: number;
  readonly leader: string;
  readonly commit: number;
  readonly applied: number;
  readonly revision: number;
  readonly disk: string;
  readonly warnings: readonly string[];
  readonly members: readonly {
    readonly name: string;
    readonly voter: boolean;
    readonly alive: boolean;
    readonly silenceMs: readonly number[];
    readonly paths?: readonly Path[];
    readonly noStream?: boolean;
    readonly session: string;
    readonly ready: boolean;
    readonly reason: string;
    readonly standby: string;
    readonly disk: string;
    readonly role: string;
    readonly cards: readonly {
      readonly name: string;
      readonly up: boolean;
      readonly reason?: string;
      readonly isStandby?: boolean;
      readonly standby?: string;
      readonly switched?: boolean;
    }[];
  }[];
  readonly groups: readonly {
    readonly name: string;
    readonly address: string;
    readonly holder: string;
    readonly state: string;
    readonly token: string;
    readonly reason: string;
    readonly proof: string;
    readonly movingTo: string;
    readonly local: string;
    readonly parts: readonly {
      readonly name: string;
      readonly type: string;
      readonly what: string;
      readonly state: string;
      readonly check: string;
    }[];
    readonly stopped: string;
    readonly maintained: string;
    readonly trouble: string;
    readonly includes?: readonly string[];
  }[];
  readonly session: {
    readonly incarnation: number;
    readonly number: number;
    readonly validForMs: number;
    readonly gate: string;
  };
  readonly dropped: readonly Dropped[];
  /** Failover readiness. Null if the daemon is too old to report it. */
  readonly outlook: Outlook | null;
  /** Null unless the node belongs to a pair. */
  readonly pair: Pair | null;
  readonly upgrade: Upgrade | null;
}
export interface Path {
  readonly address: string;
  readonly state: string;
  readonly mode: string;
  readonly delayMs: number;
}
export interface Upgrade {
  readonly level: number;
  readonly next: number;
  readonly heldBackBy: readonly {
    readonly node: string;
    readonly speaks: number;
    readonly forMs: number;
  }[];
  readonly dueInMs: number;
}
export interface Outlook {
  readonly survives: boolean;
  readonly sentence: string;
  readonly findings: readonly { readonly level: string; readonly text: string }[];
}
export interface Pair {
  readonly phase: string;
  readonly peer: string;
  readonly doing: string;
  readonly ownScore: number;
  readonly peersScore: number;
  readonly targets: readonly {
    readonly address: string;
    readonly answeredAgoMs: number;
    readonly probes: number;
    readonly answers: number;
  }[];
  /** Oldest first. */
  readonly rounds: readonly { readonly agoMs: number; readonly own: number; readonly peers: number }[];
  readonly gate: boolean;
  readonly gateReason: string;
  readonly eligible: boolean;
  readonly eligibleReason: string;
}
export interface Dropped {
  readonly where: string;
  readonly reason: string;
  readonly count: number;
  readonly agoMs: number;
  readonly from: readonly { readonly address: string; readonly count: number }[];
  /** The node that dropped the traffic. */
  readonly node: string;
}
export interface MoveRequest {
  readonly group: string;
  readonly to: string;
  readonly requestId: string;
  readonly by?: string;
}
export interface MoveProgress {
  readonly requestId: string;
  readonly stage: "wanted" | "released" | "granted" | "running" | "refused";
  readonly text: string;
  readonly done: boolean;
  readonly ok: boolean;
}
export interface LogReply {
  readonly decisions: readonly {
    readonly index: number;
    readonly term: number;
    readonly at: number;
    readonly text: string;
    readonly type: string;
  }[];
}

export type Empty = Record<string, never>;

export interface ApplyRequest {
  readonly yaml: string;
  readonly file: string;
  readonly dryRun: boolean;
  readonly baseRevision: number;
  readonly by: string;
  readonly note: string;
  /** Change a group's resources although a node that is heard reports one as active without a lease. */
  readonly force?: boolean;
}
export interface Problem {
  /** 0 if the problem concerns the whole document. */
  readonly line: number;
  readonly field: string;
  readonly text: string;
}
export interface ApplyReply {
  readonly ok: boolean;
  readonly problems: readonly Problem[];
  readonly changes: readonly string[];
  readonly warnings: readonly string[];
  /** In force after the call. */
  readonly revision: number;
}
export interface GetDocumentReply {
  readonly yaml: string;
  readonly revision: number;
}
export interface HistoryReply {
  readonly revisions: readonly {
    readonly revision: number;
    readonly at: number;
    readonly by: string;
    readonly note: string;
    readonly changes: readonly string[];
  }[];
}
export interface RollbackRequest {
  readonly revision: number;
  readonly by: string;
  readonly dryRun: boolean;
  /** Refuse unless this revision is in force; 0 or absent for any. The first release ignores it. */
  readonly baseRevision?: number;
  /** As in `ApplyRequest`. */
  readonly force?: boolean;
}

export interface ConfirmStopRequest {
  readonly node: string;
  readonly typed: string;
  readonly requestId: string;
  readonly by: string;
}
export interface RotateKeysRequest {
  readonly requestId: string;
  readonly by: string;
}
export interface FinishUpgradeRequest {
  readonly requestId: string;
  readonly by: string;
}
export interface NodeWish {
  readonly node: string;
  readonly requestId: string;
  readonly by: string;
  /** For a restart: if it may interrupt a group, it is not begun. The last step then has the stage `wanted`. */
  readonly unattended?: boolean;
}
export interface GroupWish {
  readonly group: string;
  readonly requestId: string;
  readonly by: string;
  /** Only for a start: the operator's word that a refused member has left no work up to this token (G14). */
  readonly endsRefusalOf?: string;
}
export interface ChangeNodesRequest {
  readonly action: "add" | "remove" | "promote" | "demote" | "replace" | "readmit" | "address";
  readonly node: string;
  /** The new node's IP addresses, one for each path. */
  readonly addresses: readonly string[];
  /** For `replace`: the node that replaces `node`. */
  readonly other: string;
  /** For `add`: the node gets the log and does not vote. */
  readonly learner: boolean;
  readonly requestId: string;
  readonly by: string;
  readonly witness?: boolean;
}
export interface MaintainRequest {
  /** Empty: all groups. */
  readonly group: string;
  readonly on: boolean;
  readonly by: string;
}
export interface Progress {
  readonly requestId: string;
  readonly stage: "wanted" | "moving" | "stopped" | "started" | "handing-over" | "done" | "refused";
  readonly text: string;
  readonly done: boolean;
  readonly ok: boolean;
}
export interface ExplainReply {
  readonly group: string;
  readonly lines: readonly string[];
  readonly candidates: readonly {
    readonly node: string;
    readonly eligible: boolean;
    readonly reason: string;
  }[];
  readonly decisions: LogReply["decisions"];
}

export interface AcquireRequest {
  readonly name: string;
  readonly owner: string;
  readonly ttlMs: number;
  readonly waitMs: number;
  readonly note: string;
  readonly needsLeader?: boolean;
  /** Not on the wire: the API adds the name of the client's key. */
  readonly by?: string;
  /** Nor is this: its certificate, as NAME/SERIAL. */
  readonly key?: string;
}
export interface AcquireReply {
  readonly acquired: boolean;
  /** Decimal. */
  readonly token: string;
  readonly ttlMs: number;
  readonly heldBy: string;
}
export interface KeepAliveRequest {
  readonly name: string;
  readonly owner: string;
  readonly token: string;
  readonly beat: number;
}
export interface KeepAliveReply {
  readonly name: string;
  readonly beat: number;
  readonly held: boolean;
  readonly ttlMs: number;
  readonly reason: string;
}
export interface ReleaseRequest {
  readonly name: string;
  readonly owner: string;
  readonly token: string;
  /** Not on the wire: the API adds this for a revoked key, which may release only its own leases. */
  readonly revoked?: { readonly key: string; readonly why: string };
}
export interface ReleaseReply {
  readonly released: boolean;
  readonly reason: string;
}
export interface LeaseCall {
  readonly id: number;
  readonly acquire?: AcquireRequest | null;
  readonly release?: ReleaseRequest | null;
  readonly keepAlive?: KeepAliveRequest | null;
  readonly cancel?: boolean;
}
export interface LeaseAnswer {
  readonly id: number;
  readonly acquire?: AcquireReply | null;
  readonly release?: ReleaseReply | null;
  readonly keepAlive?: KeepAliveReply | null;
  /** The gRPC status of a call that has failed. */
  readonly code?: number;
  readonly details?: string;
}
export interface LeaseState {
  readonly name: string;
  readonly held: boolean;
  readonly token: string;
  readonly note: string;
  /** `all` names no lease. It ends the initial list in a watch of all leases. */
  readonly event: "held" | "released" | "lapsed" | "all";
}
