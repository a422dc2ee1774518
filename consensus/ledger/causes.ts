/**
 * Why a node is unfit for a group, has released it, or reports it as failing. Decisions read the cause, and
 * people read the text beside it.
 */

export type Cause =
  /** Nothing that a decision asks for. */
  | "other"
  /** The node has not looked for the group's resources yet (X3). */
  | "not-probed"
  /** A resource is active on the node without a lease (X3). */
  | "found-active"
  /**
   * A probe has not found a resource stopped, or another group has its disk (X9). In a Release: a disk is left, so no
   * handoff was sent (X12). Only from level 4 on.
   */
  | "not-clear"
  /** An agent cannot work on this node, so a restart there is in vain. */
  | "wrong-here"
  /** A member has run work outside its guard, and each start would do so again (G14). Only from level 4 on. */
  | "unguarded"
  /** In a Report: that has happened, and a maintenance or the stop delays the Release. Only from level 4 on. */
  | "refused"
  /** An agent rejects its parameters, so a start is in vain on every node. */
  | "wrong-everywhere"
  /** A check fails, and neither a restart nor a move is left to try. */
  | "left-running"
  /** A check fails that has never succeeded since it was added. */
  | "check-untried"
  /** Another machine answers for an address of the group (G10). */
  | "address-conflict";

/** With such a Release, the holder has sent no handoff, so the planned successor has not served (S4). */
export const endsPromise = ({ cause }: { readonly cause?: Cause }): boolean =>
  cause === "not-clear" || cause === "unguarded";

/** A maintenance keeps a refused member running, where nothing watches it any more (G14). */
export const keepsRefused = (report: { readonly state: string; readonly cause?: Cause } | null): boolean =>
  report?.cause === "refused" && report.state === "restarting";

/** From this level on, Unfit, Release and Report carry a cause. */
export const CAUSES_FROM = 4;

/** What a text says for each cause. Below level 4 nothing else tells the cause, so these never change. */
export const PHRASES = {
  "not-probed": "its resources are being probed",
  "found-active": "is active without Leasehold",
  "wrong-here": "it cannot run on this node",
  "wrong-everywhere": "it is configured wrongly for every node",
  "left-running": "it is left running, because no other node can take it now",
  "check-untried": "its new check has never succeeded",
  "address-conflict": "two machines have one address",
} as const satisfies Record<Exclude<Cause, "other" | "not-clear" | "unguarded" | "refused">, string>;

/** An Unfit, a Report, or a Release and its proof. Only what was proposed below level 4 has no `cause`. */
export type Explained = { readonly cause?: Cause } & (
  | { readonly reason: string }
  | { readonly evidence: string }
);

/** The field `cause` as the level in force allows it. */
export const causeAt = (level: number, cause: Cause): { readonly cause?: Cause } =>
  level >= CAUSES_FROM ? { cause } : {};

/** A record keeps its form when the level is raised, so the record decides how it is read. */
export function hasCause(record: Explained | null | undefined, cause: keyof typeof PHRASES): boolean {
  if (record === null || record === undefined) return false;
  if (record.cause !== undefined) return record.cause === cause;
  // Exactly as 0.5.0 reads it, because both releases may decide in one cluster.
  const text = "reason" in record ? record.reason : record.evidence;
  const phrase = PHRASES[cause];
  switch (cause) {
    case "not-probed":
      return text === phrase;
    case "address-conflict":
      return text.startsWith(phrase);
    case "left-running":
      return text.endsWith(phrase);
    default:
      return text.includes(phrase);
  }
}

/** Ends the evidence of a Release with the cause `wrong-everywhere`. */
export const inRevision = (revision: number): string => `(revision ${revision})`;

/** Whether an agent has rejected the parameters of this revision. */
export function isWrongIn(
  release: { readonly evidence: string; readonly cause?: Cause; readonly revision?: number },
  revision: number,
): boolean {
  if (!hasCause(release, "wrong-everywhere")) return false;
  return release.cause === undefined
    ? release.evidence.endsWith(inRevision(revision))
    : release.revision === revision;
}

/** "GROUP.MEMBER" of a `found-active` as 0.5.0 writes it. That release keeps no other note of the member. */
export function memberFoundActive(reason: string): string | undefined {
  const [name = ""] = reason.split(" ", 1);
  return reason.startsWith(`${name} ${PHRASES["found-active"]}`) ? name : undefined;
}
