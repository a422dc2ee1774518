/**
 * Group commit: one sync runs at a time, and all writes queued meanwhile share the next (D4).
 *
 * A group is acknowledged when its journal slot is durable (J2). That takes one sync, and keeps the mark at
 * or above every acknowledged write (D3). The group is "settled" later, when the database has it too. A group
 * that cannot use the journal goes to the database first, and its slot holds only the mark (J6).
 */
import { assert, type LeaseholdError } from "../../errors.ts";
import type { Disk, Operation } from "./disk.ts";
import { closed, poisoned } from "./errors.ts";
import { encodeSlot, type JournalShape } from "./journal.ts";
import { encodeHead, HEAD_KEY, type Head } from "./records.ts";

/** Bounds the duration of one sync. A group always takes at least one write. */
const GROUP_BYTES_MAX = 4 * 1024 * 1024;
/**
 * How long the database lags behind the journal. The delay keeps the disk free for a second write right after
 * the first, as in a planned move.
 */
export const SETTLE_AFTER_MS = 200;
/** Appends go on in these slots while the database syncs. */
const SPARE_SLOTS = 8;

export interface Prepared {
  readonly operations: readonly Operation[];
  readonly bytes: number;
  readonly head: Omit<Head, "write">;
  readonly generation: string;
  /** The journal alone may acknowledge it. */
  readonly journaled: boolean;
}
interface Waiting extends Prepared {
  readonly resolve: () => void;
  readonly reject: (error: LeaseholdError) => void;
}
/** A group on its way into the database. */
interface Unsettled {
  readonly write: number;
  readonly operations: readonly Operation[];
  readonly bytes: number;
}

export interface GroupCommitStart {
  /** The number of the last write on the disk. */
  readonly write: number;
  readonly shape: JournalShape;
  readonly settleAfterMs: number;
}

export class GroupCommit {
  readonly #disk: Disk;
  readonly #shape: JournalShape;
  /** The number of the newest group. */
  #write: number;
  /** The database has every write up to this one, synced. */
  #settled: number;
  #queue: Waiting[] = [];
  #unsettled: Unsettled[] = [];
  /** Every write not yet answered. */
  readonly #unanswered = new Set<Waiting>();
  #acknowledging: Promise<void> | null = null;
  #settling: Promise<void> | null = null;
  /** A caller is waiting for the database to reach this write. */
  #wanted = 0;
  readonly #settleAfterMs: number;
  #settleTimer: NodeJS.Timeout | null = null;
  readonly #staging = new Set<Promise<void>>();
  #poison: LeaseholdError | null = null;
  /** Resolves with the error that poisoned the store. Closing does not resolve it. */
  readonly failed: Promise<LeaseholdError>;
  #fail: (error: LeaseholdError) => void = () => {};

  constructor(disk: Disk, { write, shape, settleAfterMs }: GroupCommitStart) {
    this.#disk = disk;
    this.#shape = shape;
    this.#settleAfterMs = settleAfterMs;
    this.#write = write;
    this.#settled = write;
    this.failed = new Promise((resolve) => {
      this.#fail = resolve;
    });
  }

  /** Why writes are refused; null while they are accepted. */
  get poison(): LeaseholdError | null {
    return this.#poison;
  }

  /** `prepare` is called at once: writes are done in the order of the calls. */
  enqueue(prepare: () => Prepared): Promise<void> {
    if (this.#poison !== null) return Promise.reject(this.#poison);
    return new Promise((resolve, reject) => {
      try {
        const { operations, bytes, head, generation, journaled } = prepare();
        const waiting = { operations, bytes, head, generation, journaled, resolve, reject };
        this.#queue.push(waiting);
        this.#unanswered.add(waiting);
      } catch (error) {
        // Later writes build on this one.
        reject(this.poisonWith(error));
        return;
      }
      this.#acknowledging ??= this.#acknowledgeAll();
    });
  }

  /** Writes and syncs records that the head does not refer to yet. They bypass the queue. */
  async stage(operations: readonly Operation[]): Promise<void> {
    if (this.#poison !== null) throw this.#poison;
    const commit = this.#disk.commit(operations, true);
    this.#staging.add(commit);
    try {
      await commit;
    } catch (error) {
      throw this.poisonWith(error);
    } finally {
      this.#staging.delete(commit);
    }
    if (this.#poison !== null) throw this.#poison;
  }

  /** Waits for what is under way; later writes are refused. */
  async close(): Promise<void> {
    while (this.#acknowledging !== null) await this.#acknowledging;
    await this.#settledUpTo(this.#write);
    await this.#settling;
    this.#poison ??= closed(this.#disk.where);
    await Promise.allSettled(this.#staging);
  }

  async #acknowledgeAll(): Promise<void> {
    // Whatever is written in the same turn of the event loop shares the first sync.
    await null;
    try {
      while (this.#queue.length > 0 && this.#poison === null) await this.#acknowledge(this.#takeGroup());
    } catch (error) {
      this.poisonWith(error);
    }
    this.#acknowledging = null;
  }

  #takeGroup(): readonly Waiting[] {
    return this.#queue.splice(0, countUpTo(this.#queue));
  }

  /** Writes one slot. The previous slot is durable before the next is started (J1). */
  async #acknowledge(group: readonly Waiting[]): Promise<void> {
    const newest = group.at(-1);
    assert(newest !== undefined, "a group holds at least one write");
    const write = ++this.#write;
    const head = encodeHead(write, newest.head);
    const operations: Operation[] = [];
    for (const waiting of group) for (const operation of waiting.operations) operations.push(operation);
    operations.push({ type: "put", key: HEAD_KEY, value: head });
    const bytes = group.reduce((sum, waiting) => sum + waiting.bytes, head.length);
    this.#unsettled.push({ write, operations, bytes });
    this.#settleSoon();
    const { generation } = newest;
    const mark = () => ({ generation, write, lastIndex: newest.head.lastIndex, settled: this.#settled });
    const journaled = group.every((waiting) => waiting.journaled);
    const whole = journaled ? encodeSlot(this.#shape, mark(), operations) : null;
    // A slot is reused only after the database has its old content (J3). An unjournaled write must be in the
    // database itself.
    await this.#settledUpTo(whole === null ? write : write - this.#shape.slots);
    if (this.#poison !== null) return;
    const slot = whole ?? encodeSlot(this.#shape, mark(), null);
    await this.#disk.writeMark(slot.at, slot.bytes, true);
    for (const waiting of group) {
      this.#unanswered.delete(waiting);
      waiting.resolve();
    }
  }

  /** Settles at once if a caller waits or few slots are free, otherwise after the delay. */
  #settleSoon(): void {
    if (this.#unsettled.length === 0 || this.#settling !== null || this.#poison !== null) return;
    const { slots } = this.#shape;
    const pressing =
      this.#wanted > this.#settled || slots - this.#unsettled.length <= Math.min(SPARE_SLOTS, slots / 2);
    if (pressing || this.#settleAfterMs === 0) this.#settleNow();
    else this.#settleTimer ??= setTimeout(() => this.#settleNow(), this.#settleAfterMs);
  }

  #settleNow(): void {
    if (this.#settleTimer !== null) clearTimeout(this.#settleTimer);
    this.#settleTimer = null;
    this.#settling ??= this.#settle(this.#unsettled.splice(0, countUpTo(this.#unsettled)));
  }

  /** Commits the groups to the database in one batch, in order. */
  async #settle(batch: readonly Unsettled[]): Promise<void> {
    try {
      const all = batch.flatMap(({ operations }) => operations);
      // Each group ends with its head. The batch is atomic, so only the last one matters.
      const needed = all.filter(({ key }, at) => key !== HEAD_KEY || at === all.length - 1);
      await this.#disk.commit(needed, true);
      this.#settled = Math.max(this.#settled, ...batch.map(({ write }) => write));
    } catch (error) {
      this.poisonWith(error);
    }
    this.#settling = null;
    this.#settleSoon();
  }

  /** Returns earlier when the store is poisoned. */
  async #settledUpTo(write: number): Promise<void> {
    this.#wanted = Math.max(this.#wanted, write);
    while (this.#settled < write && this.#poison === null) {
      this.#settleSoon();
      assert(this.#settling !== null, `write ${write} is on its way into the database`);
      await this.#settling;
    }
  }

  /**
   * After a failed sync the disk's contents are unknown. The kernel may have marked unwritten pages clean, so
   * a second sync would succeed (D2, Raft rule 42). The store therefore refuses writes until a restart has
   * read the disk again. A full disk is treated the same (Raft rule 46).
   */
  poisonWith(cause: unknown): LeaseholdError {
    if (this.#poison === null) {
      this.#poison = poisoned(this.#disk.where, cause);
      this.#fail(this.#poison);
    }
    for (const waiting of this.#unanswered) waiting.reject(this.#poison);
    this.#unanswered.clear();
    this.#queue = [];
    this.#unsettled = [];
    if (this.#settleTimer !== null) clearTimeout(this.#settleTimer);
    this.#settleTimer = null;
    return this.#poison;
  }
}

/** How many writes at the front of the queue fit into one group. */
function countUpTo(queue: readonly { readonly bytes: number }[]): number {
  let bytes = 0;
  let count = 0;
  for (const waiting of queue) {
    bytes += waiting.bytes;
    if (count > 0 && bytes > GROUP_BYTES_MAX) break;
    count++;
  }
  return count;
}
