/** Below level 4 the ledger records no shot, so a majority of the voters notes each one in its journals (F8). */
import type { Millis, NodeId } from "../../consensus/core/types.ts";
import { currentSession } from "../../consensus/ledger/query.ts";
import { reachOf, SHOTS_FROM, shotsInTheWay } from "../../consensus/ledger/shots.ts";
import type { Ledger } from "../../consensus/ledger/types.ts";
import { firesByClaim } from "../../consensus/ledger/unproven.ts";
import type { PeerCalls } from "../../consensus/transport/calls.ts";
import type { LeaseholdError } from "../../errors.ts";
import { strictMajority } from "../../fencing/arbitration.ts";
import { notedShots } from "./journal.ts";

/** Takes a `NotedShot`. The answer lists the shots at other nodes that may still land. */
export const HOLD_FIRE = "fence-hold-fire";

export interface NotedShot {
  readonly target: NodeId;
  /** For how long it may land, from now. */
  readonly lasts: Millis;
  /** It is the cluster's own, so its target is to be switched on again (F9). */
  readonly returns?: boolean;
}

export interface UnrecordedDeps {
  readonly self?: NodeId;
  readonly journal: string;
  readonly now: () => Millis;
  readonly ledger?: () => Ledger;
  readonly calls?: Pick<PeerCalls, "ask">;
}

/** An off order must start within this time of its notice. It is longer than a call can take. */
const WINDOW_MS = 4000;
/** The window of an operator's order, and the pause between two looks at the level. */
const AFTER_RAISE_MS = 12_000;
const NEVER = Number.NEGATIVE_INFINITY;

export class UnrecordedShots {
  /** Resolves when the notes of earlier daemons are read. */
  readonly recalled: Promise<void>;
  readonly #deps: UnrecordedDeps;
  readonly #save: (line: object) => Promise<void>;
  readonly #landsBy = new Map<NodeId, Millis>();
  readonly #notedAt = new Map<NodeId, Millis>();
  /** The targets of the cluster's shots that have not been heard to outlive them. */
  readonly #owed = new Set<NodeId>();
  /** An order that a slow majority has made late is given again, and needs no second notice. */
  readonly #clearedUntil = new Map<NodeId, Millis>();
  #lackedRecordsAt = NEVER;

  constructor(deps: UnrecordedDeps, save: (line: object) => Promise<void>) {
    this.#deps = deps;
    this.#save = save;
    this.recalled = notedShots(deps.journal).then(
      (notes) => {
        for (const { heldFor = deps.self, heldUntil, returns } of notes) {
          if (heldUntil !== undefined) this.#keep(heldFor as NodeId, heldUntil);
          if (returns !== undefined) this.#owed[returns ? "add" : "delete"](heldFor as NodeId);
        }
      },
      // Without a journal, this node fires no shot either.
      () => {},
    );
  }

  /** Call it each second. A shot from just before the raise of the level can land after it. */
  watchLevel(): void {
    if ((this.#deps.ledger?.().level ?? 0) < SHOTS_FROM) this.#lackedRecordsAt = this.#deps.now();
  }

  /** Call it each second. Once a target has outlived its shot, a person may be the one who switches it off (F9). */
  async endOutlived(isHeard: (node: NodeId) => boolean): Promise<void> {
    for (const node of [...this.#owed].filter((each) => !this.mayLandOn(each) && isHeard(each))) {
      this.#owed.delete(node);
      await this.#save({ heldFor: node, returns: false });
    }
  }

  /** The age of the newest note about the node, while that shot may land. */
  notedAgo(node: NodeId): Millis | undefined {
    return this.mayLandOn(node) ? this.#deps.now() - this.#notedAt.get(node)! : undefined;
  }

  mayLandOn(node: NodeId): boolean {
    return this.#deps.now() < (this.#landsBy.get(node) ?? NEVER);
  }

  /** Answers `HOLD_FIRE`. False if the note would not outlast a restart: a refusal would pass for that of 0.5.0. */
  async note({ target, lasts, returns }: NotedShot): Promise<NotedShot[] | false> {
    const { now } = this.#deps;
    await this.recalled;
    const heldUntil = now() + lasts;
    this.#keep(target, heldUntil);
    if (returns) this.#owed.add(target);
    if ((await this.#save({ heldFor: target, heldUntil, returns }).catch(() => false)) === false)
      return false;
    return [...this.#landsBy].flatMap(([other, at]) =>
      other !== target && now() < at ? { target: other, lasts: at - now() } : [],
    );
  }

  /** Whether a noted shot forbids that the cluster fires at `target` from here. */
  forbids(target: NodeId): boolean {
    const { self, ledger } = this.#deps;
    const others = [...this.#landsBy.keys()].filter((node) => node !== target && this.mayLandOn(node));
    if (others.length === 0) return false;
    if (self === undefined || ledger === undefined || others.includes(self)) return true;
    // Only a record tells which shot has silenced which machine (F3).
    if (!firesByClaim(ledger())) return true;
    const { document, shots } = ledger();
    // A note ends by time, also if its shot has left the machine off.
    const has = (node: NodeId): boolean =>
      others.includes(node) || shots.has(node) || currentSession(ledger(), node) === null;
    return shotsInTheWay({ document, shots: { has } }, self, target).length > 0;
  }

  /** The latest start of the cluster's off order, or null if it must wait. */
  async clear(target: NodeId): Promise<Millis | null> {
    const { now, calls } = this.#deps;
    const ledger = this.#deps.ledger?.();
    await this.recalled;
    if (this.forbids(target)) return null;
    if (ledger === undefined || calls === undefined || !this.#needsNotice(ledger))
      return Number.MAX_SAFE_INTEGER;
    const earlier = this.#clearedUntil.get(target) ?? NEVER;
    if (now() < earlier) return earlier;
    const until = now() + WINDOW_MS;
    const shot = { target, lasts: WINDOW_MS + reachOf(ledger, target), returns: true };
    if (!(await this.#tellMajority(shot, ledger, calls)) || this.forbids(target)) return null;
    this.#clearedUntil.set(target, until);
    return until;
  }

  #needsNotice(ledger: Ledger): boolean {
    this.watchLevel();
    const reach = Math.max(0, ...(ledger.document?.nodes ?? []).map(({ name }) => reachOf(ledger, name)));
    return firesByClaim(ledger) && this.#deps.now() < this.#lackedRecordsAt + reach + AFTER_RAISE_MS;
  }

  /** Any two majorities share a voter, which tells the later shooter of the earlier shot. */
  #tellMajority(shot: NotedShot, { document }: Ledger, calls: Pick<PeerCalls, "ask">): Promise<boolean> {
    const nodes = document?.nodes ?? [];
    const needed = strictMajority(nodes.filter(({ voter }) => voter).length);
    const answered: NodeId[] = [];
    return new Promise((resolve) => {
      const asked = nodes.map(async ({ name, voter }) => {
        const others = await calls.ask(name, HOLD_FIRE, shot).catch((error: LeaseholdError) => {
          // A daemon of 0.5.0 refuses the call. A cluster with one must still take over.
          if (error.code !== "refused") throw error;
        });
        if (others === false) return;
        for (const { target, lasts } of (others ?? []) as NotedShot[])
          this.#keep(target, this.#deps.now() + lasts);
        if (voter && name !== shot.target) answered.push(name);
        if (answered.filter((each) => !this.mayLandOn(each)).length >= needed) resolve(true);
      });
      void Promise.allSettled(asked).then(() => resolve(false));
    });
  }

  #keep(target: NodeId, landsBy: Millis): void {
    this.#notedAt.set(target, this.#deps.now());
    this.#landsBy.set(target, Math.max(landsBy, this.#landsBy.get(target) ?? NEVER));
  }
}
