/** Runs the leader's rules (`leaderrules.ts`) when a task may be due, and proposes each task once. */

import * as applications from "./appleaseclock.ts";
import { type Boots, rebooted, rememberBoots } from "./bootproofs.ts";
import type { LogIndex, Millis, Term } from "./core/types.ts";
import {
  type ClearHistory,
  certify,
  dueTasks,
  type LeaderRuleView,
  type LeaderTask,
  noteCleared,
  planContext,
  settleSuspects,
  suspect,
  transferLeadership,
} from "./leaderrules.ts";
import { type Command, type SessionId, sessionKey, type Timing } from "./ledger/types.ts";
import { isNear, type Membership } from "./membership.ts";
import { type ProposalOrigins, registerOrigin } from "./proposalorigin.ts";
import type { ReplicaDeps } from "./state.ts";
import type { OpenSuspects } from "./suspects.ts";
import { type Absences, resetByWatchdog } from "./watchdogproofs.ts";

export interface LeaderTasksDeps extends ReplicaDeps {
  readonly suspects: OpenSuspects;
  readonly origins: ProposalOrigins;
  readonly apps: applications.AppLeaseClock;
  readonly members: Membership;
  readonly view: (now: Millis) => LeaderRuleView;
  readonly timing: () => Timing;
  readonly offer: (id: number, term: Term | null, commands: readonly Command[], now: Millis) => void;
}

export class LeaderTasks {
  /** When the next task needs a tick of its own, or Infinity. */
  wakeAt: Millis = Number.POSITIVE_INFINITY;
  private readonly deps: LeaderTasksDeps;
  private readonly boots: Boots = new Map();
  private readonly absences: Absences = new Map();
  private readonly clears = new Map<string, ClearHistory>();
  /** The applied index and the time at which all rules last ran. */
  private lastRun = { applied: 0 as LogIndex, at: Number.NEGATIVE_INFINITY as Millis };
  private lastTransferAt: Millis = Number.NEGATIVE_INFINITY;
  /** The session that only this leader does not hear, with the term, and since when. */
  private unheard: { readonly to: string; readonly since: Millis } | null = null;

  constructor(deps: LeaderTasksDeps) {
    this.deps = deps;
  }

  tick(now: Millis): void {
    if (!this.isQuiet(this.deps.timing(), now)) this.runRules(now);
    else if (this.deps.core.role === "leader") this.propose(suspect(this.deps.view(now)), now);
  }

  runRules(now: Millis): void {
    const { core, ledger, origins, apps, members } = this.deps;
    this.wakeAt = Number.POSITIVE_INFINITY;
    if (this.lastRun.applied !== ledger.applied) rememberBoots(this.boots, ledger);
    this.lastRun = { applied: ledger.applied, at: now };
    if (core.role !== "leader") return;
    const view = this.deps.view(now);
    const { tasks, wakeAt } = dueTasks(view, this.clears, origins.underway);
    const lapsed = view.caughtUp ? applications.lapses(apps, view) : null;
    this.wakeAt = Math.min(wakeAt, lapsed?.wakeAt ?? wakeAt);
    const blank = view.caughtUp ? certify(view, (node) => isNear(core, node)) : [];
    this.propose([...tasks, ...blank, { key: "lapse", commands: lapsed?.commands ?? [] }], now);
    for (const { key, commands } of view.caughtUp ? rebooted(this.boots, view) : [])
      this.proposeWithPlan(key, commands, now);
    for (const { key, commands } of view.caughtUp ? resetByWatchdog(this.absences, view) : [])
      this.proposeWithPlan(key, commands, now);
    if (view.caughtUp) this.considerTransfer(view, now);
    if (view.caughtUp) members.consider(now);
  }

  /** Age reports have arrived. They can only settle Suspects, so the other rules wait for the next tick. */
  agesReceived(now: Millis): void {
    if (this.deps.core.role !== "leader") return;
    const view = this.deps.view(now);
    if (!view.caughtUp) return;
    const { tasks, wakeAt } = settleSuspects(view, this.clears, this.deps.origins.underway);
    this.wakeAt = Math.min(this.wakeAt, wakeAt);
    this.propose(tasks, now);
  }

  /** Records the boot id of a newly opened session, which is needed after the session has ended. */
  opened(): void {
    rememberBoots(this.boots, this.deps.ledger);
  }

  /** Proposes `first` as a task, together with the placements that it makes possible. */
  proposeWithPlan(key: string, first: readonly Command[], now: Millis): void {
    const { core, ledger, origins, view } = this.deps;
    if (core.role !== "leader" || origins.underway.has(key)) return;
    const seen = view(now);
    this.propose([{ key, commands: seen.planner.plan(ledger, first, planContext(seen)) }], now);
  }

  /** A Clear was committed: the next one takes longer. */
  cleared(session: SessionId, now: Millis): void {
    noteCleared(this.clears, session, this.deps.timing(), now);
  }

  /** Whether all rules ran recently and nothing has changed since. Only a new Suspect can be due then. */
  private isQuiet({ ttl }: Timing, now: Millis): boolean {
    const { ledger, suspects, origins } = this.deps;
    const { applied, at } = this.lastRun;
    const lately = now - at < ttl / 4 && now < this.wakeAt;
    const settled = suspects.length === 0 && origins.underway.size === 0;
    return lately && settled && applied === ledger.applied;
  }

  private propose(tasks: readonly LeaderTask[], now: Millis): void {
    const { core, origins, offer } = this.deps;
    for (const { key, commands } of tasks) {
      if (core.role !== "leader") return;
      if (origins.underway.has(key) || commands.length === 0) continue;
      offer(registerOrigin(origins, { type: "duty", key }), core.term, commands, now);
    }
  }

  /**
   * Transfers leadership only if the condition lasts. Voters lose and regain a node at slightly different
   * moments, so a flapping node would otherwise pass leadership around.
   */
  private considerTransfer(view: LeaderRuleView, now: Millis): void {
    if (now - this.lastTransferAt < 10 * view.timing.ttl) return;
    const better = transferLeadership(view);
    const to = better === null ? null : `${sessionKey(better.deafTo)} in term ${view.term}`;
    if (to === null) this.unheard = null;
    else if (this.unheard?.to !== to) this.unheard = { to, since: now };
    if (better === null || this.unheard === null || now - this.unheard.since < view.timing.suspectAfter)
      return;
    this.lastTransferAt = now;
    this.deps.emit({
      type: "note",
      level: "info",
      about: better.deafTo.node,
      text: `a majority hears ${better.deafTo.node} and this leader does not: handing leadership to ${better.to}`,
    });
    this.deps.step({ type: "transfer", to: better.to }, now);
  }
}
