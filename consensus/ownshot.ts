/** The shots that could hit this node. Only a node itself can know that one is over: by outliving it (F8, F10). */

import type { Bystander } from "../fencing/bystanders.ts";
import type { LogIndex, Millis, NodeId } from "./core/types.ts";
import { currentSession } from "./ledger/query.ts";
import { isHeld, type ShotCommand } from "./ledger/shots.ts";
import type { Incarnation, Ledger } from "./ledger/types.ts";
import { shotAt, type Unapplied } from "./unapplied.ts";

const PROPOSE_AGAIN_MS = 1000;

const waitFor = (lasts: Millis, rho: number): Millis => (lasts * (1 + rho)) / (1 - rho);

export class OwnShot {
  /** Until then, this machine may lose its power by a shot in the log. */
  dueUntil: Millis = Number.NEGATIVE_INFINITY;
  private readonly self: NodeId;
  private seen: { readonly index: LogIndex; readonly id: string } | null = null;
  private proposedAt: Millis = Number.NEGATIVE_INFINITY;
  /** For each target: its record, and when those shots are over. */
  private readonly exposures = new Map<
    NodeId,
    { readonly index: LogIndex; readonly endsAt: Millis; proposeAt: Millis }
  >();

  constructor(self: NodeId) {
    this.self = self;
  }

  /** Call it after each event. Returns the command that ends the record, when that is due. */
  consider(ledger: Ledger, tail: Unapplied, rho: number, now: Millis): ShotCommand | null {
    const shot = shotAt(ledger, tail, this.self);
    if (shot === undefined) return null;
    const { index, id, lasts } = shot;
    if (this.seen?.index !== index || this.seen.id !== id) {
      this.seen = { index, id };
      this.dueUntil = Math.max(this.dueUntil, now + waitFor(lasts, rho));
    }
    if (now < this.dueUntil || index > ledger.applied || now - this.proposedAt < PROPOSE_AGAIN_MS)
      return null;
    const record = ledger.shots.get(this.self);
    if (record !== undefined && isHeld(ledger, record)) return null;
    this.proposedAt = now;
    return { type: "shot-outlived", node: this.self, index };
  }

  /**
   * The same for the shots at others, to which this daemon is exposed. For its own shots, it also speaks for the
   * daemons that it hears and that have no session, because those may hear nobody.
   */
  missed(
    ledger: Ledger,
    incarnation: Incarnation,
    rho: number,
    now: Millis,
    heard: () => readonly Bystander[] = () => [],
  ): ShotCommand[] {
    const commands: ShotCommand[] = [];
    for (const [node, { by, exposed, index, lasts }] of ledger.shots) {
      if (exposed === undefined) continue;
      const known = this.exposures.get(node);
      if (known?.index !== index) {
        const endsAt = now + waitFor(lasts, rho);
        this.exposures.set(node, { index, endsAt, proposeAt: endsAt });
        continue;
      }
      if (now < known.proposeAt) continue;
      known.proposeAt = now + PROPOSE_AGAIN_MS;
      const ran = by === this.self ? heard().filter(({ ranAt }) => ranAt > known.endsAt) : [];
      for (const each of exposed) {
        const isSpared =
          each.node === this.self
            ? each.incarnation === incarnation
            : currentSession(ledger, each.node) === null &&
              ran.some((other) => other.node === each.node && other.incarnation === each.incarnation);
        if (isSpared) commands.push({ type: "shot-outlived", node, index, bystander: each.node });
      }
    }
    return commands;
  }
}
