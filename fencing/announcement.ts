/** A shot is announced in the ledger before it is fired, and must start soon after (F8). */
import type { Millis, NodeId } from "../consensus/core/types.ts";
import type { Exposed } from "../consensus/ledger/exposure.ts";
import type { ShotCommand, ShotRecord } from "../consensus/ledger/shots.ts";

export interface ShotFacts {
  readonly self: NodeId;
  readonly recordOf: (node: NodeId) => ShotRecord | undefined;
  readonly inTheWay: (node: NodeId) => readonly NodeId[];
  readonly reachOf: (node: NodeId) => Millis;
  /** The other daemons that this node hears, with or without a session. */
  readonly heard: (now: Millis) => readonly Exposed[];
  /** Never the same twice on this node. */
  readonly newId: () => string;
}

export interface Announcement {
  readonly command: Extract<ShotCommand, { type: "shot" }>;
  /** The latest start of an off order. The time runs from before the first proposal, so from before any record. */
  readonly until: Millis;
  readonly window: Millis;
  readonly proposedAt: Millis;
}

const FIRST_WINDOW_MS = 1000;
const LONGEST_WINDOW_MS = 16_000;
const PROPOSE_AGAIN_MS = 250;

function isRecorded({ command: { node, by, id } }: Announcement, { recordOf }: ShotFacts): boolean {
  const record = recordOf(node);
  return record?.by === by && record.id === id;
}

/** Whether an off order may start now. */
export const isOnRecord = (announced: Announcement, facts: ShotFacts, now: Millis): boolean =>
  now < announced.until && isRecorded(announced, facts);

/** The announcement to wait for. If it is not `before`, propose it. Null while the ledger would refuse it. */
export function announce(
  before: Announcement | null,
  node: NodeId,
  facts: ShotFacts,
  now: Millis,
  staysOff = false,
): Announcement | null {
  if (facts.inTheWay(node).length > 0) return null;
  if (before !== null && now < before.until)
    return now - before.proposedAt < PROPOSE_AGAIN_MS ? before : { ...before, proposedAt: now };
  // Slow disks may need longer than the window for a commit.
  const wasLate = before !== null && !isRecorded(before, facts);
  const window = wasLate
    ? Math.min(2 * before.window, LONGEST_WINDOW_MS)
    : (before?.window ?? FIRST_WINDOW_MS);
  const lasts = window + facts.reachOf(node);
  const heard = facts.heard(now);
  const shot = { type: "shot", node, by: facts.self, id: facts.newId(), lasts, staysOff } as const;
  const command = heard.length === 0 ? shot : { ...shot, heard };
  return { command, until: now + window, window, proposedAt: now };
}
