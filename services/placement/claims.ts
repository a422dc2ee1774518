/** Names the successor that is to switch a lost holder off (F1, F2). */
import { type Command, type Ledger, sameSession } from "../../consensus/ledger/types.ts";
import { executorOf, neededShots } from "../../consensus/ledger/unproven.ts";
import { bestSuccessor, type PlaceContext } from "./place.ts";

type Claim = Extract<Command, { type: "claim" }>;

/** One Claim for each lost node is enough, because the proof frees all of its groups. */
export function claimsForShots(ledger: Ledger, context: PlaceContext): Claim[] {
  const needed = neededShots(ledger);
  let successor = executorOf(ledger, needed);
  const claimed = needed.filter(
    ({ lease }) => lease.claim !== null && sameSession(lease.claim.successor, successor),
  );
  const covered = new Set(claimed.map(({ target }) => target));
  const claims: Claim[] = [];
  for (const { target, lease } of needed) {
    if (covered.has(target)) continue;
    const best = bestSuccessor(ledger, lease, context);
    // A shot is of no use while no node could take the group.
    if (best === null) continue;
    successor ??= best;
    covered.add(target);
    const reason = `it must first switch ${target} off`;
    claims.push({ type: "claim", group: lease.group, successor, fromToken: lease.token, reason });
  }
  return claims;
}
