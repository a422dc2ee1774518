/**
 * Stops a group's members in reverse order, and verifies each stop. A failed stop is logged and retried, and
 * the lease is not released. Pure.
 */

import type { Millis } from "../consensus/core/types.ts";
import type { Cause } from "../consensus/ledger/causes.ts";
import { withSetup } from "./addresssetup.ts";
import {
  enter,
  type GroupContext,
  type GroupGoal,
  giveUp,
  isStopped,
  type LocalGroup,
  note,
} from "./localgroup.ts";
import { isAddress, type LocalMember } from "./member.ts";
import { beginUndoing, isGone, needsUndoing, type ResourceResult } from "./resourcestate.ts";
import type { HolderAction } from "./types.ts";

type Stop = Extract<GroupGoal, { type: "stop" }>;

/** Between tries of a stop that keeps failing. */
const RETRY_MS: Millis = 1000;

export function takeDown(local: LocalGroup, goal: Stop, context: GroupContext): HolderAction[] {
  const { now } = context;
  for (const member of local.members)
    if (member.probe.id !== null) member.probe = { ...member.probe, id: null };
  if (isStopped(local)) {
    return local.phase === "idle" ? [] : stopped(local, goal, now);
  }
  const actions: HolderAction[] = [];
  if (local.phase !== "stopping" && local.phase !== "stop-failed") {
    startStopping(local, goal, now);
    actions.push(note(local, goal.urgent ? "warn" : "info", `stopping: ${goal.why}`));
  }
  const there = local.members.filter((member) => !isGone(member.resource)).reverse();
  // Adjacent addresses go together, as they came.
  const service = there.findIndex((member) => !isAddress(member));
  const together = service < 0 ? there.length : Math.max(1, service);
  // A resource that has failed to stop, such as a mount, still needs what is before it.
  const isPassed = ({ spec, resource }: LocalMember): boolean =>
    (spec?.type === "unit" || spec?.type === "command") && resource.failures > 1;
  for (const [index, member] of there.entries()) {
    // An orderly stop takes one member at a time, so that clients are served as long as possible. An urgent
    // stop takes all at once. If a service cannot be stopped, the addresses are still removed.
    const addressAnyway = local.phase === "stop-failed" && isAddress(member);
    const isNext =
      index < together ||
      (goal.isLast && local.phase === "stop-failed" && there.slice(0, index).every(isPassed));
    if (isNext || goal.urgent || addressAnyway) actions.push(...undo(local, member, goal, context));
  }
  return actions;
}

function startStopping(local: LocalGroup, goal: Stop, now: Millis): void {
  for (const { resource } of local.members) {
    resource.failures = 0;
    resource.retryAt = Number.NEGATIVE_INFINITY;
  }
  local.evidence = [];
  local.isDelayed = false;
  enter(local, "stopping", goal.why, now);
}

function stopped(local: LocalGroup, goal: Stop, now: Millis): HolderAction[] {
  const ms = Math.round(now - local.since);
  const logged = local.phase === "stopping" || local.phase === "stop-failed";
  enter(local, "idle", goal.why, now);
  return logged ? [note(local, "info", `stopped in ${ms} ms`)] : [];
}

const undo = (local: LocalGroup, member: LocalMember, goal: Stop, context: GroupContext): HolderAction[] =>
  isAddress(member) ? removeAddress(member, context) : stopService(local, member, goal, context);

function stopService(
  local: LocalGroup,
  member: LocalMember,
  goal: Stop,
  context: GroupContext,
): HolderAction[] {
  const { resource } = member;
  const { now } = context;
  if (!needsUndoing(resource)) return [];
  const which = { group: local.name, member: member.name };
  const orderly = !goal.urgent && resource.failures === 0;
  if (orderly) {
    // A start under way is awaited: a stop that overtakes it would prove nothing.
    if (resource.undoing !== null || resource.making.size > 0) return [];
    const id = context.nextId();
    beginUndoing(resource, id, "orderly");
    return [{ type: "stop-service", id, ...which, timeout: stopTimeoutOf(member, goal) }];
  }
  if (resource.undoing?.how === "kill" || now < resource.retryAt) return [];
  if (!goal.urgent && resource.undoing !== null) return [];
  const id = context.nextId();
  beginUndoing(resource, id, "kill");
  return [{ type: "kill-service", id, ...which }];
}

function stopTimeoutOf(member: LocalMember, goal: Stop): Millis {
  const spec = member.spec ?? goal.spec?.members.find((other) => other.name === member.name);
  return spec === undefined || spec.type === "address" ? 0 : spec.stopTimeout;
}

function removeAddress(member: LocalMember, context: GroupContext): HolderAction[] {
  const { resource } = member;
  if (
    !isAddress(member) ||
    !needsUndoing(resource) ||
    resource.undoing !== null ||
    context.now < resource.retryAt
  ) {
    return [];
  }
  const id = context.nextId();
  beginUndoing(resource, id, "kill");
  const { ip, prefix } = member.spec;
  return [withSetup({ type: "remove-address", id, ip, prefix }, member.spec, context)];
}

/** Before a resource restarts, stops the services after it (X2). Returns null when none is left. */
export function stopDependents(
  local: LocalGroup,
  member: LocalMember,
  context: GroupContext,
): HolderAction[] | null {
  if (member.spec?.type !== "resource") return null;
  const later = local.members.slice(local.members.indexOf(member) + 1);
  const last = later.findLast((other) => !isAddress(other) && !isGone(other.resource));
  if (last === undefined) return null;
  if (last.resource.failures < 2)
    return stopService(local, last, { type: "stop", urgent: false, spec: local.spec, why: "" }, context);
  return [
    giveUp(local, `${member.name} cannot restart, because ${last.name} has failed: ${last.resource.detail}`),
  ];
}

/** Kills the group's leftover services that the document no longer names. */
export function clearAway(local: LocalGroup, context: GroupContext): HolderAction[] {
  const actions: HolderAction[] = [];
  for (const member of local.members.filter(({ spec }) => spec === null)) {
    const { resource } = member;
    if (!needsUndoing(resource) || resource.undoing !== null || context.now < resource.retryAt) {
      continue;
    }
    const id = context.nextId();
    beginUndoing(resource, id, "kill");
    actions.push({ type: "kill-service", id, group: local.name, member: member.name });
  }
  return actions.reverse();
}

/** Puts the first obstacle of a stop into its report. The service is down long before that stop has failed. */
export function stopDelayed(local: LocalGroup, name: string, text: string): HolderAction[] {
  const isStopping = local.members.some((member) => member.name === name && member.resource.undoing !== null);
  if (local.phase !== "stopping" || local.isDelayed || !isStopping) return [];
  local.isDelayed = true;
  local.why = `${local.why}; ${text}`;
  return [];
}

/** Applies the result of a stop or a removal. */
export function stopEnded(
  local: LocalGroup,
  member: LocalMember,
  end: Exclude<ResourceResult, "made" | "not-made">,
  { detail, cause }: { readonly detail: string; readonly cause: Cause },
  context: GroupContext,
): HolderAction[] {
  const { resource } = member;
  const address = isAddress(member);
  switch (end) {
    case "overtaken":
      return [];
    case "undone":
      local.evidence.push(
        isAddress(member)
          ? `address ${member.spec.ip}/${member.spec.prefix} removed and read back`
          : `${member.name} stopped, cgroup empty`,
      );
      return [];
    case "not-undone": {
      // A failed orderly stop is followed by a kill at once; a kill that fails is repeated slowly.
      if (!address && resource.failures === 1) return [];
      resource.retryAt = context.now + RETRY_MS;
      const first = local.phase !== "stop-failed";
      const what = isAddress(member) ? `address ${member.spec.ip}` : `service ${member.name}`;
      const gone = address ? "its lease is kept" : "its addresses are taken away, its lease is kept";
      enter(
        local,
        "stop-failed",
        `${what} not stopped: ${detail}`,
        context.now,
        cause === "found-active" ? cause : "other",
      );
      return first ? [note(local, "warn", `${what} could not be stopped (${detail}); ${gone}`)] : [];
    }
  }
}
