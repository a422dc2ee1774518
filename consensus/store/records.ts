/**
 * The records of the database:
 *
 *   0/identity         the cluster, node and generation
 *   1/head             the write number, hard state, log bounds and current snapshot; part of every write
 *   2/entry/<index>    a checksum that chains to the previous entry, then the entry
 *   3/snapshot/<id>/…  see snapshotrecords.ts
 *
 * Records that the head does not refer to are deleted in the background. The high-water mark, outside the
 * database, holds the number of the last acknowledged write (journal.ts).
 *
 * LevelDB may silently drop damaged records (Raft rule 47). A dropped tail leaves the head below the mark. A
 * dropped middle breaks the chain. The hard state cannot regress alone, because it is part of the head (D3).
 */
import { randomBytes } from "node:crypto";
import { LeaseholdError } from "../../errors.ts";
import { decodeHardState, encodeHardState } from "../../proto/codec.ts";
import type { HardState, LogIndex } from "../core/types.ts";
import { DIGEST_BYTES, digest, hexDigest } from "./digest.ts";
import { corrupt } from "./errors.ts";

/**
 * The format of the records and the mark. Entries carry their own format (P0). Format 1 lacks snapshots, 2
 * the journal and 3 `vetted`.
 */
export const FORMAT = 4;
const READABLE: readonly unknown[] = [1, 2, 3, FORMAT];

export { DIGEST_BYTES, digest };

const SEAL_DIGITS = 2 * DIGEST_BYTES;

/** The identity sorts first, so the format is known before any other record is read. */
export const IDENTITY_KEY = "0/identity";
export const HEAD_KEY = "1/head";
const ENTRY_PREFIX = "2/entry/";

/** Fourteen hexadecimal digits hold every index, so that keys sort as indices do. */
export const entryKey = (index: number): string => ENTRY_PREFIX + index.toString(16).padStart(14, "0");
/** The index of an entry's key; null for any other key. */
export function indexOfKey(key: string): number | null {
  return /^2\/entry\/[0-9a-f]{14}$/.test(key) ? Number.parseInt(key.slice(ENTRY_PREFIX.length), 16) : null;
}

export interface Identity {
  readonly cluster: string;
  readonly node: string;
  readonly generation: string;
  /** The generation before, when an operator gave the store another one: a mark may still have it. */
  readonly previous?: string;
}
/** A snapshot's id and the checksum of its manifest. */
export interface SnapshotReference {
  readonly id: number;
  readonly seal: string;
}
export interface Head {
  /** The number of the write that left this head. */
  readonly write: number;
  readonly starts: number;
  readonly hardState: HardState;
  readonly lastIndex: LogIndex;
  /** Checksum of the last entry; with an empty log, what the chain begins with. */
  readonly chain: string;
  /** The last entry dropped, with its checksum: what the chain begins with (Raft rule 39). */
  readonly base: { readonly index: number; readonly term: number; readonly chain: string };
  readonly snapshot: SnapshotReference | null;
  /** This store has never been certified (R13). */
  readonly blank: boolean;
  /** The newest certified incarnation; 0 if none. */
  readonly vetted: number;
}
/** The seconds in a generation, in hexadecimal digits. */
const SECONDS_DIGITS = 8;

/**
 * The wall-clock second of creation, then random bytes. Safety does not depend on the time. It only gives a
 * later store greater incarnations, so that peers accept them at once. A store created under a wrong clock is
 * refused explicitly.
 */
export function newGeneration(): string {
  const seconds = Math.floor(Date.now() / 1000) % 16 ** SECONDS_DIGITS;
  return seconds.toString(16).padStart(SECONDS_DIGITS, "0") + hex(randomBytes(12));
}

/** A start counter across all stores of a node. It grows with each store and start, from 1 to below 2^33. */
export const countOf = (identity: { readonly generation: string; readonly starts: number }): number =>
  Number.parseInt(identity.generation.slice(0, SECONDS_DIGITS), 16) + identity.starts;

export const hex = (bytes: Uint8Array): string =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("hex");

/** The chain's initial checksum. It covers the identity, so entries of another store never match. */
export const chainStart = (identity: Identity): Uint8Array =>
  digest("leasehold log", JSON.stringify([identity.cluster, identity.node, identity.generation]));

/** Encodes a record as JSON followed by its checksum. Every format keeps this envelope. */
export function seal(kind: string, fields: object): Uint8Array {
  return Buffer.from(sealText(JSON.stringify({ kind, format: FORMAT, ...fields })));
}

/** For the records of every append, whose JSON is written out because that is several times faster. */
export const sealText = (json: string): string => `${json} ${hexDigest(json)}`;

/** The fields of a record before validation. */
type SealedFields<Name extends string> = Partial<Record<"kind" | "format" | Name, unknown>>;

export function unseal<Name extends string>(
  kind: string,
  where: string,
  bytes: Uint8Array,
): SealedFields<Name> {
  const text = Buffer.from(bytes).toString();
  const body = text.slice(0, -SEAL_DIGITS - 1);
  if (hexDigest(body) !== text.slice(-SEAL_DIGITS)) throw corrupt(where, `its ${kind} record is damaged`);
  const fields = JSON.parse(body) as SealedFields<Name>;
  if (fields.kind !== kind) throw corrupt(where, `its ${kind} record is of kind ${String(fields.kind)}`);
  if (!READABLE.includes(fields.format)) {
    throw new LeaseholdError(
      "store-version",
      `the store in ${where} has format ${String(fields.format)} (${kind}), but this version of Leasehold reads ` +
        `formats up to ${FORMAT} only; run the version that wrote it, or a later one`,
    );
  }
  return fields;
}

export const encodeIdentity = (identity: Identity): Uint8Array => seal("identity", identity);
export function decodeIdentity(where: string, bytes: Uint8Array): Identity {
  const fields = unseal<keyof Identity>("identity", where, bytes);
  return {
    cluster: String(fields.cluster),
    node: String(fields.node),
    generation: String(fields.generation),
    ...(fields.previous === undefined ? {} : { previous: String(fields.previous) }),
  };
}

export function encodeHead(write: number, head: Omit<Head, "write">): Uint8Array {
  const { starts, hardState, lastIndex, chain, base, snapshot, blank, vetted } = head;
  const reference = snapshot === null ? null : `{"id":${snapshot.id},"seal":"${snapshot.seal}"}`;
  const json =
    `{"kind":"head","format":${FORMAT},"write":${write},"starts":${starts},` +
    `"hardState":"${hex(encodeHardState(hardState))}","lastIndex":${lastIndex},"chain":"${chain}",` +
    `"base":{"index":${base.index},"term":${base.term},"chain":"${base.chain}"},` +
    `"snapshot":${reference},"blank":${blank},"vetted":${vetted}}`;
  return Buffer.from(sealText(json));
}
/** `start` is the chain's initial checksum. It is needed for format 1, which has no `base` or `blank`. */
export function decodeHead(where: string, bytes: Uint8Array, start: Uint8Array): Head {
  const fields = unseal<keyof Head>("head", where, bytes);
  return {
    write: Number(fields.write),
    starts: Number(fields.starts),
    hardState: decodeHardState(Buffer.from(String(fields.hardState), "hex")),
    lastIndex: Number(fields.lastIndex) as LogIndex,
    chain: String(fields.chain),
    base: (fields.base as Head["base"] | undefined) ?? { index: 0, term: 0, chain: hex(start) },
    snapshot: (fields.snapshot as SnapshotReference | null | undefined) ?? null,
    blank: fields.blank === true,
    vetted: Number(fields.vetted ?? 0),
  };
}
