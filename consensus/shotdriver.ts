/** Connects `fencing/succession.ts` to the replica: gathers a successor's facts and performs its acts. */
import { recentProofs } from "../fencing/policy.ts";
import {
  considerSuccession,
  createSuccession,
  onAnswer,
  type PowerAnswer,
  type SuccessionFacts,
  successionWarnings,
  type Target,
} from "../fencing/succession.ts";
import type { Millis, NodeId } from "./core/types.ts";
import { switchesOn } from "./ledger/fencepolicy.ts";
import { currentSession, hasEnded, nodeSpecOf } from "./ledger/query.ts";
import { type Ledger, type SessionId, sameSession } from "./ledger/types.ts";
import { claimsPassedOn, executorOf, neededShots } from "./ledger/unproven.ts";
import type { OwnSession } from "./ownsession.ts";
import type { Requests } from "./requests.ts";
import { heardOf } from "./sessions/liveness.ts";
import { heardByMajority } from "./sessions/suspicion.ts";
import type { ReplicaState } from "./state.ts";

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

  constructor(state: ReplicaState, ownSession: OwnSession, requests: Requests) {
    this.state = state;
    this.ownSession = ownSession;
    this.requests = requests;
  }

  answered(answer: PowerAnswer, now: Millis): void {
    onAnswer(this.succession, answer, this.facts(now), now);
  }

  /** Does what is due. Returns false if it had nothing to look at, as on every idle node. */
  act(now: Millis): boolean {
    const { ledger, session, emit } = this.state;
    if (this.claimedAt !== ledger.applied) {
      this.claimedAt = ledger.applied;
      this.claimed = claimedTargets(ledger, session);
    }
    if (this.claimed.length === 0 && this.succession.cases.size === 0) return false;
    const facts = this.facts(now);
    for (const act of considerSuccession(this.succession, facts, now)) {
      if (act.type === "power") emit(act);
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

  private facts(now: Millis): SuccessionFacts {
    const { ledger, liveness, session, wallClock } = this.state;
    return {
      self: session.node,
      validUntil: this.ownSession.confirmedUntil,
      targets: this.claimed.filter(({ node }) => !this.isReturning(node, now)),
      stops: ledger.stops,
      recentProofs: (node) => recentProofs(ledger, node, wallClock).length,
      switchOn: switchesOn(ledger.document),
      hasSession: (node) => currentSession(ledger, node) !== null,
      heardAt: (node, incarnation) => {
        const heard = heardOf(liveness, node);
        return heard?.newest.incarnation === incarnation ? heard.receivedAt : Number.NEGATIVE_INFINITY;
      },
    };
  }
}
