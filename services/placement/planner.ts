/**
 * Decides what the leader proposes: Claims and Grants for vacant groups, Promises, cancellations of stuck
 * moves, forgiveness and failback. The planner remembers only timers, backoff counts and recent proposals.
 * Safety does not depend on it, because the ledger validates each command.
 */

import type { LogIndex, Millis, NodeId, Term } from "../../consensus/core/types.ts";
import { mayBePromised } from "../../consensus/ledger/promises.ts";
import {
  groupSpecOf,
  isHandingOver,
  isWitness,
  maintainedBy,
  unwantedOn,
} from "../../consensus/ledger/query.ts";
import {
  type Command,
  type GroupName,
  type GroupSpec,
  isChecked,
  type Lease,
  type Ledger,
  NO_TOKEN,
  sameSession,
  sessionKey,
} from "../../consensus/ledger/types.ts";
import type { PlanContext, Planner } from "../../consensus/types.ts";
import { assume } from "./assume.ts";
import {
  countStrike,
  FAILURES_REMEMBERED_MS,
  forgetOldStrikes,
  RETURNS_REMEMBERED_MS,
  resetStrikes,
  returnsFrom,
  type Strikes,
} from "./backoff.ts";
import { claimsForShots } from "./claims.ts";
import { awaitedFor } from "./newcomers.ts";
import { bestSuccessor, FAILBACK, fitnessOf, heldCounts, isPinned, place } from "./place.ts";
import { betterThan, rankOf } from "./preference.ts";
import { isHeldBy } from "./replicas.ts";
import { isRefusedOn, isWrongEverywhere } from "./verdicts.ts";

/** All values are milliseconds on the leader's clock. */
export interface PlannerOptions {
  /**
   * A failure is forgiven once the group has worked for this long. Each repeat on a node doubles the time.
   */
  readonly forgiveAfter: Millis;
  /**
   * It is also forgiven if the group worked for `forgiveAfter` since, and has now been unhealthy for this
   * long. The node may be the only alternative.
   */
  readonly forgiveWhileAiling: Millis;
  /** Every failure is forgiven after this long, because its cause may be gone. */
  readonly forgiveAnyway: Millis;
  /** If a group is down because it failed on every ready node, the oldest failure is forgiven after this. */
  readonly forgiveWhenNowhereElse: Millis;
  /** A move whose target cannot take the group is taken back after this long. */
  readonly movePatience: Millis;
  /** A group that was never held waits this long for a node that is about to be ready. */
  readonly firstPatience: Millis;
  /** The minimum interval between identical proposals. */
  readonly retryAfter: Millis;
}

export const PLANNER_DEFAULTS: PlannerOptions = {
  forgiveAfter: 300_000,
  forgiveWhileAiling: 600_000,
  forgiveAnyway: 86_400_000,
  forgiveWhenNowhereElse: 10_000,
  movePatience: 5_000,
  firstPatience: 5_000,
  retryAfter: 100,
};

/**
 * The most Grants in one entry. The rest go into the next. Planning, encoding and applying them all block the
 * event loop, which must answer heartbeats.
 */
const PLACED_AT_ONCE = 100;
/** Groups that were never held have no clients yet. They start at a pace that does not disturb those that have. */
const newAtOnce = ({ document }: Ledger): number => Math.min(PLACED_AT_ONCE, (document?.timing.ttl ?? 0) / 8);
const NEW_EVERY_MS: Millis = 100;

/** The inputs of the last plan. An idle leader compares these instead of scanning every group. */
interface LastScan {
  readonly ledger: Ledger;
  readonly applied: LogIndex;
  /** One value for each live session, in the ledger's order. */
  readonly alive: readonly boolean[];
  readonly until: Millis;
}

interface PlannerState {
  term: Term | null;
  /** Newest proposal per subject, and when it was made. */
  readonly proposed: Map<string, { readonly what: string; readonly at: Millis }>;
  /** When this node first saw each condition: a failure, a move's unfit target, a ready preferred node. */
  readonly since: Map<string, Millis>;
  readonly strikes: Strikes;
  /** Counts failbacks, as `strikes` counts failures. */
  readonly returns: Strikes;
  /** The inputs of the last full scan, and until when its result is valid. */
  seen: LastScan | null;
  /** No group that was never held is placed before this. */
  newFrom: Millis;
}

/** A planner for one node; used while that node leads. */
export function createPlanner(options: Partial<PlannerOptions> = {}): Planner {
  const settings: PlannerOptions = { ...PLANNER_DEFAULTS, ...options };
  const state: PlannerState = {
    term: null,
    proposed: new Map(),
    since: new Map(),
    strikes: new Map(),
    returns: new Map(),
    seen: null,
    newFrom: Number.NEGATIVE_INFINITY,
  };
  return {
    plan(ledger, first, context) {
      if (ledger.document === null) return first;
      if (state.term !== context.term) {
        // Another node may have led meanwhile, so old proposals are settled and the timers restart. A failure
        // keeps its age, because its token identifies it.
        state.term = context.term;
        state.proposed.clear();
        state.seen = null;
        for (const key of state.since.keys()) if (!key.startsWith("failure ")) state.since.delete(key);
      }
      const { seen } = state;
      if (first.length === 0 && seen !== null && isAsSeen(seen, ledger, context)) return NOTHING;
      const round = new Round(ledger, context, settings, state);
      if (first.length > 0) return round.after(first);
      const commands = round.scan();
      const alive = [...ledger.sessions.values()].map(({ id }) => context.alive(id));
      state.seen = { ledger, applied: ledger.applied, alive, until: round.until };
      return commands;
    },
  };
}

const NOTHING: readonly Command[] = [];

/** Whether the result of the last full scan is still valid. */
function isAsSeen(seen: LastScan, ledger: Ledger, { alive, now }: PlanContext): boolean {
  if (seen.ledger !== ledger || seen.applied !== ledger.applied || now >= seen.until) return false;
  let at = 0;
  for (const { id } of ledger.sessions.values()) {
    if (alive(id) !== seen.alive[at]) return false;
    at += 1;
  }
  return true;
}

/** Whether the group runs and passes its checks. */
const isHealthy = ({ report }: Lease): boolean => report?.state === "running" && report.failing !== true;

/** One call of `plan`. */
class Round {
  /** When the next timer expires, so that an unchanged ledger needs another scan. */
  until: Millis = Number.POSITIVE_INFINITY;
  private readonly ledger: Ledger;
  private readonly context: PlanContext;
  private readonly settings: PlannerOptions;
  private readonly state: PlannerState;
  private readonly planned = new Map<NodeId, number>();
  private readonly commands: Command[] = [];
  private held: ReadonlyMap<NodeId, number> | null = null;
  private placed = 0;
  private awaiting = 0;
  private anyIsReady: boolean | null = null;

  constructor(ledger: Ledger, context: PlanContext, settings: PlannerOptions, state: PlannerState) {
    this.ledger = ledger;
    this.context = context;
    this.settings = settings;
    this.state = state;
  }

  /**
   * Returns `first` and the commands that it enables, so that a Release or Expire shares the Grant's entry.
   */
  after(first: readonly Command[]): readonly Command[] {
    const then = assume(this.ledger, first, this.context.term);
    this.commands.push(...first);
    for (const lease of then.leases.values()) {
      const untouched = this.ledger.leases.get(lease.group) === lease;
      if (!untouched && lease.move !== null) this.promise(then, lease, true);
      if (lease.state !== "vacant") continue;
      // A lease that `first` frees ignores `retryAfter`, because a refused entry may be proposed again.
      this.claimAndGrant(then, lease, !untouched, new Set());
    }
    this.claimForShots(then);
    return this.commands;
  }

  scan(): readonly Command[] {
    const live = new Set<string>();
    for (const lease of this.ledger.leases.values()) {
      const spec = groupSpecOf(this.ledger, lease.group);
      if (spec === null) continue;
      // A group under maintenance is neither placed nor moved, but its failures still age.
      const touched = maintainedBy(this.ledger, lease.group) === null;
      if (touched && lease.state === "vacant") this.claimAndGrant(this.ledger, lease, false, live);
      if (touched && lease.move !== null) {
        this.promise(this.ledger, lease, false);
        this.watchMove(spec, lease, live);
      } else if (touched && !this.makesWay(spec, lease)) this.considerFailback(spec, lease, live);
      if (lease.failures.size > 0) this.considerForgiveness(spec, lease, live);
    }
    this.claimForShots(this.ledger);
    for (const key of this.state.since.keys()) if (!live.has(key)) this.state.since.delete(key);
    const { strikes, returns } = this.state;
    forgetOldStrikes(strikes, this.context.now, FAILURES_REMEMBERED_MS);
    forgetOldStrikes(returns, this.context.now, RETURNS_REMEMBERED_MS);
    return this.commands;
  }

  /** Whether this proposal is new or due for a retry. If so, records it as proposed. */
  private fresh(subject: string, what: string, always: boolean): boolean {
    const before = this.state.proposed.get(subject);
    const { now } = this.context;
    const { retryAfter } = this.settings;
    if (!always && before?.what === what && now - before.at < retryAfter) {
      this.until = Math.min(this.until, before.at + retryAfter);
      return false;
    }
    this.state.proposed.set(subject, { what, at: now });
    this.until = Math.min(this.until, now + retryAfter);
    return true;
  }

  /** Returns how long the condition `key` has held, and schedules a scan for when that reaches `enough`. */
  private age(key: string, live: Set<string>, enough: Millis): Millis {
    live.add(key);
    const { now } = this.context;
    const since = this.state.since.get(key) ?? now;
    this.state.since.set(key, since);
    if (now < since + enough) this.until = Math.min(this.until, since + enough);
    return now - since;
  }

  /** Adds a Claim and a Grant for a vacant group, if a node can take it. */
  private claimAndGrant(ledger: Ledger, lease: Lease, always: boolean, live: Set<string>): void {
    if (this.placed >= PLACED_AT_ONCE) return;
    const { alive } = this.context;
    const { firstPatience } = this.settings;
    // After a large revision, a thousand groups wait for the same nodes to be ready.
    this.anyIsReady ??= [...ledger.sessions.values()].some(
      ({ id, ready, suspect }) =>
        suspect === null && ready?.revision === ledger.revision && !isWitness(ledger, id.node),
    );
    if (!this.anyIsReady) return;
    const isNew = lease.stopped?.kind === "never-held";
    if (isNew && this.context.now < this.state.newFrom) {
      this.until = Math.min(this.until, this.state.newFrom);
      live.add(`first ${lease.group}`);
      return;
    }
    const waitsToo = isNew && this.awaiting >= newAtOnce(ledger);
    if (waitsToo && this.age(`first ${lease.group}`, live, firstPatience) < firstPatience) return;
    this.held ??= heldCounts(ledger);
    const placement = place(ledger, lease.group, { alive, planned: this.planned, held: this.held });
    if (placement.to === null) return;
    const { to, reason } = placement;
    const { group, token: fromToken } = lease;
    const spec = groupSpecOf(ledger, group);
    const awaited = spec === null ? null : awaitedFor(ledger, spec, lease, to.node, alive);
    if (awaited !== null && this.age(`first ${group}`, live, firstPatience) < firstPatience) {
      this.awaiting += 1;
      return;
    }
    // A Grant that is still in flight also counts as load when the next group is placed.
    this.planned.set(to.node, (this.planned.get(to.node) ?? 0) + 1);
    if (!this.fresh(`grant ${group}`, `${fromToken} ${sessionKey(to)}`, always)) return;
    this.placed += 1;
    if (isNew && this.placed >= newAtOnce(ledger)) this.state.newFrom = this.context.now + NEW_EVERY_MS;
    if (!sameSession(lease.claim?.successor ?? null, to)) {
      this.commands.push({ type: "claim", group, successor: to, fromToken, reason });
    }
    this.commands.push({ type: "grant", group, session: to, fromToken, reason });
  }

  private claimForShots(ledger: Ledger): void {
    for (const claim of claimsForShots(ledger, { alive: this.context.alive })) {
      const what = `${claim.fromToken} ${sessionKey(claim.successor)}`;
      if (this.fresh(`claim ${claim.group}`, what, false)) this.commands.push(claim);
    }
  }

  /** Promises a moving group to its target, which can then start on the handoff alone (S1). */
  private promise(ledger: Ledger, lease: Lease, always: boolean): void {
    const { move, group, token: fromToken, holder, heir } = lease;
    const spec = groupSpecOf(ledger, group);
    if (move === null || spec === null || lease.state !== "held" || heir !== null) return;
    if (holder?.node === move.to || maintainedBy(ledger, group) !== null || !mayBePromised(spec)) return;
    // The holder's next process could not adopt the lease (S5), and would have no time for an orderly stop.
    if (holder !== null && ledger.restarts.get(holder.node)?.session.incarnation === holder.incarnation)
      return;
    const fitness = fitnessOf(ledger, spec, lease, move.to, this.context.alive);
    if (!fitness.ok) return;
    if (!this.fresh(`promise ${group}`, `${fromToken} ${sessionKey(fitness.session)}`, always)) return;
    const reason = `the move ${move.requestId} asked for it`;
    this.commands.push({ type: "promise", group, successor: fitness.session, fromToken, reason });
  }

  /** Cancels a move whose target has been unfit for `movePatience`. */
  private watchMove(spec: GroupSpec, lease: Lease, live: Set<string>): void {
    const { move, group } = lease;
    if (move === null) return;
    const fitness = fitnessOf(this.ledger, spec, lease, move.to, this.context.alive);
    if (fitness.ok) return;
    const { movePatience } = this.settings;
    const waited = this.age(`move ${group} ${move.requestId}`, live, movePatience);
    if (waited < movePatience) return;
    if (!this.fresh(`cancel ${group}`, move.requestId, false)) return;
    const reason = `${move.to} ${fitness.why}, for ${Math.round(waited / 1000)} s now`;
    this.commands.push({ type: "cancel-move", group, requestId: move.requestId, reason });
  }

  /** Whether a replica shares its original's node. It leaves once the original works, and so has its state. */
  private makesWay({ replicaOf }: GroupSpec, lease: Lease): boolean {
    const { ledger } = this;
    const { group, holder, state } = lease;
    if (replicaOf === undefined || holder === null || state !== "held") return false;
    if (!isHeldBy(ledger, replicaOf, holder.node)) return false;
    const original = ledger.leases.get(replicaOf)!;
    if (!isHealthy(original) || original.move !== null || unwantedOn(ledger, group, holder.node)) return true;
    const to = bestSuccessor(ledger, lease, { alive: this.context.alive })?.node;
    if (to === undefined || to === holder.node || lease.failures.has(to)) return true;
    if (this.fresh(`apart ${group}`, `${lease.token} ${to}`, false))
      this.commands.push({ type: "move", group, to, requestId: `apart-${group}-${ledger.applied}` });
    return true;
  }

  /**
   * Moves a healthy group with `failback` to the most preferred node, once that has been fit for long enough.
   * A group that an operator moved stays until its next grant.
   */
  private considerFailback(spec: GroupSpec, lease: Lease, live: Set<string>): void {
    if (spec.failback === null || lease.state !== "held" || lease.holder === null) return;
    // After a stop or standby request the holder releases the group anyway, and the Release triggers
    // placement.
    if (!isHealthy(lease) || unwantedOn(this.ledger, lease.group, lease.holder.node)) return;
    if (isPinned(this.ledger, lease)) return;
    const { group } = lease;
    for (const node of betterThan(spec, rankOf(spec, lease.holder.node))) {
      const fitness = fitnessOf(this.ledger, spec, lease, node, this.context.alive);
      if (!fitness.ok) continue;
      if (isHeldBy(this.ledger, spec.replicaOf, node)) continue;
      if (isHandingOver(this.ledger, node)) return;
      const { after } = spec.failback;
      const key = `failback ${group} ${sessionKey(fitness.session)}`;
      // Wait for the best node even if a less preferred one is due, so that the group moves only once.
      if (this.age(key, live, after) < after) return;
      const { returns } = this.state;
      const from = returnsFrom(returns, group, node, lease.token);
      if (this.context.now < from) {
        this.until = Math.min(this.until, from);
        return;
      }
      if (!this.fresh(`failback ${group}`, `${lease.token} ${node}`, false)) return;
      countStrike(returns, group, node, lease.token, this.context.now);
      const requestId = `${FAILBACK}${group}-${this.ledger.applied}`;
      this.commands.push({ type: "move", group, to: node, requestId });
      this.promise(this.ledger, { ...lease, move: { to: node, requestId } }, true);
      return;
    }
  }

  private considerForgiveness(spec: GroupSpec, lease: Lease, live: Set<string>): void {
    const { group } = lease;
    if (isWrongEverywhere(this.ledger, lease)) return;
    const { forgiveAfter, forgiveWhileAiling, forgiveAnyway, forgiveWhenNowhereElse } = this.settings;
    // A group that fails its checks everywhere must not keep circling through the nodes.
    const ailing = isChecked(spec) && lease.state === "held" && !isHealthy(lease);
    const ailsLong = ailing && this.age(`ailing ${group}`, live, forgiveWhileAiling) >= forgiveWhileAiling;
    const forgivable = [...lease.failures].filter(([node]) => !isRefusedOn(lease, node));
    const ages = forgivable.map(([node, token]) => {
      const { strikes, returns } = this.state;
      const times = countStrike(strikes, group, node, token, this.context.now);
      // The failure already keeps the group away. Once an operator forgives it, no backoff should remain.
      resetStrikes(returns, group, node);
      const enough = Math.min(forgiveAfter * 2 ** Math.max(0, times - 1), forgiveAnyway);
      const failure = `failure ${group} ${node} ${token}`;
      const age = this.age(failure, live, forgiveAnyway);
      const { now } = this.context;
      const { since } = this.state;
      const well = `${failure}, well`;
      const wellFor = ailing ? now - (since.get(well) ?? now) : this.age(well, live, enough);
      const worked = `${failure}, worked`;
      if (wellFor >= forgiveAfter || since.has(worked)) this.age(worked, live, 0);
      return { node, age, isForgiven: ailing ? ailsLong && live.has(worked) : wellFor >= enough };
    });
    for (const { node, age, isForgiven } of ages)
      if (isForgiven || age >= forgiveAnyway) this.forgive(group, node, lease);
    // If the group is down and only failures rule out the nodes, retry the node that failed first.
    if (lease.state !== "vacant") return;
    let oldest: { readonly node: NodeId; readonly age: Millis; readonly token: bigint } | null = null;
    for (const { name } of this.ledger.document?.nodes ?? []) {
      const fitness = fitnessOf(this.ledger, spec, lease, name, this.context.alive);
      if (fitness.ok) return;
      if (!fitness.failed) continue;
      const age = ages.find((a) => a.node === name)?.age ?? 0;
      const token = lease.failures.get(name) ?? NO_TOKEN;
      if (oldest === null || token < oldest.token) oldest = { node: name, age, token };
    }
    if (oldest === null) return;
    if (oldest.age < forgiveWhenNowhereElse) {
      this.until = Math.min(this.until, this.context.now + forgiveWhenNowhereElse - oldest.age);
    } else {
      // This retry is for lack of a better node, so it does not lengthen the backoff.
      resetStrikes(this.state.strikes, group, oldest.node);
      this.forgive(group, oldest.node, lease);
    }
  }

  private forgive(group: GroupName, node: NodeId, lease: Lease): void {
    const token = lease.failures.get(node);
    if (!this.fresh(`forgive ${group} ${node}`, String(token), false)) return;
    this.commands.push({ type: "forgive", group, node });
  }
}
