/**
 * Tracks local proposals. Each is answered once: when its entry is applied, or when it is known or assumed to
 * be lost. A retry is safe, because every command is a compare-and-swap.
 */

import type { LogIndex, Millis, Term } from "./core/types.ts";
import { shapeOf } from "./ledger/resources.ts";
import type { Batch, ClusterDocument, Command, LedgerEvent } from "./ledger/types.ts";
import type { ReplicaEffect } from "./types.ts";

interface Waiting {
  readonly since: Millis;
  index: LogIndex | null;
  term: Term | null;
}

interface Applied {
  readonly index: LogIndex;
  readonly term: Term;
  readonly batch: Batch | null;
  readonly events: readonly LedgerEvent[];
}

export interface Proposals {
  readonly waiting: Map<number, Waiting>;
  /** The last applied entries, oldest first. An entry may be applied before the leader reports its index. */
  readonly recent: Applied[];
}
const RECENT_ENTRIES_MAX = 256;

export const newProposals = (): Proposals => ({ waiting: new Map(), recent: [] });

export const wait = ({ waiting }: Proposals, id: number, now: Millis): void => {
  waiting.set(id, { since: now, index: null, term: null });
};

/** The leader of `term` appended it at `index`. */
export function placed(proposals: Proposals, id: number, index: LogIndex, term: Term): ReplicaEffect[] {
  const waiting = proposals.waiting.get(id);
  if (waiting === undefined) return [];
  waiting.index = index;
  waiting.term = term;
  const last = proposals.recent.at(-1);
  if (last === undefined || (last.index < index && last.term <= term)) return [];
  const there = proposals.recent.find((entry) => entry.index === index);
  return verdict(proposals, id, waiting, there ?? last);
}

export function failed({ waiting }: Proposals, id: number, reason: string): ReplicaEffect[] {
  return waiting.delete(id) ? [{ type: "outcome", id, result: { ok: false, reason } }] : [];
}

/** Settles a proposal by an applied entry that is at or after its index, or of a later term. */
function verdict(proposals: Proposals, id: number, proposal: Waiting, entry: Applied): ReplicaEffect[] {
  const { index, term, batch, events } = entry;
  if (proposal.index !== index || proposal.term !== term || batch === null) {
    return failed(proposals, id, "another leader's entry took its place");
  }
  proposals.waiting.delete(id);
  return [{ type: "outcome", id, result: { ok: true, index, events } }];
}

/**
 * Entry (index, term) was applied, so the proposal at that position has succeeded. Any other proposal at or
 * before that index is lost. So is a later one of an earlier term, because terms grow along the log.
 */
export function applied(
  proposals: Proposals,
  index: LogIndex,
  term: Term,
  batch: Batch | null,
  events: readonly LedgerEvent[],
): ReplicaEffect[] {
  const entry: Applied = { index, term, batch, events };
  proposals.recent.push(entry);
  if (proposals.recent.length > RECENT_ENTRIES_MAX) proposals.recent.shift();
  const out: ReplicaEffect[] = [];
  for (const [id, proposal] of proposals.waiting) {
    if (proposal.index === null || proposal.term === null) continue;
    if (proposal.index <= index || proposal.term < term) out.push(...verdict(proposals, id, proposal, entry));
  }
  return out;
}

/** A snapshot replaced the ledger up to `index`. The outcome of proposals at or below it is unknown. */
export function overtaken(proposals: Proposals, index: LogIndex): ReplicaEffect[] {
  const out: ReplicaEffect[] = [];
  for (const [id, proposal] of proposals.waiting) {
    if (proposal.index === null || proposal.index > index) continue;
    out.push(
      ...failed(
        proposals,
        id,
        "this node caught up by a snapshot and missed the result: check whether the request took effect",
      ),
    );
  }
  return out;
}

/**
 * Fails the proposals that no leader has answered in time. A `former` member also fails those that were
 * appended, because it will never learn their outcome.
 */
export function expireUnanswered(
  proposals: Proposals,
  former: boolean,
  timeoutMs: Millis,
  now: Millis,
): ReplicaEffect[] {
  const out: ReplicaEffect[] = [];
  for (const [id, waiting] of proposals.waiting) {
    if (now - waiting.since < timeoutMs) continue;
    if (waiting.index === null) out.push(...failed(proposals, id, "no leader answered in time"));
    else if (former) out.push(...failed(proposals, id, "this node is no longer a member of the cluster"));
  }
  return out;
}

/** A bound on the encoded size, for flow control only. */
export function estimate(batch: Batch): number {
  let bytes = 32;
  for (const command of batch.commands)
    bytes += command.type === "configure" ? 512 + documentBytes(command.document) : commandBytes(command);
  return bytes;
}

/** A client chooses these texts, and UTF-8 has up to three bytes for each of their units. */
function commandBytes(command: Command): number {
  const { name = "", owner = "", note = "" } = command as { name?: string; owner?: string; note?: string };
  return Math.max(192, 64 + 3 * (name.length + owner.length + note.length));
}

const documentBytes = ({ nodes, groups }: ClusterDocument): number =>
  groups.reduce((sum, { members, prefers }) => {
    const services = members.map((member) =>
      member.type === "command"
        ? JSON.stringify([member.command, member.environment]).length
        : member.type === "resource"
          ? shapeOf(member).length
          : 0,
    );
    return sum + 64 + 32 * prefers.length + services.reduce((all, one) => all + 128 + one, 0);
  }, 128 * nodes.length);
