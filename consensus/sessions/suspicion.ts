/** When to suspect a session (docs/safety.md). The reports of all voters decide, not the leader's alone. */
import type { Configuration, Millis, NodeId } from "../core/types.ts";
import type { SessionId } from "../ledger/types.ts";
import { byMajority } from "./arithmetic.ts";
import { type Heard, heardOf, hearsUs, newestOf, type PeerLiveness, reportOf } from "./liveness.ts";

/** The peer's newest heartbeat if it is recent and of exactly this session, or null. */
function heardDirectly(
  liveness: PeerLiveness,
  session: SessionId,
  suspectAfter: Millis,
  now: Millis,
): Heard | null {
  const heard = heardOf(liveness, session.node);
  if (heard === null || now - heard.receivedAt >= suspectAfter) return null;
  const same = heard.session.incarnation === session.incarnation && heard.session.number === session.number;
  return same ? heard : null;
}

/**
 * Whether `voter` hears the session and is heard by it, as far as this node (the leader) knows. A voter that
 * this node does not hear does not count.
 */
function hearsBothWays(
  liveness: PeerLiveness,
  voter: NodeId,
  session: SessionId,
  suspectAfter: Millis,
  now: Millis,
): boolean {
  if (voter === liveness.self) {
    if (voter === session.node) return true;
    const own = heardDirectly(liveness, session, suspectAfter, now);
    return own !== null && hearsUs(own, suspectAfter, now);
  }
  const heard = heardOf(liveness, voter);
  const store = heard?.newest.store;
  // An uncertified voter gives no echo (R13.1).
  if (store !== undefined && store.standing !== "certified") return false;
  // A voter hears its own session. The other voters' reports show whether it is alive.
  if (voter === session.node) return true;
  if (heard === null || now - heard.receivedAt >= suspectAfter) return false;
  const report = reportOf(heard.reports, session.node);
  return (
    report !== undefined &&
    report.incarnation === session.incarnation &&
    report.number === session.number &&
    report.age + (now - heard.receivedAt) < suspectAfter &&
    report.hearsUs
  );
}

/** A majority of every current configuration hears the session and is heard by it. */
export function heardByMajority(
  liveness: PeerLiveness,
  configurations: readonly Configuration[],
  session: SessionId,
  suspectAfter: Millis,
  now: Millis,
): boolean {
  const hears = (voter: NodeId): boolean => hearsBothWays(liveness, voter, session, suspectAfter, now);
  for (const configuration of configurations) if (!byMajority(configuration, hears)) return false;
  return true;
}

/**
 * Whether the session lacks only voters whose daemons have just restarted. Their first heartbeats report no contact
 * yet (H7). An Expire would need their silence since that start, so the wait delays no takeover from a silent node.
 */
export function awaitsRestartedVoter(
  liveness: PeerLiveness,
  configurations: readonly Configuration[],
  session: SessionId,
  suspectAfter: Millis,
  now: Millis,
): boolean {
  if ((newestOf(liveness, session.node) ?? session.incarnation) > session.incarnation) return false;
  const isNew = (voter: NodeId): boolean =>
    now - (liveness.peers.get(voter)?.restartedAt ?? Number.NEGATIVE_INFINITY) < suspectAfter;
  const counts = (voter: NodeId): boolean =>
    (voter !== session.node && isNew(voter)) || hearsBothWays(liveness, voter, session, suspectAfter, now);
  return configurations.every((configuration) => byMajority(configuration, counts));
}

/**
 * Whether the session would be valid under `configuration`, whose voters may not vote yet. A majority of them
 * must echo the session and be heard by it. Their latest echoes may still be in flight.
 */
export function isEchoed(
  liveness: PeerLiveness,
  configuration: Configuration,
  session: SessionId,
  suspectAfter: Millis,
  now: Millis,
): boolean {
  const { self, echoes, peers } = liveness;
  const lately = (at: Millis | undefined): boolean => at !== undefined && now - at < suspectAfter;
  if (session.node === self)
    return byMajority(configuration, (voter) => voter === self || lately(echoes.get(voter)));
  const holder = heardDirectly(liveness, session, suspectAfter, now);
  if (holder === null) return false;
  const hears = (voter: NodeId): boolean => {
    const report = reportOf(holder.reports, voter);
    return report?.hearsUs === true && lately(holder.receivedAt - report.age);
  };
  return byMajority(configuration, (voter) => {
    if (voter === session.node) return true;
    if (voter === self) return peers.get(session.node)?.echo != null && hearsUs(holder, suspectAfter, now);
    const heard = heardOf(liveness, voter);
    const echo = heard === null ? null : (reportOf(heard.reports, session.node)?.echo ?? null);
    return echo?.number === session.number && lately(heard?.receivedAt) && hears(voter);
  });
}

/**
 * If a majority hears a session that the leader does not hear, returns a voter that should lead instead. That
 * voter hears the session and is heard by the leader. Otherwise returns null.
 */
export function betterPlacedLeader(
  liveness: PeerLiveness,
  configuration: Configuration,
  session: SessionId,
  suspectAfter: Millis,
  now: Millis,
): NodeId | null {
  if (session.node === liveness.self) return null;
  if (heardDirectly(liveness, session, suspectAfter, now) !== null) return null;
  if (!heardByMajority(liveness, [configuration], session, suspectAfter, now)) return null;
  const candidates = configuration.voters.filter(
    (voter) =>
      voter !== liveness.self &&
      voter !== session.node &&
      hearsBothWays(liveness, voter, session, suspectAfter, now),
  );
  return candidates[0] ?? null;
}
