/**
 * This node's own session. It sends heartbeats, decides which peers to echo, and computes its deadline from
 * the voters' echoes (T3, N4, N5, N9). An ended session is never resumed: the next one has a new number.
 */

import type { Core } from "./core/core.ts";
import type { Configuration, Millis, NodeId } from "./core/types.ts";
import type { DiskCertification } from "./diskcertification.ts";
import {
  createHeartbeatSchedule,
  type HeartbeatSchedule,
  heartbeatDue,
  nextHeartbeat,
} from "./heartbeatschedule.ts";
import {
  type ClusterDocument,
  compareSessions,
  type Ledger,
  type SessionId,
  sameSession,
  sessionKey,
  type Timing,
} from "./ledger/types.ts";
import { hearsCallers, heartbeatRecipients } from "./membership.ts";
import { type Outgoing, takePiggybacked } from "./outgoing.ts";
import type { PairDriver } from "./pairdriver.ts";
import { validUntil } from "./sessions/arithmetic.ts";
import { callersIn, hear, type PeerLiveness, renumber } from "./sessions/liveness.ts";
import type { Heartbeat, StoreDoubt } from "./sessions/types.ts";
import type { ReplicaState } from "./state.ts";
import { isSuspected, type OpenSuspects } from "./suspects.ts";
import type { ReplicaEffect } from "./types.ts";

export interface OwnSessionDeps {
  readonly core: Core;
  readonly ledger: Ledger;
  readonly liveness: PeerLiveness;
  readonly suspects: OpenSuspects;
  readonly outgoing: Outgoing;
  readonly certification: DiskCertification;
  readonly pairDriver: PairDriver;
  readonly state: Pick<ReplicaState, "session">;
  readonly bootId: string;
  readonly bootstrap: ClusterDocument;
  readonly timing: () => Timing;
  readonly configurations: () => readonly Configuration[];
  readonly doubtOf: (heartbeat: Heartbeat) => StoreDoubt | null;
  readonly emit: (...effects: readonly ReplicaEffect[]) => void;
}

interface Recipients {
  readonly document: ClusterDocument;
  readonly lost: boolean;
  readonly callers: readonly NodeId[];
  readonly leader: NodeId | null;
  readonly configurations: readonly Configuration[];
  readonly to: readonly NodeId[];
}

const NO_CALLERS: readonly NodeId[] = [];

export class OwnSession {
  until: Millis = Number.NEGATIVE_INFINITY;
  private readonly deps: OwnSessionDeps;
  private readonly schedule: HeartbeatSchedule;
  /** The newest own session that was found in the local ledger. */
  private opened: SessionId | null = null;
  private beyond = false;
  private recipients: Recipients | null = null;
  /** Nodes outside the usual recipients that have sent from an old disk copy since the last heartbeat. */
  private readonly oldCopies = new Set<NodeId>();
  private cached: CachedDeadline = {
    echoed: Number.NaN,
    members: [],
    own: null,
    ttl: 0,
    until: Number.NEGATIVE_INFINITY,
  };

  constructor(deps: OwnSessionDeps) {
    this.deps = deps;
    this.schedule = createHeartbeatSchedule(deps.bootId);
  }

  get session(): SessionId {
    return this.deps.state.session;
  }

  /** The deadline, unless jeopardy has extended it. */
  get confirmedUntil(): Millis {
    return this.beyond ? Number.NEGATIVE_INFINITY : this.until;
  }

  get lastBeatAt(): Millis {
    return this.schedule.lastAt;
  }

  heartbeatDueAt(now: Millis): Millis {
    const { liveness, core, timing } = this.deps;
    return heartbeatDue(this.schedule, liveness, core.leader, timing(), now);
  }

  /** Records a heartbeat, and echoes its session if that is allowed. */
  hear(heartbeat: Heartbeat, now: Millis): ReturnType<typeof hear> {
    const { core, suspects, ledger, liveness, doubtOf } = this.deps;
    const supported = (session: SessionId): boolean => {
      if (!core.certified) return false; // An uncertified node gives no echo (R13.1).
      if (isSuspected(suspects, session)) return false;
      // The peer runs on an old disk copy (R13.4). Echoing it would prevent the proof of silence for its
      // later session (N3).
      if (session.incarnation < (ledger.stores.get(session.node)?.incarnation ?? 0)) return false;
      const ended = ledger.ended.get(session.node);
      // An ended session gets no echo (N5).
      return ended === undefined || compareSessions(session, ended) > 0;
    };
    // A learner normally sends only to voters, but it may be the only node that hears the old copy (R13.4).
    if (!this.recipients?.to.includes(heartbeat.from) && doubtOf(heartbeat)?.kind === "older")
      this.oldCopies.add(heartbeat.from);
    return hear(liveness, heartbeat, supported, this.session.number, now);
  }

  /** Session `number` has ended and cannot be resumed, so the next one starts (N5). */
  endedAt(number: number, now: Millis): void {
    const { node, incarnation } = this.session;
    this.deps.state.session = { node, incarnation, number: number + 1 };
    renumber(this.deps.liveness);
    this.sendHeartbeat(now);
  }

  /** Sends a heartbeat now. */
  sendHeartbeat(now: Millis): void {
    const { ledger, liveness, outgoing, certification, pairDriver, doubtOf, emit } = this.deps;
    const timing = this.deps.timing();
    const to = this.currentRecipients(timing.suspectAfter, now);
    const { round, answer } = takePiggybacked(outgoing, to);
    const scores = pairDriver.report(now);
    const sender = { session: this.session, store: certification.report(now), doubtOf };
    const heartbeat = nextHeartbeat(this.schedule, sender, liveness, timing, now, round, answer, scores);
    // A node that a forced recovery removed must learn of it, if it still runs (R14).
    const gone = ledger.epoch > 0 ? [...ledger.retired] : [];
    const more = [...gone, ...this.oldCopies];
    this.oldCopies.clear();
    certification.sentHeartbeat(now, certification.now.type === "vetting" && pairDriver.lacksNetwork(now));
    emit({ type: "beat", to: more.length === 0 ? to : [...new Set([...to, ...more])], heartbeat });
  }

  /** The recipients of the next heartbeat. Cached until leader, members, document or callers change. */
  private currentRecipients(recently: Millis, now: Millis): readonly NodeId[] {
    const { core, ledger, liveness, bootstrap } = this.deps;
    const document = ledger.document ?? bootstrap;
    const lost = hearsCallers(core);
    const callers = lost ? callersIn(liveness, recently, now) : NO_CALLERS;
    const { leader, unplacedConfigurations: configurations } = core;
    const known = this.recipients;
    if (
      known?.document === document &&
      known.lost === lost &&
      known.leader === leader &&
      known.configurations === configurations &&
      known.callers.length === callers.length &&
      callers.every((caller, at) => caller === known.callers[at])
    )
      return known.to;
    const to = heartbeatRecipients(core, document, callers);
    this.recipients = { document, lost, callers, leader, configurations, to };
    return to;
  }

  /** Recomputes the session's deadline, and emits it if it has changed (T3, N4, N9). */
  renew(now: Millis): void {
    const { pairDriver, certification, emit } = this.deps;
    const until = this.confirmed(now);
    const extended = pairDriver.extend(until, now);
    // No successor has to stop this node first, because the cluster may not know its grants (R13.4).
    const right = certification.isRefuted && extended.until > until ? { until, beyond: false } : extended;
    if (right.until === this.until && right.beyond === this.beyond) return;
    this.until = right.until;
    this.beyond = right.beyond;
    emit({ type: "session", session: this.session, validUntil: right.until, beyond: right.beyond });
  }

  /**
   * The deadline that the voters' echoes give the session. It is needed at each event, so it is cached.
   * Unless this node is a majority by itself, time alone does not move it: no echo is later than now.
   */
  private confirmed(now: Millis): Millis {
    const { core, suspects, liveness, configurations, timing } = this.deps;
    const { session } = this;
    // Before its Open is applied here, this node may use an old TTL that the leader would not wait for (N1).
    if (this.opened !== session) {
      if (!this.deps.ledger.sessions.has(sessionKey(session))) return Number.NEGATIVE_INFINITY;
      this.opened = session;
    }
    const suspected =
      suspects.length === 0 ? undefined : suspects.find((s) => sameSession(s.session, session));
    // A suspected or uncertified voter does not support itself (N4, R13.1).
    const own = core.certified ? (suspected?.appendedAt ?? null) : Number.NEGATIVE_INFINITY;
    const members = configurations();
    const { ttl } = timing();
    const { cached } = this;
    if (
      cached.echoed === liveness.echoed &&
      cached.members === members &&
      cached.own === own &&
      cached.ttl === ttl
    )
      return cached.until;
    const until = validUntil(members, ttl, (voter) =>
      voter === core.options.self ? (own ?? now) : (liveness.echoes.get(voter) ?? Number.NEGATIVE_INFINITY),
    );
    const moves = own === null && members.some(decidesAlone);
    this.cached = { echoed: moves ? Number.NaN : liveness.echoed, members, own, ttl, until };
    return until;
  }
}

/** Whether one voter is a majority of either half. The deadline then moves with the clock. */
const decidesAlone = ({ voters, outgoing }: Configuration): boolean =>
  voters.length === 1 || outgoing?.length === 1;

/** The session's deadline, and the inputs that it was computed from. */
interface CachedDeadline {
  /** `PeerLiveness.echoed`, or NaN if the deadline moves with the clock. */
  readonly echoed: number;
  readonly members: readonly Configuration[];
  /** The time of this node's own echo; null means now. */
  readonly own: Millis | null;
  readonly ttl: Millis;
  readonly until: Millis;
}
