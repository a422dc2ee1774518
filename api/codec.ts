/** Converts between the plain objects of messages.ts and bytes, using code that protobufjs generates. */

import { api, type Name } from "../proto/generated/api.js";
import { leasehold } from "../proto/generated/apicodec.js";

type Message = Record<string, unknown>;
type Convert = (value: unknown) => unknown;

export interface Codec<T> {
  serialize(value: T): Buffer;
  /** Skips unknown fields. An absent field reads as 0, "", false, [] or null. Throws on malformed bytes. */
  deserialize(bytes: Buffer): T;
}

export function codec<T>(name: Name): Codec<T> {
  const type = leasehold.v1[name];
  const outgoing = copier(name, TO_WIRE);
  const incoming = copier(name, FROM_WIRE);
  return {
    serialize: (value) => asBuffer(type.encode(outgoing(value)).finish()),
    deserialize: (bytes) => incoming(type.decode(bytes)) as T,
  };
}

/**
 * Makes a function that copies a message and converts its scalars. Keys keep the order of api.proto, which
 * `--json` shows. Types are looked up once, because a large status is encoded between two heartbeats.
 */
function copier(name: Name, scalars: Readonly<Record<string, Convert>>): (message: unknown) => Message {
  const fields = api[name].map(([, field, type, repeated]) => {
    const one = type in api ? copier(type as Name, scalars) : (scalars[type] ?? unchanged);
    return { field, convert: repeated ? (list: unknown) => (list as unknown[]).map(one) : one };
  });
  const blank: Message = Object.fromEntries(fields.map(({ field }) => [field, null]));
  return (message) => {
    const result = { ...blank };
    for (const { field, convert } of fields) {
      const value = (message as Message)[field];
      if (value !== undefined && value !== null) result[field] = convert(value);
    }
    return result;
  };
}

const asBuffer = (bytes: Uint8Array): Buffer => (Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes));

const unchanged: Convert = (value) => value;

/** protobufjs would wrap a number that is out of range, and the daemon might accept the result. */
function clamp(value: unknown, max: number): number {
  const whole = Math.trunc(Number(value));
  return whole > 0 ? Math.min(whole, max) : 0;
}

const TO_WIRE: Readonly<Record<string, Convert>> = {
  // A shortened text may end in half a surrogate pair, which is not valid in UTF-8.
  string: (value) => String(value).toWellFormed(),
  // protobufjs would send any truthy value as true, even the string "false".
  bool: (value) => value === true,
  uint32: (value) => clamp(value, 2 ** 32 - 1),
  uint64: (value) => clamp(value, Number.MAX_SAFE_INTEGER),
};

/** The API's 64-bit numbers stay below 2^53. Tokens are sent as decimal strings. */
const FROM_WIRE: Readonly<Record<string, Convert>> = {
  // `Number` would convert a Long by way of its decimal digits.
  uint64: (value) => (typeof value === "number" ? value : (value as { toNumber(): number }).toNumber()),
};
