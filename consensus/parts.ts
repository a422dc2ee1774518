/** Makes the parts of a replica. Each part knows the shared state and only parts that are made before it. */

import { inheritsEligibility, type PairHandover } from "../fencing/pair-handover.ts";
import type { Millis, NodeId } from "./core/types.ts";
import { CoreDriver } from "./coredriver.ts";
import { DiskCertification, doubtOf, type StartedStore } from "./diskcertification.ts";
import type { LeaderRuleView } from "./leaderrules.ts";
import { LeaderTasks } from "./leadertasks.ts";
import { GUARDED_FROM } from "./ledger/levels.ts";
import { Levels } from "./levels.ts";
import { LogApplier } from "./logapplier.ts";
import { Membership } from "./membership.ts";
import { OwnSession } from "./ownsession.ts";
import { PairDriver } from "./pairdriver.ts";
import { Requests } from "./requests.ts";
import { ShotDriver } from "./shotdriver.ts";
import { Snapshots } from "./snapshots.ts";
import type { ReplicaState } from "./state.ts";
import type { ReplicaOptions } from "./types.ts";

export interface Parts {
  readonly certification: DiskCertification;
  readonly requests: Requests;
  readonly snapshots: Snapshots;
  readonly members: Membership;
  readonly levels: Levels;
  readonly leaderTasks: LeaderTasks;
  readonly pairDriver: PairDriver;
  readonly shotDriver: ShotDriver;
  readonly ownSession: OwnSession;
  readonly coreDriver: CoreDriver;
}

/** With a `store` of null, nothing is known about the disk and it counts as certified. */
export function createParts(state: ReplicaState, store: StartedStore | null, now: Millis): Parts {
  // Deps are written out, not spread: V8 gives each spread object that grows a layout of its own.
  const { core, ledger, emit, step, options, liveness, suspects, tail, outgoing, timing } = state;
  const handed = usableHandover(state, store, now);
  const certification = new DiskCertification({
    core,
    ledger,
    liveness,
    tail,
    store,
    incarnation: options.incarnation,
    founders: votersOf(options),
    timing,
    continues: options.continues ?? false,
    vettedBefore: handed !== null,
  });
  const levels = new Levels({ core, ledger, liveness, bootstrap: options.bootstrap }, now);
  const view = (at: Millis): LeaderRuleView => leaderView(state, certification, levels, at);
  const requests = new Requests({
    core,
    ledger,
    emit,
    step,
    tail,
    idBase: (options.incarnation % 2 ** 32) * 2 ** 20,
    view,
    wallClock: () => state.wallClock,
    notReady: (at) => state.whyNotReady(at),
    concession: (): string | null => pairDriver.concession,
    holdsBack: (commands, from) => levels.holdsBack(commands, from),
  });
  const { origins, apps } = requests;
  const snapshots = new Snapshots({ core, ledger, emit, step, compaction: options.compaction });
  const members = new Membership({ core, ledger, emit, step, origins, liveness, timing });
  const leaderTasks = new LeaderTasks({
    core,
    ledger,
    emit,
    step,
    suspects,
    origins,
    apps,
    members,
    view,
    timing,
    offer: (id, term, commands, at) => requests.offer(id, term, commands, at),
  });
  const pairDriver = new PairDriver(
    {
      core,
      ledger,
      emit,
      step,
      liveness,
      incarnation: options.incarnation,
      seed: options.seed,
      session: () => state.session,
      wallClock: () => state.wallClock,
      timing,
      blank: () => certification.isBlank,
      propose: (commands, at) => requests.proposeOwn(commands, at),
      proposeTask: (key, first, at) => leaderTasks.proposeWithPlan(key, first, at),
      handed,
      followsGap: options.followsGap === true,
      shotDueUntil: () => state.ownShot.dueUntil,
    },
    now,
  );
  const ownSession = new OwnSession({
    core,
    ledger,
    emit,
    liveness,
    suspects,
    outgoing,
    certification,
    pairDriver,
    state,
    bootId: options.bootId,
    bootstrap: options.bootstrap,
    timing,
    configurations: () => core.unplacedConfigurations,
    doubtOf: (heartbeat) => doubtOf(ledger, tail, liveness, heartbeat),
  });
  const logApplier = new LogApplier(state, {
    levels,
    requests,
    snapshots,
    leaderTasks,
    pairDriver,
    ownSession,
  });
  const coreDriver = new CoreDriver(state, { requests, snapshots, members, leaderTasks, logApplier });
  return {
    certification,
    requests,
    snapshots,
    members,
    levels,
    leaderTasks,
    pairDriver,
    ownSession,
    shotDriver: new ShotDriver(state, ownSession, requests),
    coreDriver,
  };
}

function usableHandover(
  { options, core }: ReplicaState,
  store: StartedStore | null,
  now: Millis,
): PairHandover | null {
  const { pair = null } = options;
  const { lastIndex, commit, configuration, configurationIndex: index } = core;
  const found = { vetted: store?.vetted ?? 0, lastIndex, commit, placed: { index, configuration } };
  return pair !== null && inheritsEligibility(pair, found, now) ? pair : null;
}

const votersOf = ({ bootstrap }: ReplicaOptions): readonly NodeId[] =>
  bootstrap.nodes.filter(({ voter }) => voter).map(({ name }) => name);

function leaderView(
  state: ReplicaState,
  certification: DiskCertification,
  levels: Levels,
  now: Millis,
): LeaderRuleView {
  const { core, ledger, options } = state;
  const nextLevel = ledger.document === null ? levels.ready() : null;
  const listed = (nextLevel ?? ledger.level) >= GUARDED_FROM ? options.listedBootstrap : undefined;
  return {
    self: options.core.self,
    ownSession: state.session,
    bootId: options.bootId,
    ownStore: certification.report(now) ?? null,
    term: core.term,
    ledger,
    liveness: state.liveness,
    suspects: state.suspects,
    silence: state.silence,
    tail: state.tail,
    configurations: core.unplacedConfigurations,
    timing: state.timing(),
    planner: options.planner,
    durableIndex: core.durableIndex,
    nextLevel,
    bootstrap: listed ?? options.bootstrap,
    appliedAll: ledger.applied === core.commit,
    caughtUp: ledger.applied === core.commit && ledger.appliedTerm === core.term,
    justWoke: now < state.wokeUntil || state.isLate(now),
    now,
  };
}
