/** sbd and a watchdog stand still with a paused machine, which counts as off and then goes on (R8). */

import { execFile } from "node:child_process";
import type { NodeId } from "../../consensus/core/types.ts";
import type { ClusterDocument } from "../../consensus/ledger/types.ts";

const ASK_MS = 5000;
const NO_VIRTUALIZATION = 1;
/** Tells sbd, whose agent may be a link or a copy. The stock agents that share this option are refused. */
export const OF_SBD = "devices";

/** The nodes that one of their proofs trusts to reset themselves. Pure. */
function selfResettingIn({ nodes, devices = [] }: ClusterDocument): NodeId[] {
  const isSbd = (name: string): boolean =>
    devices.some((each) => each.name === name && each.type !== "lab" && each.options?.[OF_SBD] !== undefined);
  return nodes
    .filter(({ role }) => role !== "witness")
    .filter(
      ({ watchdog, power = [] }) =>
        watchdog !== undefined || power.some((level) => level.every(({ device }) => isSbd(device))),
    )
    .map(({ name }) => name);
}

/** The nodes to which `next` gives such a proof. Pure. */
export function pausableIn(next: ClusterDocument, current: ClusterDocument | null): NodeId[] {
  const before = current === null ? [] : selfResettingIn(current);
  return selfResettingIn(next).filter((node) => !before.includes(node));
}

export function describePausable(added: readonly string[]): string | null {
  if (added.length === 0) return null;
  return (
    `sbd and watchdogs cannot reset a virtual machine that is paused, so a pause of ${added.join(" or ")} could ` +
    "leave a disk mounted twice; give a virtual machine its hypervisor as the device instead"
  );
}

export const UNLESS_NEVER_PAUSED = "If nothing ever pauses it, add --force";

export const isPhysicalMachine = (): Promise<boolean> =>
  new Promise((resolve) => {
    execFile("systemd-detect-virt", ["--quiet"], { timeout: ASK_MS }, (error) =>
      resolve(error?.code === NO_VIRTUALIZATION),
    );
  });
