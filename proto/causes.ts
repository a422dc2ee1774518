/** The cause of an Unfit, a Release or a Report: wire <-> core types. An absent cause takes no bytes. */
import type { Cause } from "../consensus/ledger/causes.ts";
import { enumeration, fromUint64, toUint64 } from "./wire.ts";

const causes = enumeration<Cause>("cause", {
  other: 1,
  "not-probed": 2,
  "found-active": 3,
  "wrong-here": 4,
  "wrong-everywhere": 5,
  "left-running": 6,
  "check-untried": 7,
  "address-conflict": 8,
  "not-clear": 9,
  unguarded: 10,
  refused: 11,
});

interface Caused {
  readonly cause?: Cause;
  readonly revision?: number;
}
type WireUint64 = ReturnType<typeof toUint64>;

export function causeToWire({ cause, revision }: Caused): { cause?: number; revision?: WireUint64 } {
  if (cause === undefined) return {};
  if (revision === undefined) return { cause: causes.toWire(cause) };
  return { cause: causes.toWire(cause), revision: toUint64(revision, "a revision") };
}

export function causeFromWire(wire: {
  readonly cause: number;
  readonly revision?: Parameters<typeof fromUint64>[0];
}): Caused {
  if (wire.cause === 0) return {};
  const cause = causes.fromWire(wire.cause);
  const revision = wire.revision === undefined ? 0 : fromUint64(wire.revision, "a revision");
  return revision === 0 ? { cause } : { cause, revision };
}
