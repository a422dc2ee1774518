/** How long a node waits for a leader before it campaigns. */
import { votersOf } from "./config.ts";
import type { Random } from "./random.ts";
import type { Configuration, CoreOptions, Millis, NodeId } from "./types.ts";

/**
 * A random time in [electionTimeoutMin, electionTimeoutMax), drawn at each change of role (Raft rule 12).
 *
 * While a leader is known, each follower has one slot of the range, in name order after the leader, and draws
 * from its first half. When the leader dies, the survivors do not split the vote, and the first one times out
 * near the minimum. Safety does not depend on this.
 */
export function electionTimeout(
  options: CoreOptions,
  configuration: Configuration,
  leader: NodeId | null,
  random: Random,
): Millis {
  const { electionTimeoutMin, electionTimeoutMax } = options;
  const range = electionTimeoutMax - electionTimeoutMin;
  const followers = leader === null ? [] : inElectionOrder(configuration, leader);
  const slot = followers.indexOf(options.self);
  if (slot < 0) return electionTimeoutMin + random.next() * range;
  return electionTimeoutMin + ((slot + random.next() / 2) / followers.length) * range;
}

/** The other voters, in the order in which they campaign after the leader's death. Empty if it is no voter. */
export function inElectionOrder(configuration: Configuration, leader: NodeId): NodeId[] {
  const voters = [...votersOf(configuration)].sort();
  const rank = voters.indexOf(leader);
  return rank < 0 ? [] : [...voters.slice(rank + 1), ...voters.slice(0, rank)];
}
