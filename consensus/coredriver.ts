/**
 * Performs the Raft core's effects in the order in which it produced them. A message waits until the write
 * that it depends on is durable (D1). Only the replica calls this part.
 */
import type { CoreEffect, CoreEvent, Message, Millis, NodeId, WriteSeq } from "./core/types.ts";
import type { LeaderTasks } from "./leadertasks.ts";
import { locksIn } from "./ledger/appleases.ts";
import type { LogApplier } from "./logapplier.ts";
import type { Membership } from "./membership.ts";
import { takeDurable, tryPiggyback } from "./outgoing.ts";
import type { Requests } from "./requests.ts";
import { startTerm } from "./sessions/silence.ts";
import type { Snapshots } from "./snapshots.ts";
import type { ReplicaState } from "./state.ts";
import { agesOf } from "./suspects.ts";

export interface CoreDriverDeps {
  readonly logApplier: LogApplier;
  readonly requests: Requests;
  readonly snapshots: Snapshots;
  readonly members: Membership;
  readonly leaderTasks: LeaderTasks;
}

export class CoreDriver {
  private readonly state: ReplicaState;
  private readonly deps: CoreDriverDeps;
  private durable = 0;

  constructor(state: ReplicaState, deps: CoreDriverDeps) {
    this.state = state;
    this.deps = deps;
  }

  run(event: CoreEvent, now: Millis): void {
    this.state.step(event, now);
    this.drain(now);
  }

  /** Performs the queued effects, and the effects that those cause in turn. */
  drain(now: Millis): void {
    const queue = this.state.coreEffects;
    if (queue.length === 0) return;
    for (let at = 0; at < queue.length; at += 1) this.perform(queue[at]!, now);
    this.state.coreEffects = [];
  }

  /** Write `seq` and all earlier writes are durable. */
  written(seq: WriteSeq, now: Millis): void {
    this.durable = Math.max(this.durable, seq);
    this.run({ type: "written", seq }, now);
    for (const { to, message } of takeDurable(this.state.outgoing, this.durable)) this.send(to, message, now);
    this.deps.snapshots.written(this.durable);
  }

  private perform(effect: CoreEffect, now: Millis): void {
    const { core, emit } = this.state;
    const { logApplier, requests, snapshots, leaderTasks } = this.deps;
    switch (effect.type) {
      case "write":
        emit(effect);
        return;
      case "send":
        if (effect.after <= this.durable) this.send(effect.to, effect.message, now);
        else this.state.outgoing.held.push(effect);
        return;
      case "log-changed":
        logApplier.logChanged(effect.from, effect.entries, now);
        return;
      case "commit":
        for (const entry of effect.entries) logApplier.committed(entry, now);
        // Locks make no task due before the next tick, which runs the rules.
        if (effect.entries.some((entry) => locksIn(entry) === 0)) leaderTasks.runRules(now);
        return;
      case "proposed":
        requests.answer(effect.id, { ok: true, index: effect.last, term: effect.term });
        return;
      case "refused":
        requests.answer(effect.id, { ok: false, reason: effect.reason });
        return;
      case "read-ready":
        if (effect.id >= 0) emit(effect);
        else requests.barrierPassed(effect.id, now);
        return;
      case "read-refused":
        if (effect.id >= 0) emit(effect);
        else requests.barrierRefused(effect.id);
        return;
      case "role":
        startTerm(this.state.silence, core.term);
        snapshots.stopSending();
        emit(effect);
        requests.roleChanged(effect.role === "leader", now);
        if (effect.role === "leader") leaderTasks.runRules(now);
        return;
      case "compacted":
        emit({ type: "compact", through: effect.base.index });
        return;
      case "send-snapshot":
        snapshots.send(effect, now);
        return;
      case "install-snapshot":
        logApplier.restored(snapshots.install(effect), now);
        return;
      case "snapshot-skipped":
        snapshots.skipped(effect);
        return;
      case "change-refused":
        this.deps.members.refused(effect.id, effect.reason);
        return;
    }
  }

  private send(to: NodeId, message: Message, now: Millis): void {
    const { core, emit, outgoing, suspects, liveness } = this.state;
    const answers = message.type === "append-response";
    const ages = answers ? agesOf(suspects, liveness, core.durableIndex, now) : [];
    if (ages.length === 0 && tryPiggyback(outgoing, to, message, core.lastIndex)) return;
    emit({ type: "send", to, envelope: { type: "raft", message, ages } });
  }
}
