/** The ledger's commands, and the proofs that a holder has stopped. */

import type { LogIndex, Millis, NodeId, Term } from "../core/types.ts";
import type { Cause } from "./causes.ts";
import type { FreeDisksCommand } from "./freedisks.ts";
import type { GroupName, Incarnation, SessionId, Token } from "./ids.ts";
import type { KeyCommand } from "./keys.ts";
import type { OutletCommand } from "./outlets.ts";
import type { ReadingCommand } from "./readings.ts";
import type { ShotCommand } from "./shots.ts";
import type { ClusterDocument, WatchdogSpec } from "./spec.ts";
import type { MountsCommand } from "./ties.ts";

/** A group that a node must not be granted, because a member of it is there without a lease (R15). */
export interface Unfit {
  readonly group: GroupName;
  readonly reason: string;
  readonly cause?: Cause;
}
/** Before a holder starts a resource of the group, every live node probes it once more (X9). */
export interface ProbeRound {
  readonly group: GroupName;
  /** Never used twice. */
  readonly id: string;
}
/** What tells a disk from others on every node (X10). */
export interface DiskIdentity {
  /** Its type and UUID, such as "ext4 6f1c…". Empty if it has none. */
  readonly fileSystem: string;
  /** Such as "wwid naa.6001, partition 2". Empty if nothing names it. */
  readonly medium: string;
  /** The media that have an id: of all devices of a Btrfs, or of an external log. Sorted, and never empty. */
  readonly parts?: readonly string[];
  /**
   * Numbers that grow with each mount. Of XFS, its superblock's place in the log. Of Btrfs, its generation. Of ext2 to
   * ext4: the time of its last mount, its count of mounts, the KiB written, and the time of its last check. An
   * external journal adds the start of its UUID and the number of its oldest transaction.
   */
  readonly mounts?: string;
}
export interface KnownDisk extends DiskIdentity {
  /** As the document has it. */
  readonly name: string;
}
/** What a name means on one node. */
export interface FoundDisk extends KnownDisk {
  readonly group: GroupName;
  /** It is the group's disk: the holder has mounted it, or an operator has said so. */
  readonly chosen?: true;
}
/** Each list is absent when it would be empty. */
export interface ProbeRounds {
  /** The rounds that this node waits for as a holder. */
  readonly asked?: readonly ProbeRound[];
  /** For each group, the newest round in which this node has probed. `unfit` has the result. */
  readonly answered?: readonly ProbeRound[];
  /** What its probes have found, unless the ledger knows that disk by that name already. */
  readonly disks?: readonly FoundDisk[];
}
/** `unfit` is absent when it would be empty. */
export interface Readiness extends ProbeRounds {
  readonly revision: number;
  readonly guard: boolean;
  readonly reason: string;
  readonly unfit?: readonly Unfit[];
  /** Its daemon is shutting down, so the session is granted nothing more. */
  readonly leaving?: true;
}

/** The recorded evidence that the previous holder has stopped. */
export type Proof =
  | { readonly kind: "never-held" }
  | {
      /** The holder stopped everything in reverse order, verified, and its Release is committed. */
      readonly kind: "released";
      readonly session: SessionId;
      readonly token: Token;
      readonly index: LogIndex;
      readonly evidence: string;
      /** As in the Release. */
      readonly cause?: Cause;
      readonly revision?: number;
    }
  | {
      /** The lease ended and the holder's kernel guard was recorded as armed: its addresses are silent. */
      readonly kind: "guard";
      readonly session: SessionId;
      readonly token: Token;
      readonly suspectIndex: LogIndex;
      readonly expireIndex: LogIndex;
      readonly evidence: string;
    }
  | {
      /** The holder's incarnation, and every earlier one, is proven to have ended (`prove-stop` at `index`). */
      readonly kind: StopKind;
      readonly session: SessionId;
      readonly token: Token;
      readonly index: LogIndex;
      readonly evidence: string;
    };

/** Proofs about a whole node, by which all its sessions end at once, without Suspect and silence. */
export type StopKind = "fenced" | "watchdog" | "rebooted" | "operator";

/** One request to a fence device, and its result. */
export interface FenceAttempt {
  readonly device: string;
  readonly outlet: string;
  readonly action: "off" | "on" | "status";
  /** Until the answer or the timeout. */
  readonly duration: Millis;
  /** For off and on: the device agreed, which proves nothing (R8). For status: it answered. */
  readonly accepted: boolean;
  /** Read back by an independent query; null: this was a command, or nothing could be read. */
  readonly status: "off" | "on" | null;
}

// ---------------------------------------------------------------- commands

/** What happened to a group on its holder, as the holder reports it. */
export type GroupState = "starting" | "running" | "stopping" | "stop-failed" | "restarting";

/** An application's lease. */
export interface AppLease {
  /** 1 to 255 characters, no control characters. */
  readonly name: string;
  /** A random id of the acquisition's owner, made by its client. */
  readonly owner: string;
  readonly token: Token;
  /**
   * The owner counts it from when it *sent* its last confirmed keep-alive (T3). The leader waits the
   * corresponding W (N1).
   */
  readonly ttl: Millis;
  /** The owner's description of itself, such as "backup job on web-2". */
  readonly note: string;
  /** From level 4 on: the holder's certificate, as NAME/SERIAL. Absent for a client of the Unix socket. */
  readonly key?: string;
}

/** An interface as its node reports it. Placement uses it to find the nodes that can carry an address. */
export interface InterfaceFact {
  readonly name: string;
  readonly role: "primary";
  readonly addresses: readonly { readonly ip: string; readonly prefix: number }[];
  /** A working interface carries its addresses: this one, or its standby. */
  readonly up: boolean;
  /** Absent unless it has a standby, or has failed with its carrier on. */
  readonly polled?: PolledFact;
}

/** What the polling knows about a primary. An empty text means none. */
export interface PolledFact {
  /** "eth0 sends but receives nothing". */
  readonly fault: string;
  readonly standby: string;
  readonly standbyFault: string;
  /** Its addresses are on the standby. */
  readonly switched: boolean;
}

/** `askedWith`, from level 4 on: the certificate of the client that has asked, as NAME/SERIAL (K5). */
export type Command = Change & { readonly askedWith?: string };

type Change =
  | KeyCommand
  | {
      readonly type: "configure";
      readonly baseRevision: number;
      readonly document: ClusterDocument;
      /** Who asked and what for, for people: "root on node-1", "rollback to revision 4". */
      readonly by: string;
      readonly note: string;
    }
  /** Operator request: a node on standby releases its groups and is granted none. */
  | { readonly type: "standby"; readonly node: NodeId; readonly on: boolean; readonly by: string }
  /** Operator request: starts or stops a group. */
  | { readonly type: "want"; readonly group: GroupName; readonly running: boolean; readonly by: string }
  /** Operator request: Leasehold only observes this group (null: every group). */
  | {
      readonly type: "maintain";
      readonly group: GroupName | null;
      readonly on: boolean;
      readonly by: string;
    }
  /** Operator request: the daemon of `node` hands over to its next incarnation. */
  | { readonly type: "restart"; readonly node: NodeId; readonly requestId: string; readonly by: string }
  /** A node reports its interfaces, after it starts and when they change. */
  | { readonly type: "cards"; readonly session: SessionId; readonly cards: readonly InterfaceFact[] }
  /** Grants a free application lease. A repeat by the same owner returns the same token. */
  | {
      readonly type: "acquire";
      readonly name: string;
      readonly owner: string;
      readonly ttl: Millis;
      readonly note: string;
      /** The key that asked, if the client came over TLS. */
      readonly by?: string;
      /** From level 4 on: its certificate, as NAME/SERIAL. */
      readonly key?: string;
    }
  | { readonly type: "yield"; readonly name: string; readonly owner: string; readonly token: Token }
  /**
   * The leader of `term` has waited W since it last confirmed the owner (N1). The command is refused in
   * another term (N7).
   */
  | { readonly type: "lapse"; readonly name: string; readonly token: Token; readonly term: Term }
  /**
   * The leader admits a session whose heartbeats it receives. `bootId` is the kernel's boot id, and
   * `generation` identifies the node's store (R13.5).
   */
  | {
      readonly type: "open";
      readonly session: SessionId;
      readonly bootId: string;
      readonly generation?: string;
    }
  /** Certifies a store. Its node may vote once this incarnation has applied the entry (R13.2). */
  | {
      readonly type: "certify";
      readonly node: NodeId;
      readonly generation: string;
      readonly incarnation: Incarnation;
    }
  /** Removes the lost nodes. It is never proposed: `leasehold recover` appends it to the log (R14). */
  | {
      readonly type: "recover";
      readonly survivor: NodeId;
      readonly lost: readonly NodeId[];
      readonly by: string;
    }
  /** Operator request: the node may rejoin with a different store (R13.5). */
  | { readonly type: "readmit"; readonly node: NodeId; readonly generation: string; readonly by: string }
  /** The node has applied `revision`. `guard`: its guard is armed for every address of that revision. */
  | {
      readonly type: "ready";
      readonly session: SessionId;
      readonly revision: number;
      readonly guard: boolean;
      readonly reason: string;
      readonly unfit?: readonly Unfit[];
      readonly leaving?: true;
      readonly asked?: readonly ProbeRound[];
      readonly answered?: readonly ProbeRound[];
      readonly disks?: readonly FoundDisk[];
    }
  | { readonly type: "suspect"; readonly session: SessionId; readonly reason: string }
  | {
      readonly type: "clear";
      readonly session: SessionId;
      readonly suspectIndex: LogIndex;
      readonly reason: string;
    }
  | {
      readonly type: "expire";
      readonly session: SessionId;
      readonly suspectIndex: LogIndex;
      /** The term of the leader that proposes; refused in an entry of another term (N7). */
      readonly term: Term;
      /** Ages per voter and W, for people. */
      readonly evidence: string;
    }
  | {
      readonly type: "claim";
      readonly group: GroupName;
      readonly successor: SessionId;
      /** The lease's token now: compare-and-swap. */
      readonly fromToken: Token;
      readonly reason: string;
    }
  | {
      readonly type: "grant";
      readonly group: GroupName;
      readonly session: SessionId;
      readonly fromToken: Token;
      readonly reason: string;
    }
  /**
   * Names the planned successor, which gets the group with this entry's token once the holder has stopped
   * (S1). `fromToken` must be the lease's current token.
   */
  | {
      readonly type: "promise";
      readonly group: GroupName;
      readonly successor: SessionId;
      readonly fromToken: Token;
      readonly reason: string;
    }
  | {
      readonly type: "release";
      readonly group: GroupName;
      readonly session: SessionId;
      readonly token: Token;
      /** The group could not be kept running here: this node is avoided until forgiven. */
      readonly failed: boolean;
      readonly evidence: string;
      readonly cause?: Cause;
      /** Only with the cause `wrong-everywhere`: the revision that is wrong. */
      readonly revision?: number;
    }
  | {
      readonly type: "adopt";
      readonly group: GroupName;
      readonly token: Token;
      readonly from: SessionId;
      readonly to: SessionId;
    }
  | {
      readonly type: "report";
      readonly group: GroupName;
      readonly session: SessionId;
      readonly token: Token;
      readonly state: GroupState;
      readonly reason: string;
      /** The group runs but fails its checks, and no other node would do better. */
      readonly failing?: true;
      readonly cause?: Cause;
    }
  /**
   * Requests a move: the holder stops and releases the group, and `to` gets it. `requestId` makes a repeat a
   * no-op.
   */
  | {
      readonly type: "move";
      readonly group: GroupName;
      readonly to: NodeId;
      readonly requestId: string;
      readonly by?: string;
    }
  /** Take back a move that cannot go on (its target went away). */
  | {
      readonly type: "cancel-move";
      readonly group: GroupName;
      readonly requestId: string;
      readonly reason: string;
    }
  /**
   * Proves that `incarnation` of `node` and all earlier ones have ended. Their sessions end, and their groups
   * become vacant if they accept this kind of proof. The fact stays true, so the command names no term.
   */
  | {
      readonly type: "prove-stop";
      readonly node: NodeId;
      readonly incarnation: Incarnation;
      readonly kind: StopKind;
      /** The node that established it. */
      readonly by: NodeId;
      /** For people: device and answer, or who said so. */
      readonly evidence: string;
      /** Every attempt in order, including the failed ones. */
      readonly attempts: readonly FenceAttempt[];
    }
  /** A node's watchdog runs, or (null) is about to be disarmed. `replaces`: its last record, or 0 (F6). */
  | {
      readonly type: "watchdog";
      readonly session: SessionId;
      readonly replaces: LogIndex;
      readonly armed: WatchdogSpec | null;
    }
  | ShotCommand
  | FreeDisksCommand
  | MountsCommand
  | OutletCommand
  | ReadingCommand
  /** Puts a level in force that every node supports. `by` is empty if the leader did so after a day. */
  | { readonly type: "raise-level"; readonly to: number; readonly by: string }
  /**
   * A failed start or a service that kept failing on `node` no longer counts against it. Nor does a refusal up to
   * `token`, which only an operator gives (G14).
   */
  | { readonly type: "forgive"; readonly group: GroupName; readonly node: NodeId; readonly token?: Token };

/** The holder's message to its planned successor that it has stopped the group (S2). */
export interface Handoff {
  /** The same Release that the holder proposes to the ledger. */
  readonly release: Extract<Command, { type: "release" }>;
  readonly successor: SessionId;
  /** The successor's token, from the Promise. */
  readonly token: Token;
}

/** The commands of one log entry, applied in order. A refusal of one does not affect the others. */
export interface Batch {
  /** The proposer's wall clock, milliseconds since 1970, for people only (T1). */
  readonly at: number;
  readonly commands: readonly Command[];
}
