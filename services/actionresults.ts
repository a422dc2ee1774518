/**
 * Applies the results of a group's actions (probes, added addresses, service starts and exits) to its state,
 * and decides when this node gives the group up. Pure.
 */

import type { Millis } from "../consensus/core/types.ts";
import { type Cause, PHRASES } from "../consensus/ledger/causes.ts";
import { checkEnded } from "./checks.ts";
import { yieldTo } from "./conflicts.ts";
import {
  awaiting,
  enter,
  type GroupContext,
  giveUp,
  type LocalGroup,
  note,
  serviceDeadline,
} from "./localgroup.ts";
import {
  isAddress,
  isService,
  type LocalAddress,
  type LocalMember,
  type LocalService,
  NOT_ANNOUNCED,
} from "./member.ts";
import { isLasting } from "./resources.ts";
import { resourceActionEnded } from "./resourcestate.ts";
import { stopEnded } from "./stopping.ts";
import type { HolderAction } from "./types.ts";

const PROBE_TRIES = 5;
const ADDRESS_TRIES = 3;
/** A larger group logs only its first address, and when it runs. */
const MEMBERS_LOGGED = 8;
const RESTART_PAUSE_MAX_MS: Millis = 2000;

/** Applies the result of an action. Returns null if the action is not this group's. */
export function groupEnded(
  local: LocalGroup,
  end: {
    readonly id: number;
    readonly ok: boolean;
    readonly detail: string;
    readonly restarted: boolean;
    readonly notAdopted: boolean;
    readonly cause: Cause;
  },
  context: GroupContext,
): HolderAction[] | null {
  const member = awaiting(local, end.id);
  if (member === undefined) return null;
  if (member.check.id === end.id) return checkEnded(local, member, end, context);
  if (member.probe.id === end.id) return probeEnded(local, member, end, context);
  const ended = resourceActionEnded(member.resource, end.id, end.ok, end.detail);
  if (ended === null) return null;
  if (ended === "made") return made(local, member, context);
  if (ended !== "not-made") return stopEnded(local, member, ended, end, context);
  // It does not answer, so it must not wait behind those that do (M6).
  member.provisional = false;
  // The action missed its deadline (T4). That is no failure: it is retried while the node may serve.
  if (end.detail === "late") return [];
  if (end.notAdopted) return exited(local, member, `${member.name}: ${end.detail}`, context, true);
  return isAddress(member)
    ? addressNotMade(local, member, end.detail, context)
    : exited(local, member, `${member.name} did not start: ${end.detail}`, context, false, end.cause);
}

function made(local: LocalGroup, member: LocalMember, context: GroupContext): HolderAction[] {
  if (!isAddress(member)) {
    if (member.exitedWhileStarting !== null) {
      return exited(local, member, member.exitedWhileStarting, context);
    }
    member.wasUp = true;
    return [];
  }
  if (member.provisional) {
    member.resource.presence = "unknown";
    return [];
  }
  member.announced = NOT_ANNOUNCED;
  const ms = Math.round(context.now - local.grantedAt);
  const first = !member.wasUp;
  member.wasUp = true;
  if (first && local.members.length > MEMBERS_LOGGED && member !== local.members.find(isAddress)) return [];
  const when = first ? `${ms} ms after the grant` : "again";
  return [note(local, "info", `address ${member.spec.ip} up and announced ${when}`)];
}

function probeEnded(
  local: LocalGroup,
  member: LocalMember,
  end: { readonly ok: boolean; readonly detail: string },
  context: GroupContext,
): HolderAction[] {
  // If the probe was clear already, this is a later probe of an address that is up.
  if (end.ok || member.probe.clear) {
    const { rival: before } = member.probe;
    const late = end.detail === "late";
    const rival = late ? before : end.ok ? null : end.detail;
    member.probe = { ...member.probe, id: null, clear: true, rival };
    const yielded = rival === null ? null : yieldTo(local, member, rival);
    if (yielded !== null) return yielded;
    if (rival !== null)
      return rival === before
        ? []
        : [note(local, "warn", `${PHRASES["address-conflict"]}: ${rival} as well`)];
    return late || end.detail === "" ? [] : [note(local, "info", end.detail)];
  }
  const notBefore = context.now + Math.max(50, context.ttl / 4);
  const late = end.detail === "late";
  const conflicts = member.probe.conflicts + (late ? 0 : 1);
  member.probe = { ...member.probe, id: null, notBefore, conflicts };
  if (late) return [];
  if (conflicts >= PROBE_TRIES) {
    local.gaveUp = {
      why: `another machine still answers for the address after ${PROBE_TRIES} probes: ${end.detail}`,
      cause: "other",
    };
    return [note(local, "warn", `${local.gaveUp.why}; remove the address from that machine`)];
  }
  return [note(local, "warn", `another machine answers for the address: ${end.detail}; probing again`)];
}

function addressNotMade(
  local: LocalGroup,
  { resource, spec }: LocalAddress,
  detail: string,
  context: GroupContext,
): HolderAction[] {
  resource.retryAt = context.now + context.ttl / 4;
  if (resource.failures < ADDRESS_TRIES) return [];
  local.gaveUp = { why: `the address ${spec.ip} could not be added: ${detail}`, cause: "other" };
  return [note(local, "warn", local.gaveUp.why)];
}

/** An end for another reason must not hide a refusal, which keeps the group from every node (G14). */
const keepRefusal = (local: LocalGroup, why: string, cause: Cause): HolderAction[] =>
  cause === "unguarded" && local.gaveUp?.cause !== cause ? [giveUp(local, why, cause)] : [];

/** Under maintenance the group stays, and is given up when that ends. */
function keepForLater(local: LocalGroup, why: string, cause: Cause): void {
  if (cause === "unguarded" && local.gaveUp?.cause !== cause) local.gaveUp = { why, cause };
}

/** Restarts a service that has exited. After too many exits within its window, gives the group up. */
export function serviceExited(
  local: LocalGroup,
  name: string,
  end: { readonly why: string; readonly byGuard: boolean; readonly cause: Cause },
  context: GroupContext,
): HolderAction[] {
  const member = local.members.find((other) => other.name === name && isService(other));
  if (member === undefined) return [];
  const why = `${name}: ${end.why}`;
  if (member.resource.making.size > 0) {
    member.exitedWhileStarting = why;
    if (end.cause !== "unguarded") return [];
    // However that start ends, no other may follow (G14).
    if (local.kept === null) return [giveUp(local, why, end.cause)];
    keepForLater(local, why, end.cause);
    if (local.phase !== "stopping" && local.phase !== "stop-failed")
      enter(local, "restarting", why, context.now, end.cause);
    return [];
  }
  if (member.resource.undoing !== null) return keepRefusal(local, why, end.cause);
  if (member.resource.presence !== "present") return [];
  return exited(local, member, why, context, end.byGuard, end.cause);
}

/** An operator has started a unit that was down under maintenance. */
export function serviceReturned(local: LocalGroup, name: string): HolderAction[] {
  const member = local.members.find((other) => other.name === name && other.resource.awaited);
  if (member === undefined) return [];
  member.resource.awaited = false;
  member.resource.presence = "present";
  return [note(local, "info", `${name} was started by hand and runs under its guard`)];
}

/** A new machine thread adopts the services, and learns of the addresses by their announcements (M4). */
export function threadReplaced(local: LocalGroup): void {
  for (const member of local.members) {
    if (isAddress(member)) member.announced = NOT_ANNOUNCED;
    else if (member.resource.presence === "present") {
      member.resource.presence = "left";
      member.handed = true;
    }
  }
}

function exited(
  local: LocalGroup,
  member: LocalMember,
  why: string,
  context: GroupContext,
  byGuard = false,
  cause: Cause = "other",
): HolderAction[] {
  const { now } = context;
  // The main process is gone. The next start or stop kills any others in the cgroup.
  member.resource.presence = "unknown";
  if (local.gaveUp?.cause === "unguarded" && local.kept === null) return [];
  // At its deadline the service guard has killed it, so the service is not at fault.
  if (local.phase === "stopping" || local.phase === "stop-failed" || now >= serviceDeadline(context))
    return keepRefusal(local, why, cause);
  const isResource = member.spec?.type === "resource";
  // A failed resource keeps its guard, so that its processes last until its agent stops them.
  if (isResource) member.resource.awaited = !byGuard;
  if (local.kept !== null) {
    if (!isResource) member.resource.awaited = member.spec?.type === "unit" && !byGuard;
    keepForLater(local, why, cause);
    // Nothing keeps an operator from starting a resource by hand, outside its guard (G14).
    const risk = isResource || cause === "unguarded" ? "unguarded" : "other";
    enter(local, "restarting", `${why}; not started again: ${local.kept}`, now, risk);
    return [note(local, "warn", local.why)];
  }
  if (byGuard) {
    enter(local, "restarting", why, now);
    return [note(local, "warn", `${why}, before this node was confirmed again; starting it again`)];
  }
  if (isLasting(cause)) {
    return [giveUp(local, why, cause)];
  }
  const { limit, window } =
    member.spec === null || isAddress(member)
      ? { limit: 0, window: 0 }
      : (member as LocalService).spec.restarts;
  member.exits = member.exits.filter((at) => now - at < window);
  if (member.exits.length >= limit) {
    return [
      giveUp(
        local,
        `${why}; restarted ${member.exits.length} times within ${Math.round(window / 1000)} s, the limit`,
        cause,
      ),
    ];
  }
  // The first restart is immediate. Later ones back off, so that a crash loop cannot overload the node.
  const pause = member.exits.length === 0 ? 0 : Math.min(RESTART_PAUSE_MAX_MS, 50 * 2 ** member.exits.length);
  member.exits = [...member.exits, now];
  member.resource.retryAt = now + pause;
  member.wasUp = true;
  enter(local, "restarting", why, now);
  return [note(local, "warn", `${why}; restart ${member.exits.length} of ${limit} in place`)];
}
