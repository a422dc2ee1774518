/** Which outlets the other nodes cannot use. Any of them may have to fire, with its own agents, files and routes. */
import type { NodeId } from "../../consensus/core/types.ts";
import { nodeSpecOf } from "../../consensus/ledger/query.ts";
import type { DeviceFacts, PeerOutletFailure } from "../../fencing/failoverreadiness.ts";
import type { NodeParts } from "../parts.ts";
import { isHeard, namesOf, shootersAt } from "./outlets.ts";

const FAILING = "fence-failing";

/** Clocks differ, so a report has the age of a failure in milliseconds. An earlier release sends none. */
type Reported = DeviceFacts & { readonly ago?: number };

/** Each report replaces the node's last one, so a lost report is made good after the next round of queries. */
export function reportOutlets(parts: NodeParts, facts: readonly DeviceFacts[]): void {
  const { self, calls, now } = parts;
  if (facts.length === 0 || calls?.isAllowed !== true) return;
  const failing = facts
    .filter(({ trouble }) => trouble !== undefined)
    .map((each): Reported => ({ ...each, ago: now() - (each.failedAt ?? now()) }));
  for (const peer of namesOf(parts))
    if (peer !== self && isHeard(parts, peer)) calls.tell(peer, FAILING, failing);
}

/** Collects the reports. The result lists the failures of those nodes that could be asked to switch. */
export function hearOutlets(parts: NodeParts): () => PeerOutletFailure[] {
  const reports = new Map<NodeId, readonly DeviceFacts[]>();
  parts.calls?.serve(FAILING, (from, body) => {
    const isNew = ({ name, node }: Reported): boolean =>
      !reports.get(from)?.some((each) => each.name === name && each.node === node);
    // This node's last answer may be minutes old, and `doctor` would count on it.
    for (const node of new Set((body as Reported[]).filter(isNew).map((each) => each.node)))
      void parts.inspectDevices?.(node);
    reports.set(
      from,
      (body as Reported[]).map(({ ago = 0, ...each }) => ({ ...each, failedAt: parts.now() - ago })),
    );
    return null;
  });
  const isWitness = (node: NodeId): boolean => nodeSpecOf(parts.replica.ledger, node)?.role === "witness";
  return () =>
    [...reports].flatMap(([from, failing]) =>
      failing
        .filter(({ node }) =>
          isWitness(from) ? isHeard(parts, from) : shootersAt(parts, node).includes(from),
        )
        // A test may have passed since that report.
        .filter(
          ({ name: device, node, outlet, isDoubted }) =>
            !isDoubted || parts.fencing.findings.of(node, { device, outlet }) !== "proven",
        )
        .map(({ name, node, level, trouble = "", failedAt = 0 }) => ({
          from,
          name,
          node,
          level,
          trouble,
          failedAt,
          ...(isWitness(from) && { isOfWitness: true }),
        })),
    );
}
