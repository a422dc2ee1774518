/** Waits for a stopping daemon to release its groups, for as long as the releases make progress. */
import type { Millis, NodeId } from "../../consensus/core/types.ts";
import { UNIT_STOP_FACTOR } from "../../consensus/ledger/spec.ts";
import { type ClusterDocument, type Lease, servicesOf } from "../../consensus/ledger/types.ts";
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
