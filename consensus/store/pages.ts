/**
 * Self-describing pages. A record is split into page-sized parts, and each part is written twice. A power cut
 * can tear the record being written, but a complete record survives the loss of any one page. The checksum
 * covers the page number, which detects misdirected writes.
 */
import { assert } from "../../errors.ts";
import { DIGEST_BYTES, digest } from "./records.ts";

export const PAGE_BYTES = 4096;
/** Checksum of the page, digest of the record, its length, part and number of parts. */
const HEAD_BYTES = 2 * DIGEST_BYTES + 8;
const PART_BYTES = PAGE_BYTES - HEAD_BYTES;
const COPIES = 2;

const partsOf = (record: Uint8Array): number => Math.max(1, Math.ceil(record.length / PART_BYTES));
export const pagesFor = (record: Uint8Array): number => COPIES * partsOf(record);

/** Encodes a record as pages that start at page number `first`. */
export function pagesOf(record: Uint8Array, first: number): Uint8Array {
  const parts = partsOf(record);
  const id = digest(record);
  const pages = Buffer.alloc(COPIES * parts * PAGE_BYTES);
  for (let at = 0; at < COPIES * parts; at++) {
    const page = pages.subarray(at * PAGE_BYTES, (at + 1) * PAGE_BYTES);
    const part = at % parts;
    page.set(id, DIGEST_BYTES);
    page.writeUInt32LE(record.length, 2 * DIGEST_BYTES);
    page.writeUInt16LE(part, 2 * DIGEST_BYTES + 4);
    page.writeUInt16LE(parts, 2 * DIGEST_BYTES + 6);
    page.set(record.subarray(part * PART_BYTES, (part + 1) * PART_BYTES), HEAD_BYTES);
    page.set(checksum(first + at, page));
  }
  return pages;
}

interface Gathered {
  readonly length: number;
  readonly parts: (Uint8Array | undefined)[];
}

/** Returns the records in pages [`first`, `end`) that have an intact copy of every part. */
export function recordsAmong(file: Uint8Array, first: number, end: number): Uint8Array[] {
  const gathered = new Map<string, Gathered>();
  for (let at = first; at < end; at++) {
    const page = Buffer.from(file.buffer, file.byteOffset + at * PAGE_BYTES, PAGE_BYTES);
    // Most pages are unused, so skip them before computing a checksum.
    if (page.readUInt16LE(2 * DIGEST_BYTES + 6) === 0) continue;
    if (Buffer.compare(checksum(at, page), page.subarray(0, DIGEST_BYTES)) !== 0) continue;
    const id = page.toString("hex", DIGEST_BYTES, 2 * DIGEST_BYTES);
    const parts = page.readUInt16LE(2 * DIGEST_BYTES + 6);
    const of = gathered.get(id) ?? {
      length: page.readUInt32LE(2 * DIGEST_BYTES),
      parts: new Array<undefined>(parts).fill(undefined),
    };
    of.parts[page.readUInt16LE(2 * DIGEST_BYTES + 4)] = page.subarray(HEAD_BYTES);
    gathered.set(id, of);
  }
  return [...gathered].flatMap(([id, { length, parts }]) => {
    if (parts.includes(undefined)) return [];
    const record = Buffer.concat(parts as Uint8Array[]).subarray(0, length);
    assert(Buffer.from(digest(record)).toString("hex") === id, "parts of one record make that record");
    return [record];
  });
}

const LABEL = "leasehold page ";
/** The label, then the page's number. */
const place = Buffer.alloc(LABEL.length + 4, LABEL);
function checksum(at: number, page: Uint8Array): Uint8Array {
  place.writeUInt32LE(at, LABEL.length);
  return digest(place, page.subarray(DIGEST_BYTES));
}
