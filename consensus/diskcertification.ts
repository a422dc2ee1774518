/**
 * Decides whether this node's disk is certified (docs/safety-disks.md, R13). A node whose disk may have
 * forgotten a promise must not vote. It receives the log and waits for certification.
 */
import { yieldingNode } from "../fencing/jeopardy.ts";
import { isMember, votersOf } from "./core/config.ts";
import type { Core } from "./core/core.ts";
import type { LogIndex, Millis, NodeId } from "./core/types.ts";
import { committedHere, newerElsewhere } from "./currentvoters.ts";
import { mountsDisk } from "./ledger/disks.ts";
import { contradiction, hasForgotten } from "./ledger/stores.ts";
import type { Incarnation, Ledger, Timing } from "./ledger/types.ts";
import { byMajority } from "./sessions/arithmetic.ts";
import { heardOf, type PeerLiveness } from "./sessions/liveness.ts";
import type { Heartbeat, StoreDoubt, StoreReport } from "./sessions/types.ts";
import { storeOf, type Unapplied } from "./unapplied.ts";

/** The disk as it was found at this start. */
export interface StartedStore {
  readonly generation: string;
  /** The disk has never been certified. */
  readonly blank: boolean;
  /** The newest incarnation that was certified on this disk; 0 if none is recorded. */
  readonly vetted: number;
  /** From outside the store: the newest configuration in which this machine has seen other nodes vote (R13.6). */
  readonly othersVotedAt?: LogIndex | undefined;
  /** From outside the store: the old copies for whose end an earlier process was waiting (R13.4). */
  readonly awaitedCopies?: AwaitedCopies;
}

export type AwaitedCopies = readonly (readonly [node: NodeId, bootId: string])[];

export type DiskStatus =
  | { readonly type: "certified" }
  /** Waits for the `missing` founders. `odd` is one whose file lists different founders (R13.3). */
  | { readonly type: "founding"; readonly missing: readonly NodeId[]; readonly odd: NodeId | null }
  /** Receives the log until the leader certifies it (R13.2). */
  | { readonly type: "taking-log" }
  /** The cluster knows another disk under this name. An operator must readmit the node (R13.5). */
  | { readonly type: "unknown-disk"; readonly generation: string }
  /** Asks a majority whether this disk is an old copy (R13.4). `copy` is a peer's, whose end it waits for. */
  | { readonly type: "vetting"; readonly copy?: NodeId }
  /**
   * The disk is an old copy (R13.5). `by` is the peer that objects, or null for this node's own log. `outgrown`
   * means that the machine's own record objects (R13.6).
   */
  | { readonly type: "old-image"; readonly by: NodeId | null; readonly outgrown?: true }
  /** The cluster was recovered by force without this node's log (R14). */
  | { readonly type: "left-behind"; readonly by: NodeId };

export interface DiskCertificationDeps {
  readonly core: Core;
  readonly ledger: Ledger;
  readonly liveness: PeerLiveness;
  readonly tail: Unapplied;
  /** If null, nothing is known about the disk and it counts as certified. */
  readonly store: StartedStore | null;
  readonly incarnation: Incarnation;
  /** The voters that this node's own file names. */
  readonly founders: readonly NodeId[];
  readonly timing: () => Timing;
  /** This process took over from a running one, in a restart in place. */
  readonly continues: boolean;
  /** That process was certified on this store until the handover, and has said so (H6). */
  readonly vettedBefore: boolean;
}

/** How long a sole voter listens for objections before it is certified. */
const LISTEN_HEARTBEATS = 2;
/** Longer than a switch blocks a new link. It ends, because only a certified node can take other ping targets. */
const NETWORK_PATIENCE_MS = 120_000;
/** After an outage, Linux may ask for the peer's MAC address later than for a ping target's. */
const NEIGHBOUR_MS = 2000;
/** How long heartbeats carry the committed configuration after a peer has started. */
const REPORT_VOTERS_HEARTBEATS = 20;

export class DiskCertification {
  now: DiskStatus;
  private readonly deps: DiskCertificationDeps;
  /** The disk records that it has been certified at some start. */
  private admitted: boolean;
  /** The disk records that this incarnation is certified (R13.4). */
  private recorded = false;
  /** The only founder has listened for existing members and heard none. */
  private isAlone = false;
  /** How long peers have had to object. Each gap between two own heartbeats adds at most one period. */
  private listened: Millis = 0;
  private withoutNetwork: Millis = 0;
  /** Each with its boot id. */
  private readonly countingCopies: Map<NodeId, string>;
  private lastBeatAt: Millis | null = null;
  private reportVotersUntil: Millis = Number.NEGATIVE_INFINITY;
  private epochHeard: { readonly epoch: number; readonly by: NodeId } | null = null;
  private readonly founderList: string;
  /** The newest certified incarnation before this one, if the disk records it. */
  private readonly lastVetted: Incarnation | undefined;

  constructor(deps: DiskCertificationDeps) {
    this.deps = deps;
    this.countingCopies = new Map(deps.core.votesAlone ? deps.store?.awaitedCopies : []);
    this.admitted = deps.store?.blank !== true;
    this.founderList = [...deps.founders].sort().join(",");
    const { blank = true, vetted = 0 } = deps.store ?? {};
    this.lastVetted = blank || vetted === 0 ? undefined : (vetted as Incarnation);
    this.now = this.judge();
  }

  /** Whether the daemon should record this incarnation as certified on disk. It answers with `admitted`. */
  wantsAdmission(): boolean {
    if (this.recorded) return false;
    if (this.now.type === "vetting") return this.isVetted();
    return this.now.type === "founding" ? this.isFounded() : this.isCertifiedByLedger();
  }

  /** The cluster has gone on without what this disk holds. */
  get isRefuted(): boolean {
    const { type } = this.now;
    return type === "old-image" || type === "unknown-disk" || type === "left-behind";
  }

  /** The disk has never been certified. */
  get isBlank(): boolean {
    return !this.admitted;
  }

  /** Heartbeats are authenticated, so a newer epoch is believed from any sender (R14). */
  heard(heartbeat: Heartbeat, now: Millis): void {
    const { from, store } = heartbeat;
    if (this.now.type === "vetting" && this.deps.core.votesAlone) this.awaitEndOfCopy(heartbeat);
    if (store !== undefined && store.standing !== "certified") this.met(now);
    const epoch = store?.epoch ?? 0;
    if (epoch > (this.epochHeard?.epoch ?? 0)) this.epochHeard = { epoch, by: from };
  }

  /** An old copy that has counted may still have a disk mounted, also once its daemon has ended (R13.4). */
  private awaitEndOfCopy(heartbeat: Heartbeat): void {
    const { ledger, tail, liveness } = this.deps;
    const { from, bootId, store } = heartbeat;
    const isCopy = doubtOf(ledger, tail, liveness, heartbeat)?.kind === "older" || this.outranks(heartbeat);
    if (store?.standing === "certified" && isCopy) this.countingCopies.set(from, bootId);
    if (this.countingCopies.get(from) !== bootId) this.countingCopies.delete(from);
  }

  /** A copy that has restarted often enough draws no objection. It shows only as the lesser of two solo nodes. */
  private outranks({ from, arbitration }: Heartbeat): boolean {
    const { core, ledger } = this.deps;
    if (arbitration?.alone == null || !ledger.document?.groups.some(mountsDisk)) return false;
    const own = { node: core.options.self, term: core.term, commit: core.configurationIndex };
    return yieldingNode(own, { node: from, ...arbitration.alone }) === from;
  }

  get awaitedCopies(): AwaitedCopies {
    return this.recorded ? [] : [...this.countingCopies];
  }

  confirmedOff(node: NodeId): void {
    this.countingCopies.delete(node);
  }

  /**
   * A slow or stalled daemon sends nothing that peers could object to, so that time is not counted (R13.4).
   */
  sentHeartbeat(now: Millis, lacksNetwork = false): void {
    const gap = Math.min(now - (this.lastBeatAt ?? now), this.deps.timing().heartbeat);
    if (lacksNetwork && this.withoutNetwork < NETWORK_PATIENCE_MS) {
      this.withoutNetwork += gap;
      this.listened = -Math.min(this.withoutNetwork, NEIGHBOUR_MS);
    } else this.listened += gap;
    this.lastBeatAt = now;
  }

  /** A peer has started, and may not know the current voters. */
  met(now: Millis): void {
    this.reportVotersUntil = now + REPORT_VOTERS_HEARTBEATS * this.deps.timing().heartbeat;
  }

  /** The index of a newer configuration that a peer reports as committed, or 0. */
  get configurationKnown(): LogIndex {
    const { core, ledger, liveness } = this.deps;
    return newerElsewhere(core, ledger, liveness)?.index ?? (0 as LogIndex);
  }

  /** What the machine should record as `othersVotedAt`, or null for no change (R13.6). */
  get othersVotedAt(): LogIndex | null {
    const { core, store } = this.deps;
    if (this.isSoleVoter && this.configurationKnown > (store?.othersVotedAt ?? 0))
      return this.configurationKnown;
    // A copy that has counted has a vetted incarnation of its own, so no peer objects to its next start.
    if (this.isSoleVoter && this.now.type === "old-image")
      return Math.max(core.configurationIndex, store?.othersVotedAt ?? 0) as LogIndex;
    const [committed] = core.configurations;
    // While the log is replayed, the committed configuration is an earlier one.
    if (this.now.type !== "certified" || committed?.index !== core.configurationIndex) return null;
    return votersOf(committed.configuration).some((voter) => voter !== core.options.self)
      ? committed.index
      : null;
  }

  /**
   * Whether this node is the sole voter by its committed log. It then accepts no leader and no vote request.
   * Only an entry on its own disk could add a voter. So if other nodes vote, this disk is an old copy, and
   * its log may have diverged.
   */
  get isSoleVoter(): boolean {
    const { core } = this.deps;
    return core.votesAlone && this.admitted && core.configurationIndex <= core.commit;
  }

  /** Whether the status may have changed. A certified disk is checked again only after an objection. */
  get needsCheck(): boolean {
    const { store, liveness, ledger, tail, core, incarnation } = this.deps;
    if (store === null) return false;
    if (this.now.type !== "certified" || liveness.laterSelf !== null) return true;
    if (this.epochHeard !== null && this.epochHeard.epoch > ledger.epoch) return true;
    if (this.isSoleVoter && this.configurationKnown > 0) return true;
    const own = storeOf(ledger, tail, core.options.self);
    return liveness.objections > 0 || (own !== undefined && own.incarnation !== incarnation);
  }

  admit(): void {
    this.admitted = true;
    this.recorded = true;
  }

  listenedAlone(): void {
    this.isAlone = true;
  }

  /** Recomputes the status, and returns whether it has changed. */
  consider(): boolean {
    const before = this.now;
    this.now = this.judge();
    if (before.type !== this.now.type) return true;
    // The common statuses have no other fields to compare.
    if (before.type === "certified" || before.type === "taking-log") return false;
    return JSON.stringify(this.now) !== JSON.stringify(before);
  }

  /** The report on this node's disk that its heartbeats carry. */
  report(now: Millis): StoreReport | undefined {
    const report = this.baseReport();
    if (report === undefined || now >= this.reportVotersUntil || !this.admitted) return report;
    const committed = committedHere(this.deps.core, this.deps.ledger);
    return committed === undefined ? report : { ...report, committed };
  }

  private baseReport(): StoreReport | undefined {
    const { store, ledger } = this.deps;
    if (store === null) return undefined;
    const counts = this.now.type === "certified";
    const certification = counts ? "certified" : this.admitted ? "vetting" : "blank";
    const { generation } = store;
    if (ledger.epoch === 0 && !this.maySayFounding())
      return this.lastVetted === undefined
        ? { generation, standing: certification }
        : { generation, standing: certification, vetted: this.lastVetted };
    return {
      generation,
      standing: certification,
      ...(this.lastVetted === undefined ? undefined : { vetted: this.lastVetted }),
      ...(this.maySayFounding() ? { founders: this.founderList } : undefined),
      ...(ledger.epoch > 0 ? { epoch: ledger.epoch } : undefined),
    };
  }

  private judge(): DiskStatus {
    const { store, ledger } = this.deps;
    if (store === null) return { type: "certified" };
    if (this.epochHeard !== null && this.epochHeard.epoch > ledger.epoch) {
      return { type: "left-behind", by: this.epochHeard.by }; // A recovery has raised the epoch (R14).
    }
    if (this.isSoleVoter) {
      const newer = newerElsewhere(this.deps.core, ledger, this.deps.liveness);
      if (newer !== null) return { type: "old-image", by: newer.by }; // Other nodes vote by now (R13.4).
    }
    const against = this.contradicted(store);
    if (against?.kind === "older") return { type: "old-image", by: against.by };
    if (against?.kind === "other") return { type: "unknown-disk", generation: store.generation };
    if (!this.admitted) return this.unadmitted(); // A blank disk does not vote (R13.2, R13.3).
    if (!this.recorded && this.isOutgrown(store)) return { type: "old-image", by: null, outgrown: true };
    const [copy] = this.countingCopies.keys();
    if (!this.recorded && copy !== undefined) return { type: "vetting", copy };
    if (!this.recorded) return { type: "vetting" }; // Every start is vetted (R13.4).
    return { type: "certified" };
  }

  /** A node that has become the only voter again has a later configuration than the record (R13.6). */
  private isOutgrown({ othersVotedAt }: StartedStore): boolean {
    const { core } = this.deps;
    return othersVotedAt !== undefined && core.votesAlone && core.configurationIndex <= othersVotedAt;
  }

  private unadmitted(): DiskStatus {
    if (!this.maySayFounding()) return { type: "taking-log" };
    const { founders, liveness, core } = this.deps;
    const others = founders.filter((node) => node !== core.options.self);
    const foundersOf = (node: NodeId): string | undefined => heardOf(liveness, node)?.newest.store?.founders;
    const missing = others.filter((node) => foundersOf(node) !== this.founderList);
    const odd = missing.find((node) => foundersOf(node) !== undefined) ?? null;
    return { type: "founding", missing, odd };
  }

  /** Every founder has reported an empty disk and the same list of founders to this incarnation (R13.3). */
  private isFounded(): boolean {
    const { now } = this;
    if (now.type !== "founding" || now.missing.length > 0) return false;
    const { founders, store } = this.deps;
    return founders.length > 1 || (this.isAlone && store?.othersVotedAt === undefined);
  }

  private maySayFounding(): boolean {
    const { core, founders } = this.deps;
    return core.term === 0 && core.lastIndex === 0 && founders.includes(core.options.self);
  }

  /** Whether an applied entry names exactly this store and incarnation (R13.2). */
  private isCertifiedByLedger(): boolean {
    const { ledger, store, incarnation, core } = this.deps;
    const fact = ledger.stores.get(core.options.self);
    if (this.now.type !== "taking-log" || fact === undefined) return false;
    return fact.generation === store?.generation && fact.incarnation === incarnation;
  }

  /**
   * Whether a majority of the current voters, which may include this node, has heard this start without
   * objecting. The voters also vet learners (R13.4).
   */
  private isVetted(): boolean {
    const { core, ledger, liveness, continues, vettedBefore, timing } = this.deps;
    const { self } = core.options;
    if (vettedBefore) return true;
    const hasServed = continues && !this.deps.store?.awaitedCopies?.length;
    if (!hasServed && this.countingCopies.size > 0) return false;
    if (core.votesAlone && !continues && this.listened < LISTEN_HEARTBEATS * timing().heartbeat) return false;
    const vets = (node: NodeId): boolean => {
      const heard = heardOf(liveness, node);
      return heard?.ofUs != null && heard.newest.store?.standing !== "blank";
    };
    // The entry that removes this node may never commit, and then its vote is needed (Raft rule 33).
    const own = core.unplacedConfigurations.findLast((each) => isMember(each, self));
    const configuration = newerElsewhere(core, ledger, liveness)?.configuration ?? own;
    if (configuration === undefined || !isMember(configuration, self)) return false;
    return byMajority(configuration, (voter) => voter === self || vets(voter));
  }

  /** Finds an objection to this start of this disk, first in this node's own log and then from peers. */
  private contradicted(store: StartedStore): { kind: StoreDoubt["kind"]; by: NodeId | null } | null {
    const { ledger, tail, liveness, incarnation, core } = this.deps;
    const start = { generation: store.generation, incarnation, vetted: this.lastVetted };
    const own = storeOf(ledger, tail, core.options.self);
    const against = contradiction(own, start);
    if (against !== null) return { kind: against, by: null };
    if (hasForgotten(own, start)) return { kind: "older", by: null }; // The disk has lost a start (R13.4).
    if (liveness.laterSelf !== null) return { kind: "older", by: liveness.laterSelf };
    for (const [by, { heard }] of liveness.peers) {
      const doubt = heard?.ofUs?.doubt;
      if (doubt !== undefined && isNews(doubt, own?.index)) return { kind: doubt.kind, by };
    }
    return null;
  }
}

/** A lagging peer's objection is void unless it rests on a later entry than this node has about itself. */
const isNews = (doubt: StoreDoubt, own: LogIndex | undefined): boolean => doubt.index > (own ?? 0);

/** The index of an objection that no later entry can overrule: the store has forgotten a start. */
const NEVER_OVERRULED = Number.MAX_SAFE_INTEGER as LogIndex;

/** This node's objection to the disk of the heartbeat's sender, or null (R13.5). */
export function doubtOf(
  ledger: Ledger,
  tail: Unapplied,
  liveness: PeerLiveness,
  heartbeat: Pick<Heartbeat, "from" | "incarnation" | "store">,
): StoreDoubt | null {
  const { from, incarnation, store } = heartbeat;
  if (store === undefined) return null;
  const fact = storeOf(ledger, tail, from);
  const start = { generation: store.generation, incarnation, vetted: store.vetted };
  const counted = liveness.peers.get(from)?.counted;
  if (hasForgotten(fact, start) || hasForgotten(counted, start))
    return { kind: "older", index: NEVER_OVERRULED };
  const kind = contradiction(fact, start);
  return kind === null || fact === undefined ? null : { kind, index: fact.index };
}
