/** The previous process's part of a restart: it measures, plans, moves and announces, and hands over (H2 to H5). */

import type { Logger } from "pino";
import type { NodeFile } from "../../configuration/node.ts";
import type { Millis, NodeId } from "../../consensus/core/types.ts";
import { SHOTS_FROM } from "../../consensus/ledger/shots.ts";
import { type GroupName, groupName, type Ledger } from "../../consensus/ledger/types.ts";
import type { Replica } from "../../consensus/replica.ts";
import { heardByMajority } from "../../consensus/sessions/suspicion.ts";
import { PAIR_HANDOVER_FROM } from "../../fencing/pair-handover.ts";
import { bootNow } from "../../network/kernel/clock.ts";
import { groupWithFailure, isCompleting } from "../../services/handover.ts";
import type { Holder } from "../../services/holder.ts";
import { isService } from "../../services/member.ts";
import { DETOUR, FAILBACK, isPinned } from "../../services/placement/place.ts";
import type { EventLoop } from "../loop.ts";
import { list } from "../operations/names.ts";
import type { Proposer } from "../operations/proposal.ts";
import { going, heldOn, undone } from "../operations/requests.ts";
import { type RestartRequest, type RestartStep, waitsForOperator } from "../operations/restart.ts";
import type { SelfFence } from "../selffence/selffence.ts";
import type { Connections } from "./connections.ts";
import { type Away, moveAll, moveBy } from "./detour.ts";
import {
  asFollower,
  expectedGap,
  expectedWithoutApi,
  foreignShare,
  type Listing,
  sizeOf,
  typicalOf,
} from "./estimate.ts";
import { awaitCompletion, awaitOperations, changed, watchForLapse, yieldLeadership } from "./handover.ts";
import { hazardOf } from "./hazards.ts";
import type { ReadyProcess } from "./nextprocess.ts";
import { olderShooter } from "./older-peer.ts";
import {
  dependentOn,
  describeCost,
  describeGap,
  hasCost,
  isAwaited,
  type PlannedMove,
  planRestart,
  type RestartFacts,
} from "./plan.ts";
import { checkLimits, checkRoom, sizeOfProcess, timeSync } from "./preconditions.ts";
import { listingOfOlder } from "./rehearsal.ts";
import type { Ending } from "./shutdown.ts";
import { commitSoon, LEADER_MS, type Turn } from "./turn.ts";

export interface DepartureDeps {
  readonly file: Pick<NodeFile, "data" | "runtime" | "serial">;
  readonly replica: Replica;
  readonly holder: Holder;
  readonly loop: Pick<EventLoop, "toReplica" | "onChange" | "renewedHere">;
  readonly proposer: Proposer;
  readonly selfFence?: Pick<SelfFence, "suspend" | "resume">;
  readonly tryConnections: () => Promise<Connections>;
  readonly isKeyRevoked?: (() => boolean) | undefined;
  /** The nodes that an operator's request is switching off and on from here. */
  readonly switching: ReadonlyMap<NodeId, string>;
  readonly log: Pick<Logger, "info">;
}

export interface Departure {
  /** More may join until `onLoading` is called. */
  readonly requests: readonly RestartRequest[];
  readonly steps: readonly RestartStep[];
  /** Gets the groups that are moved. */
  readonly away: Away[];
  readonly turn: Turn;
  readonly ending: Ending;
  say(step: RestartStep, level?: "info" | "warn"): void;
  /** The next process is about to read the program and the node file. */
  onLoading(): void;
  /** The requests since then. The next process restarts once more for them. */
  later(): readonly RestartRequest[];
}

export const failed = (self: NodeId, reason: string): RestartStep =>
  undone(`the restart failed, and the daemon of ${self} keeps running: ${reason}`);

const toldToStop = (self: NodeId): RestartStep =>
  undone(`the daemon of ${self} was told to stop, and does not restart`);

/** Hands over and never resolves. Resolves with the last step if this daemon keeps running. */
export async function depart(deps: DepartureDeps, departure: Departure): Promise<RestartStep> {
  const { replica, holder } = deps;
  const { ending } = departure;
  await checkRoom(deps.file);
  const services = [...holder.localGroups.values()].flatMap(({ members }) => members.filter(isService));
  await checkLimits(await sizeOfProcess("self"), services.length);
  await awaitSwitching(deps, departure);
  await takeTurn(departure);
  await awaitCompletion(() => isCompleting(holder));
  if (ending.signal.aborted) return toldToStop(replica.self);
  departure.onLoading();
  const next = await ending.prepareNext();
  if (!next.ok) return failed(replica.self, next.reason);
  try {
    const unfit = next.whyUnfit(replica.levelInLog);
    return unfit === null ? await giveWay(deps, departure, next) : failed(replica.self, unfit);
  } finally {
    next.dismiss();
    deps.selfFence?.resume();
  }
}

function isBetweenHolders({ leases }: Ledger, group: string): boolean {
  const lease = leases.get(groupName(group));
  return lease?.state === "vacant" || lease?.report?.state === "stopping";
}

const takeTurn = ({ turn, say, ending }: Departure): Promise<Millis | null> =>
  turn.take((note) => say(going("wanted", `waiting for its turn: ${note}`)), ending.signal);

/** A test of the cabling waits for a boot, which may take much longer. */
const SWITCHING_MS = 60_000;

/** The next process would not switch the machine on again. */
function whySwitching({ switching }: DepartureDeps): string | null {
  const [[node, by] = []] = switching;
  return node === undefined ? null : `${by} is switching ${node} by its fence device; restart afterwards`;
}

const WATCHDOG_STAYS =
  "the older version cannot borrow the watchdog, and the cluster has not recorded its end; " +
  "restart again when this node has a majority";

function whyForgotten(holder: Holder, { rehearsal }: ReadyProcess): string | null {
  const group = rehearsal === null ? groupWithFailure(holder) : undefined;
  if (group === undefined) return null;
  return (
    `a resource of ${group} has failed, and the older version would not restart it under its guard. ` +
    "End the maintenance first, or run `systemctl restart leaseholdd`"
  );
}

async function awaitSwitching({ loop, switching }: DepartureDeps, { say, ending }: Departure): Promise<void> {
  if (switching.size === 0) return;
  say(going("wanted", `waiting for \`leasehold fence\` to finish with ${list([...switching.keys()])}`));
  await changed(loop, SWITCHING_MS, () => switching.size === 0 || ending.signal.aborted);
}

/** Below level 4, the next process would leave the machine off (F9). */
function whyOwing(replica: Replica): string | null {
  const owed = replica.ledger.level < SHOTS_FROM ? replica.owedPower() : [];
  return owed.length === 0 ? null : `it has yet to switch ${list(owed)} on again; restart afterwards`;
}

async function awaitOwedPower({ loop, replica }: DepartureDeps, { say, ending }: Departure): Promise<void> {
  const owed = replica.owedPower();
  if (owed.length === 0) return;
  say(going("wanted", `waiting until this node has switched ${list(owed)} on again`));
  await changed(loop, SWITCHING_MS, () => replica.owedPower().length === 0 || ending.signal.aborted);
}

/** The next process could not adopt until the timers of a longer TTL have run out (N1). */
async function awaitShorterTtl({ loop, replica }: DepartureDeps, say: Departure["say"]): Promise<void> {
  // A new session goes by all timings that the ledger remembers, also for another node.
  const longest = (): Millis => Math.max(...replica.ledger.timings.map(({ ttl }) => ttl));
  const isInForce = (): boolean => longest() <= replica.timing.ttl;
  if (isInForce()) return;
  say(going("wanted", "waiting for the shorter TTL to come into force"));
  await changed(loop, longest() + LEADER_MS, isInForce);
}

async function giveWay(deps: DepartureDeps, departure: Departure, next: ReadyProcess): Promise<RestartStep> {
  const { replica, holder, loop, proposer } = deps;
  const { self } = replica;
  const { requests, steps, away, ending, say } = departure;
  const stayed = new Map<GroupName, string>();
  await awaitShorterTtl(deps, say);
  const connections = await deps.tryConnections();
  const sync = await timeSync(deps.file.data);
  const listing = next.listing ?? listingOfOlder();
  let commit = await typicalOf(() => takeTurn(departure));
  if (commit !== null && leadsOthers(replica)) commit = asFollower(commit, sync);
  for (;;) {
    await awaitOwedPower(deps, departure);
    await awaitOperations(holder, (groups) =>
      say(going("wanted", `waiting for the stop or start of ${list(groups)}`)),
    );
    // A group that has failed elsewhere may be on its way back.
    await changed(loop, LEADER_MS, () => !away.some(({ group }) => isBetweenHolders(replica.ledger, group)));
    await yieldLeadership(loop, replica, connections.blocked);
    if (ending.signal.aborted) return toldToStop(self);
    const { facts, opensAhead, gapAfterMoves } = measure(deps, { ...next, listing }, commit, {
      stayed,
      sync,
      ...connections,
    });
    const plan = planRestart(facts);
    const hazard =
      whySwitching(deps) ??
      whyOwing(replica) ??
      whyForgotten(holder, next) ??
      hazardOf(plan.moves.length === 0 ? facts : { ...facts, gap: gapAfterMoves }, plan.moves);
    if (hazard !== null) return failed(self, hazard);
    if (hasCost(plan) && requests.every(({ unattended }) => unattended))
      return waitsForOperator(self, describeCost(plan, facts));
    if (plan.moves.length > 0) {
      await moveAway(deps, departure, plan.moves, facts, stayed);
      continue;
    }
    const early = next.whyUnfit(replica.levelInLog);
    if (early !== null) return failed(self, early);
    if (next.rehearsal === null && (await deps.selfFence?.suspend()) === false)
      return failed(self, WATCHDOG_STAYS);
    // The other nodes hold their fire for a restart that is in the log (H5).
    const { requestId, by } = requests[0]!;
    const announcement = { type: "restart", node: self, requestId, by } as const;
    // A majority may have returned since the turn was asked for.
    if (!(await commitSoon(proposer, announcement)).ok && commit !== null) {
      commit = null;
      continue;
    }
    if (ending.signal.aborted) return toldToStop(self);
    // This is the last point at which the restart can be abandoned.
    const unfit = next.whyUnfit(replica.levelInLog);
    if (unfit !== null) return failed(self, unfit);
    if (hasCost(plan)) say(going("handing-over", describeCost(plan, facts)), "warn");
    say(going("handing-over", `${self} is handing over to its next daemon`));
    const stopped = plan.stops ? plan.stuck.map(({ group }) => group) : [];
    const held = facts.serves && !plan.stops ? heldOn(replica.ledger, self) : [];
    const dependent = facts.serves ? dependentOn(facts) : [];
    const hasLapsed = watchForLapse(replica);
    const unfinished = () => {
      const [lapsed, later] = [hasLapsed() ? held : [], departure.later()];
      return { requests, steps, later, away, stopped, lapsed, dependent, expected: facts.gap };
    };
    return await ending.handOver(next, { stopsFirst: plan.stops, opensAhead, unfinished });
  }
}

/** A pair's peer that is heard without a stream. A serial line delays the echoes while it carries commits (H3). */
const onLineAlone = ({ self, arbitration: { phase, peer } }: Replica, answering: readonly NodeId[]) =>
  phase === "together" && peer !== null && !answering.includes(peer) ? [{ from: self, to: peer }] : [];

const leadsOthers = ({ role, configurations }: Replica): boolean =>
  role === "leader" && configurations.some(({ voters }) => voters.length > 1);

/** `commit` is null if the cluster commits nothing. */
function measure(
  { isKeyRevoked, file, replica, holder, loop, log }: DepartureDeps,
  { loading, rehearsal, listing }: ReadyProcess & { readonly listing: Listing },
  commit: Millis | null,
  {
    stayed,
    blocked,
    answering,
    sync,
  }: Pick<RestartFacts, "stayed" | keyof Connections> & { readonly sync: Millis },
): { readonly facts: RestartFacts; readonly opensAhead: boolean; readonly gapAfterMoves: Millis } {
  const { ledger, self, session, timing, configurations, liveness, arbitration } = replica;
  const now = bootNow();
  const alive: RestartFacts["alive"] = (id) =>
    heardByMajority(liveness, configurations, id, timing.suspectAfter, now);
  const opensAhead = rehearsal !== null && !isAwaited({ ledger, self, configurations, alive });
  const election = leadsOthers(replica) ? timing.electionMax : 0;
  const size = sizeOf(ledger, self);
  const measures = {
    loading,
    rehearsal,
    opensAhead,
    election,
    commit: commit ?? 0,
    sync,
    ...size,
    listing: foreignShare(listing, size),
  };
  const gap = expectedGap(measures);
  log.info({ measures }, `the handover is expected to take ${Math.round(gap)} ms`);
  const acceptsRisk = ledger.document?.arbitration?.acceptNonTransitiveRisk === true;
  const passesEligibility = ledger.level >= PAIR_HANDOVER_FROM && !acceptsRisk;
  const facts: RestartFacts = {
    ledger,
    self,
    ttl: timing.ttl,
    suspectAfter: timing.suspectAfter,
    gap,
    apiClosed: expectedWithoutApi(gap, opensAhead),
    commits: commit !== null,
    isKeyRevoked: isKeyRevoked?.() === true,
    serves: replica.validUntil > now,
    configurations,
    alive,
    hearsPeer: arbitration.phase === "together",
    isArbitrated: arbitration.phase === "together" && arbitration.pingQuorum.ok,
    incarnation: session.incarnation,
    predecessor: holder.predecessor,
    stayed,
    blocked: [...blocked, ...(file.serial === null ? [] : onLineAlone(replica, answering))],
    answering,
    leader: replica.leader,
    shooter: rehearsal === null ? olderShooter(replica) : null,
    lostPeer:
      arbitration.phase === "apart" && arbitration.eligible.ok && !passesEligibility
        ? arbitration.peer
        : null,
    renewed: [...ledger.appLeases.values()].filter((lease) => loop.renewedHere.has(lease)),
  };
  const gapAfterMoves = expectedGap({ ...measures, groups: 0, served: 0, services: 0, units: 0 });
  return { facts, opensAhead, gapAfterMoves };
}

/** Each group is tried once. One that fails there or comes back counts as stuck. */
async function moveAway(
  { proposer }: DepartureDeps,
  { away, ending, say }: Departure,
  moves: readonly PlannedMove[],
  { ledger, self, gap, ttl }: RestartFacts,
  stayed: Map<GroupName, string>,
): Promise<void> {
  const targets = list([...new Set(moves.map(({ to }) => to))]);
  const groups = list(moves.map(({ group }) => group));
  say(going("moving", `${describeGap(gap, ttl)}, so ${self} first moves ${groups} to ${targets}`));
  const id = `${DETOUR}${self}-${ledger.applied}`;
  const requests = moves.map(({ group, to }) => {
    const lease = ledger.leases.get(group)!;
    stayed.set(group, `it did not stay on ${to}`);
    // A group that is leaving anyway keeps its course.
    if (lease.move !== null) return { group, ...lease.move };
    // The way back must not end a failback, as an operator's move would.
    const back = `${isPinned(ledger, lease) ? "" : FAILBACK}after-${id}`;
    away.push({ group, to, requestId: id, returnId: back });
    return { group, to, requestId: id };
  });
  const failures = await moveAll(moveBy(proposer), requests, () => !ending.signal.aborted);
  for (const [group, why] of failures) stayed.set(groupName(group), why);
}
