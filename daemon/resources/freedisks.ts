/** Obtains this node's record of free disks, and gives it back by a probe under the reservation (X11). */
import type { LogIndex, Millis, NodeId } from "../../consensus/core/types.ts";
import { freeRecordOf, returnOf } from "../../consensus/ledger/activemembers.ts";
import { type FreeDisksCommand, nodeForFreeDisks } from "../../consensus/ledger/freedisks.ts";
import { ROUNDS_FROM } from "../../consensus/ledger/levels.ts";
import { currentSession } from "../../consensus/ledger/query.ts";
import type { GroupName, Ledger } from "../../consensus/ledger/types.ts";
import { groupsWithDisks } from "./diskreservations.ts";

const AGAIN_MS: Millis = 1000;

export class FreeDisks {
  readonly #ledger: Ledger;
  readonly #self: NodeId;
  readonly #incarnation: number;
  /** The records that this node has begun to give back. It frees no disk by them again. */
  readonly #returned = new Map<GroupName, LogIndex>();
  readonly #askedAt = new Map<GroupName, Millis>();
  #isLeaving = false;

  constructor(ledger: Ledger, self: NodeId, incarnation: number) {
    this.#ledger = ledger;
    this.#self = self;
    this.#incarnation = incarnation;
  }

  /** Call it at each change of the ledger, and each second. Returns what to propose. */
  follow(now: Millis): FreeDisksCommand[] {
    const ledger = this.#ledger;
    const session = currentSession(ledger, this.#self)?.id;
    if (ledger.level < ROUNDS_FROM || session?.incarnation !== this.#incarnation) return [];
    return groupsWithDisks(ledger).flatMap((group) => {
      const [lease, record] = [ledger.leases.get(group), freeRecordOf(ledger, group)];
      const isWanted = !this.#isLeaving && lease && nodeForFreeDisks(ledger, lease) === this.#self;
      if (record?.node === this.#self && !isWanted) this.#returned.set(group, record.freedAt);
      if (!isWanted || this.isFree(group) || (record?.node ?? this.#self) !== this.#self) {
        this.#askedAt.delete(group);
        return [];
      }
      if (now < (this.#askedAt.get(group) ?? Number.NEGATIVE_INFINITY) + AGAIN_MS) return [];
      this.#askedAt.set(group, now);
      return { type: "free-disks", group, session };
    });
  }

  isFree(group: GroupName): boolean {
    const record = freeRecordOf(this.#ledger, group);
    const isOwn = record?.node === this.#self && record.incarnation === this.#incarnation;
    return isOwn && this.#returned.get(group) !== record.freedAt;
  }

  /** The round whose answer ends the record that this node gives back. */
  roundOf(group: GroupName): string | undefined {
    const record = freeRecordOf(this.#ledger, group);
    return record !== undefined && this.#returned.get(group) === record.freedAt
      ? returnOf(record)
      : undefined;
  }

  /** For a daemon that stops. */
  leave(): void {
    this.#isLeaving = true;
  }

  get hasRecord(): boolean {
    return this.#ledger.active.some(({ node, freedAt }) => node === this.#self && freedAt !== undefined);
  }
}
