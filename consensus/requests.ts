/**
 * Routes proposals and keep-alives, local or forwarded, and their answers. A follower forwards a proposal to
 * the leader. The leader appends it together with the placements that it makes possible.
 */

import * as applications from "./appleaseclock.ts";
import { isMistaken } from "./confirmation.ts";
import type { LogIndex, Millis, NodeId, Term } from "./core/types.ts";
import { type LeaderRuleView, planContext } from "./leaderrules.ts";
import type { Batch, Command, LedgerEvent } from "./ledger/types.ts";
import { isAdoptOrRelease, isEarly } from "./otherboots.ts";
import {
  answerOrigin,
  newProposalOrigins,
  type ProposalOrigins,
  registerOrigin,
  settleLeaderTasks,
} from "./proposalorigin.ts";
import * as proposals from "./proposals.ts";
import type { ReplicaDeps } from "./state.ts";
import type { Envelope } from "./types.ts";
import type { Unapplied } from "./unapplied.ts";

export interface RequestsDeps extends ReplicaDeps {
  readonly tail: Unapplied;
  /** Added to forwarded ids. Callers count from 1 in each incarnation, and old answers must not match. */
  readonly idBase: number;
  readonly view: (now: Millis) => LeaderRuleView;
  /** By the wall clock, milliseconds, for the history. */
  readonly wallClock: () => number;
  /** Why this node may not report yet that it is ready; null when it may (N1). */
  readonly notReady: (now: Millis) => string | null;
  /** Why this node grants and renews no lease, although it leads; or null. */
  readonly concession: () => string | null;
  /** Whether the leader must refuse the commands for the sake of an upgrade. `from` is null for its own. */
  readonly holdsBack: (commands: readonly Command[], from: NodeId | null) => boolean;
}

type Outcome = Extract<Envelope, { type: "proposed" }>["result"];

export class Requests {
  readonly origins: ProposalOrigins = newProposalOrigins();
  readonly apps = applications.newAppLeaseClock();
  private readonly waiting = proposals.newProposals();
  private readonly deps: RequestsDeps;
  private lastOwnId = 0;

  constructor(deps: RequestsDeps) {
    this.deps = deps;
  }

  tick(former: boolean, timeoutMs: Millis, now: Millis): void {
    this.deps.emit(...proposals.expireUnanswered(this.waiting, former, timeoutMs, now));
    this.deps.emit(...applications.expireForwarded(this.apps, timeoutMs, now));
  }

  // Local callers

  propose(id: number, commands: readonly Command[], now: Millis): void {
    const { core, idBase, emit } = this.deps;
    proposals.wait(this.waiting, id, now);
    const early = commands.some(({ type }) => type === "ready") ? this.deps.notReady(now) : null;
    if (early !== null) {
      emit(...proposals.failed(this.waiting, id, early));
      return;
    }
    if (core.role === "leader") {
      this.append(registerOrigin(this.origins, { type: "local", id }), null, commands, now);
    } else if (core.leader !== null && core.leader !== core.options.self) {
      // The proposal names the term, so that it cannot be appended in a later one (Raft rule 29).
      const envelope = { type: "propose", id: idBase + id, term: core.term, commands } as const;
      emit({ type: "send", to: core.leader, envelope });
    } else {
      emit(...proposals.failed(this.waiting, id, "there is no leader now"));
    }
  }

  /** Proposes for the replica itself, under a negative id. */
  proposeOwn(commands: readonly Command[], now: Millis): void {
    this.propose(--this.lastOwnId, commands, now);
  }

  keepAlive(origin: applications.KeepAliveOrigin, claimed: applications.Claimed, now: Millis): void {
    const { core, idBase, emit } = this.deps;
    const concession = this.deps.concession();
    if (concession !== null) {
      emit(applications.unconfirmed(origin, concession));
      return;
    }
    const { leader, role } = core;
    const to = leader === core.options.self ? null : leader;
    const known = { leads: role === "leader", leader: to, idBase };
    emit(...applications.take(this.apps, origin, claimed, known, now));
    if (role === "leader") this.askBarrier(now);
  }

  // Peers

  receive(
    from: NodeId,
    envelope: Extract<Envelope, { type: "propose" | "proposed" | "keep-alive" | "kept" }>,
    now: Millis,
  ): void {
    const { idBase, emit } = this.deps;
    switch (envelope.type) {
      case "propose": {
        const id = registerOrigin(this.origins, { type: "peer", node: from, id: envelope.id });
        if (this.isMistaken(envelope.commands, now)) {
          // The peer retries, and finds the real reason once it hears what this node hears.
          this.answer(id, { ok: false, reason: "term-changed" });
          return;
        }
        this.append(id, envelope.term, envelope.commands, now, from);
        return;
      }
      case "proposed": {
        const { result } = envelope;
        const id = envelope.id - idBase;
        if (result.ok) emit(...proposals.placed(this.waiting, id, result.index, result.term));
        else emit(...proposals.failed(this.waiting, id, result.reason));
        return;
      }
      case "keep-alive":
        this.keepAlive({ node: from, id: envelope.id }, envelope, now);
        return;
      case "kept":
        emit(...applications.answered(this.apps, envelope.id - idBase, envelope.result));
        return;
    }
  }

  /** Whether the commands adopt or release a group that another boot may still serve (N6). */
  private comesEarly(commands: readonly Command[], now: Millis): boolean {
    const { core, view } = this.deps;
    if (core.role !== "leader" || !commands.some(isAdoptOrRelease)) return false;
    const seen = view(now);
    return commands.some((command) => isEarly(seen, command));
  }

  private isMistaken(commands: readonly Command[], now: Millis): boolean {
    const { core, ledger, view } = this.deps;
    if (core.role !== "leader" || commands.every(({ type }) => type !== "prove-stop")) return false;
    const { liveness, timing } = view(now);
    return commands.some((command) => isMistaken(ledger, liveness, command, timing.suspectAfter, now));
  }

  // Calls to the core

  /** Appends one entry. A release includes the successor's grant, and a move includes its Promise (S1). */
  private append(
    id: number,
    term: Term | null,
    commands: readonly Command[],
    now: Millis,
    from: NodeId | null = null,
  ): void {
    const { core, ledger, view, holdsBack } = this.deps;
    if (this.deps.concession() !== null && commands.some(({ type }) => type === "acquire")) {
      this.answer(id, { ok: false, reason: "not-leader" });
      return;
    }
    if (this.comesEarly(commands, now) || (core.role === "leader" && holdsBack(commands, from))) {
      this.answer(id, { ok: false, reason: "term-changed" }); // The proposer retries.
      return;
    }
    const follows = (c: Command): boolean =>
      c.type === "release" || c.type === "move" || (c.type === "prove-stop" && c.kind === "fenced");
    if (commands.length === 0 || !commands.every(follows) || core.role !== "leader") {
      this.offer(id, term, commands, now);
      return;
    }
    const seen = view(now);
    this.offer(id, term, seen.planner.plan(ledger, commands, planContext(seen)), now);
  }

  /** `id` comes from `registerOrigin`. */
  offer(id: number, term: Term | null, commands: readonly Command[], now: Millis): void {
    const batch: Batch = { at: this.deps.wallClock(), commands };
    const payload = { type: "command", command: batch } as const;
    const payloads = [{ payload, bytes: proposals.estimate(batch) }];
    this.deps.step({ type: "propose", id, term, payloads }, now);
  }

  /** Starts the read barrier that confirms the waiting keep-alives. */
  askBarrier(now: Millis): void {
    const barrier = applications.nextBarrier(this.apps);
    if (barrier !== null) this.deps.step({ type: "read", id: barrier }, now);
  }

  // Results

  answer(id: number, result: Outcome): void {
    this.deps.emit(...answerOrigin(this.origins, id, result, this.waiting));
  }

  barrierPassed(id: number, now: Millis): void {
    const { ledger, tail, emit } = this.deps;
    emit(...applications.barrierPassed(this.apps, id, ledger, tail, now));
    this.askBarrier(now);
  }

  barrierRefused(id: number): void {
    this.deps.emit(...applications.barrierRefused(this.apps, id));
  }

  /** Role, term or leader changed. */
  roleChanged(leads: boolean, now: Millis): void {
    this.origins.underway.clear();
    if (leads) applications.lead(this.apps, now);
    else this.deps.emit(...applications.stepDown(this.apps));
  }

  /** Call this before the entry's effects are emitted. */
  appliedEvents(events: readonly LedgerEvent[], now: Millis): void {
    applications.followEvents(this.apps, events, now);
  }

  applied(index: LogIndex, term: Term, batch: Batch | null, events: readonly LedgerEvent[]): void {
    this.deps.emit(...proposals.applied(this.waiting, index, term, batch, events));
    settleLeaderTasks(this.origins, index);
  }

  /** A snapshot has replaced the ledger. */
  overtaken(applied: LogIndex): void {
    this.deps.emit(...proposals.overtaken(this.waiting, applied));
    settleLeaderTasks(this.origins, applied);
  }
}
