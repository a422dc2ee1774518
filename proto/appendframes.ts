/**
 * A short way for the two frames of every commit: one append, or one acknowledgement. It writes the same bytes
 * as the generated code, and reads only those. For any other frame it returns null.
 */
import type { Entry, LogIndex, Message, Term } from "../consensus/core/types.ts";
import type { Envelope } from "../consensus/types.ts";
import { decodeEntry, encodeEntry } from "./entries.ts";
import { FORMAT } from "./wire.ts";

/** The tags of peer.proto, by field number. */
const integer = (field: number): number => field << 3;
const nested = (field: number): number => (field << 3) | 2;
const FRAME = { format: integer(1), envelope: nested(2), raft: nested(1), term: integer(1) };
const REQUEST = {
  tag: nested(7),
  prevIndex: integer(1),
  prevTerm: integer(2),
  entry: nested(3),
  commit: integer(4),
  round: integer(5),
};
const RESPONSE = { tag: nested(8), round: integer(1), match: integer(2) };

/** Seven bytes of a varint, which a number holds exactly. */
const NUMBER_LIMIT = 2 ** 49;
const BYTES_MAX = 16 * 1024;

/** The size of a tag with its number. NaN for an unusual number, such as 0, which protobuf would leave out. */
function sizeOf(value: number): number {
  if (!Number.isInteger(value) || value < 1 || value >= NUMBER_LIMIT) return Number.NaN;
  let size = 2;
  for (let rest = value; rest >= 128; rest /= 128) size += 1;
  return size;
}

class Cursor {
  readonly bytes: Uint8Array;
  at = 0;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }

  put(tag: number, value: number): this {
    this.bytes[this.at++] = tag;
    let rest = value;
    for (; rest >= 128; rest = Math.floor(rest / 128)) this.bytes[this.at++] = (rest & 127) | 128;
    this.bytes[this.at++] = rest;
    return this;
  }

  /** Returns 0 and stays in place unless the next field has this tag and a usual number. */
  take(tag: number): number {
    const { bytes } = this;
    if (bytes[this.at] !== tag) return 0;
    let value = 0;
    for (let at = this.at + 1, unit = 1; at < bytes.length && unit < NUMBER_LIMIT; at++, unit *= 128) {
      const byte = bytes[at]!;
      if (byte === 0) break;
      value += (byte & 127) * unit;
      if (byte >= 128) continue;
      this.at = at + 1;
      // V8 would otherwise keep a small number as a float, and so every index that is computed from it.
      return value < 2 ** 31 ? value | 0 : value;
    }
    return 0;
  }

  /** Whether the next field has this tag and fills the rest. */
  enters(tag: number): boolean {
    const length = this.take(tag);
    return length > 0 && this.at + length === this.bytes.length;
  }
}

/** Writes a frame up to the fields of its message, which take `size` bytes. */
function begin(term: Term, tag: number, size: number): Cursor | null {
  const raft = sizeOf(term) + sizeOf(size) + size;
  const envelope = sizeOf(raft) + raft;
  const frame = sizeOf(FORMAT) + sizeOf(envelope) + envelope;
  if (Number.isNaN(frame) || frame > BYTES_MAX) return null;
  const out = new Cursor(Buffer.allocUnsafe(frame)).put(FRAME.format, FORMAT);
  return out.put(FRAME.envelope, envelope).put(FRAME.raft, raft).put(FRAME.term, term).put(tag, size);
}

export function encodeAppendFrame(envelopes: readonly Envelope[]): Uint8Array | null {
  const envelope = envelopes[0];
  if (envelopes.length !== 1 || envelope?.type !== "raft" || envelope.ages.length > 0) return null;
  const { message } = envelope;
  if (message.type === "append-response" && message.result.ok && !message.uncertified) {
    const { match } = message.result;
    const out = begin(message.term, RESPONSE.tag, sizeOf(message.round) + sizeOf(match));
    return out?.put(RESPONSE.round, message.round).put(RESPONSE.match, match).bytes ?? null;
  }
  if (message.type !== "append-request" || message.entries.length !== 1) return null;
  const { term, prevIndex, prevTerm, commit, round } = message;
  const entry = encodeEntry(message.entries[0]!);
  const numbers = sizeOf(prevIndex) + sizeOf(prevTerm) + sizeOf(commit) + sizeOf(round);
  const out = begin(term, REQUEST.tag, numbers + sizeOf(entry.length) + entry.length);
  if (out === null) return null;
  out.put(REQUEST.prevIndex, prevIndex).put(REQUEST.prevTerm, prevTerm).put(REQUEST.entry, entry.length);
  out.bytes.set(entry, out.at);
  out.at += entry.length;
  return out.put(REQUEST.commit, commit).put(REQUEST.round, round).bytes;
}

export function decodeAppendFrame(bytes: Uint8Array): Envelope[] | null {
  const from = new Cursor(bytes);
  if (bytes.length > BYTES_MAX || from.take(FRAME.format) !== FORMAT) return null;
  if (!from.enters(FRAME.envelope) || !from.enters(FRAME.raft)) return null;
  const term = from.take(FRAME.term) as Term;
  const message = bytes[from.at] === REQUEST.tag ? readRequest(from, term) : readResponse(from, term);
  return message === null ? null : [{ type: "raft", message, ages: [] }];
}

function readResponse(from: Cursor, term: Term): Message | null {
  if (!from.enters(RESPONSE.tag)) return null;
  const round = from.take(RESPONSE.round);
  const match = from.take(RESPONSE.match) as LogIndex;
  if (match === 0 || from.at !== from.bytes.length) return null;
  return { type: "append-response", term, round, result: { ok: true, match } };
}

function readRequest(from: Cursor, term: Term): Message | null {
  if (!from.enters(REQUEST.tag)) return null;
  const prevIndex = from.take(REQUEST.prevIndex) as LogIndex;
  const prevTerm = from.take(REQUEST.prevTerm) as Term;
  const length = from.take(REQUEST.entry);
  const encoded = from.bytes.subarray(from.at, from.at + length);
  from.at += length;
  const commit = from.take(REQUEST.commit) as LogIndex;
  const round = from.take(REQUEST.round);
  if (length === 0 || from.at !== from.bytes.length) return null;
  let entry: Entry;
  try {
    entry = decodeEntry(encoded, "peer");
  } catch {
    return null; // The long way words the error.
  }
  return { type: "append-request", term, prevIndex, prevTerm, entries: [entry], commit, round };
}
