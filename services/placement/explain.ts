/** The sentences of `leasehold explain`: why a group is on its node and not on another. */
import type { NodeId } from "../../consensus/core/types.ts";
import { describeProof } from "../../consensus/ledger/describe.ts";
import { groupSpecOf, leaseOf, maintainedBy } from "../../consensus/ledger/query.ts";
import type { GroupName, GroupSpec, Lease, Ledger } from "../../consensus/ledger/types.ts";
import { describeFailureHistory } from "./failures.ts";
import { awaitedFor } from "./newcomers.ts";
import { fitnessOf, isPinned, type PlaceContext, place } from "./place.ts";
import { preferenceText, rankOf } from "./preference.ts";
import { describeRound, isRefusedOn } from "./verdicts.ts";

export interface Explanation {
  /** Where it is and why, one sentence each. */
  readonly lines: readonly string[];
  readonly candidates: readonly {
    readonly node: NodeId;
    /** Whether it could have the group now, or has it. */
    readonly eligible: boolean;
    /** A phrase that follows the node's name. */
    readonly reason: string;
  }[];
}

/** Null if there is no such group. On a follower, `context.alive` may differ from the leader's view. */
export function explain(ledger: Ledger, group: GroupName, context: PlaceContext): Explanation | null {
  const spec = groupSpecOf(ledger, group);
  const lease = leaseOf(ledger, group);
  if (spec === null || lease === null) return null;
  const candidates = (ledger.document?.nodes ?? []).map(({ name }) => ({
    node: name,
    ...candidate(ledger, spec, lease, name, context),
  }));
  return { lines: [...stateLines(ledger, lease, context), ...requestLines(ledger, lease)], candidates };
}

function stateLines(ledger: Ledger, lease: Lease, context: PlaceContext): string[] {
  const { group, token, holder } = lease;
  switch (lease.state) {
    case "held": {
      const lines = [`${group} is held by ${holder?.node} with token ${token}.`];
      if (lease.reason !== "") lines.push(`It went there for this reason: ${lease.reason}.`);
      if (lease.grantedOn !== null)
        lines.push(`It could be granted because ${describeProof(lease.grantedOn)}.`);
      if (lease.report !== null) {
        const why = lease.report.reason === "" ? "" : `: ${lease.report.reason}`;
        lines.push(`Its holder reports that it is ${lease.report.state}${why}.`);
      }
      return [...lines, ...describeRound(ledger, group).map((line) => `${line}.`)];
    }
    case "orphaned":
      return [
        `${group} is down: the session of ${holder?.node} has ended, and nothing proves that it has stopped ${group}.`,
      ];
    case "vacant": {
      const { to, reason } = place(ledger, group, context);
      if (to === null) return [`${group} is down: ${reason}.`];
      const spec = groupSpecOf(ledger, group);
      const awaited = spec === null ? null : awaitedFor(ledger, spec, lease, to.node, context.alive);
      return awaited === null
        ? [`${group} is on its way to ${to.node}: ${reason}.`]
        : [`${group} waits a moment for ${awaited}, which is about to be ready.`];
    }
  }
}

function requestLines(ledger: Ledger, lease: Lease): string[] {
  const { group, move } = lease;
  const lines: string[] = [];
  const stopped = ledger.stopped.get(group);
  if (stopped !== undefined)
    lines.push(`${group} was stopped by ${stopped}, and stays down until it is started.`);
  const maintained = maintainedBy(ledger, group);
  if (maintained !== null) {
    lines.push(
      `${group} is under maintenance by ${maintained}: it is neither placed nor moved until that ends.`,
    );
  }
  if (move !== null) lines.push(`${group} is to move to ${move.to} (request ${move.requestId}).`);
  for (const [node, failed] of lease.failures) {
    const why = describeFailureHistory(ledger, lease, node);
    const when = isRefusedOn(lease, node) ? "only" : "after a while, or at once";
    lines.push(
      `${group} failed on ${node} with token ${failed}${why}: it is forgiven ${when} ` +
        `by \`leasehold retry ${group}\`.`,
    );
  }
  return lines;
}

function candidate(
  ledger: Ledger,
  spec: GroupSpec,
  lease: Lease,
  node: NodeId,
  { alive }: PlaceContext,
): { readonly eligible: boolean; readonly reason: string } {
  const holder = lease.state === "held" ? (lease.holder?.node ?? null) : null;
  const preference = preferenceText(spec, node);
  const fitness = fitnessOf(ledger, spec, lease, node, alive);
  if (node === holder) {
    return { eligible: true, reason: fitness.ok ? `has it; ${preference}` : `has it, but ${fitness.why}` };
  }
  if (!fitness.ok) return { eligible: false, reason: fitness.why };
  if (holder === null) return { eligible: true, reason: `could take it; ${preference}` };
  const better = rankOf(spec, node) < rankOf(spec, holder);
  return {
    eligible: true,
    reason: `could take it; ${preference}; ${stays(ledger, spec, lease, holder, better)}`,
  };
}

/** Why it stays where it is, though this node could take it too. */
function stays(ledger: Ledger, spec: GroupSpec, lease: Lease, holder: NodeId, better: boolean): string {
  if (lease.move !== null) return `the move ${lease.move.requestId} is under way`;
  if (!better) return `no better placed than ${holder}, which has it`;
  if (spec.failback === null) return `better placed than ${holder}, but the group has no failback`;
  if (isPinned(ledger, lease)) {
    return `better placed than ${holder}, but an operator put it there (${lease.lastMoveRequest})`;
  }
  return (
    `better placed than ${holder}; it moves back once this node has been ready for ` +
    `${spec.failback.after} ms and the group runs, ` +
    "later if it has gone back there twice or more within two hours"
  );
}
