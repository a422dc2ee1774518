/**
 * The rules by which a leader opens, suspects, clears and expires sessions, places groups and transfers
 * leadership. Each rule returns tasks, which `leadertasks.ts` proposes. A task is not proposed again while an
 * entry with the same key is in flight.
 */
import type { Configuration, LogIndex, Millis, NodeId, Term } from "./core/types.ts";
import { levelNeeded } from "./ledger/levels.ts";
import { currentSession, timingsInUse } from "./ledger/query.ts";
import { contradiction, hasForgotten } from "./ledger/stores.ts";
import {
  type ClusterDocument,
  type Command,
  compareSessions,
  type Ledger,
  type SessionId,
  sessionKey,
  type Timing,
} from "./ledger/types.ts";
import { longestWait } from "./sessions/arithmetic.ts";
import { heardOf, lastEchoable, type PeerLiveness } from "./sessions/liveness.ts";
import { keepOnly, type SilenceProofs, silent } from "./sessions/silence.ts";
import { awaitsRestartedVoter, betterPlacedLeader, heardByMajority } from "./sessions/suspicion.ts";
import type { StoreReport } from "./sessions/types.ts";
import { isSuspected, type OpenSuspects } from "./suspects.ts";
import type { PlanContext, Planner } from "./types.ts";
import type { Unapplied } from "./unapplied.ts";

export interface LeaderTask {
  readonly key: string;
  readonly commands: readonly Command[];
}

/** The keys of the tasks in flight. */
type Underway = Pick<ReadonlySet<string>, "has">;

/** Everything that a rule may read. */
export interface LeaderRuleView {
  readonly self: NodeId;
  readonly ownSession: SessionId;
  readonly bootId: string;
  /** The report on this node's own disk; null if nothing is known about it. */
  readonly ownStore: StoreReport | null;
  readonly term: Term;
  readonly ledger: Ledger;
  readonly liveness: PeerLiveness;
  readonly suspects: OpenSuspects;
  readonly silence: SilenceProofs;
  readonly tail: Unapplied;
  readonly configurations: readonly Configuration[];
  readonly timing: Timing;
  readonly planner: Planner;
  /** Up to here this leader's own log is on its disk. */
  readonly durableIndex: LogIndex;
  /** The next level of the protocol if every member supports it, or null. */
  readonly nextLevel: number | null;
  /** The document that the first leader of an empty ledger proposes. */
  readonly bootstrap: ClusterDocument;
  /** Everything known committed is applied. */
  readonly appliedAll: boolean;
  /** Every entry of earlier terms is applied here, and one of this term (Raft rule 23). */
  readonly caughtUp: boolean;
  /** This leader has just stalled. Silence proves nothing until it has read its sockets. */
  readonly justWoke: boolean;
  readonly now: Millis;
}

/** A session's recent Clears. A flapping session waits longer for each one. */
export interface ClearHistory {
  count: number;
  lastSuspectedAt: Millis;
  heardSince: Millis | null;
}

export function planContext(view: LeaderRuleView): PlanContext {
  return {
    alive: (session) =>
      heardByMajority(view.liveness, view.configurations, session, view.timing.suspectAfter, view.now),
    term: view.term,
    now: view.now,
  };
}

/** Opens the new sessions that a majority hears. A session without a majority could not be valid anyway. */
export function admit(view: LeaderRuleView): LeaderTask[] {
  const tasks: LeaderTask[] = [];
  const { ledger, liveness, configurations, timing, now } = view;
  for (const { name } of ledger.document?.nodes ?? []) {
    const heard = heardOf(liveness, name);
    const session = name === view.self ? view.ownSession : heard?.session;
    if (session === undefined) continue;
    const ended = ledger.ended.get(name);
    if (ended !== undefined && compareSessions(session, ended) <= 0) continue;
    const current = currentSession(ledger, name);
    if (current !== null && compareSessions(session, current.id) <= 0) continue;
    if (!heardByMajority(liveness, configurations, session, timing.suspectAfter, now)) continue;
    const bootId = name === view.self ? view.bootId : (heard?.newest.bootId ?? "");
    const store = name === view.self ? (view.ownStore ?? undefined) : heard?.newest.store;
    if (store !== undefined && !mayOpen(ledger, session, store)) continue;
    const generation = store === undefined ? {} : { generation: store.generation };
    const open: Command = { type: "open", session, bootId, ...generation };
    tasks.push({ key: `open ${sessionKey(session)}`, commands: [open] });
  }
  return tasks;
}

/** A disk gets no session if it contradicts the ledger or is not certified yet (R13.5). */
function mayOpen({ stores }: Ledger, { node, incarnation }: SessionId, store: StoreReport): boolean {
  const fact = stores.get(node);
  const start = { generation: store.generation, incarnation, vetted: store.vetted };
  if (contradiction(fact, start) !== null || hasForgotten(fact, start)) return false;
  // The ledger must not record a start that the store has not recorded itself (R13.4).
  return store.standing === "certified" || fact?.incarnation === incarnation;
}

/**
 * Certifies blank disks that have nearly caught up, as `near` reports (R13.2). Certifying earlier would be
 * safe but useless, because the node must apply the entry first.
 */
export function certify(
  { self, ledger, liveness }: LeaderRuleView,
  near: (node: NodeId) => boolean,
): LeaderTask[] {
  const tasks: LeaderTask[] = [];
  for (const { name } of ledger.document?.nodes ?? []) {
    const newest = name === self ? undefined : heardOf(liveness, name)?.newest;
    if (newest?.store?.standing !== "blank" || !near(name)) continue;
    const { generation } = newest.store;
    const { incarnation } = newest;
    const fact = ledger.stores.get(name);
    if (fact?.incarnation === incarnation || contradiction(fact, { generation, incarnation }) !== null)
      continue;
    const command: Command = { type: "certify", node: name, generation, incarnation };
    tasks.push({ key: `certify ${name} ${generation} ${incarnation}`, commands: [command] });
  }
  return tasks;
}

/** A session stops being heard as soon as its node sends heartbeats for a newer one. */
function whySuspected({ self, liveness, ledger, timing }: LeaderRuleView, id: SessionId): string {
  const newest =
    (id.node === self ? currentSession(ledger, self)?.id : heardOf(liveness, id.node)?.session) ?? id;
  if (newest.incarnation > id.incarnation) return "its daemon has restarted, so its former session must end";
  if (compareSessions(newest, id) > 0) return "it has begun a new session, so its previous one must end";
  return `it has had no two-way contact with a majority for ${timing.suspectAfter} ms`;
}

/** Sessions that no majority hears any more. */
export function suspect(view: LeaderRuleView): LeaderTask[] {
  // After a stall, the silence may be this leader's own fault (T5).
  if (view.justWoke) return [];
  const tasks: LeaderTask[] = [];
  const { liveness, configurations, timing, now } = view;
  const newest = configurations.at(-1);
  const alone = newest?.outgoing === null && newest.voters.length === 1 && newest.voters[0] === view.self;
  for (const [key, { id }] of view.ledger.sessions) {
    if (isSuspected(view.suspects, id)) continue;
    // A solo leader hears itself. Suspecting itself by the pair's old configuration would only delay the
    // takeover.
    if (alone && id.node === view.self) continue;
    if (now - liveness.startedAt < timing.suspectAfter) continue;
    if (heardByMajority(liveness, configurations, id, timing.suspectAfter, now)) continue;
    if (awaitsRestartedVoter(liveness, configurations, id, timing.suspectAfter, now)) continue;
    const reason = whySuspected(view, id);
    tasks.push({ key: `suspect ${key}`, commands: [{ type: "suspect", session: id, reason }] });
  }
  return tasks;
}

/**
 * For each committed open Suspect: Expire when silence is proven (N2, N3), else Clear when a majority hears the
 * session again, with a back-off for one that flaps. `wakeAt`: when the next silence becomes long enough.
 */
export function settleSuspects(
  view: LeaderRuleView,
  histories: Map<string, ClearHistory>,
  underway: Underway = new Set(),
): { tasks: LeaderTask[]; wakeAt: Millis } {
  const tasks: LeaderTask[] = [];
  let wakeAt = Number.POSITIVE_INFINITY;
  const { liveness, configurations, timing, now } = view;
  forgetGone(histories, view.ledger);
  for (const [key, record] of view.ledger.sessions) {
    if (record.suspect === null) continue;
    const { index, term } = record.suspect;
    const history = historyOf(histories, key, now);
    // The leader's own silence counts only once the Suspect is on its own disk. A majority may commit it
    // sooner, and after a crash the leader would echo the session again beside the successor (N3).
    const ownSince = index <= view.durableIndex ? lastEchoable(liveness, record.id) : null;
    // Wait for the longest timing that the holder may use, even one that is not applied here yet (N1).
    const wait = longestWait([...timingsInUse(view.ledger, record.id), ...view.tail.timings]);
    const verdict = silent(
      view.silence,
      { session: record.id, index, term },
      configurations,
      view.self,
      ownSince,
      wait,
      now,
    );
    if (verdict.proven) {
      // Planning for a thousand groups takes too long to repeat it.
      if (underway.has(`expire ${key}`)) continue;
      const expire: Command = {
        type: "expire",
        session: record.id,
        suspectIndex: index,
        term: view.term,
        evidence: verdict.evidence,
      };
      tasks.push({
        key: `expire ${key}`,
        commands: view.planner.plan(view.ledger, [expire], planContext(view)),
      });
      continue;
    }
    wakeAt = Math.min(wakeAt, verdict.dueAt);
    if (!heardByMajority(liveness, configurations, record.id, timing.suspectAfter, now)) {
      history.heardSince = null;
      continue;
    }
    history.heardSince ??= now;
    // First Clear at once; then 1, 2, 4 … heartbeats of being heard, at most a quarter of the TTL.
    const backoffMs =
      history.count === 0 ? 0 : Math.min(timing.heartbeat * 2 ** (history.count - 1), timing.ttl / 4);
    if (now - history.heardSince < backoffMs) continue;
    tasks.push({
      key: `clear ${key}`,
      commands: [
        {
          type: "clear",
          session: record.id,
          suspectIndex: index,
          reason: "a majority hears it again and is heard by it",
        },
      ],
    });
  }
  return { tasks, wakeAt };
}

/** An ended session never returns (N5), so its history can go. Only the back-off depends on it. */
function forgetGone(histories: Map<string, ClearHistory>, { sessions }: Ledger): void {
  for (const key of histories.keys()) if (!sessions.has(key)) histories.delete(key);
}

function historyOf(histories: Map<string, ClearHistory>, key: string, now: Millis): ClearHistory {
  let history = histories.get(key);
  if (history === undefined) {
    history = { count: 0, lastSuspectedAt: now, heardSince: null };
    histories.set(key, history);
  }
  return history;
}

/** A Clear was committed: the next one takes longer, unless there was long quiet in between. */
export function noteCleared(
  histories: Map<string, ClearHistory>,
  session: SessionId,
  timing: Timing,
  now: Millis,
): void {
  const history = historyOf(histories, sessionKey(session), now);
  history.count = now - history.lastSuspectedAt > 10 * timing.ttl ? 1 : history.count + 1;
  history.lastSuspectedAt = now;
  history.heardSince = null;
}

/** Groups to place: vacant ones, wanted moves. */
export function place(view: LeaderRuleView): LeaderTask[] {
  const commands = view.planner.plan(view.ledger, [], planContext(view));
  return commands.length === 0 ? [] : [{ key: "plan", commands }];
}

/** The voter that should lead instead, because a majority hears a session that this leader does not hear. */
export function transferLeadership(
  view: LeaderRuleView,
): { readonly to: NodeId; readonly deafTo: SessionId } | null {
  const configuration = view.configurations[0];
  if (view.justWoke || configuration === undefined) return null;
  const better = (id: SessionId): NodeId | null =>
    betterPlacedLeader(view.liveness, configuration, id, view.timing.suspectAfter, view.now);
  for (const { id } of view.ledger.sessions.values()) {
    const to = better(id);
    if (to !== null) return { to, deafTo: id };
  }
  // Also check new sessions that only the voters report. This leader cannot open one that it does not hear.
  for (const voter of configuration.voters) {
    for (const { node, incarnation, number } of heardOf(view.liveness, voter)?.reports ?? []) {
      const session: SessionId = { node, incarnation, number };
      const to = better(session);
      if (to !== null && isUnadmitted(view.ledger, session)) return { to, deafTo: session };
    }
  }
  return null;
}

function isUnadmitted(ledger: Ledger, session: SessionId): boolean {
  const { node } = session;
  const known = currentSession(ledger, node)?.id ?? ledger.ended.get(node);
  const member = ledger.document?.nodes.some(({ name }) => name === node) === true;
  return member && (known === undefined || compareSessions(session, known) > 0);
}

/**
 * Returns all tasks that are due, and when to check again. While placements are in flight,
 * the ledger is about to change, so no new ones are planned.
 */
export function dueTasks(
  view: LeaderRuleView,
  clears: Map<string, ClearHistory>,
  underway: Underway,
): { readonly tasks: readonly LeaderTask[]; readonly wakeAt: Millis } {
  const none = Number.POSITIVE_INFINITY;
  // A new leader may append a Suspect at once. Other tasks wait until the earlier terms are applied.
  const suspected = view.appliedAll ? suspect(view) : [];
  if (!view.caughtUp) return { tasks: suspected, wakeAt: none };
  if (view.ledger.document === null) {
    const configure: Command = {
      type: "configure",
      baseRevision: 0,
      document: view.bootstrap,
      by: view.self,
      note: "",
    };
    // A new cluster starts at the newest level that all members support, so that each can read the log.
    const to = view.nextLevel;
    const first: Command[] = to === null ? [] : [{ type: "raise-level", to, by: "" }];
    if (levelNeeded(configure) > (to ?? view.ledger.level)) return { tasks: suspected, wakeAt: none };
    return { tasks: [...suspected, { key: "configure", commands: [...first, configure] }], wakeAt: none };
  }
  keepOnly(view.silence, view.suspects);
  const settled = settleSuspects(view, clears, underway);
  const placed = underway.has("plan") ? [] : place(view);
  return { tasks: [...suspected, ...admit(view), ...settled.tasks, ...placed], wakeAt: settled.wakeAt };
}
