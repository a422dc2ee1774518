/**
 * The node's event loop. Every input becomes an event of the replica or of the holder. Their effects are
 * performed at once and in order. There is no await between a heartbeat and its answer.
 */

import type { Millis, NodeId } from "../consensus/core/types.ts";
import { hasOnlyLocks } from "../consensus/ledger/appleases.ts";
import { describe } from "../consensus/ledger/describe.ts";
import { forDisplay } from "../consensus/ledger/display.ts";
import type {
  AppLease,
  Command,
  Handoff,
  Ledger,
  LedgerEvent,
  SessionId,
  Token,
} from "../consensus/ledger/types.ts";
import type { Envelope, KeepAliveResult, ReplicaEffect, ReplicaEvent } from "../consensus/types.ts";
import { messageOf } from "../errors.ts";
import type { Alarm } from "../network/kernel/alarm.ts";
import { advance, wakesAt } from "../services/holder.ts";
import { neighboursOf } from "../services/neighbours.ts";
import type { HandedOver, HolderAction, HolderEvent } from "../services/types.ts";
import { Lines } from "./lines.ts";
import { Replication } from "./locks/replication.ts";
import { PlannedMoves } from "./moves/plannedmoves.ts";
import { type Outcome, Outcomes } from "./outcomes.ts";
import {
  deadlineDelivered,
  isBusy,
  ledgerHasChanged,
  newPace,
  noteDeadline,
  type Rhythm,
  tickIsDue,
} from "./pace.ts";
import type { NodeParts } from "./parts.ts";
import { describeDisk } from "./status/disk.ts";
import { isReplayed } from "./storage/replay.ts";
import { isSnapshotEffect } from "./storage/snapshots.ts";

type Event =
  | { readonly to: "replica"; readonly event: ReplicaEvent }
  | { readonly to: "holder"; readonly event: HolderEvent };

const needsStore = (effect: ReplicaEffect): boolean =>
  effect.type === "write" || effect.type === "admit" || isSnapshotEffect(effect);

const MANY_GROUPS = 50;
const LONG_EVENT_MS: Millis = 2;

export class EventLoop {
  private parts!: NodeParts;
  private readonly queue: Event[] = [];
  private readonly lines = new Lines();
  /** Results of this turn's actions go before all queued events. The gate's answers need that (G1). */
  private readonly urgent: HolderEvent[] = [];
  private replication!: Replication;
  private readonly outcomes = new Outcomes();
  private readonly listeners = new Set<() => void>();
  private readonly lockListeners = new Set<() => void>();
  /** Locks were applied of which only `lockListeners` know. */
  private hasNewLocks = false;
  private readonly drainedListeners: ((clean: boolean) => void)[] = [];
  private readonly handedOverListeners: ((state: HandedOver) => void)[] = [];
  private readonly restartListeners: ((requestId: string, by: string) => void)[] = [];
  private running = false;
  /** The applications' leases that a client has renewed through this node. A restart may cost them (H3). */
  readonly renewedHere = new WeakSet<AppLease>();
  /** True before `connect` and after `stop`. Events are dropped meanwhile. */
  private stopped = true;
  /** True once the next process has the store. */
  private hasLeftStore = false;
  private alarm: Alarm | null = null;
  private alarmAt: Millis = Number.POSITIVE_INFINITY;
  private lastTick: Millis = Number.NEGATIVE_INFINITY;
  private lastHeartbeat: Millis = Number.POSITIVE_INFINITY;
  private readonly pace = newPace();
  private readonly moves = new PlannedMoves();
  private readonly writeLines = (): void => this.lines.write();
  private readonly deliverLedger = (): void => {
    const { ledger } = this.parts.replica;
    if (ledgerHasChanged(this.pace, ledger)) this.toHolder({ type: "ledger", ledger });
  };

  private readonly send = (to: NodeId, envelope: Envelope): void => {
    if (this.stopped) return;
    this.parts.streams.send(to, envelope);
    this.parts.alsoSend?.(to, envelope);
  };

  /** Call once, before `start`. The loop is made first because its parts need it to deliver events. */
  connect(parts: NodeParts): void {
    this.parts = parts;
    this.replication = new Replication(parts, this.send, (seq) => this.toReplica({ type: "written", seq }));
    this.stopped = false;
  }

  readonly ledger = (): Ledger => this.parts.replica.ledger;

  /** Begins to tick. */
  start(): void {
    this.alarm = this.parts.createAlarm(() => this.tick());
    this.tick();
  }

  /** Stops ticking, and handles no further event. */
  stop(): void {
    if (!this.stopped) this.replication.beginWrite();
    this.stopped = true;
    this.alarm?.close();
    this.alarm = null;
    this.lines.writeAll();
  }

  /** Call after `stop`. It sends heartbeats and nothing else. */
  repeatFarewell(): void {
    const { replica, now } = this.parts;
    for (const effect of replica.handle({ type: "farewell" }, now()))
      if (effect.type === "beat") this.performEffect(effect);
  }

  toReplica(event: ReplicaEvent): void {
    this.enqueue({ to: "replica", event });
  }

  toHolder(event: HolderEvent): void {
    this.deliverDeadline();
    this.enqueue({ to: "holder", event });
  }

  /** Receives a holder's handoff to this node, its planned successor (S2). */
  onHandoff(from: NodeId, { release, successor, token }: Handoff): void {
    this.moves.silence.begin();
    this.toHolder({ type: "let-go", from, word: { release, successor, token } });
  }

  /** Delivers the session deadline that `pace.ts` has held back, if there is one. */
  private deliverDeadline(): void {
    const { heldBack } = this.pace;
    if (heldBack === null) return;
    deadlineDelivered(this.pace);
    this.enqueue({ to: "holder", event: { type: "session", ...heldBack } });
  }

  private rhythm(): Rhythm {
    const { replica, self, now } = this.parts;
    const { ttl, heartbeat } = replica.timing;
    return { now: now(), ttl, heartbeat, busy: isBusy(replica.ledger, self) };
  }

  /** Gives the holder the result of an action. */
  answer(event: HolderEvent): void {
    if (this.running) this.urgent.push(event);
    else this.toHolder(event);
  }

  /** Proposes the commands to the cluster. Calls back once. */
  propose(commands: readonly Command[], done: (outcome: Outcome) => void): void {
    const id = this.outcomes.ofCaller(done);
    this.toReplica({ type: "propose", id, commands });
  }

  /** Renews an application's lease. Calls back once. */
  keepAlive(
    renewal: { readonly name: string; readonly owner: string; readonly token: Token },
    done: (result: KeepAliveResult) => void,
  ): void {
    const id = this.outcomes.ofLease(done);
    const lease = this.parts.replica.ledger.appLeases.get(renewal.name);
    if (lease !== undefined) this.renewedHere.add(lease);
    this.toReplica({ type: "keep-alive", id, ...renewal });
  }

  /** Submits an operator's confirmation that a node is off. Calls back once. */
  confirmStop(
    confirmation: Omit<Extract<ReplicaEvent, { type: "confirm-stop" }>, "type" | "id">,
    done: (outcome: Outcome) => void,
  ): void {
    const id = this.outcomes.ofCaller(done);
    this.toReplica({ type: "confirm-stop", id, ...confirmation });
  }

  /** Tells of locks only with the next tick, unless the listener wants `eachLock`. */
  onChange(listener: () => void, eachLock = false): () => void {
    const listeners = eachLock ? this.lockListeners : this.listeners;
    listeners.add(listener);
    return () => listeners.delete(listener);
  }

  /** Stops everything in order and releases; resolves when nothing is held, or nothing more can be done. */
  drain(): Promise<boolean> {
    return new Promise((resolve) => {
      this.drainedListeners.push(resolve);
      this.toHolder({ type: "shutdown" });
    });
  }

  /** From here on no write is begun, so none is acknowledged. To the replica that is a slow disk (H1). */
  leaveStore(): void {
    this.replication.beginWrite();
    this.lines.writeAll();
    this.hasLeftStore = true;
    this.parts.replica.leaveStore();
  }

  /** Returns the holder's state for the next process. This holder performs nothing afterwards (G4). */
  handOver(): Promise<HandedOver> {
    return new Promise((resolve) => {
      this.handedOverListeners.push(resolve);
      this.toHolder({ type: "hand-over" });
    });
  }

  /** Calls back when the log asks this daemon to restart in place. Ignores entries from before this start. */
  onRestartWanted(listener: (requestId: string, by: string) => void): void {
    this.restartListeners.push(listener);
  }

  /** Resolves when the log and the audit file have been given every decision so far. */
  linesWritten(): Promise<void> {
    return new Promise((resolve) => this.lines.add(resolve));
  }

  /** Whether the loop has ticked recently. The watchdog depends on it. */
  isTurning(): boolean {
    return !this.stopped && this.parts.now() - this.lastTick < 4 * this.parts.tickGapMax;
  }

  /** An early tick does no harm. */
  tick(): void {
    if (this.stopped) return;
    this.lastTick = this.parts.now();
    this.toReplica({ type: "tick", wallClock: this.parts.wallClock() });
    const { replica, holder, tickGapMax, now } = this.parts;
    if (tickIsDue(this.pace, this.rhythm()) || now() >= wakesAt(holder)) {
      if (this.pace.heldBack === null || holder.dirty.backlog.size > 0) this.toHolder({ type: "tick" });
      else this.deliverDeadline();
    }
    this.parts.streams.poke();
    this.setAlarm(Math.min(replica.dueAt(now()), this.lastTick + tickGapMax, wakesAt(holder)));
  }

  private setAlarm(at: Millis): void {
    this.alarmAt = at;
    this.alarm?.set(at);
  }

  /** Moves the alarm forward if the holder has work before the next tick. */
  private wakeForHolder(): void {
    const at = wakesAt(this.parts.holder);
    if (at < this.alarmAt) this.setAlarm(at);
  }

  /** Wake-ups are expensive, so a wake-up for a packet also serves as a tick that is due soon. */
  private tickWhileAwake(): void {
    // The holder has deferred work to a later turn, which the alarm starts.
    if (wakesAt(this.parts.holder) < Number.POSITIVE_INFINITY) return;
    if (this.alarm !== null && this.parts.now() - this.lastTick >= this.parts.tickGapMax / 2) this.tick();
  }

  private enqueue(event: Event): void {
    if (this.stopped) return;
    this.queue.push(event);
    if (this.running) return;
    this.running = true;
    const { readHeartbeats, now } = this.parts;
    const began = readHeartbeats !== undefined && this.ledger().leases.size >= MANY_GROUPS ? now() : null;
    try {
      for (let next = this.next(); next !== null && !this.stopped; next = this.next()) this.handle(next);
    } catch (error) {
      // Do not rethrow. The caller (an API call, a socket) might catch the error, and heartbeats would
      // continue from a broken core.
      this.stop();
      this.parts.onBroken(error);
    } finally {
      this.running = false;
      this.moves.silence.run(this.writeLines);
    }
    // A turn may have several such long events, and echoes must not wait for all of them.
    if (began !== null && now() - began >= LONG_EVENT_MS) readHeartbeats?.();
    this.tickWhileAwake();
    this.wakeForHolder();
  }

  private next(): Event | null {
    const answer = this.urgent.shift();
    if (answer !== undefined) return { to: "holder", event: answer };
    const waiting = this.queue[0];
    if (waiting === undefined) return null;
    // After a suspend, close the gate before handling any queued event (T1).
    const ms = this.parts.slept();
    if (ms > 0) {
      // The time spent suspended is not a peer's silence (R7).
      this.queue.unshift({ to: "replica", event: { type: "clock-gap" } });
      return { to: "holder", event: { type: "suspended", ms } };
    }
    if (this.wouldDelayHeartbeat(waiting)) {
      this.lastHeartbeat = this.parts.now();
      return { to: "replica", event: { type: "beat" } };
    }
    this.queue.shift();
    return waiting;
  }

  /** With many groups these events take tens of milliseconds, so a heartbeat that is due soon leaves first. */
  private wouldDelayHeartbeat({ event }: Event): boolean {
    if (event.type !== "ledger" && event.type !== "several") return false;
    const { replica, now } = this.parts;
    return (
      replica.ledger.leases.size >= MANY_GROUPS && now() - this.lastHeartbeat >= replica.timing.heartbeat / 2
    );
  }

  private handle(next: Event): void {
    const { replica, holder, now } = this.parts;
    if (next.to === "replica") {
      const { event } = next;
      if (event.type === "envelope") this.replication.appends.received(event.from, event.envelope);
      for (const effect of replica.handle(event, now())) this.performEffect(effect);
      if (event.type === "tick" && this.hasNewLocks) this.changed();
    } else {
      this.pace.ranAt = now();
      const actions = advance(holder, next.event, now());
      for (const action of actions) this.performAction(action);
      this.parts.flush?.();
      if (actions.some(({ type }) => type === "note")) this.changed();
    }
  }

  private performEffect(effect: ReplicaEffect): void {
    const { store, heartbeats, log } = this.parts;
    if (this.hasLeftStore && needsStore(effect)) return;
    if (isSnapshotEffect(effect)) {
      this.replication.beginWrite();
      this.parts.snapshots.perform(effect);
      return;
    }
    switch (effect.type) {
      case "write":
        this.replication.write(effect);
        return;
      case "admit":
        this.replication.beginWrite();
        store.admit(effect.incarnation).then(
          () => this.toReplica({ type: "admitted" }),
          (error: unknown) => this.parts.onPoisoned(messageOf(error)),
        );
        return;
      case "vouched": {
        const { vouched } = effect;
        const text = describeDisk(vouched, this.parts.self);
        const level = vouched.type === "old-image" || vouched.type === "left-behind" ? "error" : "info";
        this.lines.add(() => log[level]({ disk: vouched.type }, text ?? "this node's disk is certified"));
        this.changed();
        return;
      }
      case "send":
        this.replication.appends.send(effect.to, effect.envelope);
        return;
      case "probe":
      case "listen":
      case "power":
      case "stray":
        this.parts.fencing.perform(effect);
        return;
      case "arbitration":
        this.lines.add(() => this.parts.fencing.perform(effect));
        this.changed();
        return;
      case "beat":
        // A peer would refuse a round that names entries which were held back.
        if (effect.heartbeat.round !== undefined) this.replication.appends.release();
        heartbeats.send(effect.to, this.parts.amendHeartbeat?.(effect.heartbeat) ?? effect.heartbeat);
        this.lastHeartbeat = this.parts.now();
        return;
      case "applied":
        for (const event of effect.events) {
          this.logDecision(event, effect);
          if (isReplayed(effect, this.parts.replayedTo)) continue;
          this.moves.applied(event, this.parts);
          // The ledger and the holder each need a turn of their own for a large document.
          if (event.type === "configured" && this.ledger().leases.size >= MANY_GROUPS)
            this.moves.preparation.begin();
          if (event.type === "restart-wanted") this.restartWanted(event, event.by);
        }
        // Locks change nothing for the holder, which would look at all its groups again.
        if (hasOnlyLocks(effect.batch)) {
          this.hasNewLocks = true;
          for (const listener of this.lockListeners) listener();
          return;
        }
        this.moves.preparation.run(this.deliverLedger);
        this.changed();
        return;
      case "restored":
        this.restored(effect.index);
        return;
      case "session": {
        const { session, validUntil, beyond } = effect;
        if (noteDeadline(this.pace, { session, validUntil, beyond }, this.rhythm())) this.deliverDeadline();
        return;
      }
      case "outcome":
        this.settle(effect.id, effect.result);
        return;
      case "kept":
        this.outcomes.kept(effect.id, effect.result);
        return;
      case "read-ready":
      case "read-refused":
        return;
      case "role": {
        const { role, term, leader, why } = effect;
        const text = role === "leader" ? `leads in term ${term}: ${why}` : `${role} in term ${term}: ${why}`;
        this.lines.add(() => {
          log[role === "leader" ? "info" : "debug"]({ role, term, leader }, text);
          if (role === "follower" && leader !== null)
            log.info({ role, term, leader }, `follows ${leader} in term ${term}`);
        });
        this.changed();
        return;
      }
      case "note":
        this.lines.add(() => log[effect.level]({ about: effect.about }, effect.text));
        return;
    }
  }

  private performAction(action: HolderAction): void {
    switch (action.type) {
      case "propose": {
        const id = this.outcomes.ofHolder(action.id);
        this.moves.silence.run(() => this.toReplica({ type: "propose", id, commands: action.commands }));
        return;
      }
      case "let-go": {
        this.moves.silence.begin();
        this.send(action.to, { type: "let-go", ...action.word });
        return;
      }
      case "probe": {
        const { replica, self } = this.parts;
        this.parts.perform({ ...action, neighbours: neighboursOf(replica.ledger, self) });
        return;
      }
      case "note":
        this.lines.add(() => this.parts.log[action.level]({ group: action.group }, action.text));
        return;
      case "drained":
        for (const listener of this.drainedListeners.splice(0)) listener(action.clean);
        return;
      case "handed-over":
        for (const listener of this.handedOverListeners.splice(0)) listener(action.state);
        return;
      default:
        this.parts.perform(action);
        return;
    }
  }

  private settle(proposalId: number, result: Outcome): void {
    const id = this.outcomes.settle(proposalId, result);
    if (id !== null) this.toHolder({ type: "outcome", id, result });
  }

  /** Logs and audits a decision. Refusals, reports, locks and replayed entries are logged at debug level. */
  private logDecision(
    event: LedgerEvent,
    { index, term, batch }: Extract<ReplicaEffect, { type: "applied" }>,
  ): void {
    // The next process applies the entry again, and has the audit file.
    if (this.hasLeftStore) return;
    // Applications take thousands of locks a second, and the audit file leaves them out.
    const lock = event.type === "acquired" || (event.type === "yielded" && event.how === "released");
    if (lock && !this.parts.log.isLevelEnabled("debug")) return;
    const replayed = isReplayed({ index, term }, this.parts.replayedTo);
    const isRepeat = event.type === "mounts" && event.repeated === true;
    const quiet = lock || isRepeat || event.type === "refused" || event.type === "reported" || replayed;
    const text = forDisplay(event.type, describe(event, this.parts.replica.ledger));
    const subject = "session" in event ? event.session.node : undefined;
    this.lines.add(() => {
      this.parts.log[quiet ? "debug" : "info"]({ event: event.type, index, subject }, text);
      this.parts.audit.note({ index, term, at: batch?.at ?? 0, text, event });
    });
  }

  /** A snapshot replaced the ledger. Only its history tells of the skipped decisions. */
  private restored(index: number): void {
    const { replica, log, audit, self } = this.parts;
    const { ledger } = replica;
    this.lines.add(() => {
      log.info({ index }, `this node was behind, and continues from a snapshot of entry ${index}`);
      for (const { index: at, term, at: date, text, event } of ledger.history)
        audit.note({ index: at, term, at: date, text: forDisplay(event.type, text), event: null });
    });
    const wanted = ledger.restarts.get(self);
    if (wanted !== undefined) this.restartWanted(wanted, "an operator");
    this.toHolder({ type: "ledger", ledger });
    this.changed();
  }

  private restartWanted({ session, requestId }: { session: SessionId; requestId: string }, by: string): void {
    const { node, incarnation } = this.parts.replica.session;
    if (session.node !== node || session.incarnation !== incarnation) return;
    for (const listener of this.restartListeners) listener(requestId, by);
  }

  private changed(): void {
    this.hasNewLocks = false;
    for (const listener of this.listeners) listener();
    for (const listener of this.lockListeners) listener();
  }
}
