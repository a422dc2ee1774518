/** What the document says about hard proofs, watchdogs and self-fencing. */
import { footprintOf } from "./footprints.ts";
import type { ClusterDocument, MemberSpec } from "./spec.ts";

/** From this level on, an orphaned group can be claimed, and the fields of this file exist. */
export const FENCE_POLICY_FROM = 3;

/**
 * Whether the member mounts or activates storage. The guard cannot cancel a queued write, so its group has
 * `proofs: hard` without saying so.
 */
export function impliesHardProofs(member: MemberSpec): boolean {
  switch (member.type) {
    case "resource":
      return footprintOf(member) === "storage";
    case "address":
    case "command":
    case "unit":
      return false;
  }
}

/** An unknown agent may make anything. Its group has `proofs: hard` unless it says `proofs: any`. */
export const suggestsHardProofs = (member: MemberSpec): boolean =>
  member.type === "resource" && footprintOf(member) !== "processes";

export const hasFencePolicy = ({ fencePolicy, nodes, groups }: ClusterDocument): boolean =>
  fencePolicy !== undefined ||
  nodes.some(({ watchdog }) => watchdog !== undefined) ||
  groups.some(({ proofs }) => proofs !== undefined);

/** Whether a machine is switched on again after a shot. */
export const switchesOn = (document: ClusterDocument | null): boolean =>
  document?.fencePolicy?.switchOn !== false;

/** Whether the node resets its machine when it cannot stop a group. No older document asks for it (F7). */
export const fencesItself = (document: ClusterDocument, node: string): boolean =>
  document.fencePolicy?.selfFence ??
  document.nodes.some(({ name, watchdog }) => name === node && watchdog !== undefined);
