/** The state of one address or service on the machine, derived from verified results of actions. Pure. */
import type { Millis } from "../consensus/core/types.ts";

/**
 * `left`: a predecessor left it, and it is not yet taken over. `unknown`: an action failed or was overtaken.
 * Only a verified removal leads back to `absent`.
 */
export type Presence = "absent" | "present" | "left" | "unknown";

export interface ResourceState {
  presence: Presence;
  /** Pending adds or starts, by action id. True if a removal began later, which voids the result. */
  making: ReadonlyMap<number, boolean>;
  undoing: { readonly id: number; readonly how: "orderly" | "kill" } | null;
  /** Its guard is kept: a failed resource, or a unit that an operator may start under maintenance. */
  awaited: boolean;
  /** Consecutive failures of the current action. */
  failures: number;
  /** The next try is not before this. */
  retryAt: Millis;
  /** Why the last try failed. */
  detail: string;
}

/** Shared, because ten thousand empty maps would double the memory of their addresses. */
const NOTHING_PENDING: ResourceState["making"] = new Map();

export const absentResource = (): ResourceState => ({
  presence: "absent",
  making: NOTHING_PENDING,
  undoing: null,
  awaited: false,
  failures: 0,
  retryAt: Number.NEGATIVE_INFINITY,
  detail: "",
});

/** Verified gone, with nothing under way that could bring it back. */
export const isGone = (resource: ResourceState): boolean =>
  resource.presence === "absent" && resource.making.size === 0 && resource.undoing === null;

/** No action is pending, so an add or a start may begin. */
export const isQuiet = (resource: ResourceState): boolean =>
  resource.making.size === 0 && resource.undoing === null;

/** Whether the resource may exist, or a pending add or start is not yet followed by a removal. */
export const needsUndoing = (resource: ResourceState): boolean =>
  resource.making.size === 0 ? resource.presence !== "absent" : [...resource.making.values()].includes(false);

export function beginMaking(resource: ResourceState, id: number): void {
  resource.making = new Map(resource.making.size === 0 ? null : resource.making).set(id, false);
  resource.awaited = false;
}

/** A removal may overtake a start, and a kill an orderly stop. Only the latest removal's result counts. */
export function beginUndoing(resource: ResourceState, id: number, how: "orderly" | "kill"): void {
  if (resource.making.size > 0) resource.making = new Map([...resource.making].map(([key]) => [key, true]));
  resource.undoing = { id, how };
  resource.awaited = false;
}

export type ResourceResult = "made" | "not-made" | "overtaken" | "undone" | "not-undone";

/** Applies the result of an action. Returns null if the action is not this resource's. */
export function resourceActionEnded(
  resource: ResourceState,
  id: number,
  ok: boolean,
  detail: string,
): ResourceResult | null {
  const overtaken = resource.making.get(id);
  if (overtaken !== undefined) {
    resource.making =
      resource.making.size === 1
        ? NOTHING_PENDING
        : new Map([...resource.making].filter(([key]) => key !== id));
    resource.presence = ok && !overtaken ? "present" : "unknown";
    if (overtaken) return "overtaken";
    return count(resource, ok, detail) ? "made" : "not-made";
  }
  if (resource.undoing?.id !== id) return null;
  resource.undoing = null;
  resource.presence = ok ? "absent" : "unknown";
  return count(resource, ok, detail) ? "undone" : "not-undone";
}

function count(resource: ResourceState, ok: boolean, detail: string): boolean {
  resource.failures = ok ? 0 : resource.failures + 1;
  resource.detail = ok ? "" : detail;
  if (ok) resource.retryAt = Number.NEGATIVE_INFINITY;
  return ok;
}
