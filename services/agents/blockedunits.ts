/**
 * Keeps systemd from doing a resource's work: a mount on demand, whatever `noauto` says (X5), or a server's
 * start at boot (R15). The holder runs `mount` and the agent without systemd, so it needs no permit.
 */
import { createHash } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { mountOf } from "../disknames.ts";
import type { Resource } from "../port.ts";
import { dropInsWith, keepSpare, removeDropIn, writeDropIn } from "./reserved.ts";
import type { Operation } from "./resources/agent.ts";
import { hasSystemd } from "./systemctl.ts";
import { reloadSystemd } from "./unit.ts";

/** A reload of systemd would hold up the adoptions after a restart. */
const ADOPTIONS_MS = 5000;

let isReloadDue = false;

const ownerOf = (runtimeDirectory: string): string => `X-Leasehold-Mount=${runtimeDirectory} `;
const keyOf = (resource: Resource): string =>
  createHash("sha256")
    .update(JSON.stringify(mountOf(resource) ?? [resource.subject, resource.parameters]))
    .digest("hex")
    .slice(0, 16);

/**
 * An assertion also fails the units that need the mount, which would otherwise work on the folder below it. A boot
 * would then end in emergency mode. Does not wait for systemd, which may be busy for longer than the operation has.
 */
export function block(
  unit: string,
  by: "Assert" | "Condition",
  resource: Resource,
  operation: Operation,
): void {
  const rule = `${by}PathExists=!/`;
  if (!hasSystemd()) return;
  const known = dropInsWith(rule).find((each) => each.unit === unit);
  if (known !== undefined) {
    keepSpare(unit, known.text);
    return;
  }
  const text = `# Written by Leasehold. Only the member ${operation.name} of its cluster may do this.
# This file goes when the cluster's document has that member no more.
[Unit]
${rule}
${ownerOf(operation.runtimeDirectory)}${keyOf(resource)}
`;
  writeDropIn(unit, text);
  reloadSoon(operation);
}

/** A place that now has another disk must not stay blocked. */
export function unblockAllBut(units: readonly string[], resource: Resource, operation: Operation): void {
  const own = hasSystemd() ? dropInsWith(ownerOf(operation.runtimeDirectory) + keyOf(resource)) : [];
  for (const { file } of own.filter(({ unit }) => !units.includes(unit))) {
    removeDropIn(file);
    reloadSoon(operation);
  }
}

function reloadSoon({ warn }: Operation): void {
  if (isReloadDue) return;
  isReloadDue = true;
  sleep(Math.max(0, ADOPTIONS_MS - process.uptime() * 1000))
    .then(() => {
      isReloadDue = false;
      return reloadSystemd();
    })
    .catch(() => warn("systemd may still start it without a lease; run: systemctl daemon-reload"));
}

/** Frees the units that were blocked for other resources than these. */
export async function keepBlocksOf(resources: readonly Resource[], runtimeDirectory: string): Promise<void> {
  const blocks = hasSystemd() ? dropInsWith(ownerOf(runtimeDirectory)) : [];
  const stale = blocks.filter(({ text }) => !resources.some((each) => text.includes(keyOf(each))));
  for (const { file } of stale) removeDropIn(file);
  if (stale.length > 0) await reloadSystemd();
}
