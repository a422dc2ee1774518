/** The parts of a node: the replica, the holder, and the I/O that performs their effects. */

import type { Logger } from "pino";
import type { Millis, NodeId, Position } from "../consensus/core/types.ts";
import type { Replica } from "../consensus/replica.ts";
import type { Heartbeat } from "../consensus/sessions/types.ts";
import type { Store } from "../consensus/store/port.ts";
import type { PeerCalls } from "../consensus/transport/calls.ts";
import type { Dropped } from "../consensus/transport/dropcounters.ts";
import type { HeartbeatSocket, PeerStreams } from "../consensus/transport/port.ts";
import type { Envelope } from "../consensus/types.ts";
import type { DeviceWatch } from "../fencing/edges/devicewatch.ts";
import type { DeviceFacts, PeerOutletFailure } from "../fencing/failoverreadiness.ts";
import type { Alarm } from "../network/kernel/alarm.ts";
import type { Holder } from "../services/holder.ts";
import type { MachineAction } from "./machine/actions.ts";
import type { Condition } from "./machine/condition.ts";
import type { KeyExchange } from "./paths/keyexchange.ts";
import type { PeerCounters } from "./status/peercounters.ts";
import type { AuditLine } from "./storage/audit.ts";
import type { Move } from "./storage/copies.ts";
import type { SnapshotEffect } from "./storage/snapshots.ts";
import type { Fencing } from "./twonodes/fencing.ts";

export interface NodeParts {
  readonly self: NodeId;
  readonly replica: Replica;
  readonly holder: Holder;
  readonly store: Store;
  readonly log: Logger;
  readonly now: () => Millis;
  readonly wallClock: () => number;
  /** The end of the log at this start. Entries up to it are replayed. */
  readonly replayedTo: Position;
  /** No daemon has run on this machine since its boot. */
  readonly isFirstOfBoot?: boolean;
  readonly move?: Move | null;
  /** The longest time between two ticks. */
  readonly tickGapMax: Millis;
  /** The alarm that rings for ticks. */
  readonly createAlarm: (ring: () => void) => Alarm;
  readonly streams: PeerStreams;
  /** Questions to other daemons. */
  readonly calls?: PeerCalls;
  /** What to edit in this node's files where they differ from the document in force. */
  readonly staleFiles?: () => string[];
  /** Whether the certificate that this daemon has loaded is revoked (K4). */
  readonly isKeyRevoked?: () => boolean;
  /** The heartbeat keys. */
  readonly keys?: KeyExchange;
  readonly heartbeats: HeartbeatSocket;
  /** Gives the heartbeat to send in place of the replica's. */
  readonly amendHeartbeat?: (heartbeat: Heartbeat) => Heartbeat;
  /** Delivers the heartbeats that have arrived, in the middle of a turn. */
  readonly readHeartbeats?: () => void;
  /** Dropped and refused traffic, by port. Absent if nothing is counted. */
  readonly dropCounters?: () => readonly { readonly where: string; readonly dropped: readonly Dropped[] }[];
  /** The fence devices, and when each last answered. Absent if there are none. */
  readonly devices?: () => readonly DeviceFacts[];
  readonly hasPeerSpentShotsAt?: (node: NodeId) => boolean;
  readonly peerOutlets?: () => readonly PeerOutletFailure[];
  /** Reads the outlets of a node now. */
  readonly inspectDevices?: DeviceWatch["round"];
  /** The state of this machine's interfaces, clock and log. */
  readonly condition?: Condition;
  /** Problems with the watchdog, and stops that have failed for good. */
  readonly selfFence?: { troubles(): string[] };
  /** The drop counters that the peers have reported. */
  readonly peerCounters?: PeerCounters;
  readonly perform: (action: MachineAction) => void;
  /** Sends the actions of one event to the machine thread. */
  readonly flush?: () => void;
  /** Has the machine thread get ready for a planned move of this address. */
  readonly prepare?: (ip: string) => void;
  readonly snapshots: { perform(effect: SnapshotEffect): void };
  /** Records the cluster's decisions in the audit file. */
  readonly audit: { note(line: AuditLine): void };
  /** Pings, power and the state of two nodes. */
  readonly fencing: Fencing;
  /** Gets every envelope that the streams get, for the serial line. */
  readonly alsoSend?: (to: NodeId, envelope: Envelope) => void;
  /** For how long the machine was suspended since the last call, milliseconds (T1). */
  readonly slept: () => Millis;
  /** An invariant is broken. The node must stop, and must not appear alive. */
  readonly onBroken: (error: unknown) => void;
  /** The store failed: the node cannot go on (D2). */
  readonly onPoisoned: (why: string) => void;
}
