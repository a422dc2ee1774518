/** The shots that could hit this node. Only a node itself can know that one is over: by outliving it (F8, F10). */
import type { LogIndex, Millis, NodeId } from "./core/types.ts";
import { exposureOf } from "./ledger/exposure.ts";
import type { ShotCommand } from "./ledger/shots.ts";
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
  /** For each target: its record, and when to say that those shots have missed this node. */
  private readonly exposures = new Map<NodeId, { readonly index: LogIndex; at: Millis }>();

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
    this.proposedAt = now;
    return { type: "shot-outlived", node: this.self, index };
  }

  /** The same for the shots at others, to which this daemon is exposed. */
  missed({ shots }: Ledger, incarnation: Incarnation, rho: number, now: Millis): ShotCommand[] {
    const commands: ShotCommand[] = [];
    for (const [node, shot] of shots) {
      if (exposureOf(shot, this.self)?.incarnation !== incarnation) continue;
      const { index, lasts } = shot;
      const known = this.exposures.get(node);
      if (known?.index !== index) this.exposures.set(node, { index, at: now + waitFor(lasts, rho) });
      else if (now >= known.at) {
        known.at = now + PROPOSE_AGAIN_MS;
        commands.push({ type: "shot-outlived", node, index, bystander: this.self });
      }
    }
    return commands;
  }
}
