/**
 * Gathers a pair's facts from the core, the ledger and liveness, in the turn that uses them. It decides
 * nothing. It remembers only the last contact, the last peer and the state of the race.
 */

import { watchdogMargin } from "../fencing/evidence.ts";
import { lastHeard, type PairHandover } from "../fencing/pair-handover.ts";
import type { FurtherNode, PairFacts } from "../fencing/pairfacts.ts";
import { recentProofs } from "../fencing/policy.ts";
import { raceState } from "../fencing/shotorder.ts";
import { NEVER_SEEN } from "../fencing/types.ts";
import { isMember } from "./core/config.ts";
import { createRandom, type Random } from "./core/random.ts";
import type { Entry, LogIndex, Millis, NodeId, Term } from "./core/types.ts";
import { switchesOn } from "./ledger/fencepolicy.ts";
import {
  acceptedFor,
  currentSession,
  groupSpecOf,
  hasEnded,
  isRestarting,
  nodeSpecOf,
  timingsInUse,
} from "./ledger/query.ts";
import { lostBesidePair, mayBeSwapped, SHOTS_FROM } from "./ledger/shots.ts";
import type {
  Batch,
  Command,
  GroupName,
  Incarnation,
  Ledger,
  SessionId,
  Timing,
  Token,
} from "./ledger/types.ts";
import { longestWait } from "./sessions/arithmetic.ts";
import {
  heardOf,
  heardUsAt,
  hearsUs,
  lastEchoable,
  newestOf,
  type PeerLiveness,
  ranAt,
  unprovenOf,
} from "./sessions/liveness.ts";
import type { ArbitrationReport } from "./sessions/types.ts";
import type { ReplicaDeps } from "./state.ts";

export interface PairDeps extends ReplicaDeps {
  readonly liveness: PeerLiveness;
  readonly incarnation: Incarnation;
  readonly seed: number;
  readonly session: () => SessionId;
  readonly timing: () => Timing;
  readonly wallClock: () => number;
  /** The disk has never been certified, so its whole log came from other nodes (R13.1). */
  readonly blank: () => boolean;
  /** Proposes commands through the current leader. */
  readonly propose: (commands: readonly Command[], now: Millis) => void;
  /** Proposes a leader's task, one per key at a time, with the placements that it makes possible. */
  readonly proposeTask: (key: string, first: readonly Command[], now: Millis) => void;
  /** The previous process's handover, if this process inherits its eligibility (H6). */
  readonly handed: PairHandover | null;
  /** As in `ReplicaOptions`. */
  readonly followsGap?: boolean;
  /** Until when a shot at this node that the log has announced may be on its way (F8). */
  readonly shotDueUntil: () => Millis;
}

export class PairView {
  contactAt: Millis | null;
  /** Stands in for the peer's heartbeats, once this process has listened for them in vain (H6). */
  lastView: PairHandover | null = null;
  private readonly deps: PairDeps;
  private readonly random: Random;
  private raced = { applied: -1, state: 0 };
  private lastPeer: NodeId | null = null;

  constructor(deps: PairDeps) {
    this.deps = deps;
    this.contactAt = deps.handed?.contactAt ?? null;
    this.random = createRandom(deps.seed ^ 0x5bd1e995);
  }

  /** Cached until another entry is applied. */
  race(): number {
    const { ledger } = this.deps;
    if (this.raced.applied !== ledger.applied)
      this.raced = { applied: ledger.applied, state: raceState(ledger) };
    return this.raced.state;
  }

  placed(): PairFacts["placed"] {
    const { core } = this.deps;
    return { index: core.configurationIndex, configuration: core.configuration };
  }

  /**
   * The other node of the pair. With two voters the configuration decides, because a third voter in the
   * document may take long to join. A solo node uses its last peer, or else the document.
   */
  peer(): NodeId | null {
    const { core } = this.deps;
    const { self } = core.options;
    const { voters, outgoing } = core.configuration;
    if (outgoing === null && voters.length === 2 && voters.includes(self)) {
      this.lastPeer = voters.find((voter) => voter !== self) ?? null;
      return this.lastPeer;
    }
    const alone = outgoing === null && voters.length === 1 && voters[0] === self;
    if (alone && this.lastPeer !== null && isMember(core.configuration, this.lastPeer)) return this.lastPeer;
    let other: NodeId | null = null;
    let named = 0;
    for (const { name, voter } of this.deps.ledger.document?.nodes ?? []) {
      if (!voter) continue;
      named += 1;
      if (name !== self) other = other === null ? name : null;
    }
    // A pair has exactly two voters (R12). If this node is neither of them, `other` is null.
    return named === 2 ? other : null;
  }

  leaderView(): PairFacts["leads"] {
    const { core } = this.deps;
    const { roleState } = core;
    if (roleState.role !== "leader") return null;
    return {
      self: core.options.self,
      term: core.term,
      firstIndex: roleState.firstIndex,
      commit: core.commit,
      configuration: this.placed(),
      acknowledged: null,
    };
  }

  /**
   * The position of this node's committed solo configuration, or null. Its term is only informative, and 0
   * after compaction. An uncertified disk reports null (R13): the log that a blank disk has received so far
   * may end where this node was once solo.
   */
  alone(): ArbitrationReport["alone"] {
    return this.deps.core.certified ? this.solitude() : null;
  }

  /** Like `alone`, whether or not the disk is certified. */
  solitude(): ArbitrationReport["alone"] {
    const { core } = this.deps;
    const { voters, outgoing } = core.configuration;
    const own = voters.length === 1 && voters[0] === core.options.self && outgoing === null;
    const index = core.configurationIndex;
    if (!own || index === 0 || index > core.commit) return null;
    return { term: core.log.termAt(index) ?? (0 as Term), commit: index };
  }

  /** Whether this node has gone solo, durably or not, so that another leader of `term` is solo too. */
  tookAlone(term: Term): boolean {
    const { core, ledger } = this.deps;
    const risky = ledger.document?.arbitration?.acceptNonTransitiveRisk === true;
    if (!risky || !core.votesAlone) return false;
    // After a restart it does not know yet that its solo configuration is committed.
    return core.role === "leader" ? core.term === term : core.vote === core.options.self;
  }

  /** Returns null unless this node is in a pair with arbitration. */
  facts(now: Millis): PairFacts | null {
    const { core, ledger, liveness } = this.deps;
    const { self } = core.options;
    const arbitration = ledger.document?.arbitration;
    if (arbitration === undefined) return null;
    const peer = this.peer();
    if (peer === null) return null;
    const timing = this.deps.timing();
    const known = currentSession(ledger, peer)?.id ?? ledger.ended.get(peer) ?? null;
    const { lastView, contactAt } = this;
    const heardBefore = lastView?.peer === peer ? lastHeard(lastView, unprovenOf(liveness, peer)) : null;
    const peerIncarnation = Math.max(
      heardBefore?.incarnation ?? NEVER_SEEN,
      newestOf(liveness, peer) ?? NEVER_SEEN,
      known?.incarnation ?? NEVER_SEEN,
    );
    const heard = heardOf(liveness, peer);
    const progress = core.progressOf(peer);
    const holds = new Map<NodeId, number>();
    let orphanedBy: Incarnation | null = null;
    for (const lease of ledger.leases.values()) {
      const { state, holder, group } = lease;
      const orphaned = state === "orphaned" && holder?.node === peer;
      if (orphaned && acceptedFor(lease, groupSpecOf(ledger, group)).includes("fenced"))
        orphanedBy = holder.incarnation;
      if (state === "held" && holder !== null) holds.set(holder.node, (holds.get(holder.node) ?? 0) + 1);
    }
    return {
      self,
      peer,
      incarnation: this.deps.incarnation,
      arbitration,
      timing,
      peerIncarnation: peerIncarnation as Incarnation,
      heard:
        heard === null
          ? heardBefore
          : {
              at: heard.receivedAt,
              incarnation: heard.newest.incarnation,
              hearsUs: hearsUs(heard, timing.suspectAfter, now),
              heardUsAt: heardUsAt(heard),
              seq: heard.newest.seq,
              report: heard.newest.arbitration ?? null,
            },
      contactAt,
      placed: this.placed(),
      commit: core.commit,
      leads: this.leaderView(),
      leader: core.leader,
      // An answer from an uncertified disk confirms no term (R13.1).
      confirmedAt: progress?.certified === true ? progress.contactAt : Number.NEGATIVE_INFINITY,
      storeCertified: core.certified,
      holds,
      peerStillHolds: this.stillHeld(
        peer,
        holds.get(peer) ?? 0,
        heard?.newest.arbitration?.farewell === true,
      ),
      orphanedBy,
      inSession: [...ledger.sessions.values()].flatMap(({ id }) => (id.node === peer ? id.incarnation : [])),
      stops: ledger.stops,
      recentProofs: () => recentProofs(ledger, peer, this.deps.wallClock()),
      switchOn: switchesOn(ledger.document),
      watchdog: this.watchdogOf(peer, peerIncarnation as Incarnation),
      race: this.race(),
      levels: nodeSpecOf(ledger, peer)?.power ?? [],
      ownLevels: nodeSpecOf(ledger, self)?.power ?? [],
      devices: ledger.document?.devices ?? [],
      standby: ledger.standby.get(self) ?? null,
      peerTakesNothing: ledger.standby.has(peer) || nodeSpecOf(ledger, peer)?.role === "witness",
      maintained: ledger.maintained.has(null),
      // By the ledger alone: the next process is heard a moment before it is in contact (H5).
      restarting: isRestarting(ledger, peer),
      shotDueUntil: this.deps.shotDueUntil(),
      unapplied: () => this.unappliedTurns(self, peer),
      bystanders: () => this.bystanders(self, peer, now),
      awayAndUntested: () => lostBesidePair(ledger, peer),
      isLevel4: ledger.level >= SHOTS_FROM,
      risk: this.riskOf(peer, known, now),
      random: () => Math.floor(this.random.next() * 2 ** 32),
    };
  }

  private bystanders(self: NodeId, peer: NodeId, now: Millis): FurtherNode[] {
    const { ledger, liveness } = this.deps;
    return (ledger.document?.nodes ?? []).flatMap(({ name: node }) => {
      if (node === self || node === peer) return [];
      // No session ends during a split, so the next process finds the same.
      const [session, heard] = [currentSession(ledger, node), heardOf(liveness, node)];
      // A node that hears nobody keeps sending a session that has ended.
      const mayRun =
        heard !== null &&
        (!hasEnded(ledger, heard.session) || now - heard.receivedAt < this.deps.timing().ttl);
      const incarnation = (session !== null || mayRun ? (heard?.newest ?? session?.id) : null)?.incarnation;
      if (incarnation === undefined) return [];
      return {
        node,
        incarnation,
        ranAt: heard === null ? 0 : ranAt(heard, this.deps.timing().suspectAfter),
        heardAt: heard?.receivedAt ?? 0,
        isUnlikely: session === null || !mayBeSwapped(ledger, peer, node),
      };
    });
  }

  private unappliedTurns(self: NodeId, peer: NodeId): ReturnType<NonNullable<PairFacts["unapplied"]>> {
    const { core, ledger } = this.deps;
    return core
      .entriesFrom((ledger.applied + 1) as LogIndex, core.durableIndex)
      .flatMap(({ payload }) => (payload.type === "command" ? (payload.command as Batch).commands : []))
      .flatMap((command): Partial<PairFacts> | [] => {
        if (command.type === "raise-level" && command.to >= SHOTS_FROM) return { isLevel4: true };
        if (command.type !== "configure") return [];
        const { timing, arbitration, devices = [], nodes } = command.document;
        const powerOf = (node: NodeId) => nodes.find(({ name }) => name === node)?.power ?? [];
        return {
          timing,
          devices,
          levels: powerOf(peer),
          ownLevels: powerOf(self),
          ...(arbitration && { arbitration }),
        };
      });
  }

  /** The unapplied entries are searched only after a farewell. */
  private stillHeld(peer: NodeId, held: number, farewell: boolean): number {
    const { core, ledger } = this.deps;
    if (!farewell) return held;
    return heldThrough(ledger, core.entriesFrom((ledger.applied + 1) as LogIndex, core.durableIndex), peer);
  }

  private watchdogOf(node: NodeId, incarnation: Incarnation): PairFacts["watchdog"] {
    const { core, ledger, liveness } = this.deps;
    const record = ledger.watchdogs.get(node);
    if (record === undefined || record.armed === null) return null;
    // The peer may know that an entry is committed which disarms its watchdog or lengthens its TTL (F6).
    const unapplied = core.entriesFrom((ledger.applied + 1) as LogIndex, core.durableIndex);
    const commands = unapplied.flatMap(({ payload }) =>
      payload.type === "command" ? (payload.command as Batch).commands : [],
    );
    if (commands.some(({ type }) => type === "watchdog" || type === "configure")) return null;
    const { timeout } = record.armed;
    const timings = [this.deps.timing(), ...ledger.timings];
    const rho = Math.max(...timings.map((each) => each.rho));
    return {
      node,
      incarnation,
      mustDieOnSilence: { incarnation: record.incarnation, timeout },
      acknowledgedAt: Math.max(
        lastEchoable(liveness, { node, incarnation, number: Number.MAX_SAFE_INTEGER }),
        this.contactAt ?? liveness.startedAt,
      ),
      timing: { ttl: Math.max(...timings.map(({ ttl }) => ttl)), rho },
      margin: watchdogMargin(timeout, rho),
    };
  }

  private riskOf(peer: NodeId, known: SessionId | null, now: Millis): PairFacts["risk"] {
    const { ledger, liveness } = this.deps;
    const { arbitration, nodes = [], groups = [] } = ledger.document ?? {};
    const record = currentSession(ledger, peer);
    const session = known ?? { node: peer, incarnation: NEVER_SEEN, number: 0 };
    return {
      accepted: arbitration?.acceptNonTransitiveRisk === true,
      fencingDevices: nodes.filter(({ power = [] }) => power.length > 0).length,
      thirdVoter: nodes.filter(({ voter }) => voter).length > 2,
      accepts: groups.map(({ accepts }) => accepts),
      guardOnRecord: record === null || record.ready?.guard === true,
      silentFor: now - Math.max(lastEchoable(liveness, session), this.contactAt ?? liveness.startedAt),
      wait: longestWait([...timingsInUse(ledger, session), ...ledger.timings]),
    };
  }
}

/**
 * Counts the groups that `node` holds by the ledger and the unapplied `entries`, which all commit if this
 * node goes solo. The ledger may still refuse a command, so a doubtful group counts as held.
 */
function heldThrough(ledger: Ledger, entries: readonly Entry[], node: NodeId): number {
  const held = new Map<GroupName, Token | null>();
  for (const { group, state, holder, token } of ledger.leases.values())
    if (state === "held" && holder?.node === node) held.set(group, token);
  for (const { payload } of entries) {
    if (payload.type !== "command") continue;
    for (const command of (payload.command as Batch).commands) {
      if (command.type === "release" && held.get(command.group) === command.token) held.delete(command.group);
      if (command.type === "grant" && command.session.node === node) held.set(command.group, null);
    }
  }
  return held.size;
}
