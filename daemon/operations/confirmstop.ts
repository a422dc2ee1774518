/** Submits an operator's confirmation that a node is off, until it is recorded or refused. */
import type { ConfirmStopRequest, Progress } from "../../api/messages.ts";
import { STILL_COVERED } from "../../consensus/confirmation.ts";
import { type NodeId, nodeId } from "../../consensus/core/types.ts";
import { DEVICE_AT_WORK } from "../../fencing/pair.ts";
import { describeReason, refusalIn, type Verdict } from "./proposal.ts";

/** Submits a confirmation to the replica. Calls back once. */
type Confirm = (
  confirmation: { readonly node: NodeId; readonly typed: string; readonly by: string },
  done: (outcome: Verdict) => void,
) => void;

const RETRY_MS = 200;
/** A shorter wait is normal and is not reported. */
const QUIET_MS = 1_000;
/** Going solo takes a sync or two. With more voters it takes an election. */
const TIMEOUT_MS = 10_000;
/** A silent node may serve until its lease expires, and the document may set a long TTL or device timeout. */
const LEASE_TIMEOUT_MS = 120_000;

/** Transient refusals, after which the confirmation is retried. */
const TRANSIENT = /^(?:there is no leader|no leader answered|not-leader|term-changed|transferring)/;
const timeoutFor = (reason: string): number =>
  reason.startsWith(STILL_COVERED) || reason.startsWith(DEVICE_AT_WORK)
    ? LEASE_TIMEOUT_MS
    : TRANSIENT.test(reason)
      ? TIMEOUT_MS
      : 0;

const adviceFor = (reason: string): string =>
  reason.startsWith(STILL_COVERED)
    ? ". If no majority is up, start more voters; if they are lost for good, see `leasehold recover --help`"
    : "";

export function confirmStop(
  confirm: Confirm,
  request: ConfirmStopRequest,
  report: (progress: Progress) => void,
): () => void {
  const { requestId, typed, by } = request;
  const since = performance.now();
  let over = false;
  let reported = "";
  let timer: NodeJS.Timeout | null = null;
  const end = (stage: Progress["stage"], text: string, ok: boolean): void => {
    over = true;
    report({ requestId, stage, text, done: true, ok });
  };
  const attempt = (): void => {
    confirm({ node: nodeId(request.node), typed, by }, take);
  };
  const retry = (reason: string): void => {
    timer = setTimeout(attempt, RETRY_MS);
    if (reason === reported || performance.now() - since < QUIET_MS) return;
    reported = reason;
    const text = `waiting up to ${timeoutFor(reason) / 1000} s: ${describeReason(reason)}${adviceFor(reason)}`;
    report({ requestId, stage: "wanted", text, done: false, ok: true });
  };
  const take = (outcome: Verdict): void => {
    if (over) return;
    if (!outcome.ok) {
      if (performance.now() - since >= timeoutFor(outcome.reason))
        end("refused", describeReason(outcome.reason), false);
      else retry(outcome.reason);
      return;
    }
    const refused = refusalIn(outcome.events);
    if (refused !== null && refused.code !== "duplicate") end("refused", refused.detail, false);
    else end("done", `${request.node} counts as down, by ${by}: what it held can be taken over`, true);
  };
  attempt();
  return () => {
    over = true;
    if (timer !== null) clearTimeout(timer);
  };
}
