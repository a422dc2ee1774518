/** What an operator's shot needs before it is fired: voters to spare, a record, or this node's turn (F8, R11). */

import { setTimeout as sleep } from "node:timers/promises";
import type { Millis, NodeId } from "../../consensus/core/types.ts";
import { hasEnded } from "../../consensus/ledger/keys.ts";
import { currentSession, nodeSpecOf } from "../../consensus/ledger/query.ts";
import {
  describeInTheWay,
  describeUntested,
  lostBesidePair,
  reachOf,
  SHOTS_FROM,
} from "../../consensus/ledger/shots.ts";
import { groupName, type Outlet } from "../../consensus/ledger/types.ts";
import { type Announcement, announce, isOnRecord } from "../../fencing/announcement.ts";
import { strictMajority } from "../../fencing/arbitration.ts";
import { proposeAndWait } from "../operations/proposal.ts";
import type { NodeParts } from "../parts.ts";
import { diskOf } from "../status/disk.ts";
import { streamFailureOf } from "../status/peerstreams.ts";
import type { Switching } from "./operator.ts";
import { allOrders, askOrders } from "./otherorders.ts";
import { inspectHere, isHeard, namesOf } from "./outlets.ts";
import { HOLD_FIRE } from "./unrecorded.ts";

const POLL_MS = 100;
/** An off command that could not be journalled within this time is not sent. */
const JOURNAL_MS = 10_000;
/** How long a shot waits for its record, beyond the time of an earlier shot that is in its way. */
const RECORD_MS = 8000;

/** Whether the cluster can still decide when the node has gone. The `silent` ones do not count. */
export function canSpare(
  { parts, node }: Pick<Switching, "parts" | "node">,
  silent: readonly NodeId[] = [],
): boolean {
  const { replica } = parts;
  const { peer, phase, eligible, pingQuorum } = replica.arbitration;
  if (isLeaving(parts, parts.self)) return false;
  if (peer === node && phase === "together" && eligible.ok && pingQuorum.ok) return true;
  const remains = (name: NodeId): boolean => name !== node && !silent.includes(name) && counts(parts, name);
  return replica.configurations.every(
    ({ voters }) => voters.filter(remains).length >= strictMajority(voters.length),
  );
}

const isLeaving = ({ replica }: NodeParts, name: NodeId): boolean =>
  currentSession(replica.ledger, name)?.ready?.leaving === true;

const counts = (parts: NodeParts, name: NodeId): boolean =>
  isHeard(parts, name) &&
  !isLeaving(parts, name) &&
  diskOf(parts, name) === "certified" &&
  streamFailureOf(parts, name) === null;

function describeNeeded({ parts, node }: Switching): string {
  const voters = parts.replica.configurations.at(-1)?.voters ?? [];
  const absent = voters.filter((name) => name !== node && !counts(parts, name));
  const why =
    absent.length === 0
      ? ", or cannot decide now"
      : ` while it cannot count on ${absent.join(" and ")}. If that has just returned, try again`;
  return `the cluster could decide nothing without ${node}${why}`;
}

function requireWanted({ parts, key, withdrawal, objection }: Switching): void {
  withdrawal?.throwIfAborted();
  if (hasEnded(parts.replica.ledger, key)) throw new Error("this key is revoked");
  const why = objection?.() ?? null;
  if (why !== null) throw new Error(why);
}

/** Whether this node of a pair is solo, or could go solo (R7). */
function canDecideAlone({ replica: { arbitration } }: NodeParts): boolean {
  const { peer, phase, eligible } = arbitration;
  return peer !== null && (phase === "alone" || (phase !== "waiting" && eligible.ok));
}

/** A node that lags may have missed the key's revocation. Only a record of the shot shows that the key counts (K5). */
export const needsRecord = ({ parts, key }: Pick<Switching, "parts" | "key">): boolean =>
  key !== undefined && !canDecideAlone(parts);

export const remedyFor = (order: Pick<Switching, "parts" | "key">): string =>
  needsRecord(order) ? "run this with --force as root on a node, without a key" : "add --force";

/** Below level 4 there is no record. Any entry brings this node's ledger up to date, also one that changes nothing. */
async function catchUp({ parts, proposer }: Pick<Switching, "parts" | "proposer">): Promise<boolean> {
  const nothing = { type: "forgive", group: groupName("no group"), node: parts.self } as const;
  return (await proposeAndWait(proposer, [nothing], RECORD_MS)).ok;
}

const NO_RECORD = "no majority can confirm that this key still counts";

/** Why a key may not confirm that a node is off, or null. A confirmation acts here before it is recorded (K5). */
export async function whyKeyCannotConfirm(
  order: Pick<Switching, "parts" | "proposer" | "key">,
): Promise<string | null> {
  if (needsRecord(order) && !(await catchUp(order)))
    return `${NO_RECORD}; try again, or run this as root on a node, without a key`;
  return hasEnded(order.parts.replica.ledger, order.key) ? "This key is revoked." : null;
}

/** Why this node of a pair may not fire at its silent peer, or null. */
function whyNotAlone(switching: Switching): string | null {
  if (needsRecord(switching)) return NO_RECORD;
  const { parts, node } = switching;
  const { peer, phase, pingQuorum } = parts.replica.arbitration;
  if (peer !== node || phase === "alone" || (canDecideAlone(parts) && pingQuorum.ok)) return null;
  return `${node} may be serving, and ${parts.self} could not take over from it`;
}

/** If this node went off during its order, nobody could tell of that order, or complete a reboot (F3). */
async function outliveOwnShot(switching: Switching): Promise<void> {
  const { replica, self, now } = switching.parts;
  const shot = replica.ledger.shots.get(self);
  if (shot === undefined) return;
  switching.report("wanted", `a shot at ${self} may be on its way; waiting until that is over`);
  for (const end = now() + shot.lasts + RECORD_MS; replica.ledger.shots.has(self) && now() < end;) {
    requireWanted(switching);
    await sleep(POLL_MS);
  }
}

/** Resolves with the latest start of the off order. Throws if the shot could leave a majority off. */
export async function clearShot(order: Switching, outlets: readonly Outlet[]): Promise<Millis> {
  const isDoubted = needsRecord(order);
  const switching = isDoubted ? { ...order, force: false } : order;
  const { parts, node, report } = switching;
  const { replica, now } = parts;
  const look = () => replica.turnAgainst(node, now());
  let turn = look();
  if (turn?.mine === false) report("wanted", `${node} may be firing too; waiting for this node's turn`);
  for (; turn?.mine === false; turn = look()) {
    requireWanted(switching);
    await sleep(Math.min(POLL_MS, turn.at - now()));
  }
  if (turn === null && !switching.force) await outliveOwnShot(switching);
  const cleared =
    turn === null ? await awaitRecord(switching) : (whyNotAlone(switching) ?? turn.doubt ?? turn.at);
  requireWanted(switching);
  if (typeof cleared === "number") return cleared;
  if (switching.force) return now() + JOURNAL_MS;
  // An order for a machine without power changes nothing.
  const read = await Promise.all(outlets.map((outlet) => inspectHere(parts, outlet)));
  if (read.every(({ status }) => status === "off")) return now() + JOURNAL_MS;
  const override = switching.isTest
    ? ""
    : `. If it must go off even if that leaves most machines off, ${remedyFor(order)}`;
  throw new Error(
    `${node} is not switched off: ${cleared}. \`leasehold status\` shows the voters${override}`,
  );
}

/** A shot that goes without a record gets one as soon as a majority can commit it, while it is still wanted. */
export async function recordLate({ parts, node, proposer, staysOff }: Switching): Promise<void> {
  const { replica, fencing, self: by } = parts;
  const { recordOf, newId, reachOf } = replica.shotFacts();
  const lasts = JOURNAL_MS + reachOf(node);
  const command = { type: "shot", node, by, id: newId(), lasts, staysOff, forced: true } as const;
  const isMissing = (): boolean => recordOf(node) === undefined || (staysOff && !recordOf(node)?.staysOff);
  while (replica.ledger.level >= SHOTS_FROM && isMissing() && fencing.isKeptOff(node)) {
    if (nodeSpecOf(replica.ledger, node) === null) return;
    if (replica.leader !== null) await proposeAndWait(proposer, [command], RECORD_MS);
    await sleep(POLL_MS, undefined, { ref: false });
  }
}

/** Why the cluster cannot do without the node now, or null. */
function whyNeeded(switching: Switching): string | null {
  const { parts, node, force, isTest } = switching;
  const { ledger, arbitration } = parts.replica;
  if (force) return null;
  if (!canSpare(switching)) return describeNeeded(switching);
  // The survivor would take no proof from the shot (F3).
  const away = arbitration.peer === node && !isTest ? lostBesidePair(ledger, node) : [];
  return away.length > 0 ? describeUntested(node, away) : null;
}

/** Without records, each request is noted before it asks for the others. So of any two, one sees the other. */
async function whyCrossing(switching: Switching): Promise<string | null> {
  const { parts, node } = switching;
  const { orders: all, silent } = await askOrders(parts);
  if (silent.length > 0)
    return `${silent.join(" and ")} may be switching a node off too, and does not answer`;
  const orders = all.filter((each) => each.isRequested || each.mayLand);
  // Such a node may not know yet that the cluster has had cause to fire at it.
  const { ledger } = parts.replica;
  const returning = [...ledger.ended.keys()].filter(
    (name) => name !== parts.self && currentSession(ledger, name) === null,
  );
  const others = [...new Set([...orders.map((each) => each.node), ...returning])].filter(
    (each) => each !== node,
  );
  const isSurvivorShot = parts.replica.arbitration.peer === node && others.includes(parts.self);
  if (others.length === 0) return whyNeeded(switching);
  return isSurvivorShot || !canSpare(switching, others) ? describeInTheWay(node, others) : null;
}

/** Resolves with the latest start of the off order, or with why there is none. */
async function awaitRecord(switching: Switching): Promise<Millis | string> {
  const { parts, node, proposer, report, staysOff, force } = switching;
  const { replica, now, self } = parts;
  const { ledger } = replica;
  // The survivor of a pair decides alone, and a silent peer that could fire has been given its turn.
  if (!canSpare(switching) && replica.arbitration.peer === node && !isHeard(parts, node))
    return whyNotAlone(switching) ?? now() + JOURNAL_MS;
  const needed = whyNeeded(switching);
  if (needed !== null) return needed;
  if (ledger.level < SHOTS_FROM) {
    if (needsRecord(switching) && (switching.parts.replica.leader === null || !(await catchUp(switching))))
      return NO_RECORD;
    // The note of an order that is refused would hold other shots back.
    const crossing = force ? null : await whyCrossing(switching);
    if (crossing !== null) return crossing;
    const until = now() + JOURNAL_MS;
    const lasts = JOURNAL_MS + reachOf(ledger, node);
    const told = namesOf(parts).filter((name) => isHeard(parts, name));
    await Promise.allSettled(told.map((name) => parts.calls?.ask(name, HOLD_FIRE, { lasts, target: node })));
    return (await whyCrossing(switching)) ?? until;
  }
  const facts = replica.shotFacts();
  // An order from before the raise of the level has no record.
  const unrecorded = (await allOrders(parts)).flatMap(({ node: other, mayLand }) =>
    mayLand && other !== node && facts.recordOf(other) === undefined ? other : [],
  );
  if (unrecorded.length > 0 && (unrecorded.includes(self) || !canSpare(switching, unrecorded)))
    return describeInTheWay(node, [...new Set(unrecorded)]);
  const inTheWay = (): string | null => {
    const others = facts.inTheWay(node);
    return others.length === 0 ? null : describeInTheWay(node, others);
  };
  const first = inTheWay();
  if (first !== null && force) return first;
  if (first !== null) report("wanted", `waiting, because ${first}`);
  const earlier = facts.inTheWay(node).map((other) => facts.recordOf(other)?.lasts ?? 0);
  const end = now() + RECORD_MS + Math.max(0, ...earlier);
  let announced: Announcement | null = null;
  while (now() < end) {
    requireWanted(switching);
    const before: Announcement | null = announced;
    announced = announce(before, node, facts, now(), staysOff);
    if (announced === null || announced === before) await sleep(POLL_MS);
    else await proposeAndWait(proposer, [announced.command], announced.window);
    // Another voter may have gone meanwhile.
    const neededNow = whyNeeded(switching);
    if (neededNow !== null) return neededNow;
    if (announced !== null && isOnRecord(announced, facts, now())) return announced.until;
  }
  return inTheWay() ?? `no majority has recorded the shot, and another may be on its way to ${self}`;
}
