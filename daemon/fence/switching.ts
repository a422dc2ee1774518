/**
 * Switches a node at an operator's request. The cluster loses the node as it would in a power cut, and obtains
 * the proof for its leases by the usual rules.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Millis, NodeId } from "../../consensus/core/types.ts";
import { freeRecordOf, holdsBack } from "../../consensus/ledger/activemembers.ts";
import { currentSession, nodeSpecOf } from "../../consensus/ledger/query.ts";
import { awayAndUntested, describeUntested, reachOf } from "../../consensus/ledger/shots.ts";
import type { Command, Outlet } from "../../consensus/ledger/types.ts";
import { NEVER_SEEN } from "../../fencing/types.ts";
import { propose, proposeAndWait } from "../operations/proposal.ts";
import { clearShot, recordLate } from "./clearance.ts";
import { describeAttempts } from "./journal.ts";
import { awaitLateShot, describeLateness, type Fired, requireInTime } from "./lateshots.ts";
import { type Switching, within } from "./operator.ts";
import { describeOutlet, inspectHere, isHeard, keepsRunning, namesOf } from "./outlets.ts";
import { isAwaited } from "./unanswered.ts";

export const KEEP_OFF = "fence-keep-off";
/** Ends an operator's tries to switch the node on. The answer says whether an order may still act. */
export const OVERRULE_ON = "fence-overrule-on";
/** An operator does not wait longer for the ledger before a machine gets its power. */
const RECORD_MS = 1000;
const TAKEOVER_MS = 15_000;
const BYSTANDER_MS = 5000;
const READ_PAUSE_MS = 500;
const OFF_TRIES = 3;
const ON_TRIES = 3;
const ON_PAUSE_MS = 2000;

/**
 * Whichever node fences `node` next would switch it on again, so each is told not to. Unless the wish `lasts`, it ends
 * with this daemon.
 */
async function keepOff(
  { parts, node, proposer, staysOff }: Switching,
  keep: boolean,
  lasts = false,
): Promise<void> {
  if (!keep && parts.replica.ledger.shots.get(node)?.staysOff === true)
    await proposeAndWait(proposer, [{ type: "may-switch-on", node }], RECORD_MS);
  const others = namesOf(parts).filter((name) => name !== node && isHeard(parts, name));
  await Promise.allSettled(
    others.map((name) =>
      parts.calls?.ask(name, KEEP_OFF, { node, keep, returns: !lasts, isPending: staysOff && !lasts }),
    ),
  );
}

/** Agents send no "off" to an outlet that still reads as off, and the machine would then boot (F9). */
async function awaitPowerOn({ parts, node, levels, cause, report, withdrawal }: Switching): Promise<void> {
  const reach = reachOf(parts.replica.ledger, node);
  const others = namesOf(parts).filter((name) => name !== node && isHeard(parts, name));
  const asked = others.map((name) =>
    parts.calls?.ask(name, OVERRULE_ON, { node, by: cause.by }).catch(() => isHeard(parts, name)),
  );
  if (!(await Promise.all(asked)).includes(true) || isHeard(parts, node)) return;
  report("wanted", `${node} has just been switched on; waiting for that to act`);
  for (
    const end = parts.now() + reach;
    parts.now() < end && !withdrawal?.aborted;
    await sleep(READ_PAUSE_MS)
  ) {
    const read = await Promise.all(levels.flat().map((outlet) => inspectHere(parts, outlet)));
    if (read.every(({ status }) => status === "on")) return;
  }
}

/** Fires as soon as that cannot leave a majority off. */
async function fire(switching: Switching, outlets: readonly Outlet[]) {
  const { parts, node, cause, isTest } = switching;
  for (let tries = 1; ; tries++) {
    const until = await clearShot(switching, outlets);
    if (tries === 1) void recordLate(switching);
    const firedAt = parts.now();
    // A test also believes outlets that are in doubt, so it proves nothing to a pair (F10).
    const before = isTest ? null : parts.replica.beforeShotAt(node, firedAt);
    const outcome = await parts.fencing.power(
      { node, action: "off", outlets, until, isTest },
      { ...cause, returns: !switching.staysOff },
    );
    // The window may have closed while the journal was written.
    if (outcome.attempts.length > 0 || tries === OFF_TRIES) return { ...outcome, firedAt, before };
  }
}

/** The bystanders that have fallen silent (F3). One that only restarts is soon heard again. */
async function silencedOf(
  { parts }: Switching,
  bystanders: readonly NodeId[],
  patience: Millis,
): Promise<NodeId[]> {
  const isOrderedOff = (name: NodeId) =>
    parts.fencing.requested.has(name) || parts.replica.ledger.shots.get(name)?.wasUp;
  const silent = () => bystanders.filter((name) => !isHeard(parts, name) && !isOrderedOff(name));
  await within(parts, patience, () => silent().length === 0);
  const ordered = bystanders.filter((name) => !isHeard(parts, name) && isOrderedOff(name));
  const unordered = silent();
  const areOff = await Promise.all(ordered.map((name) => readsAsOff(parts, name)));
  return [...unordered, ...ordered.filter((name, i) => !areOff[i] && !isHeard(parts, name))];
}

/** An order explains a node's silence only if its own outlets have obeyed. Those can be slow to show it. */
async function readsAsOff(parts: Switching["parts"], node: NodeId): Promise<boolean> {
  const { ledger } = parts.replica;
  for (const end = parts.now() + reachOf(ledger, node); parts.now() < end; await sleep(READ_PAUSE_MS))
    for (const level of nodeSpecOf(ledger, node)?.power ?? []) {
      const read = await Promise.all(level.map((outlet) => inspectHere(parts, outlet)));
      if (read.every(({ status }) => status === "off")) return true;
    }
  return false;
}

function describeMiss(node: NodeId, where: string, isRunning: boolean, hit: string): string {
  if (!isRunning) return `${hit} fell silent while ${where} was off, so that does not feed ${node} alone`;
  return (
    `${node} kept running while ${where} was off` +
    (hit
      ? `, and ${hit} fell silent, whose own outlets need that test too`
      : `: that is another machine's outlet, or ${node} has another supply`)
  );
}

/** Switches outlets on again that are not the node's, and throws. */
async function takeBack(
  switching: Switching,
  outlets: readonly Outlet[],
  why: string,
  noted?: Promise<unknown>,
) {
  const { node, report } = switching;
  await switchOn({ ...switching, levels: [outlets] }).catch(({ message }: Error) =>
    report("wanted", message),
  );
  await noted;
  throw new Error(
    `${why}. Correct its power in the document now. The outlet is not used until ` +
      `leasehold fence test ${node} --really has passed`,
  );
}

/**
 * Tries the levels in order, until one reads as off and the node has fallen silent. Resolves with the proof that
 * this amounts to. It is about an incarnation from before the order (F3).
 */
export async function switchOff(switching: Switching, levels = switching.levels): Promise<Command> {
  const { parts, node, report } = switching;
  const { ledger } = parts.replica;
  const { document } = ledger;
  const known = currentSession(ledger, node)?.id ?? ledger.ended.get(node);
  const stop = {
    type: "prove-stop",
    node,
    incarnation: known?.incarnation ?? NEVER_SEEN,
    by: parts.self,
  } as const;
  // An order that fails must not end an earlier one's wish (F9).
  const wasWished = ledger.shots.get(node)?.staysOff === true || parts.fencing.isKeptOff(node);
  const wish = async (keep: boolean) => (wasWished ? undefined : keepOff(switching, keep));
  await wish(true);
  if (switching.staysOff) await awaitPowerOn(switching);
  const others = namesOf(parts).filter((name) => name !== node && isHeard(parts, name));
  let unanswered: Fired | null = null;
  for (const outlets of levels) {
    const where = outlets.map(describeOutlet).join(" and ");
    report("wanted", `switching ${node} off by ${where}`);
    const { attempts, askedAt, trouble, firedAt, before } = await fire(switching, outlets).catch(
      async (error: unknown) => {
        await wish(false);
        throw error;
      },
    );
    const result = describeAttempts(attempts) || "the journal of shots cannot be written";
    if (askedAt === null) {
      report("wanted", trouble === "" ? result : `${result} (${trouble})`);
      if (attempts.some(({ status }) => status === "on")) unanswered = { outlets, firedAt };
      continue;
    }
    const [isRunning] = await Promise.all([
      keepsRunning(parts, node),
      sleep(2 * parts.replica.timing.suspectAfter),
    ]);
    const silenced = await silencedOf(switching, others, isRunning ? 0 : BYSTANDER_MS);
    if (!isRunning && silenced.length === 0) {
      report("stopped", `${result}, and ${node} is silent`);
      // A daemon that has begun there during the shot has ended the wish on record (F9).
      if (switching.staysOff && switching.withdrawal?.aborted !== true) {
        await keepOff(switching, true, true);
        void recordLate(switching);
      }
      if (switching.isTest) requireInTime(switching, { outlets, firedAt }, askedAt);
      const lateness = describeLateness(switching, { outlets, firedAt }, askedAt);
      if (lateness !== null) report("wanted", lateness);
      if (before !== null)
        parts.replica.takeShotAt(node, { ...before, outlets, attempts, askedAt }, parts.now());
      const evidence = `${where}: ${node} was read as off after an operator's order`;
      return { ...stop, kind: "fenced", evidence, attempts };
    }
    // The machine that has lost its power may be needed for the commit, so that is not awaited yet.
    // Their own outlets are then in doubt too, and the cluster is about to fire at those.
    for (const name of isRunning ? silenced : [])
      void parts.fencing.findings.note(
        name,
        nodeSpecOf(ledger, name)?.power?.flat() ?? [],
        "wrong",
        document,
      );
    const noted = parts.fencing.findings.note(node, outlets, "wrong", document);
    await takeBack(switching, outlets, describeMiss(node, where, isRunning, silenced.join(" and ")), noted);
  }
  if (unanswered !== null && switching.isTest) await awaitLateShot(switching, unanswered);
  await wish(false);
  throw new Error(
    `no device has shown ${node} to be off. An order that was accepted may still act, and the cluster may then ` +
      `switch it on again. If you have seen that it is off, run: leasehold fence confirm ${node}`,
  );
}

/** A machine that boots before the cluster has its proof would be switched off again. */
export async function awaitTakeover(switching: Switching): Promise<void> {
  const { parts, node, report } = switching;
  const { ledger, timing } = parts.replica;
  const shot = Math.max(0, ...(ledger.document?.devices ?? []).map(({ bound }) => bound));
  // The survivor of a pair may have the last of four turns (R11).
  const ms = TAKEOVER_MS + 4 * (shot + 2 * timing.ttl);
  const wrong = () => parts.fencing.noteIfRanOn(node);
  const isMoot = () => wrong().length > 0 || switching.withdrawal?.aborted === true;
  const isOver = await within(parts, ms, () => !isAwaited(parts, node) || isMoot());
  if (wrong().length > 0)
    await takeBack(
      switching,
      wrong(),
      describeMiss(node, wrong().map(describeOutlet).join(" and "), true, ""),
    );
  if (!isOver)
    report("wanted", `the cluster has not taken over from ${node} yet; \`leasehold status\` says why`);
}

/** Nothing else obtains a proof about a node that has left a member active without a lease (X3). */
export async function endHoldBack(
  { parts, node, report, proposer }: Switching,
  proof: Command,
): Promise<void> {
  const { ledger } = parts.replica;
  const heldBack = () =>
    ledger.document?.groups.find(
      (spec) => holdsBack(ledger, spec, node) || freeRecordOf(ledger, spec.name)?.node === node,
    );
  if (heldBack() === undefined) return;
  const away = awayAndUntested(ledger, node);
  if (away.length > 0)
    return report(
      "wanted",
      `that is no proof: ${describeUntested(node, away)}. ` +
        `If you have seen that it is off, run: leasehold fence confirm ${node}`,
    );
  await new Promise((resolve) => propose(proposer, [proof], resolve));
  const left = heldBack();
  if (left !== undefined)
    report("wanted", `${left.name} still waits for ${node}; \`leasehold status\` says why`);
}

/** Switches all levels on, since the cluster's own shot may have used another one. */
export async function switchOn(switching: Switching): Promise<void> {
  const { parts, node, levels, cause, report } = switching;
  await keepOff(switching, false);
  let left = levels.flat();
  let trouble = "";
  // The ledger tells of a later `--off` whose call has not arrived. Without a majority it still has the earlier one.
  const isWished = (): boolean => parts.replica.ledger.shots.get(node)?.staysOff === true;
  const wasWished = isWished();
  const requireLatest = (): void => {
    switching.overruled?.throwIfAborted();
    if (switching.overruled !== undefined && isWished() && !wasWished)
      throw new Error("a later --off has overruled the order");
  };
  for (let tries = 0; tries < ON_TRIES && left.length > 0; tries++) {
    if (tries > 0) await sleep(ON_PAUSE_MS);
    requireLatest();
    const on = { node, action: "on", outlets: left, until: Number.MAX_SAFE_INTEGER } as const;
    ({ trouble } = await parts.fencing.power(on, cause));
    const read = await Promise.all(left.map((outlet) => inspectHere(parts, outlet)));
    left = left.filter((_, i) => read[i]?.status !== "on");
  }
  requireLatest();
  if (left.length > 0)
    throw new Error(
      `${left.map(describeOutlet).join(" and ")} did not read as on${trouble && ` (${trouble})`}; ` +
        `try again with: leasehold fence ${node} --on`,
    );
  report("started", `${levels.flat().map(describeOutlet).join(" and ")} read as on`);
}
