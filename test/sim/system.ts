/** The production code under test, composed as in the real daemon. */

import type { Configuration, Millis, NodeId } from "../../consensus/core/types.ts";
import type { DiskStatus } from "../../consensus/diskcertification.ts";
import { openRound } from "../../consensus/ledger/rounds.ts";
import type { ClusterDocument, Ledger, ProbeRound, SessionId, Timing } from "../../consensus/ledger/types.ts";
import { createReplica, type Replica } from "../../consensus/replica.ts";
import type {
  ArbitrationState,
  Planner,
  ReplicaEffect,
  ReplicaEvent,
  ReplicaOptions,
  ReplicaStart,
} from "../../consensus/types.ts";
import type { PairHandover } from "../../fencing/pair-handover.ts";
import type { NetworkInterface } from "../../network/port.ts";
import { advance, createHolder } from "../../services/holder.ts";
import { createPlanner } from "../../services/placement/planner.ts";
import { resourcesIn } from "../../services/resources.ts";
import type { Bulk } from "../../services/state.ts";
import type { HolderAction, HolderEvent } from "../../services/types.ts";

export interface SimulatedReplica {
  readonly ledger: Ledger;
  readonly role: string;
  readonly term: number;
  /** Whether its disk counts (R13). */
  readonly vouched: DiskStatus;
  readonly commit: number;
  /** Oldest first: the last one known committed, and every one that follows it in the log. */
  readonly configurations: readonly Configuration[];
  readonly leader: NodeId | null;
  readonly session: SessionId;
  readonly validUntil: Millis;
  readonly liveness: Replica["liveness"];
  readonly timing: Timing;
  /** How it stands to the other of two. */
  readonly arbitration: ArbitrationState;
  /** The earlier releases lack it. */
  handOverPair?(now: Millis): PairHandover | null;
  dueAt(now: Millis): Millis;
  mayCall(caller: NodeId): boolean;
  handle(event: ReplicaEvent, now: Millis): ReplicaEffect[];
}
export interface HolderStart {
  readonly self: NodeId;
  readonly document: ClusterDocument;
  readonly cards: readonly NetworkInterface[];
  readonly predecessor: number;
  readonly bulk?: Bulk;
}
export interface SimulatedHolder {
  (event: HolderEvent, now: Millis): readonly HolderAction[];
  /** Whether groups wait for a tick to take their steps (M7). */
  readonly hasBacklog?: () => boolean;
}
export interface System {
  createReplica(options: ReplicaOptions, start: ReplicaStart, now: Millis): SimulatedReplica;
  createPlanner(): Planner;
  createHolder(start: HolderStart): SimulatedHolder;
}

const roundsIn = (ledger: Ledger): ProbeRound[] =>
  (ledger.document ? resourcesIn(ledger.document) : []).flatMap(
    ({ group }) => openRound(ledger, group) ?? [],
  );

export const production: System = {
  createReplica,
  createPlanner,
  createHolder: (start) => {
    const holding = createHolder({
      self: start.self,
      ttl: start.document.timing.ttl,
      cards: start.cards,
      predecessor: start.predecessor,
      ...(start.bulk && { bulk: start.bulk }),
    });
    // A simulated machine runs no unit of its own accord, so its probes have nothing to find.
    holding.probed = Object.assign(new Set<string>(), { has: () => true });
    const hasBacklog = (): boolean => holding.dirty.backlog.size > 0;
    const rounds = new Map<string, ProbeRound>();
    function step(event: HolderEvent, now: Millis): readonly HolderAction[] {
      const actions = advance(holding, event, now);
      const asked = event.type === "ledger" ? roundsIn(event.ledger) : [];
      if (asked.every(({ group, id }) => rounds.get(group)?.id === id)) return actions;
      for (const round of asked) rounds.set(round.group, round);
      return [
        ...actions,
        ...advance(holding, { type: "foreign", findings: [], answered: [...rounds.values()] }, now),
      ];
    }
    return Object.assign(step, { hasBacklog });
  },
};
