/**
 * A replica saves a snapshot when its log is long enough, sends one to a peer that is too far behind, and
 * installs one from the leader. The daemon reads and writes the bytes.
 */

import { assert } from "../errors.ts";
import type { CoreEffect, Entry, LogIndex, Millis, NodeId, SnapshotMark, Term } from "./core/types.ts";
import { copyLedger } from "./ledger/copy.ts";
import type { Ledger } from "./ledger/types.ts";
import * as sending from "./snapshotsender.ts";
import type { ReplicaDeps } from "./state.ts";
import type { Compaction, Envelope, ReplicaEvent, SnapshotChunk } from "./types.ts";

export interface SnapshotsDeps extends ReplicaDeps {
  readonly compaction: Compaction | undefined;
}

type Taken = Extract<ReplicaEvent, { type: "chunk-taken" }>;
type Install = Extract<CoreEffect, { type: "install-snapshot" }>;
type Skipped = Extract<CoreEffect, { type: "snapshot-skipped" }>;
type AnswerResult = Extract<Envelope, { type: "snapshot-answer" }>["result"];

export class Snapshots {
  private readonly deps: SnapshotsDeps;
  private readonly growth: Growth;
  private readonly sending = sending.newSnapshotSender();
  /** A complete snapshot that waits for the core's decision. */
  private arriving: { readonly from: NodeId; readonly mark: SnapshotMark; readonly ledger: Ledger } | null =
    null;
  /** The snapshot that write `seq` installs. Its sender gets the answer when that write is durable. */
  private installing: { readonly from: NodeId; readonly index: LogIndex; readonly seq: number } | null = null;

  constructor(deps: SnapshotsDeps) {
    this.deps = deps;
    this.growth = newGrowth(deps.ledger.applied);
  }

  // Saving

  applied({ bytes }: Entry): void {
    grew(this.growth, bytes);
  }

  get isBusy(): boolean {
    return this.growth.urgent || this.growth.saving;
  }

  shorten(): void {
    const { growth } = this;
    if (growth.bytes + growth.keptBytes <= SHORT_BYTES) return;
    growth.keep = 0; // A snapshot may be under way.
    growth.urgent = this.deps.ledger.applied > growth.index;
  }

  /** Begins a snapshot if one is due and all applied entries are durable here. */
  consider(now: Millis): void {
    const { core, ledger, compaction } = this.deps;
    if (compaction === undefined || !snapshotDue(this.growth, compaction, now)) return;
    if (core.compactable !== ledger.applied || ledger.applied <= (core.snapshot?.index ?? 0)) return;
    const mark = core.markAt(ledger.applied);
    begun(this.growth, compaction, mark.index, now);
    this.deps.emit({ type: "save-snapshot", mark, ledger: copyLedger(ledger) });
  }

  saved(index: LogIndex, ok: boolean, now: Millis): void {
    this.growth.saving = false;
    // A leader's snapshot may have replaced this part of the log in the meantime.
    if (!ok || index <= (this.deps.core.snapshot?.index ?? 0)) return;
    this.deps.step({ type: "compact", through: index, keep: this.growth.keep }, now);
  }

  // Sending

  send(effect: Extract<CoreEffect, { type: "send-snapshot" }>, now: Millis): void {
    this.deps.emit(...sending.begin(this.sending, effect, now));
  }

  chunkRead(event: Extract<ReplicaEvent, { type: "snapshot-read" }>, now: Millis): void {
    this.follow(sending.chunkRead(this.sending, event, now), now);
  }

  answered(from: NodeId, answer: Extract<Envelope, { type: "snapshot-answer" }>, now: Millis): void {
    this.follow(sending.answered(this.sending, from, answer, now), now);
  }

  tick(again: Millis, now: Millis): void {
    for (const step of sending.checkTimeouts(this.sending, again, now)) this.follow(step, now);
  }

  /** Role, term or leader has changed. The new leader's core requests its own transfers. */
  stopSending(): void {
    this.deps.emit(...sending.stop(this.sending));
  }

  private follow({ effects, sent }: sending.Step, now: Millis): void {
    this.deps.emit(...effects);
    if (sent !== null) this.deps.step(sent, now);
  }

  // Receiving

  chunkReceived(from: NodeId, chunk: SnapshotChunk): void {
    const { core } = this.deps;
    const { index } = chunk.snapshot;
    if (chunk.term < core.term) {
      this.answer(from, index, { type: "refused", reason: `term ${chunk.term} is over` });
    } else if (this.installing?.index === index) {
      this.installing = { ...this.installing, from };
    } else if (index <= core.commit) {
      // A snapshot never replaces committed state with older state (Raft rule 36).
      this.answer(from, index, { type: "done" });
    } else {
      this.deps.emit({ type: "take-chunk", from, chunk });
    }
  }

  chunkTaken({ from, term, mark, result }: Taken, now: Millis): void {
    if (result.type !== "whole") {
      this.answer(from, mark.index, result);
      return;
    }
    assert(result.ledger.applied === mark.index, "a snapshot holds the ledger at the index of its mark");
    this.arriving = { from, mark, ledger: result.ledger };
    this.deps.step({ type: "snapshot-received", from, term: term as Term, snapshot: mark }, now);
  }

  /**
   * Emits the snapshot's write, in order with other writes. Returns its ledger, which is in force at once.
   */
  install(effect: Install): Ledger {
    const { arriving } = this;
    this.arriving = null;
    assert(arriving?.mark.index === effect.snapshot.index, "the installed snapshot is the received one");
    this.installing = { from: arriving.from, index: effect.snapshot.index, seq: effect.seq };
    replaced(this.growth, effect.snapshot.index);
    this.deps.emit(effect);
    return arriving.ledger;
  }

  skipped({ from, index, why }: Skipped): void {
    this.arriving = null;
    this.deps.emit({ type: "discard-snapshot", index });
    const reason = "the sender is no longer the leader";
    this.answer(from, index, why === "stale-term" ? { type: "refused", reason } : { type: "done" });
  }

  written(durable: number): void {
    if (this.installing === null || this.installing.seq > durable) return;
    const { from, index } = this.installing;
    this.installing = null;
    this.answer(from, index, { type: "done" });
  }

  private answer(to: NodeId, index: LogIndex, result: AnswerResult): void {
    const { term } = this.deps.core;
    this.deps.emit({ type: "send", to, envelope: { type: "snapshot-answer", term, index, result } });
  }
}

/** The log's growth, which decides when to save a snapshot and how many entries to keep. */
interface Growth {
  /** Applied since the newest snapshot. */
  entries: number;
  bytes: number;
  /** The index of the newest snapshot, and when it was begun. */
  index: LogIndex;
  begunAt: Millis;
  /** How many entries before the newest one a slow follower may still need. */
  keep: number;
  keptBytes: number;
  /** The next snapshot is due now, and keeps no entries. */
  urgent: boolean;
  /** A snapshot is being written. */
  saving: boolean;
}

const newGrowth = (index: LogIndex): Growth => ({
  entries: 0,
  bytes: 0,
  index,
  begunAt: Number.NEGATIVE_INFINITY,
  keep: 0,
  keptBytes: 0,
  urgent: false,
  saving: false,
});

function grew(growth: Growth, bytes: number): void {
  growth.entries += 1;
  growth.bytes += bytes;
}

/** Snapshots are at least `pause` apart, unless the log grows to this multiple of its bounds. */
const OVERGROWTH_FACTOR = 16;

function snapshotDue(growth: Growth, bounds: Compaction | undefined, now: Millis): boolean {
  if (bounds === undefined || growth.saving) return false;
  if (growth.urgent) return true;
  const size = Math.max(growth.entries / bounds.entries, growth.bytes / bounds.bytes);
  return size >= OVERGROWTH_FACTOR || (size >= 1 && now - growth.begunAt >= bounds.pause);
}

/** Kept entries stay in memory, and one of pooled locks has dozens of commands. */
const KEPT_BYTES_MAX = 2 * 1024 * 1024;
/** A few hundred commands, which a start reads in milliseconds. */
const SHORT_BYTES = 128 * 1024;

/** A snapshot at `index` is being written. The log keeps about the entries since the previous snapshot. */
function begun(growth: Growth, bounds: Compaction, index: LogIndex, now: Millis): void {
  growth.saving = true;
  growth.begunAt = now;
  const share = growth.urgent ? 0 : Math.min(1, KEPT_BYTES_MAX / growth.bytes);
  growth.urgent = false;
  growth.keptBytes = share * growth.bytes;
  growth.keep = Math.min(bounds.entries, Math.ceil(share * (index - growth.index)));
  growth.entries = 0;
  growth.bytes = 0;
  growth.index = index;
}

/** A leader's snapshot has replaced the log up to `index`. */
function replaced(growth: Growth, index: LogIndex): void {
  growth.entries = 0;
  growth.bytes = 0;
  growth.index = index;
}
