/** The setup that a seed draws: cluster, timing, clock drift and disabled rules. */

import { PROFILES, timingProblems } from "../../configuration/profiles.ts";
import {
  type Configuration,
  type CoreOptions,
  type HardState,
  logIndex,
  type NodeId,
  term,
} from "../../consensus/core/types.ts";
import {
  type ClusterDocument,
  type GroupSpec,
  groupName,
  type MemberSpec,
  type NodeSpec,
  type ServiceMember,
  type Timing,
} from "../../consensus/ledger/types.ts";
import type { Compaction } from "../../consensus/types.ts";
import type { StrayFinding } from "../../fencing/bystanders.ts";
import type { NetworkInterface } from "../../network/port.ts";
import type { Bulk } from "../../services/state.ts";
import { asNode } from "./judge.ts";
import type { KernelSabotage } from "./machine.ts";
import type { SimulatedThread } from "./machinethread.ts";
import type { PairEquipment } from "./pair/equipment.ts";
import type { PairScene } from "./pair/scene.ts";
import type { Random } from "./random.ts";

/** Rules switched off on the machine's side, to show that the judge is not blind. */
export interface Sabotage extends KernelSabotage {
  /** The disk acknowledges before anything is durable. */
  readonly lyingDisk: boolean;
  /** Clocks drift this much (0.2 = 20 %) while the cluster believes its rho. */
  readonly drift: number | null;
}
/** README.md describes the profiles. */
export type Profile = "ordinary" | "beyond-rho" | "two-nodes" | "two-releases" | "fenced" | "threads";
export const PROFILE_NAMES: readonly Profile[] = [
  "ordinary",
  "beyond-rho",
  "two-nodes",
  "two-releases",
  "fenced",
  "threads",
];
const STATED: Readonly<Record<Profile, ReadonlySet<string>>> = {
  ordinary: new Set(),
  "beyond-rho": new Set(["P1", "P1 right", "N", "G", "lock", "locks"]),
  "two-nodes": new Set(),
  "two-releases": new Set(),
  fenced: new Set(),
  threads: new Set(),
};

export const NO_SABOTAGE: Sabotage = {
  gateOpen: false,
  plainCreate: false,
  serviceGuardDead: false,
  lyingDisk: false,
  drift: null,
};
/** Milliseconds of a daemon's clock between its ticks, at most. */
export const tickGapMax = ({ heartbeat, electionMin }: Timing): number =>
  Math.min(1.25 * heartbeat, electionMin / 2);

export interface Scene {
  readonly names: readonly string[];
  /** The interfaces in each node's file. */
  readonly cards: ReadonlyMap<string, readonly NetworkInterface[]>;
  readonly document: ClusterDocument;
  readonly configuration: Configuration;
  readonly drift: number;
  readonly sabotage: Sabotage;
  /** The network answers ARP on behalf of the node that last announced an address (G10). */
  readonly proxies: boolean;
  /** The invariants that may fail when clocks exceed rho: P1, and the deadlines of holders and clients. */
  readonly stated: ReadonlySet<string>;
  readonly emptyDisk: HardState;
  /** When logs are given up for snapshots, and the bytes of one piece of those. */
  readonly compaction: Compaction;
  readonly piece: number;
  coreOptions(self: NodeId): CoreOptions;
  /**
   * The machine thread runs beside the engine. Absent: it keeps in step. The scene brings the class, because
   * production's thread loads only on Linux, and the rest of the simulator runs anywhere.
   */
  readonly Thread?: typeof SimulatedThread;
  /** Absent: as in production, which a scene's few groups never reach. */
  readonly bulk?: Bulk;
  /** Absent: no pair. */
  readonly pair?: PairScene;
  /** The fence devices of a larger cluster. Absent: none. */
  readonly mains?: Pick<PairEquipment, "power" | "dark"> & { stray(by: string, found: StrayFinding): void };
}

/** Every node has two interfaces, in two subnets. */
export const interfacesOf = (index: number): readonly NetworkInterface[] =>
  [0, 1].map((net) => {
    const stationary = { ip: `10.0.${net}.${index + 1}`, prefix: 24 };
    return { name: `lan${net}`, role: "primary", stationary, addresses: [stationary] };
  });

/** What a group is made of, in order: addresses and services, each kind before and after the other. */
const SHAPES = ["a", "a", "as", "as", "as", "sa", "aa", "ass", "sas", "aas", "s"] as const;

export const service = (name: string, group: string, random: Random): ServiceMember => {
  const timing = {
    startTimeout: 5_000,
    stopTimeout: 100,
    restarts: { limit: random.integer(0, 3), window: 10_000 },
  };
  return random.chance(0.2)
    ? { type: "unit", name, unit: `${group}-${name}.service`, ...timing }
    : { type: "command", name, command: ["/bin/serve", name], environment: {}, ...timing };
};

function group(index: number, names: readonly string[], random: Random): GroupSpec {
  const members = [...random.pick(SHAPES)].map((kind, part): MemberSpec => {
    const name = `m${part}`;
    if (kind === "s") return service(name, `g${index}`, random);
    const net = random.chance(0.8) ? 0 : 1;
    return { type: "address", name, ip: `10.0.${net}.${100 + 10 * index + part}`, prefix: 24 };
  });
  return {
    name: groupName(`g${index}`),
    members,
    prefers: random.chance(0.6) ? [{ node: asNode(random.pick(names)), weight: random.integer(1, 10) }] : [],
    failback: random.chance(0.3) ? { after: random.pick([0, 100, 1_000]) } : null,
    accepts: ["released", "guard", "fenced", "watchdog", "rebooted", "operator"],
  };
}

/** Mostly the profiles that people use; sometimes any timing that the configuration lets through. */
export function drawTiming(random: Random): Timing {
  if (random.chance(0.5)) return PROFILES.fast;
  if (random.chance(0.5)) return PROFILES.default;
  const ttl = random.integer(100, 600);
  const heartbeat = Math.floor(ttl * random.between(0.06, 0.2));
  const raftHeartbeat = random.integer(15, Math.max(16, ttl / 4));
  const electionMin = Math.ceil(raftHeartbeat * random.between(2, 5));
  const timing: Timing = {
    ttl,
    rho: random.pick([0.001, 0.01, 0.1]),
    heartbeat,
    suspectAfter: Math.floor(random.between(3 * heartbeat, 0.8 * ttl)),
    raftHeartbeat,
    electionMin,
    electionMax: Math.ceil(electionMin * random.between(1.2, 2)),
  };
  return timingProblems(timing).length === 0 ? timing : PROFILES.fast;
}

/** In some runs an append carries an entry or two, and few are on their way at once. */
const NARROW = { maxInflightMessages: 3, maxAppendBytes: 300 };
const WIDE = { maxInflightMessages: 64, maxAppendBytes: 256 * 1024 };

/** Mostly three; five come with duels too. */
function drawSize(random: Random): number {
  const draw = random.next();
  if (draw < 0.1) return draw < 0.03 ? 5 : draw < 0.05 ? 1 : 7;
  // Each range is fixed: moving one would change what existing seeds do.
  if (draw < 0.12) return 1;
  if (draw >= 0.15 && draw < 0.16) return 7;
  return random.chance(0.1) ? 4 : 3;
}

export interface SceneChoice {
  readonly timing: Timing;
  readonly sabotage: Sabotage;
  readonly profile: Profile;
  /** Null: drawn. */
  readonly size: number | null;
}
export function drawScene(random: Random, { timing, sabotage, profile, size }: SceneChoice): Scene {
  const flow = random.chance(0.3) ? NARROW : WIDE;
  const count = size ?? drawSize(random);
  const names = Array.from({ length: count }, (_, index) => `n${index + 1}`);
  const nodes: NodeSpec[] = names.map((name, index) => ({
    name: asNode(name),
    addresses: [`10.0.0.${index + 1}`, `10.0.1.${index + 1}`],
    // Of four, one does not vote.
    voter: count !== 4 || index < 3,
  }));
  const groups = Array.from({ length: random.integer(1, 3) }, (_, index) => group(index + 1, names, random));
  return {
    names,
    cards: new Map(names.map((name, index) => [name, interfacesOf(index)])),
    document: { cluster: "sim", timing, nodes, groups },
    configuration: {
      voters: nodes.filter((n) => n.voter).map((n) => n.name),
      outgoing: null,
      learners: nodes.filter((n) => !n.voter).map((n) => n.name),
    },
    drift: sabotage.drift ?? (profile === "beyond-rho" ? timing.rho + random.between(0.1, 0.4) : timing.rho),
    sabotage,
    // One in ten, and no draw of its own: other seeds stay what they were.
    proxies: (profile === "ordinary" || profile === "threads") && flow === NARROW && groups.length === 2,
    stated: STATED[profile],
    // Small, so that it happens often; now and then so rarely that a start reads a long log.
    compaction: {
      entries: random.pick([5, 15, 40, 40, 150]),
      bytes: random.pick([4_000, 1_000_000]),
      pause: random.pick([0, 1, 5, 50]) * timing.ttl,
    },
    piece: random.pick([500, 3_000, 64 * 1024]),
    emptyDisk: { term: term(0), vote: null, commit: logIndex(0) },
    coreOptions: (self) => ({
      self,
      electionTimeoutMin: timing.electionMin,
      electionTimeoutMax: timing.electionMax,
      heartbeatInterval: timing.raftHeartbeat,
      ...flow,
      maxUncommittedBytes: 4 * 1024 * 1024,
      maxTickLateness: 0.6 * timing.electionMin,
    }),
  };
}
