/** An off order without a result in this node's journal may have switched this machine off (F10). */

import { isDeepStrictEqual } from "node:util";
import type { Millis } from "../../consensus/core/types.ts";
import { reachOf } from "../../consensus/ledger/shots.ts";
import type { NodeParts } from "../parts.ts";
import { RECALL_MS, unfinishedShots, unjudgedTargets } from "./journal.ts";

/** An order to a silent device outlasts a turn, so the peer's shot ends it. */
const wasFenced = ({ replica, self, wallClock }: NodeParts): boolean =>
  replica.ledger.stops.some(
    ({ node, kind, at }) => node === self && kind === "fenced" && at >= wallClock() - RECALL_MS,
  );

/** A forced shot or a pair's has no record, so only the journal tells that it may have hit this node. */
export async function endPassesAfterFall(parts: NodeParts): Promise<void> {
  const { self, replica, fencing } = parts;
  const { earlier } = await unjudgedTargets(fencing.journal);
  const { nodes = [] } = replica.ledger.document ?? {};
  const isExplained = nodes.filter(({ voter }) => voter).length === 2 && wasFenced(parts);
  const targets = nodes.map(({ name }) => name).filter((name) => earlier.has(name));
  if (targets.length === 0) return;
  // All of them first, because the journal may be full.
  for (const node of isExplained ? [] : [self, ...targets]) fencing.findings.endPasses(node);
  await fencing.findings.saved;
  for (const node of targets) await fencing.noteJudged(node);
}

/**
 * An order that has only lost its daemon says nothing about a later boot. Resolves with whether none is left to wait
 * for.
 */
export async function outliveEarlierOrders(
  { replica, fencing, now }: NodeParts,
  startedAt: Millis,
): Promise<boolean> {
  const nodes = (replica.ledger.document?.nodes ?? []).map(({ name }) => name);
  if (nodes.some((node) => now() < startedAt + reachOf(replica.ledger, node))) return false;
  const shotAt = fencing.shotAt();
  const { present } = await unjudgedTargets(fencing.journal);
  if (fencing.shotAt() !== shotAt) return false;
  for (const node of nodes) if (present.has(node)) await fencing.noteJudged(node);
  return true;
}

/** A node that has gone down during two shots in a row is probably on that outlet, and would do so for ever. */
export async function noteFatalShots(parts: NodeParts): Promise<void> {
  const { replica, fencing, log, wallClock } = parts;
  const shots = await unfinishedShots(fencing.journal, wallClock() - RECALL_MS);
  for (const { name } of replica.ledger.document?.nodes ?? []) {
    const [before, last = []] = shots.get(name)?.slice(-2) ?? [];
    if (last.length === 0 || !isDeepStrictEqual(before, last)) continue;
    if (wasFenced(parts) && last.every((outlet) => fencing.findings.of(name, outlet) === "proven")) continue;
    log.warn(
      { node: name },
      `this node has gone down during two shots at ${name}, so it may be on that outlet`,
    );
    void fencing.findings.note(name, last, "wrong");
  }
}
