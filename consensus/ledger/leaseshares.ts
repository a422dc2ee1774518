/** How many application leases each key may hold (K6). Every change of `appLeases` goes through here. */
import { hasEnded, nameOfKey, REVOCATION_FROM_LEVEL } from "./keys.ts";
import { RESTART_TURN } from "./query.ts";
import type { AppLease, Ledger } from "./types.ts";

/** The supply of all keys, and again that of the Unix sockets. Below level 4 they share one. */
const SUPPLY = 10_000;
/** A key may hold this many times what it leaves to the other keys. */
const TIMES_LEFT = 4;
/** A key may hold this many, whatever the others hold. */
const LEAST = 100;

type Counts = Map<string | undefined, number>;
/** Leases by certificate. Counting them for each Acquire would delay heartbeats. */
const counted = new WeakMap<Ledger["appLeases"], Counts>();

function add(counts: Counts | undefined, { key }: AppLease, change: number): void {
  const after = (counts?.get(key) ?? 0) + change;
  if (after === 0) counts?.delete(key);
  else counts?.set(key, after);
}

function countsOf({ appLeases }: Ledger): Counts {
  const known = counted.get(appLeases);
  if (known !== undefined) return known;
  const counts: Counts = new Map();
  for (const lease of appLeases.values()) add(counts, lease, 1);
  counted.set(appLeases, counts);
  return counts;
}

export function putAppLease({ appLeases }: Ledger, lease: AppLease): void {
  const before = appLeases.get(lease.name);
  if (before !== undefined) add(counted.get(appLeases), before, -1);
  add(counted.get(appLeases), lease, 1);
  appLeases.set(lease.name, lease);
}

export function dropAppLease({ appLeases }: Ledger, name: string): void {
  const before = appLeases.get(name);
  if (before !== undefined) add(counted.get(appLeases), before, -1);
  appLeases.delete(name);
}

/** Null if this key, or without one a local client, may acquire one more name. */
export function whyNoRoom(ledger: Ledger, name: string, key: string | undefined): string | null {
  const { size } = ledger.appLeases;
  if (ledger.level < REVOCATION_FROM_LEVEL)
    return size < SUPPLY ? null : `There are ${SUPPLY} leases already, as many as may be.`;
  if (name === RESTART_TURN || size < TIMES_LEFT * (SUPPLY - size)) return null;
  const counts = countsOf(ledger);
  if (key === undefined)
    return (counts.get(key) ?? 0) < SUPPLY
      ? null
      : `Local clients hold ${SUPPLY} leases, as many as they may.`;
  let own = 0;
  let left = SUPPLY;
  for (const [holder, count] of counts) {
    if (holder === undefined || hasEnded(ledger, holder)) continue;
    left -= count;
    if (nameOfKey(holder) === nameOfKey(key)) own += count;
  }
  if (own < Math.max(LEAST, TIMES_LEFT * left)) return null;
  return `The key ${nameOfKey(key)} holds ${own} leases, which is its share; release some.`;
}
