/** What follows a shot when its order has long ended: a target that runs on (F10), or that was left off (F9). */

import { setTimeout as sleep } from "node:timers/promises";
import type { LogIndex, Millis, NodeId } from "../../consensus/core/types.ts";
import { switchesOn } from "../../consensus/ledger/fencepolicy.ts";
import { currentSession, nodeSpecOf } from "../../consensus/ledger/query.ts";
import { awayAndUntested, isConfirmedOff, reachOf, SHOTS_FROM } from "../../consensus/ledger/shots.ts";
import type { Command, FenceAttempt, NodeSpec } from "../../consensus/ledger/types.ts";
import { newestOf } from "../../consensus/sessions/liveness.ts";
import { BMC_START } from "../../fencing/policy.ts";
import { COMMIT_PATIENCE_MS } from "../../fencing/succession.ts";
import type { NodeParts } from "../parts.ts";
import type { Move } from "../storage/copies.ts";
import { LANDING_MS, leftOff, RECALL_MS, yetToGoOff } from "./journal.ts";
import { watchLeftTies } from "./leftties.ts";
import { isHeard, keepsRunning } from "./outlets.ts";
import { holdOverdueShots } from "./overdue.ts";
import { watchOwnOutlets } from "./ownoutlets.ts";
import { shareFindings } from "./peerfindings.ts";
import { reportSpentShots } from "./spentshots.ts";
import { restoreSupplies } from "./supplies.ts";
import { endPassesAfterFall, noteFatalShots, outliveEarlierOrders } from "./unfinished.ts";

const LOOK_MS = 1000;
const SUPPLIES_MS = 5000;

/** The levels that were read as off by a shot that the node's present incarnation has outlived. */
function outlivedLevels({ replica, fencing }: NodeParts, { name, power = [] }: NodeSpec) {
  const incarnation = newestOf(replica.liveness, name);
  const shots = [...replica.ledger.stops, ...fencing.readAsOff.values()].filter(
    (shot) => shot.node === name && shot.incarnation === incarnation,
  );
  const shows = (attempts: readonly FenceAttempt[], device: string, outlet: string): boolean =>
    attempts.some((each) => each.device === device && each.outlet === outlet && each.status === "off");
  return power.filter((level) =>
    shots.some(({ attempts }) => level.every(({ device, outlet }) => shows(attempts, device, outlet))),
  );
}

export async function noteOutlivedShots(parts: NodeParts): Promise<void> {
  const { findings, requested } = parts.fencing;
  for (const spec of parts.replica.ledger.document?.nodes ?? []) {
    const { name } = spec;
    parts.fencing.noteIfRanOn(name);
    if (name === parts.self || requested.has(name) || !isHeard(parts, name)) continue;
    const unnoted = () =>
      outlivedLevels(parts, spec)
        .flat()
        .filter((outlet) => findings.of(name, outlet) !== "wrong");
    if (unnoted().length === 0 || !(await keepsRunning(parts, name))) continue;
    parts.log.warn(
      { node: name },
      `${name} has outlived a shot that was read as off, so its outlets are wrong`,
    );
    await findings.note(name, unnoted(), "wrong");
  }
}

/** Outlets that are still those of the previous machine would give a false proof. */
export async function noteMove({ self, replica, fencing }: NodeParts, move: Move): Promise<void> {
  await fencing.findings.note(self, nodeSpecOf(replica.ledger, self)?.power?.flat() ?? [], "wrong");
  await move.forget();
}

/** Switches on what this node has shot, or noted as shot. Resolves with whether nothing is left to do. */
export async function recallByJournal(parts: NodeParts, only?: NodeId): Promise<boolean> {
  const { replica, fencing } = parts;
  const { document } = replica.ledger;
  if (!switchesOn(document) || document?.arbitration?.switchOn === false) return true;
  // The ledger's record of a single node lasts until that is back, or an operator wants it off.
  const since = only === undefined ? parts.wallClock() - RECALL_MS : Number.NEGATIVE_INFINITY;
  const shot = await leftOff(fencing.journal, since);
  const pending = await yetToGoOff(fencing.journal, parts.wallClock() - LANDING_MS);
  let isDone = pending.size === 0;
  for (const { name: node, voter, power = [] } of document?.nodes ?? []) {
    const isOwed = shot.has(node) || pending.has(node) || fencing.deserted.get(node)?.();
    if (!(only === undefined ? voter : node === only) || isHeard(parts, node) || !isOwed) continue;
    // An operator may have spoken while the journal was read.
    if (only !== undefined && replica.ledger.shots.get(node)?.staysOff) continue;
    // A request that is under way does it itself. A shot may land after an early "on".
    if (fencing.requested.has(node) || fencing.unrecorded.mayLandOn(node)) {
      isDone = false;
      continue;
    }
    const on = { node, action: "on", outlets: power.flat(), until: Number.MAX_SAFE_INTEGER } as const;
    isDone = (await fencing.power(on)).attempts.every(({ accepted }) => accepted) && isDone;
  }
  return isDone;
}

/**
 * A target that this node has left off may bar the shot at a lost holder (F3, F9). Call it while there is a majority.
 * `dueAt` has the time for each such record, by its index.
 */
export async function recallForOrphans(parts: NodeParts, dueAt: Map<LogIndex, Millis>): Promise<void> {
  const { ledger } = parts.replica;
  if (ledger.shots.size === 0) return dueAt.clear();
  for (const [node, { by, staysOff, lasts, index }] of ledger.shots) {
    if (by !== parts.self || staysOff) continue;
    const due = dueAt.get(index);
    if (due !== undefined && parts.now() < due) continue;
    dueAt.set(index, parts.now() + Math.max(COMMIT_PATIENCE_MS, lasts));
    const lost = [...ledger.leases.values()].flatMap(({ state, holder }) =>
      state === "orphaned" && holder ? holder.node : [],
    );
    // An "on" would spoil the reading that proves a holder off.
    const mayBeProven = lost.includes(node) && awayAndUntested(ledger, node).length === 0;
    const isInTheWay = !mayBeProven && lost.some((each) => awayAndUntested(ledger, each).includes(node));
    if (due !== undefined && isInTheWay) await recallByJournal(parts, node);
  }
}

/**
 * An earlier daemon may have ended between its proof and its "on" (F9). Call it while there is a majority. `owed` has
 * what the journal showed as left off at `startedAt`, and loses the nodes for which nothing is left to do.
 */
export async function finishEarlierShots(
  parts: NodeParts,
  owed: Set<string>,
  startedAt: Millis,
): Promise<void> {
  const { self, replica, fencing } = parts;
  for (const { name: node } of owed.size === 0 ? [] : (replica.ledger.document?.nodes ?? [])) {
    const { ledger } = replica;
    // A second "off" may be on its way.
    if (!owed.has(node) || parts.now() < startedAt + reachOf(ledger, node)) continue;
    const proof = ledger.stops.findLast((each) => each.node === node);
    const isOwed =
      // Below that level, this node may have missed an operator's wish.
      ledger.level >= SHOTS_FROM &&
      proof?.kind === "fenced" &&
      proof.by === self &&
      proof.incarnation >= (ledger.ended.get(node)?.incarnation ?? 0) &&
      !fencing.readAsOff.has(node) &&
      !fencing.isKeptOff(node) &&
      !isConfirmedOff(ledger, node);
    if (!isOwed || (await recallByJournal(parts, node)) || parts.now() > startedAt + BMC_START.lasts)
      owed.delete(node);
  }
}

/** Whether an operator wants this machine off by an order from before its boot (F9). `openedAt`: its first session. */
export function hasReturned({ replica, self, isFirstOfBoot }: NodeParts, openedAt: LogIndex): boolean {
  const shot = replica.ledger.shots.get(self);
  return isFirstOfBoot === true && shot?.staysOff === true && shot.index < openedAt;
}

/** Returns the function that ends the watch. */
export function watchAftermath(parts: NodeParts, propose: (command: Command) => void = () => {}): () => void {
  const { replica, now } = parts;
  let recallAt = now() + COMMIT_PATIENCE_MS;
  let shotAt = Number.NEGATIVE_INFINITY;
  let isBusy = false;
  const dueAt = new Map<LogIndex, Millis>();
  let isFirst = true;
  let [hasJudged, hasOutlived] = [false, false];
  const startedAt = now();
  let owed = new Set<string>();
  let { move } = parts;
  let openedAt: LogIndex | undefined;
  const giveUp = (error: Error): true => {
    parts.log.warn(`the journal could not be written, so the next boot may end passes: ${error.message}`);
    return true;
  };
  const look = async (): Promise<void> => {
    if (isFirst) {
      isFirst = false;
      owed = await leftOff(parts.fencing.journal, parts.wallClock() - RECALL_MS);
      await noteFatalShots(parts);
    }
    if (parts.isFirstOfBoot && now() < replica.validUntil) {
      openedAt ??= currentSession(replica.ledger, parts.self)?.openedAt;
      if (openedAt !== undefined && hasReturned(parts, openedAt))
        propose({ type: "may-switch-on", node: parts.self });
    }
    await parts.fencing.unrecorded.endOutlived((node) => isHeard(parts, node));
    await noteOutlivedShots(parts);
    if (now() < replica.validUntil && replica.leader !== null) {
      parts.fencing.findings.followDocument();
      // Only now does this node's ledger have all passes.
      if (!hasJudged) {
        hasJudged = true;
        await endPassesAfterFall(parts);
      }
      if (move) await noteMove(parts, move);
      move = null;
      parts.fencing.late.follow(replica.ledger);
      void parts.fencing.findings.record();
      void parts.fencing.readings.record();
      await recallForOrphans(parts, dueAt);
      await finishEarlierShots(parts, owed, startedAt);
      if (!hasOutlived) hasOutlived = await outliveEarlierOrders(parts, startedAt).catch(giveUp);
    }
    // A late shot of the last boot can still end the majority.
    if (now() < replica.validUntil) recallAt = now() + COMMIT_PATIENCE_MS;
    // A pair fires without a majority, and an "on" would spoil that shot's reading.
    if (parts.fencing.shotAt() > shotAt) {
      shotAt = parts.fencing.shotAt();
      recallAt = now() + COMMIT_PATIENCE_MS;
    }
    if (now() < recallAt) return;
    recallAt = now() + COMMIT_PATIENCE_MS;
    if (await recallByJournal(parts)) recallAt = Number.POSITIVE_INFINITY;
  };
  const askPeers = shareFindings(parts);
  const lookAtOwnOutlets = watchOwnOutlets(parts);
  const holdShots = holdOverdueShots(parts, propose);
  const tick = (): void => {
    holdShots();
    if (replica.ledger.document?.devices === undefined) return;
    reportSpentShots(parts);
    void askPeers();
    // On its own, because it must be through before this node's turn.
    lookAtOwnOutlets();
    if (isBusy) return;
    isBusy = true;
    look()
      .catch((error: Error) => parts.log.warn(`earlier shots could not be followed up: ${error.message}`))
      .finally(() => {
        isBusy = false;
      });
  };
  const timer = setInterval(tick, LOOK_MS).unref();
  tick();
  // On its own, because a dead device takes its whole timeout.
  const over = new AbortController();
  void (async () => {
    for (
      const [settled, seen] = [new Set<string>(), new Map()];
      !over.signal.aborted;
      await sleep(SUPPLIES_MS, null, { ref: false })
    )
      await restoreSupplies(parts, parts.wallClock() - RECALL_MS, settled, seen).catch((error: Error) =>
        parts.log.warn(`the supplies of failed shots could not be followed up: ${error.message}`),
      );
  })();
  const endTies = watchLeftTies(parts, propose);
  return () => {
    clearInterval(timer);
    endTies();
    over.abort();
  };
}
