/**
 * A stray is a managed address that a predecessor or another program put on an interface. It is tracked until
 * a group takes it over or it is removed. Pure.
 */
import type { Millis } from "../consensus/core/types.ts";
import type { HolderAction } from "./types.ts";

export interface Stray {
  readonly ip: string;
  readonly prefix: number;
  /** For the log, such as "left by an earlier daemon". */
  readonly origin: string;
  removing: number | null;
  retryAt: Millis;
}

/** Between tries of a removal that failed. */
const RETRY_MS: Millis = 1000;

/** A daemon that has crashed may leave thousands (M7). */
const REMOVALS_MAX = 100;

export const newStray = (ip: string, prefix: number, origin: string): Stray => ({
  ip,
  prefix,
  origin,
  removing: null,
  retryAt: Number.NEGATIVE_INFINITY,
});

/** Removes the strays for which `keep` is false. */
export function removeStrays(
  strays: readonly Stray[],
  keep: (stray: Stray) => boolean,
  now: Millis,
  nextId: () => number,
): HolderAction[] {
  const actions: HolderAction[] = [];
  let room = REMOVALS_MAX;
  for (const stray of strays) {
    if (stray.removing !== null) room -= 1;
    if (room <= 0) break;
    if (stray.removing !== null || now < stray.retryAt || keep(stray)) continue;
    room -= 1;
    stray.removing = nextId();
    const { ip, prefix, origin } = stray;
    const text = `${ip}/${prefix}, ${origin}, is not this node's to serve: removing it`;
    actions.push({ type: "note", level: "info", group: null, text });
    actions.push({ type: "remove-address", id: stray.removing, ip, prefix });
  }
  return actions;
}

/** Applies the result of a removal, and returns the remaining strays. */
export function strayEnded(
  strays: readonly Stray[],
  stray: Stray,
  end: { readonly ok: boolean },
  now: Millis,
): readonly Stray[] {
  if (end.ok) return strays.toSpliced(strays.indexOf(stray), 1);
  stray.removing = null;
  stray.retryAt = now + RETRY_MS;
  return strays;
}
