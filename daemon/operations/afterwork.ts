/**
 * Below level 4 no start waits for a round of probes (X9). The request that ends an operator's work on a group
 * therefore asks each node for a probe by a call.
 */
import type { OperatorRequest } from "../../api/port.ts";
import type { NodeId } from "../../consensus/core/types.ts";
import { ROUNDS_FROM } from "../../consensus/ledger/levels.ts";
import { currentSession, maintainedBy } from "../../consensus/ledger/query.ts";
import type { GroupName, Ledger } from "../../consensus/ledger/types.ts";
import { hasHardProbes } from "../../consensus/ledger/uncleared.ts";
import { CALLS_FROM, type PeerCalls } from "../../consensus/transport/calls.ts";
import { LeaseholdError } from "../../errors.ts";

/** Takes a group's name. The answer says what of it may be active on that node, or is null. */
export const PROBE_NOW = "probe-now";
const PROBE_MS = 30_000;

/** The groups that the request lets start, and that somebody may have worked on by hand. Pure. */
export function groupsAfterWork(ledger: Ledger, request: OperatorRequest): GroupName[] {
  if (ledger.level >= ROUNDS_FROM || ledger.level < CALLS_FROM) return [];
  const isEnded = (group: GroupName): boolean =>
    request.type === "start"
      ? request.group === group && ledger.stopped.has(group)
      : request.type === "maintain" &&
        !request.on &&
        (request.group ?? group) === group &&
        maintainedBy(ledger, group) !== null &&
        !ledger.stopped.has(group);
  return [...ledger.leases.values()].flatMap(({ group }) =>
    isEnded(group) && hasHardProbes(ledger, group) ? group : [],
  );
}

/** Why one of the groups must not start yet, or null. */
export async function whyNotAfterWork(
  ledger: Ledger,
  calls: Pick<PeerCalls, "ask">,
  groups: readonly GroupName[],
): Promise<string | null> {
  async function objectionOf(node: NodeId, group: GroupName): Promise<string | null> {
    const { state, holder } = ledger.leases.get(group)!;
    if (state !== "vacant" && holder?.node === node) return null;
    const silent =
      `${group} may be in use on ${node}, which gives no answer ` +
      `(start its daemon; if it is off: leasehold fence confirm ${node})`;
    if (currentSession(ledger, node) === null) return isKnownStopped(ledger, node) ? null : silent;
    try {
      const found = await calls.ask(node, PROBE_NOW, group, PROBE_MS);
      return found === null ? null : `on ${node}, ${found}`;
    } catch (error) {
      // A daemon of 0.5.0 refuses the question.
      return error instanceof LeaseholdError && error.code === "refused" ? null : silent;
    }
  }
  const nodes = ledger.document?.nodes ?? [];
  const all = await Promise.all(groups.flatMap((group) => nodes.map(({ name }) => objectionOf(name, group))));
  const objection = all.find((each) => each !== null);
  return objection === undefined ? null : `nothing is changed: ${objection}; then ask again`;
}

const isKnownStopped = ({ stops, ended }: Ledger, node: NodeId): boolean =>
  stops.some((stop) => stop.node === node && stop.incarnation >= (ended.get(node)?.incarnation ?? 0));
