/**
 * Moves work out of the silence of a planned move, to before it or after it. No safety rule is concerned: a
 * holder's ledger may always be stale (S3), and a proposal may always be slow.
 */
import type { Millis } from "../../consensus/core/types.ts";
import { groupSpecOf } from "../../consensus/ledger/query.ts";
import { addressesOf, type GroupName } from "../../consensus/ledger/types.ts";
import type { NodeParts } from "../parts.ts";
import { Postponement } from "./postponement.ts";
import { rehearse } from "./rehearsal.ts";

const PREPARATION_MS: Millis = 40;
const SILENCE_MS: Millis = 8;
/** When many groups move, the first prepares for all. */
const PREPARED_FOR_MS: Millis = 1000;

export class PlannedMoves {
  /** The holder learns of a Promise after this, and serves on while its successor prepares. */
  readonly preparation = new Postponement(PREPARATION_MS);
  /** Proposals and log lines wait for this, so that the handoff and the address go first. */
  readonly silence = new Postponement(SILENCE_MS);
  #preparedAt: Millis = Number.NEGATIVE_INFINITY;

  /** Call when a Promise is applied. */
  promised(group: GroupName, { replica: { ledger }, self, now, prepare }: NodeParts): void {
    const lease = ledger.leases.get(group);
    const spec = groupSpecOf(ledger, group);
    if (lease?.heir == null || spec === null || now() - this.#preparedAt < PREPARED_FOR_MS) return;
    if (lease.holder?.node === self) this.preparation.begin();
    else if (lease.heir.session.node !== self) return;
    this.#preparedAt = now();
    const [first] = addressesOf(spec);
    if (first !== undefined) prepare?.(first.ip);
    // In a turn of its own, after the messages about this entry have left.
    setTimeout(() => rehearse(ledger, lease, self), 1);
  }
}
