/** Connects `fencing/succession.ts` to the replica: gathers a successor's facts and performs its acts. */
import type { ShotFacts } from "../fencing/announcement.ts";
import type { Bystander } from "../fencing/bystanders.ts";
import { recentProofs } from "../fencing/policy.ts";
import {
  COMMIT_PATIENCE_MS,
  considerSuccession,
  createSuccession,
  lastingFailures,
  onAnswer,
  owedPower,
  type PowerAnswer,
  type SuccessionFacts,
  successionWarnings,
  type Target,
} from "../fencing/succession.ts";
import { NEVER_SEEN } from "../fencing/types.ts";
import type { Millis, NodeId } from "./core/types.ts";
import type { Exposed } from "./ledger/exposure.ts";
import { switchesOn } from "./ledger/fencepolicy.ts";
import { findingOf } from "./ledger/outlets.ts";
import { currentSession, hasEnded, nodeSpecOf } from "./ledger/query.ts";
import { awayAndUntested, reachOf, SHOTS_FROM, shotsInTheWay } from "./ledger/shots.ts";
import { type Ledger, type SessionId, sameSession } from "./ledger/types.ts";
import { claimsPassedOn, executorOf, firesByClaim, neededShots } from "./ledger/unproven.ts";
import type { OwnSession } from "./ownsession.ts";
import type { Requests } from "./requests.ts";
import { heardOf, ranAt } from "./sessions/liveness.ts";
import { heardByMajority } from "./sessions/suspicion.ts";
import type { ReplicaState } from "./state.ts";
import { shotAt } from "./unapplied.ts";

/** The nodes that the ledger tells this session to switch off (F1, F2). */
function claimedTargets(ledger: Ledger, session: SessionId): Target[] {
  const needed = neededShots(ledger);
  if (!sameSession(executorOf(ledger, needed), session)) return [];
  const own = needed.filter(({ lease }) => sameSession(lease.claim?.successor ?? null, session));
  return own.flatMap(({ target: node }) => {
    const incarnation = ledger.ended.get(node)?.incarnation;
    if (incarnation === undefined) return [];
    const restarting = ledger.restarts.get(node)?.session.incarnation === incarnation;
    return [{ node, incarnation, levels: nodeSpecOf(ledger, node)?.power ?? [], restarting }];
  });
}

const NONE = [] as const;
const SUSPICION_MS = 5000;

export class ShotDriver {
  /** For status. */
  warnings: readonly string[] = [];
  private readonly state: ReplicaState;
  private readonly ownSession: OwnSession;
  private readonly requests: Requests;
  private readonly succession = createSuccession();
  private claimed: readonly Target[] = [];
  /** The applied index that `claimed` follows from. */
  private claimedAt = -1;
  /** This node's session, and since when. Below level 4 nothing else tells of a shot at this node. */
  private renewed = { number: 0, at: Number.NEGATIVE_INFINITY as Millis };
  /** When this process began, or last had a valid session. */
  private supportedAt: Millis | null = null;
  private announcements = 0;

  constructor(state: ReplicaState, ownSession: OwnSession, requests: Requests) {
    this.state = state;
    this.ownSession = ownSession;
    this.requests = requests;
  }

  answered(answer: PowerAnswer, now: Millis): void {
    onAnswer(this.succession, answer, this.facts(now), now);
  }

  /** Follows the shots that could hit this node. Returns whether it has proposed that it has outlived one. */
  outlive(now: Millis): boolean {
    const { ownShot, ledger, tail, session, timing } = this.state;
    if (ledger.shots.size + tail.shots.length === 0) return false;
    const { rho } = timing();
    const own = ownShot.consider(ledger, tail, rho, now);
    const outlived = [
      ...(own === null ? [] : [{ ...own, ...this.heardNow(now) }]),
      ...ownShot.missed(ledger, session.incarnation, rho, now, () => this.heard(now)),
    ];
    for (const command of outlived) this.requests.proposeOwn([command], now);
    return outlived.length > 0;
  }

  /** Does what is due. Returns false if it had nothing to look at, as on every idle node. */
  act(now: Millis): boolean {
    const { ledger, session, emit } = this.state;
    if (this.claimedAt !== ledger.applied) {
      this.claimedAt = ledger.applied;
      this.claimed = claimedTargets(ledger, session);
    }
    if (this.renewed.number !== session.number) this.renewed = { number: session.number, at: now };
    if (this.supportedAt === null || now < this.ownSession.confirmedUntil) this.supportedAt = now;
    const { cases, strayFindings } = this.succession;
    if (this.claimed.length + cases.size + strayFindings.length === 0 && this.missed(now).length === 0) {
      // The last answer may have closed the case.
      if (this.warnings.length > 0) this.warnings = [];
      return false;
    }
    const facts = this.facts(now);
    for (const act of considerSuccession(this.succession, facts, now)) {
      if (act.type === "power" || act.type === "stray") emit(act);
      else {
        const commands = act.type === "pass-on" ? claimsPassedOn(ledger, session) : [act];
        if (commands.length > 0) this.requests.proposeOwn(commands, now);
      }
    }
    const before = this.warnings;
    this.warnings = successionWarnings(this.succession, facts, now);
    for (const text of this.warnings)
      if (!before.includes(text)) emit({ type: "note", level: "warn", about: null, text });
    return true;
  }

  /** Whether a majority hears the node with a session that is about to be opened (F1). */
  private isReturning(node: NodeId, now: Millis): boolean {
    const { ledger, liveness, core, timing } = this.state;
    const session = heardOf(liveness, node)?.session;
    if (session === undefined || hasEnded(ledger, session)) return false;
    return heardByMajority(liveness, core.unplacedConfigurations, session, timing().suspectAfter, now);
  }

  owedPower(): NodeId[] {
    return owedPower(this.succession);
  }

  failedShotsAt(node: NodeId, now: Millis): number {
    return lastingFailures(this.succession, node, now);
  }

  /** The silent voters that a shot may have left off, once this node has long been without a majority (F9). */
  private missed(now: Millis): NonNullable<SuccessionFacts["missed"]> {
    const waited = now - (this.supportedAt ?? now);
    if (waited <= COMMIT_PATIENCE_MS) return NONE;
    const { ledger, tail, liveness, session, timing } = this.state;
    if (!firesByClaim(ledger) || !switchesOn(ledger.document)) return NONE;
    return (ledger.document?.nodes ?? []).flatMap(({ name: node, voter, power: levels }) => {
      const shot = shotAt(ledger, tail, node);
      if (!voter || node === session.node || levels === undefined) return [];
      if (shot === undefined || shot.staysOff || waited <= shot.lasts) return [];
      if (now - (heardOf(liveness, node)?.receivedAt ?? Number.NEGATIVE_INFINITY) < timing().ttl) return [];
      const incarnation = ledger.ended.get(node)?.incarnation ?? NEVER_SEEN;
      return [{ node, incarnation, levels, restarting: false, record: shot.index }];
    });
  }

  private heardNow(now: Millis): { heard?: readonly Exposed[] } {
    const heard = this.shotFacts().heard(now);
    return heard.length === 0 ? {} : { heard };
  }

  private heard(now: Millis): Bystander[] {
    const { ledger, liveness, session, timing } = this.state;
    return (ledger.document?.nodes ?? []).flatMap(({ name: node }) => {
      if (node === session.node) return [];
      const heard = heardOf(liveness, node);
      if (heard === null || now - heard.receivedAt >= timing().suspectAfter)
        return this.heardByLeader(node, now) ?? [];
      return [{ node, incarnation: heard.newest.incarnation, ranAt: ranAt(heard, timing().suspectAfter) }];
    });
  }

  /** Two learners do not hear each other, but the leader would have suspected one that fell silent (F3). */
  private heardByLeader(node: NodeId, now: Millis): Bystander | null {
    const { ledger, session, timing } = this.state;
    const record = currentSession(ledger, node);
    if ([node, session.node].some((each) => nodeSpecOf(ledger, each)?.voter !== false)) return null;
    if (record === null || record.suspect !== null || now >= this.ownSession.confirmedUntil) return null;
    return { node, incarnation: record.id.incarnation, ranAt: now - SUSPICION_MS - 2 * timing().ttl };
  }

  private bystandersOf(target: NodeId, now: Millis): Bystander[] | null {
    const { ledger, liveness, session } = this.state;
    if (ledger.level < SHOTS_FROM) return null;
    return (ledger.shots.get(target)?.bystanders ?? []).flatMap((node) => {
      if (node === session.node || nodeSpecOf(ledger, node) === null) return [];
      const heard = heardOf(liveness, node);
      return (
        this.heardByLeader(node, now) ?? {
          node,
          incarnation: heard?.newest.incarnation ?? NEVER_SEEN,
          ranAt: 0,
        }
      );
    });
  }

  /** Without records, the cluster may have fired at this node while it had no session (F8). */
  get mayBeShotUntil(): Millis {
    const { ledger, session } = this.state;
    return this.renewed.at + (ledger.ended.has(session.node) ? reachOf(ledger, session.node) : 0);
  }

  shotFacts(): ShotFacts {
    const { ledger, session } = this.state;
    return {
      self: session.node,
      recordOf: (node) => ledger.shots.get(node),
      inTheWay: (node) => shotsInTheWay(ledger, session.node, node),
      reachOf: (node) => reachOf(ledger, node),
      heard: (now) => this.heard(now).map(({ node, incarnation }) => ({ node, incarnation })),
      newId: () => `${session.incarnation}.${++this.announcements}`,
    };
  }

  private facts(now: Millis): SuccessionFacts {
    const { ledger, liveness, session, wallClock } = this.state;
    return {
      self: session.node,
      validUntil: this.ownSession.confirmedUntil,
      targets: this.claimed.filter(({ node }) => !this.isReturning(node, now)),
      ...(ledger.level >= SHOTS_FROM
        ? { shots: this.shotFacts() }
        : {
            holdsFireUntil: this.mayBeShotUntil,
            unrecordedReachOf: (node: NodeId) => reachOf(ledger, node),
          }),
      missed: this.missed(now),
      heard: () => this.heard(now),
      bystandersOf: (node) => this.bystandersOf(node, now),
      areProven: (node, outlets) =>
        outlets.every((each) => findingOf(ledger.outlets, ledger.document, node, each) === "proven"),
      mayStrayUnnoticed: (node) => awayAndUntested(ledger, node).length > 0,
      revision: ledger.revision,
      stops: ledger.stops,
      recentProofs: (node) => recentProofs(ledger, node, wallClock).length,
      switchOn: switchesOn(ledger.document),
      hasSession: (node) => currentSession(ledger, node) !== null,
      isAwaited: (node) => neededShots(ledger).some(({ target }) => target === node),
      heardAt: (node, incarnation) => {
        const heard = heardOf(liveness, node);
        return heard?.newest.incarnation === incarnation ? heard.receivedAt : Number.NEGATIVE_INFINITY;
      },
    };
  }
}
