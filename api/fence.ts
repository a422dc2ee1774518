/** The messages of `Fence` and `FenceHistory` in api.proto, and the check of a request. */
import { LeaseholdError } from "../errors.ts";

const ACTIONS = ["off", "on", "reboot", "test", "test-really"] as const;
const REASON_MAX = 200;

export interface FenceRequest {
  readonly node: string;
  readonly action: (typeof ACTIONS)[number];
  readonly reason: string;
  /** For off and reboot: fire although a majority could then be off. */
  readonly force?: boolean;
  readonly requestId: string;
  readonly by: string;
}

export interface FenceRecord {
  /** Milliseconds since 1970, by the clock of the node that recorded it. */
  readonly at: number;
  readonly node: string;
  readonly action: "off" | "on" | "proof";
  /** The node that acted. */
  readonly from: string;
  /** The operator and the reason; empty if the cluster acted by itself. */
  readonly by: string;
  readonly reason: string;
  readonly ok: boolean;
  readonly text: string;
  /** The devices have not answered yet, so `ok` is false. */
  readonly underWay?: boolean;
}
export interface FenceHistoryReply {
  readonly records: readonly FenceRecord[];
  /** Nodes whose journals are missing, because they did not answer. */
  readonly missing: readonly string[];
}

export function checkFence({
  action,
  reason,
  force,
}: FenceRequest): Pick<FenceRequest, "action" | "reason" | "force"> {
  const invalid = (text: string) => new LeaseholdError("invalid-argument", text);
  if (!ACTIONS.includes(action)) throw invalid(`the action must be ${ACTIONS.join(" or ")}`);
  if (reason.length > REASON_MAX || /\p{Cc}/u.test(reason))
    throw invalid(`the reason must be one line of at most ${REASON_MAX} characters`);
  if (reason.trim() === "" && (action === "off" || action === "reboot"))
    throw invalid('say why with --reason "..."; `leasehold fence history` keeps it');
  return { action, reason, ...(force === true && { force }) };
}
