/**
 * Schedules a member's health checks, one at a time, and acts on their results. A member that fails is
 * restarted here. If that does not help, the group moves, unless no other node can take it
 * (`servingright.ts`). docs/checks.md has the rules. Pure.
 */

import type { Millis } from "../consensus/core/types.ts";
import { allowedTo, mustProveGuests } from "../consensus/ledger/allowances.ts";
import { type Cause, hasCause, PHRASES } from "../consensus/ledger/causes.ts";
import { type Check, type MemberSpec, servicesOf } from "../consensus/ledger/types.ts";
import { type CheckHistory, isSameCheck } from "./checkstate.ts";
import { enter, type GroupContext, inJeopardy, type LocalGroup, note } from "./localgroup.ts";
import { isAddress, isUp, type LocalMember, type LocalService } from "./member.ts";
import { beginUndoing } from "./resourcestate.ts";
import { stopDependents } from "./stopping.ts";
import type { HolderAction } from "./types.ts";

/** The first interval between checks of a starting member. It doubles until it reaches `every`. */
const FIRST_RETRY_MS: Millis = 100;
/**
 * A restart that did not help is repeated after this time, because the cause may have gone. The time doubles
 * with each attempt, so recovery takes at most about as long as the fault lasted.
 */
const RESTART_AGAIN_MS: Millis = 600_000;
const RESTART_AGAIN_MAX_MS: Millis = 86_400_000;
/**
 * Each restart or move doubles the number of failed checks that the next one requires, at most this many
 * times. The count is reset once the member has worked for `CALM_MS`.
 */
const DOUBLINGS_MAX = 4;
const CALM_MS: Millis = 600_000;
/** Checks of members that started together are spread over this time, or they would always coincide. */
const SPREAD_MS: Millis = 5_000;
/** The fractional parts of its multiples are evenly spread between 0 and 1. */
const GOLDEN = 0.618034;

/** Why a member fails in a way that a restart would not fix; null if no member does. */
export function failingIn(local: LocalGroup): string | null {
  return local.members.find(isUnwell)?.check.unwell ?? null;
}

const isUnwell = ({ check }: LocalMember): boolean => check.unwell !== null;

/** Describes a failure that is tolerated: the member has time to recover, or its check may be wrong. */
export function sparedIn(local: LocalGroup): { readonly why: string; readonly cause: Cause } | null {
  for (const { name, spec, check } of local.members) {
    if (spec?.check === undefined || !hasServed(check) || check.failed < spec.check.failures) continue;
    if (check.good && check.graceUntil !== null)
      return {
        why: `${failureOf(name, check)}; a unit was restarted, and is given time to come up`,
        cause: "other",
      };
    if (check.untried) {
      const untried = `${name}: ${PHRASES["check-untried"]}, last: ${check.lastResult}`;
      return { why: `${untried}; until it has, this is only reported`, cause: "check-untried" };
    }
    const spared = "it is given time to recover, because restarts and moves helped only briefly";
    return { why: `${failureOf(name, check)}; ${spared}`, cause: "other" };
  }
  return null;
}

/** The member has passed its check, or served before it had this check. */
const hasServed = ({ good, untried }: Pick<CheckHistory, "good" | "untried">): boolean =>
  good || untried === true;

/** The group need not wait for this member's check: it has a result, or there is no check. */
export const isProven = ({ spec, check }: LocalMember): boolean =>
  spec?.check === undefined || (!check.restart && (hasServed(check) || check.unwell !== null));

/** Applies a new document. A changed check of a serving member counts as untried, as it may be wrong. */
export function takeUpCheck(member: LocalMember, before: MemberSpec | null): void {
  const { spec, past, check } = member;
  if (before === null || isSameCheck(before.check, spec?.check)) return;
  const known = past ?? check;
  const served = before.check === undefined && past === null ? isUp(member) : hasServed(known);
  // A member that was already failing gets no such tolerance.
  const untried = spec?.check !== undefined && served && known.unwell === null;
  const anew = { good: false, unwell: null, untried };
  if (past === null) Object.assign(check, anew);
  else member.past = { ...past, ...anew };
}

/** Whether the member has a check, or still has the state of one. */
export const concernsChecks = ({ spec, past, check }: LocalMember): boolean =>
  spec?.check !== undefined ||
  past !== null ||
  check.unwell !== null ||
  check.id !== null ||
  check.since !== null;

/** The next step of a member's check while the group is served. */
export function examine(local: LocalGroup, member: LocalMember, context: GroupContext): HolderAction[] {
  const { check, spec } = member;
  const { now } = context;
  const asked = spec?.check;
  if (spec === null || asked === undefined) {
    check.unwell = null;
    member.past = null;
  }
  if (spec === null || asked === undefined || !isUp(member)) return endCheck(member);
  const actions = check.of === null || isSameCheck(check.of, asked) ? [] : endCheck(member);
  if (check.of !== asked) {
    check.of = asked;
    check.at = Math.min(check.at, now + asked.every);
  }
  if (check.since === null) begin(member, asked, context);
  if (check.restart) return [...actions, ...stopToRestart(local, member as LocalService, context)];
  if (check.id !== null || now < check.at || !context.mayBegin("check")) return actions;
  check.id = context.nextId();
  check.at = now + asked.every;
  check.askedAt = now;
  const environment = spec.type === "command" ? spec.environment : {};
  const { id } = check;
  const { name: group, token } = local;
  const mayWait = check.good && check.graceUntil === null && check.unwell === null;
  const units = mayWait ? unitsBehind(local, member).map(({ unit }) => unit) : [];
  const restart = units.length === 0 ? {} : { restartOf: { units, within: now - check.goodAt } };
  const isListed =
    asked.question.type === "command" && local.spec && mustProveGuests(local.spec, member.name);
  const work = isListed && { allowed: allowedTo(local.spec!, member.name) };
  return [
    ...actions,
    { type: "check", id, group, member: member.name, check: asked, environment, token, ...restart, ...work },
  ];
}

/** The units whose restart makes a member's check fail: its own, or for an address those of its group. */
const unitsBehind = (local: LocalGroup, member: LocalMember) =>
  (isAddress(member) ? local.members : [member]).flatMap(({ spec }) => (spec?.type === "unit" ? [spec] : []));

const offsetOf = ({ every }: Check, { nextId }: GroupContext): Millis =>
  Math.min(every, SPREAD_MS) * ((nextId() * GOLDEN) % 1);

function begin(member: LocalMember, asked: Check, context: GroupContext): void {
  const { check, past } = member;
  const { now } = context;
  member.past = null;
  check.restart = false;
  check.since = now;
  check.calmFrom = now;
  check.goodAt = now;
  check.graceUntil = null;
  check.failed = 0;
  check.lastResult = "";
  // A member that was still starting under the previous daemon gets its full start timeout again.
  check.good = past?.good === true;
  if (past === null) check.unwell = null;
  else Object.assign(check, { vain: past.vain, unwell: past.unwell, untried: past.untried === true });
  check.at = hasServed(check) ? now + offsetOf(asked, context) : now;
}

/** The check history for the handover; null if there is none. */
export function pastOf({ spec, past, check }: LocalMember): CheckHistory | null {
  // The next daemon may find a document that adds a check.
  if (spec?.check === undefined) return { good: true, vain: 0, unwell: null };
  const { since, good, vain, unwell, untried } = check;
  return since === null && !untried ? past : { good, vain, unwell, untried };
}

/** Without a handover, derives the check history from the group's last report in the ledger. */
export function pastByLedger({ running, failing }: GroupContext): CheckHistory | null {
  if (!running) return null;
  if (failing === null) return { good: true, vain: 0, unwell: null };
  if (hasCause(failing, "check-untried")) return { good: false, vain: 0, unwell: null, untried: true };
  return { good: false, vain: 1, unwell: "its check was already failing when this daemon started" };
}

/** False only if the member was still waiting for its first check result under the previous daemon. */
export const hasWorked = ({ past }: LocalMember): boolean =>
  past === null || hasServed(past) || past.unwell !== null;

/**
 * Stops checking a member that is down, stopping or under maintenance. A recorded failure stays, because it
 * may be the reason for a move in progress.
 */
function endCheck({ check }: LocalMember): HolderAction[] {
  const { id } = check;
  check.id = null;
  check.since = null;
  return id === null ? [] : [{ type: "end-check", check: id }];
}

/** Forgets past failures, when the member starts afresh or an operator is in charge of it. */
export function forgetCheck({ check }: LocalMember): void {
  check.vain = 0;
  check.unwell = null;
}

export const endChecks = (local: LocalGroup): HolderAction[] =>
  local.members.flatMap((member) => {
    member.check.restart = false;
    return endCheck(member);
  });

function stopToRestart(local: LocalGroup, member: LocalService, context: GroupContext): HolderAction[] {
  // Leave the service running if it could not be started again at once.
  if (!context.guarded || inJeopardy(context) || !context.mayBegin("service")) return [];
  const first = stopDependents(local, member, context);
  if (first !== null) return first;
  const { resource, spec, name } = member;
  const ended = endCheck(member);
  const id = context.nextId();
  beginUndoing(resource, id, "orderly");
  return [...ended, { type: "stop-service", id, group: local.name, member: name, timeout: spec.stopTimeout }];
}

/** Cancels running checks: their results mean nothing while the gate is closed. */
export function pauseChecks(local: LocalGroup): HolderAction[] {
  return local.members.flatMap(({ check }): HolderAction[] => {
    const { id } = check;
    check.id = null;
    return id === null ? [] : [{ type: "end-check", check: id }];
  });
}

/** Applies the result of a check. The detail "late" means that it did not run, and is not counted. */
export function checkEnded(
  local: LocalGroup,
  member: LocalMember,
  end: { readonly ok: boolean; readonly detail: string; readonly restarted: boolean },
  context: GroupContext,
): HolderAction[] {
  const { check } = member;
  const { of: asked, since } = check;
  check.id = null;
  if (asked === null || since === null) return [];
  check.unasked = !end.ok && end.detail === "late";
  if (check.unasked) return [];
  check.lastResult = end.detail;
  if (end.ok) {
    if (!check.good) check.at += offsetOf(asked, context);
    return succeeded(local, member, asked, context);
  }
  check.failed += 1;
  const { now } = context;
  if (check.untried) return [];
  if (end.restarted) {
    const times = unitsBehind(local, member).map(
      ({ stopTimeout, startTimeout }) => stopTimeout + startTimeout,
    );
    check.graceUntil ??= now + Math.max(0, ...times);
  }
  if (check.graceUntil !== null && now < check.graceUntil) return [];
  if (check.good)
    return check.failed < failureThreshold(member, asked, context) ? [] : failed(local, member, context);
  const deadline = since + startTimeoutOf(local, member, asked);
  if (now >= deadline) return failed(local, member, context);
  check.at = Math.min(check.at, now + FIRST_RETRY_MS * 2 ** Math.min(check.failed - 1, 20), deadline);
  return [];
}

/** How many consecutive failed checks cause a restart or a move. */
function failureThreshold(
  { check }: LocalMember,
  { failures }: Check,
  { now, failedElsewhere }: GroupContext,
): number {
  const lately = check.vain + (now - check.calmFrom < CALM_MS ? failedElsewhere : 0);
  return failures * 2 ** Math.min(lately, DOUBLINGS_MAX);
}

function succeeded(
  local: LocalGroup,
  { name, check }: LocalMember,
  { failures }: Check,
  { now }: GroupContext,
): HolderAction[] {
  const hadFailed = check.failed >= failures;
  const wasUnwell = check.unwell !== null || (hasServed(check) && hadFailed);
  if (!check.good || hadFailed) check.calmFrom = now;
  if (now - check.calmFrom >= CALM_MS) check.vain = 0;
  check.good = true;
  check.goodAt = check.askedAt;
  check.graceUntil = null;
  check.untried = false;
  check.failed = 0;
  check.unwell = null;
  return wasUnwell ? [note(local, "info", `${name} works again: its check has passed`)] : [];
}

/**
 * How long a member may take to pass its first check. An address is usually served by the group's own
 * services, so it gets the sum of their start timeouts, and at least the time to detect a failure.
 */
function startTimeoutOf(local: LocalGroup, { spec }: LocalMember, { every, failures }: Check): Millis {
  if (spec !== null && spec.type !== "address") return spec.startTimeout;
  const services = local.spec === null ? [] : servicesOf(local.spec);
  const oneAfterAnother = services.reduce((sum, { startTimeout }) => sum + startTimeout, 0);
  return Math.max(every * failures, oneAfterAnother);
}

const failureOf = (name: string, { failed, lastResult }: LocalMember["check"]): string =>
  `${name}: its check has failed ${failed} times in a row, last: ${lastResult}`;

/** Restarts a member that has failed its check, if that may help. Otherwise marks it so the group moves. */
function failed(local: LocalGroup, member: LocalMember, context: GroupContext): HolderAction[] {
  const { check, name } = member;
  const { now } = context;
  const up = now - (check.since ?? now);
  const why = check.good
    ? failureOf(name, check)
    : `${name}: its check has not succeeded in the ${Math.round(up / 1000)} s since its start, ` +
      `last: ${check.lastResult}`;
  // A recent failure on another node suggests that the fault is not in this start.
  const first = check.vain === 0 && context.failedElsewhere === 0;
  const helps =
    check.good ||
    first ||
    up >= Math.min(RESTART_AGAIN_MAX_MS, RESTART_AGAIN_MS * 2 ** Math.max(0, check.vain - 1));
  if (!isAddress(member) && helps) {
    const { limit, window } = (member as LocalService).spec.restarts;
    member.exits = member.exits.filter((at) => now - at < window);
    if (member.exits.length < limit) {
      member.exits = [...member.exits, now];
      check.vain += 1;
      check.restart = true;
      check.unwell = null;
      enter(local, "restarting", why, now);
      return [note(local, "warn", `${why}; restart ${member.exits.length} of ${limit} in place`)];
    }
  }
  if (check.unwell !== null) return [];
  check.unwell = why;
  return [note(local, "warn", `${why}; ${check.vain > 0 ? "a restart did not help" : "not restarted here"}`)];
}

/** The state of the member's check and its last result, for `status`. */
export function describeCheckState({ spec, check }: LocalMember): string {
  if (spec?.check === undefined || check.since === null) return "";
  const { good, untried, failed, lastResult, unasked } = check;
  if (unasked) return "cannot run now: the check process does not answer";
  if (failed === 0) return good ? "works" : "has not run yet";
  if (untried) return `is new, and has never succeeded: ${lastResult}`;
  if (!good) return `has not worked yet: ${lastResult}`;
  const { failures } = spec.check;
  return `failed ${failed < failures ? `${failed} of ${failures}` : `${failed} times in a row`}: ${lastResult}`;
}
