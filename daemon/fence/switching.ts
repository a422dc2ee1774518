/**
 * Switches a node at an operator's request. The cluster loses the node as it would in a power cut, and obtains
 * the proof for its leases by the usual rules.
 */

import { setTimeout as sleep } from "node:timers/promises";
import type { NodeId } from "../../consensus/core/types.ts";
import { freeRecordOf, holdsBack } from "../../consensus/ledger/activemembers.ts";
import { reachOfDevice } from "../../consensus/ledger/devices.ts";
import { currentSession, nodeSpecOf } from "../../consensus/ledger/query.ts";
import {
  awayAndUntested,
  describeUntested,
  isConfirmedOff,
  promptTimeOf,
} from "../../consensus/ledger/shots.ts";
import { knownTies } from "../../consensus/ledger/ties.ts";
import type { Command, Outlet } from "../../consensus/ledger/types.ts";
import { messageOf } from "../../errors.ts";
import { BMC_START, includes } from "../../fencing/policy.ts";
import { NEVER_SEEN } from "../../fencing/types.ts";
import { propose, proposeAndWait } from "../operations/proposal.ts";
import { watchBystanders } from "./bystanders.ts";
import { clearShot, recordLate } from "./clearance.ts";
import { describeAttempts } from "./journal.ts";
import { awaitLateShot, describeLateness, type Fired, requireInTime } from "./lateshots.ts";
import { type Switching, within } from "./operator.ts";
import { describeOutlet, inspectHere, isHeard, keepsRunning, namesOf } from "./outlets.ts";
import { isAwaited } from "./unanswered.ts";

export const KEEP_OFF = "fence-keep-off";
/** An order has switched the node off, so the cluster's own shot cannot find it on (R8). */
export const SEEN_OFF = "fence-seen-off";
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

const confirmationOf = ({ parts, node }: Pick<Switching, "parts" | "node">) =>
  parts.replica.ledger.stops.findLast((each) => each.node === node && each.kind === "operator");

/** Call it when an order begins. The ledger also tells of a later `--off` whose call has not arrived. */
export function watchLaterOrders(
  about: Pick<Switching, "parts" | "node">,
  overruled?: AbortSignal,
): () => void {
  const confirmed = confirmationOf(about)?.index;
  // A successor's shot inherits the wish, so only one that appears anew is a later order's.
  let wasWished = true;
  return () => {
    overruled?.throwIfAborted();
    const isWished = about.parts.replica.ledger.shots.get(about.node)?.staysOff === true;
    if (overruled !== undefined && isWished && !wasWished)
      throw new Error("a later --off has overruled the order");
    wasWished = isWished;
    if ((confirmationOf(about)?.index ?? confirmed) !== confirmed)
      throw new Error(
        `${about.node} was confirmed as off meanwhile, and gets no power; ` +
          `to give it some: leasehold fence ${about.node} --on`,
      );
  };
}

/** Ends the wish on record as soon as a majority can commit that, unless a later one has come. */
async function endWish(switching: Switching): Promise<void> {
  const { parts, node, proposer } = switching;
  const wish = (): string | null => {
    const shot = parts.replica.ledger.shots.get(node);
    return shot?.staysOff ? `${shot.index} ${confirmationOf(switching)?.index}` : null;
  };
  const first = wish();
  do {
    if (parts.replica.leader !== null)
      await proposeAndWait(proposer, [{ type: "may-switch-on", node }], RECORD_MS);
    if (wish() === first) await sleep(READ_PAUSE_MS, undefined, { ref: false });
  } while (wish() === first && !parts.fencing.isKeptOff(node));
}

/**
 * Whichever node fences `node` next would switch it on again, so each is told not to. Unless the wish `lasts`, it ends
 * with this daemon.
 */
async function keepOff(switching: Switching, keep: boolean, lasts = false): Promise<void> {
  const { parts, node, staysOff } = switching;
  const others = namesOf(parts).filter((name) => name !== node && isHeard(parts, name));
  const told = Promise.allSettled(
    others.map((name) =>
      parts.calls?.ask(name, KEEP_OFF, { node, keep, returns: !lasts, isPending: staysOff && !lasts }),
    ),
  );
  if (!keep && parts.replica.ledger.shots.get(node)?.staysOff === true)
    await Promise.race([endWish(switching), sleep(RECORD_MS)]);
  await told;
}

/** Agents send no "off" to an outlet that still reads as off, and the machine would then boot (F9). */
async function awaitPowerOn({ parts, node, levels, cause, report, withdrawal }: Switching): Promise<void> {
  const reach = promptTimeOf(parts.replica.ledger, node);
  const others = namesOf(parts).filter((name) => name !== node && isHeard(parts, name));
  const asked = others.map((name) =>
    parts.calls?.ask(name, OVERRULE_ON, { node, by: cause.by }).catch(() => isHeard(parts, name)),
  );
  if (!(await Promise.all(asked)).includes(true) || isHeard(parts, node)) return;
  report("wanted", `${node} may have just been switched on; waiting until it reads as on`);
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

function describeMiss(node: NodeId, where: string, isRunning: boolean, hit: string): string {
  if (!isRunning) return `${hit} fell silent while ${where} was off, so that may not feed ${node} alone`;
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
): Promise<never> {
  const { node, report } = switching;
  await switchOn({ ...switching, levels: [outlets], requireLatest: undefined }).catch(({ message }: Error) =>
    report("wanted", message),
  );
  await noted;
  throw new Error(
    `${why}. Check its power in the document now. The outlet is not used until ` +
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
  // An order that fails must end neither an earlier one's wish nor that of a confirmation (F9).
  const wasWished = ledger.shots.get(node)?.staysOff === true || parts.fencing.isKeptOff(node);
  const wish = async (keep: boolean): Promise<void> => {
    if (!wasWished && (keep || !isConfirmedOff(parts.replica.ledger, node))) await keepOff(switching, keep);
  };
  const isWrong = (outlet: Outlet): boolean => parts.fencing.findings.of(node, outlet) === "wrong";
  const [first] = levels.flat();
  if (!switching.isTest && first !== undefined && levels.flat().every(isWrong))
    throw new Error(
      `nothing was switched: ${parts.fencing.findings.describe(node, first, "wrong")}. ` +
        `If you have seen that it is off: leasehold fence confirm ${node}`,
    );
  await wish(true);
  if (switching.staysOff) await awaitPowerOn(switching);
  let unanswered: Fired | null = null;
  /** What has got an order and was not read as off. */
  const unswitched: Outlet[] = [];
  /** What a level that has failed has left off. A test switches all on by itself. */
  let leftOff: Outlet[] = [];
  const andLeftOff = (outlets: readonly Outlet[]) => [
    ...outlets,
    ...leftOff.filter((each) => !includes(outlets, each)),
  ];
  const fail = async (why: string, advice = ""): Promise<never> => {
    // The operator is told that those outlets stay off, and may go to the machine.
    const keepsWish = switching.staysOff && !switching.isTest && leftOff.length > 0 && !isHeard(parts, node);
    await (keepsWish ? keepOff(switching, true, true) : wish(false));
    if (switching.isTest) throw new Error(why);
    const isWished = wasWished || isConfirmedOff(parts.replica.ledger, node);
    const getsPower = !isWished && (!switching.staysOff || isHeard(parts, node));
    // A BMC that shares its machine's port may be deaf for a while after the cut.
    const owed = getsPower && !isHeard(parts, node) ? andLeftOff(unswitched) : leftOff;
    const back = getsPower && owed.length > 0 ? await giveBack(switching, owed) : [];
    const say = (outlets: readonly Outlet[], state: string): string =>
      outlets.length === 0 ? "" : `. ${outlets.map(describeOutlet).join(" and ")} ${state}`;
    const rest = owed.filter((each) => !includes(back, each));
    const until = `off until: leasehold fence ${node} --on`;
    throw new Error(
      why +
        (back.length > 0 || isHeard(parts, node) ? "" : advice) +
        say(
          back.filter((each) => includes(leftOff, each)),
          "has its power back",
        ) +
        say(
          back.filter((each) => !includes(leftOff, each)),
          `reads as on now; if it goes off later, run: leasehold fence ${node} --on`,
        ) +
        say(rest, rest.every((each) => includes(leftOff, each)) ? `stays ${until}` : `may stay ${until}`),
    );
  };
  for (const outlets of levels) {
    const where = outlets.map(describeOutlet).join(" and ");
    report("wanted", `switching ${node} off by ${where}`);
    const others = namesOf(parts).filter((name) => name !== node && isHeard(parts, name));
    const silencedWithin = await watchBystanders(switching, outlets, others);
    const { attempts, askedAt, trouble, firedAt, before } = await fire(switching, outlets).catch(
      (error: unknown) => fail(messageOf(error)),
    );
    const result = describeAttempts(attempts) || "the journal of shots cannot be written";
    if (askedAt === null) {
      report("wanted", trouble === "" ? result : `${result} (${trouble})`);
      if (attempts.some(({ status }) => status === "on")) unanswered = { outlets, firedAt };
      // One of two outlets may have obeyed, and be another node's.
      const readOff = attempts.filter(({ status }) => status === "off");
      unswitched.push(
        ...outlets.filter((outlet) => includes(attempts, outlet) && !includes(readOff, outlet)),
      );
      const obeyed = [...readOff, ...attempts.filter(({ action, accepted }) => action === "off" && accepted)];
      const cut = outlets.filter((outlet) => includes(obeyed, outlet));
      leftOff = andLeftOff(cut.filter((outlet) => includes(readOff, outlet)));
      if (cut.length === 0) continue;
      await sleep(2 * parts.replica.timing.suspectAfter);
      const hit = (await silencedWithin(BYSTANDER_MS)).join(" and ");
      if (hit === "") continue;
      const why = describeMiss(node, cut.map(describeOutlet).join(" and "), false, hit);
      return await takeBack(
        switching,
        andLeftOff(cut),
        why,
        parts.fencing.findings.note(node, cut, "wrong", document),
      );
    }
    const [isRunning] = await Promise.all([
      keepsRunning(parts, node),
      sleep(2 * parts.replica.timing.suspectAfter),
    ]);
    const silenced = await silencedWithin(isRunning ? 0 : BYSTANDER_MS);
    if (!isRunning && silenced.length === 0) {
      report("stopped", `${result}, and ${node} is silent`);
      if (!switching.isTest)
        void Promise.allSettled(others.map((name) => parts.calls?.ask(name, SEEN_OFF, { node })));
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
    await takeBack(
      switching,
      andLeftOff(outlets),
      describeMiss(node, where, isRunning, silenced.join(" and ")),
      noted,
    );
  }
  if (unanswered !== null && switching.isTest) await awaitLateShot(switching, unanswered);
  if (switching.isTest) await parts.fencing.findings.note(node, unswitched, "failed", document);
  return await fail(
    `no device has shown ${node} to be off. An order that was accepted may still act, and the cluster may then ` +
      "switch it on again",
    `. If you have seen that it is off, run: leasehold fence confirm ${node}`,
  );
}

/** Returns those of the outlets that are on afterwards. */
async function giveBack(switching: Switching, outlets: readonly Outlet[]): Promise<readonly Outlet[]> {
  try {
    await switchOn({ ...switching, levels: [outlets] });
    return outlets;
  } catch {
    if (outlets.length === 1) return [];
    const read = await Promise.all(outlets.map((outlet) => inspectHere(switching.parts, outlet)));
    return outlets.filter((_, i) => read[i]?.status === "on");
  }
}

/** A machine that boots before the cluster has its proof would be switched off again. */
export async function awaitTakeover(switching: Switching): Promise<void> {
  const { parts, node, report } = switching;
  const { ledger, timing } = parts.replica;
  const shot = Math.max(0, ...(ledger.document?.devices ?? []).map(reachOfDevice));
  // The survivor of a pair may have the last of four turns (R11).
  const ms = TAKEOVER_MS + 4 * (shot + 2 * timing.ttl);
  const wrong = () => parts.fencing.noteIfRanOn(node);
  const isMoot = () => wrong().length > 0 || switching.withdrawal?.aborted === true;
  const isDone = () => !isAwaited(parts, node) || isMoot();
  if (!(await within(parts, ms / 10, isDone)))
    report("wanted", `waiting up to ${Math.ceil(ms / 1000)} s for the cluster to take over from ${node}`);
  const isOver = await within(parts, ms - ms / 10, isDone);
  if (wrong().length > 0)
    await takeBack(
      switching,
      wrong(),
      describeMiss(node, wrong().map(describeOutlet).join(" and "), true, ""),
    );
  if (!isOver)
    report("wanted", `the cluster has not taken over from ${node} yet; \`leasehold status\` says why`);
}

/** Nothing else obtains a proof about a node that has left a member active without a lease (X3, X12). */
export async function endHoldBack(
  { parts, node, report, proposer }: Switching,
  proof: Command,
): Promise<void> {
  const { ledger } = parts.replica;
  const heldBack = () =>
    ledger.document?.groups.find(
      (spec) =>
        holdsBack(ledger, spec, node) ||
        freeRecordOf(ledger, spec.name)?.node === node ||
        knownTies(ledger).some((tie) => tie.node === node && tie.groups.includes(spec.name)),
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
  const { requireLatest = () => {} } = switching;
  requireLatest();
  await keepOff(switching, false);
  let left = levels.flat();
  let trouble = "";
  let isUnanswered = false;
  const attempt = async (): Promise<void> => {
    requireLatest();
    const order = { node, action: "on", outlets: left, until: Number.MAX_SAFE_INTEGER } as const;
    ({ trouble } = await parts.fencing.power({ ...order, isForced: switching.isSeenOff === true }, cause));
    await look();
  };
  const look = async (): Promise<void> => {
    const read = await Promise.all(left.map((outlet) => inspectHere(parts, outlet)));
    isUnanswered = read.every(({ status }) => status !== "off");
    const on = left.filter((_, i) => read[i]?.status === "on");
    // A query may have found one of two supplies off meanwhile (F10).
    void parts.fencing.findings.note(node, on, "on");
    left = left.filter((outlet) => !on.includes(outlet));
    requireLatest();
  };
  for (let tries = 0; tries < ON_TRIES && left.length > 0; tries++) {
    if (tries > 0) await sleep(ON_PAUSE_MS);
    await attempt();
  }
  // A switch may delay its outlets, and another order could begin that delay anew.
  const end = parts.now() + promptTimeOf(parts.replica.ledger, node);
  while (
    left.length > 0 &&
    !isUnanswered &&
    trouble === "" &&
    parts.now() < end &&
    !switching.withdrawal?.aborted
  ) {
    await sleep(ON_PAUSE_MS);
    await look();
  }
  // A BMC loses its power with the outlets of another level, or refuses "on" while its machine powers down.
  const mayBeStarting = (): boolean =>
    left.length > 0 &&
    (isUnanswered
      ? levels.some((level) => level.every((outlet) => !left.includes(outlet)))
      : switching.followsOff === true && trouble !== "");
  const failure = (): string =>
    `${left.map(describeOutlet).join(" and ")} did not read as on${trouble && ` (${trouble})`}`;
  if (mayBeStarting() && !isHeard(parts, node)) {
    report("wanted", `${failure()}; if it only needs time, it has ${BMC_START.lasts / 60_000} minutes`);
    const isMoot = (): boolean => isHeard(parts, node) || switching.withdrawal?.aborted === true;
    const end = parts.now() + BMC_START.lasts;
    switching.setIdle?.(true);
    try {
      while (left.length > 0 && parts.now() < end && !(await within(parts, BMC_START.pause, isMoot)))
        await attempt();
    } finally {
      switching.setIdle?.(false);
    }
    if (switching.withdrawal?.aborted) throw new Error(`another order for ${node} has ended this one`);
  }
  if (left.length === 0) report("started", `${levels.flat().map(describeOutlet).join(" and ")} read as on`);
  else if (mayBeStarting() && isHeard(parts, node)) report("started", `${node} runs, although ${failure()}`);
  else throw new Error(`${failure()}; try again with: leasehold fence ${node} --on`);
}
