/** Waits for a stopping daemon to release its groups, for as long as the releases make progress. */

import { setTimeout as sleep } from "node:timers/promises";
import type { Millis, NodeId } from "../../consensus/core/types.ts";
import { currentSession } from "../../consensus/ledger/query.ts";
import { UNIT_STOP_FACTOR } from "../../consensus/ledger/spec.ts";
import { type ClusterDocument, type Lease, type Ledger, servicesOf } from "../../consensus/ledger/types.ts";
import type { Holder } from "../../services/holder.ts";
import type { EventLoop } from "../loop.ts";
import type { ServiceManager } from "../process/servicemanager.ts";

export interface DrainDeps {
  readonly loop: Pick<EventLoop, "drain" | "ledger">;
  readonly replica: { readonly self: NodeId };
  readonly holder: Pick<Holder, "localGroups">;
  readonly manager: Pick<ServiceManager, "stopping">;
  /** The document in force. */
  readonly document: () => ClusterDocument;
}

/** The time allowed for a release to commit, after its group has stopped. */
const RELEASE_MS: Millis = 5_000;
/** The time allowed for closing, after the services have stopped. */
const CLOSING_MS: Millis = 30_000;
const LOOK_MS: Millis = 500;

/**
 * Stops and releases this node's groups. Resolves to whether all are released. Without a majority a release
 * never commits, so it gives up when none has committed for the slowest group's stop and a margin.
 */
export function drain({ loop, replica, holder, manager, document }: DrainDeps): Promise<boolean> {
  const patience = slowestStart(holder) + slowestStop(document()) + RELEASE_MS;
  const held = (): Lease[] =>
    [...loop.ledger().leases.values()].filter(
      (lease) => lease.state === "held" && lease.holder?.node === replica.self,
    );
  const first = new Map(held().map(({ group, token }) => [group, token]));
  // A group that no other node can take is granted here once more, so its first grant counts twice.
  const releasesLeft = (): number =>
    held().reduce((sum, { group, token }) => sum + (first.get(group) === token ? 2 : 1), 0);
  // Only a new low is progress. Grants and releases in a circle cannot prolong the wait.
  let fewest = releasesLeft();
  // Looks are counted, not timed: while this process is stalled, no release can commit.
  let idle: Millis = 0;
  // systemd may begin a unit's stop late.
  let spare = (UNIT_STOP_FACTOR - 1) * slowestStop(document());
  manager.stopping(patience + CLOSING_MS);
  return new Promise((resolve) => {
    const end = (clean: boolean): void => {
      clearInterval(timer);
      resolve(clean);
    };
    const timer = setInterval(() => {
      const left = releasesLeft();
      if (left < fewest) idle = 0;
      else if (spare > 0 && isStoppingUnit(holder)) spare -= LOOK_MS;
      else idle += LOOK_MS;
      fewest = Math.min(fewest, left);
      // At every look, because a reload of systemd forgets the extension.
      if (idle < patience) manager.stopping(patience - idle + CLOSING_MS);
      else end(false);
    }, LOOK_MS);
    void loop.drain().then(end);
  });
}

/** Machines that are shut down together begin about this far apart. */
const TOGETHER_MS: Millis = 3000;

/** Whether the holders of services that would lose their majority with `self` are shutting down too. Pure. */
export function dependentsOf(ledger: Ledger, self: NodeId): "none" | "serving" | "leaving" {
  const voters = ledger.document?.nodes.filter(({ voter }) => voter).map(({ name }) => name) ?? [];
  // With arbitration, a pair's node goes on alone after the farewell.
  if ((voters.length === 2 && ledger.document?.arbitration !== undefined) || !voters.includes(self))
    return "none";
  const stateOf = (node: NodeId) => {
    const session = node === self ? null : currentSession(ledger, node);
    return session?.suspect !== null ? "none" : session.ready?.leaving ? "leaving" : "serving";
  };
  if (2 * voters.filter((node) => stateOf(node) === "serving").length > voters.length) return "none";
  const holders = ledger.document!.groups.flatMap((group) => {
    const lease = ledger.leases.get(group.name);
    return lease?.state === "held" && lease.holder && servicesOf(group).length > 0
      ? stateOf(lease.holder.node)
      : [];
  });
  return holders.includes("leaving") ? "leaving" : holders.includes("serving") ? "serving" : "none";
}

/** Keeps voting while another node stops its services. They would be killed halfway at the end of its lease. */
export async function awaitOtherStops(
  { loop, replica, manager, document }: DrainDeps,
  hasMajority: () => boolean,
): Promise<void> {
  const limits = {
    none: 0,
    serving: TOGETHER_MS,
    leaving: TOGETHER_MS + UNIT_STOP_FACTOR * slowestStop(document()),
  };
  for (
    let spent = 0;
    hasMajority() && spent < limits[dependentsOf(loop.ledger(), replica.self)];
    spent += LOOK_MS
  ) {
    manager.stopping(CLOSING_MS);
    await sleep(LOOK_MS);
  }
}

/** A stop waits for a start that is under way. */
const slowestStart = ({ localGroups }: DrainDeps["holder"]): Millis =>
  [...localGroups.values()]
    .flatMap(({ members }) => members)
    .reduce((most, { spec, resource }) => {
      const isStarting = spec !== null && spec.type !== "address" && resource.making.size > 0;
      return isStarting ? Math.max(most, spec.startTimeout) : most;
    }, 0);

const isStoppingUnit = ({ localGroups }: DrainDeps["holder"]): boolean =>
  [...localGroups.values()].some(({ members }) =>
    members.some(({ spec, resource }) => spec?.type === "unit" && resource.undoing !== null),
  );

const slowestStop = ({ groups }: ClusterDocument): Millis =>
  Math.max(
    0,
    ...groups.map((group) => servicesOf(group).reduce((sum, { stopTimeout }) => sum + stopTimeout, 0)),
  );
