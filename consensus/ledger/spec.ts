/** The types of the cluster document: nodes, groups, timing and arbitration. */

import type { Millis, NodeId } from "../core/types.ts";
import type { AddressOptions } from "./addressoptions.ts";
import type { Check } from "./checks.ts";
import type { FenceDeviceSpec } from "./devices.ts";
import type { GroupName } from "./ids.ts";
import type { Resource } from "./resources.ts";
import type { Cidr } from "./subnet.ts";

/** Times are in milliseconds. `rho` bounds each clock's rate error against real time (0.01 = 1 %). */
export interface Timing {
  readonly ttl: Millis;
  readonly rho: number;
  /** Period of UDP heartbeats. */
  readonly heartbeat: Millis;
  /** A peer counts as silent after this time. It is well under ttl, so that Suspect commits within W. */
  readonly suspectAfter: Millis;
  readonly raftHeartbeat: Millis;
  readonly electionMin: Millis;
  readonly electionMax: Millis;
}

export interface HeartbeatSpec {
  /** A path is reported as late after this silence. Null: halfway between `heartbeat` and `suspectAfter`. */
  readonly warnAfter: Millis | null;
  readonly encrypt: boolean;
  readonly multicast: readonly MulticastSpec[];
}

/** The nodes with an address in `subnet` send their heartbeats on that path to the multicast `group`. */
export interface MulticastSpec {
  readonly subnet: Cidr;
  readonly group: string;
}

export interface NodeSpec {
  readonly name: NodeId;
  /** One IP address per network path. Each path carries heartbeats and the peer stream. */
  readonly addresses: readonly string[];
  readonly voter: boolean;
  /** witness: votes, and holds no group. Absent: full. */
  readonly role?: NodeRole;
  /**
   * The ways to switch this node off, tried in order. All outlets of one way must read as off. Absent: the
   * node has no fence device.
   */
  readonly power?: readonly (readonly Outlet[])[];
  /** The node must die on silence, and this device sees to it (R9). Absent: it need not. */
  readonly watchdog?: WatchdogSpec;
}

export interface WatchdogSpec {
  readonly device: string;
  /** Whole seconds, in milliseconds. */
  readonly timeout: Millis;
  /** A software watchdog is accepted, although it stops when the kernel hangs. */
  readonly software: boolean;
}

/** `fencepolicy.ts` has the defaults. */
export interface FencePolicy {
  readonly switchOn?: boolean;
  readonly selfFence?: boolean;
}

export type NodeRole = "full" | "witness";

/** One outlet of a fence device of the document, as that device names it. */
export interface Outlet {
  readonly device: string;
  readonly outlet: string;
}

export type { FenceDeviceSpec };

/** The pings by which a node of a pair finds out whether it is the one that is cut off. */
export interface Arbitration {
  /** IP addresses in canonical text: gateway, switches, servers. */
  readonly targets: readonly string[];
  /** The interval between rounds of pings. */
  readonly period: Millis;
  /** The timeout of a round. */
  readonly timeout: Millis;
  /** A node surrenders after it reached fewer targets than its peer in this many consecutive rounds. */
  readonly rounds: number;
  /** A node that surrendered returns after reaching enough targets for this long. Null: only on request. */
  readonly returnAfter: Millis | null;
  /** A node that was shot is switched on again once that is committed. */
  readonly switchOn: boolean;
  /**
   * Lets a node go solo on the proof `guard`. Both nodes serve if they reach the targets but not each other.
   */
  readonly acceptNonTransitiveRisk: boolean;
}

export type ProofKind = "never-held" | "released" | "guard" | "fenced" | "watchdog" | "rebooted" | "operator";

/** Restarts in place within `window` before the group moves. */
export interface Restarts {
  readonly limit: number;
  readonly window: Millis;
}

interface Checked {
  /** Absent: the member counts as working while it is up. */
  readonly check?: Check;
}
interface ServiceTiming extends Checked {
  /** Bound on a start before it counts as failed. */
  readonly startTimeout: Millis;
  /** Bound on an orderly stop before its cgroup is killed. */
  readonly stopTimeout: Millis;
  readonly restarts: Restarts;
}

/** One part of a group. `name` is unique in its group. */
export type MemberSpec =
  | AddressMember
  /** Program and arguments, run in the foreground in a cgroup of its own. `environment` is added. */
  | CommandMember
  /** A systemd unit, started and stopped through systemd; it must not be enabled (R15). */
  | UnitMember
  | ResourceMember;
/** A floating IPv4 or IPv6 address in canonical text. It goes on the primary interface in its subnet. */
export interface AddressMember extends Checked {
  readonly type: "address";
  readonly name: string;
  readonly ip: string;
  readonly prefix: number;
  /** Absent: a plain address. */
  readonly options?: AddressOptions;
}
export interface CommandMember extends ServiceTiming {
  readonly type: "command";
  readonly name: string;
  readonly command: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
}
export interface UnitMember extends ServiceTiming {
  readonly type: "unit";
  readonly name: string;
  readonly unit: string;
}
export interface ResourceMember extends ServiceTiming, Resource {
  readonly type: "resource";
  readonly name: string;
}
export type ServiceMember = CommandMember | UnitMember | ResourceMember;

/** Greater weights come first; among equal ones the order of the document. Nodes not named weigh 0. */
export interface Preference {
  readonly node: NodeId;
  readonly weight: number;
}

export interface GroupSpec {
  readonly name: GroupName;
  /** Started in this order, stopped in reverse. At least one. */
  readonly members: readonly MemberSpec[];
  /** Best first. */
  readonly prefers: readonly Preference[];
  /** The group moves back to a more preferred node that has been ready for `after`. Null: it stays. */
  readonly failback: { readonly after: Millis } | null;
  /** Which proofs of stop are strong enough for this group ("never-held" always is). */
  readonly accepts: readonly ProofKind[];
  /** The group asks for hard proofs, itself or by a member. `accepts` follows from it. */
  readonly proofs?: "hard";
  /** The members that `apply` has taken because all their work provably ends. They must stay so (G8). */
  readonly guarded?: readonly string[];
  /** The work without a lease that `--force` or `proofs: any` has allowed, each as "WORK for MEMBER" (G8). */
  readonly allowed?: readonly string[];
  /** Subnets that its node must have working, besides those of its addresses. */
  readonly needs?: readonly Cidr[];
  /** The groups of the file that became part of this one, because they share an address with it. */
  readonly includes?: readonly GroupName[];
  /** The group whose state this one keeps a copy of. */
  readonly replicaOf?: GroupName;
}

const isAddressMember = (member: MemberSpec): member is AddressMember => member.type === "address";
export const addressesOf = ({ members }: GroupSpec): readonly AddressMember[] =>
  members.every(isAddressMember) ? members : members.filter(isAddressMember);
/** An address in each subnet that the group's node must have working. */
export const subnetsOf = (spec: GroupSpec): readonly Cidr[] =>
  spec.needs === undefined ? addressesOf(spec) : [...addressesOf(spec), ...spec.needs];
export const servicesOf = (spec: GroupSpec): readonly ServiceMember[] =>
  spec.members.filter((member) => member.type !== "address");

/** A unit's `stopTimeout` counts from when systemd begins the stop. The whole stop may take this many of them. */
export const UNIT_STOP_FACTOR = 3;
const longestStopOf = ({ type, stopTimeout }: ServiceMember): Millis =>
  type === "unit" ? UNIT_STOP_FACTOR * stopTimeout : stopTimeout;

/** How long a group may take to start and to stop. An orderly stop first waits for a start that is under way. */
export const longestStartAndStopOf = (spec: GroupSpec | null): Millis =>
  (spec === null ? [] : servicesOf(spec)).reduce(
    (sum, each) => sum + each.startTimeout + longestStopOf(each),
    0,
  );

/** Describes the whole cluster. A node's identity, interfaces and keys are in its node file. */
export interface ClusterDocument {
  readonly cluster: string;
  readonly timing: Timing;
  readonly nodes: readonly NodeSpec[];
  readonly groups: readonly GroupSpec[];
  /** Applies only to a pair. Without it, two voters that lose contact wait for each other. */
  readonly arbitration?: Arbitration;
  /** Absent: none. */
  readonly devices?: readonly FenceDeviceSpec[];
  readonly fencePolicy?: FencePolicy;
  /** Absent: signed unicast. */
  readonly heartbeats?: HeartbeatSpec;
}
