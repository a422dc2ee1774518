/** The state that the holder keeps between events. */

import type { Millis, NodeId } from "../consensus/core/types.ts";
import type { FoundDisk, GroupName, ProbeRound, SessionId, Token } from "../consensus/ledger/types.ts";
import type { NetworkInterface } from "../network/port.ts";
import { type Gating, newGating } from "./gating.ts";
import type { Handoffs } from "./handoffs.ts";
import { newInterfaces } from "./interfaces.ts";
import type { LocalGroup } from "./localgroup.ts";
import { newPendingProposals, type PendingProposals } from "./pendingproposals.ts";
import { newServedAddresses, type ServedAddresses } from "./servedaddresses.ts";
import type { ServingBasis } from "./servingright.ts";
import { newStartBudget, type StartBudget, type StartKind } from "./startlimits.ts";
import type { Stray } from "./strays.ts";
import type { Finding, FoundAddress, FoundMounts, HandedOver } from "./types.ts";
import { emptyView, type LeaseView, type LedgerView } from "./view.ts";

export interface HolderOptions {
  readonly self: NodeId;
  /** Used until a document is in force. */
  readonly ttl: Millis;
  /** The interfaces of the node file. */
  readonly cards: readonly NetworkInterface[];
  /** The last incarnation that was certified on this store before this start (R13.4). */
  readonly predecessor?: number;
  /** Tests lower these, so that a few groups behave as thousands do. */
  readonly bulk?: Bulk;
}

/** Where the measures for large documents begin. */
export interface Bulk {
  /** A node that is to serve this many addresses adds them provisionally first (M6). */
  readonly provisionalFrom: number;
  /** One event takes the steps of about this many members (M7). */
  readonly membersPerEvent: number;
}

/** The inputs of the node's own reports and of its tables, beyond `SharedInputs`. */
export interface Rest {
  readonly leases: LedgerView["leases"];
  readonly sessions: LedgerView["sessions"];
  readonly cards: LedgerView["cards"];
  readonly foreign: readonly Finding[];
  readonly failure: Gating["failure"];
  readonly arming: Gating["arming"];
}

/** The key prefixes of the reports that are batched. */
export type ReportKind = "release/" | "report/";

export interface DirtyGroups {
  /** Evaluate every group at each event. */
  always: boolean;
  /** The inputs of all groups at the last evaluation. Null forces a full evaluation. */
  inputs: SharedInputs | null;
  /** The inputs after the last full turn, for `isAtRest`; null if the tables still needed work. */
  rest: Rest | null;
  /** Groups that have changed since their last evaluation. */
  readonly touched: Set<GroupName>;
  /** Groups whose goals are up to date, and whose steps did not fit into their event (M7). */
  readonly backlog: Set<LocalGroup>;
  /** How many members may still take their steps in this turn. */
  room: number;
  /** No state is reported before this. */
  reportsFrom: Millis;
  /** Groups that wait for the start budget, longest waiting first. */
  readonly waiting: Readonly<Record<StartKind, Set<LocalGroup>>>;
  /** Groups whose reports wait for proposals in flight. */
  readonly deferred: Readonly<Record<ReportKind, Set<LocalGroup>>>;
  /** Groups whose checks fail. Their goals depend on whether a peer could take them. */
  readonly unwell: Set<LocalGroup>;
  /** The least of all `dueAt`, or earlier. */
  nextDue: Millis;
}

/** Values in a fixed order, compared by identity. `at` is the cursor. */
export interface SharedInputs {
  readonly facts: unknown[];
  at: number;
  changed: boolean;
}

const newDirtyGroups = (): DirtyGroups => ({
  always: false,
  inputs: null,
  rest: null,
  touched: new Set(),
  backlog: new Set(),
  room: 0,
  reportsFrom: Number.NEGATIVE_INFINITY,
  waiting: {
    address: new Set(),
    service: new Set(),
    further: new Set(),
    completion: new Set(),
    announcement: new Set(),
    check: new Set(),
  },
  deferred: { "release/": new Set(), "report/": new Set() },
  unwell: new Set(),
  nextDue: Number.NEGATIVE_INFINITY,
});

export type AddressChange = "added" | "gone";

/** The state for detecting address changes by other programs. */
export interface ExternalChanges {
  /** The addresses that the kernel last reported as present. */
  readonly there: Map<string, FoundAddress>;
  /** The notifications still expected for the daemon's own actions, by address and in order. */
  readonly expected: Map<string, { readonly what: AddressChange; readonly at: Millis }[]>;
  /** How often another program changed the managed addresses or the gate. */
  count: number;
  /** When the lease was last renewed so late that the sweeper may have begun (G11). */
  sweptAt: Millis;
}

const newExternalChanges = (): ExternalChanges => ({
  there: new Map(),
  expected: new Map(),
  count: 0,
  sweptAt: Number.NEGATIVE_INFINITY,
});

/** A cache of the leases that earlier sessions of this node hold. */
export interface Inherited {
  readonly leases: LedgerView["leases"];
  readonly session: SessionId | null;
  readonly found: readonly (readonly [GroupName, LeaseView & { readonly holder: SessionId }])[];
}

export interface Holder {
  basis: ServingBasis;
  readonly fallbackTtl: Millis;
  readonly bulk: Bulk;
  readonly localGroups: Map<GroupName, LocalGroup>;
  readonly servedAddresses: ServedAddresses;
  readonly dirty: DirtyGroups;
  readonly startBudget: StartBudget;
  /** The group of each pending action. */
  readonly underWay: Map<number, LocalGroup>;
  readonly gating: Gating;
  readonly proposals: PendingProposals;
  readonly externalChanges: ExternalChanges;
  /** From holders of groups that are promised to this node (S3). */
  readonly handoffs: Handoffs;
  /** The `leftovers` event has come. Until then the machine's state is unknown and the holder waits. */
  started: boolean;
  /** As in the options; null: none is known. */
  readonly predecessor: number | null;
  /** Why the kernel refused the guard at start; null when it did not. */
  kernelRefused: string | null;
  /** What the daemon found wrong with the machine (R15). */
  foreign: readonly Finding[];
  /** The keys of the groups whose resources have been probed (X3). */
  probed: ReadonlySet<string>;
  /** The groups of which this daemon has had a probe without a doubt, in any revision (X1). */
  readonly examined: Set<GroupName>;
  /** The rounds in which those probes were made (X9). */
  answered: readonly ProbeRound[];
  /** What they have found under the names of disks (X10). */
  disks: readonly FoundDisk[];
  /** The disks that no member names (X12). Null until the machine thread has looked. */
  mounts: FoundMounts | null;
  strays: readonly Stray[];
  /** Service guards hold this deadline at least. */
  extendedTo: Millis;
  /** The tokens held ever since the shutdown began. Later grants are released without being started. */
  drainTokens: Map<GroupName, Token> | null;
  drained: boolean;
  /** The handover from the previous daemon (G4). */
  inheritance: HandedOver | null;
  /** `asked`: the handover waits for the gate's pending batch. `over`: the holder ignores all events. */
  handOver: "no" | "asked" | "over";
  inherited: Inherited | null;
  lastId: number;
}

export function createHolder(options: HolderOptions): Holder {
  return {
    basis: {
      self: options.self,
      view: emptyView,
      session: null,
      validUntil: Number.NEGATIVE_INFINITY,
      beyond: false,
      ttl: options.ttl,
      draining: false,
      unguarded: null,
      cards: newInterfaces(options.cards),
      handed: null,
    },
    fallbackTtl: options.ttl,
    bulk: options.bulk ?? { provisionalFrom: 500, membersPerEvent: 200 },
    localGroups: new Map(),
    servedAddresses: newServedAddresses(),
    dirty: newDirtyGroups(),
    startBudget: newStartBudget(),
    underWay: new Map(),
    gating: newGating(),
    proposals: newPendingProposals(),
    externalChanges: newExternalChanges(),
    handoffs: new Map(),
    started: false,
    predecessor: options.predecessor ?? null,
    kernelRefused: null,
    foreign: [],
    probed: new Set(),
    examined: new Set(),
    answered: [],
    disks: [],
    mounts: null,
    strays: [],
    extendedTo: Number.NEGATIVE_INFINITY,
    drainTokens: null,
    drained: false,
    inheritance: null,
    handOver: "no",
    inherited: null,
    lastId: 0,
  };
}
