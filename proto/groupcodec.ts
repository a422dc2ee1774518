/**
 * Encodes and decodes the groups of a document one by one. A large document can thus be handled in steps, and
 * its revisions share the groups that have not changed, with all that is cached about them.
 */
import type { Steps } from "../consensus/ledger/steps.ts";
import type { GroupSpec } from "../consensus/ledger/types.ts";

/** Below this size a document takes a few milliseconds, and shares nothing. */
export const LARGE_DOCUMENT_BYTES = 32 * 1024;

export const isLarge = (groups: readonly Uint8Array[]): boolean =>
  groups.reduce((sum, { length }) => sum + length, 0) >= LARGE_DOCUMENT_BYTES;

export class GroupCodec {
  readonly #encode: (group: GroupSpec) => Uint8Array;
  readonly #decode: (bytes: Uint8Array) => GroupSpec;
  readonly #bytes = new WeakMap<GroupSpec, Uint8Array>();
  /** The groups of the last large document, by their bytes. */
  #known = new Map<string, GroupSpec>();
  #last: readonly GroupSpec[] = [];

  constructor(encode: (group: GroupSpec) => Uint8Array, decode: (bytes: Uint8Array) => GroupSpec) {
    this.#encode = encode;
    this.#decode = decode;
  }

  /** The result may be shared, so do not modify it. */
  encode(group: GroupSpec): Uint8Array {
    return this.#bytes.get(group) ?? this.#encode(group);
  }

  /** Afterwards a large document is cheap to encode, and decoding it again gives the same list. */
  *decode(encoded: readonly Uint8Array[]): Steps<readonly GroupSpec[]> {
    if (!isLarge(encoded)) return encoded.map((bytes) => this.#decode(bytes));
    const known = new Map<string, GroupSpec>();
    const groups: GroupSpec[] = [];
    for (const bytes of encoded) {
      const key = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("latin1");
      let group = this.#known.get(key);
      if (group === undefined) {
        group = this.#decode(bytes);
        // Copy the bytes: a view would keep the whole frame in memory.
        this.#bytes.set(group, new Uint8Array(bytes));
        yield;
      }
      known.set(key, group);
      groups.push(group);
    }
    this.#known = known;
    if (groups.length !== this.#last.length || groups.some((group, i) => group !== this.#last[i]))
      this.#last = groups;
    return this.#last;
  }
}
