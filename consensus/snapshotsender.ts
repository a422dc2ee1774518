/**
 * Sends a leader's snapshots. Each peer has one chunk in flight, so that other messages do not queue behind
 * the transfer. The daemon reads the disk. A transfer keeps the snapshot that it began with.
 */
import type { CoreEvent, LogIndex, Millis, NodeId, SnapshotMark, Term } from "./core/types.ts";
import type { Envelope, ReplicaEffect, ReplicaEvent } from "./types.ts";

interface Stream {
  readonly number: number;
  readonly to: NodeId;
  readonly term: Term;
  /** The index that the core asked for. The result names this index. */
  readonly asked: LogIndex;
  /** The snapshot being sent; null before the first read. */
  mark: SnapshotMark | null;
  /** The offset of the chunk that is being read or is in flight. */
  offset: number;
  reading: boolean;
  sentAt: Millis;
  /** When the receiver last asked for a later offset. */
  progressAt: Millis;
}

export interface SnapshotSender {
  readonly streams: Map<NodeId, Stream>;
  next: number;
}
export const newSnapshotSender = (): SnapshotSender => ({ streams: new Map(), next: 1 });

type Sent = Extract<CoreEvent, { type: "snapshot-sent" }>;
type Read = Extract<ReplicaEvent, { type: "snapshot-read" }>;
type Answer = Extract<Envelope, { type: "snapshot-answer" }>;

/** Effects for the daemon, and the result for the core if the transfer has ended. */
export interface Step {
  readonly effects: readonly ReplicaEffect[];
  readonly sent: Sent | null;
}
const nothing: Step = { effects: [], sent: null };

/** A transfer fails after this long without progress. A disk may be slow to install a large snapshot. */
const STALL_TIMEOUT_MS = 10_000;

/** Starts a transfer to `to`. It ends any transfer to that peer that is left from an earlier term. */
export function begin(
  sending: SnapshotSender,
  { to, term, snapshot }: { readonly to: NodeId; readonly term: Term; readonly snapshot: SnapshotMark },
  now: Millis,
): ReplicaEffect[] {
  const before = sending.streams.get(to);
  const number = sending.next++;
  sending.streams.set(to, {
    number,
    to,
    term,
    asked: snapshot.index,
    mark: null,
    offset: 0,
    reading: true,
    sentAt: now,
    progressAt: now,
  });
  const closed: ReplicaEffect[] = before ? [{ type: "close-snapshot", stream: before.number }] : [];
  return [...closed, { type: "read-snapshot", stream: number, offset: 0 }];
}

/** Sends the chunk that was read. */
export function chunkRead(sending: SnapshotSender, { stream: number, chunk }: Read, now: Millis): Step {
  const stream = [...sending.streams.values()].find((each) => each.number === number);
  if (stream === undefined) return nothing;
  if (chunk === null) return end(sending, stream, false);
  stream.reading = false;
  stream.mark = chunk.snapshot;
  stream.offset = chunk.offset;
  stream.sentAt = now;
  const envelope: Envelope = { type: "snapshot-chunk", term: stream.term, ...chunk };
  return { effects: [{ type: "send", to: stream.to, envelope }], sent: null };
}

/** Handles the receiver's report of its progress. */
export function answered(
  sending: SnapshotSender,
  from: NodeId,
  { index, result }: Answer,
  now: Millis,
): Step {
  const stream = sending.streams.get(from);
  if (stream?.mark?.index !== index) return nothing;
  switch (result.type) {
    case "done":
      return end(sending, stream, true);
    case "refused":
      return end(sending, stream, false);
    case "wanted":
      // The answer may be a duplicate, late, or from a restarted receiver. Read the offset that it asks for.
      if (stream.reading || result.offset === stream.offset) return nothing;
      if (result.offset > stream.offset) stream.progressAt = now;
      return read(stream, result.offset);
  }
}

function read(stream: Stream, offset: number): Step {
  stream.reading = true;
  stream.offset = offset;
  return { effects: [{ type: "read-snapshot", stream: stream.number, offset }], sent: null };
}

/** Resends chunks that are unanswered after `again` milliseconds, and fails stalled transfers. */
export function checkTimeouts(sending: SnapshotSender, again: Millis, now: Millis): Step[] {
  const steps: Step[] = [];
  for (const stream of [...sending.streams.values()]) {
    if (now - stream.progressAt >= STALL_TIMEOUT_MS) steps.push(end(sending, stream, false));
    else if (!stream.reading && now - stream.sentAt >= again) steps.push(read(stream, stream.offset));
  }
  return steps;
}

/** Ends all transfers after a loss of leadership. The core expects no results. */
export function stop(sending: SnapshotSender): ReplicaEffect[] {
  const open = [...sending.streams.values()];
  sending.streams.clear();
  return open.map(({ number }) => ({ type: "close-snapshot", stream: number }));
}

function end(sending: SnapshotSender, { number, to, asked }: Stream, ok: boolean): Step {
  sending.streams.delete(to);
  return {
    effects: [{ type: "close-snapshot", stream: number }],
    sent: { type: "snapshot-sent", to, index: asked, ok },
  };
}
