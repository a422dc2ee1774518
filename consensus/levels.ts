/**
 * Decides when the next level of the protocol comes into force. Every member must have supported it for a
 * day, during which the operator can still downgrade. Every node tracks that time, so that a new leader does
 * not start again.
 */
import { membersOf } from "./core/config.ts";
import type { Core } from "./core/core.ts";
import type { LogIndex, Millis, NodeId } from "./core/types.ts";
import { activeFault, onlyRemembered } from "./ledger/activemembers.ts";
import { CAUSES_FROM } from "./ledger/causes.ts";
import { levelNeeded, NEWEST_LEVEL } from "./ledger/levels.ts";
import type { Batch, ClusterDocument, Command, Ledger } from "./ledger/types.ts";
import { heardOf, newestOf, type PeerLiveness } from "./sessions/liveness.ts";
import type { Spoken } from "./types.ts";

/** How long every member must support the next level before it comes into force. */
export const TRIAL_MS = 24 * 60 * 60 * 1000;
/** A member's level changes only when its daemon starts, so a rare check is enough. */
const CHECK_INTERVAL_MS = 1_000;
/** A member that is silent for so long is away. */
const AWAY_MS = 10_000;

/** A member that does not speak the next level, as far as this node knows. */
export interface HeldBack {
  readonly node: NodeId;
  /** Its newest level. Null if it is away, or has not reported one since it or this node started. */
  readonly speaks: number | null;
  /** By this node's clock. */
  readonly since: Millis;
}
export interface LevelState {
  readonly inForce: number;
  /** The level that comes into force next; null if the newest is in force. */
  readonly next: number | null;
  readonly heldBackBy: readonly HeldBack[];
  /** Since when no member holds the next level back; null if one does, or if there is no next level. */
  readonly readySince: Millis | null;
  /** Members that have said that they do not speak the level in force. They cannot read the log. */
  readonly tooOld: readonly HeldBack[];
}

export interface LevelsDeps {
  readonly core: Core;
  readonly ledger: Ledger;
  readonly liveness: PeerLiveness;
  readonly bootstrap: ClusterDocument;
}

export class Levels {
  private readonly deps: LevelsDeps;
  private readonly reported = new Map<NodeId, Spoken & { readonly at: Millis }>();
  private readonly startedAt: Millis;
  private checkedAt: Millis = Number.NEGATIVE_INFINITY;
  private readySince: Millis | null = null;
  /** The level that `readySince` is about. A second upgrade within the day starts the day again. */
  private onTrial = NEWEST_LEVEL;
  /** This leader founded the cluster with no member of an earlier release, so no trial period is needed. */
  private founds = false;

  constructor(deps: LevelsDeps, now: Millis) {
    this.deps = deps;
    this.startedAt = now;
  }

  spoke(from: NodeId, spoken: Spoken, now: Millis): void {
    const before = this.reported.get(from);
    if (before !== undefined && before.incarnation >= spoken.incarnation) return;
    const at = before?.speaks === spoken.speaks ? before.at : now;
    this.reported.set(from, { ...spoken, at });
    if (spoken.speaks < NEWEST_LEVEL) this.founds = false;
    this.checkedAt = Number.NEGATIVE_INFINITY;
  }

  /** This leader has applied the cluster's first document. */
  founded(): void {
    this.founds = [...this.reported.values()].every(({ speaks }) => speaks >= NEWEST_LEVEL);
  }

  /**
   * For a new cluster: the next level if every member supports it, or null. If the first document needs that
   * level, nothing is served without it. A silent learner then counts as one that joins later (P4).
   */
  ready(): number | null {
    const { ledger, bootstrap: document } = this.deps;
    if (ledger.level >= NEWEST_LEVEL) return null;
    const next = this.next();
    const needed =
      levelNeeded({ type: "configure", baseRevision: 0, document, by: "", note: "" }) > ledger.level;
    const joinsLater = ({ node, speaks }: HeldBack): boolean =>
      needed && speaks === null && document.nodes.some(({ name, voter }) => name === node && !voter);
    return this.heldBackBy(next).every(joinsLater) ? next : null;
  }

  /**
   * Whether the commands raise the level beyond what a member supports. The leader must then refuse them. The
   * proposer may not know that such a member has joined or was downgraded. The same holds for a document that
   * gets round an active member, until the ledger refuses that itself (X3).
   */
  holdsBack(commands: readonly Command[], from: NodeId | null): boolean {
    const { ledger } = this.deps;
    // A daemon of 0.5.0 has neither looked for one nor been forced.
    const force = from === null || (this.speaksNow(from) ?? 0) >= CAUSES_FROM;
    return commands.some((command) => {
      if (command.type === "configure")
        return ledger.level < CAUSES_FROM && activeFault(ledger, command.document, { force }) !== null;
      if (command.type !== "raise-level") return false;
      return this.heldBackBy(command.to, this.coming()).length + onlyRemembered(ledger).length > 0;
    });
  }

  /** The newest level in this node's log, applied or not: a build that does not speak it cannot read that log. */
  inLog(): number {
    const { core, ledger } = this.deps;
    let newest = ledger.level;
    for (const { payload } of core.entriesFrom((ledger.applied + 1) as LogIndex, core.lastIndex)) {
      if (payload.type !== "command") continue;
      for (const command of (payload.command as Batch).commands)
        if (command.type === "raise-level") newest = Math.max(newest, command.to);
    }
    return newest;
  }

  state(now: Millis): LevelState {
    const { level } = this.deps.ledger;
    const tooOld = this.heldBackBy(level).filter(({ speaks }) => speaks !== null);
    if (level >= NEWEST_LEVEL)
      return { inForce: level, next: null, heldBackBy: [], readySince: null, tooOld };
    const next = this.next();
    const older = this.heldBackBy(next);
    const away = this.away(now).filter(({ node }) => !older.some((each) => each.node === node));
    const heldBackBy = [...older, ...away];
    const readySince = heldBackBy.length === 0 ? (this.readySince ?? now) : null;
    return { inForce: level, next, heldBackBy, readySince, tooOld };
  }

  /** Returns the command that raises the level, when this node leads and the time has come. */
  tick(now: Millis): Command | null {
    const { core, ledger } = this.deps;
    if (ledger.level >= NEWEST_LEVEL || now - this.checkedAt < CHECK_INTERVAL_MS) return null;
    this.checkedAt = now;
    const to = this.next();
    if (to !== this.onTrial) this.readySince = null;
    this.onTrial = to;
    this.readySince = this.heldBackBy(to, this.coming()).length > 0 ? null : (this.readySince ?? now);
    const caughtUp = ledger.applied === core.commit && ledger.appliedTerm === core.term;
    if (core.role !== "leader" || this.readySince === null || !caughtUp) return null;
    if (ledger.document === null) return null; // The first document brings its own level.
    const trialPassed = now - this.readySince >= TRIAL_MS && this.away(now).length === 0;
    return this.founds || trialPassed ? { type: "raise-level", to, by: "" } : null;
  }

  /** The newest level that all members share, so that an upgrade across several releases is one step. */
  private next(): number {
    const older = this.heldBackBy(NEWEST_LEVEL).flatMap(({ speaks }) => speaks ?? []);
    const shared = Math.min(NEWEST_LEVEL, ...older);
    return shared > this.deps.ledger.level ? shared : NEWEST_LEVEL;
  }

  /**
   * The new build may be why a member is away, so a downgrade must stay possible. Only voters get every
   * member's heartbeats. A member whose report would be lost with the raise is away at once (X3).
   */
  private away(now: Millis): readonly HeldBack[] {
    const { core, ledger, liveness } = this.deps;
    const nodes = ledger.document?.nodes ?? [];
    if (!nodes.some(({ name, voter }) => voter && name === core.options.self)) return [];
    const awaited = onlyRemembered(ledger);
    return nodes.flatMap(({ name: node }) => {
      const since = heardOf(liveness, node)?.receivedAt ?? now;
      return now - since < AWAY_MS && !awaited.includes(node) ? [] : [{ node, speaks: null, since }];
    });
  }

  /** The members named by documents that are in this node's log but not applied yet. */
  private coming(): readonly NodeId[] {
    const { core, ledger } = this.deps;
    return core.entriesFrom((ledger.applied + 1) as LogIndex, core.lastIndex).flatMap(({ payload }) => {
      const commands = payload.type === "command" ? (payload.command as Batch).commands : [];
      return commands.flatMap((command) =>
        command.type === "configure" ? command.document.nodes.map(({ name }) => name) : [],
      );
    });
  }

  /** Null unless the node's newest process has said it. One that has started since may be of another build. */
  private speaksNow(node: NodeId): number | null {
    const reported = this.reported.get(node);
    const isCurrent =
      reported !== undefined && reported.incarnation >= (newestOf(this.deps.liveness, node) ?? 0);
    return isCurrent ? reported.speaks : null;
  }

  private heldBackBy(level: number, coming: readonly NodeId[] = []): readonly HeldBack[] {
    const { core, ledger, bootstrap } = this.deps;
    const names = new Set((ledger.document ?? bootstrap).nodes.map(({ name }) => name));
    for (const name of coming) names.add(name);
    for (const configuration of core.unplacedConfigurations)
      for (const name of membersOf(configuration)) names.add(name);
    names.delete(core.options.self);
    return [...names].sort().flatMap((node) => {
      const speaks = this.speaksNow(node);
      if (speaks !== null && speaks >= level) return [];
      return [{ node, speaks, since: this.reported.get(node)?.at ?? this.startedAt }];
    });
  }
}
